/* SPDX-License-Identifier: Apache-2.0 */
/* Uploads due parts to the object store on the leader, and proposes making them cold once the
 * members have verified the objects. */
#include "node/member/tier/tier_cooling.h"

#include <inttypes.h>

#include "node/member/member_internal.h"
#include "node/member/tier/tier_mover.h"
#include "tsdb/store/cold_transfer.h"
#include "tsdb/tier/tier_steps.h"
#include "tsdb/tier_weaken.h"

enum {
    /* Concurrent copies of another cluster's parts; each keeps a file on the leader's disk. */
    COPIES_MAX = 4,
    PROPOSALS_MAX = 3, /* how often a step that does not take effect is proposed */
    FAILURES_SHOWN = 2,
    /* A step lists the extents of its part, so these steps can fill a CHECKPOINT entry. Those of
     * thawing and deleting are limited by count, and fit in the rest. */
    STEPS_SIZE_MAX = LIMIT_ENTRY_SIZE_MAX / 8 * 7,
    EXTENTS_SIZE_MAX = STEPS_SIZE_MAX - LIMIT_KIB,
};

/* Limits the bytes of parts that are being uploaded at once, because late writes into such parts
 * take the slow path of rule O6. */
#define OPEN_SIZE_MAX (8 * 1024 * (uint64_t)LIMIT_MIB)

#define BIT(stage) (1U << (stage))

static const unsigned allowed[] = {
    [TIER_UPLOAD_PLANNED] = BIT(TIER_UPLOAD_BEGUN),
    [TIER_UPLOAD_BEGUN] = BIT(TIER_UPLOAD_SENT) | BIT(TIER_UPLOAD_FAILED),
    [TIER_UPLOAD_SENT] = BIT(TIER_UPLOAD_FAILED),
    [TIER_UPLOAD_FAILED] = 0,
};

static void set_stage(struct tier_open_upload *u, enum tier_upload_stage next)
{
    CHECK((allowed[u->stage] & BIT(next)) != 0);
    u->stage = next;
    u->proposal_count = 0;
}

static const struct cold_key *key_of(const struct tier_open_upload *u)
{
    return &u->object.location.key;
}

static struct tier_open_upload *find_open(struct tier_cooler *c, const struct cold_key *key)
{
    for (size_t i = 0; i < c->count; i++) {
        if (cold_key_equal(key_of(&c->uploads[i]), key)) {
            return &c->uploads[i];
        }
    }
    return NULL;
}

/* NULL: the state has no upload with that key. */
static const struct tier_upload *find_logged(const struct member *m,
                                             const struct tier_open_upload *u)
{
    const struct tier_upload *logged = tier_state_find_upload(m->tier->state, &u->object.place);
    return logged != NULL && cold_key_equal(&logged->key, key_of(u)) ? logged : NULL;
}

static const struct part *part_of(const struct member *m, const struct tier_open_upload *u)
{
    return tier_place_find(m->tier->version->parts, &u->object.place);
}

static void fail_upload(struct member *m, struct tier_open_upload *u, const char *why)
{
    char key[COLD_KEY_TEXT_SIZE];
    cold_key_text(key_of(u), key);
    log_warn(m->log, "node", "tier-upload-abandoned", "key=%s reason=\"%s\"", key, why);
    struct err e;
    (void)err_set(&e, ERR_CORRUPT, "%s", why);
    tier_backoff_fail(m, &m->tier->cooler.backoff, &e);
    set_stage(u, TIER_UPLOAD_FAILED);
}

/* --- conditions for making a part cold (rule O4) --- */

static bool verifies(const struct member *m)
{
    return !tier_is_weakened(m->options.weaken_tier, TIER_WEAKEN_VERIFICATION);
}

static bool is_verified(const struct member *m, const struct tier_open_upload *u,
                        struct tier_blocker *b)
{
    const struct tier_mover *t = m->tier;
    struct tier_blocker first = {0};
    bool is_awaited = false;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct tier_member *who = &t->members[i];
        if (!who->votes || (who->is_self && t->voter_count > 1)) {
            continue;
        }
        if (who->report != NULL &&
            (tier_notes_facts(&who->report->notes, key_of(u)) & TIER_FACT_VERIFIED) != 0) {
            return true;
        }
        is_awaited |= who->report != NULL && who->report->trouble.cause == TIER_UNBLOCKED;
        tier_member_block(who, &first);
    }
    if (!is_awaited && b->cause == TIER_UNBLOCKED) {
        *b = first;
    }
    return false;
}

static bool is_agreed(const struct member *m, const struct tier_open_upload *u,
                      struct tier_blocker *b)
{
    const struct tier_mover *t = m->tier;
    for (size_t i = 0; i < t->member_count; i++) {
        const struct tier_member *who = &t->members[i];
        if (who->votes && who->differs) {
            tier_block(b, TIER_DIVERGED, who->name,
                       "the checkpoint of %s differs from the leader's", who->name);
            return false;
        }
    }
    if (m->divergence.disputed) {
        tier_block(b, TIER_DIVERGED, "", "%s", m->divergence.text);
        return false;
    }
    if (tier_mover_count_voters(m, key_of(u), TIER_FACT_SAME) > t->voter_count / 2) {
        return true;
    }
    const struct tier_member *other = tier_mover_find(m, key_of(u), TIER_FACT_DIFFERENT);
    if (other != NULL) {
        tier_block(b, TIER_DIVERGED, other->name,
                   "a part has other bytes on %s, and no majority has those of the leader; "
                   "transfer the leadership to another voter",
                   other->name);
    }
    return false;
}

static bool may_cool(const struct member *m, const struct tier_open_upload *u,
                     struct tier_blocker *b)
{
    if (u->stage != TIER_UPLOAD_SENT || !tier_mover_shares_store(m, b)) {
        return false;
    }
    return !verifies(m) || (tier_mover_find(m, key_of(u), TIER_FACT_DAMAGED) == NULL &&
                            is_verified(m, u, b) && is_agreed(m, u, b));
}

/* --- following the state --- */

static void end_upload(struct member *m, const struct tier_open_upload *u)
{
    const struct part *p = part_of(m, u);
    if (p == NULL || !part_is_cold(p) || !cold_key_equal(&part_location(p)->key, key_of(u))) {
        return;
    }
    char key[COLD_KEY_TEXT_SIZE];
    cold_key_text(key_of(u), key);
    log_info(m->log, "node", "tier-cooled", "key=%s size=%" PRIu64, key, u->object.size);
    m->tier->counters.cooled_count++;
    m->tier->cooler.backoff.failure_count = 0;
}

/* Fails the copy of another cluster's part if its objects are damaged. The leader must download
 * that part before it can upload the copy. */
static void follow_copy(struct member *m, struct tier_open_upload *u)
{
    const struct part *p = part_of(m, u);
    if (p != NULL && (tier_notes_facts(&m->tier->report.notes, &part_location(p)->key) &
                      (TIER_FACT_DAMAGED | TIER_FACT_FILE)) == TIER_FACT_DAMAGED) {
        fail_upload(m, u, "the borrowed objects are damaged");
    }
}

static bool fits_in_step(const struct part *p)
{
    struct buf encoded = {0};
    extents_encode(part_extents(p), &encoded);
    bool fits = encoded.size <= EXTENTS_SIZE_MAX;
    buf_deinit(&encoded);
    return fits;
}

/* Advances an upload's stage to match the replicated state. Returns false if the upload is over. */
static bool follow_upload(struct member *m, struct tier_open_upload *u)
{
    bool is_answered = !member_is_open(m, m->schedule.index_proposed);
    if (find_logged(m, u) == NULL) {
        if (u->stage != TIER_UPLOAD_PLANNED) {
            end_upload(m, u);
            return false;
        }
        /* The step had no effect, for example because the part has entered a compaction. */
        if (u->proposal_count > 0 && is_answered) {
            m->tier->surveyor.is_stale = true;
            return false;
        }
        return true;
    }
    if (u->stage == TIER_UPLOAD_PLANNED) {
        set_stage(u, TIER_UPLOAD_BEGUN);
        if (part_of(m, u) != NULL && !fits_in_step(part_of(m, u))) {
            fail_upload(m, u,
                        "the part has rows of too many tables for one log entry, and stays local");
        }
    }
    if (u->stage == TIER_UPLOAD_FAILED) {
        return true;
    }
    if (!u->is_copy && !m->tier->is_on) {
        set_stage(u, TIER_UPLOAD_FAILED);
    } else if (tier_mover_find(m, key_of(u), TIER_FACT_DAMAGED) != NULL) {
        fail_upload(m, u, "the store returns other bytes than were uploaded");
    } else if (u->proposal_count >= PROPOSALS_MAX && is_answered) {
        fail_upload(m, u, "the part can no longer become cold");
    } else if (u->is_copy && u->stage == TIER_UPLOAD_BEGUN) {
        follow_copy(m, u);
    }
    return true;
}

/* --- planning --- */

static void plan_upload(struct member *m, const struct tier_place *place, bool is_copy)
{
    struct tier_mover *t = m->tier;
    struct tier_cooler *c = &t->cooler;
    const struct part *p = tier_place_find(t->version->parts, place);
    uint64_t size = 0;
    size_t copy_count = 0;
    for (size_t i = 0; i < c->count; i++) {
        if (tier_place_equal(&c->uploads[i].object.place, place)) {
            return;
        }
        size += c->uploads[i].object.size;
        copy_count += c->uploads[i].is_copy ? 1 : 0;
    }
    if (p == NULL || part_is_cold(p) != is_copy || part_is_damaged(p) ||
        tier_state_find_upload(t->state, place) != NULL || c->count == TIER_OPEN_UPLOADS_MAX ||
        size >= OPEN_SIZE_MAX || (is_copy && copy_count == COPIES_MAX)) {
        return;
    }
    struct cold_key key = {member_hard(m)->cluster_id, part_info(p)->hash, 0};
    if (!tier_is_weakened(m->options.weaken_tier, TIER_WEAKEN_FRESH_KEYS)) {
        key.random = io_entropy_u64(storage_io(m->storage));
    }
    c->uploads[c->count++] = (struct tier_open_upload){
        .object = {.place = *place, .location = {.key = key}, .size = part_info(p)->size},
        .is_copy = is_copy,
    };
}

static void plan_uploads(struct member *m)
{
    struct tier_mover *t = m->tier;
    const struct tier_survey *s = &t->surveyor.last;
    if (!tier_jobs_may_lead(m) || tier_backoff_waits(m, &t->cooler.backoff) ||
        t->jobs.backoffs[TIER_JOB_UPLOAD].failure_count > 0 || t->surveyor.is_stale ||
        t->surveyor.is_running) {
        return;
    }
    for (size_t i = 0; i < s->borrowed.count && t->is_on; i++) {
        const struct tier_object *o = &s->borrowed.items[i];
        const struct tier_part *p = tier_state_find(t->state, &o->place);
        if (p != NULL && !p->is_thawed && tier_state_is_borrowed(t->state, p) &&
            tier_mover_find(m, &o->location.key, TIER_FACT_DAMAGED) == NULL) {
            plan_upload(m, &o->place, true);
        }
    }
    for (size_t i = 0; i < s->due_count && t->is_on; i++) {
        plan_upload(m, &s->due_places[i], false);
    }
}

static void find_blocker(struct member *m, struct tier_blocker *b)
{
    const struct tier_mover *t = m->tier;
    const struct tier_survey *s = &t->surveyor.last;
    const char *name = member_hard(m)->name;
    tier_jobs_block(m, TIER_JOB_UPLOAD, b);
    for (size_t i = 0; i < t->cooler.count; i++) {
        const struct tier_open_upload *u = &t->cooler.uploads[i];
        (void)may_cool(m, u, b);
        if (u->is_copy && u->stage == TIER_UPLOAD_BEGUN && b->cause == TIER_UNBLOCKED) {
            *b = t->report.trouble;
        }
    }
    bool has_work = s->index_pending != UINT64_MAX || s->borrowed.count > 0;
    if (has_work && t->cooler.backoff.failure_count >= FAILURES_SHOWN) {
        tier_block(b, TIER_DAMAGED, name, "uploads fail repeatedly: %s",
                   t->cooler.backoff.err.text);
    }
    if (s->due.damaged_count > 0) {
        tier_block(b, TIER_DAMAGED, name, "a part that is due is corrupt on %s", name);
    }
    for (size_t i = 0; i < s->borrowed.count; i++) {
        if (tier_mover_find(m, &s->borrowed.items[i].location.key, TIER_FACT_DAMAGED) != NULL) {
            tier_block(b, TIER_DAMAGED, "",
                       "the objects of a borrowed part are damaged; " COLD_DAMAGE_ADVICE);
        }
    }
}

void tier_cooling_tick(struct member *m)
{
    struct tier_mover *t = m->tier;
    struct tier_cooler *c = &t->cooler;
    size_t count = 0;
    for (size_t i = 0; i < c->count; i++) {
        if (follow_upload(m, &c->uploads[i])) {
            c->uploads[count++] = c->uploads[i];
        }
    }
    c->count = count;
    if (t->is_on && tier_mover_shares_store(m, &t->found[TIER_COOLING])) {
        plan_uploads(m);
        find_blocker(m, &t->found[TIER_COOLING]);
    }
    for (size_t i = 0; i < c->count && verifies(m); i++) {
        if (c->uploads[i].stage == TIER_UPLOAD_SENT) {
            tier_notes_add(&t->report.orders, &c->uploads[i].object, TIER_FACT_VERIFIED);
        }
    }
}

void tier_cooling_put_steps(struct member *m, bool is_proposed, struct buf *steps)
{
    struct tier_mover *t = m->tier;
    for (size_t i = 0; i < t->state->upload_count; i++) {
        const struct cold_key *key = &t->state->uploads[i].key;
        const struct tier_open_upload *u = find_open(&t->cooler, key);
        if (u == NULL || u->stage == TIER_UPLOAD_FAILED) {
            tier_step_put(steps, &(struct tier_step){.kind = TIER_STEP_ABANDON, .key = *key});
        }
    }
    for (size_t i = 0; i < t->cooler.count; i++) {
        struct tier_open_upload *u = &t->cooler.uploads[i];
        struct tier_blocker unused = {0};
        struct tier_step step = {
            .kind = TIER_STEP_BEGIN, .place = u->object.place, .key = *key_of(u)};
        if (find_logged(m, u) != NULL && part_of(m, u) != NULL && may_cool(m, u, &unused)) {
            step = tier_step_of_upload(u->is_copy ? TIER_STEP_REKEY : TIER_STEP_COOL, part_of(m, u),
                                       &u->object.location);
        } else if (u->stage != TIER_UPLOAD_PLANNED || u->proposal_count > 0) {
            continue;
        }
        size_t size_before = steps->size;
        tier_step_put(steps, &step);
        if (steps->size > STEPS_SIZE_MAX) { /* the next checkpoint takes it */
            steps->size = size_before;
            continue;
        }
        u->proposal_count += is_proposed ? 1 : 0;
    }
}

bool tier_cooling_source(const struct member *m, size_t position, struct tier_object *out)
{
    const struct tier_open_upload *u = &m->tier->cooler.uploads[position];
    const struct part *p = u->is_copy && u->stage == TIER_UPLOAD_BEGUN ? part_of(m, u) : NULL;
    if (p == NULL || !part_is_cold(p)) {
        return false;
    }
    *out = tier_object_of(p);
    return true;
}

void tier_cooling_reset(struct tier_cooler *c)
{
    c->count = 0;
    c->backoff.failure_count = 0;
}

void tier_cooling_deinit(struct tier_cooler *c)
{
    cold_upload_close(c->task.upload);
    c->task.upload = NULL;
}

/* --- the upload job --- */

static bool may_send(const struct member *m, const struct tier_open_upload *u)
{
    const struct tier_upload *logged = find_logged(m, u);
    const struct part *p = part_of(m, u);
    if (u->stage != TIER_UPLOAD_BEGUN || logged == NULL || p == NULL ||
        logged->index > m->tier->index_durable) {
        return false;
    }
    return !u->is_copy ||
           (tier_notes_facts(&m->tier->report.notes, &part_location(p)->key) & TIER_FACT_FILE) != 0;
}

static uint64_t upload_rate(const struct member *m)
{
    return (uint64_t)settings_value(m->settings.values, SETTING_KEY_TIER_UPLOAD_RATE);
}

static bool prepare_upload(struct member *m)
{
    struct tier_cooler *c = &m->tier->cooler;
    const struct tier_open_upload *current = find_open(c, &c->task.key);
    if (current == NULL || current->stage != TIER_UPLOAD_BEGUN) {
        tier_cooling_deinit(c);
    }
    if (rate_limiter_wait_ms(&c->limiter, m->now_ms, upload_rate(m)) > 0) {
        return false;
    }
    for (size_t i = 0; i < c->count && c->task.upload == NULL; i++) {
        const struct tier_open_upload *u = &c->uploads[i];
        if (may_send(m, u)) {
            c->task.key = *key_of(u);
            c->task.upload = cold_upload_open(&(struct cold_upload_options){
                .io = storage_io(m->storage),
                .dir = storage_tsdb_dir(m->storage),
                .info = *part_info(part_of(m, u)),
                .key = c->task.key,
                .object_size = m->options.tier.object_size,
                .rereads = tier_is_weakened(m->options.weaken_tier, TIER_WEAKEN_ONE_CONTENT),
            });
        }
    }
    return c->task.upload != NULL;
}

static enum err_code work_upload(struct member *m, const struct tier_site *site, struct err *e)
{
    struct tier_cooler *c = &m->tier->cooler;
    struct cold_progress progress = {0};
    enum err_code code = cold_upload_step(c->task.upload, &site->place, &progress, e);
    c->task.size = progress.size;
    c->task.is_done = code == ERR_OK && progress.done;
    return code;
}

static void finish_upload(struct member *m, enum err_code code, const struct err *e)
{
    struct tier_cooler *c = &m->tier->cooler;
    struct tier_open_upload *u = find_open(c, &c->task.key);
    m->tier->counters.uploaded_size += c->task.size;
    rate_limiter_take(&c->limiter, m->now_ms, c->task.size, upload_rate(m));
    if (code == ERR_UNAVAILABLE || (code == ERR_OK && !c->task.is_done)) {
        return;
    }
    if (u != NULL && u->stage == TIER_UPLOAD_BEGUN && code == ERR_OK) {
        u->object.location = cold_upload_location(c->task.upload);
        set_stage(u, TIER_UPLOAD_SENT);
    } else if (u != NULL && u->stage == TIER_UPLOAD_BEGUN) {
        char name[PART_NAME_SIZE];
        part_name(key_of(u)->hash, name);
        fail_upload(m, u, e->text);
        member_suspect(m, name);
    }
    tier_cooling_deinit(c);
}

const struct tier_job_ops tier_upload_job = {prepare_upload, work_upload, finish_upload};
