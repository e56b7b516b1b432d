/* SPDX-License-Identifier: Apache-2.0 */
/* A sketch of the distribution of values: Epicoco and others, "UDDSketch: Accurate Tracking of
 * Quantiles in Data Streams", 2020.
 *
 * With gamma = (1 + error) / (1 - error), bucket i counts the magnitudes above gamma^(i - 1) and up
 * to gamma^i. While there are too many buckets, pairs of them are joined, which squares gamma and
 * raises the level by one. So the level is the lowest at which all values fit, and a sketch is the
 * same however its values were ordered, split and merged.
 *
 * The key of a bucket is i + 2^(52 - level), with the sign of its values. Zero has the key 0, the
 * infinities have -2^54 and 2^54, and NaN has 2^54 + 1. Keys are ordered as their values are.
 *
 *   body:    limit of buckets varint | error at level 0 f64 | level u8 | count |
 *            has infinity 1 + has -infinity 2 + has NaN 4: u8 | sum (sql_fixed_sum.h) |
 *            bucket count varint | bucket ...
 *   bucket:  (values - 1) * 8 + min(gap, 7): varint | if gap >= 7: gap - 7 varint
 *
 * A gap is the number of unused keys before a bucket, from -2^54 on. sql_state_format.h has the
 * other fields. Buckets are in the arena of the call. A failure sets the error of its context. */
#ifndef TIDEMARK_SQL_FUNCTIONS_SUMMARIES_SQL_SKETCH_H
#define TIDEMARK_SQL_FUNCTIONS_SUMMARIES_SQL_SKETCH_H

#include "sql/functions/summaries/sql_fixed_sum.h"

enum { SQL_SKETCH_BUCKETS_MIN = 8, SQL_SKETCH_BUCKETS_MAX = 10000 };

struct sql_sketch_bucket {
    int64_t key;
    int64_t count;
};

/* A zeroed struct is an empty sketch. */
struct sql_sketch {
    int64_t limit; /* maximum number of buckets; 0: not configured yet */
    double error;  /* relative error at level 0 */
    double scale;  /* 1 / ln(gamma) at level 0; 0: not yet computed */
    unsigned level;
    unsigned specials; /* flags for having seen infinity, -infinity and NaN */
    int64_t count;
    struct sql_fixed_sum sum;          /* sum of the finite values */
    struct sql_sketch_bucket *buckets; /* sorted by key */
    size_t bucket_count;
    size_t capacity;
};

/* Sets the bucket limit and the error. Fails if they are out of range, or differ from the sketch's
 * earlier settings. */
bool sql_sketch_configure(struct sql_call *call, struct sql_sketch *s, int64_t limit, double error);
void sql_sketch_add(struct sql_call *call, struct sql_sketch *s, double value);
/* The 'encode' and 'merge' methods of the sketch's struct sql_state_codec. */
void sql_sketch_encode(struct sql_call *call, const void *state, struct buf *out);
void sql_sketch_merge(struct sql_call *call, void *state, struct cursor *in);

/* Queries an encoded sketch without unpacking it, reading only as many buckets as needed. */
struct sql_sketch_reader {
    struct sql_sketch head; /* the header fields, without the buckets */
    /* Positioned at the buckets; if bad, the sketch is malformed and results are invalid. */
    struct cursor in;
};

struct sql_sketch_reader sql_sketch_read(struct cursor body);
/* Estimates the value that has floor(fraction * count) values before it, or else the last value. */
double sql_sketch_percentile(struct sql_sketch_reader *r, double fraction);
/* Estimates the fraction of the values below 'value'. Half of the values in its own bucket count as
 * below. */
double sql_sketch_rank(struct sql_sketch_reader *r, double value);
/* Relative error at the sketch's current level. */
double sql_sketch_error(const struct sql_sketch *s);
double sql_sketch_sum(const struct sql_sketch *s, double divisor);

#endif
