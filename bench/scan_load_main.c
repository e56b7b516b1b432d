/* SPDX-License-Identifier: Apache-2.0 */
/* The program behind scripts/bench scan. It times scans of the parts of a tsdb on the local disk,
 * without a node.
 *
 *   scan_load DIRECTORY ROUNDS [small]
 *
 * Prints a JSON line for each figure: case, unit, value. */
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "base/check.h"
#include "base/limits.h"
#include "bench/state_load.h"
#include "io/fast_path_variables.h"
#include "io/io_posix.h"
#include "proto/wire.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/tsdb.h"

enum {
    /* Rows between checkpoints, which keep the memory tables small. */
    CHECKPOINT_ROWS = 200 * LOAD_BATCH,
    HOSTS = 10000,
    ANSWER_SIZE = 1024 * 1024,
    HOST_SCANS = 100,
    BUSY_HOSTS = 1000,
    CHECKPOINT_HOSTS = 100
};

static const struct shape narrow = {"narrow", 1}; /* one series */
static const struct shape fleet = {"fleet", 10};  /* one series */
static const struct shape hosts = {"hosts", 1};   /* HOSTS series with one row each */
static const struct shape busy = {"busy", 10};    /* BUSY_HOSTS series */

/* --- rows --- */

static void fill_one_series(struct load *l, const struct shape *t, size_t rows)
{
    load_make_table(l, t);
    for (size_t row = 0; row < rows; row += LOAD_BATCH) {
        load_write_rows(l, t, 0, row, LOAD_BATCH);
        if ((row + LOAD_BATCH) % CHECKPOINT_ROWS == 0) {
            load_checkpoint(l);
        }
    }
}

static void fill(struct load *l, size_t rows)
{
    struct buf b = {0};
    wire_put_str(&b, 1, "d");
    load_apply(l, COMMAND_CREATE_DATABASE, &b);
    buf_deinit(&b);
    fill_one_series(l, &narrow, rows);
    fill_one_series(l, &fleet, rows / 10);
    load_make_table(l, &busy);
    for (unsigned host = 0; host < BUSY_HOSTS; host++) {
        load_write_rows(l, &busy, host, 0, rows / 2 / BUSY_HOSTS);
        if ((host + 1) % CHECKPOINT_HOSTS == 0) {
            load_checkpoint(l);
        }
    }
    load_make_table(l, &hosts);
    for (unsigned host = 0; host < HOSTS; host++) {
        load_write_rows(l, &hosts, host, 0, 1);
    }
    load_checkpoint(l);
}

/* --- scans --- */

/* Returns this process's CPU time in microseconds, which excludes other load on the machine. */
static double busy_us(void)
{
    struct timespec now;
    int rv = clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    CHECK(rv == 0);
    return (double)now.tv_sec * 1e6 + (double)now.tv_nsec / 1e3;
}

/* Runs a scan 'times' times and returns the mean CPU microseconds. */
static double scan(const struct load *l, const struct buf *request, unsigned times)
{
    struct err e = {0};
    struct buf answer = {0};
    double start = busy_us();
    for (unsigned i = 0; i < times; i++) {
        struct tsdb_scan *s = NULL;
        struct tsdb_view *v = tsdb_view_pin(l->db);
        load_must(tsdb_scan_open(v, buf_bytes(request), &s, &e), &e);
        for (bool done = false; !done;) {
            buf_reset(&answer);
            load_must(tsdb_scan_next(s, ANSWER_SIZE, &answer, &done, &e), &e);
        }
        tsdb_scan_close(s);
        tsdb_view_unpin(v);
    }
    buf_deinit(&answer);
    return (busy_us() - start) / times;
}

static const struct question {
    const char *name;
    const struct shape *table;
    enum aggregate_function function;
    const char *column;
    uint64_t bucket_ms;    /* 0: a single bucket */
    const char *threshold; /* filter real0 > threshold; NULL: no filter */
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
    load_print(q->name, "M values/s", (double)rows / scan(l, &b, 1));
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
    load_print("rows of 1 host of 10,000", "us", scan(l, &b, HOST_SCANS));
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
    load_must(fast_path_variables_load(&e), &e);
    load_must(tsdb_open(&options, &l.db, &e), &e);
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
