/* SPDX-License-Identifier: Apache-2.0 */
/* The options that a sender of metrics gives with each request. They borrow their texts. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_OPTIONS_H
#define TIDEMARK_TSDB_METRICS_METRIC_OPTIONS_H

#include "base/bytes.h"
#include "tsdb/metrics/metric_tables.h"

#define METRIC_CLUSTER_PARAMETER "cluster_label"
#define METRIC_REPLICA_PARAMETER "replica_label"

/* An empty text stands for the default. */
struct metric_options {
    /* Names of the labels that identify the senders of a high-availability pair. */
    struct bytes cluster_label, replica_label;
    /* comma-separated OTLP resource attributes to turn into labels; "*": all. */
    struct bytes promoted;
};

static inline struct bytes metric_options_cluster_label(const struct metric_options *o)
{
    return o->cluster_label.size > 0 ? o->cluster_label : bytes_str(METRIC_CLUSTER_LABEL);
}

static inline struct bytes metric_options_replica_label(const struct metric_options *o)
{
    return o->replica_label.size > 0 ? o->replica_label : bytes_str(METRIC_REPLICA_LABEL);
}

#endif
