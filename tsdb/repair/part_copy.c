/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the local copy of a corrupt part, and scans it for the next intact block head. */
#include "tsdb/repair/part_copy.h"

#include "base/check.h"
#include "base/crc32c.h"
#include "base/limits.h"
#include "base/mem.h"

enum {
    PAGE_SIZE_MIN = 4096,
    CACHE_SIZE = 256 * LIMIT_KIB,
    SCAN_SIZE = 16 * LIMIT_KIB,
    /* Field offsets in a block's head (block.h). */
    HEAD_SIZE_AT = 4,
    HEAD_CRC_AT = 8,
    HEAD_COVERED_AT = 12,
};

void part_copy_deinit(struct part_copy *c)
{
    file_close(c->file);
    file_close(c->prefix);
    buf_deinit(&c->cache);
    *c = (struct part_copy){0};
}

static bool read_or_zero(struct file *file, uint64_t offset, uint8_t *dst, size_t size)
{
    size_t got = 0;
    bool failed = file != NULL && file_read_at(file, offset, dst, size, &got, NULL) != ERR_OK;
    if (failed) {
        got = 0;
    }
    memset(dst + got, 0, size - got);
    return !failed;
}

void part_copy_read_file(struct file *file, uint64_t offset, size_t size, struct buf *out)
{
    if (size == 0) {
        return;
    }
    uint8_t *dst = buf_extend(out, size);
    for (size_t at = read_or_zero(file, offset, dst, size) ? size : 0; at < size;) {
        size_t page = PAGE_SIZE_MIN - (size_t)((offset + at) % PAGE_SIZE_MIN);
        page = page < size - at ? page : size - at;
        (void)read_or_zero(file, offset + at, dst + at, page);
        at += page;
    }
}

struct bytes part_copy_read(struct part_copy *c, uint64_t offset, size_t size)
{
    CHECK(size > 0);
    if (offset < c->cache_offset || offset + size > c->cache_offset + c->cache.size) {
        size_t total = size > CACHE_SIZE ? size : CACHE_SIZE;
        uint64_t repaired = c->prefix_size > offset ? c->prefix_size - offset : 0;
        size_t first = repaired < total ? (size_t)repaired : total;
        buf_reset(&c->cache);
        c->cache_offset = offset;
        part_copy_read_file(c->prefix, offset, first, &c->cache);
        part_copy_read_file(c->file, offset + first, total - first, &c->cache);
    }
    return bytes_of(c->cache.data + (offset - c->cache_offset), size);
}

size_t part_copy_head_size(const uint8_t *start, uint64_t size_max)
{
    uint32_t size = bytes_get_u32(start);
    uint32_t head_size = bytes_get_u32(start + HEAD_SIZE_AT);
    bool fits = size <= size_max && size <= LIMIT_BLOCK_SIZE_MAX &&
                head_size >= BLOCK_HEADER_SIZE && head_size <= size;
    uint8_t version = start[HEAD_COVERED_AT];
    return fits && version > 0 && version <= BLOCK_VERSION_EQUAL_TIMES ? head_size : 0;
}

bool part_copy_open_block(struct bytes start, uint64_t size_max, struct buf *block,
                          struct block_header *h, struct block_column **columns)
{
    *columns = NULL;
    size_t head_size =
        start.size < BLOCK_HEADER_SIZE ? 0 : part_copy_head_size(start.data, size_max);
    /* The checksum comes first, so that garbage does not make us allocate a large block. */
    if (head_size == 0 || head_size > start.size ||
        crc32c(0, start.data + HEAD_COVERED_AT, head_size - HEAD_COVERED_AT) !=
            bytes_get_u32(start.data + HEAD_CRC_AT)) {
        return false;
    }
    buf_reset(block);
    memcpy(buf_extend(block, bytes_get_u32(start.data)), start.data, head_size);
    return block_open(&(struct block_input){.block = buf_bytes(block)}, h, columns, NULL) == ERR_OK;
}

bool part_copy_is_head(struct bytes start, uint64_t size_max)
{
    struct buf block = {0};
    struct block_header h;
    struct block_column *columns = NULL;
    bool intact = part_copy_open_block(start, size_max, &block, &h, &columns);
    mem_free(columns);
    buf_deinit(&block);
    return intact;
}

/* Advances run_end to the next offset that may start a block head, and verifies that head. */
static void scan(struct part_copy *c)
{
    uint64_t left = c->blocks_end - c->run_end;
    size_t count = left < SCAN_SIZE ? (size_t)left : SCAN_SIZE;
    const uint8_t *data = part_copy_read(c, c->run_end, count + BLOCK_HEADER_SIZE).data;
    for (size_t at = 0; at < count; at++) {
        size_t head_size = part_copy_head_size(data + at, left - at);
        if (head_size > 0) {
            c->run_end += at;
            c->run_is_ended =
                part_copy_is_head(part_copy_read(c, c->run_end, head_size), left - at);
            c->run_end += c->run_is_ended ? 0 : 1;
            return;
        }
    }
    c->run_end += count;
    c->run_is_ended = c->run_end == c->blocks_end;
}

uint64_t part_copy_run_end(struct part_copy *c, uint64_t offset, size_t reach)
{
    CHECK(offset < c->blocks_end);
    if (c->run_end <= offset) {
        c->run_end = offset + 1;
        c->run_is_ended = false;
    }
    while (!c->run_is_ended && c->run_end < offset + reach) {
        scan(c);
    }
    return c->run_end;
}
