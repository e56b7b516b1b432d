/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the series and columns of a scan's batch as a protobuf ScanResponse. */
#include "tsdb/query/scan_response.h"

#include "base/check.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "proto/write_builder.h"
#include "tsdb/catalog/series.h"

static const struct tag *tag_at(const struct scan_batch *batch, size_t i)
{
    return &batch->table->tags[batch->tag_positions[i]];
}

static void put_head(struct buf *b, const struct scan_batch *batch)
{
    for (size_t i = 0; i < batch->tag_count; i++) {
        wire_put_item(b, PB_SCAN_RESPONSE_TAG_NAMES, bytes_str(tag_at(batch, i)->name));
    }
    size_t types = wire_begin(b, PB_SCAN_RESPONSE_TAG_TYPES);
    for (size_t i = 0; i < batch->tag_count; i++) {
        buf_put_varint(b, (uint64_t)tag_at(batch, i)->type);
    }
    wire_end(b, types);
    wire_put_uint(b, PB_SCAN_RESPONSE_INDEX, batch->index);
}

/* The tags are usually wanted in the order in which they are stored, so it tries the next one first. */
static bool find_tag(struct bytes tags, struct cursor *next, uint32_t id, struct bytes *value)
{
    struct cursor after = *next;
    uint32_t found = 0;
    if (tags_next(&after, &found, value) && found == id) {
        *next = after;
        return true;
    }
    return tags_find(tags, id, value);
}

/* 'text' is scratch memory. */
static void put_series(struct buf *b, const struct scan_batch *batch, struct bytes tags,
                       struct buf *text)
{
    uint8_t nulls[(LIMIT_TAGS_MAX + 7) / 8] = {0};
    bool any_null = false;
    struct cursor next = cursor_of(tags);
    size_t mark = wire_begin(b, PB_SCAN_RESPONSE_SERIES);
    for (size_t i = 0; i < batch->tag_count; i++) {
        const struct tag *tag = tag_at(batch, i);
        struct bytes value;
        buf_reset(text);
        if (find_tag(tags, &next, tag->id, &value)) {
            bool good = value_print_tag(tag->type, value, text);
            CHECK(good);
        } else {
            nulls[i / 8] |= (uint8_t)(1U << (i % 8));
            any_null = true;
        }
        wire_put_item(b, PB_SERIES_TAGS_VALUES, buf_bytes(text));
    }
    if (any_null) {
        wire_put_item(b, PB_SERIES_TAGS_NULLS, bytes_of(nulls, (batch->tag_count + 7) / 8));
    }
    wire_end(b, mark);
}

static void put_series_of_row(struct buf *b, const uint32_t *positions, size_t row_count)
{
    size_t size = 0;
    for (size_t i = 0; i < row_count; i++) {
        size += bytes_varint_size(positions[i]);
    }
    wire_put_tag(b, PB_SCAN_RESPONSE_SERIES_OF_ROW, WIRE_BYTES);
    buf_put_varint(b, size);
    buf_reserve(b, size);
    for (size_t i = 0; i < row_count; i++) {
        buf_put_varint(b, positions[i]);
    }
}

static void put_nulls(struct buf *b, const uint8_t *nulls, size_t count)
{
    size_t size = (count + 7) / 8;
    wire_put_tag(b, PB_COLUMN_NULLS, WIRE_BYTES);
    buf_put_varint(b, size);
    uint8_t *p = buf_extend(b, size);
    memset(p, 0, size);
    for (size_t i = 0; i < count; i++) {
        p[i / 8] |= (uint8_t)((nulls[i] != 0 ? 1U : 0U) << (i % 8));
    }
}

static void put_strings(struct buf *b, const struct scan_batch *batch, const struct batch_column *c)
{
    size_t count = batch->row_count;
    for (size_t i = 0; i < count; i++) {
        bool null = c->nulls != NULL && c->nulls[i] != 0;
        wire_put_item(b, PB_COLUMN_STRING_VALUES,
                      null ? (struct bytes){0} : scan_batch_string(batch, c->words[i]));
    }
}

static void put_column(struct buf *b, const struct scan_batch *batch, const struct batch_column *c)
{
    size_t row_count = batch->row_count;
    size_t mark = wire_begin(b, PB_SCAN_RESPONSE_COLUMNS);
    wire_put_str(b, PB_COLUMN_NAME, c->name);
    if (value_is_long(c->type)) {
        put_strings(b, batch, c);
    } else {
        write_builder_pack_words(c->type, c->words, row_count, b);
    }
    if (c->nulls != NULL) {
        put_nulls(b, c->nulls, row_count);
    }
    wire_put_uint(b, PB_COLUMN_TYPE, (uint64_t)c->type);
    wire_end(b, mark);
}

static void put_rows(struct buf *b, const struct scan_batch *batch)
{
    struct buf text = {0};
    for (size_t i = 0; i < batch->series_count; i++) {
        put_series(b, batch, batch->series[i].tags, &text);
    }
    buf_deinit(&text);
    if (batch->series_of_row != NULL) {
        put_series_of_row(b, batch->series_of_row, batch->row_count);
    }
    for (size_t i = 0; i < batch->column_count; i++) {
        put_column(b, batch, &batch->columns[i]);
    }
    wire_put_uint(b, PB_SCAN_RESPONSE_ROWS, batch->row_count);
}

void scan_response_encode(const struct scan_batch *batch, struct buf *out)
{
    if (batch->first) {
        put_head(out, batch);
    }
    if (batch->row_count > 0) {
        put_rows(out, batch);
    }
    if (batch->done) {
        wire_put_uint(out, PB_SCAN_RESPONSE_DONE, 1);
        wire_put_uint(out, PB_SCAN_RESPONSE_ROWS_TOTAL, batch->rows_total);
    }
}
