/* SPDX-License-Identifier: Apache-2.0 */
/* The type json: a text that is valid JSON (RFC 8259), kept as it was written. These functions wrap
 * base/text/json_reader.h, and report its failures as SQL errors. */
#ifndef TIDEMARK_SQL_TYPES_SQL_JSON_H
#define TIDEMARK_SQL_TYPES_SQL_JSON_H

#include "base/text/json_reader.h"
#include "sql/core/sql_context.h"

/* Validates JSON. Fails with 22P02, or with 54001 if it is nested too deeply. */
bool sql_json_check(struct sql_context *c, struct bytes text);
bool sql_json_unquote(struct sql_context *c, struct bytes string, struct buf *out);

#endif
