/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the active series in a database's tables of metrics by metric and label, for SHOW
 * CARDINALITY and Prometheus's status/tsdb. It reads no rows. */
#ifndef TIDEMARK_SQL_STATEMENTS_LABEL_COUNTS_H
#define TIDEMARK_SQL_STATEMENTS_LABEL_COUNTS_H

#include "sql/core/sql_context.h"
#include "tsdb/catalog/table.h"
#include "tsdb/metrics/metric_labels.h"

struct label_count {
    struct bytes name;
    struct bytes value; /* empty in label_counts.names */
    uint64_t series_count;
    uint64_t sorted_by; /* the measure of the last sql_sort_label_counts() */
    /* Only in label_counts.names: */
    uint64_t value_count;
    uint64_t size; /* bytes of the name and the value in all series */
};

/* The lists hold struct label_count. */
struct label_counts {
    uint64_t series_count;
    struct sql_list names;
    struct sql_list pairs;
    struct sql_list metrics; /* the pairs whose name is __name__ */
};

struct label_selection {
    const char *metric; /* counts only the series of this metric; may be NULL */
    bool only_metrics;  /* counts no label other than __name__ */
};

/* Counts in the context's catalog and database. The user needs SELECT on the tables. The result
 * lives in the arena, and is incomplete if the context has failed. */
struct label_counts sql_count_labels(struct sql_arena *a, struct label_selection selection);

/* Reads the tags of a metric from encoded tags (series.h). A missing tag is empty. */
void sql_read_metric_tags(const struct table *t, struct bytes encoded,
                          struct bytes tags[METRIC_TAG_COUNT]);

enum label_measure { LABEL_SERIES, LABEL_VALUES, LABEL_SIZE };

/* Sorts by descending measure, and then by name and value. */
void sql_sort_label_counts(struct sql_list counts, enum label_measure measure);

#endif
