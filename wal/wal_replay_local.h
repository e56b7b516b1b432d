/* SPDX-License-Identifier: Apache-2.0 */
/* The replay rules for the local WAL (see wal_replay.h). Indexes rise and may have gaps, no
 * entry is superseded, and each header has the index of the preceding entry.
 *
 * A DROP record stores a recovery mode's decision about the losses before it. It discards the
 * entries from its index on, and the holes below that index. */
#ifndef TIDEMARK_WAL_WAL_REPLAY_LOCAL_H
#define TIDEMARK_WAL_WAL_REPLAY_LOCAL_H

#include "wal/wal_replay.h"

/* Replays an intact or damaged slot, after its sequence number has been checked. */
void wal_replay_local_slot(struct wal_replay *r, const struct wal_found *s);
void wal_replay_local_end(struct wal_replay *r);

#endif
