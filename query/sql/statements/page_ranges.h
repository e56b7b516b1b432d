/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a client copy a table in ranges of pages, as DuckDB's postgres extension does:
 *
 *   COPY (SELECT ... FROM t WHERE ctid BETWEEN '(0,0)'::tid AND '(1000,0)'::tid AND ...) TO STDOUT
 *
 * Tables have no such pages, so all rows count as being on page 0. Adjacent ranges then return each
 * row once. One statement reads them all, so the client's connections need no common snapshot.
 *
 * That address cannot tell rows apart. It therefore applies only to whole pages in the outermost
 * WHERE of a COPY, where it cannot choose the rows of an UPDATE or DELETE. */
#ifndef TIDEMARK_SQL_STATEMENTS_PAGE_RANGES_H
#define TIDEMARK_SQL_STATEMENTS_PAGE_RANGES_H

#include "sql/parser/sql_ast.h"

/* Replaces ctid by that address in such ranges. 'select' is the newly parsed query of a COPY. */
void sql_settle_page_ranges(struct sql_select *select);

#endif
