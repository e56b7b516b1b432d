/* SPDX-License-Identifier: Apache-2.0 */
/* Intersects a batch of series with the summaries of the cold parts of each VGroup. */
#include "tsdb/series/cold_listing.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"
#include "tsdb/cold/cold_wait.h"
#include "tsdb/store/part_summary.h"
#include "tsdb/tier/tier_state.h"

/* The series of one VGroup that no part has listed so far. */
struct unlisted {
    struct listing_item **items;
    size_t count;
    uint64_t index_oldest; /* no earlier part can list one of them */
};

void cold_listing_deinit(struct cold_listing *l)
{
    /* The next batch belongs to another thread, whose arena could not reuse these pages. */
    pages_discard(l->items, l->capacity * sizeof *l->items);
    mem_free(l->items);
    *l = (struct cold_listing){0};
}

void cold_listing_reserve(struct cold_listing *l, size_t count)
{
    l->items = mem_grow(l->items, &l->capacity, count, sizeof *l->items);
}

void cold_listing_add(struct cold_listing *l, const struct series *s)
{
    cold_listing_reserve(l, l->count + 1);
    l->items[l->count++] = (struct listing_item){s->id, s->index_created, s->vgroup, false};
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = ((const struct listing_item *)a)->id;
    uint64_t y = ((const struct listing_item *)b)->id;
    return (x > y) - (x < y);
}

void cold_listing_sort(struct cold_listing *l)
{
    if (l->count > 1) {
        qsort(l->items, l->count, sizeof *l->items, compare_ids);
    }
}

static int compare_pointed_ids(const void *a, const void *b)
{
    return compare_ids(*(struct listing_item *const *)a, *(struct listing_item *const *)b);
}

static void add_unlisted(struct unlisted *u, struct listing_item *x)
{
    if (u->count == 0 || x->index_created < u->index_oldest) {
        u->index_oldest = x->index_created;
    }
    u->items[u->count++] = x;
}

/* Returns NULL if the summary cannot be read. */
static struct part_summary *open_summary(struct cold_listing *l, const struct part *p,
                                         struct err *e)
{
    struct part_summary *summary = NULL;
    if (!l->is_store_down) {
        enum err_code code = cold_wait_is_cancelled()
                                 ? err_set(e, ERR_CANCELLED, "the read of cold parts was cancelled")
                                 : part_summary_open(p, &summary, e);
        l->is_store_down = code != ERR_OK && code != ERR_CORRUPT;
    }
    return summary;
}

/* Without a summary, the part counts as listing every series that is old enough. */
static void remove_listed(struct unlisted *u, const struct part *p,
                          const struct part_summary *summary)
{
    size_t count = u->count;
    uint64_t next = 0;
    u->count = 0;
    for (size_t i = 0; i < count; i++) {
        struct listing_item *x = u->items[i];
        if (summary != NULL && next <= x->id) {
            next = part_summary_seek(summary, x->id);
        }
        x->is_listed =
            summary != NULL ? next == x->id : x->index_created <= part_info(p)->index_until;
        if (!x->is_listed) {
            add_unlisted(u, x);
        }
    }
}

static bool mark_vgroup(struct cold_listing *l, const struct tier_state *tier, unsigned vgroup,
                        const struct table *t, struct err *e)
{
    struct unlisted u = {.items = mem_alloc(l->count * sizeof(struct listing_item *))};
    for (size_t i = 0; i < l->count; i++) {
        if (l->items[i].vgroup == vgroup) {
            add_unlisted(&u, &l->items[i]);
        }
    }
    qsort((void *)u.items, u.count, sizeof(struct listing_item *), compare_pointed_ids);
    bool has_read_all = true;
    for (size_t i = tier_state_position(tier, vgroup, u.index_oldest);
         i < tier->part_counts[vgroup] && u.count > 0; i++) {
        const struct part *p = tier->parts[vgroup][i].part;
        const struct extent *x = extents_find(part_extents(p), t->id);
        if (x != NULL && x->time_last >= t->time_floor &&
            part_info(p)->index_until >= u.index_oldest) {
            struct part_summary *summary = open_summary(l, p, e);
            remove_listed(&u, p, summary);
            has_read_all = has_read_all && summary != NULL;
            cached_unref(summary != NULL ? &summary->cached : NULL);
        }
    }
    mem_free(u.items);
    return has_read_all;
}

bool cold_listing_keep_unlisted(struct cold_listing *l, const struct tsdb_view *v,
                                const struct table *t, struct err *e)
{
    const struct tier_state *tier = tier_state_of(v->version);
    bool has_read_all = true;
    for (unsigned i = 0; i < HASH_VGROUP_COUNT && l->count > 0; i++) {
        if (tier_state_guards(tier, i, t->id, t->time_floor, INT64_MAX)) {
            has_read_all = mark_vgroup(l, tier, i, t, e) && has_read_all;
        }
    }
    size_t count = l->count;
    l->count = 0;
    for (size_t i = 0; i < count; i++) {
        if (!l->items[i].is_listed) {
            l->items[l->count++] = l->items[i];
        }
    }
    return has_read_all;
}
