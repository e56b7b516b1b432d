/* SPDX-License-Identifier: Apache-2.0 */
/* Tracks free disk space and refuses writes before the disk is full (safety-rules.md
 * H1). */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_DISK_SPACE_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_DISK_SPACE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"
#include "node/disk/storage.h"
#include "node/member/lane.h"
#include "node/member/member.h"
#include "raft/replica.h"

enum { MEMBER_DISK_FULL_CHECKPOINT_MS = 10000 }; /* between checkpoints made to free space */

struct member_disk_space {
    struct storage_room measured; /* unit 0: not measured yet */
    bool measuring;               /* a measurement is in flight */
    uint64_t cleanup_count;       /* how often files were removed */
    uint64_t cleanups_measured;   /* how many of those the last measurement has seen */
    uint64_t next_ms;             /* when to measure again */
    uint64_t appended;            /* bytes submitted to the log lane since the last measurement */
    uint64_t appended_before;     /* of those, the bytes before the measurement in flight */
    uint64_t applied;             /* the applied index at the last measurement */
    bool ahead;                   /* the logs prepare a second segment */
    bool low;                     /* writes are refused and appends are dropped */
    uint64_t needed;              /* free bytes that the last refused write needed */
    uint64_t transfer_ms;         /* no leadership transfer for lack of space before this */
    struct job_queue blocked;     /* jobs that found the disk full */
    uint64_t retry_ms;            /* when they are retried */
};

void member_disk_space_tick(struct member *m);
uint64_t member_disk_space_deadline_ms(const struct member *m);
/* The log was reset. A follower accepts no entries until the next measurement,
 * which starts at once. */
void member_disk_space_forget(struct member *m);
/* Files may have been removed. It measures again at once, so that no write is refused for them. */
void member_disk_space_cleaned(struct member *m);
/* That measurement has not ended yet. */
bool member_disk_space_is_outdated(const struct member *m);
/* Counts a record that is submitted to the log lane. */
void member_disk_space_appended(struct member *m, size_t payload_size);
/* Whether a change of that size fits. ERR_NO_SPACE names the directory and the
 * space needed. */
MUST_CHECK enum err_code member_disk_space_for(struct member *m, size_t size, struct err *e);
/* For a leader. An entry that no majority can store would block all later ones,
 * even those that free space. ERR_NO_SPACE names a full node. */
MUST_CHECK enum err_code member_disk_space_of_majority(const struct member *m, struct err *e);
/* How much a follower may accept: only the space that its log has allocated. */
struct replica_room member_disk_space_for_appends(const struct member *m);
/* Whether work that could be postponed may use that many bytes. */
bool member_disk_space_beside(const struct member *m, uint64_t size);
/* The free bytes at which spill files stop growing. It is well above what writes need. */
uint64_t member_disk_space_reserve(const struct member *m);
/* Whether writes will be refused after about one more segment. */
bool member_disk_space_is_tight(const struct member *m);
/* Retries a job of the log lane that found the disk full, in a second or when
 * the member stops. The job must be safe to repeat. */
void member_disk_space_wait(struct member *m, struct job *job);
/* Retries those jobs now. */
void member_disk_space_retry(struct member *m);
/* Of any connected peer. */
bool member_disk_space_of_peer_is_low(const struct member *m);
/* This disk or a peer's is full, and no checkpoint was made for that recently. */
bool member_disk_space_wants_checkpoint(const struct member *m);
/* For the status. With enough space, the text is that of
 * member_memory_message(). */
void member_disk_space_message(const struct member *m, char *dst, size_t size);
/* Writes are refused for lack of space. */
bool member_disk_space_is_low(const struct member *m);
/* Free bytes at the last measurement. */
uint64_t member_disk_space_free(const struct member *m);

#endif
