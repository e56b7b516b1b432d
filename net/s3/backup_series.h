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
    struct object_listing backups; /* named by their ids, the oldest first */
    struct object_listing strays;  /* records without a mark, and marks without a record */
    size_t chosen;                 /* the backup that the URL names; by default the newest */
    struct bucket_lock lock;
    /* Called after each chunk that is verified. May be NULL. */
    void (*progress)(void *context, uint64_t size);
    void *context;
};

/* ERR_INVALID: the URL is malformed, or names a single backup. */
MUST_CHECK enum err_code backup_series_check_place(const char *url, struct err *e);
/* 'url' is the place. Unless the series is locked for changes, it may also be that of one record.
 * Call backup_series_deinit() also after a failure. */
MUST_CHECK enum err_code backup_series_init(struct backup_series *s, struct object_store *store,
                                            const char *url, bool locks, struct err *e);
void backup_series_deinit(struct backup_series *s);

uint64_t backup_series_sequence(const struct backup_series *s); /* of the newest; 0: none */
/* The URLs of a record, of its mark and of a chunk. All return dst. */
const char *backup_series_record_url(const struct backup_series *s, const char *id,
                                     char dst[IO_PATH_MAX]);
const char *backup_series_mark_url(const struct backup_series *s, const char *id,
                                   char dst[IO_PATH_MAX]);
const char *backup_series_chunk_url(const struct backup_series *s, const char *key,
                                    char dst[IO_PATH_MAX]);
/* All objects below files/, named by their keys. */
MUST_CHECK enum err_code backup_series_list_chunks(const struct backup_series *s,
                                                   struct object_listing *out, struct err *e);

/* ERR_NOT_FOUND: there is no backup at that position. ERR_CORRUPT. */
MUST_CHECK enum err_code backup_series_load(const struct backup_series *s, size_t position,
                                            struct backup_record *out, struct err *e);
/* Replaces the content of 'out'. ERR_CORRUPT: the chunk is missing or has another size. */
MUST_CHECK enum err_code backup_series_read(const struct backup_series *s, const char *name,
                                            const struct backup_chunk *chunk, struct buf *out,
                                            struct err *e);
/* Downloads a file and compares its hash. ERR_CORRUPT; all other errors say nothing of the file. */
MUST_CHECK enum err_code backup_series_verify(struct backup_series *s,
                                              const Tidemark__V1__BackupFile *file,
                                              const struct backup_chunks *chunks, struct err *e);

#endif
