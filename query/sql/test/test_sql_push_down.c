/* SPDX-License-Identifier: Apache-2.0 */
/* Compares the results with push-down on and off, for seeded random rows and statements. */
#include "base/random.h"
#include "sql/test/sql_fixture.h"
#include "tsdb/test/keyed_fixture.h"

enum { SEED_COUNT = 6, SEED_COUNT_FULL = 300, CHANGE_COUNT = 14, REPEAT_COUNT = 2 };

/* 2021-10-31 01:00 UTC, when the clocks of Europe went back. */
#define CENTER_MS INT64_C(1635642000000)
#define STEP_MS INT64_C(450000)
#define PICK(r, list) ((list)[random_below((r), SQL_COUNT(list))])

static int64_t random_time(struct random *r)
{
    return CENTER_MS + (((int64_t)random_below(r, 600) - 300) * STEP_MS) -
           (int64_t)(random_below(r, 4) == 0);
}

/* The sums of these floats do not depend on their order. */
static void write_rows(struct sql_fixture *f, struct random *r, bool odd_values)
{
    static const char *const series[] = {"a 1 true", "a 2 -",     "b 2 -",    "c - false",
                                         "B 3 true", "ab 1 true", "zz 0 true"};
    static const char *const odd_reals[] = {"nan", "inf", "-inf", "-0", "0", "-", "1.25"};
    static const char *const reals[] = {"-0", "0", "-", "1.25", "2.5", "-7.75", "90", "3"};
    static const char *const integers[] = {
        "-", "0", "1", "-5", "7", "30", "9223372036854775807", "-9223372036854775808"};
    static const char *const truths[] = {"-", "true", "false"};
    static const char *const texts[] = {"-", "one", "two", "ten"};
    struct buf rows = {0};
    uint64_t count = random_below(r, 3) == 0 ? 300 : random_between(r, 1, 20);
    for (uint64_t i = 0; i < count; i++) {
        int64_t time = odd_values && random_below(r, 100) == 0 ? -random_time(r) : random_time(r);
        buf_printf(&rows, "%" PRId64 " %s", time, PICK(r, integers));
        buf_printf(&rows, " %s",
                   odd_values && random_below(r, 30) == 0 ? PICK(r, odd_reals) : PICK(r, reals));
        buf_printf(&rows, " %s", PICK(r, truths));
        buf_printf(&rows, " %s\n", PICK(r, texts));
    }
    buf_put_u8(&rows, 0);
    EXPECT_OK(put(&f->store, PICK(r, series), (const char *)rows.data));
    buf_deinit(&rows);
}

static void change_table(struct sql_fixture *f, struct random *r, bool odd_values)
{
    static const char *const rules[] = {"override", "merge", "discard"};
    static const char *const hosts[] = {"a", "b", "c"};
    uint64_t kind = random_below(r, 12);
    int64_t time = random_time(r);
    if (kind < 2) {
        EXPECT_OK(checkpoint(&f->store, NULL));
    } else if (kind == 2) {
        EXPECT_OK(delete_rows(&f->store, "host", PICK(r, hosts), time, time + (40 * STEP_MS)));
    } else if (kind == 3) {
        EXPECT_OK(set_setting(&f->store, "ts.dedup.rule", PICK(r, rules)));
    } else if (kind == 4) {
        EXPECT_OK(set_tag(&f->store, "host", PICK(r, hosts), "up", "false"));
    } else {
        write_rows(f, r, odd_values);
    }
}

/* In a statement, @ and a letter stand for an item of one of these lists. */
static const char *const operators[] = {"<", "<=", "=", ">=", ">", "<>"};
static const char *const times[] = {"'2021-10-31 01:00Z'",
                                    "'2021-10-31 00:59:59.999Z'",
                                    "'2021-10-31 00:59:59.9995Z'",
                                    "'2021-10-30 12:00Z'",
                                    "'infinity'",
                                    "'-infinity'",
                                    "'9000-01-01'",
                                    "(now() - interval '794 days')",
                                    "timestamptz '2021-10-31 00:30Z'",
                                    "timestamptz 'infinity'",
                                    "(SELECT timestamptz '2021-10-31 09:00Z')",
                                    "date '2021-11-01'"};
static const char *const floats[] = {"0",     "'-0'",       "1.25",       "3",
                                     "'NaN'", "'Infinity'", "'-Infinity'"};
static const char *const wholes[] = {"0", "7", "1.5", "9223372036854775807", "NULL"};
static const char *const conditions[] = {"true",
                                         "true",
                                         "time @o @t",
                                         "time > @t AND time <= @t",
                                         "NOT time @o @t",
                                         "x @o @f",
                                         "NOT x @o @f",
                                         "i @o @i",
                                         "s @o 'ten'",
                                         "b",
                                         "NOT b",
                                         "x IS NULL",
                                         "s IS NOT NULL",
                                         "host @o 'a'",
                                         "rack @o @i",
                                         "host IN ('a', 'c', 'none', NULL)",
                                         "up",
                                         "rack IN (1, 3) OR up IS NULL",
                                         "host ~* '^b'",
                                         "6 / rack > 2",
                                         "x + rack > 2",
                                         "rack IS NULL"};
static const char *const buckets[] = {"time_bucket('1 hour', time)",
                                      "time_bucket(time, '50 min')",
                                      "time_bucket('1 month', time)",
                                      "time_bucket('2 hours', time, interval '1500 us')",
                                      "time_bucket('1500 us', time)",
                                      "time_bucket('30 min', time, text 'Europe/Berlin')",
                                      "time_bucket('1 day', time, text 'America/St_Johns')",
                                      "date_bin('7 hours', time, '2001-01-01 00:07Z')",
                                      "date_trunc('hour', time)",
                                      "date_trunc('day', time)",
                                      "time::date",
                                      "extract(hour FROM time)",
                                      "floor(extract(epoch FROM time) / 1800) * 1800"};
static const char *const aggregates[] = {"count(*)",
                                         "count(x), count(s)",
                                         "sum(x), avg(x)",
                                         "sum(i), avg(i)",
                                         "min(x) + 0",
                                         "max(x) + 0",
                                         "min(i), max(i)",
                                         "min(time)",
                                         "max(time)",
                                         "bool_or(b)",
                                         "max(s)",
                                         "percentile_disc(0.9) WITHIN GROUP (ORDER BY i)",
                                         "string_agg(s, '' ORDER BY s)",
                                         "count(DISTINCT host)",
                                         "sum(x * rack)",
                                         "count(DISTINCT i)",
                                         "count(*) FILTER (WHERE up)"};
static const char *const ends[] = {"first(x)",     "last(x)",     "last(i, time)",
                                   "first_row(b)", "last_row(s)", "max(time)"};
static const char *const keys[] = {"host", "rack", "up", "lower(host)"};
static const char *const directions[] = {"", "DESC"};
static const char *const limits[] = {"", "LIMIT 1", "LIMIT 5", "LIMIT 3 OFFSET 7", "LIMIT 0"};

/* For the ordinary table k. */
static const char *const ids[] = {"0", "2", "7", "150", "699", "-3", "NULL", "3000000000", "2.5"};
static const char *const key_conditions[] = {
    "true",
    "k.id = @n",
    "k.id @o @n",
    "k.id > @n AND k.id <= @n + 20",
    "NOT k.id @o @n",
    "k.id IN (@n, @n, @n)",
    "k.id = ANY (ARRAY[]::int[])",
    "k.id IN (SELECT rack FROM m)",
    "k.name = 's7'",
    "k.name IN ('s1', 's2', NULL) AND k.x IN (1, 0.5, '-0')",
    "k.name = 's3' AND k.x = 1.5",
    "k.at @o '1970-01-01 00:00:00.00002Z'",
    "k.at IS NULL",
    "k.id % 97 = 1",
    "k.x > 40",
    "k.ctid BETWEEN 1030 AND 1040",
    "k.ctid_block = 2",
    "1 @o 1"};
static const char *const joins[] = {"JOIN", "JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN"};
static const char *const null_orders[] = {"", "NULLS FIRST", "NULLS LAST"};

static void expand(struct random *r, const char *text, struct buf *out)
{
#define LIST(letter, items) {letter, items, SQL_COUNT(items)}
    static const struct {
        char letter;
        const char *const *items;
        size_t count;
    } lists[] = {LIST('o', operators),      LIST('t', times),      LIST('f', floats),
                 LIST('i', wholes),         LIST('c', conditions), LIST('b', buckets),
                 LIST('k', keys),           LIST('e', ends),       LIST('a', aggregates),
                 LIST('d', directions),     LIST('l', limits),     LIST('n', ids),
                 LIST('K', key_conditions), LIST('j', joins),      LIST('N', null_orders)};
    for (; *text != 0; text++) {
        if (*text != '@') {
            buf_put(out, text, 1);
            continue;
        }
        text++;
        for (size_t i = 0; i < SQL_COUNT(lists); i++) {
            if (lists[i].letter == *text) {
                expand(r, lists[i].items[random_below(r, lists[i].count)], out);
            }
        }
    }
}

/* The ORDER BY of each statement leaves no choice. */
static const char *const statements[] = {
    "SELECT * FROM m WHERE @c ORDER BY time @d, host @d, rack @l",
    "SELECT time, i, host FROM m WHERE @c ORDER BY @k @d, time @d, host, rack @l",
    "SELECT time, i FROM m WHERE @c ORDER BY host, rack NULLS FIRST, time @d @l",
    "SELECT time, i FROM m WHERE @c ORDER BY time @d, i @l",
    "SELECT @b FROM m WHERE @c ORDER BY 1 @d LIMIT 40",
    "SELECT count(*), sum(i) FROM m WHERE @c",
    "SELECT count(*) FROM m WHERE x @o @f",
    "SELECT @a, @a FROM m WHERE (@c) AND (@c)",
    "SELECT @k, @a FROM m WHERE @c GROUP BY 1 ORDER BY 1 @d @l",
    "SELECT @b, @a FROM m WHERE @c GROUP BY 1 ORDER BY 1 @d @l",
    "SELECT @b, @k, @a FROM m WHERE @c GROUP BY 1, 2 ORDER BY 1 @d, 2 @l",
    "SELECT @k, @b, @a, @a FROM m WHERE @c GROUP BY 1, 2 ORDER BY 1 @d, 2 @l",
    "SELECT @b, @b, count(*) FROM m GROUP BY 1, 2 ORDER BY 3, 1, 2",
    "SELECT @b, host, @a FROM (SELECT * FROM m) q GROUP BY ROLLUP (1, 2) ORDER BY 1, 2, 3",
    "SELECT host, rack, @e, @e FROM m WHERE @c GROUP BY 1, 2 ORDER BY 1, 2",
    "SELECT host, rack, @b, @e FROM m WHERE @c GROUP BY 1, 2, 3 ORDER BY 3, 1, 2",
    "SELECT DISTINCT @k FROM m WHERE @c ORDER BY 1",
    "SELECT DISTINCT ON (host) host, time, x FROM m WHERE @c ORDER BY host, time @d, rack",
    ("SELECT host, rack, time, i FROM (SELECT *, row_number() OVER (PARTITION BY host, rack"
     " ORDER BY time @d) n FROM m WHERE @c) q WHERE n @o 1 ORDER BY 1, 2, 3 @l"),
    ("SELECT host, time, rack, lag(i) OVER (PARTITION BY host ORDER BY time, rack) FROM m WHERE @c"
     " ORDER BY 1, 2, 3 @l"),
    ("SELECT h, q.* FROM (VALUES ('a', 1), ('b', 7), (NULL, 0)) v (h, n), LATERAL (SELECT time, "
     "rack"
     " FROM m WHERE host = h AND i @o n ORDER BY time DESC, rack @l) q ORDER BY 1, 2, 3"),
    ("SELECT t, (SELECT count(*) FROM m WHERE time @o t) FROM (VALUES (@t::timestamptz),"
     " (@t::timestamptz), (NULL)) v (t) ORDER BY 1"),
};

static const char *const keyed_statements[] = {
    "SELECT ctid, * FROM k WHERE @K ORDER BY ctid @d",
    "SELECT ctid, * FROM k WHERE @K AND @K ORDER BY id @d @N, ctid @l",
    "SELECT ctid, at FROM k WHERE @K ORDER BY at @d @N, ctid @d @l",
    "SELECT n FROM (SELECT id AS n FROM k WHERE @K) q ORDER BY n @d @N LIMIT 30 OFFSET 2",
    "SELECT ctid FROM (SELECT ctid FROM k WHERE @K ORDER BY at @d FETCH FIRST 3 ROWS WITH TIES) q "
    "ORDER BY 1",
    "SELECT count(*), count(name), sum(id), min(x), max(at), max(ctid) FROM k WHERE @K",
    "SELECT DISTINCT 1 FROM k WHERE @K",
    "SELECT n, (SELECT count(*) FROM k WHERE id @o n AND @K) FROM (VALUES (1), (NULL), (@n)) v (n) "
    "ORDER BY 1",
    "SELECT n, q.* FROM (VALUES (1), (600)) v (n), LATERAL (SELECT id FROM k WHERE id > n AND @K "
    "ORDER BY id @d LIMIT 2) q ORDER BY 1, 2",
    "SELECT k.ctid, b.ctid FROM k @j k b ON b.id = k.id + 1 WHERE @K ORDER BY 1, 2",
    "SELECT k.ctid, b.ctid FROM k b @j k ON b.name = k.name AND b.x = k.x AND k.id < 30 WHERE @K "
    "ORDER BY 1, 2 LIMIT 99",
    "SELECT n, k.ctid FROM (VALUES (1), (NULL), (@n)) v (n) @j k ON id = n WHERE @K ORDER BY 1, 2",
    "SELECT name, @a, @a FROM m @j (SELECT id, name FROM k WHERE @K) k ON id = rack WHERE @c GROUP "
    "BY 1 ORDER BY 1",
    "SELECT name, @b, @a, count(*) FROM (SELECT id, name FROM k WHERE id < 9 AND @K) k @j m ON id "
    "= rack AND (@c) GROUP BY 1, 2 ORDER BY 1, 2",
    "SELECT name, host, @a, min(id) FROM k a (id, name, y) @j m ON id = rack WHERE id < 5 OR up "
    "GROUP BY 1, 2 ORDER BY 1, 2",
    "SELECT n, host, rack, @e FROM m @j (VALUES (1), (1), (2), (9)) v (n) ON n = rack GROUP BY 1, "
    "2, 3 ORDER BY 1, 2, 3",
    "SELECT @a, count(a.id) FROM (m @j k a (id, name, y) ON a.id = rack) JOIN (SELECT id FROM k "
    "WHERE @K) b ON b.id = a.id",
    "SELECT k.ctid, n FROM k @j (SELECT rack, count(*) n FROM m WHERE @c GROUP BY 1) q ON id = "
    "rack WHERE @K ORDER BY 1, 2",
};

/* Reads the shares in another order than the scan itself would. */
static void run_backward(void *threads, size_t count, void (*job)(void *argument, size_t index),
                         void *argument)
{
    (void)threads;
    while (count > 0) {
        job(argument, --count);
    }
}

/* Returns whether the statement gave rows. */
static bool compare(struct sql_fixture *f, const char *text)
{
    struct buf want = {0};
    f->settings.push_down_off = true;
    buf_printf(&want, "%s", sql_fixture_run(f, bytes_str(text)));
    buf_put_u8(&want, 0);
    bool failed = f->error.state[0] != 0;
    /* Push-down may discard a row before it divides by zero. */
    if (strcmp(f->error.state, "22012") != 0) {
        EXPECT_STR(f->error.message, "");
        f->settings.push_down_off = false;
        EXPECT_STR(sql_fixture_run(f, bytes_str(text)), (const char *)want.data);
    }
    bool has_rows = !failed && want.size > 1;
    buf_deinit(&want);
    return has_rows;
}

/* As a hypertable may declare it. */
static void remove_zone(struct sql_fixture *f)
{
    struct buf steps = {0};
    EXPECT_OK(raise_cluster_version(&f->store, 3));
    const struct table *before = table_named(&f->store, "m");
    struct table *t = table_next_version(before);
    t->columns[0].declared = (struct declared_field){sql_type_oid(SQL_TIMESTAMP), .modifier = -1};
    step_exchange(&steps, before, t);
    EXPECT_OK(commit_steps(&f->store, &steps));
    buf_deinit(&steps);
    EXPECT_STR(sql_fixture_run(f, bytes_str("SELECT pg_typeof(max(time)) FROM m")),
               "timestamp without time zone");
}

static void compare_seed(uint64_t seed, bool has_zone)
{
    static const struct sql_helpers helpers = {.run = run_backward, .core_count = 3};
    static const char *const zones[] = {"UTC", "Europe/Berlin", "Asia/Kathmandu"};
    struct random r = random_seeded(seed);
    struct sql_fixture f;
    struct time_zone *zone = NULL;
    sql_fixture_open(&f);
    REQUIRE_OK(time_zone_open(io_posix(), zones[seed % SQL_COUNT(zones)], &zone, &f.store.err));
    f.settings.zone = zone;
    f.settings.helpers = seed % 4 == 0 ? &helpers : NULL;
    if (f.settings.helpers != NULL) { /* a scan is divided only after its first batch */
        EXPECT_OK(set_setting(&f.store, "ts.scan.batch_size", "9"));
    }
    bool odd_values = seed % 2 == 0;
    if (!odd_values) {
        EXPECT_OK(delete_rows(&f.store, "host", "a", 0, 5000));
        EXPECT_OK(delete_rows(&f.store, "host", "b", 0, 5000));
    }
    for (int i = 0; i < CHANGE_COUNT; i++) {
        change_table(&f, &r, odd_values);
    }
    if (!has_zone) {
        remove_zone(&f);
    }
    size_t with_rows = 0;
    for (size_t i = 0; i < REPEAT_COUNT * SQL_COUNT(statements); i++) {
        struct buf text = {0};
        expand(&r, statements[i % SQL_COUNT(statements)], &text);
        buf_put_u8(&text, 0);
        test_context("seed %" PRIu64 ": %s", seed, (const char *)text.data);
        with_rows += compare(&f, (const char *)text.data) ? 1 : 0;
        buf_deinit(&text);
    }
    EXPECT(with_rows >= SQL_COUNT(statements) / 2);
    time_zone_close(zone);
    sql_fixture_close(&f);
}

TEST(sql_push_down, random_statements_give_the_same_rows)
{
    uint64_t count = test_is_full() ? SEED_COUNT_FULL : SEED_COUNT;
    for (uint64_t seed = 1; seed <= count; seed++) {
        compare_seed(seed, true);
    }
}

TEST(sql_push_down, random_statements_on_a_time_without_a_zone_give_the_same_rows)
{
    uint64_t count = test_is_full() ? SEED_COUNT_FULL : SEED_COUNT / 2;
    for (uint64_t seed = 1; seed <= count; seed++) {
        compare_seed(seed, false);
    }
}

TEST(sql_push_down, floats_follow_the_rules_of_postgresql)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_OK(put(&f.store, "n 1 -", "1 1 1\n2 1 nan\n3 1 2"));
    EXPECT_OK(put(&f.store, "z 1 -", "1 1 -0\n2 1 -0"));
    EXPECT_OK(put(&f.store, "big 1 -", "1 9223372036854775807 1e308\n2 9223372036854775807 1e308"));
    for (int round = 0; round < 2; round++) {
        EXPECT_SQL_IN(&f, "SELECT min(x), max(x) FROM m WHERE host = 'n'", "1|NaN");
        EXPECT_SQL_IN(&f, "SELECT x FROM m WHERE host = 'n' AND x > 5", "NaN");
        EXPECT_SQL_IN(&f, "SELECT count(*) FROM m WHERE host = 'n' AND x < 'NaN'", "2");
        EXPECT_SQL_IN(&f, "SELECT sum(x), avg(x) FROM m WHERE host = 'z' AND x = 0", "-0|0");
        EXPECT_SQL_IN(&f, "SELECT sum(x) FROM m WHERE host = 'big'", "ERROR 22003");
        EXPECT_SQL_IN(&f, "SELECT sum(i) FROM m WHERE host = 'big'", "18446744073709551614");
        EXPECT_OK(checkpoint(&f.store, NULL));
    }
    sql_fixture_close(&f);
}

TEST(sql_push_down, a_series_without_rows_raises_no_error)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    EXPECT_OK(put(&f.store, "z 0 -", "1 1"));
    EXPECT_SQL_IN(&f, "SELECT count(*) FROM m WHERE 2 / rack = 1", "ERROR 22012");
    EXPECT_OK(delete_rows(&f.store, "host", "z", 0, 10));
    EXPECT_SQL_IN(&f, "SELECT count(*) FROM m WHERE 2 / rack = 1", "2");
    sql_fixture_close(&f);
}

static void change_keyed(struct sql_fixture *f, struct random *r)
{
    enum { ROW_COUNT = 700 };
    struct keyed_row rows[ROW_COUNT];
    size_t count = 0;
    uint64_t share = random_between(r, 3, 40);
    for (int64_t n = 0; n < ROW_COUNT; n++) {
        struct keyed_row *row = &rows[count];
        *row = numbered_row(n);
        row->row_id += n / 2 * 2; /* in two series */
        for (size_t i = 0; i < 4; i++) {
            row->values[i] = random_chance(r, 1, 4) ? (int64_t)random_below(r, 30) : row->values[i];
            row->values[i] = random_chance(r, 1, 50) ? KEYED_NULL : row->values[i];
        }
        bool is_empty = series_set_total(table_named(&f->store, "k")->series) == 0;
        count += is_empty || random_chance(r, 1, share) ? 1 : 0;
    }
    bool inserts = count == ROW_COUNT;
    commit_keyed(&f->store, "k", inserts ? NULL : rows,
                 inserts || random_chance(r, 2, 3) ? rows : NULL, count);
    EXPECT_OK(random_chance(r, 1, 2) ? checkpoint(&f->store, NULL) : ERR_OK);
}

static void compare_keyed_seed(uint64_t seed)
{
    struct random r = random_seeded(seed);
    struct sql_fixture f;
    struct buf text = {0};
    sql_fixture_open(&f);
    EXPECT_OK(raise_cluster_version(&f.store, 3));
    limit_key_cache(&f.store, seed % 5 == 0 ? 1 : LIMIT_MIB);
    page_keys(&f.store, seed % 2 == 1);
    create_keyed(&f.store, "k", ID_OF_O);
    const struct table *before = table_named(&f.store, "k");
    struct table *t = table_next_version(before);
    add_index(t, "k_name_x", "name", "x");
    step_exchange(&text, before, t);
    EXPECT_OK(commit_steps(&f.store, &text));
    for (int i = 0; i < 4; i++) {
        change_keyed(&f, &r);
        write_rows(&f, &r, false);
    }
    size_t with_rows = 0;
    for (size_t i = 0; i < REPEAT_COUNT * SQL_COUNT(keyed_statements); i++) {
        buf_reset(&text);
        expand(&r, keyed_statements[i % SQL_COUNT(keyed_statements)], &text);
        buf_put_u8(&text, 0);
        test_context("seed %" PRIu64 ": %s", seed, (const char *)text.data);
        with_rows += compare(&f, (const char *)text.data) ? 1 : 0;
    }
    EXPECT(with_rows >= SQL_COUNT(keyed_statements) / 2);
    buf_deinit(&text);
    sql_fixture_close(&f);
}

TEST(sql_push_down, random_statements_on_an_ordinary_table_give_the_same_rows)
{
    uint64_t count = test_is_full() ? SEED_COUNT_FULL : SEED_COUNT;
    for (uint64_t seed = 1; seed <= count; seed++) {
        compare_keyed_seed(seed);
    }
}
