/* SPDX-License-Identifier: Apache-2.0 */
/* Sorts, searches and encodes lists of ids. */
#include "tsdb/core/id_list.h"
#include "base/check.h"
#include "base/mem.h"

#include <stdlib.h>

void id_list_deinit(struct id_list *l)
{
    mem_free(l->items);
    *l = (struct id_list){0};
}

void id_list_add(struct id_list *l, uint64_t id)
{
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    l->items[l->count++] = id;
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return x < y ? -1 : x > y;
}

void id_list_sort(struct id_list *l)
{
    if (l->count > 1) {
        qsort(l->items, l->count, sizeof *l->items, compare_ids);
    }
}

size_t id_list_position(const struct id_list *l, uint64_t id)
{
    size_t low = 0;
    size_t high = l->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (l->items[middle] < id) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

bool id_list_has_between(const struct id_list *l, uint64_t first, uint64_t last)
{
    size_t at = id_list_position(l, first);
    return at < l->count && l->items[at] <= last;
}

void id_list_encode(const struct id_list *l, struct buf *out)
{
    struct buf runs = {0};
    uint64_t run_count = 0;
    uint64_t end = 0;
    for (size_t i = 0; i < l->count; run_count++) {
        size_t first = i++;
        while (i < l->count && l->items[i] == l->items[i - 1] + 1) {
            i++;
        }
        CHECK(l->items[first] >= end);
        buf_put_varint(&runs, l->items[first] - end);
        buf_put_varint(&runs, i - first);
        end = l->items[i - 1] + 1;
    }
    buf_put_varint(out, run_count);
    buf_put_bytes(out, buf_bytes(&runs));
    buf_deinit(&runs);
}

void id_list_decode(struct id_list *l, struct cursor *in, size_t count_max)
{
    uint64_t end = 0;
    for (uint64_t left = cursor_varint(in); left > 0 && !in->bad; left--) {
        uint64_t id = 0;
        bool wraps = __builtin_add_overflow(end, cursor_varint(in), &id);
        wraps = __builtin_add_overflow(id, cursor_varint(in), &end) || wraps;
        in->bad = in->bad || wraps || end - id > count_max - l->count ||
                  (l->count > 0 && id <= l->items[l->count - 1]);
        for (; id < end && !in->bad; id++) {
            id_list_add(l, id);
        }
    }
}
