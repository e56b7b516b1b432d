/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and reads the series in the tables of metrics (tsdb/metrics/metric_tables.h).
 *
 * The context gives the database, the read view and the user, who needs SELECT on the tables. A
 * table that does not exist has no series. */
#ifndef TIDEMARK_SQL_PROMQL_STORED_PROMQL_STORED_H
#define TIDEMARK_SQL_PROMQL_STORED_PROMQL_STORED_H

#include "promql/syntax/promql_syntax.h"
#include "tsdb/metrics/series_gaps.h"
#include "tsdb/query/scan.h"

enum promql_table { PROMQL_FLOATS, PROMQL_HISTOGRAMS, PROMQL_TABLE_COUNT };

/* A stored series. Its twins are the stored series with equal labels, either in the other table
 * (floats or histograms) or with differently written tags. */
struct promql_stored {
    struct bytes labels;
    const struct series *series;
    /* The next series with equal labels, or NULL; histograms come first, then the newest series. */
    const struct promql_stored *twin;
    uint32_t position; /* index among the series of the table */
    enum promql_table table;
    unsigned vgroup;
    /* The tags are in canonical form, so no other such series of the table has equal labels. */
    bool is_plain;
};

/* A time range that includes both ends. */
struct promql_period {
    int64_t from_ms;
    int64_t to_ms;
};

/* Clamps a client's time to the range of PromQL. */
static inline int64_t promql_within_limit(int64_t ms)
{
    ms = ms < PROMQL_LIMIT_TIME_MS ? ms : PROMQL_LIMIT_TIME_MS;
    return ms > -PROMQL_LIMIT_TIME_MS ? ms : -PROMQL_LIMIT_TIME_MS;
}

/* --- promql_search.c --- */

/* Describes a search that only lists label names, or the values of one label. */
struct promql_items {
    bool are_names;
    struct bytes name; /* the label whose values are listed, unless 'are_names' is set */
    /* Whether the caller has not listed 'item' from the series visited so far. */
    bool (*lacks)(void *self, struct bytes item);
    /* Lists the items of a series if that needs no scan. False: the series must be visited. */
    bool (*settles)(void *self, const struct promql_stored *s);
};

/* A search for items tries one series of each value, and in each further round this many times as
 * many of the values that are still missing. */
enum { PROMQL_ROUND_GROWTH = 4 };

/* Whether the matcher accepts exactly a list of non-empty values. The list is sorted, so an empty
 * value would be first. */
static inline bool promql_is_list(const struct promql_matcher *m)
{
    return !m->is_negated && m->value_count > 0 && m->values[0].size > 0;
}

struct promql_search {
    struct sql_context *context;
    struct sql_list matchers;
    /* A series that is found may still have no sample in this period. */
    struct promql_period period;
    void (*visit)(void *self, const struct promql_stored *s); /* borrows 's' */
    void *self;
    /* If set, the search may skip series that add no new name or value, and may visit others
     * twice. */
    const struct promql_items *items;
};

/* Calls 'visit' for each matching series, one table after the other. */
void promql_search(const struct promql_search *search);
/* The same for a visitor that keeps no series. The ended ones then take no memory. */
void promql_search_in_passing(const struct promql_search *search);
/* Returns the matching series as a list of struct promql_stored. Series with equal labels form one
 * item, linked by 'twin'. */
struct sql_list promql_select(struct sql_arena *a, struct sql_list matchers,
                              struct promql_period period);

/* --- promql_external.c: the series as a client of several clusters sees them --- */

/* Tests the matchers of external labels, and removes them. Returns false if one does not match. */
bool promql_match_external(struct sql_arena *a, struct sql_list *matchers, struct bytes external);
/* Like promql_select(), as if each series had the label set 'external' too. Fails if a series has
 * another value for one of those labels. */
struct sql_list promql_select_with(struct sql_arena *a, struct sql_list matchers,
                                   struct promql_period period, struct bytes external);
/* Sorts struct promql_stored by labels, so that the client can merge several streams. */
void promql_stored_sort(struct sql_list stored);

/* --- promql_ended.c --- */

struct promql_ended_search {
    const struct promql_search *search;
    enum promql_table table;
    const struct series_gaps *gaps;                      /* the table, its view and the period */
    const size_t *places;                                /* of each enum metric_tag in the table */
    void (*examine)(void *self, const struct series *s); /* 's' is valid only during the call */
    void *self;
};

/* Calls 'examine' for the woken and ended series that the search may need. */
void promql_search_ended(const struct promql_ended_search *request);

/* --- promql_reader.c --- */

struct promql_history;

/* Returns the index of the first sample from 'at' on that is later than 'time_ms'. */
static inline size_t promql_skip_until(const struct promql_series *samples, size_t at,
                                       int64_t time_ms)
{
    while (at < samples->count && samples->times[at] <= time_ms) {
        at++;
    }
    return at;
}

struct promql_reading {
    struct sql_context *context;
    struct sql_list stored;
    struct promql_period period;
    bool only_newest; /* the caller needs only the last sample of each series */
    /* Called for each series that has samples, stale markers or spans, in the order of 'stored'. A
     * histogram has the hint METRIC_RESET_GAUGE or METRIC_RESET_UNKNOWN. Series with equal labels
     * are merged, and at equal times the first one's sample wins. 's' is valid only during the
     * call. */
    void (*take)(void *self, const struct promql_series *s);
    void *self;
    struct promql_history *history; /* may be NULL */
    bool only_times;                /* each sample is given as the float 0 */
};

void promql_read(const struct promql_reading *reading);
/* Decodes a stored histogram into the arena. The caller sets the count and the sum of 'decoded',
 * which is scratch space, and releases it. */
struct promql_sample promql_decode(struct sql_arena *a, struct metric_histogram *decoded,
                                   struct bytes buckets);

/* --- promql_scans.c: table scans that are released if the statement is aborted --- */

struct promql_scan {
    struct sql_context *context;
    struct tsdb_scan *scan;
    const struct scan_batch *batch; /* NULL before the first batch */
    size_t accounted;
    struct sql_undo undo;
};

/* Both return NULL if the table does not exist. They check the user's rights and the column
 * types. */
const struct table *promql_find_table(struct sql_context *c, const char *name);
const struct table *promql_find_samples(struct sql_context *c, enum promql_table table);
/* The position of a text tag in the batches of the table. */
size_t promql_find_tag(struct sql_context *c, const struct table *t, const char *name);
/* Converts milliseconds to the unit of the table, and saturates on overflow. */
int64_t promql_table_time(const struct table *t, int64_t ms);
/* Prepares a filter for the series that have no rows in the period. The result's table is 't' as
 * the read view sees it. */
struct series_gaps promql_gaps_of(struct sql_context *c, const struct table *t,
                                  struct promql_period period);
/* Opens a scan of 'query' on table 't' for the period. Scans must be closed in reverse order of
 * opening. */
void promql_scan_open(struct promql_scan *s, struct sql_context *c, const struct table *t,
                      struct tsdb_query query, struct promql_period period);
bool promql_scan_next(struct promql_scan *s); /* returns false at the end */
void promql_scan_close(struct promql_scan *s);

#endif
