# SPDX-License-Identifier: Apache-2.0
"""The data of every release opens: fixtures.py PROGRAMS NAME [unittest options]

NAME is a file in golden/, which make_fixture.py has written with that release. Every directory and
copy in it must give the answers that the release gave.
"""

import json
import pathlib
import shutil
import signal
import sys
import tarfile
import tempfile
import unittest
import zlib

from fixture_nodes import GOLDEN, STORE, TABLE, FixtureCluster, ask, bucket
from harness import WAIT_SECONDS, Failure, take_programs
from harness.upgrade_cluster import SMALL_LOGS, execute, rewrite_parts

PROGRAMS = take_programs()
NAME = sys.argv.pop(1)
SERVED = 6  # the lowest cluster version at which the programs serve
CONSENT = "--upgrade-data"


def contents(directory):
    """The file 'lock' has only the id of the last process."""
    return {path: path.is_file() and zlib.crc32(path.read_bytes())
            for path in pathlib.Path(directory).rglob("*") if path.name != "lock"}


class Fixture(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        with tarfile.open(GOLDEN / f"{NAME}.tar.xz") as archive:
            archive.extractall(self.folder)
        self.answers = json.loads((self.folder / "answers.json").read_text())
        self.version = self.answers["version"]
        objects = self.folder / "objects"
        self.enterContext(bucket()).objects["cold"] = {
            str(path.relative_to(objects)): (path.read_bytes(), 0)
            for path in objects.rglob("*") if path.is_file()}
        self.cold = [STORE] * (self.version >= 3)

    def nodes(self, count, *flags, name=None):
        """The nodes are not started yet. With a name, they have that part of the fixture."""
        c = FixtureCluster(PROGRAMS, self.version, count, [f"--backup-dirs={self.folder}", *flags])
        self.addCleanup(c.__exit__)
        if name is not None:
            shutil.copytree(self.folder / name, c.folder, dirs_exist_ok=True)
        return c

    def check(self, c, stage, nodes=None, database="defaultdb"):
        for node in nodes or range(c.count):
            for query, lines in self.answers[stage].items():
                with self.subTest(query, node=node):
                    self.assertEqual(ask(c, query, node, database), lines)

    def check_whole(self, c, stage):
        self.assertEqual(c.version(), max(self.version, SERVED))
        self.check(c, stage)
        c.check_agreement()

    def check_future(self, c, stage):
        """The data needs the flag no more, takes writes, and can be stored in today's formats."""
        c.flags = [flag for flag in c.flags if flag != CONSENT]
        c.restart(0, PROGRAMS, signal.SIGKILL)
        c.psql("CREATE TABLE later AS SELECT 1 AS n")
        rewrite_parts(c)
        c.psql("VACUUM FULL", database="d")
        c.restart(0, PROGRAMS)
        self.check(c, stage)
        c.check_agreement()

    def test_without_consent_no_byte_changes(self):
        for name, count in (("cluster", 3), ("standalone", 1)):
            c = self.nodes(count, name=name)
            last = count - 1
            if self.version >= SERVED:
                c.start_all()
                continue
            before = contents(c.data(last))
            c.start(last)
            self.assertNotEqual(c.processes[last].wait(WAIT_SECONDS), 0)
            self.assertTrue(c.log_lines(last, 0, f"version {self.version}.*{CONSENT}"))
            self.assertEqual(contents(c.data(last)), before)

    def test_three_killed_nodes_open(self):
        c = self.nodes(3, CONSENT, name="cluster")
        c.start_all()
        self.check_whole(c, "cluster")
        self.check_future(c, "cluster")

    def test_two_nodes_open_and_the_third_follows(self):
        for missing in range(3):
            c = self.nodes(3, CONSENT, name="cluster")
            present = [node for node in range(3) if node != missing]
            for node in present:
                c.start(node)
            c.wait("two healthy nodes",
                   lambda: sum(bool(node.get("healthy")) for node in c.nodes().values()) == 2)
            self.check(c, "cluster", present)
            c.start_with(missing, PROGRAMS)
            self.check_whole(c, "cluster")
            c.end()

    def test_the_nodes_may_be_killed_meanwhile(self):
        c = self.nodes(3, CONSENT, name="cluster")
        raised = [" cluster-version "] * (self.version < SERVED)
        for event in (" recovered | opened ", "leader", *raised):
            sizes = [c.log_size(n) if pathlib.Path(c.log(n)).exists() else 0 for n in range(3)]
            for node in range(3):
                c.start(node)
            c.wait(event, lambda: any(c.log_lines(n, sizes[n], event) for n in range(3)))
            for node in range(3):
                c.stop(node, signal.SIGKILL)
        c.start_all()
        self.check_whole(c, "cluster")

    def test_a_standalone_node_opens(self):
        c = self.nodes(1, CONSENT, name="standalone")
        c.start_all()
        self.check_whole(c, "standalone")
        if self.version >= 5:
            self.assertIn("crowded", c.psql("SHOW RULES"))
            self.assertEqual(c.psql("RESTORE TABLE lost"), "lost|t|10|0")
        if self.version >= 2:
            reader = c.http_sql("DELETE FROM t", login=("reader", "a-long-passphrase"))
            self.assertIn("permission denied", str(reader))
        self.check_future(c, "standalone")

    def restored(self, *arguments):
        c = self.nodes(1, *self.cold)
        command = "restore" if self.version >= 2 else "salvage"
        execute(f"{PROGRAMS}/tidemarkd", command, arguments[0], c.data(0), "--name=n1",
                *SMALL_LOGS, *self.cold, *arguments[1:])
        c.start_all()
        return c

    def test_the_backup_is_restored(self):
        c = self.restored(self.folder / "backup")
        self.check_whole(c, "backup")
        self.check_future(c, "backup")

    def test_the_archive_is_replayed(self):
        if self.version >= 2:
            c = self.restored(self.folder / "backup", f"--archive={self.folder}/cluster/archive",
                              "--target-name=archived")
        else:
            (self.folder / "archive/tsdb").symlink_to(self.folder / "backup/tsdb")
            c = self.restored(self.folder / "archive")
        self.check_whole(c, "archive")

    def test_sql_reads_the_backup(self):
        if self.version < 2:
            self.skipTest("the release has no backups")
        c = self.nodes(3, CONSENT, name="cluster")
        c.start_all()
        source = f"FROM BACKUP '{self.folder}/backup'"
        c.psql(f"RESTORE DATABASE defaultdb AS copy {source}")
        del self.answers["backup"]["scan"]
        self.check(c, "backup", [0], "copy")
        if self.version >= 3:
            self.assertRaisesRegex(Failure, "42804", c.psql, f"RESTORE TABLE scaled {source}")

    def test_the_exports_are_imported(self):
        c = self.nodes(1)
        c.start_all()
        c.run("db", "create", "d")
        c.run(*TABLE)
        c.run("import", "--table=d.t", f"{self.folder}/export.csv")
        if self.version >= 2:
            c.run("--timeout=60s", "import", f"{self.folder}/export", "--database=imported")
        self.check(c, "backup", database="imported")
        if self.version >= 3:
            c.psql("CREATE USER reader PASSWORD 'another passphrase'; CREATE DATABASE dumped")
            c.psql((self.folder / "dump.sql").read_text(), database="dumped")
            self.check(c, "backup", database="dumped")


if __name__ == "__main__":
    unittest.main()
