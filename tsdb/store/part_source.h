/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the rows of one series from a part, by ascending time.
 *
 * A source can move on to another series or part. It keeps the index pages and the shared block
 * that it used last, so reading series by ascending id seldom goes to the cache. A failed read marks
 * a local part as damaged. With a cold part, every function may wait for the object store
 * (cold_wait.h), and the errors are those of cold_objects.h. One thread at a time. */
#ifndef TIDEMARK_TSDB_STORE_PART_SOURCE_H
#define TIDEMARK_TSDB_STORE_PART_SOURCE_H

#include "tsdb/codec/bundle.h"
#include "tsdb/store/part.h"
#include "tsdb/store/read_ahead.h"

struct decoded_block;
struct part_summary;

struct part_range {
    uint64_t table_id; /* 0: do not search shared blocks */
    uint64_t series_id;
    int64_t from; /* 'from' and 'until' are inclusive */
    int64_t until;
};

struct part_source {
    struct part *part;
    bool lost; /* the part's index is unreadable, so the part may have any rows */
    size_t at; /* blocks [at, end) of the index are left */
    size_t end;
    int64_t from; /* 'from' and 'until' are inclusive */
    int64_t until;
    uint64_t rows_read;          /* includes unwanted rows, because blocks are read whole */
    struct last_rows *last_rows; /* cache of last rows to consult and fill; may be NULL */
    struct read_ahead *ahead; /* the scan's read-ahead state; NULL: fetch each block separately */
    struct buf scratch;
    /* The remaining fields are private to part_source.c. */
    uint64_t table_id;
    uint64_t series_id;
    struct part_summary *summary; /* set for a cold part; one reference */
    struct err *failure;          /* the error that set 'lost' for a cold part */
    bool reads_origin; /* bypass the cache, which returned corrupt bytes for this block */
    const struct part_index *index; /* the index that 'at' and 'end' refer to */
    struct part_block block;        /* the most recently loaded item of 'index' */
    size_t block_at;                /* position of 'block' plus one; 0: none */
    struct index_cursor own;
    struct index_cursor shared;
    struct decoded_block *decoded;
    size_t decoded_next; /* the row of 'decoded' after those returned last */
    struct bundle_cursor bundle;
};

/* Positions a zeroed or used source at a series in part 'p'. The parts that it read before must
 * still be open. */
void part_source_move(struct part_source *s, struct part *p, const struct part_range *range);
/* Initializes a source for a series that is not in a shared block. */
void part_source_init(struct part_source *s, struct part *p, uint64_t series_id, int64_t from,
                      int64_t until);
void part_source_deinit(struct part_source *s);
/* Releases the cached data that the source holds for the next series. */
void part_source_release(struct part_source *s);
/* Replaces the contents of 'rows' with the next rows. An empty result means the end. ERR_CORRUPT:
 * the message names the file. */
MUST_CHECK enum err_code part_source_next(struct part_source *s, struct rows *rows, struct err *e);

/* Point lookup: appends the row at the single time that the source was moved to, if the part has
 * it. Use it instead of the other read functions. The decoded block stays in the cache. Fails like
 * part_source_next(). */
MUST_CHECK enum err_code part_source_append_row(struct part_source *s, struct rows *rows,
                                                struct err *e);

/* The block that is read next; NULL: there is none, or the index is unreadable and s->lost is now
 * set. A shared block may have few or no rows of the series. Valid until the next call. */
const struct part_block *part_source_peek(struct part_source *s);
/* Returns block i in [s->at, s->end), regardless of its times. Returns NULL and sets s->lost if the
 * index is unreadable. */
const struct part_block *part_source_block_at(struct part_source *s, size_t i);
/* Reads the head of the block that part_source_peek() returned. The caller frees *columns, as for
 * block_open(). Their data is not loaded. */
MUST_CHECK enum err_code part_source_columns(struct part_source *s, struct block_header *h,
                                             struct block_column **columns, struct err *e);
/* Like part_source_columns(), but also loads and verifies the whole block. *block points into
 * s->scratch. */
MUST_CHECK enum err_code part_source_block(struct part_source *s, struct block_header *h,
                                           struct block_column **columns, struct bytes *block,
                                           struct err *e);
/* Loads and decodes what it needs of an open block. After ERR_CORRUPT it may be called again. */
typedef enum err_code part_source_decoder(void *context, const struct block_input *in,
                                          const struct block_header *h,
                                          const struct block_column *columns, struct err *e);
/* Reads the head of the block that part_source_peek() returned, and calls the decoder. It does not
 * advance the source. */
MUST_CHECK enum err_code part_source_decode(struct part_source *s, part_source_decoder *decoder,
                                            void *context, struct err *e);
void part_source_skip(struct part_source *s); /* skips the next block */

#endif
