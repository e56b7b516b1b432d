/* SPDX-License-Identifier: Apache-2.0 */
/* The divergence check: compares our newest checkpoint with those of the peers. */
#ifndef TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_DIVERGENCE_H
#define TIDEMARK_NODE_MEMBER_REPAIR_MEMBER_DIVERGENCE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/hash.h"
#include "node/member/member.h"
#include "proto/tidemark/peer/v1/peer.pb-c.h"

struct peer;

struct member_divergence {
    uint64_t index;          /* index of our newest durable checkpoint */
    struct hash128 manifest; /* hash of that checkpoint's manifest; 0: unknown */
    uint64_t read_index;     /* the last checkpoint whose content was hashed; 0: none */
    struct hash128 content;  /* the content hash of checkpoint read_index */
    uint64_t reading_index;  /* the checkpoint being hashed; 0: none */
    uint64_t tried_index;    /* the last checkpoint for which hashing began */
    uint64_t begun_ms;       /* when the last hashing began */
    uint64_t again_ms;       /* the earliest time to hash again, unless a peer begins first */
    struct tsdb_view *view;  /* the view of the checkpoint being hashed; NULL: none */
    bool long_read;          /* a read of all rows is running, here or for a service */
    bool disputed;           /* checkpoints differ and none has a majority */
    char text[200];          /* the status message; "": all checkpoints agree */
};

/* Records the manifest hash of our newest checkpoint, for comparison with the peers. */
void member_divergence_own(struct member *m, struct hash128 manifest);
void member_divergence_peer(struct member *m, struct peer *p,
                            const Tidemark__Peer__V1__Progress *progress);
/* A snapshot replaced the state: discards the hashes of the old one. */
void member_divergence_forget(struct member *m);
/* Stops hashing. */
void member_divergence_close(struct member *m);
/* Reads and hashes a manifest, on a worker thread. Returns 0 if it is unreadable. */
struct hash128 member_manifest_hash(const struct member *m, uint64_t index);
/* The state was opened from a checkpoint whose manifest has this hash. */
void member_divergence_opened(struct member *m, struct hash128 manifest);

#endif
