/* SPDX-License-Identifier: Apache-2.0 */
/* Acquires and renews this node's lease, sends lock requests, and matches responses to calls. */
#include "locks/lock_client.h"

#include "base/check.h"
#include "base/mem.h"
#include "locks/lock_stream.h"

enum state { NONE, TAKING, LIVE };

static const unsigned allowed[] = {
    [NONE] = 1U << TAKING,
    [TAKING] = 1U << LIVE | 1U << NONE,
    [LIVE] = 1U << NONE,
};

struct lock_client {
    struct lock_client_host host;
    uint64_t leader; /* the known leader, or 0 */
    struct lock_client_stats stats;
    uint64_t call_token;
    TAILQ_HEAD(, lock_call) calls; /* open calls; held back while the state is TAKING */
    struct lock_map calls_by_token;

    enum state state;
    uint64_t server; /* the node that was asked for the lease */
    uint64_t token;
    uint64_t confirmed_ms;
    uint64_t timeout_ms;  /* 0 if the lease never expires */
    uint64_t ping_ms;     /* when the next ping is due */
    uint64_t flush_token; /* token of an unanswered FLUSH record, or 0 */
    struct lock_stream stream;
};

static void set_state(struct lock_client *c, enum state next)
{
    CHECK((allowed[c->state] & 1U << next) != 0);
    CHECK((next == LIVE) == (c->stats.lease != 0));
    c->state = next;
}

struct lock_client *lock_client_open(const struct lock_client_host *host, uint64_t token_first)
{
    struct lock_client *c = mem_zalloc(sizeof *c);
    c->host = *host;
    c->token = token_first;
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
    bool had_lease = c->state == LIVE;
    c->stats.lease = 0;
    c->flush_token = 0;
    set_state(c, NONE);
    lock_stream_deinit(&c->stream);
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
        leave(c, c->state == LIVE ? "the leader did not confirm the lease in time"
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
    c->stats.lease = reply->lease;
    c->timeout_ms = reply->timeout_ms;
    set_state(c, LIVE);
    c->host.lease_changed(c->host.context, reply->lease, "");
    struct lock_call *call;
    TAILQ_FOREACH(call, &c->calls, in_order)
    {
        send_call(c, call);
    }
}

void lock_client_set_leader(struct lock_client *c, uint64_t node)
{
    c->leader = node;
    if (c->state != NONE && node != 0 && node != c->server) {
        lose(c, "another node is now the leader");
    }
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
    if (c->state == LIVE && lease == c->stats.lease) {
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

/* Checks for expiry first. After a process pause, queued messages may hold grants for a lease
 * that has already ended. */
void lock_client_receive(struct lock_client *c, uint64_t node, const struct lock_message *message,
                         uint64_t now_ms)
{
    check_time(c, now_ms);
    if (c->state == NONE || node != c->server || message->token != c->token) {
        return;
    }
    if (message->kind != LOCK_MESSAGE_REPLY || message->lease == 0 ||
        (c->state == LIVE && message->lease != c->stats.lease)) {
        lose(c, "the leader has ended the lease");
        return;
    }
    if (c->state == TAKING) {
        begin_lease(c, message);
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
    if (c->state == LIVE && release->lease == c->stats.lease) {
        const struct lock_record record = {
            .kind = LOCK_RECORD_RELEASE, .session = release->session, .index = release->index};
        lock_record_put(&c->stream.out, &record, release->locks, release->count);
    }
}

struct lock_client_stats lock_client_stats(const struct lock_client *c)
{
    return c->stats;
}
