# SPDX-License-Identifier: Apache-2.0
"""The upgrade from release 0.5.0 with real processes: upgrade_0_5.py PROGRAMS [unittest options]

Old and new nodes lead in turn under load, with one and with two new nodes, and must keep the same
state. Until the finalization, every node can go back, also after a crash. The release's backup,
dump and export must give the same buckets as its directories. One restore replays the archive of
both releases.

The release also leaves history, ended series, long text, a firing alert and a kept checkpoint.
"""

import json
import signal
import unittest

from harness import take_programs, web
from harness.receiver import Receiver
from harness.upgrade_cluster import released, rewrite_parts
from rolling_upgrade import BUCKETS, RollingUpgrade

NEW = take_programs()
OLD = released("0.5.0")
VERSION = 5
PODS = 120
# Each pod writes for two days. The rows of the first ten pods remain only as history.
LOGS = f"""
CREATE TABLE {{0}} (ts timestamptz NOT NULL, size int, line text)
    TAGS (pod text NOT NULL) PRIMARY TAGS (pod);
ALTER TABLE {{0}} KEEP ROWS FOR 100y, 1d FOREVER;
INSERT INTO {{0}} SELECT timestamptz '2020-01-01Z' + (2 * pod + n) * interval '12 hours', pod * n,
    repeat('GET /orders/' || pod, 30) || md5(n::text), 'pod-' || pod
    FROM generate_series(1, {PODS}) pod, generate_series(0, 3) n;
SELECT drop_chunks('{{0}}', timestamptz '2020-01-13Z');
"""
DIGESTS = """
SELECT count(*), md5(string_agg(concat(ts, pod, size, line), '' ORDER BY ts, pod)) FROM {0};
SELECT time_bucket('1 day', ts), pod, count(*), sum(size) FROM {0} GROUP BY 1, 2 ORDER BY 1, 2;
"""


class Upgrade(RollingUpgrade):
    queries = DIGESTS.format("logs") + BUCKETS

    def fill(self):
        super().fill()
        c = self.cluster
        c.psql(f"""{LOGS.format("logs")} {LOGS.format("lost")}
            SET CLUSTER SETTING ts.series.retire_min_count = 100;
            SET CLUSTER SETTING ts.series.retire_interval = '100ms'""")

        def have_ended():
            c.psql("CHECKPOINT")
            return web.metrics(c.https[0])["tidemark_series_ended"] > PODS

        c.wait("ended series in both tables", have_ended)
        self.lost = c.psql(DIGESTS.format("lost"))
        self.assertRegex(self.lost, r"^438\|\w+\n2020-01-02 00:00:00\+00\|pod-1\|2\|1\n")
        c.psql("DROP TABLE lost")

    def check_undo(self, node, name):
        """Restores the dropped table from the checkpoint that the release has kept."""
        self.cluster.psql(f"RESTORE TABLE lost{'' if name == 'lost' else f' AS {name}'}", node)
        self.assertEqual(self.cluster.psql(DIGESTS.format(name), node), self.lost)

    def fire_alert(self):
        c = self.cluster
        c.psql("CREATE TABLE faults AS SELECT 1 AS value;"
               "CREATE ALERT faulty EVERY 1s NOTIFY chat AS SELECT value FROM faults")
        c.wait("the alert", lambda: "chat: sent" in c.psql("SHOW ALERTS"))

    def end_alert(self):
        """The receiver has seen one alert, from before the upgrade until now."""
        (firing,) = self.chat.alerts("faulty")
        self.cluster.psql("DELETE FROM faults")
        (end,) = self.cluster.wait("its end", lambda: self.chat.alerts("faulty", "resolved"))
        for key in ("labels", "fingerprint", "startsAt"):
            self.assertEqual(end[key], firing[key])

    def check(self, version):
        super().check(version)
        self.assertRegex(self.cluster.psql("SHOW ALERTS"), r"faulty\|.*firing")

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
        self.chat = self.enterContext(Receiver())
        self.start(OLD, NEW, f"--webhook=chat={self.chat.url}", "--test-alert-speed=100")
        c = self.cluster
        self.use_version_5()
        self.fire_alert()
        c.restart(0, NEW, signal.SIGKILL)
        self.check_mixed([NEW, OLD, OLD])
        c.restart(1, NEW)
        self.check_mixed([NEW, NEW, OLD])
        c.restart(0, OLD, signal.SIGKILL)
        self.check(VERSION)

        self.roll(NEW, VERSION)
        status = json.loads(c.run("upgrade", "status", "--format=json").stdout)
        self.assertTrue(status["can_finalize"])
        self.check_undo(0, "upgraded")
        self.roll(OLD, VERSION)
        self.check_undo(1, "rolled_back")
        self.roll(NEW, VERSION)
        c.finalize()
        self.load.await_writes()
        self.change(2)
        c.restart(2, NEW, signal.SIGKILL)
        self.check(7)
        rewrite_parts(c)
        self.check(7)
        self.check_undo(2, "lost")
        self.end_alert()
        self.check_load()
        self.check_copies()


if __name__ == "__main__":
    unittest.main()
