/* SPDX-License-Identifier: Apache-2.0 */
/* State and helpers shared by the statement parser and the expression parser. An error discards the
 * remaining input, so every loop ends, and the functions return harmless values. */
#ifndef TIDEMARK_SQL_INFLUXQL_INFLUXQL_PARSER_H
#define TIDEMARK_SQL_INFLUXQL_INFLUXQL_PARSER_H

#include "influxql/influxql_ast.h"
#include "proto/influx/influx_lexer.h"

struct influxql_parser {
    struct sql_arena *arena;
    struct bytes text;
    struct bytes rest;
    struct bytes parameters;
    unsigned depth;
};

void influxql_parser_fail(struct influxql_parser *p, const char *state, const char *format, ...)
    ERR_FORMAT(3, 4);
void influxql_parser_expected(struct influxql_parser *p, const char *what);
/* Consumes the space-separated keywords in 'words' if all of them come next. Otherwise consumes
 * nothing. */
bool influxql_parser_accept(struct influxql_parser *p, const char *words);
/* Consumes the given keyword or symbol, or fails. */
void influxql_parser_expect(struct influxql_parser *p, const char *token);
bool influxql_parser_is_at(const struct influxql_parser *p, char c);
/* Increments the nesting depth. Returns false if it exceeds the limit. The caller decrements it in
 * both cases. */
bool influxql_parser_descend(struct influxql_parser *p);

const char *influxql_parse_name(struct influxql_parser *p);
struct influxql_expr *influxql_parse_operand(struct influxql_parser *p);
struct influxql_expr *influxql_parse_expression(struct influxql_parser *p);

#endif
