# SPDX-License-Identifier: Apache-2.0
"""RESTORE after restarts and upgrades: restore_rule.py PROGRAMS [unittest options]

Each restore() follows a dry run, which must predict its result and its warnings.
query/sql/test/scripts/restore.sql has the cases that need no process.
"""

import itertools
import shutil
import signal
import subprocess
import unittest

from harness import SqlCluster
from harness.upgrade_cluster import UpgradeCluster, released
from restore_statement import FLAGS, PROGRAMS, PURGE, Case

METERS = ("CREATE TABLE t (ts timestamptz, v int, w int) TAGS (k text NOT NULL, g text)"
          " PRIMARY TAGS (k)")
KEEP = "ALTER TABLE t KEEP ROWS FOR 100y, 1h FOREVER"
PAIRS = ["CREATE TABLE t (id int PRIMARY KEY, a text, b text)",
         "INSERT INTO t SELECT i, 'A', 'B' FROM generate_series(1, 20) i"]
SWAP = [f"ALTER TABLE t RENAME {old} TO {new}" for old, new in ("ax", "ba", "xb")]
REWRITE = "ALTER TABLE t ADD z int DEFAULT 1"


def fill(series):
    """A row in each hour of three days."""
    return ("INSERT INTO t (ts, k, v, w) SELECT to_timestamp(i * 3600),"
            f" '{series}', 1, 2 FROM generate_series(0, 71) i")


class RuleCase(Case):
    def saved(self):
        return f"TABLE t FROM BACKUP '{self.back_up()}'"

    def refuses(self, state, rest, text):
        before = self.sql("SHOW TABLES"), self.sql("SHOW CREATE TABLE t"), self.contents()
        for suffix in (" DRY RUN", ""):
            self.fails(state, f"RESTORE {rest}{suffix}", f"(?s){text}.* AS")
        self.assertEqual(
            (self.sql("SHOW TABLES"), self.sql("SHOW CREATE TABLE t"), self.contents()), before)

    def counts(self, table):
        self.warnings.clear()
        rows = self.sql(f"SELECT k, count(*) FROM {table} WHERE ts > '-infinity' GROUP BY k")
        self.assertEqual(self.warnings, [])
        return dict(rows)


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


class Version5(RuleCase):
    """It records no lineage, like release 0.5.0."""

    @classmethod
    def make_cluster(cls):
        return SqlCluster(PROGRAMS, 1, [*FLAGS, f"--backup-dirs={cls.backups}",
                                        "--test-cluster-version=5"])

    def changed(self, *statements):
        self.sql("DROP TABLE IF EXISTS t", *PAIRS)
        backup = self.saved()
        self.sql(*statements)
        return backup

    def test_a_conversion_is_refused(self):
        using = "ALTER TABLE t ALTER a TYPE text USING lower(a)"
        for loss, more in itertools.product(
                (["DELETE FROM t WHERE id > 5"], ["TRUNCATE t"], ["DROP TABLE t", PAIRS[0]]),
                ([], [REWRITE])):
            self.refuses("42804", self.changed(*loss, using, *more), "converted values")

    def test_other_rewrites_are_accepted(self):
        for changes in ([REWRITE, "CHECKPOINT", "TRUNCATE t"], ["DROP TABLE t", PAIRS[0], REWRITE],
                        ["DELETE FROM t WHERE id > 5", REWRITE, "ALTER TABLE t DROP z"],
                        ["DELETE FROM t WHERE id > 5", REWRITE, "UPDATE t SET a = 1 WHERE id = 1"]):
            self.restore(self.changed(*changes))
            self.assertEqual(self.value("SELECT count(*) FROM t"), 20)

    def test_a_row_id_shows_an_updated_key(self):
        self.refuses("55000", self.changed("UPDATE t SET id = 99 WHERE id = 1"), "rows twice")


class Release(RuleCase):
    """The node begins as release 0.5.0, which records no lineage."""

    @classmethod
    def make_cluster(cls):
        return UpgradeCluster(released("0.5.0"), PROGRAMS, 1, [f"--backup-dirs={cls.backups}"])

    def test_its_checkpoints_and_backups_are_restored_or_refused(self):
        self.sql(METERS, KEEP, fill("a"), PURGE.format(2), "ALTER TABLE t RENAME TO m", *PAIRS,
                 "CREATE TABLE u (LIKE t INCLUDING ALL)", "INSERT INTO u TABLE t",
                 "CREATE TABLE n AS SELECT 1 AS a")
        backup = self.saved()
        self.sql("DROP TABLE n", "CREATE TABLE n (a int)",
                 "ALTER TABLE n ALTER a TYPE int USING a * 1000")
        self.sql(*SWAP, REWRITE, REWRITE.replace(" t ", " u "))
        self.cluster.run("--timeout=60s", "backup", f"{self.backups}/later")
        self.mistake("DROP TABLE m")
        self.cluster.restart(0, PROGRAMS)
        self.connect(0)
        self.restore("TABLE m AS early")
        self.cluster.finalize()
        self.restore("TABLE m")
        self.assertEqual([self.counts(name) for name in ("early", "m")], [{"a": 72}] * 2)
        self.refuses("42804", backup, "may have been renamed")
        self.sql("TRUNCATE u", "DELETE FROM t WHERE id > 1", *SWAP, REWRITE.replace("z", "y"))
        self.assertEqual(self.restore(backup.replace("TABLE t", "TABLE u")), {"u": (False, 20, 0)})
        self.said("matched by name")
        self.fails("42804", f"RESTORE {backup.replace('TABLE t', 'TABLE n')}", "converted values")
        self.restore(f"TABLE t FROM BACKUP '{self.backups}/later'")
        self.assertEqual(self.sql("SELECT a, b, count(*) FROM t GROUP BY 1, 2"), [("A", "B", 20)])


if __name__ == "__main__":
    unittest.main()
