/* SPDX-License-Identifier: Apache-2.0 */
/* Read requests: getting a read index, and waiting until it is applied. */
#include "node/member/commit/member_read.h"

#include "node/member/member_internal.h"

/* --- reads that wait for the state --- */

static void serve_read(struct member *m, struct member_request *r)
{
    m->reads.served++;
    member_reply_ok(r, m->applied_index);
}

static void note_awaited(struct member *m, uint64_t index)
{
    m->reads.index_min = index < m->reads.index_min ? index : m->reads.index_min;
}

void member_hold_read(struct member *m, struct member_request *r)
{
    request_list_push(&m->reads.waiting, r);
    note_awaited(m, r->index);
}

void member_serve_read(struct member *m, struct member_request *r)
{
    if (r->index <= m->applied_index) {
        serve_read(m, r);
    } else {
        member_hold_read(m, r);
    }
}

/* Serves the reads whose index is applied. This runs after every event, so it scans the list only
 * when at least one read is due. */
void member_serve_reads(struct member *m)
{
    if (m->applied_index < m->reads.index_min) {
        return;
    }
    m->reads.index_min = UINT64_MAX;
    struct member_request *r = m->reads.waiting.first;
    while (r != NULL) {
        struct member_request *next = r->next;
        if (r->index <= m->applied_index) {
            request_list_remove(&m->reads.waiting, r);
            serve_read(m, r);
        } else {
            note_awaited(m, r->index);
        }
        r = next;
    }
}

/* --- the read index --- */

void member_raft_read(struct member *m, struct member_request *r)
{
    r->token = member_next_token(m);
    request_list_push(&m->reads.confirming, r);
    struct event ev = {.type = EVENT_READ, .token = r->token, .id = r->only_index ? r->peer : 0};
    struct err e;
    if (member_raft_step(m, &ev, &e) != ERR_OK &&
        request_list_find(&m->reads.confirming, r->token) == r) {
        request_list_remove(&m->reads.confirming, r);
        member_handover_fail_read(m, r, e.text);
    }
}

void member_read(struct member *m, bool stale, uint64_t index_min, struct member_request *r)
{
    member_start_request(m, r);
    r->index = index_min;
    r->only_index = false;
    if (member_is_fenced(m)) {
        if (stale && member_fence_is_readable(m) && index_min <= m->applied_index) {
            serve_read(m, r);
        } else {
            member_reply_error(r, ERR_UNAVAILABLE, "%s", m->fence.text);
        }
        return;
    }
    bool here = member_level_reads_here(m);
    bool readable =
        m->db != NULL && (here || m->state == MEMBER_STANDALONE || m->state == MEMBER_RUNNING);
    if (member_is_ending(m) || !readable ||
        (m->state == MEMBER_STANDALONE && !m->standalone.ready && !here)) {
        member_reply_error(r, ERR_UNAVAILABLE, "this node cannot serve reads now: %s",
                           m->message[0] != '\0' ? m->message : member_state_name(m->state));
    } else if (member_alone_refuses(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", m->alone.text);
    } else if (member_upgrade_is_starting(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", member_why_unavailable(m));
    } else if (stale || here || m->state == MEMBER_STANDALONE) {
        member_serve_read(m, r);
    } else if (!member_serves_clients(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", m->message);
    } else if (member_is_leader(m)) {
        member_raft_read(m, r);
    } else {
        member_forward_read(m, r);
    }
}

uint64_t member_age_ms(const struct member *m)
{
    if (member_level_reads_here(m) || (m->state == MEMBER_STANDALONE && !member_is_fenced(m))) {
        return 0; /* no other node can have newer data */
    }
    return m->replica == NULL ? UINT64_MAX : replica_age_ms(m->replica, m->now_ms);
}

void member_reads_lost(struct member *m)
{
    member_reply_list(&m->reads.confirming, ERR_UNAVAILABLE,
                      "this node is no longer the leader; retry");
}

void member_read_ready(struct member *m, const struct action *a)
{
    struct member_request *r = request_list_find(&m->reads.confirming, a->token);
    if (r == NULL) {
        return; /* the read was cancelled */
    }
    request_list_remove(&m->reads.confirming, r);
    if (r->only_index) {
        member_reply_ok(r, a->index);
        return;
    }
    if (r->index < a->index) {
        r->index = a->index;
    }
    member_hold_read(m, r);
}

void member_read_failed(struct member *m, const struct action *a)
{
    struct member_request *r = request_list_find(&m->reads.confirming, a->token);
    if (r != NULL) {
        request_list_remove(&m->reads.confirming, r);
        member_handover_fail_read(m, r, "this node is no longer the leader; retry");
    }
}

static void fail_waiting(struct member *m, uint64_t index, bool only_impatient, const char *why)
{
    struct member_request *r = m->reads.waiting.first;
    while (r != NULL) {
        struct member_request *next = r->next;
        if (r->index > index && (r->is_impatient || !only_impatient)) {
            request_list_remove(&m->reads.waiting, r);
            member_reply_lagging(r, why);
        }
        r = next;
    }
}

void member_reads_fail_above(struct member *m, uint64_t index, const char *why)
{
    fail_waiting(m, index, false, why);
}

void member_reads_fail_impatient(struct member *m, const char *why)
{
    fail_waiting(m, m->applied_index, true, why);
}

/* --- readers that must not see what a power failure would undo --- */

struct sync_job {
    struct job job;
    struct member *member;
    uint64_t token;
};

static void work_sync(struct job *job)
{
    struct storage *s = ((struct sync_job *)job)->member->storage;
    if (storage_failed(s) == NULL && storage_has(s, STORAGE_LOCAL)) {
        storage_want_sync(s, STORAGE_LOCAL);
    }
}

static void done_sync(struct job *job)
{
    struct sync_job *s = (struct sync_job *)job;
    struct member *m = s->member;
    bool synced = member_job_ended(m, job);
    struct member_request *r = request_list_find(&m->reads.syncing, s->token);
    mem_free(s);
    if (r == NULL) {
        return;
    }
    request_list_remove(&m->reads.syncing, r);
    if (synced) {
        member_reply_ok(r, r->index);
    } else {
        member_reply_error(r, ERR_UNAVAILABLE, "the node is stopping");
    }
}

/* One sync job covers all applied entries: an entry is appended before it is applied, and the log
 * lane runs its jobs in order. */
void member_sync(struct member *m, struct member_request *r)
{
    member_start_request(m, r);
    r->index = m->applied_index;
    if (member_is_ending(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "the node is stopping");
        return;
    }
    if (m->state != MEMBER_STANDALONE) {
        member_reply_ok(r, r->index);
        return;
    }
    r->token = member_next_token(m);
    request_list_push(&m->reads.syncing, r);
    struct sync_job *s = mem_zalloc(sizeof *s);
    s->member = m;
    s->token = r->token;
    member_submit(m, &s->job, LANE_LOG, work_sync, done_sync);
}
