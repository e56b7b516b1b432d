/* SPDX-License-Identifier: Apache-2.0 */
/* Time buckets: the common form of time_bucket(), date_bin() and date_trunc() of a timestamp.
 *
 * A bucket has a fixed width or a number of calendar months. Buckets are counted from an origin, in
 * the local time of a zone. Times are the codes of sql_time.h. */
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
    /* The start has the UTC offset of the time itself. Thus date_trunc('hour', t) tells the two
     * hours apart that the clock shows twice. */
    bool keeps_offset;
};

/* The position of the timestamp among the arguments of an entry of the registry, or -1 if the
 * entry does not bucket timestamps. The result has the type of that argument. */
int sql_bucket_time_argument(const struct sql_function *f);
/* The buckets of a call of such an entry. 'args' has a value for each argument of the entry. None
 * is null, and the timestamp is not read. Fails as the call would. */
bool sql_bucket_of_call(struct sql_context *c, const struct sql_function *f,
                        const union sql_value *args, struct sql_bucket *out);

/* Whether the start of the bucket of each time t is t - (t - origin) mod width. */
bool sql_bucket_is_fixed(const struct sql_bucket *b);
/* The start of the bucket of a time. An infinite time stays as it is. */
int64_t sql_bucket_start(struct sql_context *c, const struct sql_bucket *b, int64_t code);
/* The first start of a bucket after a finite time. */
int64_t sql_bucket_next(struct sql_context *c, const struct sql_bucket *b, int64_t code);

#endif
