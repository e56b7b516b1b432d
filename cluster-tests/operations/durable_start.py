# SPDX-License-Identifier: Apache-2.0
"""The WAL level at which a standalone node starts, and starts with lost records or outdated files.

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

    def salvage(self):
        """Starts the node on what salvage makes of its directory."""
        source = self.data.rename(pathlib.Path(self.node.folder, "source"))
        subprocess.run([f"{PROGRAMS}/tidemarkd", "salvage", source, self.data, SMALL_LOGS],
                       capture_output=True, check=True, timeout=WAIT_SECONDS)
        self.restart()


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

    def test_a_salvage_that_drops_rows_is_reported_until_it_is_acknowledged(self):
        for fault, rows in ((lambda: None, 150), (self.empty_directory, 100)):
            with self.subTest(rows=rows):
                self.fill()
                fault()
                self.salvage()
                self.assertEqual(self.count(), rows)
                self.expect_report(rows < 150)
                self.restart()
                self.expect_report(rows < 150)
                self.node.run("node", "acknowledge")
                self.expect_report(False)
                self.node.stop(0, signal.SIGKILL)


class Moments(NodeTest):
    """Directories whose files come from different moments, or are gone in part."""

    CONTROL, HARD_STATE = ("control.0", "control.1"), ("hard-state.0", "hard-state.1")

    def kill_and_copy(self, name):
        self.node.stop(0, signal.SIGKILL)
        return shutil.copytree(self.data, pathlib.Path(self.node.folder, name))

    def replace(self, source, *names):
        """Without a source, it removes the files."""
        for name in names:
            target = self.data / name
            if target.is_dir():
                shutil.rmtree(target)
            target.unlink(missing_ok=True)
            if source is not None:
                copy = shutil.copytree if (source / name).is_dir() else shutil.copy
                copy(source / name, target)

    def grow(self, level, change=lambda: None):
        """Leaves a killed node with 20 rows. Returns its copies with 10 and with 20."""
        self.start(f"--wal-level={level}")
        self.insert(1, 5)
        self.node.run("checkpoint")
        self.insert(6, 10)
        earlier = self.kill_and_copy("earlier")
        self.restart()
        change()
        self.insert(11, 20)
        return earlier, self.kill_and_copy("current")

    def expect_all_rows(self):
        self.restart()
        self.assertEqual(self.count(), 20)
        self.expect_report(False)
        self.node.stop(0, signal.SIGKILL)

    def test_control_files_from_before_a_change_of_the_level(self):
        for old, new in (("sync", "byrl"), ("flush", "byrl"), ("byrl", "sync")):
            with self.subTest(old=old, new=new):
                earlier, current = self.grow(
                    old, lambda new=new: self.node.run("settings", "set", "ts.wal.wal_level", new))
                self.replace(earlier, *self.CONTROL)
                self.assertRegex(self.refusal(), "control.1 are older.*put the current files back")
                self.replace(current, *self.CONTROL)
                self.expect_all_rows()

    def test_an_earlier_log_without_its_current_position_record(self):
        for level, log in (("sync", "wal"), ("byrl", "raft")):
            with self.subTest(level):
                earlier, current = self.grow(level)
                self.replace(earlier, log)
                for source in (earlier, None):
                    self.replace(source, f"position.{log}")
                    self.assertRegex(self.refusal(), f"position.{log} is missing or outdated.*"
                                                     "--recovery-mode point_in_time_recovery")
                self.replace(current, log, f"position.{log}")
                self.expect_all_rows()

    def test_an_earlier_log_is_a_loss_once_it_is_accepted(self):
        for level, log in (("sync", "wal"), ("byrl", "raft")):
            for accept in (lambda: self.restart("--recovery-mode=point_in_time_recovery"),
                           self.salvage):
                with self.subTest(level=level, accept=accept.__name__):
                    earlier, _ = self.grow(level)
                    self.replace(earlier, log, f"position.{log}")
                    accept()
                    self.insert(21, 21)
                    self.restart()
                    self.assertEqual(self.count(), 11)
                    self.expect_report(True)
                    self.node.stop(0, signal.SIGKILL)

    def test_a_directory_that_has_lost_all_but_its_small_files(self):
        self.start()
        self.insert(1, 20)
        current = self.kill_and_copy("current")
        names = ("wal", "raft", "tsdb", *self.CONTROL, *self.HARD_STATE)
        self.replace(None, *names)
        self.assertRegex(self.refusal(), "a node has run in it; put the files back")
        self.replace(current, *names)
        self.expect_all_rows()

    def test_other_refusals_change_nothing_and_name_a_way_on(self):
        for level in ("sync", "byrl"):
            earlier, current = self.grow(level)
            for source, names, cause in ((None, ["tsdb"], "manifest .* is missing"),
                                         (None, self.HARD_STATE, "hard-state.1 are missing"),
                                         (earlier, self.HARD_STATE, "hard-state.1 are older")):
                with self.subTest(level=level, cause=cause):
                    self.replace(source, *names)
                    self.assertRegex(self.refusal(), f"{cause}.*; put .* back.*tidemarkd salvage")
                self.replace(current, *names)
            self.expect_all_rows()


if __name__ == "__main__":
    unittest.main()
