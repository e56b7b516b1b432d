/* SPDX-License-Identifier: Apache-2.0 */
/* The block format: up to LIMIT_BLOCK_ROWS_MAX rows of one series, encoded column by column.
 *
 *   block:    head | data ...
 *   head:     size u32 | head size u32 | crc32c u32 | version u8 | zero u8 | columns u16
 *             | rows u32 | series id u64 | first time i64 | last time i64 | entry ...
 *   entry:    column id varint | type u8 | encoding u8 | nulls varint | data size varint
 *             | data crc32c u32 | statistics, except for the time (block_statistics.h)
 *   data:     null bits (a bit a row, 1 = null; only where there are nulls) | encoded values
 *
 * The head's checksum covers the rest of the head. Each column's data has its own checksum, so a
 * reader of the statistics or of a few columns reads and verifies nothing else. The first entry is
 * the timestamp (id 0), and the others follow by ascending id. A column that is null in all rows
 * has no entry.
 *
 * Times rise in version 3. Version 4 differs only in that some rows have the time of the row before
 * them, which needs a hypertable. Versions 1 and 2 were never released and cannot be read. */
#ifndef TIDEMARK_TSDB_CODEC_BLOCK_H
#define TIDEMARK_TSDB_CODEC_BLOCK_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/err.h"
#include "tsdb/codec/block_statistics.h"
#include "tsdb/codec/encoding_set.h"
#include "tsdb/codec/rows.h"

enum {
    BLOCK_VERSION = 3,
    BLOCK_VERSION_EQUAL_TIMES = 4,
    BLOCK_HEADER_SIZE = 44 /* bytes of the head before the column entries */
};

struct block_header {
    uint32_t size;
    uint32_t head_size;
    uint64_t series_id;
    uint32_t row_count;
    uint16_t column_count;
    bool has_equal_times;
    int64_t time_first;
    int64_t time_last;
};

struct block_column {
    uint32_t id;
    enum value_type type;
    uint8_t encoding;
    uint32_t value_count;
    uint32_t crc;       /* checksum of 'nulls' and 'data' */
    struct bytes nulls; /* null bitmap; empty if the column has no nulls */
    struct bytes data;
    struct block_statistics statistics; /* the timestamp column has no sum */
};

/* Appends rows [from, to) of 'rows', which hold all columns with a value. */
void block_encode(uint64_t series_id, const struct rows *rows, size_t from, size_t to,
                  enum encoding_set set, struct buf *out);
/* Like block_encode(), but encodes all numeric columns with encoding_put_strand(). */
void block_encode_strands(uint64_t series_id, const struct rows *rows, size_t from, size_t to,
                          struct buf *out);

/* A block whose bytes are loaded on demand. */
struct block_input {
    struct bytes block; /* bytes that load() has not filled are undefined */
    /* Fills bytes [from, to) of 'block'. Calls may overlap. NULL if the whole block is already
     * loaded. */
    enum err_code (*load)(void *context, size_t from, size_t to, struct err *e);
    void *context;
};

/* Reads and verifies the head of a block. The caller frees *columns with mem_free(). Their data
 * points into the block and is not yet loaded or verified. Fails with ERR_CORRUPT, ERR_UNSUPPORTED
 * (unknown version), or an error of load(). */
MUST_CHECK enum err_code block_open(const struct block_input *in, struct block_header *h,
                                    struct block_column **columns, struct err *e);
/* Loads all columns of an open block and compares their checksums. */
MUST_CHECK enum err_code block_verify(const struct block_input *in, const struct block_header *h,
                                      const struct block_column *columns, struct err *e);
/* Returns the column with that id, or NULL if the block has no value in that column. */
const struct block_column *block_find_column(const struct block_header *h,
                                             const struct block_column *columns, uint32_t id);
/* Replaces the contents of 'rows' with all rows of the block, decoding only the columns of 'rows'.
 * ERR_CORRUPT: a checksum fails, or the content is malformed. */
MUST_CHECK enum err_code block_decode(const struct block_input *in, struct block_header *h,
                                      struct rows *rows, struct err *e);
/* Like block_decode(), for an open block, but does not decode the times. rows->times is
 * unchanged. */
MUST_CHECK enum err_code block_decode_values(const struct block_input *in,
                                             const struct block_header *h,
                                             const struct block_column *columns, struct rows *rows,
                                             struct err *e);

/* Replaces the contents of 'rows' with the rows at the block's last time. Takes the values from the
 * statistics, unless a string column is needed or the block has equal times. Fails like
 * block_decode(). */
MUST_CHECK enum err_code block_decode_last(const struct block_input *in, struct block_header *h,
                                           struct rows *rows, struct err *e);

#endif
