/* SPDX-License-Identifier: Apache-2.0 */
/* The interface to an S3-like store. s3/s3_store.h implements it, and testkit has a fake.
 *
 * Objects are named by URLs (object_url.h). An object appears complete or not at all. An
 * implementation makes single attempts. The functions here check the URL and repeat an attempt that
 * ends with ERR_UNAVAILABLE, with the same bytes.
 *
 *   ERR_UNAVAILABLE  no answer, or a server error. The request may take effect, even much later.
 *   ERR_PERMISSION   the credentials or the location are refused
 *   ERR_NOT_FOUND    the bucket exists, but the object does not
 *   ERR_INVALID      a bad URL, a missing bucket, or another request that cannot succeed
 *   ERR_CANCELLED    patience.is_cancelled() returned true
 *
 * No function returns ERR_IO or ERR_CORRUPT, so an outage is never taken for damage.
 * Calls block. A store belongs to one thread at a time. */
#ifndef TIDEMARK_IO_OBJECT_STORE_H
#define TIDEMARK_IO_OBJECT_STORE_H

#include "io/object_url.h"

struct object_store;

struct object_info {
    uint64_t size;
    uint64_t version; /* changes when the object gets other content */
};

struct object_entry {
    char *name; /* the URL without the prefix that was listed */
    bool is_dir;
    uint64_t size;
    int64_t time_s;       /* upload time, by the store's clock */
    bool is_archived;     /* its storage class needs a restore before the object can be read */
    bool may_be_archived; /* its class archives idle objects, and only a read tells which */
};

/* A list of objects. Zero-initialize it. */
struct object_listing {
    struct object_entry *items;
    size_t count;
    size_t capacity;
};

/* A multipart upload. Initialize only 'url'. */
struct object_upload {
    const char *url; /* borrowed */
    uint32_t part_count;
    /* Empty before OBJECT_BEGIN. Only the implementation interprets 'id' and 'receipts'. */
    struct buf id;
    struct buf receipts;
};

enum object_upload_step { OBJECT_BEGIN, OBJECT_ADD_PART, OBJECT_COMPLETE, OBJECT_ABORT };

struct object_range {
    uint64_t offset;
    size_t size; /* at least 1 */
};

struct object_page {
    const char *prefix;
    bool is_recursive;
    struct buf token; /* where the next page begins; empty before the first and after the last */
    struct object_listing *listing;
};

/* An attempt that fails leaves its arguments as they were. */
struct object_store_ops {
    enum err_code (*put)(struct object_store *s, const char *url, struct bytes content,
                         struct err *e);
    enum err_code (*get)(struct object_store *s, const char *url, struct object_range range,
                         struct buf *out, struct object_info *info, struct err *e);
    enum err_code (*list)(struct object_store *s, struct object_page *page, struct err *e);
    enum err_code (*remove)(struct object_store *s, const char *url, struct err *e);
    enum err_code (*upload)(struct object_store *s, struct object_upload *u,
                            enum object_upload_step step, struct bytes part, struct err *e);
    void (*pause)(struct object_store *s, uint64_t duration_ms);
    void (*close)(struct object_store *s);
};

/* The retry policy. The callbacks may be NULL. */
struct object_patience {
    /* How long to retry a request. Throttled requests get at least 8 s. 0 disables retries. */
    uint64_t retry_ms;
    bool (*is_cancelled)(void *context); /* polled only while a request is slow or waiting */
    /* Called before a request's first retry. */
    void (*retrying)(void *context, const struct err *why);
    void *context;
};

/* An implementation embeds this struct as its first member. */
struct object_store {
    const struct object_store_ops *ops;
    struct io *io;
    const char *allowed; /* borrowed; the places for object_url_is_within(); NULL allows all */
    struct object_patience patience;
    bool is_down;      /* the retries ran out, so requests are tried once until one is answered */
    bool is_throttled; /* the store has answered the last attempt by asking for fewer requests */
};

/* A factory that gives each caller its own store. Any thread. Opening makes no connection. */
struct object_stores {
    struct object_store *(*open)(const struct object_stores *self);
};

void object_store_close(struct object_store *s); /* NULL is fine */
bool object_store_is_cancelled(const struct object_store *s);

/* Creates or replaces the object. */
MUST_CHECK enum err_code object_store_put(struct object_store *s, const char *url,
                                          struct bytes content, struct err *e);
/* Appends the range to 'out', up to the end of the object. */
MUST_CHECK enum err_code object_store_get(struct object_store *s, const char *url,
                                          struct object_range range, struct buf *out,
                                          struct object_info *info, struct err *e);
/* Appends the objects whose URLs begin with the prefix, and sorts the listing by name. Unless it is
 * recursive, names with a further slash are rolled up into one entry with 'is_dir'. */
MUST_CHECK enum err_code object_store_list(struct object_store *s, const char *prefix,
                                           bool is_recursive, struct object_listing *out,
                                           struct err *e);
/* Succeeds even if the object does not exist. */
MUST_CHECK enum err_code object_store_remove(struct object_store *s, const char *url,
                                             struct err *e);
/* Runs one step of a multipart upload. Every part but the last must have at least 5 MiB.
 * object_file.h runs the steps in the right order. */
MUST_CHECK enum err_code object_store_upload(struct object_store *s, struct object_upload *u,
                                             enum object_upload_step step, struct bytes part,
                                             struct err *e);

/* Copies the name. 'entry.name' is ignored. */
void object_listing_add(struct object_listing *l, struct bytes name, struct object_entry entry);
const struct object_entry *object_listing_find(const struct object_listing *l, const char *name);
void object_listing_truncate(struct object_listing *l, size_t count);
void object_listing_deinit(struct object_listing *l);

#endif
