/* SPDX-License-Identifier: Apache-2.0 */
/* Internal declarations for the files that implement metric_pairs.h, the deduplication of
 * high-availability pairs. */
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

/* Says whether the sender of a write is the chosen sender of its pair, and how far the other
 * senders have got. */
struct pair_choice {
    bool is_chosen;
    struct pair_progress rival; /* progress of the chosen sender, if that is not this sender */
    int64_t others_ms;  /* time of the newest progress row of any other sender; INT64_MIN: none */
    int64_t reached_ms; /* the sample time that this write has reached */
    struct pair_progress *of_clusters; /* the chosen sender of each of the write's clusters */
};

/* Determines the chosen sender. Call pair_choice_deinit() even after an error. ERR_UNSUPPORTED: the
 * table 'replicas' has an unexpected schema. */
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
    int64_t before_ms[PAIR_BEFORE_MAX]; /* includes a sample at the same time */
    int64_t after_ms[PAIR_AFTER_MAX];
    size_t before_count, after_count;
    bool has_ended; /* the nearest sample before is a stale marker */
    bool ends_next; /* the nearest later sample is a stale marker */
};

struct pair_reader {
    const struct tsdb_view *view;
    const struct table *table; /* NULL if the table does not exist */
    size_t tag_places[METRIC_TAG_COUNT];
    uint32_t value_place;
    struct row_merge *merge;
    struct rows rows;
    struct buf key;
};

/* Returns false if the table does not identify its series by the four metric tags. The reader must
 * not move. Call pair_reader_deinit() even after a failure. */
bool pair_reader_init(struct pair_reader *r, const struct tsdb_view *v, struct bytes database,
                      enum metric_table table);
void pair_reader_deinit(struct pair_reader *r);
/* Finds the stored samples within 'reach_ms' of the row's time, ignoring cold parts. Fails with
 * ERR_CORRUPT or ERR_IO. */
MUST_CHECK enum err_code pair_reader_find(struct pair_reader *r, const struct metric_write_row *row,
                                          int64_t reach_ms, struct pair_neighbors *out,
                                          struct err *e);

#endif
