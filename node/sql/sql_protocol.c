/* SPDX-License-Identifier: Apache-2.0 */
/* The message loop of a PostgreSQL connection: dispatches simple and extended queries, and handles
 * timeouts and termination. */
#include "node/sql/sql_protocol.h"

#include <stdio.h>
#include <sys/socket.h>

#include "base/check.h"
#include "base/mem.h"
#include "node/sql/sql_protocol_state.h"

static const struct sql_ending slow_startup = {
    SQLSTATE_PROTOCOL_VIOLATION,
    "terminating connection because its startup message or login did not come within 10 s", NULL};
static const struct sql_ending crowded_startup = {
    SQLSTATE_TOO_MANY_CONNECTIONS,
    "terminating connection because it has not logged in and no connection is free", NULL};
static const struct sql_ending idle_endings[] = {
    [SQL_IDLE_SESSION] = {SQLSTATE_IDLE_SESSION_TIMEOUT,
                          "terminating connection due to idle-session timeout", NULL},
    [SQL_IDLE_IN_TRANSACTION] = {SQLSTATE_IDLE_IN_TRANSACTION_SESSION_TIMEOUT,
                                 "terminating connection due to idle-in-transaction timeout",
                                 "Commit sooner, or raise idle_in_transaction_session_timeout."},
    [SQL_IDLE_TRANSACTION_TIMEOUT] = {SQLSTATE_TRANSACTION_TIMEOUT,
                                      "terminating connection due to transaction timeout",
                                      "Commit sooner, or raise transaction_timeout."},
};
static const struct sql_ending invalid_message = {SQLSTATE_PROTOCOL_VIOLATION,
                                                  "invalid frontend message", NULL};

static const unsigned allowed[] = {
    [PROTOCOL_STARTING] = 1U << PROTOCOL_READY | 1U << PROTOCOL_ENDED,
    [PROTOCOL_READY] = 1U << PROTOCOL_SKIPPING | 1U << PROTOCOL_READY | 1U << PROTOCOL_ENDED,
    [PROTOCOL_SKIPPING] = 1U << PROTOCOL_READY | 1U << PROTOCOL_ENDED,
    [PROTOCOL_ENDED] = 0,
};

static void set_state(struct sql_protocol *p, enum protocol_state next)
{
    CHECK((allowed[p->state] & 1U << next) != 0);
    p->state = next;
}

static uint64_t monotonic_ms(const struct sql_protocol *p)
{
    return p->options.backend.monotonic_ms(p->options.backend.self);
}

/* --- input and output --- */

static bool keep_waiting(void *owner)
{
    struct sql_protocol *p = owner;
    p->stalled_ms += PG_STREAM_WAIT_MS;
    return !p->interrupted && p->stalled_ms < SQL_LIMIT_STALLED_MS;
}

static bool may_buffer(void *owner, size_t capacity)
{
    struct sql_protocol *p = owner;
    size_t size = capacity > PG_STREAM_BUFFER_SIZE ? capacity : 0;
    const struct sql_memory_pool *full =
        sql_pool_resize(p->options.backend.pool, p->input_size, size);
    if (full != NULL) {
        p->full_pool = full;
        return false;
    }
    p->input_size = size;
    return true;
}

enum err_code sql_protocol_read(struct sql_protocol *p, struct pg_message *out)
{
    enum err_code code = pg_stream_read(&p->stream, false, SQL_LIMIT_MESSAGE_SIZE, out);
    if (code == ERR_INVALID) {
        sql_protocol_refuse(p, &invalid_message);
        return ERR_IO;
    }
    if (code == ERR_OK || code == ERR_IO) {
        return code;
    }
    if (!pg_stream_skip(&p->stream, out->body.size)) {
        return ERR_IO;
    }
    struct sql_error *f = &p->failure;
    if (code == ERR_RANGE) {
        *f = (struct sql_error){.state = SQLSTATE_PROGRAM_LIMIT_EXCEEDED};
        (void)snprintf(f->message, sizeof f->message,
                       "a statement or message of %zu bytes is larger than the limit of %d MiB; "
                       "split it, or use COPY",
                       out->body.size, SQL_LIMIT_STATEMENT_SIZE / LIMIT_MIB);
    } else {
        struct sql_context c = {0};
        sql_fail_pool(&c, p->full_pool);
        *f = c.error;
    }
    return code;
}

bool sql_protocol_flush(struct sql_protocol *p)
{
    if (p->is_holding) {
        return !p->output_closed;
    }
    p->stalled_ms = 0;
    p->output_closed = p->output_closed || !pg_stream_flush(&p->stream);
    buf_reset(&p->stream.out);
    if (p->stream.out.capacity > LIMIT_MIB) {
        /* Free a large buffer, because no memory limit covers an idle connection. */
        buf_deinit(&p->stream.out);
    }
    return !p->output_closed;
}

void sql_protocol_put_ready(struct sql_protocol *p)
{
    uint8_t status = (uint8_t)sql_session_status(p->session);
    pg_put_message(&p->stream.out, PG_READY, bytes_of(&status, 1));
    (void)sql_protocol_flush(p);
}

void sql_protocol_refuse(struct sql_protocol *p, const struct sql_ending *why)
{
    if (p->output_closed) {
        return;
    }
    if (p->is_holding) {
        p->is_holding = false;
        p->stream.out.size = p->held_offset;
    }
    const struct pg_report report = {
        .severity = "FATAL", .state = why->state, .message = why->message, .hint = why->hint};
    p->options.counters->errors++;
    pg_put_report(&p->stream.out, PG_ERROR, &report);
    (void)sql_protocol_flush(p);
    p->output_closed = true;
}

/* --- requests. Each returns false if it has reported an error. --- */

static bool fail_malformed(struct sql_protocol *p, const char *name)
{
    char text[64];
    (void)snprintf(text, sizeof text, "invalid %s message", name);
    sql_session_fail(p->session, SQLSTATE_PROTOCOL_VIOLATION, text);
    return false;
}

static bool acknowledge(struct sql_protocol *p, uint8_t type)
{
    pg_end(&p->stream.out, pg_begin(&p->stream.out, type));
    return true;
}

/* Returns scratch memory that is valid until the next call. */
static void *take_scratch(struct sql_protocol *p, size_t size)
{
    buf_reset(&p->scratch);
    return buf_extend(&p->scratch, size + 1);
}

static bool on_query(struct sql_protocol *p, struct bytes body)
{
    struct cursor in = cursor_of(body);
    const char *text = pg_take_string(&in);
    if (!cursor_done(&in)) {
        return fail_malformed(p, "Query");
    }
    return sql_session_query(p->session, bytes_of(text, body.size - 1));
}

static bool on_parse(struct sql_protocol *p, struct bytes body)
{
    struct pg_parse parse;
    if (!pg_read_parse(body, &parse)) {
        return fail_malformed(p, "Parse");
    }
    uint32_t *oids = take_scratch(p, parse.type_count * sizeof *oids);
    for (size_t i = 0; i < parse.type_count; i++) {
        oids[i] = pg_take_u32(&parse.types);
    }
    return sql_session_parse(p->session, parse.name, bytes_str(parse.text), oids,
                             parse.type_count) &&
           acknowledge(p, PG_PARSE_COMPLETE);
}

static bool on_bind(struct sql_protocol *p, struct bytes body)
{
    struct pg_bind bind;
    if (!pg_read_bind(body, &bind)) {
        return fail_malformed(p, "Bind");
    }
    size_t format_count = bind.result_formats.count;
    struct sql_argument *arguments =
        take_scratch(p, (bind.value_count * sizeof *arguments) + (format_count * sizeof(bool)));
    bool *binary = (bool *)(arguments + bind.value_count);
    for (size_t i = 0; i < bind.value_count; i++) {
        struct bytes value = pg_take_value(&bind.values);
        arguments[i] = (struct sql_argument){.data = value,
                                             .null = value.data == NULL,
                                             .binary = pg_is_binary(bind.value_formats, i)};
    }
    for (size_t i = 0; i < format_count; i++) {
        binary[i] = pg_is_binary(bind.result_formats, i);
    }
    const struct sql_bind_request request = {
        .portal = bind.portal,
        .statement = bind.statement,
        .arguments = arguments,
        .argument_count = bind.value_count,
        .binary_results = binary,
        .binary_result_count = format_count,
    };
    return sql_session_bind(p->session, &request) && acknowledge(p, PG_BIND_COMPLETE);
}

static bool on_describe(struct sql_protocol *p, struct bytes body)
{
    struct pg_target target;
    struct sql_description description;
    if (!pg_read_target(body, &target)) {
        return fail_malformed(p, "Describe");
    }
    if (!(target.is_portal ? sql_session_describe_portal : sql_session_describe_statement)(
            p->session, target.name, &description)) {
        return false;
    }
    if (!target.is_portal) {
        struct buf *out = &p->stream.out;
        size_t mark = pg_begin(out, PG_PARAMETER_DESCRIPTION);
        pg_put_u16(out, (uint16_t)description.parameter_count);
        for (size_t i = 0; i < description.parameter_count; i++) {
            pg_put_u32(out, description.parameter_oids[i]);
        }
        pg_end(out, mark);
    }
    if (!sql_responses_describe(p, &description.shape)) {
        sql_session_fail(p->session, p->failure.state, p->failure.message);
        return false;
    }
    return true;
}

static bool on_execute(struct sql_protocol *p, struct bytes body)
{
    struct cursor in = cursor_of(body);
    const char *name = pg_take_string(&in);
    int32_t row_limit = (int32_t)pg_take_u32(&in);
    if (!cursor_done(&in)) {
        return fail_malformed(p, "Execute");
    }
    /* Copy the portal name, because COPY reads further messages into the buffer that holds it. */
    size_t size = strlen(name) + 1;
    name = memcpy(take_scratch(p, size), name, size);
    bool suspended = false;
    return sql_session_execute(p->session, name, row_limit > 0 ? (uint64_t)row_limit : 0,
                               &suspended) &&
           (!suspended || acknowledge(p, PG_PORTAL_SUSPENDED));
}

static bool on_close(struct sql_protocol *p, struct bytes body)
{
    struct pg_target target;
    if (!pg_read_target(body, &target)) {
        return fail_malformed(p, "Close");
    }
    (target.is_portal ? sql_session_close_portal : sql_session_close_statement)(p->session,
                                                                                target.name);
    return acknowledge(p, PG_CLOSE_COMPLETE);
}

static bool on_flush(struct sql_protocol *p, struct bytes body)
{
    (void)body;
    return sql_protocol_flush(p);
}

static bool on_sync(struct sql_protocol *p, struct bytes body)
{
    (void)body;
    return sql_session_sync(p->session);
}

static bool on_function_call(struct sql_protocol *p, struct bytes body)
{
    (void)body;
    sql_session_fail(p->session, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "the FunctionCall message is not supported");
    return false;
}

static const struct request {
    /* NULL: a leftover COPY message, which is ignored. */
    bool (*handle)(struct sql_protocol *p, struct bytes body);
    uint8_t type;
    bool ends_query; /* ReadyForQuery follows, also after an error */
} requests[] = {
    {on_bind, PG_BIND, false},
    {on_execute, PG_EXECUTE, false},
    {on_sync, PG_SYNC, true},
    {on_describe, PG_DESCRIBE, false},
    {on_query, PG_QUERY, true},
    {on_parse, PG_PARSE, false},
    {on_close, PG_CLOSE, false},
    {on_flush, PG_FLUSH, false},
    {on_function_call, PG_FUNCTION_CALL, true},
    {NULL, PG_COPY_DATA, false},
    {NULL, PG_COPY_DONE, false},
    {NULL, PG_COPY_FAIL, false},
};

/* Whether held responses may wait beyond this message. It must leave nothing behind that outlasts a
 * failed transaction. */
static bool continues_pipeline(const struct sql_protocol *p, struct pg_message message)
{
    bool parses_unnamed =
        message.type == PG_PARSE && message.body.size > 0 && message.body.data[0] == 0;
    return p->stream.out.size < PG_STREAM_BUFFER_SIZE &&
           (parses_unnamed || message.type == PG_BIND || message.type == PG_DESCRIBE ||
            message.type == PG_EXECUTE);
}

/* Dispatches one message. 'skipped': it was too large to be read. */
static void handle(struct sql_protocol *p, struct pg_message message, bool skipped)
{
    const struct request *r = requests;
    while (r < requests + SQL_COUNT(requests) && r->type != message.type) {
        r++;
    }
    if (r == requests + SQL_COUNT(requests)) {
        sql_protocol_refuse(p, &invalid_message);
        return;
    }
    if (p->is_holding && (skipped || !continues_pipeline(p, message)) &&
        !sql_session_settle(p->session)) {
        set_state(p, PROTOCOL_SKIPPING);
    }
    if (r->handle == NULL || (p->state == PROTOCOL_SKIPPING && r->type != PG_SYNC)) {
        return;
    }
    if (r->type != PG_SYNC) {
        sql_session_flush(p->session);
    }
    if (skipped) {
        sql_session_fail(p->session, p->failure.state, p->failure.message);
    }
    bool succeeded = !skipped && r->handle(p, message.body);
    if (r->ends_query) {
        set_state(p, PROTOCOL_READY);
        sql_protocol_put_ready(p);
    } else if (!succeeded) {
        set_state(p, PROTOCOL_SKIPPING);
    } else if (p->stream.out.size >= PG_STREAM_BUFFER_SIZE) {
        (void)sql_protocol_flush(p);
    }
}

/* --- the life of a connection --- */

static void set_deadline(struct sql_protocol *p, uint64_t timeout_ms, const struct sql_ending *why)
{
    atomic_store_explicit(&p->when_late, why, memory_order_relaxed);
    atomic_store_explicit(&p->deadline_ms, timeout_ms == 0 ? 0 : monotonic_ms(p) + timeout_ms,
                          memory_order_release);
}

static void set_session(struct sql_protocol *p, struct sql_session *session)
{
    pthread_mutex_lock(&p->mutex);
    struct sql_session *old = p->session;
    p->session = session;
    pthread_mutex_unlock(&p->mutex);
    sql_session_close(old);
}

/* False: the client has ended the connection. */
static bool serve_message(struct sql_protocol *p)
{
    struct pg_message message;
    p->failure.state[0] = 0;
    atomic_store_explicit(&p->busy_since_ms, 0, memory_order_relaxed);
    enum sql_idle_limit limit = SQL_IDLE_SESSION;
    uint64_t timeout_ms = sql_session_idle_timeout_ms(p->session, &limit);
    set_deadline(p, timeout_ms, &idle_endings[limit]);
    enum err_code code = sql_protocol_read(p, &message);
    atomic_store_explicit(&p->deadline_ms, 0, memory_order_relaxed);
    if (code == ERR_IO || message.type == PG_TERMINATE || p->ending != NULL) {
        return false;
    }
    atomic_store_explicit(&p->busy_since_ms, monotonic_ms(p), memory_order_relaxed);
    handle(p, message, code != ERR_OK);
    return true;
}

struct sql_protocol *sql_protocol_open(const struct sql_protocol_options *options)
{
    struct sql_protocol *p = mem_zalloc(sizeof *p);
    p->options = *options;
    int rv = pthread_mutex_init(&p->mutex, NULL);
    CHECK(rv == 0);
    pg_stream_init(&p->stream, options->fd);
    p->stream.owner = p;
    p->stream.keep_waiting = keep_waiting;
    p->stream.may_buffer = may_buffer;
    set_deadline(p, SQL_LIMIT_STARTUP_MS, &slow_startup);
    return p;
}

bool sql_protocol_run(struct sql_protocol *p)
{
    if (p->state == PROTOCOL_STARTING) {
        set_session(p, sql_startup_run(p));
    }
    if (p->state == PROTOCOL_STARTING && p->session != NULL) {
        set_state(p, PROTOCOL_READY);
        sql_protocol_put_ready(p);
    }
    bool open = p->session != NULL;
    while (open && !p->output_closed && p->ending == NULL) {
        if (atomic_load_explicit(&p->yield, memory_order_relaxed)) {
            p->yield = false;
            p->busy_since_ms = 0;
            return true;
        }
        open = serve_message(p);
    }
    set_state(p, PROTOCOL_ENDED);
    p->busy_since_ms = 0;
    /* Sending the final message must not wait for a client that reads nothing. */
    p->interrupted = true;
    const struct sql_ending *ending = p->ending;
    if (ending != NULL) {
        sql_protocol_refuse(p, ending);
    }
    bool said_why = p->output_closed;
    p->output_closed = true;
    set_session(p, NULL);
    if (said_why) {
        pg_stream_finish(&p->stream);
    }
    return false;
}

const char *sql_protocol_interruption(struct sql_protocol *p)
{
    if (p->interrupted) {
        return "the connection is being terminated";
    }
    return p->session != NULL ? sql_session_interruption(p->session) : NULL;
}

void sql_protocol_close(struct sql_protocol *p)
{
    p->output_closed = true;
    set_session(p, NULL);
    (void)may_buffer(p, 0);
    pg_stream_deinit(&p->stream);
    buf_deinit(&p->scratch);
    pthread_mutex_destroy(&p->mutex);
    mem_free(p);
}

/* --- any thread --- */

static void tell_session(struct sql_protocol *p, void (*tell)(struct sql_session *s))
{
    pthread_mutex_lock(&p->mutex);
    if (p->session != NULL) {
        tell(p->session);
    }
    pthread_mutex_unlock(&p->mutex);
}

void sql_protocol_cancel(struct sql_protocol *p)
{
    tell_session(p, sql_session_cancel);
}

void sql_protocol_end(struct sql_protocol *p, const struct sql_ending *why, bool interrupt)
{
    const struct sql_ending *none = NULL;
    if (atomic_compare_exchange_strong(&p->ending, &none, why)) {
        (void)shutdown(p->options.fd, SHUT_RD);
    }
    if (interrupt && !atomic_exchange(&p->interrupted, true)) {
        tell_session(p, sql_session_terminate);
    }
}

void sql_protocol_yield(struct sql_protocol *p)
{
    p->yield = true;
}

void sql_protocol_shorten_deadline(struct sql_protocol *p, uint64_t now_ms)
{
    /* Read the deadline before when_late. The startup deadline is cleared before when_late
     * changes. */
    uint64_t deadline_ms = p->deadline_ms;
    if (deadline_ms != 0 && p->when_late == &slow_startup &&
        now_ms + SQL_LIMIT_STARTUP_MS >= deadline_ms + SQL_LIMIT_CROWDED_STARTUP_MS) {
        sql_protocol_end(p, &crowded_startup, false);
    }
}

uint64_t sql_protocol_watch(struct sql_protocol *p, uint64_t now_ms)
{
    uint64_t deadline_ms = p->deadline_ms;
    if (deadline_ms != 0 && now_ms >= deadline_ms) {
        sql_protocol_end(p, p->when_late, false);
    }
    uint64_t since_ms = p->busy_since_ms;
    return since_ms != 0 && now_ms > since_ms ? now_ms - since_ms : 0;
}
