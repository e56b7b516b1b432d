/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which statements the audit log gets. */
#include <stdio.h>

#include "sql/access/sql_rights.h"
#include "sql/parser/sql_normalize.h"
#include "sql/parser/sql_statement_log.h"
#include "sql/planner/sql_plan.h"
#include "sql/session/session_state.h"
#include "sql/session/sql_audit.h"
#include "sql/session/with_statement.h"

static bool is_audited(const struct sql_backend *b, const struct access *a)
{
    return b->log != NULL && b->log->level <= LOG_INFO && a != NULL && access_has_users(a) &&
           b->actor.user != ACTOR_NODE;
}

static void write_line(const struct sql_backend *b, const struct access *a,
                       struct sql_audit_line line)
{
    char address[SQL_ACTIVITY_ADDRESS_SIZE + sizeof "[]:65535"] = "";
    bool is_v6 = strchr(b->client.address, ':') != NULL;
    if (b->client.address[0] != '\0') {
        (void)snprintf(address, sizeof address, "%s%s%s:%u", is_v6 ? "[" : "", b->client.address,
                       is_v6 ? "]" : "", (unsigned)b->client.port);
    }
    line.user = access_actor_name(a, b->actor);
    line.address = address;
    sql_statement_log_audit(b->log, &line);
}

static bool is_refusal(const struct sql_error *error)
{
    return sqlstate_is(error->state, SQLSTATE_INSUFFICIENT_PRIVILEGE);
}

static void write_statement(const struct sql_session *s, const struct sql_parsed *parsed,
                            const struct sql_error *error)
{
    struct buf text = {0};
    if (parsed != NULL) {
        sql_statement_normalize(parsed->text, &text);
    }
    write_line(&s->backend, s->access,
               (struct sql_audit_line){.database = s->database,
                                       .action = text.size > 0 ? buf_bytes(&text)
                                                               : bytes_str(error->message),
                                       .is_allowed = !is_refusal(error),
                                       .sqlstate = error->state[0] != '\0' ? error->state : NULL});
    buf_deinit(&text);
}

/* A new kind of statement that writes is logged, unless it is excepted here. */
static bool is_logged_kind(const struct sql_statement_kind *kind)
{
    if ((kind->flags & SQL_STATEMENT_WRITES) != 0) {
        return strncmp(kind->tag, "INSERT", strlen("INSERT")) != 0;
    }
    return strcmp(kind->words, "vacuum") == 0 || strcmp(kind->words, "call") == 0;
}

static bool is_logged(const struct sql_statement_kind *kind, const struct sql_binding *b)
{
    const struct sql_with_plan *with = kind->bind == sql_bind_with_statement ? b->plan : NULL;
    if (with == NULL) {
        return is_logged_kind(kind) || (b->first_query != NULL && b->first_query->program->defines);
    }
    for (size_t i = 0; i < with->count; i++) {
        if (is_logged_kind(with->parts[i].parsed->kind)) {
            return true;
        }
    }
    return false;
}

void sql_audit_statement(const struct sql_portal *portal)
{
    const struct sql_session *s = portal->execution.session;
    const struct sql_parsed *parsed = portal->prepared->parsed;
    if (is_audited(&s->backend, s->access) && !is_refusal(&portal->context.error) &&
        is_logged(parsed->kind, &portal->bound->binding)) {
        write_statement(s, parsed, &portal->context.error);
    }
}

void sql_audit_refusal(const struct sql_session *s, const struct sql_parsed *parsed,
                       const struct sql_error *error)
{
    if (is_audited(&s->backend, s->access) && is_refusal(error)) {
        write_statement(s, parsed, error);
    }
}

void sql_audit_call(const struct sql_context *c, const char *function)
{
    const struct sql_session *s = c->settings->backend != NULL ? c->settings->session : NULL;
    if (s != NULL) {
        sql_audit_action(&s->backend, s->database, function, true);
    }
}

void sql_audit_action(const struct sql_backend *b, const char *database, const char *action,
                      bool is_allowed)
{
    struct access *a = b->access != NULL ? b->access(b->self, NULL) : NULL;
    if (is_audited(b, a)) {
        write_line(b, a,
                   (struct sql_audit_line){.database = database,
                                           .action = bytes_str(action),
                                           .is_allowed = is_allowed});
    }
    access_unref(a);
}
