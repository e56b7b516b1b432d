/* SPDX-License-Identifier: Apache-2.0 */
/* Protobuf's wire format read and written by hand, for the paths where a tree of objects per
 * message would cost too much: rows of writes and scans, log commands.
 *
 *   message:  field | field | ...
 *   field:    tag varint (number << 3 | type) | value
 *   value:    varint | 8 bytes | size varint, bytes | 4 bytes, by type 0, 1, 2, 5
 *
 * Reading borrows from the message and takes no memory. A field of another type than asked for
 * makes the cursor bad, as does anything cut short: the caller reads all fields and checks for an
 * error once. Groups (types 3, 4) are not supported.
 *
 *   struct cursor c = cursor_of(message);
 *   struct wire_field f;
 *   while (wire_next(&c, &f)) {
 *       switch (f.number) {
 *       case 1: name = wire_bytes(&c, &f); break;
 *   ...
 *   if (c.bad) return err_set(...)
 *
 * Writing follows proto3: a zero or empty scalar is left out. */
#ifndef TIDEMARK_PROTO_WIRE_H
#define TIDEMARK_PROTO_WIRE_H

#include "base/bytes.h"

enum wire_type { WIRE_VARINT = 0, WIRE_FIXED64 = 1, WIRE_BYTES = 2, WIRE_FIXED32 = 5 };

struct wire_field {
    uint32_t number;
    enum wire_type type;
    uint64_t value;     /* for WIRE_VARINT, WIRE_FIXED64 and WIRE_FIXED32 */
    struct bytes bytes; /* for WIRE_BYTES; borrowed from the message */
};

/* Reads the next field. Returns false at the end of the message, or if it is malformed. */
bool wire_next(struct cursor *message, struct wire_field *field);

enum { WIRE_SHORT_HEAD_SIZE = 2 };

/* A shortcut for hot paths. If 'message' begins with a whole BYTES field 'number' whose tag and
 * size take one byte each, returns the size of its value. Otherwise returns 0. */
static inline size_t wire_short_size(struct bytes message, uint32_t number)
{
    const uint8_t *p = message.data;
    bool is_short = message.size >= WIRE_SHORT_HEAD_SIZE && (p[0] | p[1]) < 0x80 &&
                    p[0] == (number << 3 | WIRE_BYTES) &&
                    p[1] <= message.size - WIRE_SHORT_HEAD_SIZE;
    return is_short ? p[1] : 0;
}

/* These return a field's value. If its wire type is wrong, they set message->bad and return
 * zero. */
uint64_t wire_uint(struct cursor *message, const struct wire_field *field);
/* A value above 32 bits sets message->bad. */
uint32_t wire_uint32(struct cursor *message, const struct wire_field *field);
bool wire_bool(struct cursor *message, const struct wire_field *field);
uint64_t wire_fixed64(struct cursor *message, const struct wire_field *field);
struct bytes wire_bytes(struct cursor *message, const struct wire_field *field);
/* Copies a string field to 'dst', always null-terminated. Sets message->bad if it is too long or
 * contains a zero byte. */
void wire_str(struct cursor *message, const struct wire_field *field, char *dst, size_t dst_size);

void wire_put_tag(struct buf *b, uint32_t number, enum wire_type type);
void wire_put_uint(struct buf *b, uint32_t number, uint64_t v);
void wire_put_fixed64(struct buf *b, uint32_t number, uint64_t v);
void wire_put_bytes(struct buf *b, uint32_t number, struct bytes v);
void wire_put_str(struct buf *b, uint32_t number, const char *v);
/* Appends an element of a repeated field, even if it is empty. */
void wire_put_item(struct buf *b, uint32_t number, struct bytes v);

/* To write a nested message, call wire_begin(), append its fields, and pass the result to
 * wire_end(). Such pairs may nest. */
size_t wire_begin(struct buf *b, uint32_t number);
void wire_end(struct buf *b, size_t mark);

#endif
