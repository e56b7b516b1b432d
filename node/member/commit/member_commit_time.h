/* SPDX-License-Identifier: Apache-2.0 */
/* Gives each entry that this node proposes its commit time (proto/command.h).
 *
 * The time is the wall clock, but never earlier than the time of any entry or checkpoint that the
 * node has seen. A leader has seen all entries of its log, so the times in a log never fall. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_COMMIT_TIME_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_COMMIT_TIME_H

#include "node/member/member.h"
#include "raft/entry.h"

struct member_commit_time {
    uint64_t seen_us; /* the latest time in the log since the start */
};

/* An entry of these commands, the caller's. From cluster version 2 on it has space for its time. */
struct entry *member_entry_new(const struct member *m, struct bytes commands);
/* Fills in the time of entries from member_entry_new(), just before they are submitted. */
void member_commit_time_stamp(struct member *m, struct entry **entries, size_t count);
/* These consecutive entries were read from the Raft log, or are appended to it. */
void member_commit_time_seen(struct member *m, struct entry *const *entries, size_t count);

#endif
