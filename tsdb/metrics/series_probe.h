/* SPDX-License-Identifier: Apache-2.0 */
/* Tests whether a series has a row in a time range, much faster than a scan.
 *
 * It looks at the memtables and at the times of local blocks, and merges nothing. It is fastest for
 * series by ascending id. One thread at a time. The view must outlive it. */
#ifndef TIDEMARK_TSDB_METRICS_SERIES_PROBE_H
#define TIDEMARK_TSDB_METRICS_SERIES_PROBE_H

#include "tsdb/catalog/table.h"

struct series;
struct series_probe;
struct tsdb_view;

/* The times are in the table's precision, and both are included. */
struct series_probe *series_probe_open(const struct tsdb_view *v, const struct table *t,
                                       int64_t from, int64_t until);
/* Returns true if the series certainly has a row in the range. False is inconclusive: the caller
 * must then scan, which also reports unreadable blocks. */
bool series_probe_finds(struct series_probe *p, const struct series *s);
void series_probe_close(struct series_probe *p); /* NULL is fine */

#endif
