/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the watermark, frozen boundary and dirty marks of each materialized view in a copy-on-write
 * set, and encodes that set. */
#include "tsdb/rollup/rollup_state.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/text/calendar.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/buckets.h"

struct rollups *rollups_ref(struct rollups *r)
{
    if (r != NULL) {
        r->references++;
    }
    return r;
}

static void unref_state(struct rollup_state *s)
{
    if (--s->references == 0) {
        rollup_marks_deinit(&s->marks);
        rollup_marks_deinit(&s->late);
        rollup_coverage_deinit(&s->coverage);
        mem_free(s);
    }
}

void rollups_unref(struct rollups *r)
{
    if (r == NULL || --r->references > 0) {
        return;
    }
    for (size_t i = 0; i < r->count; i++) {
        unref_state(r->items[i]);
    }
    mem_free(r->items);
    mem_free(r->links);
    mem_free(r);
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = (*(const struct rollup_state *const *)a)->id;
    uint64_t y = (*(const struct rollup_state *const *)b)->id;
    return (x > y) - (x < y);
}

static struct rollup_state **place_of(const struct rollups *r, uint64_t id)
{
    const struct rollup_state *wanted = &(struct rollup_state){.id = id};
    return r == NULL
               ? NULL
               : bsearch(&wanted, r->items, r->count, sizeof(struct rollup_state *), compare_ids);
}

const struct rollup_state *rollups_find(const struct rollups *r, uint64_t id)
{
    struct rollup_state **place = place_of(r, id);
    return place != NULL ? *place : NULL;
}

const struct rollup_state *rollups_next_of(const struct rollups *r, uint64_t source_id, size_t *at)
{
    for (size_t high = *at == 0 ? rollups_count(r) : 0; *at < high;) {
        size_t middle = *at + ((high - *at) / 2);
        if (r->links[middle].source_id < source_id) {
            *at = middle + 1;
        } else {
            high = middle;
        }
    }
    return *at < rollups_count(r) && r->links[*at].source_id == source_id
               ? r->items[r->links[(*at)++].position]
               : NULL;
}

static int compare_links(const void *a, const void *b)
{
    const struct rollup_link *x = a;
    const struct rollup_link *y = b;
    if (x->source_id != y->source_id) {
        return x->source_id < y->source_id ? -1 : 1;
    }
    return (x->position > y->position) - (x->position < y->position);
}

static void link_sources(struct rollups *r)
{
    bool is_sorted = true;
    for (size_t i = 0; i < r->count; i++) {
        r->links[i] = (struct rollup_link){r->items[i]->source_id, i};
        is_sorted = is_sorted && (i == 0 || r->links[i - 1].source_id <= r->links[i].source_id);
    }
    if (!is_sorted) {
        qsort(r->links, r->count, sizeof *r->links, compare_links);
    }
}

/* --- changing --- */

static struct rollups *new_set(size_t capacity, uint64_t time_ms)
{
    struct rollups *r = mem_zalloc(sizeof *r);
    r->references = 1;
    r->time_ms = time_ms;
    r->links = mem_array(capacity + 1, sizeof *r->links);
    r->items = mem_array(capacity + 1, sizeof(struct rollup_state *));
    return r;
}

static void share(struct rollups *r, struct rollup_state *s)
{
    s->references++;
    r->items[r->count++] = s;
}

static void own_set(struct rollups **r)
{
    struct rollups *shared = *r;
    if (shared->references > 1) {
        *r = new_set(shared->count, shared->time_ms);
        memcpy((*r)->links, shared->links, shared->count * sizeof *shared->links);
        for (size_t i = 0; i < shared->count; i++) {
            share(*r, shared->items[i]);
        }
        rollups_unref(shared);
    }
}

/* Copies field by field, to avoid reading the reference count, which the apply lane may be
 * changing. */
static struct rollup_state *copy_state(const struct rollup_state *s)
{
    struct rollup_state *copy = mem_alloc(sizeof *copy);
    *copy = (struct rollup_state){.references = 1,
                                  .id = s->id,
                                  .source_id = s->source_id,
                                  .parent_id = s->parent_id,
                                  .scale = s->scale,
                                  .watermark = s->watermark,
                                  .frozen = s->frozen,
                                  .refresh_index = s->refresh_index,
                                  .awaited_index = s->awaited_index,
                                  .coverage = rollup_coverage_copy(&s->coverage),
                                  .late = rollup_marks_copy(&s->late),
                                  .marks = rollup_marks_copy(&s->marks)};
    return copy;
}

struct rollups *rollups_copy(const struct rollups *r)
{
    struct rollups *copy = new_set(r->count, r->time_ms);
    memcpy(copy->links, r->links, r->count * sizeof *r->links);
    for (; copy->count < r->count; copy->count++) {
        copy->items[copy->count] = copy_state(r->items[copy->count]);
    }
    return copy;
}

struct rollup_state *rollups_edit(struct rollups **r, uint64_t id)
{
    own_set(r);
    struct rollup_state **place = place_of(*r, id);
    CHECK(place != NULL);
    struct rollup_state *shared = *place;
    if (shared->references > 1) {
        *place = copy_state(shared);
        unref_state(shared);
    }
    return *place;
}

void rollups_set_time(struct rollups **r, uint64_t time_ms)
{
    if (*r != NULL) {
        own_set(r);
        (*r)->time_ms = time_ms;
    }
}

static struct rollup_state *new_state(const struct table *view)
{
    const struct rollup_definition *d = &view->declared.rollup;
    struct rollup_state *s = mem_zalloc(sizeof *s);
    *s = (struct rollup_state){.references = 1,
                               .id = view->id,
                               .source_id = d->source_id,
                               .parent_id = d->parent_id,
                               .scale = {d->width, d->origin},
                               .watermark = INT64_MIN,
                               .frozen = INT64_MIN};
    return s;
}

/* Creates the state of a new view. Buckets that lie entirely before the input's cutoff start
 * frozen. A partly expired bucket is computed from its remaining rows. */
static struct rollup_state *first_state(const struct catalog *c, const struct table *view)
{
    struct rollup_state *s = new_state(view);
    const struct table *input = catalog_table_of_id(c, rollup_input_id(s));
    if (input != NULL) {
        rollup_freeze(s, rollup_round_down(&s->scale, input->time_floor));
    }
    return s;
}

void rollups_follow(struct rollups **r, const struct catalog *c)
{
    size_t count = catalog_list_count(c, CATALOG_ROLLUPS);
    struct rollups *before = *r;
    *r = count > 0 ? new_set(count, before != NULL ? before->time_ms : 0) : NULL;
    for (size_t i = 0; i < count; i++) {
        const struct table *t = catalog_list_at(c, CATALOG_ROLLUPS, i);
        struct rollup_state **place = place_of(before, t->id);
        if (place != NULL) {
            share(*r, *place);
        } else {
            (*r)->items[(*r)->count++] = first_state(c, t);
        }
    }
    if (count > 0) {
        qsort((*r)->items, count, sizeof(struct rollup_state *), compare_ids);
        link_sources(*r);
    }
    rollups_unref(before);
}

bool rollups_is_stacked_on(const struct rollups *r, const struct rollup_state *s, uint64_t id)
{
    for (size_t level = 0; s != NULL && level < ROLLUP_LEVELS_MAX; level++) {
        if (s->parent_id == id) {
            return true;
        }
        s = rollups_find(r, s->parent_id);
    }
    return false;
}

void rollups_mark(struct rollups **r, uint64_t id, struct rollup_mark mark)
{
    const struct rollup_state *s = rollups_find(*r, id);
    CHECK(s != NULL);
    if (mark.first >= s->watermark || mark.last < s->frozen || s->frozen == s->watermark) {
        return;
    }
    int64_t start = 0;
    bucket_range(&s->scale, mark.last < s->watermark ? mark.last : s->watermark - 1, &start,
                 &mark.last);
    mark.first = mark.first > s->frozen ? rollup_round_down(&s->scale, mark.first) : s->frozen;
    rollup_marks_add(&rollups_edit(r, id)->marks, &mark);
}

void rollups_mark_stacked(struct rollups **r, uint64_t id, struct rollup_mark mark)
{
    for (size_t i = 0; i < rollups_count(*r); i++) {
        if (rollups_is_stacked_on(*r, (*r)->items[i], id)) {
            rollups_mark(r, (*r)->items[i]->id, mark);
        }
    }
}

void rollup_freeze(struct rollup_state *s, int64_t frozen)
{
    if (frozen > s->frozen) {
        s->frozen = frozen;
        s->watermark = frozen > s->watermark ? frozen : s->watermark;
        rollup_marks_freeze(&s->marks, frozen);
    }
}

bool rollup_can_freeze(const struct rollup_state *s, int64_t last)
{
    bool can = last < s->watermark && last < rollup_first_late(s);
    for (size_t i = 0; can && i < s->marks.count; i++) {
        can = last < s->marks.items[i].first;
    }
    return can;
}

int64_t rollup_first_late(const struct rollup_state *s)
{
    int64_t first = INT64_MAX;
    for (size_t i = 0; i < s->late.count; i++) {
        first = s->late.items[i].first < first ? s->late.items[i].first : first;
    }
    for (size_t i = 0; i < s->marks.count; i++) {
        const struct rollup_mark *m = &s->marks.items[i];
        first = m->kind >= MARK_ABSORB && m->first < first ? m->first : first;
    }
    return first;
}

int64_t rollups_first_late(const struct rollups *all, uint64_t table_id)
{
    int64_t first = INT64_MAX;
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(all, table_id, &at)) != NULL;) {
        int64_t own = rollup_first_late(s);
        first = own < first ? own : first;
    }
    return first;
}

int64_t rollup_first_dirty(const struct rollup_state *s)
{
    int64_t first = rollup_first_late(s);
    for (size_t i = 0; i < s->marks.count; i++) {
        const struct rollup_mark *m = &s->marks.items[i];
        if (m->kind != MARK_THAW && m->first < first) {
            first = m->first;
        }
    }
    return first;
}

void rollups_freeze_stored(struct rollups **r, uint64_t id, int64_t last)
{
    struct rollup_state *s = rollups_edit(r, id);
    rollup_freeze(s, last < s->watermark ? rollup_round_up(&s->scale, last + 1) : s->watermark);
}

int64_t rollup_round_down(const struct bucket_scale *scale, int64_t time)
{
    int64_t first = 0;
    int64_t last = 0;
    bucket_range(scale, time, &first, &last);
    return first;
}

int64_t rollup_round_up(const struct bucket_scale *scale, int64_t time)
{
    int64_t first = 0;
    int64_t last = 0;
    bucket_range(scale, time, &first, &last);
    if (first == time) {
        return time;
    }
    return last < INT64_MAX ? last + 1 : INT64_MAX;
}

int64_t rollup_time_at(const struct table *store, int64_t ms)
{
    int64_t ms_per_unit = table_time_ms(store, 1); /* 0 if the unit is shorter than a millisecond */
    int64_t time = 0;
    if (ms_per_unit > 1) {
        return calendar_floor_div(ms, ms_per_unit);
    }
    if (__builtin_mul_overflow(ms, table_units_per_ms(store), &time)) {
        return ms < 0 ? INT64_MIN : INT64_MAX;
    }
    return time;
}

/* --- encoding --- */

static void encode_marks(const struct rollup_state *s, struct buf *out)
{
    struct rollup_marks all = rollup_marks_copy(&s->late);
    for (size_t i = 0; i < s->marks.count; i++) {
        rollup_marks_append(&all, &s->marks.items[i]);
    }
    rollup_marks_encode(&all, out);
    rollup_marks_deinit(&all);
}

static void decode_marks(struct cursor *in, struct rollup_state *s)
{
    struct rollup_marks all = {0};
    rollup_marks_decode(in, &all);
    for (size_t i = 0; i < all.count; i++) {
        const struct rollup_mark *m = &all.items[i];
        in->bad = in->bad || (m->kind == MARK_LATE && (m->index != 0 || m->last == INT64_MAX));
        rollup_marks_append(m->kind == MARK_LATE ? &s->late : &s->marks, m);
    }
    rollup_marks_deinit(&all);
}

void rollups_encode(const struct rollups *r, struct buf *out)
{
    if (r == NULL) {
        return;
    }
    buf_put_varint(out, r->time_ms);
    buf_put_varint(out, r->count);
    bool has_gaps = false;
    for (size_t i = 0; i < r->count; i++) {
        const struct rollup_state *s = r->items[i];
        buf_put_varint(out, s->id);
        buf_put_u64(out, (uint64_t)s->watermark);
        buf_put_u64(out, (uint64_t)s->frozen);
        buf_put_varint(out, s->refresh_index);
        buf_put_varint(out, s->awaited_index);
        encode_marks(s, out);
        has_gaps |= s->coverage.count > 0;
    }
    for (size_t i = 0; has_gaps && i < r->count; i++) {
        rollup_coverage_encode(&r->items[i]->coverage, out);
    }
}

struct rollups *rollups_decode(struct cursor *in, const struct catalog *c)
{
    struct rollups *r = NULL;
    rollups_follow(&r, c);
    rollups_set_time(&r, cursor_varint(in));
    in->bad = cursor_varint(in) != rollups_count(r) || in->bad;
    for (size_t i = 0; i < rollups_count(r) && !in->bad; i++) {
        struct rollup_state *s = r->items[i];
        uint64_t id = cursor_varint(in);
        s->watermark = (int64_t)cursor_u64(in);
        s->frozen = (int64_t)cursor_u64(in);
        s->refresh_index = cursor_varint(in);
        s->awaited_index = cursor_varint(in);
        decode_marks(in, s);
        in->bad = in->bad || id != s->id || s->frozen > s->watermark;
    }
    bool has_gaps = in->size > 0;
    for (size_t i = 0; has_gaps && i < rollups_count(r) && !in->bad; i++) {
        rollup_coverage_decode(in, &r->items[i]->coverage);
    }
    return r;
}

int64_t rollups_last_row_time(const struct rollups *all, uint64_t table_id, int64_t until)
{
    int64_t width = 0;
    for (size_t i = 0; i < rollups_count(all); i++) {
        if (all->items[i]->source_id == table_id && all->items[i]->scale.width > width) {
            width = all->items[i]->scale.width;
        }
    }
    return until < INT64_MAX - width ? until + width : INT64_MAX;
}
