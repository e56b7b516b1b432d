/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a large UPDATE, DELETE or INSERT ... SELECT may commit in batches, measures and
 * commits each batch, and reports the committed rows after an error. */
#include "sql/dml/change_batches.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "sql/executor/scan/scans.h"
#include "sql/session/sql_session.h"
#include "sql/sql.h"
#include "sql/transaction/grown_tables.h"
#include "sql/transaction/transaction_state.h"

enum { BATCH_SIZE = 2 * LIMIT_MIB, ROWS_BETWEEN_MEASUREMENTS = 1024 };

static const char *find_obstacle(const struct sql_execution *x, const struct table *table,
                                 const struct sql_query *query)
{
    const struct sql_transaction *t = x->transaction;
    const struct sql_statement_run *s = t->statement;
    if (t->state != SQL_IMPLICIT) {
        return "it is inside a transaction block";
    }
    if (s->has_parts || s->outer != NULL || s->execution != x ||
        t->steps.size > s->start.steps_size) {
        return "it makes several changes that belong together";
    }
    if (table_is_temporary(table)) {
        return "its table is temporary";
    }
    return query->locks_rows ? "its query locks rows" : NULL;
}

struct sql_batches sql_batches_begin(struct sql_execution *x, const struct table *table,
                                     const struct sql_query *query)
{
    struct sql_batches b = {.execution = x, .planned = table};
    if (strcmp(sql_session_setting(x->session, "atomic_changes"), "off") == 0) {
        b.obstacle = find_obstacle(x, table, query);
        b.is_on = b.obstacle == NULL;
        b.rows_max = strtoull(sql_session_setting(x->session, "change_batch_rows"), NULL, 10);
    }
    return b;
}

void sql_batches_forbid(struct sql_batches *b, const char *obstacle)
{
    if (b->is_on) {
        b->is_on = false;
        b->obstacle = obstacle;
    }
}

/* The size of a row is not known in advance, so the first measurements come at short intervals. */
bool sql_batches_count_row(struct sql_batches *b)
{
    uint64_t count = ++b->row_count;
    return b->is_on && (count == b->rows_max || (count & (count - 1)) == 0 ||
                        count % ROWS_BETWEEN_MEASUREMENTS == 0);
}

bool sql_batches_is_full(const struct sql_batches *b, uint64_t held_size)
{
    return b->row_count == b->rows_max ||
           sql_transaction_size(b->execution->transaction) + held_size >= BATCH_SIZE;
}

static void release_view(struct sql_batches *b)
{
    if (b->view != NULL) {
        sql_transaction_release(b->execution->transaction, b->view);
    }
    b->view = NULL;
    b->table = NULL;
}

/* Commits the current batch. After a commit the statement cannot be rerun, so locks and key checks
 * come first. If they fail in the first batch, a rerun is still possible. */
static bool commit(struct sql_batches *b, uint64_t row_total)
{
    struct sql_execution *x = b->execution;
    release_view(b);
    x->transaction->now.is_wide = true;
    x->transaction->now.is_later_batch = b->has_committed;
    if (!sql_continue(x->context) || !sql_transaction_settle(x->transaction, x->context) ||
        !sql_execution_check_rights(x) || !sql_transaction_finish(x->transaction, x->context)) {
        return false;
    }
    b->has_committed = true;
    b->rows_committed = row_total;
    b->row_count = 0;
    return true;
}

bool sql_batches_commit(struct sql_batches *b, uint64_t row_total)
{
    struct sql_execution *x = b->execution;
    if (!commit(b, row_total) || !sql_execution_may_write(x)) {
        return false;
    }
    b->view = sql_transaction_view(x->transaction, x->context, false);
    if (b->view == NULL) {
        return false;
    }
    b->table = sql_grown_tables_find(x->transaction, x->context, sql_view_catalog(b->view),
                                     b->planned->id, b->planned->version);
    return b->table != NULL;
}

/* Adds the number of committed rows to the error message. Also replaces the SQLSTATE of a conflict
 * or deadlock, because clients would retry the statement and change rows twice. */
static void report_committed(struct sql_error *error, uint64_t row_count)
{
    char text[SQL_ERROR_TEXT_SIZE / 4];
    bool is_unknown = sqlstate_is(error->state, SQLSTATE_STATEMENT_COMPLETION_UNKNOWN);
    (void)snprintf(text, sizeof text, "; %" PRIu64 " %s committed%s", row_count,
                   row_count == 1 ? "row is" : "rows are",
                   is_unknown ? ", and perhaps one more batch" : "");
    size_t end = strlen(error->message);
    while (end + strlen(text) >= sizeof error->message || (error->message[end] & 0xc0) == 0x80) {
        end--;
    }
    memcpy(error->message + end, text, strlen(text) + 1);
    if (sqlstate_is(error->state, SQLSTATE_SERIALIZATION_FAILURE) ||
        sqlstate_is(error->state, SQLSTATE_DEADLOCK_DETECTED)) {
        (void)snprintf(error->state, sizeof error->state, "%s",
                       SQLSTATE_STATEMENT_COMPLETION_UNKNOWN);
        error->hint[0] = 0;
    }
    if (error->hint[0] == 0) {
        (void)snprintf(error->hint, sizeof error->hint,
                       "Run the statement again with a condition that leaves out the committed "
                       "rows.");
    }
}

void sql_batches_end(struct sql_batches *b, uint64_t row_total)
{
    struct sql_error *error = &b->execution->context->error;
    release_view(b);
    if (error->cause == SQL_CAUSE_TRANSACTION_SIZE && b->obstacle != NULL) {
        (void)snprintf(error->hint, sizeof error->hint,
                       "Change fewer rows at once. The statement has no batches, because %s.",
                       b->obstacle);
    } else if (error->cause == SQL_CAUSE_TRANSACTION_SIZE && b->is_on) {
        (void)snprintf(error->hint, sizeof error->hint,
                       "One batch is too large. Lower change_batch_rows.");
    }
    if (b->has_committed && !commit(b, row_total)) {
        report_committed(error, b->rows_committed);
    }
}
