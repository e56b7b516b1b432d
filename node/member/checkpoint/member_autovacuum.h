/* SPDX-License-Identifier: Apache-2.0 */
/* The leader proposes a VACUUM command for the tables that have enough dead rows, at most once in
 * autovacuum_naptime. tsdb/vacuum/vacuum.h chooses the tables and does the work.
 *
 * While full disks refuse writes, it does so at once after each delete, drop or expiry. It also leads a vacuum
 * around the compactions for which a disk has no room. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_AUTOVACUUM_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_AUTOVACUUM_H

#include <stdint.h>

#include "node/member/member.h"

struct vacuum_detour;

struct member_autovacuum {
    uint64_t looked_ms;    /* when the tables were last checked */
    uint64_t next_ms;      /* when to read the settings again */
    uint64_t causes;       /* the hash of what the last vacuum for a full disk was to remove */
    uint64_t causes_index; /* the applied index at which that was last computed */
    struct vacuum_detour *detour; /* NULL before the first one */
};

void member_autovacuum_tick(struct member *m);
void member_autovacuum_close(struct member *m);

#endif
