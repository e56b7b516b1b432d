/* SPDX-License-Identifier: Apache-2.0 */
/* Formats timestamps without strftime(), which is not safe in a signal handler. */
#include "base/text/utc_text.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/check.h"
#include "base/text/calendar.h"
#include "base/text/digits.h"

/* Writes 'separator' and then exactly 'count' digits. Returns the end. */
static char *put_field(char *at, char separator, int64_t value, unsigned count)
{
    *at = separator;
    digits_put_fixed((uint8_t *)at + 1, (uint64_t)value, count);
    return at + 1 + count;
}

const char *utc_text_print(int64_t time, unsigned precision, char dst[UTC_TEXT_SIZE])
{
    CHECK(precision <= 9);
    int64_t per_second = 1;
    for (unsigned i = 0; i < precision; i++) {
        per_second *= 10;
    }
    int64_t seconds = calendar_floor_div(time, per_second);
    int64_t of_day = calendar_floor_rest(seconds, CALENDAR_DAY_S);
    struct calendar_date date = calendar_date_of(calendar_floor_div(seconds, CALENDAR_DAY_S));
    char *at = dst + 4;
    if (date.year >= 0 && date.year <= 9999) {
        digits_put_fixed((uint8_t *)dst, (uint64_t)date.year, 4);
    } else {
        at = dst + snprintf(dst, UTC_TEXT_SIZE, "%+06" PRId64, date.year);
    }
    at = put_field(at, '-', date.month, 2);
    at = put_field(at, '-', date.day, 2);
    at = put_field(at, 'T', of_day / 3600, 2);
    at = put_field(at, ':', of_day / 60 % 60, 2);
    at = put_field(at, ':', of_day % 60, 2);
    if (precision > 0) {
        at = put_field(at, '.', calendar_floor_rest(time, per_second), precision);
    }
    at[0] = 'Z';
    at[1] = '\0';
    return dst;
}
