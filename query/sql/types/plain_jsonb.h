/* SPDX-License-Identifier: Apache-2.0 */
/* Checks a short, plain JSON text and brings it into the normal form of jsonb (sql_jsonb.h), in one
 * pass and without allocation. A plain text has no escapes, exponents or repeated keys. */
#ifndef TIDEMARK_SQL_TYPES_PLAIN_JSONB_H
#define TIDEMARK_SQL_TYPES_PLAIN_JSONB_H

#include "base/bytes.h"

enum { PLAIN_JSONB_SIZE_MAX = 8192 }; /* of the result; the text may have half as many bytes */

/* Writes what sql_jsonb_input() gives for a UTF-8 text, and returns its size. Returns 0 for a text
 * that it leaves to that function, which includes all invalid ones. */
size_t plain_jsonb_normalize(struct bytes text, uint8_t out[PLAIN_JSONB_SIZE_MAX]);

#endif
