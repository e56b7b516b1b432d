# SPDX-License-Identifier: Apache-2.0
"""Every protocol can make room on a full disk, on one node and through a follower of three.

    full_disk.py PROGRAMS [unittest options]
"""

import base64
import contextlib
import os
import pathlib
import random
import re
import signal
import sys
import tempfile
import time
import unittest

from harness import FULL, SKIPPED, SqlCluster, messages, take_programs, web

try:
    import psycopg
    from harness.login_client import Grpc
except ImportError:
    sys.exit(SKIPPED)

PROGRAMS = take_programs()
MIB = 1 << 20
DAY = 86400
WRITE_ATTEMPTS = 10
NOW = int(time.time())
COLUMNS = "time timestamptz NOT NULL, host text NOT NULL, v float8"
KEYED = f"({COLUMNS}, PRIMARY KEY (time, host))"
KINDS = {
    "plain": f"CREATE TABLE {{t}} {KEYED}",
    "checked": f"CREATE TABLE {{t}} ({COLUMNS} CHECK (v > 0), PRIMARY KEY (time, host))",
    "hyper": f"CREATE TABLE {{t}} ({COLUMNS}) WITH (tsdb.hypertable, tsdb.segmentby = 'host')",
    "viewed": f"CREATE TABLE {{t}} {KEYED}; CREATE MATERIALIZED VIEW {{t}}_hours AS "
              "SELECT time_bucket('1 hour', time), sum(v) FROM {t} GROUP BY 1",
    "kept": f"CREATE TABLE {{t}} {KEYED}; ALTER TABLE {{t}} KEEP ROWS FOR 900d, 1h FOREVER; "
            "ALTER TABLE {t} SET (retention_start = '2001-01-01Z')",
    "ordinary": f"CREATE TABLE {{t}} (id serial PRIMARY KEY, {COLUMNS})",
}
OLD = "now() - interval '20 days'"
# Each leaves that many of the two rows. None: the table is gone.
STATEMENTS = {
    "drop": ("DROP TABLE {t} CASCADE", None),
    "truncate": ("TRUNCATE {t} RESTART IDENTITY", 0),
    "delete": (f"DELETE FROM {{t}} WHERE time < {OLD}", 1),
    "chunks": (f"SELECT drop_chunks('{{t}}', older_than => {OLD})", 1),
    "retention": ("ALTER TABLE {t} SET RETENTIONS 20d", 1),
    "policy": ("SELECT remove_retention_policy('{t}', if_exists => true); "
               "SELECT add_retention_policy('{t}', interval '20 days')", 1),
    "keep": ("ALTER TABLE {t} KEEP ROWS FOR 20d, 1h FOR 100d; "
             "ALTER TABLE {t} SET (retention_start = '2001-01-01Z')", 1),
}


def size_of(folder):
    size = 0
    for file in os.scandir(folder):
        with contextlib.suppress(FileNotFoundError):
            size += file.stat().st_size
    return size


class Case(unittest.TestCase):
    count = 1
    room = 700 << 10  # less than the margin of a write

    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-full-"))
        for name, target in ("tidemarkd", "tidemarkd-faulty"), ("tidemark", "tidemark"):
            os.symlink(os.path.join(PROGRAMS, target), os.path.join(folder, name))
        self.nodes = self.enterContext(SqlCluster(folder, self.count, ["--wal-segment-size=4MiB"]))
        self.node = self.nodes.followers()[0] if self.count > 1 else 0
        self.sql("CREATE TABLE probe (time timestamptz PRIMARY KEY); "
                 "SET CLUSTER SETTING checkpoint_completion_target = 0")

    def sql(self, text, database="defaultdb"):
        """Runs each statement in a new connection, and returns the first value of the last."""
        for statement in text.split("; "):
            with psycopg.connect(self.nodes.dsn(self.node, database), autocommit=True) as c:
                cursor = c.execute(statement)
                row = cursor.fetchone() if cursor.description else None
        return row and row[0]

    def write(self, database, lines):
        """Repeats the request, because the leader may change on a busy machine."""
        for _ in range(WRITE_ATTEMPTS):
            response = web.post(self.nodes.https[self.node], "/write", lines,
                                query={"db": database, "precision": "s"})
            if response.status < 500:
                break
            self.nodes.wait("a healthy cluster", self.nodes.healthy)
        response.check()

    def refusal(self):
        try:
            self.sql("INSERT INTO probe VALUES ('2020-01-01')")
        except psycopg.errors.DiskFull as error:
            return str(error)
        return None

    def each_says_full(self):
        texts = [node.get("message", "") for node in self.nodes.nodes().values()]
        return sum("writes are refused" in text for text in texts) == self.count

    def stored_size(self, node):
        return size_of(os.path.join(self.nodes.data(node), "tsdb"))

    def squeeze_node(self, node):
        """Takes the free space away, as another program would. See testkit/lossy_io.h."""
        self.room += 1
        draft = pathlib.Path(self.nodes.folder, "fault")
        draft.write_text(f"room {self.room}\n")
        draft.rename(self.nodes.data(node) + ".fault")

    def squeeze(self):
        for i in range(self.count):
            self.squeeze_node(i)
        return self.each_says_full() and self.refusal()

    def checkpoint(self):
        """A checkpoint that loses its reserve to another program would wait for space. A slow
        follower may get it as a snapshot."""
        sizes = [self.nodes.log_size(i) for i in range(self.count)]
        self.nodes.run("checkpoint")
        self.nodes.wait("a checkpoint on each node", lambda: all(
            self.nodes.log_lines(i, size, " node checkpoint ") or
            self.nodes.log_lines(i, size, " node installed ") for i, size in enumerate(sizes)))

    def fill_disks(self):
        """The logs give segments back at first, and again after a checkpoint."""
        self.nodes.wait("full disks", self.squeeze)
        self.checkpoint()
        self.nodes.wait("full disks", self.squeeze)


class Statements(Case):
    def create(self, kind, table):
        self.sql(KINDS[kind].format(t=table))
        return (f"INSERT INTO {table} (time, host, v) "
                "VALUES (now() - interval '40 days', 'a', 1), (now(), 'a', 2)")

    def rows(self, table, database="defaultdb"):
        if self.sql(f"SELECT to_regclass('{table}')", database) is None:
            return None
        return self.sql(f"SELECT count(*) FROM {table}", database)

    def test_sql_removes_rows_from_every_kind_of_table(self):
        cases = [(kind, name) for kind in KINDS for name in STATEMENTS
                 if kind != "ordinary" or name in ("drop", "truncate", "delete")]
        inserts = [self.create(kind, f"{kind}_{name}") for kind, name in cases]
        self.sql("CREATE TABLE parent (id int PRIMARY KEY); INSERT INTO parent VALUES (1), (2); "
                 "CREATE TABLE child (id int REFERENCES parent ON DELETE CASCADE); "
                 "INSERT INTO child VALUES (1), (2); CREATE VIEW seen AS SELECT * FROM child; "
                 "CREATE DATABASE other")
        self.sql("; ".join(inserts))
        self.fill_disks()
        for kind, name in cases:
            with self.subTest(kind=kind, statement=name):
                self.sql(STATEMENTS[name][0].format(t=f"{kind}_{name}"))
        for kind, name in cases:
            table, left = f"{kind}_{name}", STATEMENTS[name][1]
            self.nodes.wait(f"{left} rows in {table}", lambda: self.rows(table) == left)
        self.assertEqual(self.sql("SELECT sum(sum) FROM viewed_chunks_hours"), 3)
        for text in ("DELETE FROM parent WHERE id = 1", "DROP VIEW seen", "TRUNCATE parent CASCADE",
                     "DROP TABLE parent CASCADE", "DROP MATERIALIZED VIEW viewed_delete_hours",
                     "ALTER MATERIALIZED VIEW viewed_chunks_hours SET RETENTIONS 30d",
                     "ALTER TABLE kept_delete DROP HISTORY",
                     "ALTER DATABASE other KEEP ROWS FOR 1d, 1h FOR 2d", "DROP DATABASE other",
                     "BEGIN;SELECT txid_current();TRUNCATE plain_delete;DROP TABLE child;COMMIT"):
            with self.subTest(text):
                self.sql(text)
        for text in ("UPDATE hyper_delete SET v = 3", "CREATE TABLE more (id int)",
                     "CREATE INDEX ON ordinary_delete (v)",
                     "BEGIN;TRUNCATE hyper_delete;INSERT INTO probe VALUES (now());COMMIT"):
            with self.subTest(text), self.assertRaisesRegex(psycopg.errors.DiskFull, "DROP TABLE"):
                self.sql(text)

    @unittest.skipUnless(FULL, "only with TIDEMARK_ROUNDS=full")
    def test_a_statement_does_not_wait_for_buckets_that_cannot_be_stored(self):
        """The view fills itself until the disks are full. Equal values compress well, so the
        checkpoint of those buckets fits, however many they are."""
        self.sql(f"CREATE TABLE t {KEYED}; "
                 "INSERT INTO t SELECT to_timestamp(n * 60), 'a', 1 "
                 "FROM generate_series(1, 400000) n; CHECKPOINT")
        self.sql("CREATE MATERIALIZED VIEW minutes AS SELECT time_bucket('1 minute', time), sum(v) "
                 "FROM t GROUP BY 1 WITH NO DATA")
        self.room = 100 << 10
        self.nodes.wait("full disks", self.squeeze)
        with self.assertRaisesRegex(psycopg.errors.DiskFull, "buckets.*DROP TABLE"):
            self.sql(f"SELECT drop_chunks('t', older_than => {OLD})")
        self.sql("DROP TABLE t CASCADE")

    def influxql(self, text):
        response = web.post(self.nodes.https[self.node], "/query", "",
                            query={"db": "lines", "q": text})
        self.assertNotIn("error", response.check().text)

    def test_the_other_protocols_remove_rows(self):
        tables = "dropped", "deleted", "series", "called", "expiring"
        self.write("lines", "".join(
            f"{t},host={age} v=1 {NOW - age * DAY}\n" for t in tables for age in (40, 0)))
        self.sql("CREATE DATABASE metrics")
        messages.write(self.nodes.https[self.node], "metrics", [
            messages.Series({"__name__": "m", "job": job}, [(NOW * 1000, 1)]) for job in "ab"
        ]).check()
        grpc = self.enterContext(Grpc(self.nodes, self.node))
        grpc.learn(None)
        self.fill_disks()
        self.influxql("DROP MEASUREMENT dropped")
        self.influxql("DELETE FROM deleted WHERE time < now() - 20d")
        self.influxql("DROP SERIES FROM \"series\" WHERE host = '0'")
        session = grpc.call("OpenSession", None).session
        grpc.call("Delete", None, id={"session": session, "sequence": 1, "sequence_open": 1},
                  database="lines", table="called", has_until=True, until=(NOW - DAY) * 10**9)
        self.assertEqual([self.rows(t, "lines") for t in tables], [None, 1, 1, 1, 2])
        self.influxql("ALTER RETENTION POLICY autogen ON lines DURATION 20d")
        self.nodes.wait("the expiry", lambda: self.rows("expiring", "lines") == 1)
        web.post(self.nodes.https[self.node], "/prometheus/metrics/api/v1/admin/tsdb/delete_series",
                 "", query={"match[]": 'm{job="a"}'}).check()
        self.assertEqual(self.rows("samples", "metrics"), 1)
        self.influxql("DROP DATABASE lines")
        self.assertIn("DROP TABLE", self.refusal())


class Space(Case):
    """The large table shares its parts with a small one."""

    def setUp(self):
        super().setUp()
        self.noise = random.Random(1)
        self.small_count = 0
        self.sql("SET CLUSTER SETTING max_slot_wal_keep_size = '4MiB'")  # little log to give back
        for table in "big", "small":
            self.sql(f"CREATE TABLE {table} (time timestamptz, host text, v text, "
                     "PRIMARY KEY (time, host))")

    def lines(self, table, start, size):
        texts = (base64.b64encode(self.noise.randbytes(size // 200)).decode() for _ in range(200))
        return "".join(f'{table},host=h{i % 20} v="{text}" {start + i}\n'
                       for i, text in enumerate(texts))

    def load(self):
        """Afterwards a merge waits for space, and the rest of the oldest parts does not fit."""
        for part in range(8):
            start = NOW - (60 - part if part < 7 else 1) * DAY
            self.write("defaultdb", self.lines("big", start, 3 * MIB if part < 7 else 600) +
                       self.lines("small", start, 3 * MIB if part == 0 else 600))
            self.small_count += 200
            if part < 7:
                self.checkpoint()
        self.fill_disks()
        # A node may finish its merge in the space that its Raft log has just given back.
        self.nodes.wait("a merge that waits", lambda: self.squeeze() and any(
            self.nodes.log_lines(i, 0, "merge-waits") for i in range(self.count)))

    def make_room(self, statement, left):
        self.assertGreater(self.stored_size(0), 12 * MIB)
        self.sql(statement)
        self.nodes.wait("the space", lambda: all(
            self.stored_size(i) < 6 * MIB for i in range(self.count)), 180)
        self.nodes.wait("writes", lambda: self.refusal() is None)
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        self.assertEqual(self.sql("SELECT count(*) FROM small"), self.small_count)
        if left is not None:
            self.assertEqual(self.sql("SELECT count(*) FROM big"), left)

    def test_a_delete_by_time_frees_the_space(self):
        self.load()
        self.make_room(f"DELETE FROM big WHERE time < {OLD}", 200)

    def test_a_vacuum_that_lacks_space_fails(self):
        self.load()
        self.sql(f"SELECT drop_chunks('big', to_timestamp({NOW - 60 * DAY + 20}))")
        with self.assertRaisesRegex(psycopg.errors.DiskFull, r"rewriting parts needs up to \d+"):
            self.sql("VACUUM FULL")
        for i in range(self.count):
            os.unlink(self.nodes.data(i) + ".fault")
        self.sql("VACUUM FULL")
        self.assertEqual(self.sql("SELECT count(*) FROM big"), 8 * 200 - 20)

    @unittest.skipUnless(FULL, "only with TIDEMARK_ROUNDS=full")
    def test_a_truncation_frees_the_space(self):
        self.load()
        self.make_room("TRUNCATE big", 0)

    @unittest.skipUnless(FULL, "only with TIDEMARK_ROUNDS=full")
    def test_a_drop_frees_the_space(self):
        self.load()
        self.make_room("DROP TABLE big", None)

    @unittest.skipUnless(FULL, "only with TIDEMARK_ROUNDS=full")
    def test_a_retention_frees_the_space(self):
        self.load()
        self.make_room("ALTER TABLE big SET RETENTIONS 20d", 200)

    @unittest.skipUnless(FULL, "only with TIDEMARK_ROUNDS=full")
    def test_a_disk_that_writes_have_filled_is_freed(self):
        self.room = 48 * MIB
        self.squeeze()
        start, written = NOW - 60 * DAY, time.monotonic()

        def stays_full():
            nonlocal start, written
            start += 200
            if web.post(self.nodes.https[self.node], "/write", self.lines("big", start, MIB // 4),
                        query={"db": "defaultdb", "precision": "s"}).status == 204:
                written = time.monotonic()
            return time.monotonic() > written + 25  # two checkpoints have not helped

        self.nodes.wait("the end of the space", stays_full, 900)
        self.make_room("TRUNCATE big", 0)


class Log(Case):
    count = 3

    def load(self):
        """80 MiB of log in few entries, for rows that replace each other."""
        text = base64.b64encode(random.Random(1).randbytes(24 << 10)).decode()
        for _ in range(160):
            self.write("defaultdb", "".join(f't v="{text}" {NOW - i}\n' for i in range(16)))

    def log_size(self, node):
        return web.metrics(self.nodes.https[node])['tidemark_log_segments{log="raft"}'] * 4 * MIB

    def test_max_wal_size_bounds_the_last_entries(self):
        self.sql("SET CLUSTER SETTING min_wal_size = '32MiB'; "
                 "SET CLUSTER SETTING max_wal_size = '32MiB'")
        self.load()
        self.checkpoint()
        self.nodes.wait("short logs", lambda: all(
            self.log_size(i) <= 48 * MIB for i in range(self.count)))

    def test_an_idle_follower_gives_its_log_up_when_its_disk_is_full(self):
        self.load()
        self.checkpoint()
        node = self.nodes.followers()[0]
        self.assertGreater(self.log_size(node), 40 * MIB)
        self.nodes.wait("a short log",
                        lambda: self.squeeze_node(node) or self.log_size(node) <= 16 * MIB)


class Stalls(Case):
    """A checkpoint finds less space than its rows take."""

    room = 200 << 10

    def load(self, table, size):
        noise = random.Random(table)
        for start in range(0, size // MIB * 100, 100):
            self.write("defaultdb", "".join(
                f'{table} v="{base64.b64encode(noise.randbytes(7864)).decode()}" {NOW - i}\n'
                for i in range(start, start + 100)))

    def stall(self, node):
        self.nodes.wait("a healthy cluster", self.nodes.healthy)
        self.nodes.wait("a checkpoint that waits", lambda: self.nodes.log_lines(
            node, 0, "checkpoint-waits") or self.squeeze_node(node))

    def says(self, text):
        return any(text in node.get("message", "") for node in self.nodes.nodes().values())


class StalledNode(Stalls):
    def test_writes_and_vacuum_name_the_checkpoint_that_waits(self):
        advice = r"needs \d+ bytes free.* a checkpoint waits for disk space;.* enlarge the volume"
        self.load("big", 2 * MIB)
        self.stall(0)
        self.sql("DROP TABLE big")
        self.nodes.wait("the status", lambda: self.says("a checkpoint waits"))
        self.nodes.wait("the refusal", lambda: re.search(advice, self.refusal()))
        for statement in "VACUUM", "CHECKPOINT":
            with self.subTest(statement), self.assertRaisesRegex(psycopg.errors.DiskFull, advice):
                self.sql(statement)
        os.unlink(self.nodes.data(0) + ".fault")
        self.nodes.wait("writes", lambda: self.refusal() is None)
        self.sql("VACUUM")

    def test_a_request_that_is_partly_stored_says_so(self):
        self.write("defaultdb", f't v="" {NOW}\n')
        self.room = 16 * MIB
        self.squeeze_node(0)
        self.checkpoint()
        noise = random.Random(1)
        lines = "".join(f't v="{base64.b64encode(noise.randbytes(7864)).decode()}" {NOW - i}\n'
                        for i in range(2000))
        response = web.post(self.nodes.https[0], "/write", lines,
                            query={"db": "defaultdb", "precision": "s"})
        self.assertIn(self.sql("SELECT count(*) FROM t"), range(2, 2000))
        self.assertRegex(response.text, "disk full.*some rows of this request may be stored")


class StalledFollower(Stalls):
    count = 3

    def setUp(self):
        super().setUp()
        self.full = self.nodes.followers()[1]
        self.sql("SET CLUSTER SETTING min_wal_size = '32MiB'")

    def recovers(self, table, count):
        self.nodes.wait("space", lambda: not self.says("disk full") and self.nodes.healthy())
        self.node = self.full
        self.assertEqual(self.sql(f"SELECT count(*) FROM {table}"), count)
        self.assertIsNone(self.refusal())

    def test_it_gives_up_the_log_below_its_checkpoint(self):
        self.load("old", 24 * MIB)
        self.checkpoint()
        self.load("big", 4 * MIB)
        self.stall(self.full)
        self.recovers("big", 400)

    def stall_on_big(self):
        self.write("defaultdb", f"small v=1 {NOW}\n")
        self.load("big", 24 * MIB)
        self.stall(self.full)

    def drop_frees(self):
        self.write("defaultdb", f"small v=2 {NOW + 1}\n")
        self.sql("DROP TABLE big")
        self.recovers("small", 2)

    def test_it_takes_a_snapshot_after_a_drop_that_its_log_has_no_room_for(self):
        self.stall_on_big()
        self.load("big", 12 * MIB)
        self.nodes.wait("the advice", lambda: self.says("for a snapshot"))
        self.assertTrue(self.nodes.log_lines(self.full, 0, "enlarge the volume"))
        self.drop_frees()

    def test_it_takes_a_snapshot_after_a_drop_that_it_cannot_apply(self):
        self.stall_on_big()
        self.drop_frees()

    def test_it_gives_up_a_snapshot_that_does_not_fit_after_a_truncation(self):
        self.sql("SET CLUSTER SETTING max_wal_size = '32MiB'; "
                 "SET CLUSTER SETTING ts.checkpoint.keep = 0")
        self.write("defaultdb", f"small v=1 {NOW}\n")
        self.nodes.stop(self.full, signal.SIGTERM)
        for table in "big", "bigger":
            self.load(table, 32 * MIB)
            self.sql("CHECKPOINT")
        self.room = 25 * MIB
        self.squeeze_node(self.full)
        self.nodes.start(self.full)
        self.nodes.wait("a snapshot that waits",
                        lambda: self.nodes.log_lines(self.full, 0, "install-waits"))
        self.sql("TRUNCATE big, bigger; VACUUM FULL")
        self.recovers("small", 1)
        # The faulty disk shows a removal only after the next sync of its directory.
        self.sql("CHECKPOINT; CHECKPOINT")
        self.nodes.wait("the space on all nodes", lambda: all(
            self.stored_size(i) < 6 * MIB for i in range(self.count)))


class ClusterStatements(Statements):
    count = 3


class ClusterSpace(Space):
    count = 3


if __name__ == "__main__":
    unittest.main()
