/* SPDX-License-Identifier: Apache-2.0 */
/* Reads times. A time is a number of units since 1970 UTC; the
 * precision of a table says which: 0 seconds, 3 milli-, 6 micro-, 9 nanoseconds.
 *
 *   auto      a whole number: seconds, or milli-, micro-, nanoseconds, by its size;
 *             else as rfc3339. What may be a date without its signs, 20260101 or
 *             20260101143000, is refused
 *   epoch_s, epoch_ms, epoch_us, epoch_ns    a number in that unit; it may have a fraction
 *   rfc3339   2014-02-14T14:30:00.5+01:00; a blank for the T, no seconds, no time
 *             and no zone are fine too
 *   ymd, dmy, mdy    the common spellings (time_moment.h), with the date in that order
 *   serial    days since 1899-12-30, as spreadsheets count; rounded to milliseconds
 *   a pattern such as "%d/%b/%Y %H:%M:%S" (time_moment.h)
 *
 * A date without an offset is local time in the format's zone, which is UTC by default.
 *
 * Years may have a sign and more than four digits, so that every time that can be
 * stored can be printed and read back. A time finer than the precision is
 * refused, never rounded: rounding could make two rows one. */
#ifndef TIDEMARK_CSV_TIME_TEXT_H
#define TIDEMARK_CSV_TIME_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "csv/time_moment.h"
#include "io/time_zone.h"

enum { TIME_TEXT_PATTERN_SIZE = TIME_MOMENT_PATTERN_SIZE };

enum time_kind {
    TIME_AUTO,
    TIME_EPOCH_S,
    TIME_EPOCH_MS,
    TIME_EPOCH_US,
    TIME_EPOCH_NS,
    TIME_RFC3339,
    TIME_YMD, /* these three are in the order of enum time_order */
    TIME_DMY,
    TIME_MDY,
    TIME_SERIAL,
    TIME_PATTERN,
};

/* Which of its two readings a local time gets when a clock change skips or repeats it. */
enum time_choice { TIME_CHOICE_REFUSE, TIME_CHOICE_EARLIER, TIME_CHOICE_LATER };

struct time_format {
    enum time_kind kind;
    char pattern[TIME_TEXT_PATTERN_SIZE];
    bool short_dates; /* auto: 2026 and 202601 are refused, too; in a file they are small numbers */
    const struct time_zone *zone; /* borrowed; NULL: UTC */
    enum time_choice choice;
};

/* ERR_INVALID: neither a name of the list above nor a usable pattern. */
MUST_CHECK enum err_code time_text_format(const char *text, struct time_format *out, struct err *e);

/* An IANA name, or an offset such as +02:00. The caller owns *out. Errors as time_zone_open(). */
MUST_CHECK enum err_code time_text_open_zone(struct io *io, const char *name,
                                             struct time_zone **out, struct err *e);

/* The text that time_text_format() reads as this format. */
const char *time_text_format_name(const struct time_format *format);

/* ERR_INVALID: not such a time; ERR_RANGE: it can't be held, or is finer than the
 * precision; ERR_STATE: a clock change skips or repeats it, and the choice is to refuse. */
MUST_CHECK enum err_code time_text_parse(const struct time_format *format, struct bytes text,
                                         unsigned precision, int64_t *out, struct err *e);

/* Digits of a second that the form of such a time has, though they may be zeros: 0, 3, 6 or 9. */
unsigned time_text_digits(const struct time_format *format, struct bytes text);

/* The unit that 'auto' takes a whole number for. TIME_AUTO: the text is none, its unit is said, or
 * it is 0, which has none. */
enum time_kind time_text_unit(const struct time_format *format, struct bytes text);

#endif
