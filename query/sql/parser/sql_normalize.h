/* SPDX-License-Identifier: Apache-2.0 */
/* The text of a statement without its constants and comments, which may hold passwords. */
#ifndef TIDEMARK_SQL_PARSER_SQL_NORMALIZE_H
#define TIDEMARK_SQL_PARSER_SQL_NORMALIZE_H

#include "sql/core/sql_context.h"

enum { SQL_STATEMENT_TEXT_SIZE_MAX = 4096 }; /* a longer text is cut */

/* Appends the text with $1, $2, ... in place of its constants, and one blank in place of each gap
 * and comment. An INSERT ends after its first row. The caller terminates the text. */
void sql_statement_normalize(struct bytes text, struct buf *out);

#endif
