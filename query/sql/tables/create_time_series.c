/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE TABLE with PRIMARY TAGS, or with a time in its PRIMARY KEY. */
#include "sql/hypertables/retention_start.h"
#include "sql/statements/keep_clause.h"
#include "sql/tables/alter_history.h"

struct time_series {
    struct sql_execution *x;
    const struct create_table *tree; /* the statement, with its primary key constraint removed */
    const char *database;
    struct column_clause *time;
};

static struct column_clause *column_at(const struct create_table *t, size_t index)
{
    return t->columns.items[index];
}

/* Chooses the time column: the first column with PRIMARY TAGS, and otherwise the first timestamp in
 * the primary key. */
static struct column_clause *choose_time(struct sql_context *c, const struct create_table *t)
{
    for (uint32_t i = 0; i < t->columns.count; i++) {
        const struct sql_field *field = &column_at(t, i)->field;
        if (field->type != VALUE_TIMESTAMP || field->is_tag ||
            (t->has_primary_tags ? i > 0 : !field->primary)) {
            continue;
        }
        if (field->nullable) {
            sql_fail_at(c, field->position, SQLSTATE_INVALID_TABLE_DEFINITION,
                        "the time column \"%s\" must be NOT NULL", field->name);
        }
        return column_at(t, i);
    }
    sql_fail_at(c, t->name.position, SQLSTATE_INVALID_TABLE_DEFINITION,
                "%s of table \"%s\" must %s a timestamptz",
                t->has_primary_tags ? "the first column" : "the primary key", t->name.name,
                t->has_primary_tags ? "be" : "include");
    sql_hint(c, "Every row of a time-series table has a time.");
    return NULL;
}

static void complete_fields(const struct time_series *s)
{
    struct sql_context *c = s->x->context;
    struct sql_field *time = &s->time->field;
    if (time->written.modifier > SQL_DEFAULT_PRECISION && time->precision == 0) {
        sql_fail_at(c, time->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "the precision of the time column must be 0 to 6, or 9");
    }
    time->precision = time->precision > 0 ? time->precision : SQL_DEFAULT_PRECISION;
    time->primary = false;
    time->not_null = true;
    for (uint32_t i = 0; i < s->tree->columns.count; i++) {
        struct sql_field *field = &column_at(s->tree, i)->field;
        field->rank = s->tree->has_primary_tags ? 0 : i + 1;
        field->is_tag |= field->primary;
        field->not_null |= field->primary && !field->nullable;
        if (field->precision > 0 && field->precision != time->precision) {
            sql_fail_at(c, field->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "all times of a table have one precision: \"%s\" has %u, and \"%s\" has %u",
                        time->name, time->precision, field->name, field->precision);
        }
    }
}

static uint64_t retention_of(const struct time_series *s)
{
    const struct database *d =
        catalog_find_database(s->x->context->catalog, bytes_str(s->database));
    return s->tree->has_retention || d == NULL ? s->tree->retention_ms : d->retention_ms;
}

static void add_field(struct table_draft *d, const struct column_clause *column)
{
    struct table *t = d->table;
    draft_add_column(d, column);
    if (!sql_failed(d->x->context)) {
        *(column->field.is_tag ? &t->tags[t->tag_count - 1].position
                               : &t->columns[t->column_count - 1].position) = column->field.rank;
    }
}

static bool is_plain(const struct time_series *s)
{
    const struct create_table *t = s->tree;
    bool is = t->constraints.count == 0 && t->options[OPTION_RETENTION_START] == NULL &&
              t->options[OPTION_KEEP] == NULL && t->options[OPTION_INHERITED_KEEP] == NULL;
    for (uint32_t i = 0; i < t->columns.count; i++) {
        is &= is_plain_column(s->x->context, column_at(t, i), s->time->field.precision);
    }
    return is;
}

/* Creates the table. A plain table (plain_definitions.c) is created at once, unless the transaction
 * has already deferred a schema change to its commit. */
static bool create(const struct time_series *s)
{
    const struct create_table *t = s->tree;
    struct table_draft d;
    bool is_apart = is_plain(s) && !sql_transaction_has_definition_steps(s->x->transaction);
    if (is_apart) {
        table_draft_begin(&d, s->x, TABLE_REPLACING, s->database, t->name.name);
    } else if (!table_draft_create(&d, s->x, TABLE_REPLACING, s->database, t->name.name)) {
        return false;
    }
    d.table->precision = s->time->field.precision;
    d.table->retention_ms = retention_of(s);
    d.table->joins_rows = t->joins_rows;
    add_field(&d, s->time);
    for (uint32_t i = 0; i < t->columns.count && sql_continue(s->x->context); i++) {
        if (column_at(t, i) != s->time) {
            add_field(&d, column_at(t, i));
        }
    }
    draft_apply_keep(&d, t);
    retention_start_apply_option(&d, t->options[OPTION_RETENTION_START]);
    draft_add_constraints(&d, t->constraints);
    return is_apart ? create_plain_table(&d, t) : table_draft_put(&d) != NULL;
}

/* --- the statement --- */

static void explain(const struct time_series *s)
{
    const char *const *options = s->tree->options;
    const char *text = options[options[OPTION_KEEP] != NULL ? OPTION_KEEP : OPTION_INHERITED_KEEP];
    const struct keep_clause *k =
        text != NULL ? keep_clause_of_text(s->x->arena, text, true) : NULL;
    uint64_t ms = k != NULL && !k->drops ? k->rows_ms : retention_of(s);
    struct buf retention = {0};
    buf_printf(&retention, ms > 0 ? "expire after " : "are kept for ever");
    if (ms > 0) {
        sql_print_period(ms, &retention);
    }
    struct buf cure = {0};
    if (!s->tree->has_primary_tags) {
        buf_printf(&cure, ". For a primary key that refuses duplicates, first SET ordinary_keys = "
                          "on, or ALTER DATABASE ");
        sql_quote_name(bytes_str(s->database), &cure);
        buf_printf(&cure, " SET ordinary_keys = on");
    }
    sql_notify(s->x,
               "\"%.63s\" is a replacing table: rows with the same key replace each other, "
               "timestamp means timestamptz, and rows %s%s",
               s->tree->name.name, sql_keep_buf(s->x->arena, &retention),
               sql_keep_buf(s->x->arena, &cure));
}

void create_time_series(struct sql_execution *x, struct create_table *t, const char *database,
                        bool explains)
{
    const struct constraint_clause *key = primary_key_clause(x->context, t);
    struct sql_list columns = t->columns;
    struct sql_list constraints = t->constraints;
    t->columns = t->constraints = (struct sql_list){0};
    for (uint32_t i = 0; i < columns.count; i++) {
        size_t size = sizeof(struct column_clause);
        sql_list_add(x->arena, &t->columns,
                     memcpy(sql_take(x->arena, size), columns.items[i], size));
    }
    for (uint32_t i = 0; i < constraints.count; i++) {
        if (constraints.items[i] != key) {
            sql_list_add(x->arena, &t->constraints, constraints.items[i]);
        }
    }
    if (key != NULL) {
        mark_primary_fields(x->context, t, key->columns, t->name.position);
    }
    const struct time_series s = {x, t, database, choose_time(x->context, t)};
    if (s.time == NULL) {
        return;
    }
    complete_fields(&s);
    if (create(&s) && explains) {
        explain(&s);
    }
}
