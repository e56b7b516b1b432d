/* SPDX-License-Identifier: Apache-2.0 */
/* The limits on series, and the error messages that name the table and tag responsible.
 *
 * Cluster version 1 has fixed limits. Version 2 has the settings ts.series.max_count and
 * ts.series.max_per_table. Every node checks them when it applies a command. The memory budget
 * differs between nodes, so only the leader checks it, before it proposes. Any thread. */
#ifndef TIDEMARK_TSDB_SERIES_SERIES_LIMITS_H
#define TIDEMARK_TSDB_SERIES_SERIES_LIMITS_H

#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/settings.h"

struct series_usage {
    uint64_t count;
    uint64_t size; /* bytes of keys and tags, as in series_set_size() */
};

struct series_limits {
    uint64_t count_max;       /* series in all tables */
    uint64_t table_count_max; /* series in one table; 0: no limit */
    uint64_t size_max;        /* bytes of the keys and tags of all tables */
    uint64_t budget_reached;  /* the memory budget in bytes if the series have reached it, or 0 */
    /* tsdb_series_limits() sets these three for writers. */
    uint64_t budget;
    struct series_usage used;
    bool has_used;
    /* A writer sets this after a refusal. The filter of an ended file may have taken a new series for
     * an ended one, and the refused write has woken those that are. */
    bool distrusts_filters;
    /* series_largest_table(), for a caller that expects many refusals; NULL: each one searches. */
    const struct table *largest;
};

/* Returns the limits in force. If 'settings' is NULL, uses the default settings. */
struct series_limits series_limits_of(const struct catalog *c, const struct settings *settings);
/* What counts against the limits. Ended and woken series do not. */
struct series_usage series_usage_of_table(const struct table *t);
struct series_usage series_usage_of(const struct catalog *c);
/* Returns l->used if it is known, and otherwise counts. */
struct series_usage series_limits_usage(const struct series_limits *l, const struct catalog *c);
/* Counts only catalog_changed_tables(). */
struct series_usage series_usage_of_changed(const struct catalog *c, const struct catalog *other);
/* The time-series table with the most series. NULL: there is none. */
const struct table *series_largest_table(const struct catalog *c);
/* Estimates the bytes of memory that the series take, including their indexes. */
uint64_t series_usage_memory(struct series_usage usage);

/* Returns ERR_FULL if adding 'more' to 'now' would exceed a limit. */
MUST_CHECK enum err_code series_limits_check(const struct series_limits *l, const struct catalog *c,
                                             struct series_usage now, struct series_usage more,
                                             struct err *e);
/* Returns ERR_FULL if 'more' new series would exceed the per-table limit. Ordinary tables have no
 * such limit. */
MUST_CHECK enum err_code series_limits_check_table(const struct series_limits *l,
                                                   const struct table *t, uint64_t more,
                                                   struct err *e);

/* Removes the table's name from a series limit error, unless the table is 'shown', which may be
 * NULL. Other texts are unchanged. It edits the text, because checkpoints store that and a leader
 * of any release may send it. */
void series_limits_hide_table(char *text, const struct table *shown);

/* The primary tag with the most values, and their number. NULL: the table has none. */
const struct tag *series_widest_tag(const struct table *t, uint64_t *value_count);
/* The values of a primary tag among all series. It is exact unless series have ended. */
double series_estimate_tag_values(const struct table *t, const struct tag *tag);

#endif
