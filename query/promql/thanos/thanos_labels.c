/* SPDX-License-Identifier: Apache-2.0 */
/* Store.LabelNames and Store.LabelValues. The external labels are listed if any series matches. */
#include "promql/thanos/thanos_parts.h"

enum { RESPONSE_ITEMS = 1, RESPONSE_WARNINGS };

static struct sql_list list_stored(struct thanos_exchange *x, enum promql_listed listed,
                                   size_t limit)
{
    struct promql_listing listing = {listed, x->request.text, x->period, .limit = limit};
    if (!promql_match_external(x->common.arena, &x->matchers, x->external_labels)) {
        return (struct sql_list){0};
    }
    sql_list_add(x->common.arena, &listing.selectors, &x->matchers);
    return promql_list(&x->common, &listing);
}

static struct bytes item_at(struct sql_list items, size_t i)
{
    return ((const struct promql_entry *)items.items[i])->key;
}

static void put_item(struct thanos_exchange *x, struct bytes name, struct bytes item)
{
    if (x->execution->row_count < x->limit && !promql_names_have(x->replica_labels, name)) {
        wire_put_item(x->out, RESPONSE_ITEMS, item);
        x->execution->row_count++;
    }
}

/* Merges two sorted lists: the stored names and the external ones. */
static void put_names(struct thanos_exchange *x)
{
    struct sql_list stored = list_stored(x, PROMQL_NAMES, SIZE_MAX);
    struct bytes rest = x->external_labels;
    size_t at = 0;
    for (struct metric_label label; stored.count > 0 && promql_labels_next(&rest, &label);) {
        for (; at < stored.count && bytes_compare(item_at(stored, at), label.name) < 0; at++) {
            put_item(x, item_at(stored, at), item_at(stored, at));
        }
        if (at == stored.count || !bytes_equal(item_at(stored, at), label.name)) {
            put_item(x, label.name, label.name);
        }
    }
    for (; at < stored.count; at++) {
        put_item(x, item_at(stored, at), item_at(stored, at));
    }
}

static void put_values(struct thanos_exchange *x)
{
    struct bytes name = x->request.text;
    struct bytes external = promql_labels_get(x->external_labels, name);
    if (external.size == 0) {
        struct sql_list stored = list_stored(x, PROMQL_VALUES, x->limit);
        for (uint32_t i = 0; i < stored.count; i++) {
            put_item(x, name, item_at(stored, i));
        }
    } else if (list_stored(x, PROMQL_NAMES, 1).count > 0) {
        put_item(x, name, external);
    }
}

void thanos_serve_labels(struct thanos_exchange *x)
{
    size_t mark = thanos_begin_message(x);
    if (x->method == THANOS_LABEL_NAMES) {
        put_names(x);
    } else {
        put_values(x);
    }
    struct sql_list warnings = x->common.notes[PROMQL_WARNING];
    for (uint32_t i = 0; i < warnings.count; i++) {
        wire_put_str(x->out, RESPONSE_WARNINGS, warnings.items[i]);
    }
    wire_end(x->out, mark); /* the only message goes with the status */
}
