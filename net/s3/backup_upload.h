/* SPDX-License-Identifier: Apache-2.0 */
/* Adds a backup to a series (backup_series.h). The steps are those of cli/backup/backup_store.h.
 *
 *   open ──► list ──► begin(description) ──► put ... ──► finish
 *             ▲                              │
 *             └─────── after an error ───────┘
 *
 * Each list() starts an *attempt*. It keeps the parts of the newest backup whose chunks are all
 * listed, and the chunks of interrupted attempts, also those of another process. It keeps no chunk
 * in an archive storage class, because a restore could not read it. An attempt that
 * uploads a whole file checks its hash before the last chunk. A file from several attempts is
 * downloaded and checked at the end. No object is deleted or replaced. One thread at a time. */
#ifndef TIDEMARK_BUCKET_BACKUP_UPLOAD_H
#define TIDEMARK_BUCKET_BACKUP_UPLOAD_H

#include "s3/backup_series.h"

enum { BACKUP_UPLOAD_CHUNK_SIZE = 16 * 1024 * 1024 };

struct backup_upload;

struct backup_upload_options {
    struct object_store *store; /* borrowed */
    const char *place;
    size_t chunk_size;
    bool is_full; /* reuse no chunks of an earlier backup */
};

/* Locks the backup location. Returns ERR_STATE if another process is using it. */
MUST_CHECK enum err_code backup_upload_open(const struct backup_upload_options *options,
                                            struct backup_upload **out, struct err *e);
void backup_upload_close(struct backup_upload *u); /* accepts NULL */

/* Starts an attempt, and appends the already stored files as the field 'have' of a
 * BackupRequest. */
MUST_CHECK enum err_code backup_upload_list(struct backup_upload *u, struct buf *request,
                                            struct err *e);
/* Returns how many chunks the last backup_upload_list() found in an archive storage class. */
size_t backup_upload_archived_count(const struct backup_upload *u);
/* Begins to store the backup that 'd' describes. Borrows 'd' until the next list or the close.
 * *present gets the number of bytes that are already stored. ERR_EXISTS: the location has a newer
 * backup, or backups of another cluster. */
MUST_CHECK enum err_code backup_upload_begin(struct backup_upload *u,
                                             const Tidemark__V1__BackupDescription *d,
                                             uint64_t *present, struct err *e);
/* Adds a piece of a file. ERR_CORRUPT: the piece is out of order, or it completes a file whose hash
 * is wrong. */
MUST_CHECK enum err_code backup_upload_put(struct backup_upload *u, uint64_t file, uint64_t offset,
                                           struct bytes data, struct err *e);
/* Completes the backup. ERR_CORRUPT: a file is missing. ERR_NOT_FOUND: chunks of an earlier attempt
 * were corrupt, and the next attempt copies their files again. */
MUST_CHECK enum err_code backup_upload_finish(struct backup_upload *u, struct err *e);

#endif
