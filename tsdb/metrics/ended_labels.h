/* SPDX-License-Identifier: Apache-2.0 */
/* An index of one label of the series in one ended file.
 *
 *   value ──► its last record ──► the record before with that value ──► ...
 *
 * It covers the pages that a scan for some metrics reads, so building it costs about as much as that
 * scan. Their records are numbered from 1, and those of other metrics have no value. Dead and woken
 * ones are included, so the index is valid for every view.
 *
 * It takes 4 bytes for each record and about 100 for each value, and lives in the
 * cache of parts (part_cache.h). It is immutable. Any thread. */
#ifndef TIDEMARK_TSDB_METRICS_ENDED_LABELS_H
#define TIDEMARK_TSDB_METRICS_ENDED_LABELS_H

#include "base/index_map.h"
#include "tsdb/core/arena.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/metrics/metric_labels.h"
#include "tsdb/store/part_cache.h"

enum { ENDED_LABELS_MAX = 8 };

struct ended_value {
    struct bytes text;  /* not empty */
    int64_t time_first; /* the times of all its records lie within these */
    int64_t time_last;
    uint32_t last; /* 0: it has no record */
    /* The record that ended last and its series, whose rows can be looked up without the page. */
    uint32_t newest;
    uint64_t series_id;
    uint64_t series_hash;
};

struct ended_label {
    struct cached cached;
    struct ended_value **sorted;  /* by ascending series_id, the order of rows in parts */
    struct ended_value malformed; /* the records with invalid labels */
    struct index_map values;
    uint32_t record_count;
    uint32_t *before;    /* for each record; 0: it is the first with its value */
    uint32_t *page_ends; /* for each page up to the last covered: the records up to its end */
    /* The remaining fields are private. */
    struct ended_value *recent;
    size_t sorted_capacity;
    size_t record_capacity;
    size_t page_count;
    size_t page_capacity;
    struct arena arena;
};

struct ended_labels {
    uint32_t tag_ids[METRIC_TAG_COUNT]; /* all must be primary tags */
    /* The empty name stands for a label whose value has a blob for each label name of the series. */
    struct bytes names[ENDED_LABELS_MAX];
    struct ended_label *indexes[ENDED_LABELS_MAX];
    size_t count;
};

/* Finds or builds the index of each name. 'scan' is new, and keeps to a file that it would read. This
 * function ends it, and fails like ended_scan_end(). Release the indexes also after an error. */
MUST_CHECK enum err_code ended_labels_load(struct ended_labels *l, struct ended_scan *scan,
                                           struct err *e);
void ended_labels_release(struct ended_labels *l);
/* NULL: no record has that value. */
const struct ended_value *ended_label_find(const struct ended_label *x, struct bytes text);
/* Moves *place, which starts zeroed, forward to a record. */
void ended_label_locate(const struct ended_label *x, uint32_t record, struct ended_place *place);

#endif
