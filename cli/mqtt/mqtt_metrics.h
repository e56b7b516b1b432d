/* SPDX-License-Identifier: Apache-2.0 */
/* The metrics of 'tidemark mqtt'. A thread of their own serves them, so that they also answer while
 * the subscriber waits for the broker or the cluster. */
#ifndef TIDEMARK_CLI_MQTT_MQTT_METRICS_H
#define TIDEMARK_CLI_MQTT_MQTT_METRICS_H

#include <stdatomic.h>

#include "base/bytes.h"
#include "base/err.h"

enum mqtt_metric {
    MQTT_RECEIVED,
    MQTT_STORED,
    MQTT_REJECTED,
    MQTT_SKIPPED,
    MQTT_RETAINED_SKIPPED,
    MQTT_COPIES_SKIPPED,
    MQTT_MIXED,
    MQTT_ROWS,
    MQTT_PARTIAL_RECORDS,
    MQTT_TEXT_NUMBER_RECORDS,
    MQTT_EXPIRED_ROWS,
    MQTT_DROPPED_TAG_VALUES,
    MQTT_FROZEN_ROWS,
    MQTT_FUTURE_ROWS,
    MQTT_REQUESTS,
    MQTT_CONNECTIONS,
    MQTT_SESSIONS_LOST,
    MQTT_BROKER_UP,
    MQTT_CLUSTER_UP,
    MQTT_METRIC_COUNT
};

struct mqtt_metrics {
    _Atomic uint64_t values[MQTT_METRIC_COUNT];
};

/* Appends the metrics in Prometheus's text format. */
void mqtt_metrics_print(const struct mqtt_metrics *m, struct buf *out);

struct mqtt_metrics_server;

/* Serves GET /metrics, and borrows 'm' until the close. The errors are http_server_open()'s. */
MUST_CHECK enum err_code mqtt_metrics_serve(struct mqtt_metrics *m, const char *address,
                                            struct mqtt_metrics_server **out, struct err *e);
void mqtt_metrics_close(struct mqtt_metrics_server *s); /* accepts NULL */

#endif
