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
    PARQUET_VALUE = 1,      /* of a field that is no list */
    PARQUET_EMPTY_LIST = 1, /* from here on: of a list */
    PARQUET_NULL_ITEM = 2,
    PARQUET_ITEM = 3,
    PARQUET_LATER = 4, /* is added for every item except the first of its list */
};

/* Starts with only 'field' and 'part' set. */
struct parquet_column {
    const struct parquet_field *field;
    size_t part;
    struct buf levels; /* a byte for each entry */
    uint64_t *words;   /* one for each entry that has a value */
    size_t word_count;
    size_t word_capacity;
    struct parquet_dictionary strings;
};

void parquet_column_deinit(struct parquet_column *c);

/* The word that stands for a string of bytes until the row group ends. It must then be added. */
uint64_t parquet_column_word_of(struct parquet_column *c, struct bytes value);
/* Adds 'count' equal entries. The word is ignored if the level has no value. */
void parquet_column_add(struct parquet_column *c, unsigned level, uint64_t word, size_t count);
/* Adds rows to a field that is no list. 'nulls' is NULL, or has 1 for a null and 0 for a value. */
void parquet_column_add_rows(struct parquet_column *c, struct parquet_words words,
                             const uint8_t *nulls);

/* --- for parquet_writer.c --- */

struct ZSTD_CCtx_s;

/* What the columns of a file share. */
struct parquet_encoder {
    struct ZSTD_CCtx_s *zstd; /* NULL: pages are not compressed */
    struct buf body;          /* of the page that is being encoded */
    struct buf compressed;
    struct buf chunk; /* the result */
};

void parquet_encoder_init(struct parquet_encoder *e, bool compresses);
void parquet_encoder_deinit(struct parquet_encoder *e);

size_t parquet_column_size(const struct parquet_column *c);   /* bytes that its entries need */
size_t parquet_column_memory(const struct parquet_column *c); /* bytes that it holds */
/* Sets e->chunk, writes the chunk's description as an item of a list, and empties the column.
 * 'offset' is the chunk's place in the file. Returns its size without compression. */
uint64_t parquet_column_encode(struct parquet_column *c, struct parquet_encoder *e, uint64_t offset,
                               struct thrift_writer *footer);

#endif
