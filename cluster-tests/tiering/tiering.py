# SPDX-License-Identifier: Apache-2.0
"""Tiered clusters against a real S3 server: tiering.py PROGRAMS [unittest options]"""

import datetime
import json
import os
import pathlib
import random
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

import psycopg

from harness import SKIPPED, SqlCluster, s3_server, take_programs, web

PROGRAMS = take_programs()
SMALL_LOGS = ["--wal-segment-size=4MiB"]
MIB = 1024 * 1024
START = datetime.datetime(2020, 1, 1, tzinfo=datetime.timezone.utc)
SECOND = datetime.timedelta(seconds=1)
TABLE = "CREATE TABLE m (ts timestamptz, host text, payload bytea, PRIMARY KEY (host, ts))"
server = None


def setUpModule():
    global server
    server = unittest.enterModuleContext(s3_server.S3Server())
    s3_server.clear_environment(server.folder)
    os.environ.update(server.variables())
    server.start()


def connect(cluster, node=0):
    return psycopg.connect(cluster.dsn(node), autocommit=True)


def payload(number, size):
    """It does not compress."""
    return random.Random(number).randbytes(size)


def write(cluster, numbers, size, hosts=1, node=0):
    with connect(cluster, node) as c, c.cursor().copy("COPY m FROM STDIN (FORMAT binary)") as copy:
        copy.set_types(["timestamptz", "text", "bytea"])
        for i in numbers:
            copy.write_row((START + i * SECOND, f"h{i % hosts}", payload(i, size)))


def read(cluster, size, node=0, numbers=range(10**8)):
    """The numbers of the rows, each of which must have its payload."""
    found = []
    with connect(cluster, node) as c:
        for time, value in c.cursor(binary=True).stream(
                "SELECT ts, payload FROM m WHERE ts >= %s AND ts < %s",
                (START + numbers.start * SECOND, START + numbers.stop * SECOND)):
            found.append((time - START) // SECOND)
            if value != payload(found[-1], size):
                raise AssertionError(f"row {found[-1]} has another payload")
    return sorted(found)


def tier(cluster, column, node=0):
    with connect(cluster, node) as c:
        return c.execute(f"SELECT {column} FROM pg_stat_tier").fetchone()[0]


def size_of(folder, pattern="**/*"):
    return sum(p.stat().st_size for p in pathlib.Path(folder).glob(pattern) if p.is_file())


def make_bucket(name):
    server.request("PUT", f"/{name}")
    return f"s3://{name}"


def delete_bucket(name):
    for key in server.keys(name):
        server.request("DELETE", f"/{name}/{key}")
    server.request("DELETE", f"/{name}")


class Copies(unittest.TestCase):
    SIZE = 2000

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def tiered_node(self, store, *flags):
        node = SqlCluster(PROGRAMS, 1, [*SMALL_LOGS, f"--object-store={store}", *flags])
        self.enterContext(node)
        node.psql(f"{TABLE}; ALTER SYSTEM SET ts.tier.cold_after = '1d'")
        return node

    def cool(self, node, numbers):
        write(node, numbers, self.SIZE, hosts=4)
        self.assertGreater(int(node.psql("SELECT tier_now()")), 0)
        self.assertLess(size_of(node.data(0), "tsdb/part-*"), self.SIZE * len(numbers) / 4)

    def copy(self, command, source, *flags):
        """A running node on the result of a restore or a salvage, and the report."""
        stores = [flag for flag in flags if flag.startswith("--object-store")]
        node = SqlCluster(PROGRAMS, flags=[*SMALL_LOGS, *stores])
        self.addCleanup(node.__exit__)
        done = subprocess.run([f"{PROGRAMS}/tidemarkd", command, source, node.data(0), "--name=n1",
                               *SMALL_LOGS, *flags], capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        node.start_all()
        return node, done.stdout

    def test_backups_restore_with_the_live_bucket_deleted(self):
        in_bucket, in_folder = f"{make_bucket('vault')}/backups", str(self.folder / "backup")
        archive = str(self.folder / "archive")
        node = self.tiered_node(make_bucket("live"), f"--archive-dir={archive}")
        node.psql("ALTER SYSTEM SET archive_mode = on")
        for numbers in (range(0, 400), range(400, 500)):
            self.cool(node, numbers)
            for target in (in_bucket, in_folder):
                made = json.loads(node.run("--format=json", "backup", target).stdout)
                self.assertGreater(made["bytes"], self.SIZE * numbers.stop)
                self.assertLess(made["bytes_copied"], self.SIZE * (len(numbers) + 20))

        # The archive gets parts that cool, and cold parts of the backup that are rewritten.
        self.cool(node, range(500, 600))
        node.psql("DELETE FROM m WHERE ts < '2020-01-01 00:00:10+00'")
        node.psql("VACUUM (COLD) m")
        self.assertGreater(tier(node, "retired_keys + released_keys"), 0)
        self.cool(node, range(600, 700))
        before_drop = node.psql("SELECT now()")
        node.psql("DROP TABLE m")
        lsn = node.psql("SELECT pg_switch_wal()")
        node.wait("the archive", lambda: node.psql(
            f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver") == "t")
        node.run("backup", "prune", in_bucket, "--keep=1", f"--archive={archive}")
        node.stop(0, signal.SIGKILL)
        delete_bucket("live")
        node.run("backup", "verify", in_folder)

        own_store = f"--object-store={make_bucket('own')}"
        to_point = [f"--archive={archive}", "--target-time", before_drop]
        for source, flags, rows in ((in_folder, [], range(0, 500)),
                                    (in_bucket, [own_store], range(0, 500)),
                                    (in_bucket, to_point, range(10, 700)),
                                    (in_folder, [own_store, *to_point], range(10, 700))):
            with self.subTest(source=source, flags=flags):
                restored, _ = self.copy("restore", source, *flags)
                self.assertEqual(read(restored, self.SIZE), list(rows))
                self.assertEqual(tier(restored, "cold_parts > 0"), own_store in flags)
                self.assertEqual(tier(restored, "borrowed_parts + retired_keys"), 0)
                if flags == [own_store]:
                    self.assertLess(size_of(restored.data(0), "tsdb/part-*"), self.SIZE * 20)
                restored.end()

    def test_a_backup_reports_a_missing_object_once_and_with_advice(self):
        node = self.tiered_node(make_bucket("holed"))
        self.cool(node, range(0, 100))
        key = next(key for key in server.keys("holed", "") if key.endswith("/000000"))
        server.request("DELETE", f"/holed/{key}")
        done = subprocess.run(node.command("backup", str(self.folder / "backup")),
                              capture_output=True, text=True, timeout=60)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, f"{key}.*earlier versions")
        self.assertEqual(done.stderr.count("retrying"), 1, done.stderr)
        node.wait("the damage", lambda: tier(node, "damaged_parts") == 1)

    def test_a_salvaged_node_copies_the_old_objects_and_leaves_them(self):
        store = make_bucket("shared")
        node = self.tiered_node(store)
        self.cool(node, range(0, 100))
        write(node, range(100, 110), self.SIZE)
        old_prefix = node.status()["cluster_id"]
        node.stop(0, signal.SIGKILL)
        old_keys = set(server.keys("shared", old_prefix))

        salvaged, report = self.copy("salvage", node.data(0), f"--object-store={store}")
        self.assertIn("cold parts in the old cluster's objects", report)
        self.assertNotIn("dropped", report)
        salvaged.psql("SELECT tier_now()")
        self.assertEqual(tier(salvaged, "borrowed_parts"), 0)
        keys = set(server.keys("shared", old_prefix))
        self.assertLess(old_keys, keys, "the old keys stay, and a claim is added")
        for key in keys:
            server.request("DELETE", f"/shared/{key}")
        self.assertEqual(read(salvaged, self.SIZE), list(range(110)))

        salvaged.run("settings", "set", "ts.tier.cold_after", "0")
        salvaged.psql("SELECT tier_now()")
        self.assertEqual(tier(salvaged, "cold_parts"), 0)
        self.assertGreater(size_of(salvaged.data(0), "tsdb/part-*"), 100 * self.SIZE)
        self.assertEqual(read(salvaged, self.SIZE), list(range(110)))


class SmallDisks(SqlCluster):
    """Three nodes, on disks of LIMIT bytes that lose unsynced writes at a kill."""
    LIMIT = 32 * MIB

    def __init__(self, store):
        # The usual 1,024 entries below a checkpoint would be all data of the test.
        super().__init__(PROGRAMS, 3, [*SMALL_LOGS, "--test-log-keep=6", f"--object-store={store}",
                                       "--object-cache-size=2MiB"])
        self.programs = self.folder
        os.symlink(f"{PROGRAMS}/tidemarkd-faulty", f"{self.folder}/tidemarkd")
        os.symlink(f"{PROGRAMS}/tidemark", f"{self.folder}/tidemark")

    def start(self, i):
        room = self.LIMIT - size_of(self.data(i))
        pathlib.Path(f"{self.data(i)}.fault").write_text(f"room {room}")
        super().start(i)

    def metric(self, i, name):
        return web.metrics(self.https[i])[name]


class Capacity(unittest.TestCase):
    SIZE = 32 * 1024
    BATCH = 96

    def append(self, count=BATCH, node=None):
        c = self.cluster
        numbers = range(self.row_count, self.row_count + count)
        node = c.await_leader() if node is None else node
        write(c, numbers, self.SIZE, node=node)
        self.row_count = numbers.stop

    def fill_to(self, factor):
        c = self.cluster
        leader = c.await_leader()
        while self.row_count * self.SIZE < factor * c.LIMIT:
            self.append(node=leader)
            with connect(c, leader) as connection:
                connection.execute("SELECT tier_now()")

    def kill_leader_while_it_moves(self):
        c = self.cluster
        leader = c.await_leader()
        name = "tidemark_tier_uploaded_bytes_total"
        uploaded = [c.metric(i, name) for i in range(3)]
        self.append(node=leader)
        with connect(c, leader) as connection:
            connection.pgconn.send_query(b"SELECT tier_now()")
            # The node that uploads leads now, also if there was an election meanwhile.
            leader = c.wait("an upload", lambda: [
                i for i in range(3) if c.metric(i, name) > uploaded[i]] or None)[0]
            c.stop(leader, signal.SIGKILL)
            connection.close()
        self.append(1, node=(leader + 1) % 3)
        c.start(leader)
        c.wait("a healthy cluster", c.healthy)
        c.psql("SELECT tier_now()")

    def go_through_an_outage(self):
        c = self.cluster
        server.stop()
        try:
            backup = subprocess.Popen(c.command("backup", f"{c.folder}/backup"), text=True,
                                      stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
            with backup:
                first_error = backup.stderr.readline()
                backup.kill()
            self.assertRegex(first_error, "cannot fetch a cold part.*retrying")
            self.append(8)
            leader = c.await_leader()
            with connect(c, leader) as connection:
                with self.assertRaises(psycopg.errors.CannotConnectNow):
                    connection.execute("SELECT max(length(payload)) FROM m")
                connection.pgconn.send_query(b"SELECT tier_now()")
                c.wait("a report", lambda: "cannot reach the store" in c.run("status").stdout)
                c.stop(leader, signal.SIGKILL)
                connection.close()
            self.append(4, node=(leader + 1) % 3)
            c.start(leader)
            c.wait("a healthy cluster", c.healthy)
            c.run("checkpoint")
            recent = range(self.row_count - 12, self.row_count)
            self.assertEqual(read(c, self.SIZE, leader, recent), list(recent))
        finally:
            server.start()
        c.wait("the store", lambda: c.http_sql("SELECT tier_now()")[0] == 200)

    def replace_a_node(self):
        c = self.cluster
        new = c.followers()[0]
        old_id = c.nodes()[f"n{new + 1}"]["id"]
        c.stop(new, signal.SIGKILL)
        shutil.rmtree(c.data(new))
        self.append(1)
        c.start(new)

        def has_taken_over():
            members = c.status().get("nodes", [])
            return (old_id not in [m["id"] for m in members]
                    and [m["kind"] for m in members] == ["voter"] * 3 and c.healthy())

        c.wait("the replacement", has_taken_over)
        self.assertGreater(tier(c, "cold_bytes", new), 5 * c.LIMIT)
        self.assertLess(tier(c, "downloaded_bytes + fetched_bytes", new), MIB)
        self.assertLess(size_of(c.data(new), "tsdb/part-*"), MIB)
        return new

    def test_three_nodes_hold_ten_times_their_disks(self):
        c = self.cluster = self.enterContext(SmallDisks(f"{make_bucket('old')}/data"))
        self.row_count = 0
        for name, value in (("min_wal_size", "8MiB"), ("ts.tier.cold_after", "1d"),
                            ("ts.tier.upload_rate", "0"), ("ts.tier.scrub_rate", "0")):
            c.run("settings", "set", name, value)
        # An election during a batch repeats the batch, for which these disks have no room. With
        # sanitizers, a follower can need longer for a batch than the default timeout.
        c.run("settings", "set", "raft.election_timeout", "5s")
        c.psql(TABLE)
        self.fill_to(1)
        self.kill_leader_while_it_moves()
        self.fill_to(3)
        self.go_through_an_outage()
        self.fill_to(6)
        new = self.replace_a_node()
        self.kill_leader_while_it_moves()
        self.fill_to(10)

        self.assertEqual(read(c, self.SIZE, new), list(range(self.row_count)))
        for i in range(3):
            for first in (0, self.row_count // 2, self.row_count - 200):
                some = range(first, first + 200)
                self.assertEqual(read(c, self.SIZE, i, some), list(some))
            self.assertGreaterEqual(c.metric(i, "tidemark_tier_cold_bytes"), 10 * c.LIMIT)
            self.assertEqual(c.metric(i, "tidemark_tier_damaged_parts"), 0)
            self.assertEqual(c.metric(i, "tidemark_parts_damaged_total"), 0)
            self.assertLessEqual(size_of(c.data(i)), c.LIMIT)


if __name__ == "__main__":
    if s3_server.missing() is not None:
        print(f"skipped: {s3_server.missing()}")
        sys.exit(SKIPPED)
    unittest.main()
