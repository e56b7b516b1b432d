/* SPDX-License-Identifier: Apache-2.0 */
/* Leads a vacuum around a compaction that lacks disk space (vacuum.h). */
#include "base/check.h"
#include "tsdb/state/db.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/tsdb_checkpoint.h"
#include "tsdb/vacuum/vacuum.h"
#include "tsdb/vacuum/vacuum_plan.h"

/* compaction_task_choose() prefers a merge of 2 * LIMIT_PARTS_PER_VGROUP new parts to a vacuum. A
 * skipped part ends the new ones, and the checkpoint may add one. */
enum { BACKLOG_PARTS = (2 * LIMIT_PARTS_PER_VGROUP) - 1 };

struct planning {
    const struct version *version;
    struct compaction_rules rules;
    struct lost_parts *skipped;
};

/* Skips one of 'count' adjacent parts: one that the vacuum does not need, or else the last. */
static void skip_one(struct planning *p, struct part *const *parts, size_t count)
{
    const struct version *v = p->version;
    size_t i = 0;
    while (i + 1 < count &&
           vacuum_plan_has_dead_rows(v->vacuum, v->tombstones, &p->rules, parts[i])) {
        i++;
    }
    if (!lost_parts_have(p->skipped, parts[i])) {
        CHECK(p->skipped->count < TSDB_DAMAGE_MAX);
        p->skipped->hashes[p->skipped->count++] = part_info(parts[i])->hash;
    }
}

static bool skip_input(struct planning *p)
{
    const struct part_set *parts = p->version->parts;
    const struct compaction_task task = {.index = parts->index,
                                         .vgroup = parts->merge_vgroup,
                                         .index_from = parts->merge_from,
                                         .index_until = parts->merge_until};
    struct part *const *items = parts->items[task.vgroup];
    size_t first = 0;
    size_t count = 0;
    for (size_t i = 0; i < parts->counts[task.vgroup]; i++) {
        if (compaction_task_has(&task, part_info(items[i]))) {
            first = count++ == 0 ? i : first;
        }
    }
    if (count > 0) {
        skip_one(p, items + first, count);
    }
    return count > 0;
}

static bool has_other_work(const struct planning *p)
{
    const struct version *v = p->version;
    struct part_list lists[VGROUP_COUNT];
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        lists[i] = (struct part_list){v->parts->items[i], v->parts->counts[i]};
    }
    const struct merge_state s = {.parts = lists,
                                  .catalog = v->catalog,
                                  .settings = v->settings,
                                  .tombstones = v->tombstones,
                                  .vacuum = v->vacuum,
                                  .tier = tier_state_of(v),
                                  .lost = p->skipped};
    return vacuum_plan_choose(&s).count > 0;
}

static bool plan(struct planning *p, bool is_outdated, struct lost_parts *failed)
{
    const struct part_set *parts = p->version->parts;
    if (is_outdated) {
        failed->count = 0;
    }
    *p->skipped = *failed;
    if (failed->count + 1 + VGROUP_COUNT > TSDB_DAMAGE_MAX || !skip_input(p) ||
        p->skipped->count == failed->count) {
        return false;
    }
    const struct lost_parts tried = *p->skipped;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        if (parts->counts[i] >= BACKLOG_PARTS) {
            skip_one(p, parts->items[i], BACKLOG_PARTS);
        }
    }
    if (!is_outdated && !has_other_work(p)) {
        return false;
    }
    if (!is_outdated) {
        *failed = tried;
    }
    return true;
}

bool tsdb_vacuum_plan_detour(struct tsdb *db, struct vacuum_detour *d, struct lost_parts *skipped)
{
    struct version *v = versions_pin(&db->versions);
    const struct vacuum_state *run = v->vacuum;
    uint64_t index = tsdb_compaction_index(db);
    bool is_found = false;
    if (index != 0 && run != NULL && run->phase == VACUUM_REWRITING && !run->full && !run->cold) {
        struct planning p = {.version = v, .skipped = skipped};
        compaction_rules_init(&p.rules, v->catalog, 1);
        if (index != d->checkpoint_index) {
            d->failed.count = 0; /* another compaction has ended, and may have freed space */
        }
        is_found = plan(&p, index < run->index && run->index != d->vacuum_index, &d->failed);
        compaction_rules_deinit(&p.rules);
    }
    version_unpin(v);
    return is_found;
}
