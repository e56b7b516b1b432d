/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and binds ON CONFLICT. The SET and WHERE clauses of DO UPDATE become a query over two rows
 * of parameters, the stored one and the proposed one, which runs once for each conflict. */
#include <stdio.h>
#include <stdlib.h>

#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/constraints/index_condition.h"
#include "sql/dml/row_changes.h"

struct sql_conflict_clause {
    uint32_t position;       /* text position of the conflict target */
    struct sql_list columns; /* names of the conflict target's columns */
    /* WHERE of the conflict target, which lets partial indexes match; may be NULL. */
    struct sql_node *condition;
    const char *constraint;
    bool updates;
    struct sql_assignments assignments;
    struct sql_node *where;
    size_t parameter_count; /* highest parameter number that the clause uses */
};

/* Returns the highest parameter number among the tokens from 'start' up to the text offset
 * 'end'. */
static size_t highest_parameter(struct sql_parser start, uint32_t end)
{
    size_t highest = 0;
    while (start.token.kind != SQL_TOKEN_END && start.token.end <= end) {
        struct sql_token token = sql_advance(&start);
        size_t number = token.kind == SQL_TOKEN_PARAMETER ? strtoul(token.text, NULL, 10) : 0;
        highest = number > highest ? number : highest;
    }
    return highest < SQL_LIMIT_PARAMETERS ? highest : SQL_LIMIT_PARAMETERS;
}

const struct sql_conflict_clause *sql_parse_conflict(struct sql_parser *p)
{
    if (!sql_accept(p, "on conflict")) {
        return NULL;
    }
    struct sql_conflict_clause *k = sql_new(p->arena, 1, sizeof *k);
    k->position = p->token.position;
    if (sql_accept(p, "on constraint")) {
        k->constraint = sql_parse_name(p);
    } else if (sql_at(p, "(")) {
        k->columns = sql_parse_names(p);
        k->condition = sql_accept(p, "where") ? sql_parse_expression(p) : NULL;
    }
    sql_expect(p, "do");
    if (sql_accept(p, "nothing")) {
        return k;
    }
    sql_expect(p, "update");
    if (k->constraint == NULL && k->columns.count == 0) {
        sql_fail_at(p->arena->context, k->position, SQLSTATE_SYNTAX_ERROR,
                    "ON CONFLICT DO UPDATE requires inference specification or constraint name");
        sql_hint(p->arena->context, "Name the columns of the key, as in ON CONFLICT (ts, host).");
    }
    struct sql_parser start = *p;
    k->updates = true;
    k->assignments = sql_parse_assignments(p);
    k->where = sql_accept(p, "where") ? sql_parse_expression(p) : NULL;
    k->parameter_count = highest_parameter(start, p->previous_end);
    return k;
}

/* --- the conflict target --- */

static bool names_key(struct sql_binding *b, const struct sql_conflict_clause *k,
                      struct sql_table_name name)
{
    struct sql_targets named;
    if (!sql_targets_bind(b->arena, name, k->columns, &named)) {
        return false;
    }
    const struct table *t = named.table;
    bool is_key = named.count == 1 + t->primary_count;
    for (size_t i = 0; is_key && i < named.count; i++) {
        is_key = table_field(t, named.indexes[i]).is_key;
    }
    return is_key;
}

static void hint_key(struct sql_context *c, const struct table *t)
{
    struct buf key = {0};
    struct sql_constraint undeclared;
    if (sql_constraint_at(c->catalog, t, 0, &undeclared)) {
        sql_constraint_print_fields(&undeclared, &key);
    }
    sql_hint(c, "Write ON CONFLICT (%.*s).", (int)key.size, (const char *)key.data);
    buf_deinit(&key);
}

static bool check_target(struct sql_binding *b, const struct sql_conflict_clause *k,
                         struct sql_table_name name, const struct table *t)
{
    struct sql_context *c = b->arena->context;
    size_t size = strlen(t->name);
    if (k->constraint != NULL && (strncmp(k->constraint, t->name, size) != 0 ||
                                  strcmp(k->constraint + size, "_pkey") != 0)) {
        sql_fail_at(c, k->position, SQLSTATE_UNDEFINED_OBJECT,
                    "constraint \"%s\" for table \"%s\" does not exist", k->constraint, t->name);
        hint_key(c, t);
    } else if (k->columns.count > 0 && !names_key(b, k, name)) {
        sql_fail_at(c, k->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                    "there is no unique or exclusion constraint matching the ON CONFLICT "
                    "specification");
        hint_key(c, t);
    }
    return !sql_failed(c);
}

static bool has_fields(const struct constraint *key, struct sql_list names)
{
    size_t found = 0;
    for (size_t i = 0; i < key->field_count; i++) {
        for (uint32_t k = 0; k < names.count; k++) {
            found += strcmp(key->fields[i], names.items[k]) == 0 ? 1 : 0;
        }
    }
    return found == key->field_count && found == names.count;
}

static bool is_arbiter(struct sql_arena *a, const struct sql_conflict_clause *k,
                       const struct table *t, const struct constraint *key)
{
    if (k->constraint != NULL) {
        return constraint_identifies_rows(key) && strcmp(key->name, k->constraint) == 0;
    }
    return constraint_is_unique(key) &&
           (k->columns.count == 0 ||
            (has_fields(key, k->columns) && sql_index_condition_follows(a, t, key, k->condition)));
}

static bool refuse_columns(struct sql_context *c, const struct sql_conflict_clause *k,
                           const struct table *t)
{
    sql_fail_at(c, k->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                "there is no unique or exclusion constraint matching the ON CONFLICT "
                "specification");
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *key = &t->declared.constraints[i];
        if (key->is_partial && has_fields(key, k->columns)) {
            sql_hint(c, "The index \"%s\" is partial. Repeat its WHERE clause after the columns.",
                     key->name);
        }
    }
    return false;
}

static bool find_arbiters(struct sql_binding *b, const struct sql_conflict_clause *k,
                          struct sql_table_name name, struct sql_conflict_plan *plan)
{
    struct sql_context *c = b->arena->context;
    const struct table *t = plan->all.table;
    struct sql_targets named;
    if (k->columns.count > 0 && !sql_targets_bind(b->arena, name, k->columns, &named)) {
        return false;
    }
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        struct constraint *key = &t->declared.constraints[i];
        if (is_arbiter(b->arena, k, t, key)) {
            sql_list_add(b->arena, &plan->arbiters, key);
        }
    }
    if (plan->arbiters.count > 0 || (k->constraint == NULL && k->columns.count == 0)) {
        return true;
    }
    if (k->constraint == NULL) {
        return refuse_columns(c, k, t);
    }
    const struct constraint *other = declarations_constraint_named(t, k->constraint);
    return other != NULL && !other->is_partial
               ? sql_fail_at(c, k->position, SQLSTATE_WRONG_OBJECT_TYPE,
                             "constraint \"%s\" is not unique", k->constraint)
               : sql_fail_at(c, k->position, SQLSTATE_UNDEFINED_OBJECT,
                             "constraint \"%s\" for table \"%s\" does not exist", k->constraint,
                             t->name);
}

/* Binds the WHERE of the conflict target, which is never evaluated, to find its errors and the
 * types of its parameters. */
static bool check_condition(struct sql_binding *b, struct sql_node *condition,
                            const struct table *t, const char *alias)
{
    struct sql_select *select = sql_select_of(b->arena, (struct sql_list){0});
    select->from = sql_make_supplied(b->arena, t, alias);
    select->where = condition;
    return sql_binding_query(b, select, NULL, 0) != NULL;
}

static bool bind_target(struct sql_binding *b, const struct sql_conflict_clause *k,
                        struct sql_table_name name, const char *alias,
                        struct sql_conflict_plan *plan)
{
    if (!sql_targets_bind(b->arena, name, (struct sql_list){0}, &plan->all)) {
        return false;
    }
    const struct table *t = plan->all.table;
    if (k->condition != NULL && !check_condition(b, k->condition, t, alias)) {
        return false;
    }
    if (table_traits(t)->replaces_duplicates) {
        b->reads_replacing = true;
        return check_target(b, k, name, t);
    }
    struct stored_index *indexes = sql_new(b->arena, table_field_count(t), sizeof *indexes);
    for (size_t i = 0; i < table_field_count(t); i++) {
        indexes[i] = table_stored_index(t, (struct declared_index){i});
    }
    plan->all = sql_targets_of(b->arena, t, indexes, table_field_count(t));
    return find_arbiters(b, k, name, plan);
}

/* --- DO UPDATE --- */

/* A row of the table, made of the parameters from index 'first' on, which are in storage order. Sets
 * their types. */
static struct sql_from *make_row(struct sql_arena *a, const struct sql_targets *all,
                                 const char *alias, enum sql_type *types, size_t first)
{
    struct sql_list values = {0};
    struct sql_list names = {0};
    for (size_t i = 0; i < all->count; i++) {
        size_t parameter = first + all->indexes[i].in_storage;
        char digits[24];
        (void)snprintf(digits, sizeof digits, "%zu", parameter + 1);
        types[parameter] = all->columns[i].type;
        if (table_field_is_hidden(all->table, all->indexes[i])) {
            continue;
        }
        sql_list_add(
            a, &values,
            sql_make_node(a, SQL_NODE_PARAMETER, sql_string(a, bytes_str(digits)), NULL, NULL));
        sql_list_add(a, &names, (void *)(uintptr_t)all->columns[i].name);
    }
    return sql_make_subquery(a, values, NULL, alias, names);
}

static void bind_update(struct sql_binding *b, const struct sql_conflict_clause *k,
                        const char *alias, struct sql_conflict_plan *plan)
{
    struct sql_arena *a = b->arena;
    size_t own = b->parameter_count > k->parameter_count ? b->parameter_count : k->parameter_count;
    size_t total = own + 2 * plan->all.count;
    if (total > SQL_LIMIT_PARAMETERS) {
        sql_fail_at(a->context, k->position, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "with ON CONFLICT DO UPDATE, this statement may have at most %zu parameters",
                    SQL_LIMIT_PARAMETERS - 2 * plan->all.count);
        return;
    }
    enum sql_type *types = sql_new(a, total, sizeof *types);
    for (size_t i = 0; i < b->parameter_count; i++) {
        types[i] = b->parameter_types[i];
    }
    struct sql_list values = sql_assigned_values(a, &plan->assigned, k->assignments.values);
    struct sql_select *select = sql_select_of(a, values);
    select->from = sql_new(a, 1, sizeof *select->from);
    select->from->kind = SQL_FROM_JOIN;
    select->from->left = make_row(a, &plan->all, alias, types, own);
    select->from->right = make_row(a, &plan->all, "excluded", types, own + plan->all.count);
    select->where = k->where;
    b->parameter_types = types;
    b->parameter_count = total;
    plan->query = sql_binding_query(b, select, plan->assigned.columns, plan->assigned.count);
    if (plan->query != NULL) {
        sql_check_single_values(b, select->from, values, "DO UPDATE");
    }
    b->parameter_count = own;
    plan->parameter_count = own;
}

static bool may_update(struct sql_context *c, const struct table *t)
{
    return sql_need_rights(c, ACCESS_UPDATE, t->database, t->name) &&
           sql_need_rights(c, ACCESS_SELECT, t->database, t->name);
}

const struct sql_conflict_plan *sql_bind_conflict(struct sql_binding *b,
                                                  const struct sql_conflict_clause *clause,
                                                  struct sql_table_name table, const char *alias)
{
    struct sql_conflict_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    plan->position = clause->assignments.position;
    b->needs_view = true;
    if (bind_target(b, clause, table, alias, plan) && clause->updates &&
        may_update(b->arena->context, plan->all.table) &&
        sql_targets_bind(b->arena, table, clause->assignments.names, &plan->assigned)) {
        bind_update(b, clause, alias != NULL ? alias : table.name, plan);
    }
    return plan;
}
