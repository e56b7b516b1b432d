/* SPDX-License-Identifier: Apache-2.0 */
/* One thread with enough memory is the reference for several threads and for spilling. */
#include "sql/executor/sql_slices.h"

#include <pthread.h>

#include "base/cpu.h"
#include "base/random.h"
#include "sql/test/sql_fixture.h"

enum { SERIES_COUNT = 14, SEED_COUNT = 2, SEED_COUNT_FULL = 20 };

struct bench {
    struct sql_fixture f;
    struct sql_helpers helpers;
    size_t division_count;
};

/* The copies end before the operator's own slice begins, or after it has ended. */
static void run_in_turn(void *threads, size_t count, void (*job)(void *argument, size_t index),
                        void *argument)
{
    struct bench *b = threads;
    bool backward = b->division_count++ % 2 == 0;
    for (size_t i = 0; i < count; i++) {
        job(argument, backward ? count - 1 - i : i);
    }
}

struct thread_job {
    pthread_t thread;
    void (*job)(void *argument, size_t index);
    void *argument;
    size_t index;
};

static void *run_job(void *argument)
{
    const struct thread_job *t = argument;
    t->job(t->argument, t->index);
    return NULL;
}

static void run_in_threads(void *threads, size_t count, void (*job)(void *argument, size_t index),
                           void *argument)
{
    ((struct bench *)threads)->division_count++;
    struct thread_job *jobs = mem_array(count + 1, sizeof *jobs);
    for (size_t i = 1; i < count; i++) {
        jobs[i] = (struct thread_job){.job = job, .argument = argument, .index = i};
        int rv = pthread_create(&jobs[i].thread, NULL, run_job, &jobs[i]);
        CHECK(rv == 0);
    }
    job(argument, 0);
    for (size_t i = 1; i < count; i++) {
        int rv = pthread_join(jobs[i].thread, NULL);
        CHECK(rv == 0);
    }
    mem_free(jobs);
}

/* The floats are quarters, so their sums are exact in any order. */
static void put_series(struct bench *b, struct random *r, int series)
{
    char tags[32];
    (void)snprintf(tags, sizeof tags, "h%02d %d %s", series, series % 4,
                   series % 3 == 0 ? "-" : "true");
    struct buf rows = {0};
    for (uint64_t row = 0, count = 1 + random_below(r, 500); row < count; row++) {
        buf_printf(&rows, "%d ", 10000 + (100 * (int)row));
        buf_printf(&rows, random_below(r, 9) == 0 ? "- " : "%d ", (int)random_below(r, 3000));
        buf_printf(&rows, series % 2 == 0 && random_below(r, 9) == 0 ? "- " : "%g ",
                   ((double)random_below(r, 400) / 4) - 20);
        buf_printf(&rows, "%s s%d\n", row % 3 == 0 ? "true" : "false", (int)random_below(r, 1500));
    }
    buf_put_u8(&rows, 0);
    EXPECT_OK(put(&b->f.store, tags, (const char *)rows.data));
    buf_deinit(&rows);
}

/* An even seed has real threads. Its rows stay in memory, because the fake disk is for one thread. */
static void bench_open(struct bench *b, uint64_t seed)
{
    bool has_threads = seed % 2 == 0;
    struct random r = random_seeded(seed);
    *b = (struct bench){
        .helpers = {has_threads ? run_in_threads : run_in_turn, b, 2 + (seed % 5), 1}};
    sql_fixture_open(&b->f);
    EXPECT_OK(set_setting(&b->f.store, "ts.scan.batch_size", "300"));
    for (int series = 0; series < SERIES_COUNT; series++) {
        put_series(b, &r, series);
        if (series == SERIES_COUNT / 2 && !has_threads) {
            EXPECT_OK(checkpoint(&b->f.store, NULL));
        }
    }
}

enum { DIVIDES = 1, SPILLS = 2 };

static void compare(struct bench *b, const char *text, unsigned expected)
{
    static const struct {
        bool has_helpers;
        size_t work_memory;
    } modes[] = {{true, 0}, {false, 1}, {true, 1}, {true, 150000}};
    struct sql_fixture *f = &b->f;
    f->settings.helpers = NULL;
    f->settings.work_memory = 0;
    cpu_allow_vectors(false);
    char *want = mem_strdup(sql_fixture_run(f, bytes_str(text)));
    EXPECT_STR(f->error.message, "");
    cpu_allow_vectors(true);
    for (size_t i = 0; i < SQL_COUNT(modes); i++) {
        test_context("mode %zu: %s", i, text);
        size_t division_count = b->division_count;
        uint64_t written = f->spill.written;
        f->settings.helpers = modes[i].has_helpers ? &b->helpers : NULL;
        f->settings.work_memory = modes[i].work_memory;
        EXPECT(strcmp(sql_fixture_run(f, bytes_str(text)), want) == 0);
        EXPECT(i != 0 || (expected & DIVIDES) == 0 || b->division_count > division_count);
        EXPECT(i != 1 || (expected & SPILLS) == 0 || f->spill.written > written);
    }
    mem_free(want);
}

static const struct {
    const char *text;
    unsigned expected;
} statements[] = {
    {"SELECT count(*), sum(i + 1), avg(x * 2), sum(i::numeric), min(s), max(x - 1), bit_xor(i), "
     "sum(i * interval '1 s'), first(s, i), last(i, x), var_pop(i), stddev(x)::real, "
     "corr(x, i)::real FROM m",
     DIVIDES},
    {"SELECT floor(x / 8), b, count(i), sum(x), min(i), max(s), covar_pop(x, i)::real, "
     "sum(x) FILTER (WHERE i > 1000 AND b) FROM m GROUP BY 1, 2 ORDER BY 1, 2",
     DIVIDES},
    {"SELECT sum(n * k), count(*), sum(t), max(u) FROM (SELECT i AS k, s, count(*) n, sum(x) t, "
     "min(host) u FROM m GROUP BY 1, 2) q",
     DIVIDES | SPILLS},
    {"SELECT rack, count(*), sum(i * i), count(DISTINCT s), sum(DISTINCT i) FILTER (WHERE b), "
     "string_agg(DISTINCT host, ',') FROM m GROUP BY 1 ORDER BY 1",
     DIVIDES | SPILLS},
    /* Most groups are in one slice only, and their keys need hashing. */
    {"SELECT i::int8 * 1000000007, nullif(left(s, 2), 's1'), count(*), min(s), max(x), "
     "sum(i * 1e30), avg(i * interval '1 s'), count(DISTINCT s) FROM m GROUP BY 1, 2 ORDER BY 1, 2",
     DIVIDES | SPILLS},
    {"SELECT count(DISTINCT s || i), sum(DISTINCT i * 0.1), md5(string_agg(DISTINCT s, '')) FROM m",
     DIVIDES | SPILLS},
    /* The order comes from the scan, so the clusters must keep it. */
    {"SELECT rack FROM (SELECT rack, i, sum(x) FROM m GROUP BY 1, 2 ORDER BY rack DESC) q",
     DIVIDES | SPILLS},
    {"SELECT host, i % 50, count(DISTINCT s), max(x) FROM m WHERE x * 2 > i / 100 GROUP BY 1, 2 "
     "ORDER BY 1, 2",
     DIVIDES},
    {"SELECT up, i, GROUPING(up, i), count(*), sum(x + 1) FROM m GROUP BY CUBE (up, i) "
     "ORDER BY 1, 2, 3",
     DIVIDES | SPILLS},
    {"SELECT i / 2, array_agg(s ORDER BY x, s), percentile_disc(0.5) WITHIN GROUP (ORDER BY x), "
     "string_agg(host, '') FROM m GROUP BY 1 ORDER BY 1",
     SPILLS},
    {"SELECT b, percentile_agg(x / 7), hyperloglog(64, s), approx_count_distinct(i), "
     "candlestick_agg(time, x, rack), slope(stats_agg(x, i))::real, kurtosis(stats_agg(x))::real, "
     "stddev(i::numeric) FROM m GROUP BY 1 ORDER BY 1",
     DIVIDES},
    {"SELECT rollup(p), rollup(h), rollup(c), sum(num_vals(t)) FROM (SELECT percentile_agg(x) p, "
     "hyperloglog(64, s) h, candlestick_agg(time, x, i) c, stats_agg(x) t FROM m GROUP BY i) q",
     DIVIDES | SPILLS},
    {"SELECT host, rollup(w), rollup(c) FROM (SELECT host, time_weight('locf', time, x) w, "
     "counter_agg(time, i) c FROM m GROUP BY host, epoch_ns(time) / 200000000) q GROUP BY 1 ORDER "
     "BY 1",
     SPILLS},
    {"SELECT DISTINCT s, b FROM m", DIVIDES | SPILLS},
    {"SELECT DISTINCT n / 3 FROM m FULL JOIN generate_series(1, 4000) n ON n = i ORDER BY 1",
     DIVIDES},
    {"SELECT DISTINCT ON (i) i, host, x FROM m ORDER BY i DESC, x, host", SPILLS},
    {"SELECT host, time, x + 1 FROM m ORDER BY 3 DESC LIMIT 700 OFFSET 3", DIVIDES},
    {"SELECT host, time FROM m WHERE x > i ORDER BY x", DIVIDES},
    {"SELECT count(*) FROM m WHERE x + i > (SELECT avg(i) FROM m)", DIVIDES},
    {"SELECT n % 3, count(*), sum(x * n), min(t) FROM m JOIN (SELECT n, n::text t FROM "
     "generate_series(1, 2000) n) v ON n = i AND x * 9 < n GROUP BY 1 ORDER BY 1",
     DIVIDES},
    /* The order keeps the aggregate on one thread, so only the stored inputs are divided. */
    {"SELECT md5(string_agg(a.host || b.s, '' ORDER BY a.host, b.s)) FROM m a JOIN m b "
     "ON a.i = b.i AND b.x * 2 > b.i / 50",
     DIVIDES | SPILLS},
    {"SELECT md5(string_agg(a.s, '' ORDER BY a.s)) FROM m a WHERE a.x + 1 > 60 AND NOT EXISTS "
     "(SELECT FROM m b JOIN generate_series(1, 900) n ON n = b.i WHERE b.s = a.s)",
     DIVIDES},
    /* The right input is large enough to be the probe side. */
    {"SELECT v.n, count(*), sum(x + w) FROM (VALUES (1), (1), (2)) v (n) RIGHT JOIN (m CROSS JOIN "
     "generate_series(1, 12) w) ON v.n = rack GROUP BY 1 ORDER BY 1",
     DIVIDES},
    {"SELECT count(*), count(n), sum(x + 1) FROM m FULL JOIN generate_series(1, 4000) n ON n = i",
     DIVIDES},
    {"SELECT count(*), count(n), count(k), count(i), sum(n + k) FROM m RIGHT JOIN "
     "generate_series(1, 4000) n ON n / 2 = i FULL JOIN generate_series(3000, 5000) k ON k = n",
     DIVIDES},
    /* The tested rows are stored. In the last statement they all have a partner early. */
    {"SELECT n FROM generate_series(1, 300) n WHERE NOT EXISTS (SELECT FROM m, generate_series(1, "
     "12) w WHERE i = n / 2 AND x > n - w) ORDER BY 1",
     DIVIDES},
    {"SELECT n, EXISTS (SELECT FROM m, generate_series(1, 12) w WHERE i = n) FROM "
     "generate_series(1, 300) n ORDER BY 1",
     DIVIDES},
    {"SELECT n FROM generate_series(0, 20) n WHERE EXISTS (SELECT FROM m, generate_series(1, 12) w "
     "WHERE i % 30 = n) ORDER BY 1",
     DIVIDES},
    {"SELECT count(*), sum(x + 1) FROM m LEFT JOIN (SELECT 1 n WHERE false) v ON n = i", DIVIDES},
    {"SELECT host, time FROM (SELECT host, time, rank() OVER (PARTITION BY b ORDER BY x + 1) n "
     "FROM m) q WHERE n <= 9 ORDER BY 1, 2",
     DIVIDES},
    {"SELECT sum(i + (SELECT count(*) FROM generate_series(1, rack))) FROM m", 0},
};

TEST(sql_slices, threads_and_spilling_change_no_result)
{
    for (uint64_t seed = 1; seed <= (test_is_full() ? SEED_COUNT_FULL : SEED_COUNT); seed++) {
        struct bench b;
        bench_open(&b, seed);
        for (size_t i = 0; i < SQL_COUNT(statements); i++) {
            compare(&b, statements[i].text, statements[i].expected);
        }
        sql_fixture_close(&b.f);
    }
}

TEST(sql_slices, few_series_are_divided_by_time)
{
    static const char *const texts[] = {
        "SELECT count(*), sum(i * i), min(s), last(i, x) FROM m WHERE host = 'h08' AND i > 5",
        "SELECT host, time FROM m WHERE host IN ('h02', 'h09') ORDER BY x + 1 LIMIT 70",
        "SELECT count(*), sum(i), max(x), first(i, time), last(i, time) FROM m WHERE host = 'h03'",
        "SELECT host, time_bucket('7 s', time), count(i), min(x), sum(x) FROM m "
        "WHERE host IN ('h04', 'h10') AND time > to_timestamp(10.3) GROUP BY 1, 2 ORDER BY 1, 2",
        "SELECT time_bucket('1 s', time), avg(i) FROM m WHERE host = 'h05' GROUP BY 1 "
        "ORDER BY 1 DESC"};
    for (uint64_t seed = 1; seed <= (test_is_full() ? SEED_COUNT_FULL : SEED_COUNT); seed++) {
        struct bench b;
        bench_open(&b, seed);
        for (size_t i = 0; i < SQL_COUNT(texts); i++) {
            compare(&b, texts[i], DIVIDES);
        }
        sql_fixture_close(&b.f);
    }
}

TEST(sql_slices, an_error_in_any_slice_fails_the_statement)
{
    struct bench b;
    bench_open(&b, 3);
    b.f.settings.helpers = &b.helpers;
    for (int series = 2; series < SERIES_COUNT; series++) {
        char text[100];
        (void)snprintf(text, sizeof text,
                       "SELECT sum(x / (right(host, -1)::int - %d)) FROM m "
                       "WHERE host LIKE 'h%%'",
                       series);
        EXPECT_STR(sql_fixture_run(&b.f, bytes_str(text)), "ERROR 22012");
    }
    EXPECT(b.division_count > 0);
    sql_fixture_close(&b.f);
}

static const char *interrupt_after_division(void *session)
{
    return ((const struct bench *)session)->division_count > 0 ? "stop" : NULL;
}

TEST(sql_slices, an_interruption_ends_all_slices)
{
    struct bench b;
    bench_open(&b, 3);
    b.f.settings.helpers = &b.helpers;
    b.f.settings.session = &b;
    b.f.settings.interrupted = interrupt_after_division;
    EXPECT_STR(sql_fixture_run(&b.f, bytes_str("SELECT sum(x * i) FROM m")), "ERROR 57014");
    EXPECT_STR(b.f.error.message, "stop");
    sql_fixture_close(&b.f);
}

TEST(sql_slices, every_memory_limit_gives_the_result_or_a_clean_refusal)
{
    static const char text[] = "SELECT count(*), sum(n) FROM (SELECT count(DISTINCT s) n FROM m "
                               "GROUP BY i) q";
    struct bench b;
    bench_open(&b, 1);
    char *want = mem_strdup(sql_fixture_run(&b.f, bytes_str(text)));
    b.f.settings.helpers = &b.helpers;
    size_t refused = 0;
    for (size_t limit = 60000; limit < 8000000; limit += limit / 3) {
        b.f.settings.memory_limit = limit;
        const char *got = sql_fixture_run(&b.f, bytes_str(text));
        refused += strcmp(got, want) != 0 ? 1 : 0;
        EXPECT(strcmp(got, want) == 0 || strcmp(got, "ERROR 53200") == 0);
    }
    EXPECT(refused > 0);
    EXPECT_STR(b.f.error.message, "");
    mem_free(want);
    sql_fixture_close(&b.f);
}

TEST(sql_slices, groups_that_exceed_the_memory_of_a_statement_spill)
{
    static const char *const texts[] = {
        "SELECT count(*), sum(n) FROM (SELECT count(*) / 2 n FROM generate_series(0, 399999) i "
        "GROUP BY i % 200000 * 100) q",
        "SELECT count(DISTINCT i % 200000 * 100), count(*) / 2 FROM generate_series(0, 399999) i"};
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = (size_t)6 * LIMIT_MIB;
    for (size_t i = 0; i < SQL_COUNT(texts); i++) {
        f.settings.spill = &f.spill;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(texts[i])), "200000|200000");
        f.settings.spill = NULL;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(texts[i])), "ERROR 53200");
    }
    sql_fixture_close(&f);
}

enum { PAIRED_SERIES = 16, PAIRED_ROWS = 500 };

/* Two adjacent rows have the same i, also across series. The row 'odd' has 'text' instead. */
static void open_with_pairs(struct bench *b, int series_count, int odd, const char *text)
{
    *b = (struct bench){.helpers = {run_in_threads, b, 3, 1}};
    sql_fixture_open(&b->f);
    for (int series = 0; series < series_count; series++) {
        struct buf rows = {0};
        for (int row = series * PAIRED_ROWS; row < (series + 1) * PAIRED_ROWS; row++) {
            char key[16];
            (void)snprintf(key, sizeof key, "%d", (row + 1) / 2);
            buf_printf(&rows, "%d %s %d true s%d\n", 10000 + row, row == odd ? text : key, row % 7,
                       row % 5);
        }
        buf_put_u8(&rows, 0);
        char tags[32];
        (void)snprintf(tags, sizeof tags, "h%02d 9 true", series);
        EXPECT_OK(put(&b->f.store, tags, (const char *)rows.data));
        buf_deinit(&rows);
    }
}

#define JOINED_GROUPS(call, keys)                                                                  \
    "SELECT count(*), sum(n * n * i) FROM (SELECT i, " call                                        \
    " n FROM m WHERE rack = 9 GROUP BY " keys ") q JOIN generate_series(1, 12) w ON w = n"

TEST(sql_slices, groups_of_an_ascending_key_do_not_spill)
{
    struct bench b;
    open_with_pairs(&b, PAIRED_SERIES, -1, "");
    compare(&b, JOINED_GROUPS("count(DISTINCT s)", "i"), DIVIDES);
    compare(&b, JOINED_GROUPS("length(string_agg(s, '' ORDER BY x))", "i"), 0);
    compare(&b, JOINED_GROUPS("count(*)", "x > 3, i"), DIVIDES);
    compare(&b, JOINED_GROUPS("count(*)", "i"), DIVIDES);
    uint64_t written = b.f.spill.written;
    b.f.settings.work_memory = 120000;
    EXPECT_STR(sql_fixture_run(&b.f, bytes_str(JOINED_GROUPS("count(*)", "i"))), "4001|31996000");
    EXPECT_UINT(b.f.spill.written, written);
    sql_fixture_close(&b.f);
}

TEST(sql_slices, one_row_out_of_order_splits_no_group)
{
    for (int i = 1; i <= PAIRED_SERIES + 1; i++) {
        struct bench b;
        int odd = i < PAIRED_SERIES ? i * PAIRED_ROWS : (PAIRED_SERIES * PAIRED_ROWS) - 1;
        open_with_pairs(&b, PAIRED_SERIES, odd, i <= PAIRED_SERIES ? "5" : "-");
        compare(&b, JOINED_GROUPS("count(*)", "i"), DIVIDES | SPILLS);
        sql_fixture_close(&b.f);
    }
}

TEST(sql_slices, a_large_build_side_takes_the_rows_of_its_slices)
{
    struct bench b;
    open_with_pairs(&b, 100, 45000, "-");
    b.helpers.core_count = 2;
    compare(&b,
            "SELECT count(*), count(a.i), count(b.i), sum(ascii(right(a.s, 1)) * b.x), max(b.s) "
            "FROM m a FULL JOIN m b ON a.i = b.i",
            DIVIDES | SPILLS);
    sql_fixture_close(&b.f);
}
