/* SPDX-License-Identifier: Apache-2.0 */
/* Tells from the hard state whether this node is the only voter of its cluster. */
#ifndef TIDEMARK_NODE_DISK_SOLE_VOTER_H
#define TIDEMARK_NODE_DISK_SOLE_VOTER_H

#include "node/disk/hard_state.h"
#include "raft/configuration.h"

/* Both the committed and the pending configuration count. False if neither is known. */
static inline bool sole_voter_is_self(const struct hard_state *hard)
{
    const struct hard_state_blob *blobs[] = {&hard->committed, &hard->pending};
    size_t known = 0;
    size_t alone = 0;
    for (size_t i = 0; i < 2; i++) {
        struct configuration c;
        if (blobs[i]->index != 0 && configuration_decode(hard_state_blob_bytes(blobs[i]),
                                                         blobs[i]->index, &c, NULL) == ERR_OK) {
            const struct server *self = configuration_find(&c, hard->directory_id);
            bool votes = self != NULL && self->role == SERVER_VOTER;
            known++;
            alone += votes && configuration_voters(&c) == 1 ? 1 : 0;
        }
    }
    return known > 0 && alone == known;
}

#endif
