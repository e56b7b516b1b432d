/* SPDX-License-Identifier: Apache-2.0 */
/* The series of a view that match a scan request, in groups of those that share the
 * tags it groups by; groups and the series in them from the oldest to the newest.
 *
 * Holds 16 bytes a series, and a copy of the tags of each group. Any one thread; the
 * view must outlive it. */
#ifndef TIDEMARK_TSDB_QUERY_SERIES_GROUPS_H
#define TIDEMARK_TSDB_QUERY_SERIES_GROUPS_H

#include "tsdb/query/scan_request.h"
#include "tsdb/view.h"

struct series_groups {
    const struct series **series; /* group after group */
    size_t series_count;
    size_t *ends; /* of each group among the series */
    size_t count;
};

void series_groups_init(struct series_groups *g, const struct tsdb_view *v,
                        const struct scan_request *r);
void series_groups_deinit(struct series_groups *g); /* one of zeros is fine */

static inline size_t series_groups_size(const struct series_groups *g)
{
    return g->series_count * sizeof *g->series + g->count * sizeof *g->ends;
}

#endif
