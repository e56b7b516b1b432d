/* SPDX-License-Identifier: Apache-2.0 */
/* The object that makes a backup in a bucket complete: its description, and the objects (chunks)
 * that hold each of its files.
 *
 *   record:  magic u32 "TMBR" | crc32c u32, of the rest | format u8 | description blob | file ...
 *   file:    chunk ..., until their sizes add up to that of the file
 *   chunk:   sequence varint | attempt u64 | size varint
 *   its key: NAME/SEQUENCE-OFFSET-ATTEMPT     10 decimal, 12 and 16 hexadecimal digits
 *
 * The description is that of proto/backup_description.h, and gives the order of the files. */
#ifndef TIDEMARK_BUCKET_BACKUP_RECORD_H
#define TIDEMARK_BUCKET_BACKUP_RECORD_H

#include "proto/backup_description.h"

#define BACKUP_SEQUENCE_MAX UINT64_C(9999999999)

enum {
    BACKUP_CHUNK_SIZE_MAX = 64 * 1024 * 1024,
    BACKUP_RECORD_SIZE_MAX = 4 * BACKUP_DESCRIPTION_SIZE_MAX,
    BACKUP_CHUNK_KEY_SIZE = BACKUP_FILE_NAME_SIZE_MAX + 64,
};

struct backup_chunk {
    uint64_t sequence; /* of the backup that uploaded it */
    uint64_t attempt;  /* unique, so that no key is written twice */
    uint64_t offset;   /* in its file */
    uint64_t size;
};

/* The beginning of a file, or all of it. Starts as zeros. */
struct backup_chunks {
    struct backup_chunk *items;
    size_t count;
    size_t capacity;
    uint64_t size; /* of all */
};

struct backup_record {
    Tidemark__V1__BackupDescription *description;
    struct backup_chunks *files; /* one for each file of the description */
};

/* The chunk must begin where the others end. */
void backup_chunks_add(struct backup_chunks *c, struct backup_chunk chunk);
void backup_chunks_deinit(struct backup_chunks *c);

/* Returns dst. */
const char *backup_chunk_key(const char *name, const struct backup_chunk *chunk,
                             char dst[BACKUP_CHUNK_KEY_SIZE]);
/* Sets all but the size. False: backup_chunk_key() makes no such key. */
bool backup_chunk_parse(const char *key, char name[BACKUP_FILE_NAME_SIZE_MAX + 1],
                        struct backup_chunk *out);

void backup_record_encode(const Tidemark__V1__BackupDescription *d,
                          const struct backup_chunks *files, struct buf *out);
/* ERR_CORRUPT. ERR_UNSUPPORTED: a newer format. */
MUST_CHECK enum err_code backup_record_decode(struct bytes bytes, struct backup_record *out,
                                              struct err *e);
void backup_record_deinit(struct backup_record *r); /* zeros are fine */

#endif
