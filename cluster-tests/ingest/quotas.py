# SPDX-License-Identifier: Apache-2.0
"""The quotas of a database, for each writer, through a follower.

    quotas.py PROGRAMS [unittest options]
"""

import concurrent.futures
import json
import subprocess
import sys
import time
import unittest

from harness import FULL, SKIPPED, SqlCluster, messages, take_programs, web

try:
    import psycopg
    from harness.login_client import Grpc
except ImportError:
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
PASSWORD = "long-enough"
NOW = int(time.time())
WOKEN = "tidemark_series_woken_total"
COLUMNS = "time timestamptz(3) NOT NULL, job text NOT NULL, value float8"
PLAIN = f"({COLUMNS}, PRIMARY KEY (time, job))"
TABLES = [PLAIN, f"({COLUMNS} CHECK (value > 0), PRIMARY KEY (time, job))",
          f"({COLUMNS}) WITH (tsdb.hypertable, tsdb.segmentby = 'job')"]


class Quotas(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, count=3, password=PASSWORD))
        cls.node = (cls.nodes.await_leader() + 1) % 3
        cls.login = cls.nodes.login_headers()
        cls.grpc = cls.enterClassContext(Grpc(cls.nodes, cls.node))
        cls.grpc.learn(cls.login["authorization"])

    def setUp(self):
        self.database = self._testMethodName[5:45]
        self.nodes.psql(f"CREATE DATABASE {self.database}")
        self.sql = self.connect()

    def connect(self, **login):
        return self.enterContext(psycopg.connect(
            self.nodes.dsn(self.node, self.database), autocommit=True, **login)).execute

    def limit(self, **quotas):
        for name, value in quotas.items():
            self.sql(f"ALTER DATABASE {self.database} SET max_{name} = {value}")

    def shown(self, nodes=None, database=None):
        rows = (row.split("|", 1) for row in (nodes or self.nodes).psql("SHOW QUOTAS").split())
        return dict(rows)[database or self.database]

    def counted(self, reason="quota"):
        return self.sql("SELECT coalesce(sum(total), 0) FROM tidemark_write_account "
                        "WHERE datname = %s AND reason = %s", (self.database, reason)).fetchone()[0]

    def post(self, path, body, **query):
        return web.post(self.nodes.https[self.node], path, body, self.login,
                        query=dict(db=self.database, **query))

    def call(self, method, **values):
        return self.grpc.call(method, self.login["authorization"], database=self.database, **values)

    def refused(self, text, setting):
        with self.assertRaisesRegex(psycopg.errors.ProgramLimitExceeded, f"quota.*{setting}"):
            self.sql(text)

    def send_lines(self, jobs):
        return self.post("/write", "".join(f"t,job={job} value=1\n" for job in jobs))

    def send_json(self, jobs):
        self.post("/api/v1/json", json.dumps([dict(job=job, value=1) for job in jobs]), table="t")

    def send_csv(self, jobs):
        self.post("/api/v1/csv", "time,job,value\n" +
                  "".join(f"2025-01-01,{job},1\n" for job in jobs), table="t")

    def send_rows(self, jobs):
        self.call("WriteRows", table="t", columns=["time", "job", "value"],
                  rows=[dict(values=[b"2025-01-01", job.encode(), b"1"]) for job in jobs])

    def send_samples(self, jobs):
        return messages.write(self.nodes.https[self.node], self.database, [
            messages.Series({"__name__": "m", "job": job}, [(NOW * 1000, 1)]) for job in jobs],
            headers=self.login)

    def test_only_the_records_of_new_series_are_lost(self):
        self.limit(series=3)
        for definition in TABLES:
            for send in self.send_lines, self.send_json, self.send_csv, self.send_rows:
                with self.subTest(definition, writer=send.__name__):
                    self.sql("DROP TABLE IF EXISTS t")
                    self.sql(f"CREATE TABLE t {definition}")
                    self.sql("INSERT INTO t VALUES ('2020-01-01', 'e', 1)")
                    before = self.counted()
                    send("abcde")
                    self.assertEqual(self.sql("SELECT string_agg(job, '' ORDER BY job) FROM t")
                                     .fetchone()[0], "abee")
                    self.assertEqual(self.counted() - before, 2)

    def test_concurrent_senders_fill_the_quota_exactly(self):
        self.limit(series=50)
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            responses = list(pool.map(self.send_lines, (range(i, 120, 4) for i in range(4))))
        self.assertEqual({each.status for each in responses}, {204, 400})
        self.assertEqual((self.shown(), self.counted()), ("1||3||50|50", 70))

    def test_senders_create_only_the_tables_and_columns_that_fit(self):
        self.limit(tables=2, columns=6)
        response = self.post("/write", "a v=1\nb v=1\nc v=1\na x=1,y=1,z=1 1\nb,k=1 w=1 2")
        self.assertEqual(response.status, 400)
        self.assertIn(b"line 3: quota exceeded", response.body)
        self.assertIn(b"jsonb", self.post("/api/v1/json", '[{"v": 2}, {"n": 1}]', table="a").body)
        self.assertEqual((self.shown(), self.counted()), ("2|2|6|6|3|", 3))

    def test_metrics_are_refused_without_a_retry(self):
        self.limit(columns=5)
        self.assertEqual(self.send_samples("ab").status, 400)
        self.limit(columns=0, series=2, tables=1)  # which leaves out the view "metrics"
        self.assertEqual(self.send_samples("abc").status, 400)
        self.assertEqual(self.send_samples("ab").status, 204)
        self.assertEqual((self.shown(), self.counted()), ("1|1|6||2|2", 3))
        response = web.post(
            self.nodes.https[self.node], f"/prometheus/{self.database}/api/v1/otlp/v1/metrics",
            messages.otlp_of_every_kind(NOW * 1000),
            self.login | {"Content-Type": "application/x-protobuf"})
        self.assertIn(b"quota exceeded", response.body)
        self.assertEqual(self.shown(), "1|1|6||2|2")

    def test_statements_and_columnar_writes_fail_as_a_whole(self):
        def write(jobs):
            self.call("Write", table="t", tag_names=["job"], series_of_row=range(len(jobs)),
                      series=[dict(values=[job.encode()]) for job in jobs],
                      columns=[dict(name="time", int64_values=range(len(jobs)))])

        self.sql(f"CREATE TABLE t {PLAIN}; CREATE TABLE h {TABLES[2]}; CREATE TABLE o (i int)")
        self.limit(series=2, tables=3, columns=7)
        write("aaa")
        self.assertRaisesRegex(Exception, "max_series", write, "bc")
        self.refused("INSERT INTO t VALUES (now(), 'b', 1), (now(), 'c', 1)", "max_series")
        self.assertEqual(self.counted("request_refused"), 2)
        self.refused("INSERT INTO t VALUES (now(), 'b', 1); INSERT INTO h VALUES (now(), 'b', 1)",
                     "max_series")
        for text in (f"TABLE n {PLAIN}", "TABLE n (i int)", "TABLE n AS TABLE t", "SEQUENCE n",
                     "VIEW n AS SELECT 1"):
            self.refused(f"CREATE {text}", "max_tables")
        for table in "tho":
            self.refused(f"ALTER TABLE {table} ADD n int", "max_columns")
        self.assertEqual(self.shown(), "3|3|7|7|1|2")

    def test_a_database_above_its_quotas_can_be_rewritten_and_cleaned(self):
        self.sql(f"CREATE TABLE t {PLAIN}; CREATE TABLE o (i int, k int)")
        self.send_lines("abc")
        self.limit(series=2, tables=1, columns=1)
        for text in ("ALTER TABLE t ALTER value TYPE text", "ALTER TABLE o DROP k",
                     "ALTER TABLE o RENAME TO p", "INSERT INTO p VALUES (1)",
                     "CREATE TEMPORARY TABLE own (i int)", "DELETE FROM t WHERE job > 'a'"):
            self.sql(text)
        self.nodes.wait("the removal of the series", lambda: self.shown() == "2|1|4|1|1|2")
        self.sql("INSERT INTO t VALUES (now(), 'd', '')")

    def retire_all(self):
        self.sql("SET CLUSTER SETTING ts.series.retire_interval = '10ms'")
        self.sql("SET CLUSTER SETTING ts.series.retire_min_count = 0")
        self.nodes.wait("the retirement", lambda: self.sql("CHECKPOINT") and
                        self.shown().split("|")[4] == "0")
        self.sql("RESET CLUSTER SETTING ts.series.retire_min_count")
        self.sql("RESET CLUSTER SETTING ts.series.retire_interval")

    def test_ended_series_free_their_share_and_may_return(self):
        self.limit(series=1000)
        self.send_lines(range(1000)).check()
        self.retire_all()
        self.limit(series=1)
        self.send_lines("a").check()
        # The filter of the ended file takes some of so many new series for its own.
        response = self.send_lines(["a", *range(999, 101000)])
        self.assertEqual(response.status, 400, response.body)
        self.assertEqual(self.counted(), 100000)
        self.assertEqual(self.sql("SELECT count(*) FROM t").fetchone()[0], 1003)

    def test_delete_series_wakes_few_ended_series(self):
        self.send_samples(map(str, range(4000))).check()
        self.retire_all()
        self.limit(series=1)
        before = web.metrics(self.nodes.https[self.node], headers=self.login)
        self.post(f"/prometheus/{self.database}/api/v1/admin/tsdb/delete_series", "",
                  **{"match[]": 'm{job=~".*[1-9]"}'}).check()
        self.assertEqual(self.sql("SELECT count(*) FROM samples").fetchone()[0], 400)
        after = web.metrics(self.nodes.https[self.node], headers=self.login)
        self.assertLessEqual(after[WOKEN] - before[WOKEN], 1024)

    def test_only_an_admin_changes_a_quota(self):
        self.limit(series=5)
        self.assertRaises(psycopg.errors.InvalidParameterValue, self.limit, series="'many'")
        self.sql(f"CREATE USER ann PASSWORD '{PASSWORD}'")
        self.sql(f"GRANT ALL ON DATABASE {self.database} TO ann")
        ann = self.connect(user="ann")
        for change in 'SET "MAX_SERIES" = 6', "RESET max_series", "RESET ALL":
            self.assertRaises(psycopg.errors.InsufficientPrivilege, ann,
                              f"ALTER DATABASE {self.database} {change}")
        self.assertEqual(ann("SHOW QUOTAS").fetchall(), [(self.database, 0, None, 0, None, 0, 5)])
        ann(f"ALTER DATABASE {self.database} SET separate_policies = on")
        self.post("/query", "", q=f"CREATE RETENTION POLICY p ON {self.database} DURATION 1d "
                  "REPLICATION 1").check()
        self.assertEqual(self.shown(database=f"{self.database}_p"), "0||0||0|5")

    def test_dumps_exports_and_backups_have_the_quotas(self):
        self.limit(tables=1, columns=3, series=2)
        self.send_lines("ab")
        export, backup = f"{self.nodes.folder}/export", f"{self.nodes.folder}/backup"
        dump = subprocess.check_output(["pg_dump", "--create", self.nodes.dsn(0, self.database)],
                                       text=True)
        self.nodes.run("export", self.database, export)
        self.nodes.run("backup", backup)
        other = SqlCluster(PROGRAMS, password=PASSWORD)
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", backup, other.data(0)], check=True,
                       capture_output=True)
        self.assertEqual(self.shown(self.enterContext(other)), "1|1|3|3|2|2")
        for load in lambda: other.psql(dump), lambda: other.run("import", export):
            other.psql(f"DROP DATABASE {self.database} CASCADE")
            load()
            self.assertEqual(self.shown(other), "1|1|3|3|2|2")

    @unittest.skipUnless(FULL, "it creates 65,536 tables")
    def test_all_senders_get_400_at_the_limit_on_tables(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, password=PASSWORD))
        self.node, self.database = 0, "flood"
        self.nodes.psql("CREATE DATABASE flood")
        for first in range(0, 65536, 1024):
            self.post("/write", "".join(f"t{first + i} v=1\n" for i in range(1024))).check()
        self.database = "defaultdb"
        for response in self.send_lines("a"), self.send_samples("a"):
            self.assertEqual(response.status, 400)
            self.assertIn(b"SHOW QUOTAS", response.body)
        self.assertEqual(self.shown(database="flood").split("|")[0], "65536")


if __name__ == "__main__":
    unittest.main()
