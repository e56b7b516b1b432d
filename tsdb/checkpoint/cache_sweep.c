/* SPDX-License-Identifier: Apache-2.0 */
/* Evicts the data of removed parts from the block, column and last-row caches. */
#include "tsdb/checkpoint/cache_sweep.h"

#include <stdlib.h>

#include "base/mem.h"
#include "base/sorted.h"
#include "tsdb/checkpoint/compaction_task.h"
#include "tsdb/store/last_rows.h"
#include "tsdb/store/part.h"
#include "tsdb/store/part_cache.h"

/* The low halves of the hashes of the parts, sorted. A collision only keeps an item longer. */
struct live_parts {
    uint64_t *hashes;
    size_t count;
};

static bool is_live(const void *context, struct hash128 part)
{
    const struct live_parts *live = context;
    return bsearch(&part.low, live->hashes, live->count, sizeof part.low, sorted_compare_u64) !=
           NULL;
}

void cache_sweep(struct part_cache *blocks, struct part_cache *columns, struct last_rows *last_rows,
                 const struct part_list *lists, size_t list_count)
{
    size_t count = 0;
    for (size_t i = 0; i < list_count; i++) {
        count += lists[i].count;
    }
    struct live_parts live = {.hashes = mem_array(count, sizeof *live.hashes)};
    for (size_t i = 0; i < list_count; i++) {
        for (size_t j = 0; j < lists[i].count; j++) {
            live.hashes[live.count++] = part_info(lists[i].items[j])->hash.low;
        }
    }
    qsort(live.hashes, live.count, sizeof *live.hashes, sorted_compare_u64);
    part_cache_sweep(blocks, is_live, &live);
    part_cache_sweep(columns, is_live, &live);
    last_rows_sweep(last_rows, is_live, &live);
    mem_free(live.hashes);
}
