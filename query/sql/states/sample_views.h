/* SPDX-License-Identifier: Apache-2.0 */
/* Describes the aggregates that PromQL can read from a materialized view on the table of samples
 * (tsdb/metrics/metric_tables.h). */
#ifndef TIDEMARK_SQL_STATES_SAMPLE_VIEWS_H
#define TIDEMARK_SQL_STATES_SAMPLE_VIEWS_H

#include "sql/states/state_views.h"
#include "tsdb/catalog/table.h"

enum { SAMPLE_MEASURE_COUNT = MEASURE_DROPS + 1 };

/* An aggregate of the column 'value', or of 'count' in the table of histograms. */
struct sample_measure {
    bool exists;
    bool with_nulls; /* for FIRST and LAST: the result may be a stale marker */
    size_t place;    /* index among a group's stored SQL aggregate states, if the view has them */
};

struct sample_view {
    const struct table *view;
    /* Why PromQL cannot read the view, worded to follow "because"; NULL if it can. */
    const char *obstacle;
    uint32_t column_id;
    struct sample_measure measures[SAMPLE_MEASURE_COUNT];
    /* Only for a view that stores SQL aggregate states: */
    bool is_filtered;     /* the buckets include only the rows that meet a WHERE condition */
    struct sql_list keys; /* struct sql_expr: the stored grouping keys */
    size_t state_count;
};

/* Whether 't' has the name, the value column and the tags of the table of Prometheus samples. */
bool sql_table_has_samples(const struct table *t);
/* Describes 'view' for PromQL. 't' is its source table, which must have one of those columns. The
 * result lives in the arena. */
struct sample_view sql_sample_view_of(struct sql_arena *a, const struct table *t,
                                      const struct table *view);

#endif
