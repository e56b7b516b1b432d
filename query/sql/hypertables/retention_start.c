/* SPDX-License-Identifier: Apache-2.0 */
/* Converts the time at which a table's retention starts to apply, and stores it in the table's
 * definition. */
#include "sql/hypertables/retention_start.h"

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

uint64_t retention_start_of_argument(struct sql_call *call, size_t index)
{
    union sql_value time;
    return argument_is_given(call, index) && argument_as(call, index, SQL_TIMESTAMPTZ, &time)
               ? retention_start_of_time(call->context, time.integer)
               : 0;
}

void retention_start_apply_option(struct table_draft *d, const char *value)
{
    struct sql_context *c = d->x->context;
    if (value == NULL || sql_failed(c)) {
        return;
    }
    uint64_t start_ms =
        retention_start_of_time(c, sql_time_parse(c, SQL_TIMESTAMPTZ, bytes_str(value)));
    if (d->table->retention_ms == 0) {
        sql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                 "retention_start needs a retention, and \"%s\" has none", d->table->name);
        sql_hint(c, "Add the option retentions.");
    } else {
        d->table->retention_start_ms = start_ms;
    }
}
