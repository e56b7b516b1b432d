/* SPDX-License-Identifier: Apache-2.0 */
/* Buffers the rows of one table and encodes them as write requests (tidemark.v1.WriteRequest).
 * Values are added one at a time, in any column order, and are encoded column by column.
 *
 *   row_draft_init ──► (tags, columns) ──► row ── put ... ──► encode ──► row ...
 *
 * Columns and tags that the table lacks may be put in as well; row_draft_next_change() adds them to
 * the table. All texts and names are borrowed from the catalog or the caller. The draft allocates
 * from its arena, and that memory is freed with the arena. One thread. */
#ifndef TIDEMARK_TSDB_LINES_ROW_DRAFT_H
#define TIDEMARK_TSDB_LINES_ROW_DRAFT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "proto/command.h"
#include "tsdb/catalog/table.h"
#include "tsdb/catalog/written_name.h"
#include "tsdb/core/arena.h"

struct draft_column {
    struct bytes name;
    enum value_type type;
    uint32_t size_max;       /* maximum bytes of a STRING or BYTES value */
    uint32_t characters_max; /* 0: no limit in characters */
    bool not_null;
    bool fresh; /* the column is not in the table yet */
    bool used;  /* some row had a value */
    struct written_name written;

    /* Private to row_draft.c. These fields are valid only while 'request' is the draft's current
     * request. */
    uint64_t request;
    size_t count; /* rows up to the last one that has a value */
    size_t capacity;
    bool any_null;
    uint8_t *nulls;      /* null bitmap; meaningful only if 'any_null' is set */
    uint64_t *words;     /* the values, unless the type is STRING or BYTES */
    struct bytes *texts; /* the values of a STRING or BYTES column */
};

struct draft_tag {
    struct bytes name;
    enum value_type type;
    uint32_t size_max;
    uint32_t characters_max;
    bool primary;
    bool not_null;
    bool fresh;
    struct written_name written;
};

struct draft_value {
    size_t place; /* position of the tag in row_draft.tags */
    struct bytes text;
};

/* One series. The caller allocates it and reuses it for later rows. */
struct draft_series {
    struct draft_value *values; /* sorted by tag position; the other tags are null */
    size_t count;
    /* The tags as given for the series' last row (line_series.given). */
    const struct draft_series *row_given;

    /* Private to row_draft.c. */
    uint64_t request;
    uint32_t place;
    size_t row_last;
    int64_t time_last;
};

struct row_draft {
    struct bytes database;
    struct bytes name;
    const struct table *table;     /* NULL if the table must be created */
    struct bytes time_name;        /* name of the time column */
    struct draft_column **columns; /* the columns other than the time, in order of first use */
    size_t column_count;
    struct draft_tag *tags;
    size_t tag_count;
    uint64_t row_total; /* rows in all requests so far */

    /* Private to row_draft.c. */
    struct arena *arena; /* borrowed */
    size_t column_capacity;
    size_t tag_capacity;
    size_t tag_named; /* how many of 'tags' the current request names */
    uint64_t request; /* number of the current request, from 1 */
    struct draft_series **series;
    size_t series_count;
    size_t series_capacity;
    size_t row_count;
    size_t row_capacity;
    uint64_t *times;
    uint32_t *series_of_row;
    size_t fresh_count; /* how many of 'columns' are not in the table yet */
    size_t row_size;    /* encoded bytes per row of the request, excluding strings */
    size_t other_size;  /* encoded bytes of names, strings and series */
    size_t values_size; /* bytes allocated for the values of all columns */
};

/* Initializes a draft, which starts with the tags that every series of the table must name. 'table'
 * may be NULL. */
void row_draft_init(struct row_draft *d, struct arena *arena, struct bytes database,
                    struct bytes name, const struct table *table);
void row_draft_deinit(struct row_draft *d);
/* Names the time column of a table that must be created. Call it before the first row. The default
 * is "time". */
void row_draft_name_time(struct row_draft *d, struct bytes name);

/* Copies a column definition, which has no values yet. The copy is valid while the draft lives. It
 * enters d->columns only when a row gets a value in it, so refused lines leave no columns
 * behind. */
struct draft_column *row_draft_add_column(struct row_draft *d, const struct draft_column *column);
/* Returns the number of columns that the table will have once the new columns are added. */
size_t row_draft_column_count(const struct row_draft *d);
/* Returns the position of a tag in d->tags, or SIZE_MAX. 'hint' is tried first. */
size_t row_draft_find_tag(const struct row_draft *d, struct bytes name, size_t hint);
/* Adds a tag and returns its position in d->tags. */
size_t row_draft_add_tag(struct row_draft *d, const struct draft_tag *tag);
/* Truncates d->tags to 'tag_count'. No series may use the removed tags. */
void row_draft_forget_tags(struct row_draft *d, size_t tag_count);

/* Returns the bytes by which every row of the request grows if column 'c' gets a value. That is 0
 * if the request already has the column. */
size_t row_draft_width(const struct row_draft *d, const struct draft_column *c);
/* Returns an upper bound on the request's size with one more row. 'width' is the sum of
 * row_draft_width() over the row's columns, and 'text_size' is the bytes of its strings. */
size_t row_draft_size_with(const struct row_draft *d, const struct draft_series *s, size_t width,
                           size_t text_size);
/* Returns the approximate bytes of the buffered rows plus their encoded size. */
size_t row_draft_size(const struct row_draft *d);
/* Returns whether one more row of 'value_count' values would exceed the row limit of a write, or
 * half of its memory limit. The other half is left for columns that are added later. */
bool row_draft_is_full(const struct row_draft *d, size_t value_count);
/* Returns the row for a series and time. If the series' last row has that time, it is reused, so
 * that the values of one row may arrive separately. Otherwise a row is added. */
size_t row_draft_row(struct row_draft *d, struct draft_series *s, int64_t time);
/* Returns whether the series' last row has this time, so that new values merge into that row. */
bool row_draft_goes_on(const struct row_draft *d, const struct draft_series *s, int64_t time);
/* Removes the series' last row. The request must have other rows, and must be encoded next. */
void row_draft_remove(struct row_draft *d, const struct draft_series *s);
/* Gets a row's value in a column. Returns false if it has none. */
bool row_draft_get(const struct row_draft *d, const struct draft_column *c, size_t row,
                   uint64_t *word, struct bytes *text);
/* Sets a value, replacing any earlier one. Uses 'text' for STRING and BYTES, and otherwise 'word',
 * in the column's type. */
void row_draft_put(struct row_draft *d, struct draft_column *c, size_t row, uint64_t word,
                   struct bytes text);

/* Inline fast path of row_draft_put(), for a number in the row after the column's last value.
 * Returns false if it does not apply. */
static inline bool row_draft_append(const struct row_draft *d, struct draft_column *c, size_t row,
                                    uint64_t word)
{
    if (c->request != d->request || row != c->count || row >= c->capacity || c->words == NULL) {
        return false;
    }
    c->words[row] = word;
    c->count = row + 1;
    return true;
}

/* --- commands --- */

enum { ROW_DRAFT_PRECISION = 9 }; /* time precision of newly created tables */

/* Appends the next schema change that the draft's rows need. It either creates the table, with all
 * tags primary and optional, or adds one missing column or tag. *at starts at 0. Returns false when
 * no change is left. */
bool row_draft_next_change(const struct row_draft *d, size_t *at, enum command_kind *kind,
                           struct buf *out);
/* Appends the buffered rows as a WriteRequest and starts the next request. There must be at least
 * one row. */
void row_draft_encode(struct row_draft *d, struct buf *out);

#endif
