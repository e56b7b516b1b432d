# SPDX-License-Identifier: Apache-2.0
"""The upgrade from release 0.6.0 with real processes: upgrade_0_6.py PROGRAMS [unittest options]

Clusters beyond loopback take the steps of the changelog under load, go back, and are finalized. No
write of the upgrade may fail. The release's backup, dump, export and archive must give the same
rows.
"""

import signal
import threading
import unittest

from harness import WAIT_SECONDS, own_network, take_programs
from harness.upgrade_cluster import Load, UpgradeCluster, released, rewrite_parts
from rolling_upgrade import RollingUpgrade

OLD = released()  # its build may need the network
own_network.enter()
NEW = take_programs()
VERSION = 6


class OutsideCluster(UpgradeCluster):
    host = own_network.OUTSIDE

    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.insecure = False


class BalancedLoad(Load):
    """Avoids the node that is restarted, as behind a load balancer. It repeats no write."""

    def __init__(self, cluster):
        self.drained = None
        self.writing = threading.Lock()
        super().__init__(cluster)

    def write(self, number, node):
        with self.writing:
            super().write(number, node if node != self.drained else (node + 1) % 3)

    def drain(self, node):
        with self.writing:
            self.drained = node


class Upgrade(RollingUpgrade):
    cluster_class = OutsideCluster
    load_class = BalancedLoad

    def restart(self, node, programs):
        self.load.drain(node)
        self.cluster.restart(node, programs)
        self.load.drain(None)

    def order(self):
        """The leader is last, as the changelog says."""
        leader = self.cluster.leader()
        return sorted(super().order(), key=lambda node: node == leader)

    def go_back_and_mix(self):
        """Moves the leadership to nodes of 0.6.0. With users, such a node asks for a repetition
        until it has applied the earlier entries. No other failure is accepted."""
        self.assertEqual(self.load.failures, [])
        self.roll(OLD, VERSION)
        self.restart(0, NEW)
        for leader, other in ((0, 2), (2, 0)):
            self.cluster.lead(leader)
            self.change(other)
            self.load.await_writes()
        for failure in list(self.load.failures):
            self.assertIn("the new leader is still applying earlier log entries", str(failure))
            self.load.failures.remove(failure)

    def upgrade(self):
        c = self.cluster
        self.roll(NEW, VERSION)
        self.go_back_and_mix()
        self.roll(NEW, VERSION)
        c.finalize()
        self.load.await_writes()
        self.change(2)
        self.check(7)
        rewrite_parts(c)
        self.check(7)
        self.check_load()
        self.assertEqual(self.load.failures, [])

    def forget_then_take_the_step(self, reason):
        """Without the step the new program does not start, and the old one still does."""
        c = self.cluster
        self.load.drain(0)
        c.stop(0, signal.SIGTERM)
        c.start(0)
        self.assertEqual(c.processes[0].wait(WAIT_SECONDS), 2)
        self.assertTrue(c.log_lines(0, 0, f"cannot start: .*{reason}.*--insecure"))
        c.insecure = True  # TIDEMARK_INSECURE=true, for the old program too
        c.start_with(0, OLD)
        self.load.drain(None)

    def test_a_secured_cluster_needs_no_step(self):
        self.start(OLD, NEW, tls=True, password="a long one")
        self.upgrade()

    def test_an_open_cluster_gets_the_variable(self):
        self.start(OLD, NEW)
        self.forget_then_take_the_step("beyond loopback")
        self.upgrade()
        self.check_copies()

    def test_a_cluster_with_users_and_without_tls_gets_the_variable(self):
        self.start(OLD, NEW, password="a long one")
        self.forget_then_take_the_step("with users")
        self.roll(NEW, VERSION)
        self.cluster.finalize()
        self.check(7)
        self.check_load()
        self.assertEqual(self.load.failures, [])


class ClusterWithSpare(UpgradeCluster):
    def peer_flags(self, i):
        return [f"--peers={','.join(self.peers[:max(3, i + 1)])}"]

    def start_all(self):
        for node in range(3):
            self.start(node)
        self.await_leader()
        self.start(3)
        self.wait("a spare", lambda: self.nodes().get("n4", {}).get("kind") == "spare")
        self.programs = self.new


class Spare(unittest.TestCase):
    def test_a_spare_needs_no_migration(self):
        """It has received no entry, so its directory is still at cluster version 1."""
        with ClusterWithSpare(OLD, NEW, 4) as c:
            for node in reversed(range(4)):
                c.restart(node, NEW)
            c.wait("the finalization",
                   lambda: c.run("upgrade", "finalize", "--yes", check=False).returncode == 0)
            c.restart(3, NEW)
            c.run("--timeout=60s", "node", "promote", "n4")
            c.wait("the spare's data", lambda: c.nodes()["n4"].get("applied_index"))
            self.assertEqual(c.version(), 7)


if __name__ == "__main__":
    unittest.main()
