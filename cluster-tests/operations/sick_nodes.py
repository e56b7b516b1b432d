# SPDX-License-Identifier: Apache-2.0
"""Disks that are slow or stalled: what clients and operators see. scripts/bench sick has the times.

sick_nodes.py PROGRAMS [unittest options]
"""

import concurrent.futures
import itertools
import os
import pathlib
import tempfile
import threading
import unittest

from harness import SqlCluster, take_programs, web
import psycopg

PROGRAMS = take_programs()
STALL = "hang 600000"


class SickCase(unittest.TestCase):
    def start(self, count, *flags):
        programs = self.enterContext(tempfile.TemporaryDirectory())
        os.symlink(f"{PROGRAMS}/tidemarkd-faulty", f"{programs}/tidemarkd")
        os.symlink(f"{PROGRAMS}/tidemark", f"{programs}/tidemark")
        flags = ["--wal-segment-size=4MiB", "--test-alert-speed=10", *flags]
        self.nodes = self.enterContext(SqlCluster(programs, count, flags))
        self.nodes.psql("CREATE TABLE m (ts timestamptz, v float8) TAGS (k text) PRIMARY TAGS (k);"
                        "CREATE TABLE shared (id int PRIMARY KEY, n int);"
                        "INSERT INTO shared VALUES (1, 0)")
        self.acknowledged = 0
        self.stopping = threading.Event()
        self.pool = self.enterContext(concurrent.futures.ThreadPoolExecutor())
        self.addCleanup(self.heal)
        self.addCleanup(self.stopping.set)

    def fault(self, node, text):
        pathlib.Path(f"{self.nodes.data(node)}.fault").write_text(text)

    def heal(self):
        for node in range(self.nodes.count):
            self.fault(node, "")

    def write_through(self, node):
        """Any error ends the writer, and check_rows() raises it."""
        def write():
            for second in itertools.islice(itertools.count(1), 100_000):
                self.nodes.write_lines("defaultdb", f"m,k=a v=1 {second}", node)
                self.acknowledged = second
                if self.stopping.wait(0.01):
                    return
        self.writer = self.pool.submit(write)
        self.await_writes()

    def await_writes(self, count=10):
        goal = self.acknowledged + count
        self.nodes.wait("writes", lambda: self.acknowledged >= goal or self.writer.done())
        self.assertFalse(self.writer.done() and self.writer.exception())

    def check_rows(self):
        self.heal()
        self.nodes.wait("a healthy cluster", self.nodes.healthy, 60)
        self.stopping.set()
        self.writer.result()
        for node in range(self.nodes.count):
            self.assertEqual(self.nodes.psql("SELECT count(*) FROM m", node),
                             str(self.acknowledged))

    def metric(self, node, name):
        return web.metrics(self.nodes.https[node])[name]

    def is_ready(self, node):
        return web.get(self.nodes.https[node], "/readyz").status == 200

    def await_log(self, node, pattern):
        return self.nodes.wait(pattern, lambda: self.nodes.log_lines(node, 0, pattern))


class AllDisks(SickCase):
    def test_a_shared_stall_ends_no_node_and_keeps_the_leader(self):
        self.start(3)
        self.nodes.run("settings", "set", "raft.election_timeout", "5s")
        self.write_through(self.nodes.followers()[0])
        term = self.metric(0, "tidemark_raft_term")
        for node in range(3):
            self.fault(node, STALL)
        for node in range(3):
            self.await_log(node, r"health-alert .*TidemarkSlowNode")
            self.assertEqual(self.metric(node, "tidemark_disk_stalled"), 1)
            self.assertEqual(self.metric(node, "tidemark_lagging"), 0)
        self.assertIn("is stalled", self.nodes.run("status", check=False).stdout)
        self.assertFalse(self.nodes.healthy())
        self.heal()
        self.await_writes()
        self.assertEqual(self.metric(0, "tidemark_raft_term"), term)
        self.check_rows()

    def test_a_stalled_standalone_node_serves_reads_and_then_its_writes(self):
        self.start(1)
        self.write_through(0)
        self.fault(0, STALL)
        self.await_log(0, "disk-stalled")
        self.assertEqual(self.nodes.psql("SELECT n FROM shared"), "0")
        self.assertTrue(self.is_ready(0))
        self.assertEqual(self.metric(0, 'tidemark_slow{cause="disk"}'), 1)
        self.heal()
        self.await_writes()
        self.await_log(0, "node-well")
        self.check_rows()

    def test_a_node_gives_up_after_the_disk_timeout(self):
        self.start(1, "--disk-timeout=8s")
        self.write_through(0)
        self.fault(0, STALL)
        self.assertEqual(self.nodes.processes[0].wait(60), 1)
        self.assertTrue(self.nodes.log_lines(0, 0, r"fail-stop .* 8\d\d\d ms.*--disk-timeout"))


class OneNode(SickCase):
    def replace_leader(self, fault):
        self.start(3)
        self.write_through(self.nodes.followers()[0])
        sick = self.nodes.await_leader()
        self.fault(sick, fault)
        self.await_log(sick, r"leader-(hands-over|steps-down) .*check")
        self.nodes.wait("another leader", lambda: self.nodes.leader() not in (None, sick))
        self.await_writes()
        self.assertFalse(self.nodes.healthy())
        self.assertGreaterEqual(self.metric(sick, "tidemark_sick_handovers_total"), 1)
        self.await_log(sick, rf"health-alert .*TidemarkSlowNode.*n{sick + 1}")
        return sick

    def test_a_leader_with_slow_syncs_hands_over_and_fails_no_write(self):
        sick = self.replace_leader("hang 300")
        self.await_log(sick, r"node-slow cause=\w+ reason=")
        self.check_rows()

    def test_a_stalled_leader_hands_over_and_fails_no_write(self):
        sick = self.replace_leader(STALL)
        self.nodes.wait("it to be unready", lambda: not self.is_ready(sick))
        self.assertIn("is stalled", self.nodes.nodes()[f"n{sick + 1}"]["message"])
        self.check_rows()

    def test_a_stalled_follower_sends_inserts_away_and_is_not_made_the_leader(self):
        self.start(3)
        well, sick = self.nodes.followers()
        self.write_through(well)
        self.fault(sick, STALL)
        self.nodes.wait("it to be unready", lambda: not self.is_ready(sick))
        self.await_writes()
        with psycopg.connect(self.nodes.dsn(sick), autocommit=True) as connection:
            with self.assertRaisesRegex(psycopg.errors.CannotConnectNow, "is stalled"):
                connection.execute("INSERT INTO shared VALUES (2, 0)")
        self.assertEqual(self.nodes.psql("SELECT count(*) FROM shared", well), "1")
        self.await_log(sick, "disk-stalled")
        self.nodes.wait("a refused transfer", lambda: "its disk is stalled" in self.nodes.run(
            "node", "transfer", f"n{sick + 1}", check=False).stderr)
        self.check_rows()

    def test_a_lagging_follower_gives_up_its_row_locks_and_still_inserts_and_reads(self):
        self.start(3)
        well, sick = self.nodes.followers()
        self.write_through(well)
        self.fault(sick, "hang 1000")
        self.nodes.wait("it to be unready", lambda: not self.is_ready(sick))
        with psycopg.connect(self.nodes.dsn(sick), autocommit=True) as connection:
            def update():
                try:
                    connection.execute("UPDATE shared SET n = n + 1")
                except psycopg.errors.SerializationFailure as error:
                    return str(error)
            self.assertIn("lagging node", self.nodes.wait("a refused update", update))
            self.nodes.psql("SET lock_timeout = '20s'; UPDATE shared SET n = -1", well)
            connection.execute("INSERT INTO shared VALUES (2, -2)")
            self.assertEqual(connection.execute("SELECT sum(n) FROM shared").fetchone(), (-3,))
        self.check_rows()


if __name__ == "__main__":
    unittest.main()
