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
    uint64_t checkpoint_ms;     /* when the last checkpoint ended */
    uint64_t interval_ms;       /* between the ends of the last two; 0: unknown */
    unsigned passed;            /* checkpoints since the one that planned it */
    bool step_running;          /* in the pool */
    bool stuck;                 /* at a corrupt part */
    bool lacks_space;           /* and that is logged */
    uint64_t retry_ms;          /* no step before this */
    struct space_backoff retry; /* after a step that found the disk full */
};

void member_compaction_tick(struct member *m);
/* A checkpoint has ended. */
void member_compaction_checkpointed(struct member *m);
/* Parts may have been repaired. */
void member_compaction_again(struct member *m);
bool member_compaction_is_complete(const struct member *m);
/* A step is running that the checkpoint must wait for. */
bool member_compaction_is_in_the_way(const struct member *m);
bool member_compaction_lacks_space(const struct member *m);
/* For the status: that the compaction lacks space, or "". */
void member_compaction_message(const struct member *m, char *dst, size_t size);
/* The compaction that a checkpoint proposed now would include; 0: none. */
uint64_t member_compaction_that_joins(const struct member *m);
/* The state was replaced, and its compaction with it. */
void member_compaction_forget(struct member *m);

#endif
