/* SPDX-License-Identifier: Apache-2.0 */
/* Converts buckets to the measures of another materialized view or level of history. A rewrite and
 * RESTORE need that for new types, an export for the order in which a new table has its measures,
 * and LOAD HISTORY for the buckets of a user's view. The buckets of a state view are opaque, and stay
 * as they are. One thread at a time. */
#ifndef TIDEMARK_TSDB_ROLLUP_BUCKET_CONVERT_H
#define TIDEMARK_TSDB_ROLLUP_BUCKET_CONVERT_H

#include "tsdb/rollup/rollup_words.h"

/* Where a column of the new table gets its measures. The exponent of the time also scales the starts of the buckets, and is not negative. */
struct bucket_origin {
    bool exists;
    uint32_t column_id; /* in the table of the old buckets */
    int32_t exponent;   /* a number is multiplied by this power of ten */
};

struct bucket_converter;

/* 'origins' has an item for each column of 'table', which is the table of 'to'. NULL: both
 * definitions are of that table. The definitions and the table must outlive the converter. */
struct bucket_converter *bucket_converter_open(const struct rollup_definition *from,
                                               const struct rollup_definition *to,
                                               const struct table *table,
                                               const struct bucket_origin *origins);
void bucket_converter_close(struct bucket_converter *c); /* NULL is fine */

/* Converts a value of the column at 'place' of the new table. Of 'word' and 'string', it reads the one
 * that the old type uses, and sets the one that the new type uses. The string must be valid until
 * the next call. A sum that is no string has two words, as in a bucket. False: the new type cannot hold the value. */
typedef bool bucket_cast(void *self, size_t place, bool is_sum, uint64_t *word,
                         struct bytes *string);
/* Lets 'cast' convert the measures of a column. That is required if only one of its two types is
 * a string. */
void bucket_converter_set_cast(struct bucket_converter *c, size_t place, bucket_cast *cast,
                               void *self);

/* Whether the old buckets have the measure of 'to' at that position. Otherwise it is empty. */
bool bucket_converter_has(const struct bucket_converter *c, size_t measure);
/* Converts a time, and saturates on overflow. */
int64_t bucket_convert_time(const struct bucket_converter *c, int64_t time);
/* Replaces a bucket by one that is valid until the next call. ERR_RANGE: a number does not fit its
 * new type. */
MUST_CHECK enum err_code bucket_convert(struct bucket_converter *c, struct bucket_words *b,
                                        struct err *e);
/* Replaces a valid record (rollup_export.h) by one that is valid until the next call. Fails like
 * bucket_convert(). */
MUST_CHECK enum err_code bucket_convert_record(struct bucket_converter *c, struct bytes *record,
                                               struct err *e);

#endif
