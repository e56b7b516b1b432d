/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a part: an immutable file with rows of one VGroup, named by the hash of its content.
 * part_writer.h writes parts.
 *
 *   file:    header[64] | block ... | own index | shared index | footer[64]
 *   header:  magic u32 "TMPT" | version u16 | vgroup u16 | index_from u64 | index_until u64
 *            | zeros | crc32c u32
 *   footer:  index offset u64 | own blocks u64 | rows u64 | crc32c of both indexes u32
 *            | shared blocks u64 | zeros | magic u32 | crc32c u32
 *
 * A series has blocks of its own (block.h), or all its rows are in one shared block
 * (shared_block.h). Shared blocks need part version 4 and cluster version 2. Part version 5 needs
 * cluster version 3. In it, a series of a hypertable may have several rows of one time, and they
 * may span blocks. It also adds the encoding of small_steps.h. Part version 6 needs cluster version
 * 4. In it, a shared block may be a bundle (bundle.h), and the other blocks of a table with the tag
 * __name__ have strands (strand.h). Part version 7 needs cluster version 6. It adds compressed
 * strings, a dictionary of integers (encoding.h) and large shared blocks. part_index.h describes
 * the indexes, and part_source.h reads rows.
 *
 * A part holds the result of log entries index_from to index_until. The index ranges of a VGroup's
 * parts do not overlap. If two parts have a row of the same series and time, the part with the
 * higher indexes has the newer row.
 *
 * Part versions 1 and 2 were never released and are refused.
 *
 * A part is marked DAMAGED when a read of its file fails (safety rule E4). Its intact blocks stay
 * readable until the file is repaired and reopened.
 *
 *   part_open ──► WHOLE ── a read failed ──► DAMAGED ── part_reopen ──► WHOLE
 *                  part_lost ──────────────────┘
 *
 * A cold part has no file. It is read from the object store, through part_summary.h.
 *
 * Several threads may read a part concurrently. One thread at a time opens, reopens or closes
 * it. */
#ifndef TIDEMARK_TSDB_STORE_PART_H
#define TIDEMARK_TSDB_STORE_PART_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "base/hash.h"
#include "io/io.h"
#include "tsdb/catalog/series.h"
#include "tsdb/codec/block.h"
#include "tsdb/codec/rows.h"
#include "tsdb/store/extent.h"
#include "tsdb/store/last_rows.h"
#include "tsdb/store/part_index.h"

enum {
    PART_VERSION = 3,
    PART_VERSION_SHARED = 4,
    PART_VERSION_EQUAL_TIMES = 5,
    PART_VERSION_BUNDLES = 6,
    PART_VERSION_TEXT = 7,
    PART_FOOTER_SIZE = 64,
    PART_CRC_AT = 60, /* offset of the checksum in the header and the footer */
    PART_NAME_SIZE = 64,
};

/* A part belongs to a VGroup, or is a series file (series_file.h), a list file (cold_list.h), an
 * ended file (ended_file.h) or a page (manifest_page.h). Pages are the last group. */
enum {
    PART_GROUP_SERIES = VGROUP_COUNT,
    PART_GROUP_LIST,
    PART_GROUP_ENDED,
    PART_GROUP_PAGE,
    PART_GROUP_COUNT
};

#define PART_MAGIC UINT32_C(0x54504d54) /* "TMPT" */

/* A part as a manifest lists it. */
struct part_info {
    struct hash128 hash;
    uint64_t size; /* file size in bytes */
    uint64_t row_count;
    uint64_t index_from;
    uint64_t index_until;
    uint64_t index_deletes; /* the part omits the rows deleted up to this log index */
    unsigned vgroup;
};

/* Formats a part's file name: "part-<32 hex digits>". */
void part_name(struct hash128 hash, char dst[PART_NAME_SIZE]);
/* Parses the hash from a part's file name. Returns false for any other name. */
bool part_hash(const char *name, struct hash128 *hash);

/* --- reading --- */

struct cold_location;
struct cold_store;
struct key_holder;
struct part;

/* Reads header, footer and index. ERR_CORRUPT names the file. */
MUST_CHECK enum err_code part_open(struct io *io, const char *dir, const struct part_info *info,
                                   struct part **out, struct err *e);
/* Like part_open(), but leaves a large index of a part with rows to the first part_indexes(). */
MUST_CHECK enum err_code part_open_lazily(struct io *io, const char *dir,
                                          const struct part_info *info, struct part **out,
                                          struct err *e);
/* Reads only the header of the file with info->hash, and sets the VGroup and the index range.
 * ERR_CORRUPT, ERR_IO, ERR_NOT_FOUND. */
MUST_CHECK enum err_code part_read_range(struct io *io, const char *dir, struct part_info *info,
                                         struct err *e);
/* Returns a placeholder for a part whose file cannot be opened. Every read of its VGroup then fails
 * with ERR_CORRUPT, because the part may have rows of any series. */
struct part *part_lost(const struct part_info *info);
/* Like part_lost(), for a thawed part whose file this node may never have had. */
struct part *part_awaited(const struct part_info *info);
bool part_is_awaited(const struct part *p); /* true from part_awaited() until part_reopen() */
/* Reopens a part after its file was repaired. On failure the part is unchanged. */
MUST_CHECK enum err_code part_reopen(struct io *io, const char *dir, struct part *p, struct err *e);
bool part_is_damaged(const struct part *p); /* any thread */
void part_set_damaged(struct part *p);      /* any thread */
/* Any thread. Whether the scrubber has verified the file at least once. */
bool part_is_scrubbed(const struct part *p);
void part_set_scrubbed(struct part *p);
struct part *part_ref(struct part *p); /* references are counted by one thread */
void part_close(struct part *p);       /* releases one reference; NULL is fine */
const struct part_info *part_info(const struct part *p);
/* Sets the part's extents from the manifest, and takes ownership of *x. The part must not be shared
 * yet. */
void part_set_extents(struct part *p, struct extents *x);
const struct extents *part_extents(const struct part *p);
/* Sets the part's cache, which must outlive all reads. The part must not be shared yet. */
void part_use_cache(struct part *p, struct part_cache *cache);
struct part_cache *part_cache_of(const struct part *p);

struct key_holder *part_key_holder(struct part *p); /* see key_cache.h */

/* --- cold parts --- */

/* A part whose bytes are in the object store. No I/O: each read opens what it needs. 'info' has the
 * hash and size of the upload. Without a store (NULL), reads fail with ERR_UNAVAILABLE. A cold part
 * is never marked as damaged: cold_store_take_damaged() reports its damage. */
struct part *part_cold(struct cold_store *store, const struct part_info *info,
                       const struct cold_location *location);
bool part_is_cold(const struct part *p);
const struct cold_location *part_location(const struct part *p); /* NULL for a local part */
struct cold_store *part_store(const struct part *p);

/* --- indexes and raw bytes --- */

struct part_indexes {
    uint16_t version; /* format version of the part */
    struct part_index own;
    struct part_index shared;
};

/* Returns the block indexes, valid while the part is open. Returns NULL for a cold part, or if the
 * file or its index could not be read. A local part is then marked as damaged. */
const struct part_indexes *part_indexes(const struct part *p);
/* Reads bytes from the disk, bypassing cached data. A failure marks the part as corrupt. */
MUST_CHECK enum err_code part_read_raw(struct part *p, uint64_t offset, void *dst, size_t size,
                                       struct err *e);
/* Reads the whole file, checks its hash and every block. */
MUST_CHECK enum err_code part_verify(struct part *p, struct err *e);

/* --- blocks, for part_source.h --- */

/* Reads the needed byte ranges of a block on demand. */
struct block_reader {
    struct file *file;
    uint64_t offset;
    size_t size;
    uint8_t *data;
    size_t from; /* bytes [from, until) of the block are loaded */
    size_t until;
};

/* Returns an input that loads block 'b' into 'scratch' on demand. It borrows 'r'. */
struct block_input part_block_input(struct block_reader *r, const struct part_file *file,
                                    const struct part_block *b, struct buf *scratch);
/* Opens the block of index item 'b'. With 'whole', also verifies all its columns. */
MUST_CHECK enum err_code part_open_block(const struct block_input *in, const struct part_block *b,
                                         bool whole, struct block_header *h,
                                         struct block_column **columns, struct err *e);
/* Records the result of reading a block, and returns 'code'. A failure marks the part as corrupt,
 * and adds the part and block to the error message. */
MUST_CHECK enum err_code part_note_read(struct part *p, const struct part_block *b,
                                        enum err_code code, struct err *e);

#endif
