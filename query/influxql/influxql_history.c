/* SPDX-License-Identifier: Apache-2.0 */
/* Converts the boundaries of a table's history to InfluxQL's times, and remarks to a message. */
#include "influxql/influxql_history.h"

#include <stdio.h>

#include "sql/core/sql_remarks.h"
#include "sql/executor/scan/scan_history.h"
#include "tsdb/rollup/rollup_state.h"

static int64_t in_nanoseconds(int64_t time, int64_t unit_ns)
{
    int64_t product = 0;
    if (__builtin_mul_overflow(time, unit_ns, &product)) {
        return time < 0 ? INT64_MIN : INT64_MAX;
    }
    return product;
}

const struct influxql_history *
influxql_history_of(struct influxql_run *run, const struct influxql_measurement *m, int64_t from)
{
    struct influxql_history h = {.spans = history_spans_of(run->view, m->table)};
    if (h.spans.count == 0 || !sql_history_is_on(run->context)) {
        return NULL;
    }
    h.unit_ns = sql_time_unit(m->table);
    h.boundary = in_nanoseconds(h.spans.boundary, h.unit_ns);
    return from < h.boundary ? memcpy(sql_take(run->arena, sizeof h), &h, sizeof h) : NULL;
}

const struct influxql_history *influxql_history_below(struct influxql_run *run,
                                                      const struct influxql_plan *plan,
                                                      const char *source, int64_t from)
{
    const struct influxql_history *h = NULL;
    for (uint32_t i = 0; h == NULL && i < plan->measurements.count; i++) {
        const struct influxql_measurement *m = plan->measurements.items[i];
        h = strcmp(m->name, source) == 0 ? influxql_history_of(run, m, from) : NULL;
    }
    for (uint32_t i = 0; h == NULL && i < plan->subqueries.count; i++) {
        h = influxql_history_below(run, plan->subqueries.items[i], source, from);
    }
    return h;
}

struct bucket_scale influxql_history_scale(const struct influxql_history *h, size_t index)
{
    const struct history_span *span = &h->spans.items[index];
    return (struct bucket_scale){in_nanoseconds(span->level->declared.rollup.width, h->unit_ns),
                                 in_nanoseconds(span->end, h->unit_ns)};
}

int64_t influxql_history_start(const struct influxql_history *h, int64_t time)
{
    int64_t stored = (int64_t)sql_floor_divide(time, h->unit_ns);
    const struct history_span *span = history_span_at(&h->spans, stored);
    if (span == NULL) {
        return time;
    }
    const struct rollup_definition *d = &span->level->declared.rollup;
    return in_nanoseconds(rollup_round_down(&(struct bucket_scale){d->width, d->origin}, stored),
                          h->unit_ns);
}

void influxql_warn_of_nan(struct sql_context *c, const char *measurement)
{
    struct buf text = {0};
    buf_printf(&text,
               "the result leaves out the buckets of \"%.63s\" that have a NaN, because a read of "
               "history cannot skip single values",
               measurement);
    sql_remark_add(c, SQL_REMARK_INCOMPLETE, &text);
}

bool influxql_take_remarks(struct sql_context *c, bool wants_advice, char *message, size_t size)
{
    static const char more[] = ". Other remarks are left out";
    const struct sql_remark *all[(SQL_REMARK_ADVICE + 1) * SQL_REMARKS_MAX];
    size_t count = 0;
    size_t warning_count = 0;
    for (const struct sql_remark *r = NULL; (r = sql_remark_take(c)) != NULL;) {
        if (sql_remark_warns(r)) {
            memmove((void *)(all + warning_count + 1), (const void *)(all + warning_count),
                    (count++ - warning_count) * sizeof(void *));
            all[warning_count++] = r;
        } else if (r->kind != SQL_REMARK_ADVICE || wants_advice) {
            all[count++] = r;
        }
    }
    for (size_t i = 0; i < count; i++) {
        size_t used = strlen(message);
        if (used + 2 + strlen(all[i]->text) + sizeof more > size) {
            (void)snprintf(message + used, size - used, "%s", more);
            break;
        }
        (void)snprintf(message + used, size - used, "%s%s", used > 0 ? "; " : "", all[i]->text);
    }
    return warning_count > 0;
}
