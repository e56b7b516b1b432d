# SPDX-License-Identifier: Apache-2.0
"""Wrong clocks with real processes: clocks.py PROGRAMS [unittest options]

libfaketime moves the wall clock of a node, and leaves its monotonic clock alone.
"""

import json
import os
import signal
import subprocess
import time
import unittest

from harness import WAIT_SECONDS, Failure, clock_cluster, take_programs, web

PROGRAMS = take_programs()
YEARS = "+1825d"
SCHEMA = """
CREATE TABLE b (ts timestamptz PRIMARY KEY, v int);
INSERT INTO b VALUES (now() - interval '3 hours', 1);
ALTER TABLE b SET RETENTIONS = 30d;
CREATE MATERIALIZED VIEW m AS SELECT time_bucket('1 hour', ts), sum(v) AS v FROM b GROUP BY 1;
CHECKPOINT;
"""
SUMS = "SELECT (SELECT sum(v) FROM b), (SELECT sum(v) FROM m)"


class ClockCluster(clock_cluster.ClockCluster):
    def restart(self):
        for i in range(self.count):
            self.stop(i, signal.SIGTERM)
        self.start_all()

    def metric(self, name, node=0):
        return web.metrics(self.https[node])[f"tidemark_{name}_seconds"]

    def await_trust(self):
        self.wait("trusted clocks", lambda: "clock" not in self.run("status").stdout)

    def insert(self, value):
        """Inserts a row of the real time, and returns the tag and the warnings."""
        return self.run("sql", "-e",
                        f"INSERT INTO b VALUES (to_timestamp({time.time():.3f}), {value})").stderr


class Case(unittest.TestCase):
    def expect_report(self, c, node, metric, event):
        c.wait(event, lambda: c.metric(metric, node) > 1800 * 86400)
        c.wait("the log", lambda: c.log_lines(node, 0, event))
        self.assertIn("is 1825d ahead", c.run("status").stdout)

    def expect_current_metadata(self, c, node):
        point = {"timeUnixNano": time.time_ns(), "asInt": 1}
        metric = {"name": "g", "gauge": {"dataPoints": [point]}}
        body = json.dumps({"resourceMetrics": [{"scopeMetrics": [{"metrics": [metric]}]}]})
        web.post(c.https[node], "/prometheus/t/api/v1/otlp/v1/metrics", body, web.JSON).check()
        stored = c.psql("SELECT extract(epoch FROM time) FROM metadata", database="t")
        self.assertAlmostEqual(float(stored), time.time(), delta=2 * 86400)

    def expect_current_times(self, c):
        c.psql("ALTER SYSTEM SET wal_level = logical")
        c.psql("SELECT pg_create_logical_replication_slot('s', 'json')")
        self.assertEqual(c.insert(10), "tidemark: INSERT 0 1\n")
        commit = c.psql("SELECT max(extract(epoch FROM (data::json->>'commit_time')::timestamptz))"
                        " FROM pg_logical_slot_get_changes('s', NULL, NULL)")
        c.run("backup", f"{c.folder}/current")
        backup = c.wait("the backup's record", lambda: c.metric("backup_timestamp"))
        self.assertAlmostEqual(float(commit), time.time(), delta=3600)
        self.assertAlmostEqual(backup, time.time(), delta=3600)


class Guard(Case):
    def test_a_standalone_node_five_years_ahead_loses_nothing(self):
        c = self.enterContext(ClockCluster(PROGRAMS, 1))
        c.psql(SCHEMA)
        c.set_clocks(YEARS)
        self.expect_report(c, 0, "clock_held", "clock-held")
        c.restart()
        self.expect_report(c, 0, "clock_held", "clock-held")
        c.psql("REFRESH MATERIALIZED VIEW m; SELECT drop_chunks('b', interval '1 day')")
        self.expect_current_times(c)
        c.set_clocks("+0")
        c.await_trust()
        self.assertEqual(c.psql(SUMS), "11|11")

    def test_a_repair_warns_if_the_current_bucket_stays_frozen(self):
        c = self.enterContext(ClockCluster(PROGRAMS, 1))
        c.psql(SCHEMA.replace("1 hour", "1000 days").replace(" - interval '3 hours'", ""))
        c.set_clocks(YEARS)
        self.expect_report(c, 0, "clock_held", "clock-held")
        self.assertNotIn("frozen", c.run("sql", "-e", "SELECT accept_clock()").stderr)
        c.psql("SELECT drop_chunks('b', interval '1 day')")
        c.set_clocks("+0")
        self.expect_report(c, 0, "clock_behind_log", "clock-behind-log")
        self.assertIn("stays frozen", c.run("sql", "-e", "SELECT accept_clock()").stderr)

    def test_a_cluster_names_one_wrong_clock_and_a_follower_accepts_all(self):
        c = self.enterContext(ClockCluster(PROGRAMS, 3))
        c.psql(SCHEMA)
        leader = c.await_leader()
        c.set_clocks(YEARS, leader)
        self.expect_report(c, leader, "clock_skew", "clock-differs")
        self.expect_current_metadata(c, leader)
        self.expect_current_times(c)
        c.set_clocks(YEARS)
        for node in range(3):
            self.expect_report(c, node, "clock_held", "clock-held")
        with self.assertRaisesRegex(Failure, "read-only transaction"):
            c.psql("BEGIN READ ONLY; SELECT accept_clock()")
        self.assertEqual(c.psql(SUMS), "11|11")
        c.psql("SELECT accept_clock()", c.followers()[0])
        c.await_trust()
        c.wait("expiry", lambda: c.psql(SUMS) == "|11")


class Repair(Case):
    def test_a_node_that_has_accepted_a_wrong_clock_works_again(self):
        c = self.enterContext(ClockCluster(PROGRAMS, 1))
        c.psql("ALTER SYSTEM SET archive_mode = on;" + SCHEMA)
        c.run("backup", f"{c.folder}/before")
        c.set_clocks(YEARS)
        c.psql("SELECT accept_clock()")
        c.wait("expiry", lambda: c.psql(SUMS) == "|1")
        c.set_clocks("+0")
        c.run("backup", f"{c.folder}/ahead")
        self.assertIn("retention", c.insert(100))

        c.restart()
        self.expect_report(c, 0, "clock_behind_log", "clock-behind-log")
        c.psql("SELECT accept_clock()")
        self.assertAlmostEqual(c.metric("backup_timestamp"), time.time(), delta=3600)
        c.await_trust()
        c.restart()
        self.expect_current_times(c)
        self.assertEqual(c.psql(SUMS), "10|11")

        now, lsn = c.psql("SELECT now(), pg_switch_wal()").split("|")
        stored = f"SELECT last_archived_lsn >= '{lsn}' FROM pg_stat_archiver"
        c.wait("the archive", lambda: c.psql(stored) == "t")
        c.stop(0, signal.SIGTERM)
        os.rename(c.data(0), f"{c.folder}/repaired")

        def restore(directory, target):
            return subprocess.run(
                [f"{PROGRAMS}/tidemarkd", "restore", f"{c.folder}/before", directory, "--name=n1",
                 f"--archive={c.folder}/archive", target],
                capture_output=True, text=True, timeout=WAIT_SECONDS)

        self.assertIn("use --target-lsn", restore(f"{c.folder}/no", f"--target-time={now}").stderr)
        self.assertEqual(restore(c.data(0), f"--target-lsn={lsn}").returncode, 0)
        c.start_all()
        self.assertEqual(c.psql(SUMS), "10|11")


if __name__ == "__main__":
    unittest.main()
