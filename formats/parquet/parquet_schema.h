/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a Parquet file, and their description in its footer.
 *
 * Every field may be null, and so may the items of a list. Values are stored in columns. A field has
 * one column, except that an interval has three:
 *
 *   optional TYPE name
 *   optional group name (LIST) { repeated group list { optional TYPE element } }
 *   optional group name { required int32 months; required int32 days; required int64 microseconds }
 *
 * Parquet's own INTERVAL is not used, because it holds neither signs nor microseconds. */
#ifndef TIDEMARK_PARQUET_PARQUET_SCHEMA_H
#define TIDEMARK_PARQUET_PARQUET_SCHEMA_H

#include "parquet/thrift_writer.h"

enum {
    PARQUET_DECIMAL_DIGITS_MAX = 18,
    PARQUET_WIDE_DIGITS_MAX = 38,
    PARQUET_FIXED_SIZE = 16, /* bytes in a UUID or a wide decimal */
    PARQUET_FIELD_IDS = 5,   /* consecutive ids reserved for a field and its children */
};

enum parquet_type {
    /* Types whose value is passed as a 64-bit word. Integers are sign-extended, and a float is in
     * the low half. */
    PARQUET_BOOL,
    PARQUET_INT16,
    PARQUET_INT32,
    PARQUET_INT64,
    PARQUET_FLOAT,
    PARQUET_DOUBLE,
    PARQUET_DECIMAL,          /* the number times 10^scale */
    PARQUET_DATE,             /* days since 1970, in 32 bits */
    PARQUET_TIME,             /* microseconds since midnight */
    PARQUET_TIMESTAMP_MILLIS, /* since 1970 */
    PARQUET_TIMESTAMP_MICROS,
    /* Types whose value is passed as a string of bytes. */
    PARQUET_WIDE_DECIMAL, /* the number times 10^scale, big-endian, in two's complement */
    PARQUET_UUID,
    PARQUET_STRING, /* UTF-8 */
    PARQUET_JSON,
    PARQUET_BYTES,
    /* Stored in three columns: months, days and microseconds. */
    PARQUET_INTERVAL,
};

/* Parquet's physical types, with their numbers in the file format. */
enum parquet_storage {
    PARQUET_AS_BOOLEAN = 0,
    PARQUET_AS_INT32 = 1,
    PARQUET_AS_INT64 = 2,
    PARQUET_AS_FLOAT = 4,
    PARQUET_AS_DOUBLE = 5,
    PARQUET_AS_BYTES = 6,
    PARQUET_AS_FIXED = 7,
};

struct parquet_field {
    const char *name; /* UTF-8, and different from that of every other field */
    uint32_t id;
    enum parquet_type type;
    bool is_list;              /* the field is a list of 'type' */
    bool is_utc;               /* the timestamp is in UTC; false: it has no time zone */
    bool has_plain_integers;   /* avoid delta encoding, for readers that lack it */
    uint32_t precision, scale; /* for a decimal; the scale is at most the precision */
};

size_t parquet_column_count(const struct parquet_field *field);
/* Returns the physical type of the field's column number 'part'. */
enum parquet_storage parquet_storage_of(const struct parquet_field *field, size_t part);

/* These write a Thrift list as the field 'id' of an open struct. The first writes the schema
 * elements, and the second a column's path in the schema. */
void parquet_schema_put(struct thrift_writer *t, unsigned id, const struct parquet_field *fields,
                        size_t count);
void parquet_schema_put_path(struct thrift_writer *t, unsigned id,
                             const struct parquet_field *field, size_t part);

#endif
