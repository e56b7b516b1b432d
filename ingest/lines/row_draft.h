/* SPDX-License-Identifier: Apache-2.0 */
/* Rows of one table on their way into write requests (tidemark.v1.WriteRequest): they
 * come value by value, in any order of columns, and leave column by column.
 *
 *   row_draft_init ──► (tags, columns) ──► row ── put ... ──► encode ──► row ...
 *
 * Columns and tags that the table lacks may be put in as well; row_draft_next_change() adds
 * them to the table. All texts and names are borrowed, from the catalog
 * or whoever gave them; what the draft itself needs comes from its arena and goes with it.
 * One thread. */
#ifndef TIDEMARK_TSDB_LINES_ROW_DRAFT_H
#define TIDEMARK_TSDB_LINES_ROW_DRAFT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "proto/command.h"
#include "tsdb/catalog/table.h"
#include "tsdb/core/arena.h"

struct draft_column {
    struct bytes name;
    enum value_type type;
    uint32_t size_max;       /* of a text */
    uint32_t characters_max; /* 0: only bytes count */
    bool not_null;
    bool fresh; /* the table lacks it */
    bool used;  /* some row had a value */

    /* The draft's own, while 'request' is the one that is being put together. */
    uint64_t request;
    size_t count; /* rows up to the last one that has a value */
    size_t capacity;
    bool any_null;
    uint8_t *nulls;      /* a bit a row; counts if there is any */
    uint64_t *words;     /* all types but STRING, BYTES */
    struct bytes *texts; /* STRING, BYTES */
};

struct draft_tag {
    struct bytes name;
    enum value_type type;
    uint32_t size_max;
    uint32_t characters_max;
    bool primary;
    bool not_null;
    bool fresh;
};

struct draft_value {
    size_t place; /* of the tag */
    struct bytes text;
};

/* One series; made by the caller, which keeps it for the rows to come. */
struct draft_series {
    struct draft_value *values; /* by rising place; the other tags are null */
    size_t count;
    const struct draft_series *row_given; /* line_series.given of its last row */

    /* The draft's own. */
    uint64_t request;
    uint32_t place;
    size_t row_last;
    int64_t time_last;
};

struct row_draft {
    struct bytes database;
    struct bytes name;
    const struct table *table;     /* NULL: it is to be made */
    struct bytes time_name;        /* of the first column */
    struct draft_column **columns; /* the others, in the order in which they were first used */
    size_t column_count;
    struct draft_tag *tags;
    size_t tag_count;
    uint64_t row_total; /* in all requests */

    /* The draft's own. */
    struct arena *arena; /* borrowed */
    size_t column_capacity;
    size_t tag_capacity;
    size_t tag_named; /* of the tags, so many are in the request */
    uint64_t request; /* 1, 2, 3 ... */
    struct draft_series **series;
    size_t series_count;
    size_t series_capacity;
    size_t row_count;
    size_t row_capacity;
    uint64_t *times;
    uint32_t *series_of_row;
    size_t fresh_count; /* of the columns: the table lacks them */
    size_t row_size;    /* of each row in the request, without its texts */
    size_t other_size;  /* names, texts and series */
    size_t values_size; /* held for the values of all columns */
};

/* 'table' may be NULL. Its tags that every series must name are there at once. */
void row_draft_init(struct row_draft *d, struct arena *arena, struct bytes database,
                    struct bytes name, const struct table *table);
void row_draft_deinit(struct row_draft *d);
/* For a table that is to be made, before its first row. The default is "time". */
void row_draft_name_time(struct row_draft *d, struct bytes name);

/* Without words and texts: borrowed while the draft lives. It is in 'columns' once a row has a
 * value of it: of lines that are refused, nothing stays there. */
struct draft_column *row_draft_add_column(struct row_draft *d, const struct draft_column *column);
/* Of the table, once it has all that rows have. */
size_t row_draft_column_count(const struct row_draft *d);
/* The place of a tag in 'tags', probably 'hint'; SIZE_MAX: it is not there. */
size_t row_draft_find_tag(const struct row_draft *d, struct bytes name, size_t hint);
/* Its place in 'tags'. */
size_t row_draft_add_tag(struct row_draft *d, const struct draft_tag *tag);
/* Takes back the newest tags, which no series has. */
void row_draft_forget_tags(struct row_draft *d, size_t tag_count);

/* Bytes that a value adds to each row of the request, and to this one. */
size_t row_draft_width(const struct row_draft *d, const struct draft_column *c);
/* What the request would take, at most, with one row more: 'width' is that of its
 * columns, 'text_size' that of its texts. */
size_t row_draft_size_with(const struct row_draft *d, const struct draft_series *s, size_t width,
                           size_t text_size);
/* Bytes that the rows of the request hold here and will take in it, about. */
size_t row_draft_size(const struct row_draft *d);
/* Whether the request has no room for one row more, however small: in the memory that the rows
 * of so many columns take. (More columns may come later: half of it is left for them.) */
bool row_draft_is_full(const struct row_draft *d);
/* The row of that series and time: the last one of the series, if it has the same
 * time, so that values of one moment may come apart; else a new one. */
size_t row_draft_row(struct row_draft *d, struct draft_series *s, int64_t time);
/* Whether the last row of that series has that time, so that what comes for it joins it. */
bool row_draft_goes_on(const struct row_draft *d, const struct draft_series *s, int64_t time);
/* Takes the last row of that series out of the request, which has others and is encoded next. */
void row_draft_remove(struct row_draft *d, const struct draft_series *s);
/* What a row has of a column, as it was put; false: nothing. */
bool row_draft_get(const struct row_draft *d, const struct draft_column *c, size_t row,
                   uint64_t *word, struct bytes *text);
/* 'word' is of the column's type; of STRING and BYTES 'text' counts. The last one stays. */
void row_draft_put(struct row_draft *d, struct draft_column *c, size_t row, uint64_t word,
                   struct bytes text);

/* The same without a call, for a number that follows the column's last value. False: not done. */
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

enum { ROW_DRAFT_PRECISION = 9 }; /* of a table that is to be made */

/* Appends the next change that the table needs before rows of this draft can be
 * written: it is made, with all its tags primary and optional, or gets one of the columns or
 * tags that it lacks. *at is 0 at first. False: no more. */
bool row_draft_next_change(const struct row_draft *d, size_t *at, enum command_kind *kind,
                           struct buf *out);
/* Appends the rows as a WriteRequest and begins the next one. There is a row at least. */
void row_draft_encode(struct row_draft *d, struct buf *out);

#endif
