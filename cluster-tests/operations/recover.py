# SPDX-License-Identifier: Apache-2.0
"""The loss of a majority or a site, and the planned switch: recover.py PROGRAMS [unittest options]

The steps are those of docs/disaster-recovery.md."""

import contextlib
import datetime
import itertools
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import unittest

import psycopg

from harness import WAIT_SECONDS, Failure, SqlCluster, free_ports, s3_server, take_programs
from harness.receiver import Receiver

PROGRAMS = take_programs()
SITE_A, SITE_B = (0, 1, 2), (3, 4, 5)


def names(nodes):
    return ",".join(f"n{i + 1}" for i in nodes)


class Writer(threading.Thread):
    """Inserts through one node, also across its restarts."""

    numbers = itertools.count()

    def __init__(self, cluster, node):
        super().__init__()
        self.dsn = cluster.dsn(node)
        self.acknowledged = {}  # the time of each note
        self.errors = []
        self.ends = threading.Event()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.ends.set()
        self.join()

    def run(self):
        while not self.ends.wait(0.2):
            try:
                with psycopg.connect(self.dsn, autocommit=True, connect_timeout=20) as c:
                    while not self.ends.wait(0.05):
                        note = f"w{next(self.numbers)}"
                        c.execute("INSERT INTO orders (note) VALUES (%s)", [note])
                        self.acknowledged[note] = time.time()
            except psycopg.Error as error:
                self.errors.append(error)


class Case(unittest.TestCase):
    def start(self, *flags, replicas=0, secured=True, programs=PROGRAMS):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.c = self.enterContext(SqlCluster(
            programs, 3, ["--wal-segment-size=4MiB", f"--backup-dirs={self.folder}", *flags],
            tls=secured, password="a long secret" if secured else None, replicas=replicas))
        self.c.psql("CREATE TABLE orders (id serial PRIMARY KEY, note text)")
        return self.c

    def command(self, nodes, *arguments):
        return [f"{PROGRAMS}/tidemark", "--endpoints", ",".join(self.c.clients[i] for i in nodes),
                *self.c.client_flags, *map(str, arguments)]

    def at(self, nodes, *arguments, code=0):
        done = subprocess.run(self.command(nodes, *arguments), stdin=subprocess.DEVNULL,
                              capture_output=True, text=True, timeout=2 * WAIT_SECONDS)
        if code is not None:
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done

    def members(self, node):
        done = self.at([node], "status", "--format=json", code=None)
        return {n["name"]: n for n in json.loads(done.stdout or "{}").get("nodes", [])}

    def own(self, node):
        return self.members(node).get(names([node]), {})

    def kill(self, nodes):
        for i in nodes:
            self.c.stop(i, signal.SIGKILL)

    def insert(self, note, node=0):
        self.c.psql(f"INSERT INTO orders (note) VALUES ('{note}')", node)

    def notes(self, node, stale="off"):
        return set(self.c.psql(f"SET stale_reads = {stale}; SELECT note FROM orders", node).split())

    def checkpoint(self):
        """A node that restarts without a leader knows only the users in its checkpoint."""
        index = json.loads(self.c.run("checkpoint", "--format=json").stdout)["index"]
        self.c.wait("the checkpoints", lambda: all(
            n["checkpoint_index"] >= index for n in self.c.nodes().values()))

    def await_writes(self, writer):
        count = len(writer.acknowledged) + 5
        self.c.wait("writes", lambda: len(writer.acknowledged) >= count)

    def recover(self, survivors, lost, *more):
        done = self.at(survivors, "recover", f"--lost={names(lost)}", "--yes", "--timeout=30s",
                       *more)
        members = self.members(survivors[0])
        self.assertEqual({name: (n["kind"], n["wal_level"]) for name, n in members.items()},
                         {names([i]): ("voter", 3) for i in survivors})
        return done

    def await_fence(self, nodes):
        def serves(i):
            with contextlib.suppress(Failure):
                return self.own(i).get("role") == "fenced" and self.notes(i, stale="on")

        for i in nodes:
            if self.c.processes[i] is None:
                self.c.start(i)
        self.c.wait("the fence", lambda: all(map(serves, nodes)))

    def fetch_last_rows(self, fenced, node):
        newest = max(fenced, key=lambda i: self.own(i)["applied_index"])
        place = self.folder / f"fenced-{len(fenced)}"
        self.assertNotIn("timed out", self.at([newest], "backup", place).stderr)
        self.c.psql(f"RESTORE DATABASE defaultdb FROM BACKUP '{place}'", node)

    def promote(self, node, via, *more):
        self.c.wait("a spare", lambda: names([node]) in self.members(via))
        self.at([via], "node", "promote", names([node]), "--timeout=60s", *more)
        self.c.wait("its data", lambda: self.own(node).get("healthy"))

    def rejoin(self, nodes, via, *more):
        for i in nodes:
            self.at([i], "node", "rejoin", "--yes")
        for i in nodes:
            self.promote(i, via, *more)


class Small(Case):
    def test_one_of_three_recovers_and_fetches_the_last_row_of_the_others(self):
        c = self.start()
        c.psql("ALTER SYSTEM SET ts.wal.checkpoint_interval = '1h'")
        self.insert("shared")
        c.wait("the checkpoint with the first user", lambda: self.own(0).get("checkpoint_index"))
        plan = self.at([0], "recover", "--lost=n2,n3,n9", "--dry-run").stderr
        self.assertEqual(re.findall(r"knows no member (\w+)", plan), ["n9"])
        self.assertIn("from the data of n1", plan)
        refused = self.at([0], "recover", "--lost=n2,n3", "--yes", "--timeout=2s", code=1)
        self.assertRegex(refused.stderr, "has a leader|is running")
        self.kill([0])
        self.insert("last", 1)
        self.kill([1, 2])
        c.start(0)
        self.assertIn("n3 is not named", self.at([0], "recover", "--lost=n2", code=1).stderr)
        self.assertIn("--yes", self.at([0], "recover", "--lost=n2,n3", code=1).stderr)
        self.assertFalse(os.path.exists(f"{c.data(0)}/succession"))

        self.recover([0], [1, 2], "--backup", self.folder / "{cluster}")
        self.at([0], "backup", "verify", self.folder / c.status()["cluster_id"])
        self.assertTrue(c.log_lines(0, 0, "audit.*admin.*Recover seed"))
        self.await_fence([1, 2])
        self.insert("new")
        self.assertEqual(self.notes(0), {"shared", "new"})
        self.assertEqual(self.notes(1, stale="on"), {"shared", "last"})
        refused = self.at([1], "db", "create", "late", "--timeout=1s", code=3)
        self.assertIn("is fenced", refused.stderr)
        self.at([1], "status", "--check", code=4)
        self.assertIn("is fenced", self.at([1], "doctor", code=4).stdout)
        for order in ([0, 1, 2], [2, 1, 0]):
            self.assertNotRegex(self.at(order, "doctor", code=4).stdout, "unavailable:|TwoClusters")
        copied = self.at([2, 1, 0], "backup", self.folder / "daily", "--format=json")
        self.assertEqual(json.loads(copied.stdout)["cluster_id"], c.status()["cluster_id"])
        self.assertIn("is fenced", self.at([1, 2], "backup", self.folder / "old", code=1).stderr)
        with self.assertRaisesRegex(Failure, "57P03: this node is fenced"):
            self.insert("refused", 1)
        listed = self.at([1], "sql", "-e", "SET stale_reads = on; SHOW DATABASES")
        self.assertIn("defaultdb", listed.stdout)
        refused = self.at([0], "recover", "--lost=n2,n3", "--undo", "--yes", code=1)
        self.assertIn("nothing was undone", refused.stderr)

        self.fetch_last_rows([1, 2], 0)
        self.assertIn("not fenced", self.at([0], "node", "rejoin", "--yes", code=1).stderr)
        self.rejoin([1, 2], 0)
        self.assertEqual(self.notes(2), {"shared", "last", "new"})

    def test_an_import_that_continues_in_the_new_cluster_reports_no_success(self):
        c = self.start(secured=False)
        formats = {
            "csv": (["--table=defaultdb.csv"], "time,v\n", "%d,%s\n"),
            "lines": (["--lines=defaultdb"], "", 'lines v="%d%s" 1700000000\n'),
            "js": (["--table=defaultdb.js", "--input-format=json", "--time-column=time"], "",
                   '{"time":%d,"v":"%s"}\n')}
        imports = {}

        def rows(table, count):
            return "".join(formats[table][2] % (1700000000 + i, "x" * 500) for i in range(count))

        for table, (flags, header, _) in formats.items():
            c.psql(f"CREATE TABLE {table} (time timestamptz PRIMARY KEY, v text)")
            imports[table] = process = self.enterContext(subprocess.Popen(
                self.command([0], "import", "-", "--time-format=epoch_s", *flags), text=True,
                stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE))
            self.addCleanup(process.kill)
            process.stdin.write(header + rows(table, 5000))  # several batches
            process.stdin.flush()
        c.wait("the first rows", lambda: all(
            c.psql(f"SELECT count(*) FROM {table}") != "0" for table in formats))
        self.kill([1, 2])
        self.recover([0], [1, 2])
        for table, process in imports.items():
            _, errors = process.communicate(rows(table, 1), timeout=WAIT_SECONDS)
            with self.subTest(table):
                self.assertEqual(process.returncode, 1, errors)
                self.assertRegex(errors, "another cluster has replaced|no longer has this import")

    def test_restore_refuses_a_table_whose_ids_both_clusters_have_issued(self):
        c = self.start(secured=False)
        c.psql("CREATE TABLE small (id smallserial PRIMARY KEY, note text);"
               "CREATE TABLE tiny (id serial PRIMARY KEY, note text);"
               "ALTER SEQUENCE tiny_id_seq MAXVALUE 500")

        def fill(note, count, node):
            for table in "orders", "small", "tiny":
                c.psql(f"INSERT INTO {table} (note) SELECT '{note}'"
                       f" FROM generate_series(1, {count})", node)

        fill("shared", 1, 0)
        self.checkpoint()
        self.kill([0])
        fill("last", 100, 1)
        self.kill([1, 2])
        c.start(0)
        plan = self.recover([0], [1, 2]).stderr
        fill("new", 1, 0)
        c.psql("UPDATE orders SET note = 'edited'; UPDATE small SET note = 'edited'", 0)
        self.await_fence([1, 2])
        with self.assertRaisesRegex(Failure, '55000.*"tiny" would be lost'):
            self.fetch_last_rows([1, 2], 0)
        for table, count in ("orders", "102"), ("small", "102"), ("tiny", "2"):
            self.assertEqual(c.psql(f"SELECT count(*) FROM {table}", 0), count)
        c.psql(f"RESTORE TABLE tiny AS old FROM BACKUP '{self.folder}/fenced-2'", 0)
        self.assertEqual(c.psql("SELECT count(*) FROM old", 0), "101")
        self.assertIn("ids repeat", plan)
        self.assertTrue(c.log_lines(0, 0, "sequence-short.*tiny_id_seq"))


class Mistakes(Case):
    """Recoveries at wrong moments, and lost nodes that return at wrong moments."""

    def test_an_old_copy_of_a_node_cannot_replace_the_running_cluster(self):
        c = self.start(secured=False)
        c.stop(0, signal.SIGTERM)
        shutil.copytree(c.data(0), self.folder / "copy")
        for restarts in (True, False):
            c.start(0)
            c.wait("n1", lambda: self.own(0).get("healthy") and c.all_vote())
            if restarts:
                c.stop(0, signal.SIGTERM)
        before = c.status()
        client, peer = (f"127.0.0.1:{port}" for port in free_ports(2, c))
        copy = self.enterContext(subprocess.Popen(
            [f"{PROGRAMS}/tidemarkd", f"--data-dir={self.folder}/copy", f"--listen-peer={peer}",
             f"--listen-client={client}", "--listen-http=off", "--listen-sql=off",
             f"--peers={peer},{c.peers[1]},{c.peers[2]}", *c.flags],
            stderr=subprocess.PIPE, text=True))
        self.addCleanup(copy.kill)
        self.assertTrue(any("peers-listening" in line for line in copy.stderr))
        done = subprocess.run([f"{PROGRAMS}/tidemark", "recover", f"--endpoints={client}", "--yes",
                               "--lost=n2,n3", "--timeout=6s"], capture_output=True, text=True)
        self.assertEqual(done.returncode, 1, done.stderr)
        self.assertRegex(done.stderr, "is running|runs twice")
        self.assertTrue(c.log_lines(0, 0, "hello-refused.*says it has the same"))
        for i in SITE_A:
            self.insert("still", i)
            self.assertEqual(list(pathlib.Path(c.data(i)).glob("lost/*")), [])
        after = c.status()
        self.assertEqual(after["cluster_id"], before["cluster_id"])
        self.assertEqual(*([(n["id"], n["kind"]) for n in s["nodes"]] for s in (before, after)))

    def start_with_slow_seed(self):
        """Returns a running recovery from n4, whose syncs are slow. n5 survives too."""
        programs = self.enterContext(tempfile.TemporaryDirectory())
        os.symlink(f"{PROGRAMS}/tidemarkd-faulty", f"{programs}/tidemarkd")
        os.symlink(f"{PROGRAMS}/tidemark", f"{programs}/tidemark")
        c = self.start(replicas=2, secured=False, programs=programs)
        self.insert("shared")
        self.assertEqual([self.notes(i) for i in (3, 4)], [{"shared"}] * 2)
        self.kill(SITE_A)
        self.delay_seed(1000)
        self.arguments = ("recover", "--lost=n1,n2,n3", "--from=n4", "--yes")
        process = self.enterContext(subprocess.Popen(
            self.command([3, 4], *self.arguments, "--timeout=60s"),
            stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return c, process

    def delay_seed(self, milliseconds):
        pathlib.Path(f"{self.c.data(3)}.fault").write_text(
            f"hang {milliseconds}" if milliseconds else "")

    def test_no_survivor_acknowledges_for_the_old_cluster_during_the_copy(self):
        c, process = self.start_with_slow_seed()
        c.wait("the copy", lambda: c.log_lines(3, 0, "stopped.*a recovery starts a new cluster"))
        self.kill([3, 4])  # the copy now lasts until n4 is started again
        c.programs = PROGRAMS
        for i in (4, *SITE_A):
            c.start(i)
        with Writer(c, 4) as writer:
            c.wait("the old cluster", lambda: self.own(0).get("healthy"))
            self.insert("late", 0)
            c.wait("n5 to meet it", lambda: writer.acknowledged or c.log_lines(
                4, 0, "hello-refused.*n[123].*has left its cluster"))
            c.start(3)
            self.assertEqual(process.wait(2 * WAIT_SECONDS), 0, process.stderr.read())
            self.await_writes(writer)
        self.assertLessEqual({"shared", *writer.acknowledged}, self.notes(4))
        self.await_fence(SITE_A)

    def test_an_abandoned_recovery_lets_the_survivors_return(self):
        c, process = self.start_with_slow_seed()
        self.assertTrue(any("n4 leaves the old cluster" in line for line in process.stderr))
        process.kill()
        self.delay_seed(0)
        for i in SITE_A:
            c.start(i)
        c.wait("the old cluster", lambda: self.own(0).get("healthy"))
        self.insert("later")
        c.wait("n5 to meet it", lambda: c.log_lines(4, 0, "hello-refused.*name=n[123]"))
        self.assertIn("--cancel", self.own(4)["message"])
        refused = self.at([3, 4], *self.arguments, "--timeout=2s", code=1).stderr
        self.assertRegex(refused, "(?s)(is running|has a leader).*--cancel")
        refused = self.at([4], "recover", "--lost=n1,n2,n3", "--cancel", code=1).stderr
        self.assertIn("n4 is not named", refused)
        self.at([3, 4], *self.arguments, "--cancel")
        c.wait("all nodes", lambda: all(self.own(i).get("healthy") for i in range(5)))
        self.assertEqual(self.notes(4), {"shared", "later"})

    def test_a_failed_copy_lets_the_survivors_return(self):
        c = self.start(replicas=2, secured=False)
        self.insert("corrupt")
        self.checkpoint()
        self.kill(SITE_A)
        for i in (3, 4):
            for part in pathlib.Path(c.data(i)).glob("tsdb/part-*"):
                part.write_bytes(part.read_bytes().replace(b"corrupt", b"CORRUPT"))
        failed = self.at([3, 4], "recover", "--lost=n1,n2,n3", "--yes", code=1).stderr
        self.assertIn("could not start the new cluster", failed)
        for i in SITE_A:
            c.start(i)
        c.wait("all nodes", lambda: all(self.own(i).get("healthy") for i in range(5)))
        self.insert("later", 4)

    def test_lost_voters_with_empty_disks_found_no_second_cluster(self):
        c = self.start(replicas=1, secured=False)
        self.insert("shared", 3)
        self.assertEqual(self.notes(3), {"shared"})
        self.kill(SITE_A)
        self.recover([3], SITE_A)
        for i in SITE_A:
            shutil.rmtree(c.data(i))
        sizes = [c.log_size(i) for i in SITE_A]
        with Writer(c, 3) as writer:
            for i in SITE_A:
                c.start(i)
            c.wait("the empty nodes", lambda: all(
                c.log_lines(i, sizes[i], "founding-barred| cluster id=") for i in SITE_A))
            for _ in range(8):  # much longer than they take to found a cluster
                self.await_writes(writer)
        self.assertEqual([c.log_lines(i, sizes[i], " cluster id=") for i in SITE_A], [[]] * 3)
        self.assertIn(f"{c.peers[3]} in --peers", self.at([0], "status", code=None).stdout)
        self.assertEqual(writer.errors, [])
        self.assertEqual(c.log_lines(3, 0, "hello-refused"), [])

        c.peer_flags = lambda i: [f"--peers={','.join(c.peers)}"]
        self.kill([0])
        c.start(0)
        self.promote(0, 3)
        self.assertEqual(self.notes(0), {"shared", *writer.acknowledged})


class Troubles(Case):
    def test_voters_that_came_back_empty_join_without_a_login(self):
        c = self.start()
        self.insert("shared")
        self.assertEqual(self.notes(2), {"shared"})
        self.kill([0, 1])
        for i in (0, 1):
            shutil.rmtree(c.data(i))
            c.start(i)
        self.recover(SITE_A, [])
        self.assertEqual(self.notes(0), {"shared"})

    def test_the_command_resumes_after_it_and_the_nodes_are_killed_at_each_step(self):
        c = self.start(replicas=3)
        self.insert("shared")
        self.checkpoint()
        self.kill(SITE_A)
        command = self.command(SITE_B, "recover", "--lost=n1,n2,n3", "--yes", "--timeout=30s")
        for step in ("copies its data", "runs on", "wal_level is 3|is a voter", "is a voter"):
            with subprocess.Popen(command, stderr=subprocess.PIPE, text=True) as process:
                self.assertTrue(any(re.search(f"{step}|is recovered", x) for x in process.stderr))
                process.kill()
            self.kill(SITE_B)
            for i in SITE_B:
                c.start(i)
        self.recover(SITE_B, SITE_A)
        self.assertNotIn("Plan:", self.recover(SITE_B, SITE_A).stderr)
        for i in SITE_B:
            self.assertEqual(self.notes(i), {"shared"})
            self.assertEqual(len(list(pathlib.Path(c.data(i)).glob("lost/before-*"))), 1)

    def test_a_mistaken_recovery_is_undone_from_the_fenced_nodes(self):
        c = self.start(replicas=1, secured=False)
        self.checkpoint()
        self.kill([3])
        self.insert("old")
        self.assertEqual([self.notes(i) for i in SITE_A], [{"old"}] * 3)
        self.kill(SITE_A)
        c.start(3)
        self.recover([3], SITE_A)
        self.insert("mistaken", 3)
        self.await_fence(SITE_A)
        self.assertIn("--undo", self.at(SITE_A, "recover", "--lost=n4", "--yes", code=1).stderr)
        self.recover(SITE_A, [3], "--undo")
        self.assertNotIn("Plan:", self.recover(SITE_A, [3], "--undo").stderr)
        self.await_fence([3])
        self.insert("new")
        self.fetch_last_rows([3], 0)
        self.assertEqual(self.notes(0), {"old", "mistaken", "new"})

    def test_corrupt_data_is_dropped_only_on_request(self):
        c = self.start(secured=False)
        self.insert("corrupt")
        self.checkpoint()
        self.insert("intact")
        self.assertIn("intact", self.notes(0))
        self.kill([1, 2])
        for part in pathlib.Path(c.data(0)).glob("tsdb/part-*"):
            if b"corrupt" in (data := part.read_bytes()):
                part.write_bytes(data.replace(b"corrupt", b"CORRUPT"))
        refused = self.at([0], "recover", "--lost=n2,n3", "--yes", code=1)
        self.assertIn("--from n1", refused.stderr)
        self.assertEqual(os.listdir(f"{c.data(0)}/lost"), [])
        self.recover([0], [1, 2], "--from=n1")
        self.assertEqual(self.notes(0), {"intact"})

    def test_salvage_reports_what_it_turns_off_and_no_loss_from_intact_data(self):
        c = self.start(f"--archive-dir={self.enterContext(tempfile.TemporaryDirectory())}")
        c.psql("ALTER SYSTEM SET archive_mode = on")
        self.insert("dropped")
        c.psql("DROP TABLE orders; SELECT count(*) FROM pg_class")
        self.kill(SITE_A)
        report = subprocess.check_output(
            [f"{PROGRAMS}/tidemarkd", "salvage", c.data(0), self.folder / "copy"], text=True)
        self.assertNotIn("dropped:", report)
        self.assertIn("turned off: the archive", report)
        self.assertIn("turned off: replication", report)
        self.assertFalse((self.folder / "copy/succession").exists())


class Protected(Case):
    """Secured nodes with an archive, tiering, a rule and writers."""

    def setUp(self):
        if s3_server.missing() is not None:
            print(f"skipped: {s3_server.missing()}")
            self.skipTest(s3_server.missing())
        server = self.enterContext(s3_server.S3Server())
        s3_server.clear_environment(server.folder)
        os.environ.update(server.variables())
        server.start()
        server.request("PUT", "/vault")
        self.receiver = self.enterContext(Receiver())
        c = self.start("--object-store=s3://vault/cold", "--archive-dir=s3://vault/archive",
                       f"--webhook=chat={self.receiver.url}", "--notify-health=chat",
                       "--test-alert-speed=10", replicas=3)
        c.psql("""ALTER SYSTEM SET archive_mode = on; ALTER SYSTEM SET archive_timeout = '1min';
            ALTER SYSTEM SET ts.tier.cold_after = '1d';
            CREATE TABLE m (ts timestamptz, host text, v text, PRIMARY KEY (host, ts));
            INSERT INTO m SELECT '2020-01-01'::timestamptz + i * interval '1 s', 'h', md5(i::text)
                FROM generate_series(1, 5000) i;
            CREATE ALERT seen EVERY 10s NOTIFY chat
                AS SELECT note, 1 AS value FROM orders WHERE note LIKE 'alarm%'""")
        self.assertGreater(int(c.psql("SELECT tier_now()")), 0)

    def check_protections(self, node, backup):
        c = self.c
        self.assertEqual(c.psql("SELECT count(DISTINCT v) FROM m", node), "5000")
        self.assertEqual(c.psql("SELECT cold_parts > 0 FROM pg_stat_tier", node), "t")
        alarm = f"alarm{node}"
        self.insert(alarm, node)
        c.wait("the alert", lambda: self.receiver.alerts("seen", "firing", note=alarm))
        lsn = c.psql("SELECT pg_switch_wal()", node)
        c.wait("the archive", lambda: c.psql(
            f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver", node) == "t")
        restored = SqlCluster(PROGRAMS, password=c.password)
        self.addCleanup(restored.__exit__)
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", backup, restored.data(0),
                        "--archive=s3://vault/archive"], check=True, capture_output=True)
        restored.start_all()
        self.assertIn(alarm, restored.psql("SELECT note FROM orders"))
        restored.end()

    def lose(self, lost, survivors, others=()):
        """The survivors lag at the end. 'others' are lost read replicas."""
        c = self.c
        self.checkpoint()
        with Writer(c, lost[0]) as old:
            self.await_writes(old)
            self.kill(survivors)
            self.await_writes(old)
            self.kill([*lost, *others])
        for i in survivors:
            c.start(i)
        backup = self.folder / f"backup-{survivors[0]}"
        with Writer(c, survivors[0]) as new:
            began = time.monotonic()
            done = self.recover(survivors, [*lost, *others], "--backup", backup)
            self.await_writes(new)
            print(f"{done.stderr}{done.stdout}took {time.monotonic() - began:.1f} s")
            self.assertLess(time.monotonic() - began, 60)
            self.await_fence([*lost, *others])
            self.await_writes(new)
        point = datetime.datetime.fromisoformat(re.search("after (.*) UTC", done.stderr)[1] + "Z")
        missing = old.acknowledged.keys() - self.notes(survivors[-1])
        self.assertGreaterEqual(min(old.acknowledged[note] for note in missing), point.timestamp())
        self.check_protections(survivors[0], backup)
        self.fetch_last_rows(lost, survivors[0])
        self.assertLessEqual({*old.acknowledged, *new.acknowledged}, self.notes(survivors[-1]))

    def test_two_of_three_are_lost_and_then_the_whole_site(self):
        self.lose([1, 2], [0], SITE_B)
        self.c.wait("the fence's alert", lambda: self.receiver.alerts("TidemarkFenced", "firing"))
        self.rejoin([1, 2], 0)
        self.rejoin(SITE_B, 0, "--read-replica")
        self.lose(SITE_A, SITE_B)


class Switch(Case):
    def test_a_planned_switch_of_sites_loses_and_fails_no_write(self):
        archive = self.enterContext(tempfile.TemporaryDirectory())
        c = self.start(f"--archive-dir={archive}", replicas=3)
        c.psql("""ALTER SYSTEM SET archive_mode = on; ALTER SYSTEM SET wal_level = logical;
                  SELECT pg_create_logical_replication_slot('feed', 'json')""")
        cluster_id = c.status()["cluster_id"]
        with Writer(c, 3) as writer:
            self.await_writes(writer)
            for i in SITE_B:
                self.at(SITE_B, "node", "promote", names([i]))
            self.at(SITE_B, "node", "transfer", "n4")
            for i in SITE_A:
                self.at(SITE_B, "node", "remove", names([i]), "--yes")
                c.stop(i, signal.SIGTERM)
            c.peer_flags = lambda i: [f"--peers={','.join([c.peers[i], *c.peers[3:]])}"]
            for i in SITE_A:
                c.start(i)
                self.promote(i, 3, "--read-replica")
            self.await_writes(writer)
        self.assertEqual(writer.errors, [])
        self.assertEqual(self.notes(0), set(writer.acknowledged))
        self.assertEqual([n["kind"] for n in c.nodes().values()], ["standby"] * 3 + ["voter"] * 3)
        self.assertEqual(c.status()["cluster_id"], cluster_id)
        self.assertEqual(c.psql("SHOW archive_mode; SELECT slot_name FROM pg_replication_slots", 3),
                         "on\nfeed")


if __name__ == "__main__":
    unittest.main()
