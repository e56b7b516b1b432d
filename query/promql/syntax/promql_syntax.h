/* SPDX-License-Identifier: Apache-2.0 */
/* The syntax tree of PromQL, as in Prometheus 3 without its experimental features.
 *
 *   text ── promql_lexer.c ──► tokens ── promql_parser.c ──► tree, with its types checked
 *
 * promql_modifiers.c parses what follows an operand, and promql_matchers.c the labels of a selector.
 * A mistake in the text is error 42601, and its message begins with the line and the column. */
#ifndef TIDEMARK_SQL_PROMQL_SYNTAX_PROMQL_SYNTAX_H
#define TIDEMARK_SQL_PROMQL_SYNTAX_PROMQL_SYNTAX_H

#include "promql/values/promql_values.h"

/* With these limits no sum of a time and the durations of a query can overflow. */
#define PROMQL_LIMIT_TIME_MS INT64_C(9000000000000000)
#define PROMQL_LIMIT_DURATION_MS INT64_C(9223372036854) /* 292 years */

enum {
    PROMQL_LIMIT_TEXT_SIZE = 1024 * 1024,
    PROMQL_LIMIT_STEPS = 11000, /* steps of a range query, not counting the first */
    PROMQL_LIMIT_SUBQUERY_STEPS = 10 * 1000 * 1000,
    PROMQL_LOOKBACK_MS = 5 * 60 * 1000,
    PROMQL_SUBQUERY_STEP_MS = 60 * 1000, /* the default step of a subquery */
};

struct promql_request {
    struct bytes text;
    int64_t start_ms;
    int64_t end_ms;
    int64_t step_ms;              /* 0: an instant query, whose start is its end */
    int64_t lookback_ms;          /* how old the sample of an instant selector may be */
    struct bytes external_labels; /* a label set that every stored series gets */
    /* A name in a list such as by (k8s.pod) needs no quotes. Thanos drops them. */
    bool has_bare_labels;
};

/* The values are the letters used in promql_function.signature. */
enum promql_type {
    PROMQL_SCALAR = 'n',
    PROMQL_STRING = 's',
    PROMQL_VECTOR = 'v',
    PROMQL_MATRIX = 'm',
};

enum promql_kind {
    PROMQL_NUMBER,
    PROMQL_TEXT,
    PROMQL_SELECTOR, /* with or without a range */
    PROMQL_SUBQUERY,
    PROMQL_CALL, /* a function call or an aggregation */
    PROMQL_BINARY,
};

enum promql_edges { PROMQL_EDGES_PLAIN, PROMQL_ANCHORED, PROMQL_SMOOTHED };

enum promql_operator_class { PROMQL_ARITHMETIC, PROMQL_COMPARISON, PROMQL_TRIM, PROMQL_SET };

struct promql_operator {
    const char *name;
    int precedence;
    enum promql_operator_class class;
    double (*apply)(double x, double y); /* a comparison gives 0 or 1 */
};

enum promql_function_flag {
    PROMQL_AGGREGATES = 1,
    PROMQL_VARIADIC = 2,   /* the last argument may be repeated */
    PROMQL_KEEPS_NAME = 4, /* the results keep the metric name */
    PROMQL_RELABELS = 8,   /* any two series may get the same labels */
    PROMQL_ORDERS = 16,    /* the order of the result series is significant */
    PROMQL_COUNTER = 32,   /* a falling value means a reset */
    PROMQL_TAKES_ANCHORED = 64,
    PROMQL_TAKES_SMOOTHED = 128,
    PROMQL_FLOATS_ONLY = 256,  /* histograms are removed from the function's windows */
    PROMQL_READS_TOTALS = 512, /* reads only the count and the sum of histograms */
    PROMQL_READS_BUCKETS = 1024,
    PROMQL_SEES_STALE = 2048, /* stale markers are kept in the function's windows */
};

struct promql_sliding;
struct promql_task;
struct promql_window;

struct promql_function {
    const char *name;
    const char *signature; /* the types of the result and of each argument */
    void (*run)(struct promql_task *t);
    unsigned flags;
    unsigned optional_count; /* the number of trailing arguments that may be omitted */
    int variant;             /* lets several entries share one implementation */
    /* Callbacks that some 'run' implementations apply to each value or each window: */
    double (*math)(double value);
    struct promql_sample (*over)(const struct promql_window *w);
    void (*slide)(const struct promql_sliding *s); /* replaces 'over' for floats; may be NULL */
};

struct sql_regex;

struct promql_matcher {
    struct bytes name;
    bool is_negated;
    bool is_equality;
    /* A value matches if it is one of these, or fits the pattern. With neither, any value matches
     * that has at least 'size_min' bytes and begins with 'prefix'. */
    const struct bytes *values; /* sorted */
    size_t value_count;
    struct sql_regex *pattern;
    size_t size_min;
    struct bytes prefix;
};

struct promql_node {
    enum promql_kind kind;
    enum promql_type type;
    uint32_t position; /* in bytes from the start of the text */
    uint32_t depth;
    bool is_enclosed;  /* in parentheses */
    bool has_one_name; /* all series of this node have the same metric name */
    struct sql_list args;

    double number;
    struct bytes text;

    /* Selectors and subqueries. */
    struct sql_list matchers;
    int64_t range_ms;
    int64_t step_ms;
    int64_t offset_ms;
    int64_t at_ms;
    bool has_offset;
    bool has_at;
    bool marks_resets; /* histograms at a reset get METRIC_RESET_YES */
    enum promql_edges edges;

    const struct promql_function *function;
    const struct promql_operator *op;
    struct sql_list labels; /* the label names after by, without, on or ignoring */
    bool keeps_labels; /* true for by and on, and for an aggregation without a grouping clause */
    bool returns_bool;
    int many_side;            /* -1: group_left; 1: group_right; 0: one to one */
    struct sql_list included; /* the label names after group_left or group_right */
};

static inline struct promql_node *promql_arg(const struct promql_node *n, size_t index)
{
    return n->args.items[index];
}

/* The tree lives in the arena, and borrows the text. */
struct promql_node *promql_parse(struct sql_arena *a, const struct promql_request *request);
/* Parses a text that must be a plain selector, and returns its matchers. */
struct sql_list promql_parse_selector(struct sql_arena *a, struct bytes text);
/* Formats a byte position as "line:column". */
const char *promql_print_position(struct sql_arena *a, struct bytes text, uint32_t position);
/* Parses a duration such as 1h30m. Returns false if the text is not exactly one duration, or if it
 * exceeds the limit. */
bool promql_read_duration(struct bytes text, int64_t *ms);

/* 'symbol' is =, !=, =~ or !~. */
struct promql_matcher *promql_matcher_make(struct sql_arena *a, struct bytes name,
                                           const char *symbol, struct bytes value);
bool promql_matches(const struct promql_matcher *m, struct bytes value);
/* Compiles a regular expression that must match a whole label value. */
struct sql_regex *promql_regex(struct sql_context *c, struct bytes pattern);

/* These two return NULL if there is none of that name. */
const struct promql_function *promql_function_named(struct bytes name);
const struct promql_operator *promql_operator_named(struct bytes name);

/* --- between the files of the parser --- */

enum promql_token_kind {
    PROMQL_TOKEN_END,
    PROMQL_TOKEN_WORD,
    PROMQL_TOKEN_NUMBER, /* a number, or a duration converted to seconds */
    PROMQL_TOKEN_STRING,
    PROMQL_TOKEN_SYMBOL,
};

struct promql_token {
    enum promql_token_kind kind;
    uint32_t position;
    struct bytes text; /* for a string, the decoded value */
    double number;
};

struct promql_parser {
    struct sql_arena *arena;
    const struct promql_request *request;
    struct promql_token token; /* the next token */
    size_t at;                 /* the offset at which 'token' ends */
    bool in_brackets;          /* inside [ ], a colon is a symbol rather than part of a name */
    bool in_braces;            /* inside { }, Inf and NaN are names rather than numbers */
    bool in_bare_labels;       /* inside a list of labels whose names need no quotes */
    uint32_t depth;
};

_Noreturn void promql_refuse(struct promql_parser *p, uint32_t position, const char *format, ...)
    ERR_FORMAT(3, 4);
_Noreturn void promql_unexpected(struct promql_parser *p, const char *expected);
/* Returns the next token, and reads the one after it. */
struct promql_token promql_advance(struct promql_parser *p);
/* Whether the next token is the symbol or word 'text', ignoring case. */
bool promql_sees(const struct promql_parser *p, const char *text);
bool promql_accept(struct promql_parser *p, const char *text);
void promql_expect(struct promql_parser *p, const char *text);
/* Counts a level of recursion, which the caller ends with p->depth--. */
void promql_descend(struct promql_parser *p);

struct promql_node *promql_node_make(struct promql_parser *p, enum promql_kind kind,
                                     enum promql_type type, uint32_t position);
void promql_node_add(struct promql_parser *p, struct promql_node *n, struct promql_node *arg);
/* Parses the suffixes of operand 'n': ranges, subqueries, offset, @, anchored and smoothed. */
struct promql_node *promql_parse_modifiers(struct promql_parser *p, struct promql_node *n);
/* Parses a selector's optional {...} matchers. 'name' is the metric name before them, or is
 * empty. */
struct promql_node *promql_parse_matchers(struct promql_parser *p, struct bytes name,
                                          uint32_t position);
/* Parses a label name, which is a word without a colon or a quoted string. */
struct bytes promql_parse_label_name(struct promql_parser *p);

#endif
