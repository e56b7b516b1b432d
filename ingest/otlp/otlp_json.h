/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the JSON form of OpenTelemetry's ExportMetricsServiceRequest.
 *
 * A key is in lowerCamelCase or snake_case, and a number may be in quotes. Unknown keys are
 * ignored. So is a null, except that it is NaN as the value of a point. */
#ifndef TIDEMARK_TSDB_METRICS_OTLP_JSON_H
#define TIDEMARK_TSDB_METRICS_OTLP_JSON_H

#include "ingest/metrics/metric_write.h"

enum { OTLP_JSON_DEPTH_MAX = 64 }; /* maximum nesting of objects and arrays */

/* Like otlp_metrics_read(), for JSON input. */
MUST_CHECK enum err_code otlp_json_read(struct bytes text, struct metric_write *w, struct err *e);

#endif
