/* SPDX-License-Identifier: Apache-2.0 */
/* Proves that a series has a row in some times, in a fraction of the time of a scan.
 *
 * It looks at the memtables and at the times of local blocks, and merges nothing. It is
 * fastest for series by ascending id. One thread at a time. The view must outlive it. */
#ifndef TIDEMARK_TSDB_METRICS_SERIES_PROBE_H
#define TIDEMARK_TSDB_METRICS_SERIES_PROBE_H

#include "tsdb/catalog/table.h"

struct series;
struct series_probe;
struct tsdb_view;

/* The times are in the table's precision, and both are included. */
struct series_probe *series_probe_open(const struct tsdb_view *v, const struct table *t,
                                       int64_t from, int64_t until);
/* False proves nothing. A scan must then decide, and reports a block that cannot be read. */
bool series_probe_finds(struct series_probe *p, const struct series *s);
void series_probe_close(struct series_probe *p); /* NULL is fine */

#endif
