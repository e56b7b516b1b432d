/* SPDX-License-Identifier: Apache-2.0 */
/* Sends commands and reads to the leader, and status and cancel requests to any
 * peer. Serves the same requests from other nodes. */
#include "node/member/commit/member_forward.h"

#include "node/member/member_current.h"
#include "node/member/member_internal.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

/* --- forwarding requests to the leader --- */

static uint64_t leader_connected(const struct member *m)
{
    uint64_t leader = m->replica == NULL ? 0 : replica_status(m->replica).leader;
    return leader != 0 && member_peer_connected(m, leader) ? leader : 0;
}

static bool send_request(struct member *m, const struct member_request *r,
                         Tidemark__Peer__V1__Forward *forward, struct bytes request)
{
    forward->token = r->token;
    forward->actor_user = r->actor.user;
    forward->actor_token = r->actor.token;
    forward->actor_for_lines = r->actor.for_lines;
    forward->request.data = (uint8_t *)(uintptr_t)request.data;
    forward->request.len = request.size;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD;
    message.forward = forward;
    return member_send_message(m, r->peer, &message);
}

static void refuse_unsent(struct member_request *r)
{
    member_reply_error(r, ERR_UNAVAILABLE, "the queue to the leader is full; retry");
}

/* Sends a request to the leader, and keeps 'r' in 'list' until the response arrives. */
static void send_forward(struct member *m, uint64_t leader, uint32_t kind, struct bytes request,
                         struct request_list *list, struct member_request *r)
{
    r->token = member_next_token(m);
    r->peer = leader;
    Tidemark__Peer__V1__Forward forward;
    tidemark__peer__v1__forward__init(&forward);
    forward.kind = kind;
    if (send_request(m, r, &forward, request)) {
        request_list_push(list, r);
    } else {
        refuse_unsent(r);
    }
}

/* Sends the next piece of the transaction that 'r' holds. r->index counts the bytes sent. */
static void send_piece(struct member *m, struct member_request *r)
{
    CHECK(r->index < r->held.size);
    size_t left = r->held.size - (size_t)r->index;
    struct bytes piece = bytes_of(r->held.data + r->index,
                                  left < m->options.part_size ? left : m->options.part_size);
    Tidemark__Peer__V1__Forward forward;
    tidemark__peer__v1__forward__init(&forward);
    forward.kind = COMMAND_TRANSACTION;
    forward.total = r->held.size;
    forward.offset = r->index;
    r->index += piece.size;
    if (!send_request(m, r, &forward, piece)) {
        request_list_remove(&m->forwarder.commands, r);
        refuse_unsent(r);
    }
}

void member_forward(struct member *m, const struct command *command, struct member_request *r)
{
    uint64_t leader = leader_connected(m);
    if (leader == 0) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", member_why_no_leader(m));
        return;
    }
    /* The peer may have given up on its command, and its client may have written newer values. */
    if (member_forward_is_of_peer(r) && !member_handover_relays(m) &&
        !handover_is_weakened(&m->handover, HANDOVER_WEAKEN_RELAYS)) {
        member_reply_error(r, ERR_UNAVAILABLE, "that node is no longer the leader; retry");
        return;
    }
    if (command->kind == COMMAND_TRANSACTION && command->body.size > m->options.part_size) {
        r->token = member_next_token(m);
        r->peer = leader;
        r->index = 0;
        if (r->held.size == 0) {
            command_put(&r->held, command);
        }
        request_list_push(&m->forwarder.commands, r);
        send_piece(m, r);
        return;
    }
    struct buf request = {0};
    command_put(&request, command);
    send_forward(m, leader, (uint32_t)command->kind, buf_bytes(&request), &m->forwarder.commands,
                 r);
    buf_deinit(&request);
}

void member_forward_read(struct member *m, struct member_request *r)
{
    uint64_t leader = leader_connected(m);
    if (leader == 0 || m->handover.leader_leaves) {
        member_handover_fail_read(m, r, member_why_no_leader(m));
        return;
    }
    send_forward(m, leader, 0, (struct bytes){0}, &m->reads.forwarded, r);
}

void member_forward_tier(struct member *m, struct bytes request, struct member_request *r)
{
    uint64_t leader = leader_connected(m);
    if (leader == 0) {
        member_reply_error(r, ERR_UNAVAILABLE, "%s", member_why_no_leader(m));
        return;
    }
    send_forward(m, leader, FORWARD_TIER, request, &m->forwarder.commands, r);
}

bool member_forward_notice(struct member *m, uint64_t peer_id, enum forward_kind kind,
                           uint64_t token, uint64_t index)
{
    Tidemark__Peer__V1__Forward forward;
    tidemark__peer__v1__forward__init(&forward);
    forward.kind = kind;
    forward.offset = index;
    return send_request(m, &(struct member_request){.token = token, .peer = peer_id}, &forward,
                        (struct bytes){0});
}

/* --- serving requests forwarded by followers --- */

struct forwarded {
    struct member_request request;
    struct member *owner;
    uint64_t peer;
    uint64_t token;
};

static void send_answer(struct member *m, uint64_t peer, Tidemark__Peer__V1__ForwardAnswer *answer)
{
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_FORWARD_ANSWER;
    message.forward_answer = answer;
    if (!member_is_ending(m) && !member_send_message(m, peer, &message)) {
        member_response_lost(m, peer);
    }
}

void member_forward_respond(struct member *m, uint64_t peer_id, uint64_t token, struct bytes data)
{
    Tidemark__Peer__V1__ForwardAnswer answer;
    tidemark__peer__v1__forward_answer__init(&answer);
    answer.token = token;
    answer.result.data = (uint8_t *)(uintptr_t)data.data;
    answer.result.len = data.size;
    send_answer(m, peer_id, &answer);
}

/* Notes that the follower should be told promptly of the commit of 'index'. Its client's next
 * statement waits until the follower has applied that entry. The message is sent at the end of the
 * loop iteration, because this may run inside a Raft step. */
static void note_awaited(struct member *m, uint64_t peer_id, uint64_t index)
{
    struct peer *p = member_peer(m, peer_id);
    if (p != NULL && index > p->index_awaited) {
        p->index_awaited = index;
    }
}

void member_forward_flush(struct member *m)
{
    for (size_t i = 0; i < m->peers.count; i++) {
        struct peer *p = &m->peers.items[i];
        uint64_t index = p->index_awaited;
        if (index != 0) {
            p->index_awaited = 0;
            member_raft_announce(m, p->id, index);
        }
    }
}

static void done_forwarded(struct member_request *r, const struct member_reply *reply)
{
    struct forwarded *f = (struct forwarded *)r;
    struct buf result = {0};
    struct buf losses = {0};
    member_result_put(&result, &reply->result);
    write_losses_encode(&reply->result.losses, &losses);
    Tidemark__Peer__V1__ForwardAnswer answer;
    tidemark__peer__v1__forward_answer__init(&answer);
    answer.token = f->token;
    answer.code = (uint32_t)reply->code;
    answer.cause = (uint32_t)reply->cause;
    answer.text = (char *)(uintptr_t)reply->text;
    answer.index = reply->index;
    answer.blocked_ms = reply->blocked_ms;
    answer.result.data = result.data;
    answer.result.len = result.size;
    answer.losses.data = losses.data;
    answer.losses.len = losses.size;
    send_answer(f->owner, f->peer, &answer);
    note_awaited(f->owner, f->peer, reply->result.index);
    buf_deinit(&result);
    buf_deinit(&losses);
    CHECK(f->owner->forwarder.served_count > 0);
    f->owner->forwarder.served_count--;
    f->owner->handover.farewell_due = true;
    mem_free(f);
}

bool member_forward_is_of_peer(const struct member_request *r)
{
    return r->done == done_forwarded;
}

/* Creates a local request for a forwarded one. It sends its reply to the follower, and then frees
 * itself. */
static struct member_request *start_forwarded(struct member *m, uint64_t peer_id,
                                              const Tidemark__Peer__V1__Forward *forward)
{
    struct forwarded *f = mem_zalloc(sizeof *f);
    f->request.actor =
        (struct actor){forward->actor_user, forward->actor_token, forward->actor_for_lines != 0};
    f->request.done = done_forwarded;
    f->owner = m;
    f->peer = peer_id;
    f->token = forward->token;
    m->forwarder.served_count++;
    member_start_request(m, &f->request);
    return &f->request;
}

/* Proposes a forwarded command. 'owner' is NULL or the buffer that holds 'request', which this
 * function may take over. */
static void take_command(struct member *m, struct bytes request, struct buf *owner,
                         struct member_request *r)
{
    struct cursor cursor = cursor_of(request);
    struct command command;
    struct err e;
    if (command_next(&cursor, &command, &e) != ERR_OK) {
        member_reply_error(r, ERR_INVALID, "%s", e.text);
    } else if (command.kind == COMMAND_CHECKPOINT) {
        member_checkpoint(m, r); /* only requests a checkpoint; the command's body is ignored */
    } else if (!command_has(command.kind, COMMAND_OF_CLIENT)) {
        member_reply_error(
            r, ERR_INVALID,
            "this command cannot be forwarded, because only the leader may propose it");
    } else if (owner != NULL && cursor.size == 0) {
        member_propose_encoded(m, owner, r);
    } else {
        member_propose(m, &command, r);
    }
}

static void take_piece(struct member *m, const struct upload_piece *piece,
                       const Tidemark__Peer__V1__Forward *forward)
{
    struct buf whole = {0};
    Tidemark__Peer__V1__ForwardAnswer answer;
    switch (member_uploads_add(&m->forwarder.uploads, piece, m->now_ms, &whole)) {
    case UPLOAD_MORE:
        tidemark__peer__v1__forward_answer__init(&answer);
        answer.token = piece->token;
        answer.received = piece->offset + piece->data.size;
        send_answer(m, piece->peer, &answer);
        break;
    case UPLOAD_WHOLE:
        take_command(m, buf_bytes(&whole), &whole, start_forwarded(m, piece->peer, forward));
        break;
    case UPLOAD_REPEATED:
        break;
    /* This may be a duplicate piece of a transaction that was already proposed. */
    case UPLOAD_UNKNOWN:
        member_reply_error(
            start_forwarded(m, piece->peer, forward), ERR_UNKNOWN_OUTCOME,
            "the leader lacks a piece of the transaction: retry with the same request id, if any");
        break;
    case UPLOAD_FULL:
        member_reply_error(start_forwarded(m, piece->peer, forward), ERR_UNAVAILABLE,
                           "the leader is receiving too many large transactions: retry");
        break;
    }
    buf_deinit(&whole);
}

/* Records a forwarded command, and returns false for a duplicate. Links do not repeat messages
 * (rpc/peer_net.h), so this is only a safeguard. An error for the second copy could overtake the
 * response to the first, which commits. */
static bool note_command(struct member_forwarder *f, struct forward_id id)
{
    for (size_t i = 0; i < MEMBER_TOKENS_KEPT; i++) {
        if (f->received[i].token == id.token && f->received[i].peer_id == id.peer_id) {
            return false;
        }
    }
    f->received[f->received_next] = id;
    f->received_next = (f->received_next + 1) % MEMBER_TOKENS_KEPT;
    return true;
}

void member_take_forward(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__Forward *forward)
{
    struct bytes request = bytes_of(forward->request.data, forward->request.len);
    if (forward->kind == FORWARD_OUTCOMES) {
        member_outcomes_take_question(m, peer_id, forward->token, forward->offset);
        return;
    }
    if (forward->kind == FORWARD_FAREWELL) {
        member_handover_take_farewell(m, peer_id);
        member_forward_respond(m, peer_id, forward->token, (struct bytes){0});
        return;
    }
    bool is_command = forward->kind != 0 && forward->kind != FORWARD_TIER;
    bool serves = member_is_leader(m) || (is_command && member_handover_relays(m));
    if (serves && forward->total > 0) {
        take_piece(m,
                   &(struct upload_piece){peer_id, forward->token, forward->offset, forward->total,
                                          request},
                   forward);
        return;
    }
    if (forward->kind != 0 && forward->total == 0 &&
        !note_command(&m->forwarder, (struct forward_id){peer_id, forward->token})) {
        return;
    }
    struct member_request *r = start_forwarded(m, peer_id, forward);
    if (!serves) {
        member_reply_error(r, ERR_UNAVAILABLE, "that node is no longer the leader; retry");
    } else if (forward->kind == 0) {
        r->only_index = true;
        r->peer = peer_id;
        member_raft_read(m, r);
    } else if (forward->kind == FORWARD_TIER) {
        tier_requests_take(m, request, r);
    } else {
        take_command(m, request, NULL, r);
    }
}

static void take_read_response(struct member *m, struct member_request *r,
                               const Tidemark__Peer__V1__ForwardAnswer *a)
{
    request_list_remove(&m->reads.forwarded, r);
    if (a->code != ERR_OK) {
        member_handover_read_refused(m);
        member_handover_fail_read(m, r, a->text);
        return;
    }
    if (r->index < a->index) {
        r->index = a->index;
    }
    member_serve_read(m, r);
}

void member_take_forward_response(struct member *m, uint64_t peer_id,
                                  const Tidemark__Peer__V1__ForwardAnswer *a)
{
    struct bytes result = bytes_of(a->result.data, a->result.len);
    if (member_handover_take_response(m, peer_id, a->token)) {
        return;
    }
    if (a->token == m->outcomes.token && a->code == ERR_OK) {
        member_outcomes_take(m, result);
        return;
    }
    struct member_request *r = request_list_find(&m->reads.forwarded, a->token);
    if (r != NULL) {
        take_read_response(m, r, a);
        return;
    }
    r = request_list_find(&m->forwarder.commands, a->token);
    if (r == NULL || a->code >= ERR_CODE_COUNT) {
        return; /* the request was cancelled, or the response is too late */
    }
    if (a->received != 0) {
        if (a->received == r->index && r->index < r->held.size) {
            send_piece(m, r);
        }
        return;
    }
    request_list_remove(&m->forwarder.commands, r);
    struct member_reply reply = {
        .code = (enum err_code)a->code,
        .cause = a->cause < ERR_CAUSE_COUNT ? (enum err_cause)a->cause : ERR_CAUSE_NONE,
        .text = a->text,
        .index = a->index,
        .blocked_ms = a->blocked_ms,
        .leader = "",
    };
    struct cursor encoded = cursor_of(result);
    member_result_read(&encoded, &reply.result);
    reply.result.code = reply.code;
    reply.result.cause = reply.cause;
    reply.result.losses = write_losses_decode(bytes_of(a->losses.data, a->losses.len));
    member_reply_with(r, &reply);
}

/* --- status requests to peers --- */

/* Starts a request to a peer. Returns false if it has already failed the request with a reply. */
static bool begin_asking(struct member *m, uint64_t peer_id, struct member_request *r)
{
    member_start_request(m, r);
    if (!member_peer_connected(m, peer_id) || member_is_ending(m)) {
        member_reply_error(r, ERR_UNAVAILABLE, "not connected");
        return false;
    }
    r->token = member_next_token(m);
    r->peer = peer_id;
    return true;
}

static void send_question(struct member *m, const Tidemark__Peer__V1__PeerMessage *message,
                          struct member_request *r)
{
    if (member_send_message(m, r->peer, message)) {
        request_list_push(&m->forwarder.status_requests, r);
    } else {
        member_reply_error(r, ERR_UNAVAILABLE, "the queue to that node is full");
    }
}

void member_ask_status(struct member *m, uint64_t peer_id, struct member_request *r)
{
    if (!begin_asking(m, peer_id, r)) {
        return;
    }
    Tidemark__Peer__V1__StatusQuestion question;
    tidemark__peer__v1__status_question__init(&question);
    question.token = r->token;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_QUESTION;
    message.status_question = &question;
    send_question(m, &message, r);
}

void member_ask_sessions(struct member *m, uint64_t peer_id, struct bytes request,
                         struct member_request *r)
{
    if (!begin_asking(m, peer_id, r)) {
        return;
    }
    Tidemark__Peer__V1__SessionsRequest question;
    tidemark__peer__v1__sessions_request__init(&question);
    question.token = r->token;
    question.request.data = (uint8_t *)(uintptr_t)request.data;
    question.request.len = request.size;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_SESSIONS_REQUEST;
    message.sessions_request = &question;
    send_question(m, &message, r);
}

static void take_sessions_request(struct member *m, uint64_t peer_id,
                                  const Tidemark__Peer__V1__SessionsRequest *question)
{
    struct buf response = {0};
    if (m->host.sessions != NULL) {
        m->host.sessions(m->host.context, bytes_of(question->request.data, question->request.len),
                         &response);
    }
    member_answer_status(m, peer_id, question->token, buf_bytes(&response));
    buf_deinit(&response);
}

void member_answer_status(struct member *m, uint64_t peer_id, uint64_t token, struct bytes status)
{
    if (member_is_ending(m)) {
        return;
    }
    Tidemark__Peer__V1__StatusAnswer answer;
    tidemark__peer__v1__status_answer__init(&answer);
    answer.token = token;
    answer.status.data = (uint8_t *)(uintptr_t)status.data;
    answer.status.len = status.size;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_ANSWER;
    message.status_answer = &answer;
    member_send_message(m, peer_id, &message);
}

static void take_status_response(struct member *m, const Tidemark__Peer__V1__StatusAnswer *a)
{
    struct member_request *r = request_list_find(&m->forwarder.status_requests, a->token);
    if (r != NULL) {
        request_list_remove(&m->forwarder.status_requests, r);
        struct member_reply reply = {
            .text = "", .leader = "", .data = bytes_of(a->status.data, a->status.len)};
        r->done(r, &reply);
    }
}

/* --- cancel requests of SQL clients --- */

static bool takes_cancels(const struct member *m, const struct peer *p)
{
    return p->connected && p->cluster_id != 0 && p->cluster_id == member_hard(m)->cluster_id;
}

void member_forward_cancel(struct member *m, uint32_t process_id, uint32_t secret,
                           struct member_request *r)
{
    member_start_request(m, r);
    if (m->forwarder.cancels.count == MEMBER_CANCELS_MAX) {
        member_reply_error(r, ERR_FULL, "too many cancel requests are open");
        return;
    }
    r->token = member_next_token(m);
    r->index = 0;
    Tidemark__Peer__V1__CancelRequest request;
    tidemark__peer__v1__cancel_request__init(&request);
    request.token = r->token;
    request.process_id = process_id;
    request.secret = secret;
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_CANCEL_REQUEST;
    message.cancel_request = &request;
    for (size_t i = 0; i < m->peers.count && !member_is_ending(m); i++) {
        const struct peer *p = &m->peers.items[i];
        r->index += takes_cancels(m, p) && member_send_message(m, p->id, &message) ? 1 : 0;
    }
    if (r->index > 0) {
        request_list_push(&m->forwarder.cancels, r);
    } else {
        member_reply_ok(r, 0);
    }
}

static void take_cancel(struct member *m, uint64_t peer_id,
                        const Tidemark__Peer__V1__CancelRequest *request)
{
    Tidemark__Peer__V1__CancelResponse response;
    tidemark__peer__v1__cancel_response__init(&response);
    response.token = request->token;
    response.found =
        m->host.cancel_statement != NULL &&
        m->host.cancel_statement(m->host.context, request->process_id, request->secret);
    Tidemark__Peer__V1__PeerMessage message;
    tidemark__peer__v1__peer_message__init(&message);
    message.body_case = TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_CANCEL_RESPONSE;
    message.cancel_response = &response;
    member_send_message(m, peer_id, &message);
}

static void take_cancel_response(struct member *m, const Tidemark__Peer__V1__CancelResponse *a)
{
    struct member_request *r = request_list_find(&m->forwarder.cancels, a->token);
    if (r != NULL && (a->found || --r->index == 0)) {
        request_list_remove(&m->forwarder.cancels, r);
        member_reply_ok(r, 0);
    }
}

void member_take_inquiry(struct member *m, uint64_t peer_id,
                         const Tidemark__Peer__V1__PeerMessage *p)
{
    if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_QUESTION) {
        m->host.status(m->host.context, peer_id, p->status_question->token);
    } else if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_STATUS_ANSWER) {
        take_status_response(m, p->status_answer);
    } else if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_SESSIONS_REQUEST) {
        take_sessions_request(m, peer_id, p->sessions_request);
    } else if (p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_CANCEL_REQUEST) {
        take_cancel(m, peer_id, p->cancel_request);
    } else {
        CHECK(p->body_case == TIDEMARK__PEER__V1__PEER_MESSAGE__BODY_CANCEL_RESPONSE);
        take_cancel_response(m, p->cancel_response);
    }
}

/* --- requests whose answer will not come --- */

/* Fails the requests that were sent to 'peer_id'. With 'other', fails those sent to any other peer
 * instead. */
static void list_lost(struct request_list *list, uint64_t peer_id, bool other,
                      const struct err *why)
{
    struct member_request *r = list->first;
    while (r != NULL) {
        struct member_request *next = r->next;
        if ((r->peer == peer_id) != other) {
            request_list_remove(list, r);
            member_reply_error(r, why->code, "%s", why->text);
        }
        r = next;
    }
}

static void handed_over_lost(struct member *m, uint64_t peer_id, bool other, const char *what)
{
    struct err e;
    (void)err_set(&e, ERR_UNKNOWN_OUTCOME, "%s: retry with the same request id, if any", what);
    list_lost(&m->forwarder.commands, peer_id, other, &e);
    (void)err_set(&e, ERR_UNAVAILABLE, "%s: retry", what);
    list_lost(&m->reads.forwarded, peer_id, other, &e);
}

/* Fails the reads that wait for an index above the local commit index, which only another node
 * could supply. */
static void reads_lost(struct member *m)
{
    uint64_t committed =
        m->replica != NULL ? replica_status(m->replica).commit_index : m->applied_index;
    member_reads_fail_above(m, committed, member_why_no_leader(m));
}

static void give_up_former_leader(struct member *m)
{
    uint64_t leader = m->handover.leader;
    const struct member_request *r = m->forwarder.commands.first;
    r = r != NULL && r->peer != leader ? r : m->reads.forwarded.first;
    if (leader != 0 && r != NULL && r->peer != leader && !member_handover_awaits(m, r->peer)) {
        handed_over_lost(m, leader, true, "another node is now the leader");
    }
}

void member_leader_tick(struct member *m)
{
    /* Wait a while, because the next leader usually commits the last one's entries. */
    enum { PATIENCE_MS = 10000 };
    give_up_former_leader(m);
    member_handover_tick(m);
    member_uploads_drop(&m->forwarder.uploads, 0, m->now_ms);
    m->forwarder.has_lost_leader = member_has_lost_leader(m);
    bool known = m->replica != NULL && replica_status(m->replica).leader != 0;
    if (known || m->state == MEMBER_STANDALONE) {
        m->forwarder.leader_seen_ms = m->now_ms;
    } else if (m->now_ms >= m->forwarder.leader_seen_ms + PATIENCE_MS) {
        member_lost_from(m, 1,
                         "no majority has confirmed the change, and no leader is known; it may "
                         "still take effect, so retry with the same request id, if any");
        handed_over_lost(m, 0, true, "no leader is known");
        reads_lost(m);
    }
}

void member_leader_changed(struct member *m, uint64_t leader)
{
    member_handover_role(m, leader);
    if (leader != 0 && m->now_ms >= m->handover.until_ms) {
        handed_over_lost(m, leader, true, "another node is now the leader");
    }
    member_outcomes_ask(m, leader);
}

void member_forwards_lost(struct member *m, uint64_t peer_id)
{
    member_uploads_drop(&m->forwarder.uploads, peer_id, m->now_ms);
    handed_over_lost(m, peer_id, false, "the connection to the leader was lost");
    struct err e;
    (void)err_set(&e, ERR_UNAVAILABLE, "the connection was lost");
    list_lost(&m->forwarder.status_requests, peer_id, false, &e);
}

void member_expect_leader(struct member *m)
{
    m->forwarder.leader_seen_ms = m->now_ms;
}
