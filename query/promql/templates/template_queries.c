/* SPDX-License-Identifier: Apache-2.0 */
/* The function query, and those that read its result. */
#include <stdlib.h>

#include "promql/evaluation/promql_evaluation.h"
#include "promql/promql_attempts.h"
#include "promql/templates/template_parts.h"

enum { RESULT_OVERHEAD_SIZE = 256 };

/* A query has a context of its own, so that its failure ends only its action. */
struct query {
    struct promql_request request;
    bool only_parses;
    struct sql_context context;
    struct sql_arena arena;
    struct sql_list series;
};

static void attempt_query(struct sql_arena *a, void *query)
{
    struct query *q = query;
    const struct promql_node *root = promql_parse(a, &q->request);
    if (root->type != PROMQL_VECTOR && root->type != PROMQL_SCALAR) {
        promql_fail(a->context, SQLSTATE_DATATYPE_MISMATCH,
                    "the query must give an instant vector or a scalar");
    }
    if (!q->only_parses) {
        q->series = promql_evaluate(a, &q->request, root).series;
    }
}

static void run_guarded(void *query)
{
    struct query *q = query;
    promql_run_attempts(&q->arena, attempt_query, q);
}

static void release_query(void *query)
{
    struct query *q = query;
    sql_arena_deinit(&q->arena);
    sql_context_deinit(&q->context);
}

/* Copies the result into the batch. */
static struct template_value keep_result(struct template_expansion *x, const struct query *q)
{
    struct template_batch *b = x->batch;
    size_t size = RESULT_OVERHEAD_SIZE + q->request.text.size;
    for (uint32_t i = 0; i < q->series.count; i++) {
        const struct promql_series *s = q->series.items[i];
        size += sizeof(struct template_value) + s->labels.size;
    }
    if (size > TEMPLATE_RESULTS_SIZE_MAX - b->results_size) {
        return template_fail(x, TEMPLATE_FAILED,
                             "the queries of this run give more than %d bytes; narrow them",
                             TEMPLATE_RESULTS_SIZE_MAX);
    }
    b->results_size += size;
    struct template_value *items = sql_new(b->arena, q->series.count + 1, sizeof *items);
    for (uint32_t i = 0; i < q->series.count; i++) {
        const struct promql_series *s = q->series.items[i];
        items[i] = (struct template_value){.type = TEMPLATE_SAMPLE,
                                           .text = promql_copy(b->arena, s->labels),
                                           .number = promql_at(s, 0).value};
    }
    struct template_value *v = sql_take(b->arena, sizeof *v);
    *v = (struct template_value){.type = TEMPLATE_VECTOR, .items = items, .count = q->series.count};
    b->results.arena = b->arena;
    promql_map_put(&b->results, q->request.text)->value = v;
    return *v;
}

static struct template_value conclude(const struct template_call *c, const struct query *q)
{
    struct template_expansion *x = c->x;
    static const struct template_value any_sample = {.type = TEMPLATE_SAMPLE, .number = 1};
    if (sql_failed(&q->context)) {
        return template_fail_with(c, &q->context.error);
    }
    x->has_guessed = true;
    if (q->only_parses) {
        return (struct template_value){.type = TEMPLATE_VECTOR, .items = &any_sample, .count = 1};
    }
    return keep_result(x, q);
}

static struct template_value run_query(const struct template_call *c)
{
    struct template_expansion *x = c->x;
    struct sql_context *outer = x->scratch.context;
    struct bytes text = template_valid(x, c->args[0].text);
    const struct template_value *known = promql_map_get(&x->batch->results, text);
    if (known != NULL || !template_has_time(x)) {
        return known != NULL ? *known : (struct template_value){0};
    }
    struct query q = {.request = {.text = text,
                                  .start_ms = x->batch->time_ms,
                                  .end_ms = x->batch->time_ms,
                                  .lookback_ms = PROMQL_LOOKBACK_MS},
                      .only_parses = x->batch->is_trial,
                      .arena.context = &q.context};
    struct sql_undo undo = {.release = release_query, .object = &q};
    sql_context_init(&q.context, outer->settings, outer->catalog);
    q.context.view = outer->view;
    q.context.memory_used = q.context.memory_peak = outer->memory_used;
    sql_undo_push(&undo);
    bool was_paused = sql_guard_pause();
    (void)sql_guard_run(&q.context, run_guarded, &q);
    sql_guard_resume(was_paused);
    struct template_value v = conclude(c, &q);
    sql_undo_pop(&undo);
    release_query(&q);
    return v;
}

static struct template_value run_first(const struct template_call *c)
{
    if (c->args[0].count == 0) {
        return template_fail(c->x, TEMPLATE_FAILED,
                             "the query gives no series; use {{ with query ... }}");
    }
    return c->args[0].items[0];
}

static struct template_value run_value(const struct template_call *c)
{
    return template_float(c->args[0].number);
}

static struct template_value run_label(const struct template_call *c)
{
    struct bytes name = c->count == 2 ? c->args[0].text : bytes_str("__value__");
    return template_string(promql_labels_get(c->args[c->count - 1].text, name));
}

/* While they are sorted, the items are the keys, each with the position of its sample. */
static int compare_keys(const void *a, const void *b)
{
    const struct template_value *x = a;
    const struct template_value *y = b;
    int order = bytes_compare(x->text, y->text);
    return order != 0 ? order : (x->count > y->count) - (x->count < y->count);
}

static struct template_value run_sort(const struct template_call *c)
{
    struct template_value v = c->args[1];
    if (!template_charge(c->x, v.count * 4 * sizeof *v.items)) {
        return (struct template_value){0};
    }
    struct template_value *items = sql_new(&c->x->scratch, v.count + 1, sizeof *items);
    for (size_t i = 0; i < v.count; i++) {
        items[i].text = promql_labels_get(v.items[i].text, c->args[0].text);
        items[i].count = i;
    }
    qsort(items, v.count, sizeof *items, compare_keys);
    for (size_t i = 0; i < v.count; i++) {
        items[i] = v.items[items[i].count];
    }
    v.items = items;
    return v;
}

const struct template_function template_queries[] = {
    {"query", "s", run_query, 0},
    {"first", "v", run_first, 0},
    {"value", "p", run_value, 0},
    {"label", "sp", run_label, 0},
    {"strvalue", "p", run_label, 0},
    {"sortByLabel", "sv", run_sort, 0},
    {0},
};
