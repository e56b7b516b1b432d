/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out which series of a batch no unexpired cold part lists (rule O8). A table of several
 * years has thousands of cold parts, so each summary is opened only once for a batch. That may
 * wait for the object store (cold_wait.h). One thread at a time. */
#ifndef TIDEMARK_TSDB_SERIES_COLD_LISTING_H
#define TIDEMARK_TSDB_SERIES_COLD_LISTING_H

#include "tsdb/view.h"

struct listing_item {
    uint64_t id;
    uint64_t index_created;
    uint8_t vgroup;
    bool is_listed;
};

/* Zero is an empty batch. */
struct cold_listing {
    struct listing_item *items;
    size_t count;
    size_t capacity;
    bool is_store_down; /* the store has failed, and later batches do not ask it again */
};

void cold_listing_deinit(struct cold_listing *l);
/* Makes room for 'count' series, so that a large batch is not copied as it grows. */
void cold_listing_reserve(struct cold_listing *l, size_t count);
/* The series of a batch are of one table, and may come in any order. */
void cold_listing_add(struct cold_listing *l, const struct series *s);
void cold_listing_sort(struct cold_listing *l); /* by id */
/* Removes the listed series from the batch. Returns false if a summary could not be read: the
 * series that it may list are then removed too. 'e' may be NULL. */
MUST_CHECK bool cold_listing_keep_unlisted(struct cold_listing *l, const struct tsdb_view *v,
                                           const struct table *t, struct err *e);

#endif
