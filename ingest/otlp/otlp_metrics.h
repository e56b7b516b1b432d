/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes OpenTelemetry's ExportMetricsServiceRequest into the series that Prometheus 3 makes of it
 * with its default settings.
 *
 *   gauge, sum               one series
 *   histogram                NAME_bucket with 'le', NAME_sum and NAME_count
 *   exponential histogram    a native histogram
 *   summary                  NAME with 'quantile', NAME_sum and NAME_count
 *   resource                 the labels 'job' and 'instance', and the series target_info
 *
 * Unlike Prometheus, it writes target_info also for a resource without a job and an instance. The
 * attributes that the write's options promote become labels of all series of their resource.
 *
 * Points with delta temporality are dropped, because a failover would lose their running sums. */
#ifndef TIDEMARK_TSDB_METRICS_OTLP_METRICS_H
#define TIDEMARK_TSDB_METRICS_OTLP_METRICS_H

#include "ingest/metrics/metric_write.h"

/* ERR_INVALID: the message is malformed. ERR_RANGE: as metric_write_check(). */
MUST_CHECK enum err_code otlp_metrics_read(struct bytes message, struct metric_write *w,
                                           struct err *e);

#endif
