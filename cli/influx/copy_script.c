/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_script.h"

#include <stdio.h>

#include "base/text/duration.h"
#include "base/text/quote.h"
#include "cli/influx/copy_view.h"

enum { COMMENT_SIZE = 4096 };

static void put_comment(struct buf *out, const char *format, ...) ERR_FORMAT(2, 3);

/* A newline in a name must not end the comment. */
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

/* A query without a view is listed under the first policy of its database. */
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
        buf_put_bytes(out, buf_bytes(&views));
    }
    buf_deinit(&views);
}

static void put_retention(struct buf *out, const char *kind, const char *name,
                          const char *retention)
{
    buf_printf(out, "ALTER %s ", kind);
    quote_put(out, bytes_str(name), '"', '"');
    buf_printf(out, " SET RETENTIONS = %s;\n", retention);
}

void copy_script_put(const struct copy_plan *plan, const struct copy_policy *policy,
                     struct buf *out)
{
    char retention[DURATION_TEXT_SIZE];
    (void)duration_print(policy->retention_ms, retention);
    bool has_target = copy_policy_has_target(policy);
    put_comment(out, "The retention policy '%s' of '%s' keeps rows for %s.", policy->name,
                policy->database, policy->retention_ms > 0 ? retention : "ever");
    if (has_target) {
        put_comment(out, "It becomes the database '%s'.", policy->target);
    } else {
        put_comment(out, "It has no rows, and gets no database.");
    }
    for (size_t i = 0; i < policy->table_count; i++) {
        put_renamed(&policy->tables[i], out);
    }
    if (plan->queries_failure.code != ERR_OK && policy == plan->policies) {
        put_comment(out, "The continuous queries are NOT listed: %s", plan->queries_failure.text);
    }
    for (size_t i = 0; i < plan->query_count; i++) {
        put_query(plan, policy, &plan->queries[i], out);
    }
    if (has_target && policy->retention_ms > 0) {
        put_comment(out, "For the retention policy. Older rows then expire:");
        put_retention(out, "DATABASE", policy->target, retention);
        for (size_t i = 0; i < policy->table_count; i++) {
            put_retention(out, "TABLE", policy->tables[i].name, retention);
        }
    }
}
