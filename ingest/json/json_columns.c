/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the column or tag for each key of a record. The keys of nested objects are joined with "_". */
#include "base/check.h"
#include "base/hash.h"
#include "ingest/json/json_parts.h"
#include "ingest/lines/line_table.h"
#include "ingest/records/record_parts.h"
#include "proto/ingest/point_name.h"
#include "sql/catalog/sql_catalog.h"
#include "tsdb/catalog/written_name.h"

/* Distinct names per request, including those of null values and rejected records. */
enum { NAMES_MAX = 8 * LIMIT_COLUMNS_MAX };

void json_columns_deinit(struct json_columns *c)
{
    index_map_deinit(&c->keys);
    index_map_deinit(&c->by_name);
    arena_deinit(&c->arena);
    buf_deinit(&c->scratch);
}

/* Whether a request parameter refers to the flattened key 'name'. The parameter may write "." for
 * the "_" between nested keys. */
static bool is_named(struct bytes name, struct bytes parameter)
{
    bool is_same = name.size == parameter.size && name.size > 0;
    for (size_t i = 0; is_same && i < name.size; i++) {
        is_same =
            name.data[i] == parameter.data[i] || (name.data[i] == '_' && parameter.data[i] == '.');
    }
    return is_same;
}

static bool is_skipped(const struct json_columns *c, struct bytes name)
{
    struct bytes list = c->request->options[JSON_OPTION_SKIP];
    for (struct bytes item; json_request_next_item(&list, &item);) {
        if (is_named(name, item)) {
            return true;
        }
    }
    return false;
}

/* Whether ingest may have created this column and guessed its type. The catalog does not record
 * that, so it is inferred. Tables that ingest creates have 'joins_rows'. On other plain tables,
 * ingest adds one column per table version. It declares neither a SQL type nor a size limit. */
static bool may_be_guessed(const struct json_columns *c, struct stored_index index)
{
    const struct table *t = c->table;
    struct table_field field = table_field(t, index);
    if (field.is_tag || field.not_null || field.declared->type_oid != 0 ||
        field.size_max != LIMIT_STRING_SIZE_MAX) {
        return false;
    }
    return t->joins_rows ||
           (c->is_plain && t->column_id_next - t->columns[field.place].id < t->version);
}

static enum json_target target_of(const struct table *t, struct stored_index index)
{
    static const enum json_target targets[SQL_TYPE_END] = {
        [SQL_BOOL] = JSON_TO_BOOL,         [SQL_INT2] = JSON_TO_INTEGER,
        [SQL_INT4] = JSON_TO_INTEGER,      [SQL_INT8] = JSON_TO_INTEGER,
        [SQL_NUMERIC] = JSON_TO_NUMERIC,   [SQL_FLOAT4] = JSON_TO_FLOAT,
        [SQL_FLOAT8] = JSON_TO_DOUBLE,     [SQL_DATE] = JSON_TO_DATE,
        [SQL_TIMESTAMP] = JSON_TO_INSTANT, [SQL_TIMESTAMPTZ] = JSON_TO_INSTANT,
        [SQL_JSON] = JSON_TO_JSON,         [SQL_JSONB] = JSON_TO_JSON,
    };
    enum sql_type type = sql_stored_column(t, index).type;
    if (value_is_unsigned(table_field(t, index).type)) {
        return JSON_TO_INTEGER;
    }
    if (type >= SQL_TYPE_END) {
        return JSON_TO_ARRAY;
    }
    return targets[type] == JSON_TO_NEW ? JSON_TO_TEXT : targets[type];
}

static bool is_column(const void *item, const void *key)
{
    return bytes_equal(((const struct json_column *)item)->name, *(const struct bytes *)key);
}

static bool has_room(const struct index_map *names, struct bytes name, struct err *e)
{
    if (name.size > LIMIT_SCHEMA_NAME_SIZE_MAX) {
        (void)err_set(e, ERR_RANGE, "the name \"%.*s...\" has %zu bytes, at most %d are allowed",
                      line_table_shown(name), (const char *)name.data, name.size,
                      LIMIT_SCHEMA_NAME_SIZE_MAX);
        return false;
    }
    if (names->count == NAMES_MAX) {
        (void)err_set(e, ERR_RANGE, "the request has more than %d different field names",
                      NAMES_MAX);
        return false;
    }
    return true;
}

static struct bytes copy_name(struct json_columns *c, struct bytes name)
{
    return name.size > 0 ? arena_copy(&c->arena, name) : bytes_str("");
}

struct json_column *json_columns_find(struct json_columns *c, struct bytes name, struct err *e)
{
    struct json_column *column = index_map_find(&c->by_name, hash64(name), is_column, &name);
    if (column != NULL || !has_room(&c->by_name, name, e)) {
        return column;
    }
    column = arena_array(&c->arena, 1, sizeof *column);
    column->name = copy_name(c, name);
    column->id = (uint32_t)c->by_name.count;
    column->is_guessed = true;
    struct stored_index index;
    if (c->table != NULL && table_find_field(c->table, name, &index) &&
        !table_field_is_hidden(c->table, index)) {
        column->exists = true;
        column->index = index;
        column->type = table_field(c->table, index).type;
        column->is_guessed = may_be_guessed(c, index);
        column->target = target_of(c->table, index);
        column->is_tag = table_field(c->table, index).is_tag;
        column->renames_tag = c->is_plain && !column->is_tag;
    }
    for (size_t i = 0; i < c->request->tag_name_count; i++) {
        if (is_named(name, c->request->tag_names[i])) {
            column->is_tag = true;
            column->tag_name = i + 1;
        }
    }
    const char *tag =
        c->table != NULL && !column->is_tag ? written_name_find(c->table, true, name) : NULL;
    if (tag != NULL && !column->exists) {
        column->is_tag = true;
    } else if (tag != NULL && table_find_field(c->table, bytes_str(tag), &index) &&
               written_name_of(table_field(c->table, index)).in_json) {
        column->twin = tag;
    }
    index_map_put(&c->by_name, hash64(name), column);
    return column;
}

struct json_column *json_columns_suffixed(struct json_columns *c, struct bytes name, struct err *e)
{
    buf_reset(&c->scratch);
    buf_put_bytes(&c->scratch, name);
    buf_put_bytes(&c->scratch, bytes_str(point_name_suffix(POINT_FIELD)));
    return json_columns_find(c, buf_bytes(&c->scratch), e);
}

/* Whether a JSON key with the name of the time column supplies the time. It does not in a table
 * that ingest created, so that later writes behave like the first. */
static bool takes_time_by_name(const struct json_columns *c)
{
    return c->table != NULL && c->request->time_field.size == 0 &&
           !(c->is_plain && c->table->joins_rows);
}

static struct json_column *column_of(struct json_columns *c, struct bytes name, struct err *e)
{
    if (c->time != NULL && is_named(name, c->request->time_field)) {
        return c->time;
    }
    struct json_column *column = json_columns_find(c, name, e);
    bool is_taken = column != NULL && column == c->time && !takes_time_by_name(c) &&
                    (c->table == NULL || !table_has_row_ids(c->table));
    return is_taken ? json_columns_suffixed(c, name, e) : column;
}

static bool is_key(const void *item, const void *key)
{
    const struct json_key *a = item;
    const struct json_key *b = key;
    return a->parent == b->parent && bytes_equal(a->written, b->written);
}

struct json_key *json_columns_key(struct json_columns *c, const struct json_key *parent,
                                  struct bytes written, struct err *e)
{
    struct json_key wanted = {.parent = parent, .written = written};
    uint64_t hash = hash64(written) + (3 * hash64(parent->name));
    struct json_key *key = index_map_find(&c->keys, hash, is_key, &wanted);
    if (key != NULL) {
        return key;
    }
    buf_reset(&c->scratch);
    if (parent != &c->root) {
        buf_put_bytes(&c->scratch, parent->name);
        buf_put_u8(&c->scratch, '_');
    }
    if (json_values_unquote(written, &c->scratch, e) != ERR_OK) {
        (void)err_wrap(e, "the name of a field");
        return NULL;
    }
    if (!has_room(&c->keys, buf_bytes(&c->scratch), e)) {
        return NULL;
    }
    /* Copy the name, because column_of() reuses c->scratch. */
    uint8_t name[LIMIT_SCHEMA_NAME_SIZE_MAX] = {0};
    size_t size = c->scratch.size;
    if (size > 0) {
        memcpy(name, c->scratch.data, size);
    }
    wanted.column = column_of(c, bytes_of(name, size), e);
    if (wanted.column == NULL) {
        return NULL;
    }
    wanted.name = copy_name(c, bytes_of(name, size));
    wanted.is_skipped = is_skipped(c, wanted.name);
    key = arena_take(&c->arena, sizeof *key);
    *key = wanted;
    index_map_put(&c->keys, hash, key);
    return key;
}

/* Finds the column that receives a record's time. An ordinary table uses the column called 'named',
 * if it has one. */
static bool find_time(const struct table *t, struct bytes named, struct stored_index *index)
{
    return (table_has_row_ids(t) && named.size > 0 && table_find_field(t, named, index) &&
            !table_field_is_hidden(t, *index)) ||
           sql_record_find_time(t, index);
}

void json_columns_start(struct json_columns *c, const struct json_request *request,
                        const struct table *table, struct bytes time_name)
{
    json_columns_deinit(c);
    *c = (struct json_columns){.request = request,
                               .table = table,
                               .is_plain = table == NULL || !table->declared.needs_sql,
                               .root.name = bytes_str("")};
    struct stored_index index;
    if (table != NULL) {
        if (!find_time(table, request->time_field.size > 0 ? time_name : bytes_str(""), &index)) {
            return;
        }
        time_name = bytes_str(table_field(table, index).name);
    }
    c->time = json_columns_find(c, time_name, NULL);
    CHECK(c->time != NULL);
    c->time->is_tag = false;
    c->time->twin = NULL;
}
