/* SPDX-License-Identifier: Apache-2.0 */
/* The operator for ROLLUP, CUBE and GROUPING SETS. Each set is a hash aggregation by its own keys.
 *
 * A root is a set that no other set contains. Only the roots aggregate the input. The sets are then
 * output in turn, and each other set merges the states of the smallest superset that is still in
 * memory. If an aggregate cannot be merged in this way, every set is a root.
 *
 * When the roots have used up their memory, the rest of the input goes to disk. Each set then reads
 * that tail in its turn, and may spill as any aggregation does. */
#include "sql/core/sql_guard.h"
#include "sql/executor/group/groups.h"
#include "sql/executor/sql_slices.h"

enum {
    KEPT_SETS_MAX = 32,          /* finished sets that stay in memory as sources of later sets */
    FIRST_BATCH_SIZE = 64 << 10, /* approximate bytes that one batch adds to an empty root */
    /* The roots get half of the budget, because the sets that merge them need memory too. */
    ROOTS_DIVISOR = 2,
};

struct set {
    const bool *has_key; /* for each key of the plan node */
    uint32_t key_count;
    struct set *root;            /* a root that contains this set; may be the set itself */
    struct sql_operator *fed;    /* in a root: the groups of the rows before the tail, or NULL */
    struct sql_operator *groups; /* the groups that are output, unless those are 'fed'; or NULL */
};

struct grouping_sets {
    struct sql_operator op;
    struct set *sets;
    struct sql_list roots; /* struct set */
    bool can_derive;       /* a set can be computed from the states of a superset */
    bool is_copy;          /* the operator reads a parallel slice */
    struct sql_slices slices;
    size_t held;                 /* bytes that the roots have taken */
    struct sql_spill *tail;      /* NULL: the roots have aggregated all rows */
    uint32_t position;           /* the set that is being output */
    struct sql_operator *output; /* the aggregation of that set; NULL: not started */
};

/* --- sets and their roots --- */

static bool contains(const struct grouping_sets *g, const struct set *outer,
                     const struct set *inner)
{
    sql_charge(SQL_WORK_STEP + g->op.plan->values.count);
    for (uint32_t i = 0; i < g->op.plan->values.count; i++) {
        if (inner->has_key[i] && !outer->has_key[i]) {
            return false;
        }
    }
    return true;
}

/* Call it for the sets with more keys first. */
static void choose_root(struct grouping_sets *g, struct set *s)
{
    for (uint32_t i = 0; g->can_derive && i < g->roots.count; i++) {
        if (contains(g, g->roots.items[i], s)) {
            s->root = g->roots.items[i];
            return;
        }
    }
    s->root = s;
    sql_list_add(&g->op.arena, &g->roots, s);
}

static void prepare(struct grouping_sets *g)
{
    const struct sql_plan *plan = g->op.plan;
    g->can_derive = true;
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        g->slices.is_decided |= !sql_call_can_merge(call);
        /* With DISTINCT or a growing state, some rows may wait on disk, outside the states. */
        g->can_derive &=
            sql_call_can_merge(call) && !call->distinct && !call->call->function->aggregate->grows;
    }
    g->sets = sql_new(&g->op.arena, plan->sets.count, sizeof *g->sets);
    for (uint32_t i = 0; i < plan->sets.count; i++) {
        g->sets[i].has_key = plan->sets.items[i];
        for (uint32_t k = 0; k < plan->values.count; k++) {
            g->sets[i].key_count += g->sets[i].has_key[k] ? 1 : 0;
        }
    }
    for (uint32_t key_count = plan->values.count + 1; key_count-- > 0;) {
        for (uint32_t i = 0; i < plan->sets.count; i++) {
            if (g->sets[i].key_count == key_count) {
                choose_root(g, &g->sets[i]);
            }
        }
    }
}

/* Returns *groups, after opening an aggregation by the keys of the set if it is NULL. */
static struct sql_operator *open_groups(struct grouping_sets *g, const struct set *s,
                                        struct sql_operator **groups)
{
    if (*groups != NULL) {
        return *groups;
    }
    const struct sql_plan *all = g->op.plan;
    struct sql_plan *plan = sql_take(&g->op.arena, sizeof *plan);
    *plan = (struct sql_plan){.kind = SQL_PLAN_AGGREGATE,
                              .id = all->id,
                              .left = all->left,
                              .calls = all->calls,
                              .buckets = all->buckets};
    for (uint32_t i = 0; i < all->values.count; i++) {
        if (s->has_key[i]) {
            sql_list_add(&g->op.arena, &plan->values, all->values.items[i]);
            sql_list_add(&g->op.arena, &plan->defined, all->defined.items[i]);
        }
    }
    *groups = sql_operator_open(g->op.run, plan);
    g->op.run->counts[plan->id].loops--;
    sql_groups_prepare(*groups, g->is_copy);
    return *groups;
}

static void close_groups(struct sql_operator **groups)
{
    sql_operator_close(*groups);
    *groups = NULL;
}

/* --- the input --- */

/* Updates 'held' by what the statement's memory has changed since it was 'before'. */
static void count_memory(struct grouping_sets *g, size_t before)
{
    size_t sum = g->held + g->op.run->context->memory_used;
    g->held = sum > before ? sum - before : 0;
}

static size_t feed_roots(struct sql_operator *op, size_t count)
{
    struct grouping_sets *g = (struct grouping_sets *)op;
    if (g->sets == NULL) {
        g->is_copy = true;
        prepare(g);
    }
    size_t before = op->run->context->memory_used;
    for (uint32_t i = 0; i < g->roots.count && sql_continue(op->run->context); i++) {
        struct set *root = g->roots.items[i];
        sql_groups_add(open_groups(g, root, &root->fed), count);
    }
    count_memory(g, before);
    return ROOTS_DIVISOR * g->held;
}

static void merge_slice(struct sql_operator *op, struct sql_operator *copy)
{
    struct grouping_sets *g = (struct grouping_sets *)op;
    size_t before = op->run->context->memory_used;
    for (uint32_t i = 0; i < g->roots.count && sql_continue(op->run->context); i++) {
        struct set *root = g->roots.items[i];
        const struct set *other = ((struct grouping_sets *)copy)->roots.items[i];
        sql_groups_merge(open_groups(g, root, &root->fed), other->fed);
    }
    count_memory(g, before);
}

static bool is_over_budget(const struct grouping_sets *g, size_t size)
{
    return size > sql_spill_budget(g->op.run->context, size, 0) / ROOTS_DIVISOR;
}

static void read_input(struct grouping_sets *g)
{
    static const struct sql_reducer reducer = {.add = feed_roots, .merge = merge_slice};
    struct sql_operator *op = &g->op;
    struct sql_list columns = op->plan->left->columns;
    for (size_t count = sql_slices_pull(&g->slices, op, &reducer); count > 0;
         count = sql_slices_pull(&g->slices, op, &reducer)) {
        size_t size = g->held > 0 ? g->held : (size_t)g->roots.count * FIRST_BATCH_SIZE;
        if (g->tail == NULL && is_over_budget(g, size)) {
            g->tail = sql_spill_open(op, sql_types_of(&op->scratch, columns), columns.count);
            g->slices.is_decided = true;
        }
        if (g->tail != NULL) {
            sql_spill_write(g->tail, sql_eval_all(op, columns, count), NULL, count);
            sql_arena_reset(&op->scratch);
        } else {
            (void)feed_roots(op, count);
        }
    }
    if (g->tail != NULL) {
        sql_spill_finish(g->tail);
    }
}

/* --- the output --- */

/* Returns the superset of the current set that has the fewest groups, or NULL if no row was fed.
 * Frees the finished sets that are too old or take too much memory. */
static struct sql_operator *choose_source(struct grouping_sets *g)
{
    const struct set *s = &g->sets[g->position];
    struct sql_operator *best = s->root->fed;
    uint32_t first = g->position > KEPT_SETS_MAX ? g->position - KEPT_SETS_MAX : 0;
    for (uint32_t i = first; best != NULL && i < g->position; i++) {
        struct sql_operator *groups = g->sets[i].groups;
        if (groups != NULL && contains(g, &g->sets[i], s) &&
            sql_groups_count(groups) < sql_groups_count(best)) {
            best = groups;
        }
    }
    size_t size = g->held;
    for (uint32_t i = g->position; i-- > 0;) {
        struct sql_operator **groups = &g->sets[i].groups;
        size += *groups != NULL ? sql_groups_size(*groups) : 0;
        if (*groups != NULL && *groups != best && (i < first || is_over_budget(g, size))) {
            close_groups(groups);
        }
    }
    return best;
}

static void start_set(struct grouping_sets *g)
{
    struct set *s = &g->sets[g->position];
    if (g->tail != NULL) {
        sql_spill_rewind(g->tail);
    }
    /* A root that other sets may merge must not take in the tail, so it is copied. */
    if (s->root == s && (g->tail == NULL || !g->can_derive)) {
        g->output = open_groups(g, s, &s->fed);
        return;
    }
    struct sql_operator *source = choose_source(g);
    g->output = open_groups(g, s, &s->groups);
    if (source != NULL) {
        sql_groups_merge(g->output, source);
    }
}

static void end_set(struct grouping_sets *g)
{
    struct set *s = &g->sets[g->position++];
    g->output = NULL;
    if (g->tail != NULL) {
        close_groups(&s->groups);
    }
    if (!g->can_derive) {
        close_groups(&s->fed);
    }
}

/* Outputs the number of the current set, and nulls for the keys that it lacks. */
static void emit_set_columns(struct grouping_sets *g, size_t count)
{
    struct sql_operator *op = &g->op;
    struct sql_vector nulls = sql_repeat(&op->scratch, (struct sql_datum){.null = true}, count);
    for (uint32_t i = 0; i < op->plan->values.count; i++) {
        const struct sql_expr *key = op->plan->defined.items[i];
        if (!g->sets[g->position].has_key[i]) {
            sql_emit(op, key, nulls, key->type, count);
        }
    }
    struct sql_datum number = {.value = sql_integer((int64_t)g->position + 1)};
    sql_emit(op, op->plan->counter, sql_repeat(&op->scratch, number, count), SQL_INT4, count);
}

static size_t sets_next(struct sql_operator *op)
{
    struct grouping_sets *g = (struct grouping_sets *)op;
    if (!op->started) {
        prepare(g);
        read_input(g);
    }
    while (g->position < op->plan->sets.count && sql_continue(op->run->context)) {
        if (g->output == NULL) {
            start_set(g);
        }
        size_t count = sql_groups_next(g->output, g->tail);
        if (count > 0) {
            emit_set_columns(g, count);
            return count;
        }
        end_set(g);
    }
    return 0;
}

static void sets_close(struct sql_operator *op)
{
    struct grouping_sets *g = (struct grouping_sets *)op;
    sql_slices_deinit(&g->slices);
    for (uint32_t i = 0; g->sets != NULL && i < op->plan->sets.count; i++) {
        close_groups(&g->sets[i].fed);
        close_groups(&g->sets[i].groups);
    }
    sql_spill_close(g->tail);
}

const struct sql_operator_type sql_grouping_sets_operator = {sizeof(struct grouping_sets),
                                                             sets_next, sets_close};
