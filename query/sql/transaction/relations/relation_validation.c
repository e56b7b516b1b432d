/* SPDX-License-Identifier: Apache-2.0 */
/* Proves that the rows of a table meet a new constraint (sql_relations.h). It closes the tables, and
 * then runs a query for one row that violates it. */
#include <stdio.h>

#include "sql/access/sql_rights.h"
#include "sql/constraints/key_checks.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_strings.h"
#include "sql/describe/sql_describe.h"
#include "sql/transaction/relations/relation_steps.h"
#include "sql/types/sql_text.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_edit.h"

/* The first row of a validation query, if there is one, formatted for an error message. */
struct finding {
    bool is_found;
    char values[SQL_ERROR_TEXT_SIZE / 4];
};

static void describe(struct sql_inner *inner, const struct sql_query *query, struct sql_batch batch,
                     struct finding *out)
{
    struct buf text = {0};
    for (size_t i = 0; i < query->column_count; i++) {
        struct sql_datum datum = sql_datum_at(batch.columns[i], 0);
        buf_printf(&text, "%s%s", i > 0 ? ", " : "", datum.null ? "null" : "");
        if (!datum.null) {
            sql_format(&inner->context, query->columns[i].type, datum.value, &text);
        }
    }
    buf_put_u8(&text, 0);
    (void)snprintf(out->values, sizeof out->values, "%s", (const char *)text.data);
    buf_deinit(&text);
}

/* Runs the query in inner->text, stores its first row in 'out', and frees 'inner'. Without 'given', it reads the transaction's view. */
static bool find(struct sql_execution *x, struct tsdb_view *given, struct sql_inner *inner,
                 struct finding *out)
{
    struct sql_context *c = &inner->context;
    struct sql_list statements = {0};
    struct tsdb_view *view = given != NULL ? given : sql_transaction_own_view(x->transaction, c);
    buf_printf(&inner->text, " LIMIT 1");
    out->is_found = false;
    if (view != NULL && sql_parse(&inner->arena, buf_bytes(&inner->text), &statements)) {
        c->catalog = sql_view_catalog(view);
        const struct sql_query *query = sql_bind(&inner->arena, statements.items[0], NULL);
        struct sql_cursor *cursor = query != NULL ? sql_cursor_open(c, query, view, NULL) : NULL;
        struct sql_batch batch;
        out->is_found = cursor != NULL && sql_cursor_next(cursor, &batch);
        if (out->is_found) {
            describe(inner, query, batch, out);
        }
        sql_cursor_close(cursor);
    }
    bool ok = sql_inner_deinit(inner, x->context);
    if (view != given) {
        sql_transaction_release(x->transaction, view);
    }
    return ok;
}

static bool close_table(struct sql_execution *x, const struct table *t)
{
    return !sql_failed(x->context) && sql_relation_lock(x, t, LOCK_SHARE_ROW_EXCLUSIVE) &&
           sql_transaction_pin(x->transaction, x->context, false) &&
           sql_transaction_close_table(x->transaction, x->context, t);
}

static void begin_query(struct sql_execution *x, struct sql_inner *inner, const struct table *t)
{
    sql_inner_init(inner, x->context);
    buf_printf(&inner->text, "SELECT FROM ");
    sql_inner_put_table(inner, t);
}

bool sql_relation_shows_rows(struct sql_execution *x, const struct table *t)
{
    struct sql_inner inner;
    struct finding finding = {0};
    if (!sql_transaction_pin(x->transaction, x->context, false)) {
        return false;
    }
    begin_query(x, &inner, t);
    return find(x, NULL, &inner, &finding) && finding.is_found;
}

bool sql_relation_is_empty(struct sql_execution *x, const struct table *t, bool *is_empty)
{
    if (!close_table(x, t)) {
        return false;
    }
    *is_empty = !sql_relation_shows_rows(x, t);
    return !sql_failed(x->context);
}

bool sql_relation_validate_not_null(struct sql_execution *x, const struct table *t,
                                    const char *field)
{
    struct sql_inner inner;
    struct finding finding = {0};
    if (!close_table(x, t)) {
        return false;
    }
    begin_query(x, &inner, t);
    buf_printf(&inner.text, " WHERE ");
    sql_inner_put_name(&inner, field);
    buf_printf(&inner.text, " IS NULL");
    return find(x, NULL, &inner, &finding) &&
           (!finding.is_found || sql_fail_stored_nulls(x->context, t, field));
}

/* Appends the constraint's field names, each wrapped in 'before' and 'after', joined by
 * 'separator'. */
static void put_fields(struct sql_inner *inner, const struct constraint *k, const char *before,
                       const char *after, const char *separator)
{
    for (size_t i = 0; i < k->field_count; i++) {
        buf_printf(&inner->text, "%s%s", i > 0 ? separator : "", before);
        sql_inner_put_name(inner, k->fields[i]);
        buf_printf(&inner->text, "%s", after);
    }
}

/* A scan that groups holds all its ended series in memory. OFFSET makes it a scan of rows, which
 * takes them one window at a time. */
static void put_rows(struct sql_inner *inner, const struct table *t)
{
    bool has_ended = series_set_ended(t->series) != NULL;
    buf_printf(&inner->text, " FROM %s", has_ended ? "(SELECT * FROM " : "");
    sql_inner_put_table(inner, t);
    if (has_ended) {
        buf_printf(&inner->text, " OFFSET 0) AS ");
        sql_inner_put_name(inner, t->name);
    }
}

/* Appends a query that groups the table by the constraint's key, over the rows that could violate
 * the constraint. */
static void put_keys(struct sql_inner *inner, const struct table *t, const struct constraint *k)
{
    buf_printf(&inner->text, "SELECT ");
    put_fields(inner, k, "", "", ", ");
    put_rows(inner, t);
    buf_printf(&inner->text, " WHERE ");
    /* Evaluate the index condition as for a new row: even if the key is null, and with nanosecond
     * times. */
    if (k->is_partial) {
        buf_printf(&inner->text, "NULL::timestamptz(9) IS NULL AND CASE WHEN (%s\n) THEN ",
                   sql_index_condition(&inner->arena, k));
    }
    put_fields(inner, k, "", " IS NOT NULL", k->matches_full ? " OR " : " AND ");
    buf_printf(&inner->text, "%s GROUP BY ", k->is_partial ? " END" : "");
    put_fields(inner, k, "", "", ", ");
}

static void put_orphans(struct sql_inner *inner, const struct table *t, const struct constraint *k,
                        const struct table *parent)
{
    const struct constraint *key = declarations_constraint(parent, k->parent_key);
    buf_printf(&inner->text, "SELECT c.* FROM (");
    put_keys(inner, t, k);
    buf_printf(&inner->text, ") c LEFT JOIN ");
    sql_inner_put_table(inner, parent);
    for (size_t i = 0; i < k->field_count; i++) {
        buf_printf(&inner->text, "%s c.", i == 0 ? " p ON" : " AND");
        sql_inner_put_name(inner, k->fields[i]);
        buf_printf(&inner->text, " = p.");
        sql_inner_put_name(inner, key->fields[i]);
    }
    buf_printf(&inner->text, " WHERE ");
    put_fields(inner, key, "p.", " IS NULL", " AND ");
}

static bool fail_key(struct sql_context *c, const struct table *t, const struct constraint *k,
                     const struct finding *finding)
{
    bool is_unique = constraint_is_unique(k);
    if (is_unique) {
        sql_fail(c, SQLSTATE_UNIQUE_VIOLATION, SQL_DUPLICATES_FORMAT, k->name);
    } else {
        sql_fail(c, SQLSTATE_FOREIGN_KEY_VIOLATION,
                 "insert or update on table \"%s\" violates foreign key constraint \"%s\"", t->name,
                 k->name);
    }
    if ((sql_rights_on(c->settings, t->database, t->name) & ACCESS_SELECT) != 0) {
        (void)snprintf(c->error.detail, sizeof c->error.detail, "Key (%s) %s.", finding->values,
                       is_unique ? "is duplicated" : "is not present in the referenced table");
    }
    return sql_name_constraint(c, t, k);
}

/* Closes the referenced table to other writers. The user's right on the child table 't' authorizes
 * that. */
static bool close_parent(struct sql_execution *x, const struct table *t, const struct table *parent)
{
    struct sql_statement_run *s = x->transaction->statement;
    const struct table *before = s->parent;
    s->parent = t;
    bool ok = SQL_CHECK(x->context, parent != NULL) && close_table(x, parent);
    s->parent = before;
    return ok;
}

bool sql_relation_validate(struct sql_execution *x, const struct table *t,
                           const struct constraint *k)
{
    const struct table *parent = catalog_relation(x->context->catalog, k->parent_id);
    if (k->kind >= CONSTRAINT_INDEX) {
        return true;
    }
    if (!close_table(x, t) || (k->kind == CONSTRAINT_FOREIGN_KEY && !close_parent(x, t, parent))) {
        return false;
    }
    return sql_relation_validate_in(x, NULL, t, k);
}

bool sql_relation_validate_in(struct sql_execution *x, struct tsdb_view *view,
                              const struct table *t, const struct constraint *k)
{
    struct sql_context *c = x->context;
    struct sql_inner inner;
    struct finding finding = {0};
    if (k->kind == CONSTRAINT_CHECK) {
        begin_query(x, &inner, t);
        /* The timestamptz(9) cast stops time literals from being rounded to microseconds, so the
         * CHECK behaves as it does for a new row. */
        buf_printf(&inner.text, " WHERE NOT (%s\n) AND NULL::timestamptz(9) IS NULL", k->text);
    } else if (k->kind == CONSTRAINT_FOREIGN_KEY) {
        sql_inner_init(&inner, c);
        put_orphans(&inner, t, k, catalog_relation(c->catalog, k->parent_id));
    } else {
        sql_inner_init(&inner, c);
        put_keys(&inner, t, k);
        buf_printf(&inner.text, " HAVING count(*) > 1");
    }
    if (!find(x, view, &inner, &finding) || !finding.is_found) {
        return !sql_failed(c);
    }
    if (k->kind != CONSTRAINT_CHECK) {
        return fail_key(c, t, k, &finding);
    }
    sql_fail(c, SQLSTATE_CHECK_VIOLATION,
             "check constraint \"%s\" of relation \"%s\" is violated by some row", k->name,
             t->name);
    return sql_name_constraint(c, t, k);
}

bool constraint_lists_any(const struct constraint *k, struct sql_list fields)
{
    for (uint32_t i = 0; i < fields.count; i++) {
        if (constraint_lists(k, sql_name_at(fields, i))) {
            return true;
        }
    }
    return false;
}

/* Whether 'k' was a valid foreign key before a rewrite, with the same values on both sides. */
static bool keeps_references(const struct table *removed, const struct table *t,
                             const struct constraint *k, struct sql_list converted)
{
    const struct constraint *old = removed != NULL ? declarations_constraint(removed, k->id) : NULL;
    return k->kind == CONSTRAINT_FOREIGN_KEY && old != NULL && !old->is_unvalidated &&
           !constraint_lists_any(k, converted) &&
           (k->parent_id != table_relation_id(t) ||
            !constraint_lists_any(declarations_constraint(t, k->parent_key), converted));
}

bool sql_relation_validate_fill(struct sql_execution *x, const struct table *removed,
                                const struct table *t, struct sql_list converted)
{
    bool ok = true;
    for (size_t i = 0; ok && i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (x->transaction->now.has_deferred_checks && keeps_references(removed, t, k, converted)) {
            ok = close_table(x, t) &&
                 close_parent(x, t, catalog_relation(x->context->catalog, k->parent_id));
        } else {
            ok = k->is_unvalidated || sql_relation_validate(x, t, k);
        }
    }
    return ok;
}
