# SPDX-License-Identifier: Apache-2.0
"""The upgrade from release 0.2.0 with real processes: upgrade_0_2.py PROGRAMS [unittest options]

scripts/build-commit builds that release from the git history. It writes users, a slot, row
tombstones, a backup and an archive. All of them are checked in a mixed cluster, after the upgrade,
after a rollback and after the finalization. A client writes all the time. The features of cluster
version 3 are refused until the finalization, and work after it. Its export is imported.
"""

import json
import pathlib
import signal
import subprocess
import tempfile
import unittest

from harness import WAIT_SECONDS, Failure, SqlCluster, take_programs
from harness.upgrade_cluster import SMALL_LOGS, Load, UpgradeCluster, released, rewrite_parts

NEW = take_programs()
OLD = released("0.2.0")
PASSWORD = "the admin's passphrase"
ROWS = "SELECT v FROM t ORDER BY v"
CHANGES = "SELECT data FROM pg_logical_slot_peek_changes('s', NULL, NULL)"
STEP_ROWS = 100
NEW_FEATURES = [
    "CREATE TABLE devices (id serial PRIMARY KEY, name text UNIQUE, since date)",
    "CREATE TABLE notes AS SELECT 1 AS n",
    "CREATE TABLE typed (ts timestamptz PRIMARY KEY, id uuid)",
    "CREATE SEQUENCE tickets",
    "CREATE VIEW hosts AS SELECT DISTINCT host FROM t",
    "CREATE INDEX ON t (v)",
    "COMMENT ON TABLE t IS 'rows'",
    "ALTER TABLE spare ADD CHECK (v >= 0)",
    "ALTER TABLE spare ALTER v SET DEFAULT 0",
    "ALTER TABLE spare RENAME TO renamed",
    "SELECT pg_advisory_lock(1)",
]
EXPORTED = r"""
CREATE TABLE keyed (v float8, host text, ts timestamptz, raw bytea, PRIMARY KEY (ts, host));
INSERT INTO keyed VALUES (0.1, E'a,"b"\n', '2020-01-01 00:00:00.000001Z', '\x00ff'),
    ('-Infinity', '', '1960-01-01Z', ''), (NULL, 'NULL', '2020-01-02Z', NULL);
CREATE TABLE tagged (ts timestamptz NOT NULL, ok bool, n smallint, note varchar(8))
    TAGS (id int NOT NULL, site text) PRIMARY TAGS (id);
INSERT INTO tagged VALUES ('2020-01-01Z', true, -1, '', 1, 'north'),
    ('2020-01-01Z', NULL, NULL, NULL, 2, NULL);
"""
EXPORTED_ROWS = "\\pset null -\nSELECT * FROM keyed ORDER BY ts; SELECT * FROM tagged ORDER BY id"


def numbers(text):
    return [int(line) for line in text.splitlines()]


class Upgrade(unittest.TestCase):
    def setUp(self):
        folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-upgrade-"))
        self.folder = pathlib.Path(folder)
        self.archive = self.folder / "archive"
        flags = [f"--archive-dir={self.archive}"]
        self.cluster = self.enterContext(UpgradeCluster(OLD, NEW, 3, flags, password=PASSWORD))
        self.rows = []
        self.deleted = []
        self.changes = []  # as the slot gave them last
        self.points = {}  # the rows at each restore point

    def restart(self, node, programs, number=signal.SIGTERM):
        self.cluster.restart(node, programs, number)
        self.load.await_writes()

    def set_up_state(self):
        c = self.cluster
        c.psql("ALTER SYSTEM SET wal_level = logical; ALTER SYSTEM SET autovacuum = off;"
               "ALTER SYSTEM SET archive_mode = on;"
               "ALTER SYSTEM SET checkpoint_completion_target = 0;"
               "CREATE TABLE t (ts timestamptz, host int, v int, PRIMARY KEY (ts, host));"
               f"{Load.TABLE};"
               "CREATE TABLE spare (ts timestamptz PRIMARY KEY, v int);"
               "CREATE USER reader PASSWORD 'a-long-passphrase'; GRANT SELECT ON t TO reader;"
               "SELECT pg_create_logical_replication_slot('s', 'json')")
        token = c.psql("CREATE TOKEN k FOR reader").split("|")[-1]
        (self.folder / "token").write_text(token)
        self.load = Load(c)
        self.addCleanup(self.load.end)

    def back_up(self, programs, name):
        self.cluster.run_with(programs, "backup", self.folder / name)

    def change(self, name):
        """Adds rows, hides some of them in their part, and archives up to a restore point."""
        c = self.cluster
        first = len(self.points) * STEP_ROWS
        added = range(first, first + STEP_ROWS)
        c.psql("CREATE TABLE gone (ts timestamptz PRIMARY KEY); BEGIN;"
               "INSERT INTO t SELECT to_timestamp(g), g % 3, g "
               f"FROM generate_series({added[0]}, {added[-1]}) g;"
               "DROP TABLE gone; COMMIT; CHECKPOINT;"
               f"DELETE FROM t WHERE v >= {first} AND v % 10 = 7")
        self.rows += [v for v in added if v % 10 != 7]
        self.deleted += [v for v in added if v % 10 == 7]
        self.points[name] = list(self.rows)
        c.archive_point(name)

    def as_reader(self, cluster, node, statement):
        dsn = f"postgresql://reader:a-long-passphrase@127.0.0.1:{cluster.sql_ports[node]}/defaultdb"
        return subprocess.run(["psql", "-XAtq", dsn, "-c", statement], capture_output=True,
                              text=True, timeout=120)

    def check_users(self, cluster, node, rows):
        self.assertEqual(numbers(self.as_reader(cluster, node, ROWS).stdout), rows)
        self.assertIn("permission denied", self.as_reader(cluster, node, "DELETE FROM t").stderr)
        scan = subprocess.run(
            [f"{NEW}/tidemark", f"--endpoints={cluster.clients[node]}", "--format=csv",
             f"--token-file={self.folder}/token", "scan", "defaultdb.t"],
            capture_output=True, text=True, timeout=120)
        self.assertEqual(len(scan.stdout.splitlines()), 1 + len(rows), scan.stderr)

    def check_slot(self, node):
        changes = [json.loads(line) for line in self.cluster.psql(CHANGES, node).splitlines()]
        self.assertEqual(changes[:len(self.changes)], self.changes)
        self.assertEqual(sorted(c["new"]["v"] for c in changes
                                if c["kind"] == "insert" and c["table"] == "t"),
                         sorted(self.rows + self.deleted))
        self.assertEqual(sorted(c["old"]["v"] for c in changes if c["kind"] == "delete"),
                         self.deleted)
        self.changes = changes

    def dead_rows(self, node):
        dead = "SELECT n_dead_tup FROM pg_stat_user_tables WHERE relname = 't'"
        return int(self.cluster.psql(dead, node))

    def check(self, version):
        for node in range(self.cluster.count):
            self.check_users(self.cluster, node, self.rows)
            self.check_slot(node)
            acknowledged = set(self.load.acknowledged)
            self.assertLessEqual(acknowledged,
                                 set(numbers(self.cluster.psql("SELECT n FROM load", node))))
            # Compaction may have removed the rows of earlier steps.
            self.assertIn(self.dead_rows(node), range(STEP_ROWS // 10, len(self.deleted) + 1))
        self.cluster.run("--timeout=60s", "hash")
        self.assertEqual(self.cluster.version(), version)
        self.assertEqual(self.cluster.psql("SELECT failed_count, gap_count FROM pg_stat_archiver"),
                         "0|0")

    def restore(self, programs, backup, target, *flags):
        return subprocess.run(
            [f"{programs}/tidemarkd", "restore", self.folder / backup, target, "--name=n1",
             *SMALL_LOGS, f"--archive={self.archive}", *flags],
            capture_output=True, text=True, timeout=120)

    def check_restore(self, programs, backup, point=None, runs=None):
        """'programs' restore, and 'runs' serves the result."""
        node = SqlCluster(runs or programs, password=PASSWORD)
        flags = [f"--target-name={point}"] if point else []
        done = self.restore(programs, backup, node.data(0), *flags)
        with node:
            self.assertEqual(done.returncode, 0, done.stderr)
            rows = self.points[point] if point else self.rows
            self.check_users(node, 0, rows)
            if (runs or programs) == NEW:
                rewrite_parts(node)
                self.check_users(node, 0, rows)

    def check_finalize_is_refused(self, leader):
        self.cluster.lead(leader)
        command = self.cluster.command("upgrade", "finalize", "--yes")
        command[2] = self.cluster.clients[leader]
        done = subprocess.run(command, capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 1)
        self.assertIn("version to 7: n", done.stderr)
        self.assertIn("n3 runs tidemarkd 0.2.0", done.stderr)

    def check_features_are_refused(self, node):
        for statement in NEW_FEATURES:
            with self.assertRaisesRegex(Failure, "(?s)cluster version 3.*finalize", msg=statement):
                self.cluster.psql(statement, node)

    def check_features_work(self):
        c = self.cluster
        c.psql(";".join(NEW_FEATURES), c.followers()[0])
        self.assertEqual(c.psql("INSERT INTO devices (name) VALUES ('a') RETURNING id"), "1")
        old_client = [f"{OLD}/tidemark", *c.command("--format=csv")[1:]]
        listed, scanned = (subprocess.run([*old_client, *arguments], capture_output=True, text=True,
                                          timeout=WAIT_SECONDS)
                           for arguments in (["table", "list"], ["scan", "defaultdb.devices"]))
        self.assertEqual([line.split(",")[1] for line in listed.stdout.splitlines()[1:]],
                         ["load", "renamed", "t", "typed"])
        self.assertIn("is an ordinary table: read it through SQL", scanned.stderr)

    def test_a_cluster_is_upgraded_rolled_back_and_finalized(self):
        c = self.cluster
        self.set_up_state()
        self.change("first")
        self.back_up(OLD, "old")
        self.change("old")
        self.check(2)

        self.restart(0, NEW)
        self.check_finalize_is_refused(leader=1)
        self.check_finalize_is_refused(leader=0)
        self.check_features_are_refused(0)
        self.change("mixed")  # old nodes apply what a new leader logs
        self.check(2)

        self.restart(1, NEW)
        self.restart(2, NEW, signal.SIGKILL)
        self.check_features_are_refused(c.followers()[0])
        self.check(2)
        self.back_up(NEW, "new")
        self.change("upgraded")
        self.check_restore(NEW, "old", runs=OLD)
        self.check_restore(OLD, "new")

        for node, number in enumerate((signal.SIGKILL, signal.SIGTERM, signal.SIGTERM)):
            self.restart(node, OLD, number)
        self.check(2)
        self.change("rolled back")
        self.check_restore(OLD, "old")

        for node in range(c.count):
            self.restart(node, NEW)
        c.finalize()
        self.check(7)
        self.check_features_work()
        self.change("finalized")
        c.stop(2, signal.SIGKILL)
        refusal = subprocess.run(
            [f"{OLD}/tidemarkd", "--name=n3", f"--data-dir={c.data(2)}", "--listen-http=off",
             "--listen-sql=off", f"--listen-client={c.clients[2]}", f"--listen-peer={c.peers[2]}"],
            capture_output=True, text=True, timeout=120)
        self.assertIn("format 7, this program knows 2", refusal.stderr)
        c.start(2)
        c.wait("a healthy cluster", c.healthy)
        self.check(7)

        self.load.end()
        names = " ".join(sorted(path.name for path in self.archive.glob("0*")))
        self.assertRegex(names, r"^([0-9A-F]{24} )+([0-9A-F]{24}-[0-9a-f]{16} ?)+$")
        c.run("archive", "list", str(self.archive))
        c.run("backup", "verify", str(self.folder / "old"))
        self.check_restore(NEW, "old")
        self.check_restore(NEW, "old", point="old")
        self.check_restore(OLD, "old", point="rolled back")
        self.assertIn("run a newer tidemarkd", self.restore(OLD, "old", self.folder / "x").stderr)
        c.psql("VACUUM t; SELECT count(*) FROM pg_logical_slot_get_changes('s', NULL, NULL)")
        self.assertEqual((self.dead_rows(0), numbers(c.psql(ROWS)), c.psql(CHANGES)),
                         (0, self.rows, ""))
        rewrite_parts(c)
        self.check_users(c, 2, self.rows)

    def test_an_export_is_imported_before_and_after_the_finalization(self):
        c = self.cluster
        c.psql(EXPORTED)
        rows = c.psql(EXPORTED_ROWS)
        self.assertIn("-Infinity", rows)
        c.run_with(OLD, "export", "defaultdb", self.folder / "export")
        for node in range(c.count):
            c.restart(node, NEW)
        c.run_with(NEW, "import", self.folder / "export", "--database=early")
        c.finalize()
        c.run_with(NEW, "import", self.folder / "export", "--database=late")
        definitions = "SHOW CREATE TABLE keyed; SHOW CREATE TABLE tagged"
        for database in ("early", "late"):
            self.assertEqual(c.psql(EXPORTED_ROWS, database=database), rows)
            self.assertEqual(c.psql(definitions, database=database), c.psql(definitions))


if __name__ == "__main__":
    unittest.main()
