/* SPDX-License-Identifier: Apache-2.0 */
/* Typed expressions and their subqueries. sql_plan.h has the plans that hold them, and the
 * functions that make them. */
#ifndef TIDEMARK_SQL_PLANNER_SQL_EXPR_H
#define TIDEMARK_SQL_PLANNER_SQL_EXPR_H

#include "sql/functions/sql_function.h"

enum sql_expr_kind {
    SQL_EXPR_CONSTANT,
    SQL_EXPR_PARAMETER, /* id: the parameter number, from 0 */
    SQL_EXPR_COLUMN,    /* id: the column id */
    SQL_EXPR_OUTER,     /* a value of the outer query's row; id: its slot */
    SQL_EXPR_CALL,      /* calls 'function' with 'args' */
    SQL_EXPR_COMPARE,   /* applies 'comparison' to two arguments of the same type */
    /* Tests args[0] against the items of args[1], with 'function' if set, or else 'comparison'. */
    SQL_EXPR_ANY,
    SQL_EXPR_ALL,
    SQL_EXPR_AND,
    SQL_EXPR_OR,
    SQL_EXPR_NOT,
    SQL_EXPR_IS_NULL,
    SQL_EXPR_CASE, /* [operand,] when, then, ..., else; an operand is tested for equality */
    SQL_EXPR_COALESCE,
    SQL_EXPR_SUBQUERY, /* runs 'subquery'; 'args' are the outer values for its correlation slots */
};

/* A comparison operator is a bit set of the outcomes for which it is true: <= is SQL_LESS |
 * SQL_EQUAL. */
enum { SQL_LESS = 1, SQL_EQUAL = 2, SQL_GREATER = 4 };

static inline const char *sql_comparison_name(uint8_t comparison)
{
    static const char *const names[] = {"", "<", "=", "<=", ">", "<>", ">=", ""};
    return names[comparison % SQL_COUNT(names)];
}

/* The comparison that holds with the operands exchanged. */
static inline uint8_t sql_mirror_comparison(uint8_t comparison)
{
    return (uint8_t)((comparison & SQL_EQUAL) | (comparison & SQL_LESS) << 2 | comparison >> 2);
}

/* What an expression or one of its arguments contains. */
enum sql_trait {
    SQL_HAS_COLUMN = 1,
    SQL_HAS_OUTER = 2,
    SQL_HAS_VOLATILE = 4,
    SQL_HAS_SUBQUERY = 8,
    /* This and the next two flags mark, during binding, the result of an aggregate, window or
     * set-returning call. */
    SQL_HAS_AGGREGATE = 16,
    SQL_HAS_WINDOW = 32,
    SQL_HAS_SET = 64,
    /* A side effect; without SQL_HAS_VOLATILE, it is in a subquery that runs only once. */
    SQL_HAS_EFFECT = 128,
    SQL_HAS_OBSERVER = 256, /* a function with SQL_SEES_EFFECTS */
    SQL_VARIES_BY_ROW = SQL_HAS_COLUMN | SQL_HAS_VOLATILE,
    SQL_VARIES = SQL_VARIES_BY_ROW | SQL_HAS_OUTER,
};

struct sql_expr {
    enum sql_expr_kind kind;
    enum sql_type type;
    int32_t modifier;
    uint32_t position;
    /* See enum sql_expr_kind. From SQL_EXPR_CALL on, the index of the expression's state in the
     * executor. */
    uint32_t id;
    uint32_t size; /* nodes of the tree, counting shared ones each time */
    uint16_t traits;
    uint8_t comparison;
    struct sql_list args; /* struct sql_expr */
    union {
        struct sql_datum constant;
        const struct sql_function *function;
        struct sql_subquery *subquery;
    };
};

struct sql_correlation {
    struct sql_list args;  /* struct sql_expr, over the outer row */
    struct sql_list slots; /* struct sql_expr of kind OUTER, one for each argument */
    bool dependent;        /* the subquery reads slots or rows that belong to a query further out */
    bool is_volatile;      /* the right input of this lateral join calls a volatile function */
    uint16_t effects; /* the SQL_HAS_EFFECT and SQL_HAS_OBSERVER flags of the correlated plan */
};

enum sql_subquery_kind { SQL_SUBQUERY_SCALAR, SQL_SUBQUERY_EXISTS, SQL_SUBQUERY_ARRAY };

struct sql_subquery {
    enum sql_subquery_kind kind;
    struct sql_plan *plan;
    struct sql_expr *column; /* NULL for EXISTS */
    struct sql_correlation correlation;
    uint32_t number; /* assigned by the optimizer, starting at 1 */
    uint32_t uses;   /* the number of references to the subquery, once unnesting has counted them */
    bool searched;   /* its plan has been searched for subqueries to unnest */
    bool ordered;
    bool repeatable; /* the same arguments give the same result */
    bool pruned;
};

/* A visitor that adds the traits of an expression to the unsigned at 'traits'. */
static inline void sql_add_traits(void *traits, struct sql_expr **e)
{
    *(unsigned *)traits |= (*e)->traits;
}

#endif
