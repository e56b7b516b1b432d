/* SPDX-License-Identifier: Apache-2.0 */
/* The unit of a table's stored times.
 *
 *   type of the time column     unit
 *   timestamp[tz]               that of the table's precision
 *   date                        a day
 *   smallint, integer, bigint   the one that the table declares, or none
 *
 * Every unit counts from 1970 in UTC. A time without a unit only orders the rows. It has no age, so
 * such rows neither expire nor become cold. Only a hypertable has a time that is no timestamp, from
 * cluster version 4 on. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_TIME_UNIT_H
#define TIDEMARK_TSDB_CATALOG_TIME_UNIT_H

#include "tsdb/catalog/table.h"

/* Returns whether the time column is an integer or a date. False for a table without a time
 * column. */
bool table_has_counted_time(const struct table *t);
bool table_has_integer_time(const struct table *t);

/* Returns the nanoseconds per unit of a timestamp with 3, 6 or 9 fractional digits. */
static inline int64_t time_unit_of_precision(uint32_t precision)
{
    return precision == 3 ? 1000000 : (precision == 6 ? 1000 : 1);
}

/* Returns the unit of the table's time column in nanoseconds, or 0 if it has no unit. The table
 * must have a time column. */
int64_t table_time_unit_ns(const struct table *t);
/* Returns ERR_STATE if the table's time has no unit. The message begins with 'what' and explains
 * how to declare a unit. */
MUST_CHECK enum err_code table_need_time_unit(const struct table *t, const char *what,
                                              struct err *e);

/* The units that a table can declare. */
#define TIME_UNIT_NAMES "'d', 's', 'ms', 'us' or 'ns'"
int64_t time_unit_find(const char *name); /* in nanoseconds; 0 for an unknown name */
/* NULL if this is not a unit that a table can declare. */
const char *time_unit_name(int64_t unit_ns);

#endif
