# SPDX-License-Identifier: Apache-2.0
"""The upgrade from release 0.4.0 with real processes: upgrade_0_4.py PROGRAMS [unittest options]

Old and new nodes lead in turn under load, and must keep the same state. The features of cluster
version 5 are refused until the finalization, and work after it. The release's backup, dump and
export must give the same buckets as its directories. One restore replays the archive of both
releases.
"""

import contextlib
import shutil
import signal
import tempfile
import unittest
from urllib.parse import quote

from harness import Failure, SqlCluster, take_programs
from harness.upgrade_cluster import SMALL_LOGS, Load, UpgradeCluster, execute, released

NEW = take_programs()
OLD = released("0.4.0")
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
SETTINGS = {"ts.scrub.period": "1d", "ts.manifest.page_size": "1KiB", "ts.checkpoint.keep": "1h",
            "ts.checkpoint.keep_size": "1GiB", "ts.series.retire_after": "2d",
            "ts.series.retire_interval": "10s", "ts.series.retire_min_count": "100"}
FEATURES = [
    *(f"SET CLUSTER SETTING {name} = '{value}'" for name, value in SETTINGS.items()),
    "ALTER DATABASE plant SET max_series = 1000000",
    "ALTER DATABASE plant SET separate_policies = on",
    "ALTER DATABASE plant SET max_statement_memory = '64MB'",
    "ALTER DATABASE factory KEEP ROWS FOR 90d, 1h FOR 5y",
    "SHOW CHECKPOINTS",
    "RESTORE TABLE sites AS earlier FROM BACKUP 'nodelocal://1/b'",
    "CREATE ALERT busy EVERY 30s AS SELECT max(visits) AS value FROM sites",
    "CREATE VIEW sample AS SELECT * FROM sites TABLESAMPLE BERNOULLI (50)",
    "CREATE VIEW places AS SELECT '(0,1)'::tid AS place",
    "CREATE VIEW swing AS SELECT delta(gauge_agg(ts, kwh)) FROM meter",
    "CREATE VIEW states AS SELECT * FROM into_values((SELECT state_agg(ts, 'on') FROM meter))",
    "CREATE VIEW usage AS SELECT interpolated_delta(counter_agg(ts, kwh), min(ts), '1 year', "
    "NULL, NULL) FROM meter",
    "CREATE VIEW exported AS SELECT * FROM pg_export_snapshot()",
    "CREATE VIEW losses AS SELECT * FROM tidemark_write_account",
    "CREATE TABLE places_by_default (place text DEFAULT '(0,1)'::tid::text)",
    "CREATE TABLE gauges AS SELECT gauge_agg(ts, kwh) FROM meter",
    "CREATE MATERIALIZED VIEW swings AS "
    "SELECT time_bucket('1 day', ts), gauge_agg(ts, kwh) FROM meter GROUP BY 1",
]
CONTINUOUS_QUERY = ("CREATE CONTINUOUS QUERY hourly ON plant BEGIN "
                    "SELECT mean(v) INTO means FROM air GROUP BY time(1h) END")


class Upgrade(unittest.TestCase):
    def setUp(self):
        self.archive = self.enterContext(tempfile.TemporaryDirectory(prefix="tidemark-archive-"))
        self.cluster = self.enterContext(
            UpgradeCluster(OLD, NEW, flags=[f"--archive-dir={self.archive}"]))
        self.cluster.psql(SCHEMA + Load.TABLE)
        self.buckets = self.cluster.psql(BUCKETS)
        self.change_count = 0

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
            self.assertEqual(c.psql(BUCKETS, node), self.buckets)
            self.assertEqual(c.psql("SELECT visits FROM sites", node), str(self.change_count))
        self.assertEqual(c.version(), version)

    def check_mixed(self):
        c = self.cluster
        for leader in (1, 0):
            c.lead(leader)
            for statement in FEATURES:
                with self.subTest(statement):
                    self.assertRaisesRegex(Failure, "cluster version 5", c.psql, statement)
            self.assertIn("cluster version 5", self.influxql(CONTINUOUS_QUERY, 0))
            if leader != 0:
                self.assertRaisesRegex(Failure, "cluster version 5", c.psql,
                                       "SELECT accept_clock()")
            self.change(0)
            self.change(1)
            self.check(4)
        c.psql("SELECT accept_clock()")
        expired = "SELECT total FROM tidemark_write_account WHERE reason = 'expired'"
        self.assertEqual(c.psql(expired), "2")
        self.assertRegex(c.messages(expired), "lacks the write account of.*n2")

    def check_copies(self, dump):
        c = self.cluster
        c.psql("CREATE DATABASE dumped")
        c.psql(dump, database="dumped")
        c.run_with(NEW, "import", f"{c.folder}/export", "--database", "imported")
        c.psql("RESTORE DATABASE defaultdb AS restored FROM BACKUP 'nodelocal://1/b'")
        self.assertEqual(c.psql("RESTORE TABLE sites AS old FROM BACKUP 'nodelocal://1/b'"),
                         "old|t|1|0")
        for database in ("dumped", "imported", "restored"):
            self.assertEqual(c.psql(BUCKETS, database=database), self.buckets)
        self.check_restore(1)
        for count in (2, self.change_count):
            self.check_restore(count, f"--archive={self.archive}", f"--target-name=change {count}")

    def check_restore(self, change_count, *flags):
        node = SqlCluster(NEW)
        execute(f"{NEW}/tidemarkd", "restore", f"{self.cluster.folder}/backup", node.data(0),
                "--name=n1", *SMALL_LOGS, *flags)
        with node:
            self.assertEqual(node.psql(BUCKETS), self.buckets)
            self.assertEqual(node.psql("SELECT visits FROM sites"), str(change_count))

    def test_a_cluster_is_upgraded_rolled_back_and_finalized(self):
        c = self.cluster
        self.change(0)
        c.run_with(OLD, "backup", f"{c.folder}/backup")
        c.run_with(OLD, "export", "defaultdb", f"{c.folder}/export")
        dump = execute("pg_dump", c.dsn()).stdout
        shutil.copytree(f"{c.folder}/backup", f"{c.data(0)}/extern/b")
        self.change(1)

        load = Load(c)
        self.addCleanup(load.end)
        c.restart(0, NEW, signal.SIGKILL)
        self.check_mixed()
        c.restart(0, OLD, signal.SIGKILL)
        self.check(4)
        for programs in (NEW, OLD, NEW):
            for node in range(c.count):
                c.restart(node, programs)
                load.await_writes()
            self.change(2)
            self.check(4)
        c.finalize()
        load.await_writes()
        load.end()

        c.lead(1)
        c.psql(";".join([*FEATURES, "SELECT accept_clock()"]))
        self.assertNotIn("error", self.influxql(CONTINUOUS_QUERY, 0))
        self.change(2)
        c.restart(2, NEW, signal.SIGKILL)
        self.check(5)
        c.check_agreement()
        stored = {int(n) for n in c.psql("SELECT n FROM load").split()}
        self.assertLessEqual(set(load.acknowledged), stored)
        self.check_copies(dump)


if __name__ == "__main__":
    unittest.main()
