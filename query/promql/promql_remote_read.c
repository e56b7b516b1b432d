/* SPDX-License-Identifier: Apache-2.0 */
/* Serves Prometheus's remote read: decodes the request, selects the matching series and encodes
 * their samples. */
#include "promql/promql_remote_read.h"

#include "promql/promql_attempts.h"
#include "promql/stored/promql_history.h"
#include "promql/values/promql_chunks.h"
#include "promql/values/remote_read.h"
#include "proto/ingest/body_encoding.h"
#include "proto/wire.h"
#include "sql/session/sql_session.h"
#include "tsdb/metrics/metric_options.h"

enum { BAD_REQUEST = 400, CONTENT_TOO_LARGE = 413 };
enum { RESPONSE_SIZE_MAX = 1024 * 1024 * 1024, SAMPLES_PER_CHECK = 4096 };
/* Prometheus refuses a frame above 50 MB, and does not join the frames of one series. */
enum { FRAME_SIZE = 32 * 1024 * 1024 };

struct exchange {
    struct sql_language_call *call;
    struct bytes request;
    struct buf *response;
    struct metric_options options;
    struct sql_execution *execution;
    struct buf frame;
    uint64_t query_index;
};

static void check_size(const struct exchange *x)
{
    struct sql_context *c = x->execution->arena->context;
    promql_check(c);
    if (x->response->size > RESPONSE_SIZE_MAX) {
        promql_fail(c, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    "the response would exceed 1 GiB: read fewer series or a shorter period");
    }
}

static void put_series(void *self, const struct promql_series *s)
{
    struct exchange *x = self;
    size_t mark = wire_begin(x->response, REMOTE_READ_SERIES);
    promql_put_labels(x->response, s->labels);
    for (size_t i = 0; i < s->count; i++) {
        if (i % SAMPLES_PER_CHECK == 0) {
            check_size(x);
        }
        struct promql_sample sample = promql_at(s, i);
        remote_read_put_sample(x->response, s->times[i], sample.value, sample.histogram);
    }
    wire_end(x->response, mark);
    x->execution->row_count += s->count;
}

static void stream_series(void *self, const struct promql_series *s)
{
    struct exchange *x = self;
    for (struct promql_series rest = *s; rest.count > 0;) {
        buf_reset(&x->frame);
        size_t mark = wire_begin(&x->frame, REMOTE_READ_SERIES);
        promql_put_chunks(x->execution->context, &x->frame, &rest, PROMQL_CHUNK_OF_PROMETHEUS,
                          FRAME_SIZE);
        wire_end(&x->frame, mark);
        wire_put_uint(&x->frame, REMOTE_READ_QUERY_INDEX, x->query_index);
        remote_read_put_frame(x->response, buf_bytes(&x->frame));
        sql_language_stream(x->call, x->execution);
    }
    x->execution->row_count += s->count;
}

/* Selects the series of one query. Prometheus adds a matcher for each external label. The replica
 * label needs special handling, because the series of a high-availability pair are stored without
 * it. They keep the cluster label. */
static struct sql_list select_series(const struct exchange *x, struct remote_query *q,
                                     struct promql_period period)
{
    struct sql_arena *a = x->execution->arena;
    struct bytes replica_label = metric_options_replica_label(&x->options);
    struct bytes cluster_label = metric_options_cluster_label(&x->options);
    struct bytes replica = {0};
    struct sql_list matchers = {0};
    for (struct remote_matcher m; remote_read_next_matcher(q, &m);) {
        if (replica.size == 0 && m.label.value.size > 0 && strcmp(m.symbol, "=") == 0 &&
            bytes_equal(m.label.name, replica_label)) {
            replica = m.label.value;
        } else {
            sql_list_add(a, &matchers,
                         promql_matcher_make(a, m.label.name, m.symbol, m.label.value));
        }
    }
    if (q->from_ms > q->to_ms) {
        return (struct sql_list){0};
    }
    struct sql_list found = promql_select(a, matchers, period);
    if (replica.size == 0) {
        return found;
    }
    struct sql_list kept = {0};
    for (uint32_t i = 0; i < found.count; i++) {
        struct promql_stored *s = found.items[i];
        struct bytes own = promql_labels_get(s->labels, replica_label);
        if (own.size > 0 ? bytes_equal(own, replica)
                         : promql_labels_get(s->labels, cluster_label).size > 0) {
            sql_list_add(a, &kept, s);
        }
    }
    return kept;
}

static struct promql_period period_of(const struct remote_query *q)
{
    return (struct promql_period){promql_within_limit(q->from_ms), promql_within_limit(q->to_ms)};
}

static void warn_of_history(const struct exchange *x, struct promql_period period)
{
    struct sql_context *c = x->execution->context;
    for (enum promql_table table = 0; table < PROMQL_TABLE_COUNT; table++) {
        const struct table *t = promql_find_samples(c, table);
        if (t != NULL && promql_has_frozen(c, t, period)) {
            x->call->warning = "the period has expired samples, whose history remote read does not "
                               "return; query it with PromQL";
        }
    }
}

static void run_samples(struct sql_execution *execution, void *argument)
{
    struct exchange *x = argument;
    struct cursor request = cursor_of(x->request);
    x->execution = execution;
    for (struct remote_query q; remote_read_next_query(&request, &q);) {
        struct promql_reading reading = {
            .context = execution->context, .period = period_of(&q), .take = put_series, .self = x};
        size_t mark = wire_begin(x->response, REMOTE_READ_RESULT);
        reading.stored = select_series(x, &q, reading.period);
        if (reading.stored.count > 0) {
            promql_read(&reading);
            warn_of_history(x, reading.period);
        }
        wire_end(x->response, mark);
        check_size(x);
    }
}

static void run_chunks(struct sql_execution *execution, void *argument)
{
    struct exchange *x = argument;
    struct cursor request = cursor_of(x->request);
    x->execution = execution;
    x->query_index = 0;
    /* The warning is a header, so it must be known before the first frame. */
    for (struct remote_query q; remote_read_next_query(&request, &q);) {
        warn_of_history(x, period_of(&q));
    }
    request = cursor_of(x->request);
    for (struct remote_query q; remote_read_next_query(&request, &q); x->query_index++) {
        struct promql_reading reading = {.context = execution->context,
                                         .period = period_of(&q),
                                         .take = stream_series,
                                         .self = x};
        reading.stored = select_series(x, &q, reading.period);
        promql_stored_sort(reading.stored);
        promql_read(&reading);
    }
    buf_deinit(&x->frame);
}

static void refuse(struct sql_language_call *call, const char *state, const char *message)
{
    (void)state;
    call->content_type = "text/plain; charset=utf-8";
    buf_printf(&call->body, "%s\n", message);
}

static struct bytes parameter_of(const struct sql_language_call *call, const char *name)
{
    const char *value = sql_language_parameter(call, name);
    return bytes_str(value != NULL ? value : "");
}

static void answer(struct sql_language_call *call, struct bytes request)
{
    struct exchange x = {.call = call, .request = request, .response = &call->body};
    x.options.cluster_label = parameter_of(call, METRIC_CLUSTER_PARAMETER);
    x.options.replica_label = parameter_of(call, METRIC_REPLICA_PARAMETER);
    bool streams = remote_read_prefers_chunks(request);
    const struct sql_language_work work = {bytes_str("remote read"), true,
                                           streams ? run_chunks : run_samples, &x};
    struct sql_error error;
    if (!promql_run_request(call, &work, &error)) {
        call->status = call->status_of(error.state);
        refuse(call, error.state, error.message);
        return;
    }
    if (streams) {
        call->content_type = PROMQL_REMOTE_READ_STREAM_TYPE;
        return;
    }
    struct buf block = {0};
    body_encoding_put_snappy(&block, buf_bytes(&call->body));
    buf_deinit(&call->body);
    call->body = block;
    call->content_type = "application/x-protobuf";
    call->content_encoding = "snappy";
}

static void respond(struct sql_language_call *call)
{
    struct buf request = {0};
    struct err e;
    if (body_encoding_unpack(BODY_SNAPPY, call->request_body, PROMQL_REMOTE_READ_SIZE_MAX, &request,
                             &e) == ERR_OK &&
        remote_read_check(buf_bytes(&request), &e) == ERR_OK) {
        answer(call, buf_bytes(&request));
    } else {
        call->status = e.code == ERR_RANGE ? CONTENT_TOO_LARGE : BAD_REQUEST;
        refuse(call, "", e.text);
    }
    buf_deinit(&request);
}

const struct sql_language promql_remote_read = {"remote read", respond, refuse};
