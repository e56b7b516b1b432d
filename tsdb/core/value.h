/* SPDX-License-Identifier: Apache-2.0 */
/* Validates names, and converts tag values between their text form and their stored form. */
#ifndef TIDEMARK_TSDB_CORE_VALUE_H
#define TIDEMARK_TSDB_CORE_VALUE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "proto/value_type.h"

/* Validates a schema name: 1 to 255 bytes of UTF-8 without control characters. Fails with
 * ERR_INVALID, and uses 'what' in the message. schema_rules.h adds the rules for databases and for
 * cluster version 1. */
MUST_CHECK enum err_code value_check_name(const char *what, struct bytes name, struct err *e);
/* ERR_RANGE: a valid string has more characters than 'count_max'. 0 is no limit. */
MUST_CHECK enum err_code value_check_characters(struct bytes text, uint32_t count_max,
                                                struct err *e);

/* Parses a tag value from the API's text form, and appends its stored form. ERR_INVALID, ERR_RANGE:
 * the text is not a value of the type, or a STRING or BYTES value exceeds 'size_max' bytes.
 *
 *   bool                            true, false                 1 byte
 *   whole numbers, timestamp        -?[0-9]+                    8 bytes, for every width
 *   float, double                   -1.5, 2e-3; finite          8 bytes, the bits of a double;
 *                                                               -0 is 0
 *   string                          UTF-8                       itself
 *   bytes                           \x and hex digits           the decoded bytes */
MUST_CHECK enum err_code value_parse_tag(enum value_type type, size_t size_max, struct bytes text,
                                         struct buf *stored, struct err *e);
/* Appends the text form of a stored tag value. Returns false if 'stored' is invalid for the
 * type. */
bool value_print_tag(enum value_type type, struct bytes stored, struct buf *text);
/* Converts a valid stored tag of a fixed-size type to the 64-bit word that a column would hold. */
uint64_t value_word_of_tag(enum value_type type, struct bytes stored);

#endif
