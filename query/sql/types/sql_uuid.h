/* SPDX-License-Identifier: Apache-2.0 */
/* The type uuid (RFC 9562). A value is its 16 bytes, so values are ordered as their bytes are. */
#ifndef TIDEMARK_SQL_TYPES_SQL_UUID_H
#define TIDEMARK_SQL_TYPES_SQL_UUID_H

#include "base/bytes.h"

enum { SQL_UUID_SIZE = 16 };

/* Reads 32 hexadecimal digits, optionally in braces and with a hyphen after any group of four. */
bool sql_uuid_parse(struct bytes text, uint8_t uuid[SQL_UUID_SIZE]);
void sql_uuid_print(const uint8_t uuid[SQL_UUID_SIZE], struct buf *out);

#endif
