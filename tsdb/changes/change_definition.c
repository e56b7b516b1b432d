/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the fields, constraints and options of a relation as JSON for the change stream. */
#include "tsdb/changes/change_definition.h"

#include "tsdb/catalog/table_field.h"
#include "tsdb/catalog/time_unit.h"

static void put_optional(struct json_writer *j, const char *key, const char *text)
{
    if (text != NULL) {
        json_put_str(j, key, text);
    }
}

static void put_declared(struct json_writer *j, const struct declared_field *f,
                         const struct declared_printer *printer)
{
    if (f->type_oid != 0) {
        struct buf name = {0};
        printer->put_type(f->type_oid, f->modifier, &name);
        json_key(j, "sql_type");
        json_text(j, buf_bytes(&name));
        buf_deinit(&name);
    }
    put_optional(j, "default", f->default_text);
    if (f->identity != IDENTITY_NONE) {
        json_put_str(j, "identity", f->identity == IDENTITY_ALWAYS ? "always" : "by default");
    }
    put_optional(j, "comment", declared_comment_text(f->comment));
}

static void put_fields(struct json_writer *j, const struct table *t, bool are_tags,
                       const struct declared_printer *printer)
{
    json_key(j, are_tags ? "tags" : "columns");
    json_begin_array(j);
    for (size_t i = 0; i < (are_tags ? t->tag_count : t->column_count); i++) {
        struct stored_index index = are_tags ? table_tag_index(t, i) : table_column_index(i);
        struct table_field f = table_field(t, index);
        if (table_field_is_hidden(t, index)) {
            continue;
        }
        json_begin_object(j);
        json_put_uint(j, "id", are_tags ? t->tags[i].id : t->columns[i].id);
        json_put_str(j, "name", f.name);
        if (!table_is_view(t)) { /* the columns of a view have no storage type */
            json_put_str(j, "type", value_type_name(f.type));
        }
        if (value_is_long(f.type)) {
            json_put_uint(j, "size_max", f.size_max);
        }
        json_put_bool(j, "not_null", f.not_null);
        if (are_tags) {
            json_put_bool(j, "primary", f.is_key);
        }
        put_declared(j, f.declared, printer);
        json_end(j);
    }
    json_end(j);
}

static void put_constraint(struct json_writer *j, const struct constraint *k)
{
    static const char *const kinds[] = {[CONSTRAINT_PRIMARY_KEY] = "primary_key",
                                        [CONSTRAINT_UNIQUE] = "unique",
                                        [CONSTRAINT_UNIQUE_INDEX] = "unique_index",
                                        [CONSTRAINT_FOREIGN_KEY] = "foreign_key",
                                        [CONSTRAINT_CHECK] = "check",
                                        [CONSTRAINT_INDEX] = "index",
                                        [CONSTRAINT_RECORDED_INDEX] = "index"};
    json_begin_object(j);
    json_put_str(j, "name", k->name);
    json_put_str(j, "kind", kinds[k->kind]);
    json_key(j, "columns");
    json_begin_array(j);
    for (size_t i = 0; i < k->field_count; i++) {
        json_text(j, bytes_str(k->fields[i]));
    }
    json_end(j);
    put_optional(j, "text", k->text);
    json_put_bool(j, "valid", !k->is_unvalidated);
    json_end(j);
}

static void put_signed(struct json_writer *j, const char *key, int64_t number)
{
    json_key(j, key);
    json_int(j, number);
}

static void put_sequence(struct json_writer *j, const struct sequence_options *s)
{
    put_signed(j, "start", s->start);
    put_signed(j, "increment", s->increment);
    put_signed(j, "minimum", s->minimum);
    put_signed(j, "maximum", s->maximum);
    json_put_bool(j, "cycles", s->cycles);
}

void change_definition_put(struct json_writer *j, const char *key, const struct table *t,
                           const struct declared_printer *printer)
{
    if (t == NULL) {
        return;
    }
    const struct declarations *d = &t->declared;
    json_key(j, key);
    json_begin_object(j);
    json_put_uint(j, "version", t->version);
    if (table_is_sequence(t)) {
        put_sequence(j, &d->sequence);
    } else {
        if (!table_is_view(t)) {
            json_put_uint(j, "precision", t->precision);
        }
        if (!table_is_view(t) || table_is_rollup(t)) {
            json_put_uint(j, "retention_ms", t->retention_ms);
        }
        if (d->time_unit_ns != 0) {
            json_put_str(j, "time_unit", time_unit_name(d->time_unit_ns));
        }
        if (t->retention_start_ms > 0) {
            json_put_uint(j, "retention_start_ms", t->retention_start_ms);
        }
        if (table_is_rollup(t)) {
            json_put_bool(j, "materialized", true);
        }
        put_fields(j, t, false, printer);
    }
    if (table_traits(t)->holds_rows) {
        put_fields(j, t, true, printer);
    }
    if (table_traits(t)->holds_rows && !table_traits(t)->replaces_duplicates) {
        json_put_str(j, "table_kind", table_traits(t)->option);
    }
    if (d->constraint_count > 0) {
        json_key(j, "constraints");
        json_begin_array(j);
        for (size_t i = 0; i < d->constraint_count; i++) {
            put_constraint(j, &d->constraints[i]);
        }
        json_end(j);
    }
    put_optional(j, "query", d->query);
    put_optional(j, "comment", d->comment);
    json_end(j);
}
