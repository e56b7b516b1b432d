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
    int64_t start;    /* start time of the bucket */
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
    bool hashed;     /* 'items' is no longer sorted by group and time, so lookups use 'slots' */
    uint32_t *slots; /* hash table: 1 + position in items, 0: free */
    size_t slot_count;
    size_t recent; /* position of the most recently used bucket */
    struct buf
        *strings; /* of aggregate_has_string(); the word of such a state is a position here */
    size_t string_count;
    size_t string_capacity;
    size_t strings_size;
};

void buckets_init(struct buckets *b, const struct aggregate *aggregates, size_t aggregate_count,
                  const struct bucket_scale *scale);
/* Returns the bytes of one bucket with that many aggregates. */
size_t buckets_item_size(size_t aggregate_count);
size_t buckets_size(const struct buckets *b); /* bytes of memory */
void buckets_deinit(struct buckets *b);       /* accepts a zeroed struct */
/* Aggregates the rows of one series of 'group'. ERR_FULL: there are too many buckets. */
MUST_CHECK enum err_code buckets_add(struct buckets *b, size_t group, const struct rows *rows,
                                     struct err *e);
/* Aggregates a block that lies within one bucket, using only its statistics. If they are
 * insufficient, *taken is false and nothing is added. */
MUST_CHECK enum err_code buckets_add_block(struct buckets *b, size_t group,
                                           const struct block_header *h,
                                           const struct block_column *columns, bool *taken,
                                           struct err *e);
/* Adds 'count' > 0 rows to the bucket that contains 'time'. All aggregates must be counts of these
 * rows. */
MUST_CHECK enum err_code buckets_add_count(struct buckets *b, size_t group, int64_t time,
                                           uint64_t count, struct err *e);
/* Merges the buckets of 'group' from 'from', starting at position *at, and advances *at past them.
 * 'from' must be ordered by group. */
MUST_CHECK enum err_code buckets_merge(struct buckets *b, size_t group, const struct buckets *from,
                                       size_t *at, struct err *e);
/* Merges a state for which aggregate_has_string() holds into that of the most recently used bucket.
 * 'value' is copied. ERR_FULL: the strings take too much memory. */
MUST_CHECK enum err_code buckets_merge_string(struct buckets *b, size_t aggregate,
                                              const struct aggregate_state *other,
                                              struct bytes value, struct err *e);
/* Returns the string of such a state of 'b'. It is valid until 'b' changes. */
struct bytes buckets_string(const struct buckets *b, const struct aggregate_state *s);
/* Creates an empty bucket that contains 'time', unless it exists. */
MUST_CHECK enum err_code buckets_add_empty(struct buckets *b, size_t group, int64_t time,
                                           struct err *e);
/* Gets the states of the bucket that begins at 'start', which it creates if need be. They are valid until 'b' changes. */
MUST_CHECK enum err_code buckets_find_states(struct buckets *b, size_t group, int64_t start,
                                             struct aggregate_state **out, struct err *e);
/* Creates the missing buckets of a group between the times 'from' and 'until'. The group's buckets
 * are all those from position 'first' on. If 'from' or 'until' is unbounded, the group's first or
 * last bucket is the limit. */
MUST_CHECK enum err_code buckets_fill(struct buckets *b, size_t first, int64_t from, int64_t until,
                                      struct err *e);
/* Sorts the buckets by group and time, or by time and group. No bucket may then be added until
 * buckets_clear(). */
void buckets_sort(struct buckets *b, enum scan_order order);
/* Applies the fill PREVIOUS or LINEAR to buckets that are sorted by group. Each aggregate is
 * filled on its own, in all buckets without a value of its column, whether or not they have
 * rows. Counts stay 0. ERR_RANGE as for aggregate_result(). */
MUST_CHECK enum err_code buckets_bridge(struct buckets *b, enum bucket_fill fill, struct err *e);
/* Like aggregate_result(), for one aggregate of bucket i. It also returns gap-filled values. */
MUST_CHECK enum err_code buckets_result(const struct buckets *b, size_t i, size_t aggregate,
                                        uint64_t *word, bool *null, struct err *e);
const struct aggregate_state *buckets_states(const struct buckets *b, size_t i);
void buckets_clear(struct buckets *b);

#endif
