/* SPDX-License-Identifier: Apache-2.0 */
/* The local parts of one VGroup, listed for each table with the times of its rows. A scan of
 * recent rows thus skips the older parts at once, and not once for each series.
 *
 * A table's list is made on its first use, and takes 32 bytes for each part with its rows. */
#ifndef TIDEMARK_TSDB_STORE_TABLE_PARTS_H
#define TIDEMARK_TSDB_STORE_TABLE_PARTS_H

#include "tsdb/store/part.h"

struct part_times {
    int64_t first;
    int64_t last;
    int64_t last_of_rest; /* the latest time in this part and in all older ones */
};

/* Parts that may have rows of one table, newest first. */
struct view_parts {
    struct part *const *items;
    const struct part_times *times; /* parallel to 'items'; NULL: unknown */
    size_t count;
};

static inline bool view_parts_overlap(const struct view_parts *s, size_t i, int64_t from,
                                      int64_t until)
{
    return s->times == NULL || (s->times[i].last >= from && s->times[i].first <= until);
}

struct table_parts;

/* Borrows the array, which must not change. Returns NULL if it is empty. */
struct table_parts *table_parts_open(struct part *const *parts, size_t count);
void table_parts_close(struct table_parts *t); /* NULL is fine */
/* The parts with rows of the table, up to the oldest that has one at or after time 'from'. The
 * result lives as long as 't', which may be NULL. Any thread. */
struct view_parts table_parts_from(struct table_parts *t, uint64_t table_id, int64_t from);

#endif
