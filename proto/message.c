/* SPDX-License-Identifier: Apache-2.0 */
/* Appends an encoded protobuf-c message to a buffer. */
#include "proto/message.h"

#include "base/check.h"

void message_encode(const ProtobufCMessage *message, struct buf *out)
{
    size_t size = protobuf_c_message_get_packed_size(message);
    if (size > 0) {
        size_t written = protobuf_c_message_pack(message, buf_extend(out, size));
        CHECK(written == size);
    }
}
