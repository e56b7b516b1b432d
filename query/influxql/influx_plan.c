/* SPDX-License-Identifier: Apache-2.0 */
/* Checks InfluxQL statements on databases and retention policies, and translates them into log
 * commands. */
#include "influxql/influx_plan.h"

#include <stdio.h>

#include "base/check.h"
#include "base/mem.h"
#include "influxql/influx_sharing.h"
#include "proto/cluster_version.h"
#include "proto/command.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "tsdb/catalog/policy_links.h"
#include "tsdb/catalog/schema_rules.h"
#include "tsdb/catalog/table_role.h"

enum { MILLISECOND_NS = 1000000 };

bool influx_plan_changes(const struct influx_query *q)
{
    return q->statement != INFLUX_SHOW_DATABASES && q->statement != INFLUX_SHOW_POLICIES;
}

bool influx_plan_deletes(const struct influx_query *q)
{
    return q->statement == INFLUX_CREATE_DATABASE ? q->duration_ms > 0 : influx_plan_changes(q);
}

static bool may_see(const struct access *a, struct actor actor, const char *database)
{
    return a == NULL || access_may_see(a, actor, bytes_str(database), bytes_str(""));
}

enum err_code influx_plan_check(const struct access *a, struct actor actor,
                                const struct influx_query *q, struct err *e)
{
    struct bytes database = bytes_str(q->database);
    if (a == NULL) {
        return ERR_OK;
    }
    switch (q->statement) {
    case INFLUX_CREATE_DATABASE:
        /* Telegraf sends CREATE DATABASE at every start. If the user has a grant on the database,
         * it already exists and the statement changes nothing, so no admin right is needed. */
        return may_see(a, actor, q->database) ? ERR_OK
                                              : access_need_admin(a, actor, "create databases", e);
    case INFLUX_DROP_DATABASE:
        return access_need_admin(a, actor, "drop databases", e);
    case INFLUX_CREATE_POLICY:
    case INFLUX_ALTER_POLICY:
        return access_need(a, actor, ACCESS_DEFINE, database, bytes_str(""), e);
    case INFLUX_SHOW_POLICIES:
        return database.size == 0 || may_see(a, actor, q->database)
                   ? ERR_OK
                   : access_need(a, actor, ACCESS_ALL, database, bytes_str(""), e);
    case INFLUX_SHOW_DATABASES:
        break;
    }
    return access_need_login(a, actor, e);
}

/* --- commands --- */

/* Frees 'body'. */
static void add_command(struct influx_plan *plan, enum command_kind kind, struct buf *body)
{
    command_put(&plan->commands, &(struct command){.kind = kind, .body = buf_bytes(body)});
    buf_deinit(body);
}

static void alter_database(struct influx_plan *plan, const struct database *d,
                           const struct influx_query *q)
{
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_DATABASE_REQUEST_DATABASE, d->name);
    wire_put_uint(&body, PB_ALTER_DATABASE_REQUEST_RETENTION_MS, q->duration_ms);
    wire_put_str(&body, PB_ALTER_DATABASE_REQUEST_POLICY, q->policy);
    add_command(plan, COMMAND_ALTER_DATABASE, &body);
}

static void alter_table(struct influx_plan *plan, const struct table *t, uint64_t retention_ms)
{
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_DATABASE, t->database);
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_TABLE, t->name);
    size_t mark = wire_begin(&body, PB_ALTER_TABLE_REQUEST_RETENTION);
    wire_put_uint(&body, PB_RETENTION_MS, retention_ms);
    wire_end(&body, mark);
    add_command(plan, COMMAND_ALTER_TABLE, &body);
}

/* A NULL 'value' resets the setting. */
static void change_setting(struct influx_plan *plan, const struct database *d, const char *name,
                           const char *value)
{
    if (value == NULL && database_setting(d, name) == NULL) {
        return;
    }
    struct buf body = {0};
    wire_put_str(&body, PB_DATABASE_SETTING_DATABASE, d->name);
    wire_put_str(&body, PB_DATABASE_SETTING_NAME, name);
    wire_put_str(&body, PB_DATABASE_SETTING_VALUE, value != NULL ? value : "");
    wire_put_uint(&body, PB_DATABASE_SETTING_RESETS, value == NULL ? 1 : 0);
    add_command(plan, COMMAND_DATABASE_SETTING, &body);
}

/* 'holder' is 'd', or is linked to it by the time that the command is applied. */
static void choose_default(const struct catalog *c, const struct database *d,
                           const struct database *holder, struct influx_plan *plan)
{
    change_setting(plan, d, POLICY_DEFAULT_SETTING, holder != d ? policy_held_by(holder) : NULL);
    if (holder != policy_default(c, d)) {
        memcpy(plan->default_database, holder->name, sizeof plan->default_database);
    }
}

/* --- changes --- */

/* Plans the creation of a database. 'name' goes into the command as it is, and must be valid. */
static enum err_code create_database(const struct catalog *c, const char *name,
                                     const struct influx_query *q, struct influx_plan *plan,
                                     struct err *e)
{
    enum err_code code = q->duration_ms > 0 ? table_check_retention(q->duration_ms, e) : ERR_OK;
    if (code == ERR_OK && catalog_database_count(c) >= LIMIT_DATABASES_MAX) {
        code = err_set(e, ERR_RANGE, "at most %d databases are allowed", LIMIT_DATABASES_MAX);
    }
    if (code != ERR_OK) {
        return code;
    }
    struct buf body = {0};
    wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_DATABASE, name);
    wire_put_uint(&body, PB_CREATE_DATABASE_REQUEST_IF_NOT_EXISTS, 1);
    wire_put_uint(&body, PB_CREATE_DATABASE_REQUEST_RETENTION_MS, q->duration_ms);
    wire_put_str(&body, PB_CREATE_DATABASE_REQUEST_POLICY, q->policy);
    add_command(plan, COMMAND_CREATE_DATABASE, &body);
    return ERR_OK;
}

static void drop_database(const struct influx_query *q, struct influx_plan *plan)
{
    struct buf body = {0};
    wire_put_str(&body, PB_DROP_DATABASE_REQUEST_DATABASE, q->database);
    wire_put_uint(&body, PB_DROP_DATABASE_REQUEST_CASCADE, 1);
    add_command(plan, COMMAND_DROP_DATABASE, &body);
}

/* Steps through the replacing tables of database 'd'. Other kinds of table never inherit the
 * database's retention. */
static const struct table *next_follower(const struct catalog *c, const struct database *d,
                                         size_t *position)
{
    const struct table *t = NULL;
    do {
        t = catalog_next(c, TABLES_LISTED, d->name, position);
    } while (t != NULL && !table_traits(t)->replaces_duplicates);
    return t;
}

static bool has_tables(const struct catalog *c, const struct database *d)
{
    return next_follower(c, d, &(size_t){0}) != NULL;
}

static struct policy_link link_of(const struct influx_query *q)
{
    return (struct policy_link){bytes_str(q->database), bytes_str(q->policy)};
}

static enum err_code adopt_database(const struct database *d, const struct influx_query *q,
                                    struct influx_plan *plan, struct err *e)
{
    if (plan->access != NULL && access_need(plan->access, plan->actor, ACCESS_DEFINE,
                                            bytes_str(d->name), bytes_str(""), e) != ERR_OK) {
        return ERR_PERMISSION;
    }
    if (database_setting(d, POLICY_LINK_SETTING) != NULL) {
        return err_set(e, ERR_EXISTS,
                       "database \"%s\" holds another retention policy: choose another name",
                       d->name);
    }
    struct buf body = {0};
    alter_database(plan, d, q);
    policy_put_link(&body, d->name, link_of(q));
    /* The link is proposed last, so that a retry after a partial failure repeats every step. */
    add_command(plan, COMMAND_DATABASE_SETTING, &body);
    plan->warning =
        "an existing database now holds the policy, shares the privileges of its parent and "
        "is dropped with it; its tables keep their retention";
    return ERR_OK;
}

static enum err_code link_policy(const struct catalog *c, const struct influx_query *q,
                                 struct influx_plan *plan, struct err *e)
{
    struct database wanted = {.retention_ms = 0};
    if (policy_name_database(link_of(q), &wanted, e) != ERR_OK ||
        policy_check_database(c, &wanted, e) != ERR_OK) {
        return err_wrap(e, "the retention policy cannot get a database");
    }
    const struct database *existing = catalog_find_database(c, bytes_str(wanted.name));
    if (existing != NULL) {
        return adopt_database(existing, q, plan, e);
    }
    char *name = mem_format("%s/%s", q->database, q->policy);
    enum err_code code = create_database(c, name, q, plan, e);
    mem_free(name);
    return code;
}

/* Returns the database whose retention is the policy's, or NULL if there is none. */
static const struct database *find_policy(const struct catalog *c, const struct database *d,
                                          const struct influx_query *q)
{
    const struct database *linked = policy_find_linked(c, link_of(q));
    return linked == NULL && strcmp(q->policy, database_policy(d)) == 0 ? d : linked;
}

/* Gives one of the two policies a linked database, and plans nothing if it fails. If 'd' holds the
 * old default, it has no tables and gets the new one, so that SQL finds the rows under its name. */
static enum err_code separate_default(const struct catalog *c, const struct database *d,
                                      const struct influx_query *q, struct influx_plan *plan,
                                      struct err *e)
{
    if (policy_default(c, d) != d) {
        struct database linked = {.retention_ms = 0};
        if (policy_name_database(link_of(q), &linked, e) != ERR_OK ||
            link_policy(c, q, plan, e) != ERR_OK) {
            return e->code;
        }
        choose_default(c, d, &linked, plan);
        return ERR_OK;
    }
    struct influx_query old = *q;
    (void)snprintf(old.policy, sizeof old.policy, "%s", database_policy(d));
    old.duration_ms = d->retention_ms;
    if (policy_find_linked(c, link_of(&old)) == NULL && link_policy(c, &old, plan, e) != ERR_OK) {
        return e->code;
    }
    alter_database(plan, d, q);
    choose_default(c, d, d, plan);
    return ERR_OK;
}

#define SHARED_ROWS                                                                                \
    "; both policies share these tables, so rows of the same series and time replace each other"

/* The rows of the new default go to the tables of the old one, which get the longer duration. */
static void rename_default(const struct catalog *c, const struct database *d,
                           const struct influx_query *q, struct influx_plan *plan)
{
    if (policy_resolve(c, d, bytes_str(q->policy)) == d) {
        /* The policy was the default before, so the stored rows may be its own. */
        change_setting(plan, d, POLICY_SHARED_SETTING, NULL);
    } else if (has_tables(c, d)) {
        struct buf body = {0};
        influx_sharing_put(c, d, plan->now_ns, &body);
        add_command(plan, COMMAND_DATABASE_SETTING, &body);
    }
    bool extends = d->retention_ms > 0 && (q->duration_ms == 0 || q->duration_ms > d->retention_ms);
    const struct table *t = NULL;
    for (size_t at = 0; (t = next_follower(c, d, &at)) != NULL;) {
        if (extends && t->retention_ms == d->retention_ms && !t->declared.history.is_own) {
            alter_table(plan, t, q->duration_ms);
        }
        plan->warning =
            extends ? "the rows of the former default policy get the longer duration too; tables "
                      "with a retention of their own keep it" SHARED_ROWS
                    : "the policy applies to new tables; existing tables keep their "
                      "retention" SHARED_ROWS;
    }
    alter_database(plan, d, q);
    choose_default(c, d, d, plan);
}

static enum err_code replace_default(const struct catalog *c, const struct database *d,
                                     const struct influx_query *q, struct influx_plan *plan,
                                     struct err *e)
{
    if (table_check_retention(q->duration_ms, e) != ERR_OK) {
        return e->code;
    }
    /* SQL clients, views and rules that read the tables of the default must get the new rows. */
    bool is_in_use = policy_default(c, d) == d && has_tables(c, d);
    if (policy_is_separating(d) && !is_in_use) {
        enum err_code code = separate_default(c, d, q, plan, e);
        /* A default policy that cannot get a database shares the tables instead. */
        if (code == ERR_OK || policy_default(c, d) != d) {
            return code;
        }
    }
    rename_default(c, d, q, plan);
    return ERR_OK;
}

static enum err_code create_policy(const struct catalog *c, const struct database *d,
                                   const struct influx_query *q, struct influx_plan *plan,
                                   struct err *e)
{
    const struct database *holder = find_policy(c, d, q);
    if (holder != NULL && q->duration_ms != holder->retention_ms) {
        return err_set(e, ERR_EXISTS,
                       "retention policy already exists: use ALTER RETENTION POLICY");
    }
    if (holder != NULL) {
        if (q->is_default) { /* an earlier attempt may have ended after the link */
            choose_default(c, d, holder, plan);
        }
        return ERR_OK;
    }
    if (q->is_default) {
        return replace_default(c, d, q, plan, e);
    }
    if (policy_is_separating(d)) {
        const char *chosen = database_setting(d, POLICY_DEFAULT_SETTING);
        if (chosen != NULL && strcmp(chosen, q->policy) == 0) { /* left by a dropped policy */
            choose_default(c, d, d, plan);
        }
        return link_policy(c, q, plan, e);
    }
    uint64_t default_ms = policy_default(c, d)->retention_ms;
    if (default_ms > 0 && (q->duration_ms == 0 || q->duration_ms > default_ms)) {
        return err_set(e, ERR_INVALID,
                       "a database has one retention, and rows of this policy would expire with "
                       "the shorter default policy: " POLICY_ADVICE);
    }
    plan->warning = "only a DEFAULT policy has an effect; rows of this policy follow the default, "
                    "and replace its rows of the same series and time; " POLICY_ADVICE;
    return ERR_OK;
}

#define SHORTER_TABLES                                                                             \
    "some tables keep a shorter retention of their own, so their rows expire earlier; in SQL, "    \
    "SHOW TABLES lists it, and ALTER TABLE ... KEEP changes it"

/* 0 stands for ever. */
static bool is_shorter(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms > 0 && (b_ms == 0 || a_ms < b_ms);
}

struct skipped_tables {
    bool has_own_keep; /* which the new retention would have shortened */
    bool has_shorter;
};

static struct skipped_tables alter_followers(const struct catalog *c, const struct database *d,
                                             uint64_t retention_ms, struct influx_plan *plan)
{
    struct skipped_tables skipped = {0};
    const struct table *t = NULL;
    for (size_t at = 0; (t = catalog_next(c, TABLES_LISTED, d->name, &at)) != NULL;) {
        if (!table_traits(t)->replaces_duplicates || t->retention_ms != d->retention_ms) {
            skipped.has_shorter |=
                table_is_base_table(t) && is_shorter(t->retention_ms, retention_ms);
        } else if (t->declared.history.is_own && is_shorter(retention_ms, t->retention_ms)) {
            skipped.has_own_keep = true;
        } else if (retention_ms != t->retention_ms) {
            alter_table(plan, t, retention_ms);
        }
    }
    return skipped;
}

/* Fails if alter_followers() would let the rows of a former default policy expire early. */
static enum err_code check_former_rows(const struct catalog *c, const struct database *d,
                                       uint64_t retention_ms, const struct influx_plan *plan,
                                       struct err *e)
{
    struct influx_sharing sharing = influx_sharing_of(d);
    bool has_expired =
        sharing.retention_ms > 0 &&
        (plan->now_ns - sharing.until_ns) / MILLISECOND_NS > (int64_t)sharing.retention_ms;
    if (has_expired || !is_shorter(retention_ms, sharing.retention_ms)) {
        return ERR_OK;
    }
    const struct table *t = NULL;
    for (size_t at = 0; (t = next_follower(c, d, &at)) != NULL;) {
        if (t->retention_ms == d->retention_ms && !t->declared.history.is_own &&
            influx_sharing_covers(sharing, t)) {
            return err_set(e, ERR_UNSUPPORTED,
                           "the policy cannot be shortened, because the rows of a former default "
                           "policy in %.60s would expire too; " INFLUX_SHARING_ADVICE,
                           t->name);
        }
    }
    return ERR_OK;
}

static enum err_code alter_policy(const struct catalog *c, const struct database *parent,
                                  const struct influx_query *q, struct influx_plan *plan,
                                  struct err *e)
{
    const struct database *d = find_policy(c, parent, q);
    if (d == NULL) {
        return err_set(e, ERR_NOT_FOUND,
                       "retention policy not found: %.100s; the default policy is %.100s, and "
                       "CREATE RETENTION POLICY ... DEFAULT replaces it; %s",
                       q->policy, policy_held_by(policy_default(c, parent)), policy_advice(parent));
    }
    if (q->is_default) {
        choose_default(c, parent, d, plan);
    }
    if (!q->has_duration) {
        return ERR_OK;
    }
    if (q->duration_ms == d->retention_ms) {
        plan->warning =
            alter_followers(c, d, q->duration_ms, plan).has_shorter ? SHORTER_TABLES : NULL;
        return ERR_OK;
    }
    enum err_code code = table_check_retention(q->duration_ms, e);
    if (code != ERR_OK) {
        return code;
    }
    bool shortens = is_shorter(q->duration_ms, d->retention_ms);
    if (shortens && check_former_rows(c, d, q->duration_ms, plan, e) != ERR_OK) {
        return e->code;
    }
    struct skipped_tables skipped = alter_followers(c, d, q->duration_ms, plan);
    if (skipped.has_shorter && !shortens) {
        plan->warning = SHORTER_TABLES;
    } else if (skipped.has_own_keep) {
        plan->warning = "older rows will expire, except in tables that have their own KEEP; change "
                        "those in SQL with ALTER TABLE ... KEEP";
    } else if (shortens && d == parent && !policy_is_separating(d) && has_tables(c, d)) {
        plan->warning = "rows that were written to other policies share these tables, and expire "
                        "too; " POLICY_ADVICE;
    } else if (shortens && has_tables(c, d)) {
        plan->warning = "all older rows will expire; in SQL, RESTORE DATABASE brings them back "
                        "while SHOW CHECKPOINTS lists this change";
    }
    /* The database is altered last, so that a retry still finds the tables that have its old
     * retention. */
    alter_database(plan, d, q);
    return ERR_OK;
}

static enum err_code plan_for_existing(const struct catalog *c, const struct database *d,
                                       const struct influx_query *q, struct influx_plan *plan,
                                       struct err *e)
{
    switch (q->statement) {
    case INFLUX_CREATE_DATABASE:
        if (q->has_duration && q->duration_ms != policy_default(c, d)->retention_ms) {
            plan->warning =
                "the database exists and keeps its retention; use ALTER RETENTION POLICY";
        }
        return ERR_OK;
    case INFLUX_DROP_DATABASE:
        drop_database(q, plan);
        return ERR_OK;
    case INFLUX_CREATE_POLICY:
        return create_policy(c, d, q, plan, e);
    case INFLUX_ALTER_POLICY:
        return alter_policy(c, d, q, plan, e);
    case INFLUX_SHOW_POLICIES:
        return ERR_OK;
    case INFLUX_SHOW_DATABASES:
        break;
    }
    PANIC("statement %d names no database", (int)q->statement);
}

enum err_code influx_plan_make(const struct catalog *c, const struct influx_query *q,
                               struct influx_plan *plan, struct err *e)
{
    enum err_code code = influx_plan_check(plan->access, plan->actor, q, e);
    if (code != ERR_OK) {
        return code;
    }
    if (q->statement == INFLUX_SHOW_DATABASES) {
        return ERR_OK;
    }
    if (q->database[0] == '\0') {
        return err_set(e, ERR_INVALID, "database name required: add ON name, or the parameter db");
    }
    const struct database *d = catalog_find_database(c, bytes_str(q->database));
    if (d != NULL) {
        return plan_for_existing(c, d, q, plan, e);
    }
    if (q->statement == INFLUX_CREATE_DATABASE) {
        code = schema_check_database(CLUSTER_VERSION_MIN, bytes_str(q->database), e);
        return code == ERR_OK ? create_database(c, q->database, q, plan, e) : code;
    }
    return q->statement == INFLUX_DROP_DATABASE
               ? ERR_OK
               : err_set(e, ERR_NOT_FOUND, "database not found: %s", q->database);
}
