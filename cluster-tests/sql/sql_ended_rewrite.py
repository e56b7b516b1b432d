# SPDX-License-Identifier: Apache-2.0
"""A rewrite of a table with ended series: sql_ended_rewrite.py PROGRAMS [unittest options]"""

import unittest

from harness import SqlCluster, take_programs, web

PROGRAMS = take_programs()
SERIES = 2000
TOTALS = "SELECT count(*), sum(v) FROM r UNION ALL SELECT count(*), sum(n) FROM days"


class Rewrite(unittest.TestCase):
    def test_a_follower_rewrites_more_series_than_the_limit_allows(self):
        c = self.enterContext(SqlCluster(PROGRAMS, 3, []))
        c.psql(f"""
            SET CLUSTER SETTING ts.series.retire_min_count = {SERIES};
            SET CLUSTER SETTING ts.series.retire_interval = '10ms';
            SET CLUSTER SETTING ts.series.retire_after = '1d';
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
