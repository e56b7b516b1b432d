/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and reads the series in the tables of metrics (tsdb/metrics/metric_tables.h).
 *
 * The context gives the database, the read view and the user, who needs SELECT on the tables. A
 * table that does not exist has no series. */
#ifndef TIDEMARK_SQL_PROMQL_STORED_PROMQL_STORED_H
#define TIDEMARK_SQL_PROMQL_STORED_PROMQL_STORED_H

#include "promql/syntax/promql_syntax.h"
#include "sql/states/sample_views.h"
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

/* --- promql_search.c --- */

/* Describes a search that only lists label names, or the values of one label. */
struct promql_items {
    bool are_names;
    struct bytes name; /* the label whose values are listed, unless 'are_names' is set */
    /* Whether the caller has not listed 'item' from the series visited so far. */
    bool (*lacks)(void *self, struct bytes item);
};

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
/* Returns the matching series as a list of struct promql_stored. Series with equal labels form one
 * item, linked by 'twin'. */
struct sql_list promql_select(struct sql_arena *a, struct sql_list matchers,
                              struct promql_period period);

/* --- promql_views.c: the materialized views that stand for expired samples --- */

struct promql_view {
    struct sample_view offer;
    const struct table *table; /* the table of samples that the view aggregates */
    int64_t width_ms;
    /* The end of the frozen buckets of this view or of a view that it is built on. */
    int64_t frozen_ms;
};

/* The materialized views chosen for a period. Immutable, so that threads can share it. */
struct promql_views {
    /* struct promql_view, best first. Each has frozen buckets at or after the period's start. Only
     * a view with a WHERE clause is followed by another, which covers the series that it lacks. */
    struct sql_list chosen;
    int64_t width_ms;         /* the greatest bucket width in 'chosen'; 0 if it is empty */
    int64_t frozen_ms;        /* the greatest frozen_ms in 'chosen'; 0 if it is empty */
    struct sql_list warnings; /* messages about expired data that the result may lack */
};

/* Whether any materialized view of 't' has frozen buckets at or after the period's start. */
bool promql_has_frozen(const struct sql_context *c, const struct table *t,
                       struct promql_period period);
/* Chooses the materialized views for the period. The arena must belong to the statement's own
 * context, because the views' queries are bound. */
struct promql_views promql_find_views(struct sql_arena *a, struct promql_period period);

/* --- promql_buckets.c --- */

struct aggregate_state;

struct promql_bucket_reading {
    struct sql_arena *arena;
    const struct promql_view *view;
    const struct series *series;
    struct promql_period starts;
    /* A bit for each enum measure_function to read; the view must store them all. */
    unsigned measures;
    /* Called for each bucket in ascending time order. 'states' is indexed by enum
     * measure_function. */
    void (*take)(void *self, const struct aggregate_state *states);
    void *self;
};

void promql_read_buckets(const struct promql_bucket_reading *r);

/* --- promql_history.c: samples from the frozen buckets of a materialized view --- */

/* The samples that represent a frozen bucket. If the view lacks the required aggregate, PROMQL_ENDS
 * is used. */
enum promql_summary {
    PROMQL_ENDS, /* the bucket's first and last samples */
    /* The first and last samples, and between them the maximum if it exceeds the last. */
    PROMQL_ENDS_AND_PEAK,
    /* This and the next two give one sample, at the time of the bucket's last sample. */
    PROMQL_LEAST,
    PROMQL_GREATEST,
    PROMQL_TOTAL, /* the sum */
};

struct promql_history {
    struct promql_views views;
    enum promql_summary summary;
    /* Results for the series that was read last: */
    const struct promql_view *view; /* the view that supplied the buckets, if 'count' is not 0 */
    size_t count; /* the number of leading samples, up to the last one made from a bucket */
    /* For each of the first 'count' samples, how many original samples it represents. */
    const double *weights;
};

/* Prepends samples made from frozen buckets to the float series 's', for the times whose rows have
 * expired. 'series' may be NULL. */
void promql_add_history(struct sql_arena *a, struct promql_history *h, const struct series *series,
                        struct promql_period period, struct promql_series *s);

/* --- promql_reader.c --- */

struct promql_reading {
    struct sql_context *context;
    struct sql_list stored;
    struct promql_period period;
    bool only_newest; /* the caller needs only the last sample of each series */
    /* Called for each series that has samples or stale markers, in the order of 'stored'. A
     * histogram has the hint METRIC_RESET_GAUGE or METRIC_RESET_UNKNOWN. Series with equal labels
     * are merged, and at equal times the first one's sample wins. 's' is valid only during the
     * call. */
    void (*take)(void *self, const struct promql_series *s);
    void *self;
    struct promql_history *history; /* may be NULL */
    bool only_times;                /* each sample is given as the float 0 */
};

void promql_read(const struct promql_reading *reading);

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
