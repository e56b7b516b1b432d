/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes schema changes as log commands, and translates their rejections into SQL errors. */
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/access/sql_rights.h"
#include "sql/statements/definitions.h"
#include "tsdb/catalog/catalog.h"

void sql_notice_ignored(struct sql_execution *x, const char *clause)
{
    if (clause != NULL) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "%s has no effect and is not stored", clause);
    }
}

void sql_warn_of_kept_retention(struct sql_execution *x, const char *name, uint64_t kept_ms,
                                uint64_t wanted_ms)
{
    if (kept_ms > 0 && (wanted_ms == 0 || wanted_ms > kept_ms) && !sql_failed(x->context)) {
        sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                           "\"%.63s\" exists and keeps its shorter retention, so its rows expire "
                           "earlier than this statement says. Use ALTER ... SET RETENTIONS",
                           name);
    }
}

struct sql_field sql_field_of(const struct table *t, struct declared_index index)
{
    struct table_field field = table_declared_field(t, index);
    struct sql_stored_type s = sql_stored_type_of(t, table_stored_index(t, index));
    return (struct sql_field){.name = field.name,
                              .written = {s.is_declared ? s.type : SQL_NONE, s.modifier, NULL},
                              .type = field.type,
                              .size_max = field.size_max,
                              .not_null = field.not_null,
                              .is_tag = field.is_tag,
                              .primary = field.is_tag && field.is_key};
}

bool sql_fail_definition(struct sql_context *c, const struct err *e)
{
    if (e->code == ERR_INVALID) {
        return sql_fail_as(c, SQLSTATE_INVALID_TABLE_DEFINITION, e);
    }
    if (e->code == ERR_RANGE || e->code == ERR_FULL) {
        return sql_fail_as(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, e);
    }
    return sql_fail_with(c, e);
}

bool sql_define(struct sql_execution *x, enum command_kind kind, struct buf *body, bool destructive,
                enum err_code tolerated)
{
    struct sql_definition definition = {kind, buf_bytes(body), x->tag, destructive, NULL};
    struct err refusal = {0};
    bool done = !sql_failed(x->context) &&
                sql_transaction_define(x->transaction, x->context, &definition, &refusal);
    buf_deinit(body);
    if (!done && !sql_failed(x->context) && refusal.code != tolerated) {
        sql_fail_definition(x->context, &refusal);
    }
    return done;
}

bool sql_need_database(struct sql_execution *x, const char *name)
{
    if (!sql_need_rights(x->context, x->context->target_rights, name, "")) {
        return false;
    }
    if (catalog_has_database(x->context->catalog, bytes_str(name))) {
        return true;
    }
    if (strcmp(name, SQL_DEFAULT_DATABASE) != 0) {
        sql_fail(x->context, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist", name);
        sql_hint(x->context, "SHOW DATABASES lists the databases, and CREATE DATABASE adds one.");
        return false;
    }
    struct buf body = {0};
    wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_DATABASE, name);
    wire_put_uint(&body, PB_CREATE_DATABASE_REQUEST_IF_NOT_EXISTS, 1);
    return sql_define(x, COMMAND_CREATE_DATABASE, &body, false, ERR_OK);
}

const struct table *sql_need_table(struct sql_execution *x, struct sql_table_name name)
{
    struct sql_context *c = x->context;
    struct sql_relation relation;
    if (!sql_relation_find(c, name, &relation)) {
        return NULL;
    }
    const struct table *t = relation.stored;
    if (t == NULL) {
        sql_fail_at(c, name.position, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                    "permission denied: \"%s\" is a system catalog", name.name);
        return NULL;
    }
    return sql_need_rights(c, c->target_rights, t->database, t->name) ? t : NULL;
}
