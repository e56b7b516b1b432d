/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the message structs that protobuf-c generates. Use them wherever speed does not
 * matter, and proto/wire.h where it does. Any thread. */
#ifndef TIDEMARK_PROTO_MESSAGE_H
#define TIDEMARK_PROTO_MESSAGE_H

#include <protobuf-c/protobuf-c.h>

#include "base/bytes.h"

/* Appends the encoded message to 'out'. */
void message_encode(const ProtobufCMessage *message, struct buf *out);

/* Casts away const for a string field of a message that is only encoded. protobuf-c declares these
 * fields without const, but does not write to them. */
static inline char *message_text(const char *text)
{
    return (char *)(uintptr_t)text;
}

#endif
