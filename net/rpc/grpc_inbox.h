/* SPDX-License-Identifier: Apache-2.0 */
/* The messages of one direction of a gRPC stream, put together from DATA frames that may split
 * anywhere and hold several messages.
 *
 *   message:  compressed u8 | size u32 | payload[size]     big-endian
 *
 * With 'gzip' set, grpc_inbox_next() decompresses a compressed message. size_max then limits both
 * the payload and the decompressed message.
 *
 * The owner embeds the struct, sets size_max and gzip, and zeroes the rest. */
#ifndef TIDEMARK_RPC_GRPC_INBOX_H
#define TIDEMARK_RPC_GRPC_INBOX_H

#include <stdbool.h>

#include "rpc/byte_queue.h"

enum { GRPC_PREFIX_SIZE = 5 };

enum grpc_inbox_result {
    GRPC_INBOX_MORE, /* no complete message has arrived yet */
    GRPC_INBOX_MESSAGE,
    GRPC_INBOX_TOO_LARGE,  /* the message exceeds size_max */
    GRPC_INBOX_COMPRESSED, /* the message is compressed, but 'gzip' is not set */
    GRPC_INBOX_CORRUPT,    /* the payload is not valid gzip */
    GRPC_INBOX_BROKEN      /* the "compressed" byte is neither 0 nor 1 */
};

struct grpc_inbox {
    struct byte_queue queue;
    size_t size_max;
    bool gzip;               /* the sender has declared grpc-encoding: gzip */
    size_t taken;            /* bytes of the last returned message that are still in the queue */
    struct buf decompressed; /* the last message, if it was compressed */
};

void grpc_inbox_deinit(struct grpc_inbox *inbox);
/* Appends received bytes. This invalidates the last returned message. */
void grpc_inbox_push(struct grpc_inbox *inbox, struct bytes b);
/* Like grpc_inbox_next(), but does not consume or decompress the message. */
enum grpc_inbox_result grpc_inbox_peek(const struct grpc_inbox *inbox, struct bytes *message);
/* Returns the next complete message, valid until the next push, next or keep. Errors are
 * permanent. */
enum grpc_inbox_result grpc_inbox_next(struct grpc_inbox *inbox, struct bytes *message);
/* Returns the number of buffered bytes that were not yet returned in a message. */
size_t grpc_inbox_left(const struct grpc_inbox *inbox);
/* Bytes of memory in use. */
size_t grpc_inbox_held(const struct grpc_inbox *inbox);
/* Moves the memory, with the last message in it, to *owner; the inbox is empty
 * after it. Returns the message, which stays valid as long as *owner. */
struct bytes grpc_inbox_keep(struct grpc_inbox *inbox, struct buf *owner);

void grpc_prefix_encode(uint8_t prefix[GRPC_PREFIX_SIZE], size_t size);

#endif
