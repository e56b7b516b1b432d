/* SPDX-License-Identifier: Apache-2.0 */
/* struct storage, for the files that implement storage.h. */
#ifndef TIDEMARK_NODE_DISK_STORAGE_STATE_H
#define TIDEMARK_NODE_DISK_STORAGE_STATE_H

#include "node/disk/storage.h"
#include "wal/wal_position_file.h"

enum { LOG_COUNT = 2 };

struct log_state {
    struct wal *wal;                    /* NULL: the directory has none */
    struct wal_position_file *position; /* owned; open also while there is no log */
    struct wal_report report;
    uint64_t appended; /* bytes, when it was last prepared */
    bool sync_wanted;
};

struct storage {
    struct io *io;     /* of LANE_LOG, and of those who open and close the storage ... */
    struct io watched; /* ... which is this one: what it does raises the pulse */
    const struct log *log;
    char dir[IO_PATH_MAX];
    char tsdb_dir[IO_PATH_MAX];
    struct file *lock;
    struct hard_state_file *hard;
    struct control_file *control;
    struct log_state logs[LOG_COUNT];
    struct storage_log_settings log_settings;
    int recovery_mode; /* -1: what control says */
    bool was_clean;
    struct storage_tail tail;                       /* as found */
    char contradiction[STORAGE_CONTRADICTION_SIZE]; /* as found */
    uint64_t analysis_ms;
    enum storage_log opening;          /* the log that is being opened ... */
    struct storage_progress *progress; /* ... and who wants to know; NULL: nobody */
    _Atomic uint32_t cluster_version;  /* that of hard state */
    atomic_uint pulse;                 /* calls of LANE_LOG that have ended */
    atomic_bool failed;                /* set once, after failure was written */
    struct err failure;
};

MUST_CHECK enum err_code storage_make_dir(struct io *io, const char *dir, struct err *e);
/* Creates the subdirectories that are missing. */
MUST_CHECK enum err_code storage_make_dirs(struct storage *s, struct err *e);

/* --- storage_position.c --- */

MUST_CHECK enum err_code storage_open_positions(struct storage *s, struct err *e);

/* --- storage_set_aside.c --- */

bool storage_has_given_up(const struct hard_state *h);
MUST_CHECK enum err_code storage_finish_giving_up(struct storage *s, struct err *e);
/* Fills s->contradiction from the marker file, if there is one. */
MUST_CHECK enum err_code storage_read_contradiction(struct storage *s, struct err *e);

/* Sets the mark of a directory that is being filled, or refuses a directory that has it. */
MUST_CHECK enum err_code storage_check_filled(struct storage *s, const struct storage_options *o,
                                              struct err *e);

#endif
