/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the subset of Thrift's compact protocol that Parquet's metadata needs. */
#include "parquet/thrift_writer.h"

#include "base/check.h"

enum { NIBBLE_MAX = 15 };

static void put_header(struct thrift_writer *t, unsigned id, enum thrift_type type)
{
    if (id == THRIFT_ITEM) {
        return;
    }
    CHECK(t->depth > 0);
    unsigned *previous = &t->previous_ids[t->depth - 1];
    CHECK(id > *previous);
    CHECK(id - *previous <= NIBBLE_MAX);
    buf_put_u8(t->out, (uint8_t)((id - *previous) << 4 | type));
    *previous = id;
}

void thrift_begin(struct thrift_writer *t, unsigned id)
{
    CHECK(t->depth < THRIFT_DEPTH_MAX);
    put_header(t, id, THRIFT_STRUCT);
    t->previous_ids[t->depth++] = 0;
}

void thrift_end(struct thrift_writer *t)
{
    CHECK(t->depth > 0);
    buf_put_u8(t->out, 0);
    t->depth--;
}

void thrift_put_empty(struct thrift_writer *t, unsigned id)
{
    thrift_begin(t, id);
    thrift_end(t);
}

void thrift_put_list(struct thrift_writer *t, unsigned id, enum thrift_type type, size_t count)
{
    put_header(t, id, THRIFT_LIST);
    buf_put_u8(t->out, (uint8_t)((count < NIBBLE_MAX ? count : NIBBLE_MAX) << 4 | type));
    if (count >= NIBBLE_MAX) {
        buf_put_varint(t->out, count);
    }
}

void thrift_put_bool(struct thrift_writer *t, unsigned id, bool value)
{
    CHECK(id != THRIFT_ITEM);
    put_header(t, id, value ? THRIFT_TRUE : THRIFT_FALSE);
}

void thrift_put_i8(struct thrift_writer *t, unsigned id, uint8_t value)
{
    put_header(t, id, THRIFT_I8);
    buf_put_u8(t->out, value);
}

void thrift_put_i32(struct thrift_writer *t, unsigned id, uint64_t value)
{
    CHECK(value <= INT32_MAX);
    put_header(t, id, THRIFT_I32);
    buf_put_varint(t->out, thrift_zigzag((int64_t)value));
}

void thrift_put_i64(struct thrift_writer *t, unsigned id, uint64_t value)
{
    CHECK(value <= INT64_MAX);
    put_header(t, id, THRIFT_I64);
    buf_put_varint(t->out, thrift_zigzag((int64_t)value));
}

void thrift_put_binary(struct thrift_writer *t, unsigned id, struct bytes value)
{
    put_header(t, id, THRIFT_BINARY);
    buf_put_blob(t->out, value);
}
