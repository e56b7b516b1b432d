/* SPDX-License-Identifier: Apache-2.0 */
/* Determines the time unit of a table, and converts between unit names and nanoseconds. */
#include "tsdb/catalog/time_unit.h"

#include <strings.h>

#define DAY_NS INT64_C(86400000000000)

static const struct {
    const char *names[3];
    int64_t ns;
} units[] = {
    {{"d", "day", "days"}, DAY_NS},
    {{"s", "second", "seconds"}, 1000000000},
    {{"ms", "millisecond", "milliseconds"}, 1000000},
    {{"us", "microsecond", "microseconds"}, 1000},
    {{"ns", "nanosecond", "nanoseconds"}, 1},
};

enum { UNIT_COUNT = sizeof units / sizeof units[0], NAME_COUNT = 3 };

bool table_has_counted_time(const struct table *t)
{
    return (table_traits(t)->keeps_equal_times || t->is_store) &&
           t->columns[0].type != VALUE_TIMESTAMP;
}

bool table_has_integer_time(const struct table *t)
{
    return table_has_counted_time(t) && t->columns[0].declared.type_oid == 0;
}

int64_t table_time_unit_ns(const struct table *t)
{
    if (table_has_integer_time(t)) {
        return t->declared.time_unit_ns;
    }
    if (table_has_counted_time(t)) {
        return DAY_NS;
    }
    return time_unit_of_precision(t->precision);
}

enum err_code table_need_time_unit(const struct table *t, const char *what, struct err *e)
{
    if (table_time_unit_ns(t) > 0) {
        return ERR_OK;
    }
    return err_set(e, ERR_STATE,
                   "%s needs the unit of the integer time of \"%.63s\": declare it with ALTER "
                   "TABLE ... SET (time_unit = ...), as " TIME_UNIT_NAMES " since 1970",
                   what, t->name);
}

int64_t time_unit_find(const char *name)
{
    for (size_t i = 0; i < UNIT_COUNT; i++) {
        for (size_t k = 0; k < NAME_COUNT; k++) {
            if (strcasecmp(units[i].names[k], name) == 0) {
                return units[i].ns;
            }
        }
    }
    return 0;
}

const char *time_unit_name(int64_t unit_ns)
{
    for (size_t i = 0; i < UNIT_COUNT; i++) {
        if (units[i].ns == unit_ns) {
            return units[i].names[0];
        }
    }
    return NULL;
}
