# SPDX-License-Identifier: Apache-2.0
"""The upgrade of a long history of release 0.4.0: upgrade_years.py PROGRAMS [unittest options]

The release stores metrics of pods that have ended, a materialized view of them, cold parts, many
tables and a dropped one. A client writes throughout. Every node must give the release's answers at
each stage, and must reach the costs of cluster version 5 without a reload.
"""

import os
import secrets
import signal
import sys
import time
import unittest

from harness import Failure, s3_server, take_programs, web
from harness.upgrade_cluster import Load, UpgradeCluster, released

NEW = take_programs()
OLD = released("0.4.0")
DAY = 86400
PERIOD = 30 * DAY  # after which all pods are replaced
PERIODS, COLD_PERIODS, PODS, METRICS = 12, 8, 100, 10
SERIES = PERIODS * PODS * METRICS  # more than the default of ts.series.retire_min_count
START = (int(time.time()) // DAY - 1) * DAY - (PERIODS - 1) * PERIOD
END = START + (PERIODS - 1) * PERIOD + 120
SCHEMA = f"""
ALTER SYSTEM SET ts.tier.cold_after = '{(PERIODS - COLD_PERIODS) * PERIOD // DAY}d';
ALTER SYSTEM SET checkpoint_completion_target = 0;
{Load.TABLE};
CREATE TABLE samples (time timestamptz(3) NOT NULL, value float8)
    TAGS (__name__ text NOT NULL, job text NULL, instance text NULL, labels text NULL)
    PRIMARY TAGS (__name__, job, instance, labels);
CREATE MATERIALIZED VIEW daily AS
    SELECT time_bucket('1 day', time) AS day, __name__, job, instance, labels, sum(value)
    FROM samples GROUP BY 1, 2, 3, 4, 5;
CREATE TABLE owners (name text PRIMARY KEY);
INSERT INTO owners SELECT 'owner ' || generate_series(1, 1000);
"""
DIGESTS = """
SELECT count(*), md5(string_agg(s, '' ORDER BY s))
    FROM (SELECT concat(time, __name__, labels, value) AS s FROM samples) rows;
SELECT count(*), md5(string_agg(s, '' ORDER BY s))
    FROM (SELECT concat(day, __name__, labels, sum) AS s FROM daily) buckets;
SELECT __name__, last(value, time) FROM samples
    WHERE labels::jsonb->>'pod' = '2-7' GROUP BY 1 ORDER BY 1;
SELECT count(*), min(s) FROM kept;
SELECT * FROM wide_7;
SELECT count(*), sum(value) FROM samples;
SHOW CARDINALITY FROM samples;
"""
PROMQL = [("query_range", {"query": "sum(m3)", "start": START + 120, "end": END, "step": PERIOD}),
          ("query", {"query": 'count({job="app"})', "time": END}),
          ("label/pod/values", {"start": START, "end": END})]


def setUpModule():
    server = unittest.enterModuleContext(s3_server.S3Server())
    s3_server.clear_environment(server.folder)
    os.environ.update(server.variables())
    server.start()
    server.request("PUT", "/live")


def insert_samples(first, end):
    return f"""
        INSERT INTO samples (time, value, __name__, job, instance, labels)
        SELECT to_timestamp({START} + period * {PERIOD} + minute * 60), period + pod + m + minute,
               'm' || m, 'app', 'host', '{{"pod":"' || period || '-' || pod || '"}}'
        FROM generate_series({first}, {end - 1}) period, generate_series(1, {PODS}) pod,
             generate_series(1, {METRICS}) m, generate_series(0, 1) minute;
        REFRESH MATERIALIZED VIEW daily;"""


class Upgrade(unittest.TestCase):
    def setUp(self):
        c = self.cluster = self.enterContext(
            UpgradeCluster(OLD, NEW, 3, ["--object-store=s3://live"]))
        moved = c.psql(f"{SCHEMA} {insert_samples(0, COLD_PERIODS)} SELECT tier_now()")
        self.assertGreater(int(moved), 0)
        c.psql(insert_samples(COLD_PERIODS, PERIODS))
        c.write_lines("defaultdb", "".join(
            f"wide_{table} {','.join(f'column_{table}_{i}={i}' for i in range(30))} {END}\n"
            for table in range(300)))
        self.dropped_size = self.share_parts()
        self.expected = self.answers(0)
        self.assertTrue(self.expected[0].startswith(f"{2 * SERIES}|"))
        self.assertEqual(len(self.expected[1]["result"][0]["values"]), PERIODS)
        self.load = Load(c)
        self.addCleanup(self.load.end)

    def share_parts(self):
        """Drops a table with a third of some parts. Returns the least size of its values."""
        c = self.cluster
        c.psql("CHECKPOINT")
        for table, count in (("kept", 2000), ("gone", 1000)):
            c.write_lines("defaultdb", "".join(
                f'{table},host=h{i % 500} s="{secrets.token_urlsafe(1000)}" {END + i}\n'
                for i in range(count)))
        c.psql("CHECKPOINT; DROP TABLE gone; CHECKPOINT")
        return 1000 * 1000

    def answers(self, node):
        c = self.cluster
        return [c.psql(DIGESTS, node), *(
            web.get(c.https[node], f"/prometheus/defaultdb/api/v1/{path}", query=query)
            .check().json()["data"] for path, query in PROMQL)]

    def check(self, version):
        c = self.cluster
        self.load.await_writes()
        for node in range(c.count):
            self.assertEqual(self.answers(node), self.expected)
            self.assertRaisesRegex(Failure, "23505", c.psql,
                                   "INSERT INTO owners VALUES ('owner 7')", node)
            self.assertEqual(c.psql("SELECT cold_parts > 0 FROM pg_stat_tier", node), "t")
        c.check_agreement()
        self.assertEqual(c.version(), version)

    def metric(self, name):
        return [web.metrics(address)[f"tidemark_{name}"] for address in self.cluster.https]

    def costs(self):
        """The highest of all nodes, after a checkpoint of a few rows."""
        self.load.await_writes()
        self.cluster.psql("CHECKPOINT")
        return {"checkpoint": max(self.metric("checkpoint_size_bytes")),
                "series": max(self.metric("series_memory_bytes")),
                "parts": max(node["storage"]["bytes"] for node in self.cluster.nodes().values())}

    def await_cost(self, name, limit):
        self.cluster.wait(f"at most {limit} bytes for {name}", lambda: self.costs()[name] <= limit)

    def change_ended_series(self):
        """Overwrites and deletes cold rows of ended pods, and then writes the old rows again."""
        c = self.cluster
        sums = c.psql(f"""
            INSERT INTO samples (time, value, __name__, job, instance, labels)
                VALUES (to_timestamp({START}), 100, 'm1', 'app', 'host', '{{"pod":"0-1"}}');
            DELETE FROM samples WHERE labels = '{{"pod":"0-2"}}';
            REFRESH MATERIALIZED VIEW daily;
            SELECT sum FROM daily WHERE __name__ = 'm1' AND labels::jsonb->>'pod' IN ('0-1', '0-2');
            {insert_samples(0, 1)}""", c.followers()[0])
        self.assertEqual(sums, "103")

    def test_the_answers_stay_and_the_costs_fall(self):
        c = self.cluster
        before, series = self.costs(), self.metric("series")
        c.variables = {0: {"TIDEMARK_TEST_PAGED_KEYS": "true"}}
        c.restart(0, NEW, signal.SIGKILL)
        for leader in (1, 0):
            c.lead(leader)
            c.psql("CHECKPOINT")
            self.check(4)
        self.assertGreater(web.metrics(c.https[0])["tidemark_index_disk_bytes"], 0)
        c.restart(0, OLD)
        self.check(4)
        for node in range(c.count):
            c.restart(node, NEW)
        c.finalize()
        c.psql("ALTER SYSTEM SET ts.series.retire_interval = '100ms'")

        self.await_cost("parts", before["parts"] - 0.9 * self.dropped_size)
        self.await_cost("checkpoint", before["checkpoint"] / 4)
        self.await_cost("series", before["series"] / 4)
        self.assertGreaterEqual(min(self.metric("series_ended")), SERIES - PODS * METRICS)
        self.assertEqual(self.metric("series"), series)
        self.check(7)

        self.change_ended_series()
        c.restart(c.await_leader(), NEW, signal.SIGKILL)
        self.check(7)
        self.load.end()
        for node in range(c.count):
            stored = {int(n) for n in c.psql("SELECT n FROM load", node).split()}
            self.assertLessEqual(set(self.load.acknowledged), stored)


if __name__ == "__main__":
    if s3_server.missing() is not None:
        print(f"skipped: {s3_server.missing()}")
        sys.exit(0)
    unittest.main()
