# SPDX-License-Identifier: Apache-2.0
"""The archive and point-in-time restore with real processes: archive.py PROGRAMS [unittest options]

TIDEMARK_ROUNDS=full kills the leader five times instead of once.
"""

import csv
import json
import pathlib
import random
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import unittest

from harness import FULL, ROOT, SqlCluster, take_programs, web

PROGRAMS = take_programs()
KILLS = 5 if FULL else 1
BATCH = 20
SMALL_LOGS = ["--wal-segment-size=4MiB"]


def write(cluster, first, count, size=100, database="d"):
    """Writes the rows with the times 'first' and up, which do not compress."""
    noise = random.Random(first)
    lines = "".join(f'm,host=h{i % 7} text="{noise.randbytes(size // 2).hex()}" {i}\n'
                    for i in range(first, first + count))
    subprocess.run(cluster.command("--timeout=60s", "import", "--lines", database, "-"),
                   input=lines, text=True, check=True, capture_output=True, timeout=120)


def rows_of(cluster, table="d.m"):
    """In the order of their times."""
    rows = csv.DictReader(cluster.run("scan", table, "--format=csv").stdout.splitlines())
    return sorted(rows, key=lambda row: row["time"])


def archive_of(cluster, node):
    return cluster.nodes().get(f"n{node + 1}", {}).get("archive") or {}


def await_archive(cluster, node=0):
    """Completes the open file, and waits until it is stored."""
    lsn = cluster.psql("SELECT pg_switch_wal()", node)
    stored = f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver"
    cluster.wait("the archive", lambda: cluster.psql(stored, node) == "t")


def documented_command(directory):
    """The archive_command that the manual gives, for another directory."""
    manual = ROOT / "docs" / "archive.md"
    command, = re.findall(r"ALTER SYSTEM SET archive_command = ('[^']*');", manual.read_text())
    return "ALTER SYSTEM SET archive_command = " + command.replace("/vault/metrics", str(directory))


def file_name(cluster, number, timeline=1):
    return f"{timeline:08X}{number:016X}-{cluster.status()['cluster_id']}"


def metric(cluster, name, node=0):
    return web.metrics(cluster.https[node])[name]


def restore(backup, target, *flags):
    return subprocess.run(
        [f"{PROGRAMS}/tidemarkd", "restore", backup, target, "--name=n1", *SMALL_LOGS, *flags],
        capture_output=True, text=True, timeout=120)


class Load(threading.Thread):
    """Writes batches one after the other, so the committed rows are always a prefix."""

    def __init__(self, cluster, database):
        super().__init__()
        self.cluster = cluster
        self.database = database
        self.acknowledged = 0
        self.stopping = False

    def run(self):
        while not self.stopping:
            write(self.cluster, self.acknowledged, BATCH, 1000, self.database)
            self.acknowledged += BATCH

    def await_more(self):
        goal = self.acknowledged + 2 * BATCH
        self.cluster.wait("more writes", lambda: self.acknowledged >= goal)

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stopping = True
        self.join()


class Archive(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-archive-"))
        self.folder = pathlib.Path(folder)
        self.backup = str(self.folder / "backup")

    def restored(self, *flags, count=1):
        """A cluster whose first node is restored, and not started yet."""
        cluster = SqlCluster(PROGRAMS, count)
        done = restore(self.backup, cluster.data(0), *flags)
        if done.returncode != 0:
            cluster.__exit__()
            self.fail(done.stderr)
        return cluster

    def refusal(self, *flags):
        with tempfile.TemporaryDirectory(dir=self.folder) as target:
            done = restore(self.backup, target, *flags)
            self.assertEqual(done.returncode, 1, done.stdout)
            self.assertTrue(pathlib.Path(target, "incomplete").exists())
        return done.stderr

    def own_archives(self, cluster):
        """Gives each node a directory of its own. Returns the flags of a restore."""
        start = cluster.start

        def start_with_archive(i):
            cluster.flags = [*SMALL_LOGS, f"--archive-dir={self.folder}/a{i}"]
            start(i)

        cluster.start = start_with_archive
        for i in range(cluster.count):
            (self.folder / f"a{i}").mkdir()
        return [f"--archive={self.folder}/a{i}" for i in range(cluster.count)]

    def wipe(self, cluster, node):
        cluster.stop(node, signal.SIGKILL)
        shutil.rmtree(cluster.data(node))
        cluster.start(node)
        cluster.wait("three voters", cluster.all_vote)

    def start_first(self, cluster):
        """Starts the first node standalone, and leaves it to grow() to start the others."""
        self.addCleanup(cluster.__exit__)
        count, cluster.count = cluster.count, 1
        cluster.start_all()
        cluster.count = count

    def grow(self, cluster):
        cluster.run("settings", "set", "ts.wal.wal_level", "3")
        for i in range(1, cluster.count):
            cluster.start(i)
            cluster.wait("a spare", lambda: f"n{i + 1}" in cluster.nodes())
            cluster.run("--timeout=60s", "node", "promote", f"n{i + 1}")
        cluster.wait("a healthy cluster", cluster.healthy)

    def test_mistakes_in_sql_are_found_and_undone(self):
        archive = str(self.folder / "archive")
        cluster = self.enterContext(SqlCluster(PROGRAMS, flags=[f"--archive-dir={archive}"]))
        cluster.psql("ALTER SYSTEM SET archive_mode = on")
        cluster.run("--timeout=60s", "backup", self.backup)
        for statement in ("CREATE TABLE t (n int PRIMARY KEY)", "INSERT INTO t VALUES (1), (2)",
                          "ALTER TABLE t ADD v int", "UPDATE t SET v = 1",
                          "DELETE FROM t WHERE n = 1", "TRUNCATE t", "DROP TABLE t",
                          "CREATE TABLE m (ts timestamptz PRIMARY KEY)", "INSERT INTO m VALUES (1)",
                          "DELETE FROM m", "DROP TABLE m"):
            cluster.psql(statement)
        await_archive(cluster, 0)

        def dump(kind):
            done = cluster.run("archive", "dump", archive, "--type", kind, "--format=json")
            return json.loads(done.stdout)["records"]

        self.assertEqual([r["actions"] for r in dump("transaction") if "db.t" in r["tables"]],
                         [", ".join(f"{action} defaultdb.t" for action in actions.split())
                          for actions in ("create_table", "write", "alter_table", "update",
                                          "delete", "alter_table delete", "drop_table")])
        for kind, tables in (("drop_table", "tm"), ("delete", "ttm")):
            self.assertEqual([r["tables"] for r in dump(kind)], [f"defaultdb.{t}" for t in tables])
        rescued = str(self.folder / "rescued")
        before = dump("delete")[0]["index"] - 1
        with self.restored(f"--archive={archive}", f"--target-lsn={before}") as node:
            node.run("export", "defaultdb.t", rescued)
        cluster.run("import", rescued, "--database=defaultdb")
        self.assertEqual(cluster.psql("SELECT sum(n) FROM t"), "3")

    def test_a_restore_is_exact_after_lost_leaders_and_a_wiped_node(self):
        cluster = SqlCluster(PROGRAMS, count=3)
        archives = self.own_archives(cluster)
        with cluster:
            cluster.run("settings", "set", "archive_file_size", "64KiB")
            cluster.run("settings", "set", "archive_mode", "on")
            with Load(cluster, "d") as load:
                load.await_more()
                cluster.run("--timeout=60s", "backup", self.backup)
                for _ in range(KILLS):
                    load.await_more()
                    leader = ({0, 1, 2} - set(cluster.followers())).pop()
                    cluster.stop(leader, signal.SIGKILL)
                    load.await_more()
                    cluster.start(leader)
                    cluster.wait("a healthy cluster", cluster.healthy)
                    cluster.run("checkpoint")
                self.wipe(cluster, cluster.followers()[0])
                load.await_more()
            follower = cluster.followers()[0]
            at_point = rows_of(cluster)
            self.assertEqual(len(at_point), load.acknowledged)
            # The rows of d.m are known exactly at each target. Those of e.m go on meanwhile.
            with Load(cluster, "e") as other:
                other.await_more()
                least = other.acknowledged
                cluster.psql("SELECT pg_create_restore_point('before ''it''')", follower)
                most = other.acknowledged + BATCH
                write(cluster, load.acknowledged, BATCH)
                at_time = rows_of(cluster)
                time = cluster.psql("SET TIME ZONE '+05:30'; SELECT clock_timestamp()", follower)
                write(cluster, load.acknowledged + BATCH, BATCH)
                cluster.run("table", "drop", "d.m", "--yes")
                other.await_more()
            all_others = rows_of(cluster, "e.m")
            await_archive(cluster, follower)
            self.assertEqual(archive_of(cluster, follower)["gaps"], 0)

        dirs = [flag.split("=")[1] for flag in archives]
        cluster.run("archive", "list", *dirs)
        drops = cluster.run("archive", "dump", *dirs, "--type=drop_table", "--format=json").stdout
        self.assertEqual([drop["tables"] for drop in json.loads(drops)["records"]], ["d.m"])
        with self.restored(*archives, "--target-time", time) as node:
            self.assertEqual(rows_of(node), at_time)
        grown = self.restored(*archives, "--target-name", "before 'it'", count=3)
        self.start_first(grown)
        self.assertEqual(grown.psql("SHOW archive_mode"), "off")
        self.grow(grown)
        grown.stop(0, signal.SIGKILL)
        self.assertEqual(rows_of(grown), at_point)
        others = rows_of(grown, "e.m")
        self.assertIn(len(others), range(least, most + 1, BATCH))
        self.assertEqual(others, all_others[:len(others)])

    def test_a_leader_from_a_snapshot_stores_the_same_bytes_as_the_others(self):
        (self.folder / "a").mkdir()
        copy = f"cp %p {self.folder}/a/%f.$$ && test -e {self.folder}/ok"
        cluster = SqlCluster(PROGRAMS, 2, [*SMALL_LOGS, "--allow-archive-command"])
        self.start_first(cluster)
        cluster.run("settings", "set", "archive_command", copy)
        cluster.run("settings", "set", "archive_mode", "on")
        write(cluster, 0, 3000, size=1000)
        self.grow(cluster)
        cluster.wait("a failure", lambda: archive_of(cluster, 1).get("failure", "") != "")
        self.assertIn("failed with exit code 1", cluster.nodes()["n2"]["message"])
        self.assertTrue(cluster.log_lines(1, 0, r" installed "))
        cluster.run("node", "transfer", "n2")
        (self.folder / "ok").touch()
        await_archive(cluster, 1)
        first = file_name(cluster, 1)
        self.assertTrue(cluster.log_lines(1, 0, f"archived file={first} "))
        copies = [path.read_bytes() for path in self.folder.glob(f"a/{first}.*")]
        self.assertGreater(len(copies), 1)
        self.assertEqual(len(set(copies)), 1)

    def test_commands_transactions_and_a_gap_on_a_standalone_node(self):
        archive = self.folder / "an archive"
        fetch = f"--restore-command=cp '{archive}'/%f %p"
        archive.mkdir()
        with SqlCluster(PROGRAMS, flags=[*SMALL_LOGS, "--allow-archive-command"]) as node:
            node.run("settings", "set", "archive_mode", "on")
            node.run("settings", "set", "archive_command", f"cp %p '{archive}/%f'")
            node.psql("ALTER SYSTEM SET wal_level = logical")
            node.psql("SELECT pg_create_logical_replication_slot('s', 'test_decoding')")
            node.psql("CREATE TABLE t (ts timestamptz NOT NULL, v int) TAGS (k int NOT NULL) "
                      "PRIMARY TAGS (k); INSERT INTO t VALUES ('2026-01-01', 1, 1)")
            node.run("backup", self.backup)
            xid = node.psql("BEGIN; SELECT txid_current(); UPDATE t SET v = 2; COMMIT")
            node.psql("UPDATE t SET v = 3; VACUUM")
            await_archive(node)
            with self.restored(fetch, "--target-xid", xid) as restored:
                self.assertEqual(restored.psql("SELECT v FROM t"), "2")
                self.assertEqual(restored.psql("SELECT count(*) FROM pg_replication_slots"), "0")
            node.psql("SELECT pg_drop_replication_slot('s')")
            self.assertIn("--target-name 'x' is not in", self.refusal(fetch, "--target-name=x"))

            second = file_name(node, 2)
            archive.rename(self.folder / "away")
            node.run("settings", "set", "archive_keep_size", "4MiB")
            write(node, 0, 1500, size=1000)
            node.wait("a failure", lambda: metric(node, "tidemark_archive_failing") == 1)
            self.assertIn("No such file", node.nodes()["n1"]["message"])
            self.assertEqual(node.psql("SELECT failed_count > 0, last_failed_wal, gap_count "
                                       "FROM sys_stat_archiver"), f"t|{second}|0")
            write(node, 1500, 6000, size=1000)
            self.assertEqual(metric(node, "tidemark_archive_gaps_total"), 1)
            (self.folder / "away").rename(archive)
            await_archive(node)
            self.assertTrue(node.log_lines(0, 0, "archive-gap"))
            for source in (fetch, f"--archive={archive}"):
                self.assertIn(f"gap: file {second}", self.refusal(source))
            listed = node.run("archive", "list", str(archive), check=False)
            self.assertEqual(listed.returncode, 1)
            self.assertIn(f"{second},missing", listed.stdout)
            node.run("backup", self.backup)
            write(node, 7500, 1)
            await_archive(node)
            with self.restored(fetch) as restored:
                self.assertEqual(rows_of(restored), rows_of(node))

    def test_a_target_xid_has_the_definitions_that_waited_for_the_commit(self):
        archive = f"--archive={self.folder}/a"
        with SqlCluster(PROGRAMS, flags=[f"--archive-dir={self.folder}/a"]) as node:
            node.psql("ALTER SYSTEM SET archive_mode = on")
            for table in ("t", "a", "b", "c"):
                node.psql(f"CREATE TABLE {table} (ts timestamptz PRIMARY KEY, v int, w int)")
            node.run("backup", self.backup)
            row = "INSERT INTO t (ts, v) VALUES (to_timestamp({0}), {0})".format
            xids = [node.psql(f"BEGIN; SELECT txid_current(); {statements}; COMMIT")
                    for statements in (f"{row(1)}; DROP TABLE a; ALTER TABLE t DROP w",
                                       f"DROP TABLE b; {row(2)}", "DROP TABLE c")]
            node.psql(row(3))
            await_archive(node)
        for xid, wanted in zip(xids, ("1|b,c,t|2", "2|c,t|2", "2|t|2")):
            with self.restored(archive, "--target-xid", xid) as restored:
                self.assertEqual(restored.psql(
                    "SELECT (SELECT max(v) FROM t), string_agg(DISTINCT table_name, ','), "
                    "count(*) FILTER (WHERE table_name = 't') FROM information_schema.columns "
                    "WHERE table_schema = 'public'"), wanted)

    def test_siblings_share_a_vault_by_the_documented_command_and_are_followed(self):
        vault = self.folder / "vault"
        vault.mkdir()
        flags = [*SMALL_LOGS, "--allow-archive-command"]
        with SqlCluster(PROGRAMS, flags=flags) as node:
            node.psql(documented_command(vault) + "; ALTER SYSTEM SET archive_mode = on")
            node.run("backup", self.backup)
            write(node, 0, 1)
            foreign = vault / file_name(node, 1)
            foreign.write_text("other content")
            node.psql("SELECT pg_switch_wal()")
            node.wait("a failure", lambda: "differ" in archive_of(node, 0)["failure"])
            self.assertEqual(foreign.read_text(), "other content")
            # The command stores the file and then fails, so the node repeats it.
            node.psql(documented_command(vault)[:-1] + "; exit 7'")
            node.wait("the new command", lambda: "exit code 7" in archive_of(node, 0)["failure"])
            foreign.unlink()
            node.wait("the copy", foreign.exists)
            node.psql(documented_command(vault))
            await_archive(node)

        siblings = [self.restored(f"--archive={vault}") for _ in range(2)]
        rows = {}
        for count, sibling in enumerate(siblings, 1):
            sibling.flags = flags
            with sibling:
                write(sibling, 10, count)
                sibling.psql("ALTER SYSTEM SET archive_mode = on")
                write(sibling, 20, count)
                await_archive(sibling)
                self.assertEqual(archive_of(sibling, 0)["failures"], 0)
                rows["2-" + sibling.status()["cluster_id"]] = rows_of(sibling)
        self.assertEqual(list(vault.glob(".*")), [])
        node.run("archive", "list", str(vault))
        plain = restore(self.backup, self.folder / "plain", f"--archive={vault}")
        self.assertIn("several clusters have timeline 2",
                      self.refusal(f"--archive={vault}", "--target-timeline=latest"))
        fetch = f"--restore-command=cp {vault}/%f %p"
        self.assertIn("cannot list", self.refusal(fetch, "--target-timeline=latest"))
        for (timeline, wanted), source in zip(rows.items(), (fetch, f"--archive={vault}")):
            self.assertIn(f"--target-timeline {timeline} follows it", plain.stdout)
            with self.restored(source, "--target-timeline", timeline) as restored:
                self.assertEqual(rows_of(restored), wanted)
            report = restore(self.backup, self.folder / timeline, source,
                             f"--target-timeline={timeline}").stdout
            self.assertRegex(report,
                             f"(?s)followed timeline {timeline} .* of cluster {timeline[2:]}")

    def test_a_new_leader_reports_that_the_shared_directory_has_vanished(self):
        archive = self.folder / "a"
        with SqlCluster(PROGRAMS, 3, [*SMALL_LOGS, f"--archive-dir={archive}"]) as cluster:
            cluster.run("settings", "set", "archive_mode", "on")
            await_archive(cluster)
            other = cluster.followers()[0]
            cluster.wait("every node's look at the directory", lambda: all(
                pathlib.Path(cluster.data(i), "archive-place").exists() for i in range(3)))
            cluster.run("node", "transfer", f"n{other + 1}")
            archive.rename(self.folder / "away")
            cluster.psql("SELECT pg_create_restore_point('b')")
            # A node's own check can raise the metric before the leader has tried to store a file.
            cluster.wait("a failed attempt", lambda: cluster.psql(
                "SELECT failed_count > 0 FROM pg_stat_archiver") == "t")
            cluster.wait("a failure", lambda: metric(cluster, "tidemark_archive_failing") == 1)
            message = cluster.nodes()["n1"]["message"]
            self.assertTrue(any(cluster.log_lines(i, 0, "archive-failed .* is gone")
                                for i in range(3)))
            archive.mkdir()
            pathlib.Path(re.search(r"because (\S+) is missing", message)[1]).touch()
            await_archive(cluster)
            self.assertEqual(metric(cluster, "tidemark_archive_failing"), 0)

    def node_with_an_archive(self):
        """The first of two nodes, with a backup and a file in the shared directory 'a'."""
        cluster = SqlCluster(PROGRAMS, 2, [*SMALL_LOGS, f"--archive-dir={self.folder}/a"])
        self.start_first(cluster)
        cluster.run("settings", "set", "archive_mode", "on")
        cluster.run("--timeout=60s", "backup", self.backup)
        write(cluster, 0, BATCH)
        await_archive(cluster)
        return cluster

    def test_a_new_node_does_not_clear_the_failure_of_a_vanished_directory(self):
        cluster = self.node_with_an_archive()
        archive = self.folder / "a"
        archive.rename(self.folder / "away")
        write(cluster, BATCH, BATCH)
        cluster.psql("SELECT pg_switch_wal()")
        cluster.wait("a failure", lambda: "is gone" in archive_of(cluster, 0)["failure"])
        self.grow(cluster)
        cluster.run("--timeout=60s", "node", "transfer", "n2")
        cluster.wait("a failure of the new node",
                     lambda: cluster.log_lines(1, 0, "archive-failed .* is gone"))
        self.assertFalse(archive.exists())
        (self.folder / "away").rename(archive)
        await_archive(cluster)
        with self.restored(f"--archive={archive}") as restored:
            self.assertEqual(rows_of(restored), rows_of(cluster))

    def test_a_new_leader_learns_from_an_old_node_that_the_directory_has_vanished(self):
        cluster = self.node_with_an_archive()
        archive = self.folder / "a"
        cluster.run("settings", "set", "ts.wal.wal_level", "3")
        await_archive(cluster)
        archive.rename(self.folder / "away")
        self.grow(cluster)
        self.assertFalse(archive.exists())
        cluster.run("--timeout=60s", "node", "transfer", "n2")
        write(cluster, BATCH, BATCH)
        cluster.psql("SELECT pg_switch_wal()")
        cluster.wait("a failure of the new node",
                     lambda: cluster.log_lines(1, 0, "archive-failed .* is gone"))
        cluster.wait("the alert", lambda: metric(cluster, "tidemark_archive_failing") == 1)
        self.assertTrue(cluster.log_lines(0, 0, "archive-dir-lost"))
        self.assertFalse(archive.exists())
        (self.folder / "away").rename(archive)
        await_archive(cluster)
        cluster.wait("no report", lambda: not any(
            "archive" in node["message"] for node in cluster.nodes().values()))
        with self.restored(f"--archive={archive}") as restored:
            self.assertEqual(rows_of(restored), rows_of(cluster))


if __name__ == "__main__":
    unittest.main()
