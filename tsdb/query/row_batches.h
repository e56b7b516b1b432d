/* SPDX-License-Identifier: Apache-2.0 */
/* Reads all rows of a table in batches that fit one write, series by series. One thread. */
#ifndef TIDEMARK_TSDB_QUERY_ROW_BATCHES_H
#define TIDEMARK_TSDB_QUERY_ROW_BATCHES_H

#include "tsdb/ended/series_cursor.h"

/* The rows [first, end) of a batch, which are those of one series by ascending time. */
struct row_run {
    uint64_t series_id;
    size_t first;
    size_t end;
    size_t tags_offset;
    size_t tags_size;
};

struct row_batches {
    struct rows rows; /* all columns of the table */
    struct row_run *runs;
    size_t run_count;
    size_t series_max; /* of one batch; the caller may lower it */
    bool is_done;      /* this is the last batch */

    /* The remaining fields are private. */
    size_t run_capacity;
    struct buf tags;
    const struct tsdb_view *view;
    uint32_t *places;
    struct series_cursor *cursor;
    struct row_merge *merge;
    const struct series *series; /* NULL: the next one is due */
};

/* Reads the times up to 'last'. Borrows the view and its table. */
void row_batches_init(struct row_batches *b, const struct tsdb_view *v, const struct table *t,
                      int64_t last);
void row_batches_deinit(struct row_batches *b);
/* A batch may be empty although more follow. Fails like row_merge_next(). */
MUST_CHECK enum err_code row_batches_next(struct row_batches *b, struct err *e);

static inline struct bytes row_batches_tags(const struct row_batches *b, const struct row_run *run)
{
    return run->tags_size > 0 ? bytes_of(b->tags.data + run->tags_offset, run->tags_size)
                              : (struct bytes){0};
}

static inline bool row_is_null(const struct rows_column *c, size_t row)
{
    return c->any_null && c->nulls[row] != 0;
}

#endif
