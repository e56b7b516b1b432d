/* SPDX-License-Identifier: Apache-2.0 */
/* Reads stored tables through the typed scan interface (tsdb/query/scan.h). This header is shared
 * by the files of the scan operator.
 *
 * The operator evaluates the pushed values, lists the series if the plan selects or sorts them by
 * their tags, and then reads the rows or the partial aggregates of those series. */
#ifndef TIDEMARK_SQL_EXECUTOR_SCAN_SCANS_H
#define TIDEMARK_SQL_EXECUTOR_SCAN_SCANS_H

#include "sql/catalog/sql_stored_type.h"
#include "sql/executor/executor.h"
#include "tsdb/query/key_walk.h"
#include "tsdb/query/scan.h"

/* --- scan_reader.c: one scan of the storage engine, as vectors --- */

struct sql_reader {
    struct sql_operator *op; /* the scan operator, whose scratch arena holds the vectors */
    struct tsdb_scan *scan;
    bool is_by_series; /* the rows of a series are adjacent, and its tags may be read */
    const struct scan_batch *batch;
    size_t first; /* the current rows are [first, first + count) of 'batch' */
    size_t count;
    size_t fetch_size;
    struct rollup_use counted;
    size_t accounted;       /* bytes that the scan holds */
    struct sql_arena arena; /* holds 'tags' for one batch */
    /* For each tag of the batch: its value in each series, decoded on first use. */
    struct sql_vector *tags;
};

/* Nanoseconds in a unit of the table's times. */
int64_t sql_time_unit(const struct table *t);

void sql_reader_open(struct sql_reader *r, struct sql_operator *op, const struct tsdb_query *query);
/* Like sql_reader_open(), but takes ownership of an already open scan of rows in series order. */
void sql_reader_take(struct sql_reader *r, struct sql_operator *op, struct tsdb_scan *scan);
void sql_reader_close(struct sql_reader *r); /* accepts a zeroed struct */
/* Moves to the next rows, and returns their number; 0 at the end and after an error. */
size_t sql_reader_next(struct sql_reader *r);
/* Like tsdb_scan_complete(). sql_reader_next() then begins the batch again. */
void sql_reader_complete(struct sql_reader *r, const uint16_t *kept, size_t count);
/* These return or output one column or tag of the current rows. 'index' is its position among the
 * batch's columns or tags. */
struct sql_vector sql_reader_column(struct sql_reader *r, size_t index,
                                    const struct sql_stored_type *type);
void sql_reader_emit_tag(struct sql_reader *r, const struct sql_expr *column, size_t index);
/* Outputs a column or a tag. 'places' has that position for each field of the table. */
void sql_reader_emit_field(struct sql_reader *r, const struct sql_expr *column,
                           const size_t *places);
/* Converts one stored 64-bit word for each current row to an SQL value. May return 'words'
 * itself. */
const union sql_value *sql_reader_values(struct sql_reader *r, const struct sql_stored_type *type,
                                         const uint64_t *words);
/* The same for handles of the batch's strings. */
struct sql_vector sql_reader_texts(struct sql_reader *r, const struct sql_stored_type *type,
                                   const uint64_t *handles, const uint8_t *nulls);

/* --- scan_texts.c --- */

/* The values of string handles, which borrow from the heap. A null has the empty text. */
const union sql_value *sql_scan_texts(struct sql_arena *a, struct bytes heap,
                                      const uint64_t *handles, size_t count);
/* The same for positions in a dictionary. */
const union sql_value *sql_scan_coded_texts(struct sql_arena *a, const struct batch_dictionary *d,
                                            const uint64_t *codes, size_t count);

/* --- scan_unordered.c --- */

struct sql_early_test {
    struct sql_list columns; /* from sql_early_columns() */
    size_t untested_count;   /* batches that are still to pass without a test */
};

/* The columns of a scan that the conditions of its struct sql_unordered read. */
struct sql_list sql_early_columns(struct sql_operator *op);
/* Allows any order if the plan does. Those columns are among the first 'early_count' of the query. */
void sql_request_any_order(struct sql_operator *op, const size_t *places, size_t early_count,
                           struct tsdb_query *query);
/* Tests the conditions on an incomplete batch that the reader has just begun, and completes it. */
void sql_test_early_columns(struct sql_reader *r, struct sql_early_test *test,
                            const size_t *places);

/* --- scan_filters.c --- */

/* Sets the table, the time range and the filters of a query, in op->arena. False: no row can
 * satisfy the conditions. */
bool sql_scan_filters(struct sql_operator *op, struct tsdb_query *query);
/* Returns the range of stored 64-bit words that pass the test against the non-null 'value'. Not for
 * variable-length types. */
struct query_range sql_test_range(struct sql_operator *op, const struct sql_pushed *test,
                                  union sql_value value);
/* Returns the stored bytes of a variable-length value whose type is not opaque
 * (sql_stored_type.h). */
struct bytes sql_stored_bytes(const struct sql_stored_type *type, union sql_value value);
/* Gets the values that a pushed test compares with, in op->scratch. Returns false if they come from
 * a join that has not published its keys. */
bool sql_test_values(struct sql_operator *op, const struct sql_pushed *test, struct sql_array *out);

/* --- scan_sieves.c --- */

/* Adds prefilters to a query that reads rows. 'places' has each table column's position in a batch,
 * or 0. */
void sql_scan_sieves(struct sql_operator *op, const size_t *places, struct tsdb_query *query);

/* --- scan_keys.c --- */

enum sql_key_phase {
    SQL_KEYS_UNUSED,
    SQL_KEYS_LISTED, /* all candidates are known */
    SQL_KEYS_NULLS,  /* this and the next phase belong to a scan in key order */
    SQL_KEYS_WALKING,
    SQL_KEYS_ENDED,
};

/* Divides the scan of an ordinary table into scans of the rows that an index finds. */
struct sql_key_reader {
    struct sql_operator *op;
    enum sql_key_phase phase;
    struct key_fields fields;
    struct key_walk *walk;
    int64_t *row_ids;
    size_t count;
    size_t capacity;

    /* State of a scan in key order. */
    struct query_range rest; /* the keys that are not read yet */
    struct query_range step; /* the keys of the current step */
    struct query_column_filter *filter;
    bool has_nulls;
    size_t step_size;
    size_t budget; /* candidates left before a plain scan becomes faster */
};

/* Chooses an index for a query whose filters are set. Returns false if no index is worth using. */
bool sql_key_reader_begin(struct sql_key_reader *k, struct sql_operator *op,
                          struct tsdb_query *query);
/* Prepares the query for the next storage scan. Returns false if no scan remains. */
bool sql_key_reader_next(struct sql_key_reader *k, struct tsdb_query *query);
void sql_key_reader_close(struct sql_key_reader *k); /* accepts a zeroed struct */

/* --- scan_series.c --- */

struct sql_series_list {
    const struct series **series;
    size_t count;
    /* If the scan is also ordered by time: for each series, whether its leading sort keys differ
     * from the previous series. */
    bool *starts;
};

/* The series that pass the query's tag filters and the plan's conditions, in the plan's order. */
struct sql_series_list sql_list_series(struct sql_operator *op, const struct tsdb_query *query);

/* --- scan_labels.c --- */

/* Gives the query a list of series, if the label index can rule out the others. */
void sql_narrow_by_labels(struct sql_operator *op, struct tsdb_query *query);

/* --- scan_rollups.c. The first two are for a scan with a view in its struct sql_rollup_read. --- */

/* Turns the bounds on the starts of buckets into a range of times. It leaves out a bucket whose
 * start has expired. */
void sql_widen_to_buckets(const struct sql_operator *op, struct tsdb_query *query);
void sql_request_view_buckets(const struct sql_operator *op, struct tsdb_query *query);
/* Whether the scan's materialized view cannot be recomputed from the source rows, because rows or
 * buckets have expired. */
bool sql_needs_view_buckets(const struct sql_operator *op);
/* Converts a time grid to the table's stored time units. The width is 1 if the grid's width is not
 * a whole number of those units. */
struct bucket_scale sql_scale_of_grain(const struct table *t, struct sql_grain grain);
/* Adds to the counts of EXPLAIN ANALYZE, after each batch. */
void sql_count_buckets(struct sql_reader *r);

/* --- scan_states.c: the scans with a struct sql_state_read --- */

/* A time range of one series that no up-to-date stored bucket covers. */
struct sql_unstored {
    int64_t first;
    int64_t last;
    size_t position; /* position of the series in the series list */
};

/* Reads the rows that no stored bucket covers, with one storage scan for each time range. */
struct sql_unstored_reader {
    struct sql_series_list list;
    struct sql_unstored *items; /* sorted by time range */
    size_t count;
    size_t next;
    const struct series **series; /* the series of the current scan */
};

/* Finds the time ranges that no stored bucket covers, for a query whose filters are set. Returns
 * false if there are none. */
bool sql_unstored_begin(struct sql_unstored_reader *u, struct sql_operator *op,
                        struct tsdb_query *query);
/* Prepares the query for the next scan. Returns whether another one follows. */
bool sql_unstored_next(struct sql_unstored_reader *u, struct tsdb_query *query);

/* --- scan_partials.c --- */

const struct query_aggregate *sql_partials_of(struct sql_arena *arena, const struct sql_scan *scan);
/* Sets the aggregates, the groups and the buckets of a query. False, with nothing set: the buckets
 * of this execution do not fit those of the storage engine. */
bool sql_request_partials(struct sql_operator *op, struct tsdb_query *query);
/* Outputs the columns of aggregate 'index' for the current rows of a partial scan. */
void sql_emit_partial(struct sql_reader *r, size_t index);
/* Like sql_emit_partial(), for a scan of plain rows, each of which is its own group. 'place' is the
 * position of the aggregated column in the batch. */
void sql_emit_row_as_partial(struct sql_reader *r, size_t index, size_t place);

/* Whether the first batch should be tiny. Helper threads start only after it, so it is kept small
 * if they are configured to run even for a single row. */
static inline bool sql_scan_begins_tiny(const struct sql_operator *op)
{
    const struct sql_helpers *helpers = op->run->context->settings->helpers;
    return helpers != NULL && helpers->rows_min == 1;
}

#endif
