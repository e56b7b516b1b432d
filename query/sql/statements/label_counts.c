/* SPDX-License-Identifier: Apache-2.0 */
/* Tallies the labels in the keys of the series of the tables samples and histograms. */
#include "sql/statements/label_counts.h"

#include <stdlib.h>

#include "base/index_map.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_guard.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/metrics/metric_labels.h"
#include "tsdb/metrics/metric_tables.h"

struct counter {
    struct sql_arena *arena;
    struct label_selection selection;
    struct label_counts counts;
    struct index_map by_label;
    struct metric_labels labels;
};

static bool is_label(const void *item, const void *key)
{
    const struct label_count *a = item;
    const struct metric_label *b = key;
    return bytes_equal(a->value, b->value) && bytes_equal(a->name, b->name);
}

/* Counts one series for the label. A new label joins 'list'. */
static struct label_count *tally(struct counter *k, struct metric_label label,
                                 struct sql_list *list)
{
    uint64_t hash = (hash64(label.name) * 3) + hash64(label.value);
    struct label_count *count = index_map_find(&k->by_label, hash, is_label, &label);
    if (count == NULL) {
        count = sql_new(k->arena, 1, sizeof *count);
        count->name = bytes_of(sql_string(k->arena, label.name), label.name.size);
        count->value = bytes_of(sql_string(k->arena, label.value), label.value.size);
        size_t size = k->by_label.size;
        index_map_put(&k->by_label, hash, count);
        sql_account(k->arena->context, size, k->by_label.size);
        sql_list_add(k->arena, list, count);
    }
    count->series_count++;
    return count;
}

static void count_label(struct counter *k, struct metric_label label)
{
    struct label_count *name =
        tally(k, (struct metric_label){label.name, bytes_str("")}, &k->counts.names);
    struct label_count *pair = tally(k, label, &k->counts.pairs);
    name->size += label.name.size + label.value.size;
    if (pair->series_count > 1) {
        return;
    }
    name->value_count++;
    if (metric_tag_of(label.name) == METRIC_TAG_NAME) {
        sql_list_add(k->arena, &k->counts.metrics, pair);
    }
}

/* A series whose labels SQL has stored malformed counts only for its metric. */
static void count_series(struct counter *k, const struct bytes tags[METRIC_TAG_COUNT])
{
    struct bytes metric = tags[METRIC_TAG_NAME];
    if (k->selection.metric != NULL && !bytes_equal(metric, bytes_str(k->selection.metric))) {
        return;
    }
    k->counts.series_count++;
    if (!k->selection.only_metrics && metric_labels_from_tags(&k->labels, tags, NULL) == ERR_OK) {
        for (size_t i = 0; i < k->labels.count; i++) {
            count_label(k, k->labels.items[i]);
        }
    } else if (metric.size > 0) {
        count_label(k, (struct metric_label){bytes_str(metric_tag_name(METRIC_TAG_NAME)), metric});
    }
}

static void count_table(struct counter *k, const struct table *t)
{
    struct sql_context *c = k->arena->context;
    if (table_find_tag(t, bytes_str(metric_tag_name(METRIC_TAG_NAME)), 0) == SIZE_MAX) {
        return; /* the table only has the name of a table of metrics */
    }
    const struct resident_series all = resident_series_of(t->series, UINT64_MAX);
    for (size_t i = 0; i < all.count && sql_continue(c); i++) {
        struct bytes tags[METRIC_TAG_COUNT];
        sql_read_metric_tags(t, resident_series_at(&all, i)->key, tags);
        count_series(k, tags);
    }
}

void sql_read_metric_tags(const struct table *t, struct bytes encoded,
                          struct bytes tags[METRIC_TAG_COUNT])
{
    for (enum metric_tag tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        size_t place = table_find_tag(t, bytes_str(metric_tag_name(tag)), tag);
        if (place == SIZE_MAX || t->tags[place].type != VALUE_STRING ||
            !tags_find(encoded, t->tags[place].id, &tags[tag])) {
            tags[tag] = bytes_str("");
        }
    }
}

struct label_counts sql_count_labels(struct sql_arena *a, struct label_selection selection)
{
    static const char *const names[] = {METRIC_SAMPLES_TABLE, METRIC_HISTOGRAMS_TABLE};
    struct sql_context *c = a->context;
    const char *database = c->settings->database;
    struct counter k = {.arena = a, .selection = selection};
    bool was_paused = sql_guard_pause();
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        struct table *t = NULL;
        bool exists =
            catalog_find(c->catalog, bytes_str(database), bytes_str(names[i]), &t, NULL) == ERR_OK;
        /* A user without rights gets the same error before the first write as after it. */
        if ((exists || i == 0) && sql_need_rights(c, ACCESS_SELECT, database, names[i]) && exists) {
            count_table(&k, t);
        }
    }
    sql_account(c, k.by_label.size, 0);
    index_map_deinit(&k.by_label);
    metric_labels_deinit(&k.labels);
    sql_guard_resume(was_paused);
    return k.counts;
}

static int compare_counts(const void *a, const void *b)
{
    const struct label_count *x = *(const struct label_count *const *)a;
    const struct label_count *y = *(const struct label_count *const *)b;
    if (x->sorted_by != y->sorted_by) {
        return x->sorted_by > y->sorted_by ? -1 : 1;
    }
    int order = bytes_compare(x->name, y->name);
    return order != 0 ? order : bytes_compare(x->value, y->value);
}

void sql_sort_label_counts(struct sql_list counts, enum label_measure measure)
{
    for (uint32_t i = 0; i < counts.count; i++) {
        struct label_count *k = counts.items[i];
        const uint64_t measures[] = {[LABEL_SERIES] = k->series_count,
                                     [LABEL_VALUES] = k->value_count,
                                     [LABEL_SIZE] = k->size};
        k->sorted_by = measures[measure];
    }
    if (counts.count > 1) {
        qsort((void *)counts.items, counts.count, sizeof(void *), compare_counts);
    }
}
