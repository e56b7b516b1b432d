/* SPDX-License-Identifier: Apache-2.0 */
/* Holds commands and reads while the leadership moves, and lets a former leader take leave of its
 * peers. */
#include "node/member/commit/member_handover.h"

#include "node/member/member_access.h"
#include "node/member/member_internal.h"

enum {
    /* The length of a handover: two election timeouts for the transfer, and four for the election. */
    HANDOVER_ELECTIONS = 6,
    HANDOVER_MS_MIN = 3000,
    /* How long a command waits for a node that may never respond, although another may lead. */
    HOLD_MS = 500,
    READ_PAUSE_MS = 2,
};

static uint64_t earliest(uint64_t a, uint64_t b)
{
    return a < b ? a : b;
}

uint64_t member_handover_length_ms(const struct member *m)
{
    uint64_t ms = (uint64_t)HANDOVER_ELECTIONS * m->settings.election_ms;
    return ms > HANDOVER_MS_MIN ? ms : HANDOVER_MS_MIN;
}

static bool is_running(const struct member *m)
{
    return m->replica != NULL && m->now_ms < m->handover.until_ms;
}

static void extend(struct member *m)
{
    m->handover.until_ms = m->now_ms + member_handover_length_ms(m);
}

/* Whether a request that is made now reaches a leader, as far as this node knows. */
static bool has_leader(const struct member *m)
{
    const struct member_handover *h = &m->handover;
    return member_is_leader(m) || (member_peer_connected(m, h->leader) && !h->leader_leaves);
}

/* --- the beginning --- */

void member_handover_begin(struct member *m)
{
    extend(m);
    m->handover.relays_until_ms = m->handover.until_ms;
    m->handover.farewell_due = true;
}

void member_handover_heard(struct member *m, uint64_t peer_id)
{
    if (peer_id == m->handover.leader) {
        m->handover.heard_ms = m->now_ms;
    }
}

void member_handover_role(struct member *m, uint64_t leader)
{
    struct member_handover *h = &m->handover;
    if (leader == h->leader) {
        return;
    }
    h->silent_leader = h->leader != 0 ? 0 : h->silent_leader;
    if (h->leader != 0 && h->leader != member_hard(m)->directory_id) {
        bool is_alive = member_peer_connected(m, h->leader) &&
                        2 * (m->now_ms - h->heard_ms) < m->settings.election_ms;
        if (is_alive || h->leader_leaves) {
            extend(m);
        } else {
            h->until_ms = 0;
            h->silent_leader = h->leader;
        }
    }
    h->leader = leader;
    h->heard_ms = m->now_ms;
    h->changed_ms = m->now_ms;
    h->leader_leaves = false;
}

bool member_handover_relays(const struct member *m)
{
    return m->now_ms < m->handover.relays_until_ms;
}

bool member_handover_awaits(const struct member *m, uint64_t peer_id)
{
    const struct member_handover *h = &m->handover;
    const struct peer *p = member_peer_find(m, peer_id);
    /* A command that is passed on at the end of the handover still has to commit. */
    return is_running(m) ||
           (h->until_ms != 0 && m->now_ms < h->until_ms + member_handover_length_ms(m) &&
            p != NULL && member_peer_is_lively(m, p));
}

/* --- commands --- */

/* Returns the time until which the commands of a queue wait, or a new one would. */
static uint64_t held_until_ms(const struct member *m, const struct held_commands *queue)
{
    const struct member_handover *h = &m->handover;
    uint64_t since_ms = queue->list.first != NULL ? queue->since_ms : m->now_ms;
    if (m->replica == NULL) {
        return 0;
    }
    if (member_is_leader(m) && member_rights_are_outdated(m)) {
        return since_ms + member_handover_length_ms(m);
    }
    if (is_running(m)) {
        if (!has_leader(m) || replica_status(m->replica).transferee != 0) {
            return earliest(h->until_ms, since_ms + member_handover_length_ms(m));
        }
        /* A command must not overtake those that the former leader passes on. */
        const struct member_request *oldest = m->forwarder.commands.first;
        if (queue == &h->own && oldest != NULL && oldest->peer != h->leader) {
            return h->changed_ms + HOLD_MS;
        }
    }
    uint64_t overdue = replica_overdue_leader(m->replica, m->now_ms);
    return overdue != 0 && member_peer_connected(m, overdue) ? since_ms + HOLD_MS : 0;
}

bool member_handover_hold(struct member *m, const struct command *command, struct member_request *r)
{
    struct member_handover *h = &m->handover;
    struct held_commands *queue = member_forward_is_of_peer(r) ? &h->of_peers : &h->own;
    /* A command never overtakes one that waits. */
    if (h->releasing || (queue->list.first == NULL && m->now_ms >= held_until_ms(m, queue))) {
        return false;
    }
    if (queue->list.first == NULL) {
        queue->since_ms = m->now_ms;
    }
    if (!member_hold(&queue->list, command, r)) {
        member_reply_error(r, ERR_UNAVAILABLE, "too many changes wait for a leader; retry");
    }
    return true;
}

static uint64_t commands_due_ms(const struct member *m, const struct held_commands *queue)
{
    return queue->list.first != NULL ? held_until_ms(m, queue) : UINT64_MAX;
}

static void release_commands(struct member *m, struct held_commands *queue)
{
    if (m->now_ms < commands_due_ms(m, queue)) {
        return;
    }
    m->handover.releasing = true;
    while (queue->list.first != NULL) {
        member_propose_held(m, &queue->list);
    }
    m->handover.releasing = false;
}

/* --- reads --- */

void member_handover_read_refused(struct member *m)
{
    uint64_t term = m->replica != NULL ? replica_status(m->replica).term : 0;
    if (term > m->handover.refused_term) {
        m->handover.refused_term = term;
        extend(m);
    }
}

void member_handover_fail_read(struct member *m, struct member_request *r, const char *why)
{
    struct member_handover *h = &m->handover;
    if (r->only_index || !is_running(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", why);
        return;
    }
    if (h->reads.first == NULL) {
        h->reads_ms = m->now_ms + READ_PAUSE_MS;
    }
    request_list_push(&h->reads, r);
}

static uint64_t reads_due_ms(const struct member *m)
{
    return is_running(m) && !has_leader(m) ? m->handover.until_ms : m->handover.reads_ms;
}

static void repeat_reads(struct member *m)
{
    struct member_handover *h = &m->handover;
    if (h->reads.first == NULL || m->now_ms < reads_due_ms(m)) {
        return;
    }
    h->reads_ms = m->now_ms + READ_PAUSE_MS;
    /* A read that fails again returns to the end of the list. */
    for (size_t count = h->reads.count; count > 0 && h->reads.first != NULL; count--) {
        struct member_request *r = h->reads.first;
        request_list_remove(&h->reads, r);
        member_read(m, false, r->index, r);
    }
}

/* --- the farewell --- */

void member_handover_take_farewell(struct member *m, uint64_t peer_id)
{
    if (peer_id == m->handover.leader) {
        m->handover.leader_leaves = true;
        extend(m);
    }
}

bool member_handover_take_response(struct member *m, uint64_t peer_id, uint64_t token)
{
    struct member_handover *h = &m->handover;
    if (token != h->farewell_token) {
        return false;
    }
    for (size_t i = 0; i < MEMBER_PEERS_MAX; i++) {
        h->farewell_peers[i] = h->farewell_peers[i] == peer_id ? 0 : h->farewell_peers[i];
    }
    return true;
}

static bool is_leaving(const struct member *m)
{
    return member_is_draining(m) && member_handover_relays(m) && !member_is_leader(m);
}

static void send_farewell(struct member *m)
{
    struct member_handover *h = &m->handover;
    if (!is_leaving(m) || !h->farewell_due || m->forwarder.served_count > 0) {
        return;
    }
    h->farewell_due = false;
    h->farewell_token = member_next_token(m);
    for (size_t i = 0; i < MEMBER_PEERS_MAX; i++) {
        const struct peer *p = &m->peers.items[i];
        bool is_sent = i < m->peers.count && member_peer_is_lively(m, p) &&
                       member_forward_notice(m, p->id, FORWARD_FAREWELL, h->farewell_token, 0);
        h->farewell_peers[i] = is_sent ? p->id : 0;
    }
}

bool member_handover_delays_stop(const struct member *m)
{
    const struct member_handover *h = &m->handover;
    if (!is_leaving(m)) {
        return false;
    }
    /* A follower that finds its leader dead would campaign against the successor. */
    bool delays = h->farewell_due || m->forwarder.served_count > 0 ||
                  (h->leader == 0 && m->now_ms < h->changed_ms + m->settings.election_ms);
    for (size_t i = 0; i < MEMBER_PEERS_MAX && !delays; i++) {
        const struct peer *p = member_peer_find(m, h->farewell_peers[i]);
        delays = p != NULL && member_peer_is_lively(m, p);
    }
    return delays;
}

/* --- time --- */

void member_handover_tick(struct member *m)
{
    release_commands(m, &m->handover.of_peers);
    release_commands(m, &m->handover.own);
    repeat_reads(m);
    send_farewell(m);
}

uint64_t member_handover_deadline_ms(const struct member *m)
{
    const struct member_handover *h = &m->handover;
    return earliest(earliest(commands_due_ms(m, &h->own), commands_due_ms(m, &h->of_peers)),
                    h->reads.first != NULL ? reads_due_ms(m) : UINT64_MAX);
}
