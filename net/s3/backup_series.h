/* SPDX-License-Identifier: Apache-2.0 */
/* The backups of one cluster at one place in a store, and the reading of them.
 *
 *   PLACE/backups/ID             the record of a backup (backup_record.h); ID is SEQUENCE-RANDOM
 *   PLACE/backups/ID.complete    an empty mark, which is written after the record
 *   PLACE/files/NAME/...         chunks, which backups share
 *   PLACE/locks/...              see bucket_lock.h
 *
 * A backup exists only with both its record and its mark. So a write of a killed run that arrives
 * after a pruning cannot bring up a backup whose chunks are gone.
 *
 * Each backup has the sequence number after that of the newest one. It refers only to chunks of the
 * newest backup and to chunks with its own number. Pruning keeps the newest backup, and spares the
 * chunks with a higher number. So a deletion that arrives late cannot hit a later backup. */
#ifndef TIDEMARK_BUCKET_BACKUP_SERIES_H
#define TIDEMARK_BUCKET_BACKUP_SERIES_H

#include "s3/backup_record.h"
#include "s3/bucket_lock.h"

#define BACKUP_MARK_SUFFIX ".complete"

enum { BACKUP_ID_SIZE = 10 + 1 + 8 + 1 };

struct backup_series {
    struct object_store *store; /* borrowed */
    char place[IO_PATH_MAX];
    struct object_listing backups; /* the complete backups, by id, oldest first */
    /* Records without a ".complete" marker, and markers without a record. */
    struct object_listing unpaired;
    size_t chosen; /* the backup that the URL names; by default the newest */
    struct bucket_lock lock;
    /* Called after each chunk that is verified. May be NULL. */
    void (*progress)(void *context, uint64_t size);
    void *context;
};

/* ERR_INVALID: the URL is malformed, or names a single backup. */
MUST_CHECK enum err_code backup_series_check_place(const char *url, struct err *e);
/* Lists the backups under the prefix 'url', and locks it if 'locks' is set. Without the lock, 'url'
 * may also name a single backup's record. Call backup_series_deinit() even after a failure. */
MUST_CHECK enum err_code backup_series_init(struct backup_series *s, struct object_store *store,
                                            const char *url, bool locks, struct err *e);
void backup_series_deinit(struct backup_series *s);

/* Returns the newest backup's sequence number, or 0 if there is none. */
uint64_t backup_series_sequence(const struct backup_series *s);
/* These write the URL of a record, its ".complete" marker, or a chunk to 'dst', and return
 * 'dst'. */
const char *backup_series_record_url(const struct backup_series *s, const char *id,
                                     char dst[IO_PATH_MAX]);
const char *backup_series_mark_url(const struct backup_series *s, const char *id,
                                   char dst[IO_PATH_MAX]);
const char *backup_series_chunk_url(const struct backup_series *s, const char *key,
                                    char dst[IO_PATH_MAX]);
/* All objects below files/, named by their keys. */
MUST_CHECK enum err_code backup_series_list_chunks(const struct backup_series *s,
                                                   struct object_listing *out, struct err *e);

/* Loads the record of a backup. ERR_NOT_FOUND: there is no backup at 'position'. ERR_CORRUPT: the
 * record is malformed. */
MUST_CHECK enum err_code backup_series_load(const struct backup_series *s, size_t position,
                                            struct backup_record *out, struct err *e);
/* Downloads a range within a chunk into 'out', replacing its content. ERR_CORRUPT: the chunk is
 * missing or has another size. */
MUST_CHECK enum err_code backup_series_read(const struct backup_series *s, const char *name,
                                            const struct backup_chunk *chunk,
                                            struct object_range range, struct buf *out,
                                            struct err *e);
/* Downloads a file and compares its hash. Only ERR_CORRUPT means that the file is bad. Other errors
 * leave that unknown. */
MUST_CHECK enum err_code backup_series_verify(struct backup_series *s,
                                              const Tidemark__V1__BackupFile *file,
                                              const struct backup_chunks *chunks, struct err *e);

#endif
