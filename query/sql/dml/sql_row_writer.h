/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes rows of one table as write requests, and hands them to the transaction.
 *
 *   open ──► put each target in order ──► end_row ──► ... ──► finish ──► close
 *
 * Values are converted as by an assignment, checked against the table's definition, and appended
 * directly in the form that the request has. sql_stored_type.h has the forms of declared types.
 * Times are rounded to the table's precision. An integer
 * that is assigned to a time counts milliseconds since 1970, or nanoseconds at precision 9.
 *
 * After a failure, which is in the context, only the close is allowed. */
#ifndef TIDEMARK_SQL_CHANGES_SQL_ROW_WRITER_H
#define TIDEMARK_SQL_CHANGES_SQL_ROW_WRITER_H

#include "sql/catalog/sql_catalog.h"

struct sql_transaction;

/* The columns and tags that a statement gives values to. */
struct sql_targets {
    const struct table *table;
    size_t count;
    const struct stored_index *indexes;
    const struct sql_column *columns;
};

/* Resolves a stored table and a list of names in it. An empty list means all columns, in declared
 * order. */
bool sql_targets_bind(struct sql_arena *a, struct sql_table_name name, struct sql_list names,
                      struct sql_targets *out);
/* Builds targets from any fields of a table, including hidden ones. Borrows 'indexes'. */
struct sql_targets sql_targets_of(struct sql_arena *a, const struct table *t,
                                  const struct stored_index *indexes, size_t count);
/* Fails with 42804 unless a value of that type can be assigned to the target. */
bool sql_targets_accept(struct sql_context *c, const struct sql_targets *targets, size_t target,
                        enum sql_type type);

struct sql_row_writer;

/* Borrows all arguments until the close. With a transaction, the fields that are not targets get
 * their defaults, and the rows of an ordinary table their ids. */
struct sql_row_writer *sql_row_writer_open(struct sql_context *c, struct sql_transaction *t,
                                           const struct sql_targets *targets);
void sql_row_writer_close(struct sql_row_writer *w);

/* Receives a finished write request, which is borrowed. Returns false if it has failed the
 * statement. */
typedef bool sql_request_taker(void *self, struct bytes request);
/* Hands the requests to 'taker' in place of the transaction. */
void sql_row_writer_divert(struct sql_row_writer *w, sql_request_taker *taker, void *self);
/* Limits each request to 'rows_max' rows. With 0, only the size limit applies. */
void sql_row_writer_limit_requests(struct sql_row_writer *w, size_t rows_max);

bool sql_row_writer_put_null(struct sql_row_writer *w, size_t target);
bool sql_row_writer_put(struct sql_row_writer *w, size_t target, enum sql_type type,
                        union sql_value value);
/* Appends a value given in the text form of the target's type. 'text' is UTF-8 without zero
 * bytes. */
bool sql_row_writer_put_text(struct sql_row_writer *w, size_t target, struct bytes text);
/* Appends a value in its stored 64-bit form, as a scan returns it. The target must not be a string,
 * bytes or a floating-point tag. */
bool sql_row_writer_put_word(struct sql_row_writer *w, size_t target, uint64_t word);
/* Takes back the current row. A caller that clears the error of a
 * failed put can then continue with the next row. */
void sql_row_writer_drop_row(struct sql_row_writer *w);
bool sql_row_writer_end_row(struct sql_row_writer *w);
/* Flushes the remaining rows as a request. */
bool sql_row_writer_finish(struct sql_row_writer *w);

/* Converts a tag value to the text that a write request would carry. The result is valid until the
 * next call. Only for a writer that is not used to write rows. */
bool sql_row_writer_tag_text(struct sql_row_writer *w, size_t target, enum sql_type type,
                             union sql_value value, struct bytes *out);

/* Returns the stored time of the current row, and fills 'series' with bytes that identify its
 * series. Only for a writer that is not used to write rows, and whose targets are the key fields
 * and all have a value. */
uint64_t sql_row_writer_read_key(const struct sql_row_writer *w, struct buf *series);

/* Memory for values that are needed until the end of the current row. */
struct sql_arena *sql_row_writer_scratch(struct sql_row_writer *w);
/* The stored form of the time that was just put. */
int64_t sql_row_writer_last_time(const struct sql_row_writer *w);
uint64_t sql_row_writer_row_count(const struct sql_row_writer *w);
/* Returns the bytes of the requests flushed so far. The value changes only between rows. */
uint64_t sql_row_writer_size(const struct sql_row_writer *w);

#endif
