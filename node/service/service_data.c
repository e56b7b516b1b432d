/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark.v1.Data: OpenSession, AnnounceImport, and the requests that change rows (Write, Delete
 * and SetTags). The bytes of those requests go into the log unchanged. */
#include "node/member/kept/member_kept.h"
#include "node/member/member_settings.h"
#include "node/service/service_account.h"
#include "node/service/service_internal.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire_message.h"
#include "tsdb/apply/loss_account.h"
#include "tsdb/catalog/catalog.h"

static unsigned durability_of(const struct member *m)
{
    switch (member_wal_level(m)) {
    case WAL_LEVEL_OFF:
        return TIDEMARK__V1__DURABILITY__MEMORY;
    case WAL_LEVEL_SYNC:
        return member_fsync_is_off(m) ? TIDEMARK__V1__DURABILITY__FILE_SYSTEM
                                      : TIDEMARK__V1__DURABILITY__DISK;
    default:
        return TIDEMARK__V1__DURABILITY__FILE_SYSTEM;
    }
}

void service_put_durability(const struct service *s, uint32_t field, struct buf *out)
{
    /* Not a test for RUNNING, because Raft may be restarting during the reply. */
    if (member_state(s->member) != MEMBER_STANDALONE) {
        wire_put_uint(out, field, TIDEMARK__V1__DURABILITY__MAJORITY);
        return;
    }
    wire_put_uint(out, field, durability_of(s->member));
    wire_put_fixed64(out, field + 1, s->start);
}

/* Responds to a Write, Delete or SetTags. Their response messages share field numbers, and a count
 * of 0 is omitted. */
static void done_change(struct member_request *r, const struct member_reply *reply)
{
    struct call *c = (struct call *)r;
    call_answered(c);
    if (reply->code != ERR_OK) {
        if (reply->result.session_unknown && c->grpc != NULL) {
            grpc_call_trailer(c->grpc, GRPC_TRAILER_SESSION, GRPC_SESSION_UNKNOWN);
        }
        call_fail_write(c, reply->code, reply->text, reply->leader);
        return;
    }
    struct buf answer = {0};
    wire_put_uint(&answer, PB_WRITE_RESPONSE_INDEX, reply->result.index);
    wire_put_uint(&answer, PB_WRITE_RESPONSE_ROWS, reply->result.rows);
    service_put_durability(c->service, PB_WRITE_RESPONSE_DURABILITY, &answer);
    const struct write_loss *lost = reply->result.losses.of;
    wire_put_uint(&answer, PB_WRITE_RESPONSE_EXPIRED_ROWS, lost[WRITE_LOSS_EXPIRED_ROWS].count);
    wire_put_uint(&answer, PB_WRITE_RESPONSE_DROPPED_TAG_VALUES, lost[WRITE_LOSS_TAG_VALUES].count);
    wire_put_uint(&answer, PB_WRITE_RESPONSE_FROZEN_ROWS, lost[WRITE_LOSS_FROZEN_ROWS].count);
    wire_put_uint(&answer, PB_DELETE_RESPONSE_KEEPS_FROZEN_BUCKETS,
                  lost[WRITE_LOSS_FROZEN_DELETES].count > 0 ? 1 : 0);
    wire_put_uint(&answer, PB_DELETE_RESPONSE_CHANGES_OLD_BUCKETS,
                  lost[WRITE_LOSS_FOLLOWED].count > 0 ? 1 : 0);
    wire_put_uint(&answer, PB_WRITE_RESPONSE_FUTURE_ROWS, lost[WRITE_LOSS_FUTURE_ROWS].count);
    wire_put_uint(&answer, PB_WRITE_RESPONSE_REPLACED_ROWS, lost[WRITE_LOSS_REPLACED_ROWS].count);
    wire_put_uint(&answer, PB_WRITE_RESPONSE_ROWS_IN_1970, lost[WRITE_LOSS_ROWS_IN_1970].count);
    call_reply(c, buf_bytes(&answer));
    buf_deinit(&answer);
}

/* A Write call. The member takes over the request message, so the names are copied here for the
 * statistics of lost writes. */
struct write_call {
    struct call call; /* must be the first field */
    char database[WRITE_NAME_SIZE];
    char table[WRITE_NAME_SIZE];
};

static void done_write(struct member_request *r, const struct member_reply *reply)
{
    struct write_call *w = (struct write_call *)r;
    struct tsdb *db = member_tsdb(w->call.member);
    if (reply->code == ERR_OK && db != NULL && write_losses_any(&reply->result.losses)) {
        struct catalog *catalog = tsdb_catalog(db);
        struct write_tally tally = {0};
        loss_account_tally(&reply->result.losses, catalog, bytes_str(w->table), &tally);
        service_account(w->call.service, bytes_str(w->database), &tally);
        write_tally_deinit(&tally);
        catalog_unref(catalog);
    } else if (reply->code != ERR_OK && !reply->result.session_unknown && call_is_open(&w->call)) {
        (void)service_account_failure(&w->call, bytes_str(w->database), bytes_str(w->table),
                                      err_cause_is_series_limit(reply->cause) ? ERR_RANGE
                                                                              : reply->code);
    }
    done_change(r, reply);
}

static void release_write(struct call *c)
{
    mem_free(c);
}

static struct call *begin_write(struct service *s, struct grpc_call *grpc,
                                struct command_object object)
{
    struct write_call *w = mem_zalloc(sizeof *w);
    write_name_copy(w->database, object.database);
    write_name_copy(w->table, object.table);
    call_begin(&w->call, s, grpc, release_write);
    call_prepare(&w->call, done_write);
    service_account_take_over(&w->call);
    return &w->call;
}

/* Reads only the request id of a change request into 'command'. */
static bool read_id(struct bytes request, struct command *command)
{
    const struct wire_target fields[] = {
        wire_to_uint(PB_REQUEST_ID_SESSION, &command->session),
        wire_to_uint(PB_REQUEST_ID_SEQUENCE, &command->sequence),
        wire_to_uint(PB_REQUEST_ID_SEQUENCE_OPEN, &command->sequence_open),
    };
    struct cursor c = cursor_of(request);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        if (f.number == PB_WRITE_REQUEST_ID && !WIRE_READ(wire_bytes(&c, &f), fields)) {
            return false;
        }
    }
    return !c.bad;
}

static void change_rows(struct grpc_call *grpc, struct bytes message, struct service *s,
                        unsigned variant)
{
    struct command command = {.kind = (enum command_kind)variant, .body = message};
    if (!read_id(message, &command)) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "not a valid message");
        return;
    }
    struct call *c = command.kind == COMMAND_WRITE ? begin_write(s, grpc, command_object(&command))
                                                   : call_begin_plain(s, grpc, done_change);
    struct buf owner;
    command.body = grpc_call_keep(grpc, &owner);
    member_propose_taking(s->member, &command, &owner, &c->request);
}

static void done_open(struct member_request *r, const struct member_reply *reply)
{
    struct call *c = (struct call *)r;
    call_answered(c);
    if (reply->code != ERR_OK) {
        call_fail_write(c, reply->code, reply->text, reply->leader);
        return;
    }
    struct buf answer = {0};
    wire_put_uint(&answer, PB_OPEN_SESSION_RESPONSE_SESSION, reply->result.session);
    call_reply(c, buf_bytes(&answer));
    buf_deinit(&answer);
}

static void on_open(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    /* Append the node's own nonce, which overrides any that the client sent. A session id that was
     * lost in a power failure must never be given to another client. */
    struct buf body = {0};
    buf_put_bytes(&body, message);
    wire_put_fixed64(&body, PB_OPEN_SESSION_NONCE,
                     io_entropy_u64(storage_io(member_storage(s->member))));
    struct command command = {.kind = COMMAND_OPEN_SESSION, .body = buf_bytes(&body)};
    struct call *c = call_begin_plain(s, grpc, done_open);
    member_propose(s->member, &command, &c->request);
    buf_deinit(&body);
}

static void done_announce(struct member_request *r, const struct member_reply *reply)
{
    struct call *c = (struct call *)r;
    call_answered(c);
    if (reply->code != ERR_OK) {
        call_fail(c, reply->code, reply->text, reply->leader);
    } else {
        call_reply(c, bytes_str(""));
    }
}

static void on_announce(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    struct command_object target = command_read_object(message, PB_ANNOUNCE_IMPORT_REQUEST_DATABASE,
                                                       PB_ANNOUNCE_IMPORT_REQUEST_TABLE);
    if (target.bad) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "not a valid message");
        return;
    }
    struct call *c = call_begin_plain(s, grpc, done_announce);
    if (!member_kept_announce_import(s->member, target, &c->request)) {
        done_announce(&c->request, &(struct member_reply){.code = ERR_OK});
    }
}

const struct service_method service_data_methods[] = {
    {"/tidemark.v1.Data/Write", .serve_variant = change_rows, .variant = COMMAND_WRITE},
    {"/tidemark.v1.Data/OpenSession", .serve = on_open},
    {"/tidemark.v1.Data/AnnounceImport", .serve = on_announce},
    {"/tidemark.v1.Data/Delete", .serve_variant = change_rows, .variant = COMMAND_DELETE},
    {"/tidemark.v1.Data/SetTags", .serve_variant = change_rows, .variant = COMMAND_SET_TAGS},
    {0},
};
