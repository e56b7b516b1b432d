/* SPDX-License-Identifier: Apache-2.0 */
/* A scan query (query.h) resolved against the catalog of a view: names have
 * become positions and values are in their stored form. Deletes and tag changes select
 * their series in the same way. Keeps no pointer into the query. One thread. */
#ifndef TIDEMARK_TSDB_QUERY_SCAN_REQUEST_H
#define TIDEMARK_TSDB_QUERY_SCAN_REQUEST_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/series.h"
#include "tsdb/core/arena.h"
#include "tsdb/query/aggregate.h"
#include "tsdb/query/buckets.h"
#include "tsdb/query/predicate.h"

struct rollup_plan;

struct scan_filter {
    size_t position;      /* of the tag in the table */
    struct bytes *any_of; /* stored form, sorted; none: only null matches */
    size_t count;
};

struct scan_request {
    struct table *table; /* borrowed from the catalog */
    uint32_t *positions; /* columns that are read, without the timestamp */
    size_t read_count;
    size_t result_count; /* the first ones: those of the result */
    bool empty;          /* the time range holds nothing */
    int64_t from;
    int64_t until; /* both included */
    struct scan_filter *filters;
    size_t filter_count;
    struct predicate *predicates; /* all must hold */
    size_t predicate_count;
    struct aggregate *aggregates; /* none: the result is rows as they are */
    size_t aggregate_count;
    uint32_t *group_tags; /* positions of tags in the table */
    size_t group_tag_count;
    struct bucket_scale scale; /* of time buckets */
    enum bucket_fill fill;
    enum scan_order order;
    bool newest;    /* only the last row of each series */
    uint64_t limit; /* UINT64_MAX: all */
    uint64_t index; /* whose tags count; UINT64_MAX: those of now */
    bool count_only;
    const struct series *const *series; /* this and the next eleven: as in the query */
    size_t series_count;
    const int64_t *row_ids;
    size_t row_id_count;
    bool series_only;
    bool partial;
    bool shares_strings;
    bool ignores_times;
    const struct query_sieve *sieves;
    size_t sieve_count;
    size_t thread_count;
    uint64_t rows_min;
    uint64_t rows_expected;     /* at most the limit */
    struct rollup_plan *rollup; /* set by the caller; NULL: only rows are read */
    struct arena arena;
};

void scan_request_deinit(struct scan_request *r); /* one of zeros is fine */
/* For a client other than SQL. ERR_INVALID: the scan reads a field whose stored form is not its
 * value. */
MUST_CHECK enum err_code scan_request_need_plain(const struct scan_request *r, struct err *e);
/* ERR_NOT_FOUND (database, table, column, tag), ERR_STATE (as for table_need_id()),
 * ERR_INVALID, ERR_RANGE. After an error there is nothing to free. */
MUST_CHECK enum err_code scan_request_init(struct scan_request *r, const struct catalog *catalog,
                                           const struct tsdb_query *query, struct err *e);

/* The steps of scan_request_init() that a decoder needs. The two checks return ERR_RANGE.
 * 'kind' names the request in the message. */
MUST_CHECK enum err_code scan_request_check_counts(const struct tsdb_query *query, const char *kind,
                                                   struct err *e);
MUST_CHECK enum err_code scan_request_check_value_count(size_t count, struct err *e);
/* Resolves only the table and the time range. The caller may then add up to
 * query->tag_filter_count filters. */
MUST_CHECK enum err_code scan_request_init_range(struct scan_request *r,
                                                 const struct catalog *catalog,
                                                 const struct tsdb_query *query, bool after_gaps,
                                                 struct err *e);
MUST_CHECK enum err_code scan_request_add_tag_filter(struct scan_request *r,
                                                     const struct query_tag_filter *wanted,
                                                     struct err *e);

bool scan_request_matches(const struct scan_request *r, const struct series *s);
/* The key of the only series that can match; false: several can. */
bool scan_request_key(const struct scan_request *r, struct buf *key);

#endif
