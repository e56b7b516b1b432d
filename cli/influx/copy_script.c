/* SPDX-License-Identifier: Apache-2.0 */
/* Generates the SQL to run after a copy from InfluxDB: retentions, policy names, and continuous
 * queries or the materialized views that replace them. */
#include "cli/influx/copy_script.h"

#include <stdio.h>

#include "base/mem.h"
#include "base/text/duration.h"
#include "base/text/quote.h"
#include "cli/influx/copy_view.h"
#include "proto/influx/influx_lexer.h"

enum { COMMENT_SIZE = 4096 };

static void put_comment(struct buf *out, const char *format, ...) ERR_FORMAT(2, 3);

/* Appends a SQL comment. Control characters become '?', so that a newline in a name cannot end the
 * comment. */
static void put_comment(struct buf *out, const char *format, ...)
{
    char text[COMMENT_SIZE];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    buf_printf(out, "-- ");
    for (const char *p = text; *p != '\0'; p++) {
        buf_put_u8(out, (uint8_t)*p < ' ' ? '?' : (uint8_t)*p);
    }
    buf_put_u8(out, '\n');
}

static void put_renamed(const struct copy_table *t, struct buf *out)
{
    for (size_t i = 0; i < t->column_count; i++) {
        const struct copy_column *c = &t->columns[i];
        if (c->is_remainder) {
            put_comment(out,
                        "%s: the %s values of '%s' become floats. Those that no float equals are "
                        "also in the column '%s'.",
                        t->name, copy_type_name(c->type), c->field, c->name);
        } else if (strcmp(c->name, c->field) != 0) {
            put_comment(out, "%s: the %s values of '%s' are in the column '%s'.", t->name,
                        copy_type_name(c->type), c->field, c->name);
        }
    }
}

/* Appends the views for a continuous query. A query that cannot be translated is listed under the
 * first policy of its database. */
static void put_query(const struct copy_plan *plan, const struct copy_policy *policy,
                      const struct copy_query *q, struct buf *out)
{
    struct buf views = {0};
    const char *database = NULL;
    struct err e;
    if (copy_view_put(plan, q->text, &views, &database, &e) != ERR_OK) {
        if (policy == copy_plan_find(plan, q->database, NULL)) {
            put_comment(out, "The continuous query '%s' is NOT replaced: %s.", q->name, e.text);
            put_comment(out, "  %s", q->text);
        }
    } else if (database == policy->target) {
        put_comment(out, "For the continuous query '%s':", q->name);
        put_comment(out, "Point its dashboards at the name below. A DELETE of rows also changes "
                         "these buckets, unless the view has a start_offset.");
        put_comment(out, "Later measurements and fields are NOT downsampled, and the view lacks "
                         "the query's results for expired rows. With --policies and unchanged "
                         "database names, the query itself goes on instead.");
        buf_put_bytes(out, buf_bytes(&views));
    }
    buf_deinit(&views);
}

/* A continuous query names its databases and policies, so it runs only if those names stay. */
static bool keeps_names(const struct copy_plan *plan)
{
    for (size_t i = 0; i < plan->policy_count; i++) {
        const struct copy_policy *p = &plan->policies[i];
        if (p->is_default ? strcmp(p->target, p->database) != 0 : !p->is_linked) {
            return false;
        }
    }
    return plan->links_policies;
}

static void put_continuous(const struct copy_query *q, struct buf *out)
{
    char name[COMMENT_SIZE];
    struct bytes body = bytes_str(q->text);
    if (!influx_take_symbol(&body, "CREATE CONTINUOUS QUERY") ||
        !influx_take_text(&body, '"', name, sizeof name) || !influx_take_word(&body, "ON") ||
        !influx_take_text(&body, '"', name, sizeof name)) {
        put_comment(out, "The continuous query '%s' is NOT created: its text is unusual.", q->name);
        put_comment(out, "  %s", q->text);
        return;
    }
    put_comment(out, "This query starts now. Fill the time since the copy with its SELECT INTO.");
    buf_printf(out, "CREATE CONTINUOUS QUERY ");
    quote_put(out, bytes_str(q->name), '"', '"');
    buf_printf(out, " ON ");
    quote_put(out, bytes_str(q->database), '"', '"');
    buf_printf(out, " AS\n  ");
    quote_put(out, body, '\'', '\'');
    buf_printf(out, ";\n");
}

static void put_alter_database(const struct copy_policy *policy, const char *clause,
                               struct buf *out)
{
    buf_printf(out, "ALTER DATABASE ");
    quote_put(out, bytes_str(policy->target), '"', '"');
    buf_printf(out, " %s", clause);
}

/* Appends the statements that set retentions. They use IF EXISTS, because a table without rows in
 * the copied range was not created. */
static void put_retentions(const struct copy_policy *policy, const char *retention, struct buf *out)
{
    put_comment(out, "For the retention policy. Older rows then expire:");
    for (size_t i = 0; i < policy->table_count; i++) {
        buf_printf(out, "ALTER TABLE IF EXISTS ");
        copy_policy_put_relation(policy, policy->tables[i].name, out);
        buf_printf(out, " SET RETENTIONS = %s;\n", retention);
    }
    /* ALTER DATABASE comes last, so that its notice names only the tables that metric collectors
     * have added. */
    put_alter_database(policy, "SET RETENTIONS = ", out);
    buf_printf(out, "%s;\n", retention);
}

/* Sets the policy name explicitly, because a metric collector may have created the database with
 * the policy "autogen". */
void copy_script_put_names(const struct copy_plan *plan, const struct copy_policy *policy,
                           struct buf *out)
{
    if (policy->is_default && strcmp(policy->name, "autogen") != 0) {
        put_alter_database(policy, "POLICY ", out);
        quote_put(out, bytes_str(policy->name), '"', '"');
        buf_printf(out, ";\n");
        const struct copy_policy *other = copy_plan_find(plan, policy->database, "autogen");
        /* "autogen" must stop resolving to this database. */
        if (other != NULL && other->table_count > 0) {
            put_alter_database(policy, "RESET former_policies;\n", out);
        }
    }
    if (policy->is_default && plan->links_policies) {
        put_alter_database(policy, "SET separate_policies = on;\n", out);
    }
    if (policy->is_linked) {
        char *link = mem_format("%s/%s", copy_plan_find_default(plan, policy->database)->target,
                                policy->name);
        put_alter_database(policy, "SET policy_of = ", out);
        quote_put(out, bytes_str(link), '\'', '\'');
        buf_printf(out, ";\n");
        mem_free(link);
    }
}

static void put_heading(const struct copy_plan *plan, const struct copy_policy *policy,
                        const char *retention, struct buf *out)
{
    if (plan->lacks_retentions && policy->retention_ms == 0) {
        put_comment(out,
                    "The retention of the policy '%s' of '%s' is NOT set, because InfluxDB 2 does "
                    "not report it. Set that of its bucket with InfluxQL's ALTER RETENTION POLICY.",
                    policy->name, policy->database);
    } else {
        put_comment(out, "The retention policy '%s' of '%s' keeps rows for %s.", policy->name,
                    policy->database, policy->retention_ms > 0 ? retention : "ever");
    }
    if (copy_policy_has_target(policy)) {
        put_comment(out, "It becomes the database '%s'.", policy->target);
    } else {
        put_comment(out, "It has no rows, and gets no database.");
    }
    if (!policy->is_default && !policy->is_linked) {
        put_comment(out,
                    "Without --policies it is NOT linked: writes that name it go to the default "
                    "policy's tables, and expire with them. Copy with --policies, or give its "
                    "collectors and dashboards the database '%s'.",
                    policy->target);
    }
}

void copy_script_put(const struct copy_plan *plan, const struct copy_policy *policy,
                     struct buf *out)
{
    char retention[DURATION_TEXT_SIZE];
    (void)duration_print(policy->retention_ms, retention);
    put_heading(plan, policy, retention, out);
    copy_script_put_names(plan, policy, out);
    for (size_t i = 0; i < policy->table_count; i++) {
        put_renamed(&policy->tables[i], out);
    }
    if (plan->queries_failure.code != ERR_OK && policy == plan->policies) {
        put_comment(out, "The continuous queries are NOT listed: %s", plan->queries_failure.text);
    }
    bool runs_queries = keeps_names(plan);
    for (size_t i = 0; !runs_queries && i < plan->query_count; i++) {
        put_query(plan, policy, &plan->queries[i], out);
    }
    if (copy_policy_has_target(policy) && policy->retention_ms > 0) {
        put_retentions(policy, retention, out);
    }
    /* The queries come last, when all their policies exist. */
    bool is_last = policy == &plan->policies[plan->policy_count - 1];
    for (size_t i = 0; runs_queries && is_last && i < plan->query_count; i++) {
        if (copy_plan_find(plan, plan->queries[i].database, NULL) != NULL) {
            put_continuous(&plan->queries[i], out);
        }
    }
}
