/* SPDX-License-Identifier: Apache-2.0 */
/* Creates editable copies (drafts) of relation definitions and applies them, rewriting or
 * validating the existing rows as needed. */
#include <stdarg.h>
#include <stdio.h>

#include "sql/constraints/key_checks.h"
#include "sql/core/sql_check.h"
#include "sql/dml/buckets/frozen_selection.h"
#include "sql/dml/row_changes.h"
#include "sql/dml/row_editor.h"
#include "sql/statements/keep_clause.h"
#include "sql/tables/table_changes.h"
#include "sql/transaction/relations/expiring_rows.h"
#include "sql/transaction/relations/relation_steps.h"
#include "sql/transaction/relations/view_successors.h"

void sql_notify(const struct sql_execution *x, const char *format, ...)
{
    char message[SQL_ERROR_TEXT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(message, sizeof message, format, arguments);
    va_end(arguments);
    sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION, "%s", message);
}

static void release_table(void *t)
{
    table_unref(t);
}

void table_draft_begin(struct table_draft *d, struct sql_execution *x, enum table_kind kind,
                       const char *database, const char *name)
{
    *d = (struct table_draft){.x = x, .table = table_edit_new(kind, database, name)};
    sql_defer(x->context, release_table, d->table);
}

bool table_draft_create(struct table_draft *d, struct sql_execution *x, enum table_kind kind,
                        const char *database, const char *name)
{
    *d = (struct table_draft){.x = x};
    if (sql_failed(x->context)) {
        return false;
    }
    table_draft_begin(d, x, kind, database, name);
    d->table->id = sql_relation_new_id(x, database);
    return d->table->id != 0;
}

/* The catalog is read again, because a dependent view may have been created while the statement
 * waited for the lock. */
bool sql_relation_hold(struct sql_execution *x, const struct table *t)
{
    if (sql_failed(x->context) || !sql_relation_lock(x, t, LOCK_ACCESS_EXCLUSIVE)) {
        return false;
    }
    struct catalog *newer = sql_transaction_definitions(x->transaction);
    const struct table *now = catalog_table_of_id(newer, t->id);
    if (now != NULL && now->version == t->version) {
        sql_relation_use_catalog(x, newer);
    } else {
        /* A lock-free command has changed the table; keep the old catalog, so that
         * table_draft_put() fails. */
        catalog_unref(newer);
    }
    return true;
}

bool table_draft_change(struct table_draft *d, struct sql_execution *x, const struct table *t)
{
    *d = (struct table_draft){.x = x, .before = t};
    if (sql_failed(x->context) || !sql_relation_hold(x, t)) {
        return false;
    }
    d->authority = sql_authority_of(x->context, t);
    d->table = table_copy(t);
    sql_defer(x->context, release_table, d->table);
    return true;
}

bool sql_relation_renew(struct sql_execution *x, const struct table *t, const char *authority)
{
    return !sql_failed(x->context) && sql_relation_put(x, t, table_copy(t), authority) != NULL;
}

const struct table *sql_relation_now(const struct sql_execution *x, const struct table *t)
{
    const struct table *now = catalog_relation(x->context->catalog, table_relation_id(t));
    return now != NULL ? now : t; /* if the relation is gone, table_draft_put() reports that */
}

/* --- rewriting --- */

void draft_add_source(struct table_draft *d, const char *field, struct sql_node *value)
{
    struct field_source *source = sql_take(d->x->arena, sizeof *source);
    *source = (struct field_source){sql_string(d->x->arena, bytes_str(field)), value};
    sql_list_add(d->x->arena, &d->sources, source);
}

static struct sql_node *source_of(const struct table_draft *d, const char *field)
{
    for (uint32_t i = 0; i < d->sources.count; i++) {
        const struct field_source *source = d->sources.items[i];
        if (strcmp(source->field, field) == 0) {
            return source->value != NULL
                       ? source->value
                       : sql_make_node(d->x->arena, SQL_NODE_NULL, NULL, NULL, NULL);
        }
    }
    return sql_make_name(d->x->arena, sql_string(d->x->arena, bytes_str(field)));
}

static void record_origins(struct table_draft *d, struct sql_list converted)
{
    for (struct stored_index i = {0}, k; i.in_storage < table_field_count(d->table);
         i.in_storage++) {
        const char *name = table_field(d->table, i).name;
        bool is_added = sql_names_have(converted, name) && !sql_names_have(d->retyped, name);
        if (!is_added && table_find_field(d->before, bytes_str(name), &k)) {
            table_edit_declared(d->table, i)->lineage.origin =
                table_field_origin(d->before, table_field(d->before, k));
        }
    }
}

static const struct table *rewrite(struct table_draft *d)
{
    struct sql_arena *a = d->x->arena;
    struct table *ordered = table_copy(d->table);
    struct sql_list values = {0};
    table_index_positions(ordered);
    for (size_t i = 0; i < table_declared_count(ordered); i++) {
        const char *name = table_declared_field(ordered, (struct declared_index){i}).name;
        sql_list_add(a, &values, source_of(d, name));
    }
    table_unref(ordered);
    struct sql_select *select = sql_select_of(a, values);
    select->from = sql_new(a, 1, sizeof *select->from);
    select->from->is_target = true;
    select->from->table =
        (struct sql_table_name){d->before->database, "public", d->before->name, 0};
    struct sql_list converted = {0};
    for (uint32_t i = 0; i < d->sources.count; i++) {
        sql_names_add(a, &converted, ((const struct field_source *)d->sources.items[i])->field);
    }
    record_origins(d, converted);
    return sql_relation_fill(d->x, d->before, table_ref(d->table), select, converted);
}

/* Whether a new tag must be filled in even if the table is empty. A materialized view keeps series
 * without rows, and their later rows would otherwise get a null tag. */
static bool fills_kept_series(const struct table_draft *d, const struct field_source *source)
{
    const struct catalog *catalog = d->x->context->catalog;
    struct stored_index index;
    return source->value != NULL && find_column(d->table, source->field, &index) &&
           table_field(d->table, index).is_tag &&
           (table_has_history(d->before) || sql_dependent_rollup(catalog, d->before, NULL) != NULL);
}

/* For a field that becomes NOT NULL. A series without rows gives its tags to later rows, so a
 * rewrite must remove it if that tag is null. Fails if the series has buckets, which must stay. */
static bool leaves_null_series(const struct table_draft *d, const char *field)
{
    struct stored_index index;
    bool is_empty = false;
    if (!find_column(d->table, field, &index) || !table_field(d->table, index).not_null ||
        !sql_belongs_to_series(d->table, index) ||
        !sql_relation_is_empty(d->x, d->before, &is_empty)) { /* closes the table */
        return false;
    }
    enum sql_rowless_nulls nulls = sql_find_rowless_nulls(d->x, d->before, field);
    if (nulls == SQL_NULLS_IN_BUCKETS) {
        (void)sql_fail_stored_nulls(d->x->context, d->table, field);
        sql_hint(d->x->context, "History or a materialized view shows a series without this tag. "
                                "Set the tag with UPDATE first, or give a new tag a DEFAULT.");
    }
    if (nulls == SQL_NULLS_IN_EMPTY_SERIES && !view_successors_are_possible(d->x, d->before)) {
        sql_session_notice(d->x->session, "WARNING", SQLSTATE_WARNING,
                           "an empty series keeps its null in \"%.63s\", because the table cannot "
                           "be rewritten now. If it gets rows again, set the tag with UPDATE",
                           field);
        return false;
    }
    return nulls == SQL_NULLS_IN_EMPTY_SERIES;
}

static bool gets_values(const struct table_draft *d, const char *field)
{
    for (uint32_t i = 0; i < d->sources.count; i++) {
        const struct field_source *source = d->sources.items[i];
        if (source->value != NULL && strcmp(source->field, field) == 0) {
            return true;
        }
    }
    return false;
}

static bool must_remove_series(const struct table_draft *d)
{
    bool must = false;
    for (uint32_t i = 0; i < d->sources.count; i++) {
        const struct field_source *source = d->sources.items[i];
        must |= source->value == NULL && leaves_null_series(d, source->field);
    }
    for (uint32_t i = 0; i < d->unproved_not_null.count; i++) {
        const char *field = sql_name_at(d->unproved_not_null, i);
        must |= !gets_values(d, field) && leaves_null_series(d, field);
    }
    return must;
}

/* Whether the existing rows must be rewritten. A new nullable column without a default needs no
 * rewrite. */
static bool needs_rewrite(const struct table_draft *d)
{
    bool has_values = false;
    bool fills_series = false;
    const char *lacking = NULL;
    for (uint32_t i = 0; i < d->sources.count; i++) {
        const struct field_source *source = d->sources.items[i];
        struct stored_index index;
        has_values |= source->value != NULL;
        fills_series |= fills_kept_series(d, source);
        if (source->value == NULL && find_column(d->table, source->field, &index) &&
            table_field(d->table, index).not_null) {
            lacking = source->field;
        }
    }
    bool is_empty = true;
    if ((has_values || lacking != NULL) && !sql_relation_is_empty(d->x, d->before, &is_empty)) {
        return false;
    }
    if (!is_empty && lacking != NULL) {
        return sql_fail_stored_nulls(d->x->context, d->table, lacking);
    }
    return must_remove_series(d) || !is_empty || d->changes_storage || fills_series;
}

/* --- validating --- */

static void validate_kinds(const struct table_draft *d, const struct table *t,
                           enum constraint_kind first, enum constraint_kind last)
{
    for (uint32_t i = 0; i < d->unproved_constraints.count && !sql_failed(d->x->context); i++) {
        const char *name = sql_name_at(d->unproved_constraints, i);
        const struct constraint *k = last <= CONSTRAINT_UNIQUE_INDEX
                                         ? references_index_of(t, name)
                                         : declarations_constraint_named(t, name);
        if (k != NULL && k->kind >= first && k->kind <= last && !k->is_unvalidated) {
            sql_relation_validate(d->x, t, k);
        }
    }
}

/* Validates the new constraints against the existing rows, in the order in which PostgreSQL finds
 * violations. */
static void validate(const struct table_draft *d, const struct table *t)
{
    validate_kinds(d, t, CONSTRAINT_PRIMARY_KEY, CONSTRAINT_UNIQUE_INDEX);
    for (uint32_t i = 0; i < d->unproved_not_null.count && !sql_failed(d->x->context); i++) {
        sql_relation_validate_not_null(d->x, t, sql_name_at(d->unproved_not_null, i));
    }
    validate_kinds(d, t, CONSTRAINT_CHECK, CONSTRAINT_CHECK);
    validate_kinds(d, t, CONSTRAINT_FOREIGN_KEY, CONSTRAINT_FOREIGN_KEY);
}

/* Revalidates the foreign keys that reference a retyped key, because the conversion may have
 * changed referenced values. */
static void validate_referrers(const struct table_draft *d, const struct table *t)
{
    const struct catalog *catalog = d->x->context->catalog;
    struct referrer at = {0};
    while (!sql_failed(d->x->context) &&
           references_next_referrer(catalog, table_relation_id(t), &at)) {
        const struct constraint *key = declarations_constraint(t, at.key->parent_key);
        if (at.table->id != t->id && key != NULL && constraint_lists_any(key, d->retyped) &&
            sql_relation_renew(d->x, sql_relation_now(d->x, at.table), t->name) &&
            !at.key->is_unvalidated) {
            const struct table *child = sql_relation_now(d->x, at.table);
            sql_relation_validate(d->x, child, declarations_constraint(child, at.key->id));
        }
    }
}

const struct table *table_draft_put(struct table_draft *d)
{
    struct sql_context *c = d->x->context;
    bool rewrites = !sql_failed(c) && d->before != NULL && needs_rewrite(d);
    if (sql_failed(c)) {
        return NULL;
    }
    const char *expiring =
        d->before != NULL ? expiring_rows_describe(d->x, d->before, d->table) : NULL;
    const struct table *t =
        rewrites ? rewrite(d)
                 : sql_relation_put(d->x, d->before, table_ref(d->table), d->authority);
    if (t != NULL && rewrites) {
        validate_referrers(d, t);
    } else if (t != NULL && d->before != NULL) {
        validate(d, t);
    }
    if (sql_failed(c) || t == NULL) {
        return NULL;
    }
    /* Views and foreign keys refer to the relation by an id that must survive a rewrite. */
    if (rewrites && !SQL_CHECK(c, table_relation_id(t) == table_relation_id(d->before))) {
        return NULL;
    }
    expiring_rows_report(d->x, expiring);
    keep_tell_of_omissions(d->x, t, d->before);
    if (d->notice != NULL) {
        sql_notify(d->x, "%s", d->notice);
    }
    if (table_traits(t)->replaces_duplicates && t->declared.needs_sql &&
        (d->before == NULL || !d->before->declared.needs_sql)) {
        sql_notify(d->x,
                   "lines for \"%.63s\" are checked as by INSERT, which is slower and adds no "
                   "columns; gRPC's Write refuses it",
                   t->name);
    }
    return t;
}
