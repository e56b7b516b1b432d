/* SPDX-License-Identifier: Apache-2.0 */
/* A bitmap with prefix counts that maps integer join keys to dense numbers, as a compact
 * alternative to a hash table. */
#include "sql/executor/join/key_ranks.h"

#include "base/cpu.h"
#include "base/fast_path.h"
#include "sql/core/sql_guard.h"
#include "tsdb/codec/column_loops.h"

enum {
    WORD_BITS = 32,
    ROWS_MIN = 16 * 1024, /* with fewer rows, a hash table fits in the CPU cache anyway */
    /* At this density the bitmap takes the memory that a join reserves for a hash table. */
    BITS_PER_ROW_MAX = 192,
};

struct sql_rank_word {
    uint32_t bits;
    uint32_t before; /* the set bits in earlier words */
};

__attribute__((always_inline)) static inline void
find_ranks(struct sql_key_ranks r, const union sql_value *keys, size_t count, uint32_t *ranks)
{
    for (size_t i = 0; i < count; i++) {
        uint64_t bit = (uint64_t)keys[i].integer - r.least;
        /* Map out-of-range keys to a bit that is never set. */
        bit = bit < r.bit_count ? bit : r.bit_count;
        struct sql_rank_word word = r.words[bit / WORD_BITS];
        uint32_t lower = word.bits & ((1U << (bit % WORD_BITS)) - 1);
        uint32_t is_set = word.bits >> (bit % WORD_BITS) & 1;
        ranks[i] = (word.before + (uint32_t)__builtin_popcount(lower)) | (is_set - 1);
    }
}

CPU_VECTORS static void find_ranks_wide(const struct sql_key_ranks *r, const union sql_value *keys,
                                        size_t count, uint32_t *ranks)
{
    find_ranks(*r, keys, count, ranks);
}

static void set_bits(struct sql_key_ranks *r, struct sql_arena *a, const union sql_value *keys,
                     size_t count)
{
    size_t word_count = (r->bit_count / WORD_BITS) + 1;
    struct sql_rank_word *words = sql_take(a, word_count * sizeof *words);
    sql_clear(words, word_count * sizeof *words);
    for (size_t i = 0; i < count; i++) {
        uint64_t bit = (uint64_t)keys[i].integer - r->least;
        struct sql_rank_word *word = &words[bit / WORD_BITS];
        /* Counts this word's own bits; turned into a prefix sum below. */
        word->before += ~word->bits >> (bit % WORD_BITS) & 1;
        word->bits |= 1U << (bit % WORD_BITS);
    }
    sql_charge(count * SQL_WORK_STEP);
    uint32_t total = 0;
    for (size_t i = 0; i < word_count; i++) {
        uint32_t own = words[i].before;
        words[i].before = total;
        total += own;
    }
    r->words = words;
    r->key_count = total;
}

size_t sql_key_ranks_size(const struct sql_rows *rows, uint64_t span)
{
    const struct sql_rows_column *keys = &rows->columns[0];
    bool suits = rows->count >= ROWS_MIN && !keys->has_nulls &&
                 sql_type_storage(keys->type) == SQL_AS_INTEGER &&
                 span / BITS_PER_ROW_MAX < rows->count && fast_path_take(FAST_PATH_KEY_RANKS);
    return suits ? (((span + 1) / WORD_BITS) + 1) * sizeof(struct sql_rank_word) : 0;
}

bool sql_key_ranks_build(struct sql_key_ranks *r, struct sql_arena *a, const struct sql_rows *rows,
                         uint32_t *numbers)
{
    const struct sql_rows_column *keys = &rows->columns[0];
    size_t count = rows->count;
    if (sql_key_ranks_size(rows, 0) == 0) {
        return false;
    }
    struct whole_bounds b = column_loops()->bound_whole(0, (const uint64_t *)keys->values, count);
    uint64_t span = (uint64_t)b.greatest - (uint64_t)b.least;
    if (sql_key_ranks_size(rows, span) == 0) {
        return false;
    }
    *r = (struct sql_key_ranks){.least = (uint64_t)b.least, .bit_count = span + 1};
    set_bits(r, a, keys->values, count);
    sql_key_ranks_find(r, keys->values, count, numbers);
    if (r->key_count == count && !column_loops()->rises((const int64_t *)keys->values, count)) {
        r->rows = sql_take(a, count * sizeof *r->rows);
        for (uint32_t row = 0; row < count; row++) {
            r->rows[numbers[row]] = row;
            numbers[row] = row;
        }
    }
    return true;
}

void sql_key_ranks_find(const struct sql_key_ranks *r, const union sql_value *keys, size_t count,
                        uint32_t *numbers)
{
    sql_charge(count * sizeof *numbers);
    if (cpu_uses_vectors()) {
        find_ranks_wide(r, keys, count, numbers);
    } else {
        find_ranks(*r, keys, count, numbers);
    }
    for (size_t i = 0; r->rows != NULL && i < count; i++) {
        uint32_t unknown = 0 - (uint32_t)(numbers[i] == SQL_NO_ROW);
        numbers[i] = r->rows[numbers[i] & ~unknown] | unknown;
    }
}
