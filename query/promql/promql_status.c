/* SPDX-License-Identifier: Apache-2.0 */
/* The endpoint status/tsdb: the metrics and labels with the most active series. */
#include "promql/promql_endpoints.h"
#include "sql/statements/label_counts.h"

enum { DEFAULT_LIMIT = 10 };

struct ranking {
    const char *key;
    struct sql_list counts;
    enum label_measure measure;
    bool shows_name;
};

static void put_ranking(struct json_writer *j, const struct ranking *r, size_t limit)
{
    struct buf name = {0};
    sql_sort_label_counts(r->counts, r->measure);
    json_key(j, r->key);
    json_begin_array(j);
    for (uint32_t i = 0; i < r->counts.count && i < limit; i++) {
        const struct label_count *k = r->counts.items[i];
        buf_reset(&name);
        if (r->shows_name) {
            buf_put_bytes(&name, k->name);
            buf_put(&name, "=", k->value.size > 0 ? 1 : 0);
        }
        buf_put_bytes(&name, k->value);
        json_begin_object(j);
        json_key(j, "name");
        json_text(j, buf_bytes(&name));
        json_put_uint(j, "value", k->sorted_by);
        json_end(j);
    }
    json_end(j);
    buf_deinit(&name);
}

void promql_serve_tsdb_status(struct promql_exchange *x)
{
    size_t limit =
        promql_parameter(x, "limit") != NULL ? promql_limit_parameter(x, "limit") : DEFAULT_LIMIT;
    x->parameter = NULL;
    struct label_counts counts = sql_count_labels(x->arena, (struct label_selection){0});
    promql_check(x->arena->context);
    const struct ranking rankings[] = {
        {"seriesCountByMetricName", counts.metrics, LABEL_SERIES, false},
        {"labelValueCountByLabelName", counts.names, LABEL_VALUES, true},
        {"memoryInBytesByLabelName", counts.names, LABEL_SIZE, true},
        {"seriesCountByLabelValuePair", counts.pairs, LABEL_SERIES, true},
    };
    struct json_writer *j = &x->json;
    json_begin_object(j);
    json_key(j, "headStats");
    json_begin_object(j);
    json_put_uint(j, "numSeries", counts.series_count);
    json_put_uint(j, "numLabelPairs", counts.pairs.count);
    json_end(j);
    for (size_t i = 0; i < SQL_COUNT(rankings); i++) {
        put_ranking(j, &rankings[i], limit);
    }
    json_end(j);
}
