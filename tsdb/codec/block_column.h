/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes one column of an open block (block.h) into the reserved space at the end of a struct
 * rows.
 *
 * The caller reserves space for all rows of the block, fills each column, and then raises
 * rows->count. So it can test some columns first, and decode the others only for the rows that
 * pass. The decoders are safe on untrusted input, and fail with ERR_CORRUPT. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_BLOCK_COLUMN_H
#define TIDEMARK_TSDB_CODEC_BLOCK_COLUMN_H

#include "tsdb/codec/block.h"

/* The rows of a block that are wanted. */
struct block_choice {
    const uint16_t *rows; /* ascending; NULL: all */
    size_t count;         /* number of entries in 'rows' */
    /* Lets rows with the same dictionary string share one handle. The heap size then understates
     * the total size of the strings. */
    bool shares_strings;
    bool shares_long_strings; /* the same, whatever their size */
};

/* Loads the column's data and compares its checksum. The other functions need that first. */
MUST_CHECK enum err_code block_column_load(const struct block_input *in,
                                           const struct block_header *h,
                                           const struct block_column *c, struct err *e);
MUST_CHECK enum err_code block_column_times(const struct block_header *h,
                                            const struct block_column *c,
                                            const struct block_choice *choice, struct rows *rows,
                                            struct err *e);
/* Decodes the chosen rows of 'c' into 'to', a column of 'rows'. 'c' is NULL if the block has no
 * value in that column. */
MUST_CHECK enum err_code block_column_values(const struct block_header *h,
                                             const struct block_column *c,
                                             const struct block_choice *choice, struct rows *rows,
                                             struct rows_column *to, struct err *e);
/* Widens n > 0 numbers in place from type 'from' to type 'to'. Returns false if a value is out of
 * range for 'from'. */
bool block_column_widen(enum value_type from, enum value_type to, uint64_t *words, size_t n);
/* Reduces a fully decoded column to the chosen rows. */
void block_column_narrow(const struct block_choice *choice, const struct rows *rows,
                         struct rows_column *to);

#endif
