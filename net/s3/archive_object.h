/* SPDX-License-Identifier: Apache-2.0 */
/* The files of an archive (proto/archive_file.h) in a store.
 *
 *   PLACE/NAME.HASH    HASH is the content hash (io/content_hash.h)
 *
 * A key gets only one content. So a repeated or late upload is harmless, and a copy of a cluster
 * overwrites nothing of the original. Two contents for one name are refused when they are read. */
#ifndef TIDEMARK_BUCKET_ARCHIVE_OBJECT_H
#define TIDEMARK_BUCKET_ARCHIVE_OBJECT_H

#include "base/hash.h"
#include "io/object_store.h"

/* 'path' is PLACE/NAME in all functions. */

/* Uploads the whole file. ERR_CORRUPT: it does not have that hash, and nothing was stored. */
MUST_CHECK enum err_code archive_object_put(struct object_store *s, const char *path,
                                            struct file *file, struct hash128 hash, struct err *e);
/* Finds the object of an archive file and sets 'url'. ERR_NOT_FOUND: there is none. ERR_CORRUPT:
 * there are several. */
MUST_CHECK enum err_code archive_object_find(struct object_store *s, const char *path,
                                             char url[IO_PATH_MAX], struct err *e);
/* As io_list(), for the names of the archive files. ERR_NOT_FOUND: there is none. */
MUST_CHECK enum err_code archive_object_list(struct object_store *s, const char *place,
                                             struct io_name **names, size_t *count, struct err *e);

#endif
