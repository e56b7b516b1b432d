/* SPDX-License-Identifier: Apache-2.0 */
/* Copies a whole part to the object store or back (cold_layout.h), in steps of one request.
 *
 * After ERR_UNAVAILABLE or ERR_CANCELLED the same step can be taken again. Any other error is final.
 * A transfer holds at most one object in memory. Calls block. One thread at a time, which may change
 * between steps. Removal is in cold_objects.h. */
#ifndef TIDEMARK_TSDB_STORE_COLD_TRANSFER_H
#define TIDEMARK_TSDB_STORE_COLD_TRANSFER_H

#include "tsdb/cold/cold_objects.h"
#include "tsdb/store/part.h"

struct cold_progress {
    uint64_t size; /* bytes that this step has moved */
    bool done;
};

/* --- uploading --- */

struct cold_upload;

struct cold_upload_options {
    struct io *io;
    const char *dir; /* directory of the part's file; copied */
    struct part_info info;
    /* Must contain the part's hash, and be unused by earlier uploads (rule O2). */
    struct cold_key key;
    uint32_t object_size; /* 0: COLD_OBJECT_SIZE */
    bool rereads;         /* test switch for rule O3 */
};

/* Prepares an upload, without any I/O. The caller owns the result. */
struct cold_upload *cold_upload_open(const struct cold_upload_options *options);
void cold_upload_close(struct cold_upload *u); /* NULL is fine */
/* Sends the next object, and the summary last. A step that is taken again sends the same buffer
 * (rule O3). ERR_CORRUPT, ERR_IO, ERR_NOT_FOUND: the local file is at fault, and the key must be
 * given up. */
MUST_CHECK enum err_code cold_upload_step(struct cold_upload *u, const struct cold_place *place,
                                          struct cold_progress *out, struct err *e);
/* Returns the location of the uploaded part. The upload must be done. */
struct cold_location cold_upload_location(const struct cold_upload *u);

/* --- downloading --- */

struct cold_download;

struct cold_download_options {
    struct cold_location location;
    uint64_t size; /* size of the part in bytes */
    /* The directory in which to store the part, or NULL to only verify it. The file is written
     * under a temporary name, and is durable under the part's name when the download is done. */
    const char *dir; /* copied */
    struct io *io;
};

/* Prepares a download, without any I/O. The caller owns the result. */
struct cold_download *cold_download_open(const struct cold_download_options *options);
void cold_download_close(struct cold_download *d); /* NULL is fine; removes an unfinished file */
/* Fetches up to 8 MiB, bypassing all caches. The download is done when the part and its summary
 * match their hashes. After a mismatch it begins again, because the bytes may have changed in
 * transit. ERR_CORRUPT: an object is missing, or two passes in a row gave the same wrong bytes.
 * ERR_IO, ERR_NO_SPACE: the local file cannot be written. */
MUST_CHECK enum err_code cold_download_step(struct cold_download *d, const struct cold_place *place,
                                            struct cold_progress *out, struct err *e);
/* Removes the unfinished files that a crash has left. No download into 'dir' may be open. */
MUST_CHECK enum err_code cold_download_clean(struct io *io, const char *dir, struct err *e);

#endif
