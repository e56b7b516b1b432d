/* SPDX-License-Identifier: Apache-2.0 */
/* Durations as users write them in flags, options, settings and statements: one or more pairs of
 * a number and a unit, which are added up. docs/reference/durations.md lists the units.
 *
 *   500ms   1m30s   10min   1.5 h   2w   30 days
 *
 * The log holds durations only as numbers or in the narrower form of tsdb/settings/settings.h, so
 * this grammar can grow without a cluster version. */
#ifndef TIDEMARK_BASE_TEXT_DURATION_H
#define TIDEMARK_BASE_TEXT_DURATION_H

#include "base/bytes.h"

/* The parsing options that differ between callers. */
struct duration_rules {
    uint64_t ms_max;
    const char *bare_unit; /* the default unit; if NULL, only 0 may omit its unit */
    bool capital_m;        /* "6M" is six minutes; otherwise refused, since it may mean months */
    bool nearest;          /* round to the nearest millisecond instead of up */
};

enum { DURATION_TEXT_SIZE = 24, DURATION_WARNING_SIZE = 200 };

/* Parses and consumes a duration, and the spaces after it, at the start of *text. Returns false
 * and changes nothing if the duration is invalid or exceeds rules.ms_max. */
bool duration_take(struct bytes *text, struct duration_rules rules, uint64_t *ms);
/* Like duration_take(), but the whole text must be a duration. */
bool duration_parse(const char *text, struct duration_rules rules, uint64_t *ms);
/* If the text is a duration with the unit M, writes a warning that names "mon", and returns true. */
bool duration_warn_of_capital_m(struct bytes text, char warning[DURATION_WARNING_SIZE]);

/* Prints one number, in the largest unit up to days that divides it: "90s". Returns dst. */
const char *duration_print(uint64_t ms, char dst[DURATION_TEXT_SIZE]);
/* Like duration_print(), but in the style of PostgreSQL's SHOW: "10min", and "0" for zero. */
const char *duration_print_postgres(uint64_t ms, char dst[DURATION_TEXT_SIZE]);

#endif
