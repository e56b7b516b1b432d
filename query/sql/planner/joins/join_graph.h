/* SPDX-License-Identifier: Apache-2.0 */
/* A group of adjacent joins as a graph, from which join_order.c builds a new tree.
 *
 * The inputs are its relations, and a set of relations is a 64-bit mask. Inner joins commute. The
 * nullable input of an outer join, or the inner input of a semi join, is called attached. It keeps
 * its join conditions, and is joined by itself to any set that has the relations it requires.
 *
 * Equalities between relations form equivalence classes. Two sets with members of one class are
 * connected, whether or not the query compares these two members. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_JOIN_GRAPH_H
#define TIDEMARK_SQL_PLANNER_JOINS_JOIN_GRAPH_H

#include "sql/planner/joins/join_planning.h"

/* In a larger join tree, subtrees count as single relations. */
enum { SQL_GRAPH_RELATIONS_MAX = 64 };

struct sql_graph_relation {
    struct sql_plan *plan;
    struct sql_list conditions; /* the conditions that read only this relation */
    struct sql_plan *join;      /* the outer or semi join that attaches this relation, or NULL */
    uint64_t written; /* the relations on the other side of 'join' in the query as written */
    uint64_t required;
    double rows; /* estimated rows after 'conditions' */
    /* Logarithm of the factor by which joining this relation multiplies the row count. */
    double log_factor;
};

/* A condition that belongs to no single relation and to no equivalence class. */
struct sql_graph_predicate {
    struct sql_expr *condition;
    uint64_t reads;
    /* 'reads', plus the relations that must filter rows first if the condition may fail. */
    uint64_t needs;
    uint64_t sides[2]; /* for an equality, the relations that each operand needs; otherwise 0 */
    double log_share;
};

struct sql_graph_member {
    struct sql_expr *value;
    uint32_t relation;
    double log_values;
};

struct sql_graph_class {
    struct sql_list members; /* struct sql_graph_member: one per relation, in relation order */
    uint64_t relations;
    uint64_t by_time; /* the time-series relations whose member is their time column */
};

/* Corrects the estimate for two relations joined on several keys, which match more rows than
 * independent keys would, or for a lookup table with the relations on both of its sides. */
struct sql_graph_correction {
    uint64_t relations;
    uint32_t group; /* of the corrections of one group, only the largest is applied */
    double log_factor;
};

struct sql_join_graph {
    struct sql_program *program;
    struct sql_graph_relation relations[SQL_GRAPH_RELATIONS_MAX];
    uint32_t count;
    uint64_t attached;
    struct sql_list predicates;
    struct sql_list classes;
    struct sql_list corrections; /* struct sql_graph_correction, group by group */
    /* Conditions that are volatile or have side effects, which stay above the joins. */
    struct sql_list rest;
};

static inline uint64_t sql_set_of(uint32_t relation)
{
    return UINT64_C(1) << relation;
}

static inline uint32_t sql_set_first(uint64_t set)
{
    return (uint32_t)__builtin_ctzll(set);
}

static inline bool sql_set_is_single(uint64_t set)
{
    return (set & (set - 1)) == 0;
}

static inline bool sql_set_has(uint64_t set, uint64_t part)
{
    return (part & ~set) == 0;
}

/* Builds the graph of a join tree and the conditions above it, in the program's arena.
 * sql_tree_is_unstable() must be false for the tree. */
struct sql_join_graph *sql_join_graph_new(struct sql_program *p, struct sql_plan *top,
                                          struct sql_list conditions);
uint64_t sql_join_graph_reads(const struct sql_join_graph *g, const struct sql_expr *e);

/* --- graph_estimates.c --- */

/* Adds the conditions implied by equivalence classes and ORs, and sets all estimates. */
void sql_join_graph_estimate(struct sql_join_graph *g);
/* Estimates the rows of joining the relations in 'set'. The result does not depend on the join
 * order. */
double sql_join_graph_rows(const struct sql_join_graph *g, uint64_t set);

#endif
