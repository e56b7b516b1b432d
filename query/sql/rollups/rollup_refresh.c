/* SPDX-License-Identifier: Apache-2.0 */
/* REFRESH MATERIALIZED VIEW, and TimescaleDB's functions for refreshing. The leader refreshes by
 * itself, so these only hurry it and wait. Only RECOMPUTE FROZEN and LOAD FROZEN change what a view
 * shows. */
#include <inttypes.h>

#include "sql/catalog/sql_class.h"
#include "sql/core/client_behaviour.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/executor/executor.h"
#include "sql/rollups/history.h"
#include "sql/rollups/rollup_discards.h"
#include "sql/rollups/rollups.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

/* Buckets with fewer than WORTHWHILE_ROWS rows save little time, and take more space than the
 * rows. */
enum { WORTHWHILE_ROWS = 30, JUDGED_BUCKETS_MIN = 10000 };

/* --- waiting --- */

/* Whether wider buckets would reduce the stored data. They would not for buckets of months, or of
 * an hour or more in a time zone, nor for a view built on such a view. */
static bool could_store_less(const struct view_buckets *b)
{
    enum { WIDENING = 60 };
    if (b->level_count == 0 || rollup_has_states(&b->view->declared.rollup)) {
        return false;
    }
    for (size_t i = 1; i < b->level_count; i++) {
        if (b->levels[i].months != 0 || sql_grain_of_bucket(&b->levels[i]).since > INT64_MIN) {
            return false;
        }
    }
    struct sql_bucket wider = b->levels[0];
    wider.width *= WIDENING;
    return sql_grain_of_bucket(&wider).width > sql_grain_of_bucket(&b->levels[0]).width;
}

static void judge_buckets(struct sql_execution *x, const struct tsdb_view *snapshot,
                          const struct view_buckets *b)
{
    struct sql_context *c = x->context;
    const struct table *view = catalog_table_of_id(snapshot->version->catalog, b->view->id);
    if (view == NULL || rollup_frozen_in(snapshot, view) > INT64_MIN) {
        return;
    }
    const struct tsdb_view *before = c->view;
    const struct table *source =
        catalog_table_of_id(snapshot->version->catalog, view->declared.rollup.source_id);
    c->view = snapshot;
    uint64_t buckets = sql_table_size(c, view, ESTIMATE_COMMITTED).row_count;
    uint64_t rows = sql_table_size(c, source, ESTIMATE_COMMITTED).row_count;
    c->view = before;
    if (buckets >= JUDGED_BUCKETS_MIN && rows / buckets < WORTHWHILE_ROWS) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "a bucket of \"%s\" has only about %" PRIu64 " rows of a series, so the "
                           "view saves little time and may be larger than its table. Choose wider "
                           "buckets",
                           view->name, (rows + buckets - 1) / buckets);
    }
}

static void warn_of_small_buckets(struct sql_execution *x, const struct table *view)
{
    const struct sql_backend *b = x->backend;
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    struct tsdb_view *snapshot = NULL;
    struct err e;
    if (!could_store_less(&buckets)) {
        return;
    }
    if (b->pin(b->self, true, &snapshot, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
        return;
    }
    judge_buckets(x, snapshot, &buckets);
    b->unpin(b->self, snapshot);
}

/* Turns a refresh error into a warning while a dump is restored. A dump ends with a REFRESH of each
 * view, and must restore even if a bucket cannot be computed. */
static void spare_restore(struct sql_execution *x)
{
    const struct sql_error error = x->context->error;
    if (sqlstate_is(error.state, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE) &&
        client_has(x->context, CLIENT_REFRESH_ONLY_WARNS)) {
        x->context->error = (struct sql_error){0};
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING, "%s", error.message);
    }
}

/* Waits until the view is refreshed. Does nothing in a transaction, where the view may be
 * uncommitted. Reads are exact anyway. */
static void await_refresh(struct sql_execution *x, const struct table *view)
{
    if (sql_transaction_status(x->transaction) == 'I' &&
        sql_transaction_size(x->transaction) == 0) {
        (void)sql_await_buckets(x, view, INT64_MAX);
        spare_restore(x);
        warn_of_small_buckets(x, view);
    }
}

/* --- REFRESH MATERIALIZED VIEW --- */

struct refresh {
    struct sql_table_name name;
    const char *times[2]; /* the start and end of RECOMPUTE FROZEN; otherwise NULL */
    /* The source relation of LOAD FROZEN; otherwise its name is NULL. */
    struct sql_table_name history;
};

static void *parse_refresh(struct sql_parser *p)
{
    struct refresh *s = sql_new(p->arena, 1, sizeof *s);
    (void)sql_accept(p, "concurrently");
    s->name = sql_parse_table_name(p);
    if (sql_accept(p, "recompute frozen")) {
        if (!sql_at(p, "from")) {
            sql_syntax_error(p);
            sql_hint(p->arena->context, "Name the times: RECOMPUTE FROZEN FROM 'start' TO 'end'.");
        }
        sql_expect(p, "from");
        s->times[0] = sql_parse_string(p);
        sql_expect(p, "to");
        s->times[1] = sql_parse_string(p);
    } else if (sql_accept(p, "load frozen")) {
        sql_expect(p, "from");
        s->history = sql_parse_table_name(p);
    } else if (sql_at(p, "with no data")) {
        refuse_clause(p, "emptying a materialized view",
                      "It always has the result of its query. Drop it to free its space.");
    } else {
        (void)sql_accept(p, "with data");
    }
    return s;
}

/* Parses a time, and rounds it up to the unit of the table's time column. */
static sql_wide stored_time_of(struct sql_arena *a, const struct table *source, const char *text)
{
    struct sql_stored_type type = sql_stored_type_of(source, table_column_index(0));
    union sql_value time;
    return sql_input(a, type.type, bytes_str(text), &time)
               ? sql_stored_words_of(a, &type, time).first
               : 0;
}

static void recompute(struct sql_execution *x, const struct table *view, const char *const *times)
{
    const struct table *source =
        catalog_table_of_id(x->context->catalog, view->declared.rollup.source_id);
    sql_wide first = stored_time_of(x->arena, source, times[0]);
    sql_wide end = stored_time_of(x->arena, source, times[1]);
    struct buf body = {0};
    struct view_buckets buckets = sql_view_buckets(x->arena, view);
    if (first < end) {
        first = view_buckets_round_up(&buckets, (int64_t)first);
        end = end < INT64_MAX ? view_buckets_round_down(&buckets, (int64_t)end) : end;
    }
    if (first >= end) {
        sql_fail(x->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "no whole bucket of \"%s\" lies between the times of RECOMPUTE FROZEN",
                 view->name);
        sql_hint(x->context, "Give the start of the first bucket, and the end of the last.");
        return;
    }
    sql_put_bucket_change(&body, view,
                          (struct rollup_change){.action = ROLLUP_RECOMPUTE,
                                                 .first = (int64_t)first,
                                                 .last = (int64_t)(end - 1)});
    if (sql_transaction_change_buckets(x->transaction, x->context, view, &body)) {
        rollup_warn_of_discards(x, &buckets, (int64_t)first, (int64_t)(end - 1));
    }
}

static void run_refresh(struct sql_execution *x)
{
    const struct refresh *s = x->tree;
    sql_execution_newest_catalog(x, false);
    struct sql_named named = sql_named_find(x, s->name, SQL_RELATION_MATERIALIZED_VIEW, false);
    if (named.table != NULL && s->times[0] != NULL) {
        recompute(x, named.table, s->times);
    } else if (named.table != NULL && s->history.name != NULL) {
        history_load(x, named.table, s->history);
    } else if (named.table != NULL) {
        await_refresh(x, named.table);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"refresh materialized view", "REFRESH MATERIALIZED VIEW", SQL_STATEMENT_WRITES, parse_refresh,
     NULL, run_refresh},
};
const struct sql_statement_set sql_refresh_statements = {kinds, SQL_COUNT(kinds)};

/* --- TimescaleDB's functions --- */

const struct table *rollup_call_target(struct sql_call *call)
{
    const struct table *t = table_call_target(call, ACCESS_DEFINE);
    if (t != NULL && !table_is_rollup(t)) {
        sql_fail(call->context, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a materialized view",
                 t->name);
    }
    return sql_failed(call->context) ? NULL : t;
}

static void refresh_later(struct sql_execution *x, const struct table *t,
                          const struct table_call *call)
{
    (void)call;
    await_refresh(x, t);
}

/* The time window arguments are validated but ignored. All dirty buckets are refreshed, and frozen
 * buckets never are. */
static bool refresh_window(struct sql_call *call)
{
    const struct table *view = rollup_call_target(call);
    union sql_value time;
    for (size_t i = 1; i <= 2 && view != NULL; i++) {
        if (argument_is_given(call, i) && call->types[i] != SQL_INTERVAL &&
            !view->declared.rollup.states.has_counted_time) {
            (void)argument_as(call, i, SQL_TIMESTAMPTZ, &time);
        }
    }
    if (view != NULL) {
        table_call_later(call, view, ACCESS_DEFINE, refresh_later);
    }
    return sql_return_text(call, bytes_str("")) && !sql_failed(call->context);
}

#define OF_VIEW(name, result, call, names)                                                         \
    {name,                                                                                         \
     result,                                                                                       \
     {SQL_REGCLASS, SQL_ANY},                                                                      \
     call,                                                                                         \
     TABLE_CALL_FLAGS | SQL_VARIADIC,                                                              \
     .parameters = (names)}

static const struct sql_function functions[] = {
    OF_VIEW("refresh_continuous_aggregate", SQL_VOID, refresh_window,
            "continuous_aggregate,window_start,window_end,force=,options="),
    OF_VIEW("add_continuous_aggregate_policy", SQL_INT4, rollup_add_policy,
            "continuous_aggregate,start_offset,end_offset,schedule_interval,if_not_exists=,"
            "initial_start=,timezone=,include_tiered_data=,buckets_per_batch=,"
            "max_batches_per_execution=,refresh_newest_first="),
    OF_VIEW("remove_continuous_aggregate_policy", SQL_VOID, rollup_remove_policy,
            "continuous_aggregate,if_not_exists=,if_exists="),
};
const struct sql_function_set sql_refresh_functions = {functions, SQL_COUNT(functions)};
