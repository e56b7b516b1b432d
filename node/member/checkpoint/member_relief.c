/* SPDX-License-Identifier: Apache-2.0 */
/* A full follower cannot refuse what a majority commits. So its log can take the space of its next
 * checkpoint, or leave it no room for that checkpoint's entry. Only a checkpoint truncates the log,
 * and a later drop is never applied. Such a node stops its Raft replica, and takes two steps:
 *
 * 1. It truncates the log that it has kept below its checkpoint for slow replicas.
 * 2. It installs a newer checkpoint of a majority, if that fits. As in a repair, the entries after
 *    that checkpoint stay (C5).
 *
 * Then the replica starts again from the disk. */
#include "node/member/checkpoint/member_relief.h"

#include <inttypes.h>

#include "node/member/member_internal.h"

enum { HALTED_MS = 3000, AGAIN_MS = 10000 };

struct measure_job {
    struct job job;
    struct member *member;
    uint64_t peer_id;
    uint64_t index;
    uint64_t term;
    struct storage_room room;
    unsigned segment_count;
};

static bool lags(const struct member *m)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.items[i].connected && m->peers.items[i].applied_index > m->applied_index) {
            return true;
        }
    }
    return false;
}

/* Whether the node can neither finish its checkpoint nor get to the next one. */
static bool is_halted(const struct member *m)
{
    if (member_checkpoint_is_running(m)) {
        return m->checkpointer.lacked_space_ms != 0;
    }
    return member_disk_space_is_low(m) && member_apply_queued(m) == 0 && !member_apply_is_busy(m) &&
           lags(m);
}

/* Returns a voter whose checkpoint a majority shares, and which is worth an attempt, or NULL. */
static const struct peer *find_source(const struct member *m)
{
    const struct member_relief *r = &m->relief;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        const struct peer *p = member_peer_find(m, s->id);
        if (s->role == SERVER_VOTER && p != NULL && p->connected &&
            p->checkpoint_index > r->applied_index && member_checkpoint_is_of_majority(m, p) &&
            (p->checkpoint_index != r->index_refused ||
             member_disk_space_free(m) >= r->size_needed)) {
            return p;
        }
    }
    return NULL;
}

/* Returns the term of our entry at 'index' if that is known to be committed, or else 0. */
static uint64_t committed_term(const struct member *m, uint64_t index)
{
    uint64_t term = 0;
    bool is_committed = index <= replica_status(m->replica).commit_index;
    return is_committed && replica_term_at(m->replica, index, &term) ? term : 0;
}

static void work_measure(struct job *job)
{
    struct measure_job *j = (struct measure_job *)job;
    struct storage *s = j->member->storage;
    storage_prepare(s, false, &j->room);
    j->segment_count = wal_stats(storage_wal(s, STORAGE_RAFT)).segments;
}

static void done_measure(struct job *job)
{
    struct measure_job *j = (struct measure_job *)job;
    if (member_job_ended(j->member, job)) {
        /* The log restarts in a spare segment, or in one that the snapshot has made obsolete. */
        bool has_segment = j->segment_count > 1 || j->room.taken > j->room.unit;
        struct install_space space = {.free = j->room.free,
                                      .extra = has_segment ? 0 : j->room.segment};
        member_install_for_space(j->member, j->peer_id, j->index, j->term, space);
    }
    mem_free(j);
}

static void relieve(struct member *m)
{
    uint64_t term = 0;
    uint64_t reach = member_truncate_reach_if_halted(m);
    bool truncates = reach >= replica_status(m->replica).first_index &&
                     replica_term_at(m->replica, reach, &term);
    const struct peer *source = find_source(m);
    uint64_t source_term = source != NULL ? committed_term(m, source->checkpoint_index) : 0;
    if ((!truncates && source == NULL) || !member_raft_stop(m)) {
        return;
    }
    m->relief.due_ms = m->now_ms + AGAIN_MS;
    log_warn(m->log, "node", "disk-full-halted",
             "applied=%" PRIu64 " truncate=%" PRIu64 " snapshot=%" PRIu64, m->applied_index,
             truncates ? reach : 0, source != NULL ? source->checkpoint_index : 0);
    if (truncates) {
        member_truncate_stopped(m, reach, term);
    }
    if (source == NULL) {
        member_raft_load(m);
        return;
    }
    m->loader.gate_open_ms = UINT64_MAX; /* nothing starts before the log is loaded again */
    struct measure_job *j = mem_zalloc(sizeof *j);
    j->member = m;
    j->peer_id = source->id;
    j->index = source->checkpoint_index;
    j->term = source_term;
    member_submit(m, &j->job, LANE_LOG, work_measure, done_measure);
}

void member_relief_tick(struct member *m)
{
    struct member_relief *r = &m->relief;
    if (m->applied_index > r->applied_index) {
        *r = (struct member_relief){.applied_index = m->applied_index,
                                    .due_ms = m->now_ms + HALTED_MS};
    }
    bool follows = m->state == MEMBER_RUNNING && !member_is_leader(m) && m->level == NULL &&
                   !member_is_installing(m) && !member_is_draining(m);
    if ((!follows || !is_halted(m)) && r->due_ms < m->now_ms + HALTED_MS) {
        r->due_ms = m->now_ms + HALTED_MS;
    }
    if (m->now_ms >= r->due_ms) {
        relieve(m);
    }
}

void member_relief_refused(struct member *m, uint64_t index, uint64_t size)
{
    m->relief.index_refused = index;
    m->relief.size_needed = size;
}

uint64_t member_relief_size_needed(const struct member *m)
{
    return m->relief.size_needed;
}
