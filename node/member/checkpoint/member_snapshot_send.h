/* SPDX-License-Identifier: Apache-2.0 */
/* Serves the files of our checkpoints to peers, for snapshots and part repair. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SNAPSHOT_SEND_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SNAPSHOT_SEND_H

#include <stddef.h>
#include <stdint.h>

#include "node/member/member.h"
#include "node/member/rate_limiter.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

struct member_sender {
    struct rate_limiter limiter; /* enforces ts.snapshot.rate */
    size_t chunks_out;           /* chunks that are being read for peers */
};

void member_fetch_request(struct member *m, uint64_t peer_id,
                          const Tidemark__Peer__V1__FetchQuestion *question);
void member_snapshot_send_tick(struct member *m);

#endif
