/* SPDX-License-Identifier: Apache-2.0 */
/* The input of a scan (scan.h): which rows of which table to read, and what to
 * compute from them. The fields mean what those of tidemark.v1.ScanRequest mean.
 *
 * A query that is zero except for 'database' and 'table' reads the whole table.
 * Values are in the text form of value_parse_tag(). All memory is borrowed. */
#ifndef TIDEMARK_TSDB_QUERY_QUERY_H
#define TIDEMARK_TSDB_QUERY_QUERY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"

struct series;

/* The values match tidemark.v1.Comparison. */
enum comparison {
    COMPARISON_EQUAL = 1,
    COMPARISON_NOT_EQUAL = 2,
    COMPARISON_LESS = 3,
    COMPARISON_LESS_OR_EQUAL = 4,
    COMPARISON_GREATER = 5,
    COMPARISON_GREATER_OR_EQUAL = 6,
    COMPARISON_IS_NULL = 7,
    COMPARISON_IS_NOT_NULL = 8,
};

/* The values match tidemark.v1.Function. */
enum aggregate_function {
    AGGREGATE_COUNT = 1,
    AGGREGATE_SUM = 2,
    AGGREGATE_AVG = 3,
    AGGREGATE_MIN = 4,
    AGGREGATE_MAX = 5,
    AGGREGATE_FIRST = 6,
    AGGREGATE_LAST = 7,
    AGGREGATE_STDDEV = 8,
    /* Only in a partial scan of one series: the sum of the values before each decrease. */
    AGGREGATE_DROPS = 9,
};

/* The values match tidemark.v1.Order. */
enum scan_order {
    SCAN_BY_SERIES = 0, /* series by series or group by group, each in ascending time */
    SCAN_TIME_ASCENDING = 1,
    SCAN_TIME_DESCENDING = 2,
};

/* The values match tidemark.v1.Fill. */
enum bucket_fill {
    BUCKET_FILL_NONE = 0,
    BUCKET_FILL_NULL = 1,
    BUCKET_FILL_PREVIOUS = 2,
    BUCKET_FILL_LINEAR = 3,
};

/* Bucket n covers the times [origin + n * width, origin + (n + 1) * width). */
struct bucket_scale {
    int64_t width; /* 0: one bucket for all time */
    int64_t origin;
};

/* Selects the series whose tag has one of the values. */
struct query_tag_filter {
    struct bytes tag;
    const struct bytes *any_of;
    size_t count; /* 0 selects the series whose tag is null */
};

/* The values from 'low' to 'high', both included. */
struct query_range {
    int64_t low, high;          /* bounds for signed integers, BOOL and TIMESTAMP */
    double real_low, real_high; /* bounds for DOUBLE and FLOAT */
    bool has_nan;
};

/* Selects the rows whose value satisfies the comparison. A null satisfies only IS_NULL. A NaN
 * satisfies only NOT_EQUAL and IS_NOT_NULL, unless a range sets 'has_nan'. */
struct query_column_filter {
    struct bytes column; /* not the timestamp column */
    enum comparison comparison;
    struct bytes value;
    /* Not NULL: a number is tested against this range in place of 'value'. EQUAL selects the
     * inside and NOT_EQUAL the outside. For STRING and BYTES, 'value' is the bytes themselves. */
    const struct query_range *range;
};

struct word_set;

/* An optional filter: the caller needs only the rows whose column has one of these values. The scan
 * omits other rows only where that saves work. */
struct query_sieve {
    size_t column; /* position among the result columns, not counting the timestamp */
    /* The wanted numbers (tsdb/codec/flat_column.h); NULL: one of the next two lists has the values. */
    const struct word_set *words;
    const int64_t *integers; /* ascending; NULL for a string column */
    size_t integer_count;
    const struct bytes *texts;
    size_t text_count;
    bool is_substring; /* a value only has to contain the one text, which is short but not empty */
};

enum { QUERY_TOP_COUNT_MAX = 128 * 1024 };

/* The caller needs only the first rows in the order of one column, their ties, and the nulls. */
struct query_top {
    size_t count;  /* 0: it needs all rows */
    size_t column; /* position in the batch; not of an unsigned type */
    bool is_descending;
};

/* Allows a scan of a hypertable to return its rows or its partial aggregates in any order. The scan
 * may ignore all of this. */
struct query_unordered {
    bool ignores_tags; /* a batch of rows need not list its series */
    /* Not 0: a batch may have only so many of its first columns, until tsdb_scan_complete(). */
    size_t early_count;
    struct query_top top; /* among the rows that tsdb_scan_complete() keeps */
};

struct query_aggregate {
    enum aggregate_function function;
    struct bytes column; /* empty with COUNT: count the rows */
    bool with_nulls;     /* a partial FIRST or LAST takes the row even if its value is null */
};

/* A cancellation callback, polled during long work. If it returns true, the work ends with
 * ERR_CANCELLED. A zeroed struct never cancels. */
struct scan_stop {
    bool (*is_due)(void *context);
    void *context;
};

static inline bool scan_stop_is_due(struct scan_stop stop)
{
    return stop.is_due != NULL && stop.is_due(stop.context);
}

struct tsdb_query {
    struct bytes database;
    struct bytes table;
    uint64_t table_id; /* the id that the table must have; 0: any */

    /* The columns to return after the timestamp, each at most once. None: all.
     * To get no value column, name only the timestamp column. */
    const struct bytes *columns;
    size_t column_count;

    /* A row must pass all filters. Times are in the table's precision. */
    bool has_from;
    bool has_until;
    int64_t from;  /* inclusive */
    int64_t until; /* exclusive */
    const struct query_tag_filter *tag_filters;
    size_t tag_filter_count;
    const struct query_column_filter *column_filters;
    size_t column_filter_count;

    /* With aggregates, the result has one row for each group and bucket. */
    const struct query_aggregate *aggregates;
    size_t aggregate_count;
    const struct bytes *group_by; /* names of tags */
    size_t group_by_count;
    bool has_bucket;
    struct bucket_scale bucket;
    enum bucket_fill fill;

    enum scan_order order;
    bool newest;     /* only the last row of each series that passes the filters */
    bool count_only; /* no rows, only their number */
    uint64_t limit;  /* result rows; 0: no limit */

    /* The remaining fields serve SQL. A ScanRequest cannot set them. */

    /* Not NULL: reads only these series, in this order. They come from the batches of an earlier
     * scan of the same view. The list must outlive the scan. */
    const struct series *const *series;
    size_t series_count;
    bool
        adds_ended; /* 'series' are active ones by ascending id, and the scan adds the ended ones */
    /* Not NULL: reads only these rows of an ordinary table, in this order, as far as they exist. Only
     * for plain rows in SCAN_BY_SERIES, without 'series'. The list must outlive the scan. */
    const int64_t *row_ids;
    size_t row_id_count;
    bool series_only; /* one row without columns for each series, even if it has no rows */
    /* The batches have the states of the aggregates in place of their results, and only for
     * groups with rows. Floating-point values follow PostgreSQL's rules (aggregate.h). */
    bool partial;
    /* Among rows with the same time, FIRST and LAST take the greatest value, as in InfluxDB. FIRST
     * of booleans takes the least. It does not apply with 'with_nulls'. */
    bool ties_by_value;
    uint64_t rows_expected; /* the caller will probably stop after so many rows; 0: unknown */
    /* Rows may have one handle for equal strings. The size of a batch counts such a string once. */
    bool shares_strings;
    bool ignores_times;               /* rows in SCAN_BY_SERIES may have 0 for their timestamps */
    const struct query_sieve *sieves; /* the most selective first; they must outlive the scan */
    size_t sieve_count;
    const struct query_unordered *unordered; /* may be NULL; it must outlive the scan */
    /* The number of threads that will read the partitions of a partial scan with at least
     * 'rows_min' rows. The last bits of floating-point sums depend on both fields. 0: partition by
     * VGroup. */
    size_t thread_count;
    uint64_t rows_min;
    /* By default, a partial scan reads the clean buckets of a fitting materialized view in place of
     * their rows (tsdb/rollup/rollup_plan.h). */
    bool without_rollups; /* disables this use of materialized views */
    /* Not 0: the scan gives the content of this materialized view. That includes the frozen buckets
     * which start in the time range, and nothing past the view's retention. */
    uint64_t rollup_id;
    /* A partial scan takes expired times from the table's history (tsdb/rollup/history_read.h). */
    bool reads_history;
};

#endif
