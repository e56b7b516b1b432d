# SPDX-License-Identifier: Apache-2.0
"""Rewrites, views and repairs of ended series: sql_ended_rewrite.py PROGRAMS [unittest options]"""

import pathlib
import signal
import unittest

from harness import SqlCluster, take_programs, web

PROGRAMS = take_programs()
SERIES = 2000
ENDED_GROUP, HEADER_SIZE, FOOTER_SIZE = 7, 64, 64  # see tsdb/store/part.h
TOTALS = "SELECT count(*), sum(v) FROM r UNION ALL SELECT count(*), sum(n) FROM days"


class Rewrite(unittest.TestCase):
    def setUp(self):
        c = self.cluster = self.enterContext(SqlCluster(PROGRAMS, 3, []))
        c.psql(f"""
            SET CLUSTER SETTING ts.series.retire_min_count = {SERIES};
            SET CLUSTER SETTING ts.series.retire_interval = '10ms';
            CREATE TABLE r (ts timestamptz NOT NULL, v int8) TAGS (k int NOT NULL) PRIMARY TAGS (k);
            CREATE MATERIALIZED VIEW days AS
                SELECT time_bucket('1 day', ts), k, sum(v) AS n FROM r GROUP BY 1, 2;
            INSERT INTO r SELECT timestamptz '2020-01-01Z' + i % 2 * interval '9 days', i, i
                FROM generate_series(1, {SERIES}) i;
            INSERT INTO r VALUES ('2021-01-01', 0, 0);
            REFRESH MATERIALIZED VIEW days;
            SELECT drop_chunks('r', timestamptz '2020-01-05Z');""")

        def have_ended():
            c.psql("CHECKPOINT")
            return web.metrics(c.https[0])["tidemark_series_active"] == 1

        c.wait("the retirement", have_ended)

    def test_a_new_view_leaves_room_for_new_series_across_a_change_of_leader(self):
        c = self.cluster
        c.psql(f"""
            SET CLUSTER SETTING ts.series.retire_interval = '1h';
            SET CLUSTER SETTING ts.series.max_count = {SERIES // 2};
            CREATE MATERIALIZED VIEW hours AS
                SELECT time_bucket('1 hour', ts), k, sum(v) AS n FROM r GROUP BY 1, 2
                WITH NO DATA;""")

        def have_woken(count):
            c.psql("CHECKPOINT")
            metrics = web.metrics(c.https[0])
            self.assertLess(metrics["tidemark_series_active"], SERIES // 4)
            return metrics["tidemark_series_woken_total"] >= count

        for step in range(1, 5):
            c.wait("the fill", lambda: have_woken(step * SERIES // 8))
            c.psql(f"INSERT INTO r VALUES ('2021-01-01', 1, {-step})")
            if step == 2:
                c.run("--timeout=60s", "node", "transfer", f"n{c.followers()[0] + 1}")
        c.psql("REFRESH MATERIALIZED VIEW hours")
        for node in range(c.count):
            self.assertEqual(c.psql("SELECT count(*), sum(n) FROM hours", node),
                             f"{SERIES // 2 + 5}|{(SERIES // 2) ** 2 + 4}")

    def test_a_peer_repairs_the_ended_files_of_a_table_and_of_its_view(self):
        c = self.cluster
        node = c.followers()[0]
        c.psql("SET CLUSTER SETTING ts.series.retire_interval = '1h'; CHECKPOINT")
        before = c.psql(TOTALS, node)

        def ended_files():
            parts = {p: p.read_bytes() for p in pathlib.Path(c.data(node), "tsdb").glob("part-*")}
            return {p: data for p, data in parts.items() if data[6:7] == bytes([ENDED_GROUP])}

        self.assertLess(web.metrics(c.https[node])["tidemark_series_memory_bytes"], 1000)
        c.stop(node, signal.SIGTERM)
        files = ended_files()
        self.assertEqual(len(files), 2)
        for path, data in files.items():
            zeros = bytes(len(data) - HEADER_SIZE - FOOTER_SIZE)
            path.write_bytes(data[:HEADER_SIZE] + zeros + data[-FOOTER_SIZE:])
            c.start(node)
            c.wait("a healthy cluster", c.healthy)
            self.assertEqual(c.psql(TOTALS, node), before)
            c.stop(node, signal.SIGTERM)
            self.assertEqual(ended_files(), files)
        c.start(node)

    def test_a_follower_rewrites_more_series_than_the_limit_allows(self):
        c = self.cluster
        before = c.psql(TOTALS)
        c.psql(f"""
            SET CLUSTER SETTING ts.series.retire_interval = '1h';
            SET CLUSTER SETTING ts.series.max_count = {SERIES // 3};
            ALTER TABLE r ADD u int NOT NULL DEFAULT 7;
            REFRESH MATERIALIZED VIEW days;""", c.followers()[0])
        for node in range(c.count):
            self.assertEqual(c.psql(TOTALS, node), before)


if __name__ == "__main__":
    unittest.main()
