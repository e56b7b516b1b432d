/* SPDX-License-Identifier: Apache-2.0 */
/* The statements on extensions, and CALL of TimescaleDB's procedures. The extensions are built in,
 * so there is nothing to install, update or remove. */
#include "sql/core/sql_hints.h"
#include "sql/hypertables/hypertables.h"

/* --- CREATE, ALTER and DROP EXTENSION --- */

/* Whether the extension is accepted. plpgsql is listed because every PostgreSQL database has it, so
 * schema dumps name it without using it. */
static bool is_accepted(const char *name)
{
    static const char *const names[] = {"timescaledb", "timescaledb_toolkit", "pg_stat_statements",
                                        "plpgsql"};
    size_t i = 0;
    while (i < SQL_COUNT(names) && strcmp(name, names[i]) != 0) {
        i++;
    }
    return i < SQL_COUNT(names);
}

static const char *hint_for(const char *name)
{
    if (strcmp(name, "pg_trgm") == 0) {
        return SQL_HINT_TEXT_SEARCH;
    }
    return strcmp(name, "pg_partman") == 0
               ? SQL_HINT_PARTITIONS
               : "Tidemark loads no extensions. The main functions of timescaledb, and "
                 "gen_random_uuid(), are built in.";
}

static void skip_version(struct sql_parser *p)
{
    (void)(p->token.kind == SQL_TOKEN_STRING ? sql_parse_string(p) : sql_parse_name(p));
}

static void *parse_extension(struct sql_parser *p)
{
    (void)sql_accept(p, "if not exists");
    uint32_t position = p->token.position;
    const char *name = sql_parse_name(p);
    if (!is_accepted(name) && !sql_failed(p->arena->context)) {
        sql_fail_at(p->arena->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "extension \"%.100s\" is not available", name);
        sql_hint(p->arena->context, "%s", hint_for(name));
    }
    (void)sql_accept(p, "with");
    for (bool more = true; more;) {
        if (sql_accept(p, "schema")) {
            sql_parse_name(p);
        } else if (sql_accept(p, "version")) {
            skip_version(p);
        } else {
            more = sql_accept(p, "cascade");
        }
    }
    return sql_string(p->arena, bytes_str(name));
}

static void run_extension(struct sql_execution *x)
{
    const char *name = x->tree;
    sql_notify(x, "extension \"%s\" %s", name,
               strcmp(name, "plpgsql") == 0
                   ? "is not installed: Tidemark has no stored functions"
                   : "needs no installation: Tidemark has its own functions of those names");
}

struct extension_change {
    struct sql_list names;
    bool if_exists;
};

static void *parse_alter_extension(struct sql_parser *p)
{
    struct extension_change *s = sql_new(p->arena, 1, sizeof *s);
    sql_names_add(p->arena, &s->names, sql_parse_name(p));
    if (sql_accept(p, "update to")) {
        skip_version(p);
    } else if (sql_accept(p, "set schema")) {
        sql_parse_name(p);
    } else if (sql_at(p, "add") || sql_at(p, "drop")) {
        refuse_clause(p, "changing the members of an extension", "Leave out the statement.");
    } else {
        sql_expect(p, "update");
    }
    return s;
}

static void *parse_drop_extension(struct sql_parser *p)
{
    struct extension_change *s = sql_new(p->arena, 1, sizeof *s);
    s->if_exists = sql_accept(p, "if exists");
    do {
        sql_names_add(p->arena, &s->names, sql_parse_name(p));
    } while (sql_accept(p, ","));
    if (!sql_accept(p, "cascade")) {
        (void)sql_accept(p, "restrict");
    }
    return s;
}

static void run_extension_change(struct sql_execution *x)
{
    const struct extension_change *s = x->tree;
    for (uint32_t i = 0; i < s->names.count && sql_continue(x->context); i++) {
        const char *name = sql_name_at(s->names, i);
        if (is_accepted(name)) {
            sql_notify(x, "%s has no effect on \"%s\": all functions and tables stay as they are",
                       x->tag, name);
        } else if (s->if_exists) {
            sql_notify(x, "extension \"%.100s\" does not exist, skipping", name);
        } else {
            sql_fail(x->context, SQLSTATE_UNDEFINED_OBJECT, "extension \"%.100s\" does not exist",
                     name);
        }
    }
}

/* --- CALL. It runs as a query, and drops the result. --- */

static void *parse_call(struct sql_parser *p)
{
    struct sql_list values = {0};
    if (!sql_at(p, "add_columnstore_policy (") && !sql_at(p, "remove_columnstore_policy (") &&
        !sql_at(p, "refresh_continuous_aggregate (")) {
        refuse_clause(p, "CALL of this procedure",
                      "Only refresh_continuous_aggregate, add_columnstore_policy and "
                      "remove_columnstore_policy exist. " SQL_HINT_CODE);
    }
    sql_list_add(p->arena, &values, sql_parse_expression(p));
    return sql_select_of(p->arena, values);
}

static void bind_call(struct sql_binding *b)
{
    b->may_define = true;
    b->plan = sql_binding_query(b, (struct sql_select *)(uintptr_t)b->tree, NULL, 0);
}

static void run_call(struct sql_execution *x)
{
    sql_execution_run_whole(x, x->plan, false);
}

static const struct sql_statement_kind kinds[] = {
    {"create extension", "CREATE EXTENSION", 0, parse_extension, NULL, run_extension},
    {"alter extension", "ALTER EXTENSION", 0, parse_alter_extension, NULL, run_extension_change},
    {"drop extension", "DROP EXTENSION", 0, parse_drop_extension, NULL, run_extension_change},
    {"call", "CALL", 0, parse_call, bind_call, run_call},
};
const struct sql_statement_set sql_extension_statements = {kinds, SQL_COUNT(kinds)};
