/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the cold parts that must return to the local disks for a rewrite or a repair, and thaws
 * them once enough members have their files. */
#include "node/member/tier/tier_thawing.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/tier/tier_steps.h"

static bool is_cold(const struct member *m, const struct tier_object *o)
{
    const struct tier_part *p = tier_mover_part(m, o);
    return p != NULL && !p->is_thawed;
}

static bool may_thaw(const struct member *m, const struct tier_thaw *thaw, struct tier_blocker *b)
{
    const struct tier_mover *t = m->tier;
    const struct cold_key *key = &thaw->object.location.key;
    if (thaw->is_repair) {
        return tier_mover_find(m, key, TIER_FACT_FILE) != NULL;
    }
    bool has_majority = tier_mover_count_voters(m, key, TIER_FACT_FILE) > t->voter_count / 2;
    bool is_awaited = false;
    struct tier_blocker first = {0};
    for (size_t i = 0; i < t->member_count; i++) {
        const struct tier_member *who = &t->members[i];
        if (who->is_read_replica ||
            (who->report != NULL &&
             (tier_notes_facts(&who->report->notes, key) & TIER_FACT_FILE) != 0)) {
            continue;
        }
        if (who->report != NULL && who->report->trouble.cause == TIER_NO_SPACE) {
            tier_member_block(who, b);
            return false;
        }
        is_awaited |= who->report != NULL && who->report->trouble.cause == TIER_UNBLOCKED &&
                      who->checkpoint_index >= t->index_durable;
        tier_member_block(who, &first);
    }
    if (!has_majority && !is_awaited && b->cause == TIER_UNBLOCKED) {
        *b = first;
    }
    return has_majority && !is_awaited;
}

static void count_thawed(struct member *m)
{
    struct tier_mover *t = m->tier;
    for (size_t i = 0; i < t->thawer.count; i++) {
        const struct tier_thaw *thaw = &t->thawer.chosen[i];
        const struct tier_part *p = tier_mover_part(m, &thaw->object);
        if (p != NULL && p->is_thawed) {
            char key[COLD_KEY_TEXT_SIZE];
            cold_key_text(&thaw->object.location.key, key);
            log_info(m->log, "node", "tier-thawed", "key=%s size=%" PRIu64 " repair=%s", key,
                     thaw->object.size, thaw->is_repair ? "yes" : "no");
            t->counters.thawed_count++;
            t->counters.repaired_count += thaw->is_repair ? 1 : 0;
        }
    }
}

static void choose_repairs(struct member *m, const struct tier_member *who)
{
    struct tier_mover *t = m->tier;
    for (size_t i = 0; who->report != NULL && i < who->report->notes.count; i++) {
        const struct tier_note *note = &who->report->notes.items[i];
        const struct cold_key *key = &note->object.location.key;
        if ((note->facts & TIER_FACT_DAMAGED) == 0 || !is_cold(m, &note->object) ||
            tier_mover_find(m, key, TIER_FACT_DAMAGED) != who) {
            continue;
        }
        t->report.damaged_count++;
        if (t->thawer.count < TIER_REPAIRS_MAX && tier_mover_find(m, key, TIER_FACT_FILE) != NULL) {
            t->thawer.chosen[t->thawer.count++] = (struct tier_thaw){note->object, true};
        }
    }
}

static void choose_thaws(struct member *m)
{
    struct tier_mover *t = m->tier;
    const struct tier_sample *thaws = &t->surveyor.last.thaws;
    struct tier_blocker *b = &t->found[TIER_THAWING];
    size_t open_count = t->state->thawed_count;
    for (size_t i = 0; i < thaws->count && open_count < TIER_THAWS_MAX; i++) {
        const struct tier_thaw thaw = {thaws->items[i], false};
        if (!is_cold(m, &thaw.object)) {
            continue;
        }
        if (tier_mover_find(m, &thaw.object.location.key, TIER_FACT_DAMAGED) != NULL) {
            tier_block(
                b, TIER_DAMAGED, "",
                "the objects of a part that is to be rewritten are damaged; " COLD_DAMAGE_ADVICE);
            continue;
        }
        open_count++;
        t->thawer.chosen[t->thawer.count++] = thaw;
        tier_notes_add(&t->report.orders, &thaw.object, TIER_FACT_FILE);
        (void)may_thaw(m, &thaw, b);
    }
}

/* Records why compaction cannot rewrite a thawed part: this node lacks its file or the disk
 * space. */
static void find_rewrite_blocker(const struct member *m, struct tier_blocker *b)
{
    const struct part_set *parts = m->tier->version->parts;
    const char *name = member_hard(m)->name;
    for (size_t i = 0; i < parts->thawed_count; i++) {
        if (part_is_awaited(parts->thawed[i])) {
            tier_jobs_block(m, TIER_JOB_FETCH, b);
        }
        if (part_is_damaged(parts->thawed[i])) {
            tier_block(b, TIER_DAMAGED, name, "%s has no intact file of a thawed part", name);
        }
    }
    if (parts->thawed_count > 0 && member_compaction_lacks_space(m)) {
        tier_block(b, TIER_NO_SPACE, name, "%s has too little disk space to rewrite a thawed part",
                   name);
    }
}

static bool is_spread(const struct member *m)
{
    const struct tier_mover *t = m->tier;
    const struct part_set *parts = t->version->parts;
    for (size_t i = 0; i < parts->thawed_count && t->voter_count > 1; i++) {
        struct tier_place place = tier_place_of(part_info(parts->thawed[i]));
        const struct tier_part *p = tier_state_find(t->state, &place);
        bool is_merged = place.vgroup == parts->merge_vgroup &&
                         place.index_from >= parts->merge_from &&
                         place.index_until <= parts->merge_until;
        if (p != NULL && is_merged &&
            tier_mover_count_voters(m, &part_location(p->part)->key, TIER_FACT_FILE) <=
                t->voter_count / 2) {
            return false;
        }
    }
    return true;
}

void tier_thawing_tick(struct member *m)
{
    struct tier_mover *t = m->tier;
    count_thawed(m);
    t->thawer.count = 0;
    for (size_t i = 0; i < t->member_count; i++) {
        choose_repairs(m, &t->members[i]);
    }
    choose_thaws(m);
    t->thawer.is_spread = is_spread(m);
    find_rewrite_blocker(m, &t->found[TIER_THAWING]);
}

void tier_thawing_put_steps(const struct member *m, struct buf *steps)
{
    const struct tier_thawer *thawer = &m->tier->thawer;
    for (size_t i = 0; i < thawer->count; i++) {
        const struct tier_thaw *thaw = &thawer->chosen[i];
        struct tier_blocker unused = {0};
        if (is_cold(m, &thaw->object) && may_thaw(m, thaw, &unused)) {
            tier_step_put(steps,
                          &(struct tier_step){.kind = TIER_STEP_THAW, .place = thaw->object.place});
        }
    }
}
