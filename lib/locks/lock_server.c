/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks each node's lease on the leader, and passes the node's requests to the lock table. */
#include "locks/lock_server.h"

#include <sys/queue.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "locks/lock_stream.h"

enum { LINKS_MAX = 2 * LIMIT_NODES_MAX, OFFER_MS = 100 };

_Static_assert(LINKS_MAX <= 32, "a set of links is one word");

enum state { ENDED, TAKING, LIVE, OFFERED };

static const unsigned allowed[] = {
    [ENDED] = 1U << TAKING | 1U << OFFERED,
    [OFFERED] = 1U << TAKING | 1U << LIVE | 1U << ENDED,
    [TAKING] = 1U << TAKING | 1U << LIVE | 1U << ENDED,
    [LIVE] = 1U << TAKING | 1U << ENDED,
};

struct link {
    enum state state;
    uint64_t node;
    uint64_t token;
    /* The lease that owns the node's locks, or 0. Unless the link is LIVE, the log must still
     * end it. */
    uint64_t lease;
    uint64_t timeout_ms;
    uint64_t heard_ms;
    uint64_t stamp_ms; /* the latest timestamp received, by the node's clock */
    bool reply_due;
    struct lock_stream stream;
    uint64_t flush_wanted, flush_asked; /* tokens of the latest FLUSH needed and sent */
    uint64_t index_granted, index_announced;
    /* Not 0: the lease is inherited, and may have locks that the table lacks. The link ends then. */
    uint64_t claims_until_ms;
    uint64_t offer_ms;  /* when the next offer is due */
    bool claim_refused; /* a claimed lock conflicts with another claim */
};

/* A request that waits for the claims of inherited leases, or a NOWAIT or SKIP request that waits
 * until other nodes have flushed their releases. */
struct deferred {
    TAILQ_ENTRY(deferred) entry;
    struct lock_owner owner;
    uint64_t token;
    enum lock_policy policy;
    uint32_t links; /* bit mask of the links that have not flushed yet */
    uint64_t flush_token;
    size_t count;
    struct lock locks[];
};

TAILQ_HEAD(deferred_queue, deferred);

struct lock_server {
    struct lock_server_host host;
    struct lock_table *table;
    struct link links[LINKS_MAX];
    size_t link_count;
    struct deferred_queue deferred; /* waiting for flushes */
    uint64_t flush_token;
    uint64_t term;
    size_t unclaimed_count;      /* links with claims_until_ms */
    struct deferred_queue early; /* waiting until that count is 0 */
    bool is_claiming;            /* the table's next answer is for a claim */
};

/* --- links --- */

static void set_state(struct link *l, enum state next)
{
    CHECK((allowed[l->state] & 1U << next) != 0);
    CHECK(next != LIVE || l->lease != 0);
    l->state = next;
    lock_stream_deinit(&l->stream);
}

static struct link *find_link(struct lock_server *s, uint64_t node)
{
    for (size_t i = 0; i < s->link_count; i++) {
        if (s->links[i].node == node) {
            return &s->links[i];
        }
    }
    return NULL;
}

static size_t position_of_lease(const struct lock_server *s, uint64_t lease)
{
    size_t i = 0;
    while (i < s->link_count && s->links[i].lease != lease) {
        i++;
    }
    CHECK(i < s->link_count);
    return i;
}

/* Returns NULL if all links are in use. */
static struct link *add_link(struct lock_server *s, uint64_t node)
{
    size_t i = s->link_count < LINKS_MAX ? s->link_count++ : 0;
    while (i < LINKS_MAX && (s->links[i].state != ENDED || s->links[i].lease != 0)) {
        i++;
    }
    if (i == LINKS_MAX) {
        return NULL;
    }
    s->links[i] = (struct link){.node = node};
    return &s->links[i];
}

/* Returns the link for the message's token. A PING without a lease starts a link for a new
 * token. Returns NULL for any other unknown token, or if no link is free. */
static struct link *link_of_message(struct lock_server *s, uint64_t node,
                                    const struct lock_message *message)
{
    struct link *l = find_link(s, node);
    if (l != NULL && l->state != OFFERED && l->token == message->token) {
        return l;
    }
    /* A slightly lower token marks a delayed message. A restarted node uses a distant token. */
    bool is_late = l != NULL && (l->state == TAKING || l->state == LIVE) &&
                   l->token - message->token <= UINT32_MAX;
    if (message->kind != LOCK_MESSAGE_PING || message->lease != 0 || is_late) {
        return NULL;
    }
    if (l == NULL) {
        l = add_link(s, node);
    }
    if (l != NULL) {
        set_state(l, TAKING);
        l->token = message->token;
        l->timeout_ms = s->host.timeout_ms(s->host.context, node);
        l->stamp_ms = 0;
    }
    return l;
}

static uint64_t expiry_ms(const struct link *l)
{
    if (l->claims_until_ms != 0 && (l->state == OFFERED || l->state == LIVE)) {
        return l->claims_until_ms;
    }
    return l->state != ENDED && l->timeout_ms != 0 ? l->heard_ms + l->timeout_ms + l->timeout_ms / 2
                                                   : UINT64_MAX;
}

/* --- requests --- */

static void on_answer(void *context, const struct lock_answer *answer)
{
    struct lock_server *s = context;
    struct link *l = &s->links[position_of_lease(s, answer->owner.lease)];
    if (s->is_claiming) {
        l->claim_refused |= answer->response.outcome != LOCK_GRANTED;
        return;
    }
    if (l->state != LIVE) {
        return;
    }
    _Static_assert(sizeof(bool) == 1, "the flags are sent as they are");
    const struct lock_record record = {.kind = LOCK_RECORD_ANSWER,
                                       .code = (uint8_t)answer->response.outcome,
                                       .token = answer->token,
                                       .position = answer->response.position,
                                       .index = answer->response.index,
                                       .rest = bytes_of(answer->granted, answer->granted_count)};
    lock_record_put(&l->stream.out, &record, NULL, 0);
    l->index_granted = record.index > l->index_granted ? record.index : l->index_granted;
}

/* Submits the request to the lock table and frees it. */
static void run_request(struct lock_server *s, struct deferred *d)
{
    lock_table_acquire(s->table, d->owner, d->token,
                       &(struct lock_request){d->locks, d->count, d->policy, NULL});
    mem_free(d);
}

/* Notes that link 'l' has flushed up to 'flush_token', and runs the requests that are now ready. */
static void run_deferred(struct lock_server *s, const struct link *l, uint64_t flush_token)
{
    for (struct deferred *d = TAILQ_FIRST(&s->deferred), *next; d != NULL; d = next) {
        next = TAILQ_NEXT(d, entry);
        d->links &= d->flush_token <= flush_token ? ~(UINT32_C(1) << (l - s->links)) : UINT32_MAX;
        if (d->links == 0) {
            TAILQ_REMOVE(&s->deferred, d, entry);
            run_request(s, d);
        }
    }
}

static void drop_queued(struct deferred_queue *queue, struct lock_owner owner, bool of_whole_lease)
{
    for (struct deferred *d = TAILQ_FIRST(queue), *next; d != NULL; d = next) {
        next = TAILQ_NEXT(d, entry);
        if (d->owner.lease == owner.lease &&
            (of_whole_lease || d->owner.session == owner.session)) {
            TAILQ_REMOVE(queue, d, entry);
            mem_free(d);
        }
    }
}

static void drop_deferred(struct lock_server *s, struct lock_owner owner, bool of_whole_lease)
{
    drop_queued(&s->deferred, owner, of_whole_lease);
    drop_queued(&s->early, owner, of_whole_lease);
}

struct rivals {
    struct lock_server *server;
    struct deferred *request;
};

/* Makes the request wait for a flush from the conflicting owner's node. The requester's own node
 * needs no flush, because its releases precede the request in the same stream. */
static void note_rival(void *context, const struct lock_listing *rival)
{
    const struct rivals *r = context;
    if (rival->owner.lease != r->request->owner.lease) {
        size_t position = position_of_lease(r->server, rival->owner.lease);
        r->request->links |= UINT32_C(1) << position;
        r->server->links[position].flush_wanted = r->request->flush_token;
    }
}

static void submit_request(struct lock_server *s, struct deferred *d)
{
    CHECK(s->unclaimed_count == 0);
    d->flush_token = ++s->flush_token;
    for (size_t i = 0; i < d->count && d->policy != LOCK_WAIT; i++) {
        lock_table_list_rivals(s->table, d->owner, d->locks[i], note_rival, &(struct rivals){s, d});
    }
    if (d->links != 0) {
        TAILQ_INSERT_TAIL(&s->deferred, d, entry);
    } else {
        run_request(s, d);
    }
}

static struct deferred *read_request(struct lock_owner owner, const struct lock_record *record)
{
    size_t count = record->rest.size / LOCK_ENCODED_SIZE;
    struct deferred *d = mem_alloc(sizeof *d + count * sizeof d->locks[0]);
    *d = (struct deferred){.owner = owner,
                           .token = record->token,
                           .policy = (enum lock_policy)record->code,
                           .count = count};
    struct cursor in = cursor_of(record->rest);
    for (size_t i = 0; i < count; i++) {
        d->locks[i] = lock_read(&in);
    }
    return d;
}

static void take_acquire(struct lock_server *s, struct lock_owner owner,
                         const struct lock_record *record)
{
    struct deferred *d = read_request(owner, record);
    if (s->unclaimed_count > 0) {
        TAILQ_INSERT_TAIL(&s->early, d, entry);
    } else {
        submit_request(s, d);
    }
}

/* The table has all locks of the link's inherited lease, or that lease has ended. */
static void end_claims(struct lock_server *s, struct link *l)
{
    CHECK(l->claims_until_ms != 0);
    CHECK(s->unclaimed_count > 0);
    l->claims_until_ms = 0;
    if (--s->unclaimed_count > 0) {
        return;
    }
    for (struct deferred *d = TAILQ_FIRST(&s->early), *next; d != NULL; d = next) {
        next = TAILQ_NEXT(d, entry);
        TAILQ_REMOVE(&s->early, d, entry);
        submit_request(s, d);
    }
}

/* Takes a record of a link whose claims are not complete. False: the node has broken the protocol. */
static bool take_claim(struct lock_server *s, struct link *l, const struct lock_record *record)
{
    if (record->kind == LOCK_RECORD_CLAIMED) {
        lock_table_raise_floor(s->table, record->index);
        end_claims(s, l);
        return true;
    }
    if (record->kind != LOCK_RECORD_CLAIM) {
        return false;
    }
    struct deferred *d = read_request((struct lock_owner){l->lease, record->session}, record);
    d->policy = LOCK_NOWAIT;
    s->is_claiming = true;
    run_request(s, d);
    s->is_claiming = false;
    return !l->claim_refused;
}

static void take_release(struct lock_server *s, struct lock_owner owner,
                         const struct lock_record *record)
{
    lock_table_cancel(s->table, owner);
    for (struct cursor in = cursor_of(record->rest); in.size > 0;) {
        lock_table_release(s->table, owner, lock_read(&in), record->index);
    }
}

/* False: the node has broken the protocol. */
static bool take_records(struct lock_server *s, struct link *l)
{
    struct lock_record record;
    enum lock_stream_input input;
    while ((input = lock_stream_next(&l->stream, &record)) == LOCK_STREAM_RECORD) {
        const struct lock_owner owner = {l->lease, record.session};
        if (l->claims_until_ms != 0) {
            if (!take_claim(s, l, &record)) {
                return false;
            }
        } else if (record.kind == LOCK_RECORD_FLUSHED) {
            run_deferred(s, l, record.token);
        } else if (record.kind == LOCK_RECORD_ACQUIRE || record.kind == LOCK_RECORD_RELEASE) {
            drop_deferred(s, owner, false);
            (record.kind == LOCK_RECORD_ACQUIRE ? take_acquire : take_release)(s, owner, &record);
        } else {
            return false;
        }
    }
    return input == LOCK_STREAM_EMPTY;
}

/* --- the interface --- */

struct lock_server *lock_server_open(const struct lock_server_host *host, uint64_t seed)
{
    struct lock_server *s = mem_zalloc(sizeof *s);
    s->host = *host;
    s->table = lock_table_open(&(struct lock_table_options){on_answer, s, seed, 0});
    TAILQ_INIT(&s->deferred);
    TAILQ_INIT(&s->early);
    return s;
}

void lock_server_close(struct lock_server *s)
{
    if (s == NULL) {
        return;
    }
    for (size_t i = 0; i < s->link_count; i++) {
        drop_deferred(s, (struct lock_owner){.lease = s->links[i].lease}, true);
        lock_stream_deinit(&s->links[i].stream);
    }
    CHECK(TAILQ_EMPTY(&s->deferred));
    CHECK(TAILQ_EMPTY(&s->early));
    lock_table_close(s->table);
    mem_free(s);
}

bool lock_server_inherit(struct lock_server *s, const struct lock_inheritance *inherited)
{
    CHECK(inherited->lease != 0);
    CHECK(inherited->until_ms != 0);
    struct link *l = find_link(s, inherited->node);
    l = l != NULL ? l : add_link(s, inherited->node);
    if (l == NULL || l->lease != 0) {
        return false;
    }
    s->term = inherited->term;
    s->unclaimed_count++;
    l->lease = inherited->lease;
    l->claims_until_ms = inherited->until_ms;
    if (l->state == ENDED) { /* otherwise the node has asked for a new lease, which ends this one */
        set_state(l, OFFERED);
    }
    return true;
}

void lock_server_unlinked(struct lock_server *s, uint64_t node)
{
    struct link *l = find_link(s, node);
    if (l != NULL && l->claims_until_ms != 0 && (l->state == OFFERED || l->state == LIVE)) {
        set_state(l, ENDED);
    }
}

void lock_server_committed(struct lock_server *s, uint64_t index)
{
    lock_table_raise_floor(s->table, index);
}

/* Handles a node's reaction to an offer. Returns whether the message needs no further handling. A
 * claim counts only in its term, or a node could hold its lease at two leaders. */
static bool take_reaction(struct lock_server *s, struct link *l, const struct lock_message *message)
{
    if (message->kind == LOCK_MESSAGE_ENDED ||
        (message->kind == LOCK_MESSAGE_LEAVE && message->lease == l->lease)) {
        set_state(l, ENDED);
        return true;
    }
    if (message->kind == LOCK_MESSAGE_PING && message->lease == l->lease &&
        message->timeout_ms == (uint32_t)s->term) {
        set_state(l, LIVE);
        l->token = message->token;
        l->timeout_ms = s->host.timeout_ms(s->host.context, l->node);
        l->stamp_ms = 0;
        return false;
    }
    return message->lease == l->lease;
}

void lock_server_receive(struct lock_server *s, uint64_t node, const struct lock_message *message,
                         uint64_t now_ms)
{
    struct link *known = find_link(s, node);
    if ((known != NULL && known->state == OFFERED && take_reaction(s, known, message)) ||
        message->kind == LOCK_MESSAGE_ENDED) {
        return;
    }
    struct link *l = link_of_message(s, node, message);
    if (l == NULL || l->state == ENDED ||
        (message->lease != 0 && (l->state != LIVE || message->lease != l->lease))) {
        s->host.send(s->host.context, node,
                     &(struct lock_message){.kind = LOCK_MESSAGE_ENDED, .token = message->token});
        return;
    }
    l->heard_ms = now_ms;
    /* A lease follows a raised timeout. It keeps a higher one, on which its node may rely (L5). */
    uint64_t timeout_ms = l->timeout_ms != 0 ? s->host.timeout_ms(s->host.context, node) : 0;
    l->timeout_ms = timeout_ms > l->timeout_ms ? timeout_ms : l->timeout_ms;
    l->stamp_ms = message->stamp_ms > l->stamp_ms ? message->stamp_ms : l->stamp_ms;
    l->reply_due |= message->kind == LOCK_MESSAGE_PING;
    if (message->kind == LOCK_MESSAGE_LEAVE ||
        (message->lease != 0 &&
         !(lock_stream_receive(&l->stream, message, now_ms) && take_records(s, l)))) {
        set_state(l, ENDED);
    }
}

void lock_server_linked(struct lock_server *s, uint64_t node)
{
    struct link *l = find_link(s, node);
    if (l != NULL) {
        lock_stream_rewind(&l->stream);
    }
}

static void flush_link(struct lock_server *s, struct link *l, uint64_t now_ms)
{
    if (l->flush_wanted > l->flush_asked) {
        l->flush_asked = l->flush_wanted;
        lock_record_put(&l->stream.out,
                        &(struct lock_record){.kind = LOCK_RECORD_FLUSH, .token = l->flush_asked},
                        NULL, 0);
    }
    if (l->index_granted > l->index_announced) {
        l->index_announced = l->index_granted;
        s->host.announce(s->host.context, l->node, l->index_announced);
    }
    struct lock_message message = {.kind = LOCK_MESSAGE_REPLY,
                                   .token = l->token,
                                   .lease = l->lease,
                                   .stamp_ms = l->stamp_ms,
                                   .timeout_ms = l->timeout_ms};
    while (lock_stream_fill(&l->stream, &message, now_ms) || l->reply_due) {
        l->reply_due = false;
        s->host.send(s->host.context, l->node, &message);
    }
}

void lock_server_flush(struct lock_server *s, uint64_t now_ms)
{
    for (size_t i = 0; i < s->link_count; i++) {
        struct link *l = &s->links[i];
        if (now_ms >= expiry_ms(l)) {
            set_state(l, ENDED);
        } else if (l->state == LIVE) {
            flush_link(s, l, now_ms);
        } else if (l->state == OFFERED && now_ms >= l->offer_ms) {
            l->offer_ms = now_ms + OFFER_MS;
            s->host.send(s->host.context, l->node,
                         &(struct lock_message){.kind = LOCK_MESSAGE_PING, .lease = l->lease});
        }
    }
}

uint64_t lock_server_deadline_ms(const struct lock_server *s)
{
    uint64_t at = UINT64_MAX;
    for (size_t i = 0; i < s->link_count; i++) {
        uint64_t resend_ms = s->links[i].state == OFFERED
                                 ? s->links[i].offer_ms
                                 : lock_stream_deadline_ms(&s->links[i].stream);
        at = resend_ms < at ? resend_ms : at;
        at = expiry_ms(&s->links[i]) < at ? expiry_ms(&s->links[i]) : at;
    }
    return at;
}

bool lock_server_next_order(const struct lock_server *s, struct lock_lease_order *out)
{
    for (size_t i = 0; i < s->link_count; i++) {
        const struct link *l = &s->links[i];
        if (l->state == TAKING || (l->state == ENDED && l->lease != 0)) {
            *out = (struct lock_lease_order){l->node, l->state == ENDED ? l->lease : 0};
            return true;
        }
    }
    return false;
}

/* A new lease goes to the link's current token, even if an earlier token asked for it. This is
 * safe because no node knows the lease yet. */
void lock_server_applied(struct lock_server *s, struct lock_lease_order order, uint64_t index)
{
    struct link *l = find_link(s, order.node);
    if (l == NULL) {
        return; /* the link was reused for another node; the new lease has no locks */
    }
    CHECK(l->state != LIVE);
    CHECK(order.lease == 0 || order.lease == l->lease);
    lock_table_raise_floor(s->table, index);
    if (l->lease != 0) {
        drop_deferred(s, (struct lock_owner){.lease = l->lease}, true);
        lock_table_end_lease(s->table, l->lease, index);
        run_deferred(s, l, UINT64_MAX);
    }
    if (l->claims_until_ms != 0) {
        end_claims(s, l);
    }
    l->lease = order.lease == 0 ? index : 0;
    if (l->lease != 0 && l->state == TAKING) {
        set_state(l, LIVE);
        l->reply_due = true;
    }
}

const struct lock_table *lock_server_table(const struct lock_server *s)
{
    return s->table;
}

uint64_t lock_server_node_of(const struct lock_server *s, uint64_t lease)
{
    return s->links[position_of_lease(s, lease)].node;
}
