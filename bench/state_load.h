/* SPDX-License-Identifier: Apache-2.0 */
/* Fills a tsdb without a node, for scan_load and tier_load. Every failure ends the program. */
#ifndef TIDEMARK_BENCH_STATE_LOAD_H
#define TIDEMARK_BENCH_STATE_LOAD_H

#include "tsdb/tsdb.h"

enum { LOAD_BATCH = 10000, LOAD_STEP_MS = 10000 };

#define LOAD_START_MS UINT64_C(1700000000000)

/* A table of the database "d": one column of whole numbers, and so many of doubles. */
struct shape {
    const char *table;
    unsigned reals;
};

struct load {
    struct tsdb *db;
    uint64_t index; /* of the last entry */
    struct tsdb_results results;
};

void load_must(enum err_code code, const struct err *e);
void load_apply(struct load *l, enum command_kind kind, struct buf *body); /* empties the body */
void load_checkpoint(struct load *l);
/* Both tags are primary: the host alone is not the key of a series. */
void load_make_table(struct load *l, const struct shape *t);
/* At most LOAD_BATCH rows, whose times go on from 'row'. All columns walk between 0 and 100.00. */
void load_write_rows(struct load *l, const struct shape *t, unsigned host, size_t row,
                     size_t count);
/* Prints a figure as a JSON line. */
void load_print(const char *name, const char *unit, double value);

#endif
