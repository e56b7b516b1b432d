/* SPDX-License-Identifier: Apache-2.0 */
/* The aggregation operators, and sorting. */
#include <stdlib.h>

#include "promql/evaluation/promql_evaluation.h"

struct grouping {
    struct promql_task *task;
    struct promql_map *groups; /* keyed by the labels of the result series */
};

static const struct promql_node *input_of(const struct promql_task *t)
{
    return promql_arg(t->node, t->node->args.count - 1);
}

static struct bytes group_of(struct promql_task *t, struct bytes labels)
{
    const struct promql_node *n = t->node;
    labels = promql_labels_filter(t->scratch, labels, n->labels, n->keeps_labels);
    return n->keeps_labels ? labels : promql_labels_drop_name(t->scratch, labels);
}

/* --- sum, avg, min, max, count, group, stddev and stdvar --- */

struct promql_accumulator *promql_group_at(struct promql_task *t, struct promql_map *groups,
                                           struct bytes labels, struct promql_steps steps)
{
    struct promql_entry *group = promql_map_put(groups, labels);
    if (group->value == NULL) {
        group->value = sql_new(t->arena, 1, sizeof(struct promql_strip));
    }
    return promql_strip_cover(t->arena, group->value, sizeof(struct promql_accumulator), steps,
                              t->grid.count);
}

static void fold_series(void *grouping, const struct promql_series *all)
{
    struct grouping *g = grouping;
    struct promql_task *t = g->task;
    struct promql_steps steps = promql_steps_of(all);
    if (steps.count == 0) {
        return;
    }
    const struct promql_series part = promql_series_part(all, steps.first, steps.count);
    const struct promql_series *s = &part;
    struct promql_accumulator *each = promql_group_at(t, g->groups, group_of(t, s->labels), steps);
    if (s->histograms == NULL) {
        promql_accumulate_floats((enum promql_statistic)t->node->function->variant, each, s);
        return;
    }
    for (size_t i = 0; i < s->count; i++) {
        if (promql_has(s, i)) {
            promql_accumulate(t, t->arena, &each[i], promql_at(s, i));
            sql_arena_reset(t->scratch);
        }
    }
}

void promql_fold(struct promql_task *t, struct promql_map *groups)
{
    promql_each(t, input_of(t), (struct promql_sink){fold_series, &(struct grouping){t, groups}});
}

void promql_run_aggregate(struct promql_task *t)
{
    struct promql_map groups = {.arena = t->arena};
    promql_fold_in_slices(t, &groups);
    for (uint32_t i = 0; i < groups.entries.count; i++) {
        const struct promql_entry *group = promql_map_at(&groups, i);
        const struct promql_strip *strip = group->value;
        const struct promql_accumulator *each = strip->items;
        struct promql_series *out = promql_begin(t, group->key);
        for (size_t k = 0; k < strip->steps.count; k++) {
            promql_set(t->scratch, out, strip->steps.first + k,
                       promql_conclude(t, &each[k], (struct bytes){0}));
        }
        promql_emit(t, out);
        sql_arena_reset(t->scratch);
    }
}

/* --- count_values --- */

static void count_series(void *grouping, const struct promql_series *s)
{
    struct grouping *g = grouping;
    struct promql_task *t = g->task;
    struct bytes name = promql_arg(t->node, 0)->text;
    struct bytes labels = group_of(t, s->labels);
    bool is_dropped = !t->node->keeps_labels && promql_names_have(t->node->labels, name);
    struct promql_series *out = NULL;
    for (size_t i = 0; i < s->count; i++) {
        if (!promql_has(s, i)) {
            out = NULL;
            continue;
        }
        if (out == NULL || s->histograms != NULL ||
            metric_value_bits(s->values[i]) != metric_value_bits(s->values[i - 1])) {
            const char *value = is_dropped ? "" : promql_print_sample(t->scratch, promql_at(s, i));
            struct promql_entry *group = promql_map_put(
                g->groups, promql_labels_set(t->scratch, labels, name, bytes_str(value)));
            if (group->value == NULL) {
                group->value = promql_series_new(t->arena, group->key, t->grid);
            }
            out = group->value;
        }
        out->values[i] = promql_has(out, i) ? out->values[i] + 1 : 1;
    }
}

void promql_run_count_values(struct promql_task *t)
{
    struct promql_map groups = {.arena = t->arena};
    struct grouping g = {t, &groups};
    promql_label_name(t, promql_arg(t->node, 0));
    promql_each(t, input_of(t), (struct promql_sink){count_series, &g});
    for (uint32_t i = 0; i < groups.entries.count; i++) {
        promql_emit(t, promql_map_at(&groups, i)->value);
    }
}

/* --- quantile, topk and bottomk --- */

/* Returns a map from each group's labels to the list of its series. */
static struct promql_map collect_groups(struct promql_task *t)
{
    struct promql_map groups = {.arena = t->arena};
    struct sql_list all = promql_collect(t, input_of(t));
    for (uint32_t i = 0; i < all.count; i++) {
        struct promql_held *held = all.items[i];
        const struct promql_series *s = &held->series;
        if (s->histograms != NULL) {
            promql_note(t, PROMQL_INFO, input_of(t), "ignored histogram in %s aggregation",
                        t->node->function->name);
        }
        struct promql_entry *group = promql_map_put(&groups, group_of(t, s->labels));
        if (group->value == NULL) {
            group->value = sql_new(t->arena, 1, sizeof(struct sql_list));
        }
        sql_list_add(t->arena, group->value, held);
        sql_arena_reset(t->scratch);
    }
    return groups;
}

void promql_run_quantile(struct promql_task *t)
{
    const double *quantiles = promql_quantiles(t, promql_arg(t->node, 0));
    struct promql_map groups = collect_groups(t);
    for (uint32_t i = 0; i < groups.entries.count; i++) {
        const struct sql_list *members = promql_map_at(&groups, i)->value;
        struct promql_series *out = promql_begin(t, promql_map_at(&groups, i)->key);
        double *values = sql_take(t->scratch, members->count * sizeof *values);
        for (size_t step = 0; step < out->count; step++) {
            size_t count = 0;
            for (uint32_t k = 0; k < members->count; k++) {
                struct promql_sample s = promql_held_at(members->items[k], step);
                values[count] = s.value;
                count += promql_is_float(s);
            }
            if (count > 0) {
                out->values[step] = promql_quantile_of(quantiles[step], values, count);
            }
        }
        promql_emit(t, out);
        sql_arena_reset(t->scratch);
    }
}

struct rank {
    double score; /* the greatest comes first, and NaN last */
    uint32_t index;
};

static int compare_ranks(const void *a, const void *b)
{
    const struct rank *x = a;
    const struct rank *y = b;
    int order = isnan(x->score) || isnan(y->score) ? !isnan(y->score) - !isnan(x->score)
                                                   : (x->score < y->score) - (x->score > y->score);
    return order != 0 ? order : (x->index > y->index) - (x->index < y->index);
}

/* Ranks the series by their float value at 'step', and returns how many are kept, at most 'wanted'.
 * 'ranks' must have an element for every series. */
static size_t rank_series(const struct promql_task *t, struct sql_list series, size_t step,
                          size_t wanted, struct rank *ranks)
{
    size_t count = 0;
    bool is_full = false; /* ranks[wanted - 1] is the score to beat */
    sql_charge((size_t)series.count * 4 * SQL_WORK_STEP);
    for (uint32_t i = 0; i < series.count && wanted > 0; i++) {
        struct promql_sample s = promql_held_at(series.items[i], step);
        struct rank r = {s.value * t->node->function->variant, i};
        if (!promql_is_float(s) || (is_full && compare_ranks(&r, &ranks[wanted - 1]) > 0)) {
            continue;
        }
        ranks[count++] = r;
        if (count == 2 * wanted) {
            qsort(ranks, count, sizeof *ranks, compare_ranks);
            count = wanted;
            is_full = true;
        }
    }
    qsort(ranks, count, sizeof *ranks, compare_ranks);
    return count < wanted ? count : wanted;
}

static void emit_best(struct promql_task *t, struct sql_list members, const double *limits)
{
    struct rank *ranks = sql_take(t->scratch, members.count * sizeof *ranks);
    struct promql_held **outputs = sql_new(t->scratch, members.count, sizeof(void *));
    struct sql_list chosen = {0};
    for (size_t step = 0; step < t->grid.count; step++) {
        size_t wanted = (size_t)fmin(fmax(limits[step], 0), members.count);
        size_t count = rank_series(t, members, step, wanted, ranks);
        for (size_t i = 0; i < count; i++) {
            const struct promql_held *s = members.items[ranks[i].index];
            struct promql_held **out = &outputs[ranks[i].index];
            if (*out == NULL) {
                *out = sql_new(t->scratch, 1, sizeof **out);
                (*out)->series.labels = s->series.labels;
                promql_held_cover(t->scratch, *out,
                                  (struct promql_steps){s->first, s->series.count}, t->grid);
                sql_list_add(t->scratch, &chosen, *out);
            }
            (*out)->series.values[step - s->first] = s->series.values[step - s->first];
        }
    }
    struct sql_arena scratch = {.context = t->arena->context};
    for (uint32_t i = 0; i < chosen.count; i++) {
        promql_emit(t, promql_held_spread(&scratch, chosen.items[i], t->grid));
        sql_arena_reset(&scratch);
    }
    sql_arena_deinit(&scratch);
}

void promql_run_top(struct promql_task *t)
{
    const double *limits = promql_scalar(t, promql_arg(t->node, 0));
    for (size_t step = 0; step < t->grid.count; step++) {
        if (!(limits[step] < 0x1p63)) {
            promql_fail(t->arena->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "Parameter value is %s", isnan(limits[step]) ? "NaN" : "too large");
        }
    }
    struct promql_map groups = collect_groups(t);
    for (uint32_t i = 0; i < groups.entries.count; i++) {
        emit_best(t, *(const struct sql_list *)promql_map_at(&groups, i)->value, limits);
        sql_arena_reset(t->scratch);
    }
}

/* --- sort() and sort_desc() --- */

void promql_run_sort(struct promql_task *t)
{
    struct sql_list all = promql_collect(t, input_of(t));
    const struct promql_request *request = t->evaluator->request;
    if (request->end_ms > request->start_ms) {
        promql_note(t, PROMQL_WARNING, t->node,
                    "sort is ineffective for range queries since results are always ordered by "
                    "labels");
    }
    double *limits = sql_take(t->arena, t->grid.count * sizeof *limits);
    for (size_t step = 0; step < t->grid.count; step++) {
        limits[step] = all.count;
    }
    emit_best(t, all, limits);
}
