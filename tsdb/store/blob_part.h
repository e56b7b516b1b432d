/* SPDX-License-Identifier: Apache-2.0 */
/* A part that holds one string of bytes, such as a list file or a page of a manifest.
 *
 *   rows:  of series 1, at the times 0, 1, ...; column 1 has the content in pieces */
#ifndef TIDEMARK_TSDB_STORE_BLOB_PART_H
#define TIDEMARK_TSDB_STORE_BLOB_PART_H

#include "tsdb/store/part.h"

/* Writes 'content' as a part with the group and range in 'info'. The caller owns *out. Does not
 * sync the directory. */
MUST_CHECK enum err_code blob_part_write(struct io *io, const char *dir,
                                         const struct part_info *info, struct bytes content,
                                         struct part **out, struct err *e);
/* Appends the content of the part. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code blob_part_load(struct part *file, struct buf *content, struct err *e);

/* --- for a part with several strings, each under its own series id --- */

struct part_writer;

MUST_CHECK enum err_code blob_part_add(struct part_writer *w, uint64_t id, struct bytes content,
                                       struct err *e);
/* Appends one string. *count gets the number of its pieces, or 0 if it is absent or malformed.
 * ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code blob_part_read(struct part *file, uint64_t id, struct buf *content,
                                        uint64_t *count, struct err *e);

#endif
