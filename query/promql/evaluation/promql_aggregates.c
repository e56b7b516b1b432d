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

/* --- sum, avg, min, max, count, group, stddev and stdvar --- */

/* Returns the accumulators of a group for 'steps'. A group is a struct promql_strip of them. */
static struct promql_accumulator *group_at(struct promql_task *t, struct promql_map *groups,
                                           struct bytes labels, struct promql_steps steps)
{
    struct promql_entry *group = promql_map_put(groups, labels);
    if (group->value == NULL) {
        group->value = sql_new(t->arena, 1, sizeof(struct promql_strip));
    }
    return promql_strip_cover(t->arena, group->value, sizeof(struct promql_accumulator), steps,
                              t->grid.count);
}

static void fold_series(void *grouping, const struct promql_series *s)
{
    struct grouping *g = grouping;
    struct promql_task *t = g->task;
    struct promql_steps steps = promql_steps_of(s, t->grid);
    struct promql_accumulator *each = group_at(t, g->groups, promql_group_of(t, s->labels), steps);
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

static void fold_input(struct promql_task *t, struct promql_map *groups)
{
    promql_each(t, input_of(t), (struct promql_sink){fold_series, &(struct grouping){t, groups}});
}

static void merge_groups(struct promql_task *t, struct promql_map *groups,
                         const struct promql_map *later)
{
    for (uint32_t i = 0; i < later->entries.count; i++) {
        const struct promql_entry *from = promql_map_at(later, i);
        const struct promql_strip *more = from->value;
        promql_merge_floats(t, group_at(t, groups, from->key, more->steps), more->items,
                            more->steps.count);
    }
}

void promql_run_aggregate(struct promql_task *t)
{
    struct promql_map groups = {.arena = t->arena};
    promql_fold_in_slices(t, &(struct promql_folding){input_of(t), fold_input, merge_groups},
                          &groups);
    for (uint32_t i = 0; i < groups.entries.count; i++) {
        const struct promql_entry *group = promql_map_at(&groups, i);
        const struct promql_strip *strip = group->value;
        const struct promql_accumulator *each = strip->items;
        struct promql_series *out = promql_begin(t, group->key, strip->steps);
        for (size_t k = 0; k < strip->steps.count; k++) {
            promql_set(t->scratch, out, k, promql_conclude(t, &each[k], (struct bytes){0}));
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
    struct bytes labels = promql_group_of(t, s->labels);
    bool is_dropped = !t->node->keeps_labels && promql_names_have(t->node->labels, name);
    size_t first = promql_steps_of(s, t->grid).first;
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
                group->value =
                    promql_series_new(t->arena, group->key, (struct promql_grid){s->times + i, 1});
            }
            out = group->value;
        }
        size_t at =
            promql_series_cover(t->arena, out, (struct promql_steps){first + i, 1}, t->grid);
        out->values[at] = promql_has(out, at) ? out->values[at] + 1 : 1;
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
        struct promql_series *s = all.items[i];
        if (s->histograms != NULL) {
            promql_note(t, PROMQL_INFO, input_of(t), "ignored histogram in %s aggregation",
                        t->node->function->name);
        }
        struct promql_entry *group = promql_map_put(&groups, promql_group_of(t, s->labels));
        if (group->value == NULL) {
            group->value = sql_new(t->arena, 1, sizeof(struct sql_list));
        }
        sql_list_add(t->arena, group->value, s);
        sql_arena_reset(t->scratch);
    }
    return groups;
}

struct member {
    struct promql_series series;
    struct promql_steps steps;
    uint32_t index; /* in the list of the group */
};

/* Passes over the steps of a group, and at each looks only at the series that include it. */
struct sweep {
    struct promql_steps steps;
    /* The first 'live_count' have begun and not ended. Those from 'next' on have not begun, and
     * are sorted by their first step. */
    struct member *members;
    size_t live_count;
    size_t next;
    size_t count;
    double *values;    /* the floats of the current step */
    uint32_t *indexes; /* the series of each value */
};

static int compare_starts(const void *a, const void *b)
{
    size_t x = ((const struct member *)a)->steps.first;
    size_t y = ((const struct member *)b)->steps.first;
    return (x > y) - (x < y);
}

static struct sweep begin_sweep(struct promql_task *t, struct sql_list series)
{
    struct sweep s = {.members = sql_take(t->scratch, series.count * sizeof *s.members),
                      .count = series.count,
                      .values = sql_take(t->scratch, series.count * sizeof *s.values),
                      .indexes = sql_take(t->scratch, series.count * sizeof *s.indexes)};
    bool is_sorted = true;
    for (uint32_t i = 0; i < series.count; i++) {
        const struct promql_series *own = series.items[i];
        s.members[i] = (struct member){*own, promql_steps_of(own, t->grid), i};
        s.steps = promql_steps_unite(s.steps, s.members[i].steps);
        is_sorted &= i == 0 || s.members[i - 1].steps.first <= s.members[i].steps.first;
    }
    if (!is_sorted) {
        qsort(s.members, s.count, sizeof *s.members, compare_starts);
    }
    return s;
}

/* Moves to the next step, and returns the number of its floats. */
static size_t sweep_to(struct sweep *s, size_t step)
{
    while (s->next < s->count && s->members[s->next].steps.first <= step) {
        s->members[s->live_count++] = s->members[s->next++];
    }
    sql_charge((s->live_count + 1) * 4 * SQL_WORK_STEP);
    size_t count = 0;
    for (size_t i = 0; i < s->live_count;) {
        struct member *m = &s->members[i];
        size_t at = step - m->steps.first;
        if (at >= m->steps.count) {
            *m = s->members[--s->live_count];
            continue;
        }
        s->values[count] = m->series.values[at];
        s->indexes[count] = m->index;
        count += promql_has_float(&m->series, at);
        i++;
    }
    return count;
}

void promql_run_quantile(struct promql_task *t)
{
    const double *quantiles = promql_quantiles(t, promql_arg(t->node, 0));
    struct promql_map groups = collect_groups(t);
    for (uint32_t i = 0; i < groups.entries.count; i++) {
        const struct promql_entry *group = promql_map_at(&groups, i);
        struct sweep s = begin_sweep(t, *(const struct sql_list *)group->value);
        struct promql_series *out = promql_begin(t, group->key, s.steps);
        for (size_t k = 0; k < out->count; k++) {
            size_t count = sweep_to(&s, s.steps.first + k);
            if (count > 0) {
                out->values[k] = promql_quantile_of(quantiles[s.steps.first + k], s.values, count);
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
static size_t rank_series(const struct promql_task *t, struct sweep *s, size_t step, size_t wanted,
                          struct rank *ranks)
{
    size_t count = 0;
    bool is_full = false; /* ranks[wanted - 1] is the score to beat */
    size_t float_count = sweep_to(s, step);
    for (size_t i = 0; i < float_count && wanted > 0; i++) {
        struct rank r = {s->values[i] * t->node->function->variant, s->indexes[i]};
        if (is_full && compare_ranks(&r, &ranks[wanted - 1]) > 0) {
            continue;
        }
        ranks[count++] = r;
        if (count == 2 * wanted) {
            qsort(ranks, count, sizeof *ranks, compare_ranks);
            count = wanted;
            is_full = true;
        }
    }
    if (count > wanted || t->grid.count == 1) { /* only an instant vector has an order */
        qsort(ranks, count, sizeof *ranks, compare_ranks);
    }
    return count < wanted ? count : wanted;
}

static void emit_best(struct promql_task *t, struct sql_list members, const double *limits)
{
    struct rank *ranks = sql_take(t->scratch, members.count * sizeof *ranks);
    struct promql_series **outputs = sql_new(t->scratch, members.count, sizeof(void *));
    struct sql_list chosen = {0};
    struct sweep sweep = begin_sweep(t, members);
    for (size_t step = sweep.steps.first; step < sweep.steps.first + sweep.steps.count; step++) {
        size_t wanted = (size_t)fmin(fmax(limits[step], 0), members.count);
        size_t count = rank_series(t, &sweep, step, wanted, ranks);
        for (size_t i = 0; i < count; i++) {
            const struct promql_series *s = members.items[ranks[i].index];
            struct promql_steps steps = promql_steps_of(s, t->grid);
            struct promql_series **out = &outputs[ranks[i].index];
            if (*out == NULL) {
                *out = promql_begin(t, s->labels, steps);
                sql_list_add(t->scratch, &chosen, *out);
            }
            (*out)->values[step - steps.first] = s->values[step - steps.first];
        }
    }
    for (uint32_t i = 0; i < chosen.count; i++) {
        promql_emit(t, chosen.items[i]);
    }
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
