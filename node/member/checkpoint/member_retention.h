/* SPDX-License-Identifier: Apache-2.0 */
/* Proposes the current time when rows are due to expire (safety-rules.md E5). */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_RETENTION_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_RETENTION_H

#include <stdint.h>

#include "node/member/member.h"

struct member_retention {
    uint64_t next_ms; /* when to check again */
};

void member_retention_tick(struct member *m);

#endif
