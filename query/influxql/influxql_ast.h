/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax tree of InfluxQL, and its parser. Trees live in the parser's arena. Their texts are
 * terminated and valid UTF-8. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_AST_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_AST_H

#include "base/check.h"
#include "base/limits.h"
#include "sql/core/sql_strings.h"

enum {
    /* Per request; allows one statement for each database. */
    INFLUXQL_LIMIT_STATEMENTS = LIMIT_DATABASES_MAX,
    INFLUXQL_LIMIT_DEPTH = 100, /* nesting of parentheses, calls and subqueries */
    /* Height of an expression tree; each operator of a chain such as a + b + c adds a level. */
    INFLUXQL_LIMIT_HEIGHT = 2000,
};

/* If a name has different types in different measurements, the type listed first here wins, not
 * counting INFLUXQL_NULL. */
enum influxql_type {
    INFLUXQL_NULL, /* as the type of a name: the name is unknown, or has no cast */
    INFLUXQL_FLOAT,
    INFLUXQL_INTEGER,
    INFLUXQL_UNSIGNED,
    INFLUXQL_STRING,
    INFLUXQL_BOOLEAN,
    INFLUXQL_TAG,   /* only as the type of a name; the values of a tag are strings */
    INFLUXQL_FIELD, /* only in the cast ::field */
};

struct influxql_value {
    enum influxql_type type;
    union {
        double real;
        int64_t integer; /* also a boolean */
        uint64_t natural;
        const struct bytes *text;
    };
};

enum influxql_expr_kind {
    INFLUXQL_LITERAL,
    INFLUXQL_DURATION, /* 'value' has the nanoseconds */
    INFLUXQL_PATTERN,  /* a regular expression, whose text is in 'name' */
    INFLUXQL_WILDCARD,
    INFLUXQL_NAME,
    INFLUXQL_CALL, /* 'name' is in lower case */
    INFLUXQL_OPERATION,
};

enum influxql_operator {
    INFLUXQL_OR,
    INFLUXQL_AND,
    INFLUXQL_MATCHES, /* from here to GREATER: comparisons */
    INFLUXQL_MISMATCHES,
    INFLUXQL_EQUAL,
    INFLUXQL_UNEQUAL,
    INFLUXQL_AT_MOST,
    INFLUXQL_AT_LEAST,
    INFLUXQL_LESS,
    INFLUXQL_GREATER,
    INFLUXQL_ADD,
    INFLUXQL_SUBTRACT,
    INFLUXQL_BIT_OR,
    INFLUXQL_BIT_XOR,
    INFLUXQL_MULTIPLY,
    INFLUXQL_DIVIDE,
    INFLUXQL_MODULO,
    INFLUXQL_BIT_AND,
};

struct influxql_function;
struct sql_regex;

struct influxql_expr {
    enum influxql_expr_kind kind;
    enum influxql_operator op;
    enum influxql_type type; /* the cast of a name or wildcard; in a plan, the type of the values */
    const char *name;
    struct influxql_value value;
    struct sql_list args; /* struct influxql_expr; an operation has two */
    uint32_t height;

    /* Set only by the planner: */
    uint32_t slot; /* for a name or an aggregate: the index of its value in the input row */
    const struct influxql_function *function;
    struct sql_regex *regex;
};

static inline struct influxql_expr *influxql_arg(const struct influxql_expr *e, size_t index)
{
    CHECK(index < e->args.count);
    return e->args.items[index];
}

static inline bool influxql_is_comparison(enum influxql_operator op)
{
    return op >= INFLUXQL_MATCHES && op <= INFLUXQL_GREATER;
}

/* Whether the operator is <, <=, > or >=. */
static inline bool influxql_compares_order(enum influxql_operator op)
{
    return op >= INFLUXQL_AT_MOST && op <= INFLUXQL_GREATER;
}

static inline bool influxql_gives_boolean(enum influxql_operator op)
{
    return op == INFLUXQL_OR || op == INFLUXQL_AND || influxql_is_comparison(op);
}

static inline bool influxql_is_constant(const struct influxql_expr *e)
{
    return e->kind == INFLUXQL_LITERAL || e->kind == INFLUXQL_DURATION ||
           e->kind == INFLUXQL_PATTERN;
}

const char *influxql_operator_symbol(enum influxql_operator op);
const char *influxql_type_name(enum influxql_type type); /* the name as written in a cast */

struct influxql_field {
    struct influxql_expr *expr;
    const char *alias; /* may be NULL */
};

/* An item of FROM. One of 'name', 'pattern' and 'subquery' is set. */
struct influxql_source {
    const char *database; /* may be NULL, as may the policy */
    const char *policy;
    const char *name;
    const char *pattern;
    const struct influxql_statement *subquery;
};

enum influxql_fill {
    INFLUXQL_FILL_NULL,
    INFLUXQL_FILL_NONE,
    INFLUXQL_FILL_NUMBER,
    INFLUXQL_FILL_PREVIOUS,
    INFLUXQL_FILL_LINEAR,
};

enum influxql_statement_kind {
    INFLUXQL_SELECT,
    INFLUXQL_MANAGEMENT, /* a statement on databases or retention policies */
    INFLUXQL_SHOW_SUBSCRIPTIONS,
    INFLUXQL_SHOW_MEASUREMENTS,
    INFLUXQL_SHOW_SERIES,
    INFLUXQL_SHOW_TAG_KEYS,
    INFLUXQL_SHOW_TAG_VALUES,
    INFLUXQL_SHOW_FIELD_KEYS,
    INFLUXQL_DELETE,
    INFLUXQL_DROP_SERIES,
    INFLUXQL_DROP_MEASUREMENT,
    INFLUXQL_SHOW_CONTINUOUS,
    INFLUXQL_CHANGE_CONTINUOUS, /* CREATE or DROP CONTINUOUS QUERY */
};

static inline bool influxql_deletes(enum influxql_statement_kind kind)
{
    return kind == INFLUXQL_DELETE || kind == INFLUXQL_DROP_SERIES ||
           kind == INFLUXQL_DROP_MEASUREMENT;
}

struct influxql_page {
    uint64_t limit; /* 0: no limit */
    uint64_t offset;
};

struct influxql_statement {
    enum influxql_statement_kind kind;
    struct bytes text;               /* points into the parsed text */
    const char *database;            /* after ON; may be NULL */
    struct sql_list sources;         /* struct influxql_source; empty means all measurements */
    struct influxql_expr *condition; /* may be NULL */
    struct influxql_page rows;
    struct influxql_page series;

    struct influx_query *management; /* NULL unless 'kind' is INFLUXQL_MANAGEMENT */

    /* SELECT: */
    struct sql_list fields;     /* struct influxql_field */
    struct sql_list dimensions; /* struct influxql_expr */
    enum influxql_fill fill;
    struct influxql_value fill_value;
    bool is_ordered;
    bool descends;
    const char *zone; /* may be NULL */
    bool explains;
    bool analyzes;
    struct influxql_source *target; /* after INTO, or NULL; it has no name for :MEASUREMENT */
    int64_t every_ns, for_ns;       /* after RESAMPLE in a continuous query; 0: not given */

    /* CREATE and DROP CONTINUOUS QUERY: */
    const char *name;
    const char *body; /* from RESAMPLE or BEGIN on; NULL for DROP */

    /* SHOW: */
    struct sql_list keys; /* struct influxql_expr: the names or the pattern of WITH KEY */
    bool excludes_keys;
    bool counts; /* SHOW ... CARDINALITY */
    bool is_exact;
};

/* Appends a struct influxql_statement for each statement. 'parameters' is a JSON object with the
 * values of $names, or empty. A statement that Tidemark lacks fails with 0A000. */
MUST_CHECK bool influxql_parse(struct sql_arena *a, struct bytes text, struct bytes parameters,
                               struct sql_list *out);
/* Parses the body of a continuous query into its SELECT. Returns NULL after an error. */
const struct influxql_statement *influxql_parse_continuous(struct sql_arena *a, struct bytes body);

#endif
