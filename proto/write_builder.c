/* SPDX-License-Identifier: Apache-2.0 */
/* Builds a columnar WriteRequest row by row, and deduplicates its series with a hash table. */
#include "proto/write_builder.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/mem.h"
#include "base/short_copy.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"

enum {
    SLOT_COUNT_MIN = 4,
    FIELD_HEADS_SIZE = 32 /* upper bound on the protobuf tags and sizes of one column */
};

void write_builder_init(struct write_builder *b, size_t column_capacity)
{
    *b = (struct write_builder){.column_capacity = column_capacity};
    b->columns = column_capacity > 0 ? mem_array(column_capacity, sizeof *b->columns) : NULL;
}

void write_builder_deinit(struct write_builder *b)
{
    for (size_t i = 0; i < b->column_count; i++) {
        buf_deinit(&b->columns[i].values);
        buf_deinit(&b->columns[i].nulls);
    }
    mem_free(b->columns);
    mem_free(b->slots);
    buf_deinit(&b->head);
    buf_deinit(&b->tags);
    buf_deinit(&b->series);
    buf_deinit(&b->series_of_row);
}

void write_builder_set_table(struct write_builder *b, struct bytes database, struct bytes table,
                             uint64_t table_id)
{
    buf_reset(&b->head);
    wire_put_bytes(&b->head, PB_WRITE_REQUEST_DATABASE, database);
    wire_put_bytes(&b->head, PB_WRITE_REQUEST_TABLE, table);
    wire_put_fixed64(&b->head, PB_WRITE_REQUEST_TABLE_ID, table_id);
}

void write_builder_add_tag(struct write_builder *b, struct bytes name)
{
    wire_put_item(&b->head, PB_WRITE_REQUEST_TAG_NAMES, name);
}

struct built_column *write_builder_add_column(struct write_builder *b, struct bytes name,
                                              enum value_type type)
{
    CHECK(b->column_count < b->column_capacity);
    CHECK(value_type_is_valid(type));
    b->columns[b->column_count] = (struct built_column){.name = name, .type = type};
    return &b->columns[b->column_count++];
}

/* --- values --- */

static uint8_t *extend(struct buf *b, size_t size)
{
    if (b->capacity - b->size < size) {
        buf_reserve(b, size);
    }
    b->size += size;
    return b->data + b->size - size;
}

/* Appends an item of a repeated field, with a fast path for the usual one-byte size. */
static void put_item(struct buf *b, uint32_t field, struct bytes item)
{
    if (item.size >= 0x80) {
        wire_put_item(b, field, item);
        return;
    }
    uint8_t *at = extend(b, item.size + WIRE_SHORT_HEAD_SIZE);
    at[0] = (uint8_t)(field << 3 | WIRE_BYTES);
    at[1] = (uint8_t)item.size;
    (void)short_copy(at + WIRE_SHORT_HEAD_SIZE, item);
}

void write_builder_put_tag(struct write_builder *b, struct bytes text)
{
    CHECK(b->tag_count < LIMIT_TAGS_MAX);
    put_item(&b->tags, PB_SERIES_TAGS_VALUES, text);
    b->tag_count++;
}

void write_builder_put_null_tag(struct write_builder *b)
{
    size_t place = b->tag_count;
    write_builder_put_tag(b, (struct bytes){0});
    b->tag_nulls[place / 8] |= (uint8_t)(1U << (place % 8));
    b->null_tag_count++;
}

void write_builder_put_long(struct write_builder *b, struct built_column *c, struct bytes value)
{
    c->last_start = c->values.size;
    put_item(&c->values, PB_COLUMN_STRING_VALUES, value);
    b->values_size += c->values.size - c->last_start;
    c->count++;
}

void write_builder_put_null(struct write_builder *b, struct built_column *c)
{
    size_t row = c->count;
    if (c->nulls.size <= row / 8) {
        buf_put_zeros(&c->nulls, (row / 8) + 1 - c->nulls.size);
    }
    c->nulls.data[row / 8] |= (uint8_t)(1U << (row % 8));
    if (value_is_long(c->type)) {
        write_builder_put_long(b, c, (struct bytes){0});
    } else {
        write_builder_put_word(b, c, 0);
    }
}

/* --- series and rows --- */

static void forget_tags(struct write_builder *b)
{
    if (b->null_tag_count > 0) {
        memset(b->tag_nulls, 0, (b->tag_count + 7) / 8);
    }
    b->tags.size = 0;
    b->tag_count = 0;
    b->null_tag_count = 0;
}

static void finish_tags(struct write_builder *b)
{
    if (b->null_tag_count > 0) {
        wire_put_bytes(&b->tags, PB_SERIES_TAGS_NULLS,
                       bytes_of(b->tag_nulls, (b->tag_count + 7) / 8));
    }
}

size_t write_builder_add_series(struct write_builder *b)
{
    finish_tags(b);
    put_item(&b->series, PB_WRITE_REQUEST_SERIES, buf_bytes(&b->tags));
    forget_tags(b);
    return b->series_count++;
}

void write_builder_add_row(struct write_builder *b, size_t series)
{
    CHECK(series < b->series_count);
    for (; series >= 0x80; series >>= 7) {
        *extend(&b->series_of_row, 1) = (uint8_t)(series | 0x80);
    }
    *extend(&b->series_of_row, 1) = (uint8_t)series;
    b->row_count++;
}

static bool is_current_series(const struct write_builder *b, const struct built_series *s)
{
    return s->size == b->tags.size &&
           (s->size == 0 || memcmp(b->series.data + s->offset, b->tags.data, s->size) == 0);
}

static void grow_slots(struct write_builder *b)
{
    size_t count = b->slot_count > 0 ? b->slot_count * 2 : SLOT_COUNT_MIN;
    struct built_series *slots = mem_array(count, sizeof *slots);
    for (size_t i = 0; i < b->slot_count; i++) {
        size_t at = b->slots[i].hash & (count - 1);
        while (b->slots[i].number != 0 && slots[at].number != 0) {
            at = (at + 1) & (count - 1);
        }
        if (b->slots[i].number != 0) {
            slots[at] = b->slots[i];
        }
    }
    mem_free(b->slots);
    b->slots = slots;
    b->slot_count = count;
}

static struct built_series find_series(struct write_builder *b)
{
    while (b->series_count * 2 >= b->slot_count) {
        grow_slots(b);
    }
    uint64_t hash = b->tags.size > 0 ? hash64(buf_bytes(&b->tags)) : 0;
    size_t at = hash & (b->slot_count - 1);
    for (; b->slots[at].number != 0; at = (at + 1) & (b->slot_count - 1)) {
        if (b->slots[at].hash == hash && is_current_series(b, &b->slots[at])) {
            return b->slots[at];
        }
    }
    put_item(&b->series, PB_WRITE_REQUEST_SERIES, buf_bytes(&b->tags));
    b->slots[at] = (struct built_series){hash, (uint32_t)(b->series.size - b->tags.size),
                                         (uint32_t)b->tags.size, (uint32_t)++b->series_count};
    return b->slots[at];
}

void write_builder_end_row(struct write_builder *b)
{
    finish_tags(b);
    if (b->last.number == 0 || !is_current_series(b, &b->last)) {
        b->last = find_series(b);
    }
    forget_tags(b);
    write_builder_add_row(b, b->last.number - 1);
}

void write_builder_drop_row(struct write_builder *b)
{
    size_t row = b->row_count;
    for (size_t i = 0; i < b->column_count; i++) {
        struct built_column *c = &b->columns[i];
        if (c->count <= row) {
            continue;
        }
        CHECK(c->count == row + 1);
        size_t size = value_is_long(c->type) ? c->values.size - c->last_start
                                             : value_types[c->type].wire_size;
        c->values.size -= size;
        b->values_size -= size;
        c->count = row;
        if (c->nulls.size > row / 8) {
            c->nulls.data[row / 8] &= (uint8_t)~(1U << (row % 8));
        }
        while (c->nulls.size > 0 && c->nulls.data[c->nulls.size - 1] == 0) {
            c->nulls.size--;
        }
    }
    forget_tags(b);
}

/* --- the request --- */

static void encode_column(const struct built_column *c, struct buf *out)
{
    size_t mark = wire_begin(out, PB_WRITE_REQUEST_COLUMNS);
    wire_put_bytes(out, PB_COLUMN_NAME, c->name);
    if (value_is_long(c->type)) {
        buf_put_bytes(out, buf_bytes(&c->values));
    } else {
        wire_put_bytes(out, value_types[c->type].wire_field, buf_bytes(&c->values));
    }
    if (c->nulls.size > 0) {
        size_t size = (c->count + 7) / 8;
        wire_put_tag(out, PB_COLUMN_NULLS, WIRE_BYTES);
        buf_put_varint(out, size);
        buf_put_bytes(out, buf_bytes(&c->nulls));
        buf_put_zeros(out, size - c->nulls.size);
    }
    wire_end(out, mark);
}

void write_builder_encode(const struct write_builder *b, struct buf *out)
{
    size_t size = b->head.size + write_builder_size(b) + FIELD_HEADS_SIZE;
    for (size_t i = 0; i < b->column_count; i++) {
        const struct built_column *c = &b->columns[i];
        size += c->count > 0 ? c->name.size + FIELD_HEADS_SIZE + ((c->count + 7) / 8) : 0;
    }
    buf_reserve(out, size);
    buf_put_bytes(out, buf_bytes(&b->head));
    buf_put_bytes(out, buf_bytes(&b->series));
    if (b->series_count > 1) {
        wire_put_bytes(out, PB_WRITE_REQUEST_SERIES_OF_ROW, buf_bytes(&b->series_of_row));
    }
    for (size_t i = 0; i < b->column_count; i++) {
        if (b->columns[i].count > 0) {
            encode_column(&b->columns[i], out);
        }
    }
}

void write_builder_reset(struct write_builder *b)
{
    for (size_t i = 0; i < b->column_count; i++) {
        buf_reset(&b->columns[i].values);
        buf_reset(&b->columns[i].nulls);
        b->columns[i].count = 0;
    }
    if (b->slots != NULL) {
        memset(b->slots, 0, b->slot_count * sizeof *b->slots);
    }
    forget_tags(b);
    buf_reset(&b->series);
    buf_reset(&b->series_of_row);
    b->row_count = 0;
    b->series_count = 0;
    b->values_size = 0;
    b->last = (struct built_series){0};
}

/* --- columns from arrays --- */

void write_builder_pack_words(enum value_type type, const uint64_t *words, size_t count,
                              struct buf *out)
{
    size_t size = value_types[type].wire_size;
    CHECK(size > 0);
    wire_put_tag(out, value_types[type].wire_field, WIRE_BYTES);
    buf_put_varint(out, count * size);
    /* Extra space, because each value is stored as a full 64-bit word. */
    buf_reserve(out, (count * size) + sizeof *words);
    uint8_t *at = buf_extend(out, count * size);
    if (size == sizeof *words && count > 0 && __BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__) {
        memcpy(at, words, count * size);
        return;
    }
    for (size_t i = 0; i < count; i++) {
        bytes_put_u64(at + (i * size), words[i]);
    }
}

void write_builder_append_column(const struct array_column *c, struct buf *request)
{
    size_t mark = wire_begin(request, PB_WRITE_REQUEST_COLUMNS);
    wire_put_bytes(request, PB_COLUMN_NAME, c->name);
    if (value_is_long(c->type)) {
        for (size_t i = 0; i < c->count; i++) {
            put_item(request, PB_COLUMN_STRING_VALUES, c->longs[i]);
        }
    } else {
        write_builder_pack_words(c->type, c->words, c->count, request);
    }
    if (c->nulls != NULL) {
        wire_put_bytes(request, PB_COLUMN_NULLS, bytes_of(c->nulls, (c->count + 7) / 8));
    }
    wire_end(request, mark);
}
