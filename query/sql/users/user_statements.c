/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE, ALTER and DROP USER, and CREATE and DROP TOKEN. */
#include <stdio.h>

#include "sql/session/sql_rule_hooks.h"
#include "sql/statements/definitions.h"
#include "sql/types/sql_text.h"
#include "sql/types/sql_time.h"
#include "sql/users/access_statements.h"
#include "tsdb/catalog/catalog.h"

const char *sql_parse_user(struct sql_parser *p)
{
    if (sql_accept(p, "current_user") || sql_accept(p, "session_user") ||
        sql_accept(p, "current_role")) {
        return sql_string(p->arena, bytes_str(p->arena->context->settings->user));
    }
    return sql_parse_name(p);
}

struct sql_list sql_parse_users(struct sql_parser *p)
{
    struct sql_list names = {0};
    do {
        sql_list_add(p->arena, &names, (void *)(uintptr_t)sql_parse_user(p));
    } while (sql_accept(p, ","));
    return names;
}

void sql_put_access_change(const struct sql_execution *x, struct access_change change,
                           const char *user, struct buf *body)
{
    change.actor = x->context->settings->actor;
    change.user = bytes_str(user);
    struct err e;
    if (!sql_failed(x->context) && sql_has_users(x->context->settings) &&
        access_change_check_new_admin(x->context->settings->access, &change, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
        sql_hint(x->context,
                 "Give the user a password with PASSWORD 'text' in CREATE USER or ALTER "
                 "USER, or run createuser --pwprompt.");
    }
    access_change_put(body, &change);
}

bool sql_change_access(struct sql_execution *x, struct buf *body)
{
    struct sql_definition definition = {COMMAND_ACCESS, buf_bytes(body), x->tag, false, NULL};
    struct err refusal = {0};
    bool done = !sql_failed(x->context) &&
                sql_transaction_define(x->transaction, x->context, &definition, &refusal);
    buf_deinit(body);
    if (done || sql_failed(x->context)) {
        return done;
    }
    return refusal.code == ERR_RANGE
               ? sql_fail(x->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, "%s", refusal.text)
               : sql_fail_with(x->context, &refusal);
}

/* Parses VALID UNTIL into Unix milliseconds; 0 means no expiry. A time before 1970 gives 1, so it
 * counts as expired. */
static uint64_t read_expiry(struct sql_execution *x, const char *text)
{
    union sql_value time = {0};
    if (!sql_input(x->arena, SQL_TIMESTAMPTZ, bytes_str(text), &time) ||
        time.integer == INT64_MAX) {
        return 0;
    }
    return time.integer < SQL_SECOND ? 1 : (uint64_t)(sql_time_nanos(time.integer) / 1000000);
}

/* --- users --- */

enum admin_option { ADMIN_UNCHANGED, ADMIN_ON, ADMIN_OFF };

struct user_statement {
    struct sql_list names;
    const char *password; /* NULL: none is given */
    enum admin_option admin;
    bool lenient;
    bool says_login;      /* LOGIN is given, or implied by CREATE USER */
    uint32_t admin_right; /* the position of CREATEDB or CREATEROLE; 0: neither is given */
    bool says_nologin;
    bool has_connection_limit;
    int64_t connection_limit; /* -1: none */
    const char *valid_until;  /* NULL: no VALID UNTIL clause */
    bool has_assignment;      /* the statement has 'assignment' instead of options */
    struct sql_assignment assignment;
    const char *database; /* where the assignment applies; "": in any database */
};

/* Skips an option without effect: it restates a default, or concerns groups, which do not exist. */
static bool accept_default_option(struct sql_parser *p)
{
    static const char *const options[] = {"inherit",     "noinherit",    "nocreatedb",
                                          "nobypassrls", "nocreaterole", "noreplication"};
    for (size_t i = 0; i < SQL_COUNT(options); i++) {
        if (sql_accept(p, options[i])) {
            return true;
        }
    }
    return false;
}

static bool accept_login_option(struct sql_parser *p, struct user_statement *u)
{
    uint32_t position = p->token.position;
    if (sql_accept(p, "login")) {
        u->says_login = true;
    } else if (sql_accept(p, "nologin")) {
        u->says_nologin = true;
    } else if (sql_accept(p, "valid until")) {
        u->valid_until = sql_parse_string(p);
    } else if (sql_accept(p, "connection limit")) {
        u->has_connection_limit = true;
        u->connection_limit = sql_parse_integer(p);
    } else {
        return false;
    }
    if (u->says_login && u->says_nologin) {
        sql_fail_at(p->arena->context, position, SQLSTATE_SYNTAX_ERROR,
                    "conflicting options: LOGIN and NOLOGIN");
    } else if (u->connection_limit < -1 || u->connection_limit > INT32_MAX) {
        sql_fail_at(p->arena->context, position, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "invalid connection limit: give 0 or more, or -1 for none");
    }
    return true;
}

/* Fails the statement at an unsupported or unknown option. */
static void refuse_option(struct sql_parser *p)
{
    static const char groups[] = "membership in a role (use GRANT, or SUPERUSER for an admin)";
    static const struct {
        const char *words;
        const char *what;
    } options[] = {
        {"in role", groups},
        {"in group", groups},
        {"role", groups},
        {"user", groups},
        {"admin", groups},
        {"replication", "the option REPLICATION"},
        {"bypassrls", "the option BYPASSRLS"},
        {"sysid", "the option SYSID"},
    };
    for (size_t i = 0; i < SQL_COUNT(options); i++) {
        if (sql_at(p, options[i].words)) {
            sql_unsupported(p, options[i].what);
            return;
        }
    }
    sql_syntax_error(p);
}

static void parse_options(struct sql_parser *p, struct user_statement *u)
{
    sql_accept(p, "with");
    while (p->token.kind != SQL_TOKEN_END && !sql_at(p, ";")) {
        if (sql_accept(p, "password") || sql_accept(p, "encrypted password")) {
            u->password = sql_parse_string(p);
        } else if (sql_accept(p, "superuser")) {
            u->admin = ADMIN_ON;
        } else if (sql_accept(p, "nosuperuser")) {
            u->admin = ADMIN_OFF;
        } else if (sql_accept(p, "createdb") || sql_accept(p, "createrole")) {
            u->admin_right = p->previous_end;
        } else if (!accept_login_option(p, u) && !accept_default_option(p)) {
            refuse_option(p);
        }
    }
    if (u->admin_right != 0 && u->admin != ADMIN_ON) {
        sql_fail_at(p->arena->context, u->admin_right, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "only an admin can create databases and users");
        sql_hint(p->arena->context, "Add SUPERUSER, or leave out CREATEDB and CREATEROLE.");
    }
}

/* Removes the quoted token from a syntax error, because it may be the password. */
static void *hide_token(struct sql_parser *p, struct user_statement *u)
{
    struct sql_error *error = &p->arena->context->error;
    if (error->cause == SQL_CAUSE_UNEXPECTED_TOKEN) {
        (void)snprintf(error->message, sizeof error->message, "syntax error");
        (void)snprintf(error->hint, sizeof error->hint,
                       "The name of the user is followed by PASSWORD 'text', and optionally by "
                       "SUPERUSER, NOLOGIN, CONNECTION LIMIT or VALID UNTIL.");
    }
    return u;
}

static struct user_statement *parse_user(struct sql_parser *p, bool lenient)
{
    struct user_statement *u = sql_new(p->arena, 1, sizeof *u);
    u->lenient = lenient;
    sql_list_add(p->arena, &u->names, (void *)(uintptr_t)sql_parse_user(p));
    return hide_token(p, u);
}

static void *parse_create_role(struct sql_parser *p)
{
    struct user_statement *u = parse_user(p, sql_accept(p, "if not exists"));
    parse_options(p, u);
    return hide_token(p, u);
}

static void *parse_create_user(struct sql_parser *p)
{
    struct user_statement *u = parse_create_role(p);
    u->says_login = true;
    return u;
}

static bool accept_assignment(struct sql_parser *p, struct user_statement *u)
{
    u->database = sql_accept(p, "in database") ? sql_parse_name(p) : "";
    u->has_assignment = u->database[0] != 0 || sql_at(p, "set") || sql_at(p, "reset");
    if (sql_accept(p, "reset")) {
        u->assignment.name = sql_parse_setting_subject(p);
    } else if (u->has_assignment) {
        sql_expect(p, "set");
        u->assignment = sql_parse_assignment(p);
    }
    return u->has_assignment;
}

static void *parse_alter(struct sql_parser *p)
{
    if (sql_at(p, "all")) {
        sql_unsupported(p, "ALTER ROLE ALL (use ALTER SYSTEM or ALTER DATABASE)");
    }
    struct user_statement *u = parse_user(p, sql_accept(p, "if exists"));
    if (sql_failed(p->arena->context) || accept_assignment(p, u)) {
        return u;
    }
    parse_options(p, u);
    hide_token(p, u);
    if (u->password == NULL && u->admin == ADMIN_UNCHANGED && !u->says_login && !u->says_nologin &&
        !u->has_connection_limit && u->valid_until == NULL) {
        sql_fail_at(p->arena->context, p->token.position, SQLSTATE_SYNTAX_ERROR,
                    "ALTER USER needs PASSWORD, [NO]SUPERUSER, [NO]LOGIN, CONNECTION LIMIT, VALID "
                    "UNTIL, SET or RESET");
    }
    return u;
}

static void *parse_drop(struct sql_parser *p)
{
    struct user_statement *u = sql_new(p->arena, 1, sizeof *u);
    u->lenient = sql_accept(p, "if exists");
    u->names = sql_parse_users(p);
    return u;
}

static bool hash_password(struct sql_context *c, const char *password, struct scram_verifier *out)
{
    struct err e;
    size_t size = strlen(password);
    /* Rejects an MD5 hash from an old client, which would otherwise be taken as the plain
     * password. */
    if (size == 35 && strncmp(password, "md5", 3) == 0 &&
        strspn(password + 3, "0123456789abcdef") == 32) {
        return sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "MD5 hashes of passwords are not supported: use SCRAM-SHA-256");
    }
    return scram_verifier_make(bytes_of(password, size), out, &e) == ERR_OK ||
           sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE, "%s", e.text);
}

static bool has_user(const struct sql_execution *x, const char *name)
{
    const struct sql_settings *s = x->context->settings;
    return sql_has_users(s) && access_find_user(s->access, bytes_str(name)) != NULL;
}

/* A user without a password gets a verifier that matches no password. The first user needs a
 * password, because nobody else could log in to set one. */
static bool make_first_verifier(struct sql_context *c, const struct user_statement *u,
                                struct scram_verifier *out)
{
    if (u->password != NULL) {
        return hash_password(c, u->password, out);
    }
    if (!sql_has_users(c->settings)) {
        sql_fail(c, SQLSTATE_SYNTAX_ERROR, "the first user needs a password");
        sql_hint(c, "Write CREATE USER name PASSWORD 'text', or run createuser --pwprompt.");
        return false;
    }
    struct secret_hash seed;
    secret_random(&seed, sizeof seed);
    *out = scram_verifier_mock(&seed, bytes_str(""));
    return true;
}

static void tell_login(struct sql_execution *x, const struct user_statement *u)
{
    const char *name = u->names.items[0];
    if (u->says_nologin) {
        return;
    }
    if (u->password == NULL) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "user \"%s\" has no password, and cannot log in until it gets a "
                           "password or a token",
                           name);
    } else if (!u->says_login) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "role \"%s\" can log in with its password, although LOGIN is not "
                           "given: every role is a user",
                           name);
    }
}

static void put_login_options(struct sql_execution *x, const struct user_statement *u, bool is_new,
                              struct buf *body)
{
    const char *name = u->names.items[0];
    struct access_change change = {.lenient = u->lenient};
    uint64_t expiry_ms = u->valid_until != NULL ? read_expiry(x, u->valid_until) : 0;
    bool limits =
        u->says_nologin || expiry_ms != 0 || (u->has_connection_limit && u->connection_limit >= 0);
    if (is_new && !limits) {
        return;
    }
    if (u->says_login || u->says_nologin) {
        change.operation = ACCESS_SET_LOGIN;
        change.number = u->says_nologin ? 0 : 1;
        sql_put_access_change(x, change, name, body);
    }
    if (u->has_connection_limit) {
        change.operation = ACCESS_SET_CONNECTIONS;
        change.number = (uint64_t)(u->connection_limit + 1);
        sql_put_access_change(x, change, name, body);
    }
    if (u->valid_until != NULL) {
        change.operation = ACCESS_SET_EXPIRY;
        change.time_ms = expiry_ms;
        sql_put_access_change(x, change, name, body);
    }
}

static void run_create(struct sql_execution *x)
{
    const struct user_statement *u = x->tree;
    const char *name = u->names.items[0];
    struct access_change change = {
        .operation = ACCESS_CREATE_USER, .admin = u->admin == ADMIN_ON, .lenient = u->lenient};
    if (sql_execution_newest_catalog(x, false) == NULL ||
        !make_first_verifier(x->context, u, &change.verifier)) {
        return;
    }
    bool first = !sql_has_users(x->context->settings);
    bool existed = has_user(x, name);
    struct buf body = {0};
    sql_put_access_change(x, change, name, &body);
    if (!existed) {
        put_login_options(x, u, true, &body);
    }
    if (!sql_change_access(x, &body)) {
        return;
    }
    if (!existed) {
        tell_login(x, u);
    }
    if (first) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "\"%s\" is the first user and an admin; every connection now needs a "
                           "login, including this one",
                           name);
    } else if (existed) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_DUPLICATE_OBJECT,
                           "user \"%s\" already exists, skipping", name);
    }
}

static void run_assignment(struct sql_execution *x, const struct user_statement *u)
{
    const char *name = u->names.items[0];
    const struct sql_settings *s = x->context->settings;
    if (sql_execution_newest_catalog(x, false) == NULL ||
        (u->lenient && sql_is_admin(s) && !has_user(x, name))) {
        return;
    }
    x->context->target_rights = ACCESS_ALL; /* any one right is enough */
    if (u->database[0] == 0 || (!sql_is_admin(s) && sql_may_see(s, u->database, "")) ||
        sql_need_database(x, u->database)) {
        sql_set_default(x, name, u->database, u->assignment);
    }
}

static void run_alter(struct sql_execution *x)
{
    const struct user_statement *u = x->tree;
    if (u->has_assignment) {
        run_assignment(x, u);
        return;
    }
    bool has_login_option =
        u->says_login || u->says_nologin || u->has_connection_limit || u->valid_until != NULL;
    struct access_change change = {.operation = ACCESS_SET_PASSWORD, .lenient = u->lenient};
    struct buf body = {0};
    if ((u->admin == ADMIN_ON || has_login_option) &&
        sql_execution_newest_catalog(x, false) == NULL) {
        return;
    }
    if (u->password != NULL && hash_password(x->context, u->password, &change.verifier)) {
        sql_put_access_change(x, change, u->names.items[0], &body);
    }
    if (u->admin != ADMIN_UNCHANGED) {
        change.operation = u->admin == ADMIN_ON ? ACCESS_GRANT_ADMIN : ACCESS_REVOKE_ADMIN;
        sql_put_access_change(x, change, u->names.items[0], &body);
    }
    if (has_login_option) {
        put_login_options(x, u, false, &body);
    }
    sql_change_access(x, &body);
}

static void warn_of_rules(struct sql_execution *x, const char *name)
{
    if (!sql_failed(x->context) && has_user(x, name) && sql_rule_hooks()->warn_of_author != NULL) {
        uint64_t id = access_find_user(x->context->settings->access, bytes_str(name))->id;
        sql_rule_hooks()->warn_of_author(x, id, name);
    }
}

static void run_drop(struct sql_execution *x)
{
    const struct user_statement *u = x->tree;
    struct access_change change = {.operation = ACCESS_DROP_USER, .lenient = u->lenient};
    struct buf body = {0};
    sql_execution_newest_catalog(x, false);
    for (uint32_t i = 0; i < u->names.count && !sql_failed(x->context); i++) {
        const char *name = u->names.items[i];
        if (u->lenient && !has_user(x, name)) {
            sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                               "user \"%s\" does not exist, skipping", name);
        }
        sql_put_access_change(x, change, name, &body);
        warn_of_rules(x, name);
    }
    sql_change_access(x, &body);
}

/* --- tokens --- */

struct token_statement {
    const char *name;
    const char *user;
    const char *valid_until; /* NULL: the token never expires */
    bool lenient;
};

static struct token_statement *parse_token(struct sql_parser *p, bool lenient)
{
    struct token_statement *t = sql_new(p->arena, 1, sizeof *t);
    t->lenient = lenient;
    t->name = sql_parse_name(p);
    t->user = sql_accept(p, "for") ? sql_parse_user(p) : p->arena->context->settings->user;
    return t;
}

static void *parse_create_token(struct sql_parser *p)
{
    struct token_statement *t = parse_token(p, false);
    t->valid_until = sql_accept(p, "valid until") ? sql_parse_string(p) : NULL;
    return t;
}

static void *parse_drop_token(struct sql_parser *p)
{
    return parse_token(p, sql_accept(p, "if exists"));
}

static void bind_create_token(struct sql_binding *b)
{
    static const struct sql_column column = {"token", SQL_TEXT, -1};
    b->columns = &column;
    b->column_count = 1;
}

static void run_create_token(struct sql_execution *x)
{
    const struct token_statement *t = x->tree;
    char token[SECRET_TOKEN_SIZE];
    struct access_change change = {
        .operation = ACCESS_CREATE_TOKEN,
        .token = bytes_str(t->name),
        .hash = secret_new_token(token),
        .time_ms = (uint64_t)(x->backend->now_ns(x->backend->self) / 1000000),
    };
    struct buf body = {0};
    sql_put_access_change(x, change, t->user, &body);
    change.operation = ACCESS_SET_TOKEN_EXPIRY;
    change.time_ms = t->valid_until != NULL ? read_expiry(x, t->valid_until) : 0;
    if (change.time_ms != 0) {
        sql_put_access_change(x, change, t->user, &body);
    }
    if (sql_change_access(x, &body)) {
        sql_execution_add_texts(x, (const char *[]){token});
    }
    secret_wipe(token, sizeof token);
}

static void run_drop_token(struct sql_execution *x)
{
    const struct token_statement *t = x->tree;
    struct access_change change = {
        .operation = ACCESS_DROP_TOKEN, .token = bytes_str(t->name), .lenient = t->lenient};
    struct buf body = {0};
    sql_put_access_change(x, change, t->user, &body);
    sql_change_access(x, &body);
}

static const struct sql_statement_kind kinds[] = {
    {"create user", "CREATE ROLE", SQL_STATEMENT_WRITES, parse_create_user, NULL, run_create},
    {"create role", "CREATE ROLE", SQL_STATEMENT_WRITES, parse_create_role, NULL, run_create},
    {"alter user", "ALTER ROLE", SQL_STATEMENT_WRITES, parse_alter, NULL, run_alter},
    {"alter role", "ALTER ROLE", SQL_STATEMENT_WRITES, parse_alter, NULL, run_alter},
    {"drop user", "DROP ROLE", SQL_STATEMENT_WRITES, parse_drop, NULL, run_drop},
    {"drop role", "DROP ROLE", SQL_STATEMENT_WRITES, parse_drop, NULL, run_drop},
    {"create token", "CREATE TOKEN", SQL_STATEMENT_WRITES, parse_create_token, bind_create_token,
     run_create_token},
    {"drop token", "DROP TOKEN", SQL_STATEMENT_WRITES, parse_drop_token, NULL, run_drop_token},
};
const struct sql_statement_set sql_user_statements = {kinds, SQL_COUNT(kinds)};
