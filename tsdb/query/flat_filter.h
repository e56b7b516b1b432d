/* SPDX-License-Identifier: Apache-2.0 */
/* Tests the filters of a scan on flat columns (flat_column.h), and each string of a dictionary only
 * once. The rows must be adjacent. keep[i] is cleared for each row that fails. Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_FLAT_FILTER_H
#define TIDEMARK_TSDB_QUERY_FLAT_FILTER_H

#include "tsdb/codec/flat_column.h"
#include "tsdb/query/predicate.h"

void flat_filter_test(const struct predicate *p, const struct flat_column *c, struct flat_rows rows,
                      uint8_t *keep);
/* Whether a sieve of numbers may pass one in the inclusive range. */
bool flat_filter_may_pass(const struct query_sieve *s, int64_t least, int64_t greatest);
/* For a sieve with a list. Numbers between those of the list may pass. */
void flat_filter_sift(const struct query_sieve *s, const struct flat_column *c,
                      struct flat_rows rows, uint8_t *keep);

#endif
