/* SPDX-License-Identifier: Apache-2.0 */
/* Parses numbers and type names. The whole text must be the value: no blanks around it, no trailing
 * text. Never depends on a locale.
 *
 *   int64     -?[0-9]+              double    1, -1.5, 2e-3, .5, nan, inf, infinity
 *
 * All parsers return false, with *out untouched, for anything else. */
#ifndef TIDEMARK_CSV_VALUE_TEXT_H
#define TIDEMARK_CSV_VALUE_TEXT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "proto/value_type.h"

enum { VALUE_TEXT_NUMBER_SIZE_MAX = 400 }; /* longer texts are rejected as numbers */

bool value_text_int64(struct bytes text, int64_t *out);
bool value_text_uint64(struct bytes text, uint64_t *out);
bool value_text_hex64(struct bytes text, uint64_t *out); /* 1 to 16 digits, after an optional 0x */
bool value_text_double(struct bytes text, double *out);
bool value_text_float(struct bytes text, float *out);

/* As value_type_find(), with an optional maximum size after the name: "varchar(100)". Without one,
 * *size_max is 0. */
enum value_type value_text_sized_type(struct bytes name, uint32_t *size_max);

#endif
