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

enum { SERIES_READER_STEP = 1024 * 1024 }; /* work that one call of a scan does at most, about */

struct series_reader *series_reader_new(const struct tsdb_view *v, const struct scan_request *r);
void series_reader_close(struct series_reader *r); /* NULL is fine */
/* From now on, series_reader_next() also returns before a whole block. */
void series_reader_stop_at_blocks(struct series_reader *r);
/* Whether it decodes a whole block straight into the caller's rows, if those have space for it. */
bool series_reader_takes_blocks(const struct series_reader *r);
void series_reader_begin(struct series_reader *r, const struct series *s);
/* Of the request's time range only this part, both ends included. */
void series_reader_begin_within(struct series_reader *r, const struct series *s, int64_t from,
                                int64_t until);
/* It has looked at no row of the series after this time. Not for a request of the newest rows. */
int64_t series_reader_time(const struct series_reader *r);
/* Leaves out the rows after 'until', which is not before series_reader_time(). */
void series_reader_end_at(struct series_reader *r, int64_t until);
/* Appends the next rows to 'out', which has the columns of the request, at most until it
 * holds 'max'; there may be none although more follow. *done: these were the last.
 * ERR_CORRUPT, ERR_IO: a block can't be read. */
MUST_CHECK enum err_code series_reader_next(struct series_reader *r, struct rows *out, size_t max,
                                            bool *done, struct err *e);
/* Passes over the next rows and counts those that pass the filters, up to 'max'. If a whole block
 * is next, a request with buckets takes exactly that block. Not for a request of the
 * newest rows. *done and errors as above. */
MUST_CHECK enum err_code series_reader_count(struct series_reader *r, uint64_t max, uint64_t *count,
                                             bool *done, struct err *e);
/* Where the next rows are those of one block, all of them are in the time range, and nothing else
 * has rows in its time: its source. NULL: it is not so. */
struct part_source *series_reader_whole_block(struct series_reader *r);
/* The statistics of that block, as of part_source_columns(). *columns is NULL unless they prove
 * that all its rows pass the filters. */
MUST_CHECK enum err_code series_reader_open_block(struct series_reader *r, struct part_source *s,
                                                  struct block_header *h,
                                                  struct block_column **columns, struct err *e);
/* Passes over that block. */
void series_reader_skip_block(struct series_reader *r, struct part_source *s);
/* What was done since it was made, in rows that were looked at, whether they were given
 * or not: a long scan is done in steps of so much. */
uint64_t series_reader_work(const struct series_reader *r);

#endif
