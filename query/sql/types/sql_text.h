/* SPDX-License-Identifier: Apache-2.0 */
/* The text form of values, as PostgreSQL reads and prints it. */
#ifndef TIDEMARK_SQL_TYPES_SQL_TEXT_H
#define TIDEMARK_SQL_TYPES_SQL_TEXT_H

#include "sql/types/sql_type.h"

/* Reads a value and allocates it in the arena. 'text' is borrowed for the call, and must be UTF-8
 * without zero bytes. On failure the error is in the arena's context. */
bool sql_input(struct sql_arena *a, enum sql_type type, struct bytes text, union sql_value *out);
/* Appends a value that is not null. */
void sql_format(const struct sql_context *c, enum sql_type type, union sql_value value,
                struct buf *out);
/* Fails with 22003 unless the value is in the range of the integer or oid type. */
bool sql_check_integer(struct sql_context *c, enum sql_type type, int64_t value);

/* Input and output of regclass, regtype and the other reg types. The catalog knows
 * the names, so catalog/sql_catalog.c has both functions. */
bool sql_object_find(struct sql_arena *a, enum sql_type type, struct bytes name, int64_t *oid);
/* Appends the object's name. Returns false and appends nothing if no object has that OID. */
bool sql_object_print(const struct sql_context *c, enum sql_type type, int64_t oid,
                      struct buf *out);

#endif
