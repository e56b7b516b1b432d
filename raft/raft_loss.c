/* SPDX-License-Identifier: Apache-2.0 */
/* Raft assumes that a node keeps every entry that it has acknowledged. This file handles the nodes
 * that did not: this node may have lost its tail (rule A11), a leader contradicts a committed entry
 * (rule A12), or a follower comes back with less than it acknowledged (rule A13). */
#include "base/check.h"
#include "raft/raft_actions.h"
#include "raft/raft_replica.h"

bool raft_loss_may_elect(const struct replica *r, uint64_t last_term, uint64_t last_index)
{
    const struct replica_floor *floor = &r->options.floor;
    CHECK(!r->stopped);
    CHECK(floor->term != 0 || floor->index == 0);
    return !floor->closed &&
           (last_term > floor->term || (last_term == floor->term && last_index >= floor->index));
}

bool raft_loss_may_campaign(const struct replica *r)
{
    uint64_t term = 0;
    CHECK(r->log.last + 1 >= r->log.first);
    CHECK(!r->stopped);
    bool known = raft_term_at(r, r->log.last, &term);
    return raft_loss_may_elect(r, known ? term : 0, known ? r->log.last : 0);
}

/* libraft forgets its commit index at a restart, and would let a leader replace even the bootstrap
 * entry. So the replica keeps its own bound. */
static uint64_t committed_index(const struct replica *r)
{
    CHECK(r->commit >= r->snapshot.index);
    uint64_t index = r->commit > r->told ? r->commit : r->told;
    index = r->commit_stated > index ? r->commit_stated : index;
    return index == 0 ? 1 : index;
}

bool raft_loss_contradicts(struct replica *r, uint64_t leader, uint64_t index, uint64_t term)
{
    CHECK(leader != r->options.id);
    CHECK(!r->stopped);
    uint64_t ours = 0;
    if (r->installing || index > committed_index(r) || !raft_term_at(r, index, &ours) ||
        ours == term) {
        return false;
    }
    raft_stop(r, "a committed entry would be replaced");
    struct action *stop = &r->actions->items[r->actions->count - 1];
    CHECK(stop->type == ACTION_STOP);
    stop->id = leader;
    stop->index = index;
    stop->term = term;
    return true;
}

enum err_code raft_loss_peer_linked(struct replica *r, uint64_t id, struct err *e)
{
    CHECK(!r->stopped);
    if (id == 0 || id == r->options.id) {
        return err_set(e, ERR_INVALID, "a link needs the id of another node");
    }
    struct raft_peer *peer = raft_peer_find(r, id);
    if (peer != NULL && r->leading) {
        raft_send_lost(peer);
        peer->match_before_link = raft_lead_match(r, id);
        CHECK(peer->match_before_link <= r->log.last);
    }
    return ERR_OK;
}

/* A rejection at or below the match index is usually just a delayed message. If it arrives on a
 * newer connection than the acknowledgement, the peer has really lost entries. libraft cannot
 * lower a match index, so this leader steps down. The next term starts with all match indexes at
 * zero. */
bool raft_loss_peer_lost(struct replica *r, uint64_t id, uint64_t rejected)
{
    CHECK(r->core.state == RAFT_LEADER);
    const struct raft_peer *peer = raft_peer_find(r, id);
    if (peer == NULL || rejected == 0 || rejected > peer->match_before_link) {
        return false;
    }
    struct action *a = raft_actions_put(r->actions, ACTION_PEER_LOST);
    a->id = id;
    a->index = peer->match_before_link;
    enum err_code code = raft_lead_step_down(r, NULL);
    CHECK(code == ERR_OK);
    return true;
}
