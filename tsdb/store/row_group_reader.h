/* SPDX-License-Identifier: Apache-2.0 */
/* Gives the columns, the statistics and the series of one row group (row_groups.h) at a time.
 *
 * Each of them is read from the file only when it is asked for, and goes through the column cache.
 * Results are valid until the reader moves. The functions fail with ERR_CORRUPT or ERR_IO, which marks
 * the part as damaged. One thread at a time. */
#ifndef TIDEMARK_TSDB_STORE_ROW_GROUP_READER_H
#define TIDEMARK_TSDB_STORE_ROW_GROUP_READER_H

#include "tsdb/codec/flat_column.h"
#include "tsdb/store/row_groups.h"

/* The rows of one series. They begin where those of the series before it end. */
struct series_rows {
    uint64_t id;
    size_t end;
};

struct row_group_reader;

/* Borrows its arguments. A column is named by its position in 'places', and the time by 'count'. */
struct row_group_reader *row_group_reader_open(struct part_cache *cache, const struct table *t,
                                               const uint32_t *places, size_t count);
void row_group_reader_close(struct row_group_reader *r);
size_t row_group_reader_size(const struct row_group_reader *r); /* bytes of memory */
/* Borrows the part and the group until the next move. */
void row_group_reader_move(struct row_group_reader *r, struct part *p, const struct row_group *g);

/* A column of strings always has a dictionary (flat_column_init_coded()). */
MUST_CHECK enum err_code row_group_reader_column(struct row_group_reader *r, size_t column,
                                                 const struct flat_column **out, struct err *e);
/* Describes a column other than the time, as if the group were one block. Only the type, the count of
 * values, the extremes and the sum are meaningful, and the count may be 0. *is_known is false if the
 * statistics of the blocks cannot be combined. */
MUST_CHECK enum err_code row_group_reader_summary(struct row_group_reader *r, size_t column,
                                                  struct block_column *out, bool *is_known,
                                                  struct err *e);
/* The last entry of *out ends at the group's row count. */
MUST_CHECK enum err_code row_group_reader_series(struct row_group_reader *r,
                                                 const struct series_rows **out, struct err *e);

#endif
