/* SPDX-License-Identifier: Apache-2.0 */
/* The aggregation table of a scan. It has one bucket for each group and time interval that has
 * rows, and can fill the gaps between them.
 *
 *   buckets_add() for each series ── buckets_sort() ── buckets_result() ... ── buckets_clear()
 *
 * Memory is limited to LIMIT_BUCKETS_SIZE_MAX, or to a lower 'size_max'. One thread at a time. */
#ifndef TIDEMARK_TSDB_QUERY_BUCKETS_H
#define TIDEMARK_TSDB_QUERY_BUCKETS_H

#include "tsdb/query/aggregate.h"

/* The first and last time of the bucket that 'time' is in. */
void bucket_range(const struct bucket_scale *scale, int64_t time, int64_t *first, int64_t *last);

struct bucket {
    size_t group;
    int64_t start;    /* its first time */
    size_t states_at; /* the position of its states, one for each aggregate */
};

struct buckets {
    const struct aggregate *aggregates; /* borrowed */
    size_t aggregate_count;
    size_t size_max; /* bytes */
    struct bucket_scale scale;
    struct bucket *items;
    size_t count;
    size_t capacity;
    struct aggregate_state *states;
    size_t states_capacity;
    bool hashed;     /* they don't stand by group and time any more: found by slots */
    uint32_t *slots; /* hash table: 1 + position in items, 0: free */
    size_t slot_count;
    size_t recent; /* position of the one that was used last */
};

void buckets_init(struct buckets *b, const struct aggregate *aggregates, size_t aggregate_count,
                  const struct bucket_scale *scale);
/* Bytes of one, for so many aggregates. */
size_t buckets_item_size(size_t aggregate_count);
size_t buckets_size(const struct buckets *b); /* bytes of memory */
void buckets_deinit(struct buckets *b);       /* buckets of zeros are fine */
/* Takes in all rows, which are of one series of 'group'. ERR_FULL: there are too many buckets. */
MUST_CHECK enum err_code buckets_add(struct buckets *b, size_t group, const struct rows *rows,
                                     struct err *e);
/* Takes in a whole block, which lies in one bucket, from its statistics. *taken is false, and
 * nothing was taken in, where they don't say all that is needed. */
MUST_CHECK enum err_code buckets_add_block(struct buckets *b, size_t group,
                                           const struct block_header *h,
                                           const struct block_column *columns, bool *taken,
                                           struct err *e);
/* Takes in 'count' > 0 rows of the bucket around 'time'. All aggregates are counts of them. */
MUST_CHECK enum err_code buckets_add_count(struct buckets *b, size_t group, int64_t time,
                                           uint64_t count, struct err *e);
/* Takes in the buckets of 'group' that stand from *at on in 'from', which has taken in one group
 * after the other; *at is behind them then. */
MUST_CHECK enum err_code buckets_merge(struct buckets *b, size_t group, const struct buckets *from,
                                       size_t *at, struct err *e);
/* The one around 'time', without rows, if it is not there. */
MUST_CHECK enum err_code buckets_add_empty(struct buckets *b, size_t group, int64_t time,
                                           struct err *e);
/* Fills the gaps of a group: its buckets are all from 'first' on. Between the first and the
 * last of them, or from 'from' and to 'until' if these are not the ends of all time. */
MUST_CHECK enum err_code buckets_fill(struct buckets *b, size_t first, int64_t from, int64_t until,
                                      struct err *e);
/* By group, then by time; or by time, then by group. No more may be added before they are
 * cleared. */
void buckets_sort(struct buckets *b, enum scan_order order);
/* Applies the fill PREVIOUS or LINEAR to buckets that are sorted by group. Each aggregate is
 * filled on its own, in all buckets without a value of its column, whether or not they have
 * rows. Counts stay 0. ERR_RANGE as for aggregate_result(). */
MUST_CHECK enum err_code buckets_bridge(struct buckets *b, enum bucket_fill fill, struct err *e);
/* As aggregate_result(), of one of the aggregates of bucket i, which may be filled. */
MUST_CHECK enum err_code buckets_result(const struct buckets *b, size_t i, size_t aggregate,
                                        uint64_t *word, bool *null, struct err *e);
const struct aggregate_state *buckets_states(const struct buckets *b, size_t i);
void buckets_clear(struct buckets *b);

#endif
