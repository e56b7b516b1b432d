/* SPDX-License-Identifier: Apache-2.0 */
/* Numbers as spreadsheets write them, and the markers that stand for a missing value.
 *
 * A number may have a decimal point or a decimal comma, and a Unicode minus. Its
 * thousands may be separated by the other mark, by a space or by an apostrophe. This
 * module rewrites such a number in the plain form that value_text.h reads. */
#ifndef TIDEMARK_CSV_CSV_NUMBER_H
#define TIDEMARK_CSV_CSV_NUMBER_H

#include <stdbool.h>

#include "base/bytes.h"
#include "csv/value_text.h"

enum csv_decimal {
    CSV_DECIMAL_PLAIN,  /* a point, but 1,234 is refused: nothing has shown what commas mean */
    CSV_DECIMAL_POINT,  /* 1,234.5 */
    CSV_DECIMAL_COMMA,  /* 1.234,5 */
    CSV_DECIMAL_EITHER, /* both, but 1,234 and 1.234 are refused */
};

/* Which decimal marks make a text a number. */
enum csv_number_form {
    CSV_NUMBER_NONE,
    CSV_NUMBER_NEUTRAL,    /* 12: it has no mark */
    CSV_NUMBER_POINT,      /* 1.5 and 1,234,567 */
    CSV_NUMBER_COMMA,      /* 1,5 and 1.234.567 */
    CSV_NUMBER_OPEN_POINT, /* 1.234: both, with different values */
    CSV_NUMBER_OPEN_COMMA, /* 1,234: likewise */
    CSV_NUMBER_FORM_COUNT
};

enum { CSV_NUMBER_SIZE = VALUE_TEXT_NUMBER_SIZE_MAX };

enum csv_number_form csv_number_form(struct bytes text);

/* The plain form of the number. *plain points into 'text' or 'dst'. False: 'text' is no
 * number with that decimal mark. */
bool csv_number_plain(struct bytes text, enum csv_decimal decimal, char dst[CSV_NUMBER_SIZE],
                      struct bytes *plain);

/* Whether the text is a common marker for a missing value, such as NA, null or #DIV/0!. */
bool csv_number_is_marker(struct bytes text);

/* What a plain number would lose in a numeric column. */
bool csv_number_has_leading_zero(struct bytes plain); /* 007 is a name */
bool csv_number_is_rounded(struct bytes plain);       /* a whole number that no double equals */

#endif
