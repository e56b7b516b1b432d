/* SPDX-License-Identifier: Apache-2.0 */
/* Binds GROUP BY, and rewrites the later clauses to read the result of the grouping. */
#include "sql/binder/binder.h"
#include "sql/catalog/sql_virtual.h"
#include "sql/planner/dependent_keys.h"

struct key_binder {
    struct sql_binder *binder;
    struct sql_scope *scope;
    struct sql_plan *plan;
    struct sql_list targets;
    struct sql_list labels;
    /* For each select list item: the column of its group key, or NULL. Only grouping sets need the
     * array, which is NULL otherwise. With them, two equal items are separate keys, because a set
     * may contain only one of the two. */
    struct sql_expr **item_keys;
};

/* Appends the concatenation of 'first' and 'second' to 'sets'. A grouping set is a list of key
 * columns, and each GROUP BY item yields a list of sets. */
static void add_set(struct key_binder *k, struct sql_list *sets, struct sql_list first,
                    struct sql_list second)
{
    struct sql_binder *b = k->binder;
    if (sets->count >= SQL_LIMIT_GROUPING_SETS) {
        sql_fail(b->context, SQLSTATE_STATEMENT_TOO_COMPLEX,
                 "too many grouping sets present (maximum %d)", SQL_LIMIT_GROUPING_SETS);
        return;
    }
    struct sql_list *set = sql_new(b->arena, 1, sizeof *set);
    sql_list_extend(b->arena, set, first);
    sql_list_extend(b->arena, set, second);
    sql_list_add(b->arena, sets, set);
}

static struct sql_list set_at(struct sql_list sets, size_t index)
{
    return *(struct sql_list *)sets.items[index];
}

static struct sql_expr *define_key(struct key_binder *k, struct sql_expr *value)
{
    struct sql_binder *b = k->binder;
    sql_list_add(b->arena, &k->plan->values, value);
    struct sql_expr *key = sql_plan_define(
        b->program, k->plan,
        value->kind == SQL_EXPR_COLUMN ? sql_info(b->program, value)->name : "key", value->type);
    key->modifier = value->modifier;
    return key;
}

/* Returns the column of a group key, adding the key if it is new. 'item' is its position in the
 * select list. SIZE_MAX means that GROUP BY spells out the expression, which then refers to the
 * first equal item. */
static struct sql_expr *add_key(struct key_binder *k, struct sql_expr *value, size_t item)
{
    if (item == SIZE_MAX && k->item_keys != NULL) {
        item = sql_expr_find(k->targets, value);
    }
    if (k->item_keys != NULL && item != SIZE_MAX) {
        if (k->item_keys[item] == NULL) {
            k->item_keys[item] = define_key(k, value);
        }
        return k->item_keys[item];
    }
    size_t index = sql_expr_find(k->plan->values, value);
    return index != SIZE_MAX ? k->plan->defined.items[index] : define_key(k, value);
}

static void bind_keys(struct key_binder *k, const struct sql_node *node, struct sql_list *keys)
{
    struct sql_binder *b = k->binder;
    if (node->kind == SQL_NODE_ROW) {
        for (uint32_t i = 0; i < node->args.count; i++) {
            bind_keys(k, node->args.items[i], keys);
        }
        return;
    }
    bool is_input = node->kind == SQL_NODE_NAME && sql_scope_has(k->scope, node->text);
    size_t target =
        is_input ? SIZE_MAX : sql_find_target(b, node, k->targets, k->labels, "GROUP BY");
    struct sql_expr *value = sql_settle(
        b, target != SIZE_MAX ? k->targets.items[target] : sql_bind_expression(b, k->scope, node));
    if (target != SIZE_MAX) {
        k->targets.items[target] = value;
    }
    if ((value->traits & SQL_HAS_AGGREGATE) != 0) {
        sql_fail_at(b->context, value->position, SQLSTATE_GROUPING_ERROR,
                    "aggregate functions are not allowed in GROUP BY");
    }
    if ((value->traits & SQL_HAS_WINDOW) != 0) {
        sql_fail_at(b->context, value->position, SQLSTATE_WINDOWING_ERROR,
                    "window functions are not allowed in GROUP BY");
    }
    if (k->plan->values.count >= SQL_LIMIT_COLUMNS) {
        sql_fail_at(b->context, node->position, SQLSTATE_TOO_MANY_COLUMNS,
                    "GROUP BY may have at most %d keys", SQL_LIMIT_COLUMNS);
        return;
    }
    sql_list_add(b->arena, keys, add_key(k, value, target));
}

static struct sql_list bind_item(struct key_binder *k, const struct sql_node *node)
{
    const struct sql_list none = {0};
    struct sql_list sets = {0};
    struct sql_list keys = {0};
    if (node->kind != SQL_NODE_GROUPING) {
        bind_keys(k, node, &keys);
        add_set(k, &sets, keys, none);
        return sets;
    }
    bool listed = strcmp(node->text, "sets") == 0;
    if (!listed) {
        add_set(k, &sets, none, none);
    }
    for (uint32_t i = 0; i < node->args.count && !sql_failed(k->binder->context); i++) {
        struct sql_list inner = bind_item(k, node->args.items[i]);
        for (uint32_t j = 0; listed && j < inner.count; j++) {
            add_set(k, &sets, set_at(inner, j), none);
        }
        /* ROLLUP extends its longest set by the item, and CUBE extends every set. */
        uint32_t end = listed ? 0 : sets.count;
        for (uint32_t j = node->text[0] == 'r' ? end - 1 : 0; j < end; j++) {
            add_set(k, &sets, set_at(sets, j), set_at(inner, 0));
        }
    }
    return sets;
}

/* If the query groups by the key of a virtual table, adds that table's other columns as group keys.
 * They depend on the key, so the groups stay the same. */
static void add_dependent_keys(struct key_binder *k, const struct sql_plan *from)
{
    if (from->kind == SQL_PLAN_FILTER || from->kind == SQL_PLAN_JOIN) {
        add_dependent_keys(k, from->left);
    }
    if (from->kind == SQL_PLAN_JOIN) {
        add_dependent_keys(k, from->right);
    }
    if (from->kind == SQL_PLAN_VIRTUAL && sql_virtual_has_key(from->virtual) &&
        sql_expr_find(k->plan->values, from->defined.items[0]) != SIZE_MAX) {
        for (uint32_t i = 1; i < from->defined.count; i++) {
            (void)add_key(k, from->defined.items[i], SIZE_MAX);
        }
    }
}

static bool has_set(const struct sql_plan *plan, const bool *present)
{
    for (uint32_t i = 0; i < plan->sets.count; i++) {
        if (memcmp(plan->sets.items[i], present, plan->values.count) == 0) {
            return true;
        }
    }
    return false;
}

/* The arguments before WITHIN GROUP must have one value for each group. */
static void check_direct_arguments(struct sql_grouping *g)
{
    for (uint32_t i = 0; i < g->plan->calls.count; i++) {
        const struct sql_expr *call = ((struct sql_plan_call *)g->plan->calls.items[i])->call;
        for (uint32_t j = 0;
             (call->function->flags & SQL_ORDERED_SET) != 0 && j + 1 < call->args.count; j++) {
            struct sql_expr *arg = call->args.items[j];
            sql_regroup(g, &arg);
        }
    }
}

bool sql_has_grouping_sets(struct sql_list group)
{
    for (uint32_t i = 0; i < group.count; i++) {
        if (((const struct sql_node *)group.items[i])->kind == SQL_NODE_GROUPING) {
            return true;
        }
    }
    return false;
}

/* Replaces select list items by their group keys now, because sql_regroup() could not distinguish
 * the keys of two equal items. */
static void replace_items_by_keys(const struct key_binder *k)
{
    for (uint32_t i = 0; k->item_keys != NULL && i < k->targets.count; i++) {
        if (k->item_keys[i] != NULL) {
            k->targets.items[i] = k->item_keys[i];
        }
    }
}

struct sql_grouping sql_bind_grouping(struct sql_binder *b, struct sql_scope *scope,
                                      struct sql_plan *input, struct sql_list targets,
                                      struct sql_list labels)
{
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_AGGREGATE, input, NULL);
    struct sql_list group = scope->block->select->group;
    struct key_binder k = {
        b,
        scope,
        plan,
        targets,
        labels,
        sql_has_grouping_sets(group) ? sql_new(b->arena, targets.count, sizeof(void *)) : NULL};
    struct sql_list sets = {0};
    add_set(&k, &sets, sets, sets);
    scope->block->allowed = SQL_HAS_SET;
    scope->block->clause = "GROUP BY";
    if (group.count > SQL_LIMIT_COLUMNS) {
        sql_fail(b->context, SQLSTATE_TOO_MANY_COLUMNS, "GROUP BY may have at most %d keys",
                 SQL_LIMIT_COLUMNS);
    }
    for (uint32_t i = 0; i < group.count && !sql_failed(b->context); i++) {
        struct sql_list item = bind_item(&k, group.items[i]);
        struct sql_list product = {0};
        for (size_t j = 0; j < (size_t)sets.count * item.count && !sql_failed(b->context); j++) {
            add_set(&k, &product, set_at(sets, j / item.count), set_at(item, j % item.count));
        }
        sets = product;
    }
    if (sets.count == 1) {
        add_dependent_keys(&k, input);
    }
    replace_items_by_keys(&k);
    for (uint32_t i = sets.count; sets.count > 1 && i-- > 0;) {
        bool *present = sql_new(b->arena, plan->values.count, sizeof *present);
        for (uint32_t j = 0; j < set_at(sets, i).count; j++) {
            present[sql_info(b->program, set_at(sets, i).items[j])->source] = true;
        }
        if (!scope->block->select->distinct_sets || !has_set(plan, present)) {
            sql_list_add(b->arena, &plan->sets, present);
        }
    }
    if (sets.count > 1) {
        plan->counter = sql_column_new(b->program, "grouping set", SQL_INT4);
        sql_list_add(b->arena, &plan->columns, plan->counter);
    }
    plan->left = sql_plan_sets_of_keys(b, input, plan->values, &scope->block->sets);
    plan->calls = scope->block->aggregates;
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        sql_list_extend(b->arena, &plan->columns,
                        ((struct sql_plan_call *)plan->calls.items[i])->results);
    }
    struct sql_grouping grouping = {b, plan};
    check_direct_arguments(&grouping);
    return grouping;
}

/* grouping(a, b) looks its result up by the number of the grouping set. */
static struct sql_expr *bind_grouping_call(const struct sql_grouping *g, const struct sql_expr *e)
{
    struct sql_binder *b = g->binder;
    struct sql_array *results = sql_array_new(b->arena, SQL_INT4, g->plan->sets.count);
    for (uint32_t i = 0; i < e->args.count; i++) {
        size_t key = sql_expr_find(g->plan->values, e->args.items[i]);
        if (key == SIZE_MAX || i >= 31) {
            sql_fail_at(b->context, e->position, SQLSTATE_GROUPING_ERROR,
                        "arguments to GROUPING must be at most 31 grouping expressions");
            break;
        }
        for (size_t set = 0; set < results->count; set++) {
            results->values[set].integer = (results->values[set].integer * 2) +
                                           (((const bool *)g->plan->sets.items[set])[key] ? 0 : 1);
        }
    }
    if (g->plan->counter == NULL) {
        return sql_bind_integer(b, SQL_INT4, 0);
    }
    struct sql_expr *table = sql_constant(b->program, SQL_ARRAY_OF(SQL_INT4),
                                          (struct sql_datum){.value.array = results});
    return sql_resolve(b, "item of", sql_list_of(b->program, table, g->plan->counter), NULL,
                       e->position);
}

void sql_regroup(void *grouping, struct sql_expr **at)
{
    const struct sql_grouping *g = grouping;
    struct sql_binder *b = g->binder;
    struct sql_expr *e = *at;
    size_t key = sql_expr_find(g->plan->values, e);
    if (key != SIZE_MAX) {
        struct sql_expr *column = g->plan->defined.items[key];
        *at = column->type == e->type ? column : sql_relabel(b, column, e->type);
    } else if (sql_is_call(e, "grouping")) {
        *at = bind_grouping_call(g, e);
    } else if (e->kind == SQL_EXPR_COLUMN && g->plan->sets.count == 0 &&
               sql_depends_on_keys(g->plan->values, g->plan->left, e)) {
        *at = define_key(&(struct key_binder){.binder = b, .plan = g->plan}, e);
    } else if (e->kind == SQL_EXPR_COLUMN && sql_expr_find(g->plan->left->columns, e) != SIZE_MAX) {
        sql_fail_at(
            b->context, e->position, SQLSTATE_GROUPING_ERROR,
            "column \"%s\" must appear in the GROUP BY clause or be used in an aggregate function",
            sql_info(b->program, e)->name);
    } else if (e->args.count > 0 && !sql_failed(b->context)) {
        struct sql_list args = {0};
        for (uint32_t i = 0; i < e->args.count; i++) {
            struct sql_expr *arg = e->args.items[i];
            sql_regroup(grouping, &arg);
            sql_list_add(b->arena, &args, arg);
        }
        *at = sql_expr_with(b->program, e, args);
    }
}
