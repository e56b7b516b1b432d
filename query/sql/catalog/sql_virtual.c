/* SPDX-License-Identifier: Apache-2.0 */
/* The registry of all virtual tables, the parser of their column lists, and the helpers that build
 * their rows. */
#include "sql/catalog/sql_virtual.h"

#include <inttypes.h>

#include "base/check.h"
#include "sql/catalog/sql_catalog.h"
#include "sql/core/sql_check.h"
#include "sql/types/sql_text.h"

static const struct sql_virtual_set *const sets[] = {
    &sql_relation_tables,   &sql_type_tables,        &sql_server_tables,
    &sql_role_tables,       &sql_information_tables, &sql_activity_tables,
    &sql_lock_tables,       &sql_empty_tables,       &sql_settings_tables,
    &sql_log_tables,        &sql_statement_tables,   &sql_archive_tables,
    &sql_slot_tables,       &sql_undo_tables,        &sql_constraint_tables,
    &sql_dependency_tables, &sql_sequence_tables,    &sql_information_constraints,
    &sql_rollup_tables,     &sql_tier_tables,        &sql_disk_tables,
};

const struct sql_virtual_table *sql_virtual_table_at(size_t index)
{
    for (size_t i = 0; i < SQL_COUNT(sets); index -= sets[i++]->count) {
        if (index < sets[i]->count) {
            return &sets[i]->tables[index];
        }
    }
    return NULL;
}

static const struct sql_virtual_table *find_in(const struct sql_virtual_set *set,
                                               const char *schema, const char *name)
{
    for (const struct sql_virtual_table *v = set->tables; v < set->tables + set->count; v++) {
        if (v->name[0] == name[0] && strcmp(v->name, name) == 0 &&
            strcmp(sql_virtual_schema(v), schema) == 0) {
            return v;
        }
    }
    return NULL;
}

const struct sql_virtual_table *sql_virtual_find(const char *schema, const char *name)
{
    const struct sql_virtual_table *v = find_in(&sql_timescale_tables, schema, name);
    for (size_t i = 0; v == NULL && i < SQL_COUNT(sets); i++) {
        v = find_in(sets[i], schema, name);
    }
    return v;
}

bool sql_virtual_reads_catalog(const struct sql_virtual_table *v)
{
    for (size_t i = 0; i < SQL_COUNT(sets); i++) {
        for (size_t j = 0; sets[i]->reads_catalog && j < sets[i]->count; j++) {
            if (v == &sets[i]->tables[j]) {
                return true;
            }
        }
    }
    return v->oid > SQL_OID_TIMESCALE_SCHEMA;
}

const char *sql_virtual_schema(const struct sql_virtual_table *v)
{
    if (v->oid > SQL_OID_TIMESCALE_SCHEMA) {
        return "timescaledb_information";
    }
    return v->oid > SQL_OID_INFORMATION_SCHEMA ? "information_schema" : "pg_catalog";
}

bool sql_virtual_has_key(const struct sql_virtual_table *v)
{
    return v->columns[0] == '*';
}

size_t sql_virtual_width(const struct sql_virtual_table *v)
{
    size_t count = 1;
    for (const char *at = v->columns; *at != 0; at++) {
        count += *at == ' ' ? 1 : 0;
    }
    return count;
}

/* Ends the text at the separator and returns what follows it, or NULL. */
static char *split_at(char *text, char separator)
{
    char *found = strchr(text, separator);
    if (found != NULL) {
        *found++ = 0;
    }
    return found;
}

/* Parses the table's column list. Stores the columns' default values in 'defaults', unless it is
 * NULL. */
static struct sql_column *read_columns(struct sql_arena *a, const struct sql_virtual_table *v,
                                       struct sql_datum *defaults)
{
    struct sql_column *columns = sql_new(a, sql_virtual_width(v), sizeof *columns);
    char *next = sql_string(a, bytes_str(v->columns + (sql_virtual_has_key(v) ? 1 : 0)));
    for (size_t i = 0; next != NULL; i++) {
        char *name = next;
        next = split_at(name, ' ');
        const char *value = split_at(name, '=');
        const char *type = split_at(name, ':');
        CHECK(type != NULL);
        columns[i] = (struct sql_column){name, sql_type_of_name(type), -1};
        CHECK(columns[i].type != SQL_NONE);
        if (defaults != NULL) {
            defaults[i].null = value == NULL ||
                               !sql_input(a, columns[i].type, bytes_str(value), &defaults[i].value);
        }
    }
    return columns;
}

const struct sql_column *sql_virtual_columns(struct sql_arena *a, const struct sql_virtual_table *v)
{
    return read_columns(a, v, NULL);
}

void sql_virtual_fill(struct sql_arena *scratch, const struct sql_virtual_table *v,
                      struct sql_rows *rows)
{
    if (v->fill == NULL) {
        return;
    }
    size_t count = sql_virtual_width(v);
    if (!SQL_CHECK(scratch->context, rows->width == count + 1)) {
        return;
    }
    struct sql_datum *defaults = sql_new(scratch, count, sizeof *defaults);
    struct sql_row r = {.arena = scratch,
                        .context = scratch->context,
                        .rows = rows,
                        .columns = read_columns(scratch, v, defaults),
                        .defaults = defaults,
                        .values = sql_new(scratch, count + 1, sizeof *r.values),
                        .count = count};
    memcpy(r.values, defaults, count * sizeof *defaults);
    r.values[count].value = sql_integer(v->oid);
    v->fill(&r);
}

/* Returns the index of the named column. The search starts at the column that was set last, because
 * rows mostly set their columns in order. */
static size_t find_column(struct sql_row *r, const char *name)
{
    for (size_t tried = 1; strcmp(r->columns[r->position].name, name) != 0; tried++) {
        CHECK(tried < r->count);
        r->position = r->position + 1 < r->count ? r->position + 1 : 0;
    }
    return r->position;
}

void sql_row_value(struct sql_row *r, const char *column, union sql_value value)
{
    r->values[find_column(r, column)] = (struct sql_datum){.value = value};
}

void sql_row_integer(struct sql_row *r, const char *column, int64_t value)
{
    enum sql_type type = r->columns[find_column(r, column)].type;
    if (SQL_CHECK(r->context, sql_type_storage(type) == SQL_AS_INTEGER)) {
        sql_row_value(r, column, sql_integer(value));
    }
}

static void set_input(struct sql_row *r, const char *column, struct bytes text)
{
    size_t i = find_column(r, column);
    r->values[i].null = !sql_input(r->arena, r->columns[i].type, text, &r->values[i].value);
}

void sql_row_char(struct sql_row *r, const char *column, char value)
{
    set_input(r, column, bytes_of(&value, 1));
}

void sql_row_text(struct sql_row *r, const char *column, const char *text)
{
    if (text != NULL) {
        set_input(r, column, bytes_str(text));
    } else {
        r->values[find_column(r, column)].null = true;
    }
}

void sql_row_buf(struct sql_row *r, const char *column, struct buf *text)
{
    set_input(r, column, text->size > 0 ? buf_bytes(text) : bytes_str(""));
    buf_deinit(text);
}

void sql_row_digits(struct sql_row *r, const char *column, int64_t value)
{
    struct buf text = {0};
    buf_printf(&text, "%" PRId64, value);
    sql_row_buf(r, column, &text);
}

void sql_row_texts(struct sql_row *r, const char *column, struct sql_list texts)
{
    struct sql_array *array = sql_array_new(r->arena, SQL_TEXT, texts.count);
    for (uint32_t i = 0; i < texts.count; i++) {
        array->values[i] = sql_text_ref(r->arena, bytes_str(texts.items[i]));
    }
    if (texts.count > 0) {
        sql_row_value(r, column, (union sql_value){.array = array});
    }
}

void sql_row_add(struct sql_row *r)
{
    if (!sql_failed(r->context)) {
        sql_rows_add(r->rows, r->values);
    }
    memcpy(r->values, r->defaults, r->count * sizeof *r->values);
}
