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
    SQL_NODE_STRING,    /* text: the string's value */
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
    SQL_NODE_IN,         /* args: the tested value, then the list items */
    SQL_NODE_QUANTIFIED, /* args[0] text ANY (args[1] or select) */
    SQL_NODE_CASE,       /* [operand,] when, then, ..., else */
    SQL_NODE_CAST,       /* args[0] cast to 'type' */
    SQL_NODE_CALL,       /* text: the function name. call: its extra clauses, or NULL */
    SQL_NODE_NAMED,      /* a named argument: text => args[0] */
    SQL_NODE_ROW,
    SQL_NODE_ARRAY,     /* the elements are in 'args', or come from the query in 'select' */
    SQL_NODE_SUBSCRIPT, /* array, index; or array, low, high */
    SQL_NODE_FIELD,     /* (args[0]).text */
    SQL_NODE_SUBQUERY,  /* the query is in 'select' */
    SQL_NODE_EXISTS,    /* the query is in 'select' */
    SQL_NODE_ROW_PART,  /* in SET (a, b) = (SELECT ...): column 'part' of the subquery args[0] */
    SQL_NODE_GROUPING,  /* in GROUP BY. text: "rollup", "cube" or "sets" */
};

struct sql_type_name {
    enum sql_type type; /* SQL_NONE: no type has that name */
    /* PostgreSQL's typmod, or -1. For a timestamp, the fractional digits, up to 9. */
    int32_t modifier;
    /* The pg_type name of a known type; otherwise the name as written, without modifiers. */
    const char *name;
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
    const char *name; /* set if a WINDOW clause defines the window */
    const char *base; /* the named window that this window refers to, or NULL */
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
        struct {
            uint32_t index;
            uint32_t count; /* of the assigned columns */
        } part;
    };
};

struct sql_table_name {
    const char *database; /* NULL unless the name has three parts */
    const char *schema;   /* a schema or a database; may be NULL */
    const char *name;
    uint32_t position;
};

enum sql_from_kind {
    SQL_FROM_TABLE,
    SQL_FROM_SUBQUERY,
    SQL_FROM_FUNCTION,
    SQL_FROM_JOIN,
    /* The rows that a statement changes; built internally, and has no SQL syntax. */
    SQL_FROM_SUPPLIED,
};
enum sql_join_kind { SQL_JOIN_INNER, SQL_JOIN_LEFT, SQL_JOIN_RIGHT, SQL_JOIN_FULL };

/* An item of FROM. A comma-separated list becomes a chain of inner joins without conditions. */
struct sql_from {
    enum sql_from_kind kind;
    uint32_t position;
    uint16_t depth;
    const char *alias;
    struct sql_list column_aliases; /* strings */
    struct sql_list column_types;   /* struct sql_type_name, of a column definition list */
    struct sql_table_name table;
    /* For SQL_FROM_SUPPLIED, the table of the rows; NULL: the rows have no columns. */
    const struct table *supplied;
    bool has_xmax; /* the supplied rows have one more column, for xmax in RETURNING */
    /* TABLESAMPLE, as a call of the method with the percentage and any seed; may be NULL. */
    struct sql_node *sample;
    struct sql_select *select;
    struct sql_node *function; /* a ROW node of function calls; only ROWS FROM has several */
    /* This is the table that the statement changes, so a WITH query cannot shadow its name. */
    bool is_target;
    bool lateral;
    bool ordinality;
    enum sql_join_kind join;
    bool natural;
    bool asof;
    /* A join's left input. For SQL_FROM_SUPPLIED, the join with the target table, whose other
     * columns the rows also have. */
    struct sql_from *left;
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
    struct sql_select *select;       /* exactly one of 'select' and 'change' is set */
    const struct sql_parsed *change; /* an INSERT, UPDATE or DELETE */
};

enum sql_select_kind {
    SQL_SELECT_PLAIN,
    SQL_SELECT_VALUES,
    /* The parenthesized query 'left', with clauses such as ORDER BY both inside and outside. */
    SQL_SELECT_NESTED,
    SQL_SELECT_UNION,
    SQL_SELECT_INTERSECT,
    SQL_SELECT_EXCEPT,
};

/* A row locking clause, such as FOR UPDATE or FOR SHARE. */
struct sql_locking {
    uint32_t position;
    bool is_shared;
    bool skips;
    bool never_waits;
    struct sql_list tables; /* the names after OF, as strings; empty: all tables of FROM */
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
    /* For RETURNING: also output the columns of the tables joined to the target, after the select
     * list. */
    bool adds_joined;
    struct sql_from *from;
    struct sql_node *where;
    /* The name of the 'where' clause in error messages; NULL means "WHERE". */
    const char *where_name;
    struct sql_list group; /* struct sql_node */
    bool distinct_sets;    /* GROUP BY DISTINCT */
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
