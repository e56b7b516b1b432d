/* SPDX-License-Identifier: Apache-2.0 */
/* Housekeeping of both logs: their write settings, background syncs and MARK
 * records. */
#ifndef TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_LOG_H
#define TIDEMARK_NODE_MEMBER_COMMIT_MEMBER_LOG_H

#include <stdbool.h>
#include <stdint.h>

#include "node/disk/storage.h"
#include "node/member/member.h"

/* Idle time after which a MARK record is appended (safety-rules.md A3). */
enum { MEMBER_MARK_IDLE_MS = 50 };

struct member_logs {
    struct storage_log_settings settings; /* as last submitted to the log lane */
    bool mark_due;                        /* a log was written since the last MARK */
    uint64_t appended_ms;
    uint64_t sync_ms;     /* when the background sync is due; 0: nothing needs one */
    uint64_t position_ms; /* when the sync of the position records is due; 0: none is needed */
    bool position_syncing;
};

/* Passes changed write settings on to the logs. */
void member_log_follow(struct member *m);
/* Schedules a background sync, because a record of the local WAL was acknowledged without one. */
void member_log_unsynced(struct member *m);
/* Call this after each job of the log lane. It schedules a sync if the job has written a position
 * record. */
void member_log_job_ended(struct member *m);
bool member_log_is_busy(const struct member *m); /* the log lane has jobs of the member */
void member_log_tick(struct member *m);
/* Writes a MARK record if the logs have been idle since an append. */
void member_mark(struct member *m);
void member_log_open(struct member *m);
/* A record was submitted to either log. */
void member_log_appended(struct member *m);
uint64_t member_log_deadline_ms(const struct member *m);

#endif
