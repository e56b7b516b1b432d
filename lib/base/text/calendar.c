/* SPDX-License-Identifier: Apache-2.0 */
/* Converts dates arithmetically, in the 400-year cycles (eras) of the Gregorian calendar. */
#include "base/text/calendar.h"

#include <stdbool.h>

#include "base/check.h"

/* The conversions count years from March, so that the leap day comes last. */
enum {
    ERA_DAYS = 146097,   /* 400 years */
    EPOCH_DAYS = 719468, /* from 0000-03-01 to 1970-01-01 */
};

unsigned calendar_month_days(int64_t year, unsigned month)
{
    static const uint8_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    CHECK(month >= 1);
    CHECK(month <= 12);
    bool leap_day = month == 2 && year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return days[month - 1] + (leap_day ? 1U : 0U);
}

int64_t calendar_days(struct calendar_date date)
{
    int64_t year = date.month <= 2 ? date.year - 1 : date.year;
    int64_t era = calendar_floor_div(year, 400);
    int64_t of_era = year - era * 400;
    int64_t from_march = date.month > 2 ? (int64_t)date.month - 3 : (int64_t)date.month + 9;
    int64_t of_year = (153 * from_march + 2) / 5 + (int64_t)date.day - 1;
    return era * ERA_DAYS + of_era * 365 + of_era / 4 - of_era / 100 + of_year - EPOCH_DAYS;
}

struct calendar_date calendar_date_of(int64_t days)
{
    int64_t era = calendar_floor_div(days + EPOCH_DAYS, ERA_DAYS);
    int64_t of_era = days + EPOCH_DAYS - era * ERA_DAYS;
    int64_t year = (of_era - of_era / 1460 + of_era / 36524 - of_era / 146096) / 365;
    int64_t of_year = of_era - (365 * year + year / 4 - year / 100);
    int64_t from_march = (5 * of_year + 2) / 153;
    unsigned month = (unsigned)(from_march < 10 ? from_march + 3 : from_march - 9);
    return (struct calendar_date){
        .year = year + era * 400 + (month <= 2 ? 1 : 0),
        .month = month,
        .day = (unsigned)(of_year - (153 * from_march + 2) / 5 + 1),
    };
}

unsigned calendar_weekday(int64_t days)
{
    return (unsigned)calendar_floor_rest(days + 4, 7); /* day 0 was a Thursday */
}
