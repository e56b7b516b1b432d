/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a protobuf message (wire.h) into variables, by a list of its fields.
 *
 *   const struct wire_target fields[] = {wire_to_bytes(1, &name), wire_to_bool(2, &stale)};
 *   if (!WIRE_READ(message, fields)) return err_set(...)
 *
 * A variable whose field is missing keeps its value. If a field occurs twice, the last one counts.
 * No field has the number 0, so such a target is never filled. Reading fails at the first field
 * that is cut short or has another type. It borrows from the message and takes no memory. */
#ifndef TIDEMARK_PROTO_WIRE_MESSAGE_H
#define TIDEMARK_PROTO_WIRE_MESSAGE_H

#include "proto/wire.h"

/* Binds a field number to a variable. Create it with one of the wire_to_*() functions. */
struct wire_target {
    uint32_t number;
    enum {
        WIRE_TO_UINT,
        WIRE_TO_UINT32,
        WIRE_TO_BOOL,
        WIRE_TO_FIXED64,
        WIRE_TO_BYTES,
        WIRE_TO_STR,
        WIRE_TO_COUNT
    } form;
    void *value;
    size_t size; /* the buffer size for WIRE_TO_STR */
};

static inline struct wire_target wire_to_uint(uint32_t number, uint64_t *value)
{
    return (struct wire_target){number, WIRE_TO_UINT, value, 0};
}

static inline struct wire_target wire_to_uint32(uint32_t number, uint32_t *value)
{
    return (struct wire_target){number, WIRE_TO_UINT32, value, 0};
}

static inline struct wire_target wire_to_bool(uint32_t number, bool *value)
{
    return (struct wire_target){number, WIRE_TO_BOOL, value, 0};
}

static inline struct wire_target wire_to_fixed64(uint32_t number, uint64_t *value)
{
    return (struct wire_target){number, WIRE_TO_FIXED64, value, 0};
}

static inline struct wire_target wire_to_sfixed64(uint32_t number, int64_t *value)
{
    return (struct wire_target){number, WIRE_TO_FIXED64, value, 0};
}

/* The data of a field that is present is not NULL, even if it is empty. */
static inline struct wire_target wire_to_bytes(uint32_t number, struct bytes *value)
{
    return (struct wire_target){number, WIRE_TO_BYTES, value, 0};
}

/* Copies a string field into a buffer of 'size' bytes, as wire_str() does. */
static inline struct wire_target wire_to_str(uint32_t number, char *value, size_t size)
{
    return (struct wire_target){number, WIRE_TO_STR, value, size};
}

/* Only counts the items of a repeated text or message. */
static inline struct wire_target wire_to_count(uint32_t number, size_t *value)
{
    return (struct wire_target){number, WIRE_TO_COUNT, value, 0};
}

enum wire_unknown { WIRE_SKIP_UNKNOWN, WIRE_REFUSE_UNKNOWN };

/* False: the message is malformed. The fields before the fault have been stored. */
bool wire_read(struct bytes message, const struct wire_target *targets, size_t count,
               enum wire_unknown unknown);
bool wire_read_one(struct bytes message, struct wire_target target);

/* wire_read() for an array of targets. WIRE_READ_STRICT refuses unknown fields. */
#define WIRE_READ(message, array)                                                                  \
    wire_read(message, array, sizeof(array) / sizeof *(array), WIRE_SKIP_UNKNOWN)
#define WIRE_READ_STRICT(message, array)                                                           \
    wire_read(message, array, sizeof(array) / sizeof *(array), WIRE_REFUSE_UNKNOWN)

#endif
