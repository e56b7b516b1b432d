/* SPDX-License-Identifier: Apache-2.0 */
/* Time buckets: the common form of time_bucket(), date_bin() and date_trunc() of a timestamp.
 *
 * A bucket has a fixed width or a number of calendar months. Buckets are counted from an origin, in
 * the local time of a zone. Times are the codes of sql_time.h.
 *
 * If the clocks show the start of a bucket twice, a bucket of less than a day starts both times,
 * and a longer one starts the first time. If the clocks skip the start, the bucket starts at the
 * clock change. So the buckets cover all time in order, and none starts after a time in it.
 * Only date_trunc() differs at clock changes, where it follows PostgreSQL. */
#ifndef TIDEMARK_SQL_FUNCTIONS_TIME_SQL_BUCKET_H
#define TIDEMARK_SQL_FUNCTIONS_TIME_SQL_BUCKET_H

#include "sql/functions/sql_function.h"
#include "sql/types/sql_time.h"

struct sql_bucket {
    sql_wide width; /* nanoseconds; 0 for buckets of months */
    /* Local nanoseconds since 1970; for buckets of months, the offset from the month's start. */
    sql_wide origin;
    int64_t months;
    int64_t month_origin;         /* months since January of the year 0 */
    const struct time_zone *zone; /* NULL: UTC */
};

/* Returns the index of the timestamp argument of a bucketing function, or -1 if 'f' does not bucket
 * timestamps. The function's result has the type of that argument. */
int sql_bucket_time_argument(const struct sql_function *f);
/* Whether 'f' is time_bucket() of an integer or a date, which is then its second argument. */
bool sql_is_count_bucket(const struct sql_function *f);
/* Derives the bucket definition from a call of a bucketing function. 'args' has a non-null value
 * for each argument, but the timestamp is not read. Fails as the call itself would. */
bool sql_bucket_of_call(struct sql_context *c, const struct sql_function *f,
                        const union sql_value *args, struct sql_bucket *out);

/* The bucket of a time, from range[0] to before range[1]. All three are nanoseconds since 1970. */
void sql_bucket_range(const struct sql_bucket *b, sql_wide utc, sql_wide range[2]);
/* Returns the start of the first bucket after a finite time. Not valid for the buckets of
 * date_trunc(). */
int64_t sql_bucket_next(struct sql_context *c, const struct sql_bucket *b, int64_t code);

/* Internal functions for gap filling, which SQL cannot call. The first adds a step to a bound. The
 * second is time_bucket() of a date with any width, and returns the date on which the bucket
 * starts. */
extern const struct sql_function sql_gap_bound_function;
extern const struct sql_function sql_gap_date_function;

#endif
