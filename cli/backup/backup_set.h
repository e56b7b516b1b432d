/* SPDX-License-Identifier: Apache-2.0 */
/* All backups of one directory (proto/backup_description.h), which share their files. The functions
 * that change the directory need its lock (backup_store.h). One thread. */
#ifndef TIDEMARK_CLI_BACKUP_BACKUP_SET_H
#define TIDEMARK_CLI_BACKUP_BACKUP_SET_H

#include "io/io.h"
#include "proto/backup_description.h"

struct listed_backup {
    char place[IO_PATH_MAX];
    Tidemark__V1__BackupDescription *description; /* NULL: it cannot be read */
    struct err err;                               /* why not */
};

struct backup_set {
    struct io *io;
    struct listed_backup *items; /* oldest first; the last is the directory itself */
    size_t count;
};

/* Fails if the newest backup cannot be read. Call backup_set_deinit() in any case. */
MUST_CHECK enum err_code backup_set_init(struct backup_set *s, struct io *io, const char *dir,
                                         struct err *e);
void backup_set_deinit(struct backup_set *s);

/* The files of some backups, each once and sorted by name. */
struct backup_files {
    const Tidemark__V1__BackupFile **items; /* the caller frees the array */
    size_t count;
    uint64_t size;
};

/* Lists the files of the readable backups from position 'first' on. */
struct backup_files backup_set_files(const struct backup_set *s, size_t first);
/* The list must have a file of that name. */
size_t backup_files_position(const struct backup_files *all, const Tidemark__V1__BackupFile *file);
/* Fails if a description from position 'first' on is unreadable. */
MUST_CHECK enum err_code backup_set_check(const struct backup_set *s, size_t first, struct err *e);
/* Removes the backups before position 'first', and then the files that no other one needs. No file
 * goes while backup_set_check() fails. */
MUST_CHECK enum err_code backup_set_trim(const struct backup_set *s, size_t first, struct err *e);
/* Durably records 'd' as an earlier backup of the directory. */
MUST_CHECK enum err_code backup_set_add(struct io *io, const char *dir,
                                        const Tidemark__V1__BackupDescription *d, struct err *e);

#endif
