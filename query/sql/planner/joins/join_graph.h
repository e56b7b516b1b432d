/* SPDX-License-Identifier: Apache-2.0 */
/* A group of adjacent joins as a graph, from which join_order.c builds a new tree.
 *
 * The inputs are its relations, and a set of relations is a word with a bit for each. Inner joins
 * commute. The padded input of an outer join, or the tested one of a semi join, is attached: it
 * keeps its conditions, and joins alone to any set that has the relations it requires.
 *
 * Equalities between relations form classes. Two sets with members of one class are connected,
 * whether or not the query compares these two members. */
#ifndef TIDEMARK_SQL_PLANNER_JOINS_JOIN_GRAPH_H
#define TIDEMARK_SQL_PLANNER_JOINS_JOIN_GRAPH_H

#include "sql/planner/joins/join_planning.h"

enum { SQL_GRAPH_RELATIONS_MAX = 64 }; /* a larger group has groups as its relations */

struct sql_graph_relation {
    struct sql_plan *plan;
    struct sql_list conditions; /* that read only this relation */
    struct sql_plan *join;      /* not NULL: it is attached by this join */
    uint64_t written;           /* the set that it was attached to */
    uint64_t required;
    double rows;       /* after its conditions */
    double log_factor; /* by which it multiplies the rows of a set */
};

/* A condition that belongs to no single relation and to no class. */
struct sql_graph_predicate {
    struct sql_expr *condition;
    uint64_t reads;
    uint64_t needs;    /* these, and the relations that keep rows from it if it may fail */
    uint64_t sides[2]; /* of an equality: the same for each operand; else 0 */
    double log_share;
};

struct sql_graph_member {
    struct sql_expr *value;
    uint32_t relation;
    double log_values;
};

struct sql_graph_class {
    struct sql_list members; /* one for each relation, in their order */
    uint64_t relations;
    uint64_t by_time; /* the time-series tables whose member is their time */
};

/* Two relations with several classes in common have more pairs than independent keys would give. */
struct sql_graph_correction {
    uint64_t pair;
    uint32_t later; /* of the two. It takes only its largest correction. */
    double log_factor;
};

struct sql_join_graph {
    struct sql_program *program;
    struct sql_graph_relation relations[SQL_GRAPH_RELATIONS_MAX];
    uint32_t count;
    uint64_t attached;
    struct sql_list predicates;
    struct sql_list classes;
    struct sql_list corrections; /* by 'later' */
    struct sql_list rest;        /* unstable conditions, which stay above the group */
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

/* The graph of a stable tree with conditions above it, in the program's arena. */
struct sql_join_graph *sql_join_graph_new(struct sql_program *p, struct sql_plan *top,
                                          struct sql_list conditions);
uint64_t sql_join_graph_reads(const struct sql_join_graph *g, const struct sql_expr *e);

/* --- graph_estimates.c --- */

/* Adds the conditions that follow from the classes and from ORs, and sets all estimates. */
void sql_join_graph_estimate(struct sql_join_graph *g);
/* The same in whichever order the set is joined. */
double sql_join_graph_rows(const struct sql_join_graph *g, uint64_t set);

#endif
