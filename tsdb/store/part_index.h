/* SPDX-License-Identifier: Apache-2.0 */
/* The two block indexes of a part (part.h): building them, and reading them page by page.
 *
 *   own item:     series id u64 | first time i64 | last time i64 | offset u64 | size u32 | rows u32
 *   shared item:  the same with the first series | table id u64 | last series id u64
 *
 * Own items stand by series and time, shared items by table and series. An open index keeps the
 * first key and the checksum of each page of 256 items. The pages go through the cache.
 *
 * Any thread may read an open index, each with its own cursor. */
#ifndef TIDEMARK_TSDB_STORE_PART_INDEX_H
#define TIDEMARK_TSDB_STORE_PART_INDEX_H

#include "io/io.h"
#include "tsdb/codec/block.h"
#include "tsdb/store/part_cache.h"

enum { PART_HEADER_SIZE = 64, PART_INDEX_ITEM_SIZE = 40, PART_SHARED_ITEM_SIZE = 56 };

struct part_block {
    uint64_t series_id; /* of a shared block the first */
    int64_t time_first;
    int64_t time_last;
    uint64_t offset;
    uint32_t size;
    uint32_t row_count;
    uint64_t table_id;    /* of a shared block; 0: the block has one series */
    uint64_t series_last; /* of a shared block */
};

/* The item of an open block. */
struct part_block part_block_of(const struct block_header *h, const struct block_column *columns,
                                uint64_t offset);
/* Whether an item is well-formed and may follow the one before it in its index (NULL: none).
 * With 'equal_times' it may begin at the time at which that one ends. */
bool part_block_follows(const struct part_block *b, const struct part_block *before,
                        bool equal_times);
/* The rows of one series in the block. For a shared block it is an estimate. */
uint64_t part_block_series_rows(const struct part_block *b);

/* --- building; one of zeros is empty --- */

struct index_builder {
    struct buf encoded; /* the own items, and after index_builder_finish() the shared ones too */
    size_t own_count;
    struct part_block *shared;
    size_t shared_count;
    size_t shared_capacity;
};

void index_builder_deinit(struct index_builder *b);
/* In the order of the file. */
void index_builder_add(struct index_builder *b, const struct part_block *block);
/* Both indexes as the file has them; borrowed. */
struct bytes index_builder_finish(struct index_builder *b);

/* --- reading --- */

/* A part's file as it was opened. */
struct part_file {
    struct file *file;
    struct part_cache *cache; /* may be NULL */
    struct cache_key key;     /* without offset and variant */
    struct file *origin;      /* of a cold part (cold_file.h); NULL: it is local */
};

struct index_page_head;
struct index_page;

struct part_index {
    const struct part_file *file;
    uint64_t offset; /* in the file */
    size_t count;
    size_t item_size;
    bool has_equal_times; /* as of part_block_follows() */
    /* Set by part_index_open(). */
    uint64_t series_first; /* the lowest and highest id in any block */
    uint64_t series_last;
    struct index_page_head *pages;
};

struct index_totals {
    uint32_t crc;
    uint64_t row_count;
    uint64_t size; /* of the blocks */
    bool malformed;
};

/* Reads the whole index once, and adds it to the totals. The blocks end at blocks_end. */
MUST_CHECK enum err_code part_index_open(struct part_index *x, uint64_t blocks_end,
                                         struct index_totals *totals, struct err *e);
void part_index_deinit(struct part_index *x);
size_t part_index_size(const struct part_index *x); /* bytes of memory */

/* What part_index_open() has found, as part_summary.h describes it. */
void part_index_put_heads(const struct part_index *x, struct buf *out);
/* In place of part_index_open(). It also sets the count. Sets in->bad if they are malformed. */
void part_index_take_heads(struct part_index *x, struct cursor *in);

/* Holds the page that was used last, of any index. One of zeros is ready. */
struct index_cursor {
    struct index_page *page;
};

void index_cursor_deinit(struct index_cursor *c);
/* These two fail with ERR_CORRUPT or ERR_IO if a page is no longer as it was. For a cold part
 * see cold_objects.h. */
MUST_CHECK enum err_code part_index_item(const struct part_index *x, struct index_cursor *c,
                                         size_t i, struct part_block *out, struct err *e);
/* The number of items before that table (0 in the own index) and first series. */
MUST_CHECK enum err_code part_index_find(const struct part_index *x, struct index_cursor *c,
                                         uint64_t table_id, uint64_t series_id, size_t *out,
                                         struct err *e);
/* An item of a cold part. False: it would have to wait for the store, or the page is corrupt. */
bool part_index_peek(const struct part_index *x, struct index_cursor *c, size_t i,
                     struct part_block *out);

#endif
