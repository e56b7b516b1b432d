/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/request_builder.h"

#include "base/mem.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "tsdb/core/index_map.h"
#include "tsdb/store/memtable.h"

struct built_column {
    size_t row_count;
    struct buf values; /* packed; of strings, whole fields */
    struct buf nulls;
};

struct built_series {
    struct bytes key;
    size_t place;
};

struct request_builder {
    const struct table *table;
    struct built_column *columns; /* by place in the table */
    size_t row_count;
    size_t size;
    struct buf series; /* whole fields */
    struct buf series_of_row;
    struct index_map by_key; /* of struct built_series */
    struct arena arena;
};

struct request_builder *request_builder_open(const struct table *table)
{
    struct request_builder *b = mem_zalloc(sizeof *b);
    b->table = table;
    b->columns = mem_array(table->column_count, sizeof *b->columns);
    return b;
}

void request_builder_close(struct request_builder *b)
{
    if (b == NULL) {
        return;
    }
    for (size_t i = 0; i < b->table->column_count; i++) {
        buf_deinit(&b->columns[i].values);
        buf_deinit(&b->columns[i].nulls);
    }
    mem_free(b->columns);
    buf_deinit(&b->series);
    buf_deinit(&b->series_of_row);
    index_map_deinit(&b->by_key);
    arena_deinit(&b->arena);
    mem_free(b);
}

/* --- series --- */

static void put_series(struct request_builder *b, struct bytes tags)
{
    struct buf text = {0};
    uint8_t nulls[LIMIT_TAGS_MAX / 8] = {0};
    size_t mark = wire_begin(&b->series, PB_WRITE_REQUEST_SERIES);
    for (size_t i = 0; i < b->table->tag_count; i++) {
        const struct tag *tag = &b->table->tags[i];
        struct bytes stored;
        buf_reset(&text);
        if (!tags_find(tags, tag->id, &stored) || !value_print_tag(tag->type, stored, &text)) {
            nulls[i / 8] |= (uint8_t)(1U << (i % 8));
        }
        wire_put_item(&b->series, PB_SERIES_TAGS_VALUES, buf_bytes(&text));
    }
    wire_put_bytes(&b->series, PB_SERIES_TAGS_NULLS,
                   bytes_of(nulls, (b->table->tag_count + 7) / 8));
    wire_end(&b->series, mark);
    buf_deinit(&text);
}

static bool has_key(const void *item, const void *key)
{
    return bytes_equal(((const struct built_series *)item)->key, *(const struct bytes *)key);
}

/* The first mention of a series gives its other tags, as it does across writes. */
static size_t place_of(struct request_builder *b, const struct write_series *s)
{
    struct built_series *found = index_map_find(&b->by_key, s->hash, has_key, &s->key);
    if (found == NULL) {
        found = arena_take(&b->arena, sizeof *found);
        *found = (struct built_series){arena_copy(&b->arena, s->key), b->by_key.count};
        index_map_put(&b->by_key, s->hash, found);
        put_series(b, s->tags);
    }
    return found->place;
}

void request_builder_add_row(struct request_builder *b, const struct write_series *series)
{
    buf_put_varint(&b->series_of_row, place_of(b, series));
    b->row_count++;
}

/* --- columns --- */

static void put_value(struct request_builder *b, size_t place, bool null, uint64_t word,
                      struct bytes string)
{
    struct built_column *c = &b->columns[place];
    enum value_type type = b->table->columns[place].type;
    size_t before = c->values.size;
    if (c->row_count % 8 == 0) {
        buf_put_u8(&c->nulls, 0);
    }
    c->nulls.data[c->row_count / 8] |= (uint8_t)(null ? 1U << (c->row_count % 8) : 0);
    c->row_count++;
    if (value_is_long(type)) {
        wire_put_item(&c->values, PB_COLUMN_STRING_VALUES, string);
    } else if (type == VALUE_BOOL) {
        buf_put_u8(&c->values, (uint8_t)word);
    } else if (type == VALUE_FLOAT) {
        buf_put_u32(&c->values, (uint32_t)word);
    } else {
        buf_put_u64(&c->values, word);
    }
    b->size += c->values.size - before;
}

void request_builder_fill(struct request_builder *b, size_t place)
{
    while (b->columns[place].row_count < b->row_count && b->size <= LIMIT_MESSAGE_SIZE_MAX) {
        put_value(b, place, true, 0, (struct bytes){0});
    }
}

void request_builder_put_written(struct request_builder *b, const struct write_column *from,
                                 size_t row)
{
    bool null = write_column_is_null(from, row);
    struct bytes string = {0};
    uint64_t word = 0;
    if (!null && value_is_long(from->type)) {
        string = from->strings[row];
    } else if (!null) {
        word = from->type == VALUE_BOOL ? from->values.data[row]
                                        : bytes_get_u64(from->values.data + 8 * row);
    }
    put_value(b, from->place, null, word, string);
}

void request_builder_put_stored(struct request_builder *b, const struct rows *rows, size_t column,
                                size_t row)
{
    const struct rows_column *c = &rows->columns[column];
    bool null = c->nulls[row] != 0;
    put_value(b, c->place, null, null ? 0 : c->words[row],
              !null && value_is_long(c->type) ? rows_string(rows, c->words[row])
                                              : (struct bytes){0});
}

/* --- the request --- */

size_t request_builder_row_count(const struct request_builder *b)
{
    return b->row_count;
}

size_t request_builder_size(const struct request_builder *b)
{
    return b->size + b->series.size + b->series_of_row.size;
}

uint64_t request_builder_memory(const struct request_builder *b)
{
    return memtable_write_size(b->table->column_count, b->by_key.count, b->row_count);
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

static void put_column(struct request_builder *b, size_t place, struct buf *out)
{
    const struct column *definition = &b->table->columns[place];
    const struct built_column *c = &b->columns[place];
    request_builder_fill(b, place);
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

void request_builder_encode(struct request_builder *b, struct buf *out)
{
    const struct table *t = b->table;
    wire_put_str(out, PB_WRITE_REQUEST_DATABASE, t->database);
    wire_put_str(out, PB_WRITE_REQUEST_TABLE, t->name);
    wire_put_fixed64(out, PB_WRITE_REQUEST_TABLE_ID, t->id);
    for (size_t i = 0; i < t->tag_count; i++) {
        wire_put_item(out, PB_WRITE_REQUEST_TAG_NAMES, bytes_str(t->tags[i].name));
    }
    buf_put_bytes(out, buf_bytes(&b->series));
    wire_put_bytes(out, PB_WRITE_REQUEST_SERIES_OF_ROW, buf_bytes(&b->series_of_row));
    for (size_t place = 0; place < t->column_count; place++) {
        if (b->columns[place].row_count > 0) {
            put_column(b, place, out);
        }
    }
}
