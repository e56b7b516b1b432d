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

#endif
