/* SPDX-License-Identifier: Apache-2.0 */
/* A node's way to read cold parts: the object store, a bounded cache on disk, and fetch threads.
 *
 * The cache is one file that starts empty and is never synced. A failure of its disk only costs
 * requests. Without fetch threads, a reader makes its own requests, one thread at a time.
 *
 * A read fails with the codes of cold_objects.h. A reader's thread specifies through cold_wait.h
 * whether it may wait for the store, and for how long. Any thread, except for opening and
 * closing. */
#ifndef TIDEMARK_TSDB_COLD_COLD_STORE_H
#define TIDEMARK_TSDB_COLD_COLD_STORE_H

#include "tsdb/cold/cold_layout.h"

enum { COLD_PIECE_SIZE = 256 * 1024, COLD_FETCH_THREADS = 8 };

/* Advice that is appended to messages about corrupt objects. */
#define COLD_DAMAGE_ADVICE                                                                         \
    "bring back the objects' earlier versions in the bucket, or restore the cluster from a backup"

struct cold_store;

/* The texts are copied. 'io' and 'stores' are borrowed. */
struct cold_store_options {
    struct io *io;
    const struct object_stores *stores;
    const char *url;              /* value of --object-store, without a final slash */
    const char *cache_dir;        /* directory of the file "object-cache"; NULL: no disk cache */
    uint64_t cache_size;          /* maximum bytes of the disk cache */
    uint64_t free_size;           /* bytes of disk space that the cache must leave free */
    uint32_t piece_size;          /* 0: COLD_PIECE_SIZE */
    bool has_threads;             /* the owner runs fetch threads that call cold_store_serve() */
    bool takes_outage_for_damage; /* test switch for rule O14 */
};

struct cold_store_counts {
    uint64_t request_count;
    uint64_t failure_count; /* failed requests, plus reads that gave up on an unresponsive store */
    uint64_t fetched_size;
    uint64_t hit_count; /* reads of a piece that was cached */
    uint64_t miss_count;
    uint64_t cache_size; /* bytes on disk now */
};

/* Makes no connection. The caller owns the result, which must outlive every cold part. */
struct cold_store *cold_store_open(const struct cold_store_options *options);
void cold_store_close(struct cold_store *s); /* NULL is fine; the fetch threads must have ended */

/* The body of a fetch thread. It returns after cold_store_stop(). */
void cold_store_serve(struct cold_store *s);
/* Ends all waiting. Later reads that need the store fail with ERR_UNAVAILABLE. */
void cold_store_stop(struct cold_store *s);

/* Shrinks the cache until its disk has 'free_size' bytes free, or the cache is empty. The value
 * replaces the option 'free_size'. It uses the disk but never the store. */
void cold_store_yield(struct cold_store *s, uint64_t free_size);

/* Set this on a read replica, because object deletion does not wait for it (rule O10). A missing or
 * wrong object then fails a read with ERR_UNAVAILABLE. The key is still reported, and the leader
 * can tell whether it was deleted or is corrupt. */
void cold_store_set_unprotected(struct cold_store *s, bool is_unprotected);
/* Empties the cache. The requests that were under way at the first call may still add pieces, so
 * call it again until it sets *done. It uses the disk but never the store. */
MUST_CHECK enum err_code cold_store_clear(struct cold_store *s, bool is_first, bool *done,
                                          struct err *e);

/* Takes a key under which a reader has found damage. False: there is none. A key is reported again
 * when another read fails. */
bool cold_store_take_damaged(struct cold_store *s, struct cold_key *out);
/* Reports a corrupt object that was found by a reader that bypasses the cold store, such as a
 * backup. */
void cold_store_report_damage(struct cold_store *s, const struct cold_key *key);
struct cold_store_counts cold_store_counts(struct cold_store *s);
/* For how long reads have failed. 0: the last request was answered, or none has failed for a
 * minute. 'last' gets the last error since the start, or ERR_OK. */
uint64_t cold_store_failing_ms(struct cold_store *s, struct err *last);

#endif
