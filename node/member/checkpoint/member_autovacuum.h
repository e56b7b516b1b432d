/* SPDX-License-Identifier: Apache-2.0 */
/* The leader proposes a VACUUM command for the tables that have enough dead rows, at most once in
 * autovacuum_naptime. tsdb/vacuum/vacuum.h chooses the tables and does the work. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_AUTOVACUUM_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_AUTOVACUUM_H

#include <stdint.h>

#include "node/member/member.h"

struct member_autovacuum {
    uint64_t looked_ms; /* when the tables were last checked */
    uint64_t next_ms;   /* when to read the settings again */
};

void member_autovacuum_tick(struct member *m);

#endif
