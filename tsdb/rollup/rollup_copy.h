/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the frozen buckets of a materialized view as records (rollup_export.h) for its successor,
 * which reads the rewritten table.
 *
 * The new table may have other tags. Each old series therefore gets its new tags first, and the
 * series are sorted by those, in batches. Series that then have the same tags become one, and their buckets are
 * merged. No view reads a tag that changes, so it shows the same groups as before.
 *
 * The first record has only the frozen boundary. One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_COPY_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_COPY_H

#include "tsdb/rollup/rollup_export.h"

struct rollup_copy;

/* 'v' and 'tags' must outlive the copy, and 'view' must belong to its catalog. */
struct rollup_copy *rollup_copy_open(const struct tsdb_view *v, const struct table *view,
                                     const struct rollup_tag_source *tags, size_t tag_count,
                                     struct rollup_engine *engine);
void rollup_copy_close(struct rollup_copy *x); /* NULL is fine */

/* Gets the next record, like rollup_export_next(). */
MUST_CHECK enum err_code rollup_copy_next(struct rollup_copy *x, struct bytes *record, bool *done,
                                          struct err *e);

/* Like rollup_compute_take_gap(). */
bool rollup_copy_take_gap(struct rollup_copy *x, struct rollup_gap *out);

/* The frozen boundary of a view. INT64_MIN: it has none, and there are no records. */
int64_t rollup_frozen_in(const struct tsdb_view *v, const struct table *view);

#endif
