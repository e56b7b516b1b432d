/* SPDX-License-Identifier: Apache-2.0 */
/* tidemark.v1.Admin: settings, catalog, members and checkpoints. A read is answered from
 * the applied state after a linearizable read. A change is proposed as a command.
 *
 * Requests are decoded with proto/wire.h, because protobuf-c would silently cut a name at a
 * zero byte. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "node/service/service_internal.h"
#include "proto/message.h"
#include "proto/tidemark/log/v1/log.pb-c.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire_message.h"
#include "sql/catalog/sql_declared_printer.h"
#include "tsdb/catalog/database.h"
#include "tsdb/settings/parameter.h"
#include "tsdb/state/ask.h"

enum { SETTING_NOTE_SIZE = 200 };

struct admin_call {
    struct call call; /* must be the first field */
    enum tsdb_question question;
    struct buf request;
    struct buf answer;
    uint64_t index;        /* for SetSetting: the log index at which the change took effect */
    uint64_t blocked_ms;   /* for SetSetting: how long writes waited for the change */
    bool needs_checkpoint; /* for SetSetting: the change takes effect only after a checkpoint */
    char note[SETTING_NOTE_SIZE];
    char warning[PARAMETER_WARNING_SIZE];
    enum err_code code;
    struct err err;
};

static void release_admin(struct call *c)
{
    struct admin_call *a = (struct admin_call *)c;
    buf_deinit(&a->request);
    buf_deinit(&a->answer);
    mem_free(a);
}

static struct admin_call *begin(struct service *s, struct grpc_call *grpc,
                                void (*done)(struct member_request *, const struct member_reply *))
{
    struct admin_call *a = mem_zalloc(sizeof *a);
    call_begin(&a->call, s, grpc, release_admin);
    a->call.request.done = done;
    a->call.asked = true;
    return a;
}

/* --- read-only requests --- */

static void work_ask(struct job *job)
{
    struct admin_call *a = (struct admin_call *)call_of_job(job);
    struct tsdb *db = member_tsdb(a->call.service->member);
    a->code = db == NULL ? err_set(&a->err, ERR_UNAVAILABLE, "the node is starting")
                         : tsdb_ask_as(db, (struct asker){a->call.actor, &sql_declared_printer},
                                       a->question, buf_bytes(&a->request), &a->answer, &a->err);
}

static void done_ask(struct job *job)
{
    struct admin_call *a = (struct admin_call *)call_of_job(job);
    if (!call_job_ended(&a->call)) {
        (void)call_is_over(&a->call);
    } else if (a->code != ERR_OK) {
        call_fail(&a->call, a->code, a->err.text, NULL);
    } else {
        call_reply(&a->call, buf_bytes(&a->answer));
    }
}

static void done_read(struct member_request *r, const struct member_reply *reply)
{
    struct admin_call *a = (struct admin_call *)r;
    if (call_take_reply(&a->call, reply)) {
        call_submit(&a->call, LANE_APPLY, work_ask, done_ask);
    }
}

static bool is_stale(struct bytes message)
{
    bool stale = false;
    (void)wire_read_one(message, wire_to_bool(PB_LIST_TABLES_REQUEST_STALE, &stale));
    return stale;
}

static void ask(struct grpc_call *grpc, struct bytes message, struct service *s, unsigned variant)
{
    enum tsdb_question question = (enum tsdb_question)variant;
    struct admin_call *a = begin(s, grpc, done_read);
    a->question = question;
    buf_put_bytes(&a->request, message);
    bool stale = question == TSDB_LIST_TABLES && is_stale(message);
    member_read(s->member, stale, 0, &a->call.request);
}

/* Responds with all settings as JSON. With ?changed, only those that differ from their default are
 * listed. */
void service_http_settings(struct http_request *r, struct bytes body, void *context)
{
    struct service *s = context;
    (void)body;
    if (!service_http_is_ready(s, r)) {
        return;
    }
    struct admin_call *a = mem_zalloc(sizeof *a);
    call_begin_http(&a->call, s, r, release_admin);
    a->call.json = &tidemark__v1__list_settings_response__descriptor;
    a->call.request.done = done_read;
    a->call.asked = true;
    a->question = TSDB_LIST_SETTINGS;
    if (http_request_parameter(r, "changed") != NULL) {
        wire_put_uint(&a->request, PB_LIST_SETTINGS_REQUEST_CHANGED_ONLY, 1);
    }
    member_read(s->member, false, 0, &a->call.request);
}

/* --- changes of the catalog and of members --- */

static void done_change(struct member_request *r, const struct member_reply *reply)
{
    struct admin_call *a = (struct admin_call *)r;
    if (!call_take_reply(&a->call, reply)) {
        return;
    }
    Tidemark__V1__ChangeResponse response;
    tidemark__v1__change_response__init(&response);
    response.index = reply->index;
    call_reply_message(&a->call, &response.base);
}

static void change(struct grpc_call *grpc, struct bytes message, struct service *s,
                   unsigned variant)
{
    struct admin_call *a = begin(s, grpc, done_change);
    struct command command = {.kind = (enum command_kind)variant, .body = message};
    member_propose(s->member, &command, &a->call.request);
}

static void on_create_database(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    struct err e;
    const struct tsdb *db = member_tsdb(s->member);
    if (database_check_request(message, db == NULL ? 0 : tsdb_cluster_version(db), &e) != ERR_OK) {
        grpc_call_fail(grpc, &e);
        return;
    }
    change(grpc, message, s, COMMAND_CREATE_DATABASE);
}

static void on_alter_table(struct grpc_call *grpc, struct bytes message, void *context)
{
    if (!service_take_view_retention(context, grpc, message)) {
        change(grpc, message, context, COMMAND_ALTER_TABLE);
    }
}

/* All membership requests number their fields as AddNodeRequest does. */
struct member_fields {
    char name[LIMIT_NAME_SIZE_MAX + 1];
    uint64_t id;
    char peer_address[LIMIT_ADDRESS_SIZE_MAX + 1];
};

static bool read_member(struct bytes message, struct member_fields *out)
{
    *out = (struct member_fields){0};
    const struct wire_target fields[] = {
        wire_to_str(PB_ADD_NODE_REQUEST_NAME, out->name, sizeof out->name),
        wire_to_fixed64(PB_ADD_NODE_REQUEST_ID, &out->id),
        wire_to_str(PB_ADD_NODE_REQUEST_PEER_ADDRESS, out->peer_address, sizeof out->peer_address),
    };
    return WIRE_READ(message, fields);
}

static void change_member(struct grpc_call *grpc, struct bytes message, struct service *s,
                          unsigned variant)
{
    struct member_fields fields;
    if (!read_member(message, &fields) || fields.name[0] == '\0') {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "a node's name is needed");
        return;
    }
    struct admin_call *a = begin(s, grpc, done_change);
    struct member_change_request request = {
        .change = (enum member_change)variant,
        .name = fields.name,
        .id = fields.id,
        .peer_address = fields.peer_address,
    };
    member_change(s->member, &request, &a->call.request);
}

static void done_transfer(struct member_request *r, const struct member_reply *reply)
{
    struct admin_call *a = (struct admin_call *)r;
    if (!call_take_reply(&a->call, reply)) {
        return;
    }
    const struct member *m = a->call.service->member;
    char leader[LIMIT_ADDRESS_SIZE_MAX + 1];
    service_leader_name(m, leader);
    Tidemark__V1__TransferLeadershipResponse response;
    tidemark__v1__transfer_leadership_response__init(&response);
    response.leader = leader;
    response.term = member_status(m).replica.term;
    call_reply_message(&a->call, &response.base);
}

static void on_transfer(struct grpc_call *grpc, struct bytes message, void *context)
{
    struct service *s = context;
    struct member_fields fields;
    if (!read_member(message, &fields)) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "not a valid message");
        return;
    }
    struct admin_call *a = begin(s, grpc, done_transfer);
    member_transfer(s->member, fields.name, &a->call.request);
}

static void done_checkpoint(struct member_request *r, const struct member_reply *reply)
{
    struct admin_call *a = (struct admin_call *)r;
    if (!call_take_reply(&a->call, reply)) {
        return;
    }
    struct member_status status = member_status(a->call.service->member);
    Tidemark__V1__CheckpointResponse response = TIDEMARK__V1__CHECKPOINT_RESPONSE__INIT;
    response.index = reply->index;
    response.duration_ms = status.checkpoint_ms;
    response.bytes = status.checkpoint_bytes;
    call_reply_message(&a->call, &response.base);
}

static void on_checkpoint(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    struct service *s = context;
    struct admin_call *a = begin(s, grpc, done_checkpoint);
    member_checkpoint(s->member, &a->call.request);
}

/* --- settings --- */

static void work_setting(struct job *job)
{
    struct admin_call *a = (struct admin_call *)call_of_job(job);
    struct tsdb *db = member_tsdb(a->call.service->member);
    struct buf setting = {0};
    a->code =
        db == NULL
            ? err_set(
                  &a->err, ERR_UNKNOWN_OUTCOME,
                  "the setting is changed, but cannot be shown while a snapshot is being installed")
            : tsdb_ask(db, TSDB_GET_SETTING, buf_bytes(&a->request), &setting, &a->err);
    wire_put_uint(&a->answer, PB_SET_SETTING_RESPONSE_INDEX, a->index);
    wire_put_item(&a->answer, PB_SET_SETTING_RESPONSE_SETTING, buf_bytes(&setting));
    wire_put_uint(&a->answer, PB_SET_SETTING_RESPONSE_WRITES_BLOCKED_MS, a->blocked_ms);
    wire_put_str(&a->answer, PB_SET_SETTING_RESPONSE_NOTE, a->note);
    wire_put_str(&a->answer, PB_SET_SETTING_RESPONSE_WARNING, a->warning);
    buf_deinit(&setting);
}

static void done_visible(struct member_request *r, const struct member_reply *reply)
{
    struct admin_call *a = (struct admin_call *)r;
    call_answered(&a->call);
    if (reply->code != ERR_OK) {
        char text[ERR_TEXT_SIZE];
        (void)snprintf(text, sizeof text, "the setting is changed, but can't be shown: %.400s",
                       reply->text);
        call_fail(&a->call, ERR_UNKNOWN_OUTCOME, text, reply->leader);
    } else {
        call_submit(&a->call, LANE_APPLY, work_setting, done_ask);
    }
}

static void work_nothing(struct job *job)
{
    (void)job;
}

static void done_hop(struct job *job);

static void done_in_force(struct member_request *r, const struct member_reply *reply)
{
    struct admin_call *a = (struct admin_call *)r;
    call_answered(&a->call);
    if (reply->code != ERR_OK) {
        char text[ERR_TEXT_SIZE];
        (void)snprintf(text, sizeof text, SETTINGS_NOT_IN_FORCE ": %.300s", reply->text);
        call_fail(&a->call, ERR_UNKNOWN_OUTCOME, text, reply->leader);
        return;
    }
    a->needs_checkpoint = false;
    call_submit(&a->call, LANE_APPLY, work_nothing, done_hop);
}

static void done_hop(struct job *job)
{
    struct admin_call *a = (struct admin_call *)call_of_job(job);
    if (!call_job_ended(&a->call)) {
        (void)call_is_over(&a->call);
        return;
    }
    a->call.asked = true;
    a->call.request.done = a->needs_checkpoint ? done_in_force : done_visible;
    if (a->needs_checkpoint) {
        member_checkpoint_at_leader(a->call.service->member, &a->call.request);
    } else {
        member_read(a->call.service->member, true, a->index, &a->call.request);
    }
}

static void done_set(struct member_request *r, const struct member_reply *reply)
{
    struct admin_call *a = (struct admin_call *)r;
    struct member_reply explained = *reply;
    if (reply->code == ERR_NOT_FOUND && a->code == ERR_NOT_FOUND) {
        /* Prefer our own message, because an older leader cannot name the required cluster
         * version. */
        explained.text = a->err.text;
    }
    if (!call_take_reply(&a->call, &explained)) {
        return;
    }
    /* The response shows the setting from this node's state, which may lag the leader's, so it must
     * wait for the index. An empty job defers that, because this callback must not call the
     * member. */
    a->index = reply->index;
    a->blocked_ms = reply->blocked_ms;
    (void)snprintf(a->note, sizeof a->note, "%s", reply->text);
    call_submit(&a->call, LANE_APPLY, work_nothing, done_hop);
}

static void set(struct grpc_call *grpc, struct bytes message, struct service *s, bool reset)
{
    char name[LIMIT_NAME_SIZE_MAX + 1] = "";
    char value[SETTING_VALUE_SIZE] = "";
    const struct wire_target fields[] = {
        wire_to_str(PB_SET_SETTING_REQUEST_NAME, name, sizeof name),
        wire_to_str(PB_SET_SETTING_REQUEST_VALUE, value, sizeof value),
    };
    if (!WIRE_READ(message, fields)) {
        grpc_call_finish(grpc, GRPC_INVALID_ARGUMENT, "not a valid message");
        return;
    }
    struct parameter p;
    char room[PARAMETER_NUMBER_SIZE];
    const char *text = value;
    struct admin_call *a = begin(s, grpc, done_set);
    uint32_t version = member_status(s->member).cluster_version;
    if (parameter_find(name, &p)) {
        (void)snprintf(name, sizeof name, "%s", p.setting->name);
        text = parameter_translate(&p, value, true, room);
        parameter_warn_of_unit(&p, value, a->warning);
    }
    wire_put_str(&a->request, PB_GET_SETTING_REQUEST_NAME, name);
    size_t place = 0;
    a->code = settings_find_at(bytes_str(name), version, &place, &a->err);
    a->needs_checkpoint = settings_needs_checkpoint(settings_key_of(bytes_str(name)));
    struct buf body = {0};
    Tidemark__Log__V1__SetSetting setting;
    tidemark__log__v1__set_setting__init(&setting);
    setting.name = name;
    setting.value = message_text(text != NULL ? text : "");
    setting.reset = reset || text == NULL;
    message_encode(&setting.base, &body);
    struct command command = {.kind = COMMAND_SET_SETTING, .body = buf_bytes(&body)};
    member_propose(s->member, &command, &a->call.request);
    buf_deinit(&body);
}

static void on_set_setting(struct grpc_call *grpc, struct bytes message, void *context)
{
    set(grpc, message, context, false);
}

static void on_reset_setting(struct grpc_call *grpc, struct bytes message, void *context)
{
    set(grpc, message, context, true);
}

/* --- watching settings --- */

static const char stopping[] = "the node is stopping";

struct watcher {
    struct call call; /* must be the first field */
    struct watcher *next;
    bool first;     /* nothing was sent yet */
    bool again;     /* a setting changed while a job was in flight */
    uint64_t index; /* changes up to this log index were sent */
    struct buf answer;
    enum err_code code;
    struct err err;
};

static void unlink_watcher(struct service *s, const struct watcher *w)
{
    struct watcher **link = &s->watchers;
    while (*link != NULL && *link != w) {
        link = &(*link)->next;
    }
    if (*link != NULL) {
        *link = w->next;
    }
}

static void release_watcher(struct call *c)
{
    struct watcher *w = (struct watcher *)c;
    unlink_watcher(c->service, w);
    buf_deinit(&w->answer);
    mem_free(w);
}

static void work_watch(struct job *job)
{
    struct watcher *w = (struct watcher *)call_of_job(job);
    struct tsdb *db = member_tsdb(w->call.service->member);
    buf_reset(&w->answer);
    w->code = db == NULL ? err_set(&w->err, ERR_UNAVAILABLE, "the node is starting")
                         : tsdb_ask_as(db, (struct asker){.actor = w->call.actor},
                                       TSDB_LIST_SETTINGS, (struct bytes){0}, &w->answer, &w->err);
}

static uint64_t changed_index(struct bytes setting)
{
    uint64_t index = 0;
    (void)wire_read_one(setting, wire_to_uint(PB_SETTING_CHANGED_INDEX, &index));
    return index;
}

static void send_changes(struct watcher *w)
{
    uint64_t newest = w->index;
    struct cursor c = cursor_of(buf_bytes(&w->answer));
    struct wire_field f;
    while (wire_next(&c, &f)) {
        struct bytes setting = wire_bytes(&c, &f);
        uint64_t index = changed_index(setting);
        if (w->first || index > w->index) {
            grpc_call_send(w->call.grpc, setting);
        }
        newest = index > newest ? index : newest;
    }
    w->index = newest;
    w->first = false;
}

static void watch(struct watcher *w);

static void done_watch(struct job *job)
{
    struct watcher *w = (struct watcher *)call_of_job(job);
    if (!call_job_ended(&w->call)) {
        (void)call_is_over(&w->call);
        return;
    }
    if (w->code != ERR_OK) {
        call_fail(&w->call, w->code, w->err.text, NULL);
        return;
    }
    w->call.job_out = true; /* if the send ends the call, free it below and not inside the send */
    send_changes(w);
    w->call.job_out = false;
    if (!call_is_over(&w->call) && w->again) {
        watch(w);
    }
}

static void watch(struct watcher *w)
{
    if (w->call.job_out) {
        w->again = true;
        return;
    }
    w->again = false;
    call_submit(&w->call, LANE_APPLY, work_watch, done_watch);
}

static void on_watch(struct grpc_call *grpc, struct bytes message, void *context)
{
    (void)message;
    struct service *s = context;
    if (s->draining) {
        grpc_call_finish(grpc, GRPC_UNAVAILABLE, stopping);
        return;
    }
    struct watcher *w = mem_zalloc(sizeof *w);
    call_begin(&w->call, s, grpc, release_watcher);
    w->first = true;
    w->next = s->watchers;
    s->watchers = w;
    watch(w);
}

void service_end_watches(struct service *s)
{
    struct watcher *next = NULL;
    for (struct watcher *w = s->watchers; w != NULL; w = next) {
        next = w->next;
        call_fail(&w->call, ERR_UNAVAILABLE, stopping, NULL);
    }
}

void service_settings_changed(struct service *s)
{
    for (struct watcher *w = s->watchers; w != NULL; w = w->next) {
        watch(w);
    }
}

/* --- the method table --- */

const struct service_method service_admin_methods[] = {
    {"/tidemark.v1.Admin/ListSettings", .serve_variant = ask, .variant = TSDB_LIST_SETTINGS},
    {"/tidemark.v1.Admin/GetSetting", .serve_variant = ask, .variant = TSDB_GET_SETTING},
    {"/tidemark.v1.Admin/SetSetting", .serve = on_set_setting},
    {"/tidemark.v1.Admin/ResetSetting", .serve = on_reset_setting},
    {"/tidemark.v1.Admin/WatchSettings", .serve = on_watch, .kind = GRPC_SERVER_STREAM},
    {"/tidemark.v1.Admin/CreateDatabase", .serve = on_create_database},
    {"/tidemark.v1.Admin/AlterDatabase", .serve_variant = change,
     .variant = COMMAND_ALTER_DATABASE},
    {"/tidemark.v1.Admin/DropDatabase", .serve_variant = change, .variant = COMMAND_DROP_DATABASE},
    {"/tidemark.v1.Admin/ListDatabases", .serve_variant = ask, .variant = TSDB_LIST_DATABASES},
    {"/tidemark.v1.Admin/CreateTable", .serve_variant = change, .variant = COMMAND_CREATE_TABLE},
    {"/tidemark.v1.Admin/DropTable", .serve_variant = change, .variant = COMMAND_DROP_TABLE},
    {"/tidemark.v1.Admin/AlterTable", .serve = on_alter_table},
    {"/tidemark.v1.Admin/ListTables", .serve_variant = ask, .variant = TSDB_LIST_TABLES},
    {"/tidemark.v1.Admin/AddNode", .serve_variant = change_member, .variant = MEMBER_ADD},
    {"/tidemark.v1.Admin/PromoteNode", .serve_variant = change_member, .variant = MEMBER_PROMOTE},
    {"/tidemark.v1.Admin/PromoteReadReplica", .serve_variant = change_member,
     .variant = MEMBER_MARK},
    {"/tidemark.v1.Admin/RemoveNode", .serve_variant = change_member, .variant = MEMBER_REMOVE},
    {"/tidemark.v1.Admin/ReplaceNode", .serve_variant = change_member, .variant = MEMBER_REPLACE},
    {"/tidemark.v1.Admin/TransferLeadership", .serve = on_transfer},
    {"/tidemark.v1.Admin/RecordBackup", .serve_variant = change, .variant = COMMAND_RECORD_BACKUP},
    {"/tidemark.v1.Admin/Checkpoint", .serve = on_checkpoint},
    {0},
};
