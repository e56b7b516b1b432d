/* SPDX-License-Identifier: Apache-2.0 */
/* Selects the next compaction for a running vacuum: a part with dead rows, or overlapping parts
 * that may hold replaced rows. */
#include "tsdb/vacuum/vacuum_plan.h"

#include "tsdb/catalog/series.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/vacuum/vacuum_state.h"

enum {
    MERGED_PARTS_MAX = 64,
    /* Parts overlap only at their edges if they share less than 1/8 of the shorter time range. */
    EDGE_SHARE = 8,
};

static uint64_t width_of(int64_t first, int64_t last)
{
    return (uint64_t)last - (uint64_t)first;
}

static bool may_replace(const struct vacuum_state *run, const struct part *newer,
                        const struct part *older)
{
    const struct extents *all = part_extents(newer);
    for (size_t i = 0; i < all->count; i++) {
        const struct extent *a = &all->items[i];
        const struct extent *b = extents_find(part_extents(older), a->table_id);
        if (b == NULL || a->time_first > b->time_last || b->time_first > a->time_last ||
            !vacuum_state_covers(run, a->table_id)) {
            continue;
        }
        uint64_t common = width_of(a->time_first > b->time_first ? a->time_first : b->time_first,
                                   a->time_last < b->time_last ? a->time_last : b->time_last);
        if (run->full || part_info(older)->size < LIMIT_PART_SIZE_SMALL ||
            common >= width_of(a->time_first, a->time_last) / EDGE_SHARE ||
            common >= width_of(b->time_first, b->time_last) / EDGE_SHARE) {
            return true;
        }
    }
    return false;
}

/* The position of the newest part that should be merged with the one at 'older'; else 'older'. */
static size_t find_replacing(const struct merge_state *s, const struct part_list *l, size_t older)
{
    size_t newest = older;
    uint64_t size = part_info(l->items[older])->size;
    for (size_t distance = 1; distance <= older && distance < MERGED_PARTS_MAX; distance++) {
        size_t i = older - distance;
        const struct part *p = l->items[i];
        size += part_info(p)->size;
        if (size > LIMIT_MERGE_SIZE_MAX || part_info(p)->index_from > s->vacuum->index ||
            !merge_state_allows(s, p)) {
            break;
        }
        if (may_replace(s->vacuum, p, l->items[older])) {
            newest = i;
        }
    }
    return newest;
}

bool vacuum_plan_has_dead_rows(const struct vacuum_state *run, const struct tombstones *tombstones,
                               const struct compaction_rules *rules, const struct part *p)
{
    const struct extents *all = part_extents(p);
    for (size_t i = 0; i < all->count && part_info(p)->index_deletes < run->index; i++) {
        const struct extent *x = &all->items[i];
        const struct table *t = compaction_rules_table(rules, x->table_id);
        struct stored_place place = part_place(p, x);
        /* A dropped table is worth the rewrite only if it takes a notable share of the part. */
        if (t == NULL ? x->size >= part_info(p)->size / EDGE_SHARE || run->full
                      : vacuum_state_covers(run, t->id) &&
                            (run->full || x->time_first < t->time_floor ||
                             tombstones_concern(tombstones, &place, run->index))) {
            return true;
        }
    }
    return false;
}

struct part_choice vacuum_plan_choose(const struct merge_state *s)
{
    struct part_choice c = {0};
    if (s->vacuum == NULL || s->vacuum->phase != VACUUM_REWRITING) {
        return c;
    }
    struct compaction_rules rules;
    compaction_rules_init(&rules, s->catalog,
                          settings_value(s->settings, SETTING_KEY_PARTITION_INTERVAL));
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT && c.count == 0; vgroup++) {
        const struct part_list *l = &s->parts[vgroup];
        for (size_t i = l->count; i-- > 0 && c.count == 0;) {
            if (!merge_state_allows(s, l->items[i])) {
                continue;
            }
            size_t newest = find_replacing(s, l, i);
            if (newest < i ||
                vacuum_plan_has_dead_rows(s->vacuum, s->tombstones, &rules, l->items[i])) {
                c = (struct part_choice){vgroup, newest, i - newest + 1};
            }
        }
    }
    compaction_rules_deinit(&rules);
    return c;
}
