/* SPDX-License-Identifier: Apache-2.0 */
/* The labels for the attributes of a data point or a resource.
 *
 * Attributes whose keys map to the same label name (otlp_names.h) share that label. Their values
 * are joined by semicolons, in the order of the keys. */
#ifndef TIDEMARK_TSDB_METRICS_OTLP_LABELS_H
#define TIDEMARK_TSDB_METRICS_OTLP_LABELS_H

#include "ingest/metrics/metric_write.h"

struct otlp_label;

/* Starts as {0}, and can be used for one message after another. */
struct otlp_labels {
    /* The caller may set these two. */
    /* The attributes to keep, in the format of metric_options.promoted; empty: all. */
    struct bytes only_keys;
    /* Labels that are also added to each series, unless it has the same name already. */
    const struct otlp_labels *inherited;

    /* Set for a resource, from service.namespace, service.name and service.instance.id. Empty if
     * absent. */
    struct bytes job, instance;
    size_t count;

    /* Private to otlp_labels.c. */
    struct otlp_label *items;
    size_t capacity;
    struct arena arena;
    struct buf scratch;
};

void otlp_labels_deinit(struct otlp_labels *l);
/* Replaces the labels with the KeyValue attributes in 'field'. The attributes that identify a
 * resource become its job and instance. ERR_CORRUPT, without an error text: the message is
 * malformed. ERR_INVALID: there are too many attributes, or a key cannot become a label name. */
MUST_CHECK enum err_code otlp_labels_read(struct otlp_labels *l, struct bytes message,
                                          uint32_t field, bool is_resource, struct err *e);
/* Returns a hash of the labels that does not depend on the order of the attributes. */
uint64_t otlp_labels_hash(const struct otlp_labels *l);
/* Returns a hash of the point's attributes "job" and "instance" where the resource replaces them by
 * other values, or 0. */
uint64_t otlp_labels_hash_replaced(const struct otlp_labels *point,
                                   const struct otlp_labels *resource);
/* Begins a series with the labels of 'l' and 'own'. A label in 'own' that has a value overrides the
 * label of the same name in 'l'. */
void otlp_labels_begin_series(const struct otlp_labels *l, const struct metric_label *own,
                              size_t own_count, struct metric_write *w);

#endif
