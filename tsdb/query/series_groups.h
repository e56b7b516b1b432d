/* SPDX-License-Identifier: Apache-2.0 */
/* Lists the series that match a scan request, grouped by the request's group_by tags. Groups,
 * and the series within a group, are in order of creation.
 *
 * The list takes 20 bytes for each series, and a copy of each group's tags. One thread at a
 * time. The view must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_SERIES_GROUPS_H
#define TIDEMARK_TSDB_QUERY_SERIES_GROUPS_H

#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct series_groups {
    const struct series **series; /* ordered by group */
    size_t series_count;
    size_t *ends; /* end position of each group in 'series' */
    size_t count;
    const struct series **by_age; /* the same series, in order of creation */
    /* For each entry of 'by_age': its group * HASH_VGROUP_COUNT + its series_vgroup(). */
    uint32_t *places;
};

void series_groups_init(struct series_groups *g, const struct tsdb_view *v,
                        const struct scan_request *r);
void series_groups_deinit(struct series_groups *g); /* accepts a zeroed struct */

static inline size_t series_groups_size(const struct series_groups *g)
{
    return g->series_count * (2 * sizeof *g->series + sizeof *g->places) +
           g->count * sizeof *g->ends;
}

#endif
