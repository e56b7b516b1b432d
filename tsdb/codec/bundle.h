/* SPDX-License-Identifier: Apache-2.0 */
/* A bundle: a shared block (shared_block.h) in which each series decodes alone. It holds series of
 * a narrow table, such as that of metrics, and needs part version 6.
 *
 * It is an ordinary block (block.h) with one row for each series, so that checksums and repair are
 * the same:
 *
 *   series id in the head      the id of the table
 *   time of a row              the id of its series
 *   the table's columns        bytes: a strand (strand.h) with the values of the series
 *   column 2^32 - 7            bytes: a strand with its times
 *   columns 2^32 - 6 to - 3    constants, which are read from their statistics: the types of the
 *                              table's columns (a byte each, the first lowest), the number of
 *                              rows, the least time and the greatest time
 *
 * The dictionary encoding of bytes stores equal strands once. So the series of one scrape share
 * their times. An open bundle is immutable, and any thread may read it. */
#ifndef TIDEMARK_TSDB_CODEC_BUNDLE_H
#define TIDEMARK_TSDB_CODEC_BUNDLE_H

#include "tsdb/codec/shared_block.h"

enum { BUNDLE_ROWS_MAX = 128 * 1024 };

/* --- writing; each of these choices is part of the format --- */

/* Returns whether the table is narrow enough to be stored in bundles. 'rows' must have all its
 * columns. */
bool bundle_suits(const struct rows *rows);

/* Counts the rows buffered for the next bundle. A zeroed struct is empty. */
struct bundle_tally {
    size_t series_count;
    size_t row_count;
    size_t last_count; /* rows of the last series */
    /* Counts changing values and uneven time steps, to estimate the encoded size. */
    size_t change_count;
};

/* Updates the tally. Call it after each shared_rows_append(), which may add at most
 * LIMIT_BLOCK_ROWS_MAX rows. */
void bundle_tally_add(struct bundle_tally *t, const struct shared_rows *s);
bool bundle_is_full(const struct bundle_tally *t);
void bundle_encode(const struct shared_rows *s, struct buf *out);

/* --- reading --- */

struct bundle_totals {
    uint32_t row_count;
    int64_t time_first;
    int64_t time_last;
};

/* Returns whether an open block is a bundle. */
bool bundle_is_one(const struct block_header *h, const struct block_column *columns);
struct bundle_totals bundle_totals_of(const struct block_header *h,
                                      const struct block_column *columns);

struct bundle;

/* Loads and verifies an open block that is a bundle, and copies its strands. The caller owns *out.
 * ERR_CORRUPT, as block_decode(). */
MUST_CHECK enum err_code bundle_open(const struct block_input *in, const struct block_header *h,
                                     const struct block_column *columns, struct bundle **out,
                                     struct err *e);
void bundle_close(struct bundle *b);        /* NULL is fine */
size_t bundle_size(const struct bundle *b); /* bytes of memory */
/* Returns the id of the bundle's series at position 'row'. */
uint64_t bundle_series_at(const struct bundle *b, size_t row);
/* Gets the type with which a column was stored. Returns false if the bundle lacks the column. */
bool bundle_find_type(const struct bundle *b, uint32_t column_id, enum value_type *out);

/* Caches the last decoded times, which the next series often shares. A zeroed struct is ready for
 * use. */
struct bundle_cursor {
    size_t position; /* position of the last series read */
    struct buf strand;
    int64_t *times;
    size_t count;
    size_t capacity;
    bool has_equal_times;
};

void bundle_cursor_deinit(struct bundle_cursor *c);

struct bundle_range {
    uint64_t series_id;
    int64_t from; /* 'from' and 'until' are inclusive */
    int64_t until;
};

/* Replaces the contents of 'rows' with the rows in 'range', if any. ERR_CORRUPT: the bundle is
 * malformed. */
MUST_CHECK enum err_code bundle_read(const struct bundle *b, struct bundle_cursor *c,
                                     const struct bundle_range *range, struct rows *rows,
                                     struct err *e);

#endif
