/* SPDX-License-Identifier: Apache-2.0 */
/* Derives what a state view stores from its query. Stored buckets depend on the order of the keys
 * and the states, so these rules never change. */
#include "base/hash.h"
#include "sql/binder/binder.h"
#include "sql/states/state_views.h"
#include "tsdb/catalog/catalog.h"

/* --- an aggregation in terms of its scan --- */

struct lowering {
    struct sql_program *program;
    const struct sql_plan *projection;
    bool failed;
};

static void lower(void *context, struct sql_expr **at)
{
    struct lowering *l = context;
    struct sql_expr *e =
        sql_substitute(l->program, *at, l->projection->defined, l->projection->values);
    l->failed |= e == NULL;
    *at = e != NULL ? e : *at;
}

void sql_table_groups_visit(struct sql_table_groups *g, sql_expr_visitor *visit, void *context)
{
    struct sql_plan all = {.values = g->keys, .conditions = g->conditions, .calls = g->calls};
    sql_plan_visit(&all, visit, context);
}

/* Copies an aggregate call without its ORDER BY, so that rewriting the copy cannot change the
 * original. */
static struct sql_plan_call *copy_call(struct sql_program *p, const struct sql_plan_call *call)
{
    struct sql_plan_call *copy = memcpy(sql_take(p->arena, sizeof *call), call, sizeof *call);
    struct sql_list args = {0};
    sql_list_extend(p->arena, &args, call->call->args);
    copy->call = sql_expr_with(p, call->call, args);
    /* Treat ORDER BY like DISTINCT: both need all input rows. */
    copy->distinct |= call->order.count > 0;
    copy->order = (struct sql_list){0};
    return copy;
}

bool sql_table_groups_of(struct sql_program *p, const struct sql_plan *aggregation,
                         struct sql_table_groups *out)
{
    struct lowering l = {.program = p};
    struct sql_plan *plan = aggregation->left;
    *out = (struct sql_table_groups){0};
    sql_list_extend(p->arena, &out->keys, aggregation->values);
    for (uint32_t i = 0; i < aggregation->calls.count; i++) {
        sql_list_add(p->arena, &out->calls, copy_call(p, aggregation->calls.items[i]));
    }
    for (; plan->kind == SQL_PLAN_FILTER || plan->kind == SQL_PLAN_PROJECT; plan = plan->left) {
        struct sql_list conditions = {0};
        for (uint32_t i = 0; i < plan->conditions.count; i++) {
            sql_split_conjuncts(p, plan->conditions.items[i], &conditions);
        }
        sql_list_extend(p->arena, &conditions, out->conditions);
        out->conditions = conditions;
        if (plan->kind == SQL_PLAN_PROJECT) {
            l.projection = plan;
            sql_table_groups_visit(out, lower, &l);
        }
    }
    out->scan = plan;
    return plan->kind == SQL_PLAN_SCAN && !l.failed;
}

/* --- calls --- */

struct sql_state_call sql_state_call_of(const struct sql_plan_call *call)
{
    struct sql_state_call s = {.function = call->call->function, .result = call->call->type};
    for (; s.count < call->call->args.count && s.count < SQL_SIGNATURE_SIZE; s.count++) {
        s.types[s.count] = sql_expr_at(call->call->args, s.count)->type;
    }
    return s;
}

static bool has_same_state(const struct sql_plan_call *a, const struct sql_plan_call *b)
{
    struct sql_state_call x = sql_state_call_of(a);
    struct sql_state_call y = sql_state_call_of(b);
    bool same = !a->distinct && !b->distinct && sql_state_is_shared(&x, &y) &&
                (a->filter == NULL || b->filter == NULL ? a->filter == b->filter
                                                        : sql_expr_equal(a->filter, b->filter));
    for (size_t i = 0; same && i < x.count; i++) {
        same = sql_expr_equal(a->call->args.items[i], b->call->args.items[i]);
    }
    return same;
}

size_t sql_find_state(struct sql_list calls, const struct sql_plan_call *wanted)
{
    for (uint32_t i = 0; i < calls.count; i++) {
        if (has_same_state(calls.items[i], wanted)) {
            return i;
        }
    }
    return SIZE_MAX;
}

bool sql_needs_disjoint_times(const struct sql_plan_call *call)
{
    struct sql_state_call s = sql_state_call_of(call);
    return sql_state_merging(&s) == SQL_MERGES_DISJOINT_TIMES;
}

static bool fixes_column(const struct sql_expr *condition, const struct sql_expr *column)
{
    return condition->kind == SQL_EXPR_COMPARE && condition->comparison == SQL_EQUAL &&
           sql_expr_equal(condition->args.items[0], column) &&
           (sql_expr_at(condition->args, 1)->traits & SQL_VARIES_BY_ROW) == 0;
}

bool sql_groups_by_series(const struct sql_table_groups *g)
{
    const struct table *t = g->scan->scan.table;
    for (size_t i = 0; i < t->tag_count; i++) {
        const struct sql_expr *tag = g->scan->defined.items[t->column_count + i];
        bool is_fixed = !t->tags[i].primary || sql_expr_find(g->keys, tag) != SIZE_MAX;
        for (uint32_t k = 0; !is_fixed && k < g->conditions.count; k++) {
            is_fixed = fixes_column(g->conditions.items[k], tag);
        }
        if (!is_fixed) {
            return false;
        }
    }
    return true;
}

static struct sql_plan_call *count_of_rows(struct sql_program *p)
{
    const struct sql_function *f = sql_basic_aggregates.functions;
    while (strcmp(f->name, "count") != 0 || sql_function_arity(f) > 0) {
        f++;
    }
    struct sql_plan_call *call = sql_new(p->arena, 1, sizeof *call);
    call->call = sql_call_new(p, f, SQL_INT8, (struct sql_list){0});
    return call;
}

/* --- the layout --- */

bool sql_reads_changing_tag(const struct sql_program *p, const struct sql_plan *scan,
                            const struct sql_expr *e)
{
    const struct table *t = scan->scan.table;
    bool reads = e->kind == SQL_EXPR_COLUMN && sql_reads(p, scan, e) == SQL_READS_TAG &&
                 !t->tags[sql_info(p, e)->source - t->column_count].primary;
    for (uint32_t i = 0; !reads && i < e->args.count; i++) {
        reads = sql_reads_changing_tag(p, scan, e->args.items[i]);
    }
    return reads;
}

struct sql_layout sql_layout_of(struct sql_program *p, const struct sql_table_groups *query)
{
    const struct sql_plan *scan = query->scan;
    struct sql_layout l = {.stored.scan = query->scan};
    for (uint32_t i = 0; i < query->conditions.count; i++) {
        struct sql_expr *e = query->conditions.items[i];
        bool is_of_read = sql_reads_only_tags(p, scan, e) && (sql_reads_changing_tag(p, scan, e) ||
                                                              !sql_expr_is_immutable(p->arena, e));
        sql_list_add(p->arena, is_of_read ? &l.tag_conditions : &l.stored.conditions, e);
    }
    for (uint32_t i = 0; i < query->keys.count; i++) {
        struct sql_expr *e = query->keys.items[i];
        if (!sql_reads_only_tags(p, scan, e) && !sql_is_bucket_of_time(p, scan, e) &&
            sql_expr_find(l.stored.keys, e) == SIZE_MAX) {
            sql_list_add(p->arena, &l.stored.keys, e);
        }
    }
    sql_list_add(p->arena, &l.stored.calls, count_of_rows(p));
    for (uint32_t i = 0; i < query->calls.count; i++) {
        if (sql_find_state(l.stored.calls, query->calls.items[i]) == SIZE_MAX) {
            sql_list_add(p->arena, &l.stored.calls, query->calls.items[i]);
        }
    }
    return l;
}

uint64_t sql_layout_signature(const struct sql_layout *l)
{
    struct buf text = {0};
    buf_put_varint(&text, l->stored.keys.count);
    for (uint32_t i = 0; i < l->stored.keys.count; i++) {
        buf_put_varint(&text, sql_type_oid(sql_expr_at(l->stored.keys, i)->type));
    }
    for (uint32_t i = 0; i < l->stored.calls.count; i++) {
        struct sql_state_call s = sql_state_call_of(l->stored.calls.items[i]);
        buf_put_str(&text, s.function->name);
        buf_put_varint(&text, s.count);
        for (size_t k = 0; k < s.count; k++) {
            buf_put_varint(&text, sql_type_oid(s.types[k]));
        }
    }
    uint64_t hash = hash64(buf_bytes(&text));
    buf_deinit(&text);
    return hash | 1;
}

const struct table *sql_lowest_view(const struct catalog *catalog, const struct table *view)
{
    for (const struct table *parent = view; parent != NULL;
         parent = catalog_table_of_id(catalog, view->declared.rollup.parent_id)) {
        view = parent;
    }
    return view;
}

bool sql_stored_layout(struct sql_program *p, const struct table *view,
                       const struct sql_table_groups *query, struct sql_layout *out)
{
    struct sql_context *c = p->arena->context;
    *out = sql_layout_of(p, query);
    out->view = sql_lowest_view(c->catalog, view);
    return sql_layout_signature(out) == view->declared.rollup.states.signature ||
           sql_fail(c, SQLSTATE_INVALID_OBJECT_DEFINITION,
                    "the query of \"%s\" no longer fits its stored buckets", view->name);
}

bool sql_bind_view_groups(struct sql_program *p, const struct table *view,
                          struct sql_table_groups *out)
{
    struct sql_context *c = p->arena->context;
    const struct sql_select top = {0};
    struct sql_binder b = {.context = c, .arena = p->arena, .program = p, .top = &top};
    uint32_t table_count = p->tables.count;
    const struct sql_plan *plan = sql_bind_view(&b, sql_lowest_view(c->catalog, view), 0).plan;
    p->tables.count = table_count;
    while (plan != NULL && plan->kind != SQL_PLAN_AGGREGATE) {
        plan = plan->left;
    }
    if (sql_failed(c) || plan == NULL || !sql_table_groups_of(p, plan, out) ||
        out->scan->scan.table->id != view->declared.rollup.source_id) {
        return sql_fail(c, SQLSTATE_INVALID_OBJECT_DEFINITION,
                        "the query of \"%s\" does not read its table", view->name);
    }
    out->scan->scan.rollup = (struct sql_rollup_read){0};
    return true;
}
