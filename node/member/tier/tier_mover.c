/* SPDX-License-Identifier: Apache-2.0 */
/* The tick of tiering. It runs the tiering modules in order, and requests checkpoints for their
 * pending steps. */
#include "node/member/tier/tier_mover.h"

#include <stdio.h>
#include <string.h>

#include "node/member/kept/member_kept.h"
#include "node/member/member_current.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/vacuum/vacuum.h"

enum {
    POLL_MS = 20,
    LASTING_RETRIES = 3, /* a blocker is reported once it has lasted this many times retry_ms */
    CLAIM_COUNT = 24,
    CLAIM_MS = 3600 * 1000,
    LISTING_MS = 24 * CLAIM_MS,
    RETRY_MS = 1000,
    LOOK_MS = 10000,
    GATHER_MS = 10000,
    STALLED_MS = 1000,
};

static uint64_t or_default(uint64_t value, uint64_t fallback)
{
    return value != 0 ? value : fallback;
}

void tier_mover_open(struct member *m)
{
    struct member_tier_options *o = &m->options.tier;
    CHECK((o->url == NULL) == (o->stores == NULL));
    o->claim_count = (uint32_t)or_default(o->claim_count, CLAIM_COUNT);
    o->claim_ms = or_default(o->claim_ms, CLAIM_MS);
    o->listing_ms = or_default(o->listing_ms, LISTING_MS);
    o->retry_ms = or_default(o->retry_ms, RETRY_MS);
    o->look_ms = or_default(o->look_ms, LOOK_MS);
    o->gather_ms = or_default(o->gather_ms, GATHER_MS);
    m->tier = mem_zalloc(sizeof *m->tier);
    tier_audit_init(m);
}

void tier_mover_close(struct member *m)
{
    struct tier_mover *t = m->tier;
    CHECK(!t->jobs.is_running);
    tier_fetch_deinit(&t->fetcher);
    tier_audit_deinit(&t->auditor);
    tier_cooling_deinit(&t->cooler);
    tier_deleting_deinit(&t->deleter);
    object_store_close(t->jobs.site.place.store);
    for (size_t i = 0; i < MEMBER_PEERS_MAX; i++) {
        tier_report_deinit(&t->peers[i].report);
    }
    tier_report_deinit(&t->report);
    mem_free(t);
}

bool tier_has_keys(const struct tier_state *s)
{
    return tier_state_part_count(s) + s->upload_count + s->retired_count > 0;
}

void tier_mover_wake(struct member *m)
{
    m->tier->is_woken = true;
}

const struct tier_part *tier_mover_part(const struct member *m, const struct tier_object *o)
{
    const struct tier_part *p = tier_state_find(m->tier->state, &o->place);
    return p != NULL && cold_key_equal(&part_location(p->part)->key, &o->location.key) ? p : NULL;
}

/* --- beginning and ending a tick --- */

static uint64_t find_term(const struct member *m)
{
    if (!member_may_view(m) || !member_may_propose(m) || member_is_draining(m)) {
        return 0;
    }
    if (m->state == MEMBER_STANDALONE) {
        return UINT64_MAX;
    }
    return member_leadership_is_behind(m) ? 0 : replica_status(m->replica).term;
}

void tier_mover_follow_term(struct member *m)
{
    struct tier_mover *t = m->tier;
    uint64_t term = find_term(m);
    if (term == t->term) {
        return;
    }
    if (t->term != 0) {
        tier_requests_fail(m);
    }
    t->term = term;
    t->thawer = (struct tier_thawer){0};
    t->pacing = (struct tier_pacing){0};
    t->surveyor.is_stale = true;
    memset(t->found_ms, 0, sizeof t->found_ms);
    tier_cooling_reset(&t->cooler);
    tier_deleting_reset(&t->deleter);
}

/* Returns the newest checkpoint that is durable both here and on a majority. It uses the divergence
 * check's index, because the in-memory control file names a checkpoint before that is on disk. */
static uint64_t find_index_durable(const struct member *m)
{
    uint64_t own = m->divergence.index;
    uint64_t majority = m->state == MEMBER_STANDALONE ? own : member_checkpoint_majority(m);
    return majority < own ? majority : own;
}

static struct version *begin_tick(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct version *v = tsdb_tier_pin(m->db);
    t->version = v;
    t->state = tier_state_of(v);
    bool is_on = settings_value(m->settings.values, SETTING_KEY_TIER_COLD_AFTER) != 0;
    t->surveyor.is_stale |= is_on != t->is_on;
    t->is_on = is_on;
    t->is_used = is_on || m->tier_requests.moves.count + m->tier_requests.dismissals.count > 0 ||
                 tier_has_keys(t->state);
    if (t->is_used) {
        t->index_durable = find_index_durable(m);
        tier_members_list(m);
    }
    return v;
}

static void end_tick(struct member *m, struct version *v)
{
    m->tier->version = NULL;
    m->tier->state = NULL;
    version_unpin(v);
}

/* --- the leader's work --- */

static void put_steps(struct member *m, bool is_proposed, struct buf *steps)
{
    tier_cooling_put_steps(m, is_proposed, steps);
    tier_thawing_put_steps(m, steps);
    tier_deleting_put_steps(m, steps);
}

/* Whether a checkpoint would begin or complete a compaction that tiering waits for. */
static bool waits_for_merge(const struct member *m)
{
    const struct tier_mover *t = m->tier;
    bool waits = t->state->thawed_count > 0 ||
                 (t->report.is_urgent && t->surveyor.last.due.merging_count > 0);
    return waits && (tsdb_compaction_index(m->db) == 0 || member_compaction_that_joins(m) != 0);
}

static uint64_t hash_plan(const struct member *m, const struct buf *steps)
{
    return hash64(buf_bytes(steps)) ^ tsdb_compaction_index(m->db);
}

static void pace_steps(struct member *m)
{
    struct tier_pacing *p = &m->tier->pacing;
    const struct member_tier_options *o = &m->options.tier;
    struct buf steps = {0};
    put_steps(m, false, &steps);
    bool has_work = steps.size > 0 || waits_for_merge(m);
    /* A checkpoint that changed nothing is not repeated at once. */
    bool is_repeated =
        hash_plan(m, &steps) == p->proposed_hash && m->now_ms < p->proposed_ms + o->retry_ms;
    buf_deinit(&steps);
    p->since_ms = !has_work ? 0 : or_default(p->since_ms, m->now_ms);
    p->wants_checkpoint = has_work && !is_repeated &&
                          (m->tier->report.is_urgent || m->now_ms >= p->since_ms + o->gather_ms);
}

static void show_blockers(struct member *m)
{
    static const char *const works[] = {
        [TIER_COOLING] = "cooling", [TIER_THAWING] = "thawing", [TIER_DELETING] = "deleting"};
    struct tier_mover *t = m->tier;
    for (size_t i = 0; i < TIER_WORK_COUNT; i++) {
        const struct tier_blocker *b = &t->found[i];
        t->found_ms[i] = b->cause == TIER_UNBLOCKED ? 0 : or_default(t->found_ms[i], m->now_ms);
        bool lasts = m->now_ms >= t->found_ms[i] + LASTING_RETRIES * m->options.tier.retry_ms;
        if (b->cause == TIER_UNBLOCKED || !(lasts || tier_cause_is_firm(b->cause))) {
            continue;
        }
        t->report.blockers[i] = *b;
        if (log_news_take(&m->news, m->now_ms, b->cause, works[i])) {
            log_warn(m->log, "node", "tier-blocked", "work=%s cause=%s reason=\"%s\"", works[i],
                     tier_cause_name(b->cause), b->text);
        }
    }
}

static void lead(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct tier_report *r = &t->report;
    memset(t->found, 0, sizeof t->found);
    memset(r->blockers, 0, sizeof r->blockers);
    r->orders.count = 0;
    r->damaged_count = 0;
    r->orphans = t->auditor.lister.orphans;
    r->log_index = m->replica != NULL ? replica_status(m->replica).last_index : m->applied_index;
    r->is_urgent = m->tier_requests.moves.first != NULL ||
                   m->tier_requests.dismissals.first != NULL || t->surveyor.last.vacuum_waits;
    tier_cooling_tick(m);
    tier_thawing_tick(m);
    tier_deleting_tick(m);
    show_blockers(m);
    tier_fetch_tick(m); /* the leader also does the downloads that it has just ordered */
    tier_requests_tick(m);
    pace_steps(m);
}

/* --- ticks --- */

/* The voter with the newest checkpoint, if that is newer than ours. 0: there is none. */
static uint64_t find_voter_ahead(const struct member *m)
{
    uint64_t id = 0;
    uint64_t index = member_control(m)->checkpoint_index;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *p = member_peer_find(m, s->id);
        if (s->role == SERVER_VOTER && p != NULL && p->connected && p->checkpoint_index > index) {
            id = s->id;
            index = p->checkpoint_index;
        }
    }
    return id;
}

/* A node whose checkpoint waits for the store applies nothing after the next one. Its log still
 * grows, so it can win an election, and would then stop all writes. It hands the leadership to a
 * voter that has got further, and fails the reads that would wait as long as the outage. */
static void step_aside(struct member *m)
{
    struct tier_mover *t = m->tier;
    if (!tier_fetch_stalls_checkpoint(m) || m->now_ms < t->stalled_ms + STALLED_MS) {
        return;
    }
    t->is_stuck = t->stalled_index == m->applied_index && m->replica != NULL &&
                  replica_status(m->replica).commit_heard > m->applied_index;
    if (t->stalled_index == m->applied_index) {
        struct err why;
        (void)err_set(&why, ERR_UNAVAILABLE, "this node lags, so use another one: %s",
                      tier_fetch_trouble(m));
        member_reads_fail_above(m, m->applied_index, why.text);
    }
    t->stalled_ms = m->now_ms;
    t->stalled_index = m->applied_index;
    uint64_t ahead = find_voter_ahead(m);
    if (member_is_leader(m) && ahead != 0) {
        (void)member_leadership_transfer_to(m, ahead, NULL); /* refused during another transfer */
    }
}

bool member_waits_for_store(const struct member *m)
{
    const struct tier_mover *t = m->tier;
    return t->is_stuck && t->stalled_index == m->applied_index && tier_fetch_stalls_checkpoint(m);
}

static void work(struct member *m)
{
    struct tier_mover *t = m->tier;
    t->report.needed_index = tsdb_tier_index_needed(m->db);
    t->report.kept_index = member_kept_oldest(m);
    t->report.files_index = t->surveyor.last.files_index;
    tier_fetch_tick(m);
    tier_claims_tick(m);
    if (t->term != 0) {
        lead(m);
    }
    tier_survey_tick(m);
    tier_audit_tick(m);
    tier_jobs_tick(m);
}

/* Cleans up the remaining downloads and statistics once tiering is no longer in use. */
static void wind_up(struct member *m)
{
    struct tier_mover *t = m->tier;
    tier_fetch_tick(m);
    t->surveyor.last = (struct tier_survey){0};
    t->surveyor.is_stale = true;
    t->pacing = (struct tier_pacing){0};
    tier_cooling_reset(&t->cooler);
    tier_deleting_reset(&t->deleter);
    if (t->fetcher.task.download != NULL || t->jobs.is_running) {
        tier_jobs_tick(m);
    }
}

/* Allows cleanup of the part files found at startup, once the node has caught up (rule O5). A
 * nearly full disk ends that hold early, so that it cannot keep the node from catching up. */
static void release_found_files(struct member *m)
{
    bool needs_space = member_disk_space_is_tight(m) || member_checkpoint_lacks_space(m);
    if ((member_has_caught_up(m) || needs_space) && tsdb_tier_release_found(m->db)) {
        member_checkpoint_clean(m, 0);
    }
}

void tier_mover_tick(struct member *m)
{
    struct tier_mover *t = m->tier;
    t->is_woken = false;
    t->ticked_ms = m->now_ms;
    tier_mover_follow_term(m);
    bool takes_part = member_is_active(m) && member_may_view(m);
    if (takes_part && m->options.tier.url != NULL) {
        release_found_files(m);
    }
    if (member_cold_store(m) != NULL) {
        cold_store_set_unprotected(member_cold_store(m),
                                   member_is_read_replica(m, member_hard(m)->directory_id));
    }
    struct version *v = takes_part ? begin_tick(m) : NULL;
    if (t->term == 0 || !t->is_used) {
        tier_report_clear(&t->report);
    }
    t->report.store = m->options.tier.url == NULL ? 0 : hash64(bytes_str(m->options.tier.url)) | 1;
    if (v != NULL && t->is_used) {
        work(m);
    } else if (v != NULL) {
        wind_up(m);
    }
    if (v != NULL) {
        end_tick(m, v);
    }
    tier_members_send_report(m);
    if (v != NULL) {
        step_aside(m);
    }
}

uint64_t tier_mover_deadline_ms(const struct member *m)
{
    const struct tier_mover *t = m->tier;
    if (!t->is_used) {
        return UINT64_MAX;
    }
    bool is_busy = t->cooler.count > 0 || t->fetcher.count > 0 || t->pacing.since_ms != 0 ||
                   t->auditor.scrubber.task.download != NULL || t->auditor.scrubber.left_count > 0;
    return t->is_woken ? m->now_ms : is_busy ? t->ticked_ms + POLL_MS : UINT64_MAX;
}

/* --- calls from the rest of the member --- */

void tier_mover_forget(struct member *m)
{
    struct tier_surveyor *s = &m->tier->surveyor;
    CHECK(!s->is_running);
    *s = (struct tier_surveyor){.is_stale = true};
    tier_fetch_forget(m);
}

void tier_mover_cleaned(struct member *m)
{
    m->tier->surveyor.index_cleaned = tsdb_tier_index_needed(m->db);
    m->tier->surveyor.is_stale = true;
    tier_mover_wake(m);
}

void tier_mover_put_steps(struct member *m, struct buf *checkpoint)
{
    struct tier_mover *t = m->tier;
    if (!t->is_used || t->term == 0 || t->term != find_term(m)) {
        return;
    }
    struct buf steps = {0};
    struct version *v = begin_tick(m);
    if (t->is_used) {
        put_steps(m, true, &steps);
    }
    end_tick(m, v);
    t->pacing =
        (struct tier_pacing){.proposed_ms = m->now_ms, .proposed_hash = hash_plan(m, &steps)};
    wire_put_bytes(checkpoint, PB_CHECKPOINT_TIER, buf_bytes(&steps));
    buf_deinit(&steps);
}

bool tier_mover_wants_checkpoint(const struct member *m)
{
    return m->tier->pacing.wants_checkpoint;
}

bool tier_mover_is_urgent(const struct member *m)
{
    const struct tier_report *leader = tier_mover_leader(m);
    return leader != NULL && leader->is_urgent;
}

bool tier_mover_delays_merge(const struct member *m)
{
    return m->tier->is_used && !m->tier->thawer.is_spread;
}

bool tier_mover_delays_vacuum(const struct member *m)
{
    return m->tier->surveyor.last.vacuum_waits && tsdb_compaction_index(m->db) == 0 &&
           tsdb_vacuum_awaits_thaw(m->db);
}
