/* SPDX-License-Identifier: Apache-2.0 */
/* Selects series for a client that merges several clusters. External labels tell the clusters
 * apart. They are not stored, but are added to each selected series. */
#include <stdlib.h>

#include "promql/stored/promql_stored.h"

bool promql_match_external(struct sql_arena *a, struct sql_list *matchers, struct bytes external)
{
    struct sql_list others = {0};
    bool fits = true;
    for (uint32_t i = 0; i < matchers->count; i++) {
        struct promql_matcher *m = matchers->items[i];
        struct bytes value = promql_labels_get(external, m->name);
        if (value.size == 0) {
            sql_list_add(a, &others, m);
        } else {
            fits = fits && promql_matches(m, value);
        }
    }
    *matchers = others;
    return fits;
}

/* Overwriting a stored value would silently make one series of several. */
static struct bytes add_external(struct sql_arena *a, struct bytes labels, struct bytes external)
{
    for (struct metric_label label; promql_labels_next(&external, &label);) {
        struct bytes own = promql_labels_get(labels, label.name);
        if (own.size > 0 && !bytes_equal(own, label.value)) {
            promql_fail(a->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                        "a series of metric %s has its own value for the external label %s; choose "
                        "another name in --thanos-labels",
                        promql_quote(a, promql_labels_get(labels, PROMQL_NAME)),
                        promql_quote(a, label.name));
        }
        labels = promql_labels_set(a, labels, label.name, label.value);
    }
    return labels;
}

struct sql_list promql_select_with(struct sql_arena *a, struct sql_list matchers,
                                   struct promql_period period, struct bytes external)
{
    if (external.size == 0) {
        return promql_select(a, matchers, period);
    }
    if (!promql_match_external(a, &matchers, external)) {
        return (struct sql_list){0};
    }
    struct sql_list found = promql_select(a, matchers, period);
    for (uint32_t i = 0; i < found.count; i++) {
        struct promql_stored *s = found.items[i];
        s->labels = add_external(a, s->labels, external);
    }
    return found;
}

static int compare_labels(const void *a, const void *b)
{
    return promql_labels_compare((*(const struct promql_stored *const *)a)->labels,
                                 (*(const struct promql_stored *const *)b)->labels);
}

void promql_stored_sort(struct sql_list stored)
{
    if (stored.count > 1) {
        qsort((void *)stored.items, stored.count, sizeof(void *), compare_labels);
    }
}
