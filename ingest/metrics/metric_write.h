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

#include "base/limits.h"
#include "ingest/metrics/metric_options.h"
#include "tsdb/account/write_reason.h"
#include "tsdb/core/arena.h"
#include "tsdb/core/index_map.h"
#include "tsdb/metrics/metric_histogram.h"
#include "tsdb/metrics/metric_labels.h"

struct series_notes;

/* Of the rows and their labels, which a short message can repeat many times. */
enum { METRIC_WRITE_SIZE_MAX = 128 * LIMIT_MIB };

enum metric_table {
    METRIC_TABLE_SAMPLES,
    METRIC_TABLE_HISTOGRAMS,
    METRIC_TABLE_METADATA,
    METRIC_TABLE_REPLICAS,
    METRIC_TABLE_COUNT
};

enum { METRIC_SAMPLE_TABLE_COUNT = METRIC_TABLE_METADATA }; /* the first tables hold samples */

/* The numbers are those of remote write. */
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
    struct bytes tags[METRIC_TAG_COUNT]; /* in the order of the table's; empty: null */
};

struct metric_write_row {
    const struct metric_write_series *series;
    int64_t time_ms;
    uint64_t words[2];    /* the table's numbers, in the order of its columns */
    struct bytes buckets; /* of a histogram; empty: a stale marker */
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
    size_t key_size_max; /* of their series */
};

/* Starts as {0}, with the first four fields set. */
struct metric_write {
    int64_t now_ms;
    struct metric_options options;
    struct series_notes *notes;  /* of the node; NULL: nothing is remembered between requests */
    uint64_t database_hash;      /* keeps the notes of databases apart */
    struct metric_labels labels; /* of the next series */

    struct metric_write_rows tables[METRIC_TABLE_COUNT];
    uint64_t dropped_count;  /* samples and histograms */
    struct err drop_reason;  /* of the first */
    uint64_t exemplar_count; /* none is stored */
    size_t size;             /* counts toward METRIC_WRITE_SIZE_MAX */
    /* The samples that were dropped, discarded or doubted before they reached a table. */
    uint64_t counts[METRIC_SAMPLE_TABLE_COUNT][WRITE_REASON_COUNT];

    /* A series with both labels of a pair loses that of the replica. One sender can have several
     * clusters, because a series' own label takes the place of an external label. */
    struct bytes replica;   /* of the first such series; empty: there is none */
    struct bytes *clusters; /* of all such series, each once */
    size_t cluster_count;
    bool has_other_senders; /* some series has another replica, or is of no pair */
    bool lacks_cluster;     /* a series has the replica's label alone */

    /* Its own. */
    struct arena arena;
    struct buf scratch;
    struct index_map descriptions;
    struct bytes tags[METRIC_TAG_COUNT];
    const struct metric_write_series *current[METRIC_TABLE_METADATA];
    struct metric_write_series *spare; /* taken from the arena, and not used so far */
    size_t spare_room;                 /* for its key; 0: there is none */
    struct index_map known_clusters;
    size_t cluster_capacity;
    struct err series_error;
};

void metric_write_deinit(struct metric_write *w);

/* For work that the decoder does. False: the write is too large, and the decoder should stop. */
bool metric_write_charge(struct metric_write *w, size_t size);
/* ERR_RANGE: the write is too large, and lacks rows. */
MUST_CHECK enum err_code metric_write_check(const struct metric_write *w, struct err *e);

/* In any order. The texts are borrowed until the last sample of the series. */
static inline void metric_write_add_label(struct metric_write *w, struct bytes name,
                                          struct bytes value)
{
    if (w->labels.count < LIMIT_SERIES_KEY_SIZE_MAX / 4) { /* so many are too large already */
        metric_labels_add(&w->labels, name, value);
    }
}

/* Takes the labels, and leaves none. If they are invalid, the samples of the series are dropped. */
void metric_write_begin_series(struct metric_write *w);
bool metric_write_has_series(const struct metric_write *w); /* its labels are valid */
void metric_write_add_sample(struct metric_write *w, int64_t time_ms, uint64_t value_bits);
/* Drops it unless it passes metric_histogram_check(). A stale sum makes it a stale marker. */
void metric_write_add_histogram(struct metric_write *w, int64_t time_ms,
                                const struct metric_histogram *h);
/* Counts one sample of that table as lost. */
void metric_write_drop(struct metric_write *w, enum metric_table table, enum write_reason reason,
                       const struct err *why);
uint64_t metric_write_count(const struct metric_write *w, enum write_reason reason);
/* Ignores a repeat, a description that says nothing, and one that no table could hold. */
void metric_write_describe(struct metric_write *w, struct bytes name, enum metric_type type,
                           struct bytes unit, struct bytes help);
/* Adds a row of a new series, for a table other than those of samples. */
struct metric_write_row *metric_write_add_row(struct metric_write *w, enum metric_table table,
                                              const struct bytes tags[METRIC_TAG_COUNT]);

#endif
