/* SPDX-License-Identifier: Apache-2.0 */
/* The limits on series, and the refusals that name where the series come from.
 *
 * Cluster version 1 has fixed limits. Version 2 has the settings ts.series.max_count and
 * ts.series.max_per_table. Every node checks them when it applies a command. The memory budget
 * differs between nodes, so only the leader checks it, before it proposes. Any thread. */
#ifndef TIDEMARK_TSDB_SERIES_SERIES_LIMITS_H
#define TIDEMARK_TSDB_SERIES_SERIES_LIMITS_H

#include "tsdb/catalog/catalog.h"
#include "tsdb/settings/settings.h"

struct series_limits {
    uint64_t count_max;       /* of all tables */
    uint64_t table_count_max; /* of one table; 0: none */
    uint64_t size_max;        /* bytes of the keys and tags of all tables */
    uint64_t budget_reached;  /* the memory budget in bytes if the series have reached it, or 0 */
};

struct series_usage {
    uint64_t count;
    uint64_t size; /* as series_set_size() */
};

/* 'settings' NULL: the defaults. */
struct series_limits series_limits_of(const struct catalog *c, const struct settings *settings);
struct series_usage series_usage_of(const struct catalog *c);
/* The time-series table with the most series. NULL: there is none. */
const struct table *series_largest_table(const struct catalog *c);
/* The memory that such series take with their indexes, about. */
uint64_t series_usage_memory(struct series_usage usage);

/* Whether 'more' may be added to 'now'. ERR_FULL. */
MUST_CHECK enum err_code series_limits_check(const struct series_limits *l, const struct catalog *c,
                                             struct series_usage now, struct series_usage more,
                                             struct err *e);
/* Whether the table may get so many more. An ordinary table has no such limit. ERR_FULL. */
MUST_CHECK enum err_code series_limits_check_table(const struct series_limits *l,
                                                   const struct table *t, uint64_t more,
                                                   struct err *e);

/* A refusal of the limits of all tables names the largest table. Checkpoints store that text, and a
 * leader of any release may send it, so these two work on the text itself. */
bool series_limits_is_refusal(const char *text);
/* Removes the table from such a refusal, unless it is 'shown', which may be NULL. Other texts stay. */
void series_limits_hide_table(char *text, const struct table *shown);

/* The primary tag with the most values, and their number. NULL: the table has none. */
const struct tag *series_widest_tag(const struct table *t, uint64_t *value_count);

#endif
