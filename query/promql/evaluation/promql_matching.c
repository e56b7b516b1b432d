/* SPDX-License-Identifier: Apache-2.0 */
/* Binary operators between two vectors, as a hash join: one side is collected by its matching
 * labels, and the other is streamed. */
#include "promql/evaluation/promql_evaluation.h"

/* The series of the collected side that have the same matching labels. */
struct group {
    struct sql_list members; /* struct promql_series */
    /* A bool per step: the group has a sample or a match; for one-to-one matching and the set
     * operators. */
    struct promql_strip used;
};

struct matcher {
    struct promql_task *task;
    struct promql_map groups;
    /* Per step: a group that has two samples at that step, or NULL. */
    const struct promql_entry **ambiguous;
};

static struct promql_entry *put_group(struct matcher *m, struct bytes labels)
{
    struct promql_task *t = m->task;
    struct promql_entry *entry = promql_map_put(&m->groups, promql_group_of(t, labels));
    if (entry->value == NULL) {
        entry->value = sql_new(t->arena, 1, sizeof(struct group));
    }
    return entry;
}

static bool *used_at(struct promql_task *t, struct group *g, struct promql_steps steps)
{
    return promql_strip_cover(t->arena, &g->used, sizeof(bool), steps, t->grid.count);
}

static bool is_used_at(const struct group *g, size_t step)
{
    struct promql_steps steps = g->used.steps;
    return step >= steps.first && step - steps.first < steps.count &&
           ((const bool *)g->used.items)[step - steps.first];
}

/* --- and, or, unless --- */

static void mark_series(void *matcher, const struct promql_series *s)
{
    struct matcher *m = matcher;
    struct promql_steps steps = promql_steps_of(s, m->task->grid);
    bool *is_used = used_at(m->task, put_group(m, s->labels)->value, steps);
    for (size_t i = 0; i < steps.count; i++) {
        is_used[i] |= promql_has(s, i);
    }
    if (m->task->node->op->name[0] == 'o') {
        promql_emit(m->task, s);
    }
}

static void filter_series(void *matcher, const struct promql_series *s)
{
    struct matcher *m = matcher;
    struct promql_task *t = m->task;
    const struct group *g = promql_map_get(&m->groups, promql_group_of(t, s->labels));
    bool needs_match = t->node->op->name[0] == 'a';
    struct promql_steps steps = promql_steps_of(s, t->grid);
    struct promql_series *out = promql_begin(t, s->labels, steps);
    for (size_t i = 0; i < s->count; i++) {
        if ((g != NULL && is_used_at(g, steps.first + i)) == needs_match) {
            promql_set(t->scratch, out, i, promql_at(s, i));
        }
    }
    promql_emit(t, out);
}

static void run_set_operator(struct matcher *m)
{
    const struct promql_node *n = m->task->node;
    size_t first = n->op->name[0] == 'o' ? 0 : 1;
    promql_each(m->task, promql_arg(n, first), (struct promql_sink){mark_series, m});
    promql_each(m->task, promql_arg(n, 1 - first), (struct promql_sink){filter_series, m});
}

/* --- the other operators --- */

static void collect_side(struct matcher *m, const struct promql_node *side)
{
    struct promql_task *t = m->task;
    struct sql_list all = promql_collect(t, side);
    m->ambiguous = sql_new(t->arena, t->grid.count, sizeof(void *));
    for (uint32_t k = 0; k < all.count; k++) {
        struct promql_series *s = all.items[k];
        struct promql_steps steps = promql_steps_of(s, t->grid);
        const struct promql_entry *entry = put_group(m, s->labels);
        struct group *g = entry->value;
        sql_list_add(t->arena, &g->members, s);
        bool *is_used = used_at(t, g, steps);
        const struct promql_entry **ambiguous = m->ambiguous + steps.first;
        for (size_t i = 0; i < s->count; i++) {
            ambiguous[i] = is_used[i] && promql_has(s, i) ? entry : ambiguous[i];
            is_used[i] |= promql_has(s, i);
        }
        sql_arena_reset(t->scratch);
    }
    for (uint32_t k = 0; k < m->groups.entries.count; k++) {
        struct group *g = promql_map_at(&m->groups, k)->value;
        memset(g->used.items, 0, g->used.steps.count * sizeof(bool));
    }
}

static _Noreturn void refuse_ambiguous(const struct matcher *m, size_t step)
{
    struct promql_task *t = m->task;
    const struct group *g = m->ambiguous[step]->value;
    struct bytes both[2] = {0};
    for (uint32_t i = 0, count = 0; i < g->members.count && count < 2; i++) {
        const struct promql_series *s = g->members.items[i];
        if (!metric_value_is_stale(promql_at_step(s, t->grid, step).value)) {
            both[count++] = s->labels;
        }
    }
    bool is_reversed = promql_labels_compare(both[0], both[1]) > 0;
    promql_fail(t->arena->context, SQLSTATE_CARDINALITY_VIOLATION,
                "found duplicate series for the match group %s on the %s hand-side of the "
                "operation: [%s, %s];many-to-many matching not allowed: matching labels must be "
                "unique on one side",
                promql_print_labels(t->scratch, m->ambiguous[step]->key),
                t->node->many_side > 0 ? "left" : "right",
                promql_print_labels(t->scratch, both[is_reversed]),
                promql_print_labels(t->scratch, both[!is_reversed]));
}

static struct bytes result_labels(struct promql_task *t, struct bytes many, struct bytes one)
{
    const struct promql_node *n = t->node;
    if (n->op->class == PROMQL_ARITHMETIC || n->returns_bool) {
        many = promql_labels_drop_name(t->scratch, many);
    }
    if (n->many_side == 0) {
        many = promql_labels_filter(t->scratch, many, n->labels, n->keeps_labels);
    }
    for (uint32_t i = 0; i < n->included.count; i++) {
        struct bytes name = *(const struct bytes *)n->included.items[i];
        many = promql_labels_set(t->scratch, many, name, promql_labels_get(one, name));
    }
    return many;
}

/* Both series include the same steps. */
static void join_pair(struct promql_task *t, struct group *g, const struct promql_series *many,
                      const struct promql_series *one)
{
    struct promql_steps steps = promql_steps_of(one, t->grid);
    bool *is_used = used_at(t, g, steps);
    int side = t->node->many_side;
    struct promql_series *out = promql_begin(t, result_labels(t, many->labels, one->labels), steps);
    for (size_t i = 0; i < one->count; i++) {
        if (!promql_has(many, i) || !promql_has(one, i)) {
            continue;
        }
        if (side == 0 && is_used[i]) {
            promql_fail(t->arena->context, SQLSTATE_CARDINALITY_VIOLATION,
                        "multiple matches for labels: many-to-one matching must be explicit "
                        "(group_left/group_right)");
        }
        is_used[i] = true;
        promql_set(t->scratch, out, i,
                   side > 0 ? promql_apply(t, promql_at(one, i), promql_at(many, i))
                            : promql_apply(t, promql_at(many, i), promql_at(one, i)));
    }
    promql_emit(t, out);
}

/* Returns the part of 's' whose steps 'other' includes too. The two must overlap. */
static struct promql_series overlap_of(const struct promql_series *s,
                                       const struct promql_series *other)
{
    size_t first = other->times > s->times ? (size_t)(other->times - s->times) : 0;
    size_t end = (size_t)(other->times + other->count - s->times);
    return promql_series_part(s, first, (end < s->count ? end : s->count) - first);
}

static void join_series(void *matcher, const struct promql_series *s)
{
    struct matcher *m = matcher;
    struct promql_task *t = m->task;
    size_t first = promql_steps_of(s, t->grid).first;
    for (size_t i = 0; i < s->count; i++) {
        if (m->ambiguous[first + i] != NULL && promql_has(s, i)) {
            refuse_ambiguous(m, first + i);
        }
    }
    struct group *g = promql_map_get(&m->groups, promql_group_of(t, s->labels));
    if (g == NULL) {
        return;
    }
    sql_charge((size_t)g->members.count * SQL_WORK_STEP);
    for (uint32_t i = 0; i < g->members.count; i++) {
        const struct promql_series *member = g->members.items[i];
        if (member->times < s->times + s->count && s->times < member->times + member->count) {
            const struct promql_series many = overlap_of(s, member);
            const struct promql_series one = overlap_of(member, s);
            join_pair(t, g, &many, &one);
            sql_arena_reset(t->scratch);
        }
    }
}

void promql_run_matching(struct promql_task *t)
{
    struct matcher m = {.task = t, .groups = {.arena = t->arena}};
    if (t->node->op->class == PROMQL_SET) {
        run_set_operator(&m);
        return;
    }
    size_t many = t->node->many_side > 0 ? 1 : 0;
    collect_side(&m, promql_arg(t->node, 1 - many));
    promql_each(t, promql_arg(t->node, many), (struct promql_sink){join_series, &m});
}
