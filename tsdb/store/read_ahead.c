/* SPDX-License-Identifier: Apache-2.0 */
/* Prefetches the blocks of a cold part that a scan will need, and combines nearby blocks into
 * larger range requests. */
#include "tsdb/store/read_ahead.h"

#include "tsdb/catalog/series.h"
#include "tsdb/cold/cold_file.h"

enum {
    GROWTH = 4,
    ITEMS_MAX = 16 * 1024,
    SHARED_IDS_MAX = 64, /* most series ids of a shared block that are tested with wants() */
};

struct plan {
    struct file *file;
    uint64_t gap_size;
    uint64_t size; /* bytes requested so far */
    uint64_t from; /* the file range being extended, not yet requested */
    uint64_t until;
};

static void end_range(struct plan *p)
{
    cold_file_plan(p->file, p->from, p->until - p->from);
    p->size += p->until - p->from;
    p->from = p->until;
}

static void add_block(struct plan *p, const struct part_block *b)
{
    if (p->from == p->until || b->offset < p->until || b->offset - p->until >= p->gap_size) {
        end_range(p);
        p->from = b->offset;
    }
    p->until = b->offset + b->size;
}

static bool wants_block(const struct read_ahead *a, const struct part_block *b)
{
    uint64_t last = b->table_id != 0 ? b->series_last : b->series_id;
    uint64_t count = a->wants != NULL ? SHARED_IDS_MAX : 0;
    bool wants = false;
    for (uint64_t i = 0; i < count && i <= last - b->series_id && !wants; i++) {
        wants = a->wants(a->context, b->series_id + i);
    }
    return wants;
}

static void grow(struct read_ahead *a, const struct cold_plan_limits *limits)
{
    /* Divide the prefetch budget among all VGroups and cold parts of the scan. */
    uint64_t most = limits->room_size / HASH_VGROUP_COUNT / (a->part_count > 0 ? a->part_count : 1);
    most = most < limits->ahead_size ? most : limits->ahead_size;
    a->size = a->size * GROWTH < most ? a->size * GROWTH : most;
    a->size = a->size > limits->gap_size ? a->size : limits->gap_size;
}

void read_ahead_plan(struct read_ahead *a, const struct read_position *p)
{
    const struct part_index *x = p->index;
    const struct cold_plan_limits limits = cold_file_limits(x->file->file);
    struct plan plan = {.file = x->file->file, .gap_size = limits.gap_size};
    struct index_cursor cursor = {0};
    size_t end = a->wants != NULL ? x->count : p->end;
    end = end - p->at < ITEMS_MAX ? end : p->at + ITEMS_MAX;
    grow(a, &limits);
    for (size_t i = p->at; i < end && plan.size + (plan.until - plan.from) < a->size; i++) {
        struct part_block b;
        if (!part_index_peek(x, &cursor, i, &b) || (b.table_id != 0 && b.table_id != p->table_id)) {
            break;
        }
        if (b.time_last >= p->from && b.time_first <= p->until &&
            (i < p->end || wants_block(a, &b))) {
            add_block(&plan, &b);
        }
    }
    end_range(&plan);
    index_cursor_deinit(&cursor);
}
