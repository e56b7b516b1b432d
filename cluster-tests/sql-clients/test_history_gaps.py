# SPDX-License-Identifier: Apache-2.0
"""The gaps of history in InfluxQL, dumps and restarts. history_gaps.sql has the other cases.

    test_history_gaps.py PROGRAMS [unittest arguments]
"""

import itertools
import shutil
import signal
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
