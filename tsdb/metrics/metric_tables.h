/* SPDX-License-Identifier: Apache-2.0 */
/* The tables that hold Prometheus metrics in a database. The first write that needs one creates it.
 *
 *   samples     (time timestamptz(3) NOT NULL, value float8)
 *   histograms  (time timestamptz(3) NOT NULL, count float8, sum float8, buckets bytea)
 *       both with TAGS (__name__ text NOT NULL, job text, instance text, labels text), all primary
 *   metadata    (time timestamptz(3) NOT NULL)
 *       with TAGS (name text NOT NULL, type text, unit text, help text), all primary
 *   replicas    (time timestamptz(3) NOT NULL, since timestamptz(3), reached timestamptz(3))
 *       with TAGS (cluster text NOT NULL, replica text), both primary
 *
 * Each series of 'metadata' is one description of a metric, and its rows are the hours in which it
 * was sent. An empty unit or help is null.
 *
 * metric_labels.h defines the tags, and metric_histogram.h the bytes of 'buckets'. A stale marker
 * is a row whose 'value' or 'buckets' is null. Users may add columns and tags, or create the tables
 * with a finer time, so readers find each field by its name. */
#ifndef TIDEMARK_TSDB_METRICS_METRIC_TABLES_H
#define TIDEMARK_TSDB_METRICS_METRIC_TABLES_H

#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define METRIC_SAMPLES_TABLE "samples"
#define METRIC_HISTOGRAMS_TABLE "histograms"
#define METRIC_METADATA_TABLE "metadata"
#define METRIC_REPLICAS_TABLE "replicas"

#define METRIC_TIME_COLUMN "time"
#define METRIC_VALUE_COLUMN "value"
#define METRIC_COUNT_COLUMN "count"
#define METRIC_SUM_COLUMN "sum"
#define METRIC_BUCKETS_COLUMN "buckets"

#define METRIC_METADATA_NAME_TAG "name"
#define METRIC_METADATA_TYPE_TAG "type" /* as the HTTP API prints it, such as "counter" */
#define METRIC_METADATA_UNIT_TAG "unit"
#define METRIC_METADATA_HELP_TAG "help"

#define METRIC_CLUSTER_LABEL "cluster" /* also the name of the tag in the table 'replicas' */
#define METRIC_REPLICA_LABEL "__replica__"
#define METRIC_REPLICA_TAG "replica"
#define METRIC_SINCE_COLUMN "since"
#define METRIC_REACHED_COLUMN "reached"

enum { METRIC_PRECISION = 3 }; /* time precision of automatically created metric tables */

/* The NaN with which Prometheus marks the end of a series. */
#define METRIC_STALE_BITS UINT64_C(0x7ff0000000000002)

static inline uint64_t metric_value_bits(double value)
{
    uint64_t bits = 0;
    memcpy(&bits, &value, sizeof bits);
    return bits;
}

static inline double metric_value_of(uint64_t bits)
{
    double value = 0;
    memcpy(&value, &bits, sizeof value);
    return value;
}

static inline bool metric_value_is_stale(double value)
{
    return metric_value_bits(value) == METRIC_STALE_BITS;
}

#endif
