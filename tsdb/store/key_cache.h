/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the indexes (key_index.h) of parts and journals within a limit of memory.
 *
 * An index belongs to a holder, which is a member of its part or journal, and ends with that. To
 * make room, the cache drops the least recently used indexes that nobody is using.
 *
 * Only one thread builds an index, and others that need it wait:
 *
 *   key_cache_use() ──► READY ───────────────────────────────► key_cache_release()
 *                   ├─► BUILD ── key_cache_finish() ─────────► key_cache_release()
 *                   ├─► AGAIN      another thread has built some more of it
 *                   └─► FULL       there is no memory for it
 *
 * Any thread. */
#ifndef TIDEMARK_TSDB_STORE_KEY_CACHE_H
#define TIDEMARK_TSDB_STORE_KEY_CACHE_H

#include "tsdb/catalog/declarations.h"
#include "tsdb/store/key_index.h"

enum { KEY_CACHE_SIZE_DEFAULT = 512 * LIMIT_MIB };

struct key_cache;
struct key_slot;

struct key_cache *key_cache_new(size_t size_max);
/* Call it after all holders are deinitialized; NULL is fine. */
void key_cache_close(struct key_cache *c);
size_t key_cache_size(struct key_cache *c);
size_t key_cache_limit(const struct key_cache *c);

/* Lists the cached indexes of one part or journal. A zeroed struct has none. */
struct key_holder {
    struct key_cache *cache;
    struct key_slot *slots;
};

void key_holder_deinit(struct key_holder *h); /* none of the holder's indexes may be in use */

/* Identifies the table and columns of an index. It uses ids, which survive ALTER TABLE. */
struct key_columns {
    uint64_t table_id;
    size_t count;
    uint32_t ids[KEY_FIELDS_MAX];
};

struct key_request {
    struct key_holder *holder;
    const struct key_columns *columns;
    uint64_t coverage;  /* any index built with at least this coverage value is acceptable */
    uint64_t row_count; /* number of rows that the index would have */
};

/* The memory that the cache counts for an index of so many rows. */
uint64_t key_cache_index_size(uint64_t row_count);

enum key_outcome { KEY_READY, KEY_BUILD, KEY_AGAIN, KEY_FULL };

struct key_use {
    struct key_slot *slot;
    /* After KEY_BUILD: the existing index with too little coverage, or NULL. */
    struct key_index *index;
    uint64_t coverage; /* coverage of 'index' */
};

/* Acquires an index, or the right to build it. Sets *out only for KEY_READY and KEY_BUILD. */
enum key_outcome key_cache_use(struct key_cache *c, const struct key_request *r,
                               struct key_use *out);
/* The building thread calls this periodically. Waiting threads then get KEY_AGAIN, which lets them
 * cancel. */
void key_cache_note_progress(struct key_cache *c);
/* Takes the reference to 'built', which becomes use->index. NULL: the build has failed. */
void key_cache_finish(struct key_cache *c, struct key_use *use, struct key_index *built,
                      uint64_t coverage);
void key_cache_release(struct key_cache *c, struct key_use *use);

#endif
