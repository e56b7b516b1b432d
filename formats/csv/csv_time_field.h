/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the field of a CSV file that holds the time, or the fields that hold its parts.
 *
 * The first of these rules that applies decides:
 *
 *   1. the fields that the user named
 *   2. a field that is named like the table's time column or "time", and holds times
 *   3. fields named year, month, day, hour and so on, unless the first field holds times
 *   4. a field with such a name as in rule 2 that holds any numbers
 *   5. the field whose values are dates, or epoch times between 1990 and 2100
 *
 * A date is joined with a field named "time" or "hour" that holds the time of day. No rule
 * takes a field only because it is the first. */
#ifndef TIDEMARK_CSV_CSV_TIME_FIELD_H
#define TIDEMARK_CSV_CSV_TIME_FIELD_H

#include <stddef.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/csv_column.h"
#include "csv/csv_time.h"

struct csv_time_search {
    char *const *names;               /* the field names in the file; "" for an unnamed field */
    const struct csv_column *columns; /* a role or a type shows that a field has another use */
    size_t count;
    const struct csv_sample *sample;
    const struct csv_options *options;
    struct buf *notes;
};

/* Sets the fields of *out, and its format as the options give it. ERR_INVALID: no field
 * holds times, or several do. */
MUST_CHECK enum err_code csv_time_field_find(const struct csv_time_search *s, struct csv_time *out,
                                             struct err *e);

#endif
