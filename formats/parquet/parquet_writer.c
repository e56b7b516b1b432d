/* SPDX-License-Identifier: Apache-2.0 */
/* Assembles column chunks into row groups, and writes the footer of each Parquet file. */
#include "parquet/parquet_writer.h"

#include "base/check.h"
#include "base/mem.h"

#define MAGIC "PAR1"

/* The numbers in these enums are those of parquet.thrift. */
enum footer_field {
    FOOTER_VERSION = 1,
    FOOTER_SCHEMA = 2,
    FOOTER_ROW_COUNT = 3,
    FOOTER_GROUPS = 4,
    FOOTER_CREATED_BY = 6,
    FOOTER_COLUMN_ORDERS = 7,
};

enum { GROUP_COLUMNS = 1, GROUP_SIZE_RAW = 2, GROUP_ROWS = 3, GROUP_OFFSET = 5, GROUP_SIZE = 6 };
enum { FORMAT_VERSION = 1, ORDER_OF_TYPE = 1 };

struct parquet_writer {
    struct parquet_options options;
    struct parquet_column *columns;
    size_t column_count;
    size_t *first_columns; /* index of each field's first column */
    struct parquet_encoder encoder;
    size_t pending_rows; /* rows buffered in the columns */

    /* The state of the current file. */
    uint64_t size;
    uint64_t row_count; /* rows in the row groups written so far */
    size_t group_count;
    struct buf groups; /* encoded metadata of those row groups, for the footer */
};

struct parquet_writer *parquet_writer_open(const struct parquet_options *options)
{
    CHECK(options->field_count > 0);
    struct parquet_writer *w = mem_zalloc(sizeof *w);
    w->options = *options;
    w->first_columns = mem_array(options->field_count, sizeof *w->first_columns);
    for (size_t i = 0; i < options->field_count; i++) {
        w->first_columns[i] = w->column_count;
        w->column_count += parquet_column_count(&options->fields[i]);
    }
    w->columns = mem_array(w->column_count, sizeof *w->columns);
    for (size_t i = 0; i < options->field_count; i++) {
        for (size_t part = 0; part < parquet_column_count(&options->fields[i]); part++) {
            w->columns[w->first_columns[i] + part] =
                (struct parquet_column){.field = &options->fields[i], .part = part};
        }
    }
    parquet_encoder_init(&w->encoder, options->compresses);
    return w;
}

void parquet_writer_close(struct parquet_writer *w)
{
    if (w == NULL) {
        return;
    }
    for (size_t i = 0; i < w->column_count; i++) {
        parquet_column_deinit(&w->columns[i]);
    }
    parquet_encoder_deinit(&w->encoder);
    buf_deinit(&w->groups);
    mem_free(w->columns);
    mem_free(w->first_columns);
    mem_free(w);
}

struct parquet_column *parquet_writer_columns(struct parquet_writer *w, size_t field_index)
{
    CHECK(field_index < w->options.field_count);
    return &w->columns[w->first_columns[field_index]];
}

static bool put_bytes(struct parquet_writer *w, struct bytes bytes)
{
    w->size += bytes.size;
    return w->options.write(w->options.owner, bytes);
}

static bool begin_file(struct parquet_writer *w)
{
    return w->size > 0 || put_bytes(w, bytes_str(MAGIC));
}

static bool put_group(struct parquet_writer *w)
{
    struct thrift_writer t = {.out = &w->groups};
    bool ok = begin_file(w);
    uint64_t offset = w->size;
    uint64_t size_raw = 0;
    thrift_begin(&t, THRIFT_ITEM);
    thrift_put_list(&t, GROUP_COLUMNS, THRIFT_STRUCT, w->column_count);
    for (size_t i = 0; i < w->column_count && ok; i++) {
        struct parquet_column *c = &w->columns[i];
        CHECK(c->field->is_list ? c->levels.size >= w->pending_rows
                                : c->levels.size == w->pending_rows);
        size_raw += parquet_column_encode(c, &w->encoder, w->size, &t);
        ok = put_bytes(w, buf_bytes(&w->encoder.chunk));
    }
    thrift_put_i64(&t, GROUP_SIZE_RAW, size_raw);
    thrift_put_i64(&t, GROUP_ROWS, w->pending_rows);
    thrift_put_i64(&t, GROUP_OFFSET, offset);
    thrift_put_i64(&t, GROUP_SIZE, w->size - offset);
    thrift_end(&t);
    w->row_count += w->pending_rows;
    w->pending_rows = 0;
    w->group_count++;
    return ok;
}

bool parquet_writer_end_rows(struct parquet_writer *w, size_t count)
{
    CHECK(count > 0);
    size_t size = 0;
    for (size_t i = 0; i < w->column_count; i++) {
        size += parquet_column_size(&w->columns[i]);
    }
    w->pending_rows += count;
    return (w->pending_rows < w->options.group_rows_max && size < w->options.group_size_max) ||
           put_group(w);
}

static void put_footer(const struct parquet_writer *w, struct buf *out)
{
    struct thrift_writer t = {.out = out};
    thrift_begin(&t, THRIFT_ITEM);
    thrift_put_i32(&t, FOOTER_VERSION, FORMAT_VERSION);
    parquet_schema_put(&t, FOOTER_SCHEMA, w->options.fields, w->options.field_count);
    thrift_put_i64(&t, FOOTER_ROW_COUNT, w->row_count);
    thrift_put_list(&t, FOOTER_GROUPS, THRIFT_STRUCT, w->group_count);
    buf_put_bytes(out, buf_bytes(&w->groups));
    thrift_put_binary(&t, FOOTER_CREATED_BY, bytes_str(w->options.program));
    /* Readers ignore the bounds of a column that states no order. */
    thrift_put_list(&t, FOOTER_COLUMN_ORDERS, THRIFT_STRUCT, w->column_count);
    for (size_t i = 0; i < w->column_count; i++) {
        thrift_begin(&t, THRIFT_ITEM);
        thrift_put_empty(&t, ORDER_OF_TYPE);
        thrift_end(&t);
    }
    thrift_end(&t);
}

bool parquet_writer_end_file(struct parquet_writer *w)
{
    if (!(w->pending_rows > 0 ? put_group(w) : begin_file(w))) {
        return false;
    }
    struct buf tail = {0};
    put_footer(w, &tail);
    buf_put_u32(&tail, (uint32_t)tail.size);
    buf_put_bytes(&tail, bytes_str(MAGIC));
    bool ok = put_bytes(w, buf_bytes(&tail));
    buf_deinit(&tail);
    buf_reset(&w->groups);
    w->size = w->row_count = 0;
    w->group_count = 0;
    return ok;
}

uint64_t parquet_writer_file_size(const struct parquet_writer *w)
{
    return w->size;
}

size_t parquet_writer_footer_size(const struct parquet_writer *w)
{
    return w->groups.size;
}

size_t parquet_writer_memory(const struct parquet_writer *w)
{
    const struct parquet_encoder *e = &w->encoder;
    size_t size =
        w->groups.capacity + e->body.capacity + e->compressed.capacity + e->chunk.capacity;
    for (size_t i = 0; i < w->column_count; i++) {
        size += parquet_column_memory(&w->columns[i]);
    }
    return size;
}
