/* SPDX-License-Identifier: Apache-2.0 */
/* PostgreSQL's regular expressions, run by PCRE2.
 *
 * The two differ in syntax, so regex_syntax.c parses a pattern and writes it again for PCRE2. They
 * also differ in the match that they choose. PCRE2 takes the first that backtracking finds.
 * PostgreSQL takes the longest, or the shortest if the first quantifier is not greedy. Where that
 * can matter, PCRE2's automaton finds the end of the match, and backtracking then finds the groups.
 * The automaton also takes over when backtracking reaches its limit.
 *
 * With SQL_REGEX_RE2 a pattern has RE2's syntax, as in Go, PromQL and InfluxQL. regex_re2.c parses
 * it, and the match is the first that backtracking finds. Go's default is SQL_REGEX_NEWLINE_STOPS.
 *
 * A pattern in RE2's syntax may be too large for PCRE2 if most of it is one list of alternatives. It
 * then runs as several patterns, each with a piece of the list, and only sql_regex_test() takes it.
 *
 * Errors: 2201B for a wrong pattern and for a match that reaches a limit; 0A000 for a pattern that
 * PCRE2 cannot express. A long search can be interrupted. */
#ifndef TIDEMARK_SQL_FUNCTIONS_TEXT_SQL_REGEX_H
#define TIDEMARK_SQL_FUNCTIONS_TEXT_SQL_REGEX_H

#include "sql/functions/sql_function.h"

enum {
    SQL_LIMIT_REGEX_SIZE = 32 * 1024, /* bytes of a pattern */
    /* Bytes of an RE2 pattern that is mostly one list of alternatives. */
    SQL_LIMIT_REGEX_LIST_SIZE = 1024 * 1024,
    SQL_LIMIT_REGEX_DEPTH = 100,              /* nested parentheses */
    SQL_LIMIT_REGEX_STEPS = 1000 * 1000,      /* backtracking steps from one starting point */
    SQL_LIMIT_REGEX_MEMORY = 8 * 1024 * 1024, /* bytes of backtracking memory */
};

enum sql_regex_option {
    SQL_REGEX_ANY_CASE = 1,
    SQL_REGEX_NEWLINE_STOPS = 2,   /* . and [^x] do not match a newline */
    SQL_REGEX_NEWLINE_ANCHORS = 4, /* ^ and $ match at a newline */
    SQL_REGEX_EXPANDED = 8,        /* blanks and comments are ignored */
    SQL_REGEX_LITERAL = 16,
    SQL_REGEX_RE2 = 32,   /* not with EXPANDED or LITERAL */
    SQL_REGEX_WHOLE = 64, /* a match spans the whole text */
};

/* Changes the options as a flag letter such as i asks. False: there is no such flag. */
bool sql_regex_apply_flag(struct sql_context *c, uint8_t letter, unsigned *options);

struct sql_regex;

/* Returns the compiled pattern, which is cached at the call site. It is valid until the next call
 * with that site. Returns NULL after an error. */
struct sql_regex *sql_regex_of(struct sql_call *call, struct bytes pattern, unsigned options);
/* Compiles a pattern outside a function call. The result lives as long as the context. The pattern
 * must be valid UTF-8. */
struct sql_regex *sql_regex_compile(struct sql_context *c, struct bytes pattern, unsigned options);
struct bytes sql_regex_pattern(const struct sql_regex *r);
size_t sql_regex_group_count(const struct sql_regex *r);
/* The first group above 'after' that has this name, or SQL_NOT_FOUND. Only RE2 names groups. */
size_t sql_regex_group_named(const struct sql_regex *r, struct bytes name, size_t after);
/* Whether the pattern matches anywhere. False after an error. */
bool sql_regex_test(struct sql_regex *r, struct bytes text);
/* Finds the first match at or after offset 'from', which is the start of a character. */
bool sql_regex_find(struct sql_regex *r, struct bytes text, size_t from);

struct sql_regex_span {
    size_t first; /* SQL_NOT_FOUND: the group is not part of the match */
    size_t end;
};

/* A group of the last match that was found. Group 0 is the whole match. */
struct sql_regex_span sql_regex_group(const struct sql_regex *r, size_t group);

/* --- between sql_regex.c and the parsers of the two syntaxes --- */

struct sql_regex_syntax {
    unsigned options; /* enum sql_regex_option; flags inside the pattern can change them */
    size_t group_count;
    bool shortest;     /* the pattern prefers the shortest match */
    bool ambiguous;    /* backtracking may find a match of another length first */
    bool refers;       /* the pattern has a back reference, which the DFA matcher cannot run */
    struct buf *names; /* for each named group: its number as a varint, then its name as a blob */
};

/* Appends the pattern in PCRE2's syntax, and fills in 'syntax'. The caller sets syntax->options
 * beforehand. */
bool sql_regex_translate(struct sql_context *c, struct bytes pattern,
                         struct sql_regex_syntax *syntax, struct buf *out);
bool sql_regex_translate_re2(struct sql_context *c, struct bytes pattern,
                             struct sql_regex_syntax *syntax, struct buf *out);

/* --- regex_lists.c, for what sql_regex_translate_re2() has written --- */

/* The content of the group with the most alternatives, among those that can be matched one
 * alternative at a time. It is empty if there is none. */
struct sql_regex_span sql_regex_find_list(struct bytes source);
/* Returns where to split 'list': the first end of an alternative that is at least 'size' bytes
 * after the list's start. */
size_t sql_regex_cut_list(struct bytes source, struct sql_regex_span list, size_t size);

#endif
