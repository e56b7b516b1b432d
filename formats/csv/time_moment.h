/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the text of a date and time into its calendar fields.
 *
 * This module knows spellings only. time_text.h turns the fields into a number.
 * Each reader returns false unless the whole text matches. A two-digit year means
 * 1969 to 2068, as in POSIX. Names of months and weekdays are English. */
#ifndef TIDEMARK_CSV_TIME_MOMENT_H
#define TIDEMARK_CSV_TIME_MOMENT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/text/calendar.h"

enum { TIME_MOMENT_PATTERN_SIZE = 64 };

/* The letters that may follow % in a pattern. */
#define TIME_MOMENT_DIRECTIVES "YymbBdejaAHIMSfpzZFT%"

/* The order of year, month and day. */
enum time_order { TIME_ORDER_YMD, TIME_ORDER_DMY, TIME_ORDER_MDY, TIME_ORDER_COUNT };

struct time_moment {
    struct calendar_date date;     /* the day may be past the end of its month */
    unsigned hour, minute, second; /* hour may be 24, and second may be 60 */
    uint32_t nanos;
    unsigned digits; /* number of fractional digits in the text */
    bool has_offset;
    int offset_s;       /* seconds east of UTC */
    bool order_matters; /* the date is three numbers and does not start with a full year */
    bool has_month_name;
};

/* Parses a time like 2014-02-14T14:30:00.5+01:00. A blank may replace the T. The seconds, the time
 * of day and the offset are optional. A year with a sign has five to nine digits. */
bool time_moment_rfc3339(struct bytes text, struct time_moment *out);

/* Parses by a pattern in the style of strptime(). A number needs no leading zero unless it touches
 * another number. Fields that the pattern lacks are those of 1970-01-01 00:00. */
bool time_moment_pattern(const char *pattern, struct bytes text, struct time_moment *out);

/* Parses the common spellings, such as "1/2/24 3:04 PM", "Sat, 14 Mar 2026 10:00:00 GMT" and
 * "20260314T100000Z". 'order' applies where the text itself does not show the order. 'pattern' may
 * be NULL. Otherwise it receives a pattern that describes the text. */
bool time_moment_written(enum time_order order, struct bytes text, struct time_moment *out,
                         char pattern[TIME_MOMENT_PATTERN_SIZE]);

/* Whether the text is a time of day without a date: "9:30", "09:30:00.5", "7 PM". */
bool time_moment_is_clock(struct bytes text);

#endif
