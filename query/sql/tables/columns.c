/* SPDX-License-Identifier: Apache-2.0 */
/* Adds columns and tags to a table definition being edited (a draft), and changes their defaults,
 * identities and NOT NULL. */
#include "base/text/quote.h"
#include "sql/catalog/sql_class.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/row_rules.h"
#include "sql/functions/sql_cast.h"
#include "sql/tables/table_changes.h"
#include "tsdb/catalog/temporary_catalog.h"

bool find_column(const struct table *t, const char *name, struct stored_index *out)
{
    return table_edit_find_field(t, name, out) && !table_field_is_hidden(t, *out);
}

bool need_column(struct sql_context *c, const struct table *t, const char *name,
                 struct stored_index *out)
{
    return find_column(t, name, out) ||
           sql_fail(c, SQLSTATE_UNDEFINED_COLUMN, "column \"%s\" of relation \"%s\" does not exist",
                    name, t->name);
}

bool check_new_column(struct sql_context *c, const struct table *t, const char *name)
{
    struct stored_index index;
    if (!table_edit_find_field(t, name, &index)) {
        return true;
    }
    return table_field_is_hidden(t, index)
               ? sql_fail(c, SQLSTATE_DUPLICATE_COLUMN,
                          "column name \"%s\" conflicts with a system column name", name)
               : sql_fail(c, SQLSTATE_DUPLICATE_COLUMN,
                          "column \"%s\" of relation \"%s\" already exists", name, t->name);
}

void set_stored_type(struct table *t, struct stored_index index, const struct sql_stored_type *s)
{
    struct table_field field = table_field(t, index);
    *(field.is_tag ? &t->tags[field.place].type : &t->columns[field.place].type) = s->stored;
    *(field.is_tag ? &t->tags[field.place].size_max : &t->columns[field.place].size_max) =
        s->size_max;
    sql_stored_type_declare(s, table_edit_declared(t, index));
}

void note_written_type(struct table *t, struct stored_index index, const struct sql_field *field)
{
    table_edit_declared(t, index)->was_timestamp =
        table_traits(t)->replaces_duplicates && field->written.type == SQL_TIMESTAMP;
}

static void mark_not_null(struct table *t, struct stored_index index, bool not_null)
{
    struct table_field field = table_field(t, index);
    *(field.is_tag ? &t->tags[field.place].not_null : &t->columns[field.place].not_null) = not_null;
}

/* --- defaults --- */

static void warn_of_series(const struct table_draft *d, struct table_field field)
{
    if (field.is_tag && field.is_key && table_traits(d->table)->replaces_duplicates) {
        sql_session_notice(d->x->session, "WARNING", SQLSTATE_WARNING,
                           "each row that gets the default of \"%.63s\" becomes a series, which "
                           "takes memory. To avoid that, call create_hypertable() on the table",
                           field.name);
    }
}

void draft_set_default(struct table_draft *d, struct stored_index index, struct sql_fragment value)
{
    struct sql_context *c = d->x->context;
    struct table_field field = table_field(d->table, index);
    enum sql_type type = sql_stored_attribute(d->table, index).column.type;
    struct sql_stored_expression e = {0};
    if (field.declared->identity != IDENTITY_NONE) {
        sql_fail(c, SQLSTATE_SYNTAX_ERROR, "column \"%s\" of relation \"%s\" is an identity column",
                 field.name, d->table->name);
        return;
    }
    if (!sql_fragment_is_null(value) &&
        sql_expression_store(d->x->arena, d->table, SQL_USE_DEFAULT, value, type, &e) &&
        sql_cast_level(e.type, type) > SQL_CAST_ASSIGNMENT) {
        sql_fail(c, SQLSTATE_DATATYPE_MISMATCH,
                 "column \"%s\" is of type %s but default expression is of type %s", field.name,
                 sql_type_name(type), sql_type_name(e.type));
        sql_hint(c, "You will need to rewrite or cast the expression.");
    }
    if (e.sequence_id != 0 && !sql_failed(c) && !table_is_temporary(d->table)) {
        sql_relation_lock(d->x, catalog_relation(c->catalog, e.sequence_id), LOCK_ACCESS_SHARE);
    }
    if (e.is_volatile && !sql_failed(c)) {
        warn_of_series(d, field);
    }
    if (!sql_failed(c)) {
        struct declared_field *declared = table_edit_declared(d->table, index);
        declared->default_text = declarations_keep_text(d->table, e.text);
        declared->sequence_id = e.sequence_id;
    }
}

static const char *next_value_text(struct sql_arena *a, const char *sequence)
{
    struct buf text = {0};
    buf_printf(&text, "nextval(");
    quote_put(&text, bytes_str(sequence), '\'', '\'');
    buf_printf(&text, "::regclass)");
    return sql_keep_buf(a, &text);
}

static void add_serial(struct table_draft *d, struct stored_index index)
{
    struct sql_arena *a = d->x->arena;
    const struct table *sequence = sequence_create_for(d, index, (struct sequence_clause){0});
    if (sequence != NULL) {
        struct declared_field *declared = table_edit_declared(d->table, index);
        declared->sequence_id = table_relation_id(sequence);
        declared->default_text = declarations_keep_text(
            d->table, next_value_text(a, sql_sequence_text(a, d->table, sequence)));
        warn_of_series(d, table_field(d->table, index));
    }
}

/* --- identities --- */

void draft_add_identity(struct table_draft *d, struct stored_index index,
                        const struct column_clause *column)
{
    struct table_field field = table_field(d->table, index);
    const char *problem =
        field.not_null ? NULL : "must be declared NOT NULL before identity can be added";
    if (problem == NULL && field.declared->identity != IDENTITY_NONE) {
        problem = "is already an identity column";
    } else if (problem == NULL && field.declared->default_text != NULL) {
        problem = "already has a default value";
    }
    if (problem != NULL) {
        sql_fail(d->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "column \"%s\" of relation \"%s\" %s", field.name, d->table->name, problem);
    }
    const struct table *sequence =
        !sql_failed(d->x->context) ? sequence_create_for(d, index, column->sequence) : NULL;
    if (sequence != NULL) {
        table_edit_declared(d->table, index)->identity = column->identity;
        table_edit_declared(d->table, index)->sequence_id = table_relation_id(sequence);
        warn_of_series(d, field);
    }
}

void draft_set_identity(struct table_draft *d, struct stored_index index,
                        const struct column_clause *column)
{
    struct sql_context *c = d->x->context;
    struct declared_field *declared = table_edit_declared(d->table, index);
    if (declared->identity == IDENTITY_NONE) {
        sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "column \"%s\" of relation \"%s\" is not an identity column", column->field.name,
                 d->table->name);
        return;
    }
    if (column->sequence.options[SEQUENCE_TYPE].is_given ||
        column->sequence.options[SEQUENCE_OWNER].is_given) {
        sql_fail(c, SQLSTATE_SYNTAX_ERROR, "this option of a sequence is not allowed here");
    }
    if (column->identity != IDENTITY_NONE) {
        declared->identity = column->identity;
    }
    sequence_alter(d->x, catalog_relation(c->catalog, declared->sequence_id), &column->sequence);
}

/* --- NOT NULL --- */

void draft_set_not_null(struct table_draft *d, struct stored_index index, bool not_null)
{
    struct table_field field = table_field(d->table, index);
    const struct constraint *key = primary_key_of(d->table);
    bool is_hypertable = table_traits(d->table)->tags_are_columns;
    if (!not_null && is_hypertable && field.is_key && !field.is_tag) {
        sql_fail(d->x->context, SQLSTATE_INVALID_TABLE_DEFINITION,
                 "column \"%s\" is the time of a hypertable, which cannot be null", field.name);
    } else if (!not_null && field.declared->identity != IDENTITY_NONE) {
        sql_fail(d->x->context, SQLSTATE_SYNTAX_ERROR,
                 "column \"%s\" of relation \"%s\" is an identity column", field.name,
                 d->table->name);
    } else if (!not_null && ((field.is_key && !is_hypertable) ||
                             (key != NULL && constraint_lists(key, field.name)))) {
        sql_fail(d->x->context, SQLSTATE_INVALID_TABLE_DEFINITION,
                 "column \"%s\" is in a primary key", field.name);
    } else if (not_null && !field.not_null) {
        sql_names_add(d->x->arena, &d->unproved_not_null, field.name);
    } else if (!not_null && field.not_null && !field.is_tag && d->before != NULL) {
        sql_refuse_implied_count(d->x->arena, d->before, d->table->columns[field.place].id);
    }
    mark_not_null(d->table, index, not_null);
}

/* --- new fields --- */

static struct stored_index add_field(struct table *t, const struct sql_field *field,
                                     const struct sql_stored_type *s)
{
    struct stored_index index = table_column_index(t->column_count);
    if (field->is_tag) {
        index = table_tag_index(t, t->tag_count);
        table_edit_add_tag(t, field->name, s->stored)->primary = field->primary;
    } else {
        table_edit_add_column(t, field->name, s->stored);
    }
    set_stored_type(t, index, s);
    note_written_type(t, index, field);
    mark_not_null(t, index, field->not_null);
    return index;
}

static bool check_room(struct sql_context *c, const struct table *t, const struct sql_field *field)
{
    if (field->is_tag && table_has_row_ids(t)) {
        return sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE,
                        "\"%s\" is an ordinary table, which has no tags", t->name);
    }
    if (field->is_tag && table_traits(t)->tags_are_columns) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "a tag cannot be added to the hypertable \"%s\"",
                 t->name);
        sql_hint(
            c, "Add a column, and name it in ALTER TABLE ... SET (timescaledb.segmentby = '...').");
        return false;
    }
    return (field->is_tag ? t->tag_count < LIMIT_TAGS_MAX : t->column_count < LIMIT_COLUMNS_MAX) ||
           sql_fail(c, SQLSTATE_TOO_MANY_COLUMNS, "this table may have at most %d %s",
                    field->is_tag ? LIMIT_TAGS_MAX
                                  : LIMIT_COLUMNS_MAX - (table_has_row_ids(t) ? 1 : 0),
                    field->is_tag ? "tags" : "columns");
}

void draft_add_column(struct table_draft *d, const struct column_clause *column)
{
    struct sql_context *c = d->x->context;
    struct table *t = d->table;
    struct sql_stored_type s;
    if (sql_failed(c) || !check_new_column(c, t, column->field.name) ||
        !check_room(c, t, &column->field) ||
        !sql_field_stored_type(c, &column->field, t->declared.kind, t->precision, &s)) {
        return;
    }
    struct stored_index index = add_field(t, &column->field, &s);
    table_edit_declared(t, index)->comment = declarations_keep_text(t, column->comment);
    if (column->is_serial) {
        add_serial(d, index);
    } else if (column->identity != IDENTITY_NONE) {
        draft_add_identity(d, index, column);
    } else {
        draft_set_default(d, index, column->initial);
    }
    if (d->before != NULL && !sql_failed(c)) {
        struct sql_node *value = sql_default_of(d->x->arena, t, index);
        draft_add_source(d, column->field.name, value->kind != SQL_NODE_NULL ? value : NULL);
    }
}
