# SPDX-License-Identifier: Apache-2.0
"""The upgrade from release 0.3.0 with real processes: upgrade_0_3.py PROGRAMS [unittest options]

scripts/build-commit builds that release from the git history. It writes tables with constraints and
stacked views with frozen buckets. Old and new nodes then change them in turn, and must keep the
same state. The features of cluster version 4 warn until the finalization, and work after it.
The release's backup, dump and export must give the same buckets as its directories.
"""

import signal
import subprocess
import tempfile
import unittest

from harness import WAIT_SECONDS, Failure, SqlCluster, take_programs
from harness.upgrade_cluster import SMALL_LOGS, UpgradeCluster, released, rewrite_parts

NEW = take_programs()
OLD = released("0.3.0")
SCHEMA = """
CREATE TABLE sites (id serial PRIMARY KEY, name text UNIQUE, visits int);
CREATE TABLE notes (site int CONSTRAINT notes_site REFERENCES sites ON DELETE CASCADE);
CREATE TABLE spare (ts timestamptz NOT NULL) WITH (tsdb.hypertable);
CREATE TABLE meter (ts timestamptz NOT NULL, kwh int) WITH (tsdb.hypertable);
INSERT INTO meter SELECT t, 1
    FROM generate_series(timestamptz '2020-01-01Z', '2020-12-31 23:00Z', '1 hour') t;
CREATE MATERIALIZED VIEW daily AS
    SELECT time_bucket('1 day', ts) AS day, sum(kwh) AS kwh FROM meter GROUP BY 1;
CREATE MATERIALIZED VIEW monthly AS
    SELECT time_bucket('1 month', day) AS month, sum(kwh) AS kwh FROM daily GROUP BY 1;
"""
MONTHS = "SELECT string_agg(kwh::text, ' ' ORDER BY month) FROM monthly"
HOURS = " ".join(str(24 * days) for days in (31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31))
KEEP_BUCKETS = "SELECT add_continuous_aggregate_policy('daily', interval '7 days', NULL, '1 hour')"
EXPIRE_LATER = ("SELECT add_retention_policy('spare', interval '1 day', "
                "initial_start => now() + interval '1 year')")
SPREADS = ("CREATE MATERIALIZED VIEW spreads AS SELECT time_bucket('1 day', ts), stddev(kwh * 2) "
           "FROM meter GROUP BY 1")
BUCKETS = "SELECT * FROM daily ORDER BY 1; SELECT * FROM monthly ORDER BY 1"
SHARE_NAME = "CREATE INDEX notes_site ON notes (site)"


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.folder = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-upgrade-"))
        self.cluster = self.enterContext(UpgradeCluster(OLD, NEW))
        self.change_count = 0

    def change(self, node):
        """Changes keys and a sequence, and drops the rows of one more month."""
        self.change_count += 1
        self.cluster.psql(f"""
            ALTER SEQUENCE sites_id_seq RESTART WITH {100 * self.change_count};
            INSERT INTO sites (name, visits) VALUES ('kept', 1), ('gone', 1)
                ON CONFLICT (name) DO UPDATE SET visits = sites.visits + 1;
            INSERT INTO notes SELECT id FROM sites;
            DELETE FROM sites WHERE name = 'gone';
            SELECT drop_chunks('meter', timestamptz '2020-{self.change_count + 1:02}-11Z');
            CHECKPOINT""", node)

    def check(self, version):
        c = self.cluster
        for node in range(c.count):
            self.assertEqual(c.psql(MONTHS, node), HOURS)
            self.assertEqual(c.psql("SELECT visits, (SELECT count(*) FROM notes) FROM sites", node),
                             f"{self.change_count}|{self.change_count}")
        c.run("--timeout=60s", "hash")
        self.assertEqual(c.version(), version)

    def check_features_wait(self, node):
        for statement in (KEEP_BUCKETS, EXPIRE_LATER):
            self.assertRegex(self.cluster.messages(statement, node), "WARNING.*cluster version 4")
        self.cluster.psql("SELECT remove_retention_policy('spare')", node)
        for statement in (SHARE_NAME, SPREADS):
            with self.assertRaisesRegex(Failure, "cluster version 4"):
                self.cluster.psql(statement, node)

    def check_features_work(self, cluster, month):
        cluster.psql(f"DELETE FROM meter WHERE ts < '2020-{month}-20Z';"
                     "INSERT INTO spare VALUES ('2020-01-01'); CHECKPOINT")
        self.assertEqual(cluster.psql(MONTHS), HOURS)
        self.assertEqual(cluster.psql("SELECT min(ts) FROM meter"), f"2020-{month}-20 00:00:00+00")
        self.assertIn("retention_start", cluster.psql("SHOW CREATE TABLE spare"))

    def check_copies(self, dump, buckets):
        c = self.cluster
        c.psql("CREATE DATABASE dumped")
        c.psql(dump, database="dumped")
        c.run("--timeout=60s", "import", f"{self.folder}/export", "--database", "imported")
        for database in ("dumped", "imported"):
            self.assertEqual(c.psql("SELECT min(ts) FROM meter", database=database),
                             "2020-02-11 00:00:00+00")
            self.assertEqual(c.psql(BUCKETS, database=database), buckets)

    def restore(self, name):
        node = SqlCluster(NEW)
        subprocess.run([f"{NEW}/tidemarkd", "restore", f"{self.folder}/{name}", node.data(0),
                        "--name=n1", *SMALL_LOGS], check=True, capture_output=True, timeout=120)
        return node

    def test_a_cluster_is_upgraded_rolled_back_and_finalized(self):
        c = self.cluster
        c.psql(SCHEMA)
        self.change(0)
        c.run_with(OLD, "backup", f"{self.folder}/old")
        buckets = c.psql(BUCKETS)
        dump = subprocess.run(["pg_dump", c.dsn()], check=True, capture_output=True, text=True,
                              timeout=WAIT_SECONDS).stdout
        c.run_with(OLD, "export", "defaultdb", f"{self.folder}/export")

        c.restart(0, NEW, signal.SIGKILL)
        for leader in (1, 0):
            c.lead(leader)
            self.check_features_wait(0)
            self.change(0)
            self.change(1)
            self.check(3)
        c.restart(0, OLD, signal.SIGKILL)
        self.check(3)

        for node in range(c.count):
            c.restart(node, NEW)
        c.finalize()
        for statement in (KEEP_BUCKETS, EXPIRE_LATER, SHARE_NAME, SPREADS):
            self.assertNotIn("WARNING", c.messages(statement))
        self.check_features_work(c, 10)
        c.restart(2, NEW, signal.SIGKILL)
        self.check(7)
        rewrite_parts(c)
        self.check(7)
        self.assertEqual(c.psql(BUCKETS), buckets)
        self.check_copies(dump, buckets)

        c.run("--timeout=60s", "backup", f"{self.folder}/new")
        with self.restore("old") as node:
            self.assertEqual(node.psql(BUCKETS), buckets)
            rewrite_parts(node)
            self.assertEqual(node.psql(BUCKETS), buckets)
        with self.restore("new") as node:
            self.check_features_work(node, 11)


if __name__ == "__main__":
    unittest.main()
