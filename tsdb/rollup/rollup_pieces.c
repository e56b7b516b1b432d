/* SPDX-License-Identifier: Apache-2.0 */
/* Assigns each time range of a series to the first level of materialized views that has clean
 * buckets for it, and the rest to the raw rows. */
#include "tsdb/rollup/rollup_pieces.h"

#include "base/mem.h"

void rollup_pieces_init(struct rollup_pieces *r, const struct rollup_plan *plan)
{
    *r = (struct rollup_pieces){.plan = plan};
    for (size_t i = 0; plan != NULL && i < plan->level_count; i++) {
        dirty_times_add(&r->dirty[i], &plan->levels[i].state->marks, MARK_CHANGE, MARK_THAW);
    }
}

void rollup_pieces_deinit(struct rollup_pieces *r)
{
    for (size_t i = 0; i < ROLLUP_LEVELS_MAX; i++) {
        dirty_times_deinit(&r->dirty[i]);
    }
    mem_free(r->items);
    mem_free(r->before);
}

static void add_piece(struct rollup_pieces *r, struct rollup_piece piece)
{
    r->items = mem_grow(r->items, &r->capacity, r->count + 1, sizeof *r->items);
    r->items[r->count++] = piece;
}

/* Finds the part of a piece that a level's stored buckets cover, or returns false. A partly covered
 * frozen bucket cannot be computed from rows, so it belongs to the piece that contains its
 * start. */
static bool find_stored(const struct rollup_plan *plan, size_t level, struct rollup_piece p,
                        struct time_range *out)
{
    const struct rollup_level *l = &plan->levels[level];
    const struct bucket_scale *scale = &l->state->scale;
    int64_t frozen = plan->reads_frozen ? l->state->frozen : INT64_MIN;
    int64_t first = p.first > l->first ? p.first : l->first;
    out->first = first < frozen ? first : rollup_round_up(scale, first);
    int64_t end = p.last < l->end ? p.last + 1 : l->end;
    end = p.last < frozen ? end : rollup_round_down(scale, end);
    if (out->first >= end) {
        return false;
    }
    out->last = end - 1;
    return true;
}

/* Gives the clean buckets within a piece to a level, and leaves the rest to the rows. */
static void divide(struct rollup_pieces *r, size_t level, struct rollup_piece p,
                   const struct time_ranges *dirty, size_t *at)
{
    struct time_range rest;
    int64_t from = p.first; /* first time not yet assigned to a piece */
    bool has_rest = find_stored(r->plan, level, p, &rest);
    while (has_rest) {
        while (*at < dirty->count && dirty->items[*at].last < rest.first) {
            (*at)++;
        }
        const struct time_range *next =
            *at < dirty->count && dirty->items[*at].first <= rest.last ? &dirty->items[*at] : NULL;
        if (next == NULL || next->first > rest.first) {
            int64_t last = next != NULL ? next->first - 1 : rest.last;
            if (from < rest.first) {
                add_piece(r, (struct rollup_piece){ROLLUP_FROM_ROWS, from, rest.first - 1});
            }
            add_piece(r, (struct rollup_piece){level, rest.first, last});
            from = last + 1; /* cannot overflow, because stored buckets end before the watermark */
        }
        has_rest = next != NULL && next->last < rest.last;
        if (has_rest) {
            rest.first = next->last + 1;
        }
    }
    if (from <= p.last) {
        add_piece(r, (struct rollup_piece){ROLLUP_FROM_ROWS, from, p.last});
    }
}

static void divide_by_level(struct rollup_pieces *r, size_t level, uint64_t series_id)
{
    const struct time_ranges *dirty = dirty_times_of(&r->dirty[level], series_id);
    size_t count = r->count;
    size_t at = 0;
    r->before = mem_grow(r->before, &r->before_capacity, count, sizeof *r->before);
    memcpy(r->before, r->items, count * sizeof *r->before);
    r->count = 0;
    for (size_t i = 0; i < count; i++) {
        if (r->before[i].level == ROLLUP_FROM_ROWS) {
            divide(r, level, r->before[i], dirty, &at);
        } else {
            add_piece(r, r->before[i]);
        }
    }
}

void rollup_pieces_divide(struct rollup_pieces *r, uint64_t series_id, int64_t from, int64_t until)
{
    r->count = 0;
    if (from > until) {
        return;
    }
    add_piece(r, (struct rollup_piece){ROLLUP_FROM_ROWS, from, until});
    for (size_t level = 0; r->plan != NULL && level < r->plan->level_count; level++) {
        divide_by_level(r, level, series_id);
    }
}
