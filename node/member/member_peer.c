/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the table of peers, verifies their hellos (node/cluster/identity.h), and dispatches their
 * messages to the member's other modules. */
#include "node/member/member_peer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/version.h"
#include "node/archive/archive_source.h"
#include "node/archive/archiver.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "proto/unpack_budget.h"

enum { HELLO_AGAIN_MS = 1000, TRANSFER_MS = 60000 };

/* Memory that decoding a protobuf message may take in addition to the message's size. */
enum { UNPACKED_FIXED_SIZE = 64 * LIMIT_KIB };

/* --- the peer table --- */

static size_t position_of(const struct member *m, uint64_t id)
{
    size_t i = 0;
    while (i < m->peers.count && m->peers.items[i].id != id) {
        i++;
    }
    return i;
}

struct peer *member_peer(struct member *m, uint64_t id)
{
    size_t i = position_of(m, id);
    return i < m->peers.count ? &m->peers.items[i] : NULL;
}

const struct peer *member_peer_find(const struct member *m, uint64_t id)
{
    size_t i = position_of(m, id);
    return i < m->peers.count ? &m->peers.items[i] : NULL;
}

uint64_t member_peer_time_ms(const struct member *m, uint64_t id, uint64_t token)
{
    const struct peer *p = member_peer_find(m, id);
    return token == 0 || p == NULL || member_is_read_replica(m, id) ? m->now_ms : p->clock_at_ms;
}

bool member_peer_is_awaited(const struct member *m, const struct peer *p)
{
    return p->connected && !member_is_read_replica(m, p->id);
}

bool member_peer_is_lively(const struct member *m, const struct peer *p)
{
    enum { SILENT_MS = 4 * MEMBER_PROGRESS_MS };
    return p->connected && m->now_ms < p->clock_at_ms + SILENT_MS;
}

bool member_peer_connected(const struct member *m, uint64_t id)
{
    const struct peer *p = member_peer_find(m, id);
    return p != NULL && p->connected;
}

struct peer *member_peer_add(struct member *m, uint64_t id)
{
    struct peer *p = member_peer(m, id);
    if (p != NULL) {
        return p;
    }
    if (m->peers.count == MEMBER_PEERS_MAX) {
        /* Reuse the slot of a disconnected non-member. */
        for (size_t i = 0; i < m->peers.count; i++) {
            bool member = configuration_find(&m->configuration, m->peers.items[i].id) != NULL;
            if (!m->peers.items[i].connected && !member) {
                m->peers.items[i] = (struct peer){.id = id, .met_ms = m->now_ms};
                return &m->peers.items[i];
            }
        }
        return NULL;
    }
    m->peers.items[m->peers.count] = (struct peer){.id = id, .met_ms = m->now_ms};
    return &m->peers.items[m->peers.count++];
}

uint64_t member_peer_at(const struct member *m, const char *address)
{
    for (size_t i = m->peers.count; i-- > 0;) {
        const struct peer *p = &m->peers.items[i];
        if (p->connected && strcmp(p->peer_address, address) == 0) {
            return p->id;
        }
    }
    return 0;
}

struct addresses {
    const char *items[MEMBER_PEERS_MAX];
    size_t count;
};

static void add_address(const struct member *m, struct addresses *a, const char *address)
{
    bool known = address[0] == '\0' || strcmp(address, m->options.peer_address) == 0;
    for (size_t i = 0; i < a->count; i++) {
        known |= strcmp(a->items[i], address) == 0;
    }
    if (!known && a->count < MEMBER_PEERS_MAX) {
        a->items[a->count++] = address;
    }
}

/* Connects to the addresses in --peers and to each member's current address. A member's former
 * address may belong to another node by now. */
void member_dial(struct member *m)
{
    struct addresses a = {.count = 0};
    for (size_t i = 0; i < m->configuration.count; i++) {
        uint64_t id = m->configuration.servers[i].id;
        add_address(m, &a,
                    id == member_hard(m)->directory_id ? "" : member_addresses_of(m, id).peer);
    }
    for (size_t i = 0; i < m->options.peer_count; i++) {
        add_address(m, &a, m->options.peers[i]);
    }
    m->host.dial(m->host.context, a.items, a.count);
}

/* --- hellos (identity.h) --- */

uint64_t member_nonce_of(const struct member *m, uint64_t start_counter)
{
    uint64_t nonce = 0;
    (void)hard_state_nonce(member_hard(m), start_counter, &nonce);
    return nonce;
}

void member_make_hello(const struct member *m, uint64_t ask_nonce_of, struct peer_hello *out)
{
    struct identity_self self = {
        .state = member_hard(m),
        .peer_address = m->options.peer_address,
        .client_address = m->options.client_address,
        .version = TIDEMARK_VERSION,
    };
    identity_hello_make(&self, ask_nonce_of, out);
    out->cluster_version_max = m->options.cluster_version_max;
}

static void note_peer(struct peer *p, const struct peer_hello *hello)
{
    p->counter = hello->start_counter;
    p->nonce = hello->nonce;
    p->cluster_id = hello->cluster_id;
    p->cluster_version_max = identity_version_max(hello);
    memcpy(p->version, hello->version, sizeof p->version);
    memcpy(p->name, hello->name, sizeof p->name);
    memcpy(p->peer_address, hello->peer_address, sizeof p->peer_address);
    memcpy(p->client_address, hello->client_address, sizeof p->client_address);
}

static struct identity_view view_of(const struct member *m)
{
    return (struct identity_view){member_hard(m), m->peers.nodes.items, m->peers.nodes.count};
}

/* On the leader, proposes a NodeStart command for a member's new start. Non-members are skipped,
 * because one that never joins would stay in the node list forever. */
static void propose_start(struct member *m, const struct peer_hello *hello)
{
    struct identity_view view = view_of(m);
    bool member = configuration_find(&m->configuration, hello->directory_id) != NULL;
    if (!member_is_leader(m) || !m->formed || !member || !identity_is_news(&view, hello)) {
        return;
    }
    Tidemark__Log__V1__NodeStart start;
    tidemark__log__v1__node_start__init(&start);
    start.directory_id = hello->directory_id;
    start.start_counter = hello->start_counter;
    start.nonce = hello->nonce;
    start.name = (char *)(uintptr_t)hello->name;
    start.peer_address = (char *)(uintptr_t)hello->peer_address;
    start.client_address = (char *)(uintptr_t)hello->client_address;
    struct buf body = {0};
    tidemark__log__v1__node_start__pack(
        &start, buf_extend(&body, tidemark__log__v1__node_start__get_packed_size(&start)));
    member_propose_own(m, COMMAND_NODE_START, buf_bytes(&body));
    buf_deinit(&body);
}

/* Whether this hello was sent before the peer adopted its cluster, although a newer hello has
 * already reported that cluster. */
static bool is_outdated(const struct peer *p, const struct peer_hello *hello)
{
    return p->nonce == hello->nonce && p->cluster_id != 0 && hello->cluster_id == 0;
}

/* Accepts a hello whose start is durably recorded. The peer's messages may be used from now on. */
static void accept_hello(struct member *m, uint64_t offer, const struct peer_hello *hello)
{
    if (offer != 0) {
        m->host.accept(m->host.context, offer);
        return;
    }
    struct peer *p = member_peer(m, hello->directory_id);
    if (p == NULL || is_outdated(p, hello)) {
        return;
    }
    note_peer(p, hello);
    propose_start(m, hello);
    if (hello->cluster_id != member_hard(m)->cluster_id) {
        return; /* no start is stored during bootstrap, so the peer must repeat its hello */
    }
    Tidemark__Peer__V1__HelloStored stored;
    tidemark__peer__v1__hello_stored__init(&stored);
    stored.start_counter = hello->start_counter;
    stored.cluster_id = hello->cluster_id;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO_STORED;
    message.hello_stored = &stored;
    member_send_message(m, p->id, &message);
}

struct store_job {
    struct job job;
    struct member *member;
    uint64_t offer; /* the offered link; 0: the hello came on an open link */
    struct hard_state hard;
    struct peer_hello hello;
};

static void work_store(struct job *job)
{
    struct store_job *s = (struct store_job *)job;
    struct err e;
    if (storage_failed(s->member->storage) == NULL &&
        storage_put_hard(s->member->storage, &s->hard, &e) != ERR_OK) {
        (void)storage_fail(s->member->storage, &e);
    }
}

static void done_store(struct job *job)
{
    struct store_job *s = (struct store_job *)job;
    struct member *m = s->member;
    m->peers.stores_out--;
    if (member_job_ended(m, job)) {
        accept_hello(m, s->offer, &s->hello);
    }
    mem_free(s);
}

static size_t member_ids(const struct member *m, uint64_t ids[LIMIT_NODES_MAX])
{
    for (size_t i = 0; i < m->configuration.count; i++) {
        ids[i] = m->configuration.servers[i].id;
    }
    return m->configuration.count;
}

/* Writes the current hard state, and accepts the hello once that is durable. */
static void accept_when_durable(struct member *m, uint64_t offer, const struct peer_hello *hello)
{
    struct store_job *s = mem_zalloc(sizeof *s);
    s->member = m;
    s->offer = offer;
    s->hard = *member_hard(m);
    s->hello = *hello;
    m->peers.stores_out++;
    member_submit(m, &s->job, LANE_LOG, work_store, done_store);
}

static void store_start(struct member *m, uint64_t offer, const struct peer_hello *hello,
                        const struct identity_judgement *judgement)
{
    uint64_t ids[LIMIT_NODES_MAX];
    size_t count = member_ids(m, ids);
    struct err e;
    if (member_store_peer_start(m, judgement, ids, count, &e) != ERR_OK) {
        log_warn(m->log, "node", "start-not-stored", "peer=%016" PRIx64 " reason=\"%s\" name=%s",
                 hello->directory_id, e.text, hello->name);
        return;
    }
    accept_when_durable(m, offer, hello);
}

static void refuse_hello(struct member *m, uint64_t offer, const struct peer_hello *hello,
                         const struct identity_judgement *judgement)
{
    if (log_news_take(&m->news, m->now_ms, hello->directory_id, judgement->text)) {
        log_warn(m->log, "node", "hello-refused", "peer=%016" PRIx64 " name=%s reason=\"%s\"",
                 hello->directory_id, hello->name, judgement->text);
    }
    if (judgement->verdict == IDENTITY_FOREIGN) {
        (void)snprintf(m->peers.refused, sizeof m->peers.refused,
                       "%s; if this node lost its disk, start it with --peers and an empty "
                       "directory, else remove it from the other cluster ('tidemark node remove') "
                       "and its address from the --peers of that cluster's nodes",
                       judgement->text);
        m->peers.mistaken_ms = m->now_ms;
        m->peers.refused_ms = m->now_ms;
    }
    if (judgement->verdict == IDENTITY_ROLLED_BACK) {
        /* A rolled-back peer cannot vouch for our start, so stop waiting for it. */
        member_loader_peer_answered(m, hello->directory_id);
    }
    if (offer == 0) {
        m->host.disconnect(m->host.context, hello->directory_id, judgement->text);
        return;
    }
    struct peer_refusal refusal;
    identity_refusal_make(hello, judgement, &refusal);
    m->host.refuse(m->host.context, offer, &refusal);
}

static void judge(struct member *m, uint64_t offer, const struct peer_hello *hello)
{
    struct identity_view view = view_of(m);
    struct identity_judgement judgement;
    identity_judge(&view, hello, &judgement);
    identity_judge_version(storage_cluster_version(m->storage), hello, &judgement);
    switch (judgement.verdict) {
    case IDENTITY_ACCEPT:
    case IDENTITY_BOOTSTRAP:
        if (m->peers.stores_out > 0) {
            /* The write in flight may be the one that records this peer's start. */
            accept_when_durable(m, offer, hello);
        } else {
            accept_hello(m, offer, hello);
        }
        break;
    case IDENTITY_STORE:
        store_start(m, offer, hello, &judgement);
        break;
    case IDENTITY_ASK:
        if (offer != 0) {
            m->host.ask(m->host.context, offer, judgement.ask_nonce_of);
        } else {
            m->host.disconnect(m->host.context, hello->directory_id, judgement.text);
        }
        break;
    case IDENTITY_REMOVED:
        if (offer != 0) { /* to close an open link would make the removed node rejoin */
            refuse_hello(m, offer, hello, &judgement);
        }
        break;
    case IDENTITY_UNPROVEN:
    case IDENTITY_ROLLED_BACK:
    case IDENTITY_FOREIGN:
    case IDENTITY_OWN_ID:
    case IDENTITY_BAD:
        refuse_hello(m, offer, hello, &judgement);
        break;
    }
}

void member_hello(struct member *m, uint64_t offer, const struct peer_hello *hello)
{
    CHECK(offer != 0);
    if (!member_is_ending(m)) {
        judge(m, offer, hello);
    }
}

/* Transfers leadership when a member demands the nonce of an old start of ours that we no longer
 * keep. The member knows that start only from the log, and can learn a newer one only from the log.
 * It accepts no entries from us, so another leader must send them. */
static void let_another_vouch(struct member *m, uint64_t peer_id)
{
    bool member = configuration_find(&m->configuration, peer_id) != NULL;
    if (member && member_is_leader(m) && m->now_ms >= m->peers.unproven_ms) {
        /* Limit the rate of transfers, because the next leader may be refused too. */
        m->peers.unproven_ms = m->now_ms + TRANSFER_MS;
        member_leadership_transfer(m);
    }
}

void member_refused(struct member *m, uint64_t peer_id, const struct peer_refusal *refusal)
{
    if (member_is_ending(m)) {
        return;
    }
    uint64_t voters[LIMIT_NODES_MAX];
    size_t count = 0;
    for (size_t i = 0; i < m->configuration.count; i++) {
        if (m->configuration.servers[i].role == SERVER_VOTER) {
            voters[count++] = m->configuration.servers[i].id;
        }
    }
    struct identity_standing standing = {
        .state = member_hard(m),
        .leader = member_is_leader(m),
        .linked_to_leader = member_peer_connected(m, m->peers.followed_id),
        .voters = voters,
        .voter_count = count,
    };
    char text[IDENTITY_TEXT_SIZE];
    if (identity_judge_refusal(&standing, peer_id, refusal, text) == IDENTITY_GO_ON) {
        if (log_news_take(&m->news, m->now_ms, peer_id, refusal->reason)) {
            log_warn(m->log, "node", "refused", "peer=%016" PRIx64 " reason=\"%s\" name=%s",
                     peer_id, refusal->reason, member_name_of(m, peer_id).text);
        }
        (void)snprintf(m->peers.refused, sizeof m->peers.refused, "refused by another node: %s",
                       refusal->reason);
        m->peers.refused_ms = m->now_ms;
        if (refusal->unproven) {
            let_another_vouch(m, peer_id);
        }
        return;
    }
    member_give_up_identity(m, text);
}

/* Resends our hello to each peer until the peer confirms it, because a full send queue drops
 * messages. */
static void send_hello(struct member *m)
{
    struct peer_hello hello;
    struct buf bytes = {0};
    for (size_t i = 0; i < m->peers.count; i++) {
        struct peer *p = &m->peers.items[i];
        if (!p->connected || p->told || m->now_ms < p->hello_ms) {
            continue;
        }
        p->hello_ms = m->now_ms + HELLO_AGAIN_MS;
        buf_reset(&bytes);
        member_make_hello(m, 0, &hello);
        peer_hello_encode(&hello, &bytes);
        member_send_bytes(m, p->id, PEER_FIELD_HELLO, buf_bytes(&bytes));
    }
    buf_deinit(&bytes);
}

static void take_stored(struct member *m, uint64_t peer_id,
                        const Tidemark__Peer__V1__HelloStored *stored)
{
    if (stored->start_counter > member_hard(m)->start_counter) {
        m->host.disconnect(m->host.context, peer_id, "knows a start that was never made");
        return;
    }
    if (member_note_start_stored(m, peer_id, stored->start_counter)) {
        member_put_hard(m);
    }
    struct peer *p = member_peer(m, peer_id);
    p->told = stored->start_counter == member_hard(m)->start_counter &&
              stored->cluster_id == member_hard(m)->cluster_id;
}

void member_hello_changed(struct member *m)
{
    m->host.hello_changed(m->host.context);
    for (size_t i = 0; i < m->peers.count; i++) {
        m->peers.items[i].told = false;
        m->peers.items[i].hello_ms = 0;
    }
    send_hello(m);
}

/* --- links --- */

void member_peer_up(struct member *m, const struct peer_hello *hello)
{
    if (member_is_ending(m)) {
        return;
    }
    struct peer *p = member_peer_add(m, hello->directory_id);
    if (p == NULL) {
        m->host.disconnect(m->host.context, hello->directory_id, "too many peers");
        return;
    }
    note_peer(p, hello);
    p->connected = true;
    p->unreachable = false;
    p->response_lost = false;
    p->told = false; /* the hand-shake may have carried an older hello */
    p->hello_ms = 0;
    log_info(m->log, "node", "peer-up", "peer=%016" PRIx64 " name=%s", p->id, p->name);
    member_raft_peer_linked(m, p->id);
    member_locks_peer_up(m, p->id);
    member_bootstrap_peer(m, p->peer_address, true);
    member_repair_peers(m);
    member_send_progress(m); /* before any vote, so that a new leader knows the voters' clocks */
    propose_start(m, hello);
    member_loader_peer_answered(m, p->id);
    member_raft_try_start(m);
}

void member_peer_down(struct member *m, uint64_t peer_id)
{
    struct peer *p = member_peer(m, peer_id);
    if (p == NULL || member_is_ending(m)) {
        return;
    }
    log_info(m->log, "node", "peer-down", "peer=%016" PRIx64 " name=%s", p->id, p->name);
    p->connected = false;
    p->unreachable = true;
    member_forwards_lost(m, peer_id);
    tier_mover_peer_down(m, peer_id);
    /* Unless a node with a new id is already connected at that address. */
    if (member_peer_at(m, p->peer_address) == 0) {
        member_bootstrap_peer(m, p->peer_address, false);
    }
    member_repair_peers(m);
    member_loader_peer_down(m, peer_id);
}

/* --- sending --- */

void member_send_bytes(struct member *m, uint64_t peer_id, uint32_t field, struct bytes body)
{
    enum { WIRE_LENGTH_DELIMITED = 2 };
    buf_reset(&m->peers.send_buf);
    buf_put_varint(&m->peers.send_buf, (uint64_t)field << 3 | WIRE_LENGTH_DELIMITED);
    buf_put_blob(&m->peers.send_buf, body);
    (void)m->host.send(m->host.context, peer_id, buf_bytes(&m->peers.send_buf));
}

bool member_send_message(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *message)
{
    size_t size = tidemark__peer__v1__peer_message__get_packed_size(message);
    buf_reset(&m->peers.send_buf);
    tidemark__peer__v1__peer_message__pack(message, buf_extend(&m->peers.send_buf, size));
    return m->host.send(m->host.context, peer_id, buf_bytes(&m->peers.send_buf));
}

void member_send_question(struct member *m, uint64_t peer_id,
                          Tidemark__Peer__V1__FetchQuestion *question)
{
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_QUESTION;
    message.fetch_question = question;
    member_send_message(m, peer_id, &message);
}

void member_send_progress(struct member *m)
{
    Tidemark__Peer__V1__Progress progress;
    tidemark__peer__v1__progress__init(&progress);
    progress.checkpoint_index = m->divergence.index;
    progress.applied_index = m->applied_index;
    progress.manifest_low = m->divergence.manifest.low;
    progress.manifest_high = m->divergence.manifest.high;
    progress.read_index = m->divergence.read_index;
    progress.reading_index = m->divergence.reading_index;
    progress.content_low = m->divergence.content.low;
    progress.content_high = m->divergence.content.high;
    progress.no_room = member_disk_space_is_low(m);
    progress.no_merge_room = member_compaction_lacks_space(m);
    progress.clock_ms = member_wall_ms(m);
    progress.series_budget = m->options.series_budget;
    archiver_put_progress(m, &progress);
    member_erasure_put_progress(m, &progress);
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS;
    message.progress = &progress;
    for (size_t i = 0; i < m->peers.count; i++) {
        if (m->peers.items[i].connected) {
            member_send_message(m, m->peers.items[i].id, &message);
        }
    }
}

void member_response_lost(struct member *m, uint64_t peer_id)
{
    struct peer *p = member_peer(m, peer_id);
    if (p != NULL) {
        p->response_lost = true;
    }
}

/* Closes the links on which a response was dropped. This is deferred to the tick, because the drop
 * happens in the middle of a step. */
static void end_links_with_lost_responses(struct member *m)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        struct peer *p = &m->peers.items[i];
        if (p->response_lost) {
            p->response_lost = false;
            m->host.disconnect(m->host.context, p->id, "the send queue is full");
        }
    }
}

void member_peer_tick(struct member *m)
{
    end_links_with_lost_responses(m);
    send_hello(m);
    if (m->now_ms >= m->peers.progress_ms) {
        m->peers.progress_ms = m->now_ms + MEMBER_PROGRESS_MS;
        member_send_progress(m);
        member_voters_tick(m);
    }
}

/* --- messages --- */

static void take_raft(struct member *m, uint64_t peer_id, struct bytes body)
{
    if (m->replica == NULL) {
        /* While forming, repairing or starting, the only safe reaction is to ignore Raft
         * messages. */
        return;
    }
    struct replica_room room = member_disk_space_for_appends(m);
    struct event ev = {.type = EVENT_MESSAGE, .id = peer_id, .message = body, .room = &room};
    (void)member_raft_step(m, &ev, NULL);
}

static void take_hello(struct member *m, uint64_t peer_id, struct bytes body)
{
    struct peer_hello hello;
    struct err e;
    if (peer_hello_decode(body, &hello, &e) != ERR_OK || hello.directory_id != peer_id) {
        m->host.disconnect(m->host.context, peer_id, "an invalid handshake on an open connection");
        return;
    }
    judge(m, 0, &hello);
}

static void take_progress(struct member *m, uint64_t peer_id,
                          const Tidemark__Peer__V1__Progress *progress)
{
    struct peer *p = member_peer(m, peer_id);
    if (p != NULL) {
        p->checkpoint_index = progress->checkpoint_index;
        p->applied_index = progress->applied_index;
        member_divergence_peer(m, p, progress);
        p->disk_full = progress->no_room;
        p->compaction_blocked = progress->no_merge_room;
        p->series_budget = progress->series_budget;
        p->clock_ms = progress->clock_ms;
        p->clock_at_ms = m->now_ms;
        p->archive_check_term = progress->archive_check_term;
        p->archive_lost_id = progress->archive_lost_id;
        member_erasure_take_progress(m, &p->erasure, progress);
    }
}

/* Records why the leader has refused our join request. The leader repeats the reason for each
 * request, so it is logged only when it changes. */
static void take_join_refused(struct member *m, const Tidemark__Peer__V1__JoinRefused *refused)
{
    char text[sizeof m->peers.refused];
    (void)snprintf(text, sizeof text, "the leader reports: %s", refused->reason);
    if (strcmp(text, m->peers.refused) != 0) {
        log_warn(m->log, "node", "join-waits", "reason=\"%s\"", refused->reason);
        memcpy(m->peers.refused, text, sizeof text);
    }
    m->peers.refused_ms = m->now_ms;
}

static struct bytes data_of(ProtobufCBinaryData field)
{
    return bytes_of(field.data, field.len);
}

/* Handles the messages that are allowed even from a node of another cluster, or of no cluster
 * yet. */
static void take_greeting(struct member *m, uint64_t peer_id,
                          const Tidemark__Peer__V1__PeerMessage *p)
{
    if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FOUND_QUESTION) {
        member_bootstrap_request(m, peer_id, data_of(p->found_question));
    } else if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FOUND_ANSWER) {
        member_bootstrap_response(m, data_of(p->found_answer));
    } else if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO) {
        take_hello(m, peer_id, data_of(p->hello));
    } else if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO_STORED) {
        take_stored(m, peer_id, p->hello_stored);
    }
}

static void take_message(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *p)
{
    switch (p->body_case) {
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_RAFT:
        take_raft(m, peer_id, data_of(p->raft));
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_REPAIR_QUESTION:
        member_repair_request(m, peer_id, data_of(p->repair_question));
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_REPAIR_ANSWER:
        member_repair_response(m, peer_id, data_of(p->repair_answer));
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_QUESTION:
        member_fetch_request(m, peer_id, p->fetch_question);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FETCH_ANSWER:
        fetch_ahead_response(m, peer_id, p->fetch_answer);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD:
        member_take_forward(m, peer_id, p->forward);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD_ANSWER:
        member_take_forward_response(m, p->forward_answer);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_JOIN_REQUEST:
        member_join_request(m, peer_id, p->join_request->name, p->join_request->peer_address);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_JOIN_REFUSED:
        take_join_refused(m, p->join_refused);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_PROGRESS:
        take_progress(m, peer_id, p->progress);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_QUESTION:
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_ANSWER:
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_SESSIONS_REQUEST:
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_CANCEL_REQUEST:
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_CANCEL_RESPONSE:
        member_take_inquiry(m, peer_id, p);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_ARCHIVE_REQUEST:
        archive_source_request(m, peer_id, p->archive_request);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_ARCHIVE_RESPONSE:
        archiver_response(m, peer_id, p->archive_response);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_LOCKS:
        member_locks_message(m, peer_id, data_of(p->locks));
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_TIER_REPORT:
        tier_mover_take_report(m, peer_id, p->tier_report);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FOUND_QUESTION:
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FOUND_ANSWER:
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO:
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO_STORED:
        take_greeting(m, peer_id, p);
        break;
    case TIDEMARK__PEER__V1__PEER_MESSAGE__BODY__NOT_SET:
    case _TIDEMARK__PEER__V1__PEER_MESSAGE__BODY__CASE_IS_INT_SIZE:
        break; /* ignore message types of a newer version */
    }
}

void member_peer_message(struct member *m, uint64_t peer_id, struct bytes message)
{
    if (member_is_ending(m) || member_peer(m, peer_id) == NULL) {
        return;
    }
    struct unpack_budget budget = {message.size + UNPACKED_FIXED_SIZE};
    ProtobufCAllocator allocator = unpack_budget_allocator(&budget);
    Tidemark__Peer__V1__PeerMessage *p =
        tidemark__peer__v1__peer_message__unpack(&allocator, message.size, message.data);
    if (p == NULL) {
        m->host.disconnect(m->host.context, peer_id, "a message that can't be decoded");
        return;
    }
    bool ours = member_hard(m)->cluster_id != 0 &&
                member_peer(m, peer_id)->cluster_id == member_hard(m)->cluster_id;
    if (ours) {
        take_message(m, peer_id, p);
    } else {
        take_greeting(m, peer_id, p);
    }
    tidemark__peer__v1__peer_message__free_unpacked(p, &allocator);
}
