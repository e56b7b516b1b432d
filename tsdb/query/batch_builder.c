/* SPDX-License-Identifier: Apache-2.0 */
/* Allocates and fills the arrays of a scan's result batch, and reuses them between batches. */
#include "tsdb/query/batch_builder.h"

#include "base/check.h"
#include "base/mem.h"

enum { TAG_OVERHEAD_SIZE = 2 }; /* what a tag adds to a result even if it is null */

static void add_column(struct scan_batch *batch, const char *name, enum value_type type)
{
    batch->columns[batch->column_count++] = (struct batch_column){.name = name, .type = type};
}

void batch_builder_init(struct batch_builder *b, const struct scan_request *r)
{
    const struct table *t = r->table;
    bool grouped = r->aggregate_count > 0;
    *b = (struct batch_builder){0};
    for (size_t i = 0; i < t->tag_count; i++) {
        b->all_tags[i] = (uint32_t)i;
    }
    b->batch = (struct scan_batch){
        .table = t,
        .index = r->index,
        .tag_positions = grouped ? r->group_tags : b->all_tags,
        .tag_count = grouped ? r->group_tag_count : t->tag_count,
        .columns = mem_array(1 + r->result_count + r->aggregate_count, sizeof(struct batch_column)),
    };
    if (grouped ? r->scale.width > 0 : !r->count_only && !r->series_only) {
        add_column(&b->batch, t->columns[0].name, t->columns[0].type);
    }
    for (size_t i = 0; i < r->result_count; i++) {
        add_column(&b->batch, t->columns[r->positions[i]].name, t->columns[r->positions[i]].type);
    }
    for (size_t i = 0; i < r->aggregate_count && !r->partial; i++) {
        add_column(&b->batch, r->aggregates[i].name, r->aggregates[i].type_result);
    }
}

void batch_builder_deinit(struct batch_builder *b)
{
    mem_free(b->batch.columns);
    mem_free(b->series);
    mem_free(b->series_of_row);
    mem_free(b->words);
    mem_free(b->nulls);
    mem_free(b->states);
}

void batch_builder_clear(struct batch_builder *b)
{
    b->batch.row_count = 0;
    b->batch.series_count = 0;
    b->batch.series_of_row = NULL;
    b->batch.strings = (struct bytes){0};
    for (size_t i = 0; i < b->batch.column_count; i++) {
        b->batch.columns[i].words = NULL;
        b->batch.columns[i].nulls = NULL;
        b->batch.columns[i].dictionary = (struct batch_dictionary){0};
    }
}

static size_t tags_size(const struct scan_batch *batch, struct bytes tags)
{
    size_t size = batch->tag_count * TAG_OVERHEAD_SIZE;
    if (batch->tag_count == batch->table->tag_count) {
        return size + tags.size;
    }
    for (size_t i = 0; i < batch->tag_count; i++) {
        struct bytes value;
        if (tags_find(tags, batch->table->tags[batch->tag_positions[i]].id, &value)) {
            size += value.size;
        }
    }
    return size;
}

size_t batch_builder_add_series(struct batch_builder *b, struct batch_series series)
{
    b->series =
        mem_grow(b->series, &b->series_capacity, b->batch.series_count + 1, sizeof *b->series);
    b->series[b->batch.series_count++] = series;
    b->batch.series = b->series;
    return tags_size(&b->batch, series.tags);
}

uint32_t *batch_builder_series_of_row(struct batch_builder *b, size_t row_count)
{
    b->series_of_row =
        mem_grow(b->series_of_row, &b->row_capacity, row_count, sizeof *b->series_of_row);
    return b->series_of_row;
}

void batch_builder_set_row_count(struct batch_builder *b, size_t row_count)
{
    CHECK(b->batch.series_count <= row_count);
    CHECK(b->batch.series_count < 2 || row_count <= b->row_capacity);
    b->batch.row_count = row_count;
    b->batch.series_of_row = b->batch.series_count > 1 ? b->series_of_row : NULL;
}

struct column_buffer batch_builder_column(struct batch_builder *b, size_t column)
{
    size_t row_count = b->batch.row_count;
    CHECK(row_count > 0);
    CHECK(column < b->batch.column_count);
    /* Memory for all columns at once, so that a later call moves no earlier column. */
    size_t count = row_count * b->batch.column_count;
    b->words = mem_grow(b->words, &b->word_capacity, count, sizeof *b->words);
    b->nulls = mem_grow(b->nulls, &b->null_capacity, count, sizeof *b->nulls);
    struct column_buffer buffer = {b->words + column * row_count, b->nulls + column * row_count};
    b->batch.columns[column].words = buffer.words;
    return buffer;
}

struct aggregate_state *batch_builder_states(struct batch_builder *b, size_t width)
{
    b->states =
        mem_grow(b->states, &b->state_capacity, b->batch.row_count * width, sizeof *b->states);
    b->batch.states = b->states;
    return b->states;
}
