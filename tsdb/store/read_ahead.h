/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the requests for a cold part from its index, when a reader is about to wait for a block.
 *
 * The plan has that block, the later ones of its series, and those of later series that the scan
 * wants, all within the scan's times. It bridges small gaps. It starts with 1 MiB and grows with
 * each wait up to eight requests, so a scan that ends early fetches little. One thread at a time. */
#ifndef TIDEMARK_TSDB_STORE_READ_AHEAD_H
#define TIDEMARK_TSDB_STORE_READ_AHEAD_H

#include "tsdb/store/part_index.h"

/* One of zeros plans only the reader's own series. */
struct read_ahead {
    bool (*wants)(const void *context, uint64_t series_id); /* whether the scan reads that series */
    const void *context;
    size_t part_count; /* of the cold parts that the scan reads side by side */
    uint64_t size;     /* of the last plan */
};

struct read_position {
    const struct part_index *index;
    size_t at; /* the reader wants the items [at, end) */
    size_t end;
    uint64_t table_id;
    int64_t from; /* both included */
    int64_t until;
};

/* It waits for no index page. Failures are left to the reads that follow. */
void read_ahead_plan(struct read_ahead *a, const struct read_position *p);

#endif
