# SPDX-License-Identifier: Apache-2.0
"""Every record is stored or accounted for, whatever its writer, its table and its node.

    write_account.py PROGRAMS [Balance | TwoPaths | Rights]

TIDEMARK_SEED replays the generated input of a run.
"""

import collections
import contextlib
import datetime
import itertools
import json
import os
import pathlib
import random
import re
import subprocess
import sys
import time
import unittest

from harness import RUN, SKIPPED, WAIT_SECONDS, SqlCluster, messages, take_programs, web
from testbed.mqtt_nodes import MOSQUITTO, Broker, Subscriber

try:
    import psycopg
    from harness.login_client import Grpc, basic, http_ask
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
SEED = int(os.environ.get("TIDEMARK_SEED") or random.randrange(2**32))
NOW = int(time.time())
EARLY, OLD, AHEAD = 86400, 1500000000, 4102444800  # in 1970, 2017 and 2100
TIMES = [*range(NOW - 4, NOW), NOW - 1, EARLY, OLD, AHEAD]

# Each record has a number of its own, which is its value. Its flaw is None or one of these.
Record = collections.namedtuple("Record", "source time number flaw")
FLAWS = ("type", "check", "syntax")

COLUMNS = "time timestamptz(3) NOT NULL, job text NOT NULL, value float8"
KEY = "PRIMARY KEY (time, job)"
HYPER = "; SELECT create_hypertable('{0}', 'time')"
RETAIN = "; SELECT add_retention_policy('{0}', '7d')"
TABLES = {
    "plain": f"({COLUMNS}, {KEY})",
    "plain_joining": f"({COLUMNS}, {KEY}) WITH (joins_rows)",
    "plain_week": f"({COLUMNS}, {KEY}){RETAIN}",
    "checked": f"({COLUMNS} CHECK (value > 0), {KEY})",
    "checked_week": f"({COLUMNS} CHECK (value > 0), note text DEFAULT 'x', {KEY}){RETAIN}",
    "hyper_week": f"({COLUMNS} CHECK (value > 0)){HYPER}{RETAIN}",
    "hyper_unique": f"({COLUMNS}){HYPER}; CREATE UNIQUE INDEX ON {{0}} (job, time)",
    "ordinary": f"(id serial PRIMARY KEY, {COLUMNS} CHECK (value > 0))",
}


def value_of(r):
    return {"type": f"high{r.number}", "check": -r.number}.get(r.flaw, r.number)


def texts_of(r):
    at = datetime.datetime.fromtimestamp(r.time, datetime.timezone.utc).isoformat()
    return ["never" if r.flaw == "syntax" else at, r.source, str(value_of(r))]


def lines_of(table, records):
    return "".join(f"{table},job={r.source} value="
                   f"{'' if r.flaw == 'syntax' else json.dumps(value_of(r))} {r.time}\n"
                   for r in records)


def json_of(records):
    return json.dumps([dict(time=texts_of(r)[0], job=r.source, value=value_of(r)) for r in records])


def csv_of(records):
    return "time,job,value\n" + "".join(",".join(texts_of(r)) + "\n" for r in records)


class Case(unittest.TestCase):
    OPTIONS = {}

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, **cls.OPTIONS))
        cls.node = cls.leader = cls.nodes.await_leader()
        cls.follower = (cls.leader + 1) % cls.nodes.count
        cls.sql = cls.enterClassContext(psycopg.connect(cls.nodes.dsn(cls.leader), autocommit=True))

    def setUp(self):
        self.random = random.Random(f"{SEED} {self._testMethodName}")

    def rows(self, text):
        return self.sql.execute(text).fetchall()

    def post(self, path, body, **more):
        with contextlib.closing(self.nodes.http_post(path, body, self.node, **more)) as connection:
            response = connection.getresponse()
            return web.Response(response.status, response.read(), response.headers)

    def account(self, table, by="reason"):
        return collections.Counter(dict(self.sql.execute(
            f"SELECT {by}, sum(total)::int8 FROM tidemark_write_account "
            "WHERE concat_ws('.', datname, relname) IN (%s, %s) GROUP BY 1",
            (table, f"defaultdb.{table}")).fetchall()))


class Balance(Case):
    OPTIONS = dict(count=3)
    numbers = itertools.count(1)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for name, definition in TABLES.items():
            cls.sql.execute(f"CREATE TABLE {name} {definition.format(name)}")
        cls.channels = [cls.enterClassContext(Grpc(cls.nodes, i)) for i in range(3)]
        cls.channels[0].learn(None)

    def generate(self, flaws):
        """The sources are new, because a row of an earlier request may make the table refuse."""
        prefix = next(self.numbers)
        pick = self.random.choice
        return [Record(f"s{prefix}{pick('abc')}", pick(TIMES), next(self.numbers),
                       pick([None] * 12 + list(flaws)))
                for _ in range(self.random.randint(5, 60))]

    def check_request(self, send, table, records):
        before = self.account(table, "outcome"), self.account(table)
        send(table, records)
        outcomes, reasons = self.account(table, "outcome") - before[0], self.account(table)
        reasons -= before[1]
        # An expired row stays visible until the next round of expiry.
        first = NOW - 86400 if "week" in table else 0
        times = [at for at, in self.rows(
            f"SELECT extract(epoch FROM time)::int8 FROM {table} WHERE abs(value) "
            f"BETWEEN {records[0].number} AND {records[-1].number}") if at >= first]
        self.assertEqual(len(times) + outcomes["lost"], len(records), (reasons, records[:60]))
        self.assertEqual(outcomes["failed"], 0)
        if table != "ordinary":
            self.assertGreaterEqual(reasons["future_time"], times.count(AHEAD))
            self.assertGreaterEqual(reasons["time_in_1970"], times.count(EARLY))
        self.assertLessEqual(reasons["time_in_1970"], sum(r.time == EARLY for r in records))

    def check(self, send, flaws=FLAWS, tables=TABLES):
        for table, self.node in itertools.product(tables, (self.leader, self.follower)):
            with self.subTest(table=table, on_leader=self.node == self.leader):
                self.check_request(send, table, self.generate(flaws))

    def call(self, method, **values):
        return self.channels[self.node].call(method, None, database="defaultdb", **values)

    def send_lines(self, table, records):
        return self.post("/write?db=defaultdb&precision=s", lines_of(table, records))

    def test_lines_under_each_rule_for_duplicates(self):
        for rule in ("merge", "discard", "override"):
            self.sql.execute(f"SET CLUSTER SETTING ts.dedup.rule = '{rule}'")
            self.sql.execute("CHECKPOINT")
            self.check(self.send_lines)

    def test_lines_that_fill_several_writes(self):
        records = [Record("many", NOW - i % 40000, next(self.numbers), None) for i in range(70000)]
        for table in ("plain", "checked"):
            self.check_request(self.send_lines, table, records)

    def test_one_request_keeps_its_tables_apart(self):
        self.node = self.follower
        counts = {"plain_week": 1, "checked_week": 2, "hyper_week": 3}
        before = {table: self.account(table) for table in counts}
        self.post("/write?db=defaultdb&precision=s", "".join(
            f"{table},job=j value=1 {OLD + i}\n" for table in counts for i in range(counts[table])))
        for table, count in counts.items():
            self.assertEqual(self.account(table) - before[table], {"expired": count})

    def test_json(self):
        self.check(lambda table, records: self.post(
            f"/api/v1/json?db=defaultdb&table={table}&time=time", json_of(records)))

    def test_csv_upload(self):
        self.check(lambda table, records: self.post(
            f"/api/v1/csv?db=defaultdb&table={table}", csv_of(records)), FLAWS[:2])

    def test_csv_import(self):
        """The command itself reports the rows that it cannot read."""
        self.check(lambda table, records: subprocess.run(
            self.nodes.command("import", "--table", f"defaultdb.{table}", "-"), text=True,
            input=csv_of(records), capture_output=True, timeout=WAIT_SECONDS), ["check"])

    def test_grpc_lines(self):
        self.check(lambda table, records: self.call(
            "WriteLines", precision="s", lines=lines_of(table, records).encode()))

    def test_grpc_json_also_reports_its_account(self):
        def send(table, records):
            before = self.account(table)
            response = self.call("WriteJson", table=table, time_field="time",
                                 documents=[dict(text=json_of([r]).encode()) for r in records])
            added = self.account(table) - before
            self.assertEqual({each.reason: each.records for each in response.account}, added)
            self.assertEqual(response.replaced_rows, added["replaced"])
        self.check(send)

    def test_grpc_rows(self):
        self.check(lambda table, records: self.call(
            "WriteRows", table=table, columns=["time", "job", "value"],
            rows=[dict(values=[text.encode() for text in texts_of(r)]) for r in records]))

    def test_grpc_write_that_names_a_series_many_times(self):
        def send(table, records):
            self.call("Write", table=table, tag_names=["job"], series_of_row=range(len(records)),
                      series=[dict(values=[r.source.encode()]) for r in records],
                      columns=[dict(name="time", int64_values=[r.time * 1000 for r in records]),
                               dict(name="value", double_values=[r.number for r in records])])
        self.check(send, (), [table for table in TABLES if "plain" in table])

    def test_insert_and_copy(self):
        def insert(table, records):
            with psycopg.connect(self.nodes.dsn(self.node)) as sql:
                sql.execute(f"INSERT INTO {table} (time, job, value) VALUES " +
                            ",".join(str(tuple(texts_of(r))) for r in records))

        def copy(table, records):
            with psycopg.connect(self.nodes.dsn(self.node)) as sql, sql.cursor().copy(
                    f"COPY {table} (time, job, value) FROM STDIN "
                    "(FORMAT csv, HEADER, ON_ERROR ignore)") as stream:
                stream.write(csv_of(records))

        tables = [table for table in TABLES if "unique" not in table]
        self.check(insert, (), tables)
        self.check(copy, ("type", "syntax"), tables)

    def check_metrics(self, name, send):
        changes = {"plain": "", "week": RETAIN.format("samples"),
                   "checked": "ALTER TABLE samples ADD CHECK (value > 0)"}
        for kind, change in changes.items():
            send(f"{name}_{kind}.samples", self.generate(())[:1])
            self.nodes.psql(change, self.leader, f"{name}_{kind}")
        self.check(send, ("check", "syntax"), [f"{name}_{kind}.samples" for kind in changes])

    def test_remote_write(self):
        self.check_metrics("remote", lambda table, records: messages.write(
            self.nodes.https[self.node], table.split(".")[0], [messages.Series(
                {"__name__": "" if r.flaw == "syntax" else "m", "job": r.source},
                [(r.time * 1000, float(value_of(r)))]) for r in records],
            self.random.choice((1, 2))))

    def test_otlp(self):
        def resource(r):
            point = messages.fixed(3, r.time * 10**9) + messages.field(4, float(value_of(r)))
            metric = messages.otlp_metric("" if r.flaw == "syntax" else "m", "", 5, [point])
            return messages.otlp_request({"service.name": r.source}, [metric])

        self.check_metrics("otlp", lambda table, records: self.post(
            f"/prometheus/{table.split('.')[0]}/api/v1/otlp/v1/metrics",
            b"".join(map(resource, records)), headers={"content-type": "application/x-protobuf"}))

    @unittest.skipUnless(MOSQUITTO, "mosquitto is not installed")
    def test_mqtt(self):
        """The records of one message are always in one request."""
        broker = self.enterContext(Broker(self.nodes))
        config = broker.folder / "mqtt.toml"
        config.write_text("".join(f'[topics.{table}]\ntopic = "{table}"\ntime = "time"\n'
                                  f'table = "defaultdb.{table}"\n' for table in TABLES))
        subscriber = self.enterContext(
            Subscriber(self.nodes, f"--broker={broker.url}", f"--config={config}"))
        subscriber.start()
        subscriber.await_metrics(broker_up=1)

        def settled():
            counts = subscriber.metrics()
            return counts["messages_stored"] + counts["messages_rejected"]

        def send(table, records):
            before = settled()
            broker.publish([(table, json_of(records))])
            self.nodes.wait("the message", lambda: settled() > before)
        self.check(send)


class TwoPaths(Case):
    """Lines go to a plain table by the fast path, and to one with a check by SQL's writer.
    docs/reference/line-values.md lists the differences that the last tests permit."""

    def create(self, definition):
        self.tables = [f"{self._testMethodName[5:40]}_{path}" for path in ("fast", "sql")]
        for table in self.tables:
            self.sql.execute(f"CREATE TABLE {table} {definition}")
        self.sql.execute(f"ALTER TABLE {self.tables[1]} ADD CHECK (v = v)")

    def send(self, lines):
        """The status, the rows and the account of each table."""
        return [(self.post("/write?db=defaultdb&precision=s", lines.replace("@", table)).status,
                 sorted(self.rows(f"SELECT * FROM {table}"), key=str), self.account(table))
                for table in self.tables]

    def line(self):
        pick = self.random.choice
        tags = [f"{name}={pick('ab')}" for name in ("h", "x", "y") if pick((0, 1, 1))]
        self.random.shuffle(tags)
        fields = {"v": ("1", "1i", "2.5"), "n": ("1i", "2u", "2i"), "h": ("1", "2"),
                  "x": ('"p"', '"q"', '""'), "time": ("t", "f"), "y": ("1", "2")}
        if self.random.random() < 0.2:  # a bad line has one fault, and shares no series
            fault = pick(("v=t", "n=0.5", "x=1", "y=", "time=1", f"n={2**63}u", f"v={2**53 + 1}i"))
            return f"@,h={self.random.random()} h=1,{fault} {pick(TIMES)}\n"
        names = self.random.sample(sorted(fields), pick((1, 1, 2, 3)))
        return (f"{','.join(['@', *tags])} " +
                ",".join(f"{name}={pick(fields[name])}" for name in names) + f" {pick(TIMES)}\n")

    def test_generated_lines_give_the_same_rows_and_account(self):
        self.create("(time timestamptz NOT NULL, v float8, n int8, h_field float8, x text, "
                    "time_field bool, y float8, y_tag float8) TAGS (h text NULL, x_tag text NULL, "
                    "y_tag_tag text NULL) PRIMARY TAGS (h, x_tag, y_tag_tag) WITH (joins_rows)")
        for _ in range(20):
            lines = "".join(self.line() for _ in range(60))
            fast, by_sql = self.send(lines)
            self.assertEqual(fast[:2], by_sql[:2], lines)
            self.assertEqual(fast[2], by_sql[2], lines)
        self.assertGreater(fast[2]["replaced"], 0)

    def test_both_report_a_tag_outside_the_key(self):
        self.create("(time timestamptz NOT NULL, v float8) TAGS (h text NOT NULL, site text) "
                    "PRIMARY TAGS (h)")
        fast, by_sql = self.send(f"@,h=a,site=x v=1 {NOW}\n@,h=a,site=y v=2 {NOW}\n"
                                 f"@,h=b,site=x v=1 {NOW}\n@,h=b,site=y v=2 {NOW + 1}")
        self.assertEqual(fast, by_sql)
        self.assertEqual(fast[2], {"tag_outside_key": 1, "tag_value_dropped": 2})

    def test_seconds_without_a_precision_are_reported(self):
        self.sql.execute("CREATE TABLE events (id serial PRIMARY KEY, time timestamptz, v float8)")
        response = self.post("/write?db=defaultdb", f"air v=1 {NOW}\nair v=2 {NOW}\n"
                             f"events v=1 {NOW}\nevents v=1")
        self.assertEqual((response.status, response.headers["X-Tidemark-Rows-In-1970"],
                          response.headers["X-Tidemark-Replaced-Rows"]), (204, "2", "1"))
        self.assertEqual(self.account("events"), {"time_in_1970": 1})
        path = pathlib.Path(self.nodes.folder, "air.lp")
        path.write_text(f"air v=1 {NOW}\nair v=2 {NOW}\n")
        command = "--quiet", "import", "--lines", "defaultdb", str(path)
        self.assertRegex(self.nodes.run(*command).stderr, "1 of 2 lines replace.*\n.*in 1970")
        self.assertNotIn("1970", self.nodes.run(*command, "--time-format=epoch_s").stderr)

    def differences(self, lines):
        self.create("(time timestamptz, h text, site text, v float8, PRIMARY KEY (time, h))")
        return [(len(rows), account) for _, rows, account in self.send(lines)]

    def test_new_names_are_only_for_a_plain_table(self):
        self.assertEqual(self.differences("@,h=a w=1\n@,h=b,k=c v=1"),
                         [(2, {}), (0, {"refused": 2})])

    def test_a_tag_fills_a_column_only_in_the_other_table(self):
        self.assertEqual(self.differences(f"@,h=a,site=x v=1 {NOW}\n@,h=a,site=y v=2 {NOW}"),
                         [(2, {}), (1, {"tag_outside_key": 1})])

    def test_a_field_fills_a_tag_only_in_the_other_table(self):
        self.assertEqual(self.differences('@ h="a",v=1'), [(0, {"refused": 1}), (1, {})])

    def test_an_overwritten_value_is_checked_only_for_a_plain_table(self):
        self.assertEqual(self.differences(f"@,h=a v=t {NOW}\n@,h=a v=1 {NOW}"),
                         [(1, {"type_conflict": 1}), (1, {"replaced": 1})])

    def test_a_refused_line_splits_a_row_only_in_the_other_table(self):
        lines = f'@,h=a v=1 {NOW}\n@,h=a v=t {OLD}\n@,h=a site="x" {NOW}'
        self.assertEqual(self.differences(lines),
                         [(1, {"type_conflict": 1}), (1, {"type_conflict": 1, "replaced": 1})])

    def test_two_faults_count_under_the_one_that_is_found_first(self):
        self.assertEqual(self.differences("@,h=a v=t,site="),
                         [(0, {"type_conflict": 1}), (0, {"refused": 1})])

    def test_a_zero_byte_is_only_for_a_plain_table(self):
        self.assertEqual(self.differences('@,h=a site="x\0y"'), [(1, {}), (0, {"refused": 1})])


class Rights(Case):
    OPTIONS = dict(count=3, password="the admin's own")
    ANN = ("ann", "a long password")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.node = cls.follower
        for table in ("plain", "checked"):
            cls.sql.execute(f"CREATE TABLE {table} {TABLES[table]}")
        cls.sql.execute(f"CREATE USER ann PASSWORD '{cls.ANN[1]}'")
        cls.sql.execute("GRANT INSERT ON plain, checked TO ann")
        cls.nodes.write_lines("vault", "".join(f"safe,owner=o{i} v=1 1\n" for i in range(20)),
                              cls.node)

    def setUp(self):
        self.grpc = self.enterContext(Grpc(self.nodes, self.node))
        self.grpc.learn(basic(*self.ANN))

    def write(self, table):
        return dict(database="defaultdb", table=table, tag_names=["job"],
                    series=[dict(values=[b"new"])], columns=[dict(name="time", int64_values=[1])])

    def test_a_user_sees_only_its_tables_and_nobody_sees_values(self):
        self.post("/write?db=defaultdb", 'plain,job=secret value="secret"\nsecret')
        _, seen = self.nodes.http_sql("SELECT * FROM tidemark_write_account", self.leader, self.ANN)
        metrics = http_ask(self.nodes, self.node, "GET /metrics", basic(*self.ANN))[1]
        self.assertIn('reason="type_conflict",database="defaultdb",table="plain"} 1', metrics)
        self.assertIn('total{outcome="doubtful",reason="time_in_1970"} 20', metrics)
        self.assertIn("type_conflict", str(seen))
        self.assertNotRegex(str(seen), "vault|'refused'")
        self.assertNotIn("vault", metrics)
        for everything in (self.rows("SELECT * FROM tidemark_write_account"),
                           self.nodes.log_lines(self.node, 0, "write-account")):
            self.assertRegex(str(everything), "vault.*precision=s")
            self.assertNotIn("secret", str(everything))

    def test_the_limit_on_series_names_no_table_of_others(self):
        self.sql.execute("SET CLUSTER SETTING ts.series.max_count = 20")
        self.addCleanup(self.sql.execute, "RESET CLUSTER SETTING ts.series.max_count")
        self.nodes.psql("SELECT count(*) FROM plain", self.node)  # the follower catches up
        hidden = "the limit is 20: delete rows or raise"
        for table in ("plain", "checked"):
            request = "/write?db=defaultdb", f"{table},job=new value=1"
            self.assertIn(hidden, self.post(*request, login=self.ANN).body.decode())
            self.assertIn(b"vault.safe has 20", self.post(*request).body)
            self.assertEqual(self.account(table)["series_limit"], 2)
        with self.assertRaisesRegex(Exception, re.escape(hidden)):
            self.grpc.call("Write", basic(*self.ANN), **self.write("plain"))

    def test_the_warning_of_a_frozen_bucket_names_no_view_of_others(self):
        insert = f"INSERT INTO aged VALUES (to_timestamp({OLD}), 'j', 1)"
        self.nodes.psql(
            f"CREATE TABLE aged {TABLES['plain']}; {insert}; GRANT INSERT ON aged TO ann;"
            "CREATE MATERIALIZED VIEW takings AS SELECT time_bucket('1h', time), job, sum(value)"
            " FROM aged GROUP BY 1, 2; SELECT drop_chunks('aged', interval '1 day')", self.node)
        for login, is_named in ((self.ANN, False), (None, True)):
            upload = self.post("/api/v1/csv?db=defaultdb&table=aged",
                               csv_of([Record("j", OLD, 1, None)]), login=login)
            for text in map(str, (upload.body, self.nodes.http_sql(insert, self.node, login))):
                self.assertIn("are frozen", text)
                self.assertEqual("takings" in text, is_named)
        self.assertEqual(self.account("aged"), {"frozen_bucket": 4})

    def test_whole_requests_count_once(self):
        self.sql.execute(f"CREATE TABLE whole {TABLES['checked']}")
        path = "/api/v1/json?db=defaultdb&table=whole"
        responses = [self.post(path, "{}", login=self.ANN), self.post(path, ""),
                     self.post(path, "{}", headers={"content-encoding": "br"}),
                     self.post(path, "{}", headers={"authorization": "Bearer none"}),
                     self.post(path, "[1]"),
                     self.post("/write?db=vault&precision=weeks", "safe v=1")]
        self.assertEqual([each.status for each in responses], [403, 400, 415, 401, 400, 400])
        for login in (self.ANN, ("admin", self.nodes.password)):
            self.assertNotEqual(self.grpc.code("Write", basic(*login), **self.write("whole")), "OK")
            self.nodes.http_sql("INSERT INTO whole VALUES (now(), 'j', -1)", self.node, login)
        with self.assertRaises(psycopg.IntegrityError):
            self.sql.execute("INSERT INTO whole VALUES (now(), 'j', %s)", (-1,))
        with self.assertRaises(psycopg.DataError):
            with self.sql.cursor().copy("COPY whole FROM STDIN CSV") as stream:
                stream.write("never,j,1\n")
        self.assertEqual(self.account("whole"),
                         {"request_denied": 4, "request_refused": 6, "refused": 1})
        self.assertEqual(self.account("vault"), {"request_refused": 1})


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: psycopg or grpcio is not installed")
        sys.exit(SKIPPED)
    print(f"replay: TIDEMARK_SEED={SEED} {RUN} {sys.argv[0]} {PROGRAMS}", flush=True)
    unittest.main()
