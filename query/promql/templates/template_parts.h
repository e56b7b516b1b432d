/* SPDX-License-Identifier: Apache-2.0 */
/* What the sources of promql_template.h share: values, the tree, and the state of an expansion. */
#ifndef TIDEMARK_PROMQL_TEMPLATES_TEMPLATE_PARTS_H
#define TIDEMARK_PROMQL_TEMPLATES_TEMPLATE_PARTS_H

#include "promql/templates/promql_template.h"
#include "sql/functions/text/sql_chars.h"

/* The letters are those of template_function.signature. */
enum template_type {
    TEMPLATE_UNKNOWN = 0, /* the result of something that has failed */
    TEMPLATE_NIL = '0',
    TEMPLATE_BOOL = 'b',
    TEMPLATE_INT = 'i',
    TEMPLATE_FLOAT = 'f',
    TEMPLATE_STRING = 's',
    TEMPLATE_LABELS = 'l',
    TEMPLATE_SAMPLE = 'p',
    TEMPLATE_VECTOR = 'v',
    TEMPLATE_ARGS = 'a',
    TEMPLATE_ALERT = 'r', /* the dot at the start */
    TEMPLATE_TIME = 't',
    TEMPLATE_DURATION = 'd',
};

/* Immutable. Only the fields of its type are set. */
struct template_value {
    enum template_type type;
    bool is_of_alert;  /* the labels are those of the alert */
    bool is_literal;   /* the string is written in the template */
    int64_t integer;   /* also a bool, nanoseconds of a time or duration, and the nesting of args */
    double number;     /* also the value of a sample or the alert */
    struct bytes text; /* also the packed labels of labels, a sample or the alert */
    const struct template_value *items; /* of a vector, and of args */
    size_t count;
};

static inline struct template_value template_string(struct bytes text)
{
    return (struct template_value){.type = TEMPLATE_STRING, .text = text};
}

static inline struct template_value template_integer(enum template_type type, int64_t integer)
{
    return (struct template_value){.type = type, .integer = integer};
}

static inline struct template_value template_bool(bool truth)
{
    return template_integer(TEMPLATE_BOOL, truth);
}

static inline struct template_value template_float(double number)
{
    return (struct template_value){.type = TEMPLATE_FLOAT, .number = number};
}

static inline bool template_is(struct bytes word, const char *text)
{
    return bytes_equal(word, bytes_str(text));
}

/* --- the tree --- */

/* Each declaration of a variable has a slot of its own. These come first. A defined template has
 * only $. */
enum template_slot {
    TEMPLATE_SLOT_ROOT,
    TEMPLATE_SLOT_LABELS,
    TEMPLATE_SLOT_EXTERNAL_LABELS,
    TEMPLATE_SLOT_EXTERNAL_URL,
    TEMPLATE_SLOT_VALUE,
    TEMPLATE_SLOT_COUNT,
};

struct template_pipeline {
    struct sql_list commands; /* each is a struct sql_list of struct template_term */
    size_t slots[2];          /* the variables that it sets */
    size_t slot_count;
    bool lacks_variable; /* it assigns to an undeclared one, which Go notices only in a run */
};

struct template_term {
    enum { TERM_CONSTANT, TERM_DOT, TERM_VARIABLE, TERM_FUNCTION, TERM_PIPELINE } kind;
    struct template_value constant;
    size_t slot;
    const struct template_function *function;
    const struct template_pipeline *pipeline;
    struct sql_list fields; /* struct bytes: the names in .a.b after the term */
};

enum template_node_kind {
    TEMPLATE_TEXT,
    TEMPLATE_ACTION,
    TEMPLATE_IF,
    TEMPLATE_WITH,
    TEMPLATE_RANGE,
    TEMPLATE_BREAK,
    TEMPLATE_CONTINUE,
    TEMPLATE_CALL,
};

struct template_node {
    enum template_node_kind kind;
    struct bytes source;                      /* the text, or the action with its braces */
    const struct template_pipeline *pipeline; /* NULL in a block: its action is malformed */
    struct bytes name;                        /* of the template that is called */
    struct sql_list body, otherwise;          /* struct template_node */
    struct bytes else_source, end_source;
    bool is_chained; /* the block began with {{ else if }} or {{ else with }} */
};

struct template_definition {
    struct sql_list nodes;
    size_t slot_count;
};

struct template_tree {
    struct bytes text;
    struct template_definition main;
    struct promql_map definitions; /* by name */
    struct sql_list faults;
};

/* --- template_literals.c. These return false unless the whole word is such a literal. --- */

bool template_read_number(struct bytes word, struct template_value *out);
/* A string in double quotes or backquotes, or a character in single quotes. */
bool template_read_quoted(struct sql_arena *a, struct bytes word, struct template_value *out);
/* Returns the size of the quoted word at the start of a text, or 0 if there is none. */
size_t template_quoted_size(struct bytes text);

/* --- template_pipelines.c --- */

struct template_scope {
    struct sql_list variables; /* the visible ones, oldest first */
    size_t slot_count;
};

/* Parses the inside of one action. */
struct template_reader {
    struct sql_arena *arena;
    struct template_scope *scope;
    struct bytes rest;
    size_t depth;
    const char *mistake; /* the first one, or NULL */
};

size_t template_declare(struct sql_arena *a, struct template_scope *scope, struct bytes name);
void template_refuse(struct template_reader *r, const char *mistake);
/* Consumes the keyword if it comes next. */
bool template_accept(struct template_reader *r, const char *keyword);
bool template_is_at_end(struct template_reader *r);
struct bytes template_parse_name(struct template_reader *r);
/* Parses the rest of the action. Returns NULL after a mistake. */
const struct template_pipeline *template_parse_pipeline(struct template_reader *r,
                                                        size_t variables_max);

/* --- template_expansion.c --- */

struct template_call;

struct template_expansion {
    struct template_batch *batch;
    const struct template_tree *tree;
    struct template_data *data;
    struct buf *out;
    struct sql_arena scratch;
    struct buf text; /* the result that a function builds */
    struct template_value *slots;
    struct bytes action; /* the source of the running action */
    size_t depth, work;
    uint64_t start_us;
    bool is_stopped;  /* by a limit */
    bool has_guessed; /* a trial has used data that a run need not have */
};

/* Adds a fault, unless the list has it or is full. */
void template_fault_add(struct sql_arena *a, struct sql_list *faults, enum template_fault_kind kind,
                        struct bytes action, const char *reason);
/* Reports a fault of the running action, and returns an unknown value. */
struct template_value template_fail(struct template_expansion *x, enum template_fault_kind kind,
                                    const char *format, ...) ERR_FORMAT(3, 4);
/* Takes over the error of a pattern or query as a fault. An interruption leaves the guard instead. */
struct template_value template_fail_with(const struct template_call *c,
                                         const struct sql_error *error);
/* These three return false, with a fault, at a limit. */
bool template_charge(struct template_expansion *x, size_t work);
bool template_has_time(struct template_expansion *x);
bool template_descend(struct template_expansion *x); /* if true, x->depth-- must follow */
/* Returns a copy of x->text as a string, and empties x->text. */
struct template_value template_keep(struct template_expansion *x);
/* Returns the text, or a copy with U+FFFD for each byte that is not UTF-8. */
struct bytes template_valid(struct template_expansion *x, struct bytes text);
uint64_t template_clock_us(const struct template_batch *batch);

/* --- functions --- */

struct template_call {
    struct template_expansion *x;
    const struct template_value *args; /* none is unknown, and they fit the signature */
    size_t count;
    int variant;
};

struct template_function {
    const char *name;
    /* A type for each argument, or ? for any. A final * allows any number of further ones. */
    const char *signature;
    struct template_value (*run)(const struct template_call *c); /* NULL for "and" and "or" */
    int variant; /* lets several entries share one implementation */
};

/* Each table ends with an entry without a name. */
extern const struct template_function template_builtins[];  /* Go's */
extern const struct template_function template_functions[]; /* Prometheus's for texts */
extern const struct template_function template_humanizers[];
extern const struct template_function template_queries[];
extern const struct template_function template_times[];
extern const struct template_function template_methods[]; /* the first argument is the receiver */

/* --- template_builtins.c --- */

bool template_is_true(struct template_value v);
/* Looks up a key of labels or args. */
struct template_value template_lookup(struct template_expansion *x, struct template_value map,
                                      struct bytes key);

/* --- template_functions.c --- */

void template_put_url_query(struct bytes text, struct buf *out);

/* --- template_humanize.c --- */

/* Converts an integer, a float, a duration or a string that holds a number. */
bool template_to_number(struct template_value v, double *out);

/* --- template_times.c --- */

/* Returns false if Go's nanoseconds cannot hold the time. */
bool template_time_of(double seconds, struct template_value *out);
void template_put_time(int64_t ns, struct buf *out);
void template_put_duration(int64_t ns, struct buf *out);

/* --- template_printing.c. Printing stops soon after TEMPLATE_TEXT_SIZE_MAX bytes. --- */

const char *template_type_name(struct template_value v);
bool template_is_printable(int32_t character);
void template_print(struct template_expansion *x, struct template_value v, struct buf *out);
struct template_value template_run_printf(const struct template_call *c);

#endif
