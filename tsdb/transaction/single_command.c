/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/single_command.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/transaction.h"
#include "proto/wire.h"
#include "tsdb/core/index_map.h"
#include "tsdb/store/write_batch.h"

/* A column of the joined write. Rows that lack it are null. */
struct joined_column {
    size_t row_count;
    struct buf values; /* packed; of strings, whole fields */
    struct buf nulls;
};

struct joined_series {
    struct bytes key;
    size_t place;
};

struct joined {
    const struct table *table;
    struct joined_column *columns; /* by place in the table */
    size_t row_count;
    size_t size;
    struct buf series; /* whole fields */
    struct buf series_of_row;
    struct index_map by_key; /* of struct joined_series */
    struct arena arena;
};

static enum err_code refuse(struct err *e)
{
    return err_set(e, ERR_UNSUPPORTED, "the steps do not fit in one command");
}

/* --- series --- */

static void put_series(struct joined *j, struct bytes tags)
{
    struct buf text = {0};
    uint8_t nulls[LIMIT_TAGS_MAX / 8] = {0};
    size_t mark = wire_begin(&j->series, PB_WRITE_REQUEST_SERIES);
    for (size_t i = 0; i < j->table->tag_count; i++) {
        const struct tag *tag = &j->table->tags[i];
        struct bytes stored;
        buf_reset(&text);
        if (!tags_find(tags, tag->id, &stored) || !value_print_tag(tag->type, stored, &text)) {
            nulls[i / 8] |= (uint8_t)(1U << (i % 8));
        }
        wire_put_item(&j->series, PB_SERIES_TAGS_VALUES, buf_bytes(&text));
    }
    wire_put_bytes(&j->series, PB_SERIES_TAGS_NULLS,
                   bytes_of(nulls, (j->table->tag_count + 7) / 8));
    wire_end(&j->series, mark);
    buf_deinit(&text);
}

static bool has_key(const void *item, const void *key)
{
    return bytes_equal(((const struct joined_series *)item)->key, *(const struct bytes *)key);
}

/* The first mention of a series gives its other tags, as it does across writes. */
static size_t place_of(struct joined *j, const struct write_series *s)
{
    struct joined_series *found = index_map_find(&j->by_key, s->hash, has_key, &s->key);
    if (found == NULL) {
        found = arena_take(&j->arena, sizeof *found);
        *found = (struct joined_series){arena_copy(&j->arena, s->key), j->by_key.count};
        index_map_put(&j->by_key, s->hash, found);
        put_series(j, s->tags);
    }
    return found->place;
}

/* --- columns --- */

/* 'from' NULL: a null. */
static void put_value(struct joined *j, size_t place, const struct write_column *from, size_t row)
{
    struct joined_column *c = &j->columns[place];
    enum value_type type = j->table->columns[place].type;
    bool null = from == NULL || write_column_is_null(from, row);
    size_t before = c->values.size;
    if (c->row_count % 8 == 0) {
        buf_put_u8(&c->nulls, 0);
    }
    c->nulls.data[c->row_count / 8] |= (uint8_t)(null ? 1U << (c->row_count % 8) : 0);
    c->row_count++;
    if (value_is_long(type)) {
        wire_put_item(&c->values, PB_COLUMN_STRING_VALUES,
                      null ? (struct bytes){0} : from->strings[row]);
    } else if (type == VALUE_BOOL) {
        buf_put_u8(&c->values, null ? 0 : from->values.data[row]);
    } else if (type == VALUE_FLOAT) {
        buf_put_u32(&c->values, null ? 0 : (uint32_t)bytes_get_u64(from->values.data + 8 * row));
    } else {
        buf_put_u64(&c->values, null ? 0 : bytes_get_u64(from->values.data + 8 * row));
    }
    j->size += c->values.size - before;
}

static bool is_too_large(const struct joined *j)
{
    return j->size > LIMIT_MESSAGE_SIZE_MAX || j->row_count > LIMIT_WRITE_ROWS_MAX;
}

static void fill_column(struct joined *j, size_t place)
{
    while (j->columns[place].row_count < j->row_count && !is_too_large(j)) {
        put_value(j, place, NULL, 0);
    }
}

static void add_batch(struct joined *j, const struct write_batch *w)
{
    for (size_t i = 0; i < w->column_count; i++) {
        fill_column(j, w->columns[i].place);
        for (size_t row = 0; row < w->row_count; row++) {
            put_value(j, w->columns[i].place, &w->columns[i], row);
        }
    }
    for (size_t row = 0; row < w->row_count; row++) {
        buf_put_varint(&j->series_of_row, place_of(j, write_batch_series(w, row)));
    }
    j->row_count += w->row_count;
}

static uint32_t field_of(enum value_type type)
{
    static const uint32_t fields[VALUE_TYPE_END] = {
        [VALUE_DOUBLE] = PB_COLUMN_DOUBLE_VALUES,
        [VALUE_FLOAT] = PB_COLUMN_FLOAT_VALUES,
        [VALUE_BOOL] = PB_COLUMN_BOOL_VALUES,
        [VALUE_UINT64] = PB_COLUMN_UINT64_VALUES,
    };
    return fields[type] != 0 ? fields[type] : PB_COLUMN_INT64_VALUES;
}

static void put_column(struct joined *j, size_t place, struct buf *out)
{
    const struct column *definition = &j->table->columns[place];
    const struct joined_column *c = &j->columns[place];
    fill_column(j, place);
    size_t mark = wire_begin(out, PB_WRITE_REQUEST_COLUMNS);
    wire_put_str(out, PB_COLUMN_NAME, definition->name);
    if (value_is_long(definition->type)) {
        buf_put_bytes(out, buf_bytes(&c->values));
    } else {
        wire_put_bytes(out, field_of(definition->type), buf_bytes(&c->values));
    }
    wire_put_bytes(out, PB_COLUMN_NULLS, buf_bytes(&c->nulls));
    wire_end(out, mark);
}

static void put_request(struct joined *j, struct buf *out)
{
    const struct table *t = j->table;
    wire_put_str(out, PB_WRITE_REQUEST_DATABASE, t->database);
    wire_put_str(out, PB_WRITE_REQUEST_TABLE, t->name);
    wire_put_fixed64(out, PB_WRITE_REQUEST_TABLE_ID, t->id);
    for (size_t i = 0; i < t->tag_count; i++) {
        wire_put_item(out, PB_WRITE_REQUEST_TAG_NAMES, bytes_str(t->tags[i].name));
    }
    buf_put_bytes(out, buf_bytes(&j->series));
    wire_put_bytes(out, PB_WRITE_REQUEST_SERIES_OF_ROW, buf_bytes(&j->series_of_row));
    for (size_t place = 0; place < t->column_count; place++) {
        if (j->columns[place].row_count > 0) {
            put_column(j, place, out);
        }
    }
}

/* --- commands --- */

static void close_joined(struct joined *j)
{
    for (size_t i = 0; j->table != NULL && i < j->table->column_count; i++) {
        buf_deinit(&j->columns[i].values);
        buf_deinit(&j->columns[i].nulls);
    }
    mem_free(j->columns);
    buf_deinit(&j->series);
    buf_deinit(&j->series_of_row);
    index_map_deinit(&j->by_key);
    arena_deinit(&j->arena);
}

static enum err_code add_step(struct joined *j, const struct catalog *catalog,
                              const struct step *step, struct write_batch *w, struct err *e)
{
    enum err_code code =
        step->kind == STEP_WRITE ? write_batch_read(w, catalog, step->body, e) : refuse(e);
    if (code != ERR_OK) {
        return code;
    }
    CHECK(w->table != NULL);
    if (j->table == NULL) {
        j->table = w->table;
        j->columns = mem_array(w->table->column_count, sizeof *j->columns);
    }
    if (j->table != w->table || is_too_large(j)) {
        return refuse(e);
    }
    add_batch(j, w);
    return ERR_OK;
}

static enum err_code make_write(const struct catalog *catalog, struct bytes steps, struct buf *out,
                                struct err *e)
{
    struct joined j = {0};
    struct write_batch w = {0};
    struct cursor c = cursor_of(steps);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c.size > 0) {
        struct step step;
        code = transaction_next_step(&c, &step, e);
        code = code == ERR_OK ? add_step(&j, catalog, &step, &w, e) : code;
    }
    if (code == ERR_OK) {
        CHECK(j.table != NULL);
        put_request(&j, out);
        code = is_too_large(&j) || out->size > LIMIT_MESSAGE_SIZE_MAX ? refuse(e) : ERR_OK;
    }
    write_batch_deinit(&w);
    close_joined(&j);
    return code;
}

static enum err_code make_delete(struct bytes body, struct buf *out, struct err *e)
{
    struct series_change change;
    enum err_code code = transaction_read_change(body, &change, e);
    if (code != ERR_OK || !change.all_series) {
        return code != ERR_OK ? code : refuse(e);
    }
    wire_put_bytes(out, PB_DELETE_REQUEST_DATABASE, change.database);
    wire_put_bytes(out, PB_DELETE_REQUEST_TABLE, change.table);
    wire_put_fixed64(out, PB_DELETE_REQUEST_TABLE_ID, change.table_id);
    wire_put_uint(out, PB_DELETE_REQUEST_HAS_FROM, 1);
    wire_put_fixed64(out, PB_DELETE_REQUEST_FROM, (uint64_t)change.first);
    if (change.last < INT64_MAX) {
        wire_put_uint(out, PB_DELETE_REQUEST_HAS_UNTIL, 1);
        wire_put_fixed64(out, PB_DELETE_REQUEST_UNTIL, (uint64_t)(change.last + 1));
    }
    return ERR_OK;
}

enum err_code single_command_make(const struct catalog *catalog, struct bytes steps,
                                  enum command_kind *kind, struct buf *out, struct err *e)
{
    CHECK(steps.size > 0);
    struct cursor c = cursor_of(steps);
    struct step first;
    enum err_code code = transaction_next_step(&c, &first, e);
    if (code != ERR_OK) {
        return code;
    }
    *kind = first.kind == STEP_DELETE && c.size == 0 ? COMMAND_DELETE : COMMAND_WRITE;
    return *kind == COMMAND_DELETE ? make_delete(first.body, out, e)
                                   : make_write(catalog, steps, out, e);
}
