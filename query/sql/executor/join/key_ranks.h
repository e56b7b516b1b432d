/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers the keys of a large build side, if they are integers of a moderate range.
 *
 * Each integer of the range has a bit, and the number of a key is the count of the set bits before
 * its own. That is smaller than a hash table, and ascending keys read it in order. Threads may share
 * it once it is built. */
#ifndef TIDEMARK_SQL_EXECUTOR_JOIN_KEY_RANKS_H
#define TIDEMARK_SQL_EXECUTOR_JOIN_KEY_RANKS_H

#include "sql/executor/executor.h"

struct sql_rank_word;

struct sql_key_ranks {
    struct sql_rank_word *words; /* NULL: the ranks are not built */
    uint64_t least;
    uint64_t bit_count;
    size_t key_count;
    /* Build row of each rank, if the keys are distinct but not ascending; else NULL. */
    uint32_t *rows;
};

/* Returns the bitmap's size in bytes for the keys in the first column, whose greatest exceeds the
 * least by 'span'. Returns 0 if the keys are unsuitable. */
size_t sql_key_ranks_size(const struct sql_rows *rows, uint64_t span);
/* Builds the ranks from the first column, and sets numbers[i] to row i's key number, which is i if
 * the keys are distinct. Returns false, without changing anything, if the keys are unsuitable. */
bool sql_key_ranks_build(struct sql_key_ranks *r, struct sql_arena *a, const struct sql_rows *rows,
                         uint32_t *numbers);
/* Looks up the number of each key. An unknown key gives SQL_NO_ROW. */
void sql_key_ranks_find(const struct sql_key_ranks *r, const union sql_value *keys, size_t count,
                        uint32_t *numbers);

#endif
