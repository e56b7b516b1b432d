/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the aggregations that read a state view (state_views.h), and the aggregations on a table
 * that such a view can answer.
 *
 * The plan names the lowest view of a chain. At run time the scans choose the fitting view with the
 * widest buckets, or read only table rows if none fits. The storage engine chooses among the views
 * that it computes in the same way, so for those this file only explains why they cannot be
 * used. */
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_strings.h"
#include "sql/executor/scan/scans.h"
#include "sql/states/state_views.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/rollup/rollup.h"

enum { CONDITIONS_MAX = 32 }; /* few enough that both scans can push down every time bound */

#define BUCKETS_DIFFER "the buckets of the query do not consist of its buckets"

struct choice {
    struct sql_program *program;
    struct sql_plan *aggregation;
    struct sql_table_groups query;
    struct sql_scan pushed; /* the work that could be pushed down to the storage engine */
    bool pushes_conditions; /* all conditions of the query can be pushed down */
    bool storage_has_view;
    /* The best candidate so far. layout.view is NULL if there is none. */
    struct sql_layout layout;
    struct sql_list buckets;
};

static void plan_with(struct choice *c, const struct table *view)
{
    struct sql_program *p = c->program;
    struct sql_plan *plan = c->aggregation;
    struct sql_state_read read = {.view = view, .buckets = c->buckets};
    for (uint32_t i = 0; i < c->query.conditions.count && c->query.scan->scan.rollup.view == NULL;
         i++) {
        if (sql_is_time_bound(p, c->query.scan, c->query.conditions.items[i])) {
            sql_list_add(p->arena, &read.bounds, c->query.conditions.items[i]);
        }
    }
    plan->left = sql_plan_states(p, &c->query, &c->layout, read);
    plan->values = plan->calls = (struct sql_list){0};
    for (uint32_t i = 0; i < c->query.keys.count; i++) {
        sql_list_add(p->arena, &plan->values, plan->left->defined.items[i]);
    }
    for (uint32_t i = 0; i < c->query.calls.count; i++) {
        const struct sql_plan_call *call = c->query.calls.items[i];
        struct sql_plan_call *final = sql_merge_call(
            p, call, SQL_STATE_FINAL, plan->left->defined.items[c->query.keys.count + i]);
        final->results = call->results;
        sql_list_add(p->arena, &plan->calls, final);
    }
}

/* --- what any view needs --- */

static bool has_constant_arguments(const struct sql_expr *e)
{
    bool has = e->kind == SQL_EXPR_CONSTANT || e->kind == SQL_EXPR_COLUMN ||
               (e->traits & SQL_HAS_COLUMN) != 0;
    for (uint32_t i = 0; has && i < e->args.count; i++) {
        has = has_constant_arguments(e->args.items[i]);
    }
    return has;
}

/* Whether the query's buckets may consist of whole buckets of the view. Buckets with non-constant
 * arguments pass, because they are known only at run time. */
static bool may_divide(const struct choice *c, const struct table *view, struct sql_list buckets)
{
    for (uint32_t i = 0; i < buckets.count; i++) {
        if (!has_constant_arguments(buckets.items[i])) {
            return true;
        }
    }
    if (buckets.count == 0) {
        return true;
    }
    struct sql_context *context = c->program->arena->context;
    struct sql_run run;
    sql_run_init(&run, context, c->program, NULL, NULL);
    struct sql_operator op = {.run = &run, .scratch = {.context = context}};
    struct bucket_scale scale =
        sql_scale_of_grain(c->query.scan->scan.table, sql_grain_of(&op, buckets));
    sql_arena_deinit(&op.scratch);
    sql_arena_deinit(&run.arena);
    return rollup_divides(&view->declared.rollup, scale.width, scale.origin);
}

/* --- views that the storage engine computes --- */

static void try_push_down(struct choice *c)
{
    struct sql_plan scan = *c->query.scan;
    struct sql_plan aggregation = {.kind = SQL_PLAN_AGGREGATE,
                                   .left = &scan,
                                   .values = c->query.keys,
                                   .calls = c->query.calls};
    scan.columns = (struct sql_list){0};
    c->pushes_conditions = sql_push_conditions(c->program, &scan, c->query.conditions).count == 0;
    if (c->pushes_conditions) {
        sql_push_aggregates(c->program, &aggregation);
    }
    for (uint32_t i = 0; i < scan.scan.pushed.count; i++) {
        size_t source = ((const struct sql_pushed *)scan.scan.pushed.items[i])->source;
        c->pushes_conditions &= source == 0 || source >= scan.scan.table->column_count;
    }
    c->pushed = scan.scan;
}

static const char *judge_storage_view(const struct choice *c, const struct table *view)
{
    const struct table *t = c->pushed.table;
    if (!c->pushes_conditions) {
        return "a condition is neither a time range nor a test of tags";
    }
    if (c->pushed.aggregates.count == 0) {
        return "it lacks an aggregate or a group of the query";
    }
    for (uint32_t i = 0; i < c->pushed.aggregates.count; i++) {
        const struct sql_pushed_aggregate *a = c->pushed.aggregates.items[i];
        const struct aggregate wanted = {.function = (enum aggregate_function)a->function,
                                         .column_id = t->columns[a->source].id,
                                         .position = a->source,
                                         .type = t->columns[a->source].type,
                                         .with_nulls = a->with_nulls};
        if (rollup_word_of(&view->declared.rollup, &wanted) == SIZE_MAX) {
            return sql_printf(c->program->arena, "it lacks an aggregate of %s",
                              t->columns[a->source].name);
        }
    }
    return may_divide(c, view, c->pushed.buckets) ? NULL : BUCKETS_DIFFER;
}

/* --- state views --- */

struct renaming {
    struct sql_program *program;
    struct sql_list from;
    struct sql_list to;
};

static void rename_columns(void *context, struct sql_expr **at)
{
    const struct renaming *r = context;
    *at = sql_replace_parts(r->program, *at, r->from, r->to);
}

/* Returns the first column in 'e' that the view cannot supply, or NULL. Appends the time buckets in
 * 'e' to 'buckets'. */
static const struct sql_expr *find_lacking(const struct choice *c, const struct sql_layout *l,
                                           struct sql_expr *e, struct sql_list *buckets)
{
    const struct sql_plan *scan = c->query.scan;
    const struct sql_expr *time = sql_bucket_shape_of(e).time;
    if (sql_expr_find(l->stored.keys, e) != SIZE_MAX || sql_reads_only_tags(c->program, scan, e)) {
        return NULL;
    }
    if (time != NULL && sql_expr_equal(time, scan->defined.items[0])) {
        sql_list_add(c->program->arena, buckets, e);
        return NULL;
    }
    const struct sql_expr *lacking = e->kind == SQL_EXPR_COLUMN ? e : NULL;
    for (uint32_t i = 0; lacking == NULL && i < e->args.count; i++) {
        lacking = find_lacking(c, l, e->args.items[i], buckets);
    }
    return lacking;
}

static const char *judge_conditions(const struct choice *c, const struct sql_layout *l,
                                    struct sql_list *buckets)
{
    for (uint32_t i = 0; i < l->stored.conditions.count; i++) {
        if (sql_expr_find(c->query.conditions, l->stored.conditions.items[i]) == SIZE_MAX) {
            return "the query lacks a condition of the view";
        }
    }
    for (uint32_t i = 0; i < c->query.conditions.count; i++) {
        struct sql_expr *e = c->query.conditions.items[i];
        if (sql_is_time_bound(c->program, c->query.scan, e) ||
            sql_expr_find(l->stored.conditions, e) != SIZE_MAX) {
            continue;
        }
        const struct sql_expr *lacking = find_lacking(c, l, e, buckets);
        if (lacking != NULL) {
            return sql_printf(c->program->arena, "it cannot test a condition on %s",
                              sql_info(c->program, lacking)->name);
        }
    }
    return NULL;
}

static const char *judge_calls(const struct choice *c, const struct sql_layout *l)
{
    for (uint32_t i = 0; i < c->query.calls.count; i++) {
        const struct sql_plan_call *call = c->query.calls.items[i];
        const char *name = call->call->function->name;
        if (call->distinct) {
            return "an aggregate has DISTINCT or ORDER BY";
        }
        if (sql_find_state(l->stored.calls, call) == SIZE_MAX) {
            return sql_printf(c->program->arena,
                              "it lacks %s() with these arguments and this FILTER", name);
        }
        bool keeps_groups = c->aggregation->sets.count == 0 && sql_groups_by_series(&c->query);
        for (uint32_t k = 0; k < l->stored.keys.count; k++) {
            keeps_groups &= sql_expr_find(c->query.keys, l->stored.keys.items[k]) != SIZE_MAX;
        }
        if (!keeps_groups && sql_needs_disjoint_times(call)) {
            return sql_printf(c->program->arena, "%s() needs all groups of the view", name);
        }
    }
    return NULL;
}

static const char *judge_layout(const struct choice *c, const struct sql_layout *l,
                                struct sql_list *buckets)
{
    const char *reason = judge_calls(c, l);
    if (reason == NULL) {
        reason = judge_conditions(c, l, buckets);
    }
    for (uint32_t i = 0; reason == NULL && i < c->query.keys.count; i++) {
        const struct sql_expr *lacking = find_lacking(c, l, c->query.keys.items[i], buckets);
        if (lacking != NULL) {
            reason = sql_printf(c->program->arena, "it lacks a group by %s",
                                sql_info(c->program, lacking)->name);
        }
    }
    return reason != NULL || may_divide(c, l->view, *buckets) ? reason : BUCKETS_DIFFER;
}

static bool is_better(const struct sql_layout *a, const struct sql_layout *b)
{
    if (b->view == NULL || a->view->declared.rollup.width != b->view->declared.rollup.width) {
        return b->view == NULL || a->view->declared.rollup.width > b->view->declared.rollup.width;
    }
    return a->stored.keys.count < b->stored.keys.count;
}

/* Returns why the view cannot answer the query, or NULL. An error while binding the view becomes
 * that reason, and does not fail the query. */
static const char *judge_state_view(struct choice *c, const struct table *view)
{
    struct sql_program *p = c->program;
    struct sql_context *context = p->arena->context;
    struct sql_table_groups own;
    struct sql_layout l;
    struct sql_list buckets = {0};
    if (!sql_bind_view_groups(p, view, &own) || !sql_stored_layout(p, view, &own, &l)) {
        const char *reason = sql_string(p->arena, bytes_str(context->error.message));
        context->error = (struct sql_error){0};
        return reason;
    }
    sql_table_groups_visit(&l.stored, rename_columns,
                           &(struct renaming){p, own.scan->defined, c->query.scan->defined});
    l.stored.scan = c->query.scan;
    const char *reason = judge_layout(c, &l, &buckets);
    if (reason == NULL && is_better(&l, &c->layout)) {
        c->layout = l;
        c->buckets = buckets;
    }
    return reason;
}

/* --- a query on the table --- */

/* Returns why no view with stored aggregate states can answer the query, or NULL. */
static const char *judge_query(struct choice *c)
{
    unsigned traits = 0;
    sql_table_groups_visit(&c->query, sql_add_traits, &traits);
    if (c->program->is_volatile || (traits & SQL_HAS_SUBQUERY) != 0) {
        return "the query has a subquery or a volatile function";
    }
    if (c->query.conditions.count > CONDITIONS_MAX) {
        return "the query has too many conditions";
    }
    return c->storage_has_view ? "another view is faster" : NULL;
}

static const char *judge_view(struct choice *c, const struct table *view)
{
    bool has_states = rollup_has_states(&view->declared.rollup);
    if (c->program->arena->context->settings->push_down_off) {
        return "push_down is off";
    }
    if (has_states && c->pushes_conditions && c->pushed.aggregates.count > 0 &&
        sql_may_read_history(&c->pushed)) {
        return "the table's history gives the result";
    }
    if (c->pushed.newest) {
        return "the newest rows give the result";
    }
    const char *reason = has_states ? judge_query(c) : judge_storage_view(c, view);
    c->storage_has_view |= !has_states && reason == NULL;
    return has_states && reason == NULL ? judge_state_view(c, view) : reason;
}

static void judge_views(struct choice *c, struct sql_list views, bool has_states)
{
    struct sql_program *p = c->program;
    for (uint32_t i = 0; i < views.count && !sql_failed(p->arena->context); i++) {
        const struct table *view = views.items[i];
        const char *reason =
            rollup_has_states(&view->declared.rollup) == has_states ? judge_view(c, view) : NULL;
        if (reason != NULL && p->explain && sql_class_may_see(p->arena->context, view)) {
            sql_list_add(
                p->arena, &c->query.scan->scan.rollup.unused_views,
                (void *)(uintptr_t)sql_printf(p->arena, "%s, because %s", view->name, reason));
        }
    }
}

/* Returns the materialized views defined directly on 't'. The list is empty unless one stores SQL
 * aggregate states or the statement is an EXPLAIN. */
static struct sql_list views_of(const struct sql_program *p, const struct table *t)
{
    const struct catalog *catalog = p->arena->context->catalog;
    struct sql_list views = {0};
    bool matters = p->explain;
    for (size_t i = 0; !table_has_row_ids(t) && i < catalog_list_count(catalog, CATALOG_ROLLUPS);
         i++) {
        struct table *view = catalog_list_at(catalog, CATALOG_ROLLUPS, i);
        const struct rollup_definition *d = &view->declared.rollup;
        if (d->source_id == t->id && d->parent_id == 0 && table_is_among(view, TABLES_LISTED)) {
            sql_list_add(p->arena, &views, view);
            matters |= rollup_has_states(d);
        }
    }
    return matters ? views : (struct sql_list){0};
}

static void plan_aggregation(struct sql_program *p, struct sql_plan *aggregation)
{
    const struct sql_plan *scan = aggregation->left;
    while (scan->kind == SQL_PLAN_FILTER || scan->kind == SQL_PLAN_PROJECT) {
        scan = scan->left;
    }
    if (scan->kind != SQL_PLAN_SCAN) {
        return;
    }
    struct choice c = {.program = p, .aggregation = aggregation};
    const struct table *view = scan->scan.rollup.view;
    if (view != NULL) {
        if (rollup_has_states(&view->declared.rollup) &&
            sql_table_groups_of(p, aggregation, &c.query) &&
            sql_stored_layout(p, view, &c.query, &c.layout)) {
            plan_with(&c, view);
        }
        return;
    }
    struct sql_list views = views_of(p, scan->scan.table);
    if (views.count > 0 && sql_table_groups_of(p, aggregation, &c.query)) {
        try_push_down(&c);
        judge_views(&c, views, false);
        judge_views(&c, views, true);
    }
    if (c.layout.view != NULL && !sql_failed(p->arena->context)) {
        plan_with(&c, c.layout.view);
    }
}

/* --- the walk --- */

struct walk {
    struct sql_program *program;
    bool *is_seen; /* by plan id, because expressions may share a subquery */
};

static void walk_plan(struct walk *w, struct sql_plan *plan);

static void walk_subqueries(void *context, struct sql_expr **at)
{
    struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_SUBQUERY) {
        walk_plan(context, e->subquery->plan);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        struct sql_expr *arg = e->args.items[i];
        walk_subqueries(context, &arg);
    }
}

static void walk_plan(struct walk *w, struct sql_plan *plan)
{
    if (plan == NULL || w->is_seen[plan->id] || sql_failed(w->program->arena->context)) {
        return;
    }
    w->is_seen[plan->id] = true;
    sql_plan_visit(plan, walk_subqueries, w);
    walk_plan(w, plan->kind == SQL_PLAN_WITH ? plan->shared->plan : NULL);
    walk_plan(w, plan->left);
    walk_plan(w, plan->right);
    if (plan->kind == SQL_PLAN_AGGREGATE && !sql_failed(w->program->arena->context)) {
        plan_aggregation(w->program, plan);
    }
}

void sql_use_state_views(struct sql_program *p)
{
    if (p->tables.count > 0) {
        walk_plan(&(struct walk){p, sql_new(p->arena, p->plan_count, sizeof(bool))}, p->root);
    }
}
