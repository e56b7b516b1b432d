# SPDX-License-Identifier: Apache-2.0
"""The upgrade of a tiered cluster of release 0.3.0: upgrade_tiering.py PROGRAMS [unittest options]

A client writes all the time, and its rows become cold too. At each stage the cluster moves parts to
a real S3 server, and changes and thaws those of the stage before. Every node is then compared with
a model. The backups and the archive are in a bucket, and both releases restore them.
"""

import collections
import json
import os
import shutil
import signal
import subprocess
import sys
import unittest

from harness import ROOT, WAIT_SECONDS, s3_server, take_programs
from harness.upgrade_cluster import SMALL_LOGS, Load, UpgradeCluster, execute, released

sys.path.append(str(ROOT / "bench"))
from peers import go_peer  # noqa: E402

NEW = take_programs()
OLD = released("0.3.0")
DUCKDB = go_peer("duckdb")
STORE = "--object-store=s3://live"
ARCHIVE = "s3://vault/archive"
DAY = 86400
HOSTS = 4
# Nothing changes 'history' before the end, so its cold parts stay those of the release.
HISTORY = """
ALTER SYSTEM SET ts.tier.cold_after = '1d';
ALTER SYSTEM SET checkpoint_completion_target = 0;
CREATE TABLE history (ts timestamptz NOT NULL, host int, n int, note text)
    WITH (tsdb.hypertable, tsdb.segmentby = host);
INSERT INTO history SELECT to_timestamp(g / 8), g % 4, g, md5(g::text)
    FROM generate_series(1, 1000) g;
SELECT tier_now();
"""
INTACT_HISTORY = "SELECT count(*), sum(n) FROM history WHERE note = md5(n::text)"
# 'm' is narrow, so cluster version 4 stores it in another format.
SCHEMA = f"""
ALTER SYSTEM SET archive_mode = on;
{Load.TABLE};
CREATE TABLE stages (id serial PRIMARY KEY, name text UNIQUE);
CREATE TABLE m (ts timestamptz, host int, v int, PRIMARY KEY (ts, host));
CREATE MATERIALIZED VIEW daily AS
    SELECT time_bucket('1 day', ts) AS day, sum(v) AS v FROM m GROUP BY 1;
CREATE VIEW days AS SELECT extract(epoch FROM day)::int / {DAY} AS day, v FROM daily;
"""
State = collections.namedtuple("State", "stages rows acknowledged")


def setUpModule():
    server = unittest.enterModuleContext(s3_server.S3Server())
    s3_server.clear_environment(server.folder)
    os.environ.update(server.variables())
    server.start()
    for bucket in ("live", "vault"):
        server.request("PUT", f"/{bucket}")


def select(cluster, query, node=0):
    return [tuple(map(int, line.split("|"))) for line in cluster.psql(query, node).splitlines()]


class Upgrade(unittest.TestCase):
    def setUp(self):
        flags = [STORE, f"--archive-dir={ARCHIVE}", "--test-log-keep=6"]
        self.cluster = self.enterContext(UpgradeCluster(OLD, NEW, 3, flags))
        self.assertGreater(int(self.cluster.psql(HISTORY)), 0)
        self.cluster.psql(SCHEMA)
        self.rows = {}  # the values of 'm', by second and host
        self.points = {}  # the state at each restore point
        self.load = Load(self.cluster)
        self.addCleanup(self.load.end)

    def restart(self, node, programs, number=signal.SIGTERM):
        self.cluster.restart(node, programs, number)
        self.load.await_writes()

    def replace(self, node, programs):
        """The node loses its disk, and installs a snapshot of the other release."""
        c = self.cluster
        lost = c.nodes()[f"n{node + 1}"]["id"]
        c.stop(node, signal.SIGKILL)
        shutil.rmtree(c.data(node))
        since = c.log_size(node)
        c.start_with(node, programs)
        c.wait("the replacement", lambda: [
            n["kind"] == "voter" and n["id"] != lost for n in c.status().get("nodes", [])
        ] == [True] * c.count and c.healthy())
        self.assertTrue(c.log_lines(node, since, " installed "))

    def change_cold_rows(self, start, node):
        """Changes the day that begins at 'start'."""
        retired = "SELECT retired_keys + released_keys FROM pg_stat_tier"
        (before,), (after,) = select(self.cluster, f"""
            {retired};
            UPDATE m SET v = -1 WHERE ts = to_timestamp({start}) AND host = 0;
            INSERT INTO m VALUES (to_timestamp({start}), 1, -2);
            DELETE FROM m WHERE ts = to_timestamp({start + 1});
            VACUUM (COLD) m;
            {retired}""", node)
        self.assertGreater(after, before)
        self.rows |= {(start, 0): -1, (start, 1): -2}
        for host in range(HOSTS):
            del self.rows[start + 1, host]

    def stage(self, name, node=0, version=3):
        """Leaves a new day in cold parts, with a row tombstone on one of them."""
        c = self.cluster
        start = len(self.points) * DAY
        if self.points:
            self.change_cold_rows(start - DAY, node)
        moved = c.psql(f"""
            INSERT INTO stages (name) VALUES ('{name}');
            INSERT INTO m SELECT to_timestamp({start} + g / {HOSTS}), g % {HOSTS}, g
                FROM generate_series(0, 399) g;
            REFRESH MATERIALIZED VIEW daily;
            SELECT tier_now();
            DELETE FROM m WHERE v = 399;
            CHECKPOINT""", node)
        self.assertGreater(int(moved), 0)
        self.rows |= {(start + g // HOSTS, g % HOSTS): g for g in range(399)}
        self.points[name] = State([*self.points, name], dict(self.rows),
                                  set(self.load.acknowledged))
        c.archive_point(name)
        self.check(version)

    def check_node(self, cluster, node, state):
        rows = select(cluster, "SELECT extract(epoch FROM ts)::int, host, v FROM m", node)
        self.assertCountEqual(rows, [(*key, v) for key, v in state.rows.items()])
        days = collections.Counter()
        for (second, _), v in state.rows.items():
            days[second // DAY] += v
        self.assertCountEqual(select(cluster, "TABLE days", node), days.items())
        loaded = {n for n, in select(cluster, "SELECT n FROM load", node)}
        self.assertEqual(state.acknowledged - loaded, set())
        rest = cluster.psql(f"""
            SELECT name FROM stages ORDER BY id;
            {INTACT_HISTORY};
            SELECT cold_parts > 0, damaged_parts, foreign_claims FROM pg_stat_tier""", node)
        self.assertEqual(rest.splitlines(), [*state.stages, "1000|500500", "t|0|{}"])

    def check(self, version):
        c = self.cluster
        for node in range(c.count):
            self.check_node(c, node, State(self.points, self.rows, set(self.load.acknowledged)))
        c.check_agreement()
        self.assertEqual(c.version(), version)
        self.assertEqual(c.psql("SELECT failed_count, gap_count FROM pg_stat_archiver"), "0|0")

    def check_restore(self, programs, backup, point, version):
        node = UpgradeCluster(programs, NEW, 1, [STORE])
        self.addCleanup(node.__exit__)
        execute(f"{programs}/tidemarkd", "restore", f"s3://vault/{backup}", node.data(0),
                "--name=n1", *SMALL_LOGS, STORE, f"--archive={ARCHIVE}", f"--target-name={point}")
        node.start_all()
        self.check_node(node, 0, self.points[point])
        self.assertEqual(node.version(), version)
        node.end()

    def test_a_cluster_under_load_is_upgraded_rolled_back_and_finalized(self):
        c = self.cluster
        self.load.await_writes()
        self.stage("old")
        c.run_with(OLD, "backup", "s3://vault/old")

        self.restart(0, NEW, signal.SIGKILL)
        c.lead(1)
        self.stage("old leader", node=0)
        self.restart(1, NEW)
        c.lead(0)
        self.replace(2, OLD)
        self.stage("new leader", node=2)
        self.restart(2, NEW)
        self.stage("upgraded")
        c.run_with(NEW, "backup", "s3://vault/new")

        for node, number in enumerate((signal.SIGKILL, signal.SIGTERM, signal.SIGTERM)):
            self.restart(node, OLD, number)
        self.stage("rolled back")

        for node in range(c.count):
            self.restart(node, NEW)
        c.finalize()
        self.stage("finalized", version=7)
        self.restart(c.await_leader(), NEW, signal.SIGKILL)
        self.load.end()

        self.check_restore(OLD, "old", "upgraded", 3)
        self.check_restore(OLD, "new", "rolled back", 3)
        self.check_restore(NEW, "old", "finalized", 7)

        # A backup shares the objects of the release's backup, and then replaces it.
        made = json.loads(c.run_with(NEW, "--format=json", "backup", "s3://vault/old").stdout)
        self.assertLess(made["bytes_copied"], made["bytes"])
        c.run_with(NEW, "backup", "prune", "s3://vault/old", "--keep=1", f"--archive={ARCHIVE}")
        c.run_with(NEW, "backup", "verify", "s3://vault/old")
        self.check(7)

        c.psql("DELETE FROM history WHERE n = 500; VACUUM (COLD) history; SELECT tier_now()")
        for node in range(c.count):
            self.assertEqual(c.psql(INTACT_HISTORY, node), "999|500000")
        c.check_agreement()


@unittest.skipIf(DUCKDB is None, "DuckDB is not built; 'scripts/nightly parquet' builds it")
class Parquet(unittest.TestCase):
    def export(self, node, programs, name):
        """The names of the files, and their columns and rows as DuckDB reads them."""
        folder = f"{node.folder}/{name}"
        node.run_with(programs, "export", "defaultdb", folder, "--format=parquet")
        rows = (f"SELECT * REPLACE (replace(filename, '{folder}', '') AS filename) "
                f"FROM read_parquet('{folder}/**/*.parquet', filename = true) ORDER BY n")
        queries = "".join(json.dumps({"sql": query}) for query in (f"DESCRIBE {rows}", rows))
        done = subprocess.run([DUCKDB, ":memory:"], input=queries, capture_output=True, text=True,
                              check=True, timeout=WAIT_SECONDS)
        return [json.loads(line)["rows"] for line in done.stdout.splitlines()]

    def test_the_export_of_cold_rows_stays_the_same_with_both_clients(self):
        node = self.enterContext(UpgradeCluster(OLD, NEW, 1, [STORE]))
        self.assertGreater(int(node.psql(HISTORY)), 0)
        expected = self.export(node, OLD, "old")
        self.assertEqual(len(expected[1]), 1000)
        self.assertEqual(self.export(node, NEW, "new-client"), expected)
        node.restart(0, NEW)
        node.finalize()
        self.assertEqual(self.export(node, OLD, "old-client"), expected)
        self.assertEqual(self.export(node, NEW, "new"), expected)


if __name__ == "__main__":
    if s3_server.missing() is not None:
        print(f"skipped: {s3_server.missing()}")
        sys.exit(0)
    unittest.main()
