/* SPDX-License-Identifier: Apache-2.0 */
/* The directory of a backup (proto/backup_description.h), while a run writes to it.
 *
 *   open ──► begin(description) ──► put ... ──► finish
 *              ▲                    │
 *              └── after an error ──┘
 *
 * The previous backup in the directory stays complete until finish() has replaced its description.
 * A file gets its name only after its hash is checked and it is synced. One thread at a time. */
#ifndef TIDEMARK_CLI_BACKUP_BACKUP_STORE_H
#define TIDEMARK_CLI_BACKUP_BACKUP_STORE_H

#include "io/io.h"
#include "proto/backup_description.h"

struct backup_store;

/* Creates the directory if it is missing, and locks it. ERR_EXISTS: it holds something other than
 * a backup. ERR_STATE: another run uses it. */
MUST_CHECK enum err_code backup_store_open(struct io *io, const char *dir,
                                           struct backup_store **out, struct err *e);
void backup_store_close(struct backup_store *s); /* accepts NULL */
/* Makes finish() keep the previous backup as an earlier one (backup_set.h). It does so anyway in a
 * directory that has earlier ones. */
void backup_store_keep_previous(struct backup_store *s);

/* Appends the field 'have' of a BackupRequest for each complete or partial part. */
MUST_CHECK enum err_code backup_store_list(struct backup_store *s, struct buf *request,
                                           struct err *e);
/* Begins to store the backup that 'd' describes. Borrows 'd' until the next begin or the close.
 * *present gets the number of bytes that are already there. ERR_EXISTS: the directory has a newer
 * backup, or a backup of another cluster. */
MUST_CHECK enum err_code backup_store_begin(struct backup_store *s,
                                            const Tidemark__V1__BackupDescription *d,
                                            uint64_t *present, struct err *e);
/* Writes a piece of a file. ERR_CORRUPT: the piece is out of order, or it completes a file whose
 * hash is wrong. That file is then removed. */
MUST_CHECK enum err_code backup_store_put(struct backup_store *s, uint64_t file, uint64_t offset,
                                          struct bytes data, struct err *e);
/* Verifies the parts kept from earlier runs, and makes the new backup replace the previous one.
 * ERR_CORRUPT: a file is missing. ERR_NOT_FOUND: kept parts were corrupt and are now removed, so
 * another attempt copies them. */
MUST_CHECK enum err_code backup_store_finish(struct backup_store *s, struct err *e);

/* --- reading --- */

/* Loads the description of a backup. ERR_NOT_FOUND: the directory has no complete backup. */
MUST_CHECK enum err_code backup_store_describe(struct io *io, const char *dir,
                                               Tidemark__V1__BackupDescription **out,
                                               struct err *e);
/* Reads a whole file and compares its size and hash with the backup's description. */
MUST_CHECK enum err_code backup_store_verify(struct io *io, const char *dir,
                                             const Tidemark__V1__BackupFile *file, struct err *e);

#endif
