/* SPDX-License-Identifier: Apache-2.0 */
/* Statements on notifications and schemas, which Tidemark does not have. Tools send these forms
 * without depending on them, so they succeed and change nothing. */
#include "sql/core/sql_hints.h"
#include "sql/session/sql_statement_kind.h"

static void *parse_channel(struct sql_parser *p)
{
    return sql_string(p->arena, bytes_str(sql_parse_name(p)));
}

static void run_listen(struct sql_execution *x)
{
    sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                       "nothing is ever sent on channel \"%s\": Tidemark has no NOTIFY; poll a "
                       "table, or read the change stream",
                       (const char *)x->tree);
}

static void run_unlisten(struct sql_execution *x)
{
    sql_session_notice(x->session, "WARNING", SQLSTATE_WARNING,
                       "nothing is ever sent on channel \"%s\", so UNLISTEN has no effect",
                       (const char *)x->tree);
}

/* UNLISTEN * gives no warning, because connection pools send it after each use. */
static void run_unlisten_all(struct sql_execution *x)
{
    (void)x;
}

static void *parse_schema(struct sql_parser *p)
{
    bool if_not_exists = sql_accept(p, "if not exists");
    uint32_t position = p->token.position;
    struct sql_context *c = p->arena->context;
    const char *name = sql_at(p, "authorization") ? "" : sql_parse_name(p);
    if (sql_failed(c)) {
        return NULL;
    }
    if (!if_not_exists || strcmp(name, "public") != 0) {
        sql_fail_at(c, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "CREATE SCHEMA is not supported: each database has only the schema public");
        sql_hint(c, SQL_HINT_SCHEMAS);
    } else if (sql_accept(p, "authorization")) {
        sql_parse_label(p);
    }
    return NULL;
}

static void run_schema(struct sql_execution *x)
{
    sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                       "schema \"public\" already exists, skipping");
}

static const struct sql_statement_kind kinds[] = {
    {"listen", "LISTEN", 0, parse_channel, NULL, run_listen},
    {"unlisten", "UNLISTEN", 0, parse_channel, NULL, run_unlisten},
    {"unlisten *", "UNLISTEN", 0, NULL, NULL, run_unlisten_all},
    {"create schema", "CREATE SCHEMA", 0, parse_schema, NULL, run_schema},
};
const struct sql_statement_set sql_absent_statements = {kinds, SQL_COUNT(kinds)};
