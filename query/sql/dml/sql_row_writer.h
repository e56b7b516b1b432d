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
/* Any fields of a table, also hidden ones. Borrows 'indexes'. */
struct sql_targets sql_targets_of(struct sql_arena *a, const struct table *t,
                                  const struct stored_index *indexes, size_t count);
/* Fails with 42804 unless a value of that type can be assigned to the target. */
bool sql_targets_accept(struct sql_context *c, const struct sql_targets *targets, size_t target,
                        enum sql_type type);

struct sql_row_writer;

/* Borrows all arguments until the close. With a transaction, the fields that are no targets get
 * their defaults, and the rows of an ordinary table their ids. */
struct sql_row_writer *sql_row_writer_open(struct sql_context *c, struct sql_transaction *t,
                                           const struct sql_targets *targets);
void sql_row_writer_close(struct sql_row_writer *w);

/* Borrows the request. False: it has failed the statement. */
typedef bool sql_request_taker(void *self, struct bytes request);
/* Hands the requests to 'taker' in place of the transaction. */
void sql_row_writer_divert(struct sql_row_writer *w, sql_request_taker *taker, void *self);
/* Ends each request after that many rows at the latest. 0: only its size ends it. */
void sql_row_writer_limit_requests(struct sql_row_writer *w, size_t rows_max);

bool sql_row_writer_put_null(struct sql_row_writer *w, size_t target);
bool sql_row_writer_put(struct sql_row_writer *w, size_t target, enum sql_type type,
                        union sql_value value);
/* The text form of a value of the target's type. 'text' is UTF-8 without zero bytes. */
bool sql_row_writer_put_text(struct sql_row_writer *w, size_t target, struct bytes text);
/* A stored word, as a scan gives it. The target is no string, no bytes and no floating-point tag. */
bool sql_row_writer_put_word(struct sql_row_writer *w, size_t target, uint64_t word);
/* Takes back the current row. A caller that clears the error of a
 * failed put can then continue with the next row. */
void sql_row_writer_drop_row(struct sql_row_writer *w);
bool sql_row_writer_end_row(struct sql_row_writer *w);
/* Hands over the remaining rows. */
bool sql_row_writer_finish(struct sql_row_writer *w);

/* For a writer that makes no rows: the text form that a value of a tag would have in a request.
 * It is valid until the next call. */
bool sql_row_writer_tag_text(struct sql_row_writer *w, size_t target, enum sql_type type,
                             union sql_value value, struct bytes *out);

/* For a writer that makes no rows, whose targets are the key and have all been put. Replaces 'series'
 * by bytes that are equal for rows of one series, and returns the stored time. */
uint64_t sql_row_writer_read_key(const struct sql_row_writer *w, struct buf *series);

/* Memory for values that are needed until the end of the current row. */
struct sql_arena *sql_row_writer_scratch(struct sql_row_writer *w);
/* The stored form of the time that was just put. */
int64_t sql_row_writer_last_time(const struct sql_row_writer *w);
uint64_t sql_row_writer_row_count(const struct sql_row_writer *w);
/* The bytes of the requests that were handed over. It changes only between rows. */
uint64_t sql_row_writer_size(const struct sql_row_writer *w);

#endif
