/* SPDX-License-Identifier: Apache-2.0 */
/* The set-returning SQL function promql(). It evaluates the whole query when its first row is
 * requested. */
#include "promql/promql_api.h"
#include "promql/promql_attempts.h"
#include "promql/promql_endpoints.h"
#include "sql/core/sql_remarks.h"
#include "sql/functions/sql_function.h"
#include "sql/types/sql_jsonb.h"
#include "sql/types/sql_time.h"

enum { TIME, LABELS, VALUE, HISTOGRAM };
enum { NANOS_PER_MS = 1000 * 1000 };

/* The rows of the current call. */
struct rows {
    struct sql_arena arena;
    struct sql_list series;
    size_t next_series;
    size_t next_sample;
    /* The jsonb labels of series 'next_series'; null until they are built. */
    struct sql_datum labels;
};

static void release(void *rows)
{
    sql_arena_deinit(&((struct rows *)rows)->arena);
    mem_free(rows);
}

static int64_t read_time(struct sql_call *call, size_t index)
{
    if (!sql_time_is_finite(call->args[index].integer)) {
        promql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "the times of promql() must be finite");
    }
    return promql_ms_of(call->args[index].integer);
}

static struct promql_request read_request(struct sql_call *call)
{
    struct promql_request r = {.text = sql_text_arg(call, 0), .lookback_ms = PROMQL_LOOKBACK_MS};
    r.start_ms = call->count > 1 ? read_time(call, 1) : promql_ms_of(call->context->settings->now);
    r.end_ms = call->count > 2 ? read_time(call, 2) : r.start_ms;
    if (call->count > 2) {
        sql_wide step_ms = sql_interval_span(call->args[3].interval) / NANOS_PER_MS;
        if (step_ms < 1 || step_ms > PROMQL_LIMIT_DURATION_MS) {
            promql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "the step of promql() must be from 1 millisecond to 292 years");
        }
        r.step_ms = (int64_t)step_ms;
        promql_check_range(call->context, &r);
    }
    return r;
}

static void send_notes(const struct sql_context *c, const struct promql_result *result)
{
    for (size_t level = 0; level < PROMQL_LEVEL_COUNT && c->settings->backend != NULL; level++) {
        bool warns = level == PROMQL_WARNING;
        for (uint32_t i = 0; i < result->notes[level].count; i++) {
            sql_session_notice(c->settings->session, warns ? "WARNING" : "NOTICE",
                               warns ? SQLSTATE_WARNING : SQLSTATE_SUCCESSFUL_COMPLETION, "%s",
                               (const char *)result->notes[level].items[i]);
        }
    }
}

struct evaluation {
    struct promql_request request;
    struct promql_result result;
};

static void evaluate(struct sql_arena *a, void *evaluation)
{
    struct evaluation *v = evaluation;
    const struct promql_node *root = promql_parse(a, &v->request);
    if (root->type == PROMQL_STRING) {
        promql_fail(a->context, SQLSTATE_DATATYPE_MISMATCH,
                    "promql() returns samples, but this query gives a string");
    }
    v->result = promql_evaluate(a, &v->request, root);
}

static void begin(struct sql_call *call, struct rows *r)
{
    sql_arena_deinit(&r->arena);
    *r = (struct rows){.arena = r->arena, .labels.null = true};
    struct evaluation v = {.request = read_request(call)};
    promql_run_attempts(&r->arena, evaluate, &v);
    if (v.result.omission != NULL) {
        sql_refuse_if_short(call->context, v.result.omission);
        promql_check(call->context);
    }
    r->series = v.result.series;
    bool was_paused = sql_guard_pause();
    send_notes(call->context, &v.result);
    sql_guard_resume(was_paused);
}

/* Converts JSON text to jsonb, and frees 'text'. */
static struct sql_datum to_jsonb(struct sql_arena *a, struct buf *text)
{
    struct sql_datum datum = {0};
    if (!sql_jsonb_input(a, promql_copy(a, buf_bytes(text)), &datum.value)) {
        promql_leave(a->context);
    }
    buf_deinit(text);
    return datum;
}

static void fill_row(struct sql_call *call, struct rows *r, const struct promql_series *s, size_t i)
{
    struct buf text = {0};
    if (r->labels.null) {
        promql_json_labels(&(struct json_writer){.out = &text}, s->labels);
        r->labels = to_jsonb(&r->arena, &text);
    }
    int64_t time = sql_time_make(call->context, (sql_wide)s->times[i] * NANOS_PER_MS);
    call->row[TIME] = (struct sql_datum){.value = sql_integer(time)};
    /* Copy the labels, because one batch may hold rows from several calls of promql(). */
    call->row[LABELS] = (struct sql_datum){.value = sql_text(call->arena, *r->labels.value.text)};
    call->row[VALUE] = (struct sql_datum){{.real = s->values[i]}, !promql_has_float(s, i)};
    call->row[HISTOGRAM] = (struct sql_datum){.null = true};
    if (!promql_has_float(s, i)) {
        promql_json_histogram(call->arena, &(struct json_writer){.out = &text}, s->histograms[i]);
        call->row[HISTOGRAM] = to_jsonb(call->arena, &text);
    }
}

static void next_row(void *argument)
{
    struct sql_call *call = argument;
    struct rows *r = call->site->cache;
    if (call->index == 0) {
        begin(call, r);
    }
    for (; r->next_series < r->series.count; r->next_series++) {
        const struct promql_series *s = r->series.items[r->next_series];
        while (r->next_sample < s->count) {
            if (promql_has(s, r->next_sample++)) {
                fill_row(call, r, s, r->next_sample - 1);
                return;
            }
        }
        r->next_sample = 0;
        r->labels.null = true;
    }
    call->done = true;
}

static bool call_promql(struct sql_call *call)
{
    if (call->site->cache == NULL) {
        struct rows *r = mem_zalloc(sizeof *r);
        r->arena.context = call->context;
        call->site->cache = r;
        sql_defer(call->context, release, r);
    }
    return sql_guard_run(call->context, next_row, call) && !sql_failed(call->context);
}

static const struct sql_column columns[] = {{"time", SQL_TIMESTAMPTZ, -1},
                                            {"labels", SQL_JSONB, -1},
                                            {"value", SQL_FLOAT8, -1},
                                            {"histogram", SQL_JSONB, -1},
                                            {NULL, SQL_NONE, -1}};

#define PROMQL(names, ...)                                                                         \
    {"promql",                                                                                     \
     SQL_RECORD,                                                                                   \
     {__VA_ARGS__},                                                                                \
     call_promql,                                                                                  \
     SQL_RETURNS_SET | SQL_READS_CATALOG | SQL_USES_SESSION,                                       \
     .parameters = (names),                                                                        \
     .columns = columns}

static const struct sql_function functions[] = {
    PROMQL("query", SQL_TEXT),
    PROMQL("query,time", SQL_TEXT, SQL_TIMESTAMPTZ),
    PROMQL("query,start,finish,step", SQL_TEXT, SQL_TIMESTAMPTZ, SQL_TIMESTAMPTZ, SQL_INTERVAL),
};

void promql_register_sql_function(void)
{
    static const struct sql_function_set set = {functions, SQL_COUNT(functions)};
    sql_function_set_register(&set);
}
