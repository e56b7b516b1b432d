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
    struct sql_rank_word *words; /* NULL: it is not built */
    uint64_t least;
    uint64_t bit_count;
    size_t key_count;
    uint32_t *rows; /* by rank, if the keys are distinct and do not ascend; else NULL */
};

/* The bytes of the bits for the first column, whose greatest key exceeds the least by 'span'.
 * 0: the keys do not suit. */
size_t sql_key_ranks_size(const struct sql_rows *rows, uint64_t span);
/* Sets numbers[i] for the first column of each row. If the keys are distinct, that is i. False: the
 * keys do not suit, and nothing has changed. */
bool sql_key_ranks_build(struct sql_key_ranks *r, struct sql_arena *a, const struct sql_rows *rows,
                         uint32_t *numbers);
/* An unknown key gives SQL_NO_ROW. */
void sql_key_ranks_find(const struct sql_key_ranks *r, const union sql_value *keys, size_t count,
                        uint32_t *numbers);

#endif
