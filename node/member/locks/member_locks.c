/* SPDX-License-Identifier: Apache-2.0 */
/* Connects the lock client and the lock server to the member: routes their messages, follows
 * leadership, and proposes lease changes. */
#include "node/member/locks/member_locks.h"

#include <inttypes.h>

#include "locks/lock_list.h"
#include "node/member/member_internal.h"
#include "proto/lease_change.h"
#include "tsdb/state/leases.h"

enum { RETRY_MS = 50, LISTING_MS = 2000 };

static const unsigned allowed[] = {
    [LOCKS_FOLLOWING] = 1U << LOCKS_CLEARING,
    [LOCKS_CLEARING] = 1U << LOCKS_SERVING | 1U << LOCKS_FOLLOWING,
    [LOCKS_SERVING] = 1U << LOCKS_FOLLOWING,
};

static void set_role(struct member_locks *l, enum member_locks_role next)
{
    CHECK((allowed[l->role] & 1U << next) != 0);
    CHECK((next == LOCKS_FOLLOWING) == (l->server == NULL));
    l->role = next;
}

static uint64_t own_id(const struct member *m)
{
    return member_hard(m)->directory_id;
}

/* --- callbacks of the lock client and the lock server --- */

static void send_message(void *context, uint64_t node, const struct lock_message *message)
{
    struct member *m = context;
    struct member_locks *l = &m->locks;
    buf_reset(&l->encoded);
    lock_message_put(&l->encoded, message);
    if (node == own_id(m)) {
        buf_put_blob(&l->own_messages, buf_bytes(&l->encoded));
    } else if (member_peer_connected(m, node) && !member_is_ending(m)) {
        member_send_bytes(m, node, PEER_FIELD_LOCKS, buf_bytes(&l->encoded));
    }
    if (l->encoded.capacity > LIMIT_MIB) {
        buf_deinit(&l->encoded);
    }
}

static void lease_changed(void *context, uint64_t lease, const char *why)
{
    struct member *m = context;
    if (lease != 0) {
        log_info(m->log, "locks", "lease-taken", "id=%" PRIu64, lease);
    } else {
        log_info(m->log, "locks", "lease-lost", "reason=\"%s\"", why);
    }
    if (m->locks.user.lease_changed != NULL) {
        m->locks.user.lease_changed(m->locks.user.context, lease);
    }
}

/* Returns the lease timeout of a node, which covers a handover. A sole voter's own lease never
 * expires (0), because no other node can take over, however long it pauses. */
static uint64_t lease_timeout_ms(void *context, uint64_t node)
{
    const struct member *m = context;
    if (node == own_id(m) && configuration_voters(&m->configuration) <= 1) {
        return 0;
    }
    return member_handover_length_ms(m);
}

static void announce(void *context, uint64_t node, uint64_t index)
{
    member_raft_announce(context, node, index);
}

/* --- the role --- */

static void begin_leading(struct member *m)
{
    const struct lock_server_host host = {m, send_message, lease_timeout_ms, announce};
    m->locks.server = lock_server_open(&host, m->requests.token_next);
    set_role(&m->locks, LOCKS_CLEARING);
}

static void end_leading(struct member *m)
{
    struct member_locks *l = &m->locks;
    if (l->is_proposing) {
        member_cancel(m, &l->proposal);
        l->is_proposing = false;
    }
    lock_server_close(l->server);
    l->server = NULL;
    set_role(l, LOCKS_FOLLOWING);
    if (!member_handover_relays(m)) { /* this node may be cut off, so its clients learn it now */
        lock_client_lose(l->client, own_id(m), "this node is no longer the leader");
    }
}

/* Starts or stops the lock server as leadership changes. Returns the leader's id, or 0 if none is
 * known. */
static uint64_t follow_role(struct member *m)
{
    struct member_locks *l = &m->locks;
    uint64_t leader = 0;
    uint64_t term = 0;
    if (m->state == MEMBER_STANDALONE && m->standalone.ready) {
        leader = own_id(m);
        term = m->standalone.term;
    } else if (m->replica != NULL) {
        struct replica_status status = replica_status(m->replica);
        leader = status.role == REPLICA_LEADER ? own_id(m)
                 : status.leader != own_id(m)  ? status.leader
                                               : 0;
        term = status.term;
    }
    if (l->server != NULL && member_level_reads_here(m)) {
        leader = own_id(m); /* a WAL level change raises the term, but no other node can have led */
    } else if (l->server != NULL && (leader != own_id(m) || term != l->term)) {
        end_leading(m);
    }
    if (l->server == NULL && leader == own_id(m)) {
        begin_leading(m);
        l->server_term = term;
    }
    l->term = term;
    lock_client_set_leader(l->client, leader, l->server != NULL ? l->server_term : term, m->now_ms);
    return leader;
}

/* --- changes of leases --- */

static void done_proposal(struct member_request *r, const struct member_reply *reply)
{
    struct member_locks *l = (struct member_locks *)r;
    l->is_proposing = false;
    if (reply->code != ERR_OK) {
        l->retry_ms = r->member->now_ms + RETRY_MS;
    } else if (l->role == LOCKS_CLEARING) {
        set_role(l, LOCKS_SERVING);
    } else {
        lock_server_applied(l->server, l->order, reply->index);
    }
}

static void propose(struct member *m, struct lease_change change)
{
    struct member_locks *l = &m->locks;
    struct buf body = {0};
    lease_change_put(&body, &change);
    l->is_proposing = true;
    l->proposal = (struct member_request){.done = done_proposal};
    member_propose_now(m, &(struct command){.kind = COMMAND_LEASE, .body = buf_bytes(&body)},
                       &l->proposal);
    buf_deinit(&body);
}

static bool may_propose(const struct member *m)
{
    return !member_is_draining(m) && !member_level_holds(m) && member_may_propose(m) &&
           (m->state == MEMBER_STANDALONE || !member_leadership_is_behind(m));
}

/* Whether the holder of an earlier leader's lease is likely to claim it soon. */
static bool is_expected(const struct member *m, struct lease lease)
{
    if (lease.node == own_id(m)) {
        return lock_client_stats(m->locks.client).lease == lease.id;
    }
    const struct peer *p = member_peer_find(m, lease.node);
    return p != NULL && member_peer_is_lively(m, p) && p->id != m->handover.silent_leader &&
           configuration_find(&m->configuration, p->id) != NULL;
}

/* Passes the leases of earlier leaders to the server. False: all of them must be ended instead. */
static bool inherit_leases(struct member *m)
{
    struct member_locks *l = &m->locks;
    struct lease leases[LEASES_MAX];
    size_t count = tsdb_lease_list(m->db, leases);
    bool is_any_expected = false;
    for (size_t i = 0; i < count; i++) {
        is_any_expected |= is_expected(m, leases[i]);
    }
    if (count > 0 && !is_any_expected) {
        return false;
    }
    uint64_t until_ms = m->now_ms + (uint64_t)MEMBER_CLAIM_ELECTIONS * m->settings.election_ms;
    lock_server_committed(l->server, m->applied_index);
    for (size_t i = 0; i < count; i++) {
        const struct lock_inheritance inherited = {leases[i].node, leases[i].id, l->server_term,
                                                   until_ms};
        bool is_absent = !is_expected(m, leases[i]);
        if (is_absent && handover_is_weakened(&m->handover, HANDOVER_WEAKEN_LEASES)) {
            continue;
        }
        if (inherited.node == 0 || !lock_server_inherit(l->server, &inherited)) {
            end_leading(m); /* the server must forget what it has inherited */
            begin_leading(m);
            return false;
        }
        if (is_absent) {
            lock_server_unlinked(l->server, inherited.node);
        }
    }
    return true;
}

static void propose_next(struct member *m)
{
    struct member_locks *l = &m->locks;
    if (l->server == NULL || l->is_proposing || m->now_ms < l->retry_ms) {
        return;
    }
    l->retry_ms = 0;
    if (l->role == LOCKS_CLEARING && may_propose(m)) {
        if (!inherit_leases(m)) {
            propose(m, (struct lease_change){.action = LEASE_END_ALL});
            return;
        }
        set_role(l, LOCKS_SERVING);
    }
    if (l->role == LOCKS_SERVING && lock_server_next_order(l->server, &l->order) &&
        may_propose(m)) {
        propose(m, l->order.lease != 0
                       ? (struct lease_change){.action = LEASE_END, .id = l->order.lease}
                       : (struct lease_change){.action = LEASE_TAKE, .node = l->order.node});
    }
}

/* --- the list of all locks --- */

struct listing {
    struct member *member;
    uint64_t asker;
    struct buf list;
};

static void add_row(void *context, const struct lock_listing *lock)
{
    struct listing *listing = context;
    const struct member *m = listing->member;
    uint64_t node = lock_server_node_of(m->locks.server, lock->owner.lease);
    const struct peer *peer = member_peer_find(m, node);
    const char *name = node == own_id(m) ? member_hard(m)->name : peer != NULL ? peer->name : "";
    lock_list_add(&listing->list,
                  &(struct lock_row){lock->lock, lock->granted, node == listing->asker,
                                     lock->owner.session, bytes_str(name)});
}

static void send_listing(struct member *m, uint64_t node, uint64_t token)
{
    struct listing listing = {m, node, {0}};
    if (m->locks.server != NULL) {
        lock_list_begin(&listing.list);
        lock_table_list(lock_server_table(m->locks.server), add_row, &listing);
    }
    send_message(m, node,
                 &(struct lock_message){.kind = LOCK_MESSAGE_LISTING,
                                        .token = token,
                                        .data = buf_bytes(&listing.list)});
    buf_deinit(&listing.list);
}

static void take_listing(struct member *m, const struct lock_message *message)
{
    struct member_request *r = request_list_find(&m->locks.listings, message->token);
    if (r == NULL) {
        return;
    }
    request_list_remove(&m->locks.listings, r);
    if (message->data.size == 0) {
        member_reply_error(r, ERR_UNAVAILABLE, "that node is no longer the leader; retry");
    } else {
        r->done(r, &(struct member_reply){.text = "", .leader = "", .data = message->data});
    }
}

void member_list_locks(struct member *m, struct member_request *r)
{
    r->deadline_ms = m->now_ms + LISTING_MS;
    member_start_request(m, r);
    uint64_t leader = follow_role(m);
    if (leader == 0 || (leader != own_id(m) && !member_peer_connected(m, leader))) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", member_why_no_leader(m));
        return;
    }
    r->token = member_next_token(m);
    request_list_push(&m->locks.listings, r);
    send_message(m, leader, &(struct lock_message){.kind = LOCK_MESSAGE_LIST, .token = r->token});
}

/* --- messages --- */

static void serve_call(struct member *m, uint64_t node, const struct lock_message *message)
{
    if (!is_weakened(m->options.weaken, WEAKEN_GRANTS)) {
        lock_server_committed(m->locks.server, m->replica != NULL
                                                   ? replica_status(m->replica).commit_index
                                                   : m->applied_index);
    }
    lock_server_receive(m->locks.server, node, message, m->now_ms);
}

/* Whether the server can judge a message now. If not, it gets no reply: the next leader may still
 * accept its lease, and that of a removed node expires. */
static bool is_served(const struct member *m, uint64_t node, const struct lock_message *message)
{
    const struct member_locks *l = &m->locks;
    return l->server != NULL && (l->role == LOCKS_SERVING || message->lease == 0) &&
           (node == own_id(m) || configuration_find(&m->configuration, node) != NULL);
}

static void take_message(struct member *m, uint64_t node, const struct lock_message *message)
{
    struct member_locks *l = &m->locks;
    bool is_about_offer = message->token == 0;
    switch (message->kind) {
    case LOCK_MESSAGE_CALL:
    case LOCK_MESSAGE_PING:
    case LOCK_MESSAGE_LEAVE:
        if (is_about_offer) {
            lock_client_receive(l->client, node, message, m->now_ms);
        } else if (is_served(m, node, message)) {
            serve_call(m, node, message);
        }
        break;
    case LOCK_MESSAGE_LIST:
        send_listing(m, node, message->token);
        break;
    case LOCK_MESSAGE_REPLY:
    case LOCK_MESSAGE_ENDED:
        if (!is_about_offer) {
            lock_client_receive(l->client, node, message, m->now_ms);
        } else if (message->kind == LOCK_MESSAGE_ENDED && is_served(m, node, message)) {
            serve_call(m, node, message);
        }
        break;
    case LOCK_MESSAGE_LISTING:
        take_listing(m, message);
        break;
    }
}

void member_locks_message(struct member *m, uint64_t peer_id, struct bytes encoded)
{
    struct lock_message message;
    if (!lock_message_read(encoded, &message)) {
        m->host.disconnect(m->host.context, peer_id, "a lock message that can't be decoded");
        return;
    }
    (void)follow_role(m);
    take_message(m, peer_id, &message);
}

static void take_own_messages(struct member *m)
{
    struct buf all = m->locks.own_messages;
    m->locks.own_messages = (struct buf){0};
    for (struct cursor c = cursor_of(buf_bytes(&all)); c.size > 0;) {
        struct lock_message message;
        bool is_valid = lock_message_read(cursor_blob(&c), &message);
        CHECK(is_valid);
        take_message(m, own_id(m), &message);
    }
    buf_deinit(&all);
}

void member_locks_flush(struct member *m)
{
    struct member_locks *l = &m->locks;
    if (member_is_ending(m)) {
        return;
    }
    (void)follow_role(m);
    do {
        take_own_messages(m);
        if (lock_client_needs_releases(l->client) && l->user.pass_releases != NULL) {
            l->user.pass_releases(l->user.context);
        }
        lock_client_flush(l->client, m->now_ms);
        if (l->server != NULL && l->own_messages.size == 0) {
            lock_server_flush(l->server, m->now_ms);
        }
    } while (l->own_messages.size > 0);
    propose_next(m);
}

uint64_t member_locks_deadline_ms(const struct member *m)
{
    const struct member_locks *l = &m->locks;
    uint64_t at = lock_client_deadline_ms(l->client);
    if (l->server != NULL) {
        uint64_t server_ms = lock_server_deadline_ms(l->server);
        at = server_ms < at ? server_ms : at;
        if (l->retry_ms != 0 && l->retry_ms < at) {
            at = l->retry_ms;
        }
    }
    return at;
}

void member_locks_peer_up(struct member *m, uint64_t peer_id)
{
    lock_client_linked(m->locks.client, peer_id);
    if (m->locks.server != NULL) {
        lock_server_linked(m->locks.server, peer_id);
    }
}

void member_locks_peer_down(struct member *m, uint64_t peer_id)
{
    if (m->locks.server != NULL) {
        lock_server_unlinked(m->locks.server, peer_id);
    }
}

/* --- for the SQL sessions --- */

void member_locks_set_user(struct member *m, const struct member_lock_user *user)
{
    m->locks.user = user != NULL ? *user : (struct member_lock_user){0};
}

void member_lock(struct member *m, struct lock_call *call)
{
    (void)follow_role(m);
    lock_client_acquire(m->locks.client, call, m->now_ms);
}

void member_lock_cancel(struct member *m, struct lock_call *call)
{
    lock_client_cancel(m->locks.client, call);
}

void member_unlock(struct member *m, const struct lock_release *release)
{
    lock_client_release(m->locks.client, release);
}

void member_give_up_lease(struct member *m, uint64_t lease)
{
    lock_client_give_up(m->locks.client, lease);
}

struct member_lock_stats member_lock_stats(const struct member *m)
{
    struct member_lock_stats stats = {.client = lock_client_stats(m->locks.client)};
    if (m->locks.server != NULL) {
        stats.table = lock_table_stats(lock_server_table(m->locks.server));
    }
    return stats;
}

/* --- opening and closing --- */

void member_locks_open(struct member *m)
{
    const struct lock_client_host host = {m, send_message, lease_changed};
    m->locks.client = lock_client_open(&host, m->requests.token_next);
}

/* The lock server is kept until member_locks_close(), because this may be called from inside one of
 * the server's callbacks. */
void member_locks_stop(struct member *m)
{
    lock_client_set_leader(m->locks.client, 0, 0, m->now_ms);
    lock_client_lose(m->locks.client, 0, "the node is stopping");
}

void member_locks_close(struct member *m)
{
    struct member_locks *l = &m->locks;
    CHECK(!l->is_proposing);
    lock_server_close(l->server);
    lock_client_close(l->client);
    buf_deinit(&l->own_messages);
    buf_deinit(&l->encoded);
}
