/* SPDX-License-Identifier: Apache-2.0 */
/* Acquires and renews this node's lease, sends lock requests, and matches responses to calls. */
#include "locks/lock_client.h"

#include "base/check.h"
#include "base/mem.h"
#include "locks/lock_claims.h"
#include "locks/lock_stream.h"

enum state { NONE, TAKING, LIVE, CLAIMING };

static const unsigned allowed[] = {
    [NONE] = 1U << TAKING,
    [TAKING] = 1U << LIVE | 1U << NONE,
    [LIVE] = 1U << CLAIMING | 1U << NONE,
    [CLAIMING] = 1U << CLAIMING | 1U << LIVE | 1U << NONE,
};

struct lock_client {
    struct lock_client_host host;
    uint64_t leader; /* the known leader, or 0 */
    uint64_t term;   /* of the last known leader */
    struct lock_client_stats stats;
    uint64_t call_token;
    TAILQ_HEAD(, lock_call) calls; /* open calls; held back unless the state is LIVE */
    struct lock_map calls_by_token;

    enum state state;
    uint64_t server; /* the node that was asked for the lease */
    uint64_t token;
    uint64_t confirmed_ms;
    uint64_t timeout_ms;  /* 0 if the lease never expires */
    uint64_t ping_ms;     /* when the next ping is due */
    uint64_t flush_token; /* token of an unanswered FLUSH record, or 0 */
    struct lock_stream stream;
    struct lock_claims claims;
    uint64_t index_released; /* the highest log index that a release has reported */
};

static void set_state(struct lock_client *c, enum state next)
{
    CHECK((allowed[c->state] & 1U << next) != 0);
    CHECK((next == LIVE || next == CLAIMING) == (c->stats.lease != 0));
    c->state = next;
}

struct lock_client *lock_client_open(const struct lock_client_host *host, uint64_t token_first)
{
    struct lock_client *c = mem_zalloc(sizeof *c);
    c->host = *host;
    c->token = token_first;
    c->claims.by_key.seed = token_first;
    TAILQ_INIT(&c->calls);
    return c;
}

void lock_client_close(struct lock_client *c)
{
    CHECK(c->state == NONE);
    lock_map_deinit(&c->calls_by_token);
    mem_free(c);
}

/* --- calls --- */

static void send_call(struct lock_client *c, struct lock_call *call)
{
    const struct lock_record record = {.kind = LOCK_RECORD_ACQUIRE,
                                       .code = (uint8_t)call->request.policy,
                                       .session = call->session,
                                       .token = call->entry.key.low};
    lock_record_put(&c->stream.out, &record, call->request.locks, call->request.count);
    call->lease = c->stats.lease;
    c->stats.requests++;
}

static void remove_call(struct lock_client *c, struct lock_call *call)
{
    lock_map_remove(&c->calls_by_token, &call->entry);
    TAILQ_REMOVE(&c->calls, call, in_order);
}

/* Completes the call that 'answer' belongs to. Returns false if the answer is inconsistent with
 * it. */
static bool take_answer(struct lock_client *c, const struct lock_record *answer)
{
    struct lock_call *call =
        lock_map_find(&c->calls_by_token, (struct lock_map_key){0, answer->token});
    if (call == NULL) {
        return true; /* the call was cancelled */
    }
    const struct lock_request *request = &call->request;
    bool names_lock = answer->code == LOCK_BUSY || answer->code == LOCK_DEADLOCK;
    bool lists = answer->code == LOCK_GRANTED && request->policy == LOCK_SKIP;
    if ((names_lock && answer->position >= request->count) ||
        answer->rest.size != (lists ? request->count : 0)) {
        return false;
    }
    for (size_t i = 0; i < answer->rest.size; i++) {
        request->granted[i] = answer->rest.data[i] != 0;
    }
    for (size_t i = 0; answer->code == LOCK_GRANTED && i < request->count; i++) {
        if (!lists || request->granted[i]) {
            lock_claims_add(&c->claims, call->session, request->locks[i]);
        }
    }
    call->response = (struct lock_response){(enum lock_outcome)answer->code,
                                            (size_t)answer->position, answer->index};
    c->stats.deadlocks += answer->code == LOCK_DEADLOCK ? 1 : 0;
    remove_call(c, call);
    call->done(call, ERR_OK, "");
    return true;
}

/* --- the lease --- */

static void lose(struct lock_client *c, const char *why)
{
    bool had_lease = c->stats.lease != 0;
    c->stats.lease = 0;
    c->flush_token = 0;
    set_state(c, NONE);
    lock_stream_deinit(&c->stream);
    lock_claims_deinit(&c->claims);
    c->index_released = 0;
    if (had_lease) {
        c->stats.leases_lost++;
        c->host.lease_changed(c->host.context, 0, why);
    }
    struct lock_call *call;
    while ((call = TAILQ_FIRST(&c->calls)) != NULL) {
        remove_call(c, call);
        call->done(call, call->lease_required != 0 ? ERR_FENCED : ERR_UNAVAILABLE, why);
    }
}

/* Gives up the lease and tells the leader. If the message is lost, the lease times out there. */
static void leave(struct lock_client *c, const char *why)
{
    const struct lock_message message = {
        .kind = LOCK_MESSAGE_LEAVE, .token = c->token, .lease = c->stats.lease};
    lose(c, why);
    c->host.send(c->host.context, c->server, &message);
}

static uint64_t expiry_ms(const struct lock_client *c)
{
    return c->state != NONE && c->timeout_ms != 0 ? c->confirmed_ms + c->timeout_ms : UINT64_MAX;
}

static void check_time(struct lock_client *c, uint64_t now_ms)
{
    if (now_ms >= expiry_ms(c)) {
        leave(c, c->state != TAKING ? "the leader did not confirm the lease in time"
                                    : "the leader did not give this node a lease in time");
    }
}

static void begin_taking(struct lock_client *c, uint64_t now_ms)
{
    set_state(c, TAKING);
    c->server = c->leader;
    c->token++;
    c->confirmed_ms = now_ms;
    c->timeout_ms = LOCK_CLIENT_TAKING_MS;
    c->ping_ms = now_ms;
}

static void begin_lease(struct lock_client *c, const struct lock_message *reply)
{
    bool is_new = c->state == TAKING;
    c->stats.lease = reply->lease;
    c->timeout_ms = reply->timeout_ms;
    set_state(c, LIVE);
    if (is_new) {
        c->host.lease_changed(c->host.context, reply->lease, "");
    } else {
        const struct lock_record end = {.kind = LOCK_RECORD_CLAIMED, .index = c->index_released};
        lock_claims_put(&c->claims, &c->stream.out);
        lock_record_put(&c->stream.out, &end, NULL, 0);
    }
    struct lock_call *call;
    TAILQ_FOREACH(call, &c->calls, in_order)
    {
        send_call(c, call);
    }
}

static void begin_claiming(struct lock_client *c, uint64_t now_ms)
{
    set_state(c, CLAIMING);
    c->server = c->leader;
    c->token++;
    c->flush_token = 0;
    c->ping_ms = now_ms;
    lock_stream_deinit(&c->stream);
    if (c->timeout_ms == 0) {
        c->confirmed_ms = now_ms;
        c->timeout_ms = LOCK_CLIENT_TAKING_MS;
    }
}

void lock_client_set_leader(struct lock_client *c, uint64_t node, uint64_t term, uint64_t now_ms)
{
    c->leader = node;
    if (node == 0) {
        return;
    }
    if (c->state == TAKING && node != c->server) {
        lose(c, "another node is now the leader");
    } else if (c->stats.lease != 0 && (node != c->server || term != c->term)) {
        begin_claiming(c, now_ms);
    }
    c->term = term;
}

void lock_client_lose(struct lock_client *c, uint64_t node, const char *why)
{
    if (c->state != NONE && (node == 0 || node == c->server)) {
        lose(c, why);
    }
}

void lock_client_linked(struct lock_client *c, uint64_t node)
{
    if (c->state != NONE && node == c->server) {
        lock_stream_rewind(&c->stream);
        c->ping_ms = 0;
    }
}

void lock_client_give_up(struct lock_client *c, uint64_t lease)
{
    if (lease != 0 && lease == c->stats.lease) {
        leave(c, "a change of a lock holder could not be completed");
    }
}

/* --- messages --- */

/* False: the leader has broken the protocol. */
static bool take_records(struct lock_client *c)
{
    struct lock_record record;
    enum lock_stream_input input;
    while ((input = lock_stream_next(&c->stream, &record)) == LOCK_STREAM_RECORD) {
        if (record.kind == LOCK_RECORD_FLUSH) {
            c->flush_token = record.token;
        } else if (record.kind != LOCK_RECORD_ANSWER || !take_answer(c, &record)) {
            return false;
        }
    }
    return input == LOCK_STREAM_EMPTY;
}

/* The leader ignores claims until it makes its offer, so the claim is repeated at once. */
static void take_offer(struct lock_client *c, uint64_t node, uint64_t lease)
{
    if (lease != c->stats.lease) {
        c->host.send(c->host.context, node, &(struct lock_message){.kind = LOCK_MESSAGE_ENDED});
    } else if (c->state == CLAIMING) {
        c->ping_ms = 0;
    }
}

/* Checks for expiry first. After a process pause, queued messages may hold grants for a lease
 * that has already ended. */
void lock_client_receive(struct lock_client *c, uint64_t node, const struct lock_message *message,
                         uint64_t now_ms)
{
    check_time(c, now_ms);
    if (message->kind == LOCK_MESSAGE_PING) {
        take_offer(c, node, message->lease);
        return;
    }
    if (c->state == NONE || node != c->server || message->token != c->token) {
        return;
    }
    if (message->kind != LOCK_MESSAGE_REPLY || message->lease == 0 ||
        (c->state != TAKING && message->lease != c->stats.lease)) {
        lose(c, "the leader has ended the lease");
        return;
    }
    if (c->state != LIVE) {
        begin_lease(c, message);
    }
    if (c->timeout_ms != 0 && message->timeout_ms > c->timeout_ms) {
        c->timeout_ms = message->timeout_ms;
    }
    c->confirmed_ms = message->stamp_ms > c->confirmed_ms ? message->stamp_ms : c->confirmed_ms;
    if (c->confirmed_ms > now_ms || !lock_stream_receive(&c->stream, message, now_ms) ||
        !take_records(c)) {
        leave(c, "the leader sent a malformed message");
    }
}

void lock_client_flush(struct lock_client *c, uint64_t now_ms)
{
    check_time(c, now_ms);
    if (c->state == NONE) {
        return;
    }
    if (c->flush_token != 0) {
        const struct lock_record record = {.kind = LOCK_RECORD_FLUSHED, .token = c->flush_token};
        lock_record_put(&c->stream.out, &record, NULL, 0);
        c->flush_token = 0;
    }
    struct lock_message message = {.token = c->token, .lease = c->stats.lease, .stamp_ms = now_ms};
    message.timeout_ms = c->state == CLAIMING ? (uint32_t)c->term : 0;
    bool pings = c->timeout_ms != 0 && now_ms >= c->ping_ms;
    if (pings) {
        c->ping_ms = now_ms + LOCK_CLIENT_PING_MS;
    }
    while (lock_stream_fill(&c->stream, &message, now_ms) || pings) {
        message.kind = pings ? LOCK_MESSAGE_PING : LOCK_MESSAGE_CALL;
        pings = false;
        c->host.send(c->host.context, c->server, &message);
    }
}

uint64_t lock_client_deadline_ms(const struct lock_client *c)
{
    uint64_t at = expiry_ms(c);
    uint64_t resend_ms = lock_stream_deadline_ms(&c->stream);
    if (at != UINT64_MAX && c->ping_ms < at) {
        at = c->ping_ms;
    }
    return resend_ms < at ? resend_ms : at;
}

bool lock_client_needs_releases(const struct lock_client *c)
{
    return c->flush_token != 0;
}

/* --- sessions --- */

void lock_client_acquire(struct lock_client *c, struct lock_call *call, uint64_t now_ms)
{
    CHECK(call->request.policy != LOCK_SKIP || call->request.granted != NULL);
    call->lease = 0;
    check_time(c, now_ms);
    if (call->lease_required != 0 && call->lease_required != c->stats.lease) {
        call->done(call, ERR_FENCED, "the lease is lost");
        return;
    }
    if (c->state == NONE && c->leader == 0) {
        call->done(call, ERR_UNAVAILABLE, "no leader is known now");
        return;
    }
    lock_map_add(&c->calls_by_token, &call->entry, (struct lock_map_key){0, ++c->call_token});
    TAILQ_INSERT_TAIL(&c->calls, call, in_order);
    if (c->state == NONE) {
        begin_taking(c, now_ms);
    } else if (c->state == LIVE) {
        send_call(c, call);
    }
}

/* The grant may be on its way, so the locks are released as well. */
void lock_client_cancel(struct lock_client *c, struct lock_call *call)
{
    remove_call(c, call);
    lock_client_release(c, &(struct lock_release){call->lease, call->session, 0,
                                                  call->request.locks, call->request.count});
}

void lock_client_release(struct lock_client *c, const struct lock_release *release)
{
    if (release->lease == 0 || release->lease != c->stats.lease) {
        return;
    }
    for (size_t i = 0; i < release->count; i++) {
        lock_claims_remove(&c->claims, release->session, release->locks[i]);
    }
    c->index_released = release->index > c->index_released ? release->index : c->index_released;
    if (c->state == LIVE) {
        const struct lock_record record = {
            .kind = LOCK_RECORD_RELEASE, .session = release->session, .index = release->index};
        lock_record_put(&c->stream.out, &record, release->locks, release->count);
    }
}

struct lock_client_stats lock_client_stats(const struct lock_client *c)
{
    return c->stats;
}
