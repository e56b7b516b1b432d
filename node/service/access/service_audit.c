/* SPDX-License-Identifier: Apache-2.0 */
/* The audit log of gRPC calls and of refused HTTP requests. An HTTP request that destroys something
 * runs as a statement, which sql/session/sql_audit.h logs. */
#include "node/access/request_rights.h"
#include "node/service/service_internal.h"
#include "proto/tidemark/v1/recovery.fields.h"
#include "proto/wire_message.h"
#include "sql/parser/sql_statement_log.h"
#include "tsdb/access/access.h"

static void write_line(const struct service *s, struct actor actor, struct sql_audit_line line)
{
    struct access *a = s->member != NULL && actor.user != 0 ? member_access(s->member) : NULL;
    if (a != NULL) {
        line.user = access_actor_name(a, actor);
        sql_statement_log_audit(s->log, &line);
    }
    access_unref(a);
}

static const char *method_of(const char *path)
{
    return path + 1 + strcspn(path + 1, "/") + 1;
}

static void write_call(const struct service *s, const struct grpc_call *call, struct bytes object,
                       bool is_allowed)
{
    const struct guard_pass *pass = grpc_call_pass(call);
    struct buf action = {0};
    buf_printf(&action, "%s%s", method_of(grpc_call_path(call)), object.size > 0 ? " " : "");
    buf_put_bytes(&action, object);
    write_line(s, pass->actor,
               (struct sql_audit_line){.address = grpc_call_peer(call),
                                       .database = pass->database,
                                       .action = buf_bytes(&action),
                                       .is_allowed = is_allowed});
    buf_deinit(&action);
}

/* A new method that changes something or needs an admin is logged, unless it begins like these. */
static bool is_routine(const char *method)
{
    static const char *const prefixes[] = {"Write",       "Export",      "OpenSession",
                                           "AdvanceSlot", "ReadChanges", "StateHash"};
    for (size_t i = 0; i < SQL_COUNT(prefixes); i++) {
        if (strncmp(method, prefixes[i], strlen(prefixes[i])) == 0) {
            return true;
        }
    }
    return false;
}

/* The client polls for reports, which are action 0 and change nothing. */
static void write_recover(const struct service *s, const struct grpc_call *call,
                          struct bytes message)
{
    static const char *const names[] = {"", "seed", "finish", "rejoin", "hold", "release"};
    uint64_t action = 0;
    if (!wire_read_one(message, wire_to_uint(PB_RECOVER_REQUEST_ACTION, &action)) || action != 0) {
        write_call(s, call, bytes_str(names[action < SQL_COUNT(names) ? action : 0]), true);
    }
}

void service_audit_call(const struct service *s, const struct grpc_call *call, struct bytes message)
{
    const struct guard_pass *pass = grpc_call_pass(call);
    const struct request_rule *rule = pass->rule;
    if (pass->actor.user == 0 || (!rule->changes && rule->need != NEED_ADMIN) ||
        is_routine(method_of(rule->path))) {
        return;
    }
    if (strcmp(method_of(rule->path), "Recover") == 0) {
        write_recover(s, call, message);
        return;
    }
    /* A request that names no table begins with its database, user, setting, node or slot. */
    struct bytes object = bytes_str(pass->table);
    if (rule->database == 0 && !wire_read_one(message, wire_to_bytes(1, &object))) {
        object = bytes_str("");
    }
    write_call(s, call, object, true);
}

void service_audit_refusal(void *service, const struct guard_refusal *r)
{
    if (r->grpc != NULL) {
        write_call(service, r->grpc, bytes_str(grpc_call_pass(r->grpc)->table), false);
        return;
    }
    const char *database = http_request_parameter(r->http, "db");
    database = database != NULL ? database : http_request_parameter(r->http, "bucket");
    write_line(service, http_request_pass(r->http)->actor,
               (struct sql_audit_line){.address = http_request_peer(r->http),
                                       .database = database != NULL ? database : "",
                                       .action = bytes_str(http_request_path(r->http))});
}
