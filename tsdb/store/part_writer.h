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

/* The file of a part that is being written. */
void part_writer_name(const struct part_info *info, char dst[PART_NAME_SIZE]);
/* 'info': vgroup, index_from and index_until are set. */
MUST_CHECK enum err_code part_writer_open(struct io *io, const char *dir,
                                          const struct part_info *info, struct part_writer **out,
                                          struct err *e);
/* In place of PART_VERSION. Before any block is added. */
void part_writer_set_version(struct part_writer *w, uint16_t version);
/* Takes all rows of a series if they may go into a shared block, and then sets *taken. Series come
 * by rising id here too. */
MUST_CHECK enum err_code part_writer_share(struct part_writer *w, uint64_t series_id,
                                           const struct rows *rows, bool *taken, struct err *e);
/* Series by rising id, rows by time. */
MUST_CHECK enum err_code part_writer_add(struct part_writer *w, uint64_t series_id,
                                         const struct rows *rows, size_t from, size_t to,
                                         struct err *e);
/* Whether it chooses among the same encodings for the table as a writer of that part's version. */
bool part_writer_encodes_like(const struct part_writer *w, const struct part *p,
                              const struct table *t);
/* A block of another part as it is. That is what part_writer_add() would make of its rows, unless
 * the table has gained or lost the tag __name__ since. 'block' is checked, 'h' is its header. */
MUST_CHECK enum err_code part_writer_add_block(struct part_writer *w, uint64_t table_id,
                                               const struct block_header *h, struct bytes block,
                                               struct err *e);
/* Bytes so far, those that are not written yet included. */
uint64_t part_writer_size(const struct part_writer *w);
uint64_t part_writer_rows(const struct part_writer *w);
/* What it holds so far; the caller's from now on. */
struct extents part_writer_take_extents(struct part_writer *w);
/* Writes and syncs what is there so far, so that the last sync has little to do. */
MUST_CHECK enum err_code part_writer_sync(struct part_writer *w, struct err *e);
/* The file is synced and has its name; the directory is not yet synced. A part
 * without rows leaves no file, and info->row_count is 0. */
MUST_CHECK enum err_code part_writer_finish(struct part_writer *w, struct part_info *info,
                                            struct err *e);
/* The same, and opens the part with its extents. NULL: it has no rows. */
MUST_CHECK enum err_code part_writer_finish_and_open(struct part_writer *w, struct part **out,
                                                     struct err *e);
void part_writer_close(struct part_writer *w); /* removes what is unfinished; NULL is fine */

#endif
