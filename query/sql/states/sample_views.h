/* SPDX-License-Identifier: Apache-2.0 */
/* What a materialized view of the table of samples (tsdb/metrics/metric_tables.h) offers PromQL. */
#ifndef TIDEMARK_SQL_STATES_SAMPLE_VIEWS_H
#define TIDEMARK_SQL_STATES_SAMPLE_VIEWS_H

#include "sql/states/state_views.h"
#include "tsdb/catalog/table.h"

enum { SAMPLE_MEASURE_COUNT = MEASURE_LAST + 1 };

/* An aggregate of the column 'value'. */
struct sample_measure {
    bool exists;
    bool with_nulls; /* FIRST, LAST: a stale marker counts */
    size_t place;    /* in a state view: among the states of a group */
};

struct sample_view {
    const struct table *view;
    const char *obstacle; /* why PromQL cannot read it, to follow "because"; NULL: it can */
    struct sample_measure measures[SAMPLE_MEASURE_COUNT];
    /* Of a state view. */
    bool is_filtered;     /* its buckets have only the rows that meet a condition */
    struct sql_list keys; /* the stored ones, as struct sql_expr */
    size_t state_count;
};

/* Whether it has the name, the column of values and the tags of the table of samples. */
bool sql_table_has_samples(const struct table *t);
/* 't' is the view's table, and has the column of values. The result lives in the arena. */
struct sample_view sql_sample_view_of(struct sql_arena *a, const struct table *t,
                                      const struct table *view);

#endif
