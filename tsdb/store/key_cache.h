/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the indexes (key_index.h) of parts and journals within a limit of memory.
 *
 * An index belongs to a holder, which is a member of its part or journal, and ends with that. The
 * cache decides which indexes are paged. To make room, it drops the least recently used indexes
 * that nobody is using. A paged index first loses only its filter.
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
enum { KEY_CACHE_FILES_MAX = 256 }; /* only files that are in use can exceed it */

struct key_cache;
struct key_slot;
struct key_space;

struct key_cache *key_cache_new(size_t size_max);
/* Call it after all holders are deinitialized; NULL is fine. */
void key_cache_close(struct key_cache *c);
size_t key_cache_size(struct key_cache *c);
size_t key_cache_limit(const struct key_cache *c);
/* The cache pages nothing unless the caller fills in this space before the first use. */
struct key_space *key_cache_space(struct key_cache *c);
/* Frees disk space by dropping the paged indexes that nobody is using. */
void key_cache_drop_files(struct key_cache *c);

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
    uint64_t view_size; /* key_cache_index_size() of all indexes that the caller needs at once */
    bool extends;       /* a build adds to the existing index, whose coverage counts its rows */
};

/* The memory that the cache counts for an index of so many rows that is not paged. */
uint64_t key_cache_index_size(uint64_t row_count);

enum key_outcome { KEY_READY, KEY_BUILD, KEY_AGAIN, KEY_FULL };

/* How to build an index. */
struct key_plan {
    bool is_paged;
    bool has_filter;
    size_t piece_entries; /* a paged build moves its entries to the disk when it has so many */
};

struct key_use {
    struct key_slot *slot;
    /* After KEY_BUILD: the existing index with too little coverage, or NULL. */
    struct key_index *index;
    uint64_t coverage;    /* coverage of 'index' */
    struct key_plan plan; /* after KEY_BUILD */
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
/* Whether key_cache_use() would give KEY_READY now. Never waits for a build. */
bool key_cache_has(struct key_cache *c, const struct key_request *r);

/* --- demands: the keys whose indexes readers have missed --- */

enum { KEY_DEMANDS_MAX = 64 };

/* Counts a reader that misses an index, and returns how many have done so since the demand was last
 * ended. Returns SIZE_MAX if too many keys are in demand. */
size_t key_cache_add_demand(struct key_cache *c, const struct key_columns *columns);
bool key_cache_oldest_demand(struct key_cache *c, struct key_columns *out); /* false: none */
void key_cache_end_demand(struct key_cache *c, const struct key_columns *columns);

#endif
