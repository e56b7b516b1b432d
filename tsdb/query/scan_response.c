/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/scan_response.h"

#include "base/check.h"
#include "proto/wire.h"
#include "tsdb/catalog/series.h"

/* Fields of tidemark.v1.ScanResponse. */
enum {
    FIELD_TAG_NAMES = 1,
    FIELD_TAG_TYPES = 2,
    FIELD_INDEX = 3,
    FIELD_SERIES = 4,
    FIELD_SERIES_OF_ROW = 5,
    FIELD_COLUMNS = 6,
    FIELD_ROWS = 7,
    FIELD_DONE = 8,
    FIELD_ROWS_TOTAL = 9,
};

/* Fields of tidemark.v1.Column. */
enum {
    COLUMN_NAME = 1,
    COLUMN_INT64 = 2,
    COLUMN_DOUBLE = 3,
    COLUMN_BOOL = 4,
    COLUMN_STRING = 5,
    COLUMN_NULLS = 6,
    COLUMN_TYPE = 7,
    COLUMN_FLOAT = 8,
};

struct tag_choice scan_response_all_tags(const struct table *t, uint32_t places[LIMIT_TAGS_MAX])
{
    for (size_t i = 0; i < t->tag_count; i++) {
        places[i] = (uint32_t)i;
    }
    return (struct tag_choice){t, places, t->tag_count};
}

void scan_response_put_head(struct buf *b, const struct tag_choice *tags, uint64_t index)
{
    for (size_t i = 0; i < tags->count; i++) {
        wire_put_item(b, FIELD_TAG_NAMES, bytes_str(tags->table->tags[tags->places[i]].name));
    }
    size_t types = wire_begin(b, FIELD_TAG_TYPES);
    for (size_t i = 0; i < tags->count; i++) {
        buf_put_varint(b, (uint64_t)tags->table->tags[tags->places[i]].type);
    }
    wire_end(b, types);
    wire_put_uint(b, FIELD_INDEX, index);
}

void scan_response_put_series(struct buf *b, const struct tag_choice *tags, struct bytes encoded)
{
    uint8_t nulls[(LIMIT_TAGS_MAX + 7) / 8] = {0};
    bool any_null = false;
    struct buf text = {0};
    size_t mark = wire_begin(b, FIELD_SERIES);
    for (size_t i = 0; i < tags->count; i++) {
        const struct tag *tag = &tags->table->tags[tags->places[i]];
        struct bytes value;
        buf_reset(&text);
        if (tags_find(encoded, tag->id, &value)) {
            bool good = value_print_tag(tag->type, value, &text);
            CHECK(good);
        } else {
            nulls[i / 8] |= (uint8_t)(1U << (i % 8));
            any_null = true;
        }
        wire_put_item(b, 1, buf_bytes(&text));
    }
    if (any_null) {
        wire_put_item(b, 2, bytes_of(nulls, (tags->count + 7) / 8));
    }
    wire_end(b, mark);
    buf_deinit(&text);
}

static size_t varint_size(uint64_t v)
{
    size_t size = 1;
    for (; v >= 0x80; v >>= 7) {
        size++;
    }
    return size;
}

void scan_response_put_places(struct buf *b, const uint32_t *places, size_t row_count)
{
    size_t size = 0;
    for (size_t i = 0; i < row_count; i++) {
        size += varint_size(places[i]);
    }
    wire_put_tag(b, FIELD_SERIES_OF_ROW, WIRE_BYTES);
    buf_put_varint(b, size);
    buf_reserve(b, size);
    for (size_t i = 0; i < row_count; i++) {
        buf_put_varint(b, places[i]);
    }
}

static void put_words(struct buf *b, uint32_t field, const uint64_t *words, size_t count)
{
    wire_put_tag(b, field, WIRE_BYTES);
    buf_put_varint(b, count * 8);
    uint8_t *p = buf_extend(b, count * 8);
#if __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__
    memcpy(p, words, count * 8);
#else
    for (size_t i = 0; i < count; i++) {
        bytes_put_u64(p + i * 8, words[i]);
    }
#endif
}

static void put_floats(struct buf *b, const uint64_t *words, size_t count)
{
    wire_put_tag(b, COLUMN_FLOAT, WIRE_BYTES);
    buf_put_varint(b, count * 4);
    uint8_t *p = buf_extend(b, count * 4);
    for (size_t i = 0; i < count; i++) {
        bytes_put_u32(p + i * 4, (uint32_t)words[i]);
    }
}

static void put_bools(struct buf *b, const uint64_t *words, size_t count)
{
    wire_put_tag(b, COLUMN_BOOL, WIRE_BYTES);
    buf_put_varint(b, count);
    uint8_t *p = buf_extend(b, count);
    for (size_t i = 0; i < count; i++) {
        p[i] = (uint8_t)words[i];
    }
}

static void put_nulls(struct buf *b, const uint8_t *nulls, size_t count)
{
    size_t size = (count + 7) / 8;
    wire_put_tag(b, COLUMN_NULLS, WIRE_BYTES);
    buf_put_varint(b, size);
    uint8_t *p = buf_extend(b, size);
    memset(p, 0, size);
    for (size_t i = 0; i < count; i++) {
        p[i / 8] |= (uint8_t)((nulls[i] != 0 ? 1U : 0U) << (i % 8));
    }
}

static void put_strings(struct buf *b, const struct answer_column *c, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        bool null = c->nulls != NULL && c->nulls[i] != 0;
        wire_put_item(b, COLUMN_STRING,
                      null ? (struct bytes){0} : rows_string(c->rows, c->words[i]));
    }
}

void scan_response_put_column(struct buf *b, const struct answer_column *c, size_t row_count)
{
    size_t mark = wire_begin(b, FIELD_COLUMNS);
    wire_put_str(b, COLUMN_NAME, c->name);
    switch (c->type) {
    case VALUE_TIMESTAMP:
    case VALUE_INT64:
    case VALUE_INT32:
    case VALUE_INT16:
        put_words(b, COLUMN_INT64, c->words, row_count);
        break;
    case VALUE_DOUBLE:
        put_words(b, COLUMN_DOUBLE, c->words, row_count);
        break;
    case VALUE_FLOAT:
        put_floats(b, c->words, row_count);
        break;
    case VALUE_BOOL:
        put_bools(b, c->words, row_count);
        break;
    case VALUE_STRING:
    case VALUE_BYTES:
        put_strings(b, c, row_count);
        break;
    case VALUE_TYPE_END:
        break;
    }
    if (c->nulls != NULL) {
        put_nulls(b, c->nulls, row_count);
    }
    wire_put_uint(b, COLUMN_TYPE, (uint64_t)c->type);
    wire_end(b, mark);
}

void scan_response_put_row_count(struct buf *b, size_t row_count)
{
    wire_put_uint(b, FIELD_ROWS, row_count);
}

void scan_response_put_end(struct buf *b, uint64_t rows_total)
{
    wire_put_uint(b, FIELD_DONE, 1);
    wire_put_uint(b, FIELD_ROWS_TOTAL, rows_total);
}
