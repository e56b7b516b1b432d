/* SPDX-License-Identifier: Apache-2.0 */
/* Defines a materialized view: turns the aggregates of its query into what it stores
 * (tsdb/catalog/rollup_definition.h). docs/internals/rollups.md describes the whole. Any thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_H

#include "tsdb/catalog/catalog.h"
#include "tsdb/query/aggregate.h"

struct rollup_wish {
    struct bucket_scale scale;                /* in the precision of the table that has the rows */
    const struct query_aggregate *aggregates; /* of columns of that table */
    size_t aggregate_count;
    /* Of a state view; else 0. Its aggregates are counts of the columns that it reads. A stacked
     * one takes all from its source. */
    uint64_t signature;
    bool reads_tags;
};

/* Makes a view that is not finished yet a materialized one, and adds its dependencies. 'from' is a
 * time-series table or a hypertable, or the materialized view to stack on. ERR_INVALID, ERR_RANGE
 * and ERR_NOT_FOUND say why it cannot be kept exact. */
MUST_CHECK enum err_code rollup_define(struct table *view, const struct catalog *catalog,
                                       const struct table *from, const struct rollup_wish *wish,
                                       struct err *e);

/* The first word of a bucket with the state of a partial aggregate. SIZE_MAX: it has none. */
size_t rollup_word_of(const struct rollup_definition *d, const struct aggregate *a);

/* The number of words from there on that the state needs. */
size_t rollup_state_word_count(const struct aggregate *a);

#endif
