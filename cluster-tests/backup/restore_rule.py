# SPDX-License-Identifier: Apache-2.0
"""RESTORE after restarts and restores: restore_rule.py PROGRAMS [unittest options]

Each restore() follows a dry run, which must predict its result and its warnings.
query/sql/test/scripts/restore.sql has the cases that need no process.
"""

import shutil
import signal
import subprocess
import unittest

from harness import SqlCluster
from restore_statement import PROGRAMS, Case

PAIRS = ["CREATE TABLE t (id int PRIMARY KEY, a text, b text)",
         "INSERT INTO t SELECT i, 'A', 'B' FROM generate_series(1, 20) i"]
SWAP = [f"ALTER TABLE t RENAME {old} TO {new}" for old, new in ("ax", "ba", "xb")]
REWRITE = "ALTER TABLE t ADD z int DEFAULT 1"


class RuleCase(Case):
    def saved(self):
        return f"TABLE t FROM BACKUP '{self.back_up()}'"

    def refuses(self, state, rest, text):
        before = self.sql("SHOW TABLES"), self.sql("SHOW CREATE TABLE t"), self.contents()
        for suffix in (" DRY RUN", ""):
            self.fails(state, f"RESTORE {rest}{suffix}", f"(?s){text}.* AS")
        self.assertEqual(
            (self.sql("SHOW TABLES"), self.sql("SHOW CREATE TABLE t"), self.contents()), before)


class Restart(RuleCase):
    def test_columns_are_followed_through_renames_and_rewrites(self):
        self.sql(*PAIRS, "CREATE VIEW v AS SELECT DISTINCT a FROM t", "CREATE INDEX i ON t (a)")
        backup = self.saved()
        self.sql("DELETE FROM t WHERE id > 5", "DROP VIEW v", "DROP INDEX i", *SWAP, REWRITE)
        self.restart(0)
        self.connect(0)
        self.assertEqual(self.restore(backup)["t"], (False, 15, 5))
        self.said("cannot restore constraint.*CREATE INDEX i")
        self.assertEqual(self.sql("SELECT DISTINCT t.a, b, v.a FROM t, v"), [("B", "A", "A")])

    def test_a_small_update_of_a_key_is_known_without_kept_checkpoints(self):
        self.sql("SET CLUSTER SETTING ts.checkpoint.keep = 0", *PAIRS)
        self.addCleanup(self.cluster.psql, "RESET CLUSTER SETTING ts.checkpoint.keep")
        backup = self.saved()
        self.sql("UPDATE t SET id = 99, a = 'x' WHERE id = 1", REWRITE, "CHECKPOINT")
        self.restart(0)
        self.connect(0)
        self.refuses("55000", backup, "up to 1 rows twice")
        self.sql("DELETE FROM t WHERE id = 99")
        self.assertEqual(self.restore(backup), {"t": (False, 1, 19)})


class RestoredCluster(RuleCase):
    @classmethod
    def make_cluster(cls):
        return SqlCluster(PROGRAMS, 1, [f"--backup-dirs={cls.backups}"])

    def test_an_update_in_its_predecessor_is_reported(self):
        self.sql(*PAIRS)
        backup, later = self.saved(), f"{self.backups}/later"
        self.sql("UPDATE t SET id = 0 WHERE id = 1")
        self.cluster.run("--timeout=60s", "backup", later)
        self.cluster.stop(0, signal.SIGKILL)
        shutil.rmtree(self.cluster.data(0))
        subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", later, self.cluster.data(0)],
                       check=True, capture_output=True, timeout=60)
        self.cluster.start_all()
        self.connect(0)
        self.restore(backup)
        self.said("has a row twice if .* before this cluster was restored")
        self.sql("DELETE FROM t WHERE id < 5")
        self.assertEqual(self.restore(backup), {"t": (False, 4, 16)})
        self.assertEqual(self.warnings, [])


if __name__ == "__main__":
    unittest.main()
