/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates the nodes of a PromQL tree, and collects the response's warnings and info messages. */
#include <stdarg.h>
#include <stdio.h>

#include "promql/evaluation/promql_evaluation.h"
#include "sql/core/sql_strings.h"

enum { NOTES_MAX = 10, NOTE_SIZE_MAX = 1024 };

/* --- warnings and info messages --- */

void promql_note(struct promql_task *t, enum promql_level level, const struct promql_node *at,
                 const char *format, ...)
{
    char text[NOTE_SIZE_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    struct promql_map *notes = &t->evaluator->notes[level];
    struct promql_entry *entry = promql_map_put(notes, bytes_str(text));
    if (entry->value == NULL) {
        uint32_t *position = sql_take(notes->arena, sizeof *position);
        *position = at->position;
        entry->value = position;
    }
}

void promql_keep_first(struct promql_task *t, const char **warning, const char *text)
{
    if (*warning == NULL && text != NULL) {
        *warning = sql_string(t->evaluator->notes[PROMQL_WARNING].arena, bytes_str(text));
    }
}

void promql_note_metric(struct promql_task *t, enum promql_level level,
                        const struct promql_node *at, const char *text, struct bytes labels)
{
    struct bytes name = promql_labels_get(labels, PROMQL_NAME);
    promql_note(t, level, at, "%s%s%s", text, name.size > 0 ? " for metric name " : "",
                name.size > 0 ? promql_quote(t->scratch, name) : "");
}

static struct sql_list list_notes(const struct promql_evaluator *e, enum promql_level level)
{
    const struct promql_map *notes = &e->notes[level];
    const char *kind = level == PROMQL_WARNING ? "warning" : "info";
    struct sql_arena *a = notes->arena;
    struct sql_list list = {0};
    for (uint32_t i = 0; i < notes->entries.count && i < NOTES_MAX; i++) {
        const struct promql_entry *entry = promql_map_at(notes, i);
        const char *position =
            promql_print_position(a, e->request->text, *(const uint32_t *)entry->value);
        sql_list_add(a, &list,
                     sql_printf(a, "PromQL %s: %.*s (%s)", kind, (int)entry->key.size,
                                entry->key.data, position));
    }
    if (notes->entries.count > NOTES_MAX) {
        sql_list_add(a, &list,
                     sql_printf(a, "%u more %s annotations omitted",
                                notes->entries.count - NOTES_MAX, kind));
    }
    return list;
}

/* --- nodes --- */

void promql_emit(struct promql_task *t, const struct promql_series *s)
{
    PROMQL_ASSERT(t->arena->context, s->times >= t->grid.times &&
                                         s->times + s->count <= t->grid.times + t->grid.count);
    VERIFY(promql_labels_are_sorted(s->labels));
    const struct promql_series part = promql_series_trim(s);
    if (part.count > 0) {
        t->sink.take(t->sink.self, &part);
    }
}

static void run_number(struct promql_task *t)
{
    struct promql_series *s = promql_begin_scalar(t);
    for (size_t i = 0; i < s->count; i++) {
        s->values[i] = t->node->number;
    }
    promql_emit(t, s);
}

static void run_node(const struct promql_task *parent, const struct promql_node *n,
                     struct promql_sink sink)
{
    struct sql_arena arena = {.context = parent->arena->context};
    struct sql_arena scratch = {.context = arena.context};
    struct promql_task t = {parent->evaluator, n, parent->grid, sink, &arena, &scratch};
    if (n->type == PROMQL_MATRIX) {
        promql_run_range(&t);
    } else if (n->kind == PROMQL_SELECTOR) {
        promql_run_selector(&t);
    } else if (n->kind == PROMQL_BINARY) {
        promql_run_binary(&t);
    } else if (n->kind == PROMQL_CALL) {
        n->function->run(&t);
        t.evaluator->is_ordered |= (n->function->flags & PROMQL_ORDERS) != 0;
    } else {
        run_number(&t);
    }
    sql_arena_deinit(&scratch);
    sql_arena_deinit(&arena);
}

/* Whether two series that the node emits may have the same labels. */
static bool may_repeat_labels(const struct promql_node *n)
{
    bool has_one_name = true;
    size_t vector_count = 0;
    for (size_t i = 0; i < n->args.count; i++) {
        has_one_name &= promql_arg(n, i)->has_one_name;
        vector_count += promql_arg(n, i)->type == PROMQL_VECTOR;
    }
    if (n->kind != PROMQL_CALL) {
        return n->kind == PROMQL_BINARY && (vector_count > 1 || !has_one_name);
    }
    unsigned flags = n->function->flags;
    return (flags & (PROMQL_RELABELS | PROMQL_READS_BUCKETS)) != 0 ||
           (!has_one_name && (flags & (PROMQL_AGGREGATES | PROMQL_KEEPS_NAME)) == 0);
}

struct collection {
    struct promql_grid grid;
    struct promql_map *by_labels;
};

static void merge_series(void *collection, const struct promql_series *s)
{
    struct collection *c = collection;
    if (!promql_series_merge(c->by_labels, s, c->grid)) {
        promql_fail(c->by_labels->arena->context, SQLSTATE_CARDINALITY_VIOLATION,
                    "vector cannot contain metrics with the same labelset");
    }
}

static struct sql_list list_series(const struct promql_map *by_labels)
{
    struct sql_list list = {0};
    for (uint32_t i = 0; i < by_labels->entries.count; i++) {
        struct promql_series *s = promql_map_at(by_labels, i)->value;
        *s = promql_series_trim(s);
        sql_list_add(by_labels->arena, &list, s);
    }
    return list;
}

static struct sql_list collect_in(struct sql_arena *a, const struct promql_task *t,
                                  const struct promql_node *n)
{
    struct promql_map by_labels = {.arena = a};
    run_node(t, n, (struct promql_sink){merge_series, &(struct collection){t->grid, &by_labels}});
    return list_series(&by_labels);
}

struct sql_list promql_collect(struct promql_task *t, const struct promql_node *n)
{
    return collect_in(t->arena, t, n);
}

struct handover {
    struct promql_task *task;
    struct promql_sink sink;
};

static void hand_over(void *handover, const struct promql_series *s)
{
    const struct handover *h = handover;
    h->sink.take(h->sink.self, s);
    sql_arena_reset(h->task->scratch);
}

void promql_each(struct promql_task *t, const struct promql_node *n, struct promql_sink sink)
{
    struct handover h = {t, sink};
    if (!may_repeat_labels(n)) {
        run_node(t, n, (struct promql_sink){hand_over, &h});
        return;
    }
    struct sql_arena arena = {.context = t->arena->context};
    struct sql_list list = collect_in(&arena, t, n);
    for (uint32_t i = 0; i < list.count; i++) {
        const struct promql_series *s = list.items[i];
        sql_charge(s->count * SQL_WORK_STEP);
        hand_over(&h, s);
    }
    sql_arena_deinit(&arena);
}

const double *promql_scalar(struct promql_task *t, const struct promql_node *n)
{
    struct sql_list list = promql_collect(t, n);
    PROMQL_ASSERT(t->arena->context, list.count == 1);
    struct promql_series *s = list.items[0];
    promql_series_cover(t->arena, s, (struct promql_steps){0, t->grid.count}, t->grid);
    return s->values;
}

const double *promql_quantiles(struct promql_task *t, const struct promql_node *n)
{
    const double *values = promql_scalar(t, n);
    for (size_t i = 0; i < t->grid.count; i++) {
        if (!(values[i] >= 0 && values[i] <= 1)) {
            promql_note(t, PROMQL_WARNING, n, "quantile value should be between 0 and 1, got %s",
                        promql_print_sample(t->scratch, promql_float(values[i])));
        }
    }
    return values;
}

/* --- the root --- */

struct ranges {
    struct sql_arena *arena;
    struct sql_list list;
};

static void keep_range(void *ranges, const struct promql_series *s)
{
    struct ranges *r = ranges;
    sql_list_add(r->arena, &r->list, promql_series_copy(r->arena, s));
}

static void collect_root(struct promql_task *t, struct promql_map *by_labels)
{
    run_node(t, t->node,
             (struct promql_sink){merge_series, &(struct collection){t->grid, by_labels}});
}

static void adopt_series(struct promql_task *t, struct promql_map *by_labels,
                         const struct promql_map *later)
{
    sql_arena_adopt(by_labels->arena, later->arena);
    for (uint32_t i = 0; i < later->entries.count; i++) {
        struct promql_series *s = promql_map_at(later, i)->value;
        struct promql_entry *entry = promql_map_put(by_labels, s->labels);
        if (entry->value == NULL) {
            entry->value = s;
        } else {
            merge_series(&(struct collection){t->grid, by_labels}, s);
        }
    }
}

struct promql_result promql_evaluate(struct sql_arena *a, const struct promql_request *request,
                                     const struct promql_node *root)
{
    struct promql_evaluator e = {.request = request, .notes = {{.arena = a}, {.arena = a}}};
    struct promql_task top = {.evaluator = &e, .node = root, .arena = a};
    top.grid = promql_grid_make(a, request->start_ms, request->end_ms,
                                request->step_ms > 0 ? request->step_ms : 1);
    struct promql_result result = {.type = root->type, .text = root->text};
    if (root->type == PROMQL_MATRIX) {
        struct ranges ranges = {.arena = a};
        run_node(&top, root, (struct promql_sink){keep_range, &ranges});
        result.series = ranges.list;
    } else if (root->type != PROMQL_STRING) {
        struct promql_map by_labels = {.arena = a};
        promql_fold_in_slices(&top, &(struct promql_folding){root, collect_root, adopt_series},
                              &by_labels);
        result.series = list_series(&by_labels);
    }
    if (request->step_ms > 0) {
        result.type = PROMQL_MATRIX;
    }
    if (result.type == PROMQL_MATRIX || !e.is_ordered) {
        promql_series_sort(result.series);
    }
    result.omission = e.omission;
    result.inexactness = e.inexactness;
    result.notes[PROMQL_WARNING] = list_notes(&e, PROMQL_WARNING);
    result.notes[PROMQL_INFO] = list_notes(&e, PROMQL_INFO);
    promql_check(a->context);
    return result;
}
