/* SPDX-License-Identifier: Apache-2.0 */
/* Writes Thrift's compact protocol.
 *
 *   struct:  field ... | 0
 *   field:   (id - previous id) << 4 | type, then the value
 *   list:    count << 4 | type, or 0xf0 | type and a varint count; then the values
 *
 * Integers are zigzag varints. The ids of a struct's fields must ascend, by at most 15. The id
 * THRIFT_ITEM writes a value without a field header: an item of a list, or the outermost struct. */
#ifndef TIDEMARK_PARQUET_THRIFT_WRITER_H
#define TIDEMARK_PARQUET_THRIFT_WRITER_H

#include "base/bytes.h"

enum { THRIFT_ITEM = 0, THRIFT_DEPTH_MAX = 8 };

enum thrift_type {
    THRIFT_TRUE = 1,
    THRIFT_FALSE = 2,
    THRIFT_I8 = 3,
    THRIFT_I32 = 5,
    THRIFT_I64 = 6,
    THRIFT_BINARY = 8,
    THRIFT_LIST = 9,
    THRIFT_STRUCT = 12,
};

/* The caller sets 'out' and zeroes the rest. */
struct thrift_writer {
    struct buf *out;
    size_t depth;
    unsigned previous_ids[THRIFT_DEPTH_MAX]; /* the last field id in each open struct */
};

static inline uint64_t thrift_zigzag(int64_t value)
{
    return ((uint64_t)value << 1) ^ (value < 0 ? UINT64_MAX : 0);
}

void thrift_begin(struct thrift_writer *t, unsigned id); /* Begins a struct or a union. */
void thrift_end(struct thrift_writer *t);
void thrift_put_empty(struct thrift_writer *t, unsigned id); /* Writes a struct without fields. */
/* Writes a list header. The caller then writes the items. */
void thrift_put_list(struct thrift_writer *t, unsigned id, enum thrift_type type, size_t count);

/* 'id' must not be THRIFT_ITEM. */
void thrift_put_bool(struct thrift_writer *t, unsigned id, bool value);
void thrift_put_i8(struct thrift_writer *t, unsigned id, uint8_t value);
/* These write a non-negative size, count or enum value, which must fit the signed Thrift type. */
void thrift_put_i32(struct thrift_writer *t, unsigned id, uint64_t value);
void thrift_put_i64(struct thrift_writer *t, unsigned id, uint64_t value);
void thrift_put_binary(struct thrift_writer *t, unsigned id, struct bytes value);

#endif
