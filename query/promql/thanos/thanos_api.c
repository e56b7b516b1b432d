/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the requests of Thanos, and runs each as a statement. */
#include "promql/thanos/thanos_api.h"

#include "base/utf8.h"
#include "promql/promql_attempts.h"
#include "promql/thanos/thanos_parts.h"
#include "promql/values/remote_read.h"
#include "proto/wire_message.h"

enum { BODY_MESSAGE = 1 };

static const char malformed[] = "the request is not a valid message of Thanos";

/* A method, with the field numbers of its request. 0: it has no such field. */
struct method {
    const char *statement; /* NULL: the statement is the query, and times are in seconds */
    void (*serve)(struct thanos_exchange *x);
    uint32_t text, start, end, step, lookback, matchers, replica_labels, limit;
    uint32_t resolution, skip_chunks, strategy;
};

static const struct method methods[] = {
    [THANOS_SERIES] = {"Thanos Series", thanos_serve_series, .start = 1, .end = 2, .matchers = 3,
                       .resolution = 4, .strategy = 7, .skip_chunks = 8, .replica_labels = 14,
                       .limit = 15},
    [THANOS_LABEL_NAMES] = {"Thanos LabelNames", thanos_serve_labels, .start = 3, .end = 4,
                            .matchers = 6, .replica_labels = 7, .limit = 8},
    [THANOS_LABEL_VALUES] = {"Thanos LabelValues", thanos_serve_labels, .text = 1, .start = 4,
                             .end = 5, .matchers = 7, .replica_labels = 8, .limit = 9},
    [THANOS_QUERY] = {NULL, thanos_serve_query, .text = 1, .start = 2, .replica_labels = 5,
                      .lookback = 12},
    [THANOS_QUERY_RANGE] = {NULL, thanos_serve_query, .text = 1, .start = 2, .end = 3, .step = 4,
                            .replica_labels = 7, .lookback = 14},
};

/* --- requests --- */

static bool read_scalars(const struct method *m, struct bytes message, struct thanos_request *r)
{
    const struct wire_target fields[] = {
        wire_to_bytes(m->text, &r->text),
        wire_to_uint(m->start, &r->start),
        wire_to_uint(m->end, &r->end),
        wire_to_uint(m->step, &r->step_s),
        wire_to_uint(m->lookback, &r->lookback_s),
        wire_to_uint(m->limit, &r->limit),
        wire_to_uint(m->resolution, &r->resolution_ms),
        wire_to_bool(m->skip_chunks, &r->skips_chunks),
        wire_to_bool(m->strategy, &r->aborts_on_warning),
    };
    r->text = bytes_str("");
    return WIRE_READ(message, fields) && utf8_is_valid(r->text) &&
           memchr(r->text.data, 0, r->text.size) == NULL;
}

static void read_lists(struct thanos_exchange *x, const struct method *m)
{
    struct sql_arena *a = x->common.arena;
    struct cursor c = cursor_of(x->common.call->request_body);
    struct remote_query q = {.matchers = c, .matchers_field = m->matchers};
    for (struct remote_matcher one; m->matchers != 0 && remote_read_next_matcher(&q, &one);) {
        sql_list_add(a, &x->matchers,
                     promql_matcher_make(a, one.label.name, one.symbol, one.label.value));
    }
    for (struct wire_field f; wire_next(&c, &f);) {
        if (f.number == m->replica_labels) {
            struct bytes *name = sql_take(a, sizeof *name);
            *name = wire_bytes(&c, &f);
            sql_list_add(a, &x->replica_labels, name);
        }
    }
    if (c.bad || q.matchers.bad) {
        promql_fail(a->context, SQLSTATE_PROTOCOL_VIOLATION, "%s", malformed);
    }
}

static int64_t ms_of(const struct method *m, uint64_t time)
{
    int64_t unit_ms = m->statement != NULL ? 1 : 1000;
    return promql_within_limit(promql_within_limit((int64_t)time) * unit_ms);
}

/* --- responses --- */

size_t thanos_begin_message(struct thanos_exchange *x)
{
    return wire_begin(x->out, BODY_MESSAGE);
}

void thanos_end_message(struct thanos_exchange *x, size_t mark)
{
    wire_end(x->out, mark);
    sql_language_stream(x->common.call, x->execution);
}

void thanos_put_warnings(struct thanos_exchange *x, uint32_t field, struct sql_list texts)
{
    for (uint32_t i = 0; i < texts.count; i++) {
        size_t mark = thanos_begin_message(x);
        wire_put_str(x->out, field, texts.items[i]);
        thanos_end_message(x, mark);
    }
}

static void run(struct sql_execution *execution, void *exchange)
{
    struct thanos_exchange *x = exchange;
    const struct method *m = &methods[x->method];
    x->execution = execution;
    x->common = (struct promql_exchange){.call = x->common.call, .arena = execution->arena};
    x->matchers = x->replica_labels = (struct sql_list){0};
    x->period = (struct promql_period){ms_of(m, x->request.start), ms_of(m, x->request.end)};
    x->limit = x->request.limit > 0 && x->request.limit < UINT32_MAX ? x->request.limit : SIZE_MAX;
    /* Checks the user's rights, even if the external labels rule out every series. */
    promql_find_samples(execution->context, PROMQL_FLOATS);
    read_lists(x, m);
    m->serve(x);
}

static void refuse(struct sql_language_call *call, const char *state, const char *message)
{
    buf_printf(&call->body, "%s", message);
    if (sqlstate_is(state, SQLSTATE_INVALID_CATALOG_NAME)) {
        buf_printf(&call->body, "; create it, or correct --thanos-database");
    }
}

static void respond(struct sql_language_call *call)
{
    const struct thanos_argument *argument = call->argument;
    CHECK(argument->method < SQL_COUNT(methods));
    const struct method *m = &methods[argument->method];
    struct thanos_exchange x = {.common.call = call,
                                .out = &call->body,
                                .method = argument->method,
                                .external_labels = argument->labels};
    if (!read_scalars(m, call->request_body, &x.request)) {
        call->status = call->status_of(SQLSTATE_PROTOCOL_VIOLATION);
        refuse(call, SQLSTATE_PROTOCOL_VIOLATION, malformed);
        return;
    }
    const struct sql_language_work work = {
        m->statement != NULL ? bytes_str(m->statement) : x.request.text, true, run, &x};
    struct sql_error error;
    if (!promql_run_request(call, &work, &error)) {
        call->status = call->status_of(error.state);
        refuse(call, error.state, error.message);
        buf_printf(&call->body, "%s%s", error.hint[0] != '\0' ? ". " : "", error.hint);
    }
}

const struct sql_language thanos_language = {"thanos", respond, refuse};
