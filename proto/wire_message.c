/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes a protobuf message into variables according to a list of field targets. */
#include "proto/wire_message.h"

static void store(struct cursor *c, const struct wire_field *f, const struct wire_target *to)
{
    switch (to->form) {
    case WIRE_TO_UINT:
        *(uint64_t *)to->value = wire_uint(c, f);
        break;
    case WIRE_TO_UINT32:
        *(uint32_t *)to->value = wire_uint32(c, f);
        break;
    case WIRE_TO_BOOL:
        *(bool *)to->value = wire_bool(c, f);
        break;
    case WIRE_TO_FIXED64:
        *(uint64_t *)to->value = wire_fixed64(c, f);
        break;
    case WIRE_TO_BYTES:
        *(struct bytes *)to->value = wire_bytes(c, f);
        break;
    case WIRE_TO_STR:
        wire_str(c, f, to->value, to->size);
        break;
    case WIRE_TO_COUNT:
        (void)wire_bytes(c, f);
        ++*(size_t *)to->value;
        break;
    }
}

bool wire_read(struct bytes message, const struct wire_target *targets, size_t count,
               enum wire_unknown unknown)
{
    struct cursor c = cursor_of(message);
    struct wire_field f;
    while (wire_next(&c, &f)) {
        size_t i = 0;
        while (i < count && targets[i].number != f.number) {
            i++;
        }
        if (i < count) {
            store(&c, &f, &targets[i]);
        } else if (unknown == WIRE_REFUSE_UNKNOWN) {
            return false;
        }
    }
    return !c.bad;
}

bool wire_read_one(struct bytes message, struct wire_target target)
{
    return wire_read(message, &target, 1, WIRE_SKIP_UNKNOWN);
}
