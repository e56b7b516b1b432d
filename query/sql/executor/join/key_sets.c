/* SPDX-License-Identifier: Apache-2.0 */
/* The keys of a join's smaller input as a set of bits, and the filter that tests rows against it
 * far below that join.
 *
 * Integers that lie close together have a bit each. Other keys set the bit of their hash, so a few
 * rows without a partner pass. The join itself still compares the keys. */
#include <math.h>

#include "sql/core/sql_guard.h"
#include "sql/executor/join/joins.h"
#include "tsdb/codec/flat_column.h"

enum {
    HASHED_BITS_PER_KEY = 32,
    HASHED_POWER_MIN = 16, /* a hashed set has at least 2^16 bits */
    EXACT_BITS_PER_KEY = 256,
    EXACT_BITS_FREE = 1 << 18,
    EXACT_BITS_PER_PROBE = 16,
    BITS_MAX = 1 << 26,
    MEMORY_SHARE = 16, /* a set may take 1/16 of the statement's remaining memory */
    /* Batches that skip the filter after a batch in which nearly all rows passed. */
    IDLE_BATCHES = 15,
};

struct sql_key_set {
    uint64_t *bits; /* NULL: every key passes */
    enum sql_type type;
    bool is_integer;
    bool is_exact;
    uint64_t first; /* in an exact set, the key of bit 0 */
    uint64_t count; /* number of bits; a power of two unless 'is_exact' */
    unsigned shift;
    struct word_set words; /* an exact set, for the storage engine */
    size_t row_count;
};

static inline uint64_t hashed_bit(const struct sql_key_set *s, union sql_value value)
{
    uint64_t word = s->is_integer ? (uint64_t)value.integer : sql_hash(s->type, value);
    return (word * UINT64_C(0x9e3779b97f4a7c15)) >> s->shift;
}

/* --- making a set --- */

/* Returns how many bits an exact set may take because of the probe side's size. A scan can test
 * only an exact set, so a large scan justifies many bits for few keys. */
static uint64_t count_spare_bits(const struct sql_join_input *in)
{
    const struct sql_plan *other = in->is_right ? in->join->plan->left : in->join->plan->right;
    size_t size_max = sql_memory_left(in->join->run->context) / MEMORY_SHARE / 2;
    return (uint64_t)fmin(other->rows * (double)EXACT_BITS_PER_PROBE, (double)size_max * 8);
}

static void choose_form(struct sql_key_set *s, struct sql_vector keys, size_t count,
                        uint64_t spare_bits)
{
    int64_t low = INT64_MAX;
    int64_t high = INT64_MIN;
    for (size_t row = 0; s->is_integer && row < count; row++) {
        if (!sql_is_null(keys, row)) {
            low = keys.values[row].integer < low ? keys.values[row].integer : low;
            high = keys.values[row].integer > high ? keys.values[row].integer : high;
        }
    }
    uint64_t range = (uint64_t)high - (uint64_t)low;
    s->is_exact = low <= high && (range < BITS_MAX || range < spare_bits) &&
                  range < EXACT_BITS_FREE + spare_bits + ((uint64_t)count * EXACT_BITS_PER_KEY);
    if (s->is_exact) {
        s->first = (uint64_t)low;
        s->count = range + 1;
        return;
    }
    s->count = 1 << HASHED_POWER_MIN;
    s->shift = 64 - HASHED_POWER_MIN;
    for (; s->count < (uint64_t)count * HASHED_BITS_PER_KEY && s->count < BITS_MAX; s->shift--) {
        s->count *= 2;
    }
}

static void fill_set(struct sql_key_set *s, struct sql_join_input *in, uint32_t key)
{
    size_t count = in->rows.count;
    struct sql_vector keys =
        count > 0 ? sql_rows_vector(&in->rows, key, 0) : (struct sql_vector){0};
    s->type = sql_expr_at(in->values, key)->type;
    s->is_integer = sql_type_storage(s->type) == SQL_AS_INTEGER;
    choose_form(s, keys, count, count_spare_bits(in));
    size_t words = (s->count / 64) + 1;
    if (words * sizeof *s->bits > sql_memory_left(in->join->run->context) / MEMORY_SHARE) {
        return;
    }
    s->bits = sql_new(&in->join->arena, words, sizeof *s->bits);
    for (size_t row = 0; row < count; row++) {
        if (!sql_is_null(keys, row)) {
            uint64_t bit = s->is_exact ? (uint64_t)keys.values[row].integer - s->first
                                       : hashed_bit(s, keys.values[row]);
            s->bits[bit / 64] |= UINT64_C(1) << (bit % 64);
        }
    }
    s->words = (struct word_set){s->bits, s->first, s->count};
    s->row_count = count;
    sql_charge(count);
}

void sql_join_publish_sets(struct sql_join_input *in)
{
    const struct sql_plan *plan = in->join->plan;
    struct sql_key_set *sets = sql_new(&in->join->arena, in->key_count, sizeof *sets);
    for (uint32_t key = 0; key < in->key_count && key < SQL_FILTERED_KEYS_MAX; key++) {
        if ((plan->filtered_keys >> key & 1) != 0) {
            fill_set(&sets[key], in, key);
        }
    }
    in->join->run->notices[plan->id].sets = sets;
}

const struct word_set *sql_key_filter_words(const struct sql_run *run,
                                            const struct sql_key_filter *filter, double *share)
{
    const struct sql_key_set *sets = run->notices[filter->join->id].sets;
    const struct sql_key_set *s = sets != NULL ? &sets[filter->key] : NULL;
    if (s == NULL || s->bits == NULL || !s->is_exact) {
        return NULL;
    }
    *share = (double)s->row_count / (double)s->count;
    return &s->words;
}

/* --- the filter --- */

struct key_filter {
    struct sql_operator op;
    uint8_t *idle; /* for each filter: batches that still pass untested */
};

/* Keeps those of the rows whose key may be in the set, and returns their number. */
static size_t select_members(const struct sql_key_set *s, struct sql_vector v, uint32_t *rows,
                             size_t count)
{
    size_t kept = 0;
    if (s->is_exact) {
        for (size_t i = 0; i < count; i++) {
            uint64_t bit = (uint64_t)v.values[rows[i]].integer - s->first;
            /* Map out-of-range keys to a bit that is never set. */
            bit = bit < s->count ? bit : s->count;
            rows[kept] = rows[i];
            kept += s->bits[bit / 64] >> (bit % 64) & 1;
        }
        return kept;
    }
    for (size_t i = 0; i < count; i++) {
        if (!sql_is_null(v, rows[i])) {
            uint64_t bit = hashed_bit(s, v.values[rows[i]]);
            rows[kept] = rows[i];
            kept += s->bits[bit / 64] >> (bit % 64) & 1;
        }
    }
    return kept;
}

static struct sql_selection select_rows(struct key_filter *f, size_t count)
{
    const struct sql_run *run = f->op.run;
    struct sql_list filters = f->op.plan->key_filters;
    uint32_t *rows = NULL;
    for (uint32_t i = 0; i < filters.count && count > 0; i++) {
        const struct sql_key_filter *filter = filters.items[i];
        const struct sql_key_set *sets = run->notices[filter->join->id].sets;
        if (sets == NULL || sets[filter->key].bits == NULL) {
            continue;
        }
        if (f->idle[i] > 0) {
            f->idle[i]--;
            continue;
        }
        if (rows == NULL) {
            rows = sql_take(&f->op.scratch, count * sizeof *rows);
            for (uint32_t row = 0; row < count; row++) {
                rows[row] = row;
            }
        }
        size_t kept =
            select_members(&sets[filter->key], run->columns[filter->column->id], rows, count);
        f->idle[i] = kept > count - (count / 4) && count > IDLE_BATCHES ? IDLE_BATCHES : 0;
        count = kept;
    }
    return (struct sql_selection){rows, count};
}

static size_t key_filter_next(struct sql_operator *op)
{
    struct key_filter *f = (struct key_filter *)op;
    if (f->idle == NULL) {
        f->idle = sql_new(&op->arena, op->plan->key_filters.count, sizeof *f->idle);
    }
    for (size_t count = sql_pull_left(op); count > 0; count = sql_pull_left(op)) {
        struct sql_selection s = select_rows(f, count);
        if (s.count > 0 && s.count < count) {
            sql_emit_selected(op, op->plan->columns, sql_eval_all(op, op->plan->columns, count),
                              s.rows, s.count);
        }
        if (s.count > 0) {
            return s.count;
        }
        sql_arena_reset(&op->scratch);
    }
    return 0;
}

const struct sql_operator_type sql_key_filter_operator = {sizeof(struct key_filter),
                                                          key_filter_next, NULL};
