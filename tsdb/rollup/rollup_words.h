/* SPDX-License-Identifier: Apache-2.0 */
/* Converts between the states of partial aggregates and the words of a stored bucket
 * (tsdb/catalog/rollup_definition.h), and encodes runs of buckets for the log and for exports.
 *
 *   run:     bucket ...                                          by ascending start
 *   bucket:  step varint | rows varint | word varint ...         no words follow 0 rows
 *
 * The states of a state view follow its words. So do the strings of a level of history, each of
 * which has its size in place of its word.
 * A step counts from the start of the bucket before, or from INT64_MIN. Words are in zigzag form.
 * Any thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_WORDS_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_WORDS_H

#include "tsdb/query/aggregate.h"
#include "tsdb/rollup/rollup_stored.h"

/* Converts an aggregate state to the words of the bucket that begins at 'start'. Equal states give
 * equal words. */
void rollup_words_of_state(const struct aggregate *a, const struct aggregate_state *s,
                           int64_t start, uint64_t *words);
void rollup_words_of_bucket(const struct rollup_bucket *b, uint64_t words[STATE_WORD_COUNT]);
/* Restores an aggregate state from a stored bucket, which is row 'row' of 'rows'. Its words begin
 * at 'column'. rows->series_id must be the id of the source series. */
void rollup_state_of_words(const struct aggregate *a, const struct rows *rows, size_t column,
                           size_t row, struct aggregate_state *s);

/* Completes such a state. 'columns' are those of rollup_further_words(). */
void rollup_state_complete(const struct aggregate *a, const struct rows *rows,
                           const size_t columns[2], size_t row, struct aggregate_state *s);

/* Appends a bucket to an encoded run. If 'words' is NULL, it encodes the bucket's removal. *before
 * tracks the previous start, and begins as INT64_MIN. */
void rollup_run_put(struct buf *run, int64_t *before, int64_t start, const uint64_t *words,
                    size_t word_count);

/* One bucket on its way from a view to another. It borrows its content. */
struct bucket_words {
    int64_t start;
    const uint64_t *words; /* the first counts the rows; NULL: the bucket is removed */
    struct bytes strings;  /* or the states */
};

/* Whether two buckets with rows are equal, apart from the rounding of sums of reals. */
bool rollup_buckets_match(const struct rollup_definition *d, struct bucket_words a,
                          struct bucket_words b);
/* Takes the string of a measure, whose words are at 'words', from the rest of a bucket's strings. It
 * is empty for a measure without one. */
struct bytes rollup_take_string(const struct rollup_measure *m, const uint64_t *words,
                                struct cursor *strings);

struct rollup_run {
    const struct rollup_definition *definition;
    size_t word_count;
    struct cursor in; /* marked bad if the run is malformed */
    size_t count;     /* number of buckets read so far */
    int64_t start;
    /* words[0] is the row count; 0 means that the bucket is removed. */
    uint64_t words[ROLLUP_WORDS_MAX];
    struct bytes states; /* or the strings; borrowed from the run */
};

void rollup_run_begin(struct rollup_run *r, const struct rollup_definition *d, struct bytes run);
/* Reads the next bucket. False: there is none, or it is malformed. */
bool rollup_run_next(struct rollup_run *r);
bool rollup_run_is_valid(const struct rollup_definition *d, struct bytes run);

#endif
