/* SPDX-License-Identifier: Apache-2.0 */
/* Reads ahead in the checkpoint files of a peer, so that a transfer fills a long link.
 *
 * A reader asks for one range at a time, and repeats a request that gets no response. While it reads
 * in order, the chunks after that range are requested too, and wait here. The reader gets each
 * response through member_fetch_response(), never inside its own call, and possibly for only a prefix
 * of the range. The peer sees ordinary requests, which every release serves.
 *
 * The window grows with each response. It shrinks when responses queue on the link, where they would
 * delay heartbeats and commits. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_FETCH_AHEAD_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_FETCH_AHEAD_H

#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

enum { FETCH_AHEAD_CHUNKS_MAX = 32 }; /* requested or in memory, for each reader */

enum fetch_reader { FETCH_FOR_PART, FETCH_FOR_MANIFEST, FETCH_FOR_SNAPSHOT, FETCH_READER_COUNT };

struct fetch_ahead;

/* What a reader expects to read after its request. */
struct fetch_plan {
    uint64_t file_size;            /* of the requested file; 0: not known */
    const struct tsdb_file *files; /* the files after it */
    size_t file_count;
};

void fetch_ahead_ask(struct member *m, enum fetch_reader reader, uint64_t peer_id,
                     const Tidemark__Peer__V1__FetchQuestion *question,
                     const struct fetch_plan *plan);
void fetch_ahead_response(struct member *m, uint64_t peer_id,
                          const Tidemark__Peer__V1__FetchAnswer *answer);
/* Call it after each round of events. Serves the readers, and frees the windows of idle ones. */
void fetch_ahead_flush(struct member *m);
bool fetch_ahead_is_active(const struct member *m);
void fetch_ahead_close(struct member *m);

#endif
