/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a part: an immutable file with rows of one VGroup, named by the hash of its content.
 * part_writer.h writes parts.
 *
 *   file:    header[64] | block ... | index | footer[64]
 *   header:  magic u32 "TMPT" | version u16 | vgroup u16 | index_from u64 | index_until u64
 *            | zeros | crc32c u32
 *   index:   (series id u64 | first time i64 | last time i64 | offset u64 | size u32
 *            | rows u32) ...          a block each, by series and time, without gaps in offset
 *   footer:  index offset u64 | blocks u64 | rows u64 | index crc32c u32 | zeros
 *            | magic u32 | crc32c u32
 *
 * A part holds the result of log entries index_from to index_until. The index ranges of a
 * VGroup's parts do not overlap. If two parts have a row of the same series and time, the part
 * with the higher indexes has the newer row.
 *
 * Part versions 1 and 2 were never released and are refused.
 *
 * A part is marked DAMAGED when a read of its file fails (safety rule E4). Its intact blocks
 * stay readable until the file is repaired and reopened.
 *
 *   part_open ──► WHOLE ── a read failed ──► DAMAGED ── part_reopen ──► WHOLE
 *                  part_lost ──────────────────┘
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

enum {
    PART_VERSION = 3,
    PART_HEADER_SIZE = 64,
    PART_FOOTER_SIZE = 64,
    PART_CRC_AT = 60, /* in header and footer */
    PART_NAME_SIZE = 64,
    PART_INDEX_ITEM_SIZE = 40
};

/* A part belongs to a VGroup, or is a series file (series_file.h). */
enum { PART_GROUP_SERIES = VGROUP_COUNT, PART_GROUP_COUNT };

#define PART_MAGIC UINT32_C(0x54504d54) /* "TMPT" */

/* A part as a manifest lists it. */
struct part_info {
    struct hash128 hash;
    uint64_t size; /* of the file */
    uint64_t row_count;
    uint64_t index_from;
    uint64_t index_until;
    uint64_t index_deletes; /* rows that deletes up to it hide are left out */
    unsigned vgroup;
};

struct part_block {
    uint64_t series_id;
    int64_t time_first;
    int64_t time_last;
    uint64_t offset;
    uint32_t size;
    uint32_t row_count;
};

/* Appends its item of the index. */
void part_block_encode(const struct part_block *b, struct buf *index);
/* Whether a block may follow the one before it (NULL: it is the first). */
bool part_block_follows(const struct part_block *b, const struct part_block *before);

/* "part-<32 hex digits>" */
void part_name(struct hash128 hash, char dst[PART_NAME_SIZE]);
/* The hash in such a name; false: it is none. */
bool part_hash(const char *name, struct hash128 *hash);

/* --- reading --- */

struct part;

/* Reads header, footer and index. ERR_CORRUPT names the file. */
MUST_CHECK enum err_code part_open(struct io *io, const char *dir, const struct part_info *info,
                                   struct part **out, struct err *e);
/* One whose file can't be opened stands in for it: every read of its VGroup fails
 * with ERR_CORRUPT, because it may have rows of any series. */
struct part *part_lost(const struct part_info *info);
/* Its file is whole again: opened anew. On failure the part is as before. */
MUST_CHECK enum err_code part_reopen(struct io *io, const char *dir, struct part *p, struct err *e);
bool part_is_damaged(const struct part *p); /* any thread */
void part_set_damaged(struct part *p);      /* any thread */
struct part *part_ref(struct part *p);      /* references are counted by one thread */
void part_close(struct part *p);            /* gives one back; NULL is fine */
const struct part_info *part_info(const struct part *p);
/* What the manifest says that it holds; takes *x. Before others know of the part. */
void part_set_extents(struct part *p, struct extents *x);
const struct extents *part_extents(const struct part *p);
size_t part_block_count(const struct part *p);
const struct part_block *part_block(const struct part *p, size_t i);
/* Blocks [*first, *end) of a series. */
void part_find(const struct part *p, uint64_t series_id, size_t *first, size_t *end);
/* Reads what 'rows' wants of a block into 'scratch' and decodes it. ERR_CORRUPT names the
 * file. */
MUST_CHECK enum err_code part_read(struct part *p, size_t block, struct buf *scratch,
                                   struct rows *rows, struct err *e);
/* The same of a block's last row alone, which takes much less. */
MUST_CHECK enum err_code part_read_last(struct part *p, size_t block, struct buf *scratch,
                                        struct rows *rows, struct err *e);
/* Bytes of the file as the disk has them, whatever is cached. A failure is damage. */
MUST_CHECK enum err_code part_read_raw(struct part *p, uint64_t offset, void *dst, size_t size,
                                       struct err *e);
/* Reads the whole file, checks its hash and every block. */
MUST_CHECK enum err_code part_verify(struct part *p, struct err *e);

/* --- the rows of one series, by rising time --- */

struct part_source {
    struct part *part;
    bool lost; /* it had no index when this began */
    size_t at;
    size_t end;
    int64_t from; /* both included */
    int64_t until;
    uint64_t rows_read;          /* so far, wanted or not: blocks are read whole */
    struct last_rows *last_rows; /* asked first, and told; NULL: none */
    struct buf scratch;
};

void part_source_init(struct part_source *s, struct part *p, uint64_t series_id, int64_t from,
                      int64_t until);
void part_source_deinit(struct part_source *s);
/* The next rows in place of what 'rows' holds. None: that was all. */
MUST_CHECK enum err_code part_source_next(struct part_source *s, struct rows *rows, struct err *e);

/* The block that is read next; NULL: there is none. */
const struct part_block *part_source_peek(struct part_source *s);
/* What its head says of its columns; *columns is the caller's, as of block_open(), their data
 * are not there. */
MUST_CHECK enum err_code part_source_columns(struct part_source *s, struct block_header *h,
                                             struct block_column **columns, struct err *e);
/* The same and the whole block, checked; a view of s->scratch. */
MUST_CHECK enum err_code part_source_block(struct part_source *s, struct block_header *h,
                                           struct block_column **columns, struct bytes *block,
                                           struct err *e);
void part_source_skip(struct part_source *s); /* passes over it */

#endif
