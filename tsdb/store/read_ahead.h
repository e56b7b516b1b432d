/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the requests for a cold part from its index, when a reader is about to wait for a block.
 *
 * The plan has that block, the later ones of its series, and those of later series that the scan
 * wants, all within the scan's times. It bridges small gaps. It starts with 1 MiB and grows with
 * each wait up to eight requests, so a scan that ends early fetches little. One thread at a time. */
#ifndef TIDEMARK_TSDB_STORE_READ_AHEAD_H
#define TIDEMARK_TSDB_STORE_READ_AHEAD_H

#include "tsdb/store/part_index.h"

/* The read-ahead state of a scan. If zeroed, it prefetches only the current series. */
struct read_ahead {
    bool (*wants)(const void *context, uint64_t series_id); /* whether the scan reads that series */
    const void *context;
    size_t part_count; /* number of cold parts that the scan reads at the same time */
    uint64_t size;     /* bytes of the last read-ahead */
};

struct read_position {
    const struct part_index *index;
    size_t at; /* the reader wants the items [at, end) */
    size_t end;
    uint64_t table_id;
    int64_t from; /* 'from' and 'until' are inclusive */
    int64_t until;
};

/* Starts prefetching from position 'p'. It never waits for an index page. The later reads report
 * any failures. */
void read_ahead_plan(struct read_ahead *a, const struct read_position *p);

#endif
