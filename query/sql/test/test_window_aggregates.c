/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/sql_fixture.h"

TEST(window_aggregates, a_huge_value_leaves_no_trace_after_its_frames)
{
    EXPECT_SQL("SELECT count(*), min(s), max(s), max(d) FROM (SELECT g, sum(x) OVER w s, stddev(x) "
               "OVER w d FROM (SELECT g, CASE g WHEN 130 THEN 1e150 WHEN 140 THEN 'Infinity' WHEN "
               "150 THEN 1e30 ELSE 0.125::float8 END x FROM generate_series(1, 600) g) v "
               "WINDOW w AS (ORDER BY g ROWS 99 PRECEDING)) q WHERE g >= 250",
               "351|12.5|12.5|0");
}

TEST(window_aggregates, a_frame_of_several_blocks_has_each_row_once)
{
    EXPECT_SQL("SELECT count(*) FROM (SELECT g, greatest(g - 2048, 1) a, least(g + 1500, 7000) b, "
               "sum(g) OVER (ORDER BY g RANGE BETWEEN 2048 PRECEDING AND 1500 FOLLOWING EXCLUDE "
               "CURRENT ROW) s FROM generate_series(1, 7000) g) q "
               "WHERE s = (a + b) * (b - a + 1) / 2 - g",
               "7000");
}

TEST(window_aggregates, states_are_merged_in_the_order_of_their_rows)
{
    EXPECT_SQL("SELECT count(*) FROM (SELECT g, first(g::text, 0) OVER (ORDER BY g ROWS 40 "
               "PRECEDING) f FROM generate_series(1, 200) g) q WHERE f::int = greatest(g - 40, 1)",
               "200");
}

TEST(window_aggregates, summaries_slide_over_nulls)
{
    EXPECT_SQL("SELECT count(*) FROM (SELECT max(x) OVER w m, count(x) OVER w n, stats_agg(x) OVER "
               "w s, candlestick_agg(to_timestamp(g), x, 1) OVER w c FROM (SELECT g, nullif(g * g "
               "% 101 * (g % 3), 0)::float8 x FROM generate_series(1, 200) g) v WINDOW w AS "
               "(ORDER BY g ROWS 40 PRECEDING)) q WHERE high(c) = m AND num_vals(s) = n",
               "200");
}
