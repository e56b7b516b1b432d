/* SPDX-License-Identifier: Apache-2.0 */
/* A FIFO buffer that collects a connection's bytes until a message is complete. Its memory grows
 * with the bytes received, never with what a length field claims.
 *
 * It is embedded in its owner. A zeroed struct is an empty queue. */
#ifndef TIDEMARK_RPC_BYTE_QUEUE_H
#define TIDEMARK_RPC_BYTE_QUEUE_H

#include "base/bytes.h"

struct byte_queue {
    struct buf buf;
    size_t head; /* bytes already consumed at the front of 'buf' */
};

void byte_queue_deinit(struct byte_queue *q);
/* Appends bytes, which invalidates the results of byte_queue_view(). */
void byte_queue_push(struct byte_queue *q, struct bytes b);
/* Returns all queued bytes, valid until the next push. */
struct bytes byte_queue_view(const struct byte_queue *q);
size_t byte_queue_size(const struct byte_queue *q);
/* Removes 'size' bytes from the front. Earlier results of byte_queue_view() stay valid. */
void byte_queue_drop(struct byte_queue *q, size_t size);
/* Releases the memory of an empty queue whose capacity exceeds 'capacity_max'. This invalidates the
 * results of byte_queue_view(). */
void byte_queue_trim(struct byte_queue *q, size_t capacity_max);

#endif
