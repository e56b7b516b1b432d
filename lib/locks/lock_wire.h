/* SPDX-License-Identifier: Apache-2.0 */
/* What a node's lock client and the leader's lock server send to each other.
 *
 *   message:  kind u8 | token varint | lease varint | stamp_ms varint | timeout_ms varint
 *             | received varint | offset varint | data
 *   record:   size u32 | kind u8 | code u8 | session varint | token varint | position varint
 *             | index varint | rest
 *
 * Messages may be lost, repeated or reordered. The data sent under one token forms a stream of
 * records in each direction (lock_stream.h). Fields that a kind does not use are 0.
 *
 * Two forms of PING carry a lease over to a new leader:
 *
 *   offer   from the leader, with token 0 and the lease; a node without that lease answers ENDED
 *   claim   from the node, with a new token and the lease; 'timeout_ms' is the leader's term */
#ifndef TIDEMARK_LOCKS_LOCK_WIRE_H
#define TIDEMARK_LOCKS_LOCK_WIRE_H

#include "locks/lock.h"

enum lock_message_kind {
    /* To the leader. */
    LOCK_MESSAGE_CALL = 1,
    LOCK_MESSAGE_PING,  /* a CALL that needs a REPLY; without a lease, it asks for one */
    LOCK_MESSAGE_LEAVE, /* the node has given up the lease */
    LOCK_MESSAGE_LIST,  /* asks for a LISTING; uses only 'token', unrelated to any lease */
    /* From the leader. */
    LOCK_MESSAGE_REPLY,
    LOCK_MESSAGE_ENDED,   /* the token has no lease any more */
    LOCK_MESSAGE_LISTING, /* the data is as in lock_list.h; empty: this node does not lead */
};

struct lock_message {
    enum lock_message_kind kind;
    uint64_t token; /* rises with each lease that a process asks for */
    uint64_t lease;
    uint64_t stamp_ms;   /* the node's clock; a REPLY has the highest that the leader has seen */
    uint64_t timeout_ms; /* REPLY: the lease is valid this long after stamp_ms; 0 for no limit */
    uint64_t received;   /* acknowledges this many bytes of the peer's stream */
    uint64_t offset;     /* position of 'data' in the sender's stream */
    struct bytes data;   /* borrowed */
};

void lock_message_put(struct buf *out, const struct lock_message *message);
/* Returns false if the message is malformed. */
bool lock_message_read(struct bytes in, struct lock_message *out);

enum lock_record_kind {
    /* To the leader. */
    LOCK_RECORD_ACQUIRE = 1, /* session, token, code: the policy, rest: locks */
    LOCK_RECORD_RELEASE, /* session, index, rest: locks; it also cancels the session's request */
    LOCK_RECORD_FLUSHED, /* token of the FLUSH that it answers; follows all pending releases */
    /* From the leader. */
    LOCK_RECORD_ANSWER, /* token, code: the outcome, position, index, rest: 0 or 1 for each lock */
    LOCK_RECORD_FLUSH,  /* token; asks the node to send its pending releases */
    /* To a new leader, before all other records. */
    LOCK_RECORD_CLAIM,   /* session, rest: locks that it holds */
    LOCK_RECORD_CLAIMED, /* index: the highest of the node's releases; no CLAIM follows */
};

enum {
    LOCK_RECORD_HEAD_SIZE = 4,
    LOCK_RECORD_SIZE_MAX = 64 + LOCK_LIMIT_REQUEST * LOCK_ENCODED_SIZE, /* without the size field */
};

struct lock_record {
    enum lock_record_kind kind;
    uint8_t code;
    uint32_t session;
    uint64_t token;
    uint64_t position;
    uint64_t index;
    struct bytes rest; /* borrowed */
};

/* Encodes a record, with at most LOCK_LIMIT_REQUEST locks appended to record->rest. */
void lock_record_put(struct buf *out, const struct lock_record *record, const struct lock *locks,
                     size_t count);
/* Decodes a record without its size field. Returns false if the layout, code or locks are
 * invalid. */
bool lock_record_read(struct bytes in, struct lock_record *out);

#endif
