/* SPDX-License-Identifier: Apache-2.0 */
/* AlterTable for the retention of a materialized view. It first deletes the rest of a bucket whose
 * start has expired (sql/rollups/rollup_drop.h), or else answers with a warning.
 *
 * The call reads the newest catalog, plans in the pool, and proposes the commands of the plan and
 * then the request. They need not be atomic, because they only remove what the view hides. */
#include "node/service/service_internal.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "sql/rollups/rollup_drop.h"
#include "tsdb/catalog/catalog.h"

struct retention_call {
    struct call call; /* must be the first field */
    struct buf request;
    struct catalog *catalog; /* NULL until the read has ended */
    struct rollup_rest_drop plan;
    struct cursor commands; /* the plan's commands that are not proposed yet */
};

static void release(struct call *c)
{
    struct retention_call *r = (struct retention_call *)c;
    buf_deinit(&r->request);
    buf_deinit(&r->plan.commands);
    buf_deinit(&r->plan.warning);
    catalog_unref(r->catalog);
    mem_free(r);
}

/* The materialized view whose retention the request sets. NULL: there is none. */
static const struct table *find_view(const struct catalog *catalog, struct bytes request,
                                     uint64_t *retention_ms)
{
    struct bytes database = {0};
    struct bytes name = {0};
    uint64_t version = 0;
    struct bytes retention = {0};
    const struct wire_target fields[] = {
        wire_to_bytes(PB_ALTER_TABLE_REQUEST_DATABASE, &database),
        wire_to_bytes(PB_ALTER_TABLE_REQUEST_TABLE, &name),
        wire_to_uint(PB_ALTER_TABLE_REQUEST_VERSION, &version),
        wire_to_bytes(PB_ALTER_TABLE_REQUEST_RETENTION, &retention),
    };
    *retention_ms = 0;
    struct table *view = NULL;
    struct err e;
    if (!WIRE_READ(request, fields) || retention.data == NULL ||
        !wire_read_one(retention, wire_to_uint(PB_RETENTION_MS, retention_ms)) ||
        catalog_find(catalog, database, name, &view, &e) != ERR_OK) {
        return NULL;
    }
    /* Accept a later table version too, because this node may not have applied it yet. */
    return table_is_rollup(view) && (version == 0 || version >= view->version) ? view : NULL;
}

static void done_alter(struct member_request *request, const struct member_reply *reply)
{
    struct retention_call *r = (struct retention_call *)request;
    if (!call_take_reply(&r->call, reply)) {
        return;
    }
    struct buf response = {0};
    wire_put_uint(&response, PB_CHANGE_RESPONSE_INDEX, reply->index);
    if (r->plan.warning.size > 0) {
        wire_put_bytes(&response, PB_CHANGE_RESPONSE_WARNING, buf_bytes(&r->plan.warning));
    }
    call_reply(&r->call, buf_bytes(&response));
    buf_deinit(&response);
}

static void propose_next(struct job *job);

/* Handles the reply to a command of the plan. It may fail because an unfinished or dirty bucket
 * cannot be frozen, or because a view on top of this one belongs to another user. The AlterTable
 * request then goes ahead, and keeps its warning. */
static void done_command(struct member_request *request, const struct member_reply *reply)
{
    struct retention_call *r = (struct retention_call *)request;
    call_answered(&r->call);
    if (reply->code == ERR_STATE || reply->code == ERR_PERMISSION || reply->code == ERR_NOT_FOUND) {
        r->commands = (struct cursor){0};
    } else if (reply->code != ERR_OK) {
        call_fail(&r->call, reply->code, reply->text, reply->leader);
        return;
    } else if (r->commands.size == 0) {
        buf_reset(&r->plan.warning);
    }
    call_defer(&r->call, propose_next);
}

static void propose_next(struct job *job)
{
    struct retention_call *r = (struct retention_call *)call_of_job(job);
    if (!call_job_ended(&r->call)) {
        (void)call_is_over(&r->call);
        return;
    }
    struct command command = {.kind = COMMAND_ALTER_TABLE, .body = buf_bytes(&r->request)};
    if (r->commands.size > 0) {
        enum err_code code = command_next(&r->commands, &command, NULL);
        CHECK(code == ERR_OK);
    }
    call_prepare(&r->call, command.kind == COMMAND_ALTER_TABLE ? done_alter : done_command);
    member_propose(r->call.member, &command, &r->call.request);
}

static void work_plan(struct job *job)
{
    struct retention_call *r = (struct retention_call *)call_of_job(job);
    uint64_t retention_ms = 0;
    const struct table *view = find_view(r->catalog, buf_bytes(&r->request), &retention_ms);
    if (view != NULL && rollup_loses_floor(view, retention_ms)) {
        rollup_plan_rest_drop(r->catalog, view, r->call.service->io, &r->plan);
    }
    r->commands = cursor_of(buf_bytes(&r->plan.commands));
}

static void done_read(struct member_request *request, const struct member_reply *reply)
{
    struct retention_call *r = (struct retention_call *)request;
    struct tsdb *db = member_tsdb(r->call.member);
    call_answered(&r->call);
    if (reply->code != ERR_OK) {
        call_fail(&r->call, reply->code, reply->text, reply->leader);
    } else if (db == NULL) {
        call_fail(&r->call, ERR_UNAVAILABLE, "the node is starting", NULL);
    } else {
        r->catalog = tsdb_catalog(db);
        call_submit(&r->call, LANE_POOL, work_plan, propose_next);
    }
}

bool service_take_view_retention(struct service *s, struct grpc_call *grpc, struct bytes message)
{
    struct tsdb *db = member_tsdb(s->member);
    if (db == NULL) {
        return false;
    }
    struct catalog *catalog = tsdb_catalog(db);
    bool is_of_view = find_view(catalog, message, &(uint64_t){0}) != NULL;
    catalog_unref(catalog);
    if (is_of_view) {
        struct retention_call *r = mem_zalloc(sizeof *r);
        call_begin(&r->call, s, grpc, release);
        buf_put_bytes(&r->request, message);
        call_prepare(&r->call, done_read);
        member_read(s->member, false, 0, &r->call.request);
    }
    return is_of_view;
}
