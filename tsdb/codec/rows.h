/* SPDX-License-Identifier: Apache-2.0 */
/* Decoded rows of one series, stored column by column. Blocks are encoded from this form and
 * decoded into it, and all readers exchange rows in it.
 *
 * A value is one 64-bit word: an integer, the bits of a floating-point number, 0 or 1, or the
 * handle of a string in the heap. The timestamps have their own array, because they are never
 * null and define the order. One thread owns the rows. */
#ifndef TIDEMARK_TSDB_CODEC_ROWS_H
#define TIDEMARK_TSDB_CODEC_ROWS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "tsdb/catalog/table.h"

/* How two rows with the same series and time are combined (ts.dedup.rule). */
enum dedup_rule {
    DEDUP_OVERRIDE, /* the newer row replaces the older row */
    DEDUP_MERGE,    /* the newer row's non-null values replace the older values */
    DEDUP_DISCARD,  /* the newer row is discarded */
    /* Both rows stay, the older first. Used by hypertables; not a value of the setting. */
    DEDUP_KEEP,
};

struct rows_column {
    size_t place; /* column position in the table; never 0, which is the timestamp */
    enum value_type type;
    bool any_null;
    uint64_t *words; /* 0 for a null */
    uint8_t *nulls;  /* one byte per row; 1 means null */
};

struct rows {
    const struct table *table;
    /* Set by the caller of aggregates, which break ties in favor of the oldest series. */
    uint64_t series_id;
    size_t count;
    size_t capacity;
    int64_t *times;
    size_t column_count;
    struct rows_column *columns;
    struct buf heap; /* bytes of the string values */
};

/* A batch ends early when its strings exceed this many bytes. */
enum { ROWS_HEAP_SIZE = 1024 * 1024 };

/* Initializes empty rows with the table columns at positions 'places', which exclude the
 * timestamp. */
void rows_init(struct rows *r, const struct table *table, const uint32_t *places, size_t count);
/* Initializes empty rows with the same columns as 'other'. */
void rows_init_like(struct rows *r, const struct rows *other);
void rows_deinit(struct rows *r); /* accepts a zeroed struct */
void rows_clear(struct rows *r);  /* keeps the memory */
void rows_reserve(struct rows *r, size_t more);
size_t rows_size(const struct rows *r); /* bytes of memory */
/* Appends rows [from, to) of 'src' to 'dst'. Both must have the same columns. */
void rows_append(struct rows *dst, const struct rows *src, size_t from, size_t to);
/* Swaps the contents of 'a' and 'b' without copying. Both must have the same columns. */
void rows_swap(struct rows *a, struct rows *b);
/* Overwrites the last row of 'dst' with the non-null values of row 'at' of 'src'. */
void rows_overlay(struct rows *dst, const struct rows *src, size_t at);
bool rows_have_strings(const struct rows *r);
/* Leaves only rows [from, to). */
void rows_keep(struct rows *r, size_t from, size_t to);
/* Takes rows [from, to) out. */
void rows_remove(struct rows *r, size_t from, size_t to);
/* Filters the rows from position 'from' on, keeping those whose byte in 'keep' is not 0. */
void rows_select(struct rows *r, size_t from, const uint8_t *keep);
/* Bytes of the strings of one row. */
size_t rows_string_size(const struct rows *r, size_t row);
/* The end of the longest run of rows from 'from' on whose strings together have
 * at most size_max bytes, but at least one row. */
size_t rows_fit(const struct rows *r, size_t from, size_t size_max);
/* Returns the first position at or after 'from' whose time is at least 'time'. The rows must be
 * sorted by time. */
size_t rows_find(const struct rows *r, size_t from, int64_t time);
/* Like rows_find(), for the first row whose time is greater than 'time'. */
size_t rows_find_after(const struct rows *r, size_t from, int64_t time);

/* Returns the maximum number of rows in a batch or block with this many columns. It is lower for
 * very wide tables. The part format depends on it. */
size_t rows_batch_max(size_t column_count);

/* The most rows, and bytes of their strings, in a block of the table. Ordinary tables have small
 * blocks, because a lookup decodes a block for one row. Part of the format of parts. */
size_t rows_block_max(const struct table *t);
size_t rows_block_heap_max(const struct table *t);

/* Copies a string into the heap and returns its handle. */
uint64_t rows_put_string(struct rows *r, struct bytes b);
/* Returns the string of a handle. It is valid until the next string is added or the rows are
 * cleared. */
struct bytes rows_string(const struct rows *r, uint64_t word);
/* Like rows_string(), given only the bytes of the heap. */
struct bytes rows_heap_string(struct bytes heap, uint64_t word);

#endif
