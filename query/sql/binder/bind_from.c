/* SPDX-License-Identifier: Apache-2.0 */
/* Binds the FROM clause. */
#include <stdio.h>

#include "sql/access/rights_table.h"
#include "sql/access/sql_rights.h"
#include "sql/binder/bind_buckets.h"
#include "sql/binder/padded_rows.h"
#include "sql/binder/sql_notes.h"
#include "sql/binder/table_sample.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/client_behaviour.h"
#include "sql/core/sql_strings.h"
#include "tsdb/catalog/history.h"

/* What an item of FROM can see outside itself. */
struct surroundings {
    struct sql_scope *outer;   /* the queries around this SELECT */
    struct sql_scope *lateral; /* the enclosing queries, plus the FROM items to the left */
};

static struct sql_source bind_item(struct sql_binder *b, struct surroundings around,
                                   const struct sql_from *from);

struct sql_plan *sql_one_row(struct sql_binder *b)
{
    struct sql_plan *plan = sql_plan_new(b->program, SQL_PLAN_VALUES, NULL, NULL);
    plan->row_count = 1;
    return plan;
}

static void add_name(struct sql_binder *b, struct sql_list *names, struct sql_name name)
{
    sql_list_add(b->arena, names, memcpy(sql_take(b->arena, sizeof name), &name, sizeof name));
}

static struct sql_source source_of(struct sql_binder *b, struct sql_result result,
                                   const char *table)
{
    struct sql_source source = {.plan = result.plan};
    for (uint32_t i = 0; i < result.columns.count; i++) {
        struct sql_expr *column = result.columns.items[i];
        add_name(b, &source.names,
                 (struct sql_name){
                     .table = table, .name = sql_info(b->program, column)->name, .value = column});
    }
    return source;
}

static bool find_readable(struct sql_binder *b, struct sql_table_name name, struct sql_relation *r)
{
    struct sql_context *c = b->context;
    struct sql_table_name spelled = sql_class_respell(c, name);
    /* If sys_NAME was taken for pg_NAME, require an up-to-date catalog: a user table of that name
     * may not have reached this node yet. Statistics views are exempt, because they must work
     * without a leader. */
    b->program->reads_catalog |=
        spelled.name != name.name && strncmp(name.name, "sys_stat_", strlen("sys_stat_")) != 0;
    if (b->home != NULL ? !sql_find_at_home(b, name, r) : !sql_relation_find(c, spelled, r)) {
        return false;
    }
    if (r->virtual != NULL) {
        return sql_rule_check(c, sql_rule_of_view(r->virtual->name, r->virtual->fill != NULL));
    }
    /* A sequence is not checked here. The functions that read it check the rights, which may be
     * those on its owning table. */
    return b->home != NULL || table_is_sequence(r->stored) ||
           sql_need_scan(c, r->stored->database, sql_history_table(c, r->stored)->name,
                         name.position);
}

/* A sequence reads as one row with its counter. */
static struct sql_result bind_sequence(struct sql_binder *b, const struct table *t)
{
    static const char *const functions[] = {"last_value of", NULL, "is_called of"};
    struct sql_expr *oid = sql_bind_integer(b, SQL_REGCLASS, sql_relation_oid(t));
    struct sql_list values = {0};
    struct sql_list labels = {0};
    for (size_t i = 0; i < SQL_COUNT(functions) && i < table_declared_count(t); i++) {
        sql_list_add(b->arena, &values,
                     functions[i] != NULL
                         ? sql_resolve(b, functions[i], sql_list_of(b->program, oid, NULL), NULL, 0)
                         : sql_bind_integer(b, SQL_INT8, 0));
        sql_names_add(b->arena, &labels, table_declared_field(t, (struct declared_index){i}).name);
    }
    return sql_project(b, sql_one_row(b), values, labels);
}

static void refuse_sample(struct sql_binder *b, const struct sql_from *from)
{
    if (from->sample != NULL) {
        sql_fail_at(b->context, from->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "TABLESAMPLE clause can only be applied to tables and materialized views");
        sql_hint(b->context, "Use a condition such as random() < 0.01.");
    }
}

static struct sql_result bind_view(struct sql_binder *b, const struct sql_from *from,
                                   const struct table *view)
{
    if (!table_is_rollup(view)) {
        refuse_sample(b, from);
    }
    /* pg_dump names a level of history, and reads no row of it (sql_bucket_tables.h). */
    if (table_is_history(view) && !from->is_target &&
        client_has(b->context, CLIENT_SEES_EMPTY_LEVELS)) {
        return (struct sql_result){.plan = sql_one_row(b)};
    }
    struct sql_result result = sql_bind_view(b, view, from->table.position);
    return from->is_target && table_is_rollup(view) ? sql_bind_stored_groups(b, result) : result;
}

static struct sql_result bind_table(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_from *from)
{
    struct sql_result result = {0};
    struct sql_relation relation;
    if (!from->is_target && sql_bind_shared(b, scope, from->table, &result)) {
        refuse_sample(b, from);
        return result;
    }
    if (!find_readable(b, from->table, &relation)) {
        return (struct sql_result){.plan = sql_one_row(b)};
    }
    if (b->notes != NULL) {
        sql_note_of(b->notes, from)->relation = relation;
    }
    if (relation.stored != NULL && table_is_view(relation.stored)) {
        return bind_view(b, from, relation.stored);
    }
    const struct table *t = relation.stored;
    if (t != NULL && table_is_sequence(t)) {
        refuse_sample(b, from);
        return bind_sequence(b, t);
    }
    struct sql_plan *plan =
        sql_plan_new(b->program, t != NULL ? SQL_PLAN_SCAN : SQL_PLAN_VIRTUAL, NULL, NULL);
    plan->scan.table = t;
    plan->virtual = relation.virtual;
    size_t count = t != NULL ? table_field_count(t) : sql_virtual_width(plan->virtual);
    const struct sql_column *columns =
        t != NULL ? NULL : sql_virtual_columns(b->arena, plan->virtual);
    for (size_t i = 0; i < count; i++) {
        struct sql_column c =
            t != NULL ? sql_stored_attribute(t, (struct stored_index){i}).column : columns[i];
        struct sql_expr *column = sql_plan_define(b->program, plan, c.name, c.type);
        bool is_declared =
            t != NULL && table_field(t, (struct stored_index){i}).declared->type_oid != 0;
        column->modifier = is_declared || c.type == SQL_VARCHAR ? c.modifier : -1;
        sql_info(b->program, column)->time = t != NULL ? plan->defined.items[0] : NULL;
    }
    if (t == NULL) {
        b->program->reads_catalog |= sql_virtual_reads_catalog(plan->virtual);
        return (struct sql_result){plan, plan->defined};
    }
    sql_list_add(b->arena, &b->program->tables, (void *)(uintptr_t)t);
    if (b->program->wants_history && !from->is_target && !table_has_row_ids(t)) {
        plan->scan.history.is_wanted = true;
        plan->scan.history.has_levels = table_has_history(t);
        b->program->has_history |= table_has_history(t);
    }
    result.plan = plan;
    for (size_t i = 0; i < table_declared_count(t); i++) {
        struct stored_index index = table_stored_index(t, (struct declared_index){i});
        sql_list_add(b->arena, &result.columns, sql_expr_at(plan->defined, index.in_storage));
    }
    return result;
}

/* Appends the columns of a call with a column definition list. Only json_to_record() and its
 * relatives take such a list. Each has an internal function "NAME source" that returns the JSON
 * objects. */
static void bind_defined_columns(struct sql_binder *b, struct sql_scope *scope,
                                 const struct sql_from *from, struct sql_list *values)
{
    struct sql_node call = *(const struct sql_node *)from->function->args.items[0];
    char name[SQL_LIMIT_NAME_SIZE + sizeof " source"];
    (void)snprintf(name, sizeof name, "%s source", call.kind == SQL_NODE_CALL ? call.text : "");
    const struct sql_function *source = sql_function_named(name);
    if (source == NULL || from->function->args.count > 1) {
        sql_fail_at(b->context, from->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "a column definition list is not supported for this function");
        return;
    }
    if (from->column_types.count > SQL_LIMIT_COLUMNS) {
        sql_fail_at(b->context, from->position, SQLSTATE_TOO_MANY_COLUMNS,
                    "a column definition list may have at most %d entries", SQL_LIMIT_COLUMNS);
    }
    call.text = source->name;
    struct sql_expr *object = sql_bind_expression(b, scope, &call);
    for (uint32_t i = 0; i < from->column_types.count && !sql_failed(b->context); i++) {
        const struct sql_type_name *type = from->column_types.items[i];
        if (sql_check_type(b, *type, from->position) &&
            sql_type_info(type->type)->category == 'X') {
            sql_fail_at(b->context, from->position, SQLSTATE_INVALID_TABLE_DEFINITION,
                        "a column cannot have the type %s", sql_type_name(type->type));
        }
        struct sql_datum key = {.value =
                                    sql_text(b->arena, bytes_str(from->column_aliases.items[i]))};
        struct sql_expr *value =
            sql_call_new(b->program, sql_function_named("json field"), type->type,
                         sql_list_of(b->program, object, sql_constant(b->program, SQL_TEXT, key)));
        value->modifier = type->modifier;
        sql_list_add(b->arena, values, value);
    }
}

/* The name of the only column of a function. */
static const char *label_of_call(const struct sql_from *from, const struct sql_node *call)
{
    const char *label = sql_column_label(call);
    if (strncmp(label, "json", strlen("json")) == 0 && strstr(label, "_array_elements") != NULL) {
        return "value";
    }
    return from->alias != NULL && from->function->args.count == 1 ? from->alias : label;
}

static struct sql_result bind_supplied(struct sql_binder *b, const struct table *t)
{
    struct sql_result result = {.plan = sql_plan_new(b->program, SQL_PLAN_SUPPLIED, NULL, NULL)};
    sql_note_time_digits(b, t != NULL ? (int32_t)t->precision : 0);
    for (size_t i = 0; t != NULL && i < table_field_count(t); i++) {
        struct sql_column c = sql_stored_attribute(t, (struct stored_index){i}).column;
        sql_plan_define(b->program, result.plan, c.name, c.type)->modifier = c.modifier;
    }
    for (size_t i = 0; t != NULL && i < table_declared_count(t); i++) {
        struct stored_index index = table_stored_index(t, (struct declared_index){i});
        sql_list_add(b->arena, &result.columns,
                     sql_expr_at(result.plan->defined, index.in_storage));
    }
    return result;
}

/* The functions run in lockstep, and each gives one column or the fields of its records. */
static struct sql_result bind_functions(struct sql_binder *b, struct sql_scope *lateral,
                                        const struct sql_from *from)
{
    struct sql_block block = {.clause = "functions in FROM", .allowed = SQL_HAS_SET};
    struct sql_scope scope = {.parent = lateral, .block = &block};
    struct sql_list calls = from->function->args;
    struct sql_list values = {0};
    struct sql_list labels = {0};
    if (from->column_types.count > 0) {
        bind_defined_columns(b, &scope, from, &values);
        sql_list_extend(b->arena, &labels, from->column_aliases);
    }
    for (uint32_t i = 0; i < calls.count && from->column_types.count == 0; i++) {
        struct sql_expr *value = sql_settle(b, sql_bind_expression(b, &scope, calls.items[i]));
        if (calls.count > 1 && (value->traits & SQL_HAS_SET) == 0) {
            sql_fail_at(b->context, value->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "ROWS FROM supports only set-returning functions");
        }
        if (!sql_expand_record(b, value, &values, &labels)) {
            sql_list_add(b->arena, &values, value);
            sql_list_add(b->arena, &labels, (void *)(uintptr_t)label_of_call(from, calls.items[i]));
        }
    }
    struct sql_plan *plan = sql_plan_sets(b, sql_one_row(b), block.sets);
    if (from->ordinality) {
        if (plan->kind == SQL_PLAN_EXPAND) {
            plan->counter = sql_plan_define(b->program, plan, "ordinality", SQL_INT8);
        }
        sql_list_add(b->arena, &values,
                     plan->counter != NULL ? plan->counter : sql_bind_integer(b, SQL_INT8, 1));
        sql_list_add(b->arena, &labels, (void *)(uintptr_t)"ordinality");
    }
    return sql_project(b, plan, values, labels);
}

static struct sql_name *find_using(struct sql_binder *b, struct sql_list names, const char *name,
                                   uint32_t position)
{
    struct sql_name *found = NULL;
    for (uint32_t i = 0; i < names.count; i++) {
        struct sql_name *n = names.items[i];
        if (n->needs_table || strcmp(n->name, name) != 0) {
            continue;
        }
        if (found != NULL) {
            sql_fail_at(b->context, position, SQLSTATE_AMBIGUOUS_COLUMN,
                        "common column name \"%s\" appears more than once in one side of the join",
                        name);
        }
        found = n;
    }
    return found;
}

static struct sql_list common_names(struct sql_binder *b, struct sql_list left,
                                    struct sql_list right, uint32_t position)
{
    struct sql_list common = {0};
    for (uint32_t i = 0; i < left.count; i++) {
        const struct sql_name *n = left.items[i];
        if (!n->needs_table && !n->is_system && find_using(b, right, n->name, position) != NULL) {
            sql_list_add(b->arena, &common, (void *)(uintptr_t)n->name);
        }
    }
    return common;
}

/* Adds the conditions of USING or NATURAL to the join, and returns the merged columns. */
static struct sql_list bind_using(struct sql_binder *b, const struct sql_from *from,
                                  struct sql_plan *join, struct sql_list left,
                                  struct sql_list right)
{
    struct sql_list using =
        from->natural ? common_names(b, left, right, from->position) : from->using;
    struct sql_list merged = {0};
    for (uint32_t i = 0; i < using.count; i++) {
        const char *name = using.items[i];
        struct sql_name *x = find_using(b, left, name, from->position);
        struct sql_name *y = find_using(b, right, name, from->position);
        if (x == NULL || y == NULL) {
            sql_fail_at(b->context, from->position, SQLSTATE_UNDEFINED_COLUMN,
                        "column \"%s\" specified in USING clause does not exist in %s table", name,
                        x == NULL ? "left" : "right");
            break;
        }
        struct sql_list pair = sql_list_of(b->program, x->value, y->value);
        enum sql_type type = sql_unify(b, pair, "JOIN/USING");
        const char *comparison = from->asof && i + 1 == using.count ? ">=" : "=";
        sql_list_add(b->arena, &join->conditions,
                     sql_bind_operator(b, comparison, x->value, y->value, from->position));
        struct sql_expr *value = from->join == SQL_JOIN_FULL
                                     ? sql_expr_new(b->program, SQL_EXPR_COALESCE, type, pair)
                                     : pair.items[from->join == SQL_JOIN_RIGHT ? 1 : 0];
        add_name(b, &merged, (struct sql_name){.name = name, .value = value});
        if (b->notes != NULL) {
            sql_note_merged(b->notes, from, merged.items[merged.count - 1], x, y);
        }
        x->needs_table = true;
        y->needs_table = true;
    }
    return merged;
}

static void check_table_names(struct sql_binder *b, struct sql_list left, struct sql_list right,
                              uint32_t position)
{
    const char *checked = NULL;
    for (uint32_t i = 0; i < right.count; i++) {
        const char *table = ((const struct sql_name *)right.items[i])->table;
        for (uint32_t j = 0; table != NULL && table != checked && j < left.count; j++) {
            const char *other = ((const struct sql_name *)left.items[j])->table;
            if (other != NULL && strcmp(other, table) == 0) {
                sql_fail_at(b->context, position, SQLSTATE_DUPLICATE_ALIAS,
                            "table name \"%s\" specified more than once", table);
            }
        }
        checked = table;
    }
}

static struct sql_source bind_join(struct sql_binder *b, struct surroundings around,
                                   const struct sql_from *from)
{
    struct sql_correlation correlation = {0};
    struct sql_source left = bind_item(b, around, from->left);
    struct sql_scope beside = {
        .parent = around.lateral, .names = left.names, .capture = &correlation};
    uint32_t volatile_count = b->volatile_count;
    struct sql_source right =
        bind_item(b, (struct surroundings){around.outer, &beside}, from->right);
    correlation.is_volatile = b->volatile_count != volatile_count;
    correlation.effects =
        correlation.slots.count > 0 ? sql_tree_effects(b->program, right.plan) : 0;
    volatile_count = b->volatile_count;
    struct sql_plan *join = sql_plan_new(b->program, SQL_PLAN_JOIN, left.plan, right.plan);
    join->join = from->join;
    join->correlation = correlation;
    if (correlation.args.count > 0 && from->join >= SQL_JOIN_RIGHT) {
        sql_fail_at(b->context, from->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                    "the join must be INNER or LEFT for a LATERAL reference");
    }
    check_table_names(b, left.names, right.names, from->position);
    if (from->join >= SQL_JOIN_RIGHT) {
        sql_pad_names(b, &join->left, left.names);
    }
    if (from->join == SQL_JOIN_LEFT || from->join == SQL_JOIN_FULL) {
        sql_pad_names(b, &join->right, right.names);
    }
    struct sql_scope scope = {.parent = around.outer,
                              .names = bind_using(b, from, join, left.names, right.names)};
    sql_list_extend(b->arena, &scope.names, left.names);
    sql_list_extend(b->arena, &scope.names, right.names);
    if (from->on != NULL) {
        sql_split_conjuncts(b->program,
                            sql_require(b, sql_bind_clause(b, &scope, from->on, "JOIN conditions"),
                                        SQL_BOOL, "JOIN/ON"),
                            &join->conditions);
    }
    if (from->asof && (from->join == SQL_JOIN_RIGHT || from->join == SQL_JOIN_FULL)) {
        sql_fail_at(b->context, from->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "ASOF with RIGHT or FULL JOIN is not supported");
        sql_hint(b->context,
                 "Use ASOF JOIN or ASOF LEFT JOIN. For an alias named asof, write AS asof.");
    } else if (from->asof && (correlation.args.count > 0 || b->volatile_count != volatile_count)) {
        sql_fail_at(b->context, from->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "ASOF JOIN does not support %s",
                    correlation.args.count > 0 ? "a LATERAL reference to its left side"
                                               : "a volatile function in its condition");
        sql_hint(b->context, "Use JOIN LATERAL with ORDER BY and LIMIT 1.");
    } else if (from->asof) {
        sql_pass_markers(b, join);
        sql_bind_asof(b, join, from->position);
    }
    return (struct sql_source){join, scope.names};
}

static struct sql_list apply_alias(struct sql_binder *b, const struct sql_from *from,
                                   struct sql_list names)
{
    struct sql_list renamed = {0};
    for (uint32_t i = 0; i < names.count; i++) {
        const struct sql_name *n = names.items[i];
        const char *name = renamed.count < from->column_aliases.count
                               ? from->column_aliases.items[renamed.count]
                               : n->name;
        if (!n->needs_table && !n->is_system) {
            add_name(b, &renamed,
                     (struct sql_name){.table = from->alias,
                                       .name = name,
                                       .value = n->value,
                                       .reference = n->reference});
        }
    }
    if (from->column_aliases.count > renamed.count) {
        sql_fail_at(b->context, from->position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                    "table \"%s\" has %u columns available but %u columns specified", from->alias,
                    renamed.count, from->column_aliases.count);
    }
    return renamed;
}

static void add_system_name(struct sql_binder *b, const struct sql_from *from,
                            struct sql_source *source, struct sql_expr *column)
{
    add_name(b, &source->names,
             (struct sql_name){.table = from->alias != NULL ? from->alias : from->table.name,
                               .name = sql_info(b->program, column)->name,
                               .value = column,
                               .is_system = true});
}

static void add_system_names(struct sql_binder *b, const struct sql_from *from,
                             struct sql_source *source)
{
    struct sql_plan *plan = source->plan;
    if (plan->kind == SQL_PLAN_VIRTUAL) {
        add_system_name(b, from, source, sql_plan_define(b->program, plan, "tableoid", SQL_OID));
    }
    for (uint32_t i = 0; plan->kind == SQL_PLAN_SCAN && i < plan->defined.count; i++) {
        if (table_field_is_hidden(plan->scan.table, (struct stored_index){i})) {
            add_system_name(b, from, source, plan->defined.items[i]);
        }
    }
}

struct sql_list sql_joined_names(struct sql_binder *b, const struct sql_from *join,
                                 struct sql_list names)
{
    const char *target = join->left->alias != NULL ? join->left->alias : join->left->table.name;
    struct sql_list joined = {0};
    for (uint32_t i = 0; i < names.count; i++) {
        struct sql_name *n = names.items[i];
        if (!n->is_system && (n->table == NULL || strcmp(n->table, target) != 0)) {
            sql_list_add(b->arena, &joined, n);
        }
    }
    return joined;
}

/* Adds the columns of a join's other side to the supplied rows, after the rows' own columns. The
 * join is bound only to get their names and types. */
static void add_joined_names(struct sql_binder *b, struct surroundings around,
                             const struct sql_from *join, struct sql_source *supplied)
{
    struct sql_list names = sql_joined_names(b, join, bind_item(b, around, join).names);
    for (uint32_t i = 0; i < names.count; i++) {
        struct sql_name n = *(const struct sql_name *)names.items[i];
        const struct sql_expr *value = n.value;
        n.value = sql_plan_define(b->program, supplied->plan, n.name, value->type);
        n.value->modifier = value->modifier;
        n.padding = NULL;
        if (value->kind == SQL_EXPR_COLUMN) {
            sql_info(b->program, n.value)->fields = sql_info(b->program, value)->fields;
        }
        add_name(b, &supplied->names, n);
    }
}

/* Adds the last column of the supplied rows. Any other column that is named xmax hides it. */
static void add_xmax(struct sql_binder *b, const struct sql_from *from, struct sql_source *supplied)
{
    if (!sql_scope_has(&(struct sql_scope){.names = supplied->names}, "xmax")) {
        add_system_name(b, from, supplied,
                        sql_plan_define(b->program, supplied->plan, "xmax", SQL_INT8));
    }
}

/* A subquery that stands in for the table from->supplied keeps the names of the columns that it
 * omits. Otherwise such a name could mean a table, and the whole row would silently be shorter. */
static void add_omitted_names(struct sql_binder *b, const struct sql_from *from,
                              struct sql_source *subquery)
{
    const struct sql_scope selected = {.names = subquery->names};
    struct sql_list all = source_of(b, bind_supplied(b, from->supplied), from->alias).names;
    for (uint32_t i = 0; i < all.count; i++) {
        struct sql_name *n = all.items[i];
        if (!sql_scope_has(&selected, n->name)) {
            n->is_omitted = true;
            sql_list_add(b->arena, &subquery->names, n);
        }
    }
}

static struct sql_source bind_item(struct sql_binder *b, struct surroundings around,
                                   const struct sql_from *from)
{
    struct sql_source source = {0};
    if (!sql_continue(b->context)) {
        return (struct sql_source){.plan = sql_one_row(b)};
    }
    if (from->kind == SQL_FROM_JOIN) {
        source = bind_join(b, around, from);
    } else if (from->kind == SQL_FROM_TABLE) {
        source = source_of(b, bind_table(b, around.outer, from), from->table.name);
    } else if (from->kind == SQL_FROM_SUPPLIED) {
        source = source_of(b, bind_supplied(b, from->supplied), from->table.name);
        /* Times in checks and defaults are not rounded to microseconds. */
        b->has_nanoseconds |= from->table.name == NULL;
    } else if (from->kind == SQL_FROM_FUNCTION) {
        source = source_of(b, bind_functions(b, around.lateral, from),
                           sql_column_label(from->function->args.items[0]));
    } else {
        b->repeat_level += from->lateral ? 1 : 0;
        struct sql_result result =
            sql_bind_select(b, from->lateral ? around.lateral : around.outer, from->select);
        b->repeat_level -= from->lateral ? 1 : 0;
        source = source_of(b, sql_coerce_result(b, result, NULL, SQL_CAST_IMPLICIT), NULL);
    }
    if (from->alias != NULL) {
        source.names = apply_alias(b, from, source.names);
    }
    if (from->kind == SQL_FROM_TABLE) {
        add_system_names(b, from, &source);
    }
    if (from->kind == SQL_FROM_SUPPLIED && from->left != NULL) {
        add_joined_names(b, around, from->left, &source);
    }
    if (from->kind == SQL_FROM_SUBQUERY && from->supplied != NULL) {
        add_omitted_names(b, from, &source);
    }
    if (from->has_xmax) {
        add_xmax(b, from, &source);
    }
    if (from->sample != NULL) {
        source.plan = sql_bind_sample(b, around.outer, from->sample, source.plan);
    }
    if (from->kind == SQL_FROM_FUNCTION && source.names.count == 1 &&
        from->column_types.count == 0) {
        ((struct sql_name *)source.names.items[0])->is_function = true;
    }
    if (b->notes != NULL && from->kind != SQL_FROM_JOIN) {
        sql_note_item(b, from, source.names);
    }
    return source;
}

struct sql_source sql_bind_from(struct sql_binder *b, struct sql_scope *outer,
                                const struct sql_from *from)
{
    return from != NULL ? bind_item(b, (struct surroundings){outer, outer}, from)
                        : (struct sql_source){.plan = sql_one_row(b)};
}
