/* SPDX-License-Identifier: Apache-2.0 */
/* The label index: an exact inverted index of one primary text tag of a set of series.
 *
 *   name ──► value ──► the positions of the series that have it, ascending
 *
 * A packed index reads the tag as a JSON object of labels (metric_labels.h). Any other takes the
 * whole tag as the value of the empty name. An empty value is not listed.
 *
 * The queries that need an index build it, and add the series that are new since the last one. So
 * writes never wait for it, and a node without queries has none. It lives as long as its set, and
 * takes about 5 bytes for each label of each series, and 100 for each value.
 *
 * Any thread. Names and values never move, and need no lock. */
#ifndef TIDEMARK_TSDB_METRICS_LABEL_INDEX_H
#define TIDEMARK_TSDB_METRICS_LABEL_INDEX_H

#include "base/index_map.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/query.h"

struct label_value {
    const struct label_value *older; /* the previously added value of the same label name */
    struct bytes text;
    /* The following fields need label_index_lock(). */
    uint32_t *positions;
    uint32_t count;
    uint32_t capacity;
};

struct label_name {
    const struct label_name *older;
    struct bytes text;
    _Atomic(struct label_value *) newest; /* may be NULL */
    atomic_size_t value_count;            /* incremented before a new value is published */
    struct index_map values;
    struct label_value *recent; /* the value that most recently got a series */
};

struct label_index;

/* Returns the tag's index, after extending it to cover at least the first 'count' series. Returns
 * NULL if 'stop' interrupted that. */
struct label_index *label_index_of(struct series_set *set, uint32_t tag_id, bool is_packed,
                                   size_t count, struct scan_stop stop);

/* These three return NULL if there is none. */
const struct label_name *label_index_newest_name(const struct label_index *x);
const struct label_name *label_index_find_name(const struct label_index *x, struct bytes text);
const struct label_value *label_name_find_value(const struct label_name *n, struct bytes text);
/* Returns a pseudo-value that lists the series whose tag is not a JSON object of strings. These
 * series are listed nowhere else. */
const struct label_value *label_index_malformed(const struct label_index *x);
/* Whether the tag of some series is null or empty. */
bool label_index_has_empty_tags(const struct label_index *x);

/* Hold this lock to read label_value.positions. A thread may hold only one such lock, and must not
 * build an index while it does. */
void label_index_lock(struct label_index *x);
void label_index_unlock(struct label_index *x);

#endif
