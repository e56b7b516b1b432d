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
    CSV_DECIMAL_PLAIN,  /* decimal point; 1,234 is rejected as ambiguous */
    CSV_DECIMAL_POINT,  /* as in 1,234.5 */
    CSV_DECIMAL_COMMA,  /* as in 1.234,5 */
    CSV_DECIMAL_EITHER, /* point or comma; the ambiguous 1,234 and 1.234 are rejected */
};

/* Which decimal marks make a text a number. */
enum csv_number_form {
    CSV_NUMBER_NONE,
    CSV_NUMBER_NEUTRAL,    /* no decimal mark, as in 12 */
    CSV_NUMBER_POINT,      /* valid only with a decimal point: 1.5 or 1,234,567 */
    CSV_NUMBER_COMMA,      /* valid only with a decimal comma: 1,5 or 1.234.567 */
    CSV_NUMBER_OPEN_POINT, /* 1.234: the point may mark decimals or thousands */
    CSV_NUMBER_OPEN_COMMA, /* 1,234: the comma may mark decimals or thousands */
    CSV_NUMBER_FORM_COUNT
};

enum { CSV_NUMBER_SIZE = VALUE_TEXT_NUMBER_SIZE_MAX };

enum csv_number_form csv_number_form(struct bytes text);

/* Rewrites a number with a decimal point and without thousands separators. *plain points into
 * 'text' or 'dst'. Returns false if 'text' is not a number with that decimal mark. */
bool csv_number_plain(struct bytes text, enum csv_decimal decimal, char dst[CSV_NUMBER_SIZE],
                      struct bytes *plain);

/* Whether the text is a common marker for a missing value, such as NA, null or #DIV/0!. */
bool csv_number_is_marker(struct bytes text);

/* These detect numbers that would lose information in a numeric column. */
bool csv_number_has_leading_zero(struct bytes plain); /* such as the identifier 007 */
bool csv_number_is_rounded(struct bytes plain); /* an integer that a double cannot hold exactly */

#endif
