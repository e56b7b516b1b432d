/* SPDX-License-Identifier: Apache-2.0 */
/* Gets a follower going again that a full disk has halted (safety-rules.md H1). */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_RELIEF_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_RELIEF_H

#include <stdint.h>

#include "node/member/member.h"

struct member_relief {
    uint64_t applied_index; /* the highest so far; a restarted replica delivers entries again */
    uint64_t due_ms;        /* when to act, if the node stays halted until then */
    uint64_t index_refused; /* the last snapshot that did not fit; 0: none */
    uint64_t size_needed;   /* the free bytes that it needs */
};

void member_relief_tick(struct member *m);
/* The snapshot at 'index' was not installed, because it needs 'size' free bytes. */
void member_relief_refused(struct member *m, uint64_t index, uint64_t size);
/* The free bytes that this halted node needs for a snapshot; 0: none is known not to fit. */
uint64_t member_relief_size_needed(const struct member *m);

#endif
