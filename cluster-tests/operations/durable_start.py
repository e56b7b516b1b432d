# SPDX-License-Identifier: Apache-2.0
"""The WAL level at which a standalone node starts, and starts with a WAL that has lost records.

durable_start.py PROGRAMS [unittest options]
"""

import json
import pathlib
import shutil
import signal
import subprocess
import unittest

from harness import WAIT_SECONDS, SqlCluster, take_programs

PROGRAMS = take_programs()
SMALL_LOGS = "--wal-segment-size=4MiB"
UNHEALTHY = 4
SYNC, FLUSH, BYRL = 1, 2, 3


class NodeTest(unittest.TestCase):
    def start(self, *flags):
        self.node = self.enterContext(SqlCluster(PROGRAMS, flags=[SMALL_LOGS, *flags]))
        self.data = pathlib.Path(self.node.data(0))
        self.node.run("settings", "set", "ts.wal.checkpoint_interval", "1h")
        self.node.psql("CREATE TABLE notes (id int PRIMARY KEY, note text)")

    def restart(self, *flags):
        if self.node.processes[0] is not None:
            self.node.stop(0, signal.SIGKILL)
        self.node.flags = [SMALL_LOGS, *flags]
        self.node.start(0)
        self.node.wait("the node to serve", lambda: self.node.run(
            "sql", "-e", "SELECT 1", check=False).returncode == 0)

    def insert(self, first, last):
        self.node.psql("SET synchronous_commit = on;" + "".join(
            f"INSERT INTO notes VALUES ({i}, 'note {i:03}');" for i in range(first, last + 1)))

    def count(self):
        return int(self.node.psql("SELECT count(*) FROM notes"))

    def level(self):
        return int(self.node.psql("SHOW CLUSTER SETTING ts.wal.wal_level").split("|")[0])

    def files(self):
        """The lock file names the latest process."""
        return {path: path.is_file() and path.read_bytes() for path in self.data.rglob("*")
                if path.name != "lock"}

    def refusal(self, *flags):
        """Returns the log of a start that fails and changes no file."""
        before, since = self.files(), self.node.log_size(0)
        self.node.flags = [SMALL_LOGS, *flags]
        self.node.start(0)
        self.node.wait("the start to end", lambda: self.node.processes[0].poll() is not None
                       or list(self.node.log_lines(0, since, "node ready")))
        self.assertEqual(self.node.processes[0].poll(), 1)
        self.node.processes[0] = None
        after = self.files()
        self.assertEqual([path for path in before | after if before.get(path) != after.get(path)],
                         [])
        return "\n".join(self.node.log_lines(0, since, ""))


class Levels(NodeTest):
    def syncs(self):
        [status] = self.node.nodes().values()
        return next(int(log["syncs"]) for log in status["logs"] if log["name"] == "local")

    def test_a_new_node_syncs_before_each_acknowledgement(self):
        self.start()
        self.assertEqual(self.node.psql("SHOW synchronous_commit"), "on")
        self.assertNotIn("wal_level", self.node.run("settings", "list", "--changed").stdout)
        self.node.write_lines("lines", "m v=0 0")
        before = self.syncs()
        self.node.psql("".join(f"INSERT INTO notes VALUES ({i}, '');" for i in range(50)))
        self.assertGreaterEqual(self.syncs(), before + 50)
        before = self.syncs()
        for i in range(50):
            self.node.write_lines("lines", f"m v={i} {i}")
        self.assertGreaterEqual(self.syncs(), before + 50)

    def test_flush_stays_until_it_is_reset(self):
        self.start("--wal-level=flush")
        self.restart()
        self.assertEqual(self.level(), FLUSH)
        self.node.run("settings", "reset", "ts.wal.wal_level")
        self.restart()
        self.assertEqual(self.level(), SYNC)

    def test_an_option_that_promises_more_than_the_stored_level_stops_the_start(self):
        self.start("--wal-level=flush")
        self.node.stop(0, signal.SIGTERM)
        for level in ("sync", "byrl"):
            self.assertRegex(self.refusal(f"--wal-level={level}"),
                             f"at WAL level flush.*settings set ts.wal.wal_level {level}")
        self.restart()
        self.node.run("settings", "set", "ts.wal.wal_level", "byrl")
        self.restart("--wal-level=sync")
        self.assertEqual(self.level(), BYRL)
        self.assertTrue(list(self.node.log_lines(0, 0, "wal-level-ignored option=sync level=byrl")))

    def test_a_restored_node_syncs(self):
        for level in ("sync", "byrl", "flush"):
            with self.subTest(level):
                self.start(f"--wal-level={level}")
                self.insert(1, 3)
                backup = f"{self.node.folder}/backup"
                self.node.run("backup", backup)
                self.node.stop(0, signal.SIGTERM)
                shutil.rmtree(self.data)
                report = subprocess.run(
                    [f"{PROGRAMS}/tidemarkd", "restore", backup, self.data, SMALL_LOGS,
                     f"--wal-level={level}"],
                    capture_output=True, text=True, check=True, timeout=WAIT_SECONDS).stdout
                self.assertEqual("has no effect" in report, level != "sync", report)
                self.restart()
                self.assertEqual((self.level(), self.count()), (SYNC, 3))
                self.node.stop(0, signal.SIGKILL)


class Losses(NodeTest):
    def fill(self, *flags):
        """Leaves a killed node with 100 rows in a checkpoint, and 50 synced ones in its WAL."""
        self.start(*flags)
        self.insert(1, 100)
        self.node.run("checkpoint")
        self.insert(101, 150)
        self.node.stop(0, signal.SIGKILL)
        self.wal, self.kept = self.data / "wal", pathlib.Path(self.node.folder, "kept")
        shutil.copytree(self.wal, self.kept)

    def put_back(self):
        shutil.rmtree(self.wal, ignore_errors=True)
        shutil.copytree(self.kept, self.wal)

    def corrupt(self, row):
        note = f"note {row:03}".encode()
        [segment] = [path for path in self.wal.glob("0*") if note in path.read_bytes()]
        segment.write_bytes(segment.read_bytes().replace(note, note.upper()))

    def empty_directory(self):
        shutil.rmtree(self.wal)
        self.wal.mkdir()

    def empty_files(self):
        for path in self.wal.iterdir():
            path.write_bytes(b"")

    def test_a_start_is_refused_until_the_files_are_back(self):
        faults = [("is corrupt", lambda: self.corrupt(111)),
                  ("is corrupt", lambda: self.corrupt(150)),
                  ("is missing", lambda: shutil.rmtree(self.wal)),
                  ("is missing", self.empty_directory),
                  ("is too short", self.empty_files)]
        for flags in ([], ["--wal-level=flush"]):
            self.fill(*flags)
            for number, (cause, fault) in enumerate(faults):
                with self.subTest(flags=flags, fault=number):
                    fault()
                    self.assertRegex(self.refusal(), f"{cause}, so synced writes.*"
                                                     "--recovery-mode point_in_time_recovery")
                self.put_back()
            self.restart()
            self.assertEqual(self.count(), 150)
            self.expect_report(False)

    def expect_report(self, exists):
        def findings():
            report = json.loads(self.node.run("doctor", "--format=json", check=False).stdout)
            return [finding["name"] for finding in report["findings"]]
        self.node.wait("the finding", lambda: ("TidemarkWritesLost" in findings()) == exists)
        status = self.node.run("status", "--check", check=False)
        self.assertEqual(status.returncode, UNHEALTHY if exists else 0)
        self.assertEqual("acknowledged writes may be missing" in status.stdout + status.stderr,
                         exists)
        if exists:
            self.assertEqual(self.node.run("doctor", check=False).returncode, UNHEALTHY)

    def test_an_accepted_loss_is_reported_until_it_is_acknowledged(self):
        for fault, mode, rows in ((lambda: self.corrupt(111), "point_in_time_recovery", 110),
                                  (lambda: self.corrupt(111), "skip_any_corrupted_records", 149),
                                  (self.empty_directory, "point_in_time_recovery", 100)):
            with self.subTest(mode=mode, rows=rows):
                self.fill()
                fault()
                self.restart(f"--recovery-mode={mode}")
                self.assertEqual(self.count(), rows)
                self.expect_report(True)
                self.restart()
                self.assertEqual(self.count(), rows)
                self.expect_report(True)
                self.assertRegex(self.node.run("node", "acknowledge").stdout, "true|yes")
                self.expect_report(False)
                self.restart()
                self.expect_report(False)
                self.node.stop(0, signal.SIGKILL)


if __name__ == "__main__":
    unittest.main()
