/* SPDX-License-Identifier: Apache-2.0 */
/* The fast path that encodes float samples directly as write requests for a 'samples' table with
 * the default schema. */
#include "ingest/metrics/sample_requests.h"

#include "base/check.h"
#include "base/fast_path.h"
#include "base/short_copy.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "proto/write_builder.h"
#include "tsdb/metrics/metric_tables.h"

enum {
    KEY_SIZE_MAX = 16000, /* so that a series' length fits in a 2-byte varint */
    SERIES_OVERHEAD = 16, /* most encoded bytes of a series besides its key */
    ROW_SIZE = 20,
    NAMES_SIZE = 1024,
    NULLS_FIELD_SIZE = 3,
};

static bool is_usual_table(const struct table *t)
{
    bool is_usual = t->precision == METRIC_PRECISION && t->column_count == 2 &&
                    t->tag_count == METRIC_TAG_COUNT && t->columns[0].type == VALUE_TIMESTAMP &&
                    strcmp(t->columns[1].name, METRIC_VALUE_COLUMN) == 0 &&
                    t->columns[1].type == VALUE_DOUBLE && !t->columns[1].not_null;
    for (enum metric_tag i = 0; is_usual && i < METRIC_TAG_COUNT; i++) {
        const struct tag *tag = &t->tags[i];
        is_usual = strcmp(tag->name, metric_tag_name(i)) == 0 && tag->type == VALUE_STRING &&
                   tag->primary && tag->size_max >= KEY_SIZE_MAX &&
                   declared_characters_max(&tag->declared) == 0;
    }
    return is_usual;
}

bool sample_requests_fit(const struct table *t, const struct metric_write_rows *rows,
                         int64_t *latest_ms)
{
    bool fits = is_usual_table(t) && rows->key_size_max <= KEY_SIZE_MAX &&
                fast_path_take(FAST_PATH_SAMPLE_REQUESTS);
    for (size_t tag = METRIC_TAG_JOB; fits && tag <= METRIC_TAG_INSTANCE; tag++) {
        for (size_t i = 0; t->tags[tag].not_null && i < rows->count; i++) {
            /* Only job and instance can be empty. */
            fits &= rows->items[i].series->tags[tag].size > 0;
        }
    }
    *latest_ms = INT64_MIN;
    for (size_t i = 0; fits && i < rows->count; i++) {
        *latest_ms = rows->items[i].time_ms > *latest_ms ? rows->items[i].time_ms : *latest_ms;
    }
    return fits;
}

static size_t field_size(size_t value_size)
{
    return (value_size < 0x80 ? 2 : 3) + value_size;
}

static uint8_t *put_head(uint8_t *p, unsigned field, size_t size)
{
    *p++ = (uint8_t)(field << 3 | WIRE_BYTES);
    if (size >= 0x80) {
        *p++ = (uint8_t)(size | 0x80);
        size >>= 7;
    }
    *p++ = (uint8_t)size;
    return p;
}

static void put_series(const struct metric_write_series *s, struct buf *out)
{
    size_t size = 0;
    unsigned nulls = 0;
    for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
        size += field_size(s->tags[i].size);
        nulls |= s->tags[i].size == 0 ? 1U << i : 0;
    }
    size += nulls != 0 ? NULLS_FIELD_SIZE : 0;
    uint8_t *p = put_head(buf_extend(out, field_size(size)), PB_WRITE_REQUEST_SERIES, size);
#pragma GCC unroll 4
    for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
        p = short_copy(put_head(p, PB_SERIES_TAGS_VALUES, s->tags[i].size), s->tags[i]);
    }
    if (nulls != 0) {
        *put_head(p, PB_SERIES_TAGS_NULLS, 1) = (uint8_t)nulls;
    }
}

static void put_names(const struct table *t, struct buf *out)
{
    struct write_builder b;
    write_builder_init(&b, 0);
    write_builder_set_table(&b, bytes_str(t->database), bytes_str(t->name), t->id);
    for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
        write_builder_add_tag(&b, bytes_str(t->tags[i].name));
    }
    write_builder_encode(&b, out);
    write_builder_deinit(&b);
}

static void put_columns(const struct table *t, const struct metric_write_row *rows, size_t count,
                        struct buf *out)
{
    uint64_t *words = mem_alloc(2 * count * sizeof *words);
    uint8_t *nulls = mem_zalloc((count + 7) / 8);
    struct array_column times = {bytes_str(t->columns[0].name), VALUE_TIMESTAMP, count,
                                 .words = words};
    struct array_column values = {bytes_str(t->columns[1].name), VALUE_DOUBLE, count,
                                  .words = words + count};
    for (size_t i = 0; i < count; i++) {
        words[i] = (uint64_t)rows[i].time_ms;
        words[count + i] = rows[i].words[0];
        if (rows[i].words[0] == METRIC_STALE_BITS) {
            words[count + i] = 0;
            nulls[i / 8] |= (uint8_t)(1U << (i % 8));
            values.nulls = nulls;
        }
    }
    write_builder_append_column(&times, out);
    write_builder_append_column(&values, out);
    mem_free(words);
    mem_free(nulls);
}

size_t sample_requests_put(const struct table *t, const struct metric_write_rows *rows,
                           size_t first, size_t size_max, struct buf *out)
{
    CHECK(first < rows->count);
    const struct metric_write_row *row = rows->items + first;
    size_t left = rows->count - first;
    size_t likely_size = left * (row->series->key.size + SERIES_OVERHEAD + ROW_SIZE);
    buf_reserve(out, likely_size < size_max ? likely_size : size_max);
    put_names(t, out);
    struct buf places = {0};
    size_t series_count = 0;
    size_t count = 0;
    for (; count < left && count < LIMIT_WRITE_ROWS_MAX; count++) {
        const struct metric_write_series *s = row[count].series;
        if (count > 0 && out->size + s->key.size + (count * ROW_SIZE) + NAMES_SIZE > size_max) {
            break;
        }
        if (count == 0 || s != row[count - 1].series) {
            put_series(s, out);
            series_count++;
        }
        buf_put_varint(&places, series_count - 1);
    }
    if (series_count > 1) {
        wire_put_bytes(out, PB_WRITE_REQUEST_SERIES_OF_ROW, buf_bytes(&places));
    }
    buf_deinit(&places);
    put_columns(t, row, count, out);
    return count;
}
