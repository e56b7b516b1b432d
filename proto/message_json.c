/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a protobuf-c message as JSON by walking its descriptor, with an explicit stack for nested
 * messages. */
#include "proto/message_json.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/text/ascii.h"
#include "base/text/json_writer.h"

/* A stack frame: a message that is being written, and the position in it. */
struct frame {
    const ProtobufCMessage *message;
    unsigned field; /* index of the current field */
    /* The next item of a repeated field; for other fields, 1 once the value is written. */
    size_t item;
};

/* Writes an enum value in lower case without the type's prefix: ROLE_FOLLOWER becomes
 * "follower". */
static void put_enum(struct json_writer *j, const ProtobufCEnumDescriptor *type, int number)
{
    const ProtobufCEnumValue *value = protobuf_c_enum_descriptor_get_value(type, number);
    if (value == NULL) { /* an unknown value from a newer node */
        json_int(j, number);
        return;
    }
    size_t prefix = strlen(type->short_name) + 1;
    const char *name = value->name;
    name += strlen(name) > prefix && name[prefix - 1] == '_' ? prefix : 0;
    struct buf *out = json_value(j);
    buf_put_u8(out, '"');
    for (; *name != '\0'; name++) {
        buf_put_u8(out, ascii_lower(*name));
    }
    buf_put_u8(out, '"');
}

static void put_scalar(struct json_writer *j, const ProtobufCFieldDescriptor *field,
                       const void *value)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
        json_int(j, *(const int32_t *)value);
        return;
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
        json_int(j, *(const int64_t *)value);
        return;
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
        json_uint(j, *(const uint32_t *)value);
        return;
    case PROTOBUF_C_TYPE_UINT64:
        json_uint(j, *(const uint64_t *)value);
        return;
    case PROTOBUF_C_TYPE_FIXED64:
        buf_printf(json_value(j), "\"%016" PRIx64 "\"", *(const uint64_t *)value);
        return;
    case PROTOBUF_C_TYPE_BOOL:
        json_bool(j, *(const protobuf_c_boolean *)value != 0);
        return;
    case PROTOBUF_C_TYPE_ENUM:
        put_enum(j, field->descriptor, *(const int *)value);
        return;
    case PROTOBUF_C_TYPE_STRING: {
        const char *text = *(char *const *)value;
        json_str(j, text == NULL ? "" : text);
        return;
    }
    case PROTOBUF_C_TYPE_FLOAT:
    case PROTOBUF_C_TYPE_DOUBLE:
    case PROTOBUF_C_TYPE_BYTES:
    case PROTOBUF_C_TYPE_MESSAGE:
        break;
    }
    PANIC("field %s has no text", field->name);
}

/* Bytes of one item of a repeated field. */
static size_t item_size(const ProtobufCFieldDescriptor *field)
{
    switch (field->type) {
    case PROTOBUF_C_TYPE_UINT64:
    case PROTOBUF_C_TYPE_FIXED64:
    case PROTOBUF_C_TYPE_INT64:
    case PROTOBUF_C_TYPE_SINT64:
    case PROTOBUF_C_TYPE_SFIXED64:
        return sizeof(uint64_t);
    case PROTOBUF_C_TYPE_STRING:
    case PROTOBUF_C_TYPE_MESSAGE:
        return sizeof(void *);
    case PROTOBUF_C_TYPE_BOOL:
        return sizeof(protobuf_c_boolean);
    case PROTOBUF_C_TYPE_INT32:
    case PROTOBUF_C_TYPE_SINT32:
    case PROTOBUF_C_TYPE_SFIXED32:
    case PROTOBUF_C_TYPE_UINT32:
    case PROTOBUF_C_TYPE_FIXED32:
    case PROTOBUF_C_TYPE_ENUM:
    case PROTOBUF_C_TYPE_FLOAT:
    case PROTOBUF_C_TYPE_DOUBLE:
    case PROTOBUF_C_TYPE_BYTES:
        break;
    }
    return sizeof(uint32_t);
}

/* Writes one value. For a nested message it only opens the object, and returns that message for the
 * caller to descend into. */
static const ProtobufCMessage *put_value(struct json_writer *j,
                                         const ProtobufCFieldDescriptor *field, const void *value)
{
    if (field->type != PROTOBUF_C_TYPE_MESSAGE) {
        put_scalar(j, field, value);
        return NULL;
    }
    const ProtobufCMessage *inner = *(ProtobufCMessage *const *)value;
    (inner == NULL ? json_null : json_begin_object)(j);
    return inner;
}

/* Writes the next value of the innermost message. Returns a nested message to descend into, or
 * NULL. */
static const ProtobufCMessage *step(struct json_writer *j, struct frame *f)
{
    const ProtobufCFieldDescriptor *field = &f->message->descriptor->fields[f->field];
    const char *base = (const char *)f->message;
    const void *member = base + field->offset;
    CHECK((field->flags & PROTOBUF_C_FIELD_FLAG_ONEOF) == 0);
    if (f->item == 0) {
        json_key(j, field->name);
    }
    if (field->label != PROTOBUF_C_LABEL_REPEATED) {
        if (f->item++ == 0) {
            return put_value(j, field, member);
        }
    } else {
        const void *quantifier = base + field->quantifier_offset;
        size_t count = *(const size_t *)quantifier;
        if (f->item == 0) {
            json_begin_array(j);
        }
        if (f->item < count) {
            const char *items = *(char *const *)member;
            return put_value(j, field, items + f->item++ * item_size(field));
        }
        json_end(j);
    }
    f->field++;
    f->item = 0;
    return NULL;
}

void message_json_put(struct buf *out, const ProtobufCMessage *message)
{
    message_json_put_some(out, message, NULL);
}

void message_json_put_some(struct buf *out, const ProtobufCMessage *message,
                           message_json_filter *keeps)
{
    struct frame stack[MESSAGE_JSON_DEPTH_MAX] = {{.message = message}};
    size_t depth = 1;
    struct json_writer j = {.out = out};
    json_begin_object(&j);
    while (depth > 0) {
        struct frame *top = &stack[depth - 1];
        if (top->field == top->message->descriptor->n_fields) {
            json_end(&j);
            depth--;
            continue;
        }
        const ProtobufCMessageDescriptor *type = top->message->descriptor;
        if (keeps != NULL && !keeps(type, &type->fields[top->field])) {
            top->field++;
            continue;
        }
        const ProtobufCMessage *inner = step(&j, top);
        if (inner != NULL) {
            CHECK(depth < MESSAGE_JSON_DEPTH_MAX);
            stack[depth++] = (struct frame){.message = inner};
        }
    }
}
