/* SPDX-License-Identifier: Apache-2.0 */
/* The progress of startup recovery, for the log and for NodeStatus. Plain data
 * of the loop thread.
 *
 *   ANALYSIS   storage_open() checks the control file and the logs
 *   LOAD       in a cluster: the Raft log is read
 *   REDO       the entries after the checkpoint are applied: those of the local
 *              WAL, or those of the Raft log once they are known to be committed
 *   DONE       a large change whose last fragments are missing is discarded
 *              (safety-rules.md W2). The statistics of REDO stay until the next start.
 *
 *   ANALYSIS ── recovery_begin ──► LOAD ── recovery_redo ──► REDO ── recovery_end ──► DONE
 *                      └───────────── standalone ─────────────┘ */
#ifndef TIDEMARK_NODE_DISK_RECOVERY_H
#define TIDEMARK_NODE_DISK_RECOVERY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum recovery_phase { RECOVERY_ANALYSIS, RECOVERY_LOAD, RECOVERY_REDO, RECOVERY_DONE };

struct recovery {
    enum recovery_phase phase;
    uint64_t analysis_ms, load_ms, redo_ms; /* how long they took */
    uint64_t began_ms;                      /* this phase, on the loop's clock */
    uint64_t said_ms;                       /* when the log last heard of it */
    bool said;                              /* ... at all */
    uint64_t lsn_first;                     /* where this phase began, 0: nowhere yet */
    uint64_t lsn;                           /* read up to here */
    uint64_t lsn_end;
    uint64_t index;   /* of the last entry read */
    uint64_t entries; /* read */
    uint64_t undone;  /* large changes without an end */
};

/* What can be said at a moment. */
struct recovery_view {
    uint64_t bytes_done;
    uint64_t bytes_left;
    uint64_t bytes_per_second; /* 0: not known yet */
    uint64_t remaining_ms;     /* 0: over, or not known yet */
};

const char *recovery_phase_name(enum recovery_phase phase);
/* 'phase': LOAD or REDO. */
void recovery_begin(struct recovery *r, enum recovery_phase phase, uint64_t now_ms,
                    uint64_t analysis_ms);
void recovery_redo(struct recovery *r, uint64_t now_ms);
/* Entries from 'lsn_first' up to 'lsn' of a log that ends at 'lsn_end' were read, or applied. */
struct recovery_step {
    uint64_t lsn_first, lsn, lsn_end;
    uint64_t index;
    uint64_t entries;
};
void recovery_advance(struct recovery *r, const struct recovery_step *step);
/* Steps to be made later; zeros: none. */
struct recovery_steps {
    struct recovery_step *items;
    size_t count, capacity;
    size_t next;
};
void recovery_steps_add(struct recovery_steps *s, const struct recovery_step *step);
void recovery_steps_deinit(struct recovery_steps *s);
/* Everything is applied; 'undone' changes had no end. */
void recovery_end(struct recovery *r, uint64_t now_ms, uint64_t undone);
struct recovery_view recovery_rate(uint64_t bytes_done, uint64_t bytes_left, uint64_t ms);
struct recovery_view recovery_look(const struct recovery *r, uint64_t now_ms);
/* Whether the log should hear of it, once a second. */
bool recovery_line_due(struct recovery *r, uint64_t now_ms);

#endif
