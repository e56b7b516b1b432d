/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether the executor can compute the buckets of a query as mergeable states. */
#include "sql/functions/sql_immutable.h"
#include "sql/functions/summaries/sql_summary.h"
#include "sql/functions/time/sql_time_unit.h"
#include "sql/rollups/rollups.h"
#include "sql/states/state_views.h"
#include "tsdb/catalog/catalog.h"

struct state_check {
    struct sql_program *program;
    struct sql_context *context;
    const struct sql_plan *scan;
    struct sql_list columns; /* the non-tag columns that the view reads */
    bool reads_tags;
};

static void add_columns(struct state_check *k, struct sql_expr *e)
{
    if (e->kind == SQL_EXPR_COLUMN && sql_reads(k->program, k->scan, e) == SQL_READS_VALUE &&
        sql_expr_find(k->columns, e) == SIZE_MAX) {
        sql_list_add(k->program->arena, &k->columns, e);
    }
    for (uint32_t i = 0; i < e->args.count; i++) {
        add_columns(k, e->args.items[i]);
    }
}

/* Whether 'e' is extract(epoch ...), which is immutable. PostgreSQL marks the function stable only
 * because other fields depend on the time zone. */
static bool extracts_epoch(const struct sql_expr *e)
{
    const struct sql_expr *unit =
        sql_is_call(e, "extract") || sql_is_call(e, "date_part") ? sql_expr_at(e->args, 0) : NULL;
    return unit != NULL && unit->kind == SQL_EXPR_CONSTANT && !unit->constant.null &&
           sql_time_unit_of(*unit->constant.value.text) == SQL_UNIT_EPOCH;
}

/* The innermost call that makes an expression depend on more than its columns, or NULL. */
static const struct sql_expr *mutable_part(struct sql_arena *a, const struct sql_expr *e)
{
    enum sql_type *types = sql_new(a, e->args.count, sizeof *types);
    for (uint32_t i = 0; i < e->args.count; i++) {
        const struct sql_expr *part = mutable_part(a, e->args.items[i]);
        if (part != NULL) {
            return part;
        }
        types[i] = sql_expr_at(e->args, i)->type;
    }
    return e->kind != SQL_EXPR_CALL || extracts_epoch(e) ||
                   sql_call_is_immutable(e->function, e->type, types, e->args.count)
               ? NULL
               : e;
}

static void check_expression(void *context, struct sql_expr **at)
{
    struct state_check *k = context;
    const struct sql_expr *part = mutable_part(k->program->arena, *at);
    if (part != NULL) {
        rollup_refuse(k->context, part->position,
                      "the result of \"%s\" can depend on the clock or on the session",
                      part->function->name);
        sql_hint(k->context, "Name the time zone, as in ts AT TIME ZONE 'UTC'. Test the current "
                             "time in the query that reads the view.");
    }
    add_columns(k, *at);
    k->reads_tags |= sql_reads_changing_tag(k->program, k->scan, *at);
}

static void check_times(const struct state_check *k, const struct sql_table_groups *query,
                        const struct sql_plan_call *call)
{
    const struct sql_expr *e = call->call;
    struct sql_state_call state = sql_state_call_of(call);
    if (!sql_expr_equal(e->args.items[sql_state_time_argument(&state)],
                        k->scan->defined.items[0])) {
        rollup_refuse(k->context, e->position, "%s() must go by the time column",
                      e->function->name);
    } else if (!sql_groups_by_series(query)) {
        rollup_refuse(k->context, e->position, "%s() cannot join the rows of several series",
                      e->function->name);
        sql_hint(k->context, "Group by all primary tags of the table. SHOW TAGS lists them.");
    }
}

static void check_call(const struct state_check *k, const struct sql_table_groups *query,
                       const struct sql_plan_call *call)
{
    const struct sql_expr *e = call->call;
    struct sql_state_call state = sql_state_call_of(call);
    if (call->distinct) {
        rollup_refuse(k->context, e->position, "%s() with DISTINCT or ORDER BY needs all rows",
                      e->function->name);
        sql_hint(k->context, "Group by the value, and aggregate when you read the view. "
                             "approx_count_distinct() estimates a count.");
    } else if (sql_state_merging(&state) == SQL_MERGES_NEVER) {
        rollup_refuse(k->context, e->position, "%s() needs all rows", e->function->name);
        sql_hint(k->context, "Use an aggregate whose results can be merged, such as "
                             "percentile_agg() for percentiles and medians.");
    } else if (sql_needs_disjoint_times(call)) {
        check_times(k, query, call);
    }
}

void rollup_wish_states(struct sql_program *p, const struct sql_table_groups *query,
                        struct rollup_wish *out)
{
    struct state_check k = {.program = p, .context = p->arena->context, .scan = query->scan};
    for (uint32_t i = 0; i < query->calls.count; i++) {
        check_call(&k, query, query->calls.items[i]);
    }
    if (sql_failed(k.context)) {
        return;
    }
    struct sql_layout layout = sql_layout_of(p, query);
    for (uint32_t i = 0; i < layout.stored.keys.count; i++) {
        const struct sql_expr *key = layout.stored.keys.items[i];
        if (key->type == SQL_RECORD || key->type == SQL_ARRAY_OF(SQL_RECORD)) {
            rollup_refuse(k.context, key->position, "GROUP BY has a record");
            sql_hint(k.context, "Group by its fields.");
        }
    }
    sql_table_groups_visit(&layout.stored, check_expression, &k);
    struct query_aggregate *counts = sql_new(p->arena, k.columns.count, sizeof *counts);
    for (uint32_t i = 0; i < k.columns.count; i++) {
        size_t source = sql_info(p, k.columns.items[i])->source;
        counts[i] =
            (struct query_aggregate){.function = AGGREGATE_COUNT,
                                     .column = bytes_str(k.scan->scan.table->columns[source].name)};
    }
    out->aggregates = counts;
    out->aggregate_count = k.columns.count;
    out->signature = sql_layout_signature(&layout);
    out->reads_tags = k.reads_tags;
}
