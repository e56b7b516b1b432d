/* SPDX-License-Identifier: Apache-2.0 */
/* Checksums of changed blocks made right again, so that what is behind them is tested. */
#ifndef TIDEMARK_TSDB_TEST_BLOCK_REPAIR_H
#define TIDEMARK_TSDB_TEST_BLOCK_REPAIR_H

#include "base/crc32c.h"
#include "tsdb/codec/block.h"
#include "tsdb/test/fixture.h"

/* That of the head, if it says how long it is. */
UNUSED_OK static void repair_head(struct buf *b)
{
    enum { HEAD_SIZE_AT = 4, CRC_AT = 8, COVERED_AT = 12 };
    uint32_t head_size = b->size < BLOCK_HEADER_SIZE ? 0 : bytes_get_u32(b->data + HEAD_SIZE_AT);
    if (head_size >= BLOCK_HEADER_SIZE && head_size <= b->size) {
        uint32_t crc = crc32c(0, b->data + COVERED_AT, head_size - COVERED_AT);
        bytes_put_u32(b->data + CRC_AT, crc);
    }
}

/* Those of the columns, which are in the head, and then the head's. */
UNUSED_OK static void repair_block(struct buf *b)
{
    struct block_input in = {.block = buf_bytes(b)};
    struct block_header h;
    struct block_column *columns = NULL;
    repair_head(b);
    if (block_open(&in, &h, &columns, NULL) != ERR_OK) {
        return;
    }
    size_t at = BLOCK_HEADER_SIZE;
    for (size_t i = 0; i < h.column_count; i++) {
        const struct block_column *c = &columns[i];
        uint8_t old[4];
        bytes_put_u32(old, c->crc);
        while (memcmp(b->data + at, old, sizeof old) != 0) {
            at++; /* block_open() found it there */
        }
        bytes_put_u32(b->data + at, crc32c(0, c->nulls.data, c->nulls.size + c->data.size));
        at += sizeof old;
    }
    mem_free(columns);
    repair_head(b);
}

#endif
