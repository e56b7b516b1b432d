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
    uint64_t table_id; /* 0: shared blocks are not looked for */
    uint64_t series_id;
    int64_t from; /* both included */
    int64_t until;
};

struct part_source {
    struct part *part;
    bool lost; /* its index cannot be read, so it may have any rows */
    size_t at; /* blocks [at, end) of the index are left */
    size_t end;
    int64_t from; /* both included */
    int64_t until;
    uint64_t rows_read;          /* so far, wanted or not: blocks are read whole */
    struct last_rows *last_rows; /* asked first, and told; NULL: none */
    struct read_ahead *ahead;    /* of the whole scan; NULL: each block is fetched alone */
    struct buf scratch;
    /* The rest is the module's. */
    uint64_t table_id;
    uint64_t series_id;
    struct part_summary *summary;   /* of a cold part; one reference */
    struct err *failure;            /* why a cold part is lost */
    bool reads_origin;              /* the cache has given wrong bytes of this block */
    const struct part_index *index; /* that 'at' and 'end' refer to */
    struct part_block block;        /* of that index, */
    size_t block_at;                /* at this position plus one; 0: none */
    struct index_cursor own;
    struct index_cursor shared;
    struct decoded_block *decoded;
    size_t decoded_next; /* the row behind those that were taken last */
    struct bundle_cursor bundle;
};

/* Sets a source of zeros, or moves one on. The parts that it has read must still be open. */
void part_source_move(struct part_source *s, struct part *p, const struct part_range *range);
/* For a series with blocks of its own. */
void part_source_init(struct part_source *s, struct part *p, uint64_t series_id, int64_t from,
                      int64_t until);
void part_source_deinit(struct part_source *s);
/* Gives back what it keeps for the next series. */
void part_source_release(struct part_source *s);
/* The next rows in place of what 'rows' holds. None: that was all. ERR_CORRUPT names the file. */
MUST_CHECK enum err_code part_source_next(struct part_source *s, struct rows *rows, struct err *e);

/* After a move to a single time, in place of the other functions: appends that row, if the part has
 * it. Its block stays decoded in the cache. Errors as above. */
MUST_CHECK enum err_code part_source_append_row(struct part_source *s, struct rows *rows,
                                                struct err *e);

/* The block that is read next; NULL: there is none, or the source is lost from now on. A shared
 * block may have few or no rows of the series. Valid until the next call. */
const struct part_block *part_source_peek(struct part_source *s);
/* Any block from 'at' to before 'end', whatever its times are. NULL as above. */
const struct part_block *part_source_block_at(struct part_source *s, size_t i);
/* After part_source_peek(): what the head of that block says of its columns; *columns is the caller's, as of
 * block_open(), their data are not there. */
MUST_CHECK enum err_code part_source_columns(struct part_source *s, struct block_header *h,
                                             struct block_column **columns, struct err *e);
/* The same and the whole block, checked; a view of s->scratch. */
MUST_CHECK enum err_code part_source_block(struct part_source *s, struct block_header *h,
                                           struct block_column **columns, struct bytes *block,
                                           struct err *e);
/* Loads and decodes what it needs of an open block. After ERR_CORRUPT it may be called again. */
typedef enum err_code part_source_decoder(void *context, const struct block_input *in,
                                          const struct block_header *h,
                                          const struct block_column *columns, struct err *e);
/* Reads that block's head, and calls the decoder. The block remains the next one. */
MUST_CHECK enum err_code part_source_decode(struct part_source *s, part_source_decoder *decoder,
                                            void *context, struct err *e);
void part_source_skip(struct part_source *s); /* passes over it */

#endif
