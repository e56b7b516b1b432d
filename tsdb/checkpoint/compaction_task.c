/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the next compaction task, and encodes it for the manifest.
 *
 * A large backlog of new parts is merged first. Otherwise the order is: parts that a vacuum needs,
 * parts that hold up tombstones when many are pending, thawed parts, regular merges, half-expired
 * parts, and parts in the format of cluster version 1. From cluster version 5 on, a wasteful part
 * goes before a merge that reads fewer bytes than the part's rewrite frees, and the parts of a
 * quiet VGroup come last. */
#include "tsdb/checkpoint/compaction_task.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/catalog_limits.h"
#include "tsdb/catalog/series.h"
#include "tsdb/checkpoint/compaction_plan.h"
#include "tsdb/codec/shared_block.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/vacuum/vacuum_plan.h"

struct stored_place part_place(const struct part *p, const struct extent *x)
{
    const struct part_info *info = part_info(p);
    return (struct stored_place){
        x->table_id, info->vgroup, {info->index_deletes, x->time_first, x->time_last}};
}

bool part_has_hidden(const struct part *p, uint64_t table_id, const struct hidden *h)
{
    const struct extent *x = extents_find(part_extents(p), table_id);
    return x != NULL && part_info(p)->index_deletes < h->index && x->time_first <= h->until &&
           x->time_last >= h->from;
}

/* --- deciding --- */

/* A merge of PARTS_GATHERED or more parts is replaced by small merges of GATHERED_ONCE parts. So
 * many parts accumulate when larger merges lacked disk space (a slow disk reaches only about 140),
 * or when short partitions are merged. GATHERED_ONCE is twice the usual number, because under full
 * load each of the four VGroups gains two parts during a merge. */
enum { PARTS_GATHERED = 256, GATHERED_ONCE = 2 * LIMIT_PARTS_PER_VGROUP };

bool part_has_deletes(const struct part *p, const struct tombstones *t)
{
    const struct extents *all = part_extents(p);
    for (size_t i = 0; i < all->count; i++) {
        struct stored_place place = part_place(p, &all->items[i]);
        if (tombstones_concern(t, &place, UINT64_MAX)) {
            return true;
        }
    }
    return false;
}

static enum tier_stage stage_of(const struct merge_state *s, const struct part *p)
{
    return s->tier == NULL ? TIER_LOCAL : tier_state_stage(s->tier, part_info(p));
}

bool merge_state_allows(const struct merge_state *s, const struct part *p)
{
    /* While corrupt parts are being skipped, thawed parts are excluded too, because their local
     * file may be the corrupt one. */
    if (part_is_cold(p) &&
        (s->spared || s->tier->thawed_count == 0 || stage_of(s, p) != TIER_THAWED)) {
        return false;
    }
    return !(s->spared && part_is_damaged(p)) && !lost_parts_have(s->lost, p);
}

/* Finds the part that has waited longest to have deleted rows removed. Its tombstones can be
 * dropped only after it is rewritten. */
static struct part_choice find_undeleted(const struct merge_state *s)
{
    struct part_choice c = {0};
    uint64_t oldest = UINT64_MAX;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->parts[i].count; j++) {
            const struct part *p = s->parts[i].items[j];
            if (part_info(p)->index_deletes < oldest && merge_state_allows(s, p) &&
                part_has_deletes(p, s->tombstones)) {
                c = (struct part_choice){.vgroup = i, .first = j, .count = 1};
                oldest = part_info(p)->index_deletes;
            }
        }
    }
    return c;
}

/* Finds a thawed part. Such a part becomes local again only when it is rewritten. */
static struct part_choice find_thawed(const struct merge_state *s)
{
    for (unsigned i = 0; i < VGROUP_COUNT && s->tier != NULL && s->tier->thawed_count > 0; i++) {
        for (size_t j = s->parts[i].count; j-- > 0;) {
            const struct part *p = s->parts[i].items[j];
            if (part_is_cold(p) && merge_state_allows(s, p)) {
                return (struct part_choice){.vgroup = i, .first = j, .count = 1};
            }
        }
    }
    return (struct part_choice){0};
}

/* Returns whether the part's blocks have few rows on average. The block count is derived from the
 * size of the index, which is the file minus header, footer and blocks. */
static bool has_small_blocks(const struct part *p)
{
    const struct extents *x = part_extents(p);
    uint64_t size = part_info(p)->size - PART_HEADER_SIZE - PART_FOOTER_SIZE;
    for (size_t i = 0; i < x->count; i++) {
        size -= x->items[i].size;
    }
    return size / PART_INDEX_ITEM_SIZE > part_info(p)->row_count / SHARED_SERIES_ROWS_MAX;
}

/* A part of cluster version 1 that would gain from shared blocks. */
static struct part_choice find_unconverted(const struct merge_state *s)
{
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->parts[i].count; j++) {
            const struct part *p = s->parts[i].items[j];
            if (part_info(p)->index_deletes < s->upgrade_index && has_small_blocks(p) &&
                merge_state_allows(s, p)) {
                return (struct part_choice){.vgroup = i, .first = j, .count = 1};
            }
        }
    }
    return (struct part_choice){0};
}

/* Counts the consecutive newest parts that are local and may be merged. */
static size_t count_usable(const struct merge_state *s, unsigned vgroup)
{
    const struct part_list *l = &s->parts[vgroup];
    size_t count = 0;
    while (count < l->count && stage_of(s, l->items[count]) == TIER_LOCAL &&
           merge_state_allows(s, l->items[count])) {
        count++;
    }
    return count;
}

/* If the part at 'first' is in tiering, and so hides the older parts from merging, finds the oldest
 * part from there on of which half has expired or was dropped. */
static struct part_choice find_worn_behind(const struct merge_state *s,
                                           const struct compaction_rules *rules, unsigned vgroup,
                                           size_t first)
{
    const struct part_list *l = &s->parts[vgroup];
    bool is_tiered = first < l->count && stage_of(s, l->items[first]) != TIER_LOCAL;
    for (size_t i = l->count; is_tiered && i-- > first;) {
        const struct part *p = l->items[i];
        if (!merge_state_allows(s, p)) {
            continue;
        }
        const struct merge_part look = merge_look(rules, part_info(p)->size, part_extents(p));
        if (compaction_find_worn(&look, 1) == 0) {
            return (struct part_choice){.vgroup = vgroup, .first = i, .count = 1};
        }
    }
    return (struct part_choice){0};
}

/* The caller frees the result. */
static struct merge_part *look_at_newest(const struct compaction_rules *rules,
                                         const struct part_list *l, size_t count)
{
    struct merge_part *parts = mem_array(count + 1, sizeof *parts);
    for (size_t i = 0; i < count; i++) {
        parts[i] = merge_look(rules, part_info(l->items[i])->size, part_extents(l->items[i]));
        parts[i].row_count = part_info(l->items[i])->row_count;
    }
    return parts;
}

/* Chooses the VGroup with the most new parts to merge, or else a part of which half has expired or
 * was dropped. */
static struct part_choice find_merge(const struct merge_state *s,
                                     const struct compaction_rules *rules)
{
    struct part_choice newest = {0};
    struct part_choice worn = {0};
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        size_t count = count_usable(s, i);
        struct merge_part *parts = look_at_newest(rules, &s->parts[i], count);
        size_t joined = compaction_count_newest(parts, count);
        if (joined > newest.count) {
            newest = (struct part_choice){.vgroup = i, .count = joined};
        }
        size_t found = compaction_find_worn(parts, count);
        if (found < count && worn.count == 0) {
            worn = (struct part_choice){.vgroup = i, .first = found, .count = 1};
        }
        worn = worn.count > 0 ? worn : find_worn_behind(s, rules, i, count);
        mem_free(parts);
    }
    return newest.count > 0 ? newest : worn;
}

/* Finds the wasteful part whose rewrite frees the most, if that is more than 'c' reads. */
static struct part_choice find_wasteful(const struct merge_state *s,
                                        const struct compaction_rules *rules, struct part_choice c)
{
    struct part_choice found = {0};
    if (catalog_cluster_version(s->catalog) < CLUSTER_VERSION_5) {
        return found;
    }
    uint64_t most = 0;
    for (size_t i = c.first; i < c.first + c.count; i++) {
        most += part_info(s->parts[c.vgroup].items[i])->size;
    }
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < s->parts[i].count; j++) {
            const struct part *p = s->parts[i].items[j];
            uint64_t size = part_info(p)->size;
            uint64_t waste = size > most && merge_state_allows(s, p)
                                 ? compaction_waste(rules, size, part_extents(p))
                                 : 0;
            if (waste > most) {
                found = (struct part_choice){.vgroup = i, .first = j, .count = 1};
                most = waste;
            }
        }
    }
    return found;
}

/* Finds the parts that a load has left in a VGroup for which this checkpoint wrote none. Sets
 * *is_awaited if only new rows prevent that. */
static struct part_choice find_quiet(const struct merge_state *s,
                                     const struct compaction_rules *rules, bool *is_awaited)
{
    struct part_choice found = {0};
    if (catalog_cluster_version(s->catalog) < CLUSTER_VERSION_5) {
        return found;
    }
    for (unsigned i = 0; i < VGROUP_COUNT && found.count == 0; i++) {
        size_t count = count_usable(s, i);
        count = count < LIMIT_PARTS_PER_VGROUP ? count : LIMIT_PARTS_PER_VGROUP;
        struct merge_part *parts = look_at_newest(rules, &s->parts[i], count);
        count = compaction_count_quiet(parts, count);
        mem_free(parts);
        if (count > 0) {
            *is_awaited = part_info(s->parts[i].items[0])->index_until == s->index;
            found = (struct part_choice){.vgroup = i, .count = *is_awaited ? 0 : count};
        }
    }
    return found;
}

/* Narrows 'c' to the GATHERED_ONCE adjacent parts with the smallest total size, which need the
 * least disk space. */
static struct part_choice find_smallest(const struct part_list *l, struct part_choice c)
{
    struct part_choice smallest = c;
    uint64_t least = UINT64_MAX;
    for (size_t i = c.first; i + GATHERED_ONCE <= c.first + c.count; i++) {
        uint64_t size = 0;
        for (size_t j = i; j < i + GATHERED_ONCE; j++) {
            size += part_info(l->items[j])->size;
        }
        if (size <= least) {
            smallest = (struct part_choice){c.vgroup, i, GATHERED_ONCE};
            least = size;
        }
    }
    return smallest;
}

static bool has_rows_of(const struct part_list *l, const struct part_choice *c, uint64_t table_id)
{
    for (size_t i = c->first; i < c->first + c->count; i++) {
        if (extents_find(part_extents(l->items[i]), table_id) != NULL) {
            return true;
        }
    }
    return false;
}

static int compare_tables(const void *a, const void *b)
{
    const struct merge_table *x = a;
    const struct merge_table *y = b;
    return x->id < y->id ? -1 : x->id > y->id;
}

struct compaction_task compaction_task_choose(const struct merge_state *s)
{
    struct compaction_rules rules;
    compaction_rules_init(&rules, s->catalog,
                          settings_value(s->settings, SETTING_KEY_PARTITION_INTERVAL));
    struct part_choice c = find_merge(s, &rules);
    struct compaction_task t = {0};
    if (c.count < 2 * LIMIT_PARTS_PER_VGROUP) {
        struct part_choice urgent = vacuum_plan_choose(s);
        if (urgent.count == 0 && tombstones_are_many(s->tombstones)) {
            urgent = find_undeleted(s); /* otherwise new deletes would soon be refused */
        }
        urgent = urgent.count > 0 ? urgent : find_thawed(s);
        urgent = urgent.count > 0 ? urgent : find_wasteful(s, &rules, c);
        if (urgent.count > 0) {
            c = urgent;
        }
    }
    c = c.count > 0 ? c : find_unconverted(s);
    c = c.count > 0 ? c : find_quiet(s, &rules, &t.awaits_quiet);
    compaction_rules_deinit(&rules);
    if (c.count == 0) {
        return t;
    }
    const struct part_list *l = &s->parts[c.vgroup];
    if (c.count >= PARTS_GATHERED) {
        c = find_smallest(l, c);
    }
    t.index = s->index;
    t.vgroup = c.vgroup;
    t.index_until = part_info(l->items[c.first])->index_until;
    t.index_from = part_info(l->items[c.first + c.count - 1])->index_from;
    t.tables = mem_array(catalog_stored_count(s->catalog) + 1, sizeof *t.tables);
    for (size_t i = 0; i < catalog_stored_count(s->catalog); i++) {
        const struct table *table = catalog_stored_table(s->catalog, i);
        if (has_rows_of(l, &c, table->id)) {
            t.tables[t.table_count++] =
                (struct merge_table){table->id, table->version, table->time_floor};
        }
    }
    qsort(t.tables, t.table_count, sizeof *t.tables, compare_tables);
    return t;
}

bool compaction_task_awaits_quiet(const struct merge_state *s)
{
    bool is_awaited = false;
    struct compaction_rules rules;
    compaction_rules_init(&rules, s->catalog,
                          settings_value(s->settings, SETTING_KEY_PARTITION_INTERVAL));
    (void)find_quiet(s, &rules, &is_awaited);
    compaction_rules_deinit(&rules);
    return is_awaited;
}

/* --- copying and inspecting a task --- */

void compaction_task_deinit(struct compaction_task *t)
{
    mem_free(t->tables);
    *t = (struct compaction_task){0};
}

struct compaction_task compaction_task_copy(const struct compaction_task *t)
{
    struct compaction_task copy = *t;
    copy.tables =
        t->table_count == 0 ? NULL : mem_dup(t->tables, t->table_count * sizeof *t->tables);
    return copy;
}

bool compaction_task_has(const struct compaction_task *t, const struct part_info *p)
{
    return t->index != 0 && p->vgroup == t->vgroup && p->index_from >= t->index_from &&
           p->index_until <= t->index_until;
}

void compaction_task_mark(const struct compaction_task *t, struct part_set *parts)
{
    parts->merge_vgroup = t->vgroup;
    parts->merge_from = t->index_from;
    parts->merge_until = t->index_until;
}

bool compaction_task_is_valid(const struct compaction_task *t, const struct catalog *now)
{
    size_t found = 0;
    for (size_t i = 0; i < catalog_stored_count(now); i++) {
        const struct table *table = catalog_stored_table(now, i);
        const struct merge_table key = {.id = table->id};
        const struct merge_table *then =
            t->table_count == 0
                ? NULL
                : bsearch(&key, t->tables, t->table_count, sizeof *t->tables, compare_tables);
        found += then != NULL && then->version == table->version ? 1 : 0;
    }
    return found == t->table_count;
}

bool lost_parts_have(const struct lost_parts *l, const struct part *p)
{
    struct hash128 hash = part_info(p)->hash;
    for (size_t i = 0; i < l->count; i++) {
        if (hash128_equal(l->hashes[i], hash)) {
            return true;
        }
    }
    return false;
}

/* --- encoding --- */

void compaction_task_encode(const struct compaction_task *t, struct buf *out)
{
    buf_put_varint(out, t->index);
    if (t->index == 0) {
        return;
    }
    buf_put_u8(out, (uint8_t)vgroup_number(t->vgroup));
    buf_put_varint(out, t->index_from);
    buf_put_varint(out, t->index_until);
    buf_put_varint(out, t->table_count);
    for (size_t i = 0; i < t->table_count; i++) {
        buf_put_varint(out, t->tables[i].id);
        buf_put_varint(out, t->tables[i].version);
        buf_put_u64(out, (uint64_t)t->tables[i].time_floor);
    }
}

void compaction_task_decode(struct cursor *in, struct compaction_task *out)
{
    *out = (struct compaction_task){.index = cursor_varint(in)};
    if (in->bad || out->index == 0) {
        return;
    }
    out->vgroup = vgroup_number(cursor_u8(in));
    out->index_from = cursor_varint(in);
    out->index_until = cursor_varint(in);
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || out->vgroup >= VGROUP_COUNT || out->index_from > out->index_until ||
              out->index_until > out->index ||
              count > (CATALOG_TABLES_MAX * (1 + ROLLUP_LEVELS_MAX)) + 1;
    out->tables = in->bad ? NULL : mem_array((size_t)count + 1, sizeof *out->tables);
    uint64_t before = 0;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        uint64_t id = cursor_varint(in);
        uint64_t version = cursor_varint(in);
        int64_t floor = (int64_t)cursor_u64(in);
        in->bad = in->bad || id <= before || version > UINT32_MAX;
        out->tables[out->table_count++] = (struct merge_table){id, (uint32_t)version, floor};
        before = id;
    }
}
