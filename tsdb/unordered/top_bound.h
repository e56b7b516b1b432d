/* SPDX-License-Identifier: Apache-2.0 */
/* Drops the rows that cannot be among the first n in the order of one column (struct query_top).
 *
 * Each value has a rank of 64 bits, which never contradicts the order. A heap holds the n lowest ranks
 * so far. Only a row with a higher rank than all of those is dropped, so ties stay, and so do nulls.
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_UNORDERED_TOP_BOUND_H
#define TIDEMARK_TSDB_UNORDERED_TOP_BOUND_H

#include "tsdb/codec/flat_column.h"
#include "tsdb/query/query.h"

struct top_bound {
    struct query_top wanted;
    enum value_type type;
    int64_t *ranks; /* the highest first; INT64_MAX stands for a missing row */
};

void top_bound_init(struct top_bound *t, struct query_top wanted, enum value_type type);
/* The copy knows the rows that 'from' has seen. */
void top_bound_copy(struct top_bound *t, const struct top_bound *from);
void top_bound_deinit(struct top_bound *t); /* accepts a zeroed struct */
/* Takes up to LIMIT_BLOCK_ROWS_MAX rows. Lists the positions of those that stay, and returns their
 * number. */
size_t top_bound_add(struct top_bound *t, const struct flat_column *c, struct flat_rows rows,
                     uint16_t *kept);
/* For integers: narrows an inclusive range to the values that can still stay. */
void top_bound_narrow(const struct top_bound *t, int64_t *low, int64_t *high);

#endif
