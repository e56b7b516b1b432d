/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the files of a checkpoint for a backup, piece by piece.
 *
 * A cold part is a file like any other, so a backup refers to no live object (rule O12). It is read
 * from the directory while its file is there, and otherwise from the store, past the cache. A file
 * that is read from its beginning is checked against its hash.
 *
 * The caller holds the checkpoint (member_checkpoint_hold()). One thread at a time. */
#ifndef TIDEMARK_NODE_ARCHIVE_BACKUP_SOURCE_H
#define TIDEMARK_NODE_ARCHIVE_BACKUP_SOURCE_H

#include "node/member/checkpoint/member_checkpoint.h"
#include "proto/backup_description.h"
#include "tsdb/cold/cold_layout.h"

struct backup_source;

/* The pointers are borrowed until backup_source_close(). */
struct backup_source_options {
    struct io *io;
    const char *dir; /* the directory that holds the manifest and the parts */
    struct member_checkpoint_held held;
    /* Where cold parts are stored; place.store is NULL if the node has no object store. */
    struct cold_place place;
    unsigned tier_weaken;
};

/* Reads the manifest and its list files. The caller owns *out. */
MUST_CHECK enum err_code backup_source_open(const struct backup_source_options *options,
                                            struct backup_source **out, struct err *e);
void backup_source_close(struct backup_source *s); /* NULL is fine */
Tidemark__V1__BackupDescription *backup_source_description(struct backup_source *s); /* borrowed */

/* Chooses a file by its position in the description, and an offset below its size. No I/O. */
void backup_source_seek(struct backup_source *s, size_t file, uint64_t offset);
/* Whether reading the current file may wait for the object store. */
bool backup_source_may_wait(const struct backup_source *s);
/* Returns the object key of the current file if the last read went to the object store, or else
 * NULL. The result is borrowed. */
const struct cold_key *backup_source_key(const struct backup_source *s);
/* Returns the size of the current file's next piece in bytes, or 0 at the end of the file. */
size_t backup_source_next_size(const struct backup_source *s);
/* Reads the next backup_source_next_size() bytes into 'dst'. ERR_UNAVAILABLE, ERR_CANCELLED: the
 * store has failed, and the call can be repeated. ERR_NOT_FOUND: the checkpoint was removed. Other
 * errors mean damage. */
MUST_CHECK enum err_code backup_source_read(struct backup_source *s, uint8_t *dst, struct err *e);
/* Call this after a read from the object store returned corrupt data. It downloads the part again,
 * because its bytes may have changed in transit (rule O14). ERR_CORRUPT: the objects are damaged,
 * and 'e' stays as it is. Otherwise ERR_UNAVAILABLE or ERR_CANCELLED, and the file must be read
 * from its beginning. */
MUST_CHECK enum err_code backup_source_confirm_damage(struct backup_source *s, struct err *e);

#endif
