/* SPDX-License-Identifier: Apache-2.0 */
/* Queries and EXPLAIN as kinds of statements. with_statement.c parses them. */
#include "base/text/duration.h"
#include "sql/session/session_state.h"

static void bind_query(struct sql_binding *b)
{
    b->may_define = true;
    const struct sql_query *query = sql_binding_statement(b, b->tree, NULL, 0);
    if (query != NULL) {
        b->plan = query;
        b->columns = query->columns;
        b->origins = query->origins;
        b->column_count = query->column_count;
    }
}

static bool next_rows(void *cursor, size_t wanted, struct sql_batch *out)
{
    sql_cursor_expect(cursor, wanted);
    return sql_cursor_next(cursor, out);
}

static void close_cursor(void *cursor)
{
    sql_cursor_close(cursor);
}

struct later {
    void (*run)(struct sql_execution *x, const void *argument);
    const void *argument;
};

void sql_execution_run_later(struct sql_execution *x,
                             void (*run)(struct sql_execution *x, const void *argument),
                             const void *argument)
{
    struct later *later = sql_take(x->arena, sizeof *later);
    *later = (struct later){run, argument};
    sql_list_add(x->arena, &x->later, later);
}

/* Warns of a literal such as '6M', which means minutes rather than months. The functions that
 * define policies cannot do so, because they receive the parsed interval. */
static void warn_of_minutes(struct sql_execution *x)
{
    struct bytes text = sql_portal_of(x)->prepared->parsed->text;
    char warning[DURATION_WARNING_SIZE];
    for (struct sql_token t = sql_lex(x->arena, text, 0);
         t.kind != SQL_TOKEN_END && sql_continue(x->context); t = sql_lex(x->arena, text, t.end)) {
        if (t.kind == SQL_TOKEN_STRING && duration_warn_of_capital_m(bytes_str(t.text), warning)) {
            sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%s", warning);
        }
    }
}

void sql_execution_run_whole(struct sql_execution *x, const struct sql_query *query,
                             bool keeps_rows)
{
    struct sql_cursor *cursor = sql_cursor_open(x->context, query, x->view, x->parameters);
    struct sql_batch batch;
    x->later = (struct sql_list){0};
    while (sql_cursor_next(cursor, &batch) && sql_continue(x->context)) {
        if (keeps_rows) {
            sql_execution_add_batch(x, batch);
        }
    }
    sql_cursor_close(cursor);
    /* Release the read view, because a deferred schema change may advance the snapshot. */
    if (x->view != NULL) {
        sql_transaction_release(x->transaction, x->view);
        x->context->view = x->view = NULL;
    }
    for (uint32_t i = 0; i < x->later.count && sql_continue(x->context); i++) {
        const struct later *later = x->later.items[i];
        later->run(x, later->argument);
    }
}

static void run_query(struct sql_execution *x)
{
    const struct sql_query *query = x->plan;
    if (query->defines) {
        warn_of_minutes(x);
    }
    /* Run to the end first, so that no row reaches the client before it is locked. */
    if (query->defines || query->locks_rows) {
        if (!query->locks_rows || sql_execution_may_write(x)) {
            sql_execution_run_whole(x, query, true);
        }
        return;
    }
    x->source = sql_cursor_open(x->context, x->plan, x->view, x->parameters);
    x->next = next_rows;
    x->close = close_cursor;
}

const struct sql_statement_kind sql_query_kind = {"",   "SELECT",   SQL_STATEMENT_COUNTS,
                                                  NULL, bind_query, run_query};
const struct sql_statement_kind sql_explain_kind = {"", "EXPLAIN", 0, NULL, bind_query, run_query};
