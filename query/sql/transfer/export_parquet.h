/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of EXPORT INTO PARQUET. export_parquet.c reads them and writes the files,
 * parquet_values.c converts their values, and export_periods.c divides a table by date.
 *
 * No value changes without a message. A value that Parquet's type cannot hold fails the export,
 * except for infinite times and the first subscript of an array, which get a warning. */
#ifndef TIDEMARK_SQL_TRANSFER_EXPORT_PARQUET_H
#define TIDEMARK_SQL_TRANSFER_EXPORT_PARQUET_H

#include "parquet/parquet_writer.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/transfer/export_state.h"

/* --- export_parquet.c --- */

/* The Parquet counterparts of export_table_rows() and export_query_rows(). A materialized view is
 * written as its result rows. */
uint64_t export_parquet_table(struct exporter *e, const struct table *t, const char *dir);
uint64_t export_parquet_view(struct exporter *e, const struct table *view, const char *dir);
uint64_t export_parquet_query(struct exporter *e, const struct sql_query *query);

/* --- parquet_values.c --- */

/* The conversion of one table or query column into a Parquet field. */
struct export_column {
    struct sql_stored_type form; /* for a query, only the type and the modifier are set */
    struct parquet_field field;
    bool has_nanos; /* a second field takes the nanoseconds below a microsecond */

    const char *table; /* the table's name for messages; NULL for a query */
    struct sql_arena *values;
    struct buf *scratch;
    struct parquet_column *out;
    struct parquet_column *nanos; /* NULL unless has_nanos */
    uint64_t infinite_count;
    uint64_t shifted_count; /* arrays whose first subscript is not 1 */
};

/* Sets 'has_nanos' and the Parquet type from k->form, whose precision is 0 if unknown. With
 * 'for_hive', uses only types and encodings that Spark and Trino read. */
void export_column_choose(struct export_column *k, bool for_hive);
/* Whether a scan's stored values can be passed to parquet_column_add_rows() without conversion. */
bool export_column_takes_words(const struct export_column *k);

/* These append 'count' copies of a value. Errors go to the context of k->values. 'count' must be 1
 * for an array. */
void export_column_add_nulls(struct export_column *k, size_t count);
void export_column_add_value(struct export_column *k, union sql_value value, size_t count);
void export_column_add_stored(struct export_column *k, struct sql_stored_value value, size_t count);

/* Tells the client about values that Parquet could not represent natively. */
void export_column_report(const struct export_column *k, struct sql_session *session);

/* --- export_periods.c --- */

enum { EXPORT_PERIOD_NAME_SIZE = 96 };

/* The Hive partition keys in a period's two directory names, with the option hive. Readers show
 * them as columns. */
#define EXPORT_FIRST_DAY "first_day"
#define EXPORT_LAST_DAY "last_day"

/* A range of whole UTC days that ends where the next period starts. The first period has no lower
 * bound, and the last no upper bound. */
struct export_period {
    int64_t start;                      /* in the table's precision */
    char name[EXPORT_PERIOD_NAME_SIZE]; /* "2026-03-14", "2026-03-14_2026-03-20", or empty */
};

bool export_has_periods(const struct table *t);
/* A list of at least one struct export_period, in the execution's arena. With 'for_hive', each
 * period of a table that has periods is named "first_day=2026-03-14/last_day=2026-03-20". */
struct sql_list export_periods_of(struct sql_execution *x, const struct table *t, bool for_hive);

#endif
