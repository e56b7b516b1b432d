/* SPDX-License-Identifier: Apache-2.0 */
/* The marks of one materialized view: which of its buckets are dirty.
 *
 * A mark is a range of whole buckets and a range of series ids of the source. It may cover clean
 * buckets too, which costs only time. The marks are kept in log order.
 *
 *   encoded:  count | (index | time_ms | first i64 | last i64 | series first | series last
 *                      | kind u8) ...                         numbers without a size are varints
 *
 * One thread changes a list. Any thread may read one that no longer changes. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_MARKS_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_MARKS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum { ROLLUP_MARKS_MAX = 1024 }; /* beyond this count, adjacent marks are merged */

enum mark_kind {
    MARK_CHANGE,
    MARK_FILL, /* the buckets have never been computed */
    MARK_THAW, /* frozen buckets that a user wants recomputed; such a mark is never merged */
    /* The rest are frozen buckets with late rows (late_marks.h). They merge only with their own kind. */
    MARK_LATE,
    MARK_ABSORB,
    MARK_ABSORB_COPIES,
};

struct rollup_mark {
    uint64_t index;   /* log index of the entry that created the mark */
    uint64_t time_ms; /* commit time of that entry; merged marks keep the earlier time */
    int64_t first;    /* the time range and the series range are both inclusive */
    int64_t last;
    uint64_t series_first;
    uint64_t series_last;
    enum mark_kind kind;
};

/* A zeroed struct is an empty list. */
struct rollup_marks {
    struct rollup_mark *items;
    size_t count;
    size_t capacity;
};

/* The work of one refresh: all times of the series from 'series_first' to before 'series_last', and
 * 'series_last' up to 'time_last'. */
struct rollup_slice {
    uint64_t series_first;
    uint64_t series_last;
    int64_t time_last;
};

void rollup_marks_deinit(struct rollup_marks *m);
struct rollup_marks rollup_marks_copy(const struct rollup_marks *m);

/* Appends a mark, whose index must not be below that of any mark in the list. */
void rollup_marks_add(struct rollup_marks *m, const struct rollup_mark *mark);
/* The same without a check, and without merging. */
void rollup_marks_append(struct rollup_marks *m, const struct rollup_mark *mark);
/* Removes the refreshed slice from the marks whose log index is at most 'index'. */
void rollup_marks_clear(struct rollup_marks *m, const struct rollup_slice *slice, uint64_t index);
/* Takes the times before 'frozen' out of the marks of MARK_CHANGE and MARK_FILL. */
void rollup_marks_freeze(struct rollup_marks *m, int64_t frozen);

void rollup_marks_encode(const struct rollup_marks *m, struct buf *out);
/* Sets in->bad if they are malformed. */
void rollup_marks_decode(struct cursor *in, struct rollup_marks *out);

/* --- computing the dirty time ranges of each series --- */

struct time_range {
    int64_t first; /* 'first' and 'last' are inclusive */
    int64_t last;
};

/* A zeroed struct is an empty list. */
struct time_ranges {
    struct time_range *items;
    size_t count;
    size_t capacity;
};

void time_ranges_add(struct time_ranges *r, int64_t first, int64_t last);

struct dirty_times {
    struct rollup_marks marks; /* sorted by start time */
    struct time_ranges ranges; /* ascending; they neither overlap nor touch */
    uint64_t series_first;     /* 'ranges' is valid for the ids from here to 'series_last' */
    uint64_t series_last;
};

void dirty_times_init(struct dirty_times *d, const struct rollup_marks *m);
/* Adds the marks of an inclusive range of kinds. Accepts a zeroed struct. */
void dirty_times_add(struct dirty_times *d, const struct rollup_marks *m, enum mark_kind first,
                     enum mark_kind last);
void dirty_times_deinit(struct dirty_times *d); /* accepts a zeroed struct */
/* Returns the dirty time ranges of a series. They are valid until the next call. */
const struct time_ranges *dirty_times_of(struct dirty_times *d, uint64_t series_id);

/* Returns the first range that does not end before 'time', or one that begins at INT64_MAX. */
struct time_range dirty_times_from(struct dirty_times *d, uint64_t series_id, int64_t time);

#endif
