/* SPDX-License-Identifier: Apache-2.0 */
/* Reads this node's copy of a corrupt part, and finds out how far each run of
 * corrupt blocks extends. It relies on the checksums of the block heads alone,
 * because the index may be corrupt too.
 *
 * Bytes that are missing or unreadable read as zeros, so no function fails.
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_REPAIR_PART_COPY_H
#define TIDEMARK_TSDB_REPAIR_PART_COPY_H

#include "base/bytes.h"
#include "io/io.h"
#include "tsdb/codec/block.h"

struct part_copy {
    struct file *file;   /* owned; NULL if it could not be opened */
    struct file *prefix; /* owned; holds what an earlier attempt has repaired, or NULL */
    uint64_t prefix_size;
    uint64_t blocks_end; /* offset at which the part's index starts; set by the caller */
    uint64_t cache_offset;
    struct buf cache;
    uint64_t run_end;  /* end of the most recently scanned run of corrupt blocks */
    bool run_is_ended; /* false: the run may go on after run_end */
};

void part_copy_deinit(struct part_copy *c);

/* Reads a range of the local copy. The result is valid until the next call. */
struct bytes part_copy_read(struct part_copy *c, uint64_t offset, size_t size);
/* The head of the block at 'offset' is corrupt. Returns the offset of the next
 * intact head, or blocks_end, or any offset that is at least 'reach' bytes on. */
uint64_t part_copy_run_end(struct part_copy *c, uint64_t offset, size_t reach);

/* Whether 'start' begins with the intact head of a block of at most 'size_max'
 * bytes. If so, 'block' has the block's size and begins with the head, and
 * *columns, which the caller owns, point into it. */
bool part_copy_open_block(struct bytes start, uint64_t size_max, struct buf *block,
                          struct block_header *h, struct block_column **columns);
bool part_copy_is_head(struct bytes start, uint64_t size_max);
/* The head size that the first BLOCK_HEADER_SIZE bytes state; 0 if they cannot start a block. */
size_t part_copy_head_size(const uint8_t *start, uint64_t size_max);

/* Appends 'size' bytes of any file, with zeros for the pages that cannot be read. */
void part_copy_read_file(struct file *file, uint64_t offset, size_t size, struct buf *out);

#endif
