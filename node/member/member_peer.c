/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the table of peers, and dispatches their messages to the member's other modules. */
#include "node/member/member_peer.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "node/archive/archive_source.h"
#include "node/archive/archiver.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"
#include "proto/unpack_budget.h"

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
    return p->connected && !member_is_read_replica(m, p->id) && !member_peer_is_stalled(m, p);
}

bool member_peer_is_lively(const struct member *m, const struct peer *p)
{
    enum { SILENT_MS = 4 * MEMBER_PROGRESS_MS };
    return p->connected && m->now_ms < p->clock_at_ms + SILENT_MS && !member_peer_is_stalled(m, p);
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
    if (member_copy_is_hidden(m)) {
        /* Another member may have that address now, and would store this start. */
        size_t count = m->copy.phase == COPY_FOUND ? 0 : 1;
        m->host.dial(m->host.context, (const char *const[]){m->copy.address}, count);
        return;
    }
    struct addresses a = {.count = 0};
    /* A restored node still has the configuration of the old cluster. */
    size_t member_count = m->state == MEMBER_STANDALONE ? 0 : m->configuration.count;
    for (size_t i = 0; i < member_count; i++) {
        uint64_t id = m->configuration.servers[i].id;
        add_address(m, &a,
                    id == member_hard(m)->directory_id ? "" : member_addresses_of(m, id).peer);
    }
    for (size_t i = 0; i < m->options.peer_count; i++) {
        add_address(m, &a, m->options.peers[i]);
    }
    for (size_t i = 0; i < member_succession_dial_count(m); i++) {
        add_address(m, &a, m->succession.file.addresses[i]);
    }
    m->host.dial(m->host.context, a.items, a.count);
}

/* --- links --- */

void member_peer_up(struct member *m, const struct peer_hello *hello)
{
    if (member_is_ending(m)) {
        return;
    }
    if (m->succession.file.is_held) { /* the hello was accepted before the hold */
        m->host.disconnect(m->host.context, hello->directory_id, "this node is held");
        return;
    }
    struct peer *p = member_peer_add(m, hello->directory_id);
    if (p == NULL) {
        m->host.disconnect(m->host.context, hello->directory_id, "too many peers");
        return;
    }
    member_copy_linked(m);
    member_hello_note(p, hello);
    p->connected = true;
    p->unreachable = false;
    p->response_lost = false;
    p->health = (struct peer_health){.heard_ms = m->now_ms};
    p->told = false; /* the hand-shake may have carried an older hello */
    p->hello_ms = 0;
    log_info(m->log, "node", "peer-up", "peer=%016" PRIx64 " name=%s", p->id, p->name);
    member_raft_peer_linked(m, p->id);
    member_locks_peer_up(m, p->id);
    member_bootstrap_peer(m, p->peer_address, true);
    member_repair_peers(m);
    member_send_progress(m); /* before any vote, so that a new leader knows the voters' clocks */
    member_hello_propose_start(m, hello);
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
    member_reach_forget(m, peer_id);
    member_forwards_lost(m, peer_id);
    member_locks_peer_down(m, peer_id);
    tier_mover_peer_down(m, peer_id);
    /* Unless a node with a new id is already connected at that address. */
    if (member_peer_at(m, p->peer_address) == 0) {
        member_bootstrap_peer(m, p->peer_address, false);
    }
    member_repair_peers(m);
    member_loader_peer_down(m, peer_id);
}

/* --- sending --- */

static bool send_encoded(struct member *m, uint64_t peer_id)
{
    struct peer *p = member_peer(m, peer_id);
    if (p != NULL) {
        p->health.traffic_size += m->peers.send_buf.size;
    }
    return m->host.send(m->host.context, peer_id, buf_bytes(&m->peers.send_buf));
}

void member_send_bytes(struct member *m, uint64_t peer_id, uint32_t field, struct bytes body)
{
    enum { WIRE_LENGTH_DELIMITED = 2 };
    buf_reset(&m->peers.send_buf);
    buf_put_varint(&m->peers.send_buf, (uint64_t)field << 3 | WIRE_LENGTH_DELIMITED);
    buf_put_blob(&m->peers.send_buf, body);
    (void)send_encoded(m, peer_id);
}

bool member_send_message(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *message)
{
    size_t size = tidemark__peer__v1__peer_message__get_packed_size(message);
    buf_reset(&m->peers.send_buf);
    tidemark__peer__v1__peer_message__pack(message, buf_extend(&m->peers.send_buf, size));
    return send_encoded(m, peer_id);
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
        const struct peer *p = &m->peers.items[i];
        Tidemark__Peer__V1__Health health;
        if (p->connected) {
            member_health_put_report(m, p, &health);
            progress.health = &health;
            member_send_message(m, p->id, &message);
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
    member_hello_send(m);
    if (m->now_ms >= m->peers.progress_ms) {
        m->peers.progress_ms = m->now_ms + MEMBER_PROGRESS_MS;
        member_health_assess(m);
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
        if (progress->health != NULL) {
            member_health_take_report(m, p, progress->health);
        }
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
        member_hello_take(m, peer_id, data_of(p->hello));
    } else if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_HELLO_STORED) {
        member_hello_take_stored(m, peer_id, p->hello_stored);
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
        member_take_forward_response(m, peer_id, p->forward_answer);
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
    member_health_heard(m, peer_id, message.size);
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
    bool is_status = p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_QUESTION ||
                     p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_ANSWER;
    /* The last checkpoints of fenced nodes differ, so they must not compare or exchange them. */
    if (ours && (is_status || !member_is_fenced(m))) {
        take_message(m, peer_id, p);
    } else {
        take_greeting(m, peer_id, p);
    }
    tidemark__peer__v1__peer_message__free_unpacked(p, &allocator);
}
