/* SPDX-License-Identifier: Apache-2.0 */
/* The values of one column in the current row group, and their pages.
 *
 *   chunk:      [dictionary page] | data page
 *   data page:  header | [size u32 | repetition levels] | size u32 | definition levels | values
 *
 * Integers are stored as deltas, unless the field forbids it. Strings and floating-point numbers
 * that repeat get a dictionary. Everything else is plain.
 *
 * A column is a sequence of entries. A row of a plain field has one entry. A row of a list has one
 * for each item, or else one that says that the list is null or empty. One thread. */
#ifndef TIDEMARK_PARQUET_PARQUET_COLUMN_H
#define TIDEMARK_PARQUET_PARQUET_COLUMN_H

#include "parquet/parquet_dictionary.h"
#include "parquet/parquet_packing.h"
#include "parquet/parquet_schema.h"

/* The low two bits are Parquet's definition level, and the next is its repetition level. */
enum parquet_level {
    PARQUET_NULL = 0,
    PARQUET_VALUE = 1,      /* a value of a field that is not a list */
    PARQUET_EMPTY_LIST = 1, /* this and the following levels apply to lists */
    PARQUET_NULL_ITEM = 2,
    PARQUET_ITEM = 3,
    PARQUET_LATER = 4, /* is added for every item except the first of its list */
};

/* The caller sets 'field' and 'part', and zeroes the rest. */
struct parquet_column {
    const struct parquet_field *field;
    size_t part;
    struct buf levels; /* one enum parquet_level byte per entry */
    uint64_t *words;   /* one for each entry that has a value */
    size_t word_count;
    size_t word_capacity;
    struct parquet_dictionary strings;
};

void parquet_column_deinit(struct parquet_column *c);

/* Interns a string and returns its dictionary index, valid until the row group ends. The caller
 * must then add that index to the column. */
uint64_t parquet_column_word_of(struct parquet_column *c, struct bytes value);
/* Adds 'count' equal entries. The word is ignored if the level has no value. */
void parquet_column_add(struct parquet_column *c, unsigned level, uint64_t word, size_t count);
/* Adds rows to a field that is not a list. 'nulls' is NULL, or has 1 for a null and 0 for a
 * value. */
void parquet_column_add_rows(struct parquet_column *c, struct parquet_words words,
                             const uint8_t *nulls);

/* --- for parquet_writer.c --- */

struct ZSTD_CCtx_s;

/* The compressor and buffers that all columns of a file share. */
struct parquet_encoder {
    struct ZSTD_CCtx_s *zstd; /* NULL: pages are not compressed */
    struct buf body;          /* body of the page being encoded */
    struct buf compressed;
    struct buf chunk; /* the encoded column chunk */
};

void parquet_encoder_init(struct parquet_encoder *e, bool compresses);
void parquet_encoder_deinit(struct parquet_encoder *e);

size_t parquet_column_size(const struct parquet_column *c); /* bytes used by the column's entries */
size_t parquet_column_memory(const struct parquet_column *c); /* bytes allocated by the column */
/* Encodes the column into e->chunk, appends the chunk's metadata to 'footer' as a list item, and
 * empties the column. 'offset' is the chunk's file offset. Returns the uncompressed size. */
uint64_t parquet_column_encode(struct parquet_column *c, struct parquet_encoder *e, uint64_t offset,
                               struct thrift_writer *footer);

#endif
