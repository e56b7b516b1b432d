/* SPDX-License-Identifier: Apache-2.0 */
/* An ended file: the records of some ended series of one table (decision 58, cluster version 5).
 *
 * The file is a part (part.h) of the group PART_GROUP_ENDED, so snapshots, backups, scrubbing and
 * repair treat it like any other. Its index range has one number for each record. It holds the head
 * (ended_set.h) and the pages twice, because applying must wait while a page is unreadable.
 *
 *   block:   series id   2^32 * copy + 1 for the head, + 2 + n for page n
 *            one row     the next piece of the head or of the stored page
 *
 * Cluster version 5 stores each plain page (ended_page.h) in the form of text_copies.h. Version 6
 * stores packed pages. Reading one also reads its bases, through the cache of parts. Any thread. */
#ifndef TIDEMARK_TSDB_STORE_ENDED_FILE_H
#define TIDEMARK_TSDB_STORE_ENDED_FILE_H

#include "tsdb/catalog/ended_set.h"
#include "tsdb/store/ended_page.h"
#include "tsdb/store/part.h"

/* The content of an ended file. Readers use it until the checkpoint has written the file. */
struct ended_image {
    struct ended_image *next;
    struct ended_head *head; /* one reference */
    struct buf records;
    struct id_list offsets; /* where each page begins in 'records', and where the last one ends */
    bool packs_pages;       /* set by the maker, from cluster version 6 on */
};

/* 'records' come by ascending id, and get sorted by key. The caller owns the image. */
struct ended_image *ended_image_make(uint64_t number, uint64_t dropped_tags, bool of_twins,
                                     struct ended_record *records, size_t count);
void ended_image_close(struct ended_image *first); /* with all that follow; NULL is fine */
struct bytes ended_image_page(const struct ended_image *image, size_t page);

/* The caller owns *out. The directory is not yet synced. */
MUST_CHECK enum err_code ended_file_write(struct io *io, const char *dir,
                                          const struct ended_image *image, struct part **out,
                                          struct err *e);
/* These two fail with ERR_CORRUPT or ERR_IO if neither copy is readable. A page comes plain. */
MUST_CHECK enum err_code ended_file_read_head(struct part *file, struct buf *scratch,
                                              struct ended_head **out, struct err *e);
MUST_CHECK enum err_code ended_file_read_page(struct part *file, size_t page, struct buf *out,
                                              struct err *e);

#endif
