/* SPDX-License-Identifier: Apache-2.0 */
/* Runs the compaction that the last checkpoint planned, in the background. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_COMPACTION_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_COMPACTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/member.h"
#include "node/member/space_backoff.h"
#include "tsdb/tsdb_checkpoint.h"

struct member_compaction {
    struct tsdb_compaction progress;
    uint64_t started_ms;
    uint64_t ended_ms;          /* when the last step ended */
    uint64_t checkpoint_ms;     /* when the last checkpoint ended */
    uint64_t interval_ms;       /* time between the ends of the last two checkpoints; 0: unknown */
    unsigned passed;            /* checkpoints since the one that planned the compaction */
    bool step_running;          /* a step is running in the worker pool */
    bool stuck;                 /* the compaction has stopped at a corrupt part */
    bool lacks_space;           /* the compaction waits for disk space, which has been logged */
    bool uses_reserve;          /* the current attempt may use the reserve of the disk */
    bool is_too_large;          /* the last attempt has run out of disk space */
    uint64_t retry_ms;          /* the earliest time for the next step */
    struct space_backoff retry; /* backoff after a step that found the disk full */
};

void member_compaction_tick(struct member *m);
/* Updates the compaction's pacing after a checkpoint has ended. */
void member_compaction_checkpointed(struct member *m);
/* Retries a stuck compaction, because parts may have been repaired. */
void member_compaction_again(struct member *m);
bool member_compaction_is_complete(const struct member *m);
/* A step is running that the checkpoint must wait for. */
bool member_compaction_is_in_the_way(const struct member *m);
bool member_compaction_lacks_space(const struct member *m);
/* Whether this node or a peer cannot finish the compaction in the disk space that it has. */
bool member_compaction_is_stalled(const struct member *m);
/* Returns ERR_NO_SPACE if it is stalled, with the node that needs space. */
MUST_CHECK enum err_code member_compaction_check_space(const struct member *m, struct err *e);
/* Writes a status message if the compaction lacks disk space, or else "". */
void member_compaction_message(const struct member *m, char *dst, size_t size);
/* Returns the index of the compaction that a checkpoint proposed now would include; 0: none. */
uint64_t member_compaction_that_joins(const struct member *m);
/* Resets the compaction's progress after the tsdb was replaced. */
void member_compaction_forget(struct member *m);

#endif
