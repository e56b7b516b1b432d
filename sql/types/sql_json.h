/* SPDX-License-Identifier: Apache-2.0 */
/* The type json: a text that is valid JSON (RFC 8259), kept as it was written. */
#ifndef TIDEMARK_SQL_TYPES_SQL_JSON_H
#define TIDEMARK_SQL_TYPES_SQL_JSON_H

#include "sql/core/sql_context.h"

/* Fails with 22P02, or with 54001 for more than SQL_LIMIT_DEPTH levels. The other functions take
 * only texts that pass. */
bool sql_json_check(struct sql_context *c, struct bytes text);
/* The value without the blanks around it. Its first character says what it is. */
struct bytes sql_json_trim(struct bytes text);

/* Goes through an array or an object. Starts as {.text = trimmed value}. */
struct sql_json_members {
    struct bytes text;
    size_t at;
    struct bytes key; /* of an object's member, in its quotes */
    struct bytes value;
};

bool sql_json_next(struct sql_json_members *m);
/* Appends the characters of a string. Fails for an escape that no text can hold. */
bool sql_json_unquote(struct sql_context *c, struct bytes string, struct buf *out);

#endif
