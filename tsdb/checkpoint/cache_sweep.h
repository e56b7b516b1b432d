/* SPDX-License-Identifier: Apache-2.0 */
/* Evicts the cached data of parts that no longer exist.
 *
 * Compaction and expiry replace parts all the time. Without a sweep, the caches would fill up to
 * their limits with such items, however little data the node has. A snapshot that still reads an
 * old part only reads its file again. Any thread. */
#ifndef TIDEMARK_TSDB_CHECKPOINT_CACHE_SWEEP_H
#define TIDEMARK_TSDB_CHECKPOINT_CACHE_SWEEP_H

#include <stddef.h>

struct last_rows;
struct part_cache;
struct part_list;

/* Keeps only the items of the parts in 'lists', whether local or cold. The caches of blocks and
 * columns also lose their idle items (part_cache.h). */
void cache_sweep(struct part_cache *blocks, struct part_cache *columns, struct last_rows *last_rows,
                 const struct part_list *lists, size_t list_count);

#endif
