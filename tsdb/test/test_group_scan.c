/* SPDX-License-Identifier: Apache-2.0 */
/* Aggregates of a whole tsdb beside a plain model: rows with nulls and NaN, out of order,
 * overridden, in several parts and in memory. */
#include "tsdb/query/group_scan.h"

#include <math.h>
#include <pthread.h>

#include "base/random.h"
#include "tsdb/test/fixture.h"
#include "tsdb/test/scan_table.h"

enum { SERIES = 6, TIMES = 80, FUNCTIONS = 8 };

/* --- a plain model --- */

struct value {
    bool there;
    double v;
};

struct model_row {
    bool there;
    struct value columns[2]; /* i, x */
};

struct world {
    struct fixture f;
    struct random random;
    struct model_row rows[SERIES][TIMES];
};

/* What is asked. */
struct question {
    int64_t from, until; /* until is excluded */
    int64_t width, origin;
    bool by_host, by_rack;
    int comparison; /* 0: no condition */
    int column;     /* of the condition: 0 is i, 1 is x */
    double limit;
    int order;
    uint64_t row_limit; /* 0: all */
    bool known;         /* only what the statistics of whole blocks can tell */
};

static bool is_asked(const struct question *q, int function, int column)
{
    bool sum = function == AGGREGATE_SUM || function == AGGREGATE_AVG;
    return !q->known || (function != AGGREGATE_STDDEV && !(sum && column == 1));
}

static struct value random_value(struct random *r, bool real)
{
    struct value v = {!random_chance(r, 1, 4), (double)random_below(r, 9) - 4};
    if (real && random_chance(r, 1, 15)) {
        v.v = NAN;
    } else if (real) {
        v.v /= 4;
    }
    return v;
}

static void print_or_null(struct value v, char text[32])
{
    (void)snprintf(text, 32, "%g", v.v);
    if (!v.there) {
        (void)snprintf(text, 32, "-");
    }
}

static void put_row(struct world *w, size_t series, int64_t time)
{
    struct model_row *row = &w->rows[series][time];
    *row =
        (struct model_row){true, {random_value(&w->random, false), random_value(&w->random, true)}};
    char tags[32];
    char i[32];
    char x[32];
    char text[100];
    (void)snprintf(tags, sizeof tags, "h%zu %zu", series / 2, series % 2);
    print_or_null(row->columns[0], i);
    print_or_null(row->columns[1], x);
    (void)snprintf(text, sizeof text, "%d %s %s - -", (int)time, i, x);
    EXPECT_OK(put(&w->f, tags, text));
}

/* Rows of one host, both of its series. */
static void delete_some(struct world *w)
{
    size_t host = (size_t)random_below(&w->random, SERIES / 2);
    int64_t from = (int64_t)random_below(&w->random, TIMES);
    int64_t until = from + (int64_t)random_below(&w->random, TIMES / 4);
    char name[8];
    (void)snprintf(name, sizeof name, "h%zu", host);
    EXPECT_OK(delete_rows(&w->f, "host", name, from, until));
    for (int64_t t = from; t < until && t < TIMES; t++) {
        w->rows[host * 2][t].there = false;
        w->rows[host * 2 + 1][t].there = false;
    }
}

static bool fulfils(const struct question *q, const struct model_row *row)
{
    struct value v = row->columns[q->column];
    switch (q->comparison) {
    case COMPARISON_EQUAL:
        return v.there && v.v == q->limit;
    case COMPARISON_NOT_EQUAL:
        return v.there && v.v != q->limit;
    case COMPARISON_LESS:
        return v.there && v.v < q->limit;
    case COMPARISON_LESS_OR_EQUAL:
        return v.there && v.v <= q->limit;
    case COMPARISON_GREATER:
        return v.there && v.v > q->limit;
    case COMPARISON_GREATER_OR_EQUAL:
        return v.there && v.v >= q->limit;
    case COMPARISON_IS_NULL:
        return !v.there;
    case COMPARISON_IS_NOT_NULL:
        return v.there;
    default:
        return true;
    }
}

/* The values of a group and bucket, series by series, by time. */
struct sample {
    size_t row_count;
    size_t count;
    int64_t times[SERIES * TIMES];
    double values[SERIES * TIMES];
};

static bool in_group(const struct question *q, size_t series, size_t group)
{
    return (!q->by_host || series / 2 == group / 2) && (!q->by_rack || series % 2 == group % 2);
}

static void collect_sample(const struct world *w, const struct question *q, size_t group,
                           int64_t start, int column, struct sample *out)
{
    *out = (struct sample){0};
    for (size_t s = 0; s < SERIES; s++) {
        for (int64_t t = 0; t < TIMES && in_group(q, s, group); t++) {
            const struct model_row *row = &w->rows[s][t];
            bool inside = t >= q->from && t < q->until &&
                          (q->width == 0 || (t >= start && t < start + q->width));
            if (!row->there || !inside || !fulfils(q, row)) {
                continue;
            }
            out->row_count++;
            if (row->columns[column].there) {
                out->times[out->count] = t;
                out->values[out->count++] = row->columns[column].v;
            }
        }
    }
}

static double deviation(const struct sample *s, double mean)
{
    double squares = 0;
    for (size_t i = 0; i < s->count; i++) {
        squares += (s->values[i] - mean) * (s->values[i] - mean);
    }
    return sqrt(squares / (double)(s->count - 1));
}

/* The least or greatest that is no NaN, the earliest or latest. */
static double pick(const struct sample *s, enum aggregate_function function)
{
    size_t best = 0;
    for (size_t i = 1; i < s->count; i++) {
        double v = s->values[i];
        double b = s->values[best];
        bool better = (function == AGGREGATE_MIN && (v < b || (isnan(b) && !isnan(v)))) ||
                      (function == AGGREGATE_MAX && (v > b || (isnan(b) && !isnan(v)))) ||
                      (function == AGGREGATE_FIRST && s->times[i] < s->times[best]) ||
                      (function == AGGREGATE_LAST && s->times[i] > s->times[best]);
        best = better ? i : best;
    }
    return s->values[best];
}

static struct value answer_of(const struct sample *s, enum aggregate_function function)
{
    double sum = 0;
    for (size_t i = 0; i < s->count; i++) {
        sum += s->values[i];
    }
    switch (function) {
    case AGGREGATE_COUNT:
        return (struct value){true, (double)s->count};
    case AGGREGATE_SUM:
        return (struct value){s->count > 0, sum};
    case AGGREGATE_AVG:
        return (struct value){s->count > 0, sum / (double)s->count};
    case AGGREGATE_STDDEV:
        return (struct value){s->count > 1, deviation(s, sum / (double)s->count)};
    case AGGREGATE_MIN:
    case AGGREGATE_MAX:
    case AGGREGATE_FIRST:
    case AGGREGATE_LAST:
    case AGGREGATE_DROPS:
        break;
    }
    return (struct value){s->count > 0, s->count > 0 ? pick(s, function) : 0};
}

/* --- asking --- */

static void make_request(const struct question *q, struct buf *b)
{
    static const char *const columns[] = {"i", "x"};
    scan_of(b, "m");
    put_range(b, q->from, q->until);
    put_aggregate(b, AGGREGATE_COUNT, "");
    for (int f = 1; f <= FUNCTIONS; f++) {
        for (int column = 0; column < 2; column++) {
            if (is_asked(q, f, column)) {
                put_aggregate(b, f, columns[column]);
            }
        }
    }
    if (q->comparison > 0) {
        char limit[32];
        (void)snprintf(limit, sizeof limit, "%g", q->limit);
        put_condition(b, columns[q->column], q->comparison, limit);
    }
    if (q->by_rack) { /* groups are in the order of their series all the same */
        wire_put_str(b, 15, "rack");
    }
    if (q->by_host) {
        wire_put_str(b, 15, "host");
    }
    if (q->width > 0) {
        put_bucket(b, q->width, q->origin);
        put_order(b, q->order);
    }
    wire_put_uint(b, 9, q->row_limit);
}

static bool is_close(double a, double b)
{
    return (isnan(a) && isnan(b)) || fabs(a - b) <= 1e-12 * (1 + fabs(b));
}

static void expect_answer(const struct scan_table *t, size_t row, size_t column, struct value want)
{
    struct scan_cell have = scan_table_cell(t, row, column);
    EXPECT_INT(!have.null, want.there);
    EXPECT(have.null || is_close(have.number, want.v));
}

static bool is_first_of_group(const struct question *q, size_t series)
{
    for (size_t s = 0; s < series; s++) {
        if (in_group(q, s, series)) {
            return false;
        }
    }
    return true;
}

/* A row of the answer. */
struct expected {
    size_t group;
    int64_t start;
};

static void expect_bucket(const struct world *w, const struct question *q,
                          const struct expected *want, const struct scan_table *t, size_t row)
{
    static struct sample samples[2];
    size_t column = 0;
    collect_sample(w, q, want->group, want->start, 0, &samples[0]);
    collect_sample(w, q, want->group, want->start, 1, &samples[1]);
    if (q->width > 0) {
        expect_answer(t, row, column++, (struct value){true, (double)want->start});
    }
    expect_answer(t, row, column++, (struct value){true, (double)samples[0].row_count});
    for (int f = 1; f <= FUNCTIONS; f++) {
        for (int of = 0; of < 2; of++) {
            if (is_asked(q, f, of)) {
                expect_answer(t, row, column++,
                              answer_of(&samples[of], (enum aggregate_function)f));
            }
        }
    }
}

/* The groups and buckets that have rows, by group, then by time. */
static size_t find_expected(const struct world *w, const struct question *q, struct expected *out)
{
    static struct sample sample;
    bool always = q->width == 0 && !q->by_host && !q->by_rack;
    size_t count = 0;
    for (size_t group = 0; group < SERIES; group++) {
        int64_t start = q->width == 0 ? 0 : q->origin - 100 * q->width;
        for (bool more = is_first_of_group(q, group); more;) {
            collect_sample(w, q, group, start, 0, &sample);
            if (sample.row_count > 0 || always) {
                out[count++] = (struct expected){group, start};
            }
            start += q->width;
            more = q->width > 0 && start < TIMES;
        }
    }
    return count;
}

/* Groups of one time stay in their order. */
static void sort_by_time(struct expected *rows, size_t count, bool down)
{
    for (size_t i = 1; i < count; i++) {
        struct expected row = rows[i];
        size_t at = i;
        for (; at > 0 && (down ? rows[at - 1].start < row.start : rows[at - 1].start > row.start);
             at--) {
            rows[at] = rows[at - 1];
        }
        rows[at] = row;
    }
}

static void expect_right(struct world *w, const struct question *q, size_t size_max)
{
    static struct expected want[SERIES * 2 * TIMES];
    struct buf b = {0};
    make_request(q, &b);
    struct scan_table t = scan_table_of(&w->f, buf_bytes(&b), size_max);
    size_t count = find_expected(w, q, want);
    if (q->width > 0 && q->order != SCAN_BY_SERIES) {
        sort_by_time(want, count, q->order == SCAN_TIME_DESCENDING);
    }
    count = q->row_limit > 0 && q->row_limit < count ? (size_t)q->row_limit : count;
    REQUIRE_UINT(t.row_count, count);
    for (size_t row = 0; row < count; row++) {
        expect_bucket(w, q, &want[row], &t, row);
    }
    scan_table_deinit(&t);
    buf_deinit(&b);
}

static struct question random_question(struct random *r)
{
    struct question q = {
        .from = (int64_t)random_below(r, TIMES) - 20,
        .width = random_chance(r, 1, 3) ? 0 : 1 + (int64_t)random_below(r, 30),
        .origin = (int64_t)random_below(r, 50) - 25,
        .by_host = random_chance(r, 1, 2),
        .by_rack = random_chance(r, 1, 2),
        .comparison = random_chance(r, 1, 2) ? 0 : 1 + (int)random_below(r, 8),
        .column = (int)random_below(r, 2),
        .limit = (double)random_below(r, 3) - 1,
        .known = random_chance(r, 1, 2),
        .order = (int)random_below(r, 3),
        .row_limit = random_chance(r, 1, 2) ? 0 : 1 + random_below(r, 10),
    };
    q.until = q.from + (int64_t)random_below(r, 2 * TIMES);
    return q;
}

TEST(group_scan, gaps_are_null_as_before_or_between_both_sides)
{
    struct fixture f = fixture_open(false);
    struct buf b = {0};
    EXPECT_OK(put(&f, "a", "0 1 1 - -\n5 - - - -\n21 3 - - -\n49 4 4 - -"));
    EXPECT_OK(put(&f, "b", "70 5 5 - -"));
    EXPECT_OK(put(&f, "c", "10 6 6 - -"));
    scan_of(&b, "m");
    put_range(&b, 5, 50);
    put_aggregate(&b, AGGREGATE_MAX, "i");
    put_aggregate(&b, AGGREGATE_COUNT, "i");
    put_bucket(&b, 10, 0);
    wire_put_str(&b, 15, "host");
    size_t size = b.size;
    wire_put_uint(&b, 19, BUCKET_FILL_NULL);
    struct scan_table t = scan_table_of(&f, buf_bytes(&b), 1 << 20);
    EXPECT_STR((const char *)t.text.data, "a 0 - 0\na 10 - 0\na 20 3 1\na 30 - 0\na 40 4 1\n"
                                          "c 0 - 0\nc 10 6 1\nc 20 - 0\nc 30 - 0\nc 40 - 0\n");
    scan_table_deinit(&t);
    b.size = size;
    wire_put_uint(&b, 19, BUCKET_FILL_PREVIOUS);
    t = scan_table_of(&f, buf_bytes(&b), 1);
    EXPECT_STR((const char *)t.text.data, "a 0 - 0\na 10 - 0\na 20 3 1\na 30 3 0\na 40 4 1\n"
                                          "c 0 - 0\nc 10 6 1\nc 20 6 0\nc 30 6 0\nc 40 6 0\n");
    scan_table_deinit(&t);
    b.size = size;
    wire_put_uint(&b, 19, BUCKET_FILL_LINEAR);
    t = scan_table_of(&f, buf_bytes(&b), 1);
    EXPECT_STR((const char *)t.text.data, "a 0 - 0\na 10 - 0\na 20 3 1\na 30 4 0\na 40 4 1\n"
                                          "c 0 - 0\nc 10 6 1\nc 20 - 0\nc 30 - 0\nc 40 - 0\n");
    scan_table_deinit(&t);
    buf_deinit(&b);
    fixture_close(&f);
}

/* The rows at 10, 30 and 60 have only one of the two columns. */
TEST(group_scan, each_column_is_filled_where_it_has_no_value)
{
    static const char *const expected[] = {
        [BUCKET_FILL_NULL] =
            " 0 8 - 1\n 10 - 2 0\n 20 - - 0\n 30 - 6 0\n 40 16 - 1\n 50 - - 0\n 60 - 0 0\n",
        [BUCKET_FILL_PREVIOUS] =
            " 0 8 - 1\n 10 8 2 0\n 20 8 2 0\n 30 8 6 0\n 40 16 6 1\n 50 16 6 0\n 60 16 0 0\n",
        [BUCKET_FILL_LINEAR] =
            " 0 8 - 1\n 10 10 2 0\n 20 12 4 0\n 30 14 6 0\n 40 16 4 1\n 50 - 2 0\n 60 - 0 0\n",
    };
    struct fixture f = fixture_open(false);
    EXPECT_OK(put(&f, "a", "0 8 -\n10 - 2\n30 - 6\n40 16 -\n60 - 0"));
    for (unsigned fill = BUCKET_FILL_NULL; fill <= BUCKET_FILL_LINEAR; fill++) {
        struct buf b = {0};
        scan_of(&b, "m");
        put_aggregate(&b, AGGREGATE_SUM, "i");
        put_aggregate(&b, AGGREGATE_AVG, "x");
        put_aggregate(&b, AGGREGATE_COUNT, "i");
        put_bucket(&b, 10, 0);
        wire_put_uint(&b, 19, fill);
        struct scan_table t = scan_table_of(&f, buf_bytes(&b), 1 << 20);
        EXPECT_STR((const char *)t.text.data, expected[fill]);
        scan_table_deinit(&t);
        buf_deinit(&b);
    }
    fixture_close(&f);
}

/* 200 groups of 40,000 buckets each are more than fit at once, though each has one row. */
TEST(group_scan, gaps_count_for_how_much_is_read_at_a_time)
{
    enum { GROUPS = 200, BUCKETS = 40000 };
    struct fixture f = fixture_open(false);
    struct buf b = {0};
    for (int i = 0; i < GROUPS; i++) {
        char tag[8];
        (void)snprintf(tag, sizeof tag, "h%d", i);
        EXPECT_OK(put(&f, tag, "20000 7 - - -"));
    }
    scan_of(&b, "m");
    put_range(&b, 0, BUCKETS);
    put_aggregate(&b, AGGREGATE_MAX, "i");
    put_bucket(&b, 1, 0);
    wire_put_str(&b, 15, "host");
    wire_put_uint(&b, 19, BUCKET_FILL_NULL);
    wire_put_uint(&b, 9, GROUPS);
    struct scan_table t = scan_table_of(&f, buf_bytes(&b), 1 << 20);
    EXPECT_UINT(t.row_count, GROUPS);
    scan_table_deinit(&t);
    buf_deinit(&b);
    fixture_close(&f);
}

/* One row with a wrong clock: what lies between is not looked at, bucket by bucket. */
TEST(group_scan, rows_may_be_an_age_apart)
{
    struct fixture f = fixture_open(false);
    struct buf b = {0};
    EXPECT_OK(put(&f, "a", "-4000000000000000000 1 - - -\n7 2 - - -\n4000000000000000000 3 - - -"));
    scan_of(&b, "m");
    put_aggregate(&b, AGGREGATE_MAX, "i");
    put_bucket(&b, 1, 0);
    size_t size = b.size;
    for (int order = SCAN_TIME_ASCENDING; order <= SCAN_TIME_DESCENDING; order++) {
        b.size = size;
        put_order(&b, order);
        struct scan_table t = scan_table_of(&f, buf_bytes(&b), 1 << 20);
        EXPECT_STR((const char *)t.text.data,
                   order == SCAN_TIME_ASCENDING
                       ? " -4000000000000000000 1\n 7 2\n 4000000000000000000 3\n"
                       : " 4000000000000000000 3\n 7 2\n -4000000000000000000 1\n");
        scan_table_deinit(&t);
    }
    buf_deinit(&b);
    fixture_close(&f);
}

/* --- several threads --- */

enum { HOSTS = 9, MINUTES = 30000, ROWS_A_WRITE = 500 };

static void put_hosts(struct fixture *f)
{
    struct buf text = {0};
    for (int host = 0; host < HOSTS; host++) {
        char name[8];
        (void)snprintf(name, sizeof name, "h%d", host);
        for (int minute = 0; minute < MINUTES; minute++) {
            buf_printf(&text, "%d %d %g - -\n", minute, minute % 7 * host, minute * 0.1 + host);
            if ((minute + 1) % ROWS_A_WRITE == 0) {
                buf_put_u8(&text, 0);
                EXPECT_OK(put(f, name, (const char *)text.data));
                buf_reset(&text);
            }
        }
    }
    buf_deinit(&text);
}

struct reading {
    struct tsdb_scan *scan;
    size_t partition;
    bool good;
};

static void *read_partition(void *arg)
{
    struct reading *r = arg;
    struct err e;
    r->good = tsdb_scan_read_partition(r->scan, r->partition, &e) == ERR_OK;
    return NULL;
}

/* All partitions at once. */
static void read_ahead(struct tsdb_scan *s)
{
    struct reading readings[HASH_VGROUP_COUNT];
    pthread_t threads[HASH_VGROUP_COUNT];
    size_t count = tsdb_scan_partition_count(s);
    for (size_t i = 0; i < count; i++) {
        readings[i] = (struct reading){.scan = s, .partition = i};
        REQUIRE(pthread_create(&threads[i], NULL, read_partition, &readings[i]) == 0);
    }
    for (size_t i = 0; i < count; i++) {
        REQUIRE(pthread_join(threads[i], NULL) == 0);
        EXPECT(readings[i].good);
    }
}

/* *steps: how often there were partitions to read. */
static struct buf answer_with(struct tsdb_view *v, struct bytes request, bool threads,
                              unsigned *steps)
{
    struct err e;
    struct buf all = {0};
    struct tsdb_scan *s = NULL;
    *steps = 0;
    REQUIRE_OK(tsdb_scan_open(v, request, &s, &e));
    EXPECT_UINT(tsdb_scan_partition_count(s), 0);
    for (bool done = false; !done;) {
        REQUIRE_OK(tsdb_scan_next(s, 1 << 20, &all, &done, &e));
        *steps += tsdb_scan_partition_count(s) > 1 ? 1 : 0;
        if (threads) {
            read_ahead(s);
        }
    }
    tsdb_scan_close(s);
    return all;
}

/* Memory only: the fake disk is one thread's. */
TEST(group_scan, several_threads_give_the_same_answer_to_the_last_bit)
{
    struct fixture f = fixture_open(false);
    put_hosts(&f);
    struct tsdb_view *v = tsdb_view_pin(f.db);
    for (int order = SCAN_BY_SERIES; order <= SCAN_TIME_DESCENDING; order++) {
        struct buf b = {0};
        unsigned steps[2];
        scan_of(&b, "m");
        put_aggregate(&b, AGGREGATE_SUM, "x");
        put_aggregate(&b, AGGREGATE_STDDEV, "x");
        put_aggregate(&b, AGGREGATE_LAST, "i");
        put_bucket(&b, 1000, 0);
        put_order(&b, order);
        struct buf alone = answer_with(v, buf_bytes(&b), false, &steps[0]);
        struct buf together = answer_with(v, buf_bytes(&b), true, &steps[1]);
        EXPECT(steps[0] > 1);
        EXPECT_UINT(steps[1], 1);
        EXPECT(alone.size > 30 * 8 * 3);
        EXPECT(bytes_equal(buf_bytes(&alone), buf_bytes(&together)));
        buf_deinit(&alone);
        buf_deinit(&together);
        buf_deinit(&b);
    }
    tsdb_view_unpin(v);
    fixture_close(&f);
}

TEST(group_scan, aggregates_agree_with_a_plain_model)
{
    for (uint64_t seed = 1; seed <= 12; seed++) {
        static struct world w;
        memset(&w, 0, sizeof w);
        w.random = random_seeded(seed);
        w.f = fixture_open(false);
        for (size_t s = 0; s < SERIES; s++) { /* ids in the order of names */
            put_row(&w, s, 0);
        }
        for (int step = 0; step < 200; step++) {
            put_row(&w, (size_t)random_below(&w.random, SERIES),
                    (int64_t)random_below(&w.random, TIMES));
            if (random_chance(&w.random, 1, 25)) {
                EXPECT_OK(checkpoint(&w.f, NULL));
            }
            if (random_chance(&w.random, 1, 30)) {
                delete_some(&w);
            }
            if (random_chance(&w.random, 1, 8)) {
                struct question q = random_question(&w.random);
                expect_right(&w, &q, random_chance(&w.random, 1, 2) ? 1 << 20 : 300);
            }
        }
        fixture_close(&w.f);
    }
}
