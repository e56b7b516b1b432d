/* SPDX-License-Identifier: Apache-2.0 */
/* The type json: a text that is valid JSON (RFC 8259), kept as it was written. These are the
 * functions of base/text/json_reader.h that can fail, with the errors of SQL. */
#ifndef TIDEMARK_SQL_TYPES_SQL_JSON_H
#define TIDEMARK_SQL_TYPES_SQL_JSON_H

#include "base/text/json_reader.h"
#include "sql/core/sql_context.h"

/* Fails with 22P02, or with 54001 for too many levels. */
bool sql_json_check(struct sql_context *c, struct bytes text);
bool sql_json_unquote(struct sql_context *c, struct bytes string, struct buf *out);

#endif
