/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE TABLE: chooses the kind of the table, and creates the ordinary ones. */
#include <inttypes.h>

#include "sql/binder/binder.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/hypertables/hypertables.h"
#include "sql/session/database_settings.h"
#include "sql/session/with_statement.h"

enum { FINE_PRECISION = 9 };

const struct constraint_clause *primary_key_clause(struct sql_context *c,
                                                   const struct create_table *t)
{
    const struct constraint_clause *key = NULL;
    for (uint32_t i = 0; i < t->constraints.count; i++) {
        const struct constraint_clause *k = t->constraints.items[i];
        if (k->declared.kind == CONSTRAINT_PRIMARY_KEY && (key != NULL || t->has_primary_tags)) {
            sql_fail_at(c, k->position, SQLSTATE_INVALID_TABLE_DEFINITION,
                        "multiple primary keys for table \"%s\" are not allowed", t->name.name);
        }
        if (k->declared.kind == CONSTRAINT_PRIMARY_KEY) {
            key = k;
        }
    }
    return key;
}

static bool has_tags(const struct create_table *t)
{
    bool has = false;
    for (uint32_t i = 0; i < t->columns.count; i++) {
        has |= ((const struct column_clause *)t->columns.items[i])->field.is_tag;
    }
    return has;
}

static bool has_time_series_clause(const struct create_table *t)
{
    bool expires = t->has_retention || t->options[OPTION_RETENTION_START] != NULL ||
                   t->options[OPTION_KEEP] != NULL || t->options[OPTION_INHERITED_KEEP] != NULL;
    return (expires && !t->hypertable.makes_one) || t->joins_rows || has_tags(t);
}

static bool has_time_in_key(const struct create_table *t, const struct constraint_clause *key)
{
    for (uint32_t i = 0; key != NULL && i < t->columns.count; i++) {
        const struct column_clause *column = t->columns.items[i];
        if (column->field.type == VALUE_TIMESTAMP &&
            sql_names_have(key->columns, column->field.name)) {
            return true;
        }
    }
    return false;
}

/* Whether the key has a serial or identity column. That implies an ordinary table, because each row
 * would otherwise be its own series. */
static bool has_numbered_key(const struct create_table *t, const struct constraint_clause *key)
{
    for (uint32_t i = 0; key != NULL && i < t->columns.count; i++) {
        const struct column_clause *column = t->columns.items[i];
        if ((column->is_serial || column->identity != IDENTITY_NONE) &&
            sql_names_have(key->columns, column->field.name)) {
            return true;
        }
    }
    return false;
}

/* All times of a table are stored in one unit. Nanoseconds reach only from 1678 to 2261, so they
 * are the unit only if a column asks for them. */
static void add_columns(struct table_draft *d, const struct create_table *t)
{
    struct sql_list columns = t->columns;
    for (uint32_t i = 0; i < columns.count; i++) {
        const struct sql_field *field = &((const struct column_clause *)columns.items[i])->field;
        if (field->type == VALUE_TIMESTAMP && field->written.modifier > SQL_DEFAULT_PRECISION) {
            d->table->precision = FINE_PRECISION;
        }
    }
    if (t->hypertable.precision > 0) {
        d->table->precision = t->hypertable.precision;
    }
    for (uint32_t i = 0; i < columns.count && sql_continue(d->x->context); i++) {
        draft_add_column(d, columns.items[i]);
    }
}

static bool begin_ordinary(struct table_draft *d, struct sql_execution *x,
                           const struct create_table *t, const char *database)
{
    if (!table_draft_create(d, x, TABLE_ORDINARY, database, t->name.name)) {
        return false;
    }
    if (table_is_temporary(d->table)) {
        sql_temporary_set_on_commit(x->transaction, d->table, t->on_commit);
    }
    return true;
}

static void create_ordinary(struct sql_execution *x, const struct create_table *t,
                            const char *database)
{
    struct table_draft d;
    if (has_time_series_clause(t)) {
        sql_fail_at(x->context, t->name.position, SQLSTATE_INVALID_TABLE_DEFINITION,
                    "\"%s\" would be an ordinary table, which %s", t->name.name,
                    t->joins_rows ? "joins no rows" : "has no tags and no retention");
        sql_hint(x->context,
                 "For a replacing table, name the time and the columns that identify a series, "
                 "as in PRIMARY KEY (ts, host), while ordinary_keys is off.");
    }
    if (!begin_ordinary(&d, x, t, database)) {
        return;
    }
    add_columns(&d, t);
    draft_add_constraints(&d, t->constraints);
    for (uint32_t i = 0; i < t->indexes.count && sql_continue(x->context); i++) {
        draft_add_index(&d, t->indexes.items[i]);
    }
    draft_apply_options(&d, t);
    table_draft_put(&d);
}

/* --- CREATE TABLE AS --- */

static struct column_clause *column_of_result(struct sql_arena *a, struct sql_column result)
{
    enum sql_type type =
        result.type == SQL_NAME || result.type == SQL_CHAR ? SQL_TEXT : result.type;
    int32_t modifier = result.modifier > 0 || sql_has_seconds(type) ? result.modifier : -1;
    struct sql_stored_type s;
    if (!sql_stored_type_choose(type, modifier, FINE_PRECISION, &s)) {
        sql_fail(a->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "a column of type %s is not supported",
                 sql_type_name(type));
        sql_hint(a->context, "Cast \"%.63s\" to another type, such as text.", result.name);
    }
    struct column_clause *column = sql_new(a, 1, sizeof *column);
    column->field = (struct sql_field){
        .name = result.name, .written = {type, modifier, NULL}, .type = s.stored};
    return column;
}

static void create_from_query(struct sql_execution *x, struct create_table *t, const char *database)
{
    struct table_draft d;
    const struct sql_query *query = sql_relation_bind(x, t->query, NULL, 0);
    if (query == NULL) {
        return;
    }
    if (t->labels.count > query->column_count) {
        sql_fail(x->context, SQLSTATE_SYNTAX_ERROR, "too many column names were specified");
    }
    for (size_t i = 0; i < query->column_count && sql_continue(x->context); i++) {
        struct sql_column result = query->columns[i];
        if (i < t->labels.count) {
            result.name = sql_name_at(t->labels, i);
        }
        add_column_clause(x->arena, t, column_of_result(x->arena, result));
    }
    if (t->skips_rows || has_time_series_clause(t)) {
        create_ordinary(x, t, database);
    } else if (begin_ordinary(&d, x, t, database)) {
        add_columns(&d, t);
        draft_apply_options(&d, t);
        if (!sql_failed(x->context) && sql_relation_fill(x, NULL, table_ref(d.table), t->query,
                                                         (struct sql_list){0}) != NULL) {
            x->tag = sql_printf(x->arena, "SELECT %" PRIu64, x->row_count);
        }
    }
}

/* --- the statement --- */

static bool check_options(struct sql_context *c, const struct create_table *t)
{
    if (t->hypertable.is_given && !t->hypertable.makes_one) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "the options of \"%s\" are those of a hypertable", t->name.name);
        sql_hint(c, "Add the option tsdb.hypertable.");
    } else if (t->hypertable.makes_one && (t->has_primary_tags || has_time_series_clause(t) ||
                                           (t->has_kind && t->kind != TABLE_HYPERTABLE))) {
        sql_fail(c, SQLSTATE_INVALID_TABLE_DEFINITION,
                 "the hypertable \"%s\" cannot have TAGS, joins_rows or another kind",
                 t->name.name);
        sql_hint(c, "Name the columns that identify a source in the option tsdb.segmentby.");
    }
    return !sql_failed(c);
}

static void explain_ordinary_key(struct sql_execution *x, const struct create_table *t)
{
    if (!sql_failed(x->context)) {
        sql_notify(x,
                   "\"%.63s\" is an ordinary table, because ordinary_keys is on: a duplicate key "
                   "is an error",
                   t->name.name);
    }
}

/* Creates the table. With 'is_interactive', the session's settings apply and explanatory notices
 * are sent. */
static void create(struct sql_execution *x, const struct create_table *tree, const char *database,
                   bool is_interactive)
{
    struct create_table t = *tree;
    if (t.query != NULL) {
        x->tag = "CREATE TABLE AS";
    }
    if (!sql_name_prepare(x, database, t.name.name, t.if_not_exists)) {
        if (t.has_retention) {
            sql_name_compare_retention(x, database, t.name.name, t.retention_ms);
        }
        return;
    }
    if (!check_options(x->context, &t)) {
        return;
    }
    if (t.query != NULL) {
        create_from_query(x, &t, database);
        return;
    }
    bool keys_are_ordinary =
        t.likes.count > 0 || t.hypertable.makes_one || database_is_temporary(database);
    if (t.has_kind) {
        keys_are_ordinary = t.kind != TABLE_REPLACING;
    }
    expand_like_clauses(x, &t, database);
    const struct constraint_clause *key = primary_key_clause(x->context, &t);
    if (sql_failed(x->context)) {
        return;
    }
    keys_are_ordinary |= !t.has_kind && !has_time_series_clause(&t) && has_numbered_key(&t, key);
    bool replaces = t.has_primary_tags || (!keys_are_ordinary && has_time_in_key(&t, key));
    if (!replaces) {
        create_ordinary(x, &t, database);
    } else if (is_interactive && !t.has_kind && !has_tags(&t) && !t.joins_rows &&
               sql_session_has_ordinary_keys(x->session, x->context->catalog, database)) {
        create_ordinary(x, &t, database);
        explain_ordinary_key(x, &t);
    } else {
        create_time_series(x, &t, database, is_interactive && !t.has_kind);
    }
    for (uint32_t i = 0; i < t.ignored.count && !sql_failed(x->context); i++) {
        sql_notice_ignored(x, t.ignored.items[i]);
    }
}

const char *sql_create_table_names(struct sql_arena *a, const void *tree, struct sql_list *fields)
{
    const struct create_table *t = tree;
    for (uint32_t i = 0; i < t->columns.count; i++) {
        sql_names_add(a, fields, ((const struct column_clause *)t->columns.items[i])->field.name);
    }
    return t->name.name;
}

void sql_create_table_in(struct sql_execution *x, const void *tree, const char *database)
{
    if (((const struct create_table *)tree)->query != NULL) {
        sql_fail(x->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "an import runs no CREATE TABLE AS");
        return;
    }
    create(x, tree, database, false);
}

/* Returns the database for the new table, or NULL after an error. */
static const char *choose_database(struct sql_execution *x, const struct create_table *t)
{
    struct sql_context *c = x->context;
    bool is_by_time = has_time_series_clause(t) || t->hypertable.is_given ||
                      t->hypertable.makes_one || t->has_primary_tags ||
                      (t->has_kind && t->kind != TABLE_ORDINARY);
    const char *database = t->is_temporary && t->name.schema == NULL
                               ? TEMPORARY_DATABASE
                               : sql_database_by_path(x, t->name, !is_by_time);
    bool is_temporary = database != NULL && database_is_temporary(database);
    if (t->is_temporary && !is_temporary) {
        sql_fail_at(c, t->name.position, SQLSTATE_INVALID_TABLE_DEFINITION,
                    "cannot create temporary relation in non-temporary schema");
        sql_hint(c, "Write the name without a schema.");
    } else if (t->has_on_commit && !is_temporary) {
        sql_fail(c, SQLSTATE_INVALID_TABLE_DEFINITION,
                 "ON COMMIT can only be used on temporary tables");
    } else if (is_temporary && is_by_time) {
        sql_fail_at(c, t->name.position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "temporary table \"%s\" cannot be stored by time", t->name.name);
        sql_hint(c, "Leave out the tags, the retention and the options of time-series tables.");
    }
    return sql_failed(c) ? NULL : database;
}

static void run_create_table(struct sql_execution *x)
{
    const struct create_table *t = x->tree;
    create(x, t, choose_database(x, t), true);
}

static void run_select_into(struct sql_execution *x)
{
    const struct sql_into *into = x->tree;
    const struct create_table t = {
        .name = into->name, .is_temporary = into->is_temporary, .query = into->select};
    create(x, &t, choose_database(x, &t), true);
}

static void *parse_temporary(struct sql_parser *p)
{
    struct create_table *t = parse_create_table(p);
    t->is_temporary = true;
    return t;
}

static void *parse_unlogged(struct sql_parser *p)
{
    struct create_table *t = parse_create_table(p);
    sql_names_add(p->arena, &t->ignored, "UNLOGGED");
    return t;
}

static const struct sql_statement_kind kinds[] = {
    {"create table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_create_table, NULL,
     run_create_table},
    {"create unlogged table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_unlogged, NULL,
     run_create_table},
    {"create temp table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_temporary, NULL,
     run_create_table},
    {"create temporary table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_temporary, NULL,
     run_create_table},
    {"create local temp table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_temporary, NULL,
     run_create_table},
    {"create local temporary table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_temporary, NULL,
     run_create_table},
    {"create global temp table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_temporary, NULL,
     run_create_table},
    {"create global temporary table", "CREATE TABLE", SQL_STATEMENT_WRITES, parse_temporary, NULL,
     run_create_table},
};
const struct sql_statement_set sql_create_table_statements = {kinds, SQL_COUNT(kinds)};

/* SELECT INTO uses the keywords "create table", because they determine the rights that it needs. */
const struct sql_statement_kind sql_select_into_kind = {
    "create table", "SELECT", SQL_STATEMENT_WRITES, NULL, NULL, run_select_into};
