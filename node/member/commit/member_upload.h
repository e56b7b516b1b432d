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
    MEMBER_UPLOADS_SIZE_MAX = 4 * TRANSACTION_SIZE_MAX, /* announced by all uploads together */
};

struct upload;

struct member_uploads {
    struct upload *first;
    uint64_t size; /* announced */
};

struct upload_piece {
    uint64_t peer;
    uint64_t token;
    uint64_t offset;
    uint64_t total;
    struct bytes data;
};

enum upload_verdict {
    UPLOAD_MORE,     /* confirm the piece */
    UPLOAD_WHOLE,    /* the caller owns *whole */
    UPLOAD_REPEATED, /* ignore the piece */
    UPLOAD_UNKNOWN,  /* the pieces before it are not here, or it is malformed */
    UPLOAD_FULL,     /* a first piece that finds no room */
};

enum upload_verdict member_uploads_add(struct member_uploads *u, const struct upload_piece *piece,
                                       uint64_t now_ms, struct buf *whole);
/* Drops the uploads of 'peer' (0: of none) and those that are idle at 'now_ms'. */
void member_uploads_drop(struct member_uploads *u, uint64_t peer, uint64_t now_ms);
void member_uploads_close(struct member_uploads *u);

#endif
