/* SPDX-License-Identifier: Apache-2.0 */
/* Builds a join graph from a tree of joins. It flattens the tree into relations, reduces outer
 * joins to inner joins where a condition rejects nulls, and groups equalities into equivalence
 * classes. For a condition that may fail, it records the relations that must be joined first, so
 * that reordering exposes it to no new rows. */
#include "sql/planner/joins/join_graph.h"

#include "sql/core/sql_guard.h"

struct collector {
    struct sql_join_graph *graph;
    struct sql_list conditions;
    /* The relations under each join of the original tree, bottom-up. */
    uint64_t written[SQL_GRAPH_RELATIONS_MAX];
    uint32_t written_count;
    uint32_t join_count;
};

/* --- relations --- */

bool sql_join_can_move(const struct sql_plan *plan)
{
    return plan->kind == SQL_PLAN_JOIN && !plan->is_ordered && plan->join != SQL_JOIN_FULL &&
           plan->correlation.slots.count == 0 && plan->values.count == 0;
}

/* Whether an outer join can become an inner join, because a condition above it rejects all
 * null-extended rows. Conditions could then be pushed down to unmatched rows, so none of them may
 * be able to fail. */
static bool acts_as_inner(const struct collector *c, const struct sql_plan *join,
                          struct sql_list padded)
{
    bool rejects = false;
    for (uint32_t i = 0; i < c->conditions.count && join->test == SQL_TEST_NONE; i++) {
        const struct sql_expr *e = c->conditions.items[i];
        if ((join->is_subquery || sql_reads_any(e, padded)) && sql_may_fail(e)) {
            return false;
        }
        rejects = rejects || sql_rejects_nulls(e, padded);
    }
    /* The join's own conditions on the preserved input would be pushed down too, so they must not
     * be able to fail either. */
    for (uint32_t i = 0; i < join->conditions.count && rejects; i++) {
        rejects = !sql_may_fail(join->conditions.items[i]);
    }
    return rejects;
}

static uint64_t add_relation(struct sql_join_graph *g, struct sql_graph_relation relation)
{
    CHECK(g->count < SQL_GRAPH_RELATIONS_MAX);
    g->relations[g->count] = relation;
    g->attached |= relation.join != NULL ? sql_set_of(g->count) : 0;
    return sql_set_of(g->count++);
}

static uint64_t collect(struct collector *c, struct sql_plan *plan)
{
    struct sql_arena *a = c->graph->program->arena;
    for (; plan->kind == SQL_PLAN_FILTER; plan = plan->left) {
        sql_list_extend(a, &c->conditions, plan->conditions);
    }
    if (!sql_join_can_move(plan) || c->join_count + 1 == SQL_GRAPH_RELATIONS_MAX) {
        return add_relation(c->graph, (struct sql_graph_relation){.plan = plan});
    }
    c->join_count++;
    struct sql_plan *kept = plan->join == SQL_JOIN_RIGHT ? plan->right : plan->left;
    struct sql_plan *other = plan->join == SQL_JOIN_RIGHT ? plan->left : plan->right;
    bool is_inner = plan->join == SQL_JOIN_INNER ? plan->test == SQL_TEST_NONE
                                                 : acts_as_inner(c, plan, other->columns);
    uint64_t set = 0;
    if (is_inner) {
        sql_list_extend(a, &c->conditions, plan->conditions);
        set = collect(c, plan->left);
        set |= collect(c, plan->right);
    } else {
        set = collect(c, kept);
        set |= add_relation(
            c->graph, (struct sql_graph_relation){.plan = other, .join = plan, .written = set});
    }
    c->written[c->written_count++] = set;
    return set;
}

uint64_t sql_join_graph_reads(const struct sql_join_graph *g, const struct sql_expr *e)
{
    for (uint32_t i = 0; e->kind == SQL_EXPR_COLUMN && i < g->count; i++) {
        const struct sql_graph_relation *r = &g->relations[i];
        if (sql_expr_find(r->plan->columns, e) != SIZE_MAX ||
            (r->join != NULL && sql_expr_find(r->join->defined, e) != SIZE_MAX)) {
            return sql_set_of(i);
        }
    }
    uint64_t set = 0;
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_COLUMN) != 0; i++) {
        set |= sql_join_graph_reads(g, e->args.items[i]);
    }
    return set;
}

/* --- what a condition needs --- */

/* Returns the relations under the lowest join of the original tree that covers 'reads'. */
static uint64_t scope_of(const struct collector *c, uint64_t reads)
{
    for (uint32_t i = 0; i < c->written_count && !sql_set_is_single(reads); i++) {
        if (sql_set_has(c->written[i], reads)) {
            return c->written[i];
        }
    }
    return reads;
}

/* Extends 'set' by the relations that filter its rows in the original plan, up to the join that
 * covers 'scope'. That join's own conditions count only if 'with_own' is set. */
static uint64_t add_guards(const struct collector *c, struct sql_list predicates, uint64_t set,
                           uint64_t scope, bool with_own)
{
    const struct sql_join_graph *g = c->graph;
    for (uint64_t before = 0; before != set;) {
        before = set;
        for (uint32_t i = 0; i < predicates.count; i++) {
            uint64_t reads = ((const struct sql_graph_predicate *)predicates.items[i])->reads;
            sql_charge(SQL_WORK_STEP);
            if ((reads & set) != 0 && sql_set_has(scope, reads) &&
                (with_own || scope_of(c, reads) != scope)) {
                set |= reads;
            }
        }
        for (uint32_t i = 0; i < g->count; i++) {
            const struct sql_graph_relation *r = &g->relations[i];
            if ((set & sql_set_of(i)) != 0) {
                set |= r->required;
            } else if (r->join != NULL && r->join->is_subquery && r->required != 0 &&
                       sql_set_has(set, r->required)) {
                set |= sql_set_of(i);
            }
        }
    }
    return set;
}

static void find_required(struct collector *c, struct sql_list predicates, uint32_t index)
{
    struct sql_graph_relation *r = &c->graph->relations[index];
    uint64_t reads = 0;
    bool may_fail = false;
    for (uint32_t i = 0; i < r->join->conditions.count; i++) {
        reads |= sql_join_graph_reads(c->graph, r->join->conditions.items[i]) & r->written;
        may_fail |= sql_may_fail(r->join->conditions.items[i]);
    }
    r->required =
        may_fail ? add_guards(c, predicates, reads, r->written, true) & r->written : reads;
}

static void find_needs(const struct collector *c, struct sql_list predicates,
                       struct sql_graph_predicate *x)
{
    const struct sql_expr *e = x->condition;
    bool may_fail = sql_may_fail(e);
    uint64_t scope = scope_of(c, x->reads);
    for (size_t side = 0; side < 2 && sql_is_equality(e); side++) {
        x->sides[side] = sql_join_graph_reads(c->graph, e->args.items[side]);
    }
    if (x->sides[0] == 0 || x->sides[1] == 0 || (x->sides[0] & x->sides[1]) != 0) {
        x->sides[0] = x->sides[1] = 0;
        x->needs = may_fail ? add_guards(c, predicates, x->reads, scope, true) : x->reads;
        return;
    }
    for (size_t side = 0; side < 2; side++) {
        if (sql_may_fail(e->args.items[side])) {
            x->sides[side] = add_guards(c, predicates, x->sides[side], scope, false);
        }
    }
    x->needs = x->sides[0] | x->sides[1];
}

/* --- equivalence classes --- */

static bool joins_a_class(const struct sql_join_graph *g, const struct sql_graph_predicate *x)
{
    const struct sql_expr *e = x->condition;
    return x->sides[0] != 0 && sql_set_is_single(x->sides[0]) && sql_set_is_single(x->sides[1]) &&
           (x->needs & g->attached) == 0 && (e->traits & SQL_HAS_SUBQUERY) == 0 &&
           sql_expr_at(e->args, 0)->type == sql_expr_at(e->args, 1)->type &&
           sql_expr_at(e->args, 0)->type < SQL_INT2VECTOR && !sql_may_fail(e);
}

/* 'groups' holds lists of equal expressions. Returns the list that contains 'value', creating it if
 * necessary. */
static struct sql_list *group_of(struct sql_program *p, struct sql_list *groups,
                                 struct sql_expr *value)
{
    for (uint32_t i = 0; i < groups->count; i++) {
        struct sql_list *group = groups->items[i];
        if (sql_expr_find(*group, value) != SIZE_MAX &&
            sql_expr_at(*group, 0)->type == value->type) {
            return group;
        }
    }
    struct sql_list *group = sql_new(p->arena, 1, sizeof *group);
    sql_list_add(p->arena, group, value);
    sql_list_add(p->arena, groups, group);
    return group;
}

static void add_equality(struct sql_program *p, struct sql_list *groups, const struct sql_expr *e)
{
    struct sql_list *first = group_of(p, groups, e->args.items[0]);
    struct sql_list *second = group_of(p, groups, e->args.items[1]);
    if (first != second) {
        sql_list_extend(p->arena, first, *second);
        second->count = 0;
    }
}

/* Adds an equivalence class of 'values'. Two values from the same relation become an equality
 * filter on that relation. */
static void add_class(struct sql_join_graph *g, struct sql_list values)
{
    struct sql_program *p = g->program;
    struct sql_expr *firsts[SQL_GRAPH_RELATIONS_MAX] = {0};
    struct sql_graph_class *k = sql_new(p->arena, 1, sizeof *k);
    for (uint32_t i = 0; i < values.count; i++) {
        uint32_t relation = sql_set_first(sql_join_graph_reads(g, values.items[i]));
        if (firsts[relation] == NULL) {
            firsts[relation] = values.items[i];
        } else {
            sql_list_add(p->arena, &g->relations[relation].conditions,
                         sql_compare_new(p, SQL_EQUAL, firsts[relation], values.items[i]));
        }
    }
    for (uint32_t i = 0; i < g->count; i++) {
        if (firsts[i] != NULL) {
            struct sql_graph_member *m = sql_take(p->arena, sizeof *m);
            *m = (struct sql_graph_member){.value = firsts[i], .relation = i};
            sql_list_add(p->arena, &k->members, m);
            k->relations |= sql_set_of(i);
        }
    }
    sql_list_add(p->arena, &g->classes, k);
}

/* --- the graph --- */

/* Turns the collected conditions into predicates. Those that may fail come last, so that the others
 * filter rows first. */
static struct sql_list make_predicates(const struct collector *c)
{
    struct sql_program *p = c->graph->program;
    struct sql_list lists[2] = {{0}, {0}};
    for (uint32_t i = 0; i < c->conditions.count; i++) {
        struct sql_graph_predicate *x = sql_new(p->arena, 1, sizeof *x);
        x->condition = c->conditions.items[i];
        x->reads = sql_join_graph_reads(c->graph, x->condition);
        if (x->reads == 0) {
            x->reads = sql_set_of(0);
        }
        sql_list_add(p->arena, &lists[sql_may_fail(x->condition) ? 1 : 0], x);
    }
    sql_list_extend(p->arena, &lists[0], lists[1]);
    return lists[0];
}

struct sql_join_graph *sql_join_graph_new(struct sql_program *p, struct sql_plan *top,
                                          struct sql_list conditions)
{
    struct sql_join_graph *g = sql_new(p->arena, 1, sizeof *g);
    struct collector c = {.graph = g};
    g->program = p;
    for (uint32_t i = 0; i < conditions.count; i++) {
        bool is_unstable = sql_is_unstable(p, conditions.items[i]);
        sql_list_add(p->arena, is_unstable ? &g->rest : &c.conditions, conditions.items[i]);
    }
    (void)collect(&c, top);
    struct sql_list predicates = make_predicates(&c);
    for (uint32_t i = 0; i < g->count; i++) {
        if (g->relations[i].join != NULL) {
            find_required(&c, predicates, i);
        }
    }
    struct sql_list groups = {0};
    for (uint32_t i = 0; i < predicates.count; i++) {
        struct sql_graph_predicate *x = predicates.items[i];
        find_needs(&c, predicates, x);
        if (sql_set_is_single(x->needs) && (x->needs & g->attached) == 0) {
            sql_list_add(p->arena, &g->relations[sql_set_first(x->needs)].conditions, x->condition);
        } else if (joins_a_class(g, x)) {
            add_equality(p, &groups, x->condition);
        } else {
            sql_list_add(p->arena, &g->predicates, x);
        }
    }
    for (uint32_t i = 0; i < groups.count; i++) {
        const struct sql_list *group = groups.items[i];
        if (group->count > 0) {
            add_class(g, *group);
        }
    }
    return g;
}
