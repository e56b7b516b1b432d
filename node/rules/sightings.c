/* SPDX-License-Identifier: Apache-2.0 */
/* Collects label sets with their values, edits labels, and encodes them as samples. */
#include "node/rules/sightings.h"

#include <stdlib.h>

#include "proto/wire.h"
#include "tsdb/metrics/remote_histogram.h"

/* Fields of prometheus.WriteRequest and its parts. */
enum { REQUEST_SERIES = 1, SERIES_LABEL = 1, SERIES_SAMPLE = 2, SERIES_HISTOGRAM = 4 };
enum { LABEL_NAME = 1, LABEL_VALUE = 2, SAMPLE_VALUE = 1, SAMPLE_TIME = 2 };

void sightings_add(struct sightings *s, struct sighting item)
{
    CHECK(item.labels.size > 0);
    size_t size = item.labels.size + item.detail.size;
    uint8_t *copy = mem_alloc(size);
    item.labels.data = memcpy(copy, item.labels.data, item.labels.size);
    if (item.detail.size > 0) {
        item.detail.data = memcpy(copy + item.labels.size, item.detail.data, item.detail.size);
    }
    s->items = mem_grow(s->items, &s->capacity, s->count + 1, sizeof item);
    s->items[s->count++] = item;
    s->size += size + sizeof item;
}

static int compare(const void *a, const void *b)
{
    return bytes_compare(((const struct sighting *)a)->labels,
                         ((const struct sighting *)b)->labels);
}

const struct sighting *sightings_sort(struct sightings *s)
{
    if (s->count > 1) {
        qsort(s->items, s->count, sizeof *s->items, compare);
    }
    for (size_t i = 1; i < s->count; i++) {
        if (compare(&s->items[i - 1], &s->items[i]) == 0) {
            return &s->items[i];
        }
    }
    return NULL;
}

size_t sightings_filter(struct sightings *s,
                        bool (*keeps)(void *owner, const struct sighting *item), void *owner)
{
    size_t before = s->count;
    s->count = 0;
    for (size_t i = 0; i < before; i++) {
        struct sighting item = s->items[i];
        if (keeps(owner, &item)) {
            s->items[s->count++] = item;
        } else {
            s->size -= item.labels.size + item.detail.size + sizeof item;
            mem_free((void *)(uintptr_t)item.labels.data);
        }
    }
    return before - s->count;
}

void sightings_deinit(struct sightings *s)
{
    for (size_t i = 0; i < s->count; i++) {
        mem_free((void *)(uintptr_t)s->items[i].labels.data);
    }
    mem_free(s->items);
    *s = (struct sightings){0};
}

void sighting_put_sample(struct buf *request, struct sighting item, int64_t time_ms)
{
    size_t series = wire_begin(request, REQUEST_SERIES);
    for (struct metric_label l; promql_labels_next(&item.labels, &l);) {
        size_t label = wire_begin(request, SERIES_LABEL);
        wire_put_bytes(request, LABEL_NAME, l.name);
        wire_put_bytes(request, LABEL_VALUE, l.value);
        wire_end(request, label);
    }
    size_t sample = wire_begin(request, item.detail.size > 0 ? SERIES_HISTOGRAM : SERIES_SAMPLE);
    if (item.detail.size == 0) {
        wire_put_fixed64(request, SAMPLE_VALUE, metric_value_bits(item.value));
        wire_put_uint(request, SAMPLE_TIME, (uint64_t)time_ms);
    } else if (metric_value_is_stale(item.value)) {
        remote_histogram_put(request, &(struct metric_histogram){.sum = item.value}, time_ms);
    } else {
        buf_put_bytes(request, item.detail);
    }
    wire_end(request, sample);
    wire_end(request, series);
}

void sightings_put_stale(struct buf *request, const struct sightings *before,
                         const struct sightings *now, int64_t time_ms)
{
    size_t at = 0;
    for (size_t i = 0; i < before->count; i++) {
        struct sighting old = before->items[i];
        while (at < now->count && compare(&now->items[at], &old) < 0) {
            at++;
        }
        if (at == now->count || compare(&now->items[at], &old) != 0) {
            old.value = metric_value_of(METRIC_STALE_BITS);
            sighting_put_sample(request, old, time_ms);
        }
    }
}

/* A NULL value removes the label. */
static void edit(struct buf *labels, struct bytes name, const struct bytes *value)
{
    struct buf tail = {0};
    struct bytes rest = buf_bytes(labels);
    size_t head_size = 0;
    for (struct metric_label l; promql_labels_next(&rest, &l);) {
        if (metric_name_is_before(l.name, name)) {
            head_size = labels->size - rest.size;
        } else if (!bytes_equal(l.name, name)) {
            buf_put_blob(&tail, l.name);
            buf_put_blob(&tail, l.value);
        }
    }
    labels->size = head_size;
    if (value != NULL) {
        buf_put_blob(labels, name);
        buf_put_blob(labels, *value);
    }
    buf_put_bytes(labels, buf_bytes(&tail));
    buf_deinit(&tail);
}

void labels_put(struct buf *labels, struct bytes name, struct bytes value)
{
    edit(labels, name, &value);
}

void labels_set(struct buf *labels, struct bytes name, struct bytes value)
{
    edit(labels, name, value.size > 0 ? &value : NULL);
}

struct bytes labels_read(struct cursor *in)
{
    struct bytes labels = cursor_blob(in);
    struct cursor pairs = cursor_of(labels);
    while (pairs.size > 0 && !pairs.bad) {
        (void)cursor_blob(&pairs);
        (void)cursor_blob(&pairs);
    }
    in->bad |= pairs.bad;
    return pairs.bad ? bytes_str("") : labels;
}
