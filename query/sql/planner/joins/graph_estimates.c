/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates the row count of joining any set of relations in a join graph. It adds logarithms,
 * because the product of 64 table sizes can overflow a double. */
#include <math.h>

#include "sql/planner/joins/join_graph.h"

static const double share_min = 1e-18;
static const double rows_max = 1e18;
/* Guessed selectivity on null-extended columns, since samples lack an outer join's nulls. */
static const double padded_share = 0.5;
/* A lookup table is oversized if its keys span this many times the range that is referred to. */
static const double oversize_min = 4;

static struct sql_graph_member *member_at(const struct sql_graph_class *k, uint32_t index)
{
    return k->members.items[index];
}

/* --- conditions that follow from others --- */

/* Whether condition 'e' compares 'value' with something that is constant for all rows. */
static bool is_bound_of(const struct sql_expr *e, const struct sql_expr *value)
{
    return (e->kind == SQL_EXPR_COMPARE || (e->kind == SQL_EXPR_ANY && e->function == NULL)) &&
           sql_expr_equal(e->args.items[0], value) &&
           sql_expr_at(e->args, 0)->type == value->type &&
           (sql_expr_at(e->args, 1)->traits & SQL_VARIES_BY_ROW) == 0 && !sql_may_fail(e);
}

/* For each condition in 'from' that compares 'value' with a constant, appends the same condition on
 * 'equal' to 'to'. */
static void copy_bounds(struct sql_program *p, struct sql_list from, const struct sql_expr *value,
                        struct sql_expr *equal, struct sql_list *to)
{
    for (uint32_t i = 0; i < from.count; i++) {
        const struct sql_expr *e = from.items[i];
        struct sql_expr *copy = is_bound_of(e, value)
                                    ? sql_expr_with(p, e, sql_list_of(p, equal, e->args.items[1]))
                                    : NULL;
        if (copy != NULL && sql_expr_find(*to, copy) == SIZE_MAX) {
            sql_list_add(p->arena, to, copy);
        }
    }
}

/* Copies each comparison with a constant to all members of an equivalence class, by way of the
 * first member. */
static void share_bounds(struct sql_join_graph *g, const struct sql_graph_class *k)
{
    const struct sql_graph_member *first = member_at(k, 0);
    struct sql_list *all = &g->relations[first->relation].conditions;
    for (uint32_t i = 1; i < k->members.count; i++) {
        const struct sql_graph_member *m = member_at(k, i);
        copy_bounds(g->program, g->relations[m->relation].conditions, m->value, first->value, all);
    }
    for (uint32_t i = 1; i < k->members.count; i++) {
        const struct sql_graph_member *m = member_at(k, i);
        copy_bounds(g->program, *all, first->value, m->value,
                    &g->relations[m->relation].conditions);
    }
}

/* For the relation of an outer or semi join, copies the constant bounds on the other input's join
 * keys to its own keys. */
static void attach_bounds(struct sql_join_graph *g, uint32_t index)
{
    struct sql_plan *join = g->relations[index].join;
    struct sql_list own = join->conditions;
    for (uint32_t i = 0; i < own.count; i++) {
        const struct sql_expr *e = own.items[i];
        for (size_t side = 0; side < 2 && sql_is_equality(e); side++) {
            const struct sql_expr *value = e->args.items[side];
            struct sql_expr *equal = e->args.items[1 - side];
            uint64_t from = sql_join_graph_reads(g, value);
            if (from != 0 && sql_set_is_single(from) && value->type == equal->type &&
                equal->kind == SQL_EXPR_COLUMN &&
                sql_join_graph_reads(g, equal) == sql_set_of(index)) {
                copy_bounds(g->program, g->relations[sql_set_first(from)].conditions, value, equal,
                            &join->conditions);
            }
        }
    }
}

static void estimate_predicate(struct sql_join_graph *g, struct sql_graph_predicate *x)
{
    struct sql_program *p = g->program;
    double rows = 1;
    double implied_share = 1;
    for (uint64_t left = x->reads & ~g->attached; left != 0; left &= left - 1) {
        struct sql_graph_relation *r = &g->relations[sql_set_first(left)];
        struct sql_expr *implied = sql_implied_condition(p, x->condition, r->plan->columns);
        rows = fmax(rows, sql_estimate_rows(p, r->plan));
        if (implied != NULL) {
            sql_list_add(p->arena, &r->conditions, implied);
            implied_share *= sql_selectivity(p, sql_list_of(p, implied, NULL), r->plan->rows);
        }
    }
    double share = sql_set_has(g->attached, x->reads)
                       ? padded_share
                       : sql_selectivity(p, sql_list_of(p, x->condition, NULL), rows);
    x->log_share = log(fmin(1, fmax(share, share_min) / fmax(implied_share, share_min)));
}

/* --- equivalence classes --- */

/* Estimates the distinct values of each member of an equivalence class. Its constant bounds reduce
 * them in proportion to the rows. */
static void estimate_class(struct sql_join_graph *g, struct sql_graph_class *k)
{
    struct sql_program *p = g->program;
    for (uint32_t i = 0; i < k->members.count; i++) {
        struct sql_graph_member *m = member_at(k, i);
        const struct sql_graph_relation *r = &g->relations[m->relation];
        struct sql_list bounds = {0};
        copy_bounds(p, r->conditions, m->value, m->value, &bounds);
        double rows = sql_estimate_rows(p, r->plan);
        m->log_values =
            log(fmax(1, sql_distinct_values(p, m->value, rows) * sql_selectivity(p, bounds, rows)));
        const struct sql_expr *column = NULL;
        const struct sql_plan *scan = sql_trace_column(p, m->value, &column);
        if (scan != NULL && !table_has_row_ids(scan->scan.table) &&
            sql_info(p, column)->source == 0) {
            k->by_time |= sql_set_of(m->relation);
        }
    }
}

/* Returns the logarithm of a correction factor for two relations joined on several keys. The key
 * combinations cannot outnumber the rows of the smaller table. */
static double correction_of(const struct sql_join_graph *g, uint32_t earlier, uint32_t later)
{
    uint64_t pair = sql_set_of(earlier) | sql_set_of(later);
    double all = 0;
    double largest = 0;
    double domains[2] = {1, 1};
    for (uint32_t i = 0; i < g->classes.count; i++) {
        const struct sql_graph_class *k = g->classes.items[i];
        double values = 0;
        for (uint32_t j = 0; sql_set_has(k->relations, pair) && j < k->members.count; j++) {
            const struct sql_graph_member *m = member_at(k, j);
            if ((sql_set_of(m->relation) & pair) != 0) {
                double *domain = &domains[m->relation == later ? 1 : 0];
                *domain = fmax(*domain, g->relations[m->relation].plan->rows);
                values = fmax(values, m->log_values);
            }
        }
        all += values;
        largest = fmax(largest, values);
    }
    return all - fmin(all, fmax(largest, log(fmin(domains[0], domains[1]))));
}

static void add_correction(struct sql_join_graph *g, struct sql_graph_correction c)
{
    if (c.log_factor > 0) {
        sql_list_add(g->program->arena, &g->corrections,
                     memcpy(sql_take(g->program->arena, sizeof c), &c, sizeof c));
    }
}

static void add_corrections(struct sql_join_graph *g)
{
    for (uint32_t later = 1; later < g->count && g->classes.count > 1; later++) {
        for (uint32_t earlier = 0; earlier < later; earlier++) {
            struct sql_graph_correction c = {sql_set_of(earlier) | sql_set_of(later), later,
                                             correction_of(g, earlier, later)};
            add_correction(g, c);
        }
    }
}

/* --- sets --- */

static void estimate_relation(struct sql_join_graph *g, uint32_t index)
{
    struct sql_program *p = g->program;
    struct sql_graph_relation *r = &g->relations[index];
    double rows = sql_estimate_rows(p, r->plan);
    r->rows = fmax(1, rows * sql_selectivity(p, r->conditions, rows));
    r->log_factor = log(r->rows);
    if (r->join != NULL) {
        double left_rows = r->required != 0 ? g->relations[sql_set_first(r->required)].rows : 1;
        double growth = sql_outer_growth(r->join, sql_estimate_partners(p, r->join, left_rows));
        r->log_factor = log(fmax(growth, share_min));
        attach_bounds(g, index);
    }
}

/* Returns how many keys of a lookup table lie in the range that the other members refer to, or
 * infinity if that is not far fewer than it has. */
static double count_used_keys(struct sql_join_graph *g, const struct sql_graph_class *k,
                              const struct sql_graph_member *lookup)
{
    double values = exp(lookup->log_values);
    double used = 2 * values < g->relations[lookup->relation].plan->rows ? HUGE_VAL : 1;
    for (uint32_t i = 0; i < k->members.count && isfinite(used); i++) {
        const struct sql_graph_member *m = member_at(k, i);
        if (m != lookup) {
            bool has_few = oversize_min * exp(m->log_values) < values;
            double span = has_few ? sql_value_span(g->program, m->value) : 0;
            used = fmax(used, span > 0 ? span : HUGE_VAL);
        }
    }
    return oversize_min * used < values ? used : HUGE_VAL;
}

/* A lookup table such as a calendar may cover far more keys than other tables refer to. A query
 * that selects a few of its rows asks for rows that are in use, so only those keys count. It may
 * select them by the table's own conditions, or by a join with a filtered relation. */
static void narrow_lookup(struct sql_join_graph *g, const struct sql_graph_class *k,
                          struct sql_graph_member *lookup)
{
    double rows = g->relations[lookup->relation].rows;
    double used = count_used_keys(g, k, lookup);
    if (rows <= used) {
        lookup->log_values = fmin(lookup->log_values, log(used));
        return;
    }
    uint64_t joined = 0;
    for (uint32_t i = 0; i < g->classes.count; i++) {
        const struct sql_graph_class *other = g->classes.items[i];
        joined |=
            sql_set_has(other->relations, sql_set_of(lookup->relation)) ? other->relations : 0;
    }
    for (uint64_t left = joined & ~k->relations; left != 0; left &= left - 1) {
        const struct sql_graph_relation *r = &g->relations[sql_set_first(left)];
        struct sql_graph_correction c = {k->relations | sql_set_of(sql_set_first(left)),
                                         g->count + lookup->relation,
                                         lookup->log_values - log(used)};
        if (rows * r->rows / r->plan->rows <= used) {
            add_correction(g, c);
        }
    }
}

/* Corrects the distinct values of a class for the conditions on its relations. */
static void narrow_class(struct sql_join_graph *g, const struct sql_graph_class *k)
{
    for (uint32_t i = 0; i < k->members.count; i++) {
        struct sql_graph_member *m = member_at(k, i);
        const struct sql_graph_relation *r = &g->relations[m->relation];
        if (r->plan->kind == SQL_PLAN_SHARED) {
            /* The parts of WITH queries that a statement compares mostly have the same keys. */
            m->log_values = fmin(m->log_values, log(r->rows));
        } else {
            narrow_lookup(g, k, m);
        }
    }
}

void sql_join_graph_estimate(struct sql_join_graph *g)
{
    for (uint32_t i = 0; i < g->predicates.count; i++) {
        estimate_predicate(g, g->predicates.items[i]);
    }
    for (uint32_t i = 0; i < g->classes.count; i++) {
        share_bounds(g, g->classes.items[i]);
        estimate_class(g, g->classes.items[i]);
    }
    for (uint32_t i = 0; i < g->count; i++) {
        estimate_relation(g, i);
    }
    for (uint32_t i = 0; i < g->classes.count; i++) {
        narrow_class(g, g->classes.items[i]);
    }
    add_corrections(g);
}

/* Returns the logarithm of an equivalence class's selectivity within 'set'. The rows are divided by
 * the distinct count of each member except the smallest. */
static double log_share_of(const struct sql_graph_class *k, uint64_t set)
{
    double sum = 0;
    double least = HUGE_VAL;
    for (uint32_t i = 0; i < k->members.count; i++) {
        const struct sql_graph_member *m = member_at(k, i);
        if ((sql_set_of(m->relation) & set) != 0) {
            sum += m->log_values;
            least = fmin(least, m->log_values);
        }
    }
    return least - sum;
}

double sql_join_graph_rows(const struct sql_join_graph *g, uint64_t set)
{
    double sum = 0;
    for (uint64_t left = set; left != 0; left &= left - 1) {
        sum += g->relations[sql_set_first(left)].log_factor;
    }
    for (uint32_t i = 0; i < g->predicates.count; i++) {
        const struct sql_graph_predicate *x = g->predicates.items[i];
        sum += sql_set_has(set, x->needs) ? x->log_share : 0;
    }
    for (uint32_t i = 0; i < g->classes.count; i++) {
        const struct sql_graph_class *k = g->classes.items[i];
        sum += sql_set_is_single(k->relations & set) ? 0 : log_share_of(k, set);
    }
    double largest = 0;
    for (uint32_t i = 0, group = 0; i < g->corrections.count; i++) {
        const struct sql_graph_correction *c = g->corrections.items[i];
        if (c->group != group) {
            sum += largest;
            largest = 0;
            group = c->group;
        }
        if (sql_set_has(set, c->relations)) {
            largest = fmax(largest, c->log_factor);
        }
    }
    return fmax(1, exp(fmin(sum + largest, log(rows_max))));
}
