/* SPDX-License-Identifier: Apache-2.0 */
/* The counters of sequences and of row ids, by table id. They are never rolled back. They are not
 * in the catalog, because every plan depends on the catalog. Cluster version 3.
 *
 *   encoded:  (table id varint | value i64 | is used u8) ...      by rising id
 *
 * A set is immutable. The apply lane counts its references, and any thread may read it. */
#ifndef TIDEMARK_TSDB_CATALOG_COUNTERS_H
#define TIDEMARK_TSDB_CATALOG_COUNTERS_H

#include "tsdb/catalog/catalog.h"

#define ROW_ID_MAX (INT64_C(1) << 62)

struct counter {
    int64_t value;
    bool is_used; /* true: 'value' was already issued; false: it is the next to issue */
};

struct counters; /* NULL means that all counters are at their start values */

struct counters *counters_ref(struct counters *c);
void counters_unref(struct counters *c);

/* Returns the counter of a sequence, or the row id counter of an ordinary table. */
struct counter counters_get(const struct counters *c, const struct table *t);
/* Both replace *c with the updated set, and release the reference to the old set. */
void counters_set(struct counters **c, uint64_t table_id, struct counter counter);
void counters_keep_existing(struct counters **c, const struct catalog *catalog);

/* Allocates up to 'count' values from the counter of 't'. They start at *first and step by the
 * increment. Row ids start at a multiple of ROW_IDS_PER_SERIES. Returns the number allocated, or 0
 * if the counter is exhausted. */
uint64_t counter_draw(struct counter *c, const struct table *t, uint64_t count, int64_t *first);

void counters_encode(const struct counters *c, struct buf *out);
/* Reads all of 'in', and sets in->bad if it is malformed. */
struct counters *counters_decode(struct cursor *in);

#endif
