/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the file of one part (part.h), block by block.
 *
 *   part_writer_open ──► WRITING ── finish ──► (a durable file under its name)
 *                           └── close ──► (removed)
 *
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_STORE_PART_WRITER_H
#define TIDEMARK_TSDB_STORE_PART_WRITER_H

#include "tsdb/store/part.h"

struct part_writer;

/* Formats the temporary file name of a part that is being written. */
void part_writer_name(const struct part_info *info, char dst[PART_NAME_SIZE]);
/* Starts a part. The caller sets vgroup, index_from and index_until in 'info'. */
MUST_CHECK enum err_code part_writer_open(struct io *io, const char *dir,
                                          const struct part_info *info, struct part_writer **out,
                                          struct err *e);
/* Sets the format version, which defaults to PART_VERSION. Call it before adding any block. */
void part_writer_set_version(struct part_writer *w, uint16_t version);
/* Lets other threads encode the blocks. The tables of all rows must then outlive the writer. Its
 * size and its rows may lack the newest blocks until the next sync. */
void part_writer_use_threads(struct part_writer *w);
/* Buffers all rows of a series for a shared block if they qualify, and then sets *taken. Series
 * must come in ascending id order. */
MUST_CHECK enum err_code part_writer_share(struct part_writer *w, uint64_t series_id,
                                           const struct rows *rows, bool *taken, struct err *e);
/* Adds rows [from, to) as one block. Series must come in ascending id order, and rows in time
 * order. */
MUST_CHECK enum err_code part_writer_add(struct part_writer *w, uint64_t series_id,
                                         const struct rows *rows, size_t from, size_t to,
                                         struct err *e);
/* Returns whether this writer uses the same encodings for table 't' as the format version of part
 * 'p'. */
bool part_writer_encodes_like(const struct part_writer *w, const struct part *p,
                              const struct table *t);
/* Copies a verified block from another part. 'h' is its header. The result equals that of
 * part_writer_add(), unless the table has since gained or lost the tag __name__. */
MUST_CHECK enum err_code part_writer_add_block(struct part_writer *w, uint64_t table_id,
                                               const struct block_header *h, struct bytes block,
                                               struct err *e);
/* Returns the part's size so far in bytes, including buffered output. */
uint64_t part_writer_size(const struct part_writer *w);
uint64_t part_writer_rows(const struct part_writer *w);
/* Returns the extents written so far. The caller takes ownership. */
struct extents part_writer_take_extents(struct part_writer *w);
/* Writes and syncs what is there so far, so that the last sync has little to do. */
MUST_CHECK enum err_code part_writer_sync(struct part_writer *w, struct err *e);
/* Completes, syncs and renames the file. The directory is not yet synced. A part without rows
 * leaves no file, and info->row_count is 0. */
MUST_CHECK enum err_code part_writer_finish(struct part_writer *w, struct part_info *info,
                                            struct err *e);
/* Like part_writer_finish(), and also opens the part with its extents. *out is NULL if the part has
 * no rows. */
MUST_CHECK enum err_code part_writer_finish_and_open(struct part_writer *w, struct part **out,
                                                     struct err *e);
void part_writer_close(struct part_writer *w); /* removes an unfinished file; NULL is fine */

#endif
