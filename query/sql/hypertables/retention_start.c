/* SPDX-License-Identifier: Apache-2.0 */
/* Converts the time at which a table's retention starts to apply, and stores it in the table's
 * definition. */
#include "sql/hypertables/retention_start.h"

#include "proto/cluster_version.h"
#include "sql/session/sql_figures.h"
#include "sql/types/sql_time.h"

/* Rounds up, so that no row expires early. A start is printed with a year of four digits, so
 * infinity becomes the last day of 9999. */
uint64_t retention_start_of_time(const struct sql_context *c, int64_t time)
{
    enum { MS_NANOS = 1000000, LAST_YEAR = 9999, LAST_MONTH = 12, LAST_DAY = 31 };
    if (time <= sql_earliest_now(c) || time <= 0) {
        return 0;
    }
    sql_wide last = (sql_wide)sql_days_of(LAST_YEAR, LAST_MONTH, LAST_DAY) * SQL_DAY;
    sql_wide nanos = time < sql_time_clamp(last) ? sql_time_nanos(time) : last;
    return (uint64_t)((nanos + MS_NANOS - 1) / MS_NANOS);
}

static bool can_be_stored(const struct sql_context *c, uint64_t start_ms)
{
    return start_ms == 0 || catalog_cluster_version(c->catalog) >= CLUSTER_VERSION_4;
}

uint64_t retention_start_of_argument(struct sql_call *call, size_t index)
{
    union sql_value time;
    if (argument_try_as(call, index, SQL_TIMESTAMPTZ, &time)) {
        return retention_start_of_time(call->context, time.integer);
    }
    if (argument_is_given(call, index) && !sql_failed(call->context)) {
        sql_session_notice(table_call_execution(call)->session, "WARNING", SQLSTATE_WARNING,
                           "initial_start is not a timestamptz, so rows expire from now on. To "
                           "keep them, call remove_retention_policy() at once");
    }
    return 0;
}

void retention_start_apply_policy(struct table_draft *d, uint64_t start_ms)
{
    if (can_be_stored(d->x->context, start_ms)) {
        d->table->retention_start_ms = start_ms;
        return;
    }
    sql_session_notice(d->x->session, "WARNING", SQLSTATE_WARNING,
                       "initial_start needs cluster version 4, so the rows of \"%.63s\" expire "
                       "from now on. To keep them, call remove_retention_policy() at once, and add "
                       "the policy again after `tidemark upgrade finalize`",
                       d->table->name);
}

void retention_start_apply_option(struct table_draft *d, const char *value)
{
    struct sql_context *c = d->x->context;
    struct err e;
    if (value == NULL || sql_failed(c)) {
        return;
    }
    uint64_t start_ms =
        retention_start_of_time(c, sql_time_parse(c, SQL_TIMESTAMPTZ, bytes_str(value)));
    if (d->table->retention_ms == 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "retention_start needs a retention, and \"%s\" has none", d->table->name);
        sql_hint(c, "Add the option retentions.");
    } else if (!can_be_stored(c, start_ms)) {
        (void)cluster_version_refuse(&e, ERR_STATE, CLUSTER_VERSION_4, "retention_start");
        sql_fail_with(c, &e);
    } else {
        d->table->retention_start_ms = start_ms;
    }
}
