/* SPDX-License-Identifier: Apache-2.0 */
/* Schedules checkpoints. One is due after its interval, when memory or the log has grown, when a
 * disk is full, or when a client requests one. */
#include "node/member/checkpoint/member_checkpoint_schedule.h"

#include "node/member/member_access.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire.h"
#include "tsdb/access/access.h"
#include "tsdb/vacuum/vacuum.h"

enum {
    RETRY_MS = 1000,
    ALL = 1000, /* 100%, in thousandths */
};

static void put_compaction(const struct member *m, uint64_t compaction_index, struct buf *out)
{
    wire_put_uint(out, PB_CHECKPOINT_MERGE_GOES_ON, compaction_index == 0 ? 1 : 0);
    wire_put_uint(out, PB_CHECKPOINT_MERGE_INDEX, compaction_index);
    struct tsdb_damage lost[TSDB_DAMAGE_MAX];
    size_t count = member_part_repair_lost(m, lost);
    for (size_t i = 0; i < count; i++) {
        wire_put_str(out, PB_CHECKPOINT_LOST_PARTS, lost[i].file.name);
    }
}

void member_checkpoint_body(const struct member *m, struct buf *out)
{
    put_compaction(m, member_compaction_that_joins(m), out);
    member_series_put_empty(m, out);
}

/* Takes 'body'. */
static void propose(struct member *m, struct buf *body)
{
    member_propose_own(m, COMMAND_CHECKPOINT, buf_bytes(body));
    buf_deinit(body);
    m->schedule.index_proposed = member_last_proposed(m);
}

void member_checkpoint_propose(struct member *m)
{
    struct buf body = {0};
    tier_mover_put_steps(m, &body); /* first, because the lists of series take what is left */
    member_checkpoint_body(m, &body);
    propose(m, &body);
}

void member_checkpoint_propose_plain(struct member *m)
{
    struct buf body = {0};
    put_compaction(m, member_compaction_is_complete(m) ? member_compaction_that_joins(m) : 0,
                   &body);
    propose(m, &body);
}

void member_checkpoint_propose_skipping(struct member *m, const struct lost_parts *skipped)
{
    struct buf body = {0};
    put_compaction(m, 0, &body);
    for (size_t i = 0; i < skipped->count; i++) {
        char name[PART_NAME_SIZE];
        part_name(skipped->hashes[i], name);
        wire_put_str(&body, PB_CHECKPOINT_LOST_PARTS, name);
    }
    propose(m, &body);
}

void member_checkpoint_need(struct member *m, uint64_t index)
{
    m->schedule.index_needed = index > m->schedule.index_needed ? index : m->schedule.index_needed;
}

/* Whether a checkpoint is due. This is recomputed from the state each time, so a lost proposal is
 * simply repeated. */
static bool is_due(struct member *m)
{
    if (m->schedule.requests.first != NULL) {
        return true; /* a client's request is not proposed yet, or its proposal was refused */
    }
    if (m->schedule.index_needed > member_control(m)->checkpoint_index &&
        m->schedule.index_needed <= m->applied_index + 1) {
        return true; /* a restart would lack something that only memory has */
    }
    if (tier_mover_wants_checkpoint(m) || member_series_wants_checkpoint(m)) {
        return true;
    }
    bool vacuums = tsdb_vacuum_is_running(m->db) && !tier_mover_delays_vacuum(m);
    bool plans = vacuums && tsdb_compaction_index(m->db) == 0 && !tsdb_vacuum_awaits_thaw(m->db);
    if (plans || (vacuums && member_compaction_that_joins(m) != 0)) {
        return true; /* each checkpoint takes one step of the vacuum */
    }
    bool merged = member_compaction_is_complete(m) && member_compaction_that_joins(m) != 0;
    bool changed = m->schedule.index_changed > member_control(m)->checkpoint_index || merged ||
                   member_checkpoint_left_files(m) || member_series_can_remove(m) || vacuums ||
                   tsdb_held_size(m->db) > 0 || tsdb_compaction_awaits_quiet(m->db);
    bool full = member_disk_space_wants_checkpoint(m);
    bool grown = full || tsdb_memory_size(m->db) > member_memory_limit(m) / 2 ||
                 member_memory_wants_checkpoint(m);
    grown =
        grown || ((m->series.near_limit || m->series.is_awaited) && member_series_can_remove(m));
    changed = changed || (full && (member_truncate_is_possible(m) ||
                                   member_disk_space_of_peer_awaits_checkpoint(m)));
    if (changed && (grown || m->now_ms >= m->schedule.next_ms)) {
        return true;
    }
    /* A large log needs a checkpoint so that it can be truncated, whatever it contains. Start
     * early, because the log keeps growing while the checkpoint is written. */
    uint64_t size_due = m->settings.wal_size_max / (ALL + m->settings.completion_target) * ALL;
    return m->schedule.log_size > size_due &&
           m->applied_index > member_control(m)->checkpoint_index + 1;
}

/* A node that restarts without a leader knows only the users in its checkpoint. Without any, no
 * admin could log in to recover the cluster. */
static void watch_first_user(struct member *m)
{
    struct access *a = tsdb_access(m->db);
    bool has_users = access_has_users(a);
    access_unref(a);
    if (has_users && m->schedule.lacked_users && m->configuration.count > 1) {
        member_checkpoint_need(m, m->applied_index);
    }
    m->schedule.lacked_users = !has_users;
}

void member_schedule_tick(struct member *m)
{
    /* While a batch is applied, the users can be ahead of the applied index. */
    if (m->db != NULL && m->apply.batch == NULL) {
        watch_first_user(m);
    }
    if (m->db == NULL || member_checkpoint_is_running(m) || m->level != NULL) {
        return;
    }
    if (!member_may_propose(m)) {
        member_checkpoints_lost(m);
        return;
    }
    if (member_is_draining(m) || m->membership.removed_count > 0) {
        return;
    }
    if (m->schedule.next_ms == 0) {
        member_schedule_restart(m);
    }
    if (!is_due(m) || m->now_ms < m->schedule.retry_ms ||
        member_is_open(m, m->schedule.index_proposed)) {
        return;
    }
    m->schedule.retry_ms = m->now_ms + RETRY_MS;
    m->schedule.disk_full_ms = m->now_ms + MEMBER_DISK_FULL_CHECKPOINT_MS;
    member_checkpoint_propose(m);
}

/* --- requests of clients --- */

/* A backup needs a checkpoint that covers every earlier commit. A new leader may not have applied
 * them all, and a deposed one may not know of them. So only a checkpoint counts that this leader
 * appends after the request: from r->index on, and in the term r->token (0: any). */
static void set_coverage(const struct member *m, struct member_request *r)
{
    if (m->state == MEMBER_STANDALONE) {
        r->index = m->applied_index + 1;
        r->token = 0;
        return;
    }
    struct replica_status s = replica_status(m->replica);
    /* The only member knows of every commit, so a pending checkpoint serves it too. */
    r->index = (m->configuration.count == 1 ? s.commit_index : s.last_index) + 1;
    r->token = s.term;
}

void member_checkpoint(struct member *m, struct member_request *r)
{
    member_start_request(m, r);
    if (!member_admit_backup(m, "start a checkpoint", r)) {
        return;
    }
    if (member_is_fenced(m)) {
        member_fence_checkpoint(m, r);
        return;
    }
    if (member_is_ending(m) || !member_may_propose(m)) {
        member_reply_error(
            r, ERR_UNAVAILABLE, "%s",
            member_why_not_here(
                m, "only the leader can start a checkpoint; send the request to the leader"));
        return;
    }
    set_coverage(m, r);
    request_list_push(&m->schedule.requests, r);
    if (member_checkpoint_lacks_space(m)) {
        member_checkpoint_again(m); /* the requester may just have freed disk space */
    }
    member_checkpoint_resume(m);
    /* During a WAL level change, or a pending or running checkpoint, the proposal is deferred,
     * because later entries would have to wait for both. */
    if (m->level == NULL && !member_checkpoint_is_running(m) &&
        !member_is_open(m, m->schedule.index_proposed)) {
        member_checkpoint_propose(m);
    }
}

void member_checkpoint_at_leader(struct member *m, struct member_request *r)
{
    struct member_status status = member_status(m);
    if (status.state == MEMBER_RUNNING && status.replica.role != REPLICA_LEADER &&
        status.replica.leader != 0) {
        member_propose(m, &(struct command){.kind = COMMAND_CHECKPOINT}, r);
    } else {
        member_checkpoint(m, r);
    }
}

void member_schedule_reply(struct member *m, uint64_t index)
{
    struct member_request *r = m->schedule.requests.first;
    while (r != NULL) {
        struct member_request *next = r->next;
        if (r->index <= index) {
            request_list_remove(&m->schedule.requests, r);
            if (r->token == 0 || r->token == member_control(m)->checkpoint_term) {
                member_reply_ok(r, index);
            } else {
                member_reply_error(r, ERR_UNAVAILABLE, "the leader has changed; retry");
            }
        }
        r = next;
    }
}

void member_checkpoints_lost(struct member *m)
{
    member_reply_list(&m->schedule.requests, ERR_UNAVAILABLE,
                      "this node is no longer the leader; retry");
}

void member_schedule_applied(struct member *m, const struct entry *entry, bool is_change)
{
    if (is_change) {
        m->schedule.index_changed = entry->index;
    }
    m->schedule.log_size += entry->size;
}

void member_schedule_restart(struct member *m)
{
    m->schedule.next_ms = m->now_ms + m->settings.checkpoint_interval_ms;
}

void member_schedule_frozen(struct member *m)
{
    member_schedule_restart(m);
    m->schedule.retry_ms = 0;
    m->schedule.log_size = 0;
}

void member_schedule_now(struct member *m)
{
    m->schedule.next_ms = m->now_ms;
}

void member_schedule_interval_changed(struct member *m, uint64_t old_ms)
{
    if (m->schedule.next_ms > m->now_ms) {
        uint64_t next_ms = m->schedule.next_ms + m->settings.checkpoint_interval_ms;
        m->schedule.next_ms = next_ms > old_ms ? next_ms - old_ms : m->now_ms;
    }
}

bool member_schedule_is_urgent(const struct member *m)
{
    return m->now_ms >= m->schedule.next_ms || m->schedule.requests.first != NULL ||
           m->schedule.index_needed > member_control(m)->checkpoint_index ||
           tsdb_vacuum_is_running(m->db) || tier_mover_is_urgent(m) || m->series.is_awaited ||
           m->series.full_index != 0 || m->erasure.report.wait == ERASURE_WAITS_FOR_LOG;
}
