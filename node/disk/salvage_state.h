/* SPDX-License-Identifier: Apache-2.0 */
/* The state of a salvage, which salvage.c and salvage_logs.c share. */
#ifndef TIDEMARK_NODE_DISK_SALVAGE_STATE_H
#define TIDEMARK_NODE_DISK_SALVAGE_STATE_H

#include "node/disk/salvage.h"
#include "node/disk/salvage_cold.h"
#include "tsdb/tsdb.h"
#include "wal/wal_inspect.h"

enum { SOURCES = 2, LINES_MAX = 200 /* losses listed in the report; the rest are only counted */ };

/* One log of SRC, read entry by entry. */
struct source {
    const char *name;
    enum wal_role role;
    char dir[IO_PATH_MAX];
    struct wal_visitor visitor;
    struct wal_report report;
    struct wal_inspection *inspection; /* NULL: the log is absent or unreadable */
    struct wal_entry entry;            /* the next entry, if has_entry is set */
    bool has_entry;
    uint64_t kept;
    uint64_t lost;
    struct buf *text; /* the report, which gets the losses found while the log is inspected */
};

struct salvage {
    const struct salvage_options *options;
    struct salvage_figures *figures;
    struct buf *text;
    struct file *lock; /* the lock file of the source directory */
    struct source sources[SOURCES];
    struct storage *storage; /* the new data directory */
    struct tsdb *db;
    char from[IO_PATH_MAX]; /* SRC/tsdb */
    struct salvage_cold cold;
    struct tsdb_results results;
    struct buf entry; /* the payload of the entry that is being built */
    uint64_t term;
    uint64_t until; /* the last index to apply; UINT64_MAX: no limit */
    bool has_holes; /* the state lacks rows or entries that are older than its last entry */
    struct {
        uint64_t first, last; /* lowest and highest missing index */
        uint64_t count;
    } missing; /* entries that no log has */
};

enum { RAFT, LOCAL };

MUST_CHECK enum err_code salvage_logs_open(struct salvage *s, struct err *e);
/* Returns the log whose next entry has the lowest index, or NULL when both are exhausted. */
struct source *salvage_logs_next(struct salvage *s);
/* Advances each log whose next entry is at or before 'index' by one entry. */
void salvage_logs_step_over(struct salvage *s, uint64_t index);

#endif
