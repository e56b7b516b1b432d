# SPDX-License-Identifier: Apache-2.0
"""Ordinary tables, sequences and views after a restore, a snapshot, a repair and a loss of data.

ordinary_recovery.py PROGRAMS [unittest options]
"""

import contextlib
import pathlib
import shutil
import signal
import subprocess
import tempfile
import unittest

from harness import WAIT_SECONDS, Failure, SqlCluster, take_programs

PROGRAMS = take_programs()
SMALL_LOGS = "--wal-segment-size=4MiB"
SCHEMA = """
CREATE TABLE sites (id serial PRIMARY KEY, name text UNIQUE CHECK (name <> ''));
CREATE TABLE devices (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
                      site int REFERENCES sites, price numeric(8, 2) DEFAULT 1.5);
CREATE TABLE notes (note text);
CREATE SEQUENCE tickets START 100 INCREMENT 5;
CREATE VIEW placed AS SELECT d.id, s.name, price FROM devices d JOIN sites s ON s.id = site;
"""
CONTENT = """
SELECT * FROM sites ORDER BY 1; SELECT * FROM placed ORDER BY 1; SELECT * FROM notes ORDER BY 1;
SELECT last_value FROM tickets; SHOW CREATE TABLE sites; SHOW CREATE TABLE devices;
"""
DOUBTED = "SELECT conname FROM pg_constraint WHERE NOT convalidated ORDER BY 1"


def add(nodes, name, node=0):
    nodes.psql(f"INSERT INTO sites (name) VALUES ('{name}');"
               "INSERT INTO devices (site) VALUES (currval('sites_id_seq'));"
               "INSERT INTO notes SELECT 'note ' || nextval('tickets')", node)


def start_after_loss(nodes):
    nodes.start(0)
    nodes.wait("the report of the loss", lambda: "acknowledged writes may be missing"
               in nodes.run("status", "--format=json", check=False).stdout)
    nodes.run("node", "acknowledge")
    nodes.wait("a healthy node", nodes.healthy)


def tidemarkd(*arguments):
    return subprocess.run([f"{PROGRAMS}/tidemarkd", *arguments, "--name=n1", SMALL_LOGS],
                          check=True, capture_output=True, text=True, timeout=WAIT_SECONDS)


def flip(path, place):
    with open(path, "r+b") as file:
        file.seek(place)
        byte = file.read(1)[0]
        file.seek(place)
        file.write(bytes([byte ^ 1]))


class Recovery(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-recovery-"))
        self.folder = pathlib.Path(folder)

    def start(self, count=1, *flags):
        nodes = self.enterContext(SqlCluster(PROGRAMS, count, [SMALL_LOGS, *flags]))
        nodes.psql("ALTER SYSTEM SET checkpoint_completion_target = 0;" + SCHEMA)
        add(nodes, "first")
        return nodes

    def build(self, *arguments, has_loss=False):
        """Serves the directory that 'tidemarkd VERB SOURCE DIR ...' builds."""
        node = SqlCluster(PROGRAMS, 1, [SMALL_LOGS])
        self.addCleanup(shutil.rmtree, node.folder, ignore_errors=True)
        self.report = tidemarkd(*arguments[:2], node.data(0), *arguments[2:]).stdout
        if not has_loss:
            return self.enterContext(node)
        self.addCleanup(node.end)
        start_after_loss(node)
        return node

    def refused(self, nodes, state, statement, node=0):
        with self.assertRaisesRegex(Failure, state):
            nodes.psql(statement, node)

    def check_goes_on(self, nodes, content, node=0):
        """A counter that went back would violate a key, or overwrite a note."""
        self.assertEqual(nodes.psql(CONTENT, node), content)
        notes = nodes.psql("SELECT * FROM notes", node).splitlines()
        add(nodes, f"new on {node}", node)
        after = nodes.psql("SELECT * FROM notes", node).splitlines()
        self.assertEqual(len(set(after) - set(notes)), 1)
        self.assertEqual(len(after), len(notes) + 1)
        self.refused(nodes, "23505", "INSERT INTO sites (name) VALUES ('first')", node)
        self.refused(nodes, "23503", "DELETE FROM sites", node)
        self.refused(nodes, "23514", "UPDATE sites SET name = '' WHERE name = 'first'", node)
        self.assertEqual(nodes.psql(DOUBTED, node), "")

    @contextlib.contextmanager
    def open_transaction(self, nodes, statements):
        """Commits at the end of the block."""
        with subprocess.Popen(["psql", "-XAtq", "-vON_ERROR_STOP=1", nodes.dsn()], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as session:
            print(f"BEGIN; {statements}; SELECT 'open';", file=session.stdin, flush=True)
            self.assertEqual(session.stdout.readline(), "open\n")
            yield
            session.communicate("COMMIT;", WAIT_SECONDS)
        self.assertEqual(session.returncode, 0)

    def mark(self, nodes, name):
        lsn = nodes.psql(f"SELECT pg_create_restore_point('{name}')")
        stored = f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver"
        nodes.wait("the archive", lambda: nodes.psql(stored) == "t")

    def test_a_backup_and_its_archive_restore_every_point_also_inside_a_rewrite(self):
        archive = f"{self.folder}/archive"
        nodes = self.start(1, f"--archive-dir={archive}")
        nodes.psql("ALTER SYSTEM SET archive_mode = on; CREATE DATABASE wide;"
                   "CREATE TABLE wide.t AS SELECT 1 AS id, 'a' AS s")
        nodes.run("--timeout=60s", "backup", f"{self.folder}/first")
        add(nodes, "archived")
        before = nodes.psql(CONTENT)
        with self.open_transaction(nodes, "ALTER TABLE notes ADD UNIQUE (note);"
                                          "ALTER TABLE wide.t ALTER id TYPE text"):
            self.mark(nodes, "inside")
            nodes.run("--timeout=60s", "backup", f"{self.folder}/inside")
        self.mark(nodes, "after")
        log = nodes.run("wal", "dump", nodes.data(0), "--rows", "--format=csv").stdout
        self.assertIn(",define,wide.t,", log)

        first = ("restore", f"{self.folder}/first", f"--archive={archive}")
        for arguments in ((*first, "--target-name=inside"), ("restore", f"{self.folder}/inside")):
            restored = self.build(*arguments)
            self.check_goes_on(restored, before)
            self.assertEqual(restored.psql("INSERT INTO wide.t VALUES (2); SELECT sum(id) FROM "
                                           "wide.t; DROP TABLE wide.t"), "3")
            restored.run("db", "drop", "wide", "--yes")  # refused if it has a hidden table
        restored = self.build(*first)
        self.check_goes_on(restored, before)
        self.assertEqual(restored.psql("SELECT id || s FROM wide.t"), "1a")
        self.refused(restored, "23505", "INSERT INTO notes SELECT * FROM notes")

    def test_a_wiped_node_and_one_with_corrupt_parts_come_back_whole(self):
        nodes = self.start(3)
        wiped, corrupt = nodes.followers()
        for name in "abc":
            add(nodes, name, wiped)
            nodes.run("checkpoint")
        content = nodes.psql(CONTENT)
        nodes.psql("CHECKPOINT", corrupt)
        nodes.stop(corrupt, signal.SIGTERM)
        parts = list(pathlib.Path(nodes.data(corrupt), "tsdb").glob("part-*"))
        self.assertTrue(parts)
        for part in parts:
            flip(part, part.stat().st_size // 2)
        flipped = {part: part.read_bytes() for part in parts}
        nodes.start(corrupt)
        # The scrubber may have verified the parts already, and would return only in a week.
        nodes.run("settings", "set", "ts.scrub.period", "10s")

        def is_corrupt(part):
            with contextlib.suppress(FileNotFoundError):  # a merge has replaced it
                return part.read_bytes() == flipped[part]
            return False
        # The node is healthy until it finds the corruption, and a query of such a block fails.
        nodes.wait("the repair of the parts", lambda: not any(map(is_corrupt, parts)))
        nodes.wait("a healthy cluster", nodes.healthy)
        nodes.stop(wiped, signal.SIGKILL)
        shutil.rmtree(nodes.data(wiped))
        nodes.start(wiped)
        nodes.wait("three voters", nodes.all_vote)
        for node in (wiped, corrupt):
            self.check_goes_on(nodes, content, node)
            content = nodes.psql(CONTENT)
        nodes.run("--timeout=60s", "hash")

    def lose_entries(self, nodes, first, last):
        """Corrupts the records of those entries in the local WAL of a stopped node."""
        [segment] = {path for path in pathlib.Path(nodes.data(0), "wal").iterdir()
                     if path.is_file() and first in path.read_bytes()}
        data = segment.read_bytes()
        for place in range(data.index(first), data.index(last) + 1, 8):
            flip(segment, place)

    def check_doubts(self, nodes):
        self.assertEqual(nodes.psql(DOUBTED).split(),
                         ["devices_pkey", "devices_site_fkey", "sites_name_check",
                          "sites_name_key", "sites_pkey"])
        self.assertEqual(nodes.psql("INSERT INTO sites (name) VALUES ('new') RETURNING id"), "4")
        self.refused(nodes, "23505", "INSERT INTO sites (name) VALUES ('first')")
        self.refused(nodes, "23503", "ALTER TABLE devices VALIDATE CONSTRAINT devices_site_fkey")
        nodes.psql("DELETE FROM devices WHERE site = 2")
        for name in nodes.psql(DOUBTED).split():
            nodes.psql(f"ALTER TABLE {name.partition('_')[0]} VALIDATE CONSTRAINT {name}")
        self.check_goes_on(nodes, nodes.psql(CONTENT))

    def test_after_a_gap_constraints_are_doubted_and_counters_pass_the_rows(self):
        nodes = self.start()
        nodes.psql("INSERT INTO sites (name) VALUES ('lost parent');"
                   "SELECT nextval('sites_id_seq'); INSERT INTO notes VALUES ('lost note');"
                   "INSERT INTO sites VALUES (3, 'kept'); INSERT INTO devices (site) VALUES (2)")
        nodes.stop(0, signal.SIGKILL)
        self.lose_entries(nodes, b"lost parent", b"lost note")
        salvaged = self.build("salvage", nodes.data(0), has_loss=True)
        self.assertIn("5 constraints are now NOT VALID", self.report)
        self.check_doubts(salvaged)

        nodes.flags.append("--recovery-mode=skip_any_corrupted_records")
        start_after_loss(nodes)
        self.check_doubts(nodes)
        self.assertTrue(nodes.log_lines(0, 0, "constraint-not-valid.*devices_site_fkey"))
        nodes.run("checkpoint")
        nodes.stop(0, signal.SIGKILL)
        nodes.start_all()
        self.assertEqual(nodes.psql(DOUBTED), "")

    def test_a_slot_is_lost_with_entries_that_its_consumer_may_have_read(self):
        nodes = self.start()
        nodes.psql("ALTER SYSTEM SET wal_level = logical")
        for mode in ("point_in_time_recovery", "skip_any_corrupted_records"):
            nodes.run("settings", "set", "ts.wal.recovery_mode", mode)
            nodes.run("slot", "create", mode)
            nodes.run("checkpoint")
            nodes.psql(f"INSERT INTO notes VALUES ('lost in {mode}')")
            nodes.stop(0, signal.SIGKILL)
            nodes.start_all()
            self.assertIn(mode, nodes.run("changes", mode).stdout)
            nodes.stop(0, signal.SIGKILL)
            self.lose_entries(nodes, f"lost in {mode}".encode(), f"lost in {mode}".encode())
            start_after_loss(nodes)
            add(nodes, mode)
            self.refused(nodes, "55000.*WAL was corrupt",
                         f"SELECT * FROM pg_logical_slot_peek_changes('{mode}', NULL, NULL)")

    def test_salvage_without_a_loss_doubts_nothing(self):
        nodes = self.start()
        content = nodes.psql(CONTENT)
        nodes.stop(0, signal.SIGKILL)
        self.check_goes_on(self.build("salvage", nodes.data(0)), content)


if __name__ == "__main__":
    unittest.main()
