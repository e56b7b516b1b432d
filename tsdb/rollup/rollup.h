/* SPDX-License-Identifier: Apache-2.0 */
/* Defines a materialized view: turns the aggregates of its query into what it stores
 * (tsdb/catalog/rollup_definition.h). docs/internals/rollups.md describes the whole. Any thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_H

#include "tsdb/catalog/catalog.h"
#include "tsdb/query/aggregate.h"

struct rollup_wish {
    struct bucket_scale scale;                /* in the time precision of the base table */
    const struct query_aggregate *aggregates; /* over columns of the base table */
    size_t aggregate_count;
    /* Nonzero only for a state view, whose buckets the SQL executor computes. Its 'aggregates' are
     * counts that merely list the columns that it reads. A stacked state view inherits all of this
     * from its source. */
    uint64_t signature;
    bool reads_tags;
};

/* Turns an unfinished view into a materialized view, and adds its dependencies. 'from' is a
 * time-series table, or the materialized view to stack on. ERR_INVALID, ERR_RANGE, ERR_NOT_FOUND:
 * the message says why the view cannot be kept exact. */
MUST_CHECK enum err_code rollup_define(struct table *view, const struct catalog *catalog,
                                       const struct table *from, const struct rollup_wish *wish,
                                       struct err *e);

/* Returns the position in a bucket of the first word of an aggregate's state, or SIZE_MAX if the
 * view does not store it. */
size_t rollup_word_of(const struct rollup_definition *d, const struct aggregate *a);

/* A level of history completes some states from other measures. FIRST and LAST with nulls need the
 * time of the bucket's first or last row, and DROPS needs its first and last value. Gives the first
 * words of those measures, and returns their number. */
size_t rollup_further_words(const struct rollup_definition *d, const struct aggregate *a,
                            size_t words[2]);

/* Returns how many words of a bucket the aggregate's state occupies. */
size_t rollup_state_word_count(const struct aggregate *a);

#endif
