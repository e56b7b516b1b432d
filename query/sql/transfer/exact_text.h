/* SPDX-License-Identifier: Apache-2.0 */
/* Lossless text forms of stored 64-bit values (tsdb/query/scan_batch.h).
 *
 * Most values have the form that SQL reads. SQL has no exact form for these two:
 *
 *   NaN(0xfff8000000000001)   a NaN other than the default one, with all its bits
 *   9223372036854775807ms     a time outside the years 1 to 9999, or at precision 9 outside the
 *                             years 1687 to 2252, in ms, us or ns since 1970 */
#ifndef TIDEMARK_SQL_TRANSFER_EXACT_TEXT_H
#define TIDEMARK_SQL_TRANSFER_EXACT_TEXT_H

#include "base/bytes.h"
#include "proto/value_type.h"

enum { EXACT_TEXT_SIZE = 48, EXACT_DATE_SIZE = 11 };

/* Initialize it with only 'precision' set. */
struct exact_printer {
    uint32_t precision; /* fractional digits of times: 3, 6 or 9 */
    int64_t day;        /* the day whose text is cached in 'date', unless 'date' is empty */
    uint8_t date[EXACT_DATE_SIZE];
};

/* Returns the size of the text, which has no terminator. The type is not a string or bytes. */
size_t exact_text_print(struct exact_printer *p, enum value_type type, uint64_t word,
                        uint8_t out[EXACT_TEXT_SIZE]);
/* Parses NaN(0x...), a time with a unit suffix, and the usual forms of uint64 and float32. Returns
 * false for any other text, which is left to SQL's input function. */
bool exact_text_read(enum value_type type, uint32_t precision, struct bytes text, uint64_t *word);

#endif
