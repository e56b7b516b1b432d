/* SPDX-License-Identifier: Apache-2.0 */
/* The retry and failover loop of the client's unary and streaming gRPC calls. */
#include "cli/client/cluster_client.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/mem.h"
#include "cli/client/retry.h"
#include "cli/client/shared_address.h"
#include "proto/tidemark/v1/admin.pb-c.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"
#include "rpc/tls_context.h"

enum {
    CONNECT_MS = 1000,
    QUICK_ATTEMPT_MS = 3000,
    EXPLAIN_MS = 1000,
    STEP_MS = 100,
    HANG_REPORT_MS = 10 * 1000,
    PROBE_EVERY_MS = 300,
};

/* What the client knows about the hangs of one endpoint. */
struct hang_watch {
    struct cluster *cluster;
    size_t endpoint;
    bool insists;       /* calls that were sent wait for the node */
    bool has_rows;      /* attempt_rows() decides whether to leave, and reports */
    bool has_hung;      /* since a caller last cleared this */
    uint64_t report_ms; /* the earliest time of the next report */
};

struct cluster {
    struct endpoint_list endpoints;
    struct grpc_channel *channels[ENDPOINTS_MAX]; /* owned; NULL: not needed yet */
    struct grpc_blocking *blocking;
    struct tls_context *tls; /* owned; NULL: no TLS */
    uint64_t timeout_ms;
    const char *authorization;
    void (*on_hang)(void *owner, const char *address, bool waits);
    void *owner;
    struct hang_watch watches[ENDPOINTS_MAX];
    struct {
        struct grpc_channel *channel; /* owned; may be NULL */
        size_t endpoint;
        struct grpc_pending call;
        uint64_t start_ms;
    } probe;
};

/* What all attempts of one call share. */
struct trial {
    struct cluster *cluster;
    uint64_t deadline_ms;
    unsigned failures;  /* consecutive failed attempts */
    size_t unreachable; /* consecutive connection failures at endpoints that the user gave */
    bool ambiguous;
    struct err response; /* the last failure that a live node gave; ERR_OK: there was none */
    size_t responder;    /* the endpoint that gave 'response' */
    char leader[LIMIT_ADDRESS_SIZE_MAX + 1]; /* the leader's address in 'response', or empty */
    bool has_id;                             /* the request belongs to a session */
    bool needs_new_id; /* the session would answer a retry with the same refusal */
};

enum err_code cluster_open(const struct cluster_options *options, struct cluster **out,
                           struct err *e)
{
    struct cluster *c = mem_zalloc(sizeof *c);
    c->timeout_ms = options->timeout_ms;
    c->authorization = options->authorization;
    c->on_hang = options->on_hang;
    c->owner = options->owner;
    for (size_t i = 0; i < ENDPOINTS_MAX; i++) {
        c->watches[i] = (struct hang_watch){.cluster = c, .endpoint = i};
    }
    enum err_code code = endpoint_list_parse(&c->endpoints, options->endpoints, e);
    if (code == ERR_OK) {
        code = grpc_blocking_open(&c->blocking, e);
    }
    if (code != ERR_OK) {
        mem_free(c);
        return code;
    }
    *out = c;
    return ERR_OK;
}

static void end_probe(struct cluster *c)
{
    grpc_pending_clear(&c->probe.call);
    grpc_channel_close(c->probe.channel);
    c->probe.channel = NULL;
}

void cluster_close(struct cluster *c)
{
    if (c == NULL) {
        return;
    }
    for (size_t i = 0; i < ENDPOINTS_MAX; i++) {
        grpc_channel_close(c->channels[i]);
    }
    end_probe(c);
    grpc_blocking_close(c->blocking);
    tls_context_close(c->tls);
    mem_free(c);
}

enum err_code cluster_use_tls(struct cluster *c, const char *ca_file, struct err *e)
{
    CHECK(c->tls == NULL);
    for (size_t i = 0; i < ENDPOINTS_MAX; i++) {
        grpc_channel_close(c->channels[i]);
        c->channels[i] = NULL;
    }
    return tls_context_open_client(ca_file, &c->tls, e);
}

bool cluster_login_has_failed(const struct cluster *c)
{
    for (size_t i = 0; c != NULL && i < ENDPOINTS_MAX; i++) {
        if (c->channels[i] != NULL && grpc_channel_login_has_failed(c->channels[i])) {
            return true;
        }
    }
    return false;
}

struct tls_context *cluster_tls(struct cluster *c)
{
    return c->tls;
}

struct endpoint_list *cluster_endpoints(struct cluster *c)
{
    return &c->endpoints;
}

struct grpc_blocking *cluster_loop(struct cluster *c)
{
    return c->blocking;
}

uint64_t cluster_now_ms(struct cluster *c)
{
    return grpc_blocking_now_ms(c->blocking);
}

/* --- channels, and nodes that hang --- */

static void report_hang(struct hang_watch *w, bool waits)
{
    struct cluster *c = w->cluster;
    if (c->on_hang != NULL && cluster_now_ms(c) >= w->report_ms) {
        w->report_ms = cluster_now_ms(c) + HANG_REPORT_MS;
        c->on_hang(c->owner, c->endpoints.addresses[w->endpoint], waits);
    }
}

static bool leaves_hung(void *watch, bool has_sent_calls)
{
    struct hang_watch *w = watch;
    bool has_other = w->cluster->endpoints.given > 1 || w->endpoint > 0;
    bool leaves = has_other && !(has_sent_calls && (w->insists || w->has_rows));
    w->has_hung = true;
    if (leaves || !has_other || !w->has_rows) {
        report_hang(w, !leaves);
    }
    return leaves;
}

void cluster_insist(struct cluster *c, size_t endpoint, bool insists)
{
    c->watches[endpoint].insists = insists;
}

struct grpc_channel_options cluster_channel_options(struct cluster *c, size_t endpoint)
{
    return (struct grpc_channel_options){
        .loop = grpc_blocking_loop(c->blocking),
        .address = c->endpoints.addresses[endpoint],
        .authorization = c->authorization,
        .connect_ms = CONNECT_MS,
        .tls = c->tls,
        .leaves_hung = leaves_hung,
        .context = &c->watches[endpoint],
    };
}

static bool on_probe_hung(void *watch, bool has_sent_calls)
{
    (void)has_sent_calls;
    report_hang(watch, true);
    return false;
}

void cluster_probe(struct cluster *c, size_t endpoint)
{
    if (c->probe.channel == NULL || c->probe.endpoint != endpoint) {
        struct grpc_channel_options options = cluster_channel_options(c, endpoint);
        options.authorization = NULL;
        options.leaves_hung = on_probe_hung;
        end_probe(c);
        c->probe.endpoint = endpoint;
        if (grpc_channel_open(&options, &c->probe.channel, NULL) != ERR_OK) {
            return;
        }
    }
    uint64_t age_ms = cluster_now_ms(c) - c->probe.start_ms;
    if (c->probe.call.outcome.unprocessed && age_ms >= CONNECT_MS) {
        report_hang(&c->watches[endpoint], true); /* not even its kernel answers */
    }
    if (c->probe.call.call == NULL && age_ms >= PROBE_EVERY_MS) {
        c->probe.start_ms += age_ms;
        grpc_pending_start(&c->probe.call, c->probe.channel,
                           &(struct grpc_call_request){.path = "/grpc.health.v1.Health/Check"});
    }
    cluster_wait(c, 1);
}

struct grpc_channel *cluster_channel(struct cluster *c, size_t endpoint, struct err *e)
{
    CHECK(endpoint < c->endpoints.count);
    if (c->channels[endpoint] == NULL) {
        struct grpc_channel_options options = cluster_channel_options(c, endpoint);
        if (grpc_channel_open(&options, &c->channels[endpoint], e) != ERR_OK) {
            return NULL;
        }
    }
    return c->channels[endpoint];
}

void cluster_start(struct cluster *c, size_t endpoint, const struct cluster_request *request,
                   uint64_t timeout_ms, struct grpc_pending *p)
{
    struct grpc_channel *channel = cluster_channel(c, endpoint, NULL);
    CHECK(channel != NULL); /* the list holds only valid addresses */
    grpc_pending_start(p, channel,
                       &(struct grpc_call_request){.path = request->path,
                                                   .message = request->message,
                                                   .deadline_ms = cluster_now_ms(c) + timeout_ms});
}

uint64_t cluster_timeout_ms(const struct cluster *c)
{
    return c->timeout_ms;
}

void cluster_limit_timeout(struct cluster *c, uint64_t timeout_ms)
{
    if (timeout_ms < c->timeout_ms) {
        c->timeout_ms = timeout_ms;
    }
}

void cluster_wait(struct cluster *c, uint64_t ms)
{
    uint64_t end = cluster_now_ms(c) + ms;
    for (;;) {
        uint64_t now = cluster_now_ms(c);
        if (now >= end) {
            return;
        }
        grpc_blocking_step(c->blocking, (unsigned)(end - now));
    }
}

/* --- attempts --- */

static struct trial begin_trial(struct cluster *c)
{
    return (struct trial){.cluster = c, .deadline_ms = cluster_now_ms(c) + c->timeout_ms};
}

/* Returns the deadline of the next attempt, on the event loop's clock. */
static uint64_t attempt_deadline_ms(const struct trial *t, enum cluster_manner manner)
{
    uint64_t soon = cluster_now_ms(t->cluster) + QUICK_ATTEMPT_MS;
    return manner == CLUSTER_QUICK && soon < t->deadline_ms ? soon : t->deadline_ms;
}

/* Appends a node's status message to the error, such as how many voters the node reaches. */
static void explain(const struct trial *t, struct err *e)
{
    struct cluster *c = t->cluster;
    struct grpc_call_request call = {.path = "/tidemark.v1.Admin/NodeStatus",
                                     .deadline_ms = cluster_now_ms(c) + EXPLAIN_MS};
    struct buf reply = {0};
    ProtobufCMessage *message = NULL;
    if (grpc_client_call_sync(c->blocking, c->channels[t->responder], &call, &reply, NULL, NULL) ==
            ERR_OK &&
        cluster_unpack(&tidemark__v1__node_status_response__descriptor, buf_bytes(&reply), &message,
                       NULL) == ERR_OK) {
        const Tidemark__V1__NodeStatusResponse *n = (Tidemark__V1__NodeStatusResponse *)message;
        size_t size = strlen(e->text);
        if (n->self != NULL && n->message[0] != '\0' && strstr(e->text, n->message) == NULL) {
            (void)snprintf(e->text + size, sizeof e->text - size, " (node %s: %s)", n->self->name,
                           n->message);
        }
        shared_address_explain(n, c->endpoints.addresses[t->responder], t->leader, e);
        protobuf_c_message_free_unpacked(message, NULL);
    }
    buf_deinit(&reply);
}

/* Sets the timeout error. It prefers a live node's last response, which is more informative than a
 * failure to reach a dead node. */
static void give_up(const struct trial *t, struct err *e)
{
    if (t->response.code != ERR_OK) {
        *e = t->response;
        explain(t, e);
    }
    (void)err_wrap(e, "timed out after %" PRIu64 " ms (--timeout)", t->cluster->timeout_ms);
    e->code = ERR_DEADLINE;
}

/* Handles a failed attempt. Waits and returns true if the call should be retried. Otherwise 'e' has
 * the final error. */
static bool try_again(struct trial *t, size_t endpoint, const struct grpc_outcome *outcome,
                      struct err *e)
{
    struct cluster *c = t->cluster;
    enum retry_verdict verdict = retry_judge(outcome->status);
    if (verdict == RETRY_NEVER) {
        return false;
    }
    t->ambiguous = t->ambiguous || retry_may_have_happened(outcome->status, outcome->no_effect);
    /* Count only the user's endpoints. A redirect may name a dead leader while the node that sent
     * it is alive. */
    size_t given = endpoint < c->endpoints.given ? 1 : 0;
    /* A node that hangs may come back before the timeout. */
    bool is_absent = outcome->unprocessed && !c->watches[endpoint].has_hung;
    t->unreachable = is_absent ? t->unreachable + given : 0;
    t->failures++;
    if (!outcome->unprocessed && !c->watches[endpoint].has_hung &&
        outcome->status != GRPC_DEADLINE_EXCEEDED) {
        (void)err_set(&t->response, grpc_status_to_err(outcome->status), "%s: %s",
                      grpc_status_name(outcome->status), outcome->message);
        t->responder = endpoint;
        (void)snprintf(t->leader, sizeof t->leader, "%s", outcome->leader);
    }
    if (t->unreachable >= c->endpoints.given) {
        (void)err_set(e, ERR_UNAVAILABLE, "no node can be reached: %s%s", outcome->message,
                      grpc_channel_tls_has_failed(c->channels[endpoint])
                          ? ""
                          : "; check that a node is running at --endpoints");
        return false;
    }
    bool named = outcome->leader[0] != '\0' && t->failures == 1;
    if (verdict == RETRY_ELSEWHERE) {
        endpoint_list_failed(&c->endpoints, endpoint, outcome->leader);
    }
    uint64_t delay = named || is_absent ? 0 : retry_delay_ms(t->failures);
    if (cluster_now_ms(c) + delay >= t->deadline_ms) {
        give_up(t, e);
        return false;
    }
    cluster_wait(c, delay);
    return true;
}

/* A write of rows whose first node hangs, and its repeats on the other nodes. */
struct rows_attempt {
    struct grpc_pending first, repeat;
    size_t endpoint, repeat_endpoint;
    bool is_refused; /* a repeat could store rows twice */
};

static bool has_succeeded(const struct grpc_pending *p)
{
    return p->is_done && p->outcome.status == GRPC_OK;
}

static void repeat_rows(struct trial *t, struct rows_attempt *a,
                        const struct grpc_call_request *call)
{
    struct cluster *c = t->cluster;
    const struct grpc_outcome *last = &a->repeat.outcome;
    if (a->repeat.is_done && retry_judge(last->status) == RETRY_NEVER) {
        a->is_refused = true;
        report_hang(&c->watches[a->endpoint], true);
        return;
    }
    cluster_wait(c, a->repeat.is_done ? STEP_MS : 0);
    a->repeat_endpoint = (a->repeat_endpoint + 1) % c->endpoints.given;
    if (a->repeat_endpoint == a->endpoint || a->first.is_done) {
        return;
    }
    struct buf message = {0};
    buf_put_bytes(&message, call->message);
    wire_put_uint(&message, PB_WRITE_LINES_REQUEST_REPEATED, 1);
    cluster_start(c, a->repeat_endpoint,
                  &(struct cluster_request){.path = call->path, .message = buf_bytes(&message)},
                  c->timeout_ms, &a->repeat);
    buf_deinit(&message);
    t->ambiguous = true;
}

/* Makes one attempt of CLUSTER_ROWS at the current endpoint. */
static enum err_code attempt_rows(struct trial *t, const struct grpc_call_request *call,
                                  struct buf *answer, struct grpc_outcome *outcome, struct err *e)
{
    struct cluster *c = t->cluster;
    struct rows_attempt a = {.endpoint = c->endpoints.current,
                             .repeat_endpoint = c->endpoints.current};
    struct hang_watch *w = &c->watches[a.endpoint];
    bool was_ambiguous = t->ambiguous;
    w->has_rows = true;
    grpc_pending_start(&a.first, c->channels[a.endpoint], call);
    while (!a.first.is_done && !has_succeeded(&a.repeat)) {
        if (w->has_hung && !a.is_refused && a.repeat.call == NULL) {
            repeat_rows(t, &a, call);
        }
        grpc_blocking_step(c->blocking, STEP_MS);
    }
    /* A repeat that is still open must not land after the caller's next write. */
    while (has_succeeded(&a.first) && a.repeat.call != NULL) {
        grpc_blocking_step(c->blocking, STEP_MS);
    }
    w->has_rows = false;
    t->ambiguous = a.is_refused ? was_ambiguous : t->ambiguous;
    const struct grpc_pending *result = has_succeeded(&a.repeat) ? &a.repeat : &a.first;
    *outcome = result->outcome;
    if (has_succeeded(result)) {
        buf_put_bytes(answer, buf_bytes(&result->reply));
    }
    if (!a.first.is_done) {
        report_hang(w, false);
        c->endpoints.current = a.repeat_endpoint;
    }
    if (!a.first.is_done || (w->has_hung && outcome->status == GRPC_DEADLINE_EXCEEDED)) {
        grpc_channel_abandon(c->channels[a.endpoint]);
    }
    grpc_pending_clear(&a.first);
    grpc_pending_clear(&a.repeat);
    return grpc_outcome_err(outcome, e);
}

enum err_code cluster_call(struct cluster *c, const struct cluster_request *request,
                           struct buf *answer, bool *ambiguous, struct err *e)
{
    return cluster_call_repeating(c, request, request->message, answer, ambiguous, e);
}

static enum err_code run_trial(struct trial *t, const struct cluster_request *request,
                               struct bytes repeat, struct buf *answer, struct err *e)
{
    struct cluster *c = t->cluster;
    struct grpc_call_request call = {.path = request->path};
    for (;;) {
        size_t endpoint = c->endpoints.current;
        struct grpc_outcome outcome = {0};
        struct grpc_channel *channel = cluster_channel(c, endpoint, e);
        if (channel == NULL) {
            return e->code;
        }
        call.message = t->ambiguous ? repeat : request->message;
        call.deadline_ms = attempt_deadline_ms(t, request->manner);
        c->watches[endpoint].has_hung = false;
        enum err_code code =
            request->manner == CLUSTER_ROWS
                ? attempt_rows(t, &call, answer, &outcome, e)
                : grpc_client_call_sync(c->blocking, channel, &call, answer, &outcome, e);
        if (code == ERR_OK || !try_again(t, endpoint, &outcome, e)) {
            return code == ERR_OK ? ERR_OK : e->code;
        }
        t->needs_new_id = t->has_id && !t->ambiguous && retry_judge(outcome.status) == RETRY_LATER;
        if (t->needs_new_id) {
            return code;
        }
    }
}

enum err_code cluster_call_repeating(struct cluster *c, const struct cluster_request *request,
                                     struct bytes repeat, struct buf *answer, bool *ambiguous,
                                     struct err *e)
{
    struct trial trial = begin_trial(c);
    enum err_code code = run_trial(&trial, request, repeat, answer, e);
    if (ambiguous != NULL) {
        *ambiguous = trial.ambiguous;
    }
    return code;
}

/* One attempt at a stream. */
struct stream {
    struct cluster *cluster;
    struct grpc_client_call *call; /* NULL once the call has ended */
    size_t endpoint;
    bool is_resumed; /* see CLUSTER_RESUMED */
    cluster_take *take;
    void *context;
    struct buf taken;       /* copy of the message that take() is processing */
    bool working;           /* take() is running; the call is paused meanwhile */
    enum cluster_wish wish; /* the latest result of take() */
    bool started;           /* a message has arrived */
    bool answered;          /* a message other than an empty keepalive has arrived */
    bool used;              /* take() has consumed a message, so the stream cannot restart */
    bool stopped;           /* take() returned CLUSTER_STOP */
    uint64_t begun_ms;
    uint64_t heard_ms;
    struct grpc_outcome outcome;
    enum err_code code;
    struct err *e;
};

static void end_stream(struct stream *s, enum grpc_status status, const char *message)
{
    s->call = NULL;
    s->outcome.status = status;
    (void)snprintf(s->outcome.message, sizeof s->outcome.message, "%s", message);
    s->code =
        err_set(s->e, grpc_status_to_err(status), "%s: %s", grpc_status_name(status), message);
}

static void work_message(void *context)
{
    struct stream *s = context;
    s->wish = s->take(s->context, buf_bytes(&s->taken));
}

static void done_message(void *context)
{
    struct stream *s = context;
    s->working = false;
    s->heard_ms = cluster_now_ms(s->cluster);
    s->used = s->used || s->wish != CLUSTER_UNUSED;
    if (s->wish == CLUSTER_STOP) {
        s->stopped = true; /* run_stream() cancels the call */
    } else {
        grpc_client_call_resume(s->call);
    }
}

/* Passes a message to take() on a worker thread. take() may block for long, such as on a pipe to a
 * pager, and the event loop must keep the connection alive meanwhile. */
static void on_message(void *context, struct bytes message)
{
    struct stream *s = context;
    s->started = true;
    s->answered = s->answered || message.size > 0;
    buf_reset(&s->taken);
    buf_put_bytes(&s->taken, message);
    grpc_client_call_pause(s->call);
    s->working = true;
    grpc_blocking_submit(s->cluster->blocking, work_message, done_message, s);
}

static void on_done(void *context, const struct grpc_result *result)
{
    struct stream *s = context;
    if (result->status == GRPC_OK) {
        s->call = NULL;
        s->code = ERR_OK;
        return;
    }
    end_stream(s, result->status, result->message);
    s->outcome.unprocessed = result->unprocessed;
    (void)snprintf(s->outcome.leader, sizeof s->outcome.leader, "%s",
                   result->leader == NULL ? "" : result->leader);
}

/* Runs the event loop until the stream ends or times out. 'patience_ms' limits the wait for the
 * first message. */
static void run_stream(struct stream *s, uint64_t patience_ms)
{
    struct cluster *c = s->cluster;
    s->begun_ms = cluster_now_ms(c);
    s->heard_ms = s->begun_ms;
    while (s->call != NULL && !s->stopped) {
        cluster_insist(c, s->endpoint, s->working || (s->used && !s->is_resumed));
        uint64_t quiet = s->working ? 0 : cluster_now_ms(c) - s->heard_ms;
        if (quiet >= (s->started ? c->timeout_ms : patience_ms)) {
            grpc_client_call_cancel(s->call);
            end_stream(s, GRPC_DEADLINE_EXCEEDED, "the node sent nothing within the timeout");
            return;
        }
        uint64_t left = (s->started ? c->timeout_ms : patience_ms) - quiet;
        grpc_blocking_step(c->blocking, (unsigned)(left < 1000 ? left : 1000));
    }
    if (s->stopped && s->call != NULL) {
        grpc_client_call_cancel(s->call);
        s->call = NULL;
    }
    if (s->stopped) {
        s->code = err_set(s->e, ERR_CANCELLED, "stopped");
    }
}

/* Whether a failed stream may restart. *begun counts the attempts in which a node began to
 * respond. */
static bool may_begin_anew(struct trial *t, const struct stream *s, size_t *begun)
{
    /* A request that exceeded a resource limit would exceed it again, after the same work. */
    if (s->stopped || s->used || s->outcome.status == GRPC_RESOURCE_EXHAUSTED) {
        return false;
    }
    if (s->answered) {
        t->deadline_ms = cluster_now_ms(t->cluster) + t->cluster->timeout_ms;
        return ++*begun < t->cluster->endpoints.given;
    }
    /* Time covered by keepalives does not count toward the timeout. */
    t->deadline_ms += s->heard_ms - s->begun_ms;
    return true;
}

enum err_code cluster_stream(struct cluster *c, const struct cluster_request *request,
                             cluster_take *take, void *context, struct err *e)
{
    static const struct grpc_client_events events = {on_message, on_done};
    struct trial trial = begin_trial(c);
    size_t begun = 0;
    struct grpc_call_request call = {
        .path = request->path, .message = request->message, .streams = true};
    for (;;) {
        size_t endpoint = c->endpoints.current;
        struct stream s = {.cluster = c,
                           .endpoint = endpoint,
                           .is_resumed = request->manner == CLUSTER_RESUMED,
                           .take = take,
                           .context = context,
                           .e = e};
        struct grpc_channel *channel = cluster_channel(c, endpoint, e);
        if (channel == NULL) {
            return e->code;
        }
        s.call = grpc_channel_call(channel, &call, &events, &s);
        CHECK(s.call != NULL); /* the channel has no other call, so it cannot be full */
        c->watches[endpoint].has_hung = false;
        run_stream(&s, c->timeout_ms / 2 + 1);
        cluster_insist(c, endpoint, false);
        buf_deinit(&s.taken);
        if (s.code == ERR_OK || !may_begin_anew(&trial, &s, &begun)) {
            return s.code;
        }
        if (!try_again(&trial, endpoint, &s.outcome, e)) {
            return e->code;
        }
    }
}

/* The row count from the last message of a scan. */
struct row_count {
    bool done;
    uint64_t rows;
};

static enum cluster_wish take_count(void *context, struct bytes message)
{
    struct row_count count = {0};
    const struct wire_target fields[] = {
        wire_to_bool(PB_SCAN_RESPONSE_DONE, &count.done),
        wire_to_uint(PB_SCAN_RESPONSE_ROWS_TOTAL, &count.rows),
    };
    if (!WIRE_READ(message, fields) || !count.done) {
        return CLUSTER_UNUSED;
    }
    *(struct row_count *)context = count;
    return CLUSTER_GO_ON;
}

enum err_code cluster_count_rows(struct cluster *c, struct bytes scan, uint64_t *rows,
                                 struct err *e)
{
    struct cluster_request request = {.path = "/tidemark.v1.Data/Scan", .message = scan};
    struct row_count count = {0};
    enum err_code code = cluster_stream(c, &request, take_count, &count, e);
    if (code == ERR_OK && !count.done) {
        code = err_set(e, ERR_CORRUPT, "the node's response ended early");
    }
    *rows = count.rows;
    return code;
}

/* --- calls in a session, or to one node --- */

enum err_code cluster_ask_once(struct cluster *c, const struct cluster_request *request,
                               const ProtobufCMessageDescriptor *answer_type,
                               ProtobufCMessage **answer, bool *ambiguous, struct err *e)
{
    *ambiguous = false;
    uint64_t session = 0;
    enum err_code code = cluster_open_session(c, &session, e);
    if (code != ERR_OK) {
        return code;
    }
    struct buf message = {0};
    struct buf reply = {0};
    struct trial trial = begin_trial(c);
    trial.has_id = true;
    for (uint64_t sequence = 1; sequence == 1 || trial.needs_new_id; sequence++) {
        trial.needs_new_id = false;
        buf_reset(&message);
        size_t id = wire_begin(&message, PB_WRITE_REQUEST_ID);
        wire_put_uint(&message, PB_REQUEST_ID_SESSION, session);
        wire_put_uint(&message, PB_REQUEST_ID_SEQUENCE, sequence);
        wire_put_uint(&message, PB_REQUEST_ID_SEQUENCE_OPEN, sequence);
        wire_end(&message, id);
        buf_put_bytes(&message, request->message);
        struct cluster_request call = *request;
        call.message = buf_bytes(&message);
        code = run_trial(&trial, &call, call.message, &reply, e);
    }
    *ambiguous = trial.ambiguous;
    if (code == ERR_OK) {
        code = cluster_unpack(answer_type, buf_bytes(&reply), answer, e);
    }
    buf_deinit(&message);
    buf_deinit(&reply);
    return code;
}

enum err_code cluster_ask_one(struct cluster *c, size_t endpoint,
                              const struct cluster_request *request,
                              const ProtobufCMessageDescriptor *answer_type,
                              ProtobufCMessage **answer, struct err *e)
{
    struct trial trial = begin_trial(c);
    struct grpc_call_request call = {
        .path = request->path,
        .message = request->message,
        .deadline_ms = attempt_deadline_ms(&trial, request->manner),
    };
    struct grpc_channel *channel = cluster_channel(c, endpoint, e);
    if (channel == NULL) {
        return ERR_IO;
    }
    struct buf reply = {0};
    enum err_code code = grpc_client_call_sync(c->blocking, channel, &call, &reply, NULL, e);
    if (code == ERR_OK) {
        code = cluster_unpack(answer_type, buf_bytes(&reply), answer, e);
    }
    buf_deinit(&reply);
    return code;
}
