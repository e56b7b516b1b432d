/* SPDX-License-Identifier: Apache-2.0 */
/* Binds the WITH clause of a query, and the references to its queries. */
#include "sql/binder/binder.h"
#include "sql/binder/sql_outer_with.h"

static struct sql_scope *open_scopes(struct sql_binder *b, struct sql_scope *outer,
                                     const struct sql_select *select);

static struct sql_result bind_kept(struct sql_binder *b, const struct sql_outer_with *item,
                                   uint32_t position)
{
    if (item->columns == NULL) {
        sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "WITH query \"%s\" does not have a RETURNING clause", item->with->name);
        return (struct sql_result){.plan = sql_one_row(b)};
    }
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_SUPPLIED, NULL, NULL);
    struct sql_list aliases = item->with->columns;
    plan->with = item->with;
    for (size_t i = 0; i < item->column_count; i++) {
        const struct sql_column *c = &item->columns[i];
        sql_plan_define(b->program, plan, i < aliases.count ? aliases.items[i] : c->name, c->type)
            ->modifier = c->modifier;
    }
    b->has_nanoseconds |= item->has_nanoseconds;
    return (struct sql_result){plan, plan->defined};
}

static bool bind_outer(struct sql_binder *b, struct sql_table_name name, struct sql_result *out)
{
    struct sql_outer_with *visible = b->outer_with;
    struct sql_outer_with *item = name.schema == NULL && b->home == NULL ? visible : NULL;
    while (item != NULL && strcmp(item->with->name, name.name) != 0) {
        item = item->previous;
    }
    if (item == NULL) {
        return false;
    }
    item->is_read_again |=
        b->repeat_level > 0 || (item->read_position != 0 && item->read_position != name.position);
    item->read_position = name.position;
    b->outer_with = item->previous;
    *out = item->inlined != NULL ? sql_bind_select(b, NULL, item->inlined)
                                 : bind_kept(b, item, name.position);
    b->outer_with = visible;
    return true;
}

bool sql_bind_shared(struct sql_binder *b, struct sql_scope *scope, struct sql_table_name name,
                     struct sql_result *out)
{
    struct sql_scope *owner = name.schema == NULL ? scope : NULL;
    while (owner != NULL &&
           (owner->with == NULL || strcmp(owner->with->with->name, name.name) != 0)) {
        owner = owner->parent;
    }
    if (owner == NULL) {
        return bind_outer(b, name, out);
    }
    struct sql_with_entry *entry = owner->with;
    struct sql_shared *shared = entry->shared;
    if (entry->defining && (shared->plan == NULL || entry->working_references++ > 0 ||
                            b->repeat_level != entry->repeat_level + 1)) {
        sql_fail_at(
            b->context, name.position, SQLSTATE_INVALID_RECURSION,
            "recursive query \"%s\" must refer to itself once, in the FROM clause after UNION",
            name.name);
    }
    for (struct sql_scope *between = scope; between != owner && entry->repeat_level > 0;
         between = between->parent) {
        if (between->capture != NULL) {
            between->capture->dependent = true;
        }
    }
    shared->references += entry->defining ? 0U : 1U + (b->repeat_level > entry->repeat_level);
    b->with_depth = entry->depth > b->with_depth ? entry->depth : b->with_depth;
    struct sql_plan *plan =
        sql_plan_new(b->program, entry->defining ? SQL_PLAN_WORKING : SQL_PLAN_SHARED, NULL, NULL);
    plan->shared = shared;
    struct sql_list aliases = entry->with->columns;
    for (uint32_t i = 0; i < shared->columns.count; i++) {
        const struct sql_expr *column = shared->columns.items[i];
        sql_plan_define(b->program, plan,
                        i < aliases.count ? aliases.items[i] : sql_info(b->program, column)->name,
                        column->type);
    }
    *out = (struct sql_result){plan, plan->defined};
    return true;
}

/* Whether the plan reads the previous iteration of the recursive query. Fails if it does so in a
 * way that has no fixed point. */
static bool check_recursion(struct sql_binder *b, const struct sql_plan *plan,
                            const struct sql_with_entry *entry)
{
    if (plan == NULL || plan->kind == SQL_PLAN_WORKING) {
        return plan != NULL && plan->shared == entry->shared;
    }
    bool left = check_recursion(b, plan->left, entry);
    bool right = check_recursion(b, plan->right, entry);
    bool padded = plan->kind == SQL_PLAN_JOIN &&
                  ((left && plan->join >= SQL_JOIN_RIGHT) ||
                   (right && (plan->join == SQL_JOIN_LEFT || plan->join == SQL_JOIN_FULL ||
                              plan->merge.asof != 0)));
    if (padded || (left && plan->kind == SQL_PLAN_AGGREGATE && plan->calls.count > 0) ||
        (right && plan->kind == SQL_PLAN_EXCEPT)) {
        sql_fail_at(b->context, entry->with->position, SQLSTATE_INVALID_RECURSION,
                    "recursive query \"%s\" must not be aggregated, subtracted or outer-joined "
                    "within itself",
                    entry->with->name);
    }
    return left || right;
}

static struct sql_result bind_recursive(struct sql_binder *b, struct sql_scope *scope,
                                        struct sql_with_entry *entry)
{
    const struct sql_select *select = entry->with->select;
    if (select->kind != SQL_SELECT_UNION) {
        return sql_bind_body(b, scope, select);
    }
    struct sql_result left =
        sql_coerce_result(b, sql_bind_select(b, scope, select->left), NULL, SQL_CAST_IMPLICIT);
    entry->shared->plan = left.plan;
    entry->shared->columns = left.columns;
    b->repeat_level++;
    struct sql_result right = sql_bind_select(b, scope, select->right);
    b->repeat_level--;
    if (entry->working_references == 0) {
        struct sql_result plain =
            sql_bind_tail(b, scope, select, sql_combine(b, select, SQL_PLAN_APPEND, left, right));
        /* A subquery in ORDER BY or LIMIT may have added a recursive reference. */
        if (entry->working_references == 0) {
            return plain;
        }
    }
    if (select->order.count > 0 || select->limit != NULL || select->offset != NULL) {
        sql_fail_at(b->context, select->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "ORDER BY and LIMIT in a recursive query are not supported");
        return left;
    }
    if (b->program->plan_count <= SQL_LIMIT_PLAN_NODES) {
        check_recursion(b, right.plan, entry);
    }
    struct sql_result result = sql_combine(b, select, SQL_PLAN_RECURSIVE, left, right);
    result.plan->shared = entry->shared;
    return result;
}

/* Binds a query with its WITH clause. 'self' is the query's own WITH entry if the query may be
 * recursive, otherwise NULL. */
static struct sql_result bind_query(struct sql_binder *b, struct sql_scope *outer,
                                    const struct sql_select *select, struct sql_with_entry *self)
{
    struct sql_scope *scope = open_scopes(b, outer, select);
    if (!sql_continue(b->context)) {
        return (struct sql_result){.plan = sql_one_row(b)};
    }
    struct sql_result result =
        self != NULL ? bind_recursive(b, scope, self) : sql_bind_body(b, scope, select);
    for (; scope != outer; scope = scope->parent) {
        result.plan = sql_plan_new(b->program, SQL_PLAN_WITH, result.plan, NULL);
        result.plan->shared = scope->with->shared;
    }
    return result;
}

/* Binds one WITH query, and returns a new scope in which its name is visible. */
static struct sql_scope *bind_with(struct sql_binder *b, struct sql_scope *outer,
                                   const struct sql_with *with, bool recursive)
{
    struct sql_shared *shared = sql_new(b->arena, 1, sizeof *shared);
    struct sql_with_entry *entry = sql_take(b->arena, sizeof *entry);
    struct sql_scope *scope = sql_take(b->arena, sizeof *scope);
    *entry =
        (struct sql_with_entry){.with = with, .shared = shared, .repeat_level = b->repeat_level};
    *scope = (struct sql_scope){.parent = outer, .with = entry};
    shared->name = with->name;
    shared->index = b->program->shared_count++;
    uint32_t with_depth = b->with_depth;
    b->with_depth = 0;
    entry->defining = recursive;
    struct sql_result result =
        bind_query(b, recursive ? scope : outer, with->select, recursive ? entry : NULL);
    result = sql_coerce_result(b, result, NULL, SQL_CAST_IMPLICIT);
    entry->defining = false;
    entry->depth = b->with_depth + with->select->depth;
    b->with_depth = with_depth;
    shared->plan = result.plan;
    shared->columns = result.columns;
    if (entry->depth > SQL_LIMIT_DEPTH || shared->index >= SQL_LIMIT_DEPTH) {
        sql_fail_at(b->context, with->position, SQLSTATE_STATEMENT_TOO_COMPLEX,
                    "the queries of WITH are too many or nested more than %d levels deep",
                    SQL_LIMIT_DEPTH);
    }
    if (with->columns.count > result.columns.count) {
        sql_fail_at(b->context, with->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                    "WITH query \"%s\" has %u columns available but %u columns specified",
                    with->name, result.columns.count, with->columns.count);
    }
    return scope;
}

static struct sql_scope *open_scopes(struct sql_binder *b, struct sql_scope *outer,
                                     const struct sql_select *select)
{
    struct sql_scope *scope = outer;
    for (uint32_t i = 0; i < select->with.count && !sql_failed(b->context); i++) {
        const struct sql_with *with = select->with.items[i];
        for (uint32_t j = 0; j < i; j++) {
            if (strcmp(((const struct sql_with *)select->with.items[j])->name, with->name) == 0) {
                sql_fail_at(b->context, with->position, SQLSTATE_DUPLICATE_ALIAS,
                            "WITH query name \"%s\" specified more than once", with->name);
            }
        }
        scope = bind_with(b, scope, with, select->recursive);
    }
    return scope;
}

struct sql_result sql_bind_select(struct sql_binder *b, struct sql_scope *outer,
                                  const struct sql_select *select)
{
    return bind_query(b, outer, select, NULL);
}
