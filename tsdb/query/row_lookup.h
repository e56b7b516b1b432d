/* SPDX-License-Identifier: Apache-2.0 */
/* Finds single rows of a view by series key and time.
 *
 * Lookups of rising times in one series share their reads, so a block is read at most once, and
 * only if it may hold one of the times. One thread. */
#ifndef TIDEMARK_TSDB_QUERY_ROW_LOOKUP_H
#define TIDEMARK_TSDB_QUERY_ROW_LOOKUP_H

#include "tsdb/codec/rows.h"
#include "tsdb/store/write_batch.h"
#include "tsdb/tsdb.h"

struct row_lookup;

enum { ROW_LOOKUP_SIZE_MAX = 256 * LIMIT_MIB };

/* The result of a lookup, valid until the next lookup. */
struct found_row {
    const struct rows *rows; /* NULL: there is no such row */
    size_t at;
    struct bytes tags; /* encoded tags of the row's series */
    size_t count; /* number of rows from 'at' on with this time; can exceed 1 in a hypertable */
};

/* Borrows the view and the table, which must belong to the view's catalog. Without 'with_values',
 * the found rows have no columns. */
struct row_lookup *row_lookup_open(const struct tsdb_view *v, const struct table *table,
                                   bool with_values);
/* Like row_lookup_open(), but reads only the columns at 'places', which must be distinct and
 * nonzero. */
struct row_lookup *row_lookup_open_columns(const struct tsdb_view *v, const struct table *table,
                                           const uint32_t *places, size_t count);
void row_lookup_close(struct row_lookup *l); /* NULL is fine */
/* 'last_time' is the highest time that the next lookups in this series will ask for. It only
 * limits the reading. ERR_CORRUPT, ERR_IO. ERR_RANGE: the rows of the time exceed
 * ROW_LOOKUP_SIZE_MAX. */
MUST_CHECK enum err_code row_lookup_find(struct row_lookup *l, struct bytes key, int64_t time,
                                         int64_t last_time, struct found_row *out, struct err *e);
/* The tags of a series, which the view owns. Fails like view_find_series(). */
MUST_CHECK enum err_code row_lookup_find_tags(const struct row_lookup *l, struct bytes key,
                                              struct bytes *tags, bool *found, struct err *e);
/* As row_lookup_find() for an ordinary table, where the row id alone decides. */
MUST_CHECK enum err_code row_lookup_find_id(struct row_lookup *l, int64_t row_id,
                                            struct found_row *out, struct err *e);
/* Returns whether deduplication rule 'rule' may apply to a row that is written after the view. A
 * changed setting takes effect only at the next checkpoint, so two rules can be possible. */
bool row_lookup_may_use_rule(const struct tsdb_view *v, const struct table *table,
                             enum dedup_rule rule);

#endif
