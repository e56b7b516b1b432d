/* SPDX-License-Identifier: Apache-2.0 */
/* Writes and lists claim objects, which reveal whether a copy of this cluster uses the same store
 * (tier_deleting.h). */
#include <inttypes.h>
#include <string.h>

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/tier_weaken.h"

/* This many of our newest claim objects stay in the store, so that even a slow listing by a copy of
 * the cluster finds one. */
enum { KEPT_CLAIMS = 4 };

static bool is_obsolete(const struct tier_state *s, const struct tier_claim *claim)
{
    size_t newer_count = 0;
    for (const struct tier_claim *c = claim + 1; c < s->claims + s->claim_count; c++) {
        newer_count += c->is_dismissed ? 0 : 1;
    }
    return !claim->is_dismissed && newer_count >= KEPT_CLAIMS;
}

static void review_listing(struct member *m)
{
    struct tier_deleter *d = &m->tier->deleter;
    struct tier_claimer *c = &d->claimer;
    c->is_reviewed = true;
    c->is_clear = true;
    c->foreign_count = 0;
    c->obsolete_count = 0;
    for (size_t i = 0; i < d->listed.count; i++) {
        uint64_t random = d->listed.items[i];
        const struct tier_claim *known = tier_state_find_claim(m->tier->state, random);
        c->is_clear &= known != NULL;
        if (known == NULL && c->foreign_count < MEMBER_TIER_CLAIMS_MAX) {
            c->foreign[c->foreign_count++] = random;
            if (log_news_take(&m->news, m->now_ms, random, "tier-foreign-claim")) {
                log_error(m->log, "node", "tier-foreign-claim", "claim=%016" PRIx64, random);
            }
        } else if (known != NULL && is_obsolete(m->tier->state, known) &&
                   c->obsolete_count < MEMBER_TIER_CLAIMS_MAX) {
            c->obsolete[c->obsolete_count++] = random;
        }
    }
}

static void draw_claim(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct tier_claimer *c = &t->deleter.claimer;
    bool is_periodic = c->is_listed && m->now_ms >= t->deleter.claim_ms + m->options.tier.claim_ms;
    if (c->drawn == 0 && tier_has_keys(t->state) && tier_jobs_may_lead(m) &&
        (c->newest == 0 || is_periodic)) {
        c->drawn = io_entropy_u64(storage_io(m->storage)) | 1;
        c->is_periodic = is_periodic;
    }
}

void tier_claims_tick(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct tier_deleter *d = &t->deleter;
    struct tier_claimer *c = &d->claimer;
    if (d->claim_ms == 0 || d->claim_total != t->state->claim_total) {
        d->claim_total = t->state->claim_total;
        d->claim_ms = m->now_ms;
    }
    if (t->term == 0) {
        return;
    }
    if (c->drawn != 0 && tier_state_find_claim(t->state, c->drawn) != NULL) {
        c->newest = c->drawn;
        c->drawn = 0;
        c->is_listed = false;
    }
    for (size_t i = 0; i < c->foreign_count; i++) {
        /* An operator has dismissed this foreign claim. */
        if (tier_state_find_claim(t->state, c->foreign[i]) != NULL) {
            c->is_reviewed = false;
        }
    }
    if (c->listed_ms != 0 && !c->is_reviewed) {
        review_listing(m);
    }
    draw_claim(m);
    memcpy(t->report.foreign_claims, c->foreign, sizeof c->foreign);
    t->report.foreign_claim_count = c->foreign_count;
}

bool tier_claims_allow(const struct member *m, const struct tier_retired *r)
{
    const struct tier_claimer *c = &m->tier->deleter.claimer;
    const struct member_tier_options *o = &m->options.tier;
    bool is_fresh = c->listed_ms != 0 && c->is_reviewed && m->now_ms < c->listed_ms + o->claim_ms;
    return is_fresh && r->index_released != 0 && r->index_released <= m->tier->index_durable &&
           r->claim_total + o->claim_count <= c->listed_total &&
           (c->is_clear || tier_is_weakened(m->options.weaken_tier, TIER_WEAKEN_CLAIMS));
}

/* --- the job that stores and lists claims --- */

static bool prepare_claim(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct tier_deleter *d = &t->deleter;
    const struct tier_claimer *c = &d->claimer;
    const struct tier_claim *newest = tier_state_find_claim(t->state, c->newest);
    if (!tier_jobs_may_lead(m) || c->is_listed || newest == NULL ||
        newest->index > t->index_durable) {
        return false;
    }
    d->claim_task.claim = c->newest;
    d->claim_task.total = t->state->claim_total;
    d->claim_task.began_ms = m->now_ms;
    memcpy(d->claim_task.obsolete, c->obsolete, sizeof c->obsolete);
    d->claim_task.obsolete_count = c->obsolete_count;
    memcpy(d->claim_task.parents, t->surveyor.last.parents, sizeof d->claim_task.parents);
    d->claim_task.parent_count = t->surveyor.last.parent_count;
    return true;
}

static enum err_code work_claim(struct member *m, const struct tier_site *site, struct err *e)
{
    struct tier_deleter *d = &m->tier->deleter;
    const struct cold_place *place = &site->place;
    enum err_code code = cold_claim_put(place, site->cluster_id, d->claim_task.claim, e);
    for (size_t i = 0; i < d->claim_task.parent_count && code == ERR_OK; i++) {
        code = cold_claim_put(place, d->claim_task.parents[i], site->cluster_id, e);
    }
    for (size_t i = 0; i < d->claim_task.obsolete_count && code == ERR_OK; i++) {
        code = cold_claim_remove(place, site->cluster_id, d->claim_task.obsolete[i], e);
    }
    if (code == ERR_OK) {
        code = cold_claims_list(place, site->cluster_id, &d->claim_task.listed, e);
    }
    for (size_t i = 0; i < d->claim_task.listed.count && code == ERR_OK; i++) {
        if (d->claim_task.listed.items[i] == d->claim_task.claim) {
            return ERR_OK;
        }
    }
    return code != ERR_OK
               ? code
               : err_set(e, ERR_UNAVAILABLE,
                         "a listing of %.200s lacks the claim that was just written", place->url);
}

static void finish_claim(struct member *m, enum err_code code, const struct err *e)
{
    (void)e;
    struct tier_deleter *d = &m->tier->deleter;
    struct tier_claimer *c = &d->claimer;
    if (code != ERR_OK || d->claim_task.claim != c->newest) {
        return;
    }
    struct cold_claims before = d->listed;
    d->listed = d->claim_task.listed;
    d->claim_task.listed = before;
    c->is_listed = true;
    c->is_reviewed = false;
    c->listed_total = d->claim_task.total;
    c->listed_ms = d->claim_task.began_ms;
}

const struct tier_job_ops tier_claim_job = {prepare_claim, work_claim, finish_claim};
