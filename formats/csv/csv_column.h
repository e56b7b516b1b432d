/* SPDX-License-Identifier: Apache-2.0 */
/* One field of a CSV file as a column: detects its type and decimal mark, and rewrites its
 * values in the plain form that value_text.h reads.
 *
 * Numbers are double, so that a later 1.5 fits. Whole numbers that a double would round are
 * int64. The words true and false are bool. A number that would lose a digit (007) makes the
 * column text. Markers such as NA are null in every column that is not text. A column that
 * holds mostly numbers and some other text is refused.
 *
 * A column's own numbers show its decimal mark. If they do not (1,234), the other columns
 * decide. If those do not either, a point is a decimal point if the separator is a comma or
 * was given by the user. All other cases are refused. */
#ifndef TIDEMARK_CSV_CSV_COLUMN_H
#define TIDEMARK_CSV_CSV_COLUMN_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/csv_name.h"
#include "csv/csv_number.h"
#include "csv/csv_options.h"
#include "csv/csv_rows.h"
#include "csv/csv_sample.h"
#include "proto/value_type.h"

enum csv_role {
    CSV_ROLE_VALUE,
    CSV_ROLE_TAG,
    CSV_ROLE_TIME, /* the time, or a part of it */
    CSV_ROLE_SKIPPED,
    CSV_ROLE_EMPTY, /* the field has no name and, so far, no value */
};

struct csv_column {
    char *name; /* owned */
    enum csv_role role;
    enum value_type type;  /* 0: to be detected, or the table lacks the column */
    const char *type_name; /* the type's name in the target table */
    bool guessed;          /* the type comes from the sample */
    bool has_empty;        /* the sample has an empty cell in this column */
    enum csv_decimal decimal;
    struct csv_tally markers; /* missing-value markers, such as NA, read as null so far */
    struct csv_shown marker;  /* the first such marker */
};

struct csv_column_input {
    const struct csv_sample *sample;
    const struct csv_options *options;
    char separator;
};

/* Detects the types and decimal marks of the value and tag columns. Types are guessed only for a
 * new table. Appends lines to 'notes'. ERR_INVALID names a cell and the flag that settles it. */
MUST_CHECK enum err_code csv_column_detect(struct csv_column *columns, size_t count,
                                           struct csv_column_input input, struct buf *notes,
                                           struct err *e);

/* Normalizes a non-empty field of a non-text column. The new text may point into 'dst'. An invalid
 * value may be left unchanged for the caller to reject. ERR_INVALID: the value contradicts the
 * detected format. */
MUST_CHECK enum err_code csv_column_clean(struct csv_column *c, const struct csv_options *options,
                                          uint64_t line, struct csv_field *field,
                                          char dst[CSV_NUMBER_SIZE], struct err *e);

static inline bool csv_column_is_stored(const struct csv_column *c)
{
    return c->role == CSV_ROLE_VALUE || c->role == CSV_ROLE_TAG;
}

#endif
