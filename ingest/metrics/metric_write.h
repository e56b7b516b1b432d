/* SPDX-License-Identifier: Apache-2.0 */
/* The rows that one request of a metrics protocol brings for the tables of metric_tables.h.
 *
 *   add labels ──► metric_write_begin_series ──► add samples and histograms ──► add labels ...
 *
 * A request is decoded completely before any row is stored, so a malformed one stores nothing. A
 * sample that no table could hold is dropped here, and counted. The write copies all texts.
 * One thread at a time. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_WRITE_H
#define TIDEMARK_TSDB_METRICS_METRIC_WRITE_H

#include "base/index_map.h"
#include "base/limits.h"
#include "tsdb/account/write_reason.h"
#include "tsdb/core/arena.h"
#include "tsdb/metrics/metric_histogram.h"
#include "tsdb/metrics/metric_labels.h"
#include "tsdb/metrics/metric_options.h"

struct series_notes;

/* Limits the decoded size of the rows and their labels, because a short message can repeat labels
 * many times. */
enum { METRIC_WRITE_SIZE_MAX = 128 * LIMIT_MIB };

enum metric_table {
    METRIC_TABLE_SAMPLES,
    METRIC_TABLE_HISTOGRAMS,
    METRIC_TABLE_METADATA,
    METRIC_TABLE_REPLICAS,
    METRIC_TABLE_COUNT
};

enum { METRIC_SAMPLE_TABLE_COUNT = METRIC_TABLE_METADATA }; /* the first tables hold samples */

/* The values match the Prometheus remote write protocol. */
enum metric_type {
    METRIC_UNKNOWN,
    METRIC_COUNTER,
    METRIC_GAUGE,
    METRIC_HISTOGRAM,
    METRIC_GAUGE_HISTOGRAM,
    METRIC_SUMMARY,
    METRIC_INFO,
    METRIC_STATE_SET,
    METRIC_TYPE_COUNT
};

struct metric_write_series {
    struct bytes key;                    /* equal only for the same table and tags */
    struct bytes tags[METRIC_TAG_COUNT]; /* in the table's tag order; empty means null */
};

struct metric_write_row {
    const struct metric_write_series *series;
    int64_t time_ms;
    uint64_t words[2];    /* the values of the numeric columns, in column order */
    struct bytes buckets; /* histograms only; empty for a stale marker */
};

static inline bool metric_write_is_stale(enum metric_table table,
                                         const struct metric_write_row *row)
{
    return table == METRIC_TABLE_SAMPLES
               ? row->words[0] == METRIC_STALE_BITS
               : table == METRIC_TABLE_HISTOGRAMS && row->buckets.size == 0;
}

struct metric_write_rows {
    struct metric_write_row *items;
    size_t count;
    size_t capacity;
    size_t key_size_max; /* size of the largest series key among the rows */
};

/* The decoded rows of one request. Zero it, and then set the first four fields. */
struct metric_write {
    int64_t now_ms;
    struct metric_options options;
    /* The node's per-series hints; NULL: nothing is remembered between requests. */
    struct series_notes *notes;
    uint64_t database_hash;      /* mixed into the keys of 'notes', to separate databases */
    struct metric_labels labels; /* labels collected for the next series */

    struct metric_write_rows tables[METRIC_TABLE_COUNT];
    uint64_t dropped_count;  /* samples and histograms */
    struct err drop_reason;  /* why the first sample was dropped */
    uint64_t exemplar_count; /* exemplars are counted but not stored */
    size_t size;             /* counts toward METRIC_WRITE_SIZE_MAX */
    /* Counts of the samples that were lost, duplicate or doubtful before they reached storage, by
     * table and reason. */
    uint64_t counts[METRIC_SAMPLE_TABLE_COUNT][WRITE_REASON_COUNT];

    /* High-availability pairs. If a series has both the cluster label and the replica label, the
     * replica label is removed. One sender can have several clusters, because a series' own label
     * overrides an external label. */
    struct bytes replica;   /* replica label of the first series with both labels; empty: none */
    struct bytes *clusters; /* the distinct cluster labels of the series with both labels */
    size_t cluster_count;
    bool has_other_senders; /* some series has a different replica label, or belongs to no pair */
    bool lacks_cluster;     /* some series has a replica label but no cluster label */

    /* Private to metric_write.c. */
    struct arena arena;
    struct buf scratch;
    struct index_map descriptions;
    struct bytes tags[METRIC_TAG_COUNT];
    const struct metric_write_series *current[METRIC_TABLE_METADATA];
    struct metric_write_series *spare; /* a series that is allocated but not yet used */
    size_t spare_room;                 /* key capacity of 'spare' in bytes; 0: no spare */
    struct index_map known_clusters;
    size_t cluster_capacity;
    struct err series_error;
};

void metric_write_deinit(struct metric_write *w);

/* Counts 'size' bytes of decoding work toward METRIC_WRITE_SIZE_MAX. Returns false if the write is
 * too large, and the decoder should stop. */
bool metric_write_charge(struct metric_write *w, size_t size);
/* Returns ERR_RANGE if the write exceeded its size limit and is therefore incomplete. */
MUST_CHECK enum err_code metric_write_check(const struct metric_write *w, struct err *e);

/* Adds a label to the next series, in any order. The texts are borrowed until the series' last
 * sample. */
static inline void metric_write_add_label(struct metric_write *w, struct bytes name,
                                          struct bytes value)
{
    /* This many labels already exceed the key size limit. */
    if (w->labels.count < LIMIT_SERIES_KEY_SIZE_MAX / 4) {
        metric_labels_add(&w->labels, name, value);
    }
}

/* Starts a series from the collected labels, and clears them. If they are invalid, the series'
 * samples are dropped. */
void metric_write_begin_series(struct metric_write *w);
/* Whether the current series has valid labels. */
bool metric_write_has_series(const struct metric_write *w);
void metric_write_add_sample(struct metric_write *w, int64_t time_ms, uint64_t value_bits);
/* Adds a histogram, or drops it if it fails metric_histogram_check(). If its sum is the stale NaN,
 * it becomes a stale marker. */
void metric_write_add_histogram(struct metric_write *w, int64_t time_ms,
                                const struct metric_histogram *h);
/* Counts one sample of that table as lost. */
void metric_write_drop(struct metric_write *w, enum metric_table table, enum write_reason reason,
                       const struct err *why);
uint64_t metric_write_count(const struct metric_write *w, enum write_reason reason);
/* Adds a metadata row for a metric. Duplicate, empty and unstorable descriptions are ignored. */
void metric_write_describe(struct metric_write *w, struct bytes name, enum metric_type type,
                           struct bytes unit, struct bytes help);
/* Adds a row of a new series, for a table other than those of samples. */
struct metric_write_row *metric_write_add_row(struct metric_write *w, enum metric_table table,
                                              const struct bytes tags[METRIC_TAG_COUNT]);

#endif
