/* SPDX-License-Identifier: Apache-2.0 */
/* Runs SQL queries: parse, bind, then read batches from a cursor.
 *
 *   text ── sql_parse() ──► statements ── sql_bind() ──► query ── sql_cursor_open() ──► cursor
 *
 * Statements and queries live in the caller's arena, and the arena's context gives the settings
 * and the catalog and takes the error. The caller keeps that catalog referenced as long as the
 * query. A query is immutable, and may be opened many times, each time with a context of its own.
 *
 * Nothing here starts a thread or blocks, except to read files. A cursor may move between threads,
 * which need a stack of SQL_LIMIT_STACK_SIZE bytes. */
#ifndef TIDEMARK_SQL_SQL_H
#define TIDEMARK_SQL_SQL_H

#include "sql/parser/sql_parser.h"

struct sql_outer_with;
struct sql_statistics;
struct tsdb_view;

struct sql_statement {
    uint32_t start; /* byte range [start, end) in the query text, without the semicolon */
    uint32_t end;
    struct sql_select *select; /* the query; for EXPLAIN, the explained query */
    struct sql_list appended;  /* struct sql_node: further columns, computed after each row */
    bool explain;
    bool analyze;
    unsigned explain_flags; /* enum sql_explain_flag */
};

/* Parses EXPLAIN and its options, if they come next in the text. */
void sql_parse_explain(struct sql_parser *p, struct sql_statement *s);
/* Parses a query, or EXPLAIN and a query. */
struct sql_statement *sql_parse_query(struct sql_parser *p);

/* Appends a struct sql_statement for each query of the text to 'out'. Empty statements are left out.
 * The trees do not refer to the text. */
MUST_CHECK bool sql_parse(struct sql_arena *a, struct bytes text, struct sql_list *out);

struct sql_bind_options {
    /* The declared types of $1, $2, ...; SQL_NONE: infer it. Further parameters are inferred. */
    const enum sql_type *parameter_types;
    size_t parameter_count;
    /* For INSERT and UPDATE: the first columns of the result get these types by assignment casts,
     * and DEFAULT in VALUES is null. Type modifiers are not applied, but the modifier of a time
     * column gives its precision. An integer that is assigned to a timestamp stays a bigint. The
     * caller checks the number of columns. */
    const struct sql_column *targets;
    size_t target_count;
    bool may_define;    /* functions such as create_hypertable() are allowed */
    bool wants_history; /* a user wrote the query, so it may read the history of KEEP */
    /* More queries of the same statement follow, so a parameter that this query does not use stays
     * SQL_NONE. */
    bool is_part;
    /* Last item of an enclosing WITH that the query can read; may be NULL. */
    struct sql_outer_with *outer_with;
    struct sql_statistics *statistics; /* NULL: the sizes of tables are guessed */
};

struct sql_program;

struct sql_query {
    const struct sql_column *columns;
    /* Source table column of each result column; NULL if no column has a source. */
    const struct sql_origin *origins;
    size_t column_count;
    const enum sql_type *parameter_types; /* a parameter that nothing constrains is text */
    size_t parameter_count;
    /* Reads stored tables or their descriptions, so the cursor needs a read view. */
    bool reads_tables;
    bool is_volatile; /* the query calls a function such as random() */
    /* The query calls a function such as nextval() or currval(), so it matters when a row is
     * computed. */
    bool depends_on_order;
    bool locks_rows;   /* if set, the query must run to its end within its statement */
    bool defines;      /* the query calls a DDL function such as create_hypertable() */
    bool rounds_times; /* time parameters are rounded to microseconds (binder/bind_times.c) */
    const struct sql_program *program;
};

/* Resolves names and types, and plans. 'options' may be NULL. Returns NULL on failure. */
const struct sql_query *sql_bind(struct sql_arena *a, const struct sql_statement *statement,
                                 const struct sql_bind_options *options);
/* Whether the query's tables are unchanged in a catalog. If not, bind the statement again. A change
 * of the session's database or time zone calls for that too. */
bool sql_query_is_current(const struct sql_query *query, const struct catalog *catalog);

/* Whether the query reads a time-series table whose duplicate rows replace each other. */
bool sql_query_reads_replacing(const struct sql_query *query);
/* The catalog of a view, borrowed from it. */
const struct catalog *sql_view_catalog(const struct tsdb_view *view);

struct sql_cursor;

struct sql_batch {
    size_t row_count; /* 1 to SQL_LIMIT_BATCH_ROWS */
    const struct sql_vector *columns;
};

/* Borrows all arguments until the close. 'parameters' has one datum for each parameter type. The
 * query must be current in the view's catalog. Errors appear at the first sql_cursor_next(). */
struct sql_cursor *sql_cursor_open(struct sql_context *c, const struct sql_query *query,
                                   struct tsdb_view *view, const struct sql_datum *parameters);
/* Supplies the rows of the query's SQL_FROM_SUPPLIED item, with one vector for each field of its
 * table in storage order. Call it before the first batch. The rows are borrowed until the cursor
 * closes. */
void sql_cursor_supply(struct sql_cursor *cursor, struct sql_batch rows);
/* Promises that the caller will read at least 'count' more rows, so functions with side effects may
 * run for those rows. The initial count is SIZE_MAX. */
void sql_cursor_expect(struct sql_cursor *cursor, size_t count);
/* The batch is valid until the next call. False: the end, or an error if sql_failed(c). */
MUST_CHECK bool sql_cursor_next(struct sql_cursor *cursor, struct sql_batch *out);
void sql_cursor_close(struct sql_cursor *cursor); /* NULL is fine */

#endif
