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
    uint64_t sequence; /* sequence number of the backup that uploaded the chunk */
    uint64_t attempt;  /* unique id of the upload attempt, so that no key is written twice */
    uint64_t offset;   /* the chunk's offset in its file */
    uint64_t size;
};

/* The consecutive chunks of a file from offset 0, possibly not yet all. It starts zeroed. */
struct backup_chunks {
    struct backup_chunk *items;
    size_t count;
    size_t capacity;
    uint64_t size; /* total bytes of the chunks */
};

struct backup_record {
    Tidemark__V1__BackupDescription *description;
    struct backup_chunks *files; /* one for each file of the description */
};

/* Appends a chunk, whose offset must equal c->size. */
void backup_chunks_add(struct backup_chunks *c, struct backup_chunk chunk);
void backup_chunks_deinit(struct backup_chunks *c);

/* Writes a chunk's object key to 'dst' and returns 'dst'. */
const char *backup_chunk_key(const char *name, const struct backup_chunk *chunk,
                             char dst[BACKUP_CHUNK_KEY_SIZE]);
/* Parses a key of backup_chunk_key() into the file name and all chunk fields except the size.
 * Returns false for any other key. */
bool backup_chunk_parse(const char *key, char name[BACKUP_FILE_NAME_SIZE_MAX + 1],
                        struct backup_chunk *out);

void backup_record_encode(const Tidemark__V1__BackupDescription *d,
                          const struct backup_chunks *files, struct buf *out);
/* Returns ERR_CORRUPT for a malformed record, and ERR_UNSUPPORTED for a newer format. */
MUST_CHECK enum err_code backup_record_decode(struct bytes bytes, struct backup_record *out,
                                              struct err *e);
void backup_record_deinit(struct backup_record *r); /* accepts a zeroed struct */

#endif
