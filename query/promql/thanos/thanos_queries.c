/* SPDX-License-Identifier: Apache-2.0 */
/* Query.Query and Query.QueryRange, with which Thanos has each cluster evaluate its share of an
 * expression. */
#include "promql/thanos/thanos_parts.h"
#include "promql/values/remote_read.h"

enum { RESPONSE_WARNING = 1, RESPONSE_SERIES };

static int64_t length_ms(const struct thanos_exchange *x, const char *name, uint64_t seconds)
{
    if (seconds == 0 || seconds > PROMQL_LIMIT_DURATION_MS / 1000) {
        promql_fail(x->execution->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "the %s must be from 1 second to 292 years", name);
    }
    return (int64_t)seconds * 1000;
}

static struct promql_request request_of(const struct thanos_exchange *x)
{
    struct promql_request r = {
        .text = x->request.text,
        .start_ms = x->period.from_ms,
        .end_ms = x->period.from_ms,
        .lookback_ms = x->request.lookback_s != 0 ? length_ms(x, "lookback", x->request.lookback_s)
                                                  : PROMQL_LOOKBACK_MS,
        .external_labels =
            promql_labels_filter(x->common.arena, x->external_labels, x->replica_labels, false),
        .has_bare_labels = true,
    };
    if (x->method == THANOS_QUERY_RANGE) {
        r.end_ms = x->period.to_ms;
        r.step_ms = length_ms(x, "step", x->request.step_s);
        promql_check_range(x->execution->context, &r);
    }
    return r;
}

static void put_series(struct thanos_exchange *x, const struct promql_series *s)
{
    size_t message = thanos_begin_message(x);
    size_t series = wire_begin(x->out, RESPONSE_SERIES);
    promql_put_labels(x->out, s->labels);
    size_t size_without_samples = x->out->size;
    sql_charge(s->count * SQL_WORK_STEP);
    for (size_t i = 0; i < s->count; i++) {
        if (promql_has_float(s, i)) {
            remote_read_put_sample(x->out, s->times[i], s->values[i], NULL);
        } else if (promql_has(s, i)) {
            struct metric_histogram h = *s->histograms[i];
            h.is_float = true;
            remote_read_put_sample(x->out, s->times[i], 0, &h);
        }
    }
    /* Thanos panics at a series without samples, as it does at integer counts. */
    PROMQL_ASSERT(x->execution->context, x->out->size > size_without_samples);
    wire_end(x->out, series);
    thanos_end_message(x, message);
}

void thanos_serve_query(struct thanos_exchange *x)
{
    struct sql_arena *a = x->common.arena;
    const struct promql_request request = request_of(x);
    struct promql_result result = promql_evaluate(a, &request, promql_parse(a, &request));
    thanos_put_warnings(x, RESPONSE_WARNING, result.notes[PROMQL_WARNING]);
    for (uint32_t i = 0; i < result.series.count; i++) {
        put_series(x, result.series.items[i]);
    }
    x->execution->row_count = result.series.count;
}
