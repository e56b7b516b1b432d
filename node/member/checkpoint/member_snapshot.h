/* SPDX-License-Identifier: Apache-2.0 */
/* Fetches a checkpoint from peers and installs it in place of the local state. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SNAPSHOT_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_SNAPSHOT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/checkpoint/fetch_ahead.h"
#include "node/member/checkpoint/member_snapshot_send.h"
#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

struct install;

struct member_snapshots {
    struct install *install;   /* NULL: no snapshot is being installed */
    uint64_t install_ended_ms; /* when the last install succeeded or failed; 0: never */
    size_t views; /* open readers of the tsdb, which delay its replacement by a snapshot */
    struct member_sender sender;
    struct fetch_ahead *ahead[FETCH_READER_COUNT]; /* NULL: that reader is idle */
};

/* Fetches checkpoint 'index', or a newer one, and installs it. */
void member_install_start(struct member *m, uint64_t peer_id, uint64_t index, uint64_t term,
                          bool for_repair);

struct install_space {
    uint64_t free;  /* bytes on the disk */
    uint64_t extra; /* bytes that the install needs beside the files of the checkpoint */
};

/* Installs the peer's checkpoint 'index' if it fits, while the Raft replica is stopped. Loads the
 * log afterwards, whatever the outcome. 'term' is that of our committed entry at 'index', or 0. */
void member_install_for_space(struct member *m, uint64_t peer_id, uint64_t index, uint64_t term,
                              struct install_space space);
void member_fetch_response(struct member *m, uint64_t peer_id,
                           const Tidemark__Peer__V1__FetchAnswer *answer);
void member_install_tick(struct member *m);
/* The fetched checkpoint is replacing the log and the state. */
bool member_install_swaps(const struct member *m);
void member_install_close(struct member *m);
/* Like member_install_close(), but returns false instead once the snapshot is replacing the log and
 * the state. */
bool member_install_drop(struct member *m);
/* Progress of the install; index 0: none is in progress. */
struct member_snapshot member_snapshot(const struct member *m);
/* Describes the progress of the snapshot install, for the status. */
void member_snapshot_message(const struct member *m, char *dst, size_t size);
bool member_is_installing(const struct member *m);

#endif
