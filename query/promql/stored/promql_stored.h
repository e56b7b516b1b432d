/* SPDX-License-Identifier: Apache-2.0 */
/* Finds and reads the series in the tables of metrics (tsdb/metrics/metric_tables.h).
 *
 * The context gives the database, the view and the user, who needs SELECT on the tables. A table
 * that does not exist has no series. */
#ifndef TIDEMARK_SQL_PROMQL_STORED_PROMQL_STORED_H
#define TIDEMARK_SQL_PROMQL_STORED_PROMQL_STORED_H

#include "promql/syntax/promql_syntax.h"
#include "sql/states/sample_views.h"
#include "tsdb/metrics/series_gaps.h"
#include "tsdb/query/scan.h"

enum promql_table { PROMQL_FLOATS, PROMQL_HISTOGRAMS, PROMQL_TABLE_COUNT };

/* A series of a table. Its twins have the same labels, in the other table or in another spelling. */
struct promql_stored {
    struct bytes labels;
    const struct series *series;
    const struct promql_stored *twin; /* the next: histograms first, then the newest; may be NULL */
    uint32_t position;                /* among the series of the table */
    enum promql_table table;
    unsigned vgroup;
    bool is_plain; /* two plain series of one table never have the same labels */
};

/* Both ends are included. */
struct promql_period {
    int64_t from_ms;
    int64_t to_ms;
};

/* --- promql_search.c --- */

/* For a caller that lists only the names of labels, or the values of one. */
struct promql_items {
    bool are_names;
    struct bytes name;                            /* whose values they are otherwise */
    bool (*lacks)(void *self, struct bytes item); /* despite the series that it was given */
};

struct promql_search {
    struct sql_context *context;
    struct sql_list matchers;
    struct promql_period period; /* a series that is found may still have no sample in it */
    void (*visit)(void *self, const struct promql_stored *s); /* borrows 's' */
    void *self;
    /* Not NULL: the search may skip series that add no item, and visit others twice. */
    const struct promql_items *items;
};

/* Visits the series of one table after those of the other. */
void promql_search(const struct promql_search *search);
/* The same as a list of struct promql_stored, with one item for each set of twins. */
struct sql_list promql_select(struct sql_arena *a, struct sql_list matchers,
                              struct promql_period period);

/* --- promql_views.c: the materialized views that stand for expired samples --- */

struct promql_view {
    struct sample_view offer;
    const struct table *table; /* of the samples */
    int64_t width_ms;
    int64_t frozen_ms; /* where its frozen buckets end, or those of a view beneath it */
};

/* Immutable, so that threads can share it. */
struct promql_views {
    /* Of struct promql_view, the best first. Each has frozen buckets from the period on. Only a
     * view with a condition is followed by another, for the series that it lacks. */
    struct sql_list chosen;
    int64_t width_ms;         /* the greatest among them; 0: there is none */
    int64_t frozen_ms;        /* the same */
    struct sql_list warnings; /* texts on the history that a result may lack */
};

/* Whether any view of 't' has frozen buckets from the period on. */
bool promql_has_frozen(const struct sql_context *c, const struct table *t,
                       struct promql_period period);
/* Needs the context of the statement, because it binds the queries of views. */
struct promql_views promql_find_views(struct sql_arena *a, struct promql_period period);

/* --- promql_buckets.c --- */

struct aggregate_state;

struct promql_bucket_reading {
    struct sql_arena *arena;
    const struct promql_view *view;
    const struct series *series;
    struct promql_period starts;
    unsigned measures; /* a bit for each wanted enum measure_function; the view has them */
    /* Gets the buckets by ascending time. 'states' is indexed by enum measure_function. */
    void (*take)(void *self, const struct aggregate_state *states);
    void *self;
};

void promql_read_buckets(const struct promql_bucket_reading *r);

/* --- promql_history.c: samples from the frozen buckets of a materialized view --- */

/* What stands for a bucket. If the view lacks that aggregate, its ends do. */
enum promql_summary {
    PROMQL_ENDS,          /* its first and its last sample */
    PROMQL_ENDS_AND_PEAK, /* and between them its greatest value, if the last is less */
    PROMQL_LEAST,         /* these three are one sample, at the time of the last */
    PROMQL_GREATEST,
    PROMQL_TOTAL, /* the sum */
};

struct promql_history {
    struct promql_views views;
    enum promql_summary summary;
    /* Of the series that was read last. */
    const struct promql_view *view; /* that gave its buckets, if 'count' is not 0 */
    size_t count;                   /* so many of its first samples end with the last bucket */
    const double *weights;          /* the stored samples that each of those counts for */
};

/* Adds the buckets whose samples the floats of 's' lack. 'series' may be NULL. */
void promql_add_history(struct sql_arena *a, struct promql_history *h, const struct series *series,
                        struct promql_period period, struct promql_series *s);

/* --- promql_reader.c --- */

struct promql_reading {
    struct sql_context *context;
    struct sql_list stored;
    struct promql_period period;
    bool only_newest; /* the caller needs only the last sample of each series */
    /* Gets each series that has samples or stale markers, in the order of the list. A histogram
     * has the hint METRIC_RESET_GAUGE or METRIC_RESET_UNKNOWN. Twins are merged, and the first with a
     * sample at a time gives that one. All is borrowed. */
    void (*take)(void *self, const struct promql_series *s);
    void *self;
    struct promql_history *history; /* may be NULL */
    bool only_times;                /* each sample is given as the float 0 */
};

void promql_read(const struct promql_reading *reading);

/* --- promql_scans.c: a scan under a guard --- */

struct promql_scan {
    struct sql_context *context;
    struct tsdb_scan *scan;
    const struct scan_batch *batch; /* NULL before the first */
    size_t accounted;
    struct sql_undo undo;
};

/* NULL: there is none. Checks the user's right, and the types of the fields. */
const struct table *promql_find_table(struct sql_context *c, const char *name);
const struct table *promql_find_samples(struct sql_context *c, enum promql_table table);
/* The position of a text tag in the batches of the table. */
size_t promql_find_tag(struct sql_context *c, const struct table *t, const char *name);
/* Its table is the same as 't', with the series of its view. */
struct series_gaps promql_gaps_of(struct sql_context *c, const struct table *t,
                                  struct promql_period period);
/* Adds the table and the period to the query. Scans are closed in the reverse order. */
void promql_scan_open(struct promql_scan *s, struct sql_context *c, const struct table *t,
                      struct tsdb_query query, struct promql_period period);
bool promql_scan_next(struct promql_scan *s); /* false: the end */
void promql_scan_close(struct promql_scan *s);

#endif
