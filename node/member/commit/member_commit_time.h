/* SPDX-License-Identifier: Apache-2.0 */
/* Gives each entry that this node proposes its commit time (proto/command.h).
 *
 * The time is that of member_clock.h, but never earlier than the time of any entry or checkpoint
 * that the node has seen since the last ACCEPT_CLOCK. A leader has seen all entries of its log, so
 * the times in a log fall only at that command. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_COMMIT_TIME_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_COMMIT_TIME_H

#include "node/member/member.h"
#include "raft/entry.h"
#include "tsdb/state/clock_state.h"

struct member_commit_time {
    /* The clock state at the end of the log, which may not be applied yet. */
    struct clock_state seen;
    /* The clock state to restore if the entry at seen.index is replaced. */
    struct clock_state before;
};

/* Creates an entry with these commands, which the caller owns. It has space for its commit time,
 * unless no entry or state of a starting node has one yet. */
struct entry *member_entry_new(const struct member *m, struct bytes commands);
/* Fills in the time of entries from member_entry_new(), just before they are submitted. */
void member_commit_time_stamp(struct member *m, struct entry **entries, size_t count);
/* Tracks the commit times of consecutive entries that were read from the Raft log, or are being
 * appended to a log. */
void member_commit_time_seen(struct member *m, struct entry *const *entries, size_t count);
/* The clock state at the end of this node's log. */
struct clock_state member_commit_time_last(struct member *m);
/* Whether a commit time is further ahead of 'now_us' than normal clock skew can explain. */
bool member_commit_time_is_ahead(uint64_t commit_us, uint64_t now_us);

#endif
