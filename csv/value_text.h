/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers, truth values, durations and types as people write them. The whole
 * text must be the value: no blanks around it, no rest. Never depends on a locale.
 *
 *   int64     -?[0-9]+              double    1, -1.5, 2e-3, .5, nan, inf, infinity
 *   bytes     \x and pairs of hex digits
 *   bool      true false t f yes no on off 1 0      (letters of any case)
 *   duration  500ms, 90s, 1m30s, 2h, 1d; a bare number is seconds
 *
 * All parsers return false, with *out untouched, for anything else. */
#ifndef TIDEMARK_CSV_VALUE_TEXT_H
#define TIDEMARK_CSV_VALUE_TEXT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "proto/number_text.h"
#include "proto/value_type.h"

enum {
    VALUE_TEXT_NUMBER_SIZE_MAX = 400, /* a longer text is no number */
    VALUE_TEXT_DOUBLE_SIZE = NUMBER_TEXT_SIZE,
    VALUE_TEXT_DURATION_SIZE = 24,
};

bool value_text_int64(struct bytes text, int64_t *out);
bool value_text_uint64(struct bytes text, uint64_t *out);
bool value_text_hex64(struct bytes text, uint64_t *out); /* 1 to 16 digits, after an optional 0x */
bool value_text_double(struct bytes text, double *out);
bool value_text_float(struct bytes text, float *out);
/* Appends to 'out', also when it returns false. */
bool value_text_bytes(struct bytes text, struct buf *out);
bool value_text_bool(struct bytes text, bool *out);
bool value_text_duration_ms(struct bytes text, uint64_t *out);

/* The shortest of %.15g .. %.17g that reads back as the same number; NaN,
 * Infinity, -Infinity. Returns dst. */
const char *value_text_print_double(double v, char dst[VALUE_TEXT_DOUBLE_SIZE]);

/* The same of %.6g .. %.9g. */
const char *value_text_print_float(float v, char dst[VALUE_TEXT_DOUBLE_SIZE]);
/* In the largest unit without a rest: "36h", "30d". Returns dst. */
const char *value_text_print_duration(uint64_t ms, char dst[VALUE_TEXT_DURATION_SIZE]);
void value_text_print_bytes(struct bytes v, struct buf *out); /* appends */

/* As value_type_find(), with a greatest size after the name: "varchar(100)". Without one, *size_max
 * is 0. */
enum value_type value_text_sized_type(struct bytes name, uint32_t *size_max);

#endif
