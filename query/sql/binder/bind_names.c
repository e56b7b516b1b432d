/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the columns that names refer to, and derives the names of result columns. */
#include "base/suggestion.h"
#include "sql/binder/fdw_forms.h"
#include "sql/binder/padded_rows.h"
#include "sql/binder/sql_notes.h"
#include "sql/core/sql_guard.h"

static bool same(const char *a, const char *b)
{
    return a != NULL && a[0] == b[0] && strcmp(a, b) == 0;
}

static bool matches(const struct sql_name *n, const char *table, const char *name)
{
    sql_charge(SQL_WORK_STEP);
    return (name == NULL ? !n->is_system : same(n->name, name)) &&
           (table != NULL ? same(n->table, table) : !n->needs_table);
}

static bool has_match(const struct sql_scope *scope, const char *table, const char *name)
{
    for (uint32_t i = 0; i < scope->names.count; i++) {
        if (matches(scope->names.items[i], table, name)) {
            return true;
        }
    }
    return false;
}

bool sql_scope_has(const struct sql_scope *scope, const char *name)
{
    return has_match(scope, NULL, name);
}

static void check_readable(struct sql_binder *b, const struct sql_name *n, uint32_t position)
{
    if (n->is_omitted) {
        sql_fail_at(b->context, position, SQLSTATE_UNDEFINED_COLUMN,
                    "column \"%s\" cannot be read here", n->name);
    }
}

static struct sql_name *find_in(struct sql_binder *b, const struct sql_scope *scope,
                                const char *table, const struct sql_node *node)
{
    struct sql_name *found = NULL;
    for (uint32_t i = 0; i < scope->names.count; i++) {
        struct sql_name *n = scope->names.items[i];
        if (!matches(n, table, node->text)) {
            continue;
        }
        if (found != NULL) {
            sql_fail_at(b->context, node->position, SQLSTATE_AMBIGUOUS_COLUMN,
                        "column reference \"%s\" is ambiguous", node->text);
        }
        check_readable(b, n, node->position);
        found = n;
    }
    if (found != NULL && b->notes != NULL) {
        sql_note_of(b->notes, node)->names = sql_list_of(b->program, found, NULL);
    }
    return found;
}

struct sql_expr *sql_capture(struct sql_binder *b, struct sql_scope *inner,
                             const struct sql_scope *owner, struct sql_expr *value)
{
    for (struct sql_scope *between = inner; between != owner; between = between->parent) {
        if (between->capture != NULL) {
            between->capture->dependent = true;
        }
    }
    struct sql_correlation *c = owner->capture;
    size_t index = sql_expr_find(c->args, value);
    if (index != SIZE_MAX) {
        return c->slots.items[index];
    }
    struct sql_expr *slot =
        sql_expr_new(b->program, SQL_EXPR_OUTER, value->type, (struct sql_list){0});
    slot->id = b->program->slot_count++;
    slot->traits = SQL_HAS_OUTER;
    sql_list_add(b->arena, &c->args, value);
    sql_list_add(b->arena, &c->slots, slot);
    return slot;
}

static void fail_no_table(struct sql_binder *b, const char *table, uint32_t position)
{
    sql_fail_at(b->context, position, SQLSTATE_UNDEFINED_TABLE,
                "missing FROM-clause entry for table \"%s\"", table);
}

static void fail_no_column(struct sql_binder *b, const struct sql_scope *scope, const char *table,
                           const struct sql_node *node)
{
    bool table_exists = false;
    for (const struct sql_scope *s = scope; s != NULL; s = s->parent) {
        table_exists |= table != NULL && has_match(s, table, NULL);
    }
    if (table != NULL && !table_exists) {
        fail_no_table(b, table, node->position);
    }
    sql_fail_at(b->context, node->position, SQLSTATE_UNDEFINED_COLUMN,
                "column \"%s\" does not exist", node->text);
    const char **words = sql_new(b->arena, scope->names.count, sizeof *words);
    for (uint32_t i = 0; i < scope->names.count; i++) {
        words[i] = ((const struct sql_name *)scope->names.items[i])->name;
    }
    const char *similar = suggestion_find(node->text, words, scope->names.count);
    if (similar != NULL) {
        sql_hint(b->context, "Did you mean the column \"%s\"?", similar);
    } else if (node->is_quoted && table == NULL) {
        sql_hint(b->context, "Double quotes enclose names. Put a text in single quotes.");
    }
}

/* The innermost visible scope with a match, or NULL. */
static struct sql_scope *find_scope(struct sql_scope *scope, const char *table, const char *name)
{
    struct sql_scope *s = scope;
    while (s != NULL && !((s == scope || s->capture != NULL) && has_match(s, table, name))) {
        s = s->parent;
    }
    return s;
}

/* The least number of scopes between 'scope' and a name in the node; SIZE_MAX without names. */
static size_t distance_of_names(struct sql_scope *scope, const struct sql_node *node)
{
    if (node->kind == SQL_NODE_NAME) {
        const char *table = node->args.count > 1 ? node->args.items[node->args.count - 2] : NULL;
        const struct sql_scope *owner = find_scope(scope, table, node->text);
        size_t distance = 0;
        for (const struct sql_scope *s = scope; owner != NULL && s != NULL && s != owner;
             s = s->parent) {
            distance++;
        }
        return distance;
    }
    bool has_query = node->kind == SQL_NODE_SUBQUERY || node->kind == SQL_NODE_EXISTS ||
                     ((node->kind == SQL_NODE_QUANTIFIED || node->kind == SQL_NODE_ARRAY) &&
                      node->select != NULL);
    const struct sql_call_clauses *c = node->kind == SQL_NODE_CALL ? node->call : NULL;
    if (has_query || node->kind == SQL_NODE_STAR ||
        (c != NULL && (c->filter != NULL || c->order.count > 0 || c->over != NULL))) {
        return 0;
    }
    size_t least = SIZE_MAX;
    for (uint32_t i = 0; i < node->args.count && least > 0; i++) {
        size_t distance = distance_of_names(scope, node->args.items[i]);
        least = distance < least ? distance : least;
    }
    return least;
}

struct sql_scope *sql_scope_of_aggregate(struct sql_scope *scope, const struct sql_node *call)
{
    size_t distance = distance_of_names(scope, call);
    for (size_t i = 0; distance != SIZE_MAX && i < distance; i++) {
        scope = scope->parent;
    }
    return scope;
}

static struct sql_list names_of_table(struct sql_binder *b, struct sql_scope *scope,
                                      const char *table, uint32_t position)
{
    struct sql_scope *owner = table != NULL ? find_scope(scope, table, NULL) : scope;
    struct sql_list names = {0};
    if (owner == NULL) {
        fail_no_table(b, table, position);
        return names;
    }
    for (uint32_t i = 0; i < owner->names.count; i++) {
        struct sql_name *n = owner->names.items[i];
        if (matches(n, table, NULL)) {
            check_readable(b, n, position);
            n = memcpy(sql_take(b->arena, sizeof *n), n, sizeof *n);
            if (owner != scope) {
                n->value = sql_capture(b, scope, owner, n->value);
            }
            sql_list_add(b->arena, &names, n);
        }
    }
    return names;
}

static struct sql_expr *time_of(const struct sql_binder *b, const struct sql_name *n)
{
    return n->value->kind == SQL_EXPR_COLUMN ? sql_info(b->program, n->value)->time : NULL;
}

/* Returns a value that is null exactly where an outer join has padded the row with these names, or
 * NULL if there is none. The time of a stored table is such a value. */
static struct sql_expr *find_presence(struct sql_binder *b, struct sql_scope *scope,
                                      struct sql_list names)
{
    const struct sql_name *first = names.items[0];
    struct sql_expr *time = time_of(b, first);
    if (time != NULL && time == time_of(b, names.items[names.count - 1])) {
        return time;
    }
    const struct sql_scope *owner = find_scope(scope, first->table, NULL);
    if (first->padding == NULL || owner == NULL) {
        return NULL;
    }
    struct sql_expr *marker = sql_padding_marker(b, first->padding);
    return owner == scope ? marker : sql_capture(b, scope, owner, marker);
}

struct sql_expr *sql_bind_whole_row(struct sql_binder *b, struct sql_scope *scope,
                                    const struct sql_node *node)
{
    struct sql_program *p = b->program;
    struct sql_list names =
        names_of_table(b, scope, node->args.items[node->args.count - 1], node->position);
    if (b->notes != NULL) {
        sql_note_of(b->notes, node)->names = names;
        sql_note_of(b->notes, node)->is_whole_row = true;
    }
    struct sql_list values = {0};
    struct sql_array *labels = sql_array_new(b->arena, SQL_TEXT, names.count);
    for (uint32_t i = 0; i < names.count; i++) {
        const struct sql_name *n = names.items[i];
        sql_list_add(b->arena, &values, n->value);
        labels->values[i] = sql_text(b->arena, bytes_str(n->name));
    }
    if (names.count == 0) {
        return sql_bind_null(b, SQL_UNKNOWN);
    }
    const struct sql_name *first = names.items[0];
    if (first->is_function) {
        return first->value;
    }
    struct sql_expr *row = sql_resolve(b, "row of", values, NULL, node->position);
    struct sql_expr *list =
        sql_constant(p, SQL_ARRAY_OF(SQL_TEXT), (struct sql_datum){.value.array = labels});
    row = sql_resolve(b, "named row", sql_list_of(p, row, list), NULL, node->position);
    if (!first->padded) {
        return row;
    }
    struct sql_expr *presence = find_presence(b, scope, names);
    if (presence == NULL) {
        sql_fail_at(b->context, node->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "RETURNING does not support a whole row that an outer join may make null");
        sql_hint(b->context, "Name its columns.");
        return row;
    }
    struct sql_list args =
        sql_list_of(p, sql_expr_new(p, SQL_EXPR_IS_NULL, SQL_BOOL, sql_list_of(p, presence, NULL)),
                    sql_bind_null(b, SQL_RECORD));
    sql_list_add(b->arena, &args, row);
    return sql_expr_new(p, SQL_EXPR_CASE, SQL_RECORD, args);
}

struct sql_expr *sql_bind_name(struct sql_binder *b, struct sql_scope *scope,
                               const struct sql_node *node)
{
    const char *table = node->args.count > 1 ? node->args.items[node->args.count - 2] : NULL;
    const struct sql_scope *s = scope;
    do {
        const struct sql_name *name =
            s == scope || s->capture != NULL ? find_in(b, s, table, node) : NULL;
        if (name != NULL) {
            struct sql_expr *reference = sql_take(b->arena, sizeof *reference);
            *reference = *name->value;
            reference->position = node->position;
            reference = s == scope ? reference : sql_capture(b, scope, s, reference);
            return name->is_system && sql_names_tid(b, node) ? sql_relabel(b, reference, SQL_TID)
                                                             : reference;
        }
        s = table != NULL && has_match(s, table, NULL) ? NULL : s->parent;
    } while (s != NULL);
    if (table == NULL && find_scope(scope, node->text, NULL) != NULL) {
        return sql_bind_whole_row(b, scope, node);
    }
    if (sql_names_tid(b, node)) {
        return sql_bind_missing_tid(b, node);
    }
    fail_no_column(b, scope, table, node);
    return sql_bind_null(b, SQL_UNKNOWN);
}

struct sql_list sql_expand_star(struct sql_binder *b, struct sql_scope *scope,
                                const struct sql_node *node)
{
    const char *table = node->args.count > 0 ? node->args.items[node->args.count - 1] : NULL;
    struct sql_list names = names_of_table(b, scope, table, node->position);
    if (table == NULL && scope->block->select->from == NULL) {
        sql_fail_at(b->context, node->position, SQLSTATE_SYNTAX_ERROR,
                    "SELECT * with no tables specified is not valid");
    }
    if (b->notes != NULL) {
        sql_note_of(b->notes, node)->names = names;
    }
    return names;
}

static const char *label_of_select(const struct sql_select *select)
{
    while (select->left != NULL) {
        select = select->left;
    }
    if (select->targets.count == 0) {
        return "column1";
    }
    const struct sql_target *first = select->targets.items[0];
    return first->alias != NULL ? first->alias : sql_column_label(first->value);
}

/* Returns the result column name that a column or function in the expression provides, or NULL if
 * there is none. */
static const char *proper_label(const struct sql_node *node)
{
    if (node->kind == SQL_NODE_NAME || node->kind == SQL_NODE_CALL ||
        node->kind == SQL_NODE_FIELD) {
        return node->text;
    }
    if (node->kind == SQL_NODE_CAST || node->kind == SQL_NODE_SUBSCRIPT) {
        return proper_label(node->args.items[0]);
    }
    if (node->kind == SQL_NODE_CASE) {
        return proper_label(node->args.items[node->args.count - 1]);
    }
    if (node->kind == SQL_NODE_SUBQUERY) {
        return label_of_select(node->select);
    }
    if (node->kind == SQL_NODE_ARRAY) {
        return "array";
    }
    if (node->kind == SQL_NODE_ROW) {
        return "row";
    }
    return node->kind == SQL_NODE_EXISTS ? "exists" : NULL;
}

const char *sql_column_label(const struct sql_node *node)
{
    const char *label = proper_label(node);
    if (label != NULL) {
        return label;
    }
    if (node->kind == SQL_NODE_CAST) {
        return node->type->name;
    }
    return node->kind == SQL_NODE_CASE ? "case" : "?column?";
}
