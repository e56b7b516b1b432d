/* SPDX-License-Identifier: Apache-2.0 */
/* Ranks values, and keeps the lowest ranks in a binary heap. */
#include "tsdb/unordered/top_bound.h"

#include <math.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/codec/column_loops.h"

void top_bound_init(struct top_bound *t, struct query_top wanted, enum value_type type)
{
    CHECK(wanted.count > 0);
    CHECK(wanted.count <= QUERY_TOP_COUNT_MAX);
    CHECK(value_order_bit(type) == 0);
    *t = (struct top_bound){wanted, type, mem_array(wanted.count, sizeof *t->ranks)};
    for (size_t i = 0; i < wanted.count; i++) {
        t->ranks[i] = INT64_MAX;
    }
}

void top_bound_copy(struct top_bound *t, const struct top_bound *from)
{
    *t = *from;
    t->ranks = mem_dup(from->ranks, from->wanted.count * sizeof *t->ranks);
}

void top_bound_deinit(struct top_bound *t)
{
    mem_free(t->ranks);
}

/* As in SQL, NaN is the greatest value, and the two zeros are equal. */
static int64_t rank_real(double value)
{
    int64_t bits = 0;
    memcpy(&bits, &value, sizeof bits);
    if (isnan(value)) {
        return INT64_MAX;
    }
    return bits < 0 ? -(bits & INT64_MAX) : bits;
}

static int64_t rank_text(struct bytes text)
{
    uint64_t start = text.size >= sizeof start ? bytes_get_u64(text.data) : 0;
    for (size_t i = 0; text.size < sizeof start && i < text.size; i++) {
        start |= (uint64_t)text.data[i] << (8 * i);
    }
    return (int64_t)(__builtin_bswap64(start) >> 1);
}

static void rank_ascending(const struct top_bound *t, const struct flat_column *c,
                           struct flat_rows rows, int64_t *ranks)
{
    if (c->has_strings) {
        for (size_t i = 0; i < rows.count; i++) {
            ranks[i] = rank_text(flat_column_text(c, flat_rows_at(rows, i)));
        }
        return;
    }
    flat_column_words(c, rows, (uint64_t *)ranks);
    for (size_t i = 0; value_is_real(t->type) && i < rows.count; i++) {
        ranks[i] = rank_real(decimal_value(decimal_kind_of(t->type), (uint64_t)ranks[i]));
    }
}

static void replace_highest(struct top_bound *t, int64_t rank)
{
    size_t at = 0;
    for (size_t child = 1; child < t->wanted.count; child = 2 * at + 1) {
        child += child + 1 < t->wanted.count && t->ranks[child + 1] > t->ranks[child] ? 1 : 0;
        if (t->ranks[child] <= rank) {
            break;
        }
        t->ranks[at] = t->ranks[child];
        at = child;
    }
    t->ranks[at] = rank;
}

static bool is_null_row(const struct flat_column *c, struct flat_rows rows, size_t i)
{
    return c->nulls != NULL && c->nulls[flat_rows_at(rows, i)] != 0;
}

size_t top_bound_add(struct top_bound *t, const struct flat_column *c, struct flat_rows rows,
                     uint16_t *kept)
{
    CHECK(rows.count <= LIMIT_BLOCK_ROWS_MAX);
    int64_t flip = t->wanted.is_descending ? -1 : 0;
    if (!c->has_strings && !value_is_real(t->type) && c->nulls == NULL &&
        (flip != 0 ? ~c->greatest : c->least) > t->ranks[0]) {
        return 0;
    }
    int64_t ranks[LIMIT_BLOCK_ROWS_MAX];
    rank_ascending(t, c, rows, ranks);
    bool has_candidate = c->nulls != NULL;
    for (size_t step = 0; step < rows.count; step++) {
        size_t i = flip != 0 ? rows.count - 1 - step : step; /* many columns rise with the time */
        int64_t rank = ranks[i] ^ flip;
        if (rank <= t->ranks[0] && !is_null_row(c, rows, i)) {
            replace_highest(t, rank);
            has_candidate = true;
        }
    }
    size_t count = 0;
    for (size_t i = 0; i < rows.count && has_candidate; i++) {
        kept[count] = (uint16_t)i;
        count += (ranks[i] ^ flip) <= t->ranks[0] || is_null_row(c, rows, i) ? 1 : 0;
    }
    return count;
}

void top_bound_narrow(const struct top_bound *t, int64_t *low, int64_t *high)
{
    if (t->wanted.is_descending) {
        *low = ~t->ranks[0] > *low ? ~t->ranks[0] : *low;
    } else {
        *high = t->ranks[0] < *high ? t->ranks[0] : *high;
    }
}
