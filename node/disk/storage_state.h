/* SPDX-License-Identifier: Apache-2.0 */
/* struct storage, for the files that implement storage.h. */
#ifndef TIDEMARK_NODE_DISK_STORAGE_STATE_H
#define TIDEMARK_NODE_DISK_STORAGE_STATE_H

#include "node/disk/storage.h"
#include "wal/wal_position_file.h"

enum { LOG_COUNT = 2 };

struct log_state {
    struct wal *wal;                    /* NULL: the directory does not have this log */
    struct wal_position_file *position; /* owned; open also while there is no log */
    struct wal_report report;
    uint64_t appended; /* the log's count of appended bytes at the last preallocation step */
    bool sync_wanted;
};

struct storage {
    struct io *io;     /* points to 'watched'; used by LANE_LOG and for opening and closing */
    struct io watched; /* an io wrapper that increments 'pulse' after each operation */
    const struct log *log;
    char dir[IO_PATH_MAX];
    char tsdb_dir[IO_PATH_MAX];
    struct file *lock;
    struct hard_state_file *hard;
    struct control_file *control;
    uint64_t segment_size; /* a copy for other threads, because LANE_LOG rewrites 'control' */
    struct log_state logs[LOG_COUNT];
    struct storage_log_settings log_settings;
    int recovery_mode; /* enum wal_recovery_mode; -1: as in the control file */
    bool was_clean;
    bool has_outdated_log;    /* and the operator has accepted that (rule A15) */
    struct storage_tail tail; /* as found by storage_open() */
    char contradiction[STORAGE_CONTRADICTION_SIZE]; /* the text of DIR/contradiction at startup */
    char loss[STORAGE_CONTRADICTION_SIZE];          /* likewise, of DIR/loss */
    struct succession succession;                   /* as storage_open() has left it */
    unsigned succession_weaken;
    unsigned weaken; /* enum storage_weaken */
    uint64_t analysis_ms;
    enum storage_log opening;          /* the log that is being opened */
    struct storage_progress *progress; /* receives the progress of opening; may be NULL */
    _Atomic uint32_t cluster_version;  /* a copy of the hard state's cluster version */
    atomic_uint pulse;                 /* counts the completed disk operations of LANE_LOG */
    atomic_bool failed;                /* set once, after the field 'failure' is filled in */
    struct err failure;
};

/* Rejects writes after a disk failure. A later write could be read back as if all earlier ones had
 * succeeded. */
MUST_CHECK enum err_code storage_refuse_failed(const struct storage *s, struct err *e);

static inline bool storage_skips_rule(const struct storage *s, enum storage_weaken rule)
{
    return SUCCESSION_CAN_WEAKEN != 0 && (s->weaken & (unsigned)rule) != 0;
}

/* --- storage_check.c --- */

/* Refuses a start before it has written anything (rules A14, A15), or if --wal-level promises more than the
 * directory does. */
MUST_CHECK enum err_code storage_check_start(struct storage *s, const struct storage_options *o,
                                             struct err *e);

/* Reads the control file, and repairs none of its copies. */
MUST_CHECK enum err_code storage_read_control(struct io *io, const char *dir, struct control *out);

/* --- storage_logs.c --- */

/* Fails if the local WAL of a standalone node will not open. It writes nothing, and needs none of
 * the directory's files to be open. */
MUST_CHECK enum err_code storage_check_local_log(struct storage *s, const struct hard_state *hard,
                                                 const struct control *control, struct err *e);
/* Opens the existing logs. A log exists once its segment range is durably recorded. */
MUST_CHECK enum err_code storage_open_logs(struct storage *s, struct err *e);

/* --- storage_moment.c --- */

/* Fails if a standalone node's other files do not show that its local WAL has all synced
 * records. */
MUST_CHECK enum err_code storage_check_log_end(const struct storage *s,
                                               const struct control *control,
                                               const struct wal_checked *found, struct err *e);
/* For a directory without a hard state. Fails if a node has run in it. */
MUST_CHECK enum err_code storage_check_unused(const struct storage *s, struct err *e);
/* Fails if the node commits alone, and one of its files is missing or older than another. Sets
 * *accepts_loss instead if that is the log, and the start's recovery mode allows a loss. */
MUST_CHECK enum err_code storage_check_moments(const struct storage *s,
                                               const struct hard_state *hard,
                                               const struct control *control, bool *accepts_loss,
                                               struct err *e);
/* Writes DIR/moment, if the node commits alone. Call it once the position records have a new start
 * counter. */
MUST_CHECK enum err_code storage_put_moment(struct storage *s, struct err *e);

/* --- storage_open.c --- */

MUST_CHECK enum err_code storage_make_dir(struct io *io, const char *dir, struct err *e);
/* Creates the subdirectories that are missing. */
MUST_CHECK enum err_code storage_make_dirs(struct storage *s, struct err *e);

/* --- storage_position.c --- */

MUST_CHECK enum err_code storage_open_positions(struct storage *s, struct err *e);

/* --- storage_succession.c --- */

/* Fills s->succession, after taking the steps that are due. */
MUST_CHECK enum err_code storage_follow_succession(struct storage *s,
                                                   const struct storage_options *o, struct err *e);

/* --- storage_set_aside.c --- */

bool storage_has_given_up(const struct hard_state *h);
MUST_CHECK enum err_code storage_finish_giving_up(struct storage *s, struct err *e);
/* Fills s->contradiction and s->loss from their marker files, if those exist. */
MUST_CHECK enum err_code storage_read_markers(struct storage *s, struct err *e);

/* With o->filling, creates the marker file of an unfinished restore or salvage. Otherwise fails if
 * that file exists. */
MUST_CHECK enum err_code storage_check_filled(struct storage *s, const struct storage_options *o,
                                              struct err *e);

#endif
