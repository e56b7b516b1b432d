/* SPDX-License-Identifier: Apache-2.0 */
/* An external merge sort, which turns a sequence of indexes into one paged index. At its peak it
 * has each entry twice on the disk.
 *
 * The errors are those of key_file.h and of 'check'. After an error the sort can only be
 * deinitialized. One thread. */
#ifndef TIDEMARK_TSDB_STORE_KEY_SORT_H
#define TIDEMARK_TSDB_STORE_KEY_SORT_H

#include "tsdb/store/key_file.h"

enum { KEY_SORT_PIECES_MAX = 64 };

/* The caller sets the first four members, and zeroes the others. */
struct key_sort {
    struct key_space *space;
    uint64_t entry_count; /* of all indexes, so that a lack of disk space shows early */
    enum err_code (*check)(void *self, struct err *e); /* called every few milliseconds */
    void *self;
    struct key_index *pieces[KEY_SORT_PIECES_MAX];
    size_t count;
};

/* Copies the entries of an index to the disk. */
MUST_CHECK enum err_code key_sort_add(struct key_sort *s, struct key_index *x, struct err *e);
/* Makes an index of 'last' and all added indexes. The caller owns one reference to *out. */
MUST_CHECK enum err_code key_sort_finish(struct key_sort *s, struct key_index *last,
                                         bool has_filter, struct key_index **out, struct err *e);
void key_sort_deinit(struct key_sort *s);

#endif
