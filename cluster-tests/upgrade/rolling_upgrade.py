# SPDX-License-Identifier: Apache-2.0
"""The steps of a rolling upgrade that no release changes."""

import contextlib
import shutil
import tempfile
import unittest
from urllib.parse import quote

from harness import SqlCluster
from harness.upgrade_cluster import SMALL_LOGS, Load, UpgradeCluster, execute, rewrite_parts

SCHEMA = """
CREATE TABLE sites (id serial PRIMARY KEY, name text UNIQUE, visits int);
CREATE TABLE meter (ts timestamptz NOT NULL, kwh int) WITH (tsdb.hypertable);
INSERT INTO meter SELECT t, extract(hour FROM t)
    FROM generate_series(timestamptz '2020-01-01Z', '2020-12-31 23:00Z', '1 hour') t;
CREATE MATERIALIZED VIEW daily AS
    SELECT time_bucket('1 day', ts) AS day, sum(kwh) AS kwh FROM meter GROUP BY 1;
CREATE MATERIALIZED VIEW spreads AS
    SELECT time_bucket('1 day', ts), stddev(kwh * 2) FROM meter GROUP BY 1;
CREATE DATABASE plant RETENTIONS 30d;
CREATE DATABASE factory;
ALTER SYSTEM SET archive_mode = on;
"""
BUCKETS = "SELECT * FROM daily ORDER BY 1; SELECT * FROM spreads ORDER BY 1"


class RollingUpgrade(unittest.TestCase):
    queries = BUCKETS  # whose answers never change
    cluster_class = UpgradeCluster
    load_class = Load

    def fill(self):
        self.cluster.psql(SCHEMA + Load.TABLE)

    def start(self, old, new, *flags, **options):
        """Starts three nodes of the release, and makes a backup, a dump and an export with it."""
        self.old, self.new = old, new
        self.archive = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-archive-"))
        c = self.cluster = self.enterContext(self.cluster_class(
            old, new, flags=[f"--archive-dir={self.archive}", *flags], **options))
        self.fill()
        self.answers = c.psql(self.queries)
        self.change_count = 0
        self.change(0)
        c.run_with(old, "backup", f"{c.folder}/backup")
        c.run_with(old, "export", "defaultdb", f"{c.folder}/export")
        self.dump = execute("pg_dump", c.dsn()).stdout
        shutil.copytree(f"{c.folder}/backup", f"{c.data(0)}/extern/b")
        self.change(1)
        self.load = self.load_class(c)
        self.addCleanup(self.load.end)

    def influxql(self, text, node):
        request = self.cluster.http_post(f"/query?q={quote(text)}", "", node)
        with contextlib.closing(request):
            response = request.getresponse()
            self.assertEqual(response.status, 200)
            return response.read().decode()

    def change(self, node):
        """Renames a policy, writes an expired row, and drops the rows of one more month."""
        c = self.cluster
        self.change_count += 1
        policy = (f"CREATE RETENTION POLICY p{self.change_count} ON plant DURATION 30d "
                  "REPLICATION 1 DEFAULT")
        self.influxql(policy, node)
        c.write_lines("plant", "air v=1 1000000000\nair v=2", node)
        c.psql(f"""
            INSERT INTO sites (name, visits) VALUES ('kept', 1)
                ON CONFLICT (name) DO UPDATE SET visits = sites.visits + 1;
            SELECT drop_chunks('meter', timestamptz '2020-{self.change_count + 1:02}-11Z');
            CHECKPOINT""", node)
        c.archive_point(f"change {self.change_count}")

    def check(self, version):
        c = self.cluster
        for node in range(c.count):
            self.assertEqual(c.psql(self.queries, node), self.answers)
            self.assertEqual(c.psql("SELECT visits FROM sites", node), str(self.change_count))
        self.assertEqual(c.version(), version)

    def restart(self, node, programs):
        self.cluster.restart(node, programs)

    def order(self):
        return range(self.cluster.count)

    def roll(self, programs, version):
        for node in self.order():
            self.restart(node, programs)
            self.load.await_writes()
        self.change(2)
        self.check(version)

    def check_load(self):
        self.load.end()
        self.cluster.check_agreement()
        stored = {int(n) for n in self.cluster.psql("SELECT n FROM load").split()}
        self.assertLessEqual(set(self.load.acknowledged), stored)

    def check_copies(self):
        c = self.cluster
        c.psql("CREATE DATABASE dumped")
        c.psql(self.dump, database="dumped")
        c.run_with(self.new, "import", f"{c.folder}/export", "--database", "imported")
        c.psql("RESTORE DATABASE defaultdb AS restored FROM BACKUP 'nodelocal://1/b'")
        self.assertEqual(c.psql("RESTORE TABLE sites AS old FROM BACKUP 'nodelocal://1/b'"),
                         "old|t|1|0")
        for database in ("dumped", "imported", "restored"):
            self.assertEqual(c.psql(self.queries, database=database), self.answers)
        self.check_restore(1)
        for count in (2, self.change_count):
            self.check_restore(count, f"--archive={self.archive}", f"--target-name=change {count}")

    def check_restore(self, change_count, *flags):
        node = SqlCluster(self.new)
        execute(f"{self.new}/tidemarkd", "restore", f"{self.cluster.folder}/backup", node.data(0),
                "--name=n1", *SMALL_LOGS, *flags)
        with node:
            self.assertEqual(node.psql(self.queries), self.answers)
            self.assertEqual(node.psql("SELECT visits FROM sites"), str(change_count))
            rewrite_parts(node)
            self.assertEqual(node.psql(self.queries), self.answers)
