/* SPDX-License-Identifier: Apache-2.0 */
/* A decoded column in a compact form, of which any row can be tested or read by itself.
 *
 * Each row has a code of 1, 2, 3, 4 or 8 bytes:
 *
 *   words               the distance from the least word
 *   few short strings   a position in a dictionary
 *   other strings       where the string starts; one more code ends the last string
 *
 * A column of width 0 stores nothing: its words count up from 'least'. It can be read, but not tested.
 *
 * The form exists only in memory. A column is immutable. Any thread. */
#ifndef TIDEMARK_TSDB_CODEC_FLAT_COLUMN_H
#define TIDEMARK_TSDB_CODEC_FLAT_COLUMN_H

#include "tsdb/codec/rows.h"

enum { FLAT_ENTRIES_MAX = 256 };

struct flat_column {
    void *codes; /* one allocation with all the arrays */
    size_t size; /* of that */
    size_t width;
    int64_t least, greatest; /* of the words, with 0 for a null; or of the positions */
    const uint8_t *nulls;    /* NULL: there is none */
    bool has_strings;
    size_t entry_count;      /* of the dictionary; 0: there is none */
    const uint64_t *entries; /* handles */
    struct bytes heap;
};

/* Some rows of a column. */
struct flat_rows {
    size_t first;
    const uint16_t *listed; /* ascending, and counted from 'first'; NULL: adjacent rows */
    size_t count;
};

/* Bit n stands for the word first + n. Bit 'count' exists and is 0. */
struct word_set {
    const uint64_t *bits;
    uint64_t first;
    uint64_t count;
};

/* Copies a column of at least one row. If 'from' is NULL, that is the times. */
void flat_column_init(struct flat_column *c, const struct rows *rows,
                      const struct rows_column *from);
void flat_column_deinit(struct flat_column *c);
/* Returns a column whose arrays are in the c->size bytes at 'to'. */
struct flat_column flat_column_copy(const struct flat_column *c, void *to);

/* Starts to load the codes of these rows, as far as they exist. */
void flat_column_prefetch(const struct flat_column *c, struct flat_rows wanted);
int64_t flat_column_word(const struct flat_column *c, size_t row);
struct bytes flat_column_text(const struct flat_column *c, size_t row); /* without a dictionary */
void flat_column_words(const struct flat_column *c, struct flat_rows wanted, uint64_t *words);
/* Fills the reserved space behind the rows, as block_column_values() does. */
void flat_column_read(const struct flat_column *c, struct flat_rows wanted, bool shares_strings,
                      struct rows *rows, struct rows_column *to);

/* The tests take a null for 0 or the empty string. The first two are for adjacent rows, and clear
 * keep[i] of those that fail. */
void flat_column_keep_range(const struct flat_column *c, struct flat_rows tested, int64_t low,
                            int64_t high, uint8_t *keep);
/* 'passes' has 0 or 1 for each entry of the dictionary. */
void flat_column_keep_entries(const struct flat_column *c, struct flat_rows tested,
                              const uint8_t *passes, uint8_t *keep);
/* Lists the rows whose word is in the set, and returns their number. 'out' may be tested.listed. */
size_t flat_column_list_members(const struct flat_column *c, struct flat_rows tested,
                                const struct word_set *set, uint16_t *out);

#endif
