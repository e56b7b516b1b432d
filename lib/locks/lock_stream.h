/* SPDX-License-Identifier: Apache-2.0 */
/* One end of a two-way stream of records over messages that may be lost, repeated or reordered
 * (lock_wire.h). Each record arrives once and in order.
 *
 * The sender keeps its bytes until the other end has acknowledged them, and sends them all again
 * after LOCK_STREAM_RESEND_MS without progress. An acknowledgement normally waits for the next
 * message in its direction. A stream of zeros is empty and ready. */
#ifndef TIDEMARK_LOCKS_LOCK_STREAM_H
#define TIDEMARK_LOCKS_LOCK_STREAM_H

#include "locks/lock_wire.h"

enum {
    LOCK_STREAM_RESEND_MS = 250,
    LOCK_STREAM_PIECE_SIZE = 256 * 1024,                  /* maximum data per message */
    LOCK_STREAM_WINDOW_SIZE = 4 * LOCK_STREAM_PIECE_SIZE, /* sent and not acknowledged */
};

struct lock_stream {
    struct buf out; /* unacknowledged bytes; the owner appends with lock_record_put() */
    uint64_t acknowledged;
    uint64_t sent;
    uint64_t resend_ms; /* retransmission deadline; valid while sent > acknowledged */

    struct buf in; /* buffered input, which ends at stream offset 'received' */
    size_t in_taken;
    uint64_t received;
    uint64_t received_told;
    bool repeat_seen; /* duplicate data arrived, so an acknowledgement is due */
};

void lock_stream_deinit(struct lock_stream *s); /* the stream can then be reused */

/* Processes the message's 'received', 'offset' and 'data'. Returns false on a protocol
 * violation. */
bool lock_stream_receive(struct lock_stream *s, const struct lock_message *message,
                         uint64_t now_ms);

enum lock_stream_input { LOCK_STREAM_RECORD, LOCK_STREAM_EMPTY, LOCK_STREAM_MALFORMED };

/* Gets the next record, which is valid until the next lock_stream_next() or
 * lock_stream_receive(). */
enum lock_stream_input lock_stream_next(struct lock_stream *s, struct lock_record *out);

/* Sets 'received', 'offset' and 'data' for the next message, and counts the data as sent.
 * Returns false if no message is needed, but still sets valid fields. The data is valid until
 * the stream changes. */
bool lock_stream_fill(struct lock_stream *s, struct lock_message *message, uint64_t now_ms);
/* Makes lock_stream_fill() resend all unacknowledged data at once. */
void lock_stream_rewind(struct lock_stream *s);
uint64_t lock_stream_deadline_ms(const struct lock_stream *s); /* UINT64_MAX: none */

#endif
