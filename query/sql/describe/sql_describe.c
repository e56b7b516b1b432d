/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the columns, options and constraints of relations in PostgreSQL's form, for the system
 * catalog and SHOW CREATE. */
#include "sql/describe/sql_describe.h"

#include "base/text/duration.h"
#include "base/text/utc_text.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/catalog/sql_temporary_names.h"
#include "sql/core/sql_strings.h"
#include "sql/describe/keep_text.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/time_unit.h"

struct sql_print_style sql_describe_style(const struct sql_context *c, bool pretty)
{
    return (struct sql_print_style){.pretty = pretty,
                                    .hides_schema = sql_path_has_public(sql_search_path(c)),
                                    .finds_temporary = sql_finds_temporary,
                                    .context = c};
}

/* --- relations --- */

size_t sql_describe_width(struct sql_arena *a, const struct sql_class *k)
{
    if (k->virtual != NULL) {
        return sql_virtual_width(k->virtual);
    }
    if (k->kind == 'i') {
        return sql_index_of_class(a, k).items.count;
    }
    return table_declared_count(k->stored);
}

static void describe_index(struct sql_arena *a, const struct sql_class *k,
                           struct sql_attribute *attributes)
{
    struct sql_index index = sql_index_of_class(a, k);
    for (uint32_t i = 0; i < index.items.count; i++) {
        const struct sql_index_item *item = index.items.items[i];
        struct stored_index field;
        if (item->field != NULL && table_find_field(k->stored, bytes_str(item->field), &field)) {
            attributes[i].column = sql_stored_attribute(k->stored, field).column;
            continue;
        }
        struct buf text = {0};
        enum sql_type type = sql_index_print_item(a, &index, i, (struct sql_print_style){0}, &text);
        buf_deinit(&text);
        attributes[i].column =
            (struct sql_column){item->label, type > SQL_UNKNOWN ? type : SQL_TEXT, -1};
    }
}

const struct sql_attribute *sql_describe_attributes(struct sql_arena *a, const struct sql_class *k,
                                                    size_t *count)
{
    *count = sql_describe_width(a, k);
    struct sql_attribute *attributes = sql_new(a, *count, sizeof *attributes);
    if (k->kind == 'i') {
        describe_index(a, k, attributes);
        return attributes;
    }
    const struct sql_column *columns = k->virtual != NULL ? sql_virtual_columns(a, k->virtual)
                                                          : NULL;
    for (size_t i = 0; i < *count; i++) {
        attributes[i] =
            columns != NULL
                ? (struct sql_attribute){.column = columns[i]}
                : sql_stored_attribute(k->stored,
                                       table_stored_index(k->stored, (struct declared_index){i}));
    }
    return attributes;
}

const char *sql_describe_view(struct sql_arena *a, const struct sql_class *k, bool pretty)
{
    if (!sql_class_is_stored_view(k)) {
        return NULL;
    }
    struct sql_arena scratch = {.context = a->context};
    struct buf text = {0};
    sql_reprint_select(&scratch, k->stored->declared.query, sql_describe_style(a->context, pretty),
                       &text);
    sql_arena_deinit(&scratch);
    buf_put_u8(&text, ';');
    return sql_keep_buf(a, &text);
}

bool sql_describe_is_identity(const struct catalog *catalog, const struct table *sequence)
{
    const struct dependency *d =
        sequence->declared.dependency_count > 0 ? sequence->declared.dependencies : NULL;
    const struct table *owner = d != NULL ? catalog_relation(catalog, d->relation_id) : NULL;
    struct stored_index index;
    if (owner == NULL || d->field == NULL ||
        !table_find_field(owner, bytes_str(d->field), &index)) {
        return false;
    }
    const struct declared_field *field = table_field(owner, index).declared;
    return field->identity != IDENTITY_NONE && field->sequence_id == table_relation_id(sequence);
}

/* --- options --- */

enum field_option { PRIMARY_TAGS, TAGS, NULLABLE_TAGS, UNSIGNED, BYTE_LIMITS, FIELD_OPTION_END };

static bool is_listed(struct table_field f, enum field_option option)
{
    const bool lists[] = {
        [PRIMARY_TAGS] = f.is_tag && f.is_key,
        [TAGS] = f.is_tag && !f.is_key,
        [NULLABLE_TAGS] = f.is_tag && f.is_key && !f.not_null,
        [UNSIGNED] = value_is_unsigned(f.type),
        [BYTE_LIMITS] = value_is_long(f.type) && f.declared->type_oid == 0 &&
                        f.size_max < LIMIT_STRING_SIZE_MAX,
    };
    return lists[option];
}

static void add_option(struct sql_arena *a, struct sql_list *options, const char *name,
                       struct bytes value)
{
    sql_list_add(a, options,
                 sql_printf(a, "%s=%.*s", name, (int)value.size, (const char *)value.data));
}

static void add_field_option(struct sql_arena *a, struct sql_list *options, const struct table *t,
                             enum field_option option)
{
    static const char *const names[] = {"primary_tags", "tags", "nullable_tags", "unsigned",
                                        "byte_limits"};
    struct buf value = {0};
    for (size_t i = 0; i < table_declared_count(t); i++) {
        struct table_field f = table_declared_field(t, (struct declared_index){i});
        if (!is_listed(f, option)) {
            continue;
        }
        buf_put(&value, ", ", value.size > 0 ? 2 : 0);
        sql_quote_name(bytes_str(f.name), &value);
        if (option == BYTE_LIMITS) {
            buf_printf(&value, " %u", f.size_max);
        }
    }
    if (value.size > 0) {
        add_option(a, options, names[option], buf_bytes(&value));
    }
    buf_deinit(&value);
}

const char *sql_describe_retention_start(struct sql_arena *a, const struct table *t)
{
    char time[UTC_TEXT_SIZE];
    if (t->retention_start_ms == 0) {
        return NULL;
    }
    (void)utc_text_print((int64_t)t->retention_start_ms, 3, time);
    return sql_string(a, bytes_str(time));
}

const char *sql_describe_offset(struct sql_arena *a, const struct rollup_offset *offset)
{
    struct sql_settings settings = *a->context->settings;
    struct sql_context c;
    struct buf text = {0};
    /* This form parses the same under every IntervalStyle. */
    settings.interval_style = SQL_INTERVAL_POSTGRES;
    sql_context_init(&c, &settings, a->context->catalog);
    sql_interval_print(&c, &(struct sql_interval){offset->months, offset->days, offset->micros, 0},
                       &text);
    sql_context_deinit(&c);
    return sql_keep_buf(a, &text);
}

const char *sql_describe_start_offset(struct sql_arena *a, const struct table *t)
{
    const struct rollup_offset *offset = &t->declared.rollup.start_offset;
    return offset->is_set ? sql_describe_offset(a, offset) : NULL;
}

struct sql_list sql_describe_options(struct sql_arena *a, const struct table *t)
{
    struct sql_list options = {0};
    if (t->retention_ms > 0) {
        char duration[DURATION_TEXT_SIZE];
        add_option(a, &options, "retentions", bytes_str(duration_print(t->retention_ms, duration)));
    }
    const char *start = sql_describe_retention_start(a, t);
    if (start != NULL) {
        add_option(a, &options, "retention_start", bytes_str(start));
    }
    const char *offset = sql_describe_start_offset(a, t);
    if (offset != NULL) {
        add_option(a, &options, "start_offset", bytes_str(offset));
    }
    if (rollup_has_states(&t->declared.rollup) && t->declared.rollup.parent_id == 0) {
        add_option(a, &options, "computed_by", bytes_str("sql"));
    }
    if (table_has_row_ids(t)) {
        return options;
    }
    const char *keep = keep_text_of_table(a, t);
    if (keep != NULL) {
        add_option(a, &options, keep_option_name(t), bytes_str(keep));
    }
    bool replaces = table_traits(t)->replaces_duplicates;
    add_option(a, &options, "kind", bytes_str(table_traits(t)->option));
    add_option(a, &options, "time", bytes_str(t->columns[0].name));
    if (t->declared.time_unit_ns != 0) {
        add_option(a, &options, "time_unit", bytes_str(time_unit_name(t->declared.time_unit_ns)));
    }
    if (t->precision != 6) {
        add_option(a, &options, "time_precision", bytes_str(t->precision == 3 ? "3" : "9"));
    }
    for (enum field_option option = PRIMARY_TAGS; option < FIELD_OPTION_END; option++) {
        if (replaces || option != NULLABLE_TAGS) {
            add_field_option(a, &options, t, option);
        }
    }
    if (!table_has_positions(t)) {
        add_option(a, &options, "tags_last", bytes_str("true"));
    }
    if (t->joins_rows) {
        add_option(a, &options, "joins_rows", bytes_str("true"));
    }
    return options;
}

/* --- constraints --- */

const char *sql_describe_kind(enum constraint_kind kind)
{
    static const char *const words[CONSTRAINT_RECORDED_INDEX + 1] = {
        [CONSTRAINT_PRIMARY_KEY] = "PRIMARY KEY",
        [CONSTRAINT_UNIQUE] = "UNIQUE",
        [CONSTRAINT_FOREIGN_KEY] = "FOREIGN KEY",
        [CONSTRAINT_CHECK] = "CHECK"};
    return words[kind];
}

const char *sql_describe_action(enum referential_action action)
{
    static const char *const words[] = {"NO ACTION", "RESTRICT", "CASCADE", "SET NULL",
                                        "SET DEFAULT"};
    return words[action];
}

static void print_reference(const struct sql_context *c, const struct sql_constraint *k,
                            struct sql_print_style style, struct buf *out)
{
    const struct constraint *d = k->declared;
    struct sql_constraint parent;
    if (!sql_constraint_parent(c->catalog, k, &parent)) {
        return;
    }
    struct sql_class table = sql_class_of_table(c, parent.table);
    table.schema = sql_schema_of(parent.table);
    buf_printf(out, " REFERENCES ");
    if (!style.hides_schema || !sql_class_is_visible(c, &table)) {
        buf_printf(out, "%s.", table.schema);
    }
    sql_quote_name(bytes_str(table.name), out);
    buf_put_u8(out, '(');
    sql_constraint_print_fields(&parent, out);
    buf_printf(out, ")%s", d->matches_full ? " MATCH FULL" : "");
    if (d->on_update != REFERENCE_NO_ACTION) {
        buf_printf(out, " ON UPDATE %s", sql_describe_action(d->on_update));
    }
    if (d->on_delete != REFERENCE_NO_ACTION) {
        buf_printf(out, " ON DELETE %s", sql_describe_action(d->on_delete));
    }
    buf_printf(out, "%s%s", d->is_deferrable ? " DEFERRABLE" : "",
               d->is_deferred ? " INITIALLY DEFERRED" : "");
}

void sql_describe_constraint(struct sql_arena *a, const struct sql_constraint *k,
                             struct sql_print_style style, struct buf *out)
{
    const struct constraint *d = k->declared;
    buf_printf(out, "%s (", sql_describe_kind(d->kind));
    if (d->kind == CONSTRAINT_CHECK) {
        sql_normal_print_expression(a, k->table, d->text, style, out);
    } else {
        sql_constraint_print_fields(k, out);
    }
    buf_put_u8(out, ')');
    if (d->kind == CONSTRAINT_FOREIGN_KEY) {
        print_reference(a->context, k, style, out);
    }
    /* After data loss a unique key can be unvalidated too, but PostgreSQL has no NOT VALID syntax
     * for it. */
    buf_printf(out, "%s", d->is_unvalidated && !constraint_is_unique(d) ? " NOT VALID" : "");
}
