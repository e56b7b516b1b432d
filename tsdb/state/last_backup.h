/* SPDX-License-Identifier: Apache-2.0 */
/* The last backup that a client has reported: replicated state of cluster version 4.
 *
 *   section:  commit time varint | the body of the command, a tidemark.v1.RecordBackupRequest
 *
 * Nothing depends on it but status and metrics. A restored or salvaged cluster starts without one.
 *
 * Threads: the apply lane, except where a function says otherwise. */
#ifndef TIDEMARK_TSDB_LAST_BACKUP_H
#define TIDEMARK_TSDB_LAST_BACKUP_H

#include "tsdb/tsdb.h"

struct last_backup {
    uint64_t time_us; /* the commit time of the report; 0: no backup was reported */
    uint64_t index;
    uint64_t size;
    bool is_verified;
    char place[IO_PATH_MAX];
};

struct last_backup_state *last_backup_open(void);
void last_backup_close(struct last_backup_state *s); /* NULL is fine */

struct last_backup last_backup_of(const struct tsdb *db); /* callable from any thread */

/* last_backup_check() validates a RECORD_BACKUP command on any thread, and last_backup_apply()
 * applies it. ERR_INVALID: the body is malformed. */
MUST_CHECK enum err_code last_backup_check(struct bytes body, struct err *e);
MUST_CHECK enum err_code last_backup_apply(struct tsdb *db, struct bytes body, struct err *e);
void last_backup_forget(struct tsdb *db);
/* Handles ACCEPT_CLOCK: lowers the time of the backup to the commit time. */
void last_backup_accept_clock(struct tsdb *db);

/* These encode and decode the last backup's section of the manifest (sections.h). */
void last_backup_encode(const struct tsdb *db, struct buf *out);
void last_backup_decode(struct tsdb *db, struct cursor *in);

#endif
