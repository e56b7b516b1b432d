/* SPDX-License-Identifier: Apache-2.0 */
/* The object store (io/object_store.h) that speaks S3's protocol, through libcurl.
 *
 * It reads its configuration (s3_config.h) for the first request, and again when that is ten seconds
 * old, so a changed file needs no restart. Temporary keys come from s3_credentials.h. An attempt
 * fails when nothing has moved for 30 seconds, or for 2 minutes in the completion of an upload.
 *
 * An attempt makes a second request in three cases: the store has refused temporary keys, it has
 * denied a read of an object that may be missing, or a listing has keys that XML cannot hold. */
#ifndef TIDEMARK_BUCKET_S3_STORE_H
#define TIDEMARK_BUCKET_S3_STORE_H

#include "io/object_store.h"
#include "s3/s3_config.h"

struct s3_stores {
    struct object_stores stores; /* must be the first member */
    struct s3_sources sources;
    const char *allowed; /* the permitted locations, as in struct object_store */
};

/* Creates a store without connecting. The caller owns it, and sets its retry policy ('patience').
 * Any thread may call this. */
struct object_store *s3_store_open(const struct s3_sources *sources);
/* Returns a factory for S3 stores. It borrows all strings. */
struct s3_stores s3_stores_of(struct s3_sources sources, const char *allowed);

#endif
