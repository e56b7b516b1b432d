/* SPDX-License-Identifier: Apache-2.0 */
/* Copies the entries of one archive file from the logs to the target.
 *
 *   start ──► FIND (log lane) ◄──► WRITE (archive lane) ──► ended
 *             ASK (a peer)    ◄──►
 *
 * The copy begins with this node's logs. If they lack entries, it starts again with each other
 * member in turn. The log lane only looks up positions, so no sync waits for a copy. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_COPY_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_COPY_H

#include "node/archive/archive_draft.h"
#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

enum archive_outcome {
    ARCHIVE_COPY_STORED,
    ARCHIVE_COPY_FAILED,    /* another attempt may succeed */
    ARCHIVE_COPY_LOST,      /* every member lacks entries of the file */
    ARCHIVE_COPY_ABANDONED, /* the node no longer leads */
};

struct archive_copy;

/* Called once, on the loop, unless the member ends first. It may close the copy. */
typedef void archive_copy_ended(struct member *m, enum archive_outcome outcome, const char *why);

/* Starts copying the file that 'header' describes. The caller owns the result. The strings in
 * 'target' are borrowed until the copy is closed. */
struct archive_copy *archive_copy_start(struct member *m, const struct archive_target *target,
                                        const struct archive_header *header,
                                        archive_copy_ended *ended);
void archive_copy_tick(struct archive_copy *c);
void archive_copy_response(struct archive_copy *c, uint64_t peer_id,
                           const Tidemark__Peer__V1__ArchiveResponse *response);
/* After a failure: the archive_place_id() of the directory if that is gone, or else 0. */
uint64_t archive_copy_lost_place(const struct archive_copy *c);
/* Call this only after the copy has ended, or when no job of the member is in flight. Accepts
 * NULL. */
void archive_copy_close(struct archive_copy *c);

#endif
