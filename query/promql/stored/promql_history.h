/* SPDX-License-Identifier: Apache-2.0 */
/* The history of a series: what frozen buckets tell about samples whose rows have expired.
 *
 *   views ──► frozen buckets ──► spans, followed by the rows
 *
 * A view is a level of KEEP or a materialized view of the user. Each time of a series has one
 * source, which is one view or the rows. A struct promql_history belongs to one thread. */
#ifndef TIDEMARK_SQL_PROMQL_STORED_PROMQL_HISTORY_H
#define TIDEMARK_SQL_PROMQL_STORED_PROMQL_HISTORY_H

#include "promql/stored/promql_stored.h"
#include "sql/states/sample_views.h"

/* --- promql_views.c: the views that stand for expired samples --- */

/* A gap in a view's coverage (tsdb/rollup/rollup_coverage.h). */
struct promql_gap {
    const char *warning;
    uint64_t series_hash; /* 0: all series */
    unsigned cause_bit;
    bool is_loss;
};

struct promql_view {
    struct sample_view offer;
    const struct table *table; /* the table that the view aggregates */
    int64_t width_ms;
    int64_t until_ms;                /* the view serves the times before this one */
    const struct promql_view *finer; /* serves the times from 'until_ms' on; may be NULL */
    struct sql_list gaps;            /* struct promql_gap: those within the period */
};

/* The views chosen for a period. Immutable, so that threads can share it. */
struct promql_views {
    /* struct promql_view, best first. Each has frozen buckets at or after the period's start. Only
     * a view with a WHERE clause is followed by another, which covers the series that it lacks. */
    struct sql_list chosen[PROMQL_TABLE_COUNT];
    int64_t width_ms;         /* the greatest bucket width; 0 if no view is chosen */
    bool lacks_histograms;    /* a view has the floats, and none would have expired histograms */
    struct sql_list warnings; /* messages about expired data that the result may lack */
};

/* Whether any view of 't' has frozen buckets at or after the period's start. */
bool promql_has_frozen(const struct sql_context *c, const struct table *t,
                       struct promql_period period);
/* The same for the views that are no level of KEEP. */
bool promql_has_own_frozen(const struct sql_context *c, const struct table *t,
                           struct promql_period period);
/* Chooses the views for the period. The arena must belong to the statement's own context, because
 * the views' queries are bound. */
struct promql_views promql_find_views(struct sql_arena *a, struct promql_period period);
/* Says which times come from the view, and at which resolution. */
const char *promql_describe_view(struct sql_arena *a, const struct promql_view *h);

/* --- promql_buckets.c --- */

/* What a function needs of a bucket besides its first and last sample. */
enum promql_summary {
    PROMQL_ENDS,
    PROMQL_DROPS, /* the sum of the values before each decrease; of a histogram, of its counts */
    PROMQL_LEAST,
    PROMQL_GREATEST,
    PROMQL_TOTAL,
    PROMQL_NUMBER_OF, /* only the count, which every span has */
};

#define PROMQL_NEVER INT64_MAX

/* Consecutive samples of a series, of which only the first, the last and a summary are known. */
struct promql_span {
    int64_t first_ms;
    int64_t last_ms;
    int64_t stale_ms; /* the stale marker that follows the last sample, or PROMQL_NEVER */
    struct promql_sample first;
    struct promql_sample last;
    double count;
    double summary;
};

/* A bucket as its view stores it. In 'span', an end that the view lacks has the time PROMQL_NEVER,
 * and an end may be a stale marker. */
struct promql_frozen {
    struct promql_span span;
    int64_t start_ms;
    int64_t end_ms; /* exclusive */
    uint64_t row_count;
    /* What span.summary holds. MEASURE_COUNT: nothing. */
    enum measure_function measure;
};

struct promql_bucket_reader;

/* The reader lives in the arena. It holds other memory from its first use until it is closed. */
struct promql_bucket_reader *promql_buckets_open(struct sql_arena *a, const struct promql_view *h,
                                                 enum promql_summary summary);
void promql_buckets_close(struct promql_bucket_reader *r);
/* Whether the view has ever stored a bucket of the series. */
bool promql_buckets_cover(struct promql_bucket_reader *r, const struct series *series);
/* Whether a bucket that was read may count its late samples twice, or not at all. */
bool promql_buckets_have_doubts(const struct promql_bucket_reader *r);
void promql_buckets_begin(struct promql_bucket_reader *r, const struct series *series,
                          struct promql_period starts);
/* Reads the next bucket by time, or returns false. Its histograms live in 'scratch'. */
bool promql_buckets_next(struct promql_bucket_reader *r, struct sql_arena *scratch,
                         struct promql_frozen *out);

/* --- promql_spans.c --- */

/* Ascending by time and disjoint. */
struct promql_spans {
    struct promql_span *items;
    size_t count;
    size_t capacity;
};

static inline struct promql_span promql_span_of(int64_t ms, struct promql_sample sample,
                                                enum promql_summary summary)
{
    return (struct promql_span){
        ms, ms, PROMQL_NEVER, sample, sample, 1, summary == PROMQL_DROPS ? 0 : sample.value};
}

/* Combines the summaries of two sets of samples. */
double promql_summary_add(enum promql_summary summary, double x, double y);
/* Returns the place of a new last span. */
struct promql_span *promql_spans_add(struct sql_arena *a, struct promql_spans *s);
/* Notes a stale marker after the last span, if there is one. */
void promql_spans_end(struct promql_spans *s, int64_t stale_ms);
/* Merges the spans from 'middle' on with those before. Of two that end together, only the one
 * before 'middle' counts. Others that overlap become one. */
void promql_spans_merge(struct sql_arena *scratch, struct promql_spans *s, size_t middle,
                        enum promql_summary summary);
/* Returns the first and last sample of each span, followed by the rows. With 'shows_resets', a span
 * whose summary is positive has a decrease. */
struct promql_series promql_spans_expand(struct sql_arena *a, const struct promql_spans *s,
                                         const struct promql_series *rows, bool shows_resets);

/* --- promql_history.c --- */

/* The warnings for promql_source.is_incomplete and promql_views.lacks_histograms. */
#define PROMQL_LACKS_LAST                                                                          \
    "expired samples are missing: some buckets were stored without last(value, time)"
#define PROMQL_LACKS_HISTOGRAMS                                                                    \
    "native histograms may be missing for expired times, because the table \"histograms\" has no " \
    "KEEP"

struct promql_source {
    const struct promql_view *view;
    struct promql_bucket_reader *reader;
    bool is_used;
    bool is_incomplete;   /* a bucket has samples, but not its last one */
    bool is_estimated;    /* a span's summary had to be guessed */
    struct sql_list gaps; /* struct promql_gap: of each cause, the first that a series has met */
    unsigned cause_bits;  /* of those */
};

struct promql_history {
    struct sql_arena *arena;
    struct promql_views views;
    /* Only the spans that touch this period are given. The rows must be read views.width_ms past
     * both of its ends, unless 'only_presence' is set. */
    struct promql_period period;
    enum promql_summary summary;
    bool only_stored;   /* a span's ends must be real samples */
    bool interpolates;  /* a first sample that the view lacks lies between its neighbors */
    bool only_presence; /* one span of a series is enough */
    /* Results: */
    struct promql_spans spans; /* of the series that was read last */
    bool has_histograms;       /* that series may have some */
    struct sql_list sources;   /* struct promql_source */
};

/* Adds the spans of a stored series to h->spans, and removes the rows that they stand for. */
void promql_history_add(struct promql_history *h, struct sql_arena *scratch,
                        const struct promql_stored *stored, struct promql_series *rows);
/* Turns the rows up to the last span into spans, so that all others follow it. */
void promql_history_finish(struct promql_history *h, struct sql_arena *scratch,
                           struct promql_series *rows);
/* Frees what the readers hold. The history can be used again. */
void promql_history_release(struct promql_history *h);

#endif
