/* SPDX-License-Identifier: Apache-2.0 */
/* The bytes of stored states (sql_state.h), and what an aggregate provides to have them.
 *
 * Columns of summaries keep these bytes, so a layout never changes. A new one gets a new version, and
 * the old one stays readable. Whoever stores a state protects it with a checksum.
 *
 *   state     format u8 | version u8, which is 1 | body         no rows: the body is empty
 *
 * Numbers are little-endian. A varint is LEB128. 'signed' is a zigzag varint of up to 128 bits.
 * A count is a varint from 1 to 2^53. A time is 'signed', and a code of sql_time.h.
 *
 *   value     by the storage of its type:
 *     integer   signed                     real      f64
 *     text      size varint | the binary form of sql_binary.h
 *     numeric   0 positive, 1 negative, 2 infinity, 3 -infinity, 4 NaN: u8 | if it is finite:
 *               scale varint | limb count varint | limb u32 in base 10^9, the lowest first ...
 *     interval  months signed | days signed | nanoseconds signed
 *     array     first subscript signed | item count varint | (is null u8 | [value]) ...
 *   point     time | f64
 *   moments   sum f64 | sum of the squared deviations from the mean f64
 *   powers    sum f64 | mean f64 | sums of the 2nd, 3rd and 4th powers of the deviations, f64 each
 *
 * The bodies:
 *
 *   COUNT         count
 *   SUM           count | the sum: signed for integers, f64 for floats, else a value
 *   CHOICE        value
 *   KEYED_CHOICE  key value | is null u8 | [value]
 *   REAL_SPREAD   count | moments
 *   WHOLE_SPREAD  count | sum signed | sums of the low and of the high 64 bits of the squares, signed
 *   EXACT_SPREAD  count | sum value | sum of the squares value
 *   PAIRS         count | moments of y | moments of x | sum of the products of the deviations f64
 *   HISTOGRAM     lower f64 | upper f64, both NaN if unknown | item count varint | item varint ...
 *   TIME_RANGE    first time | last time | unit in nanoseconds f64
 *   TIME_WEIGHT   1 linear, 2 LOCF: u8 | first point | last point | integral over nanoseconds f64
 *   COUNTER       count | resets varint | changes varint | sum of the values before resets f64 |
 *                 the first, second, last but one and last point
 *   STATS_1D      count | powers
 *   STATS_2D      count | powers of y | powers of x | sum of the products of the deviations f64
 *   CANDLESTICK   open point | high, low and close: each its time minus that of open, signed, and
 *                 f64 | has volume u8 | [volume f64 | sum of price * volume f64]
 *   UDDSKETCH     see summaries/sql_sketch.h
 *   HYPERLOGLOG   see summaries/hyperloglog.c
 *   GAUGE         as COUNTER, without resets
 *   STATE_AGG     see summaries/state_agg.c */
#ifndef TIDEMARK_SQL_FUNCTIONS_SQL_STATE_FORMAT_H
#define TIDEMARK_SQL_FUNCTIONS_SQL_STATE_FORMAT_H

#include "sql/functions/sql_state.h"
#include "sql/types/sql_numeric.h"

enum sql_state_format {
    SQL_FORMAT_COUNT = 1,
    SQL_FORMAT_SUM = 2,
    SQL_FORMAT_CHOICE = 3,
    SQL_FORMAT_KEYED_CHOICE = 4,
    SQL_FORMAT_REAL_SPREAD = 5,
    SQL_FORMAT_WHOLE_SPREAD = 6,
    SQL_FORMAT_EXACT_SPREAD = 7,
    SQL_FORMAT_PAIRS = 8,
    SQL_FORMAT_HISTOGRAM = 9,
    SQL_FORMAT_TIME_RANGE = 10,
    SQL_FORMAT_TIME_WEIGHT = 11,
    SQL_FORMAT_COUNTER = 12,
    SQL_FORMAT_STATS_1D = 13,
    SQL_FORMAT_STATS_2D = 14,
    SQL_FORMAT_CANDLESTICK = 15,
    SQL_FORMAT_UDDSKETCH = 16,
    SQL_FORMAT_HYPERLOGLOG = 17,
    SQL_FORMAT_GAUGE = 18,
    SQL_FORMAT_STATE_AGG = 19,
};

enum { SQL_STATE_VERSION = 1, SQL_STATE_HEADER_SIZE = 2 };

#define SQL_STATE_COUNT_MAX (INT64_C(1) << 53)

struct sql_state_codec {
    enum sql_state_format format;
    bool is_shared; /* the state does not depend on the variant of the function */
    /* The state stores argument values, so record arguments are not supported. */
    bool keeps_arguments;
    bool needs_disjoint_times;
    size_t time_argument; /* index of the time argument, if the call has several arguments */
    /* Appends the encoded state, without its header. */
    void (*encode)(struct sql_call *call, const void *state, struct buf *out);
    /* Merges a non-empty encoded body into 'state'. Sets in->bad if the body is malformed. */
    void (*merge)(struct sql_call *call, void *state, struct cursor *in);
    /* Fills a zeroed state from finished aggregate values. NULL if that is impossible, or if the
     * aggregate returns a summary. */
    void (*restore)(struct sql_call *call, void *state, const struct sql_datum *values);
    /* Lists the values that restore() needs, and returns their number. parts[0] is preset to the
     * call's own result. NULL if only that result is needed. */
    size_t (*parts)(const struct sql_state_call *call, struct sql_state_part *parts);
};

/* Returns a cursor over the body. It is bad if the state has another format or version. */
struct cursor sql_state_body(struct bytes encoded, enum sql_state_format format);
/* Reports a malformed state, unless the statement has already failed. Returns false. */
bool sql_state_fail_malformed(struct sql_call *call);
/* Handles the overflow of a float sum. In a plain aggregate, fails with SQLSTATE 22003 and returns
 * false. In a function from sql_state_function(), returns true and keeps the infinity or NaN,
 * because the state must remain storable. */
bool sql_state_allow_overflow(struct sql_call *call);
/* Fails the statement because the values given to restore() are inconsistent. */
void sql_state_fail_parts(struct sql_call *call);

/* --- fields. A reader that finds a field malformed makes the cursor bad, and returns 0. --- */

void sql_put_real(struct buf *out, double real);
void sql_put_signed(struct buf *out, sql_wide value);
void sql_put_value(struct buf *out, enum sql_type type, union sql_value value);

double sql_read_real(struct cursor *in);
sql_wide sql_read_signed(struct cursor *in, sql_wide magnitude_max);
bool sql_read_flag(struct cursor *in);
/* Reads a row count. Together with the 'held' rows that the state already has, it must not exceed
 * SQL_STATE_COUNT_MAX. */
int64_t sql_read_count(struct cursor *in, int64_t held);
int64_t sql_read_time(struct cursor *in); /* the time may be infinite */
bool sql_is_time_code(sql_wide code);
/* Reads a value into the arena 'a'. The result must not be used if in->bad is set. */
union sql_value sql_read_value(struct cursor *in, struct sql_arena *a, enum sql_type type);

/* Rounds a numeric to a 128-bit integer. Returns false if it is not finite or has more than 34
 * digits. */
bool sql_wide_of_numeric(struct sql_arena *a, const struct sql_numeric *x, sql_wide *out);

#endif
