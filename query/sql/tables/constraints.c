/* SPDX-License-Identifier: Apache-2.0 */
/* Adds checks and unique keys to a table definition being edited. */
#include "sql/hypertables/hypertables.h"

const struct constraint *primary_key_of(const struct table *t)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        if (t->declared.constraints[i].kind == CONSTRAINT_PRIMARY_KEY) {
            return &t->declared.constraints[i];
        }
    }
    return NULL;
}

const struct constraint *need_constraint(struct sql_execution *x, const struct table *t,
                                         const char *name, bool if_exists)
{
    const struct constraint *k = declarations_constraint_named(t, name);
    if (k != NULL && !constraint_is_index(k)) {
        return k;
    }
    if (table_traits(t)->replaces_duplicates &&
        strcmp(name, sql_printf(x->arena, "%s_pkey", t->name)) == 0) {
        sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "\"%s\" is the key of a replacing table, which cannot be changed", name);
        sql_hint(x->context, "Copy the rows into a new table.");
    } else if (if_exists) {
        sql_notify(x, "constraint \"%s\" of relation \"%s\" does not exist, skipping", name,
                   t->name);
    } else {
        sql_fail(x->context, SQLSTATE_UNDEFINED_OBJECT,
                 "constraint \"%s\" of relation \"%s\" does not exist", name, t->name);
    }
    return NULL;
}

bool set_constraint_fields(struct sql_context *c, struct constraint *k, struct sql_list names)
{
    if (names.count > KEY_FIELDS_MAX) {
        return sql_fail(c, SQLSTATE_TOO_MANY_COLUMNS,
                        "cannot use more than %d columns in a constraint or an index",
                        KEY_FIELDS_MAX);
    }
    for (k->field_count = 0; k->field_count < names.count; k->field_count++) {
        k->fields[k->field_count] = sql_name_at(names, k->field_count);
    }
    return true;
}

static bool lists_series_tag(const struct table *t, const struct constraint *k)
{
    bool lists = false;
    for (size_t i = 0; i < k->field_count; i++) {
        struct stored_index index;
        lists |= find_column(t, k->fields[i], &index) && table_field(t, index).is_tag &&
                 !table_field(t, index).is_key;
    }
    return lists;
}

/* Rejects the constraints that a replacing table cannot enforce. Rows of one series and time are
 * merged field by field, and a series keeps its first tags. */
static bool check_replacing(struct sql_context *c, const struct table *t,
                            const struct constraint *k)
{
    const char *what = NULL;
    if (constraint_is_unique(k)) {
        what = "a unique key";
    } else if (k->field_count > 1 && k->kind == CONSTRAINT_FOREIGN_KEY) {
        what = "a foreign key of several columns";
    } else if (lists_series_tag(t, k)) {
        what = "a constraint on a tag that is not primary";
    }
    if (what != NULL) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "%s is not supported in \"%s\", whose rows replace each other", what, t->name);
        sql_hint(c, "Leave the time out of the primary key, add WITH (tsdb.hypertable), or SET "
                    "ordinary_keys = on before CREATE TABLE.");
    }
    return what == NULL;
}

bool check_constraint_fields(struct sql_context *c, const struct table *t,
                             const struct constraint *k)
{
    for (size_t i = 0; k->kind <= CONSTRAINT_FOREIGN_KEY && i < k->field_count; i++) {
        struct stored_index index;
        if (find_column(t, k->fields[i], &index) && table_field(t, index).declared->is_opaque) {
            enum sql_type type = sql_stored_type_of(t, index).type;
            sql_fail(c,
                     type == SQL_JSON ? SQLSTATE_UNDEFINED_OBJECT : SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "the column \"%s\" of type %s is not supported in a key, because equal values "
                     "can be stored differently",
                     k->fields[i], sql_type_name(type));
            sql_hint(c, "Use text, uuid, an integer, or a numeric(p, s) of up to 18 digits.");
            return false;
        }
    }
    if (table_traits(t)->keeps_equal_times) {
        return check_hypertable_key(c, t->columns[0].name, k);
    }
    return !table_traits(t)->replaces_duplicates || k->kind >= CONSTRAINT_INDEX ||
           check_replacing(c, t, k);
}

static bool fail_taken(struct sql_context *c, const struct table *t, const char *name)
{
    return sql_fail(c, SQLSTATE_DUPLICATE_OBJECT,
                    "constraint \"%s\" for relation \"%s\" already exists", name, t->name);
}

/* The name of an index must differ from all relations, and that of a constraint from the other
 * constraints of its table. A primary key or a unique constraint is both. */
bool check_name_of(struct sql_execution *x, const struct table *t, const char *name,
                   const struct constraint *k)
{
    struct sql_context *c = x->context;
    if (constraint_has_index(k) &&
        (strcmp(t->name, name) == 0 || references_index_of(t, name) != NULL)) {
        sql_name_report_taken(x, name, false);
        return false;
    }
    if (constraint_has_index(k) && !sql_name_check_free(x, t->database, name, false)) {
        return false;
    }
    const struct constraint *same = declarations_constraint_named(t, name);
    if (same != NULL && constraint_is_index(k) == constraint_is_index(same)) {
        (void)fail_taken(c, t, name);
        return false;
    }
    return true;
}

bool check_index_name(struct sql_execution *x, const struct table *t, const char *name)
{
    return check_name_of(x, t, name, &(struct constraint){.kind = CONSTRAINT_INDEX});
}

const struct constraint *draft_declare(struct table_draft *d, const struct constraint *k)
{
    struct sql_context *c = d->x->context;
    if (d->table->declared.constraint_count == TABLE_CONSTRAINTS_MAX) {
        sql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "a table may have at most %d constraints and indexes", TABLE_CONSTRAINTS_MAX);
    }
    if (sql_failed(c) || !check_name_of(d->x, d->table, k->name, k) ||
        !check_constraint_fields(c, d->table, k)) {
        return NULL;
    }
    struct constraint *added = table_edit_add_constraint(d->table, k);
    added->is_unvalidated &= d->before != NULL;
    sql_names_add(d->x->arena, &d->unproved_constraints, k->name);
    draft_follow_index(d, added);
    return added;
}

static void add_check(struct table_draft *d, const struct constraint_clause *clause)
{
    struct constraint k = clause->declared;
    struct sql_stored_expression e;
    if (!sql_expression_store(d->x->arena, d->table, SQL_USE_CHECK, clause->condition, SQL_NONE,
                              &e) ||
        !set_constraint_fields(d->x->context, &k, e.fields)) {
        return;
    }
    k.text = e.text;
    if (k.name == NULL) {
        k.name = sql_name_choose(d->x->arena, d->table,
                                 e.fields.count == 1 ? e.fields : (struct sql_list){0}, "check");
    }
    draft_declare(d, &k);
}

/* --- unique keys --- */

static void make_primary(struct table_draft *d, const struct constraint *k)
{
    if (primary_key_of(d->table) != NULL || table_traits(d->table)->replaces_duplicates) {
        sql_fail(d->x->context, SQLSTATE_INVALID_TABLE_DEFINITION,
                 "multiple primary keys for table \"%s\" are not allowed", d->table->name);
    }
    for (size_t i = 0; i < k->field_count; i++) {
        struct stored_index index;
        if (find_column(d->table, k->fields[i], &index)) {
            draft_set_not_null(d, index, true);
        }
    }
}

static const struct constraint *need_unique_index(const struct table_draft *d, const char *name)
{
    struct sql_context *c = d->x->context;
    const struct table *other = NULL;
    const struct constraint *k = references_index_of(d->table, name);
    if (k == NULL) {
        bool exists = references_find_index(c->catalog, d->table->database, name, &other) != NULL;
        sql_fail(c, exists ? SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE : SQLSTATE_UNDEFINED_OBJECT,
                 "table \"%s\" has no index \"%s\"", d->table->name, name);
    } else if (!constraint_is_index(k)) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "index \"%s\" is already associated with a constraint", name);
    } else if (k->kind != CONSTRAINT_UNIQUE_INDEX || k->text != NULL) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE,
                 "\"%s\" is not a unique index with the default sorting and no condition", name);
    }
    return sql_failed(c) ? NULL : k;
}

static void adopt_index(struct table_draft *d, const struct constraint_clause *clause)
{
    const struct constraint *index = need_unique_index(d, clause->index);
    const char *name = clause->declared.name != NULL ? clause->declared.name : clause->index;
    if (index == NULL) {
        return;
    }
    if (strcmp(name, index->name) == 0 && declarations_constraint_named(d->table, name) != index) {
        (void)fail_taken(d->x->context, d->table, name);
    } else if (strcmp(name, index->name) != 0 &&
               check_name_of(d->x, d->table, name, &clause->declared)) {
        sql_notify(d->x,
                   "ALTER TABLE / ADD CONSTRAINT USING INDEX will rename index \"%s\" to \"%s\"",
                   index->name, name);
    }
    if (clause->declared.kind == CONSTRAINT_PRIMARY_KEY) {
        make_primary(d, index);
    }
    struct constraint *k = table_edit_constraint(d->table, index->id);
    k->kind = clause->declared.kind;
    k->name = declarations_keep_text(d->table, name);
}

static bool check_key_columns(const struct table_draft *d, const struct constraint_clause *clause)
{
    struct sql_context *c = d->x->context;
    for (uint32_t i = 0; i < clause->columns.count && !sql_failed(c); i++) {
        const char *name = sql_name_at(clause->columns, i);
        struct stored_index index;
        if (!find_column(d->table, name, &index)) {
            sql_fail_at(c, clause->position, SQLSTATE_UNDEFINED_COLUMN,
                        "column \"%s\" named in key does not exist", name);
        } else if (sql_names_have((struct sql_list){clause->columns.items, i, 0}, name)) {
            sql_fail_at(c, clause->position, SQLSTATE_DUPLICATE_COLUMN,
                        "column \"%s\" appears twice in the key", name);
        }
    }
    return !sql_failed(c);
}

static void add_key(struct table_draft *d, const struct constraint_clause *clause)
{
    struct constraint k = clause->declared;
    bool is_primary = k.kind == CONSTRAINT_PRIMARY_KEY;
    if (clause->index != NULL) {
        adopt_index(d, clause);
        return;
    }
    if (!set_constraint_fields(d->x->context, &k, clause->columns) ||
        !check_key_columns(d, clause)) {
        return;
    }
    if (is_primary) {
        make_primary(d, &k);
    }
    if (k.name == NULL) {
        k.name = sql_name_choose(d->x->arena, d->table,
                                 is_primary ? (struct sql_list){0} : clause->columns,
                                 is_primary ? "pkey" : "key");
    }
    draft_declare(d, &k);
}

static bool has_same_columns(const struct constraint_clause *a, const struct constraint_clause *b)
{
    bool same = a->columns.count == b->columns.count && a->index == NULL && b->index == NULL;
    for (uint32_t i = 0; same && i < a->columns.count; i++) {
        same = strcmp(sql_name_at(a->columns, i), sql_name_at(b->columns, i)) == 0;
    }
    return same;
}

/* Appends a key to 'keys'. In a new table, a unique key with the same columns as an earlier key is
 * dropped, and gives that key its name if it has none. */
static void list_key(const struct table_draft *d, struct sql_list *keys,
                     const struct constraint_clause *k)
{
    struct sql_arena *a = d->x->arena;
    for (uint32_t i = 0;
         d->before == NULL && k->declared.kind == CONSTRAINT_UNIQUE && i < keys->count; i++) {
        struct constraint_clause *earlier = keys->items[i];
        if (has_same_columns(earlier, k)) {
            const char **name = &earlier->declared.name;
            if (*name == NULL) {
                *name = k->declared.name;
            }
            return;
        }
    }
    sql_list_add(a, keys, memcpy(sql_take(a, sizeof *k), k, sizeof *k));
}

void draft_add_constraints(struct table_draft *d, struct sql_list clauses)
{
    static const enum constraint_kind order[] = {CONSTRAINT_CHECK, CONSTRAINT_PRIMARY_KEY,
                                                 CONSTRAINT_UNIQUE};
    struct sql_context *c = d->x->context;
    struct sql_list keys = {0};
    for (size_t pass = 0; pass < SQL_COUNT(order); pass++) {
        for (uint32_t i = 0; i < clauses.count && sql_continue(c); i++) {
            const struct constraint_clause *k = clauses.items[i];
            if (k->declared.kind == order[pass] && k->declared.kind == CONSTRAINT_CHECK) {
                add_check(d, k);
            } else if (k->declared.kind == order[pass]) {
                list_key(d, &keys, k);
            }
        }
    }
    for (uint32_t i = 0; i < keys.count && sql_continue(c); i++) {
        add_key(d, keys.items[i]);
    }
    for (uint32_t i = 0; i < clauses.count && sql_continue(c); i++) {
        const struct constraint_clause *k = clauses.items[i];
        if (k->declared.kind == CONSTRAINT_FOREIGN_KEY) {
            draft_add_foreign_key(d, k);
        }
    }
}
