# SPDX-License-Identifier: Apache-2.0
"""The copies that users of release 0.1.0 have: upgrade_0_1.py PROGRAMS [unittest options]

That release has no commands for them. By its manual, a backup is a copy of tsdb/, an archive is a
copy of raft/, and an export is a scan as CSV. upgrade.c upgrades its data directories.
"""

import csv
import pathlib
import shutil
import signal
import unittest

from harness.upgrade_cluster import SMALL_LOGS, UpgradeCluster, execute, released, rewrite_parts
from harness import take_programs

NEW = take_programs()
OLD = released("0.1.0")
TABLE = ["table", "create", "d.t", "--column=v:double", "--column=note:string",
         "--tag=host:string:primary"]
SCAN = ["scan", "d.t", "--format=csv"]


class Copies(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        old = cls.enterClassContext(UpgradeCluster(OLD, OLD, 1, ["--wal-level=byrl"]))
        cls.folder = pathlib.Path(old.folder)
        old.run("db", "create", "d")
        old.run(*TABLE)
        cls.early_rows = cls.add(old, '2020-01-01T00:00:00Z,a,0.1,"x,""y"""')
        old.run_with(OLD, "checkpoint")
        shutil.copytree(f"{old.data(0)}/tsdb", cls.folder / "backup/tsdb")
        cls.all_rows = cls.add(old, '2020-01-02T00:00:00Z,a,,""\n2020-01-02T00:00:00Z,b,1e300,')
        old.run("table", "drop", "d.t", "--yes")
        old.stop(0, signal.SIGKILL)
        shutil.copytree(f"{old.data(0)}/raft", cls.folder / "archive/raft")

    @classmethod
    def add(cls, node, lines):
        (cls.folder / "rows.csv").write_text(f"ts,host,v,note\n{lines}\n")
        node.run("import", "--table=d.t", f"{cls.folder}/rows.csv")
        return node.run(*SCAN).stdout

    def check_rows(self, node, rows, count):
        self.assertCountEqual(node.run(*SCAN).stdout.splitlines(), rows.splitlines())
        self.assertEqual(node.psql("SELECT count(*) FROM t", database="d"), str(count))

    def check_salvage(self, source, rows, count, *flags):
        node = UpgradeCluster(NEW, NEW, 1)
        self.addCleanup(node.__exit__)
        execute(f"{NEW}/tidemarkd", "salvage", source, node.data(0), "--name=n1", *SMALL_LOGS,
                *flags)
        node.start_all()
        self.assertEqual(node.version(), 1)
        self.check_rows(node, rows, count)
        rewrite_parts(node, "d")
        node.restart(0, NEW)
        self.check_rows(node, rows, count)

    def test_a_backup_is_salvaged(self):
        self.check_salvage(self.folder / "backup", self.early_rows, 1)

    def test_an_archive_is_replayed_until_a_mistake(self):
        archive = self.folder / "archive"
        dump = execute(f"{NEW}/tidemark", "wal", "dump", archive / "raft", "--type=drop_table",
                       "--format=csv")
        (drop,) = csv.DictReader(dump.stdout.splitlines())
        (archive / "tsdb").symlink_to(self.folder / "backup/tsdb")
        self.check_salvage(archive, self.all_rows, 3, f"--until={int(drop['index']) - 1}")

    def test_the_parts_of_a_directory_are_rewritten(self):
        with UpgradeCluster(OLD, OLD, 1) as node:
            node.run("db", "create", "d")
            node.run(*TABLE)
            rows = self.add(node, f"2020-01-01T00:00:00Z,a,0.1,{'long text ' * 20}")
            node.run_with(OLD, "checkpoint")
            node.new, node.has_sql = NEW, True
            node.restart(0, NEW)
            parts = set(pathlib.Path(node.data(0)).rglob("part-*"))
            rewrite_parts(node, "d")
            self.assertEqual({part.exists() for part in parts}, {False})
            node.restart(0, NEW)
            self.check_rows(node, rows, 1)

    def test_an_export_is_imported(self):
        (self.folder / "export.csv").write_text(self.all_rows)
        with UpgradeCluster(NEW, NEW, 1) as node:
            node.run("db", "create", "d")
            node.run(*TABLE)
            node.run("import", "--table=d.t", f"{self.folder}/export.csv")
            self.check_rows(node, self.all_rows, 3)


if __name__ == "__main__":
    unittest.main()
