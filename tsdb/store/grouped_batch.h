/* SPDX-License-Identifier: Apache-2.0 */
/* A copy of a write batch in which the rows of each series follow each other.
 *
 * Clients often send one row of every series for one time after the other. A memtable stores a run
 * of one series in little more time than a single row, so the copy pays for itself. The rows of a
 * series keep their order, and so storing the copy gives the same state. One thread. */
#ifndef TIDEMARK_TSDB_STORE_GROUPED_BATCH_H
#define TIDEMARK_TSDB_STORE_GROUPED_BATCH_H

#include "tsdb/store/write_batch.h"

struct grouped_batch {
    struct write_batch batch; /* borrows the table, series and strings of the original */
    uint32_t *series_of_row;
    uint8_t *values;
};

/* Builds the grouped copy. Returns false if the rows are too few, are already grouped, or must keep
 * their order. 'g' then needs no deinit. */
bool grouped_batch_init(struct grouped_batch *g, const struct write_batch *w);
void grouped_batch_deinit(struct grouped_batch *g);

#endif
