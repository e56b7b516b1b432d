# SPDX-License-Identifier: Apache-2.0
"""History records its gaps, and exactly the queries that meet one warn.

    test_history_gaps.py PROGRAMS [unittest arguments]
"""

import itertools
import shutil
import signal
import struct
import subprocess
import tempfile
import unittest
import urllib.parse

import psycopg

from harness import SqlCluster, take_programs, web

PROGRAMS = take_programs()
KEEP = "ALTER TABLE t KEEP ROWS FOR 100y, 1h FOR 100y, 1d FOREVER"
# The series a and b have a row in each hour of 1 to 4 January. The first two days are history.
TABLE = f"""CREATE TABLE t (ts timestamptz, k text, v int NOT NULL, w int, line int)
        WITH (tsdb.hypertable, tsdb.segmentby = 'k');
    INSERT INTO t SELECT timestamptz '2025-01-01' + i / 2 * interval '1h', chr(97 + i % 2), 1, 2, 3
        FROM generate_series(0, 191) i; {KEEP}"""
VIEW = """CREATE MATERIALIZED VIEW days AS
    SELECT time_bucket('1d', ts) b, k, {} n FROM t GROUP BY 1, 2"""
LACKS_V = 'incomplete, because the history of "t" lacks "v" before 2025-01-03T00:00:00Z'


class Gaps(unittest.TestCase):
    numbers = itertools.count()

    @classmethod
    def setUpClass(cls):
        cls.backups = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.node = cls.enterClassContext(SqlCluster(PROGRAMS, 1, [f"--backup-dirs={cls.backups}"]))

    def setUp(self):
        self.connect(self.new_database())
        self.run_all(TABLE, "SELECT drop_chunks('t', timestamptz '2025-01-03')")

    def new_database(self):
        name = f"d{next(self.numbers)}"
        self.node.psql(f"CREATE DATABASE {name}")
        return name

    def connect(self, database):
        self.database, self.dsn = database, self.node.dsn(0, database)
        self.connection = self.enterContext(psycopg.connect(self.dsn, autocommit=True))
        self.connection.add_notice_handler(lambda notice: self.warnings.extend(
            [notice.message_primary] * (notice.severity == "WARNING")))

    def run_all(self, *statements):
        """Returns the warnings of the last one."""
        for text in statements:
            self.warnings = []
            self.connection.execute(text)
        return " ".join(self.warnings)

    def warning(self, items, rest=""):
        return self.run_all(f"SELECT {items} FROM t WHERE ts > '-infinity' {rest}")

    def gaps(self):
        return self.connection.execute(
            "SELECT gaps FROM pg_stat_materialized_views WHERE relname = 't@1d'").fetchone()[0]

    def lose_v(self):
        self.run_all(f"{KEEP} EXCEPT (v)", KEEP)

    def test_an_ended_except_concerns_only_its_column_and_times(self):
        self.assertIsNone(self.gaps())
        self.lose_v()
        self.run_all("SELECT drop_chunks('t', timestamptz '2025-01-04')", "ALTER TABLE t ADD x int")
        for items in "count(v)", "avg(v * 8)", "first(v, ts)":
            self.assertIn(LACKS_V, self.warning(items))
            self.assertEqual(self.warning(items, "AND ts >= '2025-01-03'"), "")
        self.assertEqual(self.warning("count(*), sum(w), sum(x)"), "")
        self.assertEqual(self.gaps(),
                         'lacks "v" before 2025-01-03T00:00:00Z (not kept at that time)')
        query = urllib.parse.urlencode(
            {"db": self.database, "q": "SELECT sum(v) FROM t WHERE time >= '2025-01-01'"})
        self.assertIn(LACKS_V, str(web.post(self.node.https[0], f"/query?{query}", b"").json()))
        self.assertIn(LACKS_V, self.run_all(
            "CREATE ALERT a EVERY 1h AS SELECT sum(v) AS value FROM t WHERE ts > '-infinity'"))
        self.run_all("SET on_short_history = 'error'")
        self.assertRaises(psycopg.errors.ObjectNotInPrerequisiteState, self.warning, "sum(v)")
        self.run_all("TRUNCATE t")
        self.assertIsNone(self.gaps())

    def test_a_gap_hides_none_of_another_cause_or_column(self):
        self.run_all("INSERT INTO t VALUES ('2025-01-01', 'a', 5, 5, 5)",
                     "SELECT drop_chunks('t', timestamptz '2025-01-03')",
                     f"{KEEP} EXCEPT (v, w)", KEEP)
        query = urllib.parse.urlencode(
            {"db": self.database, "q": "SELECT sum(v), sum(w) FROM t WHERE time >= '2025-01-01'"})
        for text in (self.warning("sum(v), sum(w)"),
                     str(web.post(self.node.https[0], f"/query?{query}", b"").json())):
            for words in "may miscount", LACKS_V, 'lacks "w"':
                self.assertEqual(text.count(words), 1, text)
        self.assertIn(LACKS_V, self.run_all(
            "CREATE ALERT a EVERY 1h AS SELECT sum(v) AS value FROM t WHERE ts > '-infinity'"))

    def test_a_cut_through_a_bucket_of_only_late_rows_warns(self):
        self.run_all("INSERT INTO t VALUES ('2024-06-01 00:40', 'c', 1, 2, 3)")
        for rest in ("AND ts >= '2024-06-01 00:30'",
                     "AND ts < '2024-07-01' GROUP BY time_bucket('10 minutes', ts)"):
            self.assertIn("may be inexact", self.warning("count(*)", rest))
        self.assertEqual(self.warning("count(*)", "AND ts >= '2024-05-01 00:30'"), "")

    def test_a_rewrite_records_what_it_cannot_convert(self):
        self.run_all("ALTER TABLE t ALTER v TYPE int8 USING v * 2, ALTER w TYPE float8",
                     "ALTER TABLE t SET (tsdb.segmentby = 'k, line')")
        self.assertIn(LACKS_V, self.warning("sum(v)"))
        for rest in "AND line = 3", "AND line % 2 = 1", "GROUP BY line":
            self.assertIn('lacks "line"', self.warning("count(*)", rest))
        self.assertEqual(self.warning("sum(w)", "GROUP BY k"), "")

    def test_an_update_concerns_only_its_columns_series_and_times(self):
        self.run_all("UPDATE t SET w = 5 WHERE ts >= '2025-01-03'", "BEGIN", "UPDATE t SET w = 0",
                     "ROLLBACK", "SET on_short_history = 'error'",
                     "UPDATE t SET v = 7 WHERE k = 'a' AND ts >= '2025-01-02 10:30' AND w > 0")
        self.assertRegex(self.warning("sum(v)", "AND k = 'a'"),
                         'out of date.* "v" in some series from 2025-01-02T10:00:00Z to 2025-01-03')
        for items, rest in (("sum(w)", "GROUP BY k"), ("sum(v)", "AND k = 'b'"),
                            ("sum(v)", "AND ts < '2025-01-02 10:00'")):
            self.assertEqual(self.warning(items, rest), "")
        self.run_all("DELETE FROM t WHERE k = 'a'")
        self.assertIsNone(self.gaps())
        self.run_all("UPDATE t SET k = 'z' WHERE k = 'b'")
        self.assertIn('old values of "k"', self.warning("count(*)", "AND k = 'z'"))

    def test_a_delete_leaves_a_gap_where_buckets_stay(self):
        self.run_all("DELETE FROM t WHERE ts < '2025-01-04'",
                     "DELETE FROM t WHERE k = 'a' AND ts >= '2025-01-02 10:30'")
        self.assertRegex(self.gaps(), "^counts deleted rows in some series"
                         " from 2025-01-02T10:00:00Z to 2025-01-02T11:00:00Z [^;]*$")
        self.assertEqual(self.warning("max(v)", "AND k = 'b'"), "")
        self.run_all("DELETE FROM t WHERE v > 9000")
        self.assertIn("counts deleted rows", self.warning("max(v)", "AND k = 'b'"))

    def test_a_purge_after_new_levels_in_its_transaction_loses_no_history(self):
        purge = "DELETE FROM t WHERE ts < '2025-01-04'"
        for *before, change, is_refused in (
                ("ALTER DATABASE {} KEEP ROWS FOR 100y, 1h FOREVER", False), (KEEP, True),
                (KEEP, KEEP.replace("1h", "30m FOR 100y, 1h"), True),
                (KEEP, "ALTER TABLE t ALTER w TYPE float8", True),
                (f"{KEEP} EXCEPT (v)", 'REFRESH MATERIALIZED VIEW "t@1h"', KEEP, True),
                (KEEP, f"{KEEP} EXCEPT (w)", False),
                (KEEP, "ALTER TABLE t ADD x int", False), (KEEP, KEEP, False)):
            with self.subTest(change):
                self.connect(self.new_database())
                self.run_all(TABLE.removesuffix(KEEP), *before, "BEGIN",
                             change.format(self.database), "SAVEPOINT s")
                try:
                    self.run_all(purge, "COMMIT")
                except psycopg.errors.ActiveSqlTransaction:
                    self.assertTrue(is_refused)
                    self.run_all("ROLLBACK TO s", "COMMIT", purge)
                self.assertEqual(self.connection.execute(
                    "SELECT sum(v) FROM t WHERE ts > '-infinity'").fetchone(), (192,))

    def test_a_migration_may_purge_what_history_would_not_hold(self):
        self.connect(self.new_database())
        self.run_all(TABLE.removesuffix(KEEP), "INSERT INTO t VALUES ('1900-01-01', 'a', 1)")
        keep = KEEP.replace("FOREVER", "FOR 100y")
        for change, count in (keep, 1), (KEEP, 0), ("ALTER TABLE t ALTER w TYPE float8", 0):
            with self.connection.transaction():
                self.run_all(change)
                self.assertEqual(self.connection.execute(
                    "DELETE FROM t WHERE ts < '2000-01-01'").rowcount, count)

    def test_a_purge_of_a_table_that_is_too_wide_loses_no_values(self):
        columns = ", ".join(f"c{i} int" for i in range(301))
        purge = "DELETE FROM t WHERE ts < '2025-01-04'"
        self.connect(self.new_database())
        self.run_all(f"CREATE TABLE t (ts timestamptz PRIMARY KEY, {columns})", KEEP, purge,
                     "INSERT INTO t (ts, c300) VALUES ('2025-01-01', 7)")
        self.assertRaises(psycopg.errors.ObjectNotInPrerequisiteState, self.run_all, purge)
        self.run_all(f"{KEEP} EXCEPT (c0)", purge)
        self.assertEqual(self.connection.execute(
            "SELECT sum(c300) FROM t WHERE ts > '-infinity'").fetchone(), (7,))

    def test_restore_records_the_rows_that_expired_without_history(self):
        keep = "ALTER TABLE t KEEP ROWS FOR 1s, 1s FOREVER"
        start = "ALTER TABLE t SET (retention_start = '2020-01-01Z')"
        for first_remedy in "SELECT 1", keep:
            self.connect(self.new_database())
            backup = f"{self.backups}/{self.database}"
            self.run_all("CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)", keep,
                         "INSERT INTO t VALUES ('2025-01-01', 1)", start)
            self.node.run("backup", backup)
            self.run_all("ALTER TABLE t DROP HISTORY",
                         "INSERT INTO t VALUES (now() + interval '1s', 1)", "CHECKPOINT")
            self.node.wait("expiry", lambda: not self.connection.execute("TABLE t").fetchall())
            self.run_all(first_remedy, f"RESTORE TABLE t FROM BACKUP '{backup}'")
            self.assertIn("lacks rows from", self.warning("sum(v)"))
            self.assertEqual(self.warning("sum(v)", "AND ts < '2025-02-01'"), "")

    def test_restore_counts_the_delayed_rows_of_a_later_checkpoint(self):
        def total():
            return self.connection.execute("SELECT sum(v) FROM t WHERE ts > '-infinity'").fetchone()

        self.connect(self.new_database())
        self.run_all("CREATE TABLE t (ts timestamptz PRIMARY KEY, v int)",
                     "ALTER TABLE t KEEP ROWS FOR 1d, 1h FOREVER",
                     "INSERT INTO t VALUES ('2025-01-01 10:10', 1)", "CHECKPOINT",
                     "ALTER TABLE t KEEP ROWS FOR 1d, 1h FOR 2d")
        source = max(row[0] for row in self.connection.execute("SHOW CHECKPOINTS"))
        self.run_all("INSERT INTO t VALUES ('2025-01-01 10:20', 10)", "CHECKPOINT",
                     "ALTER TABLE t SET (retention_start = '2020-01-01Z')", "CHECKPOINT")
        self.node.wait("expiry", lambda: self.run_all("CHECKPOINT") == "" and total() == (None,))
        for _ in range(2):
            self.run_all(f"RESTORE TABLE t FROM CHECKPOINT {source}")
            self.assertEqual(total(), (11,))

    def test_a_rewrite_takes_the_gaps_of_its_own_transaction(self):
        self.run_all(f"{KEEP} EXCEPT (v)", "BEGIN", KEEP, "UPDATE t SET w = 0",
                     "ALTER TABLE t RENAME w TO x", "ALTER TABLE t ALTER line TYPE real", "COMMIT")
        self.assertIn(LACKS_V, self.warning("sum(v)"))
        self.assertIn('old values of "x"', self.warning("sum(x)"))

    def test_a_rewrite_under_an_old_snapshot_loses_no_gap(self):
        self.run_all("BEGIN ISOLATION LEVEL REPEATABLE READ", "SELECT count(*) FROM t")
        self.node.psql("UPDATE t SET v = 0 WHERE ts < '2025-01-02'", database=self.database)
        self.assertRaises(psycopg.errors.SerializationFailure, self.run_all,
                          "ALTER TABLE t ALTER w TYPE float8")

    def test_a_later_view_warns_until_its_buckets_are_loaded(self):
        for aggregate in "stddev(v)", "sum(v)":
            self.run_all("DROP MATERIALIZED VIEW IF EXISTS days", VIEW.format(aggregate))
            self.assertIn("before the view was created", self.run_all("TABLE days"))
            self.assertEqual(self.run_all("SELECT * FROM days WHERE b >= '2025-01-03'"), "")
        self.assertIn("before the view was created",
                      self.run_all("ALTER TABLE t ALTER w TYPE float8", "TABLE days"))
        self.assertEqual(self.run_all(
            "CREATE TABLE old AS SELECT time_bucket('1d', ts) b, k, sum(v) n FROM t GROUP BY 1, 2",
            "REFRESH MATERIALIZED VIEW days LOAD FROZEN FROM old", "TABLE days"), "")

    def test_load_history_takes_the_gaps_of_its_view(self):
        load = "ALTER TABLE t LOAD HISTORY FROM days"
        self.run_all(VIEW.format("sum(v)"), "SELECT drop_chunks('t', timestamptz '2025-01-04')")
        self.run_all(load)
        self.assertIsNone(self.gaps())
        # As in a dump: RESTORE has left rows out before 4 January (rollup_coverage.h).
        record = b"G\0\0\6\0\0\0" + struct.pack("<Qqq", 0, -2**63, 1735948800 * 10**6 - 1)
        insert = 'INSERT INTO days ("stored buckets") VALUES (%s)'
        self.assertRaisesRegex(psycopg.Error, "malformed", self.connection.execute, insert,
                               [record[:-1]])
        self.connection.execute(insert, [record])
        self.run_all(load)
        self.assertIn("lacks rows before 2025-01-04", self.warning("count(*)"))

    @unittest.skipUnless(shutil.which("pg_dump"), "pg_dump is not installed")
    def test_a_restart_an_export_and_a_dump_preserve_the_gaps(self):
        self.lose_v()
        self.run_all("UPDATE t SET w = 0", VIEW.format("sum(v)"), "CHECKPOINT",
                     f"ALTER DATABASE {self.database} SET on_short_history = 'error'")
        gaps, copies = self.gaps(), [self.database, "imported"]
        self.node.stop(0, signal.SIGKILL)
        self.node.start(0)
        self.node.wait("a healthy node", self.node.healthy)
        folder = self.enterContext(tempfile.TemporaryDirectory()) + "/export"
        self.node.run("export", self.database, folder)
        self.node.run("import", folder, "--database", "imported")
        for options in [], ["--inserts"]:
            copies.append(self.new_database())
            dump = subprocess.run(["pg_dump", *options, self.dsn], capture_output=True, timeout=60)
            self.assertEqual(dump.returncode, 0, dump.stderr)
            subprocess.run(["psql", "-Xq", "-vON_ERROR_STOP=1", self.node.dsn(0, copies[-1])],
                           input=dump.stdout, capture_output=True, check=True, timeout=60)
        for copy in copies:
            self.connect(copy)
            self.assertEqual(self.gaps(), gaps)
            self.assertIn("before the view was created",
                          self.run_all("SET on_short_history = 'warn'", "TABLE days"))

    def dump(self, *options):
        return subprocess.check_output(["pg_dump", *options, self.dsn], text=True, timeout=60)

    def check_count_outlives_rows(self, count):
        for statement in "SELECT 1", "DELETE FROM t WHERE ts < '2025-02-01'":
            self.run_all(statement)
            counted = self.connection.execute("SELECT count(*) FROM t WHERE ts > '-infinity'")
            self.assertEqual((counted.fetchone()[0], self.warnings), (count, []))

    @unittest.skipUnless(shutil.which("pg_dump"), "pg_dump is not installed")
    def test_a_job_of_pg_restore_spares_the_history_that_another_has_loaded(self):
        self.run_all("INSERT INTO t VALUES ('2025-01-01 0:30', 'a', 1, 2, 3)")
        script = (self.dump("-s") + self.dump("-a", '-t"t@"*')
                  + f"BEGIN; TRUNCATE TABLE ONLY public.t; {self.dump('-a', '-tt')} COMMIT")
        self.connect(self.new_database())
        self.node.psql(script, database=self.database)
        self.check_count_outlives_rows(193)
        self.run_all("TRUNCATE ONLY t")
        self.check_count_outlives_rows(0)

    @unittest.skipUnless(shutil.which("pg_dump"), "pg_dump is not installed")
    def test_rows_still_count_after_a_dump_has_frozen_their_times(self):
        script = self.dump("-a")
        self.connect(self.new_database())
        self.run_all(TABLE.replace("chr(97", "chr(99"))
        self.node.psql(script, database=self.database)
        self.check_count_outlives_rows(2 * 192)

    @unittest.skipUnless(shutil.which("pg_dump"), "pg_dump is not installed")
    def test_counted_rows_that_a_new_tag_has_moved_are_not_added_again(self):
        insert = "INSERT INTO t VALUES ('2025-01-03 0:{}', 'a', 1, 2, 3)"
        self.run_all(insert.format(30), "DELETE FROM t WHERE ts < '2025-01-03 0:20'",
                     "ALTER TABLE t SET (tsdb.segmentby = 'k, line')")
        copy = self.new_database()
        self.node.psql(self.dump(), database=copy)
        self.node.run("backup", f"{self.backups}/moved")
        self.run_all(insert.format(40))
        self.assertIn("late rows", self.warning("count(*)"))
        self.run_all("DROP TABLE t", f"RESTORE TABLE t FROM BACKUP '{self.backups}/moved'")
        # A refresh during the RESTORE may record a needless gap, so only the count is certain.
        counted = self.connection.execute("SELECT count(*) FROM t WHERE ts > '-infinity'")
        self.assertEqual(counted.fetchone()[0], 193)
        self.connect(copy)
        self.check_count_outlives_rows(193)

    def test_moved_rows_count_once_after_a_load_in_batches_or_without_gaps(self):
        self.run_all("INSERT INTO t VALUES ('2025-01-03 0:30', 'a', 1, 2, 3)",
                     "DELETE FROM t WHERE ts < '2025-01-03 0:20'",
                     "ALTER TABLE t SET (tsdb.segmentby = 'k, line')")
        definition, rows, records = (self.connection.execute(text).fetchall() for text in (
            "SHOW CREATE TABLE t", "TABLE t", """SELECT export_buckets('"t@1h"')"""))
        # Release 0.5.0 has recorded no gap for a new tag.
        # The gap follows a census of 18 bytes (dump_census.h).
        for loaded in records, [record for record in records if record[0][17:19] != b"\0G"]:
            self.connect(self.new_database())
            self.run_all(definition[0][-1])
            self.connection.cursor().executemany("INSERT INTO t VALUES (%s, %s, %s, %s, %s)", rows)
            for record in loaded:
                self.connection.execute('INSERT INTO "t@1h" ("stored buckets") VALUES (%s)', record)
                self.node.wait("the refresher", lambda: not self.connection.execute(
                    "SELECT max(dirty_buckets) FROM pg_stat_materialized_views"
                    " WHERE relname = 't@1h'").fetchone()[0])
            self.check_count_outlives_rows(193)


if __name__ == "__main__":
    unittest.main()
