/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes rows as a tidemark.v1.WriteRequest. Every writer of the project uses it.
 *
 *   init ──► set_table ──► add_tag, add_column ... ──► rows ──► encode ──► reset ──► rows ...
 *
 *   a row:  put each tag in order, and a value into each column ──► end_row
 *
 * Values are appended in the form that the request has. The builder checks neither them nor any
 * limit. It borrows the names of the columns. One thread. */
#ifndef TIDEMARK_PROTO_WRITE_BUILDER_H
#define TIDEMARK_PROTO_WRITE_BUILDER_H

#include "base/limits.h"
#include "proto/value_type.h"

struct built_column {
    struct bytes name;
    enum value_type type;
    size_t count; /* number of values; a column without any is left out of the request */
    /* fixed-size values packed, or strings each with their protobuf tag and size. */
    struct buf values;
    size_t last_start; /* offset in 'values' of the last variable-length value */
    struct buf nulls;  /* null bitmap with one bit per row, up to the last null */
};

struct built_series {
    uint64_t hash;
    uint32_t offset; /* offset of the SeriesTags message in write_builder.series */
    uint32_t size;
    uint32_t number; /* the series' number in the request, from 1; 0: unused */
};

struct write_builder {
    struct buf head; /* the encoded table name and tag names */
    struct built_column *columns;
    size_t column_count;
    size_t column_capacity;

    /* The current row. */
    struct buf tags; /* the row's encoded SeriesTags message */
    size_t tag_count;
    size_t null_tag_count;
    uint8_t tag_nulls[LIMIT_TAGS_MAX / 8];

    /* The current request. */
    size_t row_count;
    size_t series_count;
    size_t values_size;
    struct buf series;
    struct buf series_of_row;
    /* The hash table in which write_builder_end_row() looks up series. */
    struct built_series *slots;
    size_t slot_count;        /* a power of two */
    struct built_series last; /* the series of the previous row */
};

void write_builder_init(struct write_builder *b, size_t column_capacity);
void write_builder_deinit(struct write_builder *b);

/* Sets the target table, and clears the tag names. A 'table_id' of 0 means whichever table has the
 * name. */
void write_builder_set_table(struct write_builder *b, struct bytes database, struct bytes table,
                             uint64_t table_id);
void write_builder_add_tag(struct write_builder *b, struct bytes name);
/* The first column is the time. The result is valid until the deinit. */
struct built_column *write_builder_add_column(struct write_builder *b, struct bytes name,
                                              enum value_type type);

/* --- rows --- */

void write_builder_put_tag(struct write_builder *b, struct bytes text);
void write_builder_put_null_tag(struct write_builder *b);
void write_builder_put_long(struct write_builder *b, struct built_column *c, struct bytes value);
void write_builder_put_null(struct write_builder *b, struct built_column *c);

static inline void write_builder_put_word(struct write_builder *b, struct built_column *c,
                                          uint64_t word)
{
    if (c->values.capacity - c->values.size < sizeof word) {
        buf_reserve(&c->values, sizeof word);
    }
    /* little-endian, so a narrow value is the first bytes of the word. */
    bytes_put_u64(c->values.data + c->values.size, word);
    c->values.size += value_types[c->type].wire_size;
    b->values_size += value_types[c->type].wire_size;
    c->count++;
}

/* Completes the current row. Rows with equal tags share a series. */
void write_builder_end_row(struct write_builder *b);
/* Discards the tags and values of the unfinished row. */
void write_builder_drop_row(struct write_builder *b);

/* These replace write_builder_end_row() for a caller that tracks its series itself.
 * write_builder_add_series() creates a series from the current tags, and returns the index to pass
 * to write_builder_add_row(). */
size_t write_builder_add_series(struct write_builder *b);
void write_builder_add_row(struct write_builder *b, size_t series);

/* --- the request --- */

/* The bytes of the rows and series, without the names. */
static inline size_t write_builder_size(const struct write_builder *b)
{
    return b->values_size + b->series.size + b->series_of_row.size;
}

/* Appends the request to 'out'. */
void write_builder_encode(const struct write_builder *b, struct buf *out);
/* Removes the rows. The table, its tags and its columns stay. */
void write_builder_reset(struct write_builder *b);

/* A column whose values the caller holds as arrays. */
struct array_column {
    struct bytes name;
    enum value_type type;
    size_t count;
    const uint64_t *words;     /* the values of a fixed-size type */
    const struct bytes *longs; /* the values of a variable-length type */
    const uint8_t *nulls;      /* null bitmap with one bit per row; may be NULL */
};

/* Appends a further column to an encoded request, without a copy in between. */
void write_builder_append_column(const struct array_column *c, struct buf *request);
/* Appends the values of a tidemark.v1.Column of a fixed-size type. */
void write_builder_pack_words(enum value_type type, const uint64_t *words, size_t count,
                              struct buf *out);

#endif
