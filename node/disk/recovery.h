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
    uint64_t analysis_ms, load_ms, redo_ms; /* duration of each phase */
    uint64_t began_ms;  /* when the current phase began, on the event loop's clock */
    uint64_t said_ms;   /* when progress was last logged */
    bool said;          /* progress has been logged at least once */
    uint64_t lsn_first; /* the LSN at which this phase began; 0: nothing is read yet */
    uint64_t lsn;       /* the log is read up to this LSN */
    uint64_t lsn_end;
    uint64_t index;   /* index of the last entry read */
    uint64_t entries; /* number of entries read */
    /* Large changes that were discarded because their last fragments are missing. */
    uint64_t undone;
};

/* The current progress of recovery, for reporting. */
struct recovery_view {
    uint64_t bytes_done;
    uint64_t bytes_left;
    uint64_t bytes_per_second; /* 0: not known yet */
    uint64_t remaining_ms;     /* 0: recovery has finished, or there is no estimate yet */
};

const char *recovery_phase_name(enum recovery_phase phase);
/* Ends the analysis and enters 'phase', which is RECOVERY_LOAD or RECOVERY_REDO. */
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
/* A queue of progress steps to pass to recovery_advance() later. A zeroed struct is empty. */
struct recovery_steps {
    struct recovery_step *items;
    size_t count, capacity;
    size_t next;
};
void recovery_steps_add(struct recovery_steps *s, const struct recovery_step *step);
void recovery_steps_deinit(struct recovery_steps *s);
/* Marks recovery as done. 'undone' is the number of incomplete large changes that were
 * discarded. */
void recovery_end(struct recovery *r, uint64_t now_ms, uint64_t undone);
struct recovery_view recovery_rate(uint64_t bytes_done, uint64_t bytes_left, uint64_t ms);
struct recovery_view recovery_look(const struct recovery *r, uint64_t now_ms);
/* Whether a progress line should be logged now. That is the case once a second. */
bool recovery_line_due(struct recovery *r, uint64_t now_ms);

#endif
