/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the statements on databases and retention policies. They use a backend, and no session. */
#include <stdio.h>

#include "influxql/influx_plan.h"
#include "influxql/influxql.h"
#include "influxql/influxql_answer.h"
#include "influxql/influxql_hooks.h"
#include "proto/command.h"
#include "sql/session/sql_audit.h"
#include "sql/session/sql_backend.h"
#include "tsdb/catalog/policy_links.h"

/* A plan, with references to the state from which it was made. */
struct planned {
    struct catalog *catalog;
    struct access *access;
    struct influx_plan plan;
};

/* Returns the users and their rights, or NULL. The caller must release the reference. */
static struct access *access_of(const struct sql_backend *b)
{
    return b->access != NULL ? b->access(b->self, NULL) : NULL;
}

static void audit(const struct sql_backend *b, const struct influx_query *q, bool is_allowed)
{
    static const char *const actions[] = {
        [INFLUX_CREATE_DATABASE] = "CREATE DATABASE",
        [INFLUX_DROP_DATABASE] = "DROP DATABASE",
        [INFLUX_SHOW_DATABASES] = "SHOW DATABASES",
        [INFLUX_CREATE_POLICY] = "CREATE RETENTION POLICY",
        [INFLUX_ALTER_POLICY] = "ALTER RETENTION POLICY",
        [INFLUX_SHOW_POLICIES] = "SHOW RETENTION POLICIES",
    };
    sql_audit_action(b, q->database, actions[q->statement], is_allowed);
}

enum err_code influxql_admit_management(const struct sql_language_call *call,
                                        const struct influx_query *q, struct err *e)
{
    enum influxql_sender sender = *(const enum influxql_sender *)call->argument;
    if (influx_plan_deletes(q) && influxql_is_browser(sender)) {
        return err_set(e, ERR_PERMISSION,
                       "DROP DATABASE and retention changes are refused from a browser: send "
                       "them with curl or the tidemark client");
    }
    if (influx_plan_changes(q) &&
        (sender == INFLUXQL_FROM_BROWSER || sender == INFLUXQL_WITH_HEAD)) {
        return err_set(e, ERR_INVALID, "a browser must send changes with POST");
    }
    struct access *a = access_of(call->backend);
    enum err_code code = influx_plan_check(a, call->backend->actor, q, e);
    access_unref(a);
    if (code == ERR_PERMISSION) {
        audit(call->backend, q, false);
    }
    return code;
}

/* The caller must call deinit_planned() on 'out', even after an error. */
static enum err_code make_plan(const struct sql_backend *b, const struct influx_query *q,
                               bool stale, struct planned *out, struct err *e)
{
    *out = (struct planned){.catalog = NULL};
    if (!stale) {
        struct tsdb_view *view = NULL;
        enum err_code code = b->pin(b->self, false, &view, e); /* makes the catalog current */
        if (code != ERR_OK) {
            return code;
        }
        b->unpin(b->self, view);
    }
    out->catalog = b->catalog(b->self);
    out->access = access_of(b);
    out->plan = (struct influx_plan){
        .access = out->access, .actor = b->actor, .now_ns = b->now_ns(b->self)};
    return influx_plan_make(out->catalog, q, &out->plan, e);
}

static void deinit_planned(struct planned *p)
{
    buf_deinit(&p->plan.commands);
    access_unref(p->access);
    catalog_unref(p->catalog);
}

/* --- changes --- */

static enum err_code propose_next(const struct sql_backend *b, struct cursor *commands,
                                  struct err *e)
{
    struct command command;
    struct tsdb_result result;
    enum err_code code = command_next(commands, &command, NULL);
    CHECK(code == ERR_OK);
    code = b->propose(b->self, command.kind, command.body, &result, e);
    /* Another client may have dropped or changed the same thing since the plan was made. */
    bool is_overtaken = (code == ERR_NOT_FOUND || code == ERR_EXISTS) &&
                        command.kind != COMMAND_ALTER_DATABASE &&
                        command.kind != COMMAND_DATABASE_SETTING;
    return is_overtaken ? ERR_OK : code;
}

enum err_code influxql_manage(const struct sql_backend *b, const struct influx_query *q,
                              struct influxql_outcome *out, struct err *e)
{
    CHECK(influx_plan_changes(q));
    struct planned p;
    enum err_code code = make_plan(b, q, false, &p, e);
    struct cursor commands = cursor_of(buf_bytes(&p.plan.commands));
    *out = (struct influxql_outcome){.has_proposed = commands.size > 0};
    while (code == ERR_OK && commands.size > 0) {
        code = propose_next(b, &commands, e);
    }
    if (code == ERR_OK && out->has_proposed && q->statement == INFLUX_DROP_DATABASE &&
        influxql_hooks()->forget != NULL) {
        influxql_hooks()->forget(b, q->database);
    }
    if (out->has_proposed || code == ERR_PERMISSION) {
        audit(b, q, code != ERR_PERMISSION);
    }
    const char *warning = p.plan.warning != NULL ? p.plan.warning : "";
    if (code == ERR_OK && p.plan.default_database[0] != '\0') {
        (void)snprintf(out->warning, sizeof out->warning,
                       "SQL finds the rows of the new default policy in the database %s%s%s",
                       p.plan.default_database, warning[0] != '\0' ? "; " : "", warning);
    } else if (code == ERR_OK) {
        (void)snprintf(out->warning, sizeof out->warning, "%s", warning);
    }
    deinit_planned(&p);
    return code;
}

/* --- lists --- */

/* Starts the series of SHOW RETENTION POLICIES, with all five columns that clients expect, or of
 * SHOW DATABASES, with only "name". */
static void begin_list(struct influxql_answer *answer, const char *name, bool of_policies)
{
    static const char *const columns[] = {"name", "duration", "shardGroupDuration", "replicaN",
                                          "default"};
    uint32_t count = of_policies ? SQL_COUNT(columns) : 1;
    influxql_answer_series(
        answer, &(struct influxql_heading){.name = name,
                                           .columns = {(void **)(uintptr_t)columns, count, count}});
}

static void list_databases(const struct planned *p, struct influxql_answer *answer)
{
    begin_list(answer, "databases", false);
    for (size_t i = 0; i < catalog_database_count(p->catalog); i++) {
        struct bytes name = bytes_str(catalog_database(p->catalog, i));
        if (p->access == NULL || access_may_see(p->access, p->plan.actor, name, bytes_str(""))) {
            influxql_answer_row(answer, 0,
                                &(struct influxql_value){INFLUXQL_STRING, .text = &name});
        }
    }
    influxql_answer_keep_series(answer);
}

/* Shard duration and replication have InfluxDB's defaults. */
static void list_policy(struct influxql_answer *answer, struct bytes name, uint64_t retention_ms,
                        bool is_default)
{
    struct buf text = {0};
    influx_query_put_duration(&text, retention_ms);
    struct bytes duration = buf_bytes(&text);
    struct bytes shard_duration = bytes_str(INFLUX_SHARD_DURATION);
    const struct influxql_value row[] = {{INFLUXQL_STRING, .text = &name},
                                         {INFLUXQL_STRING, .text = &duration},
                                         {INFLUXQL_STRING, .text = &shard_duration},
                                         influxql_integer(1),
                                         {INFLUXQL_BOOLEAN, .integer = is_default ? 1 : 0}};
    influxql_answer_row(answer, 0, row);
    buf_deinit(&text);
}

static void list_policies(const struct catalog *c, struct bytes database,
                          struct influxql_answer *answer)
{
    const struct database *d = catalog_find_database(c, database);
    CHECK(d != NULL);
    const struct database *chosen = policy_default(c, d);
    begin_list(answer, NULL, true);
    list_policy(answer, bytes_str(database_policy(d)), d->retention_ms, d == chosen);
    for (size_t place = 0; (d = policy_next_linked(c, database, &place)) != NULL;) {
        list_policy(answer, bytes_str(policy_held_by(d)), d->retention_ms, d == chosen);
    }
}

enum err_code influxql_list(const struct sql_backend *b, const struct influx_query *q, bool stale,
                            struct influxql_answer *answer, struct err *e)
{
    CHECK(!influx_plan_changes(q));
    struct planned p;
    enum err_code code = make_plan(b, q, stale, &p, e);
    if (code == ERR_OK && q->statement == INFLUX_SHOW_DATABASES) {
        list_databases(&p, answer);
    } else if (code == ERR_OK) {
        list_policies(p.catalog, bytes_str(q->database), answer);
    }
    deinit_planned(&p);
    return code;
}
