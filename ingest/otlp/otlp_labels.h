/* SPDX-License-Identifier: Apache-2.0 */
/* The labels for the attributes of a data point or a resource.
 *
 * Attributes whose keys give one name (otlp_names.h) share that label. Their values are joined by
 * semicolons, in the order of the keys. */
#ifndef TIDEMARK_TSDB_METRICS_OTLP_LABELS_H
#define TIDEMARK_TSDB_METRICS_OTLP_LABELS_H

#include "ingest/metrics/metric_write.h"

struct otlp_label;

/* Starts as {0}, and can be used for one message after another. */
struct otlp_labels {
    /* The caller may set these two. */
    struct bytes only_keys; /* as metric_options.promoted; empty: all attributes count */
    const struct otlp_labels
        *inherited; /* a series also gets those of these labels that it lacks */

    /* Of a resource, from service.namespace, service.name and service.instance.id. Empty: none. */
    struct bytes job, instance;
    size_t count;

    /* Its own. */
    struct otlp_label *items;
    size_t capacity;
    struct arena arena;
    struct buf scratch;
};

void otlp_labels_deinit(struct otlp_labels *l);
/* Replaces the labels by those of the KeyValues in that field. Those that identify a resource become
 * its job and instance. ERR_CORRUPT, without a text: the message is malformed. ERR_INVALID: the
 * attributes give no labels. */
MUST_CHECK enum err_code otlp_labels_read(struct otlp_labels *l, struct bytes message,
                                          uint32_t field, bool is_resource, struct err *e);
/* Does not depend on the order of the attributes. */
uint64_t otlp_labels_hash(const struct otlp_labels *l);
/* Begins a series with the labels. The first 'own_count' of 'own' that have a value take the place
 * of those with their names. */
void otlp_labels_begin_series(const struct otlp_labels *l, const struct metric_label *own,
                              size_t own_count, struct metric_write *w);

#endif
