/* SPDX-License-Identifier: Apache-2.0 */
/* The size and the lag of materialized views, for statistics, metrics and the refresher. Any thread. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_STATUS_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_STATUS_H

#include "tsdb/state/version.h"
#include "tsdb/tsdb.h"

struct rollup_status {
    uint64_t id; /* id of the view */
    char database[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    char name[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    uint64_t size;         /* bytes in parts, so as of the last checkpoint */
    uint64_t bucket_count; /* stored in parts, counted per series */
    int64_t watermark;     /* like 'frozen', in the source's precision; INT64_MIN: none */
    int64_t frozen;
    uint64_t dirty_count;     /* number of time buckets that are dirty for at least one series */
    uint64_t lag_ms;          /* how long the oldest dirty or unstored bucket has waited */
    uint64_t expiry_delay_ms; /* how far the view holds back the retention cutoff of its input */
    bool is_filling;          /* the initial computation from the existing rows is not finished */
    uint64_t fill_done;       /* progress of the initial fill, in series */
    uint64_t fill_total;
    /* The stored buckets have all changes before this log index. UINT64_MAX: none is dirty. */
    uint64_t pending_index;
};

/* 'view' belongs to the version's catalog. 'now_ms' counts from 1970. */
struct rollup_status rollup_status_of(const struct version *v, const struct table *view,
                                      uint64_t now_ms);
/* Returns the status of all materialized views, sorted by id. The caller frees the array. */
struct rollup_status *tsdb_rollup_statuses(struct tsdb *db, uint64_t now_ms, size_t *count);

/* The maintenance that the leader needs to do for materialized views. */
struct rollup_work {
    bool advances;   /* a watermark is due to move */
    bool refreshes;  /* some buckets are dirty */
    bool is_urgent;  /* a view is being filled, or a user or expiry is waiting for a refresh */
    bool is_awaited; /* the same, but filling alone does not count */
};
struct rollup_work tsdb_rollup_work(struct tsdb *db, uint64_t now_ms);
/* If an encoded DeleteRequest is a purge of late rows, appends the ROLLUP that has them absorbed. */
void tsdb_rollup_prepare_purge(struct tsdb *db, struct bytes request, struct buf *body);

#endif
