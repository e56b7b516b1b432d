/* SPDX-License-Identifier: Apache-2.0 */
/* Parameters of types that drivers declare and that SQL here does not have: uuid, inet, cidr and
 * their arrays.
 *
 * A statement sees such a value as the text that PostgreSQL would store in a text column, so
 * equal values give equal tags. */
#ifndef TIDEMARK_SQL_SESSION_SQL_FOREIGN_TYPES_H
#define TIDEMARK_SQL_SESSION_SQL_FOREIGN_TYPES_H

#include "sql/types/sql_type.h"

/* The type that stands in for a declared one. SQL_NONE: the OID is not of such a type. */
enum sql_type sql_foreign_type(uint32_t oid);
/* Reads a value of that OID as sql_foreign_type(oid). 'data' is borrowed for the call, and may be
 * any bytes. On failure the error is in the arena's context. */
bool sql_foreign_input(struct sql_arena *a, uint32_t oid, struct bytes data, bool binary,
                       union sql_value *out);

#endif
