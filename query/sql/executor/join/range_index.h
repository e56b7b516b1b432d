/* SPDX-License-Identifier: Apache-2.0 */
/* The index of a range join, which finds the build rows of a key that satisfy two bounds.
 *
 * By its codes (range_codes.h), each row of either input is an interval, which may be reversed. A
 * pair satisfies the bounds if each interval starts no later than the other ends. The build rows of
 * each key are sorted by their starts, and each has the greatest end so far, its reach. Two
 * searches then give the span of positions in which the partners of a probe row lie:
 *
 *   from the first reach >= the probe's start   to the last start <= the probe's end
 *
 * If the ends ascend too, as for points, bands and consecutive periods, the whole span matches.
 * Otherwise a tree of greatest ends skips the other rows. So the work follows the number of
 * partners, even if a few intervals are very long.
 *
 * The probe side is never sorted. Where its rows ascend, as the times of a stored series do, each
 * search continues from the previous result, as in a merge join.
 *
 * Threads may share an index, unless sql_range_pair_unmatched() changes it. */
#ifndef TIDEMARK_SQL_EXECUTOR_JOIN_RANGE_INDEX_H
#define TIDEMARK_SQL_EXECUTOR_JOIN_RANGE_INDEX_H

#include "sql/executor/join/range_codes.h"

enum {
    SQL_RANGE_FANOUT_BITS = 3,
    SQL_RANGE_FANOUT = 1 << SQL_RANGE_FANOUT_BITS,
    SQL_RANGE_LEVELS_MAX = (32 / SQL_RANGE_FANOUT_BITS) + 1,
    /* With fewer build rows for a key, testing them all is as fast as a search. */
    SQL_RANGE_KEY_ROWS_MIN = 4,
};

struct sql_range_index {
    struct sql_range_coder coders[SQL_RANGE_BOUNDS_MAX]; /* for the starts, and for the ends */
    bool is_exact;
    bool ends_ascend;
    size_t count;
    const uint32_t *firsts; /* by key: its first position; one more item holds 'count' */
    const uint32_t *rows;   /* by position: the build row */
    const int64_t *starts;
    const int64_t *reaches;
    /* Level 0 has the ends. An item of a higher level is the greatest of SQL_RANGE_FANOUT items. */
    int64_t *ends[SQL_RANGE_LEVELS_MAX];
    size_t level_count;
};

/* The search for the partners of one probe batch. The arrays have an item for each probe row. */
struct sql_range_search {
    struct sql_range_index *index;
    struct sql_list conditions; /* what a listed pair must still satisfy */
    size_t count;
    int64_t *floors;  /* the start minus 1, which the end of a partner exceeds */
    uint32_t *firsts; /* the positions [first, end) are left to examine */
    uint32_t *ends;
    uint32_t row;     /* the rows before it are finished */
    uint32_t run_end; /* the rows [row, run_end) have the same span, and are paired together */
    uint32_t paired;  /* rows of the run that are already paired with position firsts[row] */
    uint32_t tries;   /* candidates for each row in a round of sql_range_pair_some() */
    uint32_t turn;    /* the next row of that round */
};

/* --- range_index.c --- */

/* Indexes the stored rows of 'build' in 'a', and overwrites 'keys', which has each row's key
 * number. Returns NULL and leaves 'keys' unchanged if an index would not pay or not fit. */
struct sql_range_index *sql_range_index_build(struct sql_arena *a, struct sql_join_input *build,
                                              uint32_t *keys, size_t key_count);
/* Returns a copy from which another thread can remove rows. */
struct sql_range_index *sql_range_index_fork(struct sql_arena *a, const struct sql_range_index *x);
void sql_range_index_remove(struct sql_range_index *x, size_t position);

/* --- range_search.c --- */

/* Finds the spans for the current batch of 'probe'. 'keys' has the key numbers of its rows, or a
 * single number for all. The search lives as long as the batch. */
struct sql_range_search sql_range_search_batch(struct sql_range_index *x,
                                               struct sql_join_input *probe, const uint32_t *keys,
                                               bool has_one_key);
/* Each of these lists the next candidates in the empty 'p'. A search uses only one of them. */
void sql_range_pair_all(struct sql_range_search *s, struct sql_pairs *p);
/* Lists a few candidates for each probe row that is not matched yet. */
void sql_range_pair_some(struct sql_range_search *s, const atomic_bool *matched,
                         struct sql_pairs *p);
/* Lists only build rows that are not matched yet, and removes the others from the index. */
void sql_range_pair_unmatched(struct sql_range_search *s, const atomic_bool *matched,
                              struct sql_pairs *p);

#endif
