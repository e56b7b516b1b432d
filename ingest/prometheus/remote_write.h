/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the decompressed body of Prometheus's remote write: prometheus.WriteRequest in version 1,
 * and io.prometheus.write.v2.Request in version 2. Start times of samples are ignored. */
#ifndef TIDEMARK_TSDB_METRICS_REMOTE_WRITE_H
#define TIDEMARK_TSDB_METRICS_REMOTE_WRITE_H

#include "ingest/metrics/metric_write.h"

/* ERR_INVALID: the message is malformed. ERR_RANGE: as metric_write_check(). */
MUST_CHECK enum err_code remote_write_read_1(struct bytes message, struct metric_write *w,
                                             struct err *e);
MUST_CHECK enum err_code remote_write_read_2(struct bytes message, struct metric_write *w,
                                             struct err *e);

#endif
