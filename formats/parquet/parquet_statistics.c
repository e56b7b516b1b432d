/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the null count, minimum and maximum of a Parquet column chunk. */
#include "parquet/parquet_statistics.h"

/* The numbers are those of parquet.thrift. */
enum { NULL_COUNT = 3, MAX_VALUE = 5, MIN_VALUE = 6, NAN_COUNT = 9 };

#define FLOAT_SIGN UINT64_C(0x80000000)
#define FLOAT_INFINITY UINT64_C(0x7f800000)
#define DOUBLE_SIGN UINT64_C(0x8000000000000000)
#define DOUBLE_INFINITY UINT64_C(0x7ff0000000000000)

static void put_bounds(struct thrift_writer *t, struct bytes least, struct bytes greatest)
{
    if (least.size <= PARQUET_BOUND_SIZE_MAX && greatest.size <= PARQUET_BOUND_SIZE_MAX) {
        thrift_put_binary(t, MAX_VALUE, greatest);
        thrift_put_binary(t, MIN_VALUE, least);
    }
}

static void put_word_bounds(struct thrift_writer *t, uint64_t least, uint64_t greatest, size_t size)
{
    uint8_t low[sizeof least];
    uint8_t high[sizeof greatest];
    bytes_put_u64(low, least);
    bytes_put_u64(high, greatest);
    put_bounds(t, bytes_of(low, size), bytes_of(high, size));
}

static void put_integers(struct thrift_writer *t, const struct parquet_column *c, size_t size)
{
    int64_t least = INT64_MAX;
    int64_t greatest = INT64_MIN;
    for (size_t i = 0; i < c->word_count; i++) {
        int64_t value = (int64_t)c->words[i];
        least = value < least ? value : least;
        greatest = value > greatest ? value : greatest;
    }
    put_word_bounds(t, (uint64_t)least, (uint64_t)greatest, size);
}

/* Writes the bounds of a floating-point column. Values are compared as integers, because the bits
 * without the sign sort like the magnitude. */
static void put_reals(struct thrift_writer *t, const struct parquet_column *c, size_t size)
{
    uint64_t sign = size == sizeof(float) ? FLOAT_SIGN : DOUBLE_SIGN;
    int64_t infinity = (int64_t)(size == sizeof(float) ? FLOAT_INFINITY : DOUBLE_INFINITY);
    int64_t least = infinity;
    int64_t greatest = -infinity;
    size_t nan_count = 0;
    for (size_t i = 0; i < c->word_count; i++) {
        int64_t magnitude = (int64_t)(c->words[i] & (sign - 1));
        int64_t value = (c->words[i] & sign) != 0 ? -magnitude : magnitude;
        nan_count += magnitude > infinity ? 1 : 0;
        least = value < least ? value : least;
        greatest = value > greatest ? value : greatest;
    }
    if (nan_count == 0 && c->word_count > 0) {
        put_word_bounds(t, least <= 0 ? (uint64_t)-least | sign : (uint64_t)least,
                        greatest < 0 ? (uint64_t)-greatest | sign : (uint64_t)greatest, size);
    }
    thrift_put_i64(t, NAN_COUNT, nan_count);
}

static bool is_less(const struct parquet_column *c, struct bytes a, struct bytes b)
{
    if (c->field->type == PARQUET_WIDE_DECIMAL && a.data[0] != b.data[0]) {
        return (a.data[0] ^ 0x80) < (b.data[0] ^ 0x80);
    }
    return bytes_compare(a, b) < 0;
}

static void put_strings(struct thrift_writer *t, const struct parquet_column *c)
{
    struct bytes least = parquet_dictionary_get(&c->strings, 0);
    struct bytes greatest = least;
    for (size_t i = 1; i < c->strings.count; i++) {
        struct bytes value = parquet_dictionary_get(&c->strings, i);
        if (is_less(c, value, least)) {
            least = value;
        }
        if (is_less(c, greatest, value)) {
            greatest = value;
        }
    }
    put_bounds(t, least, greatest);
}

void parquet_statistics_put(struct thrift_writer *t, unsigned id, const struct parquet_column *c)
{
    enum parquet_storage storage = parquet_storage_of(c->field, c->part);
    size_t size = storage == PARQUET_AS_INT32 || storage == PARQUET_AS_FLOAT ? 4 : 8;
    thrift_begin(t, id);
    thrift_put_i64(t, NULL_COUNT, c->levels.size - c->word_count);
    if (storage == PARQUET_AS_FLOAT || storage == PARQUET_AS_DOUBLE) {
        put_reals(t, c, size);
    } else if (c->strings.count > 0) {
        put_strings(t, c);
    } else if (c->word_count > 0) {
        put_integers(t, c, storage == PARQUET_AS_BOOLEAN ? 1 : size);
    }
    thrift_end(t);
}
