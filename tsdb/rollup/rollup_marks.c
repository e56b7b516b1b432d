/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains a materialized view's list of dirty marks. Each mark is a rectangle of time and series
 * ids. A refresh cuts its slice out of the marks, and a full list merges the neighbors that grow
 * least. */
#include "tsdb/rollup/rollup_marks.h"

#include <math.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"

enum { MERGED_SHARE = 4 }; /* one pass merges up to count / MERGED_SHARE pairs of marks */

void rollup_marks_deinit(struct rollup_marks *m)
{
    mem_free(m->items);
    *m = (struct rollup_marks){0};
}

struct rollup_marks rollup_marks_copy(const struct rollup_marks *m)
{
    if (m->count == 0) {
        return (struct rollup_marks){0};
    }
    return (struct rollup_marks){mem_dup(m->items, m->count * sizeof *m->items), m->count,
                                 m->count};
}

void rollup_marks_append(struct rollup_marks *m, const struct rollup_mark *mark)
{
    m->items = mem_grow(m->items, &m->capacity, m->count + 1, sizeof *m->items);
    m->items[m->count++] = *mark;
}

/* --- merging --- */

static struct rollup_mark join(const struct rollup_mark *a, const struct rollup_mark *b)
{
    return (struct rollup_mark){
        .index = b->index,
        .time_ms = a->time_ms < b->time_ms ? a->time_ms : b->time_ms,
        .first = a->first < b->first ? a->first : b->first,
        .last = a->last > b->last ? a->last : b->last,
        .series_first = a->series_first < b->series_first ? a->series_first : b->series_first,
        .series_last = a->series_last > b->series_last ? a->series_last : b->series_last,
        .kind = a->kind > b->kind ? a->kind : b->kind,
    };
}

static double area_of(const struct rollup_mark *m)
{
    return ((double)((uint64_t)m->last - (uint64_t)m->first) + 1) *
           ((double)(m->series_last - m->series_first) + 1);
}

/* Two adjacent marks, and how much larger their merged area is than the larger of the two. */
struct pair {
    double growth;
    size_t first;
};

static int compare_pairs(const void *a, const void *b)
{
    const struct pair *x = a;
    const struct pair *y = b;
    if (x->growth != y->growth) {
        return x->growth < y->growth ? -1 : 1;
    }
    return (x->first > y->first) - (x->first < y->first);
}

/* Merges the adjacent marks whose area grows least. Otherwise a stream of late rows could keep
 * extending the mark of an initial fill over series that are already done. */
static void merge_neighbours(struct rollup_marks *m)
{
    struct pair *pairs = mem_array(m->count, sizeof *pairs);
    bool *joins_next = mem_array(m->count, sizeof *joins_next);
    size_t pair_count = 0;
    for (size_t i = 0; i + 1 < m->count; i++) {
        const struct rollup_mark *a = &m->items[i];
        if (a[0].kind > MARK_THAW ? a[0].kind == a[1].kind
                                  : a[0].kind < MARK_THAW && a[1].kind < MARK_THAW) {
            struct rollup_mark both = join(a, a + 1);
            pairs[pair_count++] =
                (struct pair){area_of(&both) - fmax(area_of(a), area_of(a + 1)), i};
        }
    }
    qsort(pairs, pair_count, sizeof *pairs, compare_pairs);
    for (size_t i = 0, merged = 0; i < pair_count && merged < m->count / MERGED_SHARE; i++) {
        size_t at = pairs[i].first;
        joins_next[at] = !joins_next[at + 1] && (at == 0 || !joins_next[at - 1]);
        merged += joins_next[at] ? 1 : 0;
    }
    size_t count = 0;
    for (size_t i = 0; i < m->count; i += joins_next[i] ? 2 : 1) {
        m->items[count++] = joins_next[i] ? join(&m->items[i], &m->items[i + 1]) : m->items[i];
    }
    m->count = count;
    mem_free(joins_next);
    mem_free(pairs);
}

void rollup_marks_add(struct rollup_marks *m, const struct rollup_mark *mark)
{
    CHECK(mark->first <= mark->last);
    CHECK(mark->series_first <= mark->series_last);
    CHECK(m->count == 0 || m->items[m->count - 1].index <= mark->index);
    rollup_marks_append(m, mark);
    if (m->count > ROLLUP_MARKS_MAX) {
        merge_neighbours(m);
    }
}

/* --- clearing --- */

static void append_rest(struct rollup_marks *out, const struct rollup_mark *m,
                        const struct rollup_slice *s)
{
    struct rollup_mark piece = *m;
    if (m->series_first < s->series_first) {
        piece.series_last = s->series_first - 1;
        rollup_marks_append(out, &piece);
    }
    if (m->series_last >= s->series_last && m->last > s->time_last) {
        piece.series_first = s->series_last;
        piece.series_last = s->series_last;
        piece.first = m->first > s->time_last ? m->first : s->time_last + 1;
        rollup_marks_append(out, &piece);
    }
    if (m->series_last > s->series_last) {
        piece = *m;
        piece.series_first = s->series_last + 1;
        rollup_marks_append(out, &piece);
    }
}

void rollup_marks_clear(struct rollup_marks *m, const struct rollup_slice *slice, uint64_t index)
{
    struct rollup_marks rest = {0};
    for (size_t i = 0; i < m->count; i++) {
        const struct rollup_mark *mark = &m->items[i];
        if (mark->index > index || mark->series_last < slice->series_first ||
            mark->series_first > slice->series_last) {
            rollup_marks_append(&rest, mark);
        } else {
            append_rest(&rest, mark, slice);
        }
    }
    rollup_marks_deinit(m);
    *m = rest;
}

void rollup_marks_freeze(struct rollup_marks *m, int64_t frozen)
{
    size_t count = 0;
    for (size_t i = 0; i < m->count; i++) {
        struct rollup_mark mark = m->items[i];
        if (mark.kind < MARK_THAW && mark.first < frozen) {
            mark.first = frozen;
        }
        if (mark.first <= mark.last) {
            m->items[count++] = mark;
        }
    }
    m->count = count;
}

/* --- encoding --- */

void rollup_marks_encode(const struct rollup_marks *m, struct buf *out)
{
    buf_put_varint(out, m->count);
    for (size_t i = 0; i < m->count; i++) {
        const struct rollup_mark *mark = &m->items[i];
        buf_put_varint(out, mark->index);
        buf_put_varint(out, mark->time_ms);
        buf_put_u64(out, (uint64_t)mark->first);
        buf_put_u64(out, (uint64_t)mark->last);
        buf_put_varint(out, mark->series_first);
        buf_put_varint(out, mark->series_last);
        buf_put_u8(out, (uint8_t)mark->kind);
    }
}

void rollup_marks_decode(struct cursor *in, struct rollup_marks *out)
{
    uint64_t count = cursor_varint(in);
    for (uint64_t i = 0, index = 0; i < count && !in->bad; i++) {
        struct rollup_mark mark = {.index = cursor_varint(in)};
        mark.time_ms = cursor_varint(in);
        mark.first = (int64_t)cursor_u64(in);
        mark.last = (int64_t)cursor_u64(in);
        mark.series_first = cursor_varint(in);
        mark.series_last = cursor_varint(in);
        uint8_t kind = cursor_u8(in);
        in->bad = in->bad || mark.index < index || mark.first > mark.last ||
                  mark.series_first > mark.series_last || kind > MARK_ABSORB_COPIES;
        mark.kind = in->bad ? MARK_CHANGE : (enum mark_kind)kind;
        index = mark.index;
        rollup_marks_append(out, &mark);
    }
}

/* --- dirty times --- */

void time_ranges_add(struct time_ranges *r, int64_t first, int64_t last)
{
    r->items = mem_grow(r->items, &r->capacity, r->count + 1, sizeof *r->items);
    r->items[r->count++] = (struct time_range){first, last};
}

static int compare_firsts(const void *a, const void *b)
{
    const struct rollup_mark *x = a;
    const struct rollup_mark *y = b;
    return (x->first > y->first) - (x->first < y->first);
}

void dirty_times_init(struct dirty_times *d, const struct rollup_marks *m)
{
    *d = (struct dirty_times){0};
    dirty_times_add(d, m, MARK_CHANGE, MARK_ABSORB_COPIES);
}

void dirty_times_add(struct dirty_times *d, const struct rollup_marks *m, enum mark_kind first,
                     enum mark_kind last)
{
    d->series_first = 1;
    d->series_last = 0;
    for (size_t i = 0; i < m->count; i++) {
        if (m->items[i].kind >= first && m->items[i].kind <= last) {
            rollup_marks_append(&d->marks, &m->items[i]);
        }
    }
    if (d->marks.count > 1) {
        qsort(d->marks.items, d->marks.count, sizeof *d->marks.items, compare_firsts);
    }
}

void dirty_times_deinit(struct dirty_times *d)
{
    rollup_marks_deinit(&d->marks);
    mem_free(d->ranges.items);
    *d = (struct dirty_times){0};
}

static void cover(struct time_ranges *r, const struct rollup_mark *m)
{
    struct time_range *last = r->count > 0 ? &r->items[r->count - 1] : NULL;
    if (last == NULL || (m->first > last->last && m->first - 1 > last->last)) {
        time_ranges_add(r, m->first, m->last);
    } else if (m->last > last->last) {
        last->last = m->last;
    }
}

const struct time_ranges *dirty_times_of(struct dirty_times *d, uint64_t series_id)
{
    if (series_id >= d->series_first && series_id <= d->series_last) {
        return &d->ranges;
    }
    d->ranges.count = 0;
    d->series_first = 0;
    d->series_last = UINT64_MAX;
    for (size_t i = 0; i < d->marks.count; i++) {
        const struct rollup_mark *m = &d->marks.items[i];
        /* The range of ids that this mark treats like 'series_id'. */
        uint64_t first = m->series_first;
        uint64_t last = m->series_last;
        if (series_id < first) {
            last = first - 1;
            first = 0;
        } else if (series_id > last) {
            first = last + 1;
            last = UINT64_MAX;
        } else {
            cover(&d->ranges, m);
        }
        d->series_first = first > d->series_first ? first : d->series_first;
        d->series_last = last < d->series_last ? last : d->series_last;
    }
    return &d->ranges;
}

struct time_range dirty_times_from(struct dirty_times *d, uint64_t series_id, int64_t time)
{
    const struct time_ranges *ranges = dirty_times_of(d, series_id);
    for (size_t i = 0; i < ranges->count; i++) {
        if (ranges->items[i].last >= time) {
            return ranges->items[i];
        }
    }
    return (struct time_range){INT64_MAX, INT64_MAX};
}
