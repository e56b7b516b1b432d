/* SPDX-License-Identifier: Apache-2.0 */
/* Builds, merges, encodes and queries UDDSketch quantile sketches. sql_sketch.h describes the
 * algorithm and the format. */
#include "sql/functions/summaries/sql_sketch.h"

#include <float.h>
#include <math.h>

#include "sql/core/sql_guard.h"

/* At the highest level, only the keys from -2 to 2 and the three special ones are left. */
enum { LEVEL_MAX = 52, GAP_BITS = 3, LONG_GAP = 7, CAPACITY_MIN = 8 };
enum { HAS_INFINITY = 1, HAS_MINUS_INFINITY = 2, HAS_NAN = 4, SPECIALS_END = 8 };

#define BIAS (INT64_C(1) << LEVEL_MAX)
#define INFINITE_KEY (4 * BIAS)
#define NAN_KEY (INFINITE_KEY + 1)
#define ERROR_MIN 1e-12

/* --- keys --- */

static double log_gamma(const struct sql_sketch *s, unsigned level)
{
    return 2 * atanh(s->error) * (double)(INT64_C(1) << level);
}

static inline int64_t raise_key(int64_t key, unsigned levels)
{
    int64_t magnitude = key < 0 ? -key : key;
    if (magnitude < INFINITE_KEY) {
        magnitude = (magnitude + (INT64_C(1) << levels) - 1) >> levels;
    }
    return key < 0 ? -magnitude : magnitude;
}

static inline int64_t key_of(struct sql_sketch *s, double value)
{
    if (value == 0 || isnan(value)) {
        return value == 0 ? 0 : NAN_KEY;
    }
    if (isinf(value)) {
        return value < 0 ? -INFINITE_KEY : INFINITE_KEY;
    }
    if (s->scale == 0) {
        s->scale = 1 / log_gamma(s, 0);
    }
    double exact = log(fabs(value)) * s->scale;
    int64_t index = (int64_t)exact;
    index += (double)index < exact ? 1 : 0;
    return raise_key(value < 0 ? -(index + BIAS) : index + BIAS, s->level);
}

/* Returns the representative value of a bucket, which has the same relative distance to both of its
 * ends. */
static double value_of(const struct sql_sketch *s, int64_t key)
{
    if (key == 0 || key == NAN_KEY) {
        return key == 0 ? 0 : (double)NAN;
    }
    int64_t magnitude = key < 0 ? -key : key;
    double value = (double)INFINITY;
    if (magnitude < INFINITE_KEY) {
        double width = log_gamma(s, s->level);
        double lower = (double)(magnitude - (BIAS >> s->level) - 1) * width;
        value = fmin(exp(lower + log1p(tanh(width / 2))), DBL_MAX);
    }
    return key < 0 ? -value : value;
}

/* --- building --- */

static bool are_valid(int64_t limit, double error)
{
    return limit >= SQL_SKETCH_BUCKETS_MIN && limit <= SQL_SKETCH_BUCKETS_MAX &&
           error >= ERROR_MIN && error < 1;
}

bool sql_sketch_configure(struct sql_call *call, struct sql_sketch *s, int64_t limit, double error)
{
    if (!are_valid(limit, error)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "uddsketch() needs %d to %d buckets, and an error from 1e-12 to below 1",
                        SQL_SKETCH_BUCKETS_MIN, SQL_SKETCH_BUCKETS_MAX);
    }
    if (s->limit != 0 && (s->limit != limit || s->error != error)) {
        return sql_fail(call->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "%s() needs the same size and error for all rows of a group",
                        call->function->name);
    }
    s->limit = limit;
    s->error = error;
    return true;
}

static void reserve(struct sql_call *call, struct sql_sketch *s, size_t count)
{
    if (count <= s->capacity) {
        return;
    }
    size_t capacity = s->capacity > 0 ? 2 * s->capacity : CAPACITY_MIN;
    capacity = capacity > count ? capacity : count;
    struct sql_sketch_bucket *buckets = sql_take(call->arena, capacity * sizeof *buckets);
    if (s->bucket_count > 0) {
        memcpy(buckets, s->buckets, s->bucket_count * sizeof *buckets);
    }
    s->buckets = buckets;
    s->capacity = capacity;
}

/* Appends a bucket, or adds to the last bucket if the keys are equal. b.key must not be below the
 * last key. */
static inline void append(struct sql_sketch *s, struct sql_sketch_bucket b)
{
    if (s->bucket_count > 0 && s->buckets[s->bucket_count - 1].key == b.key) {
        s->buckets[s->bucket_count - 1].count += b.count;
    } else {
        s->buckets[s->bucket_count++] = b;
    }
}

static void raise_level(struct sql_sketch *s, unsigned levels)
{
    size_t count = s->bucket_count;
    s->bucket_count = 0;
    s->level += levels;
    for (size_t i = 0; i < count; i++) {
        append(s, (struct sql_sketch_bucket){raise_key(s->buckets[i].key, levels),
                                             s->buckets[i].count});
    }
}

static void fit(struct sql_sketch *s)
{
    while (s->bucket_count > (size_t)s->limit) {
        raise_level(s, 1);
    }
}

/* The first bucket whose key is not below 'key'. The loop has no branch to mispredict. */
static inline size_t find(const struct sql_sketch *s, int64_t key)
{
    size_t low = 0;
    for (size_t size = s->bucket_count; size > 0; size /= 2) {
        size_t is_below = s->buckets[low + (size / 2)].key < key;
        low += is_below * (size - (size / 2));
    }
    return low;
}

void sql_sketch_add(struct sql_call *call, struct sql_sketch *s, double value)
{
    if (isfinite(value)) {
        sql_fixed_sum_add(&s->sum, value);
    } else {
        unsigned infinity = value < 0 ? HAS_MINUS_INFINITY : HAS_INFINITY;
        s->specials |= isnan(value) ? HAS_NAN : infinity;
    }
    s->count++;
    int64_t key = key_of(s, value);
    size_t at = find(s, key);
    if (at < s->bucket_count && s->buckets[at].key == key) {
        s->buckets[at].count++;
        return;
    }
    sql_charge(s->bucket_count - at);
    reserve(call, s, s->bucket_count + 1);
    memmove(s->buckets + at + 1, s->buckets + at, (s->bucket_count - at) * sizeof *s->buckets);
    s->buckets[at] = (struct sql_sketch_bucket){key, 1};
    s->bucket_count++;
    fit(s);
}

/* --- serialization --- */

void sql_sketch_encode(struct sql_call *call, const void *state, struct buf *out)
{
    (void)call;
    const struct sql_sketch *s = state;
    if (s->count == 0) {
        return;
    }
    buf_put_varint(out, (uint64_t)s->limit);
    sql_put_real(out, s->error);
    buf_put_u8(out, (uint8_t)s->level);
    buf_put_varint(out, (uint64_t)s->count);
    buf_put_u8(out, (uint8_t)s->specials);
    sql_fixed_sum_encode(&s->sum, out);
    buf_put_varint(out, s->bucket_count);
    int64_t unused = -INFINITE_KEY;
    for (size_t i = 0; i < s->bucket_count; i++) {
        uint64_t gap = (uint64_t)(s->buckets[i].key - unused);
        buf_put_varint(out, (uint64_t)(s->buckets[i].count - 1) << GAP_BITS |
                                (gap < LONG_GAP ? gap : LONG_GAP));
        if (gap >= LONG_GAP) {
            buf_put_varint(out, gap - LONG_GAP);
        }
        unused = s->buckets[i].key + 1;
    }
}

/* Reads the header of an encoded sketch, including its bucket count but no buckets. Adds the stored
 * sum to 'sum'. */
static struct sql_sketch read_head(struct cursor *in, int64_t held, struct sql_fixed_sum *sum)
{
    struct sql_sketch s = {.limit = (int64_t)cursor_varint(in)};
    s.error = sql_read_real(in);
    s.level = cursor_u8(in);
    s.count = sql_read_count(in, held);
    s.specials = cursor_u8(in);
    sql_fixed_sum_merge(sum, in, s.count);
    s.bucket_count = cursor_varint(in);
    in->bad |= !are_valid(s.limit, s.error) || s.level > LEVEL_MAX || s.specials >= SPECIALS_END ||
               s.bucket_count == 0 || s.bucket_count > (size_t)s.limit || s.bucket_count > in->size;
    return s;
}

/* Iterates over encoded buckets. Used instead of struct cursor so that the compiler can keep it in
 * registers. */
struct walk {
    const uint8_t *at;
    const uint8_t *end;
    int64_t key;
    int64_t left; /* values that are still to come */
    bool bad;
};

static struct walk walk_of(const struct cursor *in, int64_t count)
{
    return (struct walk){in->data, in->data + in->size, -INFINITE_KEY - 1, count, false};
}

/* Reads a varint of at most 56 bits, so that no sum of keys or counts can overflow. */
static inline int64_t next_number(struct walk *w)
{
    enum { BITS_MAX = 56 };
    if (w->at < w->end && *w->at < 0x80) {
        return *w->at++;
    }
    int64_t number = 0;
    for (int shift = 0; shift < BITS_MAX && w->at < w->end; shift += 7) {
        number |= (int64_t)(*w->at & 0x7f) << shift;
        if (*w->at++ < 0x80) {
            return number;
        }
    }
    w->bad = true;
    return 0;
}

static inline struct sql_sketch_bucket next_bucket(struct walk *w)
{
    int64_t word = next_number(w);
    int64_t gap = word & LONG_GAP;
    int64_t count = (word >> GAP_BITS) + 1;
    w->key += 1 + gap + (gap == LONG_GAP ? next_number(w) : 0);
    w->left -= count;
    w->bad |= w->key > NAN_KEY || w->left < 0;
    return (struct sql_sketch_bucket){w->key, count};
}

static inline bool is_key(int64_t key, unsigned level)
{
    int64_t magnitude = key < 0 ? -key : key;
    return magnitude <= (2 * BIAS) >> level || magnitude == INFINITE_KEY || key == NAN_KEY;
}

/* The fast path of a merge: adds counts in place, up to the first bucket that the sketch lacks.
 * After a few merges a sketch usually has all buckets and few gaps between keys, so the distance
 * from the last key gives the index without a search. Returns the number of unread buckets. */
static size_t add_to_known(const struct sql_sketch *s, const struct sql_sketch *head,
                           struct walk *walk)
{
    struct sql_sketch_bucket *buckets = s->buckets;
    const size_t count = s->bucket_count;
    const unsigned level = head->level;
    const unsigned levels = s->level - level;
    int64_t origin = 0; /* the last matched key minus its array index */
    struct walk read = *walk;
    size_t left = head->bucket_count;
    for (; left > 0; left--) {
        struct walk w = read;
        struct sql_sketch_bucket b = next_bucket(&w);
        if (w.bad || !is_key(b.key, level)) {
            break;
        }
        int64_t key = raise_key(b.key, levels);
        size_t at = (size_t)(key - origin);
        if (at >= count || buckets[at].key != key) {
            at = find(s, key);
            if (at == count || buckets[at].key != key) {
                break;
            }
            origin = key - (int64_t)at;
        }
        buckets[at].count += b.count;
        read = w;
    }
    *walk = read;
    return left;
}

/* Merges 'count' encoded buckets into the sketch in place. The existing buckets first move up by
 * 'count', and both lists then merge into the start of the array. */
static void merge_lists(struct sql_sketch *s, unsigned level, struct walk *walk, size_t count)
{
    struct sql_sketch merged = {.buckets = s->buckets};
    const struct sql_sketch_bucket *next = s->buckets + count;
    const struct sql_sketch_bucket *end = next + s->bucket_count;
    struct walk w = *walk;
    memmove(s->buckets + count, s->buckets, s->bucket_count * sizeof *s->buckets);
    for (size_t i = 0; i < count; i++) {
        struct sql_sketch_bucket b = next_bucket(&w);
        w.bad = w.bad || !is_key(b.key, level);
        if (w.bad) {
            break;
        }
        b.key = raise_key(b.key, s->level - level);
        while (next < end && next->key <= b.key) {
            merged.buckets[merged.bucket_count++] = *next++;
        }
        append(&merged, b);
    }
    size_t rest = (size_t)(end - next);
    memmove(merged.buckets + merged.bucket_count, next, rest * sizeof *next);
    s->bucket_count = merged.bucket_count + rest;
    *walk = w;
}

static void merge_buckets(struct sql_sketch *s, const struct sql_sketch *head, struct cursor *in)
{
    struct walk w = walk_of(in, head->count);
    size_t left = add_to_known(s, head, &w);
    if (left > 0) {
        merge_lists(s, head->level, &w, left);
    }
    (void)cursor_take(in, (size_t)(w.at - in->data));
    in->bad |= w.bad || w.left != 0;
}

void sql_sketch_merge(struct sql_call *call, void *state, struct cursor *in)
{
    struct sql_sketch *s = state;
    struct sql_sketch head = read_head(in, s->count, &s->sum);
    if (in->bad || !sql_sketch_configure(call, s, head.limit, head.error)) {
        return;
    }
    if (head.level > s->level) {
        raise_level(s, head.level - s->level);
    }
    sql_charge(s->bucket_count);
    reserve(call, s, s->bucket_count + head.bucket_count);
    merge_buckets(s, &head, in);
    s->count += head.count;
    s->specials |= head.specials;
    fit(s);
}

/* --- queries --- */

struct sql_sketch_reader sql_sketch_read(struct cursor body)
{
    struct sql_fixed_sum sum = {0};
    struct sql_sketch head = read_head(&body, 0, &sum);
    head.sum = sum;
    return (struct sql_sketch_reader){head, body};
}

double sql_sketch_percentile(struct sql_sketch_reader *r, double fraction)
{
    int64_t count = r->head.count;
    int64_t before = (int64_t)(fraction * (double)count);
    int64_t after = before < count ? count - before - 1 : 0;
    struct walk w = walk_of(&r->in, count);
    while (w.left > after && !w.bad) {
        (void)next_bucket(&w);
    }
    r->in.bad |= w.bad || !is_key(w.key, r->head.level);
    return value_of(&r->head, w.key);
}

double sql_sketch_rank(struct sql_sketch_reader *r, double value)
{
    int64_t key = key_of(&r->head, value);
    double below = 0;
    struct walk w = walk_of(&r->in, r->head.count);
    while (w.left > 0 && w.key < key && !w.bad) {
        struct sql_sketch_bucket b = next_bucket(&w);
        below += b.key <= key ? (double)b.count / (b.key == key ? 2 : 1) : 0;
    }
    r->in.bad |= w.bad;
    return below / (double)r->head.count;
}

double sql_sketch_error(const struct sql_sketch *s)
{
    return s->level == 0 ? s->error : tanh(log_gamma(s, s->level) / 2);
}

double sql_sketch_sum(const struct sql_sketch *s, double divisor)
{
    if (s->specials == 0) {
        return sql_fixed_sum_divide(&s->sum, divisor);
    }
    if (s->specials > HAS_MINUS_INFINITY) {
        return (double)NAN;
    }
    return s->specials == HAS_INFINITY ? (double)INFINITY : -(double)INFINITY;
}
