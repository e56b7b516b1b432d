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

/* Minimum time between checkpoints made to free disk space. */
enum { MEMBER_DISK_FULL_CHECKPOINT_MS = 10000 };

struct member_disk_space {
    /* The last measurement; measured.unit is 0 before the first one. */
    struct storage_room measured;
    bool measuring;             /* a measurement is in flight */
    uint64_t cleanup_count;     /* how often files were removed */
    uint64_t cleanups_measured; /* the cleanup_count that the last measurement reflects */
    uint64_t next_ms;           /* when to measure again */
    uint64_t appended;          /* bytes submitted to the log lane since the last measurement */
    /* The value of 'appended' when the measurement in flight was submitted. */
    uint64_t appended_before;
    uint64_t applied;     /* the applied index at the last measurement */
    bool ahead;           /* the logs preallocate a second segment */
    bool low;             /* writes are refused and appends are dropped */
    uint64_t needed;      /* free bytes that the last refused write needed */
    uint64_t transfer_ms; /* the earliest time for another leadership transfer for lack of space */
    size_t full_peer_count;
    /* A peer has been full since this index. Only a later checkpoint truncates its log further. */
    uint64_t peer_full_index;
    struct job_queue blocked; /* jobs that found the disk full */
    uint64_t retry_ms;        /* when the blocked jobs are retried */
};

void member_disk_space_tick(struct member *m);
uint64_t member_disk_space_deadline_ms(const struct member *m);
/* The log was reset. A follower accepts no entries until the next measurement,
 * which starts at once. */
void member_disk_space_forget(struct member *m);
/* Measures again at once after a cleanup, so that no write is refused because of files that are
 * already removed. */
void member_disk_space_cleaned(struct member *m);
/* Whether the measurement after the last cleanup is still outstanding. */
bool member_disk_space_is_outdated(const struct member *m);
/* Counts a record that is submitted to the log lane. */
void member_disk_space_appended(struct member *m, size_t payload_size);
/* Whether a change of that size fits. ERR_NO_SPACE names the directory and the
 * space needed. */
MUST_CHECK enum err_code member_disk_space_for(struct member *m, size_t size, struct err *e);
/* These return ERR_NO_SPACE, with the space that is needed and what the operator must do. The first
 * is for a checkpoint that waits, and the second for the snapshot of a halted follower. */
enum err_code member_disk_space_refuse_checkpoint(const struct member *m, struct err *e);
enum err_code member_disk_space_refuse_snapshot(const struct member *m, uint64_t free_size,
                                                struct err *e);
/* Checks on the leader that a majority has disk space. An entry that no majority can store would
 * block all later ones, even those that free space. ERR_NO_SPACE names a full node. */
MUST_CHECK enum err_code member_disk_space_of_majority(const struct member *m, struct err *e);
/* How much a follower may accept: only the space that its log has allocated. */
struct replica_room member_disk_space_for_appends(const struct member *m);
/* Whether background work may use 'size' bytes of disk, beside the reserve for writes. */
bool member_disk_space_beside(const struct member *m, uint64_t size);
/* The free bytes that the next checkpoint does not need. Only work that frees space may use them. */
uint64_t member_disk_space_spare(const struct member *m);
/* The free bytes at which spill files stop growing. It is well above what writes need. */
uint64_t member_disk_space_reserve(const struct member *m);
/* Whether writes will be refused after about one more segment. */
bool member_disk_space_is_tight(const struct member *m);
/* Retries a job of the log lane that found the disk full, in a second or when
 * the member stops. The job must be safe to repeat. */
void member_disk_space_wait(struct member *m, struct job *job);
/* Retries the jobs queued by member_disk_space_wait() now. */
void member_disk_space_retry(struct member *m);
/* Whether any connected peer has reported a full disk. */
bool member_disk_space_of_peer_is_low(const struct member *m);
/* Whether no checkpoint has been made since a peer's disk became full. */
bool member_disk_space_of_peer_awaits_checkpoint(const struct member *m);
/* This disk or a peer's is full, and no checkpoint was made for that recently. */
bool member_disk_space_wants_checkpoint(const struct member *m);
/* Describes a full disk for the status. With enough space, the text is that of
 * member_memory_message(). */
void member_disk_space_message(const struct member *m, char *dst, size_t size);
/* Writes are refused for lack of space. */
bool member_disk_space_is_low(const struct member *m);
/* Free bytes at the last measurement. */
uint64_t member_disk_space_free(const struct member *m);

#endif
