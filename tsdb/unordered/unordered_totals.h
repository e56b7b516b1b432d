/* SPDX-License-Identifier: Apache-2.0 */
/* The unordered scan of partial counts, sums and extremes (struct query_unordered).
 *
 * The positions are dealt to the partitions in turn, and each partition has buckets of its own. These
 * are merged and returned at the end, or when they have grown large. So one bucket may be returned
 * several times. The result does not depend on which threads read the partitions.
 *
 * The functions implement those of scan.h with similar names. One thread at a time, except in
 * unordered_totals_read_partition(). The list must outlive the scan. */
#ifndef TIDEMARK_TSDB_UNORDERED_UNORDERED_TOTALS_H
#define TIDEMARK_TSDB_UNORDERED_UNORDERED_TOTALS_H

#include "tsdb/query/batch_builder.h"
#include "tsdb/unordered/source_list.h"

struct unordered_totals;

struct unordered_totals *unordered_totals_open(const struct source_list *l);
void unordered_totals_close(struct unordered_totals *s); /* NULL is fine */
size_t unordered_totals_size(const struct unordered_totals *s);
MUST_CHECK enum err_code unordered_totals_next(struct unordered_totals *s, size_t row_count_max,
                                               struct batch_builder *out, struct err *e);
size_t unordered_totals_partition_count(const struct unordered_totals *s);
MUST_CHECK enum err_code unordered_totals_read_partition(struct unordered_totals *s,
                                                         size_t partition, struct err *e);

#endif
