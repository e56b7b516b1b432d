/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the rows with a key (row_key.h) without an index, by a scan.
 *
 * The fields that are tags select the series, and a time selects the range. The statistics of
 * blocks help with the other fields. One thread. */
#ifndef TIDEMARK_TSDB_QUERY_KEY_SEARCH_H
#define TIDEMARK_TSDB_QUERY_KEY_SEARCH_H

#include "tsdb/query/query.h"
#include "tsdb/query/row_key.h"

struct key_search {
    const struct tsdb_view *view;
    const struct table *table; /* must belong to the view's catalog */
    const struct key_fields *fields;
    struct bytes key;
    size_t limit; /* the search ends when it has found so many rows; at least 1 */
    struct scan_stop stop;
    const struct key_condition *condition; /* may be NULL */
};

struct key_matches {
    size_t count;
    const struct series *series; /* with 'time', identifies the last matching row */
    int64_t time;
};

/* Runs the search. Fails with ERR_CORRUPT, ERR_IO or ERR_CANCELLED. */
MUST_CHECK enum err_code key_search_run(const struct key_search *q, struct key_matches *out,
                                        struct err *e);
/* Returns a time after which the rows with the key's tags all have distinct times, or INT64_MAX if
 * none is known. The later rows are those that the view's transaction has appended in order to one
 * series. Reads no block. */
int64_t key_search_distinct_after(const struct key_search *q);

#endif
