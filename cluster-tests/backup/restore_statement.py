# SPDX-License-Identifier: Apache-2.0
"""RESTORE on one node and on three: restore_statement.py PROGRAMS [unittest options]

Each test has a database of its own. On three nodes it talks to a follower.
"""

import concurrent.futures
import itertools
import os
import pathlib
import signal
import tempfile
import threading
import time
import unittest

import psycopg

from harness import SqlCluster, s3_server, take_programs, web
from harness.clock_cluster import ClockCluster

PROGRAMS = take_programs()
FLAGS = ["--wal-segment-size=4MiB"]
NUMBERS = itertools.count()
COLUMNS = "time timestamptz NOT NULL, host text NOT NULL, v int8, note text"
REPLACING = f"CREATE TABLE t ({COLUMNS}, PRIMARY KEY (time, host))"
HYPERTABLE = f"CREATE TABLE t ({COLUMNS}); SELECT create_hypertable('t', 'time', 'host', 1)"
KINDS = [REPLACING, HYPERTABLE, f"CREATE TABLE t ({COLUMNS}, PRIMARY KEY (v))",
         f"CREATE TABLE t ({COLUMNS})", f"{HYPERTABLE}; CREATE UNIQUE INDEX ON t (time, v)"]
FILL = ("INSERT INTO t SELECT to_timestamp(i * 600), 'h' || i % 3, i, nullif('n' || i % 4, 'n0')"
        " FROM generate_series(0, 599) i")
BUCKETS = "SELECT time_bucket('1h', time) AS b, host, {} AS s FROM t GROUP BY 1, 2"
VIEWS = [f"CREATE MATERIALIZED VIEW hours AS {BUCKETS.format('sum(v)')}",
         f"CREATE MATERIALIZED VIEW states AS {BUCKETS.format('sum(v * 2)')}",
         "CREATE MATERIALIZED VIEW days AS SELECT time_bucket('1d', b) AS d, sum(s) FROM hours"
         " GROUP BY 1",
         "CREATE VIEW total AS SELECT sum(s) FROM hours"]
ALL = ["t", "hours", "states", "days", "total"]
HISTORY = ("(SELECT time_bucket('1d', time), host, count(*), sum(v), max(v) FROM t"
           " GROUP BY 1, 2) AS h")
PURGE = "SELECT drop_chunks('t', to_timestamp({} * 86400))"


class Case(unittest.TestCase):
    count = 1

    @classmethod
    def setUpClass(cls):
        cls.backups = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.cluster = cls.enterClassContext(cls.make_cluster())

    @classmethod
    def make_cluster(cls):
        return SqlCluster(PROGRAMS, cls.count, [*FLAGS, f"--backup-dirs=/none,{cls.backups}/"])

    def setUp(self):
        self.database = f"d{next(NUMBERS)}"
        self.cluster.psql(f"CREATE DATABASE {self.database}")
        self.connect(self.cluster.followers()[0] if self.count > 1 else 0)

    def connect(self, node, database=None):
        self.node, self.notices, self.warnings = node, [], []
        self.connection = psycopg.connect(self.cluster.dsn(node, database or self.database),
                                          autocommit=True, prepare_threshold=None)
        self.addCleanup(self.connection.close)
        self.connection.add_notice_handler(self.note)

    def note(self, notice):
        self.notices.append(notice.message_primary)
        if notice.severity == "WARNING":
            self.warnings.append(notice.message_primary)

    def sql(self, *statements):
        for statement in statements:
            cursor = self.connection.execute(statement)
        return cursor.fetchall() if cursor.description else None

    def mistake(self, statement):
        """The leader forces only ten checkpoints in a row."""
        self.sql("CHECKPOINT", statement)

    def restore(self, rest="TABLE t", is_predictable=True):
        outcomes = []
        for suffix in (" DRY RUN", ""):
            self.notices, self.warnings = [], []
            rows = self.sql(f"RESTORE {rest}{suffix}")
            outcomes.append((rows, self.warnings))
        if is_predictable:
            self.assertEqual(*outcomes)
        return {row[0]: row[1:] for row in rows}

    def contents(self, *relations):
        return [sorted(map(repr, self.sql(f"SELECT * FROM {r}"))) for r in relations or ["t"]]

    def value(self, query):
        return self.sql(query)[0][0]

    def fails(self, state, statement, text=""):
        with self.assertRaisesRegex(psycopg.Error, text, msg=statement) as caught:
            self.sql(statement)
        self.assertEqual(caught.exception.sqlstate, state, caught.exception)

    def said(self, text):
        self.assertRegex("\n".join(self.notices), text)

    def restart(self, node):
        self.cluster.stop(node, signal.SIGKILL)
        self.cluster.start(node)
        self.cluster.wait("a healthy cluster", self.cluster.healthy)

    def back_up(self):
        path = f"{self.backups}/{self.database}"
        self.cluster.run("--timeout=60s", "backup", path)
        return path


class OneNode(Case):
    def test_the_client_warns_of_a_shorter_retention(self):
        self.sql(REPLACING)
        for period, warns in (("9d", True), ("2d", True), ("3d", False), ("0", False)):
            done = self.cluster.run("table", "alter", f"{self.database}.t", "--retention", period)
            self.assertEqual("will expire" in done.stderr, warns, done.stderr)

    def test_a_drop_right_after_an_insert_survives_the_leader(self):
        self.sql(REPLACING, FILL)
        before = self.contents()
        self.sql("DROP TABLE t")
        self.restart(self.cluster.await_leader())
        self.connect(self.node)
        self.assertEqual(self.restore(), {"t": (True, 600, 0)})
        self.assertEqual(self.contents(), before)

    def test_every_kind_of_table_gets_its_rows_and_definition_back(self):
        for kind in KINDS:
            self.sql(kind, FILL, "COMMENT ON COLUMN t.v IS 'it''s'")
            before = self.contents(), self.sql("SHOW CREATE TABLE t")
            for mistake in ("DROP TABLE t", "TRUNCATE t"):
                self.mistake(mistake)
                self.assertEqual(self.restore()["t"][1], 600, kind)
            self.sql("DELETE FROM t WHERE v % 100 = 7")
            self.assertEqual(self.restore(), {"t": (False, 6, 594)}, kind)
            self.assertEqual((self.contents(), self.sql("SHOW CREATE TABLE t")), before)
            self.restore("TABLE t AS copy")
            self.assertEqual(self.contents("copy"), before[0])
            self.mistake("DROP TABLE t, copy")

    def test_database_returns_while_a_collector_writes(self):
        self.sql("CREATE TABLE t (ts timestamptz(3), host text, v int4, note text,"
                 " PRIMARY KEY (ts, host))", FILL,
                 "CREATE TABLE p (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, j jsonb)",
                 "CREATE TABLE c (id serial UNIQUE, p int REFERENCES p, n numeric CHECK (n > 0))",
                 "INSERT INTO p (j) VALUES ('[1]'); INSERT INTO c (p, n) VALUES (1, 1.50)",
                 "CREATE VIEW j AS SELECT n, j FROM c JOIN p ON p.id = c.p",
                 "CREATE ALERT high AS SELECT max(n) AS value FROM c",
                 f"ALTER DATABASE {self.database} SET work_mem = '7MB'")
        old = ["p", "c", "j", "(SELECT host, v, note FROM t WHERE host <> 'new') AS o"]
        before = self.contents(*old), self.sql("SHOW CREATE TABLE c")
        self.connect(self.node, "defaultdb")
        self.mistake(f"DROP DATABASE {self.database} CASCADE")
        ending = threading.Event()

        def collect(n=0):
            while not ending.wait(0.002):
                n += 1
                self.cluster.write_lines(self.database, f"t,host=new v={n}i {n}")
            return n

        self.cluster.write_lines(self.database, "t,host=new v=0i 0")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            collector = pool.submit(collect)
            try:
                self.restore(f"DATABASE {self.database}")
            finally:
                ending.set()
        self.restore(f"DATABASE {self.database} AS {self.database}_copy")
        for database in (f"{self.database}_copy", self.database):
            self.connect(self.node, database)
            self.assertEqual((self.contents(*old), self.sql("SHOW CREATE TABLE c")), before)
            self.assertEqual(self.value("SHOW work_mem"), "7MB")
            for table in "pc":
                self.assertEqual(self.value(f"INSERT INTO {table} DEFAULT VALUES RETURNING id"), 2)
        self.assertEqual(self.value("SELECT count(*) FROM t"), 601 + collector.result())
        self.assertEqual(self.value("SELECT v FROM t WHERE time = to_timestamp(359400)"), 599)
        self.sql("DROP ALERT high")
        self.mistake("DROP TABLE p CASCADE")
        self.assertEqual(set(self.restore("TABLE p")), {"p", "j"})
        self.fails("23503", "INSERT INTO c (p) VALUES (9)")

    def test_interrupted_restores_of_equal_times_add_no_duplicate(self):
        digest = "(SELECT time, v, count(*) FROM t WHERE v >= 0 GROUP BY 1, 2) AS d"
        self.sql(HYPERTABLE, "INSERT INTO t SELECT to_timestamp(i / 70000), 'a', i / 9000"
                 " FROM generate_series(1, 150000) i")
        before = self.contents(digest)
        self.mistake("TRUNCATE t")
        self.sql("ALTER TABLE t ADD CONSTRAINT low CHECK (v < 4)",
                 "INSERT INTO t VALUES (to_timestamp(0), 'a', -1)")
        self.fails("23514", "RESTORE TABLE t", "adds the rest")
        self.sql("ALTER TABLE t DROP CONSTRAINT low")
        count = self.value("SELECT count(*) FROM t")
        self.assertGreater(count, 1)
        run = (self.cluster.psql, "RESTORE TABLE t", self.node, self.database)
        with concurrent.futures.ThreadPoolExecutor() as pool:
            killed = pool.submit(*run)
            while self.value("SELECT count(*) FROM t") == count and not killed.done():
                pass
            self.restart(self.node)
            for rival in [pool.submit(*run), pool.submit(*run)]:
                rival.result()
        self.connect(self.node)
        self.assertEqual(self.contents(digest), before)

    def test_cancel_ends_a_restore_and_frees_its_lock(self):
        self.sql(KINDS[2], FILL)
        self.mistake("TRUNCATE t")
        with (concurrent.futures.ThreadPoolExecutor() as pool,
              psycopg.connect(self.cluster.dsn(0, self.database)) as other):
            other.execute("LOCK TABLE t")
            canceled = pool.submit(self.fails, "57014", "RESTORE TABLE t")
            self.cluster.wait("the wait for the lock", lambda: self.cluster.psql(
                "SELECT pid FROM pg_locks WHERE NOT granted", self.node, self.database) != "")
            self.connection.cancel()
            canceled.result()
        self.connect(self.node)
        self.assertEqual(self.restore()["t"][1], 600)

    def test_views_get_their_frozen_buckets_back(self):
        self.sql(HYPERTABLE, FILL, *VIEWS, PURGE.format(2),
                 "INSERT INTO t VALUES (to_timestamp(5), 'late', 1)")
        before = self.contents(*ALL)
        for mistake, rest in [
                ("DROP TABLE t CASCADE", "TABLE t"),
                ("DROP MATERIALIZED VIEW hours CASCADE", "MATERIALIZED VIEW hours"),
                ("DROP VIEW total", "VIEW total"),
                ("DELETE FROM states WHERE b < '1970-01-02'", "MATERIALIZED VIEW states"),
                ("REFRESH MATERIALIZED VIEW hours RECOMPUTE FROZEN FROM '1970-01-01 01:00'"
                 " TO '1970-01-02'", "MATERIALIZED VIEW hours")]:
            self.mistake(mistake)
            self.restore(rest)
            self.assertEqual(self.contents(*ALL), before, mistake)
        self.restore("MATERIALIZED VIEW hours AS copy")
        self.assertEqual(self.contents("copy"), self.contents("hours"))

    def test_only_complete_buckets_are_unfrozen(self):
        self.sql(REPLACING, FILL, *VIEWS)
        path = self.back_up()
        self.sql("INSERT INTO t VALUES (to_timestamp(3601), 'h0', 1000)", PURGE.format(2),
                 "INSERT INTO t VALUES (to_timestamp(3602), 'h0', 5)")
        before, total = self.contents(*ALL[1:]), self.value("TABLE total")
        self.restore(f"TABLE t FROM BACKUP '{path}'")
        self.said('"states" before 1970-01-01 02:00.* stay frozen')
        self.assertEqual(self.contents(*ALL[1:]), before)
        self.sql("INSERT INTO t VALUES (to_timestamp(7199), 'x', 1), (to_timestamp(7200), 'x', 10)")
        self.assertEqual(self.value("TABLE total"), total + 10)
        self.assertEqual(self.value("SELECT sum(s) FROM states"), 2 * (total + 10))
        self.cluster.run("--timeout=60s", "hash")

    def test_history_returns_and_counts_each_row_once(self):
        self.sql(REPLACING, "ALTER TABLE t KEEP ROWS FOREVER, 1h FOREVER, 1d FOREVER", FILL)
        before = self.contents(HISTORY)
        self.sql(PURGE.format(1))
        for mistake in (PURGE.format(3), "TRUNCATE t", "DROP TABLE t",
                        "ALTER TABLE t DROP HISTORY"):
            self.mistake(mistake)
            self.restore()
            self.assertEqual(self.contents(HISTORY), before, mistake)
        self.mistake("DROP TABLE t")
        self.cluster.write_lines(self.database, 't,host=new a=1,note="x" 999999')
        self.restore()
        self.assertEqual(self.contents(f"{HISTORY} WHERE host <> 'new'"), before)

    def test_series_that_have_ended_are_read_and_matched(self):
        self.sql(REPLACING, FILL.replace("i % 3", "i % 40"), VIEWS[0], PURGE.format(1))
        before = self.contents("t", "hours")
        for name, value in {"retire_min_count": 0, "retire_interval": "10ms",
                            "retire_after": "1ms", "per_file": 8}.items():
            self.sql(f"SET CLUSTER SETTING ts.series.{name} = '{value}'")
            self.addCleanup(self.sql, f"SET CLUSTER SETTING ts.series.{name} = DEFAULT")

        def retire():
            self.sql("CHECKPOINT")
            return web.metrics(self.cluster.https[self.node])["tidemark_series_ended"] >= 40

        self.cluster.wait("ended series", retire)
        self.mistake("DROP TABLE t CASCADE")
        self.restore()
        self.cluster.wait("ended series", retire)
        self.assertEqual([row[1] for row in self.restore().values()], [0, 0])
        self.assertEqual(self.contents("t", "hours"), before)

    def test_backups_are_read_only_where_the_node_allows(self):
        self.sql(REPLACING, FILL)
        path, outside = self.back_up(), f"{self.cluster.data(self.node)}/extern/b"
        os.makedirs(outside)
        self.cluster.run("--timeout=60s", "backup", outside)
        os.symlink(outside, f"{self.backups}/link")
        for place in (outside, f"{self.backups}/link", f"{self.backups}x", "s3://vault/b",
                      f"{path}/../{self.database}", "nodelocal://1/../extern/b"):
            self.fails("42501", f"RESTORE TABLE t FROM BACKUP '{place}'")
        self.fails("58P01", f"RESTORE TABLE t FROM BACKUP '{self.backups}'")
        self.fails("42P01", f"RESTORE TABLE other FROM BACKUP '{path}'")
        self.restore("TABLE t AS copy FROM BACKUP 'nodelocal://1/b'")
        self.assertEqual(self.contents("copy"), self.contents())
        for file in pathlib.Path(path, "tsdb").glob("part-*"):
            file.unlink()
        self.fails("XX001", f"RESTORE TABLE t FROM BACKUP '{path}'", "backup verify")


class ThreeNodes(OneNode):
    count = 3


class Corruption(Case):
    count = 3

    def test_each_corrupt_file_gives_an_error_that_names_another_node(self):
        self.sql(REPLACING, FILL)
        before = self.contents()
        self.sql("DROP TABLE t")
        self.notices.clear()
        self.fails("42809", "RESTORE VIEW t")  # waits for the files of the checkpoint
        files = [file for file in pathlib.Path(self.cluster.data(self.node), "tsdb").iterdir()
                 if file.name.startswith("part-")]
        index = self.notices[0].split()[3]
        files.append(files[0].with_name(f"checkpoint-{int(index):016x}"))
        self.sql("VACUUM FULL", "CHECKPOINT", "CHECKPOINT", "SHOW CHECKPOINTS")
        others = "".join(str(i + 1) for i in range(3) if i != self.node)
        for file in files:
            intact = file.read_bytes()
            middle = len(intact) // 2
            file.write_bytes(intact[:middle] + bytes([intact[middle] ^ 1]) + intact[middle + 1:])
            self.fails("XX001", "RESTORE TABLE t", f'node "n[{others}]" keeps')
            self.assertLessEqual(set(self.contents()[0]), set(before[0]))
            if file != files[-1]:
                file.write_bytes(intact)
        self.connect(int(others[0]) - 1)
        self.restore()
        self.assertEqual(self.contents(), before)


class Limits(Case):
    def test_more_ended_series_return_than_may_be_active(self):
        for name, value in {"retire_min_count": 10, "retire_interval": "10ms",
                            "retire_after": "1m"}.items():
            self.sql(f"SET CLUSTER SETTING ts.series.{name} = '{value}'")
        self.sql(REPLACING, FILL.replace("i % 3", "i"), VIEWS[0], PURGE.format(2))
        before = self.contents("t", "hours")
        self.cluster.wait("ended series", lambda: self.sql("CHECKPOINT") or web.metrics(
            self.cluster.https[0])["tidemark_series_active"] < 10)
        self.sql("SET CLUSTER SETTING ts.series.max_per_table = 150",
                 "SET CLUSTER SETTING ts.series.retire_interval = DEFAULT",
                 "DROP TABLE t CASCADE", "CHECKPOINT")
        self.restart(0)
        self.connect(0)
        self.restore()
        self.assertEqual(self.contents("t", "hours"), before)


class Retention(Case):
    @classmethod
    def make_cluster(cls):
        return ClockCluster(PROGRAMS, cls.count)

    def expire(self, table, offset):
        self.cluster.set_clocks(offset)
        self.cluster.wait("expiry", lambda: self.sql("SELECT accept_clock()",
                                                     f"SELECT count(*) FROM {table}") == [(0,)])

    def test_eight_hours_under_six_minutes_leave_no_hole(self):
        """The clock skips the hours, so restore points stand in for the periodic checkpoints."""
        self.sql(f"{REPLACING} RETENTIONS 100y", FILL, *VIEWS, "ALTER TABLE t SET RETENTIONS = 6M")
        for hours in (2, 4, 6, 8):
            self.sql("INSERT INTO t VALUES (now(), 'h0', 1)",
                     f"SELECT pg_create_restore_point('p{hours}')", "CHECKPOINT")
            self.expire("t", f"+{hours}h")
        before = self.contents(*ALL[1:])
        self.assertEqual(self.restore()["t"], (False, 604, 0))
        self.assertEqual(self.contents(*ALL[1:]), before)
        self.sql("DELETE FROM t WHERE v = 5")
        self.assertEqual(self.value("TABLE total"), self.value("SELECT sum(v) FROM t"))

    def test_rows_past_their_retention_live_on_in_views_and_copies(self):
        self.sql(f"{REPLACING} RETENTIONS 5d", *VIEWS,
                 FILL.replace("to_timestamp(i * 600)", "now() - i * interval '10 min'"))
        before = self.contents(*ALL)
        self.mistake("DROP TABLE t CASCADE")
        self.sql("CREATE TABLE probe (ts timestamptz PRIMARY KEY) RETENTIONS 1d",
                 "INSERT INTO probe VALUES (now())", "CHECKPOINT")
        self.expire("probe", "+3d")
        self.restore()
        self.said("rows .* older than its retention")
        self.restore("TABLE t AS copy")
        self.assertEqual(self.contents("copy", *ALL[1:]), before)

    def test_a_hole_under_steady_writes_is_reported(self):
        """A stalled machine may miss a checkpoint. Otherwise there is no hole."""
        self.sql(HYPERTABLE, FILL, "ALTER TABLE t SET RETENTIONS = 4s")
        self.notices.clear()
        count, end = 600, time.monotonic() + 10
        while time.monotonic() < end:
            self.sql("INSERT INTO t VALUES (now(), 'h0', 1)", "SELECT pg_sleep(0.05)")
            count += 1
        is_warned = bool(self.notices)
        self.restore(is_predictable=False)  # rows go on expiring
        if not is_warned and not any("lacks any rows" in text for text in self.notices):
            self.assertEqual(self.value("SELECT count(*) FROM t"), count)


class RetentionOnThree(Retention):
    count = 3


@unittest.skipIf(s3_server.missing(), "there is no S3 server")
class Buckets(Case):
    @classmethod
    def make_cluster(cls):
        cls.server = cls.enterClassContext(s3_server.S3Server())
        s3_server.clear_environment(cls.server.folder)
        os.environ.update(cls.server.variables())
        cls.server.start()
        cls.server.request("PUT", "/vault")
        return SqlCluster(PROGRAMS, cls.count, [
            *FLAGS, "--object-store=s3://vault/cold", "--object-cache-size=0",
            "--allow-buckets=s3://vault/backups", f"--backup-dirs={cls.backups}"])

    def test_cold_rows_return_from_checkpoints_and_backups(self):
        self.sql("SET CLUSTER SETTING ts.tier.cold_after = '1d'", REPLACING, FILL, VIEWS[0],
                 PURGE.format(1))
        self.assertGreater(self.value("SELECT tier_now()"), 0)
        before, path = self.contents("t", "hours"), self.back_up()
        self.cluster.run("--timeout=60s", "backup", "s3://vault/backups")
        self.assertEqual(self.restore(f"TABLE t FROM BACKUP '{path}'")["t"], (False, 0, 456))
        self.fails("42501", "RESTORE TABLE t FROM BACKUP 's3://vault/other'")
        for source in ("", "FROM BACKUP 's3://vault/backups'", f"FROM BACKUP '{path}'"):
            self.sql("DROP TABLE t CASCADE", "VACUUM FULL", "CHECKPOINT")
            if path in source:
                self.server.stop()
            self.restore(f"DATABASE {self.database} {source}")
            self.assertEqual(self.contents("t", "hours"), before, source)


class BucketsOnThree(Buckets):
    count = 3


if __name__ == "__main__":
    unittest.main()
