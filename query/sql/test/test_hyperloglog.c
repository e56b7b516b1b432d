/* SPDX-License-Identifier: Apache-2.0 */
/* The bounds that docs/reference/sql-summaries.md states for distinct counts. */
#include <math.h>

#include "base/random.h"
#include "sql/test/sql_fixture.h"
#include "sql/test/state_fixture.h"

/* Of consecutive integers from a random start. */
static double relative_error(struct random *r, int64_t buckets, size_t count)
{
    struct state_fixture f;
    state_fixture_open(&f);
    struct sql_state_call call = state_call_of(sql_function_named("hyperloglog"), SQL_INT8);
    struct sql_state_call accessor = state_call_of(sql_function_named("distinct_count"), SQL_NONE);
    struct state_row *rows = sql_new(&f.arena, count, sizeof *rows);
    int64_t start = (int64_t)(random_u64(r) >> 2);
    for (size_t i = 0; i < count; i++) {
        rows[i].args[0].value.integer = buckets;
        rows[i].args[1].value.integer = start + (int64_t)i;
    }
    struct state_row sketch = {{state_run(&f, &call, rows, count)}};
    struct sql_datum estimate = state_run(&f, &accessor, &sketch, 1);
    EXPECT(!estimate.null);
    state_fixture_close(&f);
    return ((double)estimate.value.integer / (double)count) - 1;
}

TEST(hyperloglog, estimates_have_the_stated_standard_error_at_every_count)
{
    struct random r = random_seeded(1);
    int trials = test_is_full() ? 1000 : 40;
    for (int64_t buckets = 16; buckets <= (test_is_full() ? 4096 : 1024); buckets *= 4) {
        double stated = 1.04 / sqrt((double)buckets);
        int outliers = 0;
        int total = 0;
        for (int64_t count = buckets / 4; count <= 16 * buckets; count = count * 5 / 2) {
            test_context("%d values in %d buckets", (int)count, (int)buckets);
            double squares = 0;
            for (int i = 0; i < trials; i++, total++) {
                double error = relative_error(&r, buckets, (size_t)count);
                squares += error * error;
                outliers += fabs(error) > 3 * stated ? 1 : 0;
            }
            EXPECT(sqrt(squares / trials) < 1.3 * stated);
        }
        EXPECT(outliers <= total / 50);
    }
}

TEST(hyperloglog, the_default_is_almost_exact_for_few_values)
{
    struct random r = random_seeded(2);
    for (size_t count = 1; count <= 4096; count *= 2) {
        EXPECT(fabs(relative_error(&r, 32768, count)) <= 0.001);
    }
    EXPECT(fabs(relative_error(&r, 32768, 100000)) < 3 * 0.0058);
    EXPECT_SQL("SELECT round(stderror(approx_count_distinct(1))::numeric, 4), "
               "stderror(hyperloglog(33, 1))",
               "0.0057|0.13");
}

TEST(hyperloglog, neither_order_nor_merging_changes_a_byte)
{
    EXPECT_SQL(
        "WITH v AS (SELECT size, n FROM unnest('{3,32,33,200,2000}'::int[]) size, "
        "generate_series(1, size) n) "
        "SELECT count(*), bool_and(whole = merged) FROM "
        "(SELECT size, hyperloglog(256, n ORDER BY n DESC) whole FROM v GROUP BY 1) a JOIN "
        "(SELECT size, rollup(h) merged FROM (SELECT size, hyperloglog(256, n) h FROM "
        "(TABLE v UNION ALL TABLE v) u GROUP BY size, floor(ln(n))) p GROUP BY 1) b USING (size)",
        "5|t");
}

TEST(hyperloglog, equal_values_count_once)
{
    EXPECT_SQL("SELECT distinct_count(approx_count_distinct(x)), "
               "distinct_count(approx_count_distinct(to_jsonb(x))), "
               "distinct_count(approx_count_distinct(ROW(x, 1))) "
               "FROM unnest('{1,1.00,10,0.1,0,0.0}'::numeric[]) x",
               "4|4|4");
    EXPECT_SQL("SELECT distinct_count(approx_count_distinct(x)) "
               "FROM unnest('{0,-0,NaN,-NaN,NULL}'::float8[]) x",
               "2");
    EXPECT_SQL("SELECT distinct_count(approx_count_distinct(x)) "
               "FROM unnest('{1 day,24 hours}'::interval[]) x",
               "1");
    EXPECT_SQL("SELECT distinct_count(approx_count_distinct(s)) FROM m", "3");
}

TEST(hyperloglog, wrong_sizes_are_refused)
{
    EXPECT_SQL("SELECT hyperloglog(15, 1)", "ERROR 22023");
    EXPECT_SQL("SELECT hyperloglog(262145, 1)", "ERROR 22023");
    EXPECT_SQL("SELECT rollup(h) FROM (SELECT hyperloglog(16, 1) h UNION ALL "
               "SELECT hyperloglog(32, 1)) q",
               "ERROR 22023");
}
