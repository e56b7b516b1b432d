/* SPDX-License-Identifier: Apache-2.0 */
/* The endpoints query and query_range. */
#include "base/text/digits.h"
#include "promql/promql_endpoints.h"

enum { TIME_SIZE = 2 * DIGITS_SIZE, POINT_SIZE = TIME_SIZE + DIGITS_SIZE + sizeof ",[,\"\"]" };

static size_t print_time(int64_t ms, uint8_t *text)
{
    uint64_t magnitude = (uint64_t)(ms < 0 ? -ms : ms);
    size_t size = ms < 0;
    text[0] = '-';
    size += digits_of_unsigned(magnitude / 1000, text + size);
    if (magnitude % 1000 != 0) {
        text[size] = '.';
        digits_put_fixed(text + size + 1, magnitude % 1000, 3);
        size += 4;
    }
    return size;
}

static void put_time(struct json_writer *j, int64_t ms)
{
    uint8_t text[TIME_SIZE];
    buf_put(json_value(j), text, print_time(ms, text));
}

/* Fast path that appends a float sample other than the first of its list, which is most of a
 * response. Returns false if the value needs the general formatter. */
static bool put_further_float(struct buf *out, int64_t ms, double value)
{
    if (out->capacity - out->size < POINT_SIZE) {
        buf_reserve(out, POINT_SIZE);
    }
    uint8_t *p = out->data + out->size;
    *p++ = ',';
    *p++ = '[';
    p += print_time(ms, p);
    *p++ = ',';
    *p++ = '"';
    bool is_whole = value >= 1 && value < 1e15 && value == (double)(int64_t)value;
    size_t size =
        is_whole ? digits_of_integer((int64_t)value, p) : digits_of_plain_double(value, p);
    p[size] = '"';
    p[size + 1] = ']';
    out->size = size > 0 ? (size_t)(p - out->data) + size + 2 : out->size;
    return size > 0;
}

static void put_sample(struct json_writer *j, struct sql_arena *scratch,
                       const struct promql_series *s, size_t i)
{
    json_begin_array(j);
    put_time(j, s->times[i]);
    if (promql_has_float(s, i)) {
        promql_json_number(j, s->values[i]);
    } else {
        promql_json_histogram(scratch, j, s->histograms[i]);
        sql_arena_reset(scratch);
    }
    json_end(j);
}

static void put_samples(struct json_writer *j, struct sql_arena *scratch,
                        const struct promql_series *s, bool floats)
{
    bool is_open = false;
    sql_charge(s->count * 4 * SQL_WORK_STEP);
    for (size_t i = 0; i < s->count; i++) {
        if (!promql_has(s, i) || promql_has_float(s, i) != floats ||
            (is_open && floats && put_further_float(j->out, s->times[i], s->values[i]))) {
            continue;
        }
        if (!is_open) {
            json_key(j, floats ? "values" : "histograms");
            json_begin_array(j);
            is_open = true;
        }
        put_sample(j, scratch, s, i);
    }
    if (is_open) {
        json_end(j);
    }
}

static void put_series(struct promql_exchange *x, const struct promql_result *result)
{
    struct json_writer *j = &x->json;
    struct sql_arena scratch = {.context = x->arena->context};
    for (uint32_t i = 0; i < result->series.count; i++) {
        const struct promql_series *s = result->series.items[i];
        json_begin_object(j);
        json_key(j, "metric");
        promql_json_labels(j, s->labels);
        if (result->type == PROMQL_VECTOR) {
            json_key(j, promql_has_float(s, 0) ? "value" : "histogram");
            put_sample(j, &scratch, s, 0);
        } else {
            put_samples(j, &scratch, s, true);
            put_samples(j, &scratch, s, false);
        }
        json_end(j);
    }
    sql_arena_deinit(&scratch);
}

static void put_result(struct promql_exchange *x, const struct promql_result *result,
                       int64_t time_ms)
{
    struct json_writer *j = &x->json;
    const char *single = result->type == PROMQL_SCALAR ? "scalar" : "string";
    const char *many = result->type == PROMQL_VECTOR ? "vector" : "matrix";
    bool is_single = result->type == PROMQL_SCALAR || result->type == PROMQL_STRING;
    json_begin_object(j);
    json_put_str(j, "resultType", is_single ? single : many);
    json_key(j, "result");
    json_begin_array(j);
    if (!is_single) {
        put_series(x, result);
    } else if (result->type == PROMQL_STRING) {
        put_time(j, time_ms);
        json_text(j, result->text);
    } else {
        put_time(j, time_ms);
        json_str(j, promql_print_sample(x->arena, promql_at(result->series.items[0], 0)));
    }
    json_end(j);
    json_end(j);
}

static void serve(struct promql_exchange *x, struct promql_request *request)
{
    size_t limit = promql_limit_parameter(x, "limit");
    request->lookback_ms = promql_length_parameter(x, "lookback_delta", PROMQL_LOOKBACK_MS);
    const char *text = promql_parameter(x, "query");
    if (text == NULL) {
        promql_refuse_parameter(x, "a PromQL expression");
    }
    request->text = bytes_str(text);
    const struct promql_node *root = promql_parse(x->arena, request);
    x->parameter = NULL;
    struct promql_result result = promql_evaluate(x->arena, request, root);
    memcpy(x->notes, result.notes, sizeof x->notes);
    promql_truncate(x, &result.series, limit);
    put_result(x, &result, request->start_ms);
}

void promql_serve_query(struct promql_exchange *x)
{
    int64_t ms = promql_time_parameter(x, "time", promql_ms_of(x->arena->context->settings->now));
    serve(x, &(struct promql_request){.start_ms = ms, .end_ms = ms});
}

static int64_t need_time(struct promql_exchange *x, const char *name)
{
    if (promql_parameter(x, name) == NULL) {
        promql_refuse_parameter(x, "a time");
    }
    return promql_time_parameter(x, name, 0);
}

void promql_serve_query_range(struct promql_exchange *x)
{
    struct promql_request request = {.start_ms = need_time(x, "start")};
    request.end_ms = need_time(x, "end");
    request.step_ms = promql_length_parameter(x, "step", 0);
    x->parameter = request.end_ms < request.start_ms ? "end" : "step";
    promql_check_range(x->arena->context, &request);
    serve(x, &request);
}
