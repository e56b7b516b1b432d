/* SPDX-License-Identifier: Apache-2.0 */
/* The names of units and fields that extract() and date_trunc() take. */
#ifndef TIDEMARK_SQL_FUNCTIONS_TIME_SQL_TIME_UNIT_H
#define TIDEMARK_SQL_FUNCTIONS_TIME_SQL_TIME_UNIT_H

#include "sql/types/sql_type.h"

enum sql_time_unit {
    SQL_UNIT_MICROSECOND, /* the units up to SQL_UNIT_MILLENNIUM are in ascending order of size */
    SQL_UNIT_MILLISECOND,
    SQL_UNIT_SECOND,
    SQL_UNIT_MINUTE,
    SQL_UNIT_HOUR,
    SQL_UNIT_DAY,
    SQL_UNIT_WEEK,
    SQL_UNIT_MONTH,
    SQL_UNIT_QUARTER,
    SQL_UNIT_YEAR,
    SQL_UNIT_DECADE,
    SQL_UNIT_CENTURY,
    SQL_UNIT_MILLENNIUM,
    SQL_UNIT_ZONE,
    SQL_UNIT_ZONE_HOUR,
    SQL_UNIT_ZONE_MINUTE,
    SQL_UNIT_EPOCH, /* this and the following fields are valid only in extract() */
    SQL_UNIT_DOW,
    SQL_UNIT_ISODOW,
    SQL_UNIT_DOY,
    SQL_UNIT_ISOYEAR,
    SQL_UNIT_JULIAN,
    SQL_UNIT_UNKNOWN,
};

/* Accepts PostgreSQL's plurals and abbreviations, in any letter case. */
enum sql_time_unit sql_time_unit_of(struct bytes name);
/* Fails for a unit that a type does not have: with 0A000 if it is 'known', else with 22023. */
bool sql_time_unit_fail(struct sql_context *c, struct bytes name, enum sql_type type, bool known);
/* The length of a unit up to a week in nanoseconds, and of a larger one in months. */
int64_t sql_time_unit_length(enum sql_time_unit unit);

#endif
