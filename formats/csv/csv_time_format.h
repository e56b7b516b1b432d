/* SPDX-License-Identifier: Apache-2.0 */
/* Detects the format and the precision of the times in a sample.
 *
 * The format that reads the most rows wins. If two formats read the sample as different
 * times, as with 04/07/2026, the file is refused and the error names both. */
#ifndef TIDEMARK_CSV_CSV_TIME_FORMAT_H
#define TIDEMARK_CSV_CSV_TIME_FORMAT_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/csv_options.h"
#include "csv/csv_sample.h"
#include "csv/csv_time.h"

/* What kind of time a cell looks like. */
enum csv_time_look {
    CSV_LOOKS_OTHER,
    CSV_LOOKS_NUMBER, /* a time only if the user or the field's name says so */
    CSV_LOOKS_EPOCH,  /* a number of seconds or smaller units that falls in 1990 to 2100 */
    CSV_LOOKS_DATE,   /* with or without a time of day */
    CSV_LOOKS_CLOCK,  /* a time of day alone */
    CSV_LOOKS_COUNT
};

/* With a format that the user gave, a text is a date if and only if that format reads it. */
enum csv_time_look csv_time_format_look(const struct time_format *given, struct bytes text);

/* Sets the format and the precision of 't', whose fields are chosen and have the name 'name'.
 * A format other than TIME_AUTO stays. Removes the rows without a readable time from the sample.
 * Appends a description of the format to 'about'. ERR_INVALID: ambiguous, or no time at all. */
MUST_CHECK enum err_code csv_time_format_detect(struct csv_time *t, const char *name,
                                                struct csv_sample *sample,
                                                const struct csv_options *options,
                                                struct buf *about, struct err *e);

#endif
