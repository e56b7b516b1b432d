/* SPDX-License-Identifier: Apache-2.0 */
/* The names that Prometheus 3 gives to OpenTelemetry's metrics, units and attributes by default.
 *
 *   http.server.duration, in "ms"            http_server_duration_milliseconds
 *   net.io, a monotonic sum in "By/s"        net_io_bytes_per_second_total
 *   the attribute http.route, or 2xx         http_route, key_2xx
 *
 * Each function appends to 'out'. */
#ifndef TIDEMARK_TSDB_METRICS_OTLP_NAMES_H
#define TIDEMARK_TSDB_METRICS_OTLP_NAMES_H

#include "base/bytes.h"

enum otlp_kind { OTLP_GAUGE, OTLP_MONOTONIC_SUM, OTLP_OTHER };

/* Writes the Prometheus name of a metric. 'out' must be empty, and stays empty if the name has no
 * usable characters. */
void otlp_names_put_metric(struct buf *out, struct bytes name, struct bytes unit,
                           enum otlp_kind kind);
/* Writes the Prometheus name of a unit. 'out' must be empty. */
void otlp_names_put_unit(struct buf *out, struct bytes unit);
/* False: the key has no letter and no digit. */
bool otlp_names_put_label(struct buf *out, struct bytes key);

#endif
