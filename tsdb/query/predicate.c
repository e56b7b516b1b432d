/* SPDX-License-Identifier: Apache-2.0 */
/* Converts a scan's column filter to a value range, and tests rows and block statistics against
 * it. */
#include "tsdb/query/predicate.h"

#include <math.h>

#include "base/check.h"
#include "tsdb/codec/column_loops.h"
#include "tsdb/codec/string_handle.h"

static bool has_value(enum comparison c)
{
    return c != COMPARISON_IS_NULL && c != COMPARISON_IS_NOT_NULL;
}

/* --- resolving a filter --- */

/* For each comparison: whether its value is the lower bound, the upper bound, and included in the
 * range. */
static const struct bounds {
    bool low, high, included;
} bounds_of[] = {
    [COMPARISON_EQUAL] = {true, true, true},
    [COMPARISON_NOT_EQUAL] = {true, true, true},
    [COMPARISON_LESS] = {false, true, false},
    [COMPARISON_LESS_OR_EQUAL] = {false, true, true},
    [COMPARISON_GREATER] = {true, false, false},
    [COMPARISON_GREATER_OR_EQUAL] = {true, false, true},
};

static void set_whole(struct predicate *p, int64_t v)
{
    const struct bounds *b = &bounds_of[p->comparison];
    p->low = b->low ? v : INT64_MIN;
    p->high = b->high ? v : INT64_MAX;
    if (b->included) {
        return;
    }
    if (v == (b->low ? INT64_MAX : INT64_MIN)) { /* no value lies beyond v, so the range is empty */
        p->low = 0;
        p->high = -1;
    } else if (b->low) {
        p->low++;
    } else {
        p->high--;
    }
}

/* Returns the next double above or below the finite value 'v'. */
static double next_to(double v, bool above)
{
    uint64_t word = 0;
    if (v == 0) {
        word = 1 | (uint64_t)(above ? 0 : 1) << 63;
    } else {
        memcpy(&word, &v, sizeof word);
        word = above == (v > 0) ? word + 1 : word - 1;
    }
    memcpy(&v, &word, sizeof v);
    return v;
}

static void set_real(struct predicate *p, double v)
{
    const struct bounds *b = &bounds_of[p->comparison];
    double edge = b->included ? v : next_to(v, b->low);
    p->real_low = b->low ? edge : -HUGE_VAL;
    p->real_high = b->high ? edge : HUGE_VAL;
}

static enum err_code read_value(struct predicate *p, const struct column *column,
                                struct bytes value, struct arena *arena, struct err *e)
{
    struct buf stored = {0};
    enum err_code code = value_parse_tag(p->type, column->size_max, value, &stored, e);
    if (code != ERR_OK) {
        (void)err_wrap(e, "filter of column \"%s\"", column->name);
    } else if (value_is_long(p->type)) {
        p->text = arena_copy(arena, buf_bytes(&stored));
    } else if (p->type == VALUE_BOOL) {
        set_whole(p, stored.data[0]);
    } else if (value_is_real(p->type)) {
        set_real(p, decimal_value(DECIMAL_DOUBLE, bytes_get_u64(stored.data)));
    } else {
        set_whole(p, (int64_t)(bytes_get_u64(stored.data) ^ value_order_bit(p->type)));
    }
    buf_deinit(&stored);
    return code;
}

static void take_range(struct predicate *p, const struct query_column_filter *filter,
                       struct arena *arena)
{
    p->low = filter->range->low;
    p->high = filter->range->high;
    p->real_low = filter->range->real_low;
    p->real_high = filter->range->real_high;
    p->has_nan = filter->range->has_nan;
    p->text = arena_copy(arena, filter->value);
}

enum err_code predicate_init(struct predicate *p, const struct table *table,
                             const struct query_column_filter *filter, struct arena *arena,
                             struct err *e)
{
    if (filter->comparison < COMPARISON_EQUAL || filter->comparison > COMPARISON_IS_NOT_NULL) {
        return err_set(e, ERR_INVALID, "a column filter of the scan request is malformed");
    }
    size_t position = 0;
    enum err_code code = table_need_column(table, filter->column, &position, e);
    if (code != ERR_OK) {
        return code;
    }
    const struct column *column = &table->columns[position];
    if (position == 0) {
        return err_set(e, ERR_INVALID, "use the time range instead of a filter of \"%s\"",
                       column->name);
    }
    *p = (struct predicate){.column_id = column->id,
                            .position = position,
                            .type = column->type,
                            .comparison = filter->comparison};
    if (filter->range != NULL) {
        take_range(p, filter, arena);
        return ERR_OK;
    }
    return has_value(p->comparison) ? read_value(p, column, filter->value, arena, e) : ERR_OK;
}

/* --- evaluating --- */

bool predicate_may_hold(const struct predicate *p, const struct block_header *h,
                        const struct block_column *c)
{
    if (!has_value(p->comparison)) {
        bool null = p->comparison == COMPARISON_IS_NULL;
        return null ? c == NULL || c->value_count < h->row_count : c != NULL;
    }
    if (c == NULL) {
        return false;
    }
    if (value_is_long(p->type) || p->comparison == COMPARISON_NOT_EQUAL ||
        !value_can_widen(c->type, p->type)) {
        return true;
    }
    const struct block_statistics *s = &c->statistics;
    if (value_is_real(c->type) && p->has_nan && isnan(decimal_value(DECIMAL_DOUBLE, s->sum_low))) {
        return true;
    }
    /* If all values are NaN, both bounds are NaN and both comparisons fail. */
    if (value_is_real(c->type)) {
        enum decimal_kind kind = decimal_kind_of(c->type);
        return decimal_value(kind, s->greatest) >= p->real_low &&
               decimal_value(kind, s->least) <= p->real_high;
    }
    uint64_t order = value_order_bit(p->type);
    return (int64_t)(s->greatest ^ order) >= p->low && (int64_t)(s->least ^ order) <= p->high;
}

bool predicate_must_hold(const struct predicate *p, const struct block_header *h,
                         const struct block_column *c)
{
    if (p->comparison == COMPARISON_IS_NULL) {
        return c == NULL;
    }
    if (c == NULL || c->value_count < h->row_count || !value_can_widen(c->type, p->type)) {
        return false;
    }
    if (!has_value(p->comparison) || value_is_long(p->type)) {
        return !has_value(p->comparison);
    }
    const struct block_statistics *s = &c->statistics;
    bool outside = p->comparison == COMPARISON_NOT_EQUAL;
    if (value_is_real(c->type)) {
        double least = decimal_value(decimal_kind_of(c->type), s->least);
        double greatest = decimal_value(decimal_kind_of(c->type), s->greatest);
        /* A NaN sum means that the block may contain a NaN. */
        return !isnan(decimal_value(DECIMAL_DOUBLE, s->sum_low)) &&
               (outside ? greatest < p->real_low || least > p->real_high
                        : least >= p->real_low && greatest <= p->real_high);
    }
    int64_t least = (int64_t)(s->least ^ value_order_bit(p->type));
    int64_t greatest = (int64_t)(s->greatest ^ value_order_bit(p->type));
    return outside ? greatest < p->low || least > p->high : least >= p->low && greatest <= p->high;
}

void predicate_judge_numbers(const struct predicate *p, const uint64_t *words, size_t n,
                             uint8_t *keep)
{
    bool outside = p->comparison == COMPARISON_NOT_EQUAL;
    if (value_is_real(p->type)) {
        struct real_range r = {p->real_low, p->real_high, decimal_kind_of(p->type), p->has_nan,
                               outside};
        column_loops()->keep_reals(&r, words, n, keep);
    } else {
        struct whole_range r = {p->low, p->high, value_order_bit(p->type), outside};
        column_loops()->keep_whole(&r, words, n, keep);
    }
}

bool predicate_holds_for_text(const struct predicate *p, struct bytes text)
{
    const struct bounds *b = &bounds_of[p->comparison];
    int order = bytes_compare(text, p->text);
    if (order == 0) {
        return b->included && p->comparison != COMPARISON_NOT_EQUAL;
    }
    return p->comparison == COMPARISON_NOT_EQUAL || (order < 0 ? !b->low : !b->high);
}

/* Tests strings. Results are cached by handle, because rows with the same dictionary string share a
 * handle. */
static void judge_texts(const struct predicate *p, struct bytes heap, const uint64_t *words,
                        size_t n, uint8_t *keep)
{
    enum { SLOTS = 256, REMEMBERED_ROWS_MIN = 64 };
    bool is_equality = p->comparison == COMPARISON_EQUAL || p->comparison == COMPARISON_NOT_EQUAL;
    if (n < REMEMBERED_ROWS_MIN) {
        for (size_t i = 0; i < n; i++) {
            keep[i] &= predicate_holds_for_text(p, string_handle_text(heap, words[i])) ? 1 : 0;
        }
        return;
    }
    uint64_t handles[SLOTS];
    uint8_t results[SLOTS];
    memset(handles, 0xff, sizeof handles);
    memset(results, 0, sizeof results);
    for (size_t i = 0; i < n; i++) {
        size_t slot = string_handle_slot(words[i]);
        if (handles[slot] != words[i]) {
            handles[slot] = words[i];
            results[slot] = is_equality && string_handle_size(words[i]) != p->text.size
                                ? p->comparison == COMPARISON_NOT_EQUAL
                                : predicate_holds_for_text(p, string_handle_text(heap, words[i]));
        }
        keep[i] &= results[slot];
    }
}

void predicate_judge(const struct predicate *p, const struct rows *rows, size_t from, size_t to,
                     uint8_t *keep)
{
    CHECK(to <= rows->capacity);
    const struct rows_column *c = &rows->columns[p->column];
    CHECK(c->place == p->position);
    uint8_t null = p->comparison == COMPARISON_IS_NULL ? 1 : 0;
    for (size_t i = from; i < to && (c->any_null || null == 1); i++) {
        keep[i - from] &= c->nulls[i] == null ? 1 : 0;
    }
    if (!has_value(p->comparison)) {
        return;
    }
    if (value_is_long(p->type)) {
        judge_texts(p, buf_bytes(&rows->heap), c->words + from, to - from, keep);
    } else {
        predicate_judge_numbers(p, c->words + from, to - from, keep);
    }
}
