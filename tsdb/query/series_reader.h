/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the rows of one series at a time for a scan. It applies the request's time range and
 * column filters, and decodes only the columns that the request needs. For a request of the
 * newest rows, it searches backward from the end and returns one row.
 *
 * Of a whole block, it decodes the columns of the filters first, and the others only for the rows
 * that pass. Where the column cache serves the request, cached/run_reader.h does that.
 *
 * It uses the memory of one row_merge. One thread at a time. The view and the request must
 * outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_SERIES_READER_H
#define TIDEMARK_TSDB_QUERY_SERIES_READER_H

#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct series_reader;

/* Approximate limit on the work of one scan call, in rows. */
enum { SERIES_READER_STEP = 1024 * 1024 };

struct series_reader *series_reader_new(const struct tsdb_view *v, const struct scan_request *r);
void series_reader_close(struct series_reader *r); /* NULL is fine */
/* Makes series_reader_next() stop before each block that can be read in full. */
void series_reader_stop_at_blocks(struct series_reader *r);
/* Returns whether the reader decodes whole blocks directly into the caller's rows when they have
 * enough space. */
bool series_reader_takes_blocks(const struct series_reader *r);
void series_reader_begin(struct series_reader *r, const struct series *s);
/* Like series_reader_begin(), but reads only the inclusive range [from, until] within the request's
 * time range. */
void series_reader_begin_within(struct series_reader *r, const struct series *s, int64_t from,
                                int64_t until);
/* Returns the read position: no row of the series after this time has been examined. Not for a
 * request of the newest rows. */
int64_t series_reader_time(const struct series_reader *r);
/* Ends the current series at time 'until', which must not be before series_reader_time(). */
void series_reader_end_at(struct series_reader *r, int64_t until);
/* Appends rows to 'out' until it holds at most 'max'. 'out' must have the request's columns. A call
 * may append nothing although more rows follow. Sets *done at the end of the series. ERR_CORRUPT,
 * ERR_IO: a block cannot be read. */
MUST_CHECK enum err_code series_reader_next(struct series_reader *r, struct rows *out, size_t max,
                                            bool *done, struct err *e);
/* Passes over the next rows and counts those that pass the filters, up to 'max'. If a whole block
 * is next, a request with buckets takes exactly that block. Not for a request of the newest rows.
 * *done and the errors are as for series_reader_next(). */
MUST_CHECK enum err_code series_reader_count(struct series_reader *r, uint64_t max, uint64_t *count,
                                             bool *done, struct err *e);
/* Returns the source of the next block if that block can be used in full: all its rows are in the
 * time range, and no other source overlaps it. Returns NULL otherwise. */
struct part_source *series_reader_whole_block(struct series_reader *r);
/* Reads the statistics of the block from series_reader_whole_block(), like part_source_columns().
 * *columns is NULL unless they prove that all rows pass the filters. */
MUST_CHECK enum err_code series_reader_open_block(struct series_reader *r, struct part_source *s,
                                                  struct block_header *h,
                                                  struct block_column **columns, struct err *e);
/* Skips the block from series_reader_whole_block(). */
void series_reader_skip_block(struct series_reader *r, struct part_source *s);
/* Returns the work done since the reader was created, in rows examined, whether or not they were
 * returned. Long scans use it to limit each step. */
uint64_t series_reader_work(const struct series_reader *r);

#endif
