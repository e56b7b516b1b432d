/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the progress of startup recovery (node/disk/recovery.h) in the log
 * and the status. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_RECOVER_H
#define TIDEMARK_NODE_MEMBER_MEMBER_RECOVER_H

#include "node/disk/recovery.h"
#include "node/member/member.h"

/* When recovery began and ended, in microseconds since 1970; 0: not yet. */
struct recovery_times {
    int64_t start_us, end_us;
};

struct member_recovery {
    struct recovery_times times;
    struct recovery progress;
    /* Progress steps of the Raft log that are loaded but not applied yet. */
    struct recovery_steps redo;
};

void member_recovery_step(struct member *m, const struct recovery_step *step);
/* Ends recovery, once the whole log is applied. */
void member_recovery_end(struct member *m);
struct recovery_times member_recovery_times(const struct member *m);

/* --- recovery from a Raft log: call these in this order --- */

/* Reports that the loading of the Raft log begins. */
void member_recovery_load(struct member *m);
/* Reports that the log is read up to the last of these steps. */
void member_recovery_read(struct member *m, struct recovery_steps *steps);
/* Reports that loading is complete. Takes ownership of the steps. */
void member_recovery_loaded(struct member *m, struct recovery_steps *steps);
/* Updates the progress after more entries were applied. */
void member_recovery_applied(struct member *m);
/* The replay of the local WAL begins. */
void member_recovery_replay(struct member *m);
/* The replica is closed: drops the steps that it did not apply. */
void member_recovery_close(struct member *m);

#endif
