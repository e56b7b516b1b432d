/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax tree of a query, as the parser builds it. Names are not resolved, and nothing has a
 * type. The tree lives in the parser's arena, and later stages do not change it. */
#ifndef TIDEMARK_SQL_PARSER_SQL_AST_H
#define TIDEMARK_SQL_PARSER_SQL_AST_H

#include "sql/types/sql_type.h"

struct sql_parsed;
struct sql_select;
struct table;

enum sql_node_kind {
    SQL_NODE_NULL,
    SQL_NODE_BOOL,      /* text: "true" or "false" */
    SQL_NODE_NUMBER,    /* text, with its sign */
    SQL_NODE_STRING,    /* text */
    SQL_NODE_PARAMETER, /* text: the digits */
    SQL_NODE_DEFAULT,   /* the keyword, in VALUES */
    SQL_NODE_NAME,      /* args: the parts of a dotted name, as strings */
    SQL_NODE_STAR,      /* args: the parts before .*, as strings */
    SQL_NODE_OPERATOR,  /* text; one or two args. LIKE is ~~, ILIKE is ~~* */
    SQL_NODE_AND,       /* any number of args */
    SQL_NODE_OR,
    SQL_NODE_NOT,
    SQL_NODE_IS,         /* text: "null", "true", "false" or "unknown" */
    SQL_NODE_DISTINCT,   /* IS DISTINCT FROM */
    SQL_NODE_BETWEEN,    /* value, low, high */
    SQL_NODE_IN,         /* the value, then the list */
    SQL_NODE_QUANTIFIED, /* args[0] text ANY (args[1] or select) */
    SQL_NODE_CASE,       /* [operand,] when, then, ..., else */
    SQL_NODE_CAST,       /* type */
    SQL_NODE_CALL,       /* text; call, which may be NULL */
    SQL_NODE_NAMED,      /* text => args[0], as an argument */
    SQL_NODE_ROW,
    SQL_NODE_ARRAY,     /* args, or select */
    SQL_NODE_SUBSCRIPT, /* array, index; or array, low, high */
    SQL_NODE_FIELD,     /* (args[0]).text */
    SQL_NODE_SUBQUERY,  /* select */
    SQL_NODE_EXISTS,    /* select */
    SQL_NODE_GROUPING,  /* in GROUP BY. text: "rollup", "cube" or "sets" */
};

struct sql_type_name {
    enum sql_type type; /* SQL_NONE: no type has that name */
    int32_t modifier;   /* PostgreSQL's typmod, or -1. Of a timestamp: the digits, up to 9 */
    const char *name;   /* as written, without modifiers; of a known type, its name in pg_type */
};

struct sql_order {
    struct sql_node *value;
    bool descending;
    bool nulls_first;
};

enum sql_frame_unit { SQL_FRAME_RANGE, SQL_FRAME_ROWS, SQL_FRAME_GROUPS };
enum sql_frame_edge {
    SQL_EDGE_FIRST,
    SQL_EDGE_PRECEDING,
    SQL_EDGE_CURRENT,
    SQL_EDGE_FOLLOWING,
    SQL_EDGE_LAST
};
enum sql_frame_exclusion {
    SQL_EXCLUDE_NONE,
    SQL_EXCLUDE_CURRENT,
    SQL_EXCLUDE_GROUP,
    SQL_EXCLUDE_TIES
};

struct sql_frame {
    enum sql_frame_unit unit;
    enum sql_frame_edge edges[2]; /* start, end */
    enum sql_frame_exclusion exclusion;
};

struct sql_window {
    const char *name; /* in a WINDOW clause */
    const char *base; /* the window that it refers to, or NULL */
    uint32_t position;
    struct sql_list partition; /* struct sql_node */
    struct sql_list order;     /* struct sql_order */
    bool has_frame;
    struct sql_frame frame;
    struct sql_node *offsets[2];
};

/* The clauses that only calls of aggregates and window functions have. */
struct sql_call_clauses {
    bool star;
    bool distinct;
    bool within_group;
    struct sql_list order; /* struct sql_order */
    struct sql_node *filter;
    struct sql_window *over;
};

struct sql_node {
    enum sql_node_kind kind;
    uint32_t position;
    uint16_t depth;
    union {
        bool is_quoted;          /* NAME: written in double quotes */
        bool is_negated;         /* IS: written as IS NOT; the parent node is the NOT */
        bool is_symmetric;       /* BETWEEN */
        bool is_for_all;         /* QUANTIFIED: ALL instead of ANY */
        bool has_operand;        /* CASE */
        bool is_chained;         /* SUBSCRIPT: follows another subscript, as j in a[i][j] */
        bool selects_all_fields; /* FIELD: written as (value).* */
    };
    const char *text;
    struct sql_list args; /* struct sql_node, unless the kind says otherwise */
    union {
        struct sql_select *select;
        struct sql_call_clauses *call;
        struct sql_type_name *type;
    };
};

struct sql_table_name {
    const char *database; /* of a name with three parts, else NULL */
    const char *schema;   /* a schema or a database; may be NULL */
    const char *name;
    uint32_t position;
};

enum sql_from_kind {
    SQL_FROM_TABLE,
    SQL_FROM_SUBQUERY,
    SQL_FROM_FUNCTION,
    SQL_FROM_JOIN,
    SQL_FROM_SUPPLIED, /* rows that a statement changes; no text gives it */
};
enum sql_join_kind { SQL_JOIN_INNER, SQL_JOIN_LEFT, SQL_JOIN_RIGHT, SQL_JOIN_FULL };

/* A list with commas is a chain of inner joins without conditions. */
struct sql_from {
    enum sql_from_kind kind;
    uint32_t position;
    uint16_t depth;
    const char *alias;
    struct sql_list column_aliases; /* strings */
    struct sql_list column_types;   /* struct sql_type_name, of a column definition list */
    struct sql_table_name table;
    const struct table *supplied; /* the table of supplied rows; NULL: they have no columns */
    struct sql_select *select;
    struct sql_node *function; /* a row of calls: several only for ROWS FROM */
    bool is_target;            /* the table that the statement changes; no query of WITH hides it */
    bool lateral;
    bool ordinality;
    enum sql_join_kind join;
    bool natural;
    bool asof;
    struct sql_from *left; /* of supplied rows: the target's join, whose other columns they have */
    struct sql_from *right;
    struct sql_node *on;
    struct sql_list using; /* strings */
};

struct sql_target {
    struct sql_node *value;
    const char *alias; /* may be NULL */
};

struct sql_with {
    const char *name;
    uint32_t position;
    struct sql_list columns;         /* strings */
    struct sql_select *select;       /* one of the two is set */
    const struct sql_parsed *change; /* an INSERT, UPDATE or DELETE */
};

enum sql_select_kind {
    SQL_SELECT_PLAIN,
    SQL_SELECT_VALUES,
    SQL_SELECT_NESTED, /* (left) with clauses of its own, where left has such clauses too */
    SQL_SELECT_UNION,
    SQL_SELECT_INTERSECT,
    SQL_SELECT_EXCEPT,
};

/* FOR UPDATE and its kin. */
struct sql_locking {
    uint32_t position;
    bool is_shared;
    bool skips;
    bool never_waits;
    struct sql_list tables; /* strings; none: all of FROM */
};

struct sql_select {
    enum sql_select_kind kind;
    uint32_t position;
    uint16_t depth;
    struct sql_list with; /* struct sql_with */
    bool recursive;

    bool distinct;
    struct sql_list distinct_on; /* struct sql_node */
    struct sql_list targets;     /* struct sql_target */
    bool adds_joined; /* the columns that FROM joins to its target follow the select list */
    struct sql_from *from;
    struct sql_node *where;
    const char *where_name; /* what messages call that clause; NULL: WHERE */
    struct sql_list group;  /* struct sql_node */
    bool distinct_sets;     /* GROUP BY DISTINCT */
    struct sql_node *having;
    struct sql_list windows; /* struct sql_window */

    struct sql_list rows; /* VALUES: nodes of kind SQL_NODE_ROW */

    struct sql_select *left;
    struct sql_select *right;
    bool all;

    struct sql_list order; /* struct sql_order */
    struct sql_node *limit;
    struct sql_node *offset;
    bool with_ties;
    struct sql_list lockings; /* struct sql_locking */
};

#endif
