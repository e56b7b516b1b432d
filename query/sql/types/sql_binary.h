/* SPDX-License-Identifier: Apache-2.0 */
/* The binary form of values, as PostgreSQL's protocol and binary COPY carry it.
 *
 * All numbers are big-endian. The caller reads and writes the length that precedes a value.
 *
 *   timestamp  i64 microseconds since 2000-01-01     date  i32 days since 2000-01-01
 *   time       i64 microseconds                      interval  i64 microseconds | i32 days | i32 months
 *   numeric    u16 count | i16 weight | u16 sign | u16 scale | u16 digit in base 10,000 ...
 *   jsonb      u8 1 | text                           uuid  16 bytes
 *   inet, cidr u8 family, 2 or 3 | u8 bits of the prefix | u8 is cidr | u8 size | address
 *   array      i32 dimensions | i32 has nulls | u32 element OID | (i32 count | i32 lower) | item ...
 *   record     i32 count | (u32 OID | item) ...      item  i32 size, -1 for null | value
 *
 * Times lose their digits below a microsecond. */
#ifndef TIDEMARK_SQL_TYPES_SQL_BINARY_H
#define TIDEMARK_SQL_TYPES_SQL_BINARY_H

#include "sql/types/sql_type.h"

/* Reads a value and allocates it in the arena. 'data' is borrowed for the call, and may be any
 * bytes. On failure the error is in the arena's context. */
bool sql_binary_input(struct sql_arena *a, enum sql_type type, struct bytes data,
                      union sql_value *out);
/* Appends a value that is not null. */
void sql_binary_format(enum sql_type type, union sql_value value, struct buf *out);

/* Fails with 22021 unless a client's text is UTF-8 without zero bytes. */
bool sql_check_encoding(struct sql_context *c, struct bytes text);

#endif
