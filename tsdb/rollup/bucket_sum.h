/* SPDX-License-Identifier: Apache-2.0 */
/* Adds up buckets of a level of history that count different rows of one series and interval. One
 * thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_BUCKET_SUM_H
#define TIDEMARK_TSDB_ROLLUP_BUCKET_SUM_H

#include "tsdb/rollup/rollup_marks.h"
#include "tsdb/rollup/rollup_words.h"

/* A level begins with the row count, and MIN and MAX of the time. */
enum { LEVEL_WORD_ROWS, LEVEL_WORD_TIMES, LEVEL_WORD_EARLIEST, LEVEL_WORD_LATEST = 4 };

/* Gives the times of the first and the last row of a bucket, or its whole interval if it lacks them. */
struct time_range bucket_row_span(const struct rollup_definition *d, struct bucket_words b);

/* A zeroed struct is ready for bucket_sum_set(). */
struct bucket_sum {
    struct bucket_words total; /* borrows from the other fields */
    uint64_t *words;
    size_t word_capacity;
    struct buf strings;
};

/* Both copy from 'b', which has rows and the layout 'd', and does not borrow from 's'. */
void bucket_sum_set(struct bucket_sum *s, const struct rollup_definition *d, struct bucket_words b);
/* The result is exact, except for DROPS if the times of the two interleave. */
void bucket_sum_add(struct bucket_sum *s, const struct rollup_definition *d, struct bucket_words b);
void bucket_sum_deinit(struct bucket_sum *s);

#endif
