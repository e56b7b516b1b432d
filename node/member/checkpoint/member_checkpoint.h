/* SPDX-License-Identifier: Apache-2.0 */
/* Writes a checkpoint after its entry is applied, records it in the control
 * file, and removes obsolete files. */
#ifndef TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_CHECKPOINT_H
#define TIDEMARK_NODE_MEMBER_CHECKPOINT_MEMBER_CHECKPOINT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "node/member/checkpoint/member_truncate.h"
#include "node/member/member.h"
#include "raft/configuration.h"

enum { MEMBER_WRITE_STEP = 1 << 20 }; /* bytes that a paced checkpoint writes per step */

struct checkpoint_job;

/* Checkpoint statistics since the node started. */
struct member_checkpoint_totals {
    uint64_t timed_count;     /* checkpoints begun at the end of the interval */
    uint64_t requested_count; /* checkpoints begun before the end of the interval */
    uint64_t duration_ms;     /* total duration of the completed checkpoints */
};

struct member_checkpointer {
    bool running;
    bool cleaning; /* a cleanup job is running, which would take new files for obsolete */
    struct checkpoint_job *paused; /* the checkpoint that pauses between two steps; NULL: none */
    /* The checkpoint that a corrupt part or a full disk blocks; NULL: none. */
    struct checkpoint_job *blocked;
    uint64_t started_ms;
    uint64_t lacked_space_ms; /* when the running checkpoint first found the disk full; 0: never */
    size_t frozen_size;       /* bytes of rows in memory when the checkpoint began */
    uint64_t index_complete;  /* the newest checkpoint when the running one began */
    uint64_t index_previous;  /* the checkpoint before the newest, kept for transfers */
    uint64_t index_fetched;   /* an older checkpoint, kept for a slow transfer; 0: none */
    uint64_t index_backup;    /* the checkpoint that is kept while a backup copies it; 0: none */
    bool files_left;   /* transfers or scans may have kept files that the next checkpoint removes */
    uint64_t clean_ms; /* before this time, a full disk triggers no further cleanup */
    bool clean_wanted; /* see member_checkpoint_clean() */
    uint64_t clean_index;
    /* The committed configuration when the checkpoint began. */
    struct configuration frozen_configuration;
    /* The configuration of the checkpoint that the control file names. */
    struct configuration durable_configuration;
    struct member_truncation truncation;
    struct member_checkpoint_totals totals;
};

/* Begins to write a checkpoint, after its CHECKPOINT entry was applied. */
void member_checkpoint_frozen(struct member *m);
void member_checkpoint_tick(struct member *m);
/* Continues a paused checkpoint if its next step is due or something waits for
 * it. */
void member_checkpoint_resume(struct member *m);
/* Retries a blocked checkpoint: parts may have been repaired, or space freed. */
void member_checkpoint_again(struct member *m);
/* A checkpoint is blocked by a full disk. */
bool member_checkpoint_lacks_space(const struct member *m);
/* Returns ERR_NO_SPACE, and what to do, if that has lasted too long for a cleanup to cure it. */
MUST_CHECK enum err_code member_checkpoint_check_space(const struct member *m, struct err *e);
/* Abandons a paused or blocked checkpoint. */
void member_checkpoint_close(struct member *m);
/* There are files that the next checkpoint would remove. */
bool member_checkpoint_left_files(const struct member *m);
/* True from when the rows in memory are frozen until the checkpoint is complete or abandoned. */
bool member_checkpoint_is_running(const struct member *m);
/* The newest checkpoint that is durable and whose rows have left memory. The member's status names
 * a checkpoint earlier, while the control file is still being written. */
uint64_t member_checkpoint_complete_index(const struct member *m);
struct member_checkpoint_totals member_checkpoint_totals(const struct member *m);
/* Whether the running checkpoint waits for the repair of a corrupt part, or for disk space. */
bool member_checkpoint_is_blocked(const struct member *m);
/* Whether obsolete files are being removed. No new checkpoint file may be created meanwhile. */
bool member_checkpoint_is_cleaning(const struct member *m);
/* Removes obsolete files soon, without a checkpoint. The manifest before the newest goes too, if it
 * is older than 'index' and no peer needs it. */
void member_checkpoint_clean(struct member *m, uint64_t index);
/* Whether a cleanup requested by member_checkpoint_clean() is pending, or any cleanup is
 * running. */
bool member_checkpoint_is_to_clean(const struct member *m);
/* The state was loaded from a checkpoint with this configuration. */
void member_checkpoint_loaded(struct member *m, const struct configuration *c);

struct member_checkpoint_held {
    uint64_t index;
    uint64_t cluster_id;
    uint32_t timeline;
};

/* Keeps the files of the newest checkpoint for one backup at a time. A full disk or a snapshot from
 * a peer removes them all the same. After ERR_UNAVAILABLE, retry later. */
MUST_CHECK enum err_code member_checkpoint_hold(struct member *m, uint64_t index_min,
                                                struct member_checkpoint_held *out, struct err *e);
void member_checkpoint_release(struct member *m, uint64_t index);

#endif
