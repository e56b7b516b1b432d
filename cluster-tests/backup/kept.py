# SPDX-License-Identifier: Apache-2.0
"""The checkpoints that nodes keep for RESTORE: kept.py PROGRAMS [unittest options]"""

import pathlib
import re
import signal
import tempfile
import unittest

import psycopg

from harness import SqlCluster, clock_cluster, take_programs, web

PROGRAMS = take_programs()
FLAGS = ["--wal-segment-size=4MiB"]
SERIES = "(ts timestamptz NOT NULL, v float8, w int) TAGS (k int NOT NULL) PRIMARY TAGS (k)"
ORDINARY = "(ts timestamptz, v float8, w int PRIMARY KEY, k int)"
HYPER = "(ts timestamptz NOT NULL, v float8, w int, k int) WITH (tsdb.hypertable)"


def insertion(name, count):
    return (f"INSERT INTO {name} SELECT now() - i * interval '1 min', random(), i, i % 4"
            f" FROM generate_series(1, {count}) i")


class Case(unittest.TestCase):
    login = {}

    def sql(self, *statements, node=0):
        self.notices = []
        with psycopg.connect(self.nodes.dsn(node), autocommit=True, **self.login) as connection:
            connection.add_notice_handler(lambda n: self.notices.append(n.message_primary))
            for statement in statements:
                cursor = connection.execute(statement)
            return cursor.fetchall() if cursor.description else None

    def create(self, name, count, definition=SERIES, node=0):
        self.sql(f"CREATE TABLE {name} {definition}", insertion(name, count), node=node)

    def causes(self, node=0):
        return [row[2:4] for row in self.sql("SHOW CHECKPOINTS", node=node)]

    def expect_notice(self, pattern):
        self.assertRegex("\n".join(self.notices), pattern)

    def kept_size(self, node=0):
        return self.sql("SELECT bytes FROM pg_stat_disk WHERE kind = 'kept checkpoints'",
                        node=node)[0][0]


class Standalone(Case):
    def setUp(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 1, FLAGS))

    def expect_cause(self, cause, name):
        self.assertEqual([c for c in self.causes() if c[1] == f"defaultdb.{name}"],
                         [(cause, f"defaultdb.{name}")])

    def test_each_destructive_statement_gets_one_checkpoint(self):
        for i, (definition, count, statement, cause) in enumerate([
                (SERIES, 9, "DROP TABLE {}", "drop"),
                (SERIES, 9, "ALTER TABLE {} DROP v", "drop column"),
                (SERIES, 9, "DELETE FROM {} WHERE k = 1", "delete"),
                (SERIES, 9, "UPDATE {} SET v = 0 WHERE ts < now()", "update"),
                (ORDINARY, 9, "DELETE FROM {}", "delete"),
                (ORDINARY, 9, "ALTER TABLE {} ALTER v TYPE int", "rewrite"),
                (ORDINARY, 9, "SET atomic_changes = off; SET change_batch_rows = 2;"
                              "DELETE FROM {} WHERE v < 2", "delete"),
                (HYPER, 9, "SELECT drop_chunks('{}', interval '5 min')", "delete"),
                (HYPER, 1200, "TRUNCATE {}", "truncate"),
                (HYPER, 1200, "DELETE FROM {}", "delete"),
                (ORDINARY, 1200, "UPDATE {} SET v = 0 WHERE v < 2", "update"),
                (ORDINARY, 1200, "BEGIN; TABLE {0}; DROP TABLE {0}; COMMIT", "drop"),
                (SERIES, 1200, "ALTER TABLE {} SET RETENTIONS = 9d", "shorter retention")]):
            with self.subTest(statement):
                self.create(f"t{i}", count, definition)
                self.sql(*statement.format(f"t{i}").split(";"))
                self.expect_cause(cause, f"t{i}")
                self.assertEqual(self.sql(f"RESTORE TABLE t{i} AS old{i}",
                                          f"SELECT count(*) FROM old{i} WHERE v > 0"), [(count,)])
        self.sql("SELECT pg_create_restore_point('p')")
        self.assertEqual(self.causes()[-1], ('restore point "p"', ""))

    def test_a_large_share_of_the_live_rows_gets_a_checkpoint(self):
        for i, definition in enumerate((SERIES, ORDINARY, HYPER)):
            self.create(f"t{i}", 3000, definition)
            self.sql(f"DELETE FROM t{i} WHERE w > 100", f"DELETE FROM t{i} WHERE w > 80")
            self.expect_cause("delete", f"t{i}")
            self.sql(f"DELETE FROM t{i} WHERE w > 60", f"RESTORE TABLE t{i}")
            self.expect_notice(rf'to undo: delete \("t{i}"\) at 2\d+-.*, about 20 rows')
            self.assertEqual(self.sql(f"SELECT count(*) FROM t{i}"), [(80,)])

    def test_a_later_change_without_a_checkpoint_is_reported_after_a_restart(self):
        self.create("t", 100)
        self.create("other", 100)
        self.sql("DELETE FROM t WHERE w = 4", "DELETE FROM t WHERE k = 1",
                 "DELETE FROM other WHERE w = 2", "RESTORE TABLE t")
        self.assertNotIn("later", str(self.notices))
        self.sql("DELETE FROM t WHERE w IN (2, 3)", "CHECKPOINT")
        self.nodes.stop(0, signal.SIGKILL)
        self.nodes.start_all()
        self.sql("RESTORE TABLE t")
        self.expect_notice("later change has no checkpoint: delete .* 2 rows.* come back too")

    def test_each_table_of_many_drops_comes_back_or_is_named(self):
        names = [f"t{i}" for i in range(14)]
        for name in names:
            self.create(name, 3)
        back = self.sql(*(f"DROP TABLE {name}" for name in names), "RESTORE DATABASE defaultdb")
        told = str([text for text in self.notices if "do not come back" in text])
        missing = [name for name in names if f'"{name}"' in told]
        self.assertCountEqual(missing + [row[0] for row in back], names)
        for name in missing:
            self.assertEqual(self.sql(f"RESTORE TABLE {name}")[0][2], 3)

    def test_a_drop_beyond_the_rate_limit_is_not_undone_in_part_unless_asked(self):
        for i in range(14):
            self.create(f"t{i}", 3)
        for i in range(14):
            self.sql(insertion(f"t{i}", 1), f"DROP TABLE t{i}")
        self.sql("CHECKPOINT")
        self.nodes.stop(0, signal.SIGKILL)
        self.nodes.start_all()
        refused_count = 0
        for i in range(14):
            try:
                self.assertEqual(self.sql(f"RESTORE TABLE t{i}")[0][2], 4)
            except psycopg.errors.ObjectNotInPrerequisiteState as error:
                source = re.search(r"FROM CHECKPOINT \d+", str(error))[0]
                self.assertEqual(self.sql(f"RESTORE TABLE t{i} {source}")[0][2], 3)
                refused_count += 1
        self.assertIn(refused_count, range(1, 5))

    def test_a_drop_is_preferred_to_the_keep_of_an_empty_namesake(self):
        self.create("t", 9)
        self.assertEqual(self.sql("DROP TABLE t", f"CREATE TABLE t {SERIES}",
                                  "ALTER TABLE t KEEP ROWS FOR 9d, 1h FOR 1y", "RESTORE TABLE t",
                                  "SELECT count(*) FROM t"), [(9,)])

    def test_an_import_over_rows_keeps_their_values(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        time = "2020-01-01T00:00:00Z"

        def load(name, text, *flags):
            (folder / name).write_text(text)
            self.nodes.run("import", str(folder / name), *flags)

        def post(path, text):
            web.post(self.nodes.https[0], f"/api/v1/{path}db=defaultdb&table=t", text).check()

        self.sql("CREATE TABLE t (time timestamptz, v float8) TAGS (k text NOT NULL)"
                 " PRIMARY TAGS (k)")
        table = "--table=defaultdb.t"
        load("a.csv", f"time,k,v\n{time},a,0\n", table)
        self.assertEqual(self.causes(), [])
        self.nodes.run("export", "defaultdb.t", str(folder / "export"))
        for i, overwrite in enumerate([
                lambda: load("a.csv", f"time,k,v\n{time},a,1\n", table),
                lambda: load("a.json", f'{{"time":"{time}","k":"a","v":2}}', table,
                             "--time-column=time"),
                lambda: load("a.txt", "t,k=a v=3 1577836800000000000\n", "--lines=defaultdb"),
                lambda: post("csv?", f"time,k,v\n{time},a,4\n"),
                lambda: post("json?progress=true&time=time&", f'{{"time":"{time}","k":"a","v":5}}'),
                lambda: self.nodes.run("import", str(folder / "export"), table)]):
            overwrite()
            self.assertEqual(self.sql(f"RESTORE TABLE t AS old{i}",
                                      f"SELECT o.v, t.v FROM old{i} o, t"), [(i, (i + 1) % 6)])
        self.sql("DELETE FROM t", "INSERT INTO t VALUES (now(), 1, 'b')")
        load("a.csv", f"time,k,v\n{time},c,0\n", table)
        self.assertEqual(self.sql("RESTORE TABLE t")[0][2], 1)
        self.expect_notice(r"later change needs FROM CHECKPOINT \d+: import")
        load("a.csv", f"time,k,v\n{time},c,7\n", table)
        with self.assertRaisesRegex(psycopg.Error, "(?s)later import.* AS .*FROM CHECKPOINT"):
            self.sql("RESTORE TABLE t")
        self.assertEqual(self.sql("RESTORE TABLE t AS o", "SELECT v FROM o WHERE k = 'c'"), [(0,)])

    def test_the_copied_history_of_a_rewrite_needs_no_quota(self):
        self.create_history()
        self.assertEqual(self.sql("ALTER DATABASE defaultdb SET max_series = 2",
                                  "ALTER TABLE t ALTER v TYPE float8",
                                  "SELECT sum(v) FROM t WHERE ts > '-infinity'"), [(3,)])

    def create_history(self):
        self.sql("CREATE TABLE t (ts timestamptz, k int, g int TAG, v int, PRIMARY KEY (ts, k))",
                 "ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER",
                 "INSERT INTO t VALUES ('2020-01-01', 1, 1, 1), ('2020-01-01', 2, 2, 2)",
                 "SELECT drop_chunks('t', timestamptz '2020-02-01')")

    def test_an_update_of_tags_counts_the_series_that_have_only_history(self):
        self.create_history()
        self.sql("UPDATE t SET g = 0")
        self.assertEqual(self.causes()[-1], ("update", "defaultdb.t"))

    def test_a_delete_of_only_history_waits_for_a_rewrite(self):
        self.create_history()
        with psycopg.connect(self.nodes.dsn()) as other:
            other.execute("ALTER TABLE t ADD TAG x int DEFAULT 1")
            with self.assertRaises(psycopg.errors.LockNotAvailable):
                self.sql("SET lock_timeout = '2s'", "DELETE FROM t WHERE k = 1")
        self.assertEqual(self.sql("DELETE FROM t WHERE k = 1",
                                  "SELECT sum(v) FROM t WHERE ts > '-infinity'"), [(2,)])

    def test_views_and_other_protocols_count_too(self):
        for name in "abc":
            self.create(name, 200)
        self.nodes.run("delete", "defaultdb.a", "--tags=k=1", "--yes")
        self.expect_cause("delete", "a")
        web.post(self.nodes.https[0], "/query?db=defaultdb&q=DELETE+FROM+b", "").check()
        self.expect_cause("delete", "b")
        self.sql("CREATE MATERIALIZED VIEW v AS SELECT time_bucket('1 hour', ts), sum(w) FROM c"
                 " GROUP BY 1", "SELECT drop_chunks('c', interval '1 hour')",
                 "REFRESH MATERIALIZED VIEW v RECOMPUTE FROZEN FROM '2000-01-01' TO '2200-01-01'")
        self.expect_cause("recompute", "v")
        self.nodes.write_lines("other", "m v=1 1")
        self.nodes.run("db", "drop", "other", "--cascade", "--yes")
        self.assertEqual(self.causes()[-1], ("drop database", "other.*"))

    def test_lost_history_is_listed_under_its_table(self):
        self.create("t", 9)
        self.sql("ALTER TABLE t KEEP ROWS FOR 30d, 1h FOR 90d", "ALTER TABLE t ADD n int",
                 "ALTER TABLE t KEEP ROWS FOR 30d, 1h FOR 60d", "ALTER TABLE t DROP HISTORY")
        self.assertEqual(self.causes(), [(cause, "defaultdb.t") for cause in (
            "shorter retention", "shorter retention", "drop history")])
        self.create("u", 9)
        self.sql("ALTER DATABASE defaultdb KEEP ROWS FOR 30d, 1h FOR 90d")
        self.expect_cause("shorter retention", "u")

    def test_harmless_changes_keep_none_and_small_ones_keep_one(self):
        self.create("t", 9, ORDINARY)
        self.sql("CHECKPOINT", "ALTER TABLE t ADD n int", "ALTER TABLE t RENAME v TO x",
                 "CREATE INDEX ON t (k)", "CREATE TEMP TABLE s AS TABLE t", "DELETE FROM s")
        self.assertEqual(self.causes(), [])
        self.sql("DELETE FROM t WHERE w = 1", "CHECKPOINT", "UPDATE t SET k = 0 WHERE w = 2")
        self.assertEqual(self.causes(), [("small change", "")])

    def test_a_purging_job_stays_within_the_cap_and_vacuum_reports_the_rest(self):
        self.sql("SET CLUSTER SETTING ts.checkpoint.keep_size = '100KiB'")
        self.create("valuable", 4000)
        self.sql("DROP TABLE valuable", f"CREATE TABLE t {SERIES}")
        for _ in range(9):
            self.sql(insertion("t", 1500), "DELETE FROM t WHERE ts < now()", "VACUUM t")
            self.assertRegex(self.notices[-1], r"^\d+ bytes of old files stay .* for RESTORE")
            self.assertLessEqual(self.kept_size(), 100 * 1024)
        self.expect_cause("drop", "valuable")
        self.assertTrue(self.nodes.log_lines(0, 0, "released-early.*keep_size"))
        self.sql("SET CLUSTER SETTING ts.checkpoint.keep = 0")
        self.assertEqual(self.causes(), [])
        self.nodes.wait("the space", lambda: self.kept_size() == 0)

    def test_rows_after_a_shortened_retention_get_checkpoints(self):
        self.create("t", 9)
        self.sql("ALTER TABLE t SET RETENTIONS = 2s")
        self.assertRegex(self.notices[0], "9 rows .* RESTORE TABLE")

        def has_two():
            self.sql("INSERT INTO t VALUES (now(), 1, 1, 1)")
            return self.causes().count(("rows after a shorter retention", "")) >= 2

        self.nodes.wait("two more checkpoints", has_two)


class Cluster(Case):
    def restart(self, node):
        self.nodes.start(node)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)

    def test_every_node_names_the_user_of_a_change(self):
        self.nodes = self.enterContext(SqlCluster(PROGRAMS, 3, FLAGS))
        follower = self.nodes.followers()[0]
        self.create("t", 9)
        self.sql("CREATE USER ada SUPERUSER PASSWORD 'long enough'", node=follower)
        self.login = {"user": "ada", "password": "long enough"}
        self.sql("DROP TABLE t", node=follower)
        for node in range(3):
            self.sql("RESTORE TABLE t", node=node)
            self.expect_notice('to undo: drop .* by user "ada", about 9 rows')

    def test_voters_keep_the_list_across_a_snapshot_until_an_erasure(self):
        self.nodes = self.enterContext(
            SqlCluster(PROGRAMS, 3, [*FLAGS, "--test-log-keep=1"], replicas=1))
        away, other = self.nodes.followers()
        self.create("t", 9, node=other)
        self.sql("DELETE FROM t", "DROP TABLE t", node=other)
        kept = [("delete", "defaultdb.t"), ("drop", "defaultdb.t")]
        self.assertEqual([self.causes(i) for i in range(4)], [kept, kept, kept, []])
        self.sql("CHECKPOINT", "CHECKPOINT", node=away)
        self.nodes.wait("old files", lambda: self.kept_size(away) > 0)
        manifest = pathlib.Path(self.nodes.data(away), "tsdb",
                                f"checkpoint-{self.sql('SHOW CHECKPOINTS')[0][0]:016x}")

        self.nodes.stop(away, signal.SIGKILL)
        self.sql("ALTER SYSTEM SET max_slot_wal_keep_size = 0",
                 "CREATE TABLE noise (s text)",
                 *["INSERT INTO noise SELECT repeat('x', 9000) FROM generate_series(1, 300)",
                   "CHECKPOINT"] * 6, node=other)
        self.restart(away)
        self.assertEqual(self.causes(away), kept)
        self.assertTrue(self.nodes.log_lines(away, 0, " installed "))
        self.assertTrue(manifest.exists())
        index = self.sql("SHOW CHECKPOINTS", node=away)[0][0]
        self.assertEqual(self.sql(f"RESTORE TABLE t FROM CHECKPOINT {index}",
                                  "SELECT count(*) FROM t", node=away), [(9,)])

        self.nodes.stop(away, signal.SIGKILL)
        self.sql("VACUUM (ERASE) noise", node=other)
        self.assertIn("all kept checkpoints are released", " ".join(self.notices))
        self.restart(away)
        self.nodes.wait("the erasure", lambda: not manifest.exists())
        self.assertEqual([self.causes(i) for i in range(3)], [[], [], []])


class Clock(Case):
    def test_five_years_release_nothing_and_their_expiry_gets_a_checkpoint(self):
        self.nodes = self.enterContext(clock_cluster.ClockCluster(PROGRAMS, 1))
        self.create("gone", 9)
        self.create("t", 9, f"{SERIES} RETENTIONS 30d")
        self.sql("DROP TABLE gone")
        self.nodes.set_clocks("+1825d")
        self.nodes.wait("the hold", lambda: bool(self.nodes.log_lines(0, 0, "clock-held")))
        self.nodes.stop(0, signal.SIGTERM)
        self.nodes.start_all()
        self.assertEqual(self.sql("SELECT count(*) FROM t"), [(9,)])
        self.sql("SELECT accept_clock()")
        self.nodes.wait("the expiry", lambda: self.sql("SELECT count(*) FROM t") == [(0,)])
        self.assertEqual(self.causes(), [("drop", "defaultdb.gone"), ("expiry", "defaultdb.t")])
        self.assertEqual(self.sql("RESTORE TABLE t AS old", "SELECT count(*) FROM old"), [(9,)])


if __name__ == "__main__":
    unittest.main()
