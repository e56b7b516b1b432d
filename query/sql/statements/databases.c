/* SPDX-License-Identifier: Apache-2.0 */
/* CREATE, ALTER, COMMENT ON and DROP DATABASE. The default database is stored only once it is needed, but to
 * these statements it always exists. */
#include <strings.h>

#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/access/sql_rights.h"
#include "sql/core/client_behaviour.h"
#include "sql/describe/keep_text.h"
#include "sql/session/database_settings.h"
#include "sql/session/sql_rule_hooks.h"
#include "sql/statements/definitions.h"
#include "sql/statements/keep_clause.h"
#include "sql/types/sql_encoding.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/catalog/table_role.h"

enum locale_option { LOCALE, LOCALE_COLLATE, LOCALE_PROVIDER, ICU_LOCALE, LOCALE_OPTION_COUNT = 8 };

/* Only the first four decide how PostgreSQL would order text. */
static const char *const locale_options[LOCALE_OPTION_COUNT] = {
    "locale",   "lc_collate",     "locale_provider", "icu_locale",
    "lc_ctype", "builtin_locale", "icu_rules",       "collation_version"};

struct database_change {
    const char *name;
    bool tolerant; /* IF EXISTS or IF NOT EXISTS */
    bool cascade;
    bool has_retention;
    uint64_t retention_ms;
    const char *policy;  /* the name of the InfluxDB retention policy, or NULL */
    const char *ignored; /* the name of a clause that was accepted but has no effect, or NULL */
    const char *owner;   /* NULL without an OWNER clause */
    const char *locale[LOCALE_OPTION_COUNT]; /* each may be NULL */
    const struct keep_clause *keep;          /* may be NULL */
    bool has_assignment;
    struct sql_assignment assignment;
};

/* PostgreSQL options that are accepted only with the values that hold for every Tidemark database.
 * PostgreSQL's standard templates are accepted, because they are empty. */
static const struct {
    const char *name;
    const char *values[2];
    const char *others; /* describes any other value in the message "... is not supported" */
} fixed_options[] = {
    {"template", {"template0", "template1"}, "a template other than template0 and template1"},
    {"tablespace", {"pg_default"}, "a tablespace other than pg_default"},
    {"strategy", {"wal_log", "file_copy"}, "a strategy other than wal_log and file_copy"},
};

static bool is_one_of(const char *text, const char *const *values, size_t count)
{
    for (size_t i = 0; i < count && values[i] != NULL; i++) {
        if (strcasecmp(text, values[i]) == 0) {
            return true;
        }
    }
    return false;
}

static bool parse_locale_option(struct sql_parser *p, struct database_change *d)
{
    static const char *const providers[] = {"libc", "builtin", "icu"};
    size_t i = 0;
    while (i < LOCALE_OPTION_COUNT && !sql_accept(p, locale_options[i])) {
        i++;
    }
    if (i == LOCALE_OPTION_COUNT) {
        return false;
    }
    sql_accept(p, "=");
    if (!sql_accept(p, "default")) {
        d->locale[i] = p->token.kind == SQL_TOKEN_STRING ? sql_parse_string(p) : sql_parse_label(p);
    }
    if (i == LOCALE_PROVIDER && d->locale[i] != NULL &&
        !is_one_of(d->locale[i], providers, SQL_COUNT(providers))) {
        sql_fail(p->arena->context, SQLSTATE_INVALID_OBJECT_DEFINITION,
                 "unrecognized locale provider \"%.63s\"", d->locale[i]);
        sql_hint(p->arena->context, "The providers are libc, builtin and icu.");
    }
    return true;
}

/* An option that only CREATE has. */
static bool parse_create_option(struct sql_parser *p, struct database_change *d)
{
    if (sql_accept(p, "policy")) {
        d->policy = sql_parse_label(p);
        return true;
    }
    if (sql_accept(p, "owner")) {
        sql_accept(p, "=");
        d->owner = sql_parse_name(p);
        return true;
    }
    for (size_t i = 0; i < SQL_COUNT(fixed_options); i++) {
        if (sql_accept(p, fixed_options[i].name)) {
            sql_accept(p, "=");
            if (!is_one_of(p->token.text, fixed_options[i].values,
                           SQL_COUNT(fixed_options[i].values))) {
                sql_unsupported(p, fixed_options[i].others);
            }
            sql_advance(p);
            return true;
        }
    }
    return false;
}

static bool parse_clause(struct sql_parser *p, struct database_change *d)
{
    const char *ignored = sql_parse_ignored_clause(p);
    if (ignored != NULL) {
        d->ignored = ignored;
        return true;
    }
    if (sql_accept(p, "retentions") || sql_accept(p, "retention")) {
        d->has_retention = true;
        d->retention_ms = sql_parse_period(p);
        return true;
    }
    if (sql_accept(p, "encoding")) {
        sql_accept(p, "=");
        if (sql_encoding_find(bytes_str(p->token.text)) != sql_encoding_find(bytes_str("UTF8"))) {
            sql_unsupported(p, "an encoding other than UTF8");
        }
        sql_advance(p);
        return true;
    }
    return false;
}

static void refuse_option(struct sql_parser *p)
{
    if (p->token.kind == SQL_TOKEN_WORD) {
        sql_unsupported(p, "this option of a database");
    }
}

static void *parse_create(struct sql_parser *p)
{
    struct database_change *d = sql_new(p->arena, 1, sizeof *d);
    d->tolerant = sql_accept(p, "if not exists");
    d->name = sql_parse_name(p);
    sql_accept(p, "with");
    for (bool more = true; more;) {
        more = parse_create_option(p, d) || parse_locale_option(p, d) || parse_clause(p, d);
    }
    refuse_option(p);
    return d;
}

static void *parse_alter(struct sql_parser *p)
{
    struct database_change *d = sql_new(p->arena, 1, sizeof *d);
    d->name = sql_parse_name(p);
    if (sql_accept(p, "owner to")) {
        sql_parse_label(p);
        d->ignored = "OWNER";
        return d;
    }
    if (sql_accept(p, "policy")) {
        d->policy = sql_parse_label(p);
        return d;
    }
    if (sql_accept(p, "keep")) {
        d->keep = keep_clause_parse(p, false);
        return d;
    }
    if (sql_accept(p, "drop history") || sql_accept(p, "drop all history")) {
        d->keep = &keep_clause_drop;
        return d;
    }
    if (sql_accept(p, "reset")) {
        d->has_assignment = true;
        d->assignment.name = sql_parse_setting_subject(p);
        return d;
    }
    bool sets = sql_accept(p, "set");
    if (parse_clause(p, d)) {
        return d;
    }
    if (sets && !sql_at(p, "tablespace")) {
        d->has_assignment = true;
        d->assignment = sql_parse_assignment(p);
    } else {
        refuse_option(p);
        sql_syntax_error(p);
    }
    return d;
}

static void *parse_drop(struct sql_parser *p)
{
    struct database_change *d = sql_new(p->arena, 1, sizeof *d);
    d->tolerant = sql_accept(p, "if exists");
    d->name = sql_parse_name(p);
    d->cascade =
        sql_accept(p, "cascade") || sql_accept(p, "with ( force )") || sql_accept(p, "( force )");
    if (!d->cascade) {
        (void)sql_accept(p, "restrict");
    }
    return d;
}

static void *parse_comment(struct sql_parser *p)
{
    struct database_change *d = sql_new(p->arena, 1, sizeof *d);
    d->name = sql_parse_name(p);
    d->ignored = "COMMENT";
    sql_expect(p, "is");
    if (!sql_accept(p, "null")) {
        sql_parse_string(p);
    }
    return d;
}

/* A database has no owner. Naming one is harmless only if that user has all rights anyway. */
static bool check_owner(struct sql_context *c, const char *owner)
{
    if (owner == NULL || !sql_has_users(c->settings)) {
        return true;
    }
    const struct access_user *u = access_find_user(c->settings->access, bytes_str(owner));
    if (u == NULL) {
        return sql_fail(c, SQLSTATE_UNDEFINED_OBJECT, "user \"%s\" does not exist", owner);
    }
    if (!u->admin) {
        sql_fail(c, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "an owner who is not an admin is not supported");
        sql_hint(c, "Leave out the owner, and then use GRANT ALL ON DATABASE name TO user.");
    }
    return u->admin;
}

static bool check_name(struct sql_context *c, const char *name)
{
    struct err e;
    if (schema_check_database(CLUSTER_VERSION_MIN, bytes_str(name), &e) != ERR_OK) {
        return sql_fail(c, SQLSTATE_INVALID_NAME, "%s", e.text);
    }
    return true;
}

/* The locale by whose rules PostgreSQL would order text; NULL: it would order by code point. */
static const char *find_collation(const struct database_change *d)
{
    static const char *const plain[] = {"C", "POSIX", "C.UTF-8", "C.utf8"};
    const char *provider = d->locale[LOCALE_PROVIDER] != NULL ? d->locale[LOCALE_PROVIDER] : "libc";
    bool is_icu = strcasecmp(provider, "icu") == 0;
    const char *specific = d->locale[is_icu ? ICU_LOCALE : LOCALE_COLLATE];
    const char *name = specific != NULL ? specific : d->locale[LOCALE];
    if (name == NULL || strcasecmp(provider, "builtin") == 0 ||
        is_one_of(name, plain, SQL_COUNT(plain))) {
        return NULL;
    }
    return name;
}

/* Reports that the locale has no effect. While a dump is restored this is a warning, because dump
 * scripts hide notices. */
static void tell_of_collation(struct sql_execution *x, const struct database_change *d)
{
    const char *collation = find_collation(d);
    bool warns = client_has(x->context, CLIENT_HIDES_NOTICES);
    if (collation != NULL) {
        sql_session_notice(x->session, warns ? "WARNING" : "NOTICE",
                           warns ? SQLSTATE_WARNING : SQLSTATE_SUCCESSFUL_COMPLETION,
                           "the locale \"%.63s\" has no effect: text is ordered by code point, so "
                           "'Z' comes before 'a'",
                           collation);
    }
}

static void create_database(struct sql_execution *x, const struct database_change *d)
{
    if (sql_execution_newest_catalog(x, false) == NULL || !check_name(x->context, d->name) ||
        !check_owner(x->context, d->owner)) {
        return;
    }
    bool created = false;
    if (strcmp(d->name, SQL_DEFAULT_DATABASE) != 0) {
        struct buf body = {0};
        wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_DATABASE, d->name);
        wire_put_uint(&body, PB_CREATE_DATABASE_REQUEST_RETENTION_MS, d->retention_ms);
        wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_POLICY, d->policy != NULL ? d->policy : "");
        created = sql_define(x, COMMAND_CREATE_DATABASE, &body, false, ERR_EXISTS);
    }
    if (created) {
        sql_notice_ignored(x, d->ignored);
        sql_notice_ignored(x, d->owner != NULL ? "OWNER" : NULL);
        tell_of_collation(x, d);
        if (sql_rule_hooks()->clear_database != NULL && x->backend->actor.user != ACTOR_NODE) {
            sql_rule_hooks()->clear_database(x, d->name);
        }
    } else if (!d->tolerant) {
        sql_fail(x->context, SQLSTATE_DUPLICATE_DATABASE, "database \"%s\" already exists",
                 d->name);
    } else if (!sql_failed(x->context)) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_DUPLICATE_DATABASE,
                           "database \"%s\" already exists, skipping", d->name);
        const struct database *kept =
            catalog_find_database(x->context->catalog, bytes_str(d->name));
        if (d->has_retention && kept != NULL) {
            sql_warn_of_kept_retention(x, d->name, kept->retention_ms, d->retention_ms);
        }
    }
}

static void run_create(struct sql_execution *x)
{
    create_database(x, x->tree);
}

const char *sql_create_database_name(const void *tree)
{
    return ((const struct database_change *)tree)->name;
}

void sql_create_database_as(struct sql_execution *x, const void *tree, const char *name)
{
    struct database_change d = {0};
    if (tree != NULL) {
        d = *(const struct database_change *)tree;
    }
    d.name = name;
    create_database(x, &d);
}

/* Checks a setting that the catalog reads, and no session. The catalog checks the value when the command is applied. */
static bool check_catalog_setting(struct sql_execution *x, const struct sql_assignment *a)
{
    struct sql_context *c = x->context;
    if (a->is_from_current) {
        return sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "%s is no setting of a session: give it a value", a->name);
    }
    if (a->value == NULL) {
        return true;
    }
    struct policy_link link;
    if (strcmp(a->name, POLICY_LINK_SETTING) != 0 ||
        !policy_link_read(bytes_str(a->value), &link)) {
        return true;
    }
    const char *name = sql_string(x->arena, link.parent);
    if (!sql_need_rights(c, ACCESS_DEFINE, name, "")) {
        return false;
    }
    const struct database *parent = catalog_find_database(c->catalog, link.parent);
    if (parent == NULL) {
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "database \"%.100s\" does not exist: the link takes effect when it is created", name);
    } else if (bytes_equal(link.policy, bytes_str(database_policy(parent)))) {
        sql_session_notice(
            x->session, "WARNING", SQLSTATE_WARNING,
            "the link takes the name of the default policy of \"%.100s\": rename that "
            "policy with ALTER DATABASE ... POLICY name",
            name);
    }
    return true;
}

static bool check_assignment(struct sql_execution *x, const char *database,
                             struct sql_assignment *a)
{
    if (a->name == NULL) {
        return sql_database_may_reset_all(x->context, database);
    }
    const char *quota = quota_setting_named(bytes_str(a->name));
    if (quota != NULL) {
        struct err e;
        a->name = quota;
        return sql_need_admin(x->context, "change quotas") && check_catalog_setting(x, a) &&
               (quota_check_value(quota, a->value, &e) == ERR_OK || sql_fail_with(x->context, &e));
    }
    const char *policy_setting = policy_setting_named(bytes_str(a->name));
    if (policy_setting == NULL) {
        return sql_database_setting_check(x, a);
    }
    a->name = policy_setting;
    return check_catalog_setting(x, a);
}

void sql_set_database_setting(struct sql_execution *x, const char *database,
                              struct sql_assignment a)
{
    if (sql_execution_newest_catalog(x, false) == NULL) {
        return;
    }
    if (a.name != NULL && strcasecmp(a.name, KEEP_SETTING) == 0) {
        keep_set_default(x, database, a.value);
        return;
    }
    if (!check_assignment(x, database, &a) || !sql_need_database(x, database)) {
        return;
    }
    struct buf body = {0};
    wire_put_str(&body, PB_DATABASE_SETTING_DATABASE, database);
    wire_put_str(&body, PB_DATABASE_SETTING_NAME, a.name != NULL ? a.name : "");
    wire_put_str(&body, PB_DATABASE_SETTING_VALUE, a.value != NULL ? a.value : "");
    wire_put_uint(&body, PB_DATABASE_SETTING_RESETS, a.value == NULL ? 1 : 0);
    (void)sql_define(x, COMMAND_DATABASE_SETTING, &body, false, ERR_OK);
}

static void rename_policy(struct sql_execution *x, const struct database_change *d)
{
    /* 'stored' is NULL if this statement has only just created the default database. */
    const struct database *stored = catalog_find_database(x->context->catalog, bytes_str(d->name));
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_DATABASE_REQUEST_DATABASE, d->name);
    wire_put_uint(&body, PB_ALTER_DATABASE_REQUEST_RETENTION_MS,
                  stored != NULL ? stored->retention_ms : 0);
    wire_put_str(&body, PB_ALTER_DATABASE_REQUEST_POLICY, d->policy);
    (void)sql_define(x, COMMAND_ALTER_DATABASE, &body, false, ERR_OK);
}

static void name_unlimited_tables(struct sql_execution *x, const struct database_change *d)
{
    enum { NAMED_MAX = 20 };
    const struct catalog *c = x->context->catalog;
    size_t count = 0;
    const struct table *t = NULL;
    for (size_t at = 0;
         d->retention_ms > 0 && (t = catalog_next(c, TABLES_LISTED, d->name, &at)) != NULL;) {
        if (t->retention_ms > 0 || !table_traits(t)->is_stored_by_time) {
            continue;
        }
        if (++count <= NAMED_MAX) {
            sql_session_notice(
                x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                "table \"%.100s\" of \"%.100s\" keeps its rows for ever, unless you run "
                "ALTER TABLE ... SET RETENTIONS",
                t->name, t->database);
        }
    }
    if (count > NAMED_MAX) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "further tables without a retention: %zu", count - NAMED_MAX);
    }
}

static void run_alter(struct sql_execution *x)
{
    const struct database_change *d = x->tree;
    if (d->keep != NULL) {
        keep_alter_database(x, d->name, d->keep);
        return;
    }
    if (d->has_assignment) {
        sql_set_database_setting(x, d->name, d->assignment);
        return;
    }
    if (sql_execution_newest_catalog(x, false) == NULL || !sql_need_database(x, d->name)) {
        return;
    }
    sql_notice_ignored(x, d->ignored);
    if (d->policy != NULL) {
        rename_policy(x, d);
    }
    if (!d->has_retention) {
        return;
    }
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_DATABASE_REQUEST_DATABASE, d->name);
    wire_put_uint(&body, PB_ALTER_DATABASE_REQUEST_RETENTION_MS, d->retention_ms);
    if (sql_define(x, COMMAND_ALTER_DATABASE, &body, false, ERR_OK)) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "the retention applies to new tables; existing tables keep theirs");
        name_unlimited_tables(x, d);
    }
}

static bool has_tables(const struct catalog *catalog, const char *database)
{
    struct table_range all = catalog_tables_of(catalog, bytes_str(database));
    return all.first < all.end;
}

static void run_drop(struct sql_execution *x)
{
    const struct database_change *d = x->tree;
    const struct catalog *catalog = sql_execution_newest_catalog(x, false);
    if (catalog == NULL) {
        return;
    }
    if (!d->cascade && has_tables(catalog, d->name)) {
        sql_fail(x->context, SQLSTATE_DEPENDENT_OBJECTS_STILL_EXIST,
                 "cannot drop database \"%s\" because it has tables", d->name);
        sql_hint(x->context,
                 "Use DROP DATABASE ... CASCADE, or dropdb --force, to drop the tables too.");
        return;
    }
    bool dropped = false;
    if (catalog_has_database(catalog, bytes_str(d->name))) {
        struct buf body = {0};
        wire_put_str(&body, PB_DROP_DATABASE_REQUEST_DATABASE, d->name);
        wire_put_uint(&body, PB_DROP_DATABASE_REQUEST_CASCADE, d->cascade ? 1 : 0);
        dropped = sql_define(x, COMMAND_DROP_DATABASE, &body, true, ERR_NOT_FOUND);
    }
    if (dropped || sql_failed(x->context) || strcmp(d->name, SQL_DEFAULT_DATABASE) == 0) {
        return;
    }
    if (d->tolerant) {
        sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                           "database \"%s\" does not exist, skipping", d->name);
    } else {
        sql_fail(x->context, SQLSTATE_INVALID_CATALOG_NAME, "database \"%s\" does not exist",
                 d->name);
    }
}

static const struct sql_statement_kind kinds[] = {
    {"create database", "CREATE DATABASE", SQL_STATEMENT_WRITES, parse_create, NULL, run_create},
    {"create ts database", "CREATE TS DATABASE", SQL_STATEMENT_WRITES, parse_create, NULL,
     run_create},
    {"alter database", "ALTER DATABASE", SQL_STATEMENT_WRITES, parse_alter, NULL, run_alter},
    {"alter ts database", "ALTER TS DATABASE", SQL_STATEMENT_WRITES, parse_alter, NULL, run_alter},
    {"comment on database", "COMMENT", SQL_STATEMENT_WRITES, parse_comment, NULL, run_alter},
    {"drop database", "DROP DATABASE", SQL_STATEMENT_WRITES, parse_drop, NULL, run_drop},
    {"drop ts database", "DROP DATABASE", SQL_STATEMENT_WRITES, parse_drop, NULL, run_drop},
};
const struct sql_statement_set sql_database_statements = {kinds, SQL_COUNT(kinds)};
