/* SPDX-License-Identifier: Apache-2.0 */
/* Reassembles, on the leader, the transactions that followers forward in pieces.
 *
 * A transaction can be larger than a frame and than the queue to a peer. The follower therefore
 * sends one piece at a time, and waits until the leader confirms it. An upload is dropped when its
 * link breaks or no piece has arrived for MEMBER_UPLOAD_IDLE_MS. Nothing is proposed before the last
 * piece has arrived. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_UPLOAD_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_UPLOAD_H

#include "proto/command.h"

enum {
    MEMBER_UPLOAD_IDLE_MS = 10000,
    /* Limit on the announced sizes of all uploads together. */
    MEMBER_UPLOADS_SIZE_MAX = 4 * TRANSACTION_SIZE_MAX,
};

struct upload;

struct member_uploads {
    struct upload *first;
    uint64_t size; /* sum of the uploads' announced sizes, in bytes */
};

struct upload_piece {
    uint64_t peer;
    uint64_t token;
    uint64_t offset;
    uint64_t total;
    struct bytes data;
};

enum upload_verdict {
    UPLOAD_MORE,     /* more pieces follow; confirm this one */
    UPLOAD_WHOLE,    /* the transaction is complete, and the caller owns *whole */
    UPLOAD_REPEATED, /* a duplicate piece; ignore it */
    UPLOAD_UNKNOWN,  /* the earlier pieces are missing, or this piece is malformed */
    UPLOAD_FULL,     /* a new upload would exceed MEMBER_UPLOADS_SIZE_MAX */
};

enum upload_verdict member_uploads_add(struct member_uploads *u, const struct upload_piece *piece,
                                       uint64_t now_ms, struct buf *whole);
/* Drops the uploads that have timed out by 'now_ms', and all uploads of 'peer' unless that is 0. */
void member_uploads_drop(struct member_uploads *u, uint64_t peer, uint64_t now_ms);
void member_uploads_close(struct member_uploads *u);

#endif
