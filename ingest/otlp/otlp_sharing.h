/* SPDX-License-Identifier: Apache-2.0 */
/* Detects different OTLP resources that write to the same series, within a request or across
 * requests.
 *
 * One change of a series' resource is a restart, which gives a new process.pid, for example. The
 * series is shared if the resources overlap in time, if the former one returns, or if the resource
 * changes with two samples in a row. Points also count as different resources if they differ in
 * an attribute that their resource replaces. */
#ifndef TIDEMARK_TSDB_METRICS_OTLP_SHARING_H
#define TIDEMARK_TSDB_METRICS_OTLP_SHARING_H

#include "ingest/metrics/metric_write.h"

/* Counts, in the write, the samples whose series another resource also writes. It checks the
 * table's rows from position 'first' on, which must come from one resource. Does nothing if
 * w->notes is NULL. */
void otlp_sharing_check(struct metric_write *w, enum metric_table table, size_t first,
                        uint64_t resource_hash);

#endif
