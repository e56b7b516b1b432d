/* SPDX-License-Identifier: Apache-2.0 */
/* Carries out the Raft replica's actions, and feeds it events for timer ticks, new links and dead
 * peers. */
#include "node/member/commit/member_raft.h"

#include <inttypes.h>

#include "node/member/member_internal.h"

void member_raft_close(struct member *m)
{
    member_contradiction_leader(m, 0);
    m->raft.progress_ms = 0;
    replica_close(m->replica);
    m->replica = NULL;
    m->raft.generation++;
    actions_reset(&m->raft.actions);
    member_loader_close(m);
    member_recovery_close(m);
    member_leadership_settle(m);
    member_reads_lost(m);
}

bool member_raft_stop(struct member *m)
{
    CHECK(m->state == MEMBER_RUNNING);
    if (member_level_reads_here(m) || !member_install_drop(m)) {
        return false;
    }
    member_raft_close(m);
    member_apply_clear(m);
    member_set_state(m, MEMBER_STARTING);
    return true;
}

/* --- jobs of the log lane --- */

struct vote_job {
    struct job job;
    struct member *member;
    uint64_t generation;
    struct hard_state hard;
};

static void work_vote(struct job *job)
{
    struct vote_job *v = (struct vote_job *)job;
    struct err e;
    if (is_weakened(v->member->options.weaken, WEAKEN_VOTES)) {
        return;
    }
    if (storage_failed(v->member->storage) == NULL &&
        storage_put_hard(v->member->storage, &v->hard, &e) != ERR_OK) {
        (void)storage_fail(v->member->storage, &e);
    }
}

static void done_vote(struct job *job)
{
    struct vote_job *v = (struct vote_job *)job;
    struct member *m = v->member;
    bool go = member_job_ended(m, job);
    if (go) {
        member_set_term_durable(m, v->hard.term);
    }
    if (go && v->generation == m->raft.generation) {
        struct event ev = {.type = EVENT_HARD_STATE_DURABLE};
        (void)member_raft_step(m, &ev, NULL);
    }
    mem_free(v);
}

static void run_hard_state(struct member *m, const struct action *a)
{
    member_set_vote(m, a->term, a->id);
    struct vote_job *v = mem_zalloc(sizeof *v);
    v->member = m;
    v->generation = m->raft.generation;
    v->hard = *member_hard(m);
    member_submit(m, &v->job, LANE_LOG, work_vote, done_vote);
}

struct append_job {
    struct job job;
    struct member *member;
    uint64_t generation;
    uint64_t token;
    uint64_t commit;
    struct entry **entries;
    size_t count;
};

static void work_append(struct job *job)
{
    struct append_job *a = (struct append_job *)job;
    struct storage *s = a->member->storage;
    if (storage_failed(s) != NULL) {
        return;
    }
    struct wal_entry *records = mem_array(a->count, sizeof *records);
    for (size_t i = 0; i < a->count; i++) {
        records[i] = log_map_record(a->entries[i]);
    }
    struct err e;
    if (storage_admit(s, records, a->count, &e) != ERR_OK ||
        wal_append(storage_wal(s, STORAGE_RAFT), records, a->count, a->commit, &e) != ERR_OK) {
        (void)storage_fail(s, &e);
    } else if (!is_weakened(a->member->options.weaken, WEAKEN_APPENDS)) {
        storage_want_sync(s, STORAGE_RAFT);
    }
    if (storage_failed(s) == NULL && member_is_checkpoint(a->entries[a->count - 1])) {
        storage_rotate(s, STORAGE_RAFT);
    }
    mem_free(records);
}

static void done_append(struct job *job)
{
    struct append_job *a = (struct append_job *)job;
    struct member *m = a->member;
    if (member_job_ended(m, job) && a->generation == m->raft.generation) {
        const struct entry *last = a->entries[a->count - 1];
        struct event ev = {.type = EVENT_APPEND_DURABLE,
                           .index = last->index,
                           .term = last->term,
                           .token = a->token};
        (void)member_raft_step(m, &ev, NULL);
    }
    member_free_entries(a->entries, a->count);
    mem_free(a);
}

static void run_append(struct member *m, struct action *a)
{
    CHECK(a->count > 0);
    uint64_t index = a->entries[0]->index;
    if (index <= member_last_proposed(m)) {
        member_lost_from(m, index,
                         "another leader took over before this was committed: retry with the same "
                         "request id");
    }
    member_commit_time_seen(m, a->entries, a->count);
    struct append_job *job = mem_zalloc(sizeof *job);
    job->member = m;
    job->generation = m->raft.generation;
    job->token = a->token;
    job->commit = replica_status(m->replica).commit_index;
    job->entries = a->entries;
    job->count = a->count;
    a->entries = NULL;
    a->count = 0;
    for (size_t i = 0; i < job->count; i++) {
        member_disk_space_appended(m, job->entries[i]->size);
    }
    member_log_appended(m);
    member_submit(m, &job->job, LANE_LOG, work_append, done_append);
}

/* --- the other actions --- */

static void run_apply(struct member *m, struct action *a)
{
    for (size_t i = 0; i < a->count; i++) {
        member_apply_push(m, a->entries[i]); /* takes the reference */
    }
    mem_free(a->entries);
    a->entries = NULL;
    a->count = 0;
    member_apply_pump(m);
}

static void run_role(struct member *m, const struct action *a)
{
    static const char *const names[] = {"follower", "candidate", "leader"};
    log_info(m->log, "raft", "role",
             "role=%s term=%" PRIu64 " leader=%016" PRIx64 " leader_name=%s", names[a->role],
             a->term, a->id, member_name_of(m, a->id).text);
    if (a->id != 0) {
        m->peers.followed_id = a->id;
    }
    member_leader_changed(m, a->id);
    member_contradiction_leader(m, a->id);
    member_manage_role(m);
}

void member_configuration_changed(struct member *m, const struct configuration *c)
{
    m->configuration = *c;
    struct buf bytes = {0};
    configuration_encode(c, &bytes);
    struct err e;
    if (member_set_pending_configuration(m, c->index, buf_bytes(&bytes), &e) != ERR_OK) {
        member_fail(m, "configuration: %s", e.text);
    } else {
        member_put_hard(m);
        member_dial(m);
    }
    buf_deinit(&bytes);
}

static void run_stop(struct member *m, const struct action *a)
{
    if (a->index != 0) {
        member_contradicted(m, a->id, a->index);
    } else {
        member_fail(m, "consensus stopped: %s", a->reason);
    }
}

static void run_action(struct member *m, struct action *a)
{
    switch (a->type) {
    case ACTION_HARD_STATE:
        run_hard_state(m, a);
        break;
    case ACTION_APPEND:
        run_append(m, a);
        break;
    case ACTION_SEND:
        member_send_bytes(m, a->id, PEER_FIELD_RAFT, buf_bytes(&a->message));
        break;
    case ACTION_READ_LOG:
        member_raft_read_log(m, a);
        break;
    case ACTION_APPLY:
        run_apply(m, a);
        break;
    case ACTION_READ_READY:
        member_read_ready(m, a);
        break;
    case ACTION_READ_FAILED:
        member_read_failed(m, a);
        break;
    case ACTION_INSTALL:
        member_install_start(m, a->id, a->index, a->term, false);
        break;
    case ACTION_ROLE:
        run_role(m, a);
        break;
    case ACTION_CONFIGURATION:
        member_configuration_changed(m, a->configuration);
        break;
    case ACTION_CHANGE_FAILED:
        member_manage_failed(m, a->reason);
        break;
    case ACTION_CUT_OK:
        break; /* log truncation is driven by checkpoints; see member_checkpoint.c */
    case ACTION_PEER_LOST:
        log_warn(m->log, "raft", "peer-lost-entries",
                 "peer=%016" PRIx64 " acknowledged=%" PRIu64 " name=%s", a->id, a->index,
                 member_name_of(m, a->id).text);
        break;
    case ACTION_STOP:
        run_stop(m, a);
        break;
    }
}

void member_run_actions(struct member *m)
{
    /* This is not reentrant. An action never steps the replica, because its result arrives later as
     * an event. */
    CHECK(!m->raft.running_actions);
    m->raft.running_actions = true;
    for (size_t i = 0; i < m->raft.actions.count && !member_is_ending(m); i++) {
        run_action(m, &m->raft.actions.items[i]);
    }
    actions_reset(&m->raft.actions);
    m->raft.running_actions = false;
    member_serve_reads(m);
    member_leadership_settle(m);
}

enum err_code member_raft_step(struct member *m, struct event *event, struct err *e)
{
    CHECK(m->replica != NULL);
    struct err own;
    event->now_ms = m->now_ms;
    if (event->type == EVENT_MESSAGE || event->type == EVENT_ARRIVING) {
        member_handover_heard(m, event->id);
    }
    enum err_code code = replica_step(m->replica, event, &m->raft.actions, e == NULL ? &own : e);
    if (code != ERR_OK && e == NULL) {
        log_debug(m->log, "raft", "refused", "event=%d reason=\"%s\"", (int)event->type, own.text);
    }
    member_run_actions(m);
    return code;
}

void member_raft_announce(struct member *m, uint64_t peer_id, uint64_t index)
{
    if (m->replica != NULL && !member_is_ending(m) && peer_id != member_hard(m)->directory_id) {
        struct event ev = {.type = EVENT_COMMIT_WANTED, .id = peer_id, .index = index};
        (void)member_raft_step(m, &ev, NULL); /* refused unless this node still leads */
    }
}

/* --- peer events and the tick --- */

void member_peer_arriving(struct member *m, uint64_t peer_id)
{
    const struct peer *p = member_peer_find(m, peer_id);
    member_health_heard(m, peer_id, 0);
    if (p != NULL && m->replica != NULL && !member_is_ending(m)) {
        struct event ev = {.type = EVENT_ARRIVING, .id = peer_id, .peer_clock_ms = p->clock_ms};
        (void)member_raft_step(m, &ev, NULL);
    }
}

void member_peer_dead(struct member *m, uint64_t peer_id)
{
    if (m->replica != NULL && !member_is_ending(m) &&
        !is_weakened(m->options.weaken, WEAKEN_LEADER_GONE)) {
        struct event ev = {.type = EVENT_LEADER_GONE, .id = peer_id};
        (void)member_raft_step(m, &ev, NULL); /* refused unless that peer is our leader */
    }
}

void member_raft_peer_linked(struct member *m, uint64_t peer_id)
{
    if (m->replica != NULL && !is_weakened(m->options.weaken, WEAKEN_LOST_ACKS)) {
        struct event ev = {.type = EVENT_PEER_LINKED, .id = peer_id};
        (void)member_raft_step(m, &ev, NULL);
    }
}

static bool lacks_committed(const struct replica_status *s)
{
    return s->role == REPLICA_FOLLOWER && s->leader != 0 && s->commit_heard > s->durable_index;
}

static void note_progress(struct member *m)
{
    struct replica_status s = replica_status(m->replica);
    if (!lacks_committed(&s) || s.durable_index != m->raft.progress_index ||
        m->raft.progress_ms == 0) {
        m->raft.progress_index = s.durable_index;
        m->raft.progress_ms = m->now_ms;
    }
}

bool member_raft_is_stalled(const struct member *m)
{
    enum { STALL_MS = 3000, STALL_TIMEOUTS = 6 };
    if (m->replica == NULL || m->raft.progress_ms == 0) {
        return false;
    }
    struct replica_status s = replica_status(m->replica);
    uint64_t ms = m->now_ms - m->raft.progress_ms;
    return lacks_committed(&s) && !s.installing && s.durable_index == m->raft.progress_index &&
           ms >= STALL_MS && ms >= (uint64_t)STALL_TIMEOUTS * m->settings.election_ms;
}

void member_raft_tick(struct member *m)
{
    if (m->state == MEMBER_STARTING) {
        member_raft_try_start(m);
    }
    if (m->replica == NULL) {
        return;
    }
    note_progress(m);
    if (m->now_ms >= replica_deadline_ms(m->replica)) {
        struct event ev = {.type = EVENT_TICK};
        (void)member_raft_step(m, &ev, NULL);
    }
}

enum err_code member_raft_start(struct member *m, const struct replica_options *options,
                                const struct replica_state *state, struct err *e)
{
    CHECK(m->replica == NULL);
    m->raft.generation++;
    return replica_start(options, state, m->now_ms, &m->replica, &m->raft.actions, e);
}
