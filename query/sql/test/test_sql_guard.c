/* SPDX-License-Identifier: Apache-2.0 */
#include <sys/resource.h>
#include <unistd.h>

#include "sql/core/sql_guard.h"
#include "sql/test/sql_fixture.h"

enum { MIB = 1024 * 1024 };

/* The start, then 'count' times the item with its number in place of #, then the end. */
static const char *repeated(struct buf *out, const char *start, const char *item, int count,
                            const char *end)
{
    buf_reset(out);
    buf_printf(out, "%s", start);
    for (int i = 0; i < count; i++) {
        for (const char *at = item; *at != 0; at++) {
            if (*at == '#') {
                buf_printf(out, "%d", i);
            } else {
                buf_put_u8(out, (uint8_t)*at);
            }
        }
    }
    buf_put(out, end, strlen(end) + 1);
    return (const char *)out->data;
}

/* The process ends if the statement goes far past its limit. The C library may report twice the
 * size for a block of mem_large(). */
static void expect_refusal(const char *text)
{
    struct sql_fixture f;
    struct sql_memory_pool pool = {.limit = (size_t)64 * MIB};
    sql_fixture_open(&f);
    f.settings.memory_limit = (size_t)16 * MIB;
    f.settings.pool = &pool;
    f.settings.spill = NULL;
    size_t before = mem_in_use();
    mem_set_limit(before + (2 * f.settings.memory_limit));
    EXPECT_SQL_IN(&f, text, "ERROR 53200");
    mem_set_limit(SIZE_MAX);
    EXPECT_UINT(atomic_load(&pool.used), 0);
    EXPECT(mem_in_use() < before + 4096);
    sql_fixture_close(&f);
}

TEST(sql_guard, large_values_are_refused_before_their_memory_is_taken)
{
    expect_refusal("SELECT cardinality(array_fill(repeat('ab', 300000), ARRAY[5000]))");
    expect_refusal("SELECT length(repeat('x', 60000000))");
    expect_refusal(
        "SELECT length(array_fill(repeat('\"', 90000), ARRAY[9000 + rack::int])::text) FROM m");
    expect_refusal("SELECT length(replace(repeat('a', 9000), 'a', repeat('b', 9000)))");
    expect_refusal("SELECT length(to_json(repeat(chr(1), 5000000))::text)");
    expect_refusal("SELECT max(length(repeat('x', 100000 + g))) FROM generate_series(1, 900) g");
}

static int lowest_free_fd(void)
{
    int fd = dup(STDERR_FILENO);
    (void)close(fd);
    return fd;
}

/* The search for an unknown zone reads the index of all zones, which passes some of these limits. */
TEST(sql_guard, a_limit_leaves_no_file_of_the_time_zones_open)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.io = io_posix();
    int before = lowest_free_fd();
    for (size_t kib = 16; kib <= 512; kib += 16) {
        f.settings.memory_limit = kib * 1024;
        (void)sql_fixture_run(&f, bytes_str("SELECT now() AT TIME ZONE 'Nowhere/Else'"));
    }
    EXPECT_STR(f.error.state, "22023");
    EXPECT(lowest_free_fd() == before);
    sql_fixture_close(&f);
}

TEST(sql_guard, operators_are_refused_before_their_memory_is_taken)
{
    expect_refusal("SELECT g FROM generate_series(1, 700000) g ORDER BY -g");
    expect_refusal("SELECT count(DISTINCT g) FROM generate_series(1, 9000000) g");
    expect_refusal("SELECT sum(g) OVER () FROM generate_series(1, 9000000) g");
    expect_refusal(
        "SELECT length(string_agg(repeat('x', 999), '')) FROM generate_series(1, 99999)");
    expect_refusal("SELECT (SELECT array_agg(g + m.i) FROM m, generate_series(1, 9000000) g)");
}

TEST(sql_guard, long_lists_are_refused_before_their_memory_is_taken)
{
    static const char *const forms[][3] = {
        {"SELECT -g IN (g", ",#", ")"},
        {"SELECT least(g", ",#", ")"},
        {"SELECT ARRAY[g", ",#", "] IS NULL"},
        {"SELECT CASE", " WHEN g=-# THEN 1", " END"},
    };
    struct buf end = {0};
    struct buf text = {0};
    for (size_t i = 0; i < SQL_COUNT(forms); i++) {
        repeated(&end, forms[i][2], "", 0, " FROM generate_series(1, 2000) g");
        expect_refusal(repeated(&text, forms[i][0], forms[i][1], 8000, (const char *)end.data));
    }
    buf_deinit(&end);
    buf_deinit(&text);
}

static const char *const varied[] = {
    "SELECT host, string_agg(s, ',' ORDER BY s), count(DISTINCT i), percentile_cont(0.5) WITHIN "
    "GROUP (ORDER BY x) FROM m WHERE upper(host) <> 'C' AND rack IN (1, 2) GROUP BY ROLLUP (host)",
    "SELECT a.i, (SELECT max(b.i) FROM m b WHERE b.i < a.i OR lower(b.host) ~ '(x|y)+'), sum(a.x) "
    "OVER (PARTITION BY a.host ORDER BY a.time) FROM m a FULL JOIN m c USING (time) ORDER BY 1",
    "SELECT (SELECT min(b) FROM generate_series(1, 40) b WHERE b::text > a::text AND b < a) FROM "
    "generate_series(1, 40) a",
    "WITH RECURSIVE r(n) AS (SELECT 1 UNION SELECT n + 1 FROM r WHERE n < 40) SELECT "
    "to_json(array_agg(ROW(n, repeat('\"', 2000), exp(n::numeric)))) FROM (TABLE r EXCEPT "
    "SELECT i FROM m) e",
    "SELECT g, relname FROM generate_series(1, 1500) g, LATERAL (SELECT relname FROM pg_class "
    "WHERE g < 3 LIMIT 1) c ORDER BY g::text LIMIT 3",
    "EXPLAIN ANALYZE SELECT time_bucket_gapfill('1s', time), locf(avg(x)) FROM m GROUP BY 1",
};

/* Leaves a statement at each of its allocations in turn, until its memory is enough. */
TEST(sql_guard, a_statement_that_is_left_anywhere_releases_everything)
{
    for (size_t round = 0; round < 2 * SQL_COUNT(varied); round++) {
        size_t i = round / 2;
        struct sql_fixture f;
        sql_fixture_open(&f);
        f.settings.spill = round % 2 == 0 ? NULL : &f.spill;
        f.settings.work_memory = 1;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(varied[i]))[0] != 0 ? f.error.message : "-", "");
        size_t before = mem_in_use();
        size_t refusals = 0;
        do {
            f.settings.memory_limit +=
                1000 + (f.settings.memory_limit / (round % 2 == 0 ? 100 : 12));
            sql_fixture_run(&f, bytes_str(varied[i]));
            refusals++;
        } while (strcmp(f.error.state, "53200") == 0 && refusals < 1000);
        EXPECT_STR(f.error.message, "");
        EXPECT(refusals > 10);
        EXPECT(f.settings.spill != NULL || mem_in_use() <= before + 64); /* a fake disk grows */
        sql_fixture_close(&f);
    }
}

/* The time that this process has computed, which other processes do not lengthen. */
static uint64_t cpu_ms(void)
{
    struct rusage usage;
    REQUIRE(getrusage(RUSAGE_SELF, &usage) == 0);
    return (uint64_t)((usage.ru_utime.tv_sec * 1000) + (usage.ru_utime.tv_usec / 1000));
}

static const char *time_out(void *deadline_ms)
{
    return cpu_ms() >= *(const uint64_t *)deadline_ms ? "timeout" : NULL;
}

/* Each statement would run for many seconds within one batch of rows. */
static void expect_timeout(const char *text)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    uint64_t deadline_ms = cpu_ms() + 150;
    /* A fast machine would reach the default limit before the deadline. */
    f.settings.memory_limit = (size_t)4096 * LIMIT_MIB;
    f.settings.session = &deadline_ms;
    f.settings.interrupted = time_out;
    test_str(sql_fixture_run(&f, bytes_str(text)), "ERROR 57014", text, TEST_HERE(false));
    test_str(cpu_ms() < deadline_ms + 1000 ? "in time" : "late", "in time", text, TEST_HERE(false));
    sql_fixture_close(&f);
}

#define ROWS " FROM generate_series(1, 1000) g"

TEST(sql_guard, functions_notice_a_timeout)
{
    expect_timeout(
        "SELECT count(('{' || repeat('\"k\":0,', 99999) || '\"k\":0}')::json -> g::text)" ROWS);
    expect_timeout("SELECT length(substr(repeat('é', 4000000), g))" ROWS);
    expect_timeout("SELECT translate(repeat('b', 99999), repeat('a', 4000000) || 'b', 'c')");
    expect_timeout("SELECT repeat('a', 4000000) ILIKE '%' || repeat('a', 2000000) || 'b'");
    expect_timeout("SELECT repeat('a', 999999) || 'cb' ~ '^(a*)(a*)a*b'");
    expect_timeout("SELECT repeat('ab', 2000000) || 'dc' ~ '^(.*a.{1,40})*bc'");
    expect_timeout("SELECT array_fill(1, ARRAY[999999]) && array_fill(2, ARRAY[999999])");
    expect_timeout("SELECT g < ANY (array_fill(0, ARRAY[999999]))" ROWS);
    expect_timeout(
        "SELECT length(to_char(now() + g * interval '1s', repeat('YYYY', 999999)))" ROWS);
    expect_timeout("SELECT length(array_fill(g / 7e0::float8, ARRAY[999999])::text)" ROWS);
}

TEST(sql_guard, operators_notice_a_timeout)
{
    expect_timeout("SELECT count(m) FROM (SELECT string_agg('', '') OVER (ROWS BETWEEN CURRENT ROW "
                   "AND UNBOUNDED FOLLOWING) m FROM generate_series(1, 400000) g) w");
    expect_timeout("SELECT count(DISTINCT array_fill(repeat('a', 999999), ARRAY[9999 + g]))" ROWS);
}

TEST(sql_guard, the_binder_notices_a_timeout)
{
    struct buf text = {0};
    struct buf from = {0};
    repeated(&from, ") FROM (SELECT 0 AS c", ",0 AS c#", 8000, ") s");
    expect_timeout(repeated(&text, "SELECT coalesce(c", ",c", 60000, (const char *)from.data));
    buf_deinit(&from);
    buf_deinit(&text);
}

struct undone {
    struct sql_context *context;
    int count;
};

static void count_undo(void *undone)
{
    ((struct undone *)undone)->count++;
}

static void take_too_much(void *argument)
{
    struct undone *u = argument;
    struct sql_undo undo = {.release = count_undo, .object = u};
    sql_undo_push(&undo);
    bool was_paused = sql_guard_pause();
    EXPECT(sql_try_resize(u->context, NULL, 2000) == NULL);
    sql_guard_resume(was_paused);
    u->count += 10;
    sql_resize(u->context, NULL, 2000);
    u->count += 100;
    sql_undo_pop(&undo);
}

TEST(sql_guard, leaving_runs_the_undos_and_a_paused_guard_is_not_left)
{
    struct sql_settings settings = {.memory_limit = 1000};
    struct sql_context c;
    sql_context_init(&c, &settings, NULL);
    struct undone u = {.context = &c};
    EXPECT(!sql_guard_run(&c, take_too_much, &u));
    EXPECT(u.count == 11);
    EXPECT_STR(c.error.state, "53200");
    EXPECT_UINT(c.memory_peak, 0);
    sql_context_deinit(&c);
}
