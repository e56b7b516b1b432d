/* SPDX-License-Identifier: Apache-2.0 */
/* Adds and compares the values of a long numeric column, which storage has as text:
 *
 *   [-] digit ... [. digit ...]  |  NaN  |  Infinity  |  -Infinity
 *
 * The rules are those of SQL. NaN is the greatest value, and a sum has the larger of the two scales.
 * Any other text counts as NaN. Any thread. */
#ifndef TIDEMARK_TSDB_CORE_LONG_NUMERIC_H
#define TIDEMARK_TSDB_CORE_LONG_NUMERIC_H

#include "base/bytes.h"

/* On each side of the point. It leaves room for any sum of the numbers that SQL takes. */
enum { LONG_NUMERIC_DIGITS_MAX = 1024 };

bool long_numeric_is_valid(struct bytes text);
int long_numeric_compare(struct bytes a, struct bytes b); /* like memcmp */
/* Replaces the text in 'sum'. With too many digits it becomes NaN. */
void long_numeric_add(struct buf *sum, struct bytes more);

#endif
