/* SPDX-License-Identifier: Apache-2.0 */
/* Time zones of the IANA database, read from the system's tzdata package.
 *
 * A zone is one TZif file (RFC 8536): a table of past clock changes, and a POSIX
 * TZ rule for all times after the table.
 *
 * Times are seconds since 1970. A local time is the wall-clock reading counted in
 * the same way, so local = UTC + offset. Leap seconds are not counted.
 *
 * A zone never changes after it is opened, so any number of threads may use it at
 * once. The module keeps no global state and ignores the variable TZ. */
#ifndef TIDEMARK_IO_TIME_ZONE_H
#define TIDEMARK_IO_TIME_ZONE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "io/io.h"

#define TIME_ZONE_DIRECTORY "/usr/share/zoneinfo"
/* The conversions accept times between minus and plus this many seconds. */
#define TIME_ZONE_SECONDS_MAX (INT64_C(1) << 60)

enum { TIME_ZONE_NAME_SIZE_MAX = 127 };

struct time_zone;

/* Opens a zone by its IANA name in any letter case ("europe/berlin"). "UTC", "GMT" and
 * "Z" need no file. An old name without a file, such as "Asia/Calcutta", follows its link
 * in tzdata.zi. A name cannot reach a file outside TIME_ZONE_DIRECTORY. The caller
 * owns *out. ERR_NOT_FOUND: there is no such zone, or tzdata is not installed. */
MUST_CHECK enum err_code time_zone_open(struct io *io, const char *name, struct time_zone **out,
                                        struct err *e);
/* Creates a zone from the bytes of a TZif file. Returns ERR_CORRUPT for a malformed file, and
 * ERR_UNSUPPORTED for a file with leap seconds. */
MUST_CHECK enum err_code time_zone_parse(const char *name, struct bytes file,
                                         struct time_zone **out, struct err *e);
/* A zone that is always 'offset_s' east of Greenwich, by at most 26 hours. */
struct time_zone *time_zone_fixed(const char *name, int32_t offset_s);
/* A zone from a POSIX TZ rule, whose offsets count westwards: "UTC+3", "<+03>-03" or
 * "CET-1CEST,M3.5.0,M10.5.0/3". Summer time without dates follows today's rule of the United
 * States. The zone's name is the rule in capitals. Returns NULL for an invalid rule. */
struct time_zone *time_zone_of_rule(const char *text);
/* Turns a zone into the zone of an abbreviation, such as MSK, and renames it. If the zone ever
 * used the abbreviation, all clock changes to other abbreviations are removed. */
void time_zone_narrow(struct time_zone *z, const char *abbreviation);
void time_zone_close(struct time_zone *z); /* NULL is fine */

/* Borrows the zone for the call. Returns false to stop. */
typedef bool time_zone_visitor(void *context, const struct time_zone *z);
/* Visits each installed zone under each of its names. */
MUST_CHECK enum err_code time_zone_each(struct io *io, time_zone_visitor *visit, void *context,
                                        struct err *e);

const char *time_zone_name(const struct time_zone *z); /* as tzdata spells it */

/* UTC to local: the seconds to add to 'utc_s'. */
int32_t time_zone_offset(const struct time_zone *z, int64_t utc_s);

struct time_zone_label {
    char abbreviation[7]; /* "CEST", "+0545" */
    bool is_summer;
};

struct time_zone_label time_zone_label(const struct time_zone *z, int64_t utc_s);

/* A span of time without a clock change. The next span may have the same offset. */
struct time_zone_period {
    int64_t start_s; /* INT64_MIN if unbounded */
    int64_t end_s;   /* exclusive; INT64_MAX if unbounded */
    int32_t offset_s;
    struct time_zone_label label;
};

struct time_zone_period time_zone_period_at(const struct time_zone *z, int64_t utc_s);

/* Whether the offset is the same at all times. */
bool time_zone_is_fixed(const struct time_zone *z);
/* A divisor of a day, in seconds, that also divides each offset and the time of each clock change
 * from 'since_s' on. */
int32_t time_zone_grain(const struct time_zone *z, int64_t since_s);

enum time_zone_match {
    TIME_ZONE_UNIQUE,
    TIME_ZONE_SKIPPED,  /* the clocks jumped forward over this local time */
    TIME_ZONE_REPEATED, /* the clocks went back and showed it twice */
};

/* 'before_s' is the UTC time by the offset in force before the clock change, and
 * 'after_s' by the offset after it. They are equal for a unique time. For a repeated
 * time 'before_s' is the first occurrence. PostgreSQL takes 'before_s' for a skipped
 * time and 'after_s' for a repeated one. */
struct time_zone_utc {
    enum time_zone_match match;
    int64_t before_s;
    int64_t after_s;
};

/* Local to UTC. */
struct time_zone_utc time_zone_to_utc(const struct time_zone *z, int64_t local_s);

#endif
