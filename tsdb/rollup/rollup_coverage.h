/* SPDX-License-Identifier: Apache-2.0 */
/* The coverage of a level of history or of a materialized view, as the list of its gaps. A gap is a
 * range of times in which buckets may differ from the rows that they stand for. It also holds for
 * every level or view that is stacked on this one. Gaps need cluster version 6.
 *
 * A full list widens a gap instead of growing. So a gap can be too wide, but is never forgotten.
 *
 *   gap:     cause u8 | subject u8 | id | functions | series hash u64 | first i64 | last i64
 *   list:    count | gap ...
 *   record:  ROLLUP_GAP_FORMAT u8 | closes u8 | name str | gap, with the id 0
 *
 * Numbers without a size are varints. A record names its column or tag, so that it also fits a copy
 * of the table. One thread changes a list. Any thread may read one that no longer changes. */
#ifndef TIDEMARK_TSDB_ROLLUP_ROLLUP_COVERAGE_H
#define TIDEMARK_TSDB_ROLLUP_ROLLUP_COVERAGE_H

#include "tsdb/rollup/rollup_marks.h"

struct table;

/* The limit and the numbers of both enums are part of the replicated state. */
enum { ROLLUP_GAPS_MAX = 256 };

enum gap_cause {
    GAP_ANY_CAUSE,  /* only for closing */
    GAP_UPDATED,    /* the buckets have the values from before an UPDATE */
    GAP_DELETED,    /* they count deleted rows */
    GAP_NOT_KEPT,   /* they froze before the level had these measures */
    GAP_CONVERTED,  /* a rewrite could not convert them */
    GAP_LATE_ROWS,  /* rows came after their bucket was stored, and have not joined it */
    GAP_RESTORED,   /* RESTORE could not make them complete */
    GAP_LATER_VIEW, /* the rows had become history before the view was created */
    GAP_SEVERAL,    /* a full list has joined gaps of different causes */
    GAP_ROUNDED,    /* a cast has rounded their sums, and not each row */
};

enum gap_subject { GAP_OF_ROWS, GAP_OF_COLUMN, GAP_OF_TAG };

#define GAP_ALL_FUNCTIONS UINT32_MAX

struct rollup_gap {
    enum gap_cause cause;
    enum gap_subject subject;
    uint32_t id;          /* of the column or tag in the source table */
    uint32_t functions;   /* of a column: a bit for each enum measure_function; otherwise 0 */
    uint64_t series_hash; /* of the key of the only affected series; 0: all series */
    struct time_range times;
};

/* A zeroed struct has no gaps. */
struct rollup_coverage {
    struct rollup_gap *gaps;
    size_t count;
};

/* Whether the buckets lack something. Otherwise they are only out of date or rounded. */
static inline bool rollup_gap_is_loss(const struct rollup_gap *gap)
{
    return gap->cause != GAP_UPDATED && gap->cause != GAP_DELETED && gap->cause != GAP_ROUNDED;
}

/* Returns the name of the gap's column or tag in 't', "" for rows, or NULL if it was dropped. */
const char *rollup_gap_name(const struct rollup_gap *gap, const struct table *t);

void rollup_coverage_deinit(struct rollup_coverage *c);
struct rollup_coverage rollup_coverage_copy(const struct rollup_coverage *c);

/* Whether adding the gap would change nothing. That includes a gap without times. */
bool rollup_coverage_has(const struct rollup_coverage *c, const struct rollup_gap *gap);
void rollup_coverage_add(struct rollup_coverage *c, struct rollup_gap gap);
/* Takes the times and functions of 'whole' out of the gaps of its cause, subject and series.
 * GAP_OF_ROWS stands for all subjects. */
void rollup_coverage_close(struct rollup_coverage *c, struct rollup_gap whole);

void rollup_coverage_encode(const struct rollup_coverage *c, struct buf *out);
/* 'c' must be empty. Sets in->bad if the bytes are malformed. */
void rollup_coverage_decode(struct cursor *in, struct rollup_coverage *c);

/* --- records, for ROLLUP_COVER, ROLLUP_LOAD and exports; 't' is the source table --- */

/* Appends nothing if the gap has no times, or 't' lacks its column or tag. */
void rollup_gap_put_record(struct buf *record, const struct rollup_gap *gap, const struct table *t,
                           bool closes);
bool rollup_gap_record_is_valid(struct bytes record);
/* Applies the valid records of gaps in a ROLLUP command. If 't' lacks the name in a record, that
 * record closes nothing, or adds a gap of whole rows. */
void rollup_coverage_apply(struct rollup_coverage *c, const struct table *t, struct bytes body);

#endif
