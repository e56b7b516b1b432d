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
    sql_wide width;  /* nanoseconds; 0 for buckets of months */
    sql_wide origin; /* local nanoseconds since 1970; for months: the start after midnight */
    int64_t months;
    int64_t month_origin;         /* months since January of the year 0 */
    const struct time_zone *zone; /* NULL: UTC */
};

/* The position of the timestamp among the arguments of an entry of the registry, or -1 if the
 * entry does not bucket timestamps. The result has the type of that argument. */
int sql_bucket_time_argument(const struct sql_function *f);
/* Whether it is time_bucket() of an integer or a date, which is its second argument. */
bool sql_is_count_bucket(const struct sql_function *f);
/* The buckets of a call of such an entry. 'args' has a value for each argument of the entry. None
 * is null, and the timestamp is not read. Fails as the call would. */
bool sql_bucket_of_call(struct sql_context *c, const struct sql_function *f,
                        const union sql_value *args, struct sql_bucket *out);

/* The bucket of a time, from range[0] to before range[1]. All three are nanoseconds since 1970. */
void sql_bucket_range(const struct sql_bucket *b, sql_wide utc, sql_wide range[2]);
/* The first start of a bucket after a finite time. The buckets are not those of date_trunc(). */
int64_t sql_bucket_next(struct sql_context *c, const struct sql_bucket *b, int64_t code);

/* Gap filling calls these two, and SQL cannot. The first takes a bound and a step to add. The second
 * is time_bucket() of a date with any width: the date on which the bucket starts. */
extern const struct sql_function sql_gap_bound_function;
extern const struct sql_function sql_gap_date_function;

#endif
