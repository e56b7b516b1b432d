/* SPDX-License-Identifier: Apache-2.0 */
/* Quorum checks for the repair rules that count voters (C2.3, and C3 without a leader). See
 * "Configurations" in repair.h. */
#ifndef TIDEMARK_RAFT_REPAIR_VOTERS_H
#define TIDEMARK_RAFT_REPAIR_VOTERS_H

#include "raft/repair_judge.h"

/* Whether the peers counted (bits by position in j->peers) are enough in every
 * configuration that is, or may be, in force at or after 'index'. */
bool voters_are_enough(const struct judge *j, uint32_t counted, uint64_t index);

/* Whether a peer's response may be counted. The peer must have stored a term above ours. If we
 * may have lost a membership change, it must also know the latest configuration of its own log. */
bool voters_may_count(const struct judge *j, const struct judge_peer *p, uint64_t index);

#endif
