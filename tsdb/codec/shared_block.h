/* SPDX-License-Identifier: Apache-2.0 */
/* A shared block: the rows of several series of one table, each of which has few rows.
 *
 * It is an ordinary block (block.h) whose fields are reinterpreted, so that checksums and repair
 * are the same:
 *
 *   series id in the head       the id of the table
 *   time of a row               its number, from 0
 *   column SHARED_TIME_ID       the time of the row
 *   column SHARED_SERIES_ID     the id of its series
 *
 * The rows are sorted by series and time. Only a hypertable has equal times in a series. The
 * statistics of the last two columns give the ranges of times and series. One thread at a time. */
#ifndef TIDEMARK_TSDB_CODEC_SHARED_BLOCK_H
#define TIDEMARK_TSDB_CODEC_SHARED_BLOCK_H

#include "tsdb/codec/block.h"

#define SHARED_TIME_ID (UINT32_MAX - 1)
#define SHARED_SERIES_ID UINT32_MAX

/* The most rows that one series may have in a shared block, and in a large one. */
enum { SHARED_SERIES_ROWS_MAX = 63, SHARED_LARGE_SERIES_ROWS_MAX = 511 };

/* The rows of several series. The times ascend only within a series. */
struct shared_rows {
    struct rows rows;
    uint64_t *series_ids; /* one for each row */
    size_t id_capacity;
};

void shared_rows_deinit(struct shared_rows *s);
/* Whether the table has large shared blocks from part version 7 on. That is a wide hypertable with
 * strings, whose blocks would otherwise have few rows for a long head, and would compress badly. */
bool shared_block_is_large(const struct table *t);
/* Returns whether a series' rows are few enough for a shared block. 'rows' must have all columns of
 * its table. Like shared_rows_are_full(), this is part of the format. */
bool shared_rows_accept(const struct rows *rows, bool is_large);
/* Appends all rows of a series, whose id is higher than those before. */
void shared_rows_append(struct shared_rows *s, uint64_t series_id, const struct rows *rows);
bool shared_rows_are_full(const struct shared_rows *s, bool is_large);
/* The number of rows with a lower series id. */
size_t shared_rows_find(const struct shared_rows *s, uint64_t series_id);

void shared_block_encode(const struct shared_rows *s, enum encoding_set set, struct buf *out);
/* Decodes the columns that s->rows was initialized with. ERR_CORRUPT, as block_decode(). */
MUST_CHECK enum err_code shared_block_decode(const struct block_input *in, struct shared_rows *s,
                                             struct err *e);
/* Returns whether an open block is a shared block. */
bool shared_block_is_one(const struct block_header *h, const struct block_column *columns);

#endif
