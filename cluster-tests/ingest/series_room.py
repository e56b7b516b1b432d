# SPDX-License-Identifier: Apache-2.0
"""Senders repeat the new series for which retirement may make room, and lose none.

    series_room.py PROGRAMS [unittest options]
"""

import json
import sys
import time
import unittest

from harness import SKIPPED, SqlCluster, messages, take_programs, web

try:
    import grpc
    from harness.login_client import Grpc
except ImportError:
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
NOW = int(time.time())
DAY = 86400
COLUMNS = "time timestamptz NOT NULL, job text NOT NULL, value float8"
# Each says whether a repeat replaces the rows, so that those of known series are stored at once.
TABLES = {f"({COLUMNS}, PRIMARY KEY (time, job))": True,
          f"({COLUMNS} CHECK (value > 0), PRIMARY KEY (time, job))": True,
          f"({COLUMNS}) WITH (tsdb.hypertable, tsdb.segmentby = 'job')": False}
TIME = "2025-01-01T00:00:00Z"


class Protocols(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, 3))
        cls.node = cls.nodes.followers()[0]
        cls.grpc = cls.enterClassContext(Grpc(cls.nodes, cls.node))
        cls.grpc.learn(None)
        cls.nodes.psql("SET CLUSTER SETTING ts.series.retire_min_count = 1")

    def sql(self, text):
        return self.nodes.psql(text, self.node)

    def limit(self, count):
        self.sql(f"SET CLUSTER SETTING ts.series.max_count = {count}; SELECT count(*) FROM t")

    def create(self, definition):
        self.sql("RESET CLUSTER SETTING ts.series.max_count; "
                 "DROP TABLE IF EXISTS t, samples CASCADE;"
                 f"CREATE TABLE t {definition}; INSERT INTO t VALUES ('2020-01-01', 'a', 1)")
        self.limit(1)

    def post(self, path, body, **query):
        response = web.post(self.nodes.https[self.node], path, body,
                            query=dict(db="defaultdb", **query))
        return response.status, response.text

    def call(self, method, **values):
        try:
            self.grpc.call(method, None, database="defaultdb", **values)
        except grpc.RpcError as error:
            return {grpc.StatusCode.UNAVAILABLE: 503}[error.code()], error.details()
        return 200, ""

    def send_lines(self):
        return self.post("/write", "t,job=a value=1 5\nt,job=b value=1 5", precision="s")

    def send_lines_without_time(self):
        return self.post("/write", "t,job=a value=1\nt,job=b value=1")

    def send_json(self):
        rows = [dict(time=TIME, job=job, value=1) for job in "ab"]
        return self.post("/api/v1/json", json.dumps(rows), table="t", time="time")

    def send_csv(self):
        return self.post("/api/v1/csv", f"time,job,value\n{TIME},a,1\n{TIME},b,1\n", table="t")

    def send_rows(self):
        return self.call("WriteRows", table="t", columns=["time", "job", "value"],
                         rows=[dict(values=[TIME.encode(), job, b"1"]) for job in (b"a", b"b")])

    def test_a_repeat_stores_each_record_once(self):
        senders = (self.send_lines, self.send_lines_without_time, self.send_json, self.send_csv,
                   self.send_rows)
        jobs = "SELECT string_agg(job, '' ORDER BY job) FROM t"
        for definition, replaces in TABLES.items():
            for send in senders:
                with self.subTest(definition, sender=send.__name__):
                    self.create(definition)
                    status, text = send()
                    self.assertEqual(status, 503, text)
                    self.assertRegex(text, "repeat the request: .*cannot add series")
                    is_stored = replaces and send != self.send_lines_without_time
                    self.assertEqual(self.sql(jobs), "aa" if is_stored else "a")
                    self.limit(2)
                    self.assertLess(send()[0], 300)
                    self.assertEqual(self.sql(jobs), "aab")
        self.assertEqual(self.sql("SELECT count(*) FROM tidemark_write_account "
                                  "WHERE reason = 'series_limit'"), "0")

    def test_senders_of_metrics_are_told_to_repeat(self):
        self.create(next(iter(TABLES)))
        address = self.nodes.https[self.node]
        series = [messages.Series({"__name__": "m"}, [(NOW * 1000, 1)])]
        for response in (messages.write(address, "defaultdb", series),
                         messages.write(address, "defaultdb", series, version=2),
                         messages.post(address, "/prometheus/defaultdb/api/v1/otlp/v1/metrics",
                                       messages.otlp_of_every_kind(NOW * 1000), {})):
            self.assertEqual(response.status, 503, response.body)
            self.assertIn(b"cannot add series", response.body)

    def test_the_limit_of_one_table_holds_no_sender_up(self):
        self.create(next(iter(TABLES)))
        self.sql("SET CLUSTER SETTING ts.series.max_per_table = 1")
        self.addCleanup(self.sql, "RESET CLUSTER SETTING ts.series.max_per_table")
        self.limit(100)
        self.assertEqual(self.send_lines()[0], 400)


class Churn(unittest.TestCase):
    def test_a_backfill_of_pods_that_last_a_day_loses_no_day(self):
        days, pods = 24, 4000
        nodes = self.enterContext(SqlCluster(PROGRAMS))
        nodes.psql(f"SET CLUSTER SETTING ts.series.max_count = {6 * pods}")
        statuses = []

        def is_answered(lines):
            statuses.append(web.post(nodes.https[0], "/write", lines,
                                     query={"db": "defaultdb", "precision": "s"}).status)
            return statuses[-1] != 503

        for day in range(days):
            lines = "".join(f"cpu,pod=p{day}-{pod} v=1 {NOW - (days - day) * DAY}\n"
                            for pod in range(pods))
            nodes.wait("room for a day", lambda: is_answered(lines), 90)
        self.assertEqual(nodes.psql("SELECT count(DISTINCT time), count(*) FROM cpu"),
                         f"{days}|{days * pods}")
        self.assertEqual(set(statuses), {204, 503})


if __name__ == "__main__":
    unittest.main()
