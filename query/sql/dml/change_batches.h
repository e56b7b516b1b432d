/* SPDX-License-Identifier: Apache-2.0 */
/* Commits one UPDATE, DELETE or INSERT ... SELECT in several transactions (atomic_changes = off).
 *
 *   begin ──► rows ──► is_full ──► commit ──► rows ──► ... ──► end
 *
 * The statement's query reads the execution's view to its end, so it never sees a row that a batch
 * has written. Each later batch is a transaction with a snapshot of its own, in which it looks up
 * the rows that it changes. A statement that fits in one batch is an ordinary transaction, and may
 * run again after a conflict. */
#ifndef TIDEMARK_SQL_CHANGES_BATCHES_CHANGE_BATCHES_H
#define TIDEMARK_SQL_CHANGES_BATCHES_CHANGE_BATCHES_H

#include "sql/dml/row_changes.h"

struct sql_batches {
    struct sql_execution *execution;
    bool is_on;
    const char *obstacle; /* why batching is off although the session asks for it; may be NULL */
    uint64_t rows_max;
    uint64_t row_count; /* rows in the current batch */
    bool has_committed;
    uint64_t rows_committed;
    /* The snapshot of the current batch, and the changed table in it. NULL in the first batch. */
    struct tsdb_view *view;
    const struct table *table;
    const struct table *planned; /* the table as the statement's plan has it */
};

/* Starts batching. Call it before the statement's first step. 'query' yields the statement's
 * rows. */
struct sql_batches sql_batches_begin(struct sql_execution *x, const struct table *table,
                                     const struct sql_query *query);
/* Keeps the statement in one transaction. 'obstacle' is the reason, worded to follow "because" in a
 * message. */
void sql_batches_forbid(struct sql_batches *b, const char *obstacle);
/* Counts a row. Returns true if the caller should now measure the batch and call
 * sql_batches_is_full(). */
bool sql_batches_count_row(struct sql_batches *b);
/* Whether the batch should be committed. 'held_size' is the bytes of buffered changes that are not
 * steps yet. */
bool sql_batches_is_full(const struct sql_batches *b, uint64_t held_size);
/* Commits the steps, and begins the next batch. Nothing may read b->view any more. 'row_total' is
 * the number of rows that the statement has changed so far. */
bool sql_batches_commit(struct sql_batches *b, uint64_t row_total);
/* Commits the last of several batches. An error then says how many rows are committed. */
void sql_batches_end(struct sql_batches *b, uint64_t row_total);

/* --- batched_insert.c --- */

/* Gives all rows of the query to the writer. 'upsert' takes the writer's rows, or is NULL. */
void sql_write_in_batches(struct sql_batches *b, const struct sql_query *query,
                          struct sql_row_writer *w, struct sql_upsert *upsert);

#endif
