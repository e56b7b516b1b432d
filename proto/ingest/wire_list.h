/* SPDX-License-Identifier: Apache-2.0 */
/* Iterates over a repeated numeric field of a protobuf message, whether it is packed, unpacked or
 * both. */
#ifndef TIDEMARK_PROTO_INGEST_WIRE_LIST_H
#define TIDEMARK_PROTO_INGEST_WIRE_LIST_H

#include "proto/wire.h"

struct wire_list {
    struct cursor message; /* message.bad is set if the message is malformed */
    struct cursor packed;
    uint32_t number;
    enum wire_type type; /* WIRE_VARINT or WIRE_FIXED64 */
};

static inline struct wire_list wire_list_of(struct bytes message, uint32_t number,
                                            enum wire_type type)
{
    return (struct wire_list){.message = cursor_of(message), .number = number, .type = type};
}

/* Reads the next value. Returns false at the end, or if the message is malformed. */
static inline bool wire_list_next(struct wire_list *l, uint64_t *value)
{
    struct wire_field f;
    while (l->packed.size == 0) {
        if (!wire_next(&l->message, &f)) {
            return false;
        }
        if (f.number == l->number && f.type == l->type) {
            *value = f.value;
            return true;
        }
        if (f.number == l->number) {
            l->packed = cursor_of(wire_bytes(&l->message, &f));
        }
    }
    *value = l->type == WIRE_VARINT ? cursor_varint(&l->packed) : cursor_u64(&l->packed);
    l->message.bad |= l->packed.bad;
    return !l->message.bad;
}

#endif
