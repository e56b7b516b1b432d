/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the join order for a join graph: the tree with the fewest cross products, and then the
 * lowest cost.
 *
 * It uses dynamic programming over all subsets of a few trees. While there are too many for that,
 * it greedily joins the two connected trees whose result is smallest. */
#include <math.h>

#include "base/fast_path.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/planner/joins/join_graph.h"

enum { EXHAUSTIVE_TREES_MAX = 10 };

/* Hash join costs per row, relative to the cost of one output row. */
static const double build_cost = 2;
static const double probe_cost = 0.5;

struct tree {
    uint64_t set; /* the tree's relations; 0: no valid tree exists */
    const struct tree *left;
    const struct tree *right;
    double rows;
    double cost;
    uint32_t cross_count;
};

/* --- one join --- */

static bool is_attached(const struct sql_join_graph *g, uint64_t set)
{
    return sql_set_is_single(set) && (set & g->attached) != 0;
}

static bool may_join(const struct sql_join_graph *g, uint64_t left, uint64_t right)
{
    return !is_attached(g, left) &&
           (!is_attached(g, right) ||
            sql_set_has(left, g->relations[sql_set_first(right)].required));
}

/* Whether the join of 'left' and 'right' is the lowest that has all relations that the predicate
 * needs. */
static bool completes(const struct sql_join_graph *g, const struct sql_graph_predicate *x,
                      uint64_t left, uint64_t right)
{
    return sql_set_has(left | right, x->needs) && !sql_set_has(left, x->needs) &&
           (is_attached(g, right) || !sql_set_has(right, x->needs));
}

/* The operand of an equality that is the left key of the join, or SIZE_MAX. */
static size_t left_key_of(const struct sql_graph_predicate *x, uint64_t left, uint64_t right)
{
    for (size_t side = 0; side < 2 && x->sides[0] != 0; side++) {
        if (sql_set_has(left, x->sides[side]) && sql_set_has(right, x->sides[1 - side])) {
            return side;
        }
    }
    return SIZE_MAX;
}

enum link { LINK_NONE, LINK_CONDITION, LINK_KEY, LINK_TIME };

/* Classifies how two sets of relations are connected. LINK_TIME marks time-series tables joined on
 * time, which are joined first to allow a merge join. */
static enum link link_between(const struct sql_join_graph *g, uint64_t left, uint64_t right)
{
    enum link link = is_attached(g, right) ? LINK_KEY : LINK_NONE;
    sql_charge(g->classes.count + g->predicates.count + SQL_WORK_STEP);
    for (uint32_t i = 0; i < g->classes.count; i++) {
        const struct sql_graph_class *k = g->classes.items[i];
        if (sql_set_has(k->by_time, left | right)) {
            return LINK_TIME;
        }
        if ((k->relations & left) != 0 && (k->relations & right) != 0) {
            link = LINK_KEY;
        }
    }
    for (uint32_t i = 0; i < g->predicates.count && link != LINK_KEY; i++) {
        const struct sql_graph_predicate *x = g->predicates.items[i];
        if (completes(g, x, left, right)) {
            link = left_key_of(x, left, right) != SIZE_MAX ? LINK_KEY : LINK_CONDITION;
        }
    }
    return link;
}

/* Returns how many pairs with equal keys a join tests for each row that it outputs. */
static double pairs_per_row(const struct sql_join_graph *g, uint64_t left, uint64_t right)
{
    double log_share = 0;
    for (uint32_t i = 0; i < g->predicates.count; i++) {
        const struct sql_graph_predicate *x = g->predicates.items[i];
        if (completes(g, x, left, right) && left_key_of(x, left, right) == SIZE_MAX) {
            log_share += x->log_share;
        }
    }
    return log_share < 0 ? exp(-log_share) : 1;
}

/* Returns the join of two trees with its cost. 'rows' is the join's estimated output, or 0 if it is
 * not known yet. */
static struct tree join_trees(const struct sql_join_graph *g, const struct tree *left,
                              const struct tree *right, enum link link, double rows)
{
    struct tree t = {.set = left->set | right->set,
                     .left = left,
                     .right = right,
                     .cost = left->cost + right->cost,
                     .cross_count = left->cross_count + right->cross_count};
    t.rows = rows > 0 ? rows : sql_join_graph_rows(g, t.set);
    t.cross_count += link == LINK_NONE ? 1 : 0;
    if (link < LINK_KEY) {
        t.cost += t.rows + (left->rows * right->rows);
    } else if (link == LINK_TIME && t.rows <= fmax(left->rows, right->rows) * build_cost) {
        t.cost += 1;
    } else {
        double pairs =
            fmin(t.rows * pairs_per_row(g, left->set, right->set), left->rows * right->rows);
        t.cost += probe_cost * fmax(0, pairs - t.rows);
        t.cost += t.rows + (build_cost * fmin(left->rows, right->rows)) +
                  (probe_cost * fmax(left->rows, right->rows));
    }
    return t;
}

/* --- the search --- */

static struct tree leaf_of(const struct sql_join_graph *g, uint32_t relation)
{
    return (struct tree){.set = sql_set_of(relation), .rows = g->relations[relation].rows};
}

/* Finds the best split of 'subset', which has a bit for each tree of the forest. The first relation
 * goes left unless an outer or semi join attaches it, so ties keep the query's order. */
static void find_best(const struct sql_join_graph *g, struct tree *trees, uint64_t subset)
{
    struct tree *best = &trees[subset];
    for (uint64_t part = (subset - 1) & subset; part != 0; part = (part - 1) & subset) {
        const struct tree *left = &trees[subset ^ part];
        const struct tree *right = &trees[part];
        if (left->set == 0 || right->set == 0 ||
            (best->set != 0 && left->cross_count + right->cross_count > best->cross_count)) {
            continue;
        }
        bool is_in_order =
            sql_set_first(left->set) < sql_set_first(right->set) || is_attached(g, right->set);
        if (is_in_order && may_join(g, left->set, right->set)) {
            struct tree t =
                join_trees(g, left, right, link_between(g, left->set, right->set), best->rows);
            if (best->set == 0 || t.cross_count < best->cross_count ||
                (t.cross_count == best->cross_count && t.cost <= best->cost)) {
                *best = t;
            }
        }
    }
}

/* 'forest' has 'count' trees, and NULL in its other places. */
static const struct tree *search_all(const struct sql_join_graph *g, struct tree *const *forest,
                                     uint32_t count, struct sql_arena *a)
{
    uint64_t end = sql_set_of(count);
    struct tree *trees = sql_new(a, end, sizeof *trees);
    for (uint32_t i = 0, placed = 0; i < g->count; i++) {
        if (forest[i] != NULL) {
            trees[sql_set_of(placed++)] = *forest[i];
        }
    }
    for (uint64_t subset = 1; subset < end; subset++) {
        find_best(g, trees, subset);
    }
    return &trees[end - 1];
}

struct choice {
    struct tree tree;
    enum link link;
    uint32_t places[2];
};

static void consider(const struct sql_join_graph *g, struct tree *const *forest, uint32_t i,
                     uint32_t j, struct choice *best)
{
    if (!may_join(g, forest[i]->set, forest[j]->set)) {
        return;
    }
    enum link link = link_between(g, forest[i]->set, forest[j]->set);
    enum link rank = link < LINK_KEY ? link : LINK_KEY;
    if (best->tree.set != 0 && rank < best->link) {
        return;
    }
    struct tree t = join_trees(g, forest[i], forest[j], link, 0);
    if (best->tree.set == 0 || rank > best->link || t.rows < best->tree.rows) {
        *best = (struct choice){t, rank, {i, j}};
    }
}

static struct choice choose_pair(const struct sql_join_graph *g, struct tree *const *forest)
{
    struct choice best = {0};
    for (uint32_t i = 0; i < g->count; i++) {
        for (uint32_t j = 0; j < g->count && forest[i] != NULL; j++) {
            if (forest[j] != NULL && i != j && (i < j || is_attached(g, forest[j]->set))) {
                consider(g, forest, i, j, &best);
            }
        }
    }
    return best;
}

static const struct tree *search(const struct sql_join_graph *g, struct sql_arena *a)
{
    struct tree *trees = sql_new(a, 2 * (size_t)g->count, sizeof *trees);
    struct tree *forest[SQL_GRAPH_RELATIONS_MAX] = {0};
    for (uint32_t i = 0; i < g->count; i++) {
        trees[i] = leaf_of(g, i);
        forest[i] = &trees[i];
    }
    uint32_t made = 0;
    for (; g->count - made > EXHAUSTIVE_TREES_MAX; made++) {
        struct choice best = choose_pair(g, forest);
        trees[g->count + made] = best.tree;
        forest[best.places[0]] = &trees[g->count + made];
        forest[best.places[1]] = NULL;
    }
    return search_all(g, forest, g->count - made, a);
}

/* --- the plan --- */

static struct sql_expr *first_member(const struct sql_graph_class *k, uint64_t set)
{
    for (uint32_t i = 0; i < k->members.count; i++) {
        const struct sql_graph_member *m = k->members.items[i];
        if ((sql_set_of(m->relation) & set) != 0) {
            return m->value;
        }
    }
    return NULL;
}

static void add_key(struct sql_program *p, struct sql_plan *join, struct sql_expr *left,
                    struct sql_expr *right)
{
    if (left != NULL && right != NULL) {
        sql_list_add(p->arena, &join->values, left);
        sql_list_add(p->arena, &join->right_values, right);
    }
}

static struct sql_plan *attach(struct sql_program *p, struct sql_plan *kept,
                               const struct sql_graph_relation *r)
{
    bool is_mirrored = r->join->join == SQL_JOIN_RIGHT;
    struct sql_plan *join =
        sql_plan_new(p, SQL_PLAN_JOIN, is_mirrored ? r->plan : kept, is_mirrored ? kept : r->plan);
    join->join = r->join->join;
    join->test = r->join->test;
    join->is_subquery = r->join->is_subquery;
    join->conditions = r->join->conditions;
    join->defined = r->join->defined;
    sql_renew_columns(p, join);
    return join;
}

static struct sql_plan *build(const struct sql_join_graph *g, const struct tree *t)
{
    struct sql_program *p = g->program;
    if (t->left == NULL) {
        const struct sql_graph_relation *r = &g->relations[sql_set_first(t->set)];
        return sql_plan_filter(p, r->plan, r->conditions);
    }
    uint64_t left = t->left->set;
    uint64_t right = t->right->set;
    struct sql_plan *kept = build(g, t->left);
    const struct sql_graph_relation *attached =
        is_attached(g, right) ? &g->relations[sql_set_first(right)] : NULL;
    struct sql_plan *join = attached != NULL
                                ? attach(p, kept, attached)
                                : sql_plan_new(p, SQL_PLAN_JOIN, kept, build(g, t->right));
    join->is_ordered = true;
    join->rows = attached != NULL ? fmax(1, t->left->rows * exp(attached->log_factor)) : t->rows;
    for (uint32_t i = 0; i < g->classes.count; i++) {
        add_key(p, join, first_member(g->classes.items[i], left),
                first_member(g->classes.items[i], right));
    }
    struct sql_list above = {0};
    for (uint32_t i = 0; i < g->predicates.count; i++) {
        const struct sql_graph_predicate *x = g->predicates.items[i];
        size_t side = attached == NULL ? left_key_of(x, left, right) : SIZE_MAX;
        if (side != SIZE_MAX) {
            add_key(p, join, x->condition->args.items[side], x->condition->args.items[1 - side]);
        } else if (completes(g, x, left, right)) {
            sql_list_add(p->arena, attached != NULL ? &above : &join->conditions, x->condition);
        }
    }
    return sql_plan_filter(p, join, above);
}

struct sql_plan *sql_order_joins(struct sql_program *p, struct sql_plan *top,
                                 struct sql_list conditions)
{
    if (!sql_join_can_move(top) || sql_tree_is_unstable(p, top) ||
        !fast_path_take(FAST_PATH_JOIN_ORDER)) {
        return NULL;
    }
    struct sql_join_graph *g = sql_join_graph_new(p, top, conditions);
    sql_join_graph_estimate(g);
    struct sql_arena trees = {.context = p->arena->context};
    const struct tree *best = search(g, &trees);
    struct sql_plan *plan = SQL_CHECK(p->arena->context, best->set != 0)
                                ? sql_plan_filter(p, build(g, best), g->rest)
                                : NULL;
    sql_arena_deinit(&trees);
    return plan;
}
