/* SPDX-License-Identifier: Apache-2.0 */
/* The endpoints series, labels, label/NAME/values and metadata.
 *
 * An item is listed if one of its series has a sample in the period. Only series that would add
 * an item are read, so a list of a few values among many series reads little. */
#include <stdlib.h>

#include "promql/promql_endpoints.h"
#include "sql/executor/sort/sort_keys.h"
#include "sql/functions/text/sql_chars.h"
#include "tsdb/metrics/series_probe.h"

enum { PENDING_MIN = 16, PENDING_MAX = 4096, PROBE_WORK = 16 * SQL_WORK_STEP };

struct lister {
    struct promql_exchange *exchange;
    enum promql_listed listed;
    struct bytes name; /* the label whose values are listed */
    struct promql_period period;
    struct promql_history history;
    size_t limit;
    struct promql_map items;
    struct sql_arena scratch;
    struct sql_list pending; /* series that are still to be read */
    size_t pending_max;
    struct series_probe *probes[PROMQL_TABLE_COUNT]; /* NULL until they are needed */
};

/* Whether 'labels' contributes an item (label set, name or value) that is not listed yet. With
 * 'adds', it lists the items instead and returns false. */
static bool find_news(struct lister *l, struct bytes labels, bool adds)
{
    struct metric_label label = {0};
    struct bytes rest = labels;
    while (promql_labels_next(&rest, &label)) {
        if (l->listed == PROMQL_VALUES && !bytes_equal(label.name, l->name)) {
            continue;
        }
        const struct bytes items[] = {
            [PROMQL_LABEL_SETS] = labels, [PROMQL_NAMES] = label.name, label.value};
        if (adds) {
            promql_map_put(&l->items, items[l->listed])->value = l;
        } else if (promql_map_get(&l->items, items[l->listed]) == NULL) {
            return true;
        }
        rest.size = l->listed == PROMQL_NAMES ? rest.size : 0;
    }
    return false;
}

static void add_items(void *lister, const struct promql_series *s)
{
    find_news(lister, s->labels, true);
}

static void read_pending(struct lister *l)
{
    promql_read(&(struct promql_reading){l->scratch.context, l->pending, l->period, true, add_items,
                                         l, &l->history, .only_times = true});
    l->pending = (struct sql_list){0};
    l->pending_max = l->pending_max < PENDING_MAX ? l->pending_max + PENDING_MIN : PENDING_MAX;
    sql_arena_reset(&l->scratch);
}

static void close_probes(void *lister)
{
    for (size_t i = 0; i < PROMQL_TABLE_COUNT; i++) {
        series_probe_close(((struct lister *)lister)->probes[i]);
    }
}

static void open_probe(struct lister *l, enum promql_table table)
{
    struct sql_context *c = l->scratch.context;
    const struct series_gaps g = promql_gaps_of(c, promql_find_samples(c, table), l->period);
    bool was_paused = sql_guard_pause();
    l->probes[table] = series_probe_open(g.view, g.table, g.from, g.until);
    sql_guard_resume(was_paused);
}

static bool is_proven(struct lister *l, const struct promql_stored *s)
{
    if (l->probes[s->table] == NULL) {
        open_probe(l, s->table);
    }
    sql_charge(PROBE_WORK);
    bool was_paused = sql_guard_pause();
    bool found = series_probe_finds(l->probes[s->table], s->series);
    sql_guard_resume(was_paused);
    return found;
}

static bool settles(void *lister, const struct promql_stored *found)
{
    struct lister *l = lister;
    if (l->items.entries.count > l->limit || !find_news(l, found->labels, false)) {
        return true;
    }
    if (!is_proven(l, found)) {
        return false;
    }
    find_news(l, found->labels, true);
    return true;
}

static void consider(void *lister, const struct promql_stored *found)
{
    struct lister *l = lister;
    if (settles(l, found)) {
        return;
    }
    struct promql_stored *copy = sql_take(&l->scratch, sizeof *copy);
    *copy = *found;
    copy->labels = promql_copy(&l->scratch, found->labels);
    sql_list_add(&l->scratch, &l->pending, copy);
    if (l->pending.count >= l->pending_max) {
        read_pending(l);
    }
}

static bool lacks(void *lister, struct bytes item)
{
    struct lister *l = lister;
    if (l->pending.count > 0) {
        read_pending(l);
    }
    return l->items.entries.count <= l->limit && promql_map_get(&l->items, item) == NULL;
}

struct sql_list promql_read_selectors(struct promql_exchange *x, bool is_required)
{
    struct sql_list selectors = {0};
    x->parameter = "match[]";
    for (size_t i = 0; i < x->call->parameter_count; i++) {
        if (strcmp(x->call->parameters[i].name, x->parameter) == 0) {
            struct sql_list *matchers = sql_take(x->arena, sizeof *matchers);
            *matchers = promql_parse_selector(x->arena, bytes_str(x->call->parameters[i].value));
            sql_list_add(x->arena, &selectors, matchers);
        }
    }
    if (selectors.count == 0 && is_required) {
        promql_refuse_parameter(x, "a series selector");
    }
    if (selectors.count == 0) {
        sql_list_add(x->arena, &selectors, sql_new(x->arena, 1, sizeof(struct sql_list)));
    }
    return selectors;
}

/* Sorts the entries of a map by the bytes of their keys. No lookup works afterwards. */
static void sort_texts(struct promql_map *m)
{
    struct sql_list sorted = m->entries;
    if (sorted.count < 2) {
        return;
    }
    struct sql_arena scratch = {.context = m->arena->context};
    union sql_value *texts = sql_take(&scratch, sorted.count * sizeof *texts);
    struct promql_entry **entries = sql_take(&scratch, sorted.count * sizeof(void *));
    const struct sort_rows r = {sql_take(&scratch, sorted.count * sizeof *r.rows), sorted.count,
                                sql_take(&scratch, (size_t)sorted.count * SORT_SPACE_SIZE)};
    for (uint32_t i = 0; i < sorted.count; i++) {
        entries[i] = sorted.items[i];
        texts[i].text = &entries[i]->key;
        r.rows[i] = i;
    }
    const struct sort_key key = {.vector.values = texts, .type = SQL_BYTEA, .code = SORT_BY_TEXT};
    sort_keys_sort((struct sort_keys){&key, 1}, r);
    for (uint32_t i = 0; i < sorted.count; i++) {
        sorted.items[i] = entries[r.rows[i]];
    }
    sql_arena_deinit(&scratch);
}

static int compare_label_sets(const void *a, const void *b)
{
    return promql_labels_compare((*(const struct promql_entry *const *)a)->key,
                                 (*(const struct promql_entry *const *)b)->key);
}

struct sql_list promql_list(struct promql_exchange *x, const struct promql_listing *listing)
{
    struct sql_context *c = x->arena->context;
    enum promql_listed listed = listing->listed;
    struct sql_list selectors = listing->selectors;
    struct lister l = {x,
                       listed,
                       listing->name,
                       listing->period,
                       .limit = listing->limit,
                       .items = {.arena = x->arena},
                       .scratch = {.context = c},
                       .pending_max = PENDING_MIN};
    if (listed == PROMQL_LABEL_SETS && l.limit >= PENDING_MAX) {
        /* Every series is a separate item and must be read, so use the largest batch. */
        l.pending_max = PENDING_MAX;
    }
    l.history = (struct promql_history){x->arena, promql_find_views(x->arena, l.period), l.period,
                                        .summary = PROMQL_NUMBER_OF, .only_presence = true};
    sql_list_extend(x->arena, &x->notes[PROMQL_WARNING], l.history.views.warnings);
    const struct promql_items items = {listed == PROMQL_NAMES, l.name, lacks, settles};
    struct sql_undo undo = {.release = close_probes, .object = &l};
    sql_undo_push(&undo);
    for (uint32_t i = 0; i < selectors.count && l.period.from_ms <= l.period.to_ms; i++) {
        const struct sql_list *matchers = selectors.items[i];
        promql_search(&(struct promql_search){c, *matchers, l.period, consider, &l,
                                              listed == PROMQL_LABEL_SETS ? NULL : &items});
        /* The next selector may find the same series. A reading that had it twice would give all
         * rows to the first, and note a gap for the second. */
        read_pending(&l);
    }
    sql_undo_pop(&undo);
    close_probes(&l);
    sql_arena_deinit(&l.scratch);
    if (listed != PROMQL_LABEL_SETS) {
        sort_texts(&l.items);
    } else if (l.items.entries.count > 1) {
        qsort((void *)l.items.entries.items, l.items.entries.count, sizeof(void *),
              compare_label_sets);
    }
    return l.items.entries;
}

static void serve_list(struct promql_exchange *x, enum promql_listed listed, struct bytes name)
{
    struct promql_listing listing = {.listed = listed, .name = name};
    listing.period.from_ms = promql_time_parameter(x, "start", -PROMQL_LIMIT_TIME_MS);
    listing.period.to_ms = promql_time_parameter(x, "end", PROMQL_LIMIT_TIME_MS);
    listing.limit = promql_limit_parameter(x, "limit");
    listing.selectors = promql_read_selectors(x, listed == PROMQL_LABEL_SETS);
    x->parameter = NULL;
    struct sql_list items = promql_list(x, &listing);
    promql_truncate(x, &items, listing.limit);
    json_begin_array(&x->json);
    for (uint32_t i = 0; i < items.count; i++) {
        const struct promql_entry *item = items.items[i];
        if (listed == PROMQL_LABEL_SETS) {
            promql_json_labels(&x->json, item->key);
        } else {
            json_text(&x->json, item->key);
        }
    }
    json_end(&x->json);
}

void promql_serve_series(struct promql_exchange *x)
{
    serve_list(x, PROMQL_LABEL_SETS, (struct bytes){0});
}

void promql_serve_labels(struct promql_exchange *x)
{
    serve_list(x, PROMQL_NAMES, (struct bytes){0});
}

/* Decodes Prometheus's name escaping. After the prefix U__, __ is an underscore and _2e_ is the
 * character with hex code 2e. A malformed name is returned unchanged. */
static struct bytes unescape_name(struct sql_arena *a, struct bytes name)
{
    if (name.size < 3 || memcmp(name.data, "U__", 3) != 0) {
        return name;
    }
    struct buf out = {0};
    for (size_t i = 3; i < name.size; i++) {
        if (name.data[i] != '_') {
            buf_put_u8(&out, name.data[i]);
            continue;
        }
        size_t first = ++i;
        int32_t code = 0;
        for (; i < name.size && i - first < 6 && bytes_hex_digit(name.data[i]) >= 0; i++) {
            code = (code * 16) + bytes_hex_digit(name.data[i]);
        }
        if (i == name.size || name.data[i] != '_' || !promql_is_character((uint32_t)code)) {
            buf_deinit(&out);
            return name;
        }
        sql_char_put(&out, i == first ? '_' : code);
    }
    name = promql_copy(a, buf_bytes(&out));
    buf_deinit(&out);
    return name;
}

void promql_serve_label_values(struct promql_exchange *x)
{
    const char *first = strchr(x->path, '/') + 1;
    struct bytes name = bytes_of(first, strlen(first) - strlen("/values"));
    serve_list(x, PROMQL_VALUES, unescape_name(x->arena, name));
}

/* --- metadata --- */

enum { NAME, TYPE, UNIT, HELP, FIELD_COUNT };

static const char *const fields[FIELD_COUNT] = {METRIC_METADATA_NAME_TAG, METRIC_METADATA_TYPE_TAG,
                                                METRIC_METADATA_UNIT_TAG, METRIC_METADATA_HELP_TAG};

/* Fills 'metrics', which maps each metric name to a list of descriptions. A description is an array
 * of FIELD_COUNT texts. */
static void read_metadata(struct promql_map *metrics, const struct table *t, const char *wanted)
{
    struct sql_arena *a = metrics->arena;
    size_t places[FIELD_COUNT];
    for (size_t i = 0; i < FIELD_COUNT; i++) {
        places[i] = promql_find_tag(a->context, t, fields[i]);
    }
    struct promql_scan scan;
    promql_scan_open(&scan, a->context, t, (struct tsdb_query){.newest = true},
                     (struct promql_period){-PROMQL_LIMIT_TIME_MS, PROMQL_LIMIT_TIME_MS});
    while (promql_scan_next(&scan)) {
        for (size_t row = 0; row < scan.batch->series_count; row++) {
            struct bytes name = scan_batch_tag(scan.batch, row, places[NAME]).text;
            if (wanted != NULL && !bytes_equal(name, bytes_str(wanted))) {
                continue;
            }
            struct bytes *description = sql_new(a, FIELD_COUNT, sizeof *description);
            for (size_t i = 0; i < FIELD_COUNT; i++) {
                description[i] = scan_batch_tag(scan.batch, row, places[i]).text;
            }
            struct promql_entry *entry = promql_map_put(metrics, name);
            if (entry->value == NULL) {
                entry->value = sql_new(a, 1, sizeof(struct sql_list));
            }
            sql_list_add(a, entry->value, description);
        }
    }
    promql_scan_close(&scan);
}

/* Writes up to 'limit' descriptions of a metric, newest first. */
static void put_descriptions(struct json_writer *j, const struct sql_list *all, size_t limit)
{
    json_begin_array(j);
    for (uint32_t i = 0; i < all->count && i < limit; i++) {
        const struct bytes *description = all->items[all->count - 1 - i];
        json_begin_object(j);
        for (size_t field = TYPE; field < FIELD_COUNT; field++) {
            json_key(j, fields[field]);
            json_text(j, description[field].size > 0 ? description[field] : bytes_str(""));
        }
        json_end(j);
    }
    json_end(j);
}

void promql_serve_metadata(struct promql_exchange *x)
{
    const char *given = promql_parameter(x, "limit");
    size_t limit = given != NULL && given[0] == '-' ? SIZE_MAX : promql_limit_parameter(x, "limit");
    size_t limit_per_metric = promql_limit_parameter(x, "limit_per_metric");
    const char *wanted = promql_parameter(x, "metric");
    x->parameter = NULL;
    struct promql_map metrics = {.arena = x->arena};
    /* Called only to check the user's rights, even if no metadata table exists. */
    promql_find_samples(x->arena->context, PROMQL_FLOATS);
    const struct table *t = promql_find_table(x->arena->context, METRIC_METADATA_TABLE);
    if (t != NULL) {
        read_metadata(&metrics, t, wanted);
    }
    sort_texts(&metrics);
    promql_truncate(x, &metrics.entries, limit);
    json_begin_object(&x->json);
    for (uint32_t i = 0; i < metrics.entries.count; i++) {
        json_key_text(&x->json, promql_map_at(&metrics, i)->key);
        put_descriptions(&x->json, promql_map_at(&metrics, i)->value, limit_per_metric);
    }
    json_end(&x->json);
}
