/* SPDX-License-Identifier: Apache-2.0 */
/* Applies archive files to the state of a backup, one record at a time, up to a target.
 *
 * The backup's own archive state names the first file and the checksum chain that it must continue,
 * so the files of another history are refused. If one place has a corrupt copy of a file, the
 * replay goes on with the copy of the next place. Every file that it uses is checked to its end.
 *
 * To follow a later timeline, the replay stops at its origin, applies the entries that the restore
 * of that time has applied (node/disk/timeline_start.h), and goes on with its first file. */
#ifndef TIDEMARK_NODE_ARCHIVE_ARCHIVE_REPLAY_H
#define TIDEMARK_NODE_ARCHIVE_ARCHIVE_REPLAY_H

#include "node/archive/archive_history.h"
#include "node/disk/salvage.h"

enum restore_target_kind {
    RESTORE_TO_END,
    RESTORE_TO_TIME, /* all entries with a commit time up to 'number', in microseconds */
    RESTORE_TO_NAME, /* up to the first restore point of that name after the backup */
    RESTORE_TO_XID,  /* up to the entry that completed the transaction 'number' */
    RESTORE_TO_LSN,  /* up to the entry 'number' */
};

struct restore_target {
    enum restore_target_kind kind;
    uint64_t number;
    const char *text; /* the target as the user typed it; borrowed */
};

enum { ARCHIVE_REPLAY_TIME_SIZE = 48 };

struct archive_replay_progress {
    uint64_t files;
    uint64_t size;                       /* total bytes of the replayed files */
    uint64_t index;                      /* the last entry that was applied */
    char time[ARCHIVE_REPLAY_TIME_SIZE]; /* the commit time of entry 'index' */
};

struct archive_replay_options {
    struct archive_shelf shelf;
    struct restore_target target;
    struct archive_timeline_choice timeline;
    bool is_trial; /* the caller should use restore_try() */
    /* Called after each file. May be NULL. */
    void (*progress)(void *context, const struct archive_replay_progress *progress);
    void *context;
};

/* next->origin is the position of the backup before the call, and that of the result after it.
 * 'notes' gets messages for the operator, also on failure. *out is set on success. ERR_RANGE: the
 * target is before the backup or beyond the archive, or its timeline is refused. ERR_NOT_FOUND: the
 * archive has a gap. ERR_INVALID names a file that is corrupt or foreign. */
MUST_CHECK enum err_code archive_replay(const struct archive_replay_options *options,
                                        struct salvage *s, struct archive_timeline *next,
                                        struct buf *notes, struct archive_replay_progress *out,
                                        struct err *e);

#endif
