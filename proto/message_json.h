/* SPDX-License-Identifier: Apache-2.0 */
/* Converts a protobuf message to JSON using its descriptor, for curl users and web pages.
 *
 * The keys are the field names. Every field is present, and an unset one is 0, "" or null. Ids
 * (fixed64) are strings of 16 hexadecimal digits, and other numbers are JSON numbers. An enum value
 * is its name in lower case without the enum's prefix: "follower" for ROLE_FOLLOWER. */
#ifndef TIDEMARK_PROTO_MESSAGE_JSON_H
#define TIDEMARK_PROTO_MESSAGE_JSON_H

#include <protobuf-c/protobuf-c.h>

#include "base/bytes.h"

enum { MESSAGE_JSON_DEPTH_MAX = 8 }; /* limit on the nesting of messages */

/* Appends the message as a JSON object. Passing a message with floating-point fields, bytes or a
 * oneof is a bug. */
void message_json_put(struct buf *out, const ProtobufCMessage *message);

typedef bool message_json_filter(const ProtobufCMessageDescriptor *type,
                                 const ProtobufCFieldDescriptor *field);
/* The same with only the fields that keeps() accepts, at every depth. NULL accepts all. */
void message_json_put_some(struct buf *out, const ProtobufCMessage *message,
                           message_json_filter *keeps);

#endif
