/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the rows that a kept checkpoint protects, without reading any. A materialized view has
 * its buckets counted. Any thread. */
#ifndef TIDEMARK_TSDB_KEPT_KEPT_ROWS_H
#define TIDEMARK_TSDB_KEPT_KEPT_ROWS_H

#include "tsdb/state/version.h"

/* The rows of the parts in an inclusive range of times. It is 0 only if there are none. */
uint64_t kept_rows_in_parts(const struct version *v, const struct table *t, int64_t first,
                            int64_t last);
uint64_t kept_rows_in_memory(const struct version *v, const struct table *t);
/* Whether the table may have got rows between the last checkpoint and the entry 'index'. */
bool kept_rows_are_newer(const struct version *v, const struct table *t, uint64_t index);

#endif
