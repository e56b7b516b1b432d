/* SPDX-License-Identifier: Apache-2.0 */
/* A page: a range of a manifest's bytes in a file of its own (cluster version 5).
 *
 * The file is a part (blob_part.h) of the group PART_GROUP_PAGE, so snapshots, backups, scrubbing and
 * repair treat it like any other. Its indexes hold the hash of the bytes, by which a later
 * checkpoint recognises it:
 *
 *   index_from, index_until   62 bits of the hash, and below them the number of the copy
 *   index_deletes             a set bit, and below it another 63 bits of the hash
 *
 * Checkpoints share pages, so the older one cannot stand in for a corrupt page as it does for a
 * corrupt manifest. Each page therefore has two copies, and a reader needs one. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_MANIFEST_PAGE_H
#define TIDEMARK_TSDB_CHECKPOINT_MANIFEST_PAGE_H

#include "tsdb/store/part.h"

enum { PAGE_COPIES = 2 };

/* The group and indexes of the copy that a manifest lists first. */
struct part_info manifest_page_info(struct bytes content);
/* Those of the copy that is listed 'distance' places after 'first'. */
struct part_info manifest_page_copy(struct part_info first, size_t distance);
/* Appends the bytes of the first intact copy. ERR_CORRUPT: there is none. Any thread. */
MUST_CHECK enum err_code manifest_page_read(struct io *io, const char *dir,
                                            const struct part_info copies[PAGE_COPIES],
                                            struct buf *out, struct err *e);

#endif
