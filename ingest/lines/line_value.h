/* SPDX-License-Identifier: Apache-2.0 */
/* Converts line protocol values (proto/influx/line_protocol.h) to column types:
 *
 *   float              DOUBLE, or the nearest FLOAT
 *   integer, unsigned  INT64, UINT64, INT32, INT16, TIMESTAMP, if it is in their range;
 *                      DOUBLE and FLOAT, if they hold it exactly
 *   boolean            BOOL
 *   text               STRING if it is UTF-8, BYTES
 *
 * Everything else is a conflict. That includes a float without a fraction for a column of integers,
 * because the sender's next value probably has one. */
#ifndef TIDEMARK_TSDB_LINES_LINE_VALUE_H
#define TIDEMARK_TSDB_LINES_LINE_VALUE_H

#include "base/err.h"
#include "proto/influx/line_protocol.h"
#include "tsdb/core/value.h"

/* The type of a new column. */
enum value_type line_value_type(enum line_type type);

/* Whether a column of that type takes this kind of value. */
bool line_value_matches(enum value_type type, const struct line_field *f);

/* Converts the field's value in place to the column's type. Its text must already be unescaped.
 * ERR_INVALID, ERR_RANGE: the column cannot hold the value. */
MUST_CHECK enum err_code line_value_convert(enum value_type type, uint32_t size_max,
                                            struct line_field *field, struct err *e);

/* Returns the nanoseconds per time unit at the given precision. */
int64_t line_value_unit(uint32_t precision);
/* Converts a time to nanoseconds, from the unit that InfluxDB 3 infers from its size. */
int64_t line_value_guess_ns(int64_t time);
/* Converts a time from 'unit_ns' to the table's unit. ERR_RANGE: it overflows. ERR_INVALID: the
 * conversion would be inexact. */
MUST_CHECK enum err_code line_value_time(int64_t time, int64_t unit_ns, int64_t table_unit_ns,
                                         int64_t *out, struct err *e);

#endif
