/* SPDX-License-Identifier: Apache-2.0 */
/* What a node needs to build the indexes of its state ahead, and to manage the paged ones.
 * Any thread. */
#ifndef TIDEMARK_TSDB_QUERY_KEY_PAGING_H
#define TIDEMARK_TSDB_QUERY_KEY_PAGING_H

#include "tsdb/query/query.h"
#include "tsdb/store/key_file.h"
#include "tsdb/tsdb.h"

struct key_space *key_paging_space(const struct tsdb *db);
/* Frees disk space by dropping the paged indexes that nobody is using. */
void key_paging_drop_files(const struct tsdb *db);
/* A quick test whether key_paging_prepare() may have anything to build. */
bool key_paging_is_needed(struct tsdb *db);
/* Builds the indexes of the unique keys that are too large for the memory, so that no write has to.
 * The errors are those of key_indexes_init(). */
MUST_CHECK enum err_code key_paging_prepare(const struct tsdb_view *v, struct scan_stop stop,
                                            struct err *e);
/* A quick test whether key_paging_warm() may have anything to build. */
bool key_paging_may_warm(struct tsdb *db);
/* Builds the indexes of the other unique keys, as far as they fit into the free part of the cache. */
MUST_CHECK enum err_code key_paging_warm(const struct tsdb_view *v, struct scan_stop stop,
                                         struct err *e);
/* Whether a reader has deferred an index (key_indexing.h). */
bool key_paging_has_demand(const struct tsdb *db);
/* Builds the indexes of the key that was deferred first. Ends that demand, even after an error. */
MUST_CHECK enum err_code key_paging_meet_demand(const struct tsdb_view *v, struct scan_stop stop,
                                                struct err *e);

#endif
