/* SPDX-License-Identifier: Apache-2.0 */
/* The method ReadChanges of tidemark.v1.Changes, which streams the changes of a slot.
 *
 *   BARRIER ──► PINNING ──► READING ──► SYNCING ──► SENDING ──► (end)
 *      ▲         ▲   ▲         │                     │  │
 *      │         │   └─────────│─────────────────────┘  │
 *      └────── WAITING ◄───────┴────────────────────────┘
 *
 * BARRIER is a linearizable read. It is repeated each second in which nothing was sent, so a node
 * that is cut off from its cluster ends the stream. Each response is read from a new view, and a
 * slow client therefore holds none. SENDING waits until the client has taken enough. */
#include "node/member/commit/member_streams.h"
#include "node/service/service_internal.h"
#include "proto/tidemark/v1/changes.fields.h"
#include "proto/wire_message.h"
#include "sql/catalog/sql_declared_printer.h"
#include "tsdb/changes/change_reader.h"
#include "tsdb/changes/change_text.h"

enum { RESPONSE_SIZE = 256 * LIMIT_KIB, QUIET_MS = 1000, BARRIER_MS = 5000 };

enum state { BARRIER, PINNING, READING, SYNCING, SENDING, WAITING };

static const unsigned allowed[] = {
    [BARRIER] = 1U << PINNING,
    [PINNING] = 1U << READING,
    [READING] = 1U << SYNCING | 1U << WAITING,
    [SYNCING] = 1U << SENDING,
    [SENDING] = 1U << PINNING | 1U << WAITING,
    [WAITING] = 1U << PINNING | 1U << BARRIER,
};

struct stream {
    struct call call; /* must be the first field */
    struct member_stream listed;
    enum state state;
    uint64_t after_lsn;
    bool follow;
    bool must_send;    /* send the next response even if it has no changes */
    uint64_t quiet_ms; /* when the next BARRIER is due */
    struct err err;    /* the result of the last job or member request */

    struct tsdb_view *view; /* held in the state READING */
    struct change_reader *reader;
    uint64_t until_lsn;
    uint64_t complete_lsn;
    bool caught_up;
    bool has_changes;
    const struct change *change; /* the change whose text is not completely sent yet; NULL: none */
    struct buf text;
    size_t text_sent;
    struct buf response;
};

static void set_state(struct stream *s, enum state next)
{
    CHECK((allowed[s->state] & 1U << next) != 0);
    s->state = next;
}

static struct stream *stream_of(struct job *job)
{
    return (struct stream *)call_of_job(job);
}

/* --- jobs --- */

static void work_pin(struct job *job)
{
    struct stream *s = stream_of(job);
    s->view = tsdb_view_pin(member_tsdb(s->call.member));
}

/* Adds the current change, or the next piece of a long one. */
static void put_change(struct stream *s)
{
    const struct change *c = s->change;
    struct buf *out = &s->response;
    size_t left = s->text.size - s->text_sent;
    size_t size = left < LIMIT_MIB ? left : LIMIT_MIB;
    size_t mark = wire_begin(out, PB_READ_CHANGES_RESPONSE_CHANGES);
    wire_put_uint(out, PB_CHANGE_LSN, c->lsn);
    wire_put_uint(out, PB_CHANGE_SEQ, c->sequence);
    wire_put_uint(out, PB_CHANGE_XID, c->xid);
    wire_put_uint(out, PB_CHANGE_KIND, c->kind);
    wire_put_bytes(out, PB_CHANGE_DATABASE, c->database);
    wire_put_bytes(out, PB_CHANGE_TABLE, c->table);
    wire_put_bytes(out, PB_CHANGE_JSON, bytes_of(s->text.data + s->text_sent, size));
    wire_put_uint(out, PB_CHANGE_CONTINUES, size < left);
    wire_end(out, mark);
    s->text_sent += size;
    s->change = size < left ? c : NULL;
    s->has_changes = true;
}

static enum err_code take_change(struct stream *s, struct err *e)
{
    enum err_code code = change_reader_next(s->reader, s->view, &s->change, e);
    s->caught_up = s->change == NULL || s->change->lsn > s->until_lsn;
    if (!s->caught_up) {
        buf_reset(&s->text);
        change_text_put(&s->text, s->change, SLOT_PLUGIN_JSON, &sql_declared_printer);
        s->text_sent = 0;
    }
    return code;
}

static enum err_code fill_response(struct stream *s, struct err *e)
{
    enum err_code code = ERR_OK;
    if (s->reader == NULL) {
        s->until_lsn = s->follow ? UINT64_MAX : tsdb_view_index(s->view);
        code = change_reader_open(s->view, bytes_str(s->listed.slot), s->after_lsn, &s->reader, e);
    }
    buf_reset(&s->response);
    s->caught_up = false;
    s->has_changes = false;
    while (code == ERR_OK && !s->caught_up && s->response.size < RESPONSE_SIZE) {
        code = s->change == NULL ? take_change(s, e) : ERR_OK;
        if (!s->caught_up) {
            put_change(s);
        }
    }
    if (code == ERR_OK) {
        s->complete_lsn = change_reader_complete_lsn(s->reader);
        wire_put_uint(&s->response, PB_READ_CHANGES_RESPONSE_COMPLETE_LSN, s->complete_lsn);
        wire_put_uint(&s->response, PB_READ_CHANGES_RESPONSE_END_LSN, tsdb_view_index(s->view));
    }
    return code;
}

static void work_read(struct job *job)
{
    struct stream *s = stream_of(job);
    s->err.code = fill_response(s, &s->err);
}

/* --- on the loop --- */

static void tick(struct stream *s);

static uint64_t now_ms(const struct stream *s)
{
    return io_monotonic_us(s->call.service->io) / 1000;
}

static void drop_view(struct stream *s)
{
    if (s->view != NULL) {
        tsdb_view_unpin(s->view);
        s->view = NULL;
        member_view_closed(s->call.member);
    }
}

static void done_job(struct job *job)
{
    struct stream *s = stream_of(job);
    if (call_job_ended(&s->call)) {
        tick(s);
    } else {
        (void)call_is_over(&s->call);
    }
}

static void done_request(struct member_request *r, const struct member_reply *reply)
{
    struct stream *s = (struct stream *)r;
    call_answered(&s->call);
    if (!call_is_over(&s->call)) {
        (void)err_set(&s->err, reply->code == ERR_OK ? ERR_UNAVAILABLE : reply->code, "%s",
                      reply->text);
        s->err.code = reply->code;
        call_defer(&s->call, done_job);
    }
}

static struct member_request *new_request(struct stream *s, uint64_t deadline_ms)
{
    call_prepare(&s->call, done_request);
    s->call.request.deadline_ms = deadline_ms;
    return &s->call.request;
}

static void ask_barrier(struct stream *s)
{
    s->must_send = true;
    member_read(s->call.member, false, 0, new_request(s, now_ms(s) + BARRIER_MS));
}

static void wait_for_entries(struct stream *s)
{
    set_state(s, WAITING);
    if (now_ms(s) >= s->quiet_ms) {
        set_state(s, BARRIER);
        ask_barrier(s);
    } else {
        member_read(s->call.member, true, s->complete_lsn + 1, new_request(s, s->quiet_ms));
    }
}

static void pin(struct stream *s)
{
    struct member *m = s->call.member;
    if (member_tsdb(m) == NULL || !member_may_view(m)) {
        call_fail(&s->call, ERR_UNAVAILABLE, "this node is installing a snapshot from a peer",
                  NULL);
        return;
    }
    set_state(s, PINNING);
    member_view_opened(m);
    call_submit(&s->call, LANE_APPLY, work_pin, done_job);
}

static void continue_stream(struct stream *s)
{
    if (s->caught_up && !s->follow) {
        call_end_stream(&s->call);
    } else if (!grpc_call_writable(s->call.grpc)) {
        return; /* on_writable() continues the stream */
    } else if (s->caught_up) {
        wait_for_entries(s);
    } else {
        pin(s);
    }
}

static void send_response(struct stream *s)
{
    s->must_send = false;
    s->quiet_ms = now_ms(s) + QUIET_MS;
    s->call.job_out = true; /* sending may end the call, which must not be freed yet */
    grpc_call_send_take(s->call.grpc, &s->response);
    s->call.job_out = false;
    set_state(s, SENDING);
    if (!call_is_over(&s->call)) {
        continue_stream(s);
    }
}

static void on_writable(struct call *c)
{
    if (((struct stream *)c)->state == SENDING) {
        continue_stream((struct stream *)c);
    }
}

static void fail(struct stream *s)
{
    enum err_code code = s->err.code;
    if (code == ERR_CORRUPT || code == ERR_IO) {
        member_damage_seen(s->call.member);
        code = member_has_others(s->call.member) ? ERR_UNAVAILABLE : ERR_CORRUPT;
    }
    call_fail(&s->call, code == ERR_DEADLINE ? ERR_UNAVAILABLE : code, s->err.text, NULL);
}

/* Advances the state machine after the current state's job or member request has ended. */
static void tick(struct stream *s)
{
    if (s->state == READING) {
        drop_view(s);
    }
    if (s->state == WAITING && s->err.code == ERR_DEADLINE) {
        set_state(s, BARRIER);
        ask_barrier(s);
    } else if (s->err.code != ERR_OK) {
        fail(s);
    } else if (s->state == BARRIER || s->state == WAITING) {
        pin(s);
    } else if (s->state == PINNING) {
        set_state(s, READING);
        call_submit(&s->call, LANE_POOL, work_read, done_job);
    } else if (s->state == READING && !s->has_changes && !s->must_send && s->follow) {
        wait_for_entries(s);
    } else if (s->state == READING) {
        set_state(s, SYNCING);
        member_sync(s->call.member, new_request(s, 0));
    } else {
        CHECK(s->state == SYNCING);
        send_response(s);
    }
}

static void on_cancelled(struct call *c)
{
    member_streams_remove(&((struct stream *)c)->listed);
}

static void release(struct call *c)
{
    struct stream *s = (struct stream *)c;
    member_streams_remove(&s->listed);
    drop_view(s);
    change_reader_close(s->reader);
    buf_deinit(&s->text);
    buf_deinit(&s->response);
    mem_free(s);
}

static bool read_request(struct stream *s, struct bytes message)
{
    const struct wire_target fields[] = {
        wire_to_str(PB_READ_CHANGES_REQUEST_SLOT, s->listed.slot, sizeof s->listed.slot),
        wire_to_uint(PB_READ_CHANGES_REQUEST_AFTER_LSN, &s->after_lsn),
        wire_to_bool(PB_READ_CHANGES_REQUEST_FOLLOW, &s->follow),
    };
    return WIRE_READ(message, fields);
}

static void on_read(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *service = context;
    struct stream *s = mem_zalloc(sizeof *s);
    call_begin(&s->call, service, grpc, release);
    s->call.writable = on_writable;
    s->call.cancelled = on_cancelled;
    if (!read_request(s, message)) {
        call_fail(&s->call, ERR_INVALID,
                  "ReadChangesRequest: not a valid message, or the slot's name is too long", NULL);
    } else if (service->draining) {
        call_fail(&s->call, ERR_UNAVAILABLE, "the node is stopping", NULL);
    } else if (member_streams_add(service->member, &s->listed, s, &s->err) != ERR_OK) {
        fail(s);
    } else {
        ask_barrier(s);
    }
}

void service_end_streams(struct service *service)
{
    struct stream *s = NULL;
    while (service->member != NULL && (s = member_streams_any_owner(service->member)) != NULL) {
        member_streams_remove(&s->listed);
        if (s->call.asked) {
            member_cancel(service->member, &s->call.request);
            call_answered(&s->call);
        }
        call_fail(&s->call, ERR_UNAVAILABLE, "the node is stopping", NULL);
    }
}

const struct service_method service_stream_methods[] = {
    {"/tidemark.v1.Changes/ReadChanges", .serve = on_read, .kind = GRPC_SERVER_STREAM},
    {0},
};
