# SPDX-License-Identifier: Apache-2.0
"""Every way of writing reports the rows and tag values that are not kept, also on a follower.

write_losses.py PROGRAMS
"""

import contextlib
import json
import os
import pathlib
import re
import sys
import time
import unittest

from harness import SKIPPED, SqlCluster, take_programs

try:
    import psycopg
    from harness.login_client import Grpc, http_ask, http_connect
except ImportError:
    psycopg = None

PROGRAMS = take_programs()
OLD = 1500000000  # seconds since 1970, long before the retention
AHEAD = 4102444800  # the year 2100


class Losses(unittest.TestCase):
    COUNT = 3

    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(SqlCluster(PROGRAMS, cls.COUNT))
        cls.node = cls.nodes.followers()[0] if cls.COUNT > 1 else 0

    def setUp(self):
        self.sql = self.enterContext(psycopg.connect(self.nodes.dsn(self.node), autocommit=True))
        self.notices = []
        self.sql.add_notice_handler(
            lambda notice: self.notices.append(f"{notice.severity}: {notice.message_primary}"))
        self.sql.execute("CREATE TABLE kiln (ts timestamptz(3) NOT NULL, heat float8) "
                         "TAGS (id text NOT NULL, shed text) PRIMARY TAGS (id) RETENTIONS 7d")
        self.addCleanup(self.sql.execute, "DROP TABLE kiln")
        self.assertEqual(self.warnings("INSERT INTO kiln VALUES (now(), 1, 'k1', 'north')"), [])

    def warnings(self, text):
        self.notices.clear()
        self.sql.execute(text)
        return list(self.notices)

    def metric(self, name):
        texts = (http_ask(self.nodes, i, "GET /metrics")[1] for i in range(self.COUNT))
        return sum(int(re.search(rf"^{name} (\d+)", text, re.M)[1]) for text in texts)

    def logged(self, pattern):
        return [line for i in range(self.COUNT) for line in self.nodes.log_lines(i, 0, pattern)]

    def post(self, lines):
        with contextlib.closing(http_connect(self.nodes, self.node, "127.0.0.1")) as connection:
            connection.request("POST", "/write?db=defaultdb&precision=s", lines)
            response = connection.getresponse()
            return (response.status, response.getheader("X-Tidemark-Expired-Rows"),
                    response.getheader("X-Tidemark-Dropped-Tag-Values"), response.read().decode())

    def file(self, name, text):
        path = os.path.join(self.nodes.folder, name)
        pathlib.Path(path).write_text(text)
        return path

    def test_sql_warns_of_expired_rows(self):
        before = self.metric("tidemark_rows_expired_on_arrival_total")
        [warning] = self.warnings("INSERT INTO kiln SELECT now() - g * interval '50 hours', g, "
                                  "'k1' FROM generate_series(1, 5) g")
        self.assertRegex(warning, '^WARNING: 2 rows are older than the retention.*table "kiln"')
        self.assertEqual(self.metric("tidemark_rows_expired_on_arrival_total"), before + 2)
        self.assertTrue(self.logged('rows-expired-on-arrival table="defaultdb.kiln"'))

    def test_a_write_to_another_retention_policy_warns(self):
        def warning(target):
            with contextlib.closing(http_connect(self.nodes, self.node, "127.0.0.1")) as connection:
                connection.request("POST", target, "sorted v=1")
                response = connection.getresponse()
                self.assertEqual(response.status, 204)
                return response.getheader("X-Tidemark-Warning")

        self.assertIn("policy is ignored", warning("/write?db=ruled&rp=years"))
        self.assertIn("policy is ignored", warning("/api/v2/write?bucket=ruled/years"))
        self.assertIsNone(warning("/write?db=ruled&rp=autogen"))
        self.assertIsNone(warning("/write?db=ruled&rp="))
        self.assertTrue(self.logged('policy-ignored database="ruled"'))

    def test_no_row_is_reported_before_the_retention_starts(self):
        self.warnings("SELECT remove_retention_policy('kiln')")
        self.warnings("SELECT add_retention_policy('kiln', '7d', initial_start => '2199-01-01Z')")
        old = f"INSERT INTO kiln VALUES (to_timestamp({OLD}), 1, 'k')"
        self.assertEqual(self.warnings(old), [])
        described = self.nodes.run("--format", "table", "table", "describe", "defaultdb.kiln")
        self.assertIn("applies from 2199-01-01", described.stderr)

    def test_the_command_line_warns_of_options_that_it_does_not_follow(self):
        def errors(line):
            return self.nodes.run("--quiet", *line.split()).stderr

        database = "db create lasting --if-not-exists --retention "
        self.assertEqual(errors(database + "2d"), "")
        self.assertIn("keeps its shorter retention of 2d", errors(database + "3d"))
        self.assertIn("keeps its shorter retention of 7d", errors(
            "table create defaultdb.kiln --column v:double --tag id:string:primary --if-not-exists "
            "--retention 0"))
        path = self.file("untagged.lp", "plain v=1\n")
        self.assertIn("--tag-value has no effect",
                      errors(f"import --lines lasting --tag-value site=a {path}"))

    def test_an_update_of_an_expired_row_warns(self):
        self.warnings("BEGIN")
        self.warnings(f"INSERT INTO kiln VALUES (to_timestamp({OLD}), 1, 'updated')")
        self.warnings("UPDATE kiln SET heat = 2 WHERE id = 'updated'")
        [warning] = self.warnings("COMMIT")
        self.assertRegex(warning, "^WARNING: 2 rows are older than the retention")

    def test_a_transaction_warns_once_and_only_of_what_it_commits(self):
        old = f"INSERT INTO kiln VALUES (to_timestamp({OLD}), 1, 'k%d') ON CONFLICT DO NOTHING"
        for text in ("BEGIN", old % 2, "SAVEPOINT s", old % 3, "ROLLBACK TO s", old % 4):
            self.assertEqual(self.warnings(text), [])
        [warning] = self.warnings("COMMIT")
        self.assertIn("2 rows are older", warning)
        self.assertEqual(self.warnings("SELECT 1"), [])

    def test_copy_warns(self):
        with self.sql.cursor().copy("COPY kiln FROM STDIN CSV") as copy:
            copy.write("2017-01-01,1,k1,south\n")
        self.assertEqual([notice[:24] for notice in self.notices],
                         ["WARNING: 1 row is older ", "WARNING: 1 tag value was"])

    def test_sql_warns_of_a_tag_value_that_is_not_stored(self):
        before = self.metric("tidemark_tag_values_dropped_total")
        self.sql.execute("ALTER TABLE kiln ADD TAG fuel text")
        [warning] = self.warnings("INSERT INTO kiln VALUES (now(), 2, 'k1', 'north', 'gas'), "
                                  "(now(), 2, 'k2', 'north', 'gas')")
        self.assertRegex(warning, '^WARNING: 1 tag value was not .*tag "fuel" of table "kiln"')
        self.assertEqual(self.metric("tidemark_tag_values_dropped_total"), before + 1)
        self.assertTrue(self.logged('tag-values-not-stored table="defaultdb.kiln"'))

    def test_http_counts_in_headers(self):
        self.assertEqual(self.post("kiln,id=k1,shed=north heat=1"), (204, None, None, ""))
        lines = f"kiln,id=k1,shed=south heat=2\nkiln,id=k2 heat=3 {OLD}\nkiln,id=k3 heat=4 {OLD}"
        self.assertEqual(self.post(lines), (204, "2", "1", ""))

    def test_a_setting_gives_the_partial_write_of_influxdb(self):
        self.sql.execute("SET CLUSTER SETTING ts.line_protocol.partial_write_on_expired = on")
        self.addCleanup(self.sql.execute,
                        "RESET CLUSTER SETTING ts.line_protocol.partial_write_on_expired")
        status, expired, _, body = self.post(f"kiln,id=k2 heat=3 {OLD}\nkiln,id=k3 heat=4")
        self.assertEqual((status, expired), (400, "1"))
        self.assertRegex(self.post(f"kiln,id=k2 heat=3 {OLD}\nkiln")[3],
                         ", and points beyond retention policy dropped=2")
        self.assertIn("partial write: points beyond retention policy dropped=1", body)
        self.assertEqual(self.sql.execute("SELECT heat FROM kiln WHERE id = 'k3'").fetchall(),
                         [(4,)])
        self.assertEqual(self.post("kiln,id=k4 heat=4")[0], 204)

    def test_grpc_counts_also_in_the_response_to_a_retry(self):
        grpc = self.enterContext(Grpc(self.nodes, self.node))
        grpc.learn(None)
        request = dict(
            id=dict(session=grpc.call("OpenSession", None).session, sequence=1),
            database="defaultdb", table="kiln", tag_names=["id", "shed"],
            series=[dict(values=[b"k1", b"south"])],
            columns=[dict(name="ts", int64_values=[1, 2, int(time.time() * 1000)])])
        for _ in range(2):
            response = grpc.call("Write", None, **request)
            self.assertEqual((response.rows, response.expired_rows, response.dropped_tag_values),
                             (3, 2, 1))

    def test_the_client_warns_even_when_it_is_quiet(self):
        rows = "ts,heat,id,shed\n2017-01-01,1,k1,south\n"
        files = {"--table defaultdb.kiln": self.file("k.csv", rows),
                 "--lines defaultdb": self.file("k.lp", "kiln,id=k1,shed=south heat=1 0\n")}
        for target, path in files.items():
            errors = self.nodes.run("--quiet", "import", *target.split(), path).stderr
            self.assertIn("warning: 1 row is older than the table's retention", errors)
            self.assertIn("warning: 1 tag value was not stored", errors)

    def create_ahead_tables(self):
        """A plain table, and a hypertable whose rows pass SQL's writer."""
        self.sql.execute("CREATE TABLE oven (ts timestamptz NOT NULL, heat float8, id text);"
                         "SELECT create_hypertable('oven', 'ts')")
        self.addCleanup(self.sql.execute, "DROP TABLE oven")
        return "kiln", "oven"

    def post_ahead(self, table):
        """One good record and one in 2100, as lines and as JSON."""
        lines = f"{table},id=a heat=1\n{table},id=b heat=2 {AHEAD}"
        records = json.dumps([dict(id="a", heat=1, ts=time.strftime("%FT00:00:00Z")),
                              dict(id="b", heat=2, ts="2100-01-01T00:00:00Z")])
        for target, body in (("/write?db=defaultdb&precision=s", lines),
                             (f"/api/v1/json?db=defaultdb&table={table}&time=ts", records)):
            with contextlib.closing(self.nodes.http_post(target, body, self.node)) as connection:
                response = connection.getresponse()
                yield (response.status, response.getheader("X-Tidemark-Future-Rows"),
                       response.read().decode())

    def write_ahead(self):
        grpc = self.enterContext(Grpc(self.nodes, self.node))
        grpc.learn(None)
        return grpc, dict(database="defaultdb", table="kiln", tag_names=["id"],
                          series=[dict(values=[b"k1"])], columns=[dict(
                              name="ts", int64_values=[int(time.time() * 1000), AHEAD * 1000])])

    def import_ahead(self, table):
        path = self.file("a.csv", f"ts,heat,id\n{time.strftime('%F')},1,c\n2100-01-01,1,d\n")
        return self.nodes.run("--quiet", "import", "--table", f"defaultdb.{table}", path,
                              check=False)

    def test_every_writer_is_told_of_rows_in_the_future(self):
        before = self.metric("tidemark_rows_in_future_total")
        for table in self.create_ahead_tables():
            [warning] = self.warnings(f"INSERT INTO {table} (ts, id) SELECT now() + g * interval "
                                      "'10 hours', 'k1' FROM generate_series(1, 4) g")
            self.assertRegex(warning, f'^WARNING: 2 rows are stored .* future .*table "{table}"')
            self.notices.clear()
            with self.sql.cursor().copy(f"COPY {table} (ts, id) FROM STDIN CSV") as copy:
                copy.write("2100-01-01,k1\n")
            self.assertIn("1 row is stored with a time far in the future", self.notices[0])
            self.assertEqual([answer[:2] for answer in self.post_ahead(table)], [(204, "1")] * 2)
            self.assertIn("warning: 1 row is stored with a time far in the future",
                          self.import_ahead(table).stderr)
            self.assertEqual(self.warnings(f"UPDATE {table} SET heat = 7"), [])
        grpc, request = self.write_ahead()
        self.assertEqual(grpc.call("Write", None, **request).future_rows, 1)
        self.assertEqual(grpc.call("WriteLines", None, database="defaultdb", precision="s",
                                   lines=f"kiln,id=k1 heat=1 {AHEAD}".encode()).future_rows, 1)
        self.assertEqual(self.metric("tidemark_rows_in_future_total"), before + 14)
        self.assertTrue(self.logged('rows-in-the-future table="defaultdb.kiln"'))
        self.assertEqual(self.warnings("CREATE TABLE due (id int PRIMARY KEY, at timestamptz); "
                                       "INSERT INTO due VALUES (1, '2100-01-01'); DROP TABLE due"),
                         [])

    def test_a_setting_refuses_rows_in_the_future(self):
        self.sql.execute("SET CLUSTER SETTING ts.future_rows.refuse = on")
        self.addCleanup(self.sql.execute, "RESET CLUSTER SETTING ts.future_rows.refuse")
        refusal = "more than 1d in the future"
        for table in self.create_ahead_tables():
            for status, count, body in self.post_ahead(table):
                self.assertEqual((status, count), (400, None))
                self.assertIn(refusal, body)
            for text in (f"INSERT INTO {table} (ts, id) VALUES (now(), 'e'), ('2100-01-01', 'e')",
                         f"UPDATE {table} SET ts = ts + interval '2 days'"):
                with self.assertRaisesRegex(psycopg.errors.InvalidParameterValue, refusal):
                    self.sql.execute(text)
            imported = self.import_ahead(table)
            self.assertNotEqual(imported.returncode, 0)
            self.assertIn(refusal, imported.stderr)
            kept = self.sql.execute(f"SELECT DISTINCT id FROM {table} WHERE id NOT IN ('k1', 'c')")
            self.assertEqual(kept.fetchall(), [("a",)])
        grpc, request = self.write_ahead()
        self.assertEqual(grpc.code("Write", None, **request), "INVALID_ARGUMENT")
        self.sql.execute("SET CLUSTER SETTING ts.future_rows.after = 0")
        self.addCleanup(self.sql.execute, "RESET CLUSTER SETTING ts.future_rows.after")
        self.assertEqual(grpc.call("Write", None, **request).future_rows, 0)

    def test_a_duration_without_a_unit_gets_a_warning(self):
        self.addCleanup(self.sql.execute, "RESET CLUSTER SETTING checkpoint_timeout")
        for name, value, words in (
                ("ts.wal.checkpoint_interval", "300000", "counts milliseconds .* is now 5m;"),
                ("checkpoint_timeout", "300", "counts seconds .* is now 5m;")):
            [warning] = self.warnings(f"SET CLUSTER SETTING {name} = {value}")
            self.assertRegex(warning, f"^WARNING: {value} has no unit, so it {words}")
            self.assertRegex(self.nodes.run("--quiet", "settings", "set", name, value).stderr,
                             f"warning: {value} has no unit, so it {words}")
        self.assertEqual(self.warnings("SET CLUSTER SETTING checkpoint_timeout = '300s'"), [])
        self.assertEqual(self.warnings("ALTER SYSTEM SET checkpoint_timeout = 300"), [])

    def test_every_writer_is_told_of_frozen_buckets(self):
        # The buckets that have lost their rows before a view is created are frozen.
        self.sql.execute("INSERT INTO kiln VALUES ('2017-01-01', 1, 'k1', 'north')")
        self.sql.execute("CHECKPOINT")
        self.nodes.wait("the expiry", lambda: self.sql.execute(
            "SELECT count(*) = 1 FROM kiln").fetchone()[0])
        self.sql.execute("CREATE MATERIALIZED VIEW days AS"
                         " SELECT time_bucket('1 day', ts), max(heat) FROM kiln GROUP BY 1")
        self.addCleanup(self.sql.execute, "DROP MATERIALIZED VIEW days")
        self.sql.execute("ALTER TABLE kiln SET RETENTIONS 0")

        files = {"--table defaultdb.kiln": self.file("f.csv", "ts,heat,id\n2017-01-01,1,k1\n"),
                 "--lines defaultdb": self.file("f.lp", "kiln,id=k1 heat=1 0\n")}
        for target, path in files.items():
            self.assertIn("warning: 1 row is stored but not counted in a materialized view",
                          self.nodes.run("--quiet", "import", *target.split(), path).stderr)
        with contextlib.closing(http_connect(self.nodes, self.node, "127.0.0.1")) as connection:
            connection.request("POST", "/write?db=defaultdb&precision=s",
                               f"kiln,id=k2 heat=1 {OLD}\nkiln,id=k2 heat=2")
            response = connection.getresponse()
            self.assertEqual((response.status, response.getheader("X-Tidemark-Frozen-Rows")),
                             (204, "1"))

        [warning] = self.warnings("UPDATE kiln SET heat = 5")
        self.assertRegex(warning, '^WARNING: 3 rows are stored but not counted .*view "days"')
        kept = "a materialized view still counts the deleted rows"
        self.assertEqual(self.warnings("DELETE FROM kiln WHERE ts > '2020-01-01'"), [])
        for text in ("DELETE FROM kiln WHERE id = 'k2'", "TRUNCATE kiln"):
            [warning] = self.warnings(text)
            self.assertRegex(warning, f'^WARNING: {kept} .*view "days"')
        self.sql.execute("INSERT INTO kiln VALUES (now(), 1, 'k1', 'north')")
        delete = ("delete", "defaultdb.kiln", "--yes", "--from")
        self.assertNotIn(kept, self.nodes.run(*delete, "2200-01-01").stderr)
        self.assertIn(kept, self.nodes.run(*delete, "2017-01-01").stderr)

    def test_a_new_dedup_rule_is_in_force_when_its_change_returns(self):
        setters = (lambda rule: self.sql.execute(f"SET CLUSTER SETTING ts.dedup.rule = '{rule}'"),
                   lambda rule: self.nodes.run("settings", "set", "ts.dedup.rule", rule))
        insert = "INSERT INTO kiln VALUES (date_trunc('day', %s::timestamptz), %s, %s)"
        [[now]] = self.sql.execute("SELECT now()")
        for number, set_rule in enumerate(setters):
            key = f"rule{number}"
            self.sql.execute(insert, [now, 1, key])
            for heat, rule, kept in ((2, "discard", 1), (3, "override", 3)):
                set_rule(rule)
                self.sql.execute(insert, [now, heat, key])
                rows = self.sql.execute("SELECT heat FROM kiln WHERE id = %s", [key]).fetchall()
                self.assertEqual(rows, [(kept,)])

    def test_a_new_dedup_rule_does_not_drop_a_row_that_a_transaction_has_read_back(self):
        insert = "INSERT INTO kiln VALUES (%s::timestamptz, %s, 'open')"
        [[now]] = self.sql.execute("SELECT date_trunc('second', now())")
        self.sql.execute(insert, [now, 1])
        self.sql.execute("BEGIN")
        self.sql.execute(insert, [now, 2])
        rows = self.sql.execute("SELECT heat FROM kiln WHERE id = 'open'").fetchall()
        self.assertEqual(rows, [(2,)])
        self.nodes.run("settings", "set", "ts.dedup.rule", "discard")
        self.addCleanup(self.sql.execute, "RESET CLUSTER SETTING ts.dedup.rule")
        with self.assertRaisesRegex(psycopg.errors.SerializationFailure, "ts.dedup.rule"):
            self.sql.execute("COMMIT")


class StandaloneLosses(Losses):
    COUNT = 1


if __name__ == "__main__":
    if psycopg is None:
        print("skipped: python3-psycopg or python3-grpcio is missing; scripts/setup installs them")
        sys.exit(SKIPPED)
    unittest.main()
