/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the bounds of a range join, and encodes their values as ordered integers. */
#include "sql/executor/join/range_codes.h"

#include "sql/executor/sort/sort_keys.h"
#include "sql/executor/trial.h"
#include "tsdb/codec/column_loops.h"

static size_t side_of(const struct sql_join_input *in)
{
    return in->is_right ? 1 : 0;
}

/* --- values --- */

bool sql_range_try_values(const struct sql_range_bound *bound, struct sql_join_input *in,
                          const struct sql_vector *batch, size_t count, struct sql_vector *out)
{
    sql_join_emit_batch(in, batch, count);
    return sql_try_eval(&in->evaluator, bound->values[side_of(in)], count, out);
}

/* --- ranks --- */

static void sort_values(struct sql_context *c, enum sql_type type, union sql_value *values,
                        size_t count)
{
    struct sql_arena work = {.context = c};
    struct sql_vector v = {values, NULL};
    struct sort_key key = sort_key_of(&(struct sql_sort_key){0}, type, v);
    struct sort_rows order = {sql_take(&work, count * sizeof(uint32_t)), count,
                              sql_take(&work, count * SORT_SPACE_SIZE)};
    for (uint32_t i = 0; i < count; i++) {
        order.rows[i] = i;
    }
    sort_key_simplify(&key, count);
    sort_keys_sort((struct sort_keys){&key, 1}, order);
    memcpy(values, sql_gather(&work, v, order.rows, count).values, count * sizeof *values);
    sql_arena_deinit(&work);
}

void sql_range_coder_init(struct sql_range_coder *coder, struct sql_arena *a,
                          const struct sql_range_bound *bound, struct sql_join_input *build)
{
    *coder = (struct sql_range_coder){.bound = bound, .build_side = side_of(build)};
    const struct sql_expr *e = bound->values[coder->build_side];
    if (sql_is_by_value(sql_type_storage(e->type))) {
        return;
    }
    union sql_value *values = sql_take(a, build->rows.count * sizeof *values);
    for (size_t first = 0; first < build->rows.count; first += SQL_LIMIT_BATCH_ROWS) {
        size_t count = sql_batch_size(build->rows.count - first);
        struct sql_vector v = {0};
        bool is_known =
            sql_range_try_values(bound, build, sql_join_stored_batch(build, first), count, &v);
        for (size_t i = 0; is_known && i < count; i++) {
            if (!sql_is_null(v, i)) {
                values[coder->sorted_count++] =
                    e->kind == SQL_EXPR_COLUMN ? v.values[i] : sql_copy(a, e->type, v.values[i]);
            }
        }
    }
    sort_values(a->context, bound->values[0]->type, values, coder->sorted_count);
    coder->sorted = values;
}

static inline int compare(enum sql_type type, union sql_value a, union sql_value b)
{
    if (type == SQL_NUMERIC && sql_numeric_is_short(a.numeric) &&
        ((a.integer ^ b.integer) & SQL_SHORT_TAG_MASK) == 0) {
        return (a.integer > b.integer) - (a.integer < b.integer);
    }
    return sql_compare(type, a, b);
}

/* A value of the build side has an odd rank. Other values get the even ranks in between. */
static int64_t rank_of(const struct sql_range_coder *coder, union sql_value value)
{
    enum sql_type type = coder->bound->values[0]->type;
    size_t at = 0;
    if (coder->sorted_count == 0) {
        return 0;
    }
    for (size_t count = coder->sorted_count; count > 1; count -= count / 2) {
        at += (count / 2) * (size_t)(compare(type, coder->sorted[at + (count / 2)], value) <= 0);
    }
    return (int64_t)(2 * at) + 1 + compare(type, value, coder->sorted[at]);
}

/* --- codes --- */

/* Returns integers that are ordered as the values are. */
static const union sql_value *ordered_words(const struct sql_range_coder *coder,
                                            struct sql_arena *a, struct sql_vector v, size_t count)
{
    enum sql_storage storage = sql_type_storage(coder->bound->values[0]->type);
    if (storage == SQL_AS_INTEGER) {
        return v.values;
    }
    union sql_value *words = sql_take(a, count * sizeof *words);
    struct sort_key reals = {.vector = v, .code = SORT_BY_REAL};
    for (size_t i = 0; i < count; i++) {
        if (storage == SQL_AS_REAL) {
            words[i].integer = (int64_t)sort_key_code(&reals, i) ^ INT64_MIN;
        } else if (sql_is_null(v, i)) {
            words[i].integer = 0;
        } else if (i > 0 && v.values[i].integer == v.values[i - 1].integer &&
                   !sql_is_null(v, i - 1)) {
            words[i] = words[i - 1];
        } else {
            words[i].integer = rank_of(coder, v.values[i]);
        }
    }
    return words;
}

/* Sets codes[i] = (words[i] ^ flip) - step. A word at the edge of the codes' range gets that edge,
 * and makes the result false. */
static bool clamp_words(const union sql_value *words, int64_t flip, int64_t step, size_t count,
                        int64_t *restrict codes)
{
    bool is_exact = true;
    for (size_t i = 0; i < count; i++) {
        int64_t word = words[i].integer ^ flip;
        if (__builtin_expect(word > SQL_CODE_MIN && word < SQL_CODE_MAX, 1)) {
            codes[i] = word - step;
        } else {
            codes[i] = word < 0 ? SQL_CODE_MIN : SQL_CODE_MAX;
            is_exact = false;
        }
    }
    return is_exact;
}

bool sql_range_encode(const struct sql_range_coder *coder, struct sql_join_input *in,
                      struct sql_coded_batch batch)
{
    const struct sql_range_bound *bound = coder->bound;
    size_t side = side_of(in);
    bool is_build = side == coder->build_side;
    int64_t matches_all = is_build ? SQL_CODE_MIN : SQL_CODE_MAX;
    struct sql_vector v = {0};
    if (bound == NULL || !sql_range_try_values(bound, in, batch.vectors, batch.count, &v)) {
        for (size_t i = 0; i < batch.count; i++) {
            batch.codes[i] = matches_all;
        }
        return bound == NULL;
    }
    uint8_t comparison = sql_bound_comparison(bound, coder->build_side);
    bool is_exact =
        clamp_words(ordered_words(coder, &in->evaluator.scratch, v, batch.count),
                    (comparison & SQL_LESS) != 0 ? 0 : -1,
                    is_build || (comparison & SQL_EQUAL) != 0 ? 0 : 1, batch.count, batch.codes);
    for (size_t i = 0; v.nulls != NULL && i < batch.count; i++) {
        if (v.nulls[i] != 0 && (bound->is_open[0] || bound->is_open[1])) {
            batch.codes[i] = bound->is_open[side] ? matches_all : ~matches_all;
            is_exact = false;
        } else if (v.nulls[i] != 0) {
            batch.keys[i] = SQL_NO_ROW;
        }
    }
    /* A build code at an edge compares correctly with every probe code that is exact. */
    return is_exact || is_build;
}

/* --- extremes --- */

void sql_extreme_widen(const struct sql_range_bound *bound, size_t side, struct sql_extreme *e,
                       struct sql_extreme more)
{
    int wider = (sql_bound_comparison(bound, side) & SQL_LESS) != 0 ? -1 : 1;
    bool are_values = e->kind == SQL_EXTREME_VALUE && more.kind == SQL_EXTREME_VALUE;
    if (are_values ? compare(bound->values[0]->type, more.value, e->value) == wider
                   : more.kind > e->kind) {
        *e = more;
    }
}

struct sql_extreme sql_extreme_of_batch(const struct sql_range_bound *bound,
                                        struct sql_join_input *in, const struct sql_vector *batch,
                                        size_t count)
{
    size_t side = side_of(in);
    struct sql_vector v = {0};
    if (!sql_range_try_values(bound, in, batch, count, &v)) {
        return (struct sql_extreme){.kind = SQL_EXTREME_ANY};
    }
    bool has_null = v.nulls != NULL && memchr(v.nulls, 1, count) != NULL;
    if (has_null && bound->is_open[side]) {
        return (struct sql_extreme){.kind = SQL_EXTREME_ANY};
    }
    if (!has_null && sql_type_storage(bound->values[0]->type) == SQL_AS_INTEGER) {
        struct whole_bounds b = column_loops()->bound_whole(0, (const uint64_t *)v.values, count);
        bool is_less = (sql_bound_comparison(bound, side) & SQL_LESS) != 0;
        return (struct sql_extreme){SQL_EXTREME_VALUE, sql_integer(is_less ? b.least : b.greatest)};
    }
    struct sql_extreme e = {0};
    for (size_t i = 0; i < count; i++) {
        if (!sql_is_null(v, i)) {
            sql_extreme_widen(bound, side, &e,
                              (struct sql_extreme){SQL_EXTREME_VALUE, v.values[i]});
        }
    }
    return e;
}

bool sql_extremes_meet(const struct sql_range_bound *bound, size_t side, struct sql_extreme own,
                       struct sql_extreme other)
{
    if (own.kind != SQL_EXTREME_VALUE || other.kind != SQL_EXTREME_VALUE) {
        return own.kind == SQL_EXTREME_ANY || other.kind == SQL_EXTREME_ANY;
    }
    int order = compare(bound->values[0]->type, own.value, other.value);
    return (sql_bound_comparison(bound, side) >> (1 + order) & 1) != 0;
}

/* Returns the extreme of a bound on times as an array of at most one item. Returns NULL if a row
 * restricts nothing. */
static const struct sql_array *find_extreme(const struct sql_range_bound *bound,
                                            struct sql_join_input *in)
{
    struct sql_extreme e = {0};
    for (size_t first = 0; first < in->rows.count; first += SQL_LIMIT_BATCH_ROWS) {
        size_t count = sql_batch_size(in->rows.count - first);
        sql_extreme_widen(bound, side_of(in), &e,
                          sql_extreme_of_batch(bound, in, sql_join_stored_batch(in, first), count));
        if (e.kind == SQL_EXTREME_ANY) {
            return NULL;
        }
    }
    struct sql_array *extreme = sql_array_new(&in->join->arena, bound->values[0]->type, 1);
    extreme->values[0] = e.value;
    extreme->count = e.kind == SQL_EXTREME_VALUE ? 1 : 0;
    return extreme;
}

void sql_range_publish_extremes(struct sql_join_input *in)
{
    const struct sql_plan *plan = in->join->plan;
    for (uint32_t i = 0; plan->range != NULL && i < plan->range->count; i++) {
        if (plan->range->bounds[i].narrows_scan) {
            in->join->run->notices[plan->id].extremes[i] =
                find_extreme(&plan->range->bounds[i], in);
        }
    }
}
