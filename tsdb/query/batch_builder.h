/* SPDX-License-Identifier: Apache-2.0 */
/* Owns the memory of a scan's batch (scan_batch.h) and fills it. The three kinds of
 * scan share it. The memory is reused from batch to batch. One thread at a time. */
#ifndef TIDEMARK_TSDB_QUERY_BATCH_BUILDER_H
#define TIDEMARK_TSDB_QUERY_BATCH_BUILDER_H

#include "tsdb/query/scan_batch.h"
#include "tsdb/query/scan_request.h"

struct batch_builder {
    struct scan_batch batch;
    uint32_t all_tags[LIMIT_TAGS_MAX]; /* 0, 1, 2, ...: the tag positions of a scan of rows */
    struct batch_series *series;
    size_t series_capacity;
    uint32_t *series_of_row;
    size_t row_capacity;
    uint64_t *words; /* values of computed or reordered columns, one column after the other */
    size_t word_capacity;
    uint8_t *nulls;
    size_t null_capacity;
    struct aggregate_state *states;
    size_t state_capacity;
};

/* Sets up the result columns of the request, which must outlive the builder. The builder must not
 * move. */
void batch_builder_init(struct batch_builder *b, const struct scan_request *r);
void batch_builder_deinit(struct batch_builder *b);
/* Removes all rows and series. */
void batch_builder_clear(struct batch_builder *b);
/* Appends a series, and returns the approximate size of its tags in the result. */
size_t batch_builder_add_series(struct batch_builder *b, struct batch_series series);
/* Returns the batch's series_of_row for up to row_count rows, for the caller to fill. */
uint32_t *batch_builder_series_of_row(struct batch_builder *b, size_t row_count);
/* Call after all series are added, and before batch_builder_column(). */
void batch_builder_set_row_count(struct batch_builder *b, size_t row_count);

struct column_buffer {
    uint64_t *words;
    uint8_t *nulls;
};

/* Memory for the caller to fill, which becomes the column's words. The caller sets the
 * column's nulls if a value is null. */
struct column_buffer batch_builder_column(struct batch_builder *b, size_t column);
/* Memory for the caller to fill, which becomes the batch's states: 'width' for each row. */
struct aggregate_state *batch_builder_states(struct batch_builder *b, size_t width);

#endif
