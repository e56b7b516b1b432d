/* SPDX-License-Identifier: Apache-2.0 */
/* Reads times. A time is a number of units since 1970 UTC; the precision of a table says which: 0
 * seconds, 3 milli-, 6 micro-, 9 nanoseconds.
 *
 *   auto      a whole number: seconds, or milli-, micro-, nanoseconds, by its size;
 *             else as rfc3339. What may be a date without separators, 20260101 or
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
 * Years may have a sign and more than four digits, so that every time that can be stored can be
 * printed and read back. A time finer than the precision is refused, never rounded: rounding could
 * merge two distinct rows. */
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
    TIME_YMD, /* YMD, DMY and MDY are in the order of enum time_order */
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
    /* With TIME_AUTO, also reject 2026 and 202601 as ambiguous. Off for files, where they are just
     * small numbers. */
    bool short_dates;
    const struct time_zone *zone; /* borrowed; NULL: UTC */
    enum time_choice choice;
};

/* Parses a format name, such as "epoch_ms", or a pattern. Returns ERR_INVALID for anything else. */
MUST_CHECK enum err_code time_text_format(const char *text, struct time_format *out, struct err *e);

/* Opens a time zone by its IANA name, or by an offset such as +02:00. The caller owns *out. Errors
 * as time_zone_open(). */
MUST_CHECK enum err_code time_text_open_zone(struct io *io, const char *name,
                                             struct time_zone **out, struct err *e);

/* The text that time_text_format() reads as this format. */
const char *time_text_format_name(const struct time_format *format);

/* Parses a time into units of 'precision'. ERR_INVALID: it does not match the format. ERR_RANGE: it
 * is out of range, or finer than the precision. ERR_STATE: a clock change skips or repeats it, and
 * the choice is TIME_CHOICE_REFUSE. */
MUST_CHECK enum err_code time_text_parse(const struct time_format *format, struct bytes text,
                                         unsigned precision, int64_t *out, struct err *e);

/* Returns the precision in which a time is written, counting trailing zeros: 0, 3, 6 or 9 digits of
 * a second. */
unsigned time_text_digits(const struct time_format *format, struct bytes text);

/* Returns the epoch unit that the format "auto" infers for an integer. Returns TIME_AUTO for
 * another format, a non-integer, or 0. */
enum time_kind time_text_unit(const struct time_format *format, struct bytes text);

#endif
