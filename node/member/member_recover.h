/* SPDX-License-Identifier: Apache-2.0 */
/* Reports the progress of startup recovery (node/disk/recovery.h) in the log
 * and the status. */
#ifndef TIDEMARK_NODE_MEMBER_MEMBER_RECOVER_H
#define TIDEMARK_NODE_MEMBER_MEMBER_RECOVER_H

#include "node/disk/recovery.h"
#include "node/member/member.h"

/* Since 1970; 0: not yet. */
struct recovery_times {
    int64_t start_us, end_us;
};

struct member_recovery {
    struct recovery_times times;
    struct recovery progress;
    struct recovery_steps redo; /* of the Raft log: loaded, not applied yet */
};

void member_recovery_step(struct member *m, const struct recovery_step *step);
/* The whole log is applied. */
void member_recovery_end(struct member *m);
struct recovery_times member_recovery_times(const struct member *m);

/* --- with a Raft log, in this order --- */

/* Loading begins. */
void member_recovery_load(struct member *m);
/* The log is read up to the last of these steps. */
void member_recovery_read(struct member *m, struct recovery_steps *steps);
/* Loading is complete. Takes the steps. */
void member_recovery_loaded(struct member *m, struct recovery_steps *steps);
/* More entries are applied. */
void member_recovery_applied(struct member *m);
/* The replay of the local WAL begins. */
void member_recovery_replay(struct member *m);
/* The replica is closed: drops the steps that it did not apply. */
void member_recovery_close(struct member *m);

#endif
