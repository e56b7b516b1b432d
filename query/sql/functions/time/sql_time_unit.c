/* SPDX-License-Identifier: Apache-2.0 */
/* Parses the names of time units and fields, and gives the lengths of the units. */
#include "sql/functions/time/sql_time_unit.h"

#include "base/check.h"
#include "sql/functions/text/sql_chars.h"
#include "sql/types/sql_time.h"

/* PostgreSQL compares only the first ten letters. */
enum { LETTERS = 10 };

static const struct {
    const char *names;
    int64_t length;
} units[SQL_UNIT_UNKNOWN] = {
    [SQL_UNIT_MICROSECOND] = {" microsecon us usec usecs usecond useconds ", 1000},
    [SQL_UNIT_MILLISECOND] = {" millisecon ms msec msecs msecond mseconds ", 1000000},
    [SQL_UNIT_SECOND] = {" second seconds s sec secs ", SQL_SECOND},
    [SQL_UNIT_MINUTE] = {" minute minutes m min mins ", SQL_MINUTE},
    [SQL_UNIT_HOUR] = {" hour hours h hr hrs ", SQL_HOUR},
    [SQL_UNIT_DAY] = {" day days d ", SQL_DAY},
    [SQL_UNIT_WEEK] = {" week weeks w ", 7 * SQL_DAY},
    [SQL_UNIT_MONTH] = {" month months mon mons ", 1},
    [SQL_UNIT_QUARTER] = {" quarter qtr ", 3},
    [SQL_UNIT_YEAR] = {" year years y yr yrs ", 12},
    [SQL_UNIT_DECADE] = {" decade decades dec decs ", 120},
    [SQL_UNIT_CENTURY] = {" century centuries c cent ", 1200},
    [SQL_UNIT_MILLENNIUM] = {" millennium millennia mil mils ", 12000},
    [SQL_UNIT_ZONE] = {" timezone ", 0},
    [SQL_UNIT_ZONE_HOUR] = {" timezone_h ", 0},
    [SQL_UNIT_ZONE_MINUTE] = {" timezone_m ", 0},
    [SQL_UNIT_EPOCH] = {" epoch ", 0},
    [SQL_UNIT_DOW] = {" dow ", 0},
    [SQL_UNIT_ISODOW] = {" isodow ", 0},
    [SQL_UNIT_DOY] = {" doy ", 0},
    [SQL_UNIT_ISOYEAR] = {" isoyear ", 0},
    [SQL_UNIT_JULIAN] = {" julian j jd ", 0},
};

enum sql_time_unit sql_time_unit_of(struct bytes name)
{
    char word[LETTERS + 3] = " ";
    size_t size = name.size < LETTERS ? name.size : LETTERS;
    for (size_t i = 0; i < size; i++) {
        word[i + 1] =
            (char)(name.data[i] == ' ' || name.data[i] >= 0x80 ? '?'
                                                               : sql_char_lower(name.data[i]));
    }
    word[size + 1] = ' ';
    enum sql_time_unit unit = SQL_UNIT_MICROSECOND;
    while (unit < SQL_UNIT_UNKNOWN && strstr(units[unit].names, word) == NULL) {
        unit++;
    }
    return unit;
}

bool sql_time_unit_fail(struct sql_context *c, struct bytes name, enum sql_type type, bool known)
{
    return sql_fail(c, known ? SQLSTATE_FEATURE_NOT_SUPPORTED : SQLSTATE_INVALID_PARAMETER_VALUE,
                    "unit \"%.*s\" not %s for type %s", (int)name.size, (const char *)name.data,
                    known ? "supported" : "recognized", sql_type_name(type));
}

int64_t sql_time_unit_length(enum sql_time_unit unit)
{
    CHECK(unit <= SQL_UNIT_MILLENNIUM);
    return units[unit].length;
}
