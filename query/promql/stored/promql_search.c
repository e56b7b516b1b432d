/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the series that fit the matchers of a selector.
 *
 * The label index gives candidates. Those that are known to have no samples in the period are
 * dropped, and each of the others is tested against all matchers. */
#include "promql/stored/promql_history.h"
#include "sql/executor/scan/scans.h"
#include "sql/functions/text/sql_chars.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/metrics/label_search.h"
#include "tsdb/view.h"

#include <stdlib.h>

#include "base/fast_path.h"
#include "sql/core/sql_stop.h"

enum {
    STEP_SERIES = 256,
    /* A regex can test this many label values in the time it takes to test one series. */
    VALUES_PER_SERIES = 4,
    /* This many positions of an index can be skipped in the time it takes to test one series. */
    POSITIONS_PER_SERIES = 256,
    USUAL_LABEL_COUNT = 8,
    WORD_BITS = 64,
    USUAL_KEY_SIZE = 160,
    ORDERED_SERIES_MIN = 32, /* sorting fewer series by VGroup gains nothing */
    /* Series sorted by VGroup at a time, so that they stay in the CPU cache. */
    ORDERED_SERIES_MAX = 512,
};

struct searcher {
    bool keeps_series;
    const struct promql_search *search;
    enum promql_table table;
    /* Rules out series without rows in the period; also holds the table and its read view. */
    struct series_gaps gaps;
    bool uses_gaps;
    struct label_search candidates;
    const uint64_t *allowed; /* for a list of items: a bit for each position that may match */
    size_t places[METRIC_TAG_COUNT];
    /* Grouped by the tag that stores the matched label. */
    struct sql_list matchers[METRIC_TAG_COUNT];
    struct bytes last[METRIC_TAG_LABELS]; /* the value of each tag that was tested last */
    bool last_fits[METRIC_TAG_LABELS];
    struct metric_labels labels;
    struct sql_arena arena;
    struct sql_arena scratch;
};

static void release(void *searcher)
{
    struct searcher *s = searcher;
    metric_labels_deinit(&s->labels);
    label_search_reset(&s->candidates);
}

/* --- testing candidates --- */

/* Whether a tag value satisfies its matchers. The last result is cached, because adjacent series
 * often come from the same scrape target. */
static bool tag_fits(struct searcher *s, size_t tag, struct bytes value)
{
    if (s->last[tag].data == NULL || !bytes_equal(s->last[tag], value)) {
        s->last[tag] = value;
        s->last_fits[tag] = true;
        for (uint32_t i = 0; i < s->matchers[tag].count && s->last_fits[tag]; i++) {
            s->last_fits[tag] = promql_matches(s->matchers[tag].items[i], value);
        }
    }
    return s->last_fits[tag];
}

/* Whether a series with invalid labels could match the selector. Only then does it make the query
 * fail. */
static bool may_fit(struct searcher *s, const struct bytes tags[METRIC_TAG_COUNT])
{
    struct sql_list matchers = s->matchers[METRIC_TAG_LABELS];
    struct bytes json = tags[METRIC_TAG_LABELS];
    for (size_t tag = 0; tag < METRIC_TAG_LABELS; tag++) {
        if (!tag_fits(s, tag, tags[tag])) {
            return false;
        }
    }
    for (uint32_t i = 0; i < matchers.count && json.size > 0; i++) {
        const struct promql_matcher *m = matchers.items[i];
        if (m->is_equality && m->values[0].size > 0 &&
            sql_chars_find(json, 0, m->values[0]) == SQL_NOT_FOUND &&
            memchr(json.data, '\\', json.size) == NULL) {
            return false;
        }
    }
    return true;
}

/* Reads the standard metric tags of a series. Returns false if it also has an empty or extra tag,
 * which adds no label. */
static bool read_tags(const struct searcher *s, const struct series *series,
                      struct bytes tags[METRIC_TAG_COUNT])
{
    struct cursor c = cursor_of(series_tags(series, s->gaps.view->index));
    uint32_t id = 0;
    bool is_plain = true;
    for (struct bytes value; tags_next(&c, &id, &value);) {
        size_t tag = 0;
        while (tag < METRIC_TAG_COUNT && s->gaps.table->tags[s->places[tag]].id != id) {
            tag++;
        }
        if (tag < METRIC_TAG_COUNT && value.size > 0) {
            tags[tag] = value;
        } else {
            is_plain = false;
        }
    }
    return is_plain;
}

/* Whether the matchers of 'tag' must be tested on the JSON tag 'labels'. A label whose dedicated
 * tag is empty may be stored there. */
static bool is_for_json(const struct bytes tags[METRIC_TAG_COUNT], size_t tag)
{
    return tag == METRIC_TAG_LABELS || tags[tag].size == 0;
}

static bool labels_fit(struct sql_list matchers, struct bytes labels)
{
    for (uint32_t i = 0; i < matchers.count; i++) {
        const struct promql_matcher *m = matchers.items[i];
        if (!promql_matches(m, promql_labels_get(labels, m->name))) {
            return false;
        }
    }
    return true;
}

static bool has_rows(const struct searcher *s, const struct series *series)
{
    struct promql_scan scan;
    bool has = false;
    promql_scan_open(&scan, s->search->context, s->gaps.table,
                     (struct tsdb_query){.series = &series, .series_count = 1, .newest = true},
                     (struct promql_period){-PROMQL_LIMIT_TIME_MS, PROMQL_LIMIT_TIME_MS});
    while (!has && promql_scan_next(&scan)) {
        has = scan.batch->row_count > 0;
    }
    promql_scan_close(&scan);
    return has;
}

/* Parses labels that may not be in canonical form. Invalid labels fail the query if it could select
 * the series. Otherwise they make this return false. */
static bool parse_labels(struct searcher *s, const struct bytes tags[METRIC_TAG_COUNT],
                         struct promql_stored *found)
{
    struct err e;
    bool was_paused = sql_guard_pause();
    enum err_code code = metric_labels_from_tags(&s->labels, tags, &e);
    sql_guard_resume(was_paused);
    if (code == ERR_OK) {
        found->labels = promql_labels_pack(&s->scratch, &s->labels);
        return true;
    }
    if (may_fit(s, tags) && has_rows(s, found->series)) {
        promql_fail(s->search->context, SQLSTATE_INVALID_PARAMETER_VALUE,
                    "a series of metric %s in table \"%s\" has invalid labels: %s; delete its rows",
                    promql_quote(&s->scratch, tags[METRIC_TAG_NAME]), s->gaps.table->name, e.text);
    }
    return false;
}

/* Makes a matching ended series last. Returns false if the caller has no use for it. */
static bool keep_ended(struct searcher *s, struct promql_stored *found)
{
    if (s->search->items != NULL && s->search->items->settles(s->search->self, found)) {
        return false;
    }
    struct err e;
    bool was_paused = sql_guard_pause();
    if (view_keep_series(s->gaps.view, s->gaps.table->series, &found->series, &e) != ERR_OK) {
        sql_fail_with(s->search->context, &e);
    }
    sql_guard_resume(was_paused);
    promql_check(s->search->context);
    return true;
}

static void examine(struct searcher *s, const struct series *series, uint32_t position)
{
    struct bytes tags[METRIC_TAG_COUNT] = {0};
    bool has_plain_tags = read_tags(s, series, tags);
    for (size_t tag = 0; tag < METRIC_TAG_LABELS; tag++) {
        if (s->matchers[tag].count > 0 && !is_for_json(tags, tag) && !tag_fits(s, tag, tags[tag])) {
            return;
        }
    }
    struct promql_stored found = {
        .series = series, .position = position, .table = s->table, .vgroup = series->vgroup};
    found.is_plain =
        has_plain_tags && promql_labels_of_plain_tags(&s->scratch, tags, &found.labels);
    if (!found.is_plain && !parse_labels(s, tags, &found)) {
        return;
    }
    for (size_t tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        if (is_for_json(tags, tag) && !labels_fit(s->matchers[tag], found.labels)) {
            return;
        }
    }
    if (position != SERIES_GAPS_NO_POSITION || !s->keeps_series || keep_ended(s, &found)) {
        s->search->visit(s->search->self, &found);
    }
}

/* Tests up to STEP_SERIES candidates, starting at 'first'. */
static void examine_step(struct searcher *s, size_t first)
{
    uint32_t positions[STEP_SERIES];
    const struct series *series[STEP_SERIES];
    size_t count = 0;
    for (; count < STEP_SERIES && first + count < s->candidates.count; count++) {
        positions[count] = (uint32_t)label_search_position(&s->candidates, first + count);
    }
    sql_charge(count * SQL_WORK_STEP);
    count = s->uses_gaps ? series_gaps_filter(&s->gaps, positions, count) : count;
    label_search_fetch(&s->candidates, positions, count, series);
    for (size_t i = 0; i < count; i++) {
        series_prefetch(series[i], USUAL_KEY_SIZE);
    }
    for (size_t i = 0; i < count; i++) {
        examine(s, series[i], positions[i]);
    }
    sql_arena_reset(&s->scratch);
}

static void examine_all(struct searcher *s)
{
    for (size_t at = 0; at < s->candidates.count; at += STEP_SERIES) {
        examine_step(s, at);
    }
    label_search_reset(&s->candidates);
}

/* --- the label index --- */

/* Returns the label index of a tag, or NULL if it is not a primary tag. */
static struct label_index *index_of(const struct searcher *s, enum metric_tag tag)
{
    bool was_paused = sql_guard_pause();
    struct label_index *x =
        label_search_index(&s->candidates, s->places[tag], tag == METRIC_TAG_LABELS);
    sql_guard_resume(was_paused);
    promql_check(s->search->context);
    return x;
}

/* Returns an index that lists all series with the label 'name', or NULL. */
static struct label_index *index_for(const struct searcher *s, struct bytes name)
{
    enum metric_tag tag = metric_tag_of(name);
    struct label_index *x = index_of(s, tag);
    if (x == NULL || tag == METRIC_TAG_LABELS || !label_index_has_empty_tags(x)) {
        return x;
    }
    const struct label_index *json = index_of(s, METRIC_TAG_LABELS);
    return json != NULL && label_index_find_name(json, name) == NULL ? x : NULL;
}

static struct bytes name_in_index(struct bytes name)
{
    return metric_tag_of(name) == METRIC_TAG_LABELS ? name : (struct bytes){0};
}

static void narrow(struct searcher *s, struct label_term *terms, size_t count)
{
    bool was_paused = sql_guard_pause();
    label_search_narrow(&s->candidates, terms, count);
    sql_guard_resume(was_paused);
    promql_check(s->search->context);
}

static void narrow_by_lists(struct searcher *s)
{
    struct sql_list matchers = s->search->matchers;
    struct label_term *terms = sql_take(&s->arena, matchers.count * sizeof *terms);
    size_t count = 0;
    for (uint32_t i = 0; i < matchers.count; i++) {
        const struct promql_matcher *m = matchers.items[i];
        struct label_index *x = promql_is_list(m) ? index_for(s, m->name) : NULL;
        if (x != NULL) {
            terms[count++] =
                label_term_of(x, name_in_index(m->name), m->values, m->value_count,
                              sql_take(&s->arena, (m->value_count + 1) * sizeof(void *)));
        }
    }
    narrow(s, terms, count);
}

static const struct label_value *newest_value(const struct label_name *n)
{
    return n != NULL ? atomic_load(&n->newest) : NULL;
}

/* Returns the indexed values of label 'n' that satisfy 'm', or all of them if 'm' is NULL. 'n' may
 * be NULL. */
static struct label_term find_values(struct searcher *s, struct label_index *x,
                                     const struct label_name *n, const struct promql_matcher *m)
{
    const struct label_value *v = newest_value(n);
    size_t count_max = n != NULL ? atomic_load(&n->value_count) : 0;
    struct label_term term = label_term_of(x, (struct bytes){0}, NULL, 0,
                                           sql_take(&s->arena, (count_max + 1) * sizeof(void *)));
    for (; v != NULL; v = v->older) {
        if (m == NULL || promql_matches(m, v->text)) {
            term.values[term.value_count++] = v;
        }
    }
    return term;
}

/* Tests each value of the label once, if that is less work than to test each candidate. A matcher
 * such as pod!="" seldom rules out many series of one metric. */
static void narrow_by_values(struct searcher *s, const struct promql_matcher *m)
{
    bool is_selective = m->pattern != NULL || m->prefix.size > 0 || s->candidates.positions == NULL;
    if (promql_is_list(m) || !is_selective || promql_matches(m, bytes_str(""))) {
        return;
    }
    struct label_index *x = index_for(s, m->name);
    if (x == NULL) {
        return;
    }
    const struct label_name *n = label_index_find_name(x, name_in_index(m->name));
    if (n == NULL || atomic_load(&n->value_count) / VALUES_PER_SERIES < s->candidates.count) {
        struct label_term term = find_values(s, x, n, m);
        narrow(s, &term, 1);
    }
}

/* --- lists of names and values --- */

/* Visits series of each value, in rounds, until the caller has listed the value or its name. */
static void walk_values(struct searcher *s, struct label_sampling sampling, struct bytes name)
{
    const struct promql_items *items = s->search->items;
    for (; sampling.walk_count > 0; sampling.series_max *= PROMQL_ROUND_GROWTH) {
        label_search_sample(&s->candidates, &sampling);
        examine_all(s);
        size_t kept = 0;
        for (size_t i = 0; i < sampling.walk_count; i++) {
            const struct label_walk w = sampling.walks[i];
            if (w.left > 0 &&
                items->lacks(s->search->self, items->are_names ? name : w.value->text)) {
                sampling.walks[kept++] = w;
            }
        }
        sampling.walk_count = kept;
    }
}

/* Walks the values of a label in growing batches, because any of them is enough to list its name. */
static void find_items(struct searcher *s, struct label_index *x, const struct label_name *n,
                       struct bytes name)
{
    const struct promql_items *items = s->search->items;
    const struct label_value *v = newest_value(n);
    size_t count_max = items->are_names ? 1 : atomic_load(&n->value_count);
    for (; v != NULL && (!items->are_names || items->lacks(s->search->self, name));
         count_max *= 2) {
        struct label_walk *walks = sql_take(&s->arena, count_max * sizeof *walks);
        size_t count = 0;
        for (; v != NULL && count < count_max; v = v->older) {
            walks[count++] = (struct label_walk){v, SIZE_MAX};
        }
        walk_values(s, (struct label_sampling){x, walks, count, 1, s->allowed}, name);
    }
}

static bool may_have_items(const struct promql_items *items, enum metric_tag tag)
{
    return items->are_names || tag == METRIC_TAG_LABELS || tag == metric_tag_of(items->name);
}

/* Whether the indexes can list the items with less work than a test of each candidate. */
static bool prefers_indexes(const struct searcher *s)
{
    const struct promql_items *items = s->search->items;
    size_t value_count = 0;
    for (enum metric_tag tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        if (may_have_items(items, tag) && !s->gaps.table->tags[s->places[tag]].primary) {
            return false;
        }
    }
    size_t position_count =
        s->candidates.visible_count * (items->are_names ? USUAL_LABEL_COUNT : 1);
    if (s->candidates.count <= position_count / POSITIONS_PER_SERIES) {
        return false;
    }
    if (!items->are_names) {
        const struct label_name *n = label_index_find_name(index_of(s, metric_tag_of(items->name)),
                                                           name_in_index(items->name));
        value_count = n != NULL ? atomic_load(&n->value_count) : 0;
    }
    return value_count < s->candidates.count;
}

/* Turns the candidates into the bitmap s->allowed. */
static void allow_candidates(struct searcher *s)
{
    const uint32_t *positions = s->candidates.positions;
    size_t word_count = (s->candidates.visible_count / WORD_BITS) + 1;
    uint64_t *words = positions != NULL ? sql_new(&s->arena, word_count, sizeof *words) : NULL;
    for (size_t i = 0; words != NULL && i < s->candidates.count; i++) {
        words[positions[i] / WORD_BITS] |= UINT64_C(1) << (positions[i] % WORD_BITS);
    }
    s->allowed = words;
    label_search_reset(&s->candidates);
}

/* Lists label names or values from the label indexes. The tag
 * 'labels' is always searched, because SQL may have stored any label there. */
static void list_items(struct searcher *s)
{
    allow_candidates(s);
    const struct promql_items *items = s->search->items;
    for (enum metric_tag tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        if (!may_have_items(items, tag)) {
            continue;
        }
        struct label_index *x = index_of(s, tag);
        struct label_term malformed = find_values(s, x, NULL, NULL);
        narrow(s, &malformed, 1);
        examine_all(s);
        for (const struct label_name *n = label_index_newest_name(x); n != NULL; n = n->older) {
            struct bytes name =
                tag == METRIC_TAG_LABELS ? n->text : bytes_str(metric_tag_name(tag));
            if (items->are_names || bytes_equal(name, items->name)) {
                find_items(s, x, n, name);
            }
        }
    }
}

/* --- the search --- */

static void examine_ended(void *searcher, const struct series *series)
{
    struct searcher *s = searcher;
    sql_charge(SQL_WORK_STEP);
    examine(s, series, SERIES_GAPS_NO_POSITION);
    memset(s->last, 0, sizeof s->last); /* the values point into the scan's page */
    sql_arena_reset(&s->scratch);
}

static void search_table(struct searcher *s, const struct table *t)
{
    const struct promql_search *search = s->search;
    struct sql_context *c = search->context;
    s->gaps = promql_gaps_of(c, t, search->period);
    t = s->gaps.table;
    for (enum metric_tag tag = 0; tag < METRIC_TAG_COUNT; tag++) {
        s->places[tag] = promql_find_tag(c, t, metric_tag_name(tag));
    }
    /* With frozen buckets, a series without rows in the period may still have samples, so it cannot
     * be skipped. */
    s->uses_gaps =
        !promql_has_frozen(c, t, search->period) && fast_path_take(FAST_PATH_SERIES_GAPS);
    promql_search_ended(
        &(struct promql_ended_search){search, s->table, &s->gaps, s->places, examine_ended, s});
    label_search_init(&s->candidates, t, s->gaps.view->index, sql_scan_stop(c));
    narrow_by_lists(s);
    for (uint32_t i = 0; i < search->matchers.count; i++) {
        narrow_by_values(s, search->matchers.items[i]);
    }
    if (search->items != NULL && prefers_indexes(s) && fast_path_take(FAST_PATH_LABEL_WALKS)) {
        list_items(s);
    } else {
        examine_all(s);
    }
}

static void search_tables(const struct promql_search *search, bool keeps_series)
{
    struct sql_context *c = search->context;
    struct searcher s = {.search = search,
                         .keeps_series = keeps_series,
                         .arena = {.context = c},
                         .scratch = {.context = c}};
    struct sql_undo undo = {.release = release, .object = &s};
    sql_undo_push(&undo);
    for (uint32_t i = 0; i < search->matchers.count; i++) {
        struct promql_matcher *m = search->matchers.items[i];
        sql_list_add(&s.arena, &s.matchers[metric_tag_of(m->name)], m);
    }
    for (s.table = 0; s.table < PROMQL_TABLE_COUNT; s.table++) {
        const struct table *t = promql_find_samples(c, s.table);
        if (t != NULL) {
            search_table(&s, t);
        }
    }
    promql_check(c); /* a regular expression may have raised an error */
    sql_undo_pop(&undo);
    release(&s);
    sql_arena_deinit(&s.arena);
    sql_arena_deinit(&s.scratch);
}

void promql_search(const struct promql_search *search)
{
    search_tables(search, true);
}

void promql_search_in_passing(const struct promql_search *search)
{
    search_tables(search, false);
}

struct selection {
    struct sql_arena *arena;
    struct sql_list all;
    bool may_have_twins;
    bool has_ended;
};

static void add_to_selection(void *self, const struct promql_stored *found)
{
    struct selection *s = self;
    struct promql_stored *stored = sql_take(s->arena, sizeof *stored);
    *stored = *found;
    stored->labels = promql_copy(s->arena, found->labels);
    sql_list_add(s->arena, &s->all, stored);
    const struct promql_stored *first = s->all.items[0];
    s->has_ended |= found->position == SERIES_GAPS_NO_POSITION;
    s->may_have_twins |= !found->is_plain || found->table != first->table;
}

static int compare_ages(const void *a, const void *b)
{
    const struct promql_stored *x = *(void *const *)a;
    const struct promql_stored *y = *(void *const *)b;
    if (x->table != y->table) {
        return x->table < y->table ? -1 : 1;
    }
    return x->series->id < y->series->id ? -1 : x->series->id > y->series->id;
}

static void link_twins(struct sql_context *c, struct sql_list *all)
{
    struct sql_arena arena = {.context = c};
    struct promql_map by_labels = {.arena = &arena};
    for (uint32_t i = 0; i < all->count; i++) {
        struct promql_stored *stored = all->items[i];
        struct promql_entry *entry = promql_map_put(&by_labels, stored->labels);
        stored->twin = entry->value;
        entry->value = stored;
    }
    all->count = by_labels.entries.count;
    for (uint32_t i = 0; i < all->count; i++) {
        all->items[i] = promql_map_at(&by_labels, i)->value;
    }
    sql_arena_deinit(&arena);
}

/* Sorts series by VGroup for locality. A scan caches the index pages and blocks of its previous
 * series, and each VGroup has its own parts. */
static void order_by_vgroup(void **items, size_t count)
{
    void *copy[ORDERED_SERIES_MAX];
    size_t starts[VGROUP_COUNT + 1] = {0};
    for (size_t i = 0; i < count; i++) {
        copy[i] = items[i];
        starts[((const struct promql_stored *)copy[i])->vgroup + 1]++;
    }
    for (size_t vgroup = 1; vgroup < VGROUP_COUNT; vgroup++) {
        starts[vgroup] += starts[vgroup - 1];
    }
    for (size_t i = 0; i < count; i++) {
        items[starts[((const struct promql_stored *)copy[i])->vgroup]++] = copy[i];
    }
}

struct sql_list promql_select(struct sql_arena *a, struct sql_list matchers,
                              struct promql_period period)
{
    struct selection s = {.arena = a};
    promql_search(
        &(struct promql_search){a->context, matchers, period, add_to_selection, &s, NULL});
    if (s.has_ended) {
        qsort(s.all.items, s.all.count, sizeof(void *), compare_ages);
    }
    if (s.may_have_twins) {
        link_twins(a->context, &s.all);
    }
    for (size_t at = 0; at + ORDERED_SERIES_MIN <= s.all.count; at += ORDERED_SERIES_MAX) {
        size_t left = s.all.count - at;
        order_by_vgroup(s.all.items + at, left < ORDERED_SERIES_MAX ? left : ORDERED_SERIES_MAX);
    }
    return s.all;
}
