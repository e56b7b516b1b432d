/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows of a part that a newer part replaces.
 *
 * Such a row has no tombstone, and only a merge of both parts and of all between them removes it.
 * That merge may be too large, or may need cold parts. The search reads only times, and only where
 * the times of parts overlap. It may wait for the object store. Any one thread. */
#ifndef TIDEMARK_TSDB_TRANSACTION_REPLACED_ROWS_H
#define TIDEMARK_TSDB_TRANSACTION_REPLACED_ROWS_H

#include "tsdb/catalog/series.h"
#include "tsdb/tsdb.h"

struct table;

struct wanted_row {
    const struct series *series;
    int64_t time;
};

/* A zeroed struct is an empty list. The owner frees 'items'. */
struct wanted_rows {
    struct wanted_row *items;
    size_t count;
    size_t capacity;
};

/* Appends to 'out' the rows of a stored table that a newer part replaces. One call covers a limited
 * number of series, in ascending id order from *series_id. A row may be listed twice, and the last
 * series may be incomplete. Advances *series_id, to UINT64_MAX after the table's last series.
 * Considers only parts that begin at or before log index 'index'. The errors are those of
 * row_merge_next(). */
MUST_CHECK enum err_code replaced_rows_find(const struct tsdb_view *v, const struct table *t,
                                            uint64_t index, uint64_t *series_id,
                                            struct wanted_rows *out, struct err *e);

#endif
