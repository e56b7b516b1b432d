# SPDX-License-Identifier: Apache-2.0
"""The upgrade from release 0.5.0 with real processes: upgrade_0_5.py PROGRAMS [unittest options]

Old and new nodes lead in turn under load, with one and with two new nodes, and must keep the same
state. Until the finalization, every node can go back, also after a crash. The release's backup,
dump and export must give the same buckets as its directories. One restore replays the archive of
both releases.
"""

import json
import signal
import unittest

from harness import take_programs
from harness.upgrade_cluster import released
from rolling_upgrade import RollingUpgrade

NEW = take_programs()
OLD = released("0.5.0")
VERSION = 5


class Upgrade(RollingUpgrade):
    def check_mixed(self, programs):
        """An old and a new node lead, serve the other's client, and are killed as the leader."""
        c = self.cluster
        for leader, other in ((0, 2), (2, 0)):
            c.lead(leader)
            self.change(other)
            c.run_with(programs[other], "status", "--check")
            c.restart(leader, programs[leader], signal.SIGKILL)
            self.load.await_writes()
            self.check(VERSION)

    def test_a_cluster_is_upgraded_rolled_back_and_finalized(self):
        self.start(OLD, NEW)
        c = self.cluster
        self.use_version_5()
        c.restart(0, NEW, signal.SIGKILL)
        self.check_mixed([NEW, OLD, OLD])
        c.restart(1, NEW)
        self.check_mixed([NEW, NEW, OLD])
        c.restart(0, OLD, signal.SIGKILL)
        self.check(VERSION)

        self.roll(NEW, VERSION)
        status = json.loads(c.run("upgrade", "status", "--format=json").stdout)
        self.assertTrue(status["can_finalize"])
        self.roll(OLD, VERSION)
        self.roll(NEW, VERSION)
        c.finalize()
        self.load.await_writes()
        self.change(2)
        c.restart(2, NEW, signal.SIGKILL)
        self.check(6)
        self.check_load()
        self.check_copies()


if __name__ == "__main__":
    unittest.main()
