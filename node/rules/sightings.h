/* SPDX-License-Identifier: Apache-2.0 */
/* What one run of a rule or a health check has seen: label sets with their values.
 *
 * Labels and annotations are packed as in promql/values/promql_values.h. */
#ifndef TIDEMARK_NODE_RULES_SIGHTINGS_H
#define TIDEMARK_NODE_RULES_SIGHTINGS_H

#include "promql/values/promql_values.h"

#define LABEL_ALERT_NAME bytes_str("alertname")
#define LABEL_CLUSTER bytes_str("tidemark_cluster")
#define LABEL_DATABASE bytes_str("tidemark_database")

struct sighting {
    struct bytes labels;
    /* An alert's annotations. For a recorded histogram, its message of remote write. */
    struct bytes detail;
    double value;
};

/* Starts as {0}. */
struct sightings {
    struct sighting *items;
    size_t count, capacity;
    size_t size; /* bytes held */
};

void sightings_add(struct sightings *s, struct sighting item); /* copies the texts */
/* Sorts by the bytes of the labels. Returns an item whose labels occur twice, or NULL. */
const struct sighting *sightings_sort(struct sightings *s);
/* Removes the items that keeps() rejects, and returns their number. It asks in their order. */
size_t sightings_filter(struct sightings *s,
                        bool (*keeps)(void *owner, const struct sighting *item), void *owner);
void sightings_deinit(struct sightings *s);

/* Appends a series with one sample to a prometheus.WriteRequest. */
void sighting_put_sample(struct buf *request, struct sighting item, int64_t time_ms);
/* Appends a stale marker for each series of 'before' that 'now' lacks. Both are sorted. */
void sightings_put_stale(struct buf *request, const struct sightings *before,
                         const struct sightings *now, int64_t time_ms);

/* Adds or replaces a label. The texts must lie outside 'labels'. */
void labels_put(struct buf *labels, struct bytes name, struct bytes value);
/* Like labels_put(), but an empty value removes the label. */
void labels_set(struct buf *labels, struct bytes name, struct bytes value);
/* Reads a blob, and marks the cursor as bad unless it holds labels. */
struct bytes labels_read(struct cursor *in);

#endif
