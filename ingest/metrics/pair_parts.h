/* SPDX-License-Identifier: Apache-2.0 */
/* What the sources behind metric_pairs.h share. */
#ifndef TIDEMARK_TSDB_METRICS_PAIR_PARTS_H
#define TIDEMARK_TSDB_METRICS_PAIR_PARTS_H

#include "ingest/metrics/metric_pairs.h"
#include "tsdb/codec/rows.h"

/* --- pair_choice.c --- */

/* A sender's newest row in the table 'replicas'. */
struct pair_progress {
    bool exists;
    struct bytes replica; /* valid as long as the view */
    int64_t time_ms, since_ms, reached_ms;
};

/* Where the sender of a write stands. */
struct pair_choice {
    bool is_chosen;
    struct pair_progress rival; /* the chosen sender, if that is another */
    int64_t others_ms;          /* the newest row of any other sender; INT64_MIN: there is none */
    int64_t reached_ms;         /* by the write */
    struct pair_progress *of_clusters; /* the chosen sender of each of the write's clusters */
};

/* The choice needs its deinit in any case. ERR_UNSUPPORTED: the table has another layout. */
MUST_CHECK enum err_code pair_choice_init(struct pair_choice *c, struct tsdb_view *v,
                                          struct bytes database, const struct metric_write *w,
                                          struct err *e);
void pair_choice_deinit(struct pair_choice *c);
/* Adds the rows that make or keep the write's sender the chosen one. */
void pair_choice_claim(const struct pair_choice *c, struct metric_write *w);

/* --- pair_neighbors.c --- */

enum { PAIR_BEFORE_MAX = 3, PAIR_AFTER_MAX = 2 };

/* The times of the stored samples around a new one, the nearest first. */
struct pair_neighbors {
    int64_t before_ms[PAIR_BEFORE_MAX]; /* or at the same time */
    int64_t after_ms[PAIR_AFTER_MAX];
    size_t before_count, after_count;
    bool has_ended; /* the nearest sample before is a stale marker */
    bool ends_next; /* the nearest sample after is one */
};

struct pair_reader {
    const struct tsdb_view *view;
    const struct table *table; /* NULL: it does not exist */
    size_t tag_places[METRIC_TAG_COUNT];
    uint32_t value_place;
    struct row_merge *merge;
    struct rows rows;
    struct buf key;
};

/* False: the table does not keep its series by the four tags. The reader must not move, and needs
 * its deinit in any case. */
bool pair_reader_init(struct pair_reader *r, const struct tsdb_view *v, struct bytes database,
                      enum metric_table table);
void pair_reader_deinit(struct pair_reader *r);
/* Looks up to 'reach_ms' from the row's time, but not into cold parts. ERR_CORRUPT, ERR_IO. */
MUST_CHECK enum err_code pair_reader_find(struct pair_reader *r, const struct metric_write_row *row,
                                          int64_t reach_ms, struct pair_neighbors *out,
                                          struct err *e);

#endif
