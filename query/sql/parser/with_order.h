/* SPDX-License-Identifier: Apache-2.0 */
/* Orders the queries of WITH RECURSIVE so that each follows those that it reads. Later stages can then
 * let a query see only itself and the earlier ones. Queries that read each other keep their order.
 *
 * Within such a clause, the parser records each name in FROM that could mean one of its queries.
 * A stored view is in the order in which it was bound, so its text is not ordered again. */
#ifndef TIDEMARK_SQL_PARSER_WITH_ORDER_H
#define TIDEMARK_SQL_PARSER_WITH_ORDER_H

#include "sql/parser/sql_parser.h"

/* Parses the name of a table that a query reads, and records it. */
struct sql_table_name sql_parse_read_table(struct sql_parser *p);
/* Marks the table references from 'position' on that name one of the WITH queries in 'items', so
 * that outer WITH clauses ignore them. */
void sql_claim_table_uses(struct sql_parser *p, struct sql_list items, uint32_t position);
/* Sorts the WITH queries in dependency order. Call it right after the last one is parsed. */
void sql_order_with(struct sql_parser *p, struct sql_list items);

#endif
