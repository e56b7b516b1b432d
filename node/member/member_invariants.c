/* SPDX-License-Identifier: Apache-2.0 */
/* Asserts the invariants within and between the member's modules. */
#include "node/member/member_invariants.h"

#include "node/member/member_internal.h"

static void check_state(const struct member *m)
{
    CHECK((m->state == MEMBER_RUNNING) == (m->replica != NULL));
    CHECK((m->state == MEMBER_REPAIRING) == (m->repair.protocol != NULL));
    CHECK(member_is_ending(m) == m->stop.closed);
    CHECK(!m->loader.ready || m->state == MEMBER_STARTING);
    CHECK(!m->raft.running_actions);
    CHECK(!member_is_fenced(m) || !member_is_active(m));
    CHECK(m->raft.actions.count == 0);
    CHECK(m->jobs.log_count <= m->jobs.count);
    CHECK(m->state != MEMBER_STOPPED || m->jobs.count == 0);
}

static void check_durable(const struct member *m)
{
    const struct hard_state *hard = member_hard(m);
    const struct control *control = member_control(m);
    CHECK(control->directory_id == hard->directory_id);
    CHECK(member_term_durable(m) <= hard->term);
    CHECK(hard->repair_term <= hard->term);
    if (m->replica != NULL) {
        CHECK(hard->cluster_id != 0);
        CHECK(hard->repair_term == 0);
        CHECK(replica_status(m->replica).term <= hard->term);
    }
    if (m->state == MEMBER_STANDALONE) {
        CHECK(hard->cluster_id != 0);
        CHECK(control->checkpoint_index <= m->applied_index);
    }
}

static void check_apply(const struct member *m)
{
    const struct entry_queue *q = &m->apply.queue;
    CHECK(q->head <= q->count);
    CHECK(q->count <= q->capacity);
    CHECK(q->head == q->count || q->items[q->head]->index <= q->items[q->count - 1]->index);
    CHECK(m->apply.batch == NULL || m->jobs.count > m->jobs.log_count);
    /* The applied index may be below the checkpoint here: a restarted replica hands out the entries
     * after the checkpoint that it started from again, and the tsdb skips them. */
    CHECK(m->state != MEMBER_RUNNING || member_install_swaps(m) || m->db != NULL);
    if (m->state == MEMBER_STANDALONE && m->standalone.ready) {
        CHECK(m->applied_index <= m->standalone.index);
    }
}

static void check_waiting(const struct member *m)
{
    CHECK(m->reads.confirming.count == 0 || m->replica != NULL);
    for (const struct member_request *r = m->reads.waiting.first; r != NULL; r = r->next) {
        CHECK(r->index >= m->reads.index_min);
    }
    CHECK(m->proposer.memory.waiting.count == 0 || m->proposer.memory.full);
}

static void check_checkpointer(const struct member *m)
{
    const struct member_checkpointer *c = &m->checkpointer;
    CHECK(c->paused == NULL || c->blocked == NULL);
    CHECK(c->running || c->paused == NULL);
    CHECK(c->running || c->blocked == NULL);
    CHECK(!c->cleaning || m->jobs.count > m->jobs.log_count);
    CHECK(!m->compaction.step_running || m->snapshot.views > 0);
}

static void check_peers(const struct member *m)
{
    const struct member_peers *peers = &m->peers;
    CHECK(peers->count <= MEMBER_PEERS_MAX);
    CHECK(peers->stores_out <= m->jobs.log_count);
    for (size_t i = 0; i < peers->count; i++) {
        CHECK(member_peer_find(m, peers->items[i].id) == &peers->items[i]); /* no id twice */
        CHECK(!peers->items[i].connected || !peers->items[i].unreachable);
    }
}

void member_check_invariants(const struct member *m)
{
    check_state(m);
    check_durable(m);
    check_apply(m);
    member_proposer_check(m);
    member_requests_check(m);
    check_waiting(m);
    check_checkpointer(m);
    check_peers(m);
}
