/* SPDX-License-Identifier: Apache-2.0 */
/* Binds one SELECT. Its plan has these steps, each only if it is needed:
 *
 *   FROM, WHERE, grouping, HAVING, gap fill, windows, set-returning functions, the select list,
 *   DISTINCT, ORDER BY, DISTINCT ON, LIMIT
 *
 * As in PostgreSQL, set-returning functions and the values that are not sort keys move to just
 * before LIMIT if there is an ORDER BY. That is done only where it changes the result. */
#include <stdlib.h>

#include "sql/binder/padded_rows.h"
#include "sql/binder/row_parts.h"
#include "sql/binder/sql_notes.h"
#include "sql/planner/push_down.h"

/* The select list, followed by the other expressions that ORDER BY and DISTINCT ON need. */
struct outputs {
    struct sql_list values;
    struct sql_list labels; /* column names, for the select list only */
    size_t *order;          /* for each item of ORDER BY: its index in 'values' */
    size_t *distinct_on;
    struct sql_list sets;   /* struct sql_plan_call: set-returning calls that are not yet planned */
    struct sql_list tests;  /* WHERE conditions that are evaluated after the sort */
    struct sql_list locked; /* struct sql_locked_table */
    struct sql_list parts;  /* see row_parts.h */
};

static size_t find_target(struct sql_binder *b, const struct sql_node *node,
                          struct sql_list targets, struct sql_list labels, const char *clause)
{
    if (node->kind <= SQL_NODE_STRING) {
        char *end = NULL;
        long long number = node->kind == SQL_NODE_NUMBER ? strtoll(node->text, &end, 10) : 0;
        if (end == NULL || *end != 0) {
            sql_fail_at(b->context, node->position, SQLSTATE_SYNTAX_ERROR,
                        "non-integer constant in %s", clause);
        } else if (number < 1 || number > labels.count) {
            sql_fail_at(b->context, node->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                        "%s position %lld is not in select list", clause, number);
        }
        return sql_failed(b->context) ? SIZE_MAX : (size_t)number - 1;
    }
    size_t found = SIZE_MAX;
    for (uint32_t i = 0; node->kind == SQL_NODE_NAME && node->args.count == 1 && i < labels.count;
         i++) {
        if (strcmp(labels.items[i], node->text) != 0) {
            continue;
        }
        if (found != SIZE_MAX && !sql_expr_equal(targets.items[found], targets.items[i])) {
            sql_fail_at(b->context, node->position, SQLSTATE_AMBIGUOUS_COLUMN,
                        "%s \"%s\" is ambiguous", clause, node->text);
        }
        if (found == SIZE_MAX) {
            found = i;
        }
    }
    return found;
}

size_t sql_find_target(struct sql_binder *b, const struct sql_node *node, struct sql_list targets,
                       struct sql_list labels, const char *clause)
{
    size_t index = find_target(b, node, targets, labels, clause);
    if (b->notes != NULL && index != SIZE_MAX) {
        sql_note_of(b->notes, node)->target = (uint32_t)index + 1;
    }
    return index;
}

static void add_target(struct sql_binder *b, struct outputs *o, struct sql_expr *value,
                       const char *label)
{
    sql_list_add(b->arena, &o->values, value);
    sql_list_add(b->arena, &o->labels, (void *)(uintptr_t)label);
    if (o->values.count > SQL_LIMIT_COLUMNS) {
        sql_fail(b->context, SQLSTATE_TOO_MANY_COLUMNS, "a select list may have at most %d columns",
                 SQL_LIMIT_COLUMNS);
    }
}

bool sql_is_call_for_all_columns(const struct sql_node *node)
{
    static const char *const names[] = {"first", "last", "first_row", "last_row"};
    for (size_t i = 0; i < SQL_COUNT(names) && node->kind == SQL_NODE_CALL; i++) {
        if (node->call != NULL && node->call->star && strcmp(node->text, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

static struct sql_expr *bind_call_for(struct sql_binder *b, struct sql_scope *scope,
                                      const struct sql_node *call, const struct sql_name *column)
{
    struct sql_node name = {
        .kind = SQL_NODE_NAME, .position = call->position, .text = column->name};
    name.args =
        sql_list_of(b->program, (void *)(uintptr_t)column->table, (void *)(uintptr_t)column->name);
    struct sql_call_clauses clauses = *call->call;
    clauses.star = false;
    struct sql_node node = *call;
    node.args = sql_list_of(b->program, &name, NULL);
    node.call = &clauses;
    return sql_bind_expression(b, scope, &node);
}

static void bind_record_targets(struct sql_binder *b, struct sql_scope *scope,
                                const struct sql_node *node, struct outputs *o)
{
    struct sql_expr *record = sql_bind_expression(b, scope, node->args.items[0]);
    struct sql_list labels = {0};
    if (!sql_expand_record(b, record, &o->values, &labels)) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "cannot select the fields of this value");
    }
    sql_list_extend(b->arena, &o->labels, labels);
    if (b->notes != NULL) {
        sql_note_of(b->notes, node)->labels = labels;
    }
}

static void bind_targets(struct sql_binder *b, struct sql_scope *scope, struct sql_list targets,
                         struct outputs *o)
{
    for (uint32_t i = 0; i < targets.count && !sql_failed(b->context); i++) {
        const struct sql_target *t = targets.items[i];
        bool calls = sql_is_call_for_all_columns(t->value);
        if (t->value->kind == SQL_NODE_FIELD && t->value->selects_all_fields) {
            bind_record_targets(b, scope, t->value, o);
            continue;
        }
        if (t->value->kind == SQL_NODE_ROW_PART) {
            add_target(b, o, sql_bind_listed_part(b, scope, t->value, o->values.count, &o->parts),
                       sql_column_label(t->value));
            continue;
        }
        if (t->value->kind != SQL_NODE_STAR && !calls) {
            add_target(b, o, sql_bind_expression(b, scope, t->value),
                       t->alias != NULL ? t->alias : sql_column_label(t->value));
            continue;
        }
        struct sql_list names = sql_expand_star(b, scope, t->value);
        for (uint32_t j = 0; j < names.count; j++) {
            const struct sql_name *n = names.items[j];
            add_target(b, o, calls ? bind_call_for(b, scope, t->value, n) : n->value, n->name);
        }
    }
}

static void add_joined_targets(struct sql_binder *b, struct sql_list names, struct outputs *o)
{
    for (uint32_t i = 0; i < names.count; i++) {
        const struct sql_name *n = names.items[i];
        add_target(b, o, n->value, n->name);
    }
}

static size_t bind_output(struct sql_binder *b, struct sql_scope *scope,
                          const struct sql_node *node, struct outputs *o, const char *clause)
{
    size_t index = sql_find_target(b, node, o->values, o->labels, clause);
    if (index == SIZE_MAX) {
        struct sql_expr *value = sql_bind_expression(b, scope, node);
        index = sql_expr_find(o->values, value);
        if (index == SIZE_MAX) {
            index = o->values.count;
            sql_list_add(b->arena, &o->values, value);
        }
    }
    o->values.items[index] = sql_settle(b, sql_expr_at(o->values, index));
    return index;
}

static void bind_ordering(struct sql_binder *b, struct sql_scope *scope, const struct sql_select *s,
                          struct outputs *o)
{
    if (s->order.count + s->distinct_on.count > SQL_LIMIT_COLUMNS) {
        sql_fail(b->context, SQLSTATE_TOO_MANY_COLUMNS,
                 "ORDER BY and DISTINCT ON may have at most %d keys", SQL_LIMIT_COLUMNS);
    }
    o->order = sql_new(b->arena, s->order.count, sizeof *o->order);
    o->distinct_on = sql_new(b->arena, s->distinct_on.count, sizeof *o->distinct_on);
    for (uint32_t i = 0; i < s->order.count; i++) {
        const struct sql_node *node = ((const struct sql_order *)s->order.items[i])->value;
        o->order[i] = bind_output(b, scope, node, o, "ORDER BY");
        if (s->distinct && o->order[i] >= o->labels.count) {
            sql_fail_at(b->context, node->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                        "for SELECT DISTINCT, ORDER BY expressions must appear in select list");
        }
    }
    for (uint32_t i = 0; i < s->distinct_on.count; i++) {
        o->distinct_on[i] = bind_output(b, scope, s->distinct_on.items[i], o, "DISTINCT ON");
    }
    for (uint32_t i = 0; s->distinct && i < o->values.count; i++) {
        o->values.items[i] = sql_settle(b, o->values.items[i]);
    }
}

static struct sql_plan *plan_distinct_on(struct sql_binder *b, const struct sql_select *s,
                                         const struct outputs *o, struct sql_result input)
{
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_DISTINCT, input.plan, NULL);
    for (uint32_t i = 0; i < s->distinct_on.count; i++) {
        struct sql_expr *column = input.columns.items[o->distinct_on[i]];
        if (sql_expr_find(plan->values, column) == SIZE_MAX) {
            sql_list_add(b->arena, &plan->values, column);
        }
    }
    for (uint32_t i = 0; i < s->order.count && i < plan->values.count; i++) {
        if (sql_expr_find(plan->values, input.columns.items[o->order[i]]) == SIZE_MAX) {
            sql_fail_at(b->context, ((const struct sql_node *)s->distinct_on.items[0])->position,
                        SQLSTATE_INVALID_COLUMN_REFERENCE,
                        "SELECT DISTINCT ON expressions must match initial ORDER BY expressions");
        }
    }
    return plan;
}

static struct sql_expr *bind_count(struct sql_binder *b, struct sql_scope *outer,
                                   const struct sql_node *node, const char *clause)
{
    struct sql_scope scope = {.parent = outer};
    return node != NULL ? sql_require(b, sql_bind_clause(b, &scope, node, clause), SQL_INT8, clause)
                        : NULL;
}

static struct sql_plan *plan_limit(struct sql_binder *b, struct sql_scope *outer,
                                   const struct sql_select *s, struct sql_plan *input,
                                   struct sql_list order)
{
    struct sql_plan *sort =
        input->kind == SQL_PLAN_PROJECT && order.count > 0 ? input->left : input;
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_LIMIT, input, NULL);
    /* Unlink the columns from the nodes that define them. OFFSET 0 is a barrier that hides a view's
     * rows from the outer query's conditions, so estimates for those conditions must not look
     * through it either. */
    for (uint32_t i = 0; i < input->columns.count; i++) {
        sql_info(b->program, input->columns.items[i])->definer = NULL;
    }
    plan->limit = bind_count(b, outer, s->limit, "LIMIT");
    plan->offset = bind_count(b, outer, s->offset, "OFFSET");
    plan->order = s->with_ties ? order : (struct sql_list){0};
    unsigned traits = (plan->limit != NULL ? plan->limit->traits : 0U) |
                      (plan->offset != NULL ? plan->offset->traits : 0U);
    if (sort->kind == SQL_PLAN_SORT && !s->with_ties && (traits & SQL_HAS_VOLATILE) == 0) {
        sort->limit = plan->limit;
        sort->offset = plan->offset;
    }
    return plan;
}

static struct sql_list sort_keys(struct sql_binder *b, const struct sql_select *s,
                                 const struct outputs *o, struct sql_list columns)
{
    struct sql_list order = {0};
    for (uint32_t i = 0; i < s->order.count; i++) {
        const struct sql_order *item = s->order.items[i];
        struct sql_sort_key *key = sql_take(b->arena, sizeof *key);
        *key =
            (struct sql_sort_key){columns.items[o->order[i]], item->descending, item->nulls_first};
        sql_list_add(b->arena, &order, key);
    }
    return order;
}

/* Adds the plan nodes for DISTINCT, ORDER BY and DISTINCT ON. */
static struct sql_plan *plan_order(struct sql_binder *b, const struct sql_select *s,
                                   const struct outputs *o, struct sql_result r)
{
    if (s->distinct) {
        r.plan = sql_plan_new(b->program, SQL_PLAN_DISTINCT, r.plan, NULL);
        sql_list_extend(b->arena, &r.plan->values, r.columns);
    }
    if (s->order.count > 0) {
        r.plan = sql_plan_new(b->program, SQL_PLAN_SORT, r.plan, NULL);
        r.plan->order = sort_keys(b, s, o, r.columns);
    }
    return s->distinct_on.count > 0 ? plan_distinct_on(b, s, o, r) : r.plan;
}

/* Plans the set-returning functions, the select list and the ordering of the rows. */
static struct sql_result plan_outputs(struct sql_binder *b, const struct sql_select *s,
                                      const struct outputs *o, struct sql_plan *input)
{
    bool *is_key = sql_new(b->arena, o->values.count + o->tests.count, sizeof *is_key);
    for (uint32_t i = 0; i < s->order.count + s->distinct_on.count; i++) {
        is_key[i < s->order.count ? o->order[i] : o->distinct_on[i - s->order.count]] = true;
    }
    unsigned of_keys = 0;
    unsigned of_others = 0;
    for (uint32_t i = 0; i < o->values.count; i++) {
        *(is_key[i] ? &of_keys : &of_others) |= sql_expr_at(o->values, i)->traits;
    }
    struct sql_list sets = o->sets;
    if ((of_keys & SQL_HAS_SET) != 0) {
        input = sql_plan_sets(b, input, sets);
        sets.count = 0;
    }
    for (uint32_t i = 0; i < sets.count; i++) {
        of_others |= ((const struct sql_plan_call *)sets.items[i])->call->traits;
    }
    bool postpones =
        s->order.count > 0 && !s->distinct &&
        ((of_others & SQL_HAS_EFFECT) != 0 || o->tests.count > 0 ||
         (sets.count > 0 && (s->distinct_on.count > 0 || (of_keys & SQL_HAS_EFFECT) != 0)));
    if (!postpones) {
        struct sql_result r = sql_project_sets(b, input, sets, o->values, o->labels);
        r.plan = plan_order(b, s, o, r);
        return r;
    }
    struct sql_list values = {0};
    sql_list_extend(b->arena, &values, o->values);
    sql_list_extend(b->arena, &values, o->tests);
    struct sql_late_list late = sql_postpone_values(b, input, values, is_key, sets);
    struct sql_list tests = {0};
    for (uint32_t i = o->values.count; i < values.count; i++) {
        sql_list_add(b->arena, &tests, late.values.items[i]);
    }
    late.values.count = o->values.count;
    struct sql_plan *plan = sql_plan_filter(b->program, plan_order(b, s, o, late.early), tests);
    return sql_project_sets(b, plan, sets, late.values, o->labels);
}

static struct sql_result finish(struct sql_binder *b, struct sql_scope *outer,
                                const struct sql_select *s, const struct outputs *o,
                                struct sql_plan *input)
{
    struct sql_result r = plan_outputs(b, s, o, input);
    if (s->limit != NULL || s->offset != NULL) {
        r.plan = plan_limit(b, outer, s, r.plan, sort_keys(b, s, o, r.columns));
    }
    if (o->locked.count > 0) {
        r.plan = sql_plan_row_locks(b, r.plan, o->locked, r.columns);
    }
    r.columns.count = o->labels.count;
    return sql_split_row_parts(b, r, o->parts);
}

static struct sql_plan *plan_filter(struct sql_binder *b, struct sql_plan *input,
                                    struct sql_expr *condition)
{
    struct sql_list conditions = {0};
    if (condition != NULL) {
        sql_split_conjuncts(b->program, condition, &conditions);
    }
    return sql_plan_filter(b->program, input, conditions);
}

static bool is_grouped(const struct sql_block *block, const struct outputs *o)
{
    unsigned traits = 0;
    for (uint32_t i = 0; i < o->values.count; i++) {
        traits |= sql_expr_at(o->values, i)->traits;
    }
    return block->select->group.count > 0 || block->select->having != NULL ||
           block->gaps->bucket != NULL || block->aggregates.count + block->fills.count > 0 ||
           (traits & SQL_HAS_AGGREGATE) != 0;
}

static struct sql_plan *plan_grouping(struct sql_binder *b, struct sql_scope *scope,
                                      struct outputs *o, struct sql_plan *input)
{
    struct sql_block *block = scope->block;
    const struct sql_node *clause = block->select->having;
    block->allowed = SQL_HAS_AGGREGATE;
    block->clause = "HAVING";
    struct sql_expr *having =
        clause != NULL ? sql_require(b, sql_bind_expression(b, scope, clause), SQL_BOOL, "HAVING")
                       : NULL;
    sql_pass_markers(b, input);
    struct sql_grouping grouping = sql_bind_grouping(b, scope, input, o->values, o->labels);
    if (having != NULL) {
        sql_regroup(&grouping, &having);
    }
    for (uint32_t i = 0; i < o->values.count; i++) {
        struct sql_expr *value = o->values.items[i];
        sql_regroup(&grouping, &value);
        o->values.items[i] = value;
    }
    for (uint32_t i = 0; i < block->windows.count; i++) {
        sql_call_visit(block->windows.items[i], sql_regroup, &grouping);
    }
    for (uint32_t i = 0; i < block->sets.count; i++) {
        sql_call_visit(block->sets.items[i], sql_regroup, &grouping);
    }
    struct sql_plan *plan =
        sql_plan_gap_fill(b, block, grouping, plan_filter(b, grouping.plan, having));
    sql_share_volatile_inputs(b, grouping.plan);
    return plan;
}

static struct sql_plan *plan_locking(struct sql_binder *b, const struct sql_block *block,
                                     struct sql_source source, struct outputs *o,
                                     struct sql_plan *input)
{
    const struct sql_select *s = block->select;
    if (is_grouped(block, o) || s->distinct || s->distinct_on.count + block->windows.count > 0) {
        sql_fail_at(b->context, ((const struct sql_locking *)s->lockings.items[0])->position,
                    SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "rows cannot be locked with aggregates, DISTINCT or window functions");
    }
    o->locked = sql_bind_lockings(b, s, source);
    for (uint32_t i = 0; i < o->locked.count; i++) {
        struct sql_locked_table *t = o->locked.items[i];
        t->output = o->values.count;
        sql_list_add(b->arena, &o->values, t->row);
    }
    return sql_plan_row_locks(b, input, o->locked, (struct sql_list){0});
}

/* Moves WHERE conditions with side effects above the sort if the query orders by an indexed column
 * and has a LIMIT. PostgreSQL then reads the index and stops early, and job queues that call
 * pg_try_advisory_lock() in WHERE rely on that. */
static void postpone_tests(struct sql_binder *b, const struct sql_block *block, struct outputs *o,
                           struct sql_plan *filter)
{
    const struct sql_select *s = block->select;
    if (!b->program->has_effects || sql_failed(b->context) || s->where == NULL ||
        s->limit == NULL || s->order.count == 0 || s->distinct ||
        s->distinct_on.count + block->windows.count + block->sets.count > 0 ||
        is_grouped(block, o) ||
        !sql_has_key_order(b->program, filter->left, o->values.items[o->order[0]])) {
        return;
    }
    struct sql_list conditions = filter->conditions;
    filter->conditions = (struct sql_list){0};
    for (uint32_t i = 0; i < conditions.count; i++) {
        struct sql_expr *e = conditions.items[i];
        sql_list_add(b->arena, sql_acts_by_row(e->traits) ? &o->tests : &filter->conditions, e);
    }
}

struct sql_result sql_bind_plain(struct sql_binder *b, struct sql_scope *outer,
                                 const struct sql_select *select)
{
    struct sql_source source = sql_bind_from(b, outer, select->from);
    struct sql_gaps gaps = {0};
    struct sql_block block = {.select = select,
                              .gaps = &gaps,
                              .clause = "the select list",
                              .allowed = SQL_HAS_AGGREGATE | SQL_HAS_WINDOW | SQL_HAS_SET};
    struct sql_scope scope = {.parent = outer, .names = source.names, .block = &block};
    struct outputs o = {0};
    bind_targets(b, &scope, select->targets, &o);
    if (select->adds_joined) {
        add_joined_targets(b, sql_joined_names(b, select->from, source.names), &o);
    }
    struct sql_plan *plan = source.plan;
    if (select->where != NULL) {
        const char *name = select->where_name != NULL ? select->where_name : "WHERE";
        plan = plan_filter(
            b, plan,
            sql_require(b, sql_bind_clause(b, &scope, select->where, name), SQL_BOOL, name));
    }
    bind_ordering(b, &scope, select, &o);
    postpone_tests(b, &block, &o, plan);
    if (select->lockings.count > 0) {
        plan = plan_locking(b, &block, source, &o, plan);
    }
    if (is_grouped(&block, &o)) {
        plan = plan_grouping(b, &scope, &o, plan);
    }
    sql_pass_markers(b, plan);
    sql_drop_untested_effects(b, &block, o.values);
    o.sets = block.sets;
    return finish(b, outer, select, &o, sql_plan_windows(b, plan, block.windows));
}

struct sql_result sql_bind_tail(struct sql_binder *b, struct sql_scope *outer,
                                const struct sql_select *select, struct sql_result input)
{
    if (select->order.count == 0 && select->limit == NULL && select->offset == NULL) {
        return input;
    }
    input = sql_coerce_result(b, input, NULL, SQL_CAST_IMPLICIT);
    struct sql_block block = {.select = select, .clause = "this ORDER BY"};
    struct sql_scope scope = {.parent = outer, .block = &block};
    struct outputs o = {0};
    for (uint32_t i = 0; i < input.columns.count; i++) {
        struct sql_name *n = sql_new(b->arena, 1, sizeof *n);
        n->value = input.columns.items[i];
        n->name = sql_info(b->program, n->value)->name;
        sql_list_add(b->arena, &scope.names, n);
        add_target(b, &o, n->value, n->name);
    }
    bind_ordering(b, &scope, select, &o);
    return finish(b, outer, select, &o, input.plan);
}
