/* SPDX-License-Identifier: Apache-2.0 */
/* The bounds that docs/reference/sql-summaries.md states for percentiles. */
#include "sql/functions/summaries/sql_sketch.h"

#include <math.h>
#include <stdlib.h>

#include "base/random.h"
#include "sql/test/sql_fixture.h"
#include "sql/test/state_fixture.h"

enum { COUNT = 3000, SHAPES = 6, SEED_COUNT = 36, SEED_COUNT_FULL = 3000 };

struct trial {
    struct state_fixture f;
    struct sql_call call;
    struct random random;
    int64_t limit;
    double error;
    double values[COUNT];
};

static double draw(struct random *r, uint64_t shape)
{
    double u = ldexp((double)random_between(r, 1, UINT64_C(1) << 53), -53);
    const double values[SHAPES] = {
        100 + u, -log(u), 1 / (u * u), round(u * 40) - 20, pow(10, 6 * u), tan(3 * (u - 0.5))};
    return values[shape];
}

static void trial_open(struct trial *t, uint64_t seed)
{
    static const int64_t limits[] = {200, 200, 20, 1000};
    static const double errors[] = {0.001, 0.001, 0.05, 1e-9};
    test_context("seed %d", (int)seed);
    state_fixture_open(&t->f);
    t->call = (struct sql_call){.context = &t->f.context,
                                .function = sql_function_named("uddsketch"),
                                .arena = &t->f.arena};
    t->random = random_seeded(seed);
    t->limit = limits[seed / SHAPES % 4];
    t->error = errors[seed / SHAPES % 4];
    for (size_t i = 0; i < COUNT; i++) {
        t->values[i] = draw(&t->random, seed % SHAPES);
    }
}

static struct bytes body_of(struct trial *t, const struct sql_sketch *s)
{
    struct buf out = {0};
    sql_sketch_encode(&t->call, s, &out);
    struct bytes body = *sql_text(&t->f.arena, buf_bytes(&out)).text;
    buf_deinit(&out);
    return body;
}

static struct bytes sketch_of(struct trial *t, size_t first, size_t end)
{
    struct sql_sketch s = {0};
    EXPECT(sql_sketch_configure(&t->call, &s, t->limit, t->error));
    for (size_t i = first; i < end; i++) {
        sql_sketch_add(&t->call, &s, t->values[i]);
    }
    return body_of(t, &s);
}

static int compare_values(const void *a, const void *b)
{
    return sql_compare_reals(*(const double *)a, *(const double *)b);
}

static double share_below(const struct trial *t, double value)
{
    size_t count = 0;
    while (count < COUNT && t->values[count] < value) {
        count++;
    }
    return (double)count / (double)COUNT;
}

TEST(sql_sketch, percentiles_and_ranks_are_within_the_error_of_the_sketch)
{
    for (uint64_t seed = 0; seed < (test_is_full() ? SEED_COUNT_FULL : SEED_COUNT); seed++) {
        struct trial t;
        trial_open(&t, seed);
        struct sql_sketch_reader r = sql_sketch_read(cursor_of(sketch_of(&t, 0, COUNT)));
        double error = sql_sketch_error(&r.head) + 1e-12;
        double gamma = (1 + error) / (1 - error);
        qsort(t.values, COUNT, sizeof *t.values, compare_values);
        for (int i = 0; i <= 128; i++) {
            double want = t.values[i < 128 ? i * COUNT / 128 : COUNT - 1];
            EXPECT(fabs(sql_sketch_percentile(&r, i / 128.0) - want) <= error * fabs(want));
            double rank = sql_sketch_rank(&r, want);
            EXPECT(rank >= share_below(&t, fmin(want / gamma, want * gamma)));
            EXPECT(rank <= share_below(&t, nextafter(fmax(want / gamma, want * gamma), INFINITY)));
        }
        EXPECT(!r.in.bad);
        state_fixture_close(&t.f);
    }
}

TEST(sql_sketch, neither_order_nor_merging_changes_a_byte)
{
    for (uint64_t seed = 0; seed < (test_is_full() ? SEED_COUNT_FULL : SEED_COUNT); seed++) {
        struct trial t;
        trial_open(&t, seed);
        struct bytes want = sketch_of(&t, 0, COUNT);
        if (seed % 5 < 2) {
            qsort(t.values, COUNT, sizeof *t.values, compare_values);
        }
        struct sql_sketch merged = {0};
        for (size_t end = COUNT, size = 0; end > 0; end -= size) {
            size = 1 +
                   random_below(&t.random, random_chance(&t.random, 1, 4) ? end : (end + 99) / 100);
            struct cursor in = cursor_of(sketch_of(&t, end - size, end));
            sql_sketch_merge(&t.call, &merged, &in);
            EXPECT(cursor_done(&in));
        }
        EXPECT(bytes_equal(body_of(&t, &merged), want));
        state_fixture_close(&t.f);
    }
}

/* The values fill their range, which is the worst case. */
TEST(sql_sketch, the_error_and_the_size_of_the_default_follow_the_range_of_the_values)
{
    EXPECT_SQL(
        "SELECT ratio, round(100 * error(s)::numeric, 1), length(s::bytea) < 600 FROM ("
        "SELECT ratio, percentile_agg(7 * power(ratio::float8, n / 3000.0)) s "
        "FROM generate_series(0, 3000) n, unnest('{1.4,2,20,500,300000,1e10}'::numeric[]) ratio "
        "GROUP BY 1) q ORDER BY 1",
        "1.4|0.1|t\n2|0.2|t\n20|0.8|t\n500|1.6|t\n300000|3.2|t\n10000000000|6.4|t");
}

TEST(sql_sketch, extreme_values_keep_their_order)
{
    EXPECT_SQL("SELECT approx_percentile_array('{0,0.3,0.7,1,NULL}', s), mean(s), num_vals(s), "
               "approx_percentile_rank(0, s) FROM (SELECT percentile_agg(x) s "
               "FROM unnest('{NaN,0,Infinity,-Infinity}'::float8[]) x) q",
               "{-Infinity,0,Infinity,NaN,NULL}|NaN|4|0.375");
    EXPECT_SQL("SELECT approx_percentile(1, s) > 1.79e308, approx_percentile(0, s) > 0, total(s) "
               "FROM (SELECT percentile_agg(x) s "
               "FROM unnest('{1.7976931348623157e308,5e-324}'::float8[]) x) q",
               "t|t|1.7976931348623157e+308");
    EXPECT_SQL("SELECT num_vals(s), error(s) > 0.9 FROM (SELECT uddsketch(8, 1e-12, "
               "sign * power(10::float8, n)) s FROM generate_series(-300, 300) n, "
               "unnest('{-1,0,1,NaN}'::float8[]) sign) q",
               "2404|t");
}

TEST(sql_sketch, wrong_settings_are_refused)
{
    EXPECT_SQL("SELECT uddsketch(7, 0.1, 1)", "ERROR 22023");
    EXPECT_SQL("SELECT uddsketch(0, 0, 1)", "ERROR 22023");
    EXPECT_SQL("SELECT uddsketch(10001, 0.1, 1)", "ERROR 22023");
    EXPECT_SQL("SELECT uddsketch(100, 'NaN', 1)", "ERROR 22023");
    EXPECT_SQL("SELECT uddsketch(100 + i::int, 0.1, x) FROM m", "ERROR 22023");
    EXPECT_SQL("SELECT rollup(s) FROM (SELECT uddsketch(100, 0.1, 1) s UNION ALL "
               "SELECT percentile_agg(1)) q",
               "ERROR 22023");
    EXPECT_SQL("SELECT approx_percentile(1.1, percentile_agg(1))", "ERROR 22003");
}
