/* SPDX-License-Identifier: Apache-2.0 */
/* What scripts/bench scan runs: scans of a tsdb on this disk, its rows in parts, without a
 * node around it.
 *
 *   scan_load DIRECTORY ROUNDS [small]
 *
 * Prints a JSON line for each figure: case, unit, value. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/random.h"
#include "io/io_posix.h"
#include "proto/wire.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/tsdb.h"
#include "tsdb/tsdb_checkpoint.h"

enum {
    BATCH = 10000,
    CHECKPOINT_ROWS = 200 * BATCH, /* so that memory holds few */
    HOSTS = 10000,
    RACKS = 100,
    STEP_MS = 10000,
    ANSWER_SIZE = 1024 * 1024,
    HOST_SCANS = 100,
    BUSY_HOSTS = 1000,
    CHECKPOINT_HOSTS = 100
};

/* One column of whole numbers, and so many of doubles. */
struct shape {
    const char *table;
    unsigned reals;
};

static const struct shape narrow = {"narrow", 1}; /* one series */
static const struct shape fleet = {"fleet", 10};  /* one series */
static const struct shape hosts = {"hosts", 1};   /* a row each */
static const struct shape busy = {"busy", 10};    /* BUSY_HOSTS series */

struct load {
    struct tsdb *db;
    uint64_t index; /* of the last entry */
    struct tsdb_results results;
};

static void must(enum err_code code, const struct err *e)
{
    if (code != ERR_OK) {
        PANIC("%s", e->text);
    }
}

static void apply(struct load *l, enum command_kind kind, struct buf *body)
{
    struct buf entry = {0};
    struct err e = {0};
    command_put(&entry, &(struct command){.kind = kind, .body = buf_bytes(body)});
    must(tsdb_apply(l->db, ++l->index, 1, buf_bytes(&entry), &l->results, &e), &e);
    if (l->results.items[0].code != ERR_OK) {
        PANIC("%s", l->results.items[0].text);
    }
    buf_deinit(&entry);
    buf_reset(body);
}

static void checkpoint(struct load *l)
{
    struct buf none = {0};
    struct tsdb_checkpoint done;
    struct err e = {0};
    apply(l, COMMAND_CHECKPOINT, &none);
    must(tsdb_checkpoint_write(l->db, &done, &e), &e);
    must(tsdb_checkpoint_finish(l->db, &e), &e);
    must(tsdb_clean(l->db, &done.index, 1, &e), &e);
}

/* --- rows --- */

static void put_definition(struct buf *b, uint32_t field, const char *name, enum value_type type,
                           bool first)
{
    size_t mark = wire_begin(b, field);
    wire_put_str(b, 1, name);
    wire_put_uint(b, 2, (uint64_t)type);
    wire_put_uint(b, 3, first ? 1 : 0); /* a column: not null; a tag: primary */
    wire_put_uint(b, 4, first && type == VALUE_STRING ? 1 : 0);
    wire_end(b, mark);
}

/* Both tags are primary: the host alone is not the key of a series. */
static void make_table(struct load *l, const struct shape *t)
{
    struct buf b = {0};
    size_t mark = wire_begin(&b, 1);
    wire_put_str(&b, 1, "d");
    wire_put_str(&b, 2, t->table);
    put_definition(&b, 3, "time", VALUE_TIMESTAMP, true);
    put_definition(&b, 3, "whole", VALUE_INT64, false);
    for (unsigned i = 0; i < t->reals; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "real%u", i);
        put_definition(&b, 3, name, VALUE_DOUBLE, false);
    }
    put_definition(&b, 4, "host", VALUE_STRING, true);
    put_definition(&b, 4, "rack", VALUE_STRING, true);
    wire_end(&b, mark);
    apply(l, COMMAND_CREATE_TABLE, &b);
    buf_deinit(&b);
}

static void put_column(struct buf *b, const char *name, uint32_t field, const uint64_t *words,
                       size_t count)
{
    size_t mark = wire_begin(b, 7);
    wire_put_str(b, 1, name);
    size_t values = wire_begin(b, field);
    for (size_t i = 0; i < count; i++) {
        buf_put_u64(b, words[i]);
    }
    wire_end(b, values);
    wire_end(b, mark);
}

static void put_tags(struct buf *b, unsigned host)
{
    char text[32];
    wire_put_item(b, 4, bytes_str("host"));
    wire_put_item(b, 4, bytes_str("rack"));
    size_t mark = wire_begin(b, 5);
    (void)snprintf(text, sizeof text, "host%u", host);
    wire_put_item(b, 1, bytes_str(text));
    (void)snprintf(text, sizeof text, "rack%u", host % RACKS);
    wire_put_item(b, 1, bytes_str(text));
    wire_end(b, mark);
}

/* Times of 'count' rows go on from 'row'; all columns are a walk between 0 and 100.00. */
static void write_rows(struct load *l, const struct shape *t, unsigned host, size_t row,
                       size_t count)
{
    uint64_t times[BATCH];
    uint64_t whole[BATCH];
    uint64_t reals[BATCH];
    struct random r = random_seeded(row + host);
    uint64_t hundredths = 5000;
    CHECK(count <= BATCH);
    for (size_t i = 0; i < count; i++) {
        hundredths = (hundredths + random_below(&r, 401) + 9800) % 10000;
        double v = (double)hundredths / 100;
        times[i] = UINT64_C(1700000000000) + (row + i) * STEP_MS;
        whole[i] = hundredths;
        memcpy(&reals[i], &v, sizeof v);
    }
    struct buf b = {0};
    wire_put_str(&b, 2, "d");
    wire_put_str(&b, 3, t->table);
    put_tags(&b, host);
    put_column(&b, "time", 2, times, count);
    put_column(&b, "whole", 2, whole, count);
    for (unsigned i = 0; i < t->reals; i++) {
        char name[16];
        (void)snprintf(name, sizeof name, "real%u", i);
        put_column(&b, name, 3, reals, count);
    }
    apply(l, COMMAND_WRITE, &b);
    buf_deinit(&b);
}

static void fill_one_series(struct load *l, const struct shape *t, size_t rows)
{
    make_table(l, t);
    for (size_t row = 0; row < rows; row += BATCH) {
        write_rows(l, t, 0, row, BATCH);
        if ((row + BATCH) % CHECKPOINT_ROWS == 0) {
            checkpoint(l);
        }
    }
}

static void fill(struct load *l, size_t rows)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "d");
    apply(l, COMMAND_CREATE_DATABASE, &b);
    buf_deinit(&b);
    fill_one_series(l, &narrow, rows);
    fill_one_series(l, &fleet, rows / 10);
    make_table(l, &busy);
    for (unsigned host = 0; host < BUSY_HOSTS; host++) {
        write_rows(l, &busy, host, 0, rows / 2 / BUSY_HOSTS);
        if ((host + 1) % CHECKPOINT_HOSTS == 0) {
            checkpoint(l);
        }
    }
    make_table(l, &hosts);
    for (unsigned host = 0; host < HOSTS; host++) {
        write_rows(l, &hosts, host, 0, 1);
    }
    checkpoint(l);
}

/* --- scans --- */

/* Of this process on a processor: what else runs on the machine does not count. */
static double busy_us(void)
{
    struct timespec now;
    int rv = clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    CHECK(rv == 0);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

/* Microseconds of one of 'times' scans. */
static double scan(const struct load *l, const struct buf *request, unsigned times)
{
    struct err e = {0};
    struct buf answer = {0};
    double start = busy_us();
    for (unsigned i = 0; i < times; i++) {
        struct tsdb_scan *s = NULL;
        struct tsdb_view *v = tsdb_view_pin(l->db);
        must(tsdb_scan_open(v, buf_bytes(request), &s, &e), &e);
        for (bool done = false; !done;) {
            buf_reset(&answer);
            must(tsdb_scan_next(s, ANSWER_SIZE, &answer, &done, &e), &e);
        }
        tsdb_scan_close(s);
        tsdb_view_unpin(v);
    }
    buf_deinit(&answer);
    return (busy_us() - start) / times;
}

static void print(const char *name, const char *unit, double value)
{
    (void)printf("{\"case\": \"%s\", \"side\": \"ours\", \"unit\": \"%s\", \"value\": %.4f}\n",
                 name, unit, value);
}

static const struct question {
    const char *name;
    const struct shape *table;
    enum aggregate_function function;
    const char *column;
    uint64_t bucket_ms;    /* 0: one for all time */
    const char *threshold; /* only rows whose real0 is above it; NULL: all */
} questions[] = {
    {"sum of doubles, 1 column of 2", &narrow, AGGREGATE_SUM, "real0", 0, NULL},
    {"sum of doubles, 1 column of 11", &fleet, AGGREGATE_SUM, "real0", 0, NULL},
    {"sum of whole numbers, by statistics", &narrow, AGGREGATE_SUM, "whole", 0, NULL},
    {"greatest double of each hour", &narrow, AGGREGATE_MAX, "real0", 3600000, NULL},
    {"greatest double of each minute", &narrow, AGGREGATE_MAX, "real0", 60000, NULL},
    {"count above a threshold, 1,000 hosts", &busy, AGGREGATE_COUNT, "", 0, "90"},
    {"sum above a threshold, 1,000 hosts", &busy, AGGREGATE_SUM, "real1", 0, "90"},
};

static void measure_aggregate(const struct load *l, const struct question *q, size_t rows)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "d");
    wire_put_str(&b, 2, q->table->table);
    size_t mark = wire_begin(&b, 14);
    wire_put_uint(&b, 1, q->function);
    wire_put_str(&b, 2, q->column);
    wire_end(&b, mark);
    if (q->bucket_ms > 0) {
        mark = wire_begin(&b, 16);
        wire_put_uint(&b, 1, q->bucket_ms);
        wire_end(&b, mark);
    }
    if (q->threshold != NULL) {
        mark = wire_begin(&b, 13);
        wire_put_str(&b, 1, "real0");
        wire_put_uint(&b, 2, COMPARISON_GREATER);
        wire_put_str(&b, 3, q->threshold);
        wire_end(&b, mark);
    }
    print(q->name, "M values/s", (double)rows / scan(l, &b, 1));
    buf_deinit(&b);
}

static void measure_host(const struct load *l)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "d");
    wire_put_str(&b, 2, hosts.table);
    size_t mark = wire_begin(&b, 8);
    wire_put_str(&b, 1, "host");
    wire_put_item(&b, 2, bytes_str("host7777"));
    wire_end(&b, mark);
    print("rows of 1 host of 10,000", "us", scan(l, &b, HOST_SCANS));
    buf_deinit(&b);
}

int main(int argc, char **argv)
{
    if (argc < 3) {
        (void)fprintf(stderr, "usage: scan_load DIRECTORY ROUNDS [small]\n");
        return 2;
    }
    size_t rows = argc > 3 ? 100000 : 10000000;
    struct tsdb_options options = {.io = io_posix(), .dir = argv[1]};
    struct load l = {0};
    struct err e = {0};
    must(tsdb_open(&options, &l.db, &e), &e);
    fill(&l, rows);
    long rounds = strtol(argv[2], NULL, 10);
    for (long round = 0; round < rounds; round++) {
        for (size_t i = 0; i < sizeof questions / sizeof questions[0]; i++) {
            const struct question *q = &questions[i];
            measure_aggregate(&l, q, rows / (q->table == &fleet ? 10 : q->table == &busy ? 2 : 1));
        }
        measure_host(&l);
    }
    tsdb_close(l.db);
    tsdb_results_deinit(&l.results);
    return 0;
}
