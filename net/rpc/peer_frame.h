/* SPDX-License-Identifier: Apache-2.0 */
/* The framing of messages between nodes.
 *
 *   frame:  size u32 | crc32c u32 | message[size]     little-endian, crc over message
 *
 * Memory grows with the bytes that have come, never with what 'size' says. The owner embeds the
 * inbox, sets size_max and zeroes the rest. */
#ifndef TIDEMARK_RPC_PEER_FRAME_H
#define TIDEMARK_RPC_PEER_FRAME_H

#include "rpc/byte_queue.h"

enum { PEER_FRAME_HEADER_SIZE = 8 };

enum peer_frame_result {
    PEER_FRAME_MORE, /* no complete frame has arrived yet */
    PEER_FRAME_MESSAGE,
    PEER_FRAME_TOO_LARGE, /* size is over size_max */
    PEER_FRAME_BAD_CRC
};

struct peer_inbox {
    struct byte_queue queue;
    size_t size_max;
    size_t taken; /* bytes of the last returned frame that are still in the queue */
};

void peer_inbox_deinit(struct peer_inbox *inbox);
/* Appends received bytes. This invalidates the last returned message. */
void peer_inbox_push(struct peer_inbox *inbox, struct bytes b);
/* Returns the next message, valid until the next push or next. Errors are permanent. */
enum peer_frame_result peer_inbox_next(struct peer_inbox *inbox, struct bytes *message);

/* Appends one frame whose message is the concatenation of 'parts'. */
void peer_frame_put(struct buf *out, const struct bytes *parts, size_t count);

#endif
