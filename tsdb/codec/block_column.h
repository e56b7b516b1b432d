/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes one column of an open block (block.h) into the free space behind some rows.
 *
 * The caller reserves space for all rows of the block, fills each column, and then raises
 * rows->count. So it can test some columns first, and decode the others only for the rows that pass.
 * The decoders are safe on untrusted input, and fail with ERR_CORRUPT. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_BLOCK_COLUMN_H
#define TIDEMARK_TSDB_CODEC_BLOCK_COLUMN_H

#include "tsdb/codec/block.h"

/* The rows of a block that are wanted. */
struct block_choice {
    const uint16_t *rows; /* ascending; NULL: all */
    size_t count;         /* of those that are listed */
    /* Rows with one string of a dictionary may get one handle. The size of the heap then says less
     * than the sizes of all strings. */
    bool shares_strings;
};

/* Loads the column's data and compares its checksum. The other functions need that first. */
MUST_CHECK enum err_code block_column_load(const struct block_input *in,
                                           const struct block_header *h,
                                           const struct block_column *c, struct err *e);
MUST_CHECK enum err_code block_column_times(const struct block_header *h,
                                            const struct block_column *c,
                                            const struct block_choice *choice, struct rows *rows,
                                            struct err *e);
/* 'to' is a column of 'rows'. 'c' is NULL if the block has no value of it. */
MUST_CHECK enum err_code block_column_values(const struct block_header *h,
                                             const struct block_column *c,
                                             const struct block_choice *choice, struct rows *rows,
                                             struct rows_column *to, struct err *e);
/* Converts n > 0 numbers to a type that theirs can widen to. False: one is beyond its own type. */
bool block_column_widen(enum value_type from, enum value_type to, uint64_t *words, size_t n);
/* Leaves the chosen rows of a column that was decoded for all. */
void block_column_narrow(const struct block_choice *choice, const struct rows *rows,
                         struct rows_column *to);

#endif
