/* SPDX-License-Identifier: Apache-2.0 */
/* The extended protocol: Parse, Bind, Describe, Execute, Close and Sync. */
#include <stdio.h>

#include "base/mem.h"
#include "base/utf8.h"
#include "sql/functions/sql_cast.h"
#include "sql/session/session_state.h"
#include "sql/session/sql_account.h"
#include "sql/session/sql_single_statement.h"
#include "sql/types/sql_binary.h"
#include "sql/types/sql_encoding.h"
#include "sql/types/sql_text.h"

static enum sql_type *declared_types(struct sql_context *c, const uint32_t *oids, size_t count)
{
    enum sql_type *types = mem_array(count + 1, sizeof *types);
    sql_defer(c, mem_free, types);
    for (size_t i = 0; i < count; i++) {
        types[i] = oids[i] != 0 ? sql_type_of_oid(oids[i]) : SQL_UNKNOWN;
        if (types[i] == SQL_NONE) {
            sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "parameter $%zu has the type with OID %u, which is not supported", i + 1,
                     oids[i]);
        }
        if (types[i] == SQL_UNKNOWN) {
            types[i] = SQL_NONE;
        }
    }
    return types;
}

/* Drivers declare parameters as uuid or inet even if the table stores such values as text. So a
 * statement that fails to bind with these types is bound again with text. */
static bool bind_with_texts(struct sql_request *r, struct sql_prepared *p, const uint32_t *oids)
{
    struct sql_context *c = &r->context;
    size_t count = p->parameter_count;
    bool changed = false;
    for (size_t i = 0; i < count; i++) {
        enum sql_type type = p->parameter_types[i];
        enum sql_type item = type >= SQL_ARRAY ? sql_type_element(type) : type;
        if (item >= SQL_UUID && item <= SQL_CIDR) {
            p->parameter_types[i] = item == type ? SQL_TEXT : SQL_ARRAY_OF(SQL_TEXT);
            changed = true;
        }
    }
    struct sql_error first = c->error;
    if (!changed || !sqlstate_is(first.state, SQLSTATE_CLASS_SYNTAX_OR_ACCESS_RULE)) {
        return false;
    }
    c->error = (struct sql_error){0};
    if (!sql_prepared_bind(r->session, c, p, NULL)) {
        c->error = first;
        return false;
    }
    for (size_t i = 0; i < count; i++) {
        bool declared = oids[i] != 0 && sql_type_of_oid(oids[i]) != SQL_UNKNOWN;
        if (declared) {
            p->parameter_oids[i] = oids[i];
        }
    }
    return true;
}

static void prepare(struct sql_request *r, const char *name, struct sql_script *script,
                    const enum sql_type *types, const uint32_t *oids, size_t type_count)
{
    struct sql_context *c = &r->context;
    if (script->statements.count > 1) {
        sql_fail(c, SQLSTATE_SYNTAX_ERROR,
                 "cannot insert multiple commands into a prepared statement");
        return;
    }
    const struct sql_parsed *parsed =
        script->statements.count > 0 ? script->statements.items[0] : NULL;
    struct sql_prepared *p = sql_prepared_new(script, parsed, types, type_count);
    sql_request_name(r, script, parsed);
    if (sql_session_admit(r->session, c, parsed) &&
        (sql_prepared_bind(r->session, c, p, NULL) || bind_with_texts(r, p, oids))) {
        sql_prepared_add(r->session, c, name, p);
    }
    sql_prepared_unref(p);
}

bool sql_session_parse(struct sql_session *s, const char *name, struct bytes text,
                       const uint32_t *type_oids, size_t type_count)
{
    struct sql_request r;
    sql_request_begin(&r, s);
    if (name[0] == 0) {
        sql_prepared_remove(s, name);
    }
    const enum sql_type *types = declared_types(&r.context, type_oids, type_count);
    struct sql_script *script =
        sql_request_take_text(&r, text) ? sql_script_parse(s, &r.context, r.text) : NULL;
    if (script != NULL) {
        prepare(&r, name, script, types, type_oids, type_count);
        sql_script_unref(script);
    }
    return sql_request_end(&r);
}

static void read_value(struct sql_portal *portal, size_t index, struct sql_argument argument,
                       union sql_value *out)
{
    enum sql_type type = sql_type_of_oid(portal->prepared->parameter_oids[index]);
    enum sql_type wanted = portal->prepared->parameter_types[index];
    const struct sql_encoding *encoding = portal->execution.session->encoding;
    if (type == SQL_NONE) {
        type = wanted;
    }
    if (encoding != NULL &&
        !sql_encoding_import(&portal->arena, encoding, argument.binary ? type : SQL_NONE,
                             &argument.data)) {
        return;
    }
    if (argument.binary) {
        sql_binary_input(&portal->arena, type, argument.data, out);
    } else if (sql_check_encoding(&portal->context, argument.data)) {
        sql_input(&portal->arena, type, argument.data, out);
    } else if (!utf8_is_valid(argument.data)) {
        sql_hint(&portal->context, SQL_ENCODING_HINT);
    }
    if (type != wanted && !sql_failed(&portal->context)) {
        sql_cast(&portal->arena, type, wanted, out);
    }
}

static void read_argument(struct sql_portal *portal, size_t index, struct sql_argument argument)
{
    struct sql_datum *datum = &portal->parameters[index];
    datum->null = argument.null;
    if (argument.null) {
        return;
    }
    read_value(portal, index, argument, &datum->value);
    if (sql_failed(&portal->context)) {
        char where[32];
        (void)snprintf(where, sizeof where, "parameter $%zu", index + 1);
        portal->execution.where = sql_string(&portal->arena, bytes_str(where));
    }
}

bool sql_portal_read_arguments(struct sql_portal *portal, const struct sql_argument *arguments)
{
    size_t count = portal->prepared->parameter_count;
    for (size_t i = 0; i < count && !sql_failed(&portal->context); i++) {
        read_argument(portal, i, arguments[i]);
    }
    return !sql_failed(&portal->context);
}

static void choose_formats(struct sql_portal *portal, const struct sql_bind_request *request)
{
    size_t given = request->binary_result_count;
    size_t count = portal->shape.column_count;
    if (given == 0 || !portal->shape.returns_rows) {
        return;
    }
    if (given > 1 && given != count) {
        sql_fail(&portal->context, SQLSTATE_PROTOCOL_VIOLATION,
                 "bind message has %zu result formats but query has %zu columns", given, count);
        return;
    }
    bool *binary = sql_new(&portal->arena, count, sizeof *binary);
    for (size_t i = 0; i < count; i++) {
        binary[i] = request->binary_results[given > 1 ? i : 0];
    }
    portal->shape.binary = binary;
}

static void bind_portal(struct sql_request *r, struct sql_prepared *p,
                        const struct sql_bind_request *request)
{
    if (request->argument_count != p->parameter_count) {
        sql_fail(&r->context, SQLSTATE_PROTOCOL_VIOLATION,
                 "bind message supplies %zu parameters, but prepared statement \"%s\" requires %zu",
                 request->argument_count, p->name, p->parameter_count);
        return;
    }
    struct sql_portal *portal = sql_portal_new(r->session, p);
    (void)sql_portal_read_arguments(portal, request->arguments);
    choose_formats(portal, request);
    if (sql_failed(&portal->context) || !sql_portal_add(r->session, portal, request->portal)) {
        sql_request_adopt(r, portal);
        sql_portal_free(portal);
    }
}

/* The named statement with a current plan, or NULL. */
static struct sql_prepared *current_statement(struct sql_request *r, const char *name)
{
    struct sql_prepared *p = sql_prepared_find(r->session, &r->context, name);
    if (p != NULL) {
        sql_request_name(r, p->script, p->parsed);
    }
    if (p == NULL || !sql_session_admit(r->session, &r->context, p->parsed)) {
        return NULL;
    }
    r->text = p->script->text;
    return sql_prepared_bind(r->session, &r->context, p, NULL) ? p : NULL;
}

bool sql_session_bind(struct sql_session *s, const struct sql_bind_request *request)
{
    struct sql_request r;
    if (request->portal[0] == 0) {
        sql_session_close_portal(s, "");
    }
    sql_request_begin(&r, s);
    struct sql_prepared *p = current_statement(&r, request->statement);
    if (p != NULL) {
        bind_portal(&r, p, request);
    }
    return sql_request_end(&r);
}

bool sql_session_describe_statement(struct sql_session *s, const char *name,
                                    struct sql_description *out)
{
    struct sql_request r;
    sql_request_begin(&r, s);
    const struct sql_prepared *p = current_statement(&r, name);
    *out = (struct sql_description){0};
    if (p != NULL) {
        const struct sql_binding *b = &p->bound->binding;
        *out = (struct sql_description){
            .shape = {b->columns != NULL, b->columns, b->column_count, NULL, b->origins},
            .parameter_oids = p->parameter_oids,
            .parameter_count = p->parameter_count};
    }
    return sql_request_end(&r);
}

static struct sql_portal *need_portal(struct sql_request *r, const char *name)
{
    struct sql_portal *portal = sql_portal_find(r->session, name);
    if (portal == NULL) {
        sql_fail(&r->context, SQLSTATE_INVALID_CURSOR_NAME, "portal \"%.255s\" does not exist",
                 name);
    }
    return portal;
}

bool sql_session_describe_portal(struct sql_session *s, const char *name,
                                 struct sql_description *out)
{
    struct sql_request r;
    sql_request_begin(&r, s);
    const struct sql_portal *portal = need_portal(&r, name);
    *out = (struct sql_description){0};
    if (portal != NULL) {
        out->shape = portal->shape;
    }
    return sql_request_end(&r);
}

static void execute(struct sql_request *r, struct sql_portal *portal, uint64_t row_limit,
                    bool *suspended)
{
    struct sql_session *s = r->session;
    r->text = portal->prepared->script->text;
    sql_request_announce(r);
    if (!portal->bound->binding.only_inserts &&
        !sql_transaction_settle_postponed(s->transaction, &r->context)) {
        return;
    }
    if (portal->state == SQL_PORTAL_DONE && !portal->shape.returns_rows &&
        portal->prepared->parsed != NULL) {
        sql_fail(&r->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "portal \"%.255s\" cannot be run", portal->name);
        return;
    }
    bool was_done = portal->state == SQL_PORTAL_DONE;
    bool was_fresh = sql_transaction_is_fresh(s->transaction);
    portal->execution.row_count = 0;
    if (portal->state == SQL_PORTAL_READY) {
        sql_portal_start(portal);
    } else if (portal->state == SQL_PORTAL_RUNNING) {
        sql_session_confirm_rights(s, &portal->context, true);
    }
    if (!sql_request_adopt(r, portal) || !sql_request_send_rows(r, portal, row_limit)) {
        return;
    }
    *suspended = portal->state != SQL_PORTAL_DONE;
    portal->run_ns += s->backend.now_ns(s->backend.self) - s->settings.statement_start;
    portal->run_rows += portal->execution.row_count;
    if (!*suspended && !was_done) {
        sql_session_count_run(s, portal->prepared, portal->run_ns, portal->run_rows);
    }
    sql_request_log_success(r);
    if (portal->prepared->parsed == NULL) {
        s->client.complete(s->client.self, NULL);
    } else if (!*suspended) {
        char tag[SQL_TAG_SIZE];
        sql_portal_tag(portal, tag);
        if (!was_fresh || !sql_session_keep_lone(s, portal->prepared, portal, tag)) {
            s->client.complete(s->client.self, tag);
        }
    }
}

bool sql_session_execute(struct sql_session *s, const char *portal, uint64_t row_limit,
                         bool *suspended)
{
    struct sql_request r;
    sql_session_release_lone(s);
    sql_request_begin(&r, s);
    *suspended = false;
    struct sql_portal *found = need_portal(&r, portal);
    if (found != NULL) {
        sql_request_name(&r, found->prepared->script, found->prepared->parsed);
    }
    if (found != NULL && sql_session_admit(s, &r.context, found->prepared->parsed)) {
        execute(&r, found, row_limit, suspended);
    }
    return sql_request_end(&r);
}

void sql_session_close_statement(struct sql_session *s, const char *name)
{
    sql_prepared_remove(s, name);
}

void sql_session_close_portal(struct sql_session *s, const char *name)
{
    struct sql_portal *portal = sql_portal_find(s, name);
    if (portal != NULL) {
        portal->closed = true;
        sql_portal_sweep(s);
    }
}

bool sql_session_settle(struct sql_session *s)
{
    struct sql_request r;
    sql_request_begin(&r, s);
    (void)sql_transaction_settle_postponed(s->transaction, &r.context);
    return sql_request_end(&r);
}

bool sql_session_sync(struct sql_session *s)
{
    const struct sql_parsed commit = {.text = bytes_str("COMMIT")};
    struct sql_request r;
    sql_request_begin(&r, s);
    /* Stays valid, because the request holds a reference to its script. */
    const struct sql_parsed *lone = NULL;
    if (s->transaction_writes && sql_session_status(s) == 'I') {
        const struct sql_prepared *p = s->lone.prepared;
        lone = p != NULL ? p->parsed : NULL;
        sql_request_name(&r, p != NULL ? p->script : NULL, &commit);
    }
    bool owes_tag = s->lone.prepared != NULL && !s->lone.tag_is_sent;
    if (sql_request_commit(&r)) {
        sql_request_log_success(&r);
        if (owes_tag) {
            s->client.complete(s->client.self, s->lone.tag);
        }
    } else {
        sql_account_failure(s, lone, &r.context.error);
    }
    return sql_request_end(&r);
}
