# SPDX-License-Identifier: Apache-2.0
"""Metrics together with tiering, a materialized view, a read replica and a backup.

test_features.py PROGRAMS [unittest options]
"""

import os
import struct
import subprocess
import time
import unittest

from harness import WAIT_SECONDS, SqlCluster, messages, s3_server, take_programs
from harness.messages import Series, histogram
from prometheus import query

PROGRAMS = take_programs()
START_MS = 1_577_836_800_000
MINUTE_MS = 60_000
PODS, MINUTES = 20, 180
REPLICA = 3
IS_COLD = "SELECT cold_parts > 0 AND unverified_parts = 0 FROM pg_stat_tier"
VIEW = """CREATE MATERIALIZED VIEW samples_1h AS
    SELECT time_bucket('1 hour', time) AS hour, __name__, job, instance, labels,
           max(value), count(value) FROM samples GROUP BY 1, 2, 3, 4, 5"""


@unittest.skipIf(s3_server.missing(), f"skipped: {s3_server.missing()}")
class Features(unittest.TestCase):
    def setUp(self):
        server = self.enterContext(s3_server.S3Server())
        s3_server.clear_environment(server.folder)
        os.environ.update(server.variables())
        server.start()
        server.request("PUT", "/metrics")
        self.nodes = self.enterContext(SqlCluster(
            PROGRAMS, count=3, replicas=1, flags=["--object-store=s3://metrics/cold"]))
        self.floats = {}

    def write(self, minutes, factor):
        """Through the read replica."""
        series = [Series({"__name__": "wait"}, (), [
            histogram(START_MS + minute * MINUTE_MS, [minute, 1], 1.0) for minute in minutes])]
        for pod in range(PODS):
            labels = {"__name__": "work_total", "pod": f"p{pod:02}"}
            samples = [(START_MS + minute * MINUTE_MS, factor * minute * pod) for minute in minutes]
            series.append(Series(labels, samples))
            self.floats.setdefault(tuple(labels.items()), {}).update(
                (ms, struct.pack("<d", value)) for ms, value in samples)
        response = messages.write(self.nodes.https[REPLICA], "m", series, 2)
        self.assertEqual(response.status, 204, response.body)

    def expect_all(self, nodes, node):
        stored = messages.read(nodes.https[node], "/prometheus/m")
        self.assertEqual([h["count"] for h in stored.pop((("__name__", "wait"),)).values()],
                         list(range(1, MINUTES + 1)))
        self.assertEqual(stored, self.floats)
        self.assertEqual(query(f"{nodes.url(node)}/prometheus/m", "sum(irate(work_total[5m]))",
                               START_MS + 100 * MINUTE_MS), {"{}": sum(range(PODS))})
        self.assertEqual(nodes.psql("SELECT max(max), sum(count) FROM samples_1h WHERE hour < "
                                    "'2020-01-01 01:00Z'", node, "m"),
                         f"{6000 * 7 * (PODS - 1)}|{60 * PODS}")

    def test_a_pair_is_stored_when_its_last_rows_are_cold(self):
        nodes = self.nodes
        labels = {"__name__": "up", "cluster": "eu", "__replica__": "a"}
        nodes.run("settings", "set", "ts.tier.cold_after", "1s")

        def send():
            series = [Series(labels, [(time.time_ns() // 10**6, 1)])]
            response = messages.write(nodes.https[0], "m", series)
            self.assertEqual(response.status, 204, response.body)

        def is_all_cold():
            nodes.psql("CHECKPOINT; SELECT tier_now()")
            storage = nodes.nodes()["n1"]["storage"]
            return storage["cold_bytes"] == storage["bytes"] > 0

        send()
        nodes.wait("only cold rows", is_all_cold)
        send()
        self.assertEqual(nodes.psql("SELECT count(*) FROM samples", 0, "m"), "2")

    def test_metrics_work_with_the_other_features(self):
        nodes = self.nodes
        self.write(range(MINUTES // 2), 60)
        nodes.psql(VIEW, 0, "m")
        self.write(range(MINUTES // 2, MINUTES), 60)
        nodes.run("settings", "set", "ts.tier.cold_after", "30d")
        nodes.psql("CHECKPOINT; SELECT tier_now()", 0, "m")
        # Parts may have moved before that call, and it does not wait for a read replica.
        nodes.wait("cold parts without local files", lambda: nodes.psql(IS_COLD, REPLICA) == "t")
        self.write([7], 6000)  # replaces cold rows
        for node in (0, REPLICA):
            self.expect_all(nodes, node)
        self.assertEqual(nodes.psql("SELECT cache_misses > 0 FROM pg_stat_tier", REPLICA), "t")

        folder = os.path.join(nodes.folder, "backup")
        nodes.run(f"--timeout={WAIT_SECONDS}s", "backup", folder)
        restored = SqlCluster(PROGRAMS)
        done = subprocess.run([f"{PROGRAMS}/tidemarkd", "restore", folder, restored.data(0),
                               "--name=n1"], capture_output=True, timeout=WAIT_SECONDS)
        with restored:
            self.assertEqual(done.returncode, 0, done.stderr)
            self.expect_all(restored, 0)


if __name__ == "__main__":
    unittest.main(verbosity=2)
