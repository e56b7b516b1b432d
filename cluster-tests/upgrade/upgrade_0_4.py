# SPDX-License-Identifier: Apache-2.0
"""The upgrade from release 0.4.0 with real processes: upgrade_0_4.py PROGRAMS [unittest options]

Old and new nodes lead in turn under load, and must keep the same state. The features of cluster
version 5 are refused until the finalization, and work after it. The release's backup, dump and
export must give the same buckets as its directories. One restore replays the archive of both
releases.
"""

import signal
import unittest

from harness import Failure, take_programs
from harness.upgrade_cluster import released, rewrite_parts
from rolling_upgrade import CONTINUOUS_QUERY, VERSION_5_FEATURES, RollingUpgrade

NEW = take_programs()
OLD = released("0.4.0")


class Upgrade(RollingUpgrade):
    def check_mixed(self):
        c = self.cluster
        for leader in (1, 0):
            c.lead(leader)
            for statement in VERSION_5_FEATURES:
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

    def test_a_cluster_is_upgraded_rolled_back_and_finalized(self):
        self.start(OLD, NEW)
        c = self.cluster
        c.restart(0, NEW, signal.SIGKILL)
        self.check_mixed()
        c.restart(0, OLD, signal.SIGKILL)
        self.check(4)
        for programs in (NEW, OLD, NEW):
            self.roll(programs, 4)
        c.finalize()
        self.load.await_writes()
        self.load.end()

        c.lead(1)
        self.use_version_5()
        self.change(2)
        c.restart(2, NEW, signal.SIGKILL)
        self.check(7)
        rewrite_parts(c)
        self.check(7)
        self.check_load()
        self.check_copies()


if __name__ == "__main__":
    unittest.main()
