/* SPDX-License-Identifier: Apache-2.0 */
/* Finds how far the logs may be truncated, and truncates them. */
#include "node/member/checkpoint/member_truncate.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/archive/archiver.h"
#include "node/member/member_internal.h"

/* --- finding the truncation point --- */

static bool lower(uint64_t *reach, uint64_t index)
{
    bool lowers = index < *reach;
    if (lowers) {
        *reach = index;
    }
    return lowers;
}

/* Returns the applied index that a server last reported, or 0 if it has not reported yet. */
static uint64_t applied_by(const struct member *m, uint64_t id)
{
    const struct peer *p = member_peer_find(m, id);
    return p != NULL ? p->applied_index : 0;
}

/* Returns the follower with the lowest applied index, or NULL. Spares get no log and are skipped.
 * So are read replicas, for which no log is kept (rule B6). */
static const struct server *find_slowest(const struct member *m, uint64_t *applied)
{
    const struct server *slowest = NULL;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->id == member_hard(m)->directory_id || s->role == SERVER_SPARE ||
            s->is_read_replica) {
            continue;
        }
        uint64_t index = applied_by(m, s->id);
        if (slowest == NULL || index < *applied) {
            slowest = s;
            *applied = index;
        }
    }
    return slowest;
}

/* Lowers *reach so that a slow replica can catch up from the log instead of a snapshot.
 * max_slot_wal_keep_size bounds this, so that a replica that never returns cannot fill the disk. */
static void hold_for_slow(struct member *m, uint64_t *reach)
{
    uint64_t applied = 0;
    const struct server *slow = find_slowest(m, &applied);
    /* A test has set the exact number of entries to keep. */
    bool exact = m->options.log_keep != MEMBER_TRAILING_ENTRIES;
    /* slot_index is known only after this process has recorded a checkpoint. Nothing is truncated
     * before that. */
    const struct member_holds *holds = &m->checkpointer.truncation.holds;
    if (slow == NULL || exact || holds->slot_index == 0 || m->settings.slot_size_max == 0) {
        return;
    }
    int name_size = (int)strcspn(slow->address, "@");
    bool is_full = member_disk_space_is_low(m);
    uint64_t first = is_full ? holds->full_index : holds->slot_index;
    const char *limit =
        is_full ? ", limited by the full disk" : ", limited by max_slot_wal_keep_size";
    bool bounded = applied + 1 < first;
    if (lower(reach, bounded ? first - 1 : applied)) {
        (void)snprintf(m->checkpointer.truncation.retained_by,
                       sizeof m->checkpointer.truncation.retained_by,
                       "slow replica %.*s, at %" PRIu64 "%s", name_size, slow->address, applied,
                       bounded ? limit : "");
    }
}

/* Lowers *reach to keep the last entries below the checkpoint, as far as the settings allow. */
static void hold_trailing(struct member *m, uint64_t *reach)
{
    struct member_truncation *t = &m->checkpointer.truncation;
    uint64_t index = member_control(m)->checkpoint_index;
    uint64_t first = member_disk_space_is_low(m) ? t->holds.full_index : t->holds.trailing_index;
    uint64_t cut = index > m->options.log_keep ? index - m->options.log_keep : 0;
    bool bounded = cut + 1 < first;
    if (m->configuration.count > 1 && lower(reach, bounded ? first - 1 : cut)) {
        (void)snprintf(t->retained_by, sizeof t->retained_by,
                       "the last %" PRIu64 " entries, for slow replicas",
                       bounded ? index - *reach : m->options.log_keep);
    }
}

static bool some_peer_differs(const struct member *m)
{
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct peer *p = member_peer_find(m, m->configuration.servers[i].id);
        if (p != NULL && p->differs) {
            return true;
        }
    }
    return false;
}

/* How far the checkpoint of a majority lets the log be truncated. While checkpoints differ, that
 * checkpoint's own entry stays. The voter that has to decide may have a log that ends there. libraft
 * continues a log only from an entry that it still has, and a disputed snapshot is not sent (E4). */
static uint64_t reach_of_majority(const struct member *m, uint64_t majority)
{
    return majority > 0 && some_peer_differs(m) ? majority - 1 : majority;
}

/* How far the Raft log may be truncated. Sets retained_by to what keeps the rest. */
static uint64_t find_reach(struct member *m)
{
    uint64_t index = member_control(m)->checkpoint_index;
    uint64_t reach = index;
    m->checkpointer.truncation.retained_by[0] = '\0';
    uint64_t majority = member_checkpoint_majority(m);
    if (!is_weakened(m->options.weaken, WEAKEN_CUTS) &&
        lower(&reach, reach_of_majority(m, majority))) {
        (void)snprintf(m->checkpointer.truncation.retained_by,
                       sizeof m->checkpointer.truncation.retained_by,
                       "checkpoint of a majority, at %" PRIu64, majority);
    }
    uint64_t erased = m->erasure.index_logged;
    /* An erasure overrides the next three reasons to keep the log, but no others. */
    (void)lower(&erased, reach);
    hold_trailing(m, &reach);
    hold_for_slow(m, &reach);
    if (m->settings.segments_kept > 0 && m->checkpointer.truncation.holds.kept_index > 0 &&
        lower(&reach, m->checkpointer.truncation.holds.kept_index - 1)) {
        (void)snprintf(m->checkpointer.truncation.retained_by,
                       sizeof m->checkpointer.truncation.retained_by, "wal_keep_segments, %" PRIu64,
                       m->settings.segments_kept);
    }
    reach = erased > reach ? erased : reach;
    if (lower(&reach, archiver_truncation_max(m, false))) {
        (void)snprintf(m->checkpointer.truncation.retained_by,
                       sizeof m->checkpointer.truncation.retained_by, "the archive, at %" PRIu64,
                       reach);
    }
    bool damaged = m->checkpointer.truncation.index_min > reach &&
                   m->checkpointer.truncation.index_min <= majority;
    /* No follower can be served across a corrupt entry, so truncate past it. */
    return damaged ? m->checkpointer.truncation.index_min : reach;
}

static void notify_replica(struct member *m)
{
    m->checkpointer.truncation.pending = false;
    struct event ev = {
        .type = EVENT_CHECKPOINT,
        .index = member_control(m)->checkpoint_index,
        .term = member_control(m)->checkpoint_term,
        .cut = find_reach(m),
        .configuration = &m->checkpointer.frozen_configuration,
    };
    struct err e;
    if (m->replica != NULL && member_raft_step(m, &ev, &e) != ERR_OK) {
        log_warn(m->log, "raft", "checkpoint-not-taken", "reason=\"%s\"", e.text);
    }
}

/* Tells the replica of our checkpoint once a majority has it. The replica truncates its log only at
 * that one call, so an earlier call would keep the whole log until the next checkpoint. */
static bool notify_when_held(struct member *m)
{
    if (!m->checkpointer.truncation.pending || member_is_ending(m)) {
        return false;
    }
    bool held = member_checkpoint_majority(m) >= member_control(m)->checkpoint_index;
    if (!held && !is_weakened(m->options.weaken, WEAKEN_CUTS)) {
        (void)find_reach(m); /* only updates retained_by for the status */
        return false;
    }
    notify_replica(m);
    return !member_is_ending(m);
}

/* --- truncating --- */

static int compare_falling(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a;
    uint64_t y = *(const uint64_t *)b;
    return x < y ? 1 : x > y ? -1 : 0;
}

bool member_checkpoint_is_of_majority(const struct member *m, const struct peer *p)
{
    size_t same = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *q = member_peer_find(m, s->id);
        same += s->role == SERVER_VOTER && q != NULL &&
                        q->checkpoint_index == p->checkpoint_index &&
                        hash128_equal(q->checkpoint_hash, p->checkpoint_hash)
                    ? 1
                    : 0;
    }
    return same > configuration_voters(&m->configuration) / 2;
}

uint64_t member_checkpoint_majority(const struct member *m)
{
    uint64_t held[LIMIT_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        if (s->role != SERVER_VOTER) {
            continue;
        }
        const struct peer *p = member_peer_find(m, s->id);
        held[count] =
            s->id == member_hard(m)->directory_id ? member_control(m)->checkpoint_index : 0;
        if (p != NULL && (!p->differs || member_checkpoint_is_of_majority(m, p))) {
            held[count] = p->checkpoint_index;
        }
        count++;
    }
    if (count == 0) {
        return 0;
    }
    qsort(held, count, sizeof held[0], compare_falling);
    uint64_t majority = held[count / 2];
    return majority < member_control(m)->checkpoint_index ? majority
                                                          : member_control(m)->checkpoint_index;
}

struct truncate_job {
    struct job job;
    struct member *member;
    enum storage_log log;
    uint64_t index;
    uint64_t term;
    /* The disk was full. A log that ends below the truncation point needs a new segment. */
    bool no_space;
};

static void work_truncate(struct job *job)
{
    struct truncate_job *c = (struct truncate_job *)job;
    struct storage *s = c->member->storage;
    struct wal *w = storage_wal(s, c->log);
    struct err e;
    c->no_space = false;
    if (w == NULL || storage_failed(s) != NULL || c->index < wal_index_first(w)) {
        return;
    }
    if (c->log == STORAGE_LOCAL) {
        /* The archive may keep the truncation point below the checkpoint, in another term. */
        (void)wal_term_at(w, c->index, &c->term);
    }
    enum err_code code = wal_cut(w, c->index, c->term, &e);
    c->no_space = code == ERR_NO_SPACE;
    if (code != ERR_OK && !c->no_space) {
        (void)storage_fail(s, &e);
    }
}

static void done_truncate(struct job *job)
{
    struct truncate_job *c = (struct truncate_job *)job;
    if (member_job_ended(c->member, job) && c->no_space) {
        member_disk_space_wait(c->member, job);
        return;
    }
    mem_free(c);
}

static void submit_truncate(struct member *m, enum storage_log log, uint64_t index, uint64_t term)
{
    struct truncate_job *c = mem_zalloc(sizeof *c);
    c->member = m;
    c->log = log;
    c->index = index;
    c->term = term;
    member_submit(m, &c->job, LANE_LOG, work_truncate, done_truncate);
}

void member_truncate_logs(struct member *m)
{
    uint64_t index = member_control(m)->checkpoint_index;
    if (storage_has(m->storage, STORAGE_LOCAL)) {
        (void)lower(&index, archiver_truncation_max(m, true));
        submit_truncate(m, STORAGE_LOCAL, index, member_control(m)->checkpoint_term);
    }
    if (m->replica == NULL) {
        return;
    }
    /* Truncate no further than the replica has, because it still sends the later entries to
     * followers. */
    uint64_t term = 0;
    uint64_t first = replica_status(m->replica).first_index;
    /* Check the majority again. The replica's log may also start after a corrupt entry that only
     * this node's checkpoint covers. */
    bool held =
        first - 1 <= member_checkpoint_majority(m) || is_weakened(m->options.weaken, WEAKEN_CUTS);
    if (held && first > 1 && replica_term_at(m->replica, first - 1, &term)) {
        submit_truncate(m, STORAGE_RAFT, first - 1, term);
    }
}

uint64_t member_truncate_reach_if_halted(struct member *m)
{
    uint64_t reach = reach_of_majority(m, member_checkpoint_majority(m));
    if (m->settings.segments_kept > 0) {
        uint64_t kept = m->checkpointer.truncation.holds.kept_index;
        (void)lower(&reach, kept > 0 ? kept - 1 : 0);
    }
    (void)lower(&reach, archiver_truncation_max(m, false));
    return reach;
}

void member_truncate_stopped(struct member *m, uint64_t index, uint64_t term)
{
    CHECK(m->replica == NULL);
    CHECK(index <= member_checkpoint_majority(m));
    submit_truncate(m, STORAGE_RAFT, index, term);
}

bool member_truncate_is_possible(struct member *m)
{
    return m->replica != NULL && find_reach(m) >= replica_status(m->replica).first_index;
}

void member_truncate_tick(struct member *m)
{
    if (notify_when_held(m)) {
        member_truncate_logs(m);
    }
}

void member_truncate_checkpointed(struct member *m)
{
    m->checkpointer.truncation.pending = true;
    (void)notify_when_held(m);
    if (!member_is_ending(m)) {
        member_truncate_logs(m);
    }
}

void member_truncate_pending(struct member *m)
{
    if (m->checkpointer.truncation.pending) {
        notify_replica(m);
        member_truncate_logs(m);
    }
}

void member_truncate_set_holds(struct member *m, struct member_holds holds)
{
    m->checkpointer.truncation.holds = holds;
}

bool member_truncate_past(struct member *m, uint64_t index)
{
    if (index <= m->checkpointer.truncation.index_min) {
        return false;
    }
    m->checkpointer.truncation.index_min = index;
    return true;
}
