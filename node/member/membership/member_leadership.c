/* SPDX-License-Identifier: Apache-2.0 */
/* Reports who leads, and transfers leadership.
 *
 * The replica tries one successor for at least two election timeouts and accepts no
 * entries meanwhile, so the successor must be chosen with care. */
#include "node/member/membership/member_leadership.h"

#include <inttypes.h>
#include <stdio.h>

#include "node/member/member_access.h"
#include "node/member/member_current.h"
#include "node/member/member_internal.h"

/* The merits of a successor. Each outweighs all lower ones, and those outweigh its reach. */
enum { UNSHUNNED = 1U << 8, READY = 1U << 9, HEARD = 1U << 10, FIT = UNSHUNNED | READY | HEARD };

_Static_assert((int)LIMIT_NODES_MAX < (int)UNSHUNNED, "the reach fits below the merits");

/* Returns false if the node cannot take over at all. */
static bool rate(const struct member *m, uint64_t id, unsigned *rating, uint64_t *match)
{
    const struct peer *p = member_peer_find(m, id);
    uint64_t silent_ms = 0;
    if (p == NULL || !p->connected || member_peer_is_stalled(m, p) || !member_is_leader(m) ||
        !configuration_is_voter(&m->configuration, id) ||
        !replica_peer(m->replica, id, match, &silent_ms)) {
        return false;
    }
    /* Free disk space counts only for a voter that has nearly caught up, because the cluster waits
     * while the successor catches up. */
    bool near = *match + MEMBER_TRAILING_ENTRIES >= replica_status(m->replica).last_index;
    *rating = (silent_ms < m->settings.election_ms ? HEARD : 0U) |
              (near && !p->disk_full ? READY : 0U) | (p->health.is_shunned ? 0U : UNSHUNNED) |
              (p->health.voters_reached % UNSHUNNED);
    return true;
}

uint64_t member_leadership_successor(const struct member *m)
{
    uint64_t best = 0;
    uint64_t best_match = 0;
    unsigned best_rating = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        uint64_t id = m->configuration.servers[i].id;
        uint64_t match = 0;
        unsigned rating = 0;
        if (rate(m, id, &rating, &match) &&
            (best == 0 || rating > best_rating || (rating == best_rating && match > best_match))) {
            best = id;
            best_match = match;
            best_rating = rating;
        }
    }
    return best;
}

bool member_leadership_is_fit(const struct member *m, uint64_t id)
{
    uint64_t match = 0;
    unsigned rating = 0;
    return rate(m, id, &rating, &match) && (rating & FIT) == FIT;
}

bool member_leadership_is_moving(const struct member *m)
{
    return m->replica != NULL && replica_status(m->replica).transferee != 0;
}

enum err_code member_leadership_transfer_to(struct member *m, uint64_t id, struct err *e)
{
    member_propose_batch(m); /* the replica would refuse it during the transfer */
    if (m->replica == NULL) {
        return err_set(e, ERR_UNAVAILABLE, "the node is stopping");
    }
    struct event ev = {.type = EVENT_TRANSFER, .id = id};
    enum err_code code = member_raft_step(m, &ev, e);
    if (code == ERR_OK) {
        member_handover_begin(m);
    }
    return code;
}

void member_leadership_transfer(struct member *m)
{
    uint64_t id = member_leadership_successor(m);
    if (id != 0) {
        (void)member_leadership_transfer_to(m, id, NULL); /* refused during another transfer */
    }
}

/* --- transfers requested by a client --- */

/* Returns why the voter must not lead, or NULL. */
static const char *find_trouble(const struct member *m, uint64_t id)
{
    const struct peer *p = member_peer_find(m, id);
    return p != NULL && p->connected && member_peer_is_stalled(m, p)
               ? "its disk is stalled"
               : member_peer_store_trouble(m, id);
}

/* A lease lasts as long as a handover. It must outlast the voters' two syncs, that of the new
 * leader's first entry, and those that are queued before them. */
static uint64_t sync_ms_max(const struct member *m)
{
    enum { SYNCS = 6 };
    return member_handover_length_ms(m) / SYNCS;
}

/* Returns how long one sync takes in the election of 'id', which needs that node and a majority.
 * This node counts as fast, so that a slow leader can always leave. */
static uint64_t election_sync_ms(const struct member *m, uint64_t id)
{
    uint64_t own_ms = replica_peer_store_ms(m->replica, id);
    uint64_t slow_ms = 0;
    size_t slow_count = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        const struct server *s = &m->configuration.servers[i];
        uint64_t ms = s->role == SERVER_VOTER ? replica_peer_store_ms(m->replica, s->id) : 0;
        slow_count += ms > sync_ms_max(m) ? 1 : 0;
        slow_ms = ms > slow_ms ? ms : slow_ms;
    }
    return 2 * slow_count >= configuration_voters(&m->configuration) ? slow_ms : own_ms;
}

static bool is_any_voter_checkpointing(const struct member *m)
{
    bool any = member_checkpoint_is_running(m);
    for (size_t i = 0; i < m->peers.count && !any; i++) {
        const struct peer *p = &m->peers.items[i];
        any = configuration_is_voter(&m->configuration, p->id) && member_peer_is_lively(m, p) &&
              p->checkpoint_index < member_control(m)->checkpoint_index;
    }
    return any;
}

/* Rule X4. A vote would wait behind a step of a checkpoint, which takes several syncs. */
static enum err_code check_leases(const struct member *m, uint64_t id, struct err *e)
{
    enum { CHECKPOINT_SYNCS = 5 };
    if (id == 0 || member_lock_stats(m).table.held_count == 0 ||
        handover_is_weakened(&m->handover, HANDOVER_WEAKEN_REFUSAL)) {
        return ERR_OK;
    }
    uint64_t ms = election_sync_ms(m, id);
    if (CHECKPOINT_SYNCS * ms > sync_ms_max(m) && is_any_voter_checkpointing(m)) {
        return err_set(e, ERR_UNAVAILABLE,
                       "a transfer would end the locks of open sessions, because a checkpoint "
                       "occupies the slow disks; retry after it, or raise raft.election_timeout");
    }
    if (ms > sync_ms_max(m)) {
        return err_set(e, ERR_STATE,
                       "a transfer would end the locks of open sessions, because the other voters "
                       "take %" PRIu64 " ms to store a write; raise raft.election_timeout above "
                       "that, or check their disks",
                       ms);
    }
    return ERR_OK;
}

void member_transfer(struct member *m, const char *name, struct member_request *r)
{
    member_start_request(m, r);
    if (!member_admit_admin(m, "transfer leadership", name, r)) {
        return;
    }
    const struct server *to = member_server_named(m, name, true);
    uint64_t id = to == NULL ? member_leadership_successor(m) : to->id;
    const char *trouble = to == NULL ? NULL : find_trouble(m, to->id);
    struct err e;
    if (m->state == MEMBER_STANDALONE) {
        member_reply_error(r, ERR_STATE, "a standalone node has no leadership to transfer");
    } else if (name[0] != '\0' && to == NULL) {
        member_reply_error(r, ERR_NOT_FOUND, "no voter is named '%s'", name);
    } else if (m->level != NULL) {
        member_reply_error(r, ERR_UNAVAILABLE,
                           "a change of ts.wal.wal_level is in progress; retry");
    } else if (!member_is_leader(m)) {
        member_reply_error(r, ERR_NOT_LEADER, "%s",
                           member_why_not_here(m, "only the leader can transfer leadership"));
    } else if (id == member_hard(m)->directory_id) {
        member_reply_error(r, ERR_STATE, "'%s' leads already", name);
    } else if (trouble != NULL) {
        member_reply_error(r, ERR_STATE, "'%s' lags, so choose another node: %s", name, trouble);
    } else if (check_leases(m, id, &e) != ERR_OK ||
               member_leadership_transfer_to(m, id, &e) != ERR_OK) {
        member_reply_error(r, e.code, "%s", e.text);
    } else {
        request_list_push(&m->leadership.transfers, r);
    }
}

/* The request needs no timeout of its own. The replica gives up a transfer after a few election
 * timeouts, and a follower that hears of no leader becomes a candidate. */
void member_leadership_settle(struct member *m)
{
    struct member_request *r = m->leadership.transfers.first;
    if (r == NULL) {
        return;
    }
    struct replica_status s = {.role = REPLICA_CANDIDATE};
    if (m->replica != NULL) {
        s = replica_status(m->replica);
    }
    if (s.role == REPLICA_LEADER && s.transferee == 0) {
        request_list_remove(&m->leadership.transfers, r);
        member_reply_error(
            r, ERR_DEADLINE,
            "no other node became the leader in time, so this node is still the leader");
    } else if (s.role == REPLICA_CANDIDATE) {
        request_list_remove(&m->leadership.transfers, r);
        member_reply_error(r, ERR_UNKNOWN_OUTCOME,
                           "this node is no longer the leader and knows no other leader; check the "
                           "status, then retry");
    } else if (s.role == REPLICA_FOLLOWER && s.leader != 0) {
        request_list_remove(&m->leadership.transfers, r);
        member_reply_ok(r, 0);
    }
}

/* --- the current leader --- */

bool member_is_leader(const struct member *m)
{
    return m->replica != NULL && replica_status(m->replica).role == REPLICA_LEADER;
}

const char *member_leader_address(struct member *m, char dst[LIMIT_ADDRESS_SIZE_MAX + 1])
{
    dst[0] = '\0';
    uint64_t leader = m->replica == NULL ? 0 : replica_status(m->replica).leader;
    if (leader == 0) {
        return dst;
    }
    if (leader == member_hard(m)->directory_id) {
        (void)snprintf(dst, LIMIT_ADDRESS_SIZE_MAX + 1, "%s", m->options.client_address);
        return dst;
    }
    const struct peer *peer = member_peer(m, leader);
    if (peer != NULL) {
        (void)snprintf(dst, LIMIT_ADDRESS_SIZE_MAX + 1, "%s", peer->client_address);
    }
    return dst;
}

const char *member_why_no_leader(const struct member *m)
{
    if (member_is_fenced(m)) {
        return m->fence.text;
    }
    return member_is_refused(m) ? m->peers.refused : "no leader is known now: retry";
}

const char *member_why_not_here(const struct member *m, const char *text)
{
    bool led = m->replica != NULL && replica_status(m->replica).leader != 0;
    return led ? text : member_why_no_leader(m);
}

void member_leadership_role(struct member *m)
{
    m->leadership.role_ms = m->now_ms;
    m->leadership.role_index = replica_status(m->replica).last_index;
}

bool member_leadership_is_behind(const struct member *m)
{
    return m->applied_index < m->leadership.role_index;
}
