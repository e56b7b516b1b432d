/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the times, durations and limits of a request. */
#include "base/text/digits.h"
#include "csv/time_moment.h"
#include "promql/promql_endpoints.h"
#include "sql/core/sql_strings.h"
#include "sql/types/sql_time.h"

const char *promql_parameter(struct promql_exchange *x, const char *name)
{
    const char *value = sql_language_parameter(x->call, name);
    x->parameter = name;
    return value != NULL && value[0] != '\0' ? value : NULL;
}

void promql_refuse_parameter(struct promql_exchange *x, const char *expected)
{
    const char *value = promql_parameter(x, x->parameter);
    promql_fail(x->arena->context, SQLSTATE_INVALID_PARAMETER_VALUE, "expected %s, got %s",
                expected, value != NULL ? promql_quote(x->arena, bytes_str(value)) : "nothing");
}

/* Clamps a time instead of rejecting it, because clients send extreme times to mean "unbounded". */
static int64_t clamp_time(double ms)
{
    return llround(fmax(-(double)PROMQL_LIMIT_TIME_MS, fmin(ms, (double)PROMQL_LIMIT_TIME_MS)));
}

int64_t promql_ms_of(int64_t timestamp)
{
    if (!sql_time_is_finite(timestamp)) {
        return clamp_time((double)timestamp);
    }
    return (int64_t)sql_floor_divide(sql_time_nanos(timestamp), SQL_SECOND / 1000);
}

int64_t promql_time_parameter(struct promql_exchange *x, const char *name, int64_t missing_ms)
{
    const char *text = promql_parameter(x, name);
    double seconds = 0;
    struct time_moment m;
    if (text == NULL) {
        return missing_ms;
    }
    if (promql_read_number(bytes_str(text), &seconds) && isfinite(seconds)) {
        return clamp_time(seconds * 1000);
    }
    /* Prometheus's clients send these texts for the minimum and maximum time. They are not valid
     * RFC 3339. */
    if (strcmp(text, "-292273086-05-16T16:47:06Z") == 0 ||
        strcmp(text, "292277025-08-18T07:12:54.999999999Z") == 0) {
        return text[0] == '-' ? -PROMQL_LIMIT_TIME_MS : PROMQL_LIMIT_TIME_MS;
    }
    if (!time_moment_rfc3339(bytes_str(text), &m) ||
        m.date.day > calendar_month_days(m.date.year, m.date.month)) {
        promql_refuse_parameter(x, "Unix seconds or a time such as 2025-03-01T12:00:00Z");
    }
    int64_t clock_s = ((int64_t)m.hour * 3600) + ((int64_t)m.minute * 60) + m.second - m.offset_s;
    seconds = (double)((calendar_days(m.date) * CALENDAR_DAY_S) + clock_s);
    return clamp_time((seconds * 1000) + floor(m.nanos / 1e6));
}

bool promql_read_length(const char *text, int64_t *ms)
{
    double seconds = 0;
    if (!promql_read_number(bytes_str(text), &seconds)) {
        return promql_read_duration(bytes_str(text), ms) && *ms > 0;
    }
    bool fits = seconds >= 0.001 && seconds * 1000 <= (double)PROMQL_LIMIT_DURATION_MS;
    *ms = fits ? llround(seconds * 1000) : 0;
    return fits;
}

int64_t promql_length_parameter(struct promql_exchange *x, const char *name, int64_t missing_ms)
{
    const char *text = promql_parameter(x, name);
    int64_t ms = missing_ms;
    if (text != NULL ? !promql_read_length(text, &ms) : missing_ms == 0) {
        promql_refuse_parameter(x, "a positive duration such as 15s, or seconds");
    }
    return ms;
}

size_t promql_limit_parameter(struct promql_exchange *x, const char *name)
{
    const char *text = promql_parameter(x, name);
    uint64_t limit = 0;
    if (text != NULL && !digits_read(bytes_str(text), INT64_MAX, &limit)) {
        promql_refuse_parameter(x, "an integer that is not negative");
    }
    return limit > 0 ? limit : SIZE_MAX;
}

void promql_truncate(struct promql_exchange *x, struct sql_list *list, size_t limit)
{
    if (list->count > limit) {
        list->count = (uint32_t)limit;
        sql_names_add(x->arena, &x->notes[PROMQL_WARNING], "results truncated due to limit");
    }
    x->row_count = list->count;
}

void promql_check_range(struct sql_context *c, const struct promql_request *r)
{
    if (r->end_ms < r->start_ms) {
        promql_fail(c, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "end timestamp must not be before start time");
    }
    if ((r->end_ms - r->start_ms) / r->step_ms > PROMQL_LIMIT_STEPS) {
        promql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "exceeded maximum resolution of %d points per timeseries; use a longer step",
                    PROMQL_LIMIT_STEPS);
    }
}
