/* SPDX-License-Identifier: Apache-2.0 */
/* GRANT and REVOKE. */
#include "sql/catalog/sql_temporary_names.h"
#include "sql/statements/definitions.h"
#include "sql/users/access_statements.h"
#include "tsdb/catalog/catalog.h"

/* Access changes per statement, limited so that they fit in one log entry. */
enum { CHANGES_MAX = 1000 };

struct grant {
    bool revokes;
    bool of_sequences;
    bool of_backup;
    unsigned rights;           /* 0: the statement names the role admin or backup instead */
    struct sql_list databases; /* strings */
    struct sql_list tables;    /* struct sql_table_name */
    struct sql_list users;     /* strings */
};

static void refuse(struct sql_parser *p, const char *what, const char *hint)
{
    bool first = !sql_failed(p->arena->context);
    sql_unsupported(p, what);
    if (first) {
        sql_hint(p->arena->context, "%s", hint);
    }
}

/* Parses a list of rights. USAGE, PostgreSQL's right to take values from a sequence, maps to
 * INSERT. */
static unsigned parse_rights(struct sql_parser *p, bool *has_usage)
{
    unsigned rights = 0;
    do {
        unsigned right =
            p->token.kind == SQL_TOKEN_WORD ? access_right_named(bytes_str(p->token.text)) : 0;
        *has_usage |= sql_at(p, "usage");
        if (sql_at(p, "usage")) {
            right = ACCESS_INSERT;
        }
        if (right == 0 && p->token.kind == SQL_TOKEN_WORD) {
            refuse(p, "this privilege or role",
                   "The privileges are SELECT, INSERT, UPDATE, DELETE and ALL, and the roles are "
                   "admin and backup. Every user may connect.");
        } else if (right == 0) {
            sql_syntax_error(p);
        }
        sql_advance(p);
        if (right == ACCESS_ALL) {
            (void)sql_accept(p, "privileges");
        }
        if (sql_at(p, "(")) {
            refuse(p, "a privilege on columns", "Grant it on the table.");
        }
        rights |= right;
    } while (sql_accept(p, ","));
    return rights;
}

/* Accepts the keyword DATABASE, SCHEMA or SEQUENCE only if a name follows. Otherwise the word is
 * itself a table name. */
static bool accept_object_kind(struct sql_parser *p, const char *word)
{
    struct sql_parser ahead = *p;
    if (!sql_accept(&ahead, word) || !sql_at_name(&ahead)) {
        return false;
    }
    *p = ahead;
    return true;
}

static void parse_objects(struct sql_parser *p, struct grant *g)
{
    if (sql_at(p, "all") || accept_object_kind(p, "schema")) {
        refuse(p, "a privilege on a schema",
               "Use ON DATABASE name, which covers all its tables, including later ones.");
    }
    bool of_databases = accept_object_kind(p, "database");
    g->of_sequences = !of_databases && accept_object_kind(p, "sequence");
    if (!of_databases && !g->of_sequences) {
        (void)sql_accept(p, "table");
    }
    do {
        if (of_databases) {
            sql_list_add(p->arena, &g->databases, (void *)(uintptr_t)sql_parse_name(p));
        } else {
            struct sql_table_name *name = sql_take(p->arena, sizeof *name);
            *name = sql_parse_table_name(p);
            sql_list_add(p->arena, &g->tables, name);
        }
    } while (sql_accept(p, ","));
}

static struct grant *parse(struct sql_parser *p, bool revokes)
{
    struct grant *g = sql_new(p->arena, 1, sizeof *g);
    g->revokes = revokes;
    g->of_backup = sql_accept(p, "backup");
    if (!g->of_backup && !sql_accept(p, "admin")) {
        bool has_usage = false;
        g->rights = parse_rights(p, &has_usage);
        sql_expect(p, "on");
        parse_objects(p, g);
        if (has_usage && g->databases.count > 0) {
            refuse(p, "USAGE on a database", "Every user may connect.");
        }
        g->of_sequences |= has_usage;
    }
    sql_expect(p, revokes ? "from" : "to");
    if (sql_at(p, "public")) {
        refuse(p, "PUBLIC", "Name each user. A user has no privileges until they are granted.");
    }
    g->users = sql_parse_users(p);
    if (sql_at(p, "with")) {
        refuse(p, "the grant option", "Only admins grant privileges.");
    }
    if (revokes && !sql_accept(p, "cascade")) {
        (void)sql_accept(p, "restrict");
    }
    uint64_t object_count = g->rights == 0 ? 1 : g->databases.count + g->tables.count;
    if (object_count * g->users.count > CHANGES_MAX) {
        sql_fail(p->arena->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "one statement changes at most %d grants", CHANGES_MAX);
    }
    return g;
}

static void *parse_grant(struct sql_parser *p)
{
    return parse(p, false);
}

static void *parse_revoke(struct sql_parser *p)
{
    return parse(p, true);
}

static void put_changes(struct sql_execution *x, const char *database, const char *table,
                        struct buf *body)
{
    const struct grant *g = x->tree;
    struct access_change change = {.operation = g->revokes ? ACCESS_REVOKE : ACCESS_GRANT,
                                   .rights = g->rights,
                                   .database = bytes_str(database),
                                   .table = bytes_str(table)};
    if (g->of_backup) {
        change.operation = g->revokes ? ACCESS_REVOKE_BACKUP : ACCESS_GRANT_BACKUP;
    } else if (g->rights == 0) {
        change.operation = g->revokes ? ACCESS_REVOKE_ADMIN : ACCESS_GRANT_ADMIN;
    }
    for (uint32_t i = 0; i < g->users.count; i++) {
        sql_put_access_change(x, change, g->users.items[i], body);
    }
}

static void run(struct sql_execution *x)
{
    const struct grant *g = x->tree;
    struct buf body = {0};
    (void)sql_execution_newest_catalog(x, false);
    if (g->rights == 0) {
        x->tag = g->revokes ? "REVOKE ROLE" : "GRANT ROLE";
        put_changes(x, "", "", &body);
    }
    for (uint32_t i = 0; i < g->databases.count && !sql_failed(x->context); i++) {
        if (sql_need_database(x, g->databases.items[i])) {
            put_changes(x, g->databases.items[i], "", &body);
        }
    }
    for (uint32_t i = 0; i < g->tables.count && !sql_failed(x->context); i++) {
        const struct sql_table_name *name = g->tables.items[i];
        const struct table *t = sql_need_table(x, *name);
        if (t != NULL && g->of_sequences && !table_is_sequence(t)) {
            sql_fail_at(x->context, name->position, SQLSTATE_WRONG_OBJECT_TYPE,
                        "\"%s\" is not a sequence", t->name);
        } else if (t != NULL && table_is_temporary(t)) {
            (void)sql_refuse_temporary(x->context, t, "have grants");
        } else if (t != NULL) {
            put_changes(x, t->database, t->name, &body);
        }
    }
    sql_change_access(x, &body);
}

static const struct sql_statement_kind kinds[] = {
    {"grant", "GRANT", SQL_STATEMENT_WRITES, parse_grant, NULL, run},
    {"revoke", "REVOKE", SQL_STATEMENT_WRITES, parse_revoke, NULL, run},
};
const struct sql_statement_set sql_grant_statements = {kinds, SQL_COUNT(kinds)};
