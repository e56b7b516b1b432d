/* SPDX-License-Identifier: Apache-2.0 */
/* Releases the retired object keys that no member needs any more, and deletes their objects from
 * the store. */
#include "node/member/tier/tier_deleting.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/cold/cold_objects.h"
#include "tsdb/tier/tier_steps.h"
#include "tsdb/tier_weaken.h"

enum { REMOVED_MAX = 1024 }; /* limit on deleted keys whose DELETED step is not logged yet */

/* --- releasing (rule O10) --- */

/* Returns the log index at which the oldest unreleased key was retired, or 0 if there is none. */
static uint64_t find_unreleased(const struct tier_state *s)
{
    size_t low = 0;
    size_t high = s->retired_count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (s->retired[middle].index_released != 0) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low < s->retired_count ? s->retired[low].index_retired : 0;
}

/* Returns the log index up to which retired keys may be released for deletion, or 0 if none may. */
static uint64_t find_release(const struct member *m, struct tier_blocker *b)
{
    const struct tier_mover *t = m->tier;
    uint64_t oldest = find_unreleased(t->state);
    uint64_t index = t->index_durable;
    if (oldest == 0 || index < oldest || m->configuration.index != m->committed.index) {
        return 0;
    }
    bool is_weak = tier_is_weakened(m->options.weaken_tier, TIER_WEAKEN_RELEASE);
    for (size_t i = 0; i < t->member_count && !is_weak; i++) {
        const struct tier_member *who = &t->members[i];
        if (who->is_read_replica) {
            continue;
        }
        if (who->report == NULL) {
            tier_member_block(who, b);
            return 0;
        }
        if (who->report->needed_index < oldest) {
            tier_block(b, TIER_MEMBER_NEEDS, who->name,
                       "%s lags, or has a long query, transaction, backup or snapshot transfer "
                       "that may still read retired objects",
                       who->name);
            return 0;
        }
        index = who->report->needed_index < index ? who->report->needed_index : index;
        uint64_t kept_index = who->report->kept_index;
        if (kept_index != 0 && kept_index < oldest) {
            tier_block(b, TIER_MEMBER_NEEDS, who->name,
                       "%s keeps a checkpoint for RESTORE that may read retired objects",
                       who->name);
            return 0;
        }
        index = kept_index != 0 && kept_index < index ? kept_index : index;
    }
    return index;
}

/* --- steps --- */

/* Returns how many keys at the front of the retired list have had their objects deleted. */
static size_t count_removed(const struct member *m)
{
    const struct tier_state *s = m->tier->state;
    const struct tier_deleter *d = &m->tier->deleter;
    for (size_t i = 0; d->has_removed && i < s->retired_count && i < REMOVED_MAX; i++) {
        if (s->retired[i].index_released != 0 && cold_key_equal(&s->retired[i].key, &d->removed)) {
            return i + 1;
        }
    }
    return 0;
}

void tier_deleting_tick(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct tier_blocker *b = &t->found[TIER_DELETING];
    const struct tier_claimer *c = &t->deleter.claimer;
    t->deleter.has_removed = count_removed(m) > 0;
    if (c->foreign_count > 0) {
        tier_block(b, TIER_FOREIGN_CLAIM, "",
                   "another cluster has written the claim %016" PRIx64 " in the object store and "
                   "may read our objects; once it no longer does, run SELECT "
                   "tier_dismiss_claim('%016" PRIx64 "')",
                   c->foreign[0], c->foreign[0]);
    }
    if (t->state->retired_count > 0 && tier_mover_shares_store(m, b)) {
        tier_jobs_block(m, TIER_JOB_CLAIM, b);
        tier_jobs_block(m, TIER_JOB_DELETE, b);
        (void)find_release(m, b);
    }
}

void tier_deleting_put_steps(const struct member *m, struct buf *steps)
{
    const struct tier_mover *t = m->tier;
    const struct tier_claimer *c = &t->deleter.claimer;
    struct tier_blocker unused = {0};
    /* Log the claim before the releases, so that it does not count toward the waiting time of keys
     * released in the same checkpoint. */
    if (c->drawn != 0) {
        tier_step_put(steps, &(struct tier_step){.kind = TIER_STEP_CLAIM,
                                                 .claim = c->drawn,
                                                 .is_periodic = c->is_periodic});
    }
    for (const struct member_request *r = m->tier_requests.dismissals.first; r != NULL;
         r = r->next) {
        tier_step_put(steps,
                      &(struct tier_step){.kind = TIER_STEP_DISMISS_CLAIM, .claim = r->token});
    }
    uint64_t index = find_release(m, &unused);
    if (index != 0) {
        tier_step_put(steps, &(struct tier_step){.kind = TIER_STEP_RELEASE, .index = index});
    }
    size_t count = count_removed(m);
    for (size_t i = 0; i < count; i++) {
        tier_step_put(
            steps, &(struct tier_step){.kind = TIER_STEP_DELETED, .key = t->state->retired[i].key});
    }
}

void tier_deleting_reset(struct tier_deleter *d)
{
    d->claimer = (struct tier_claimer){0};
    d->has_removed = false;
}

void tier_deleting_deinit(struct tier_deleter *d)
{
    mem_free(d->listed.items);
    mem_free(d->claim_task.listed.items);
}

/* --- the deletion job --- */

static bool prepare_delete(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct tier_deleter *d = &t->deleter;
    struct tier_blocker unused = {0};
    if (!tier_jobs_may_lead(m) || !tier_mover_shares_store(m, &unused)) {
        return false;
    }
    d->task.is_retired = false;
    if (tier_is_weakened(m->options.weaken_tier, TIER_WEAKEN_RETIRED_ONLY) &&
        tier_audit_take_orphan(m, &d->task.key)) {
        return true;
    }
    size_t next = count_removed(m);
    if (next == t->state->retired_count || next == REMOVED_MAX ||
        !tier_claims_allow(m, &t->state->retired[next])) {
        return false;
    }
    d->task.key = t->state->retired[next].key;
    d->task.is_retired = true;
    return true;
}

static enum err_code work_delete(struct member *m, const struct tier_site *site, struct err *e)
{
    struct tier_deleter *d = &m->tier->deleter;
    return cold_objects_remove(&site->place, &d->task.key, &d->task.is_done, e);
}

static void finish_delete(struct member *m, enum err_code code, const struct err *e)
{
    (void)e;
    struct tier_deleter *d = &m->tier->deleter;
    if (code == ERR_OK && d->task.is_done && d->task.is_retired) {
        char key[COLD_KEY_TEXT_SIZE];
        cold_key_text(&d->task.key, key);
        log_info(m->log, "node", "tier-deleted", "key=%s", key);
        d->has_removed = true;
        d->removed = d->task.key;
        m->tier->counters.deleted_count++;
    }
}

const struct tier_job_ops tier_delete_job = {prepare_delete, work_delete, finish_delete};
