/* SPDX-License-Identifier: Apache-2.0 */
/* The rows of EXPORT INTO PARQUET. export_parquet.c reads them and writes the files,
 * parquet_values.c converts their values, and export_periods.c divides a table by date.
 *
 * No value changes without a message. One that Parquet's type cannot hold fails the export, except
 * for infinite times and the first subscript of an array, which get a warning. */
#ifndef TIDEMARK_SQL_TRANSFER_EXPORT_PARQUET_H
#define TIDEMARK_SQL_TRANSFER_EXPORT_PARQUET_H

#include "parquet/parquet_writer.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/transfer/export_state.h"

/* --- export_parquet.c --- */

/* As export_table_rows() and export_query_rows(). A materialized view is written as the rows that it
 * shows. */
uint64_t export_parquet_table(struct exporter *e, const struct table *t, const char *dir);
uint64_t export_parquet_view(struct exporter *e, const struct table *view, const char *dir);
uint64_t export_parquet_query(struct exporter *e, const struct sql_query *query);

/* --- parquet_values.c --- */

/* A column of a table or a query, on its way into a field of the file. */
struct export_column {
    struct sql_stored_type form; /* of a query: only the type and the modifier */
    struct parquet_field field;
    bool has_nanos; /* a second field takes the nanoseconds below a microsecond */

    const char *table; /* for messages; NULL: it is a query */
    struct sql_arena *values;
    struct buf *scratch;
    struct parquet_column *out;
    struct parquet_column *nanos; /* NULL unless has_nanos */
    uint64_t infinite_count;
    uint64_t shifted_count; /* arrays whose first subscript is not 1 */
};

/* Sets has_nanos and the field's type from the form, whose precision is 0 if it is not known.
 * 'for_hive': only types and encodings that Spark and Trino read. */
void export_column_choose(struct export_column *k, bool for_hive);
/* Whether parquet_column_add_rows() can take the words of a scan. */
bool export_column_takes_words(const struct export_column *k);

/* These add rows, and may fail the context of k->values. 'count' is 1 for an array. */
void export_column_add_nulls(struct export_column *k, size_t count);
void export_column_add_value(struct export_column *k, union sql_value value, size_t count);
void export_column_add_stored(struct export_column *k, struct sql_stored_value value, size_t count);

/* Tells the client what the file does not have in its own form. */
void export_column_report(const struct export_column *k, struct sql_session *session);

/* --- export_periods.c --- */

enum { EXPORT_PERIOD_NAME_SIZE = 96 };

/* The keys of a period's two directories under the option hive. Readers make columns of them. */
#define EXPORT_FIRST_DAY "first_day"
#define EXPORT_LAST_DAY "last_day"

/* Whole days of UTC. It ends where the next one starts. The first has no start, and the last no end. */
struct export_period {
    int64_t start;                      /* in the table's precision */
    char name[EXPORT_PERIOD_NAME_SIZE]; /* "2026-03-14", "2026-03-14_2026-03-20", or empty */
};

bool export_has_periods(const struct table *t);
/* A list of at least one struct export_period, in the execution's arena. With 'for_hive', each
 * period of a table that has periods is named "first_day=2026-03-14/last_day=2026-03-20". */
struct sql_list export_periods_of(struct sql_execution *x, const struct table *t, bool for_hive);

#endif
