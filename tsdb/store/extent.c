/* SPDX-License-Identifier: Apache-2.0 */
/* Maintains and encodes the per-table summaries of a part: time range, row count and size. */
#include "tsdb/store/extent.h"

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/sorted.h"

void extents_deinit(struct extents *x)
{
    mem_free(x->items);
    *x = (struct extents){0};
}

/* Returns the position of the table's extent, or its insertion point. */
static size_t place_of(const struct extents *x, uint64_t table_id)
{
    return sorted_place(x->items, x->count, SORTED_BY(struct extent, table_id), table_id);
}

static void widen(struct extent *e, const struct extent *more)
{
    e->time_first = more->time_first < e->time_first ? more->time_first : e->time_first;
    e->time_last = more->time_last > e->time_last ? more->time_last : e->time_last;
    e->row_count += more->row_count;
    e->size += more->size;
}

void extents_add(struct extents *x, const struct extent *more)
{
    CHECK(more->row_count > 0);
    CHECK(more->time_first <= more->time_last);
    size_t place = place_of(x, more->table_id);
    if (place == x->count || x->items[place].table_id != more->table_id) {
        x->items = mem_grow(x->items, &x->capacity, x->count + 1, sizeof *x->items);
        memmove(x->items + place + 1, x->items + place, (x->count - place) * sizeof *x->items);
        x->items[place] = *more;
        x->count++;
        return;
    }
    widen(&x->items[place], more);
}

void extents_add_all(struct extents *x, const struct extents *more)
{
    for (size_t i = 0; i < more->count; i++) {
        if (i < x->count && x->items[i].table_id == more->items[i].table_id) {
            widen(&x->items[i], &more->items[i]); /* most parts have the same tables */
        } else {
            extents_add(x, &more->items[i]);
        }
    }
}

struct extents extents_copy(const struct extents *x)
{
    struct extent *items = x->count == 0 ? NULL : mem_dup(x->items, x->count * sizeof *items);
    return (struct extents){items, x->count, x->count};
}

const struct extent *extents_find(const struct extents *x, uint64_t table_id)
{
    size_t place = place_of(x, table_id);
    return place < x->count && x->items[place].table_id == table_id ? &x->items[place] : NULL;
}

void extents_encode(const struct extents *x, struct buf *out)
{
    buf_put_varint(out, x->count);
    for (size_t i = 0; i < x->count; i++) {
        const struct extent *e = &x->items[i];
        buf_put_varint(out, e->table_id);
        buf_put_u64(out, (uint64_t)e->time_first);
        buf_put_u64(out, (uint64_t)e->time_last);
        buf_put_varint(out, e->row_count);
        buf_put_varint(out, e->size);
    }
}

void extents_decode(struct cursor *in, uint64_t row_count, struct extents *out)
{
    *out = (struct extents){0};
    uint64_t count = cursor_varint(in);
    uint64_t id_min = 1;
    uint64_t rows = 0;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        struct extent e = {.table_id = cursor_varint(in)};
        e.time_first = (int64_t)cursor_u64(in);
        e.time_last = (int64_t)cursor_u64(in);
        e.row_count = cursor_varint(in);
        e.size = cursor_varint(in);
        in->bad = in->bad || e.table_id < id_min || e.table_id == UINT64_MAX ||
                  e.time_first > e.time_last || e.row_count == 0 ||
                  e.row_count > row_count - rows || e.size > INT64_MAX;
        if (!in->bad) {
            id_min = e.table_id + 1;
            rows += e.row_count;
            extents_add(out, &e);
        }
    }
    in->bad = in->bad || rows != row_count;
}

void extents_skip(struct cursor *in)
{
    for (uint64_t left = cursor_varint(in); left > 0 && !in->bad; left--) {
        (void)cursor_varint(in);
        (void)cursor_take(in, 2 * sizeof(int64_t));
        (void)cursor_varint(in);
        (void)cursor_varint(in);
    }
}
