/* SPDX-License-Identifier: Apache-2.0 */
/* Detects that the cluster's log differs from entries that this node has committed, sets the node's
 * data aside, and reports it until acknowledged. */
#include "node/member/repair/member_contradiction.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_access.h"
#include "node/member/member_internal.h"
#include "raft/repair_wire.h"

enum {
    PROBE_AGAIN_MS = 2000,
    /* How many entries to search for a command to compare; barrier entries all look alike. */
    PROBE_SEARCH_MAX = 64,
};

uint64_t member_committed_index(const struct member *m)
{
    uint64_t stated = storage_tail(m->storage).commit;
    return stated > m->applied_index ? stated : m->applied_index;
}

void member_contradicted(struct member *m, uint64_t peer_id, uint64_t index)
{
    const struct peer *p = peer_id != 0 ? member_peer_find(m, peer_id) : NULL;
    char why[STORAGE_CONTRADICTION_WHY_SIZE];
    (void)snprintf(why, sizeof why,
                   "entry %" PRIu64 " was committed on this node, but %s has another history there",
                   index, p != NULL ? p->name : "the cluster");
    member_give_up_history(m, why);
}

static bool holds_other_term(const struct member *m, uint64_t index, uint64_t term)
{
    struct slot slot = log_map_at(&m->loader.map, index);
    return index <= member_committed_index(m) && slot.term != 0 && slot.term != term;
}

/* The committed index that the action would change; 0: none. */
static uint64_t changed_index(const struct member *m, const struct repair_action *a)
{
    if (a->type == REPAIR_DROP) {
        bool committed = a->index <= member_committed_index(m) && a->index <= m->loader.map.last;
        return committed ? a->index : 0;
    }
    if (a->type == REPAIR_SNAPSHOT) {
        return holds_other_term(m, a->index, a->term) ? a->index : 0;
    }
    for (size_t i = 0; i < a->count; i++) {
        if (holds_other_term(m, a->entries[i]->index, a->entries[i]->term)) {
            return a->entries[i]->index;
        }
    }
    return 0;
}

bool member_contradicted_by_repair(struct member *m, const struct repair_action *a)
{
    uint64_t index = changed_index(m, a);
    if (index != 0) {
        member_contradicted(m, a->id, index);
    }
    return index != 0;
}

/* --- comparing with a new leader --- */

void member_contradiction_leader(struct member *m, uint64_t leader)
{
    struct member_contradiction *c = &m->contradiction;
    entry_unref(c->probe);
    c->probe = NULL;
    if (leader == 0 || leader == member_hard(m)->directory_id) {
        return;
    }
    uint64_t last = replica_status(m->replica).last_index;
    uint64_t committed = member_committed_index(m);
    uint64_t index = committed < last ? committed : last;
    for (unsigned i = 0; i < PROBE_SEARCH_MAX && index > 0 && c->probe == NULL; i++, index--) {
        struct entry *entry = replica_entry(m->replica, index);
        c->probe = entry != NULL && entry->type == ENTRY_COMMAND ? entry_ref(entry) : NULL;
    }
    c->leader = leader;
    c->term = replica_status(m->replica).term;
    c->request = random_u64(&m->random) | 1;
    c->request_ms = m->now_ms;
}

void member_contradiction_tick(struct member *m)
{
    struct member_contradiction *c = &m->contradiction;
    if (c->probe == NULL || m->now_ms < c->request_ms) {
        return;
    }
    c->request_ms = m->now_ms + PROBE_AGAIN_MS;
    const struct repair_question q = {
        .question = c->request,
        .wants = {{c->probe->index, 1, c->probe->term}},
        .want_count = 1,
    };
    struct buf request = {0};
    repair_question_encode(&q, &request);
    member_send_bytes(m, c->leader, PEER_FIELD_REPAIR_QUESTION, buf_bytes(&request));
    buf_deinit(&request);
}

bool member_contradiction_response(struct member *m, uint64_t peer_id, struct bytes message)
{
    struct member_contradiction *c = &m->contradiction;
    struct repair_said said;
    struct err e;
    if (c->probe == NULL || peer_id != c->leader ||
        repair_said_decode(message, &said, &e) != ERR_OK) {
        return false;
    }
    bool ours = said.question == c->request;
    const struct entry *theirs = ours && said.entry_count > 0 ? said.entries[0] : NULL;
    uint64_t index = c->probe->index;
    bool differs = theirs != NULL && theirs->index == index && theirs->term == c->probe->term &&
                   !bytes_equal(entry_payload(theirs), entry_payload(c->probe));
    /* A leader of our term or a later one must have every committed entry, so a shorter log is a
     * contradiction. */
    bool lacks = ours && said.leader == peer_id && said.leader_term >= c->term && said.last < index;
    repair_said_deinit(&said);
    if (ours) {
        member_contradiction_leader(m, 0);
    }
    if (differs || lacks) {
        member_contradicted(m, peer_id, index);
    }
    return ours;
}

/* --- the report --- */

const char *member_contradiction_text(const struct member *m)
{
    return m->contradiction.acknowledged ? "" : storage_contradiction(m->storage);
}

const char *member_loss_text(const struct member *m)
{
    return m->contradiction.acknowledged ? "" : storage_loss(m->storage);
}

struct acknowledge_job {
    struct job job;
    struct member *member;
    struct request_list waiting; /* the request, unless it was cancelled */
    enum err_code code;
    struct err err;
};

static void work_acknowledge(struct job *job)
{
    struct acknowledge_job *a = (struct acknowledge_job *)job;
    a->code = storage_acknowledge(a->member->storage, &a->err);
}

static void done_acknowledge(struct job *job)
{
    struct acknowledge_job *a = (struct acknowledge_job *)job;
    struct member *m = a->member;
    struct member_request *r = a->waiting.first;
    (void)member_job_ended(m, job);
    if (a->code == ERR_OK && member_contradiction_text(m)[0] != '\0') {
        log_info(m->log, "node", "contradiction-acknowledged", "dir=%s", storage_dir(m->storage));
    }
    if (a->code == ERR_OK && member_loss_text(m)[0] != '\0') {
        log_info(m->log, "node", "loss-acknowledged", "dir=%s", storage_dir(m->storage));
    }
    m->contradiction.acknowledged |= a->code == ERR_OK;
    if (r != NULL) {
        request_list_remove(&a->waiting, r);
        if (a->code == ERR_OK) {
            member_reply_ok(r, 0);
        } else {
            member_reply_error(r, a->code, "%s", a->err.text);
        }
    }
    mem_free(a);
}

void member_acknowledge(struct member *m, struct member_request *r)
{
    member_start_request(m, r);
    if (!member_admit_admin(m, "acknowledge a contradiction or a loss", "", r)) {
        return;
    }
    if (member_is_ending(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "the node is stopping");
        return;
    }
    struct acknowledge_job *a = mem_zalloc(sizeof *a);
    a->member = m;
    request_list_push(&a->waiting, r);
    member_submit(m, &a->job, LANE_LOG, work_acknowledge, done_acknowledge);
}
