/* SPDX-License-Identifier: Apache-2.0 */
/* The two block indexes of a part (part.h): building them, and reading them page by page.
 *
 *   own item:     series id u64 | first time i64 | last time i64 | offset u64 | size u32 | rows u32
 *   shared item:  the same with the first series | table id u64 | last series id u64
 *
 * "Own" items describe single-series blocks and are sorted by series and time. Shared items are
 * sorted by table and series. An open index keeps the first key and the checksum of each page of
 * 256 items. The pages go through the cache.
 *
 * Any thread may read an open index, each with its own cursor. */
#ifndef TIDEMARK_TSDB_STORE_PART_INDEX_H
#define TIDEMARK_TSDB_STORE_PART_INDEX_H

#include "io/io.h"
#include "tsdb/codec/block.h"
#include "tsdb/store/part_cache.h"

enum { PART_HEADER_SIZE = 64, PART_INDEX_ITEM_SIZE = 40, PART_SHARED_ITEM_SIZE = 56 };

struct part_block {
    uint64_t series_id; /* for a shared block, its first series */
    int64_t time_first;
    int64_t time_last;
    uint64_t offset;
    uint32_t size;
    uint32_t row_count;
    uint64_t table_id;    /* set only for a shared block; 0: the block has a single series */
    uint64_t series_last; /* last series of a shared block */
};

/* Builds the index item of an open block. */
struct part_block part_block_of(const struct block_header *h, const struct block_column *columns,
                                uint64_t offset);
/* Whether an item is well-formed and may follow the one before it in its index (NULL: none).
 * With 'equal_times' it may begin at the time at which that one ends. */
bool part_block_follows(const struct part_block *b, const struct part_block *before,
                        bool equal_times);
/* The rows of one series in the block. For a shared block it is an estimate. */
uint64_t part_block_series_rows(const struct part_block *b);

/* --- building; a zeroed builder is empty --- */

struct index_builder {
    /* The single-series items; index_builder_finish() appends the shared items. */
    struct buf encoded;
    size_t own_count;
    struct part_block *shared;
    size_t shared_count;
    size_t shared_capacity;
};

void index_builder_deinit(struct index_builder *b);
/* Adds a block. Blocks must be added in file order. */
void index_builder_add(struct index_builder *b, const struct part_block *block);
/* Returns both indexes in their file encoding. The bytes are borrowed from the builder. */
struct bytes index_builder_finish(struct index_builder *b);

/* --- reading --- */

/* An open part file and its cache. */
struct part_file {
    struct file *file;
    struct part_cache *cache; /* may be NULL */
    struct cache_key key;     /* base cache key, without offset and variant */
    struct file *origin; /* uncached access to a cold part (cold_file.h); NULL for a local part */
};

struct index_page_head;
struct index_page;

struct part_index {
    const struct part_file *file;
    uint64_t offset; /* offset of the index in the file */
    size_t count;
    size_t item_size;
    /* A block may start at the previous block's last time (part_block_follows()). */
    bool has_equal_times;
    /* Set by part_index_open(). */
    uint64_t series_first; /* the lowest and highest id in any block */
    uint64_t series_last;
    struct index_page_head *pages;
};

struct index_totals {
    uint32_t crc;
    uint64_t row_count;
    uint64_t size; /* total bytes of the blocks */
    bool malformed;
};

/* Reads the whole index once, and adds it to the totals. The blocks end at blocks_end. */
MUST_CHECK enum err_code part_index_open(struct part_index *x, uint64_t blocks_end,
                                         struct index_totals *totals, struct err *e);
void part_index_deinit(struct part_index *x);
size_t part_index_size(const struct part_index *x); /* bytes of memory */

/* Encodes the item count, series range and page heads of an open index, for a cold part's summary
 * (part_summary.h). */
void part_index_put_heads(const struct part_index *x, struct buf *out);
/* Opens an index from the output of part_index_put_heads(), instead of part_index_open(). It also
 * sets x->count. Sets in->bad if the input is malformed. */
void part_index_take_heads(struct part_index *x, struct cursor *in);

/* Holds the most recently used page of any index. A zeroed struct is ready for use. */
struct index_cursor {
    struct index_page *page;
};

void index_cursor_deinit(struct index_cursor *c);
/* part_index_item() and part_index_find() fail with ERR_CORRUPT or ERR_IO if a page has become
 * corrupt or unreadable since the index was opened. For a cold part see cold_objects.h. */
MUST_CHECK enum err_code part_index_item(const struct part_index *x, struct index_cursor *c,
                                         size_t i, struct part_block *out, struct err *e);
/* Counts the items that sort before (table_id, series_id). Pass table id 0 for the single-series
 * index. */
MUST_CHECK enum err_code part_index_find(const struct part_index *x, struct index_cursor *c,
                                         uint64_t table_id, uint64_t series_id, size_t *out,
                                         struct err *e);
/* Gets item i of a cold part's index without waiting. Returns false if that needs the object store,
 * or if the page is corrupt. */
bool part_index_peek(const struct part_index *x, struct index_cursor *c, size_t i,
                     struct part_block *out);

#endif
