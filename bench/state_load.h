/* SPDX-License-Identifier: Apache-2.0 */
/* Fills a tsdb without a node, for scan_load and tier_load. Every failure ends the program. */
#ifndef TIDEMARK_BENCH_STATE_LOAD_H
#define TIDEMARK_BENCH_STATE_LOAD_H

#include "tsdb/tsdb.h"

enum { LOAD_BATCH = 10000, LOAD_STEP_MS = 10000 };

#define LOAD_START_MS UINT64_C(1700000000000)

/* A table in the database "d", with one integer column and 'reals' columns of doubles. */
struct shape {
    const char *table;
    unsigned reals;
};

struct load {
    struct tsdb *db;
    uint64_t index; /* index of the last applied entry */
    struct tsdb_results results;
};

void load_must(enum err_code code, const struct err *e);
/* Applies a command, and empties 'body'. */
void load_apply(struct load *l, enum command_kind kind, struct buf *body);
void load_checkpoint(struct load *l);
/* Creates a table with two primary tags, so that the host alone does not identify a series. */
void load_make_table(struct load *l, const struct shape *t);
/* Writes 'count' rows of a host, at most LOAD_BATCH, starting at time step 'row'. Each column is a
 * random walk between 0 and 100.00. */
void load_write_rows(struct load *l, const struct shape *t, unsigned host, size_t row,
                     size_t count);
/* Prints a measurement as a JSON line. */
void load_print(const char *name, const char *unit, double value);

#endif
