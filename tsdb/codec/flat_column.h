/* SPDX-License-Identifier: Apache-2.0 */
/* A decoded column in a compact form, of which any row can be filtered or read individually.
 *
 * Each row has a code of 1, 2, 3, 4 or 8 bytes:
 *
 *   words               the distance from the least word
 *   few short strings   a position in a dictionary
 *   other strings       where the string starts; one more code ends the last string
 *
 * A coded column has a dictionary for any strings, in which a string may occur several times. The
 * entries of a dictionary follow each other in its heap.
 *
 * A column of width 0 stores nothing: its words count up from 'least'. It can be read, but not
 * filtered.
 *
 * The form exists only in memory. A column is immutable. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_FLAT_COLUMN_H
#define TIDEMARK_TSDB_CODEC_FLAT_COLUMN_H

#include "tsdb/codec/rows.h"

enum { FLAT_ENTRIES_MAX = 256 };

struct flat_column {
    void *codes; /* one allocation with all the arrays */
    size_t size; /* bytes allocated at 'codes' */
    size_t width;
    /* Range of the words (a null counts as 0), or of the dictionary positions. */
    int64_t least, greatest;
    const uint8_t *nulls; /* NULL if the column has no nulls */
    bool has_strings;
    size_t entry_count;      /* number of dictionary entries; 0: no dictionary */
    const uint64_t *entries; /* string handles of the dictionary entries, into 'heap' */
    struct bytes heap;
};

/* Some rows of a column. */
struct flat_rows {
    size_t first;
    const uint16_t *listed; /* ascending, and counted from 'first'; NULL: adjacent rows */
    size_t count;
};

static inline size_t flat_rows_at(struct flat_rows rows, size_t i)
{
    return rows.first + (rows.listed != NULL ? rows.listed[i] : i);
}

/* A set of integers as a bitmap. Bit n represents the value first + n. Bit 'count' must exist and
 * be 0. */
struct word_set {
    const uint64_t *bits;
    uint64_t first;
    uint64_t count;
};

/* Builds a flat column from column 'from' of 'rows', or from the times if 'from' is NULL. There
 * must be at least one row. */
void flat_column_init(struct flat_column *c, const struct rows *rows,
                      const struct rows_column *from);
/* Builds a coded column of up to LIMIT_BLOCK_ROWS_MAX rows. Equal handles get one entry. */
void flat_column_init_coded(struct flat_column *c, const struct rows *rows,
                            const struct rows_column *from);
void flat_column_deinit(struct flat_column *c);
/* Copies the column's arrays into the c->size bytes at 'to', and returns a column that uses the
 * copy. */
struct flat_column flat_column_copy(const struct flat_column *c, void *to);

/* Prefetches the codes of those wanted rows that exist. */
void flat_column_prefetch(const struct flat_column *c, struct flat_rows wanted);
int64_t flat_column_word(const struct flat_column *c, size_t row);
struct bytes flat_column_text(const struct flat_column *c, size_t row);
/* With a dictionary, the words are positions in it. */
void flat_column_words(const struct flat_column *c, struct flat_rows wanted, uint64_t *words);
/* Returns whether a wanted row is null. Otherwise it may leave 'nulls' unset. */
bool flat_column_nulls(const struct flat_column *c, struct flat_rows wanted, uint8_t *nulls);
/* Reads the wanted rows into the reserved space at the end of 'rows', like
 * block_column_values(). Not for a coded column. */
void flat_column_read(const struct flat_column *c, struct flat_rows wanted, bool shares_strings,
                      struct rows *rows, struct rows_column *to);

/* The following filters treat a null as 0 or the empty string. The functions with 'keep' require
 * adjacent rows, and clear keep[i] for each row that fails. */
void flat_column_keep_range(const struct flat_column *c, struct flat_rows tested, int64_t low,
                            int64_t high, uint8_t *keep);
void flat_column_drop_range(const struct flat_column *c, struct flat_rows tested, int64_t low,
                            int64_t high, uint8_t *keep);
/* Keeps the nulls, or the other rows. */
void flat_column_keep_nulls(const struct flat_column *c, struct flat_rows tested, bool wants_null,
                            uint8_t *keep);
/* 'passes' has 0 or 1 for each entry of the dictionary. */
void flat_column_keep_entries(const struct flat_column *c, struct flat_rows tested,
                              const uint8_t *passes, uint8_t *keep);
/* Lists the rows whose word is in the set, and returns their number. 'out' may be tested.listed. */
size_t flat_column_list_members(const struct flat_column *c, struct flat_rows tested,
                                const struct word_set *set, uint16_t *out);

#endif
