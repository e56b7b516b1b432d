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
    size_t position;      /* position of the tag in the table */
    struct bytes *any_of; /* sorted values in stored form; if empty, only null matches */
    size_t count;
};

struct scan_request {
    struct table *table; /* borrowed from the catalog */
    uint32_t *positions; /* columns that are read, without the timestamp */
    size_t read_count;
    size_t result_count; /* how many of the first 'positions' are result columns */
    bool empty;          /* the time range is empty */
    int64_t from;
    int64_t until; /* 'from' and 'until' are inclusive */
    struct scan_filter *filters;
    size_t filter_count;
    struct predicate *predicates; /* all must hold */
    size_t predicate_count;
    struct aggregate *aggregates; /* without aggregates, the scan returns raw rows */
    size_t aggregate_count;
    uint32_t *group_tags; /* positions of tags in the table */
    size_t group_tag_count;
    struct bucket_scale scale; /* width and origin of the time buckets */
    enum bucket_fill fill;
    enum scan_order order;
    bool newest;    /* only the last row of each series */
    uint64_t limit; /* maximum result rows; UINT64_MAX: no limit */
    uint64_t index; /* tags are matched as of this log index; UINT64_MAX: the current tags */
    bool count_only;
    /* The fields from here to 'rows_min' are copied from struct tsdb_query. */
    const struct series *const *series;
    size_t series_count;
    const int64_t *row_ids;
    size_t row_id_count;
    bool series_only;
    bool partial;
    bool shares_strings;
    bool ignores_times;
    const struct query_sieve *sieves;
    size_t sieve_count;
    const struct query_unordered *unordered;
    size_t thread_count;
    uint64_t rows_min;
    uint64_t rows_expected; /* at most the limit */
    bool has_ended;         /* series_search_add_ended() has made 'series', whose ids ascend */
    /* Materialized views to read, set by the caller; NULL: read only rows. */
    struct rollup_plan *rollup;
    struct arena arena;
};

void scan_request_deinit(struct scan_request *r); /* accepts a zeroed struct */
/* For a client other than SQL. ERR_INVALID: the scan reads a field whose stored form is not its
 * value. */
MUST_CHECK enum err_code scan_request_need_plain(const struct scan_request *r, struct err *e);
/* Resolves a query against the catalog. Fails with ERR_NOT_FOUND (database, table, column, tag),
 * ERR_STATE (as for table_need_id()), ERR_INVALID, ERR_RANGE. After an error there is nothing to
 * free. */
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
/* Builds the series key if the filters allow only one series. Returns false if several can
 * match. */
bool scan_request_key(const struct scan_request *r, struct buf *key);

#endif
