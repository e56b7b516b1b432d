/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a statement without its constants and comments, which may hold passwords. */
#ifndef TIDEMARK_SQL_PARSER_SQL_NORMALIZE_H
#define TIDEMARK_SQL_PARSER_SQL_NORMALIZE_H

#include "sql/core/sql_context.h"

enum { SQL_STATEMENT_TEXT_SIZE_MAX = 4096 }; /* bytes; a longer text is truncated */

/* Appends the text with $1, $2, ... in place of its constants, and one space in place of each
 * comment or run of white space. An INSERT is truncated after its first row. No terminating zero is
 * added. */
void sql_statement_normalize(struct bytes text, struct buf *out);

#endif
