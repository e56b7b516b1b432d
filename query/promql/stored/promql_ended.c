/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the candidates of a search among the woken and ended series.
 *
 * One metric is one range of an ended file. Within that range, the indexes of ended_labels.h give a
 * bitmap of the records that fit the other matchers, and only their pages are read. */
#include "promql/stored/promql_stored.h"
#include "tsdb/metrics/ended_labels.h"
#include "tsdb/rollup/rollup_state.h"

enum { WORD_BITS = 64, SKIPPED_RECORDS_MAX = 16 };

struct finder {
    struct promql_ended_search request;
    struct series_choice choice;
    const struct promql_matcher *matchers[ENDED_LABELS_MAX];
    size_t matcher_count;
    struct ended_labels labels; /* one for each of those matchers, and then one for the items */
    const struct ended_set *ended;
    size_t file;
    size_t word_count; /* of a bitmap of the file's records */
    struct ended_scan scan;
    struct sql_arena arena; /* reset for each file */
    struct sql_arena scratch;
};

static void release(void *finder)
{
    struct finder *f = finder;
    (void)!ended_scan_end(&f->scan, NULL);
    ended_labels_release(&f->labels);
}

/* --- reading records --- */

static void begin_scan(struct finder *f)
{
    bool was_paused = sql_guard_pause();
    ended_scan_init(&f->scan, f->request.gaps->view, f->request.gaps->table, f->choice);
    sql_guard_resume(was_paused);
}

static void end_scan(struct finder *f)
{
    struct err e;
    if (ended_scan_end(&f->scan, &e) != ERR_OK) {
        sql_fail_with(f->arena.context, &e);
    }
    promql_check(f->arena.context);
}

static void examine_rest(struct finder *f)
{
    bool was_paused = sql_guard_pause();
    for (const struct series *s; (s = ended_scan_next(&f->scan)) != NULL;) {
        sql_guard_resume(was_paused);
        f->request.examine(f->request.self, s);
        was_paused = sql_guard_pause();
    }
    sql_guard_resume(was_paused);
    end_scan(f);
}

static void examine_marked(struct finder *f, const uint64_t *marks)
{
    struct ended_place place = {0};
    begin_scan(f);
    ended_scan_keep_to(&f->scan, f->file);
    for (size_t i = 0; i < f->word_count; i++) {
        for (uint64_t word = marks[i]; word != 0; word &= word - 1) {
            uint32_t record = (uint32_t)(i * WORD_BITS) + (uint32_t)__builtin_ctzll(word);
            ended_label_locate(f->labels.indexes[0], record, &place);
            bool was_paused = sql_guard_pause();
            const struct series *s = ended_scan_fetch(&f->scan, place);
            sql_guard_resume(was_paused);
            if (s != NULL) {
                f->request.examine(f->request.self, s);
            }
        }
    }
    end_scan(f);
}

/* --- choosing records --- */

struct marking {
    const struct ended_label *index;
    const uint64_t *allowed; /* NULL: all records */
    uint64_t *marks;
};

static inline bool is_allowed(const uint64_t *allowed, uint32_t record)
{
    return allowed == NULL || (allowed[record / WORD_BITS] >> (record % WORD_BITS) & 1) != 0;
}

/* Marks up to 'count' allowed records of a value, from 'record' down. Returns the next, or 0. */
static uint32_t mark(const struct marking *m, uint32_t record, size_t count)
{
    for (; record > 0 && count > 0; record = m->index->before[record]) {
        if (is_allowed(m->allowed, record)) {
            m->marks[record / WORD_BITS] |= UINT64_C(1) << (record % WORD_BITS);
            count--;
        }
    }
    return record;
}

/* Records with invalid labels are always marked, because they may make the query fail. */
static struct marking begin_marking(struct finder *f, size_t label, const uint64_t *allowed)
{
    const struct marking m = {f->labels.indexes[label], allowed,
                              sql_new(&f->arena, f->word_count, sizeof *m.marks)};
    PROMQL_ASSERT(f->arena.context, m.index->record_count == f->labels.indexes[0]->record_count);
    mark(&m, m.index->malformed.last, SIZE_MAX);
    return m;
}

static const struct ended_value *value_at(const struct ended_label *x, size_t i)
{
    if (i + SERIES_PREFETCH_DISTANCE < x->values.count) {
        __builtin_prefetch(&x->sorted[i + SERIES_PREFETCH_DISTANCE]->time_last);
    }
    return x->sorted[i];
}

static bool is_in_period(const struct finder *f, const struct ended_value *v)
{
    return v->time_last >= f->choice.bounds.time_first &&
           v->time_first <= f->choice.bounds.time_last;
}

static const uint64_t *narrow(struct finder *f, size_t label, const uint64_t *allowed)
{
    const struct promql_matcher *matcher = f->matchers[label];
    const struct marking m = begin_marking(f, label, allowed);
    if (promql_is_list(matcher)) {
        for (size_t i = 0; i < matcher->value_count; i++) {
            const struct ended_value *v = ended_label_find(m.index, matcher->values[i]);
            mark(&m, v != NULL ? v->last : 0, SIZE_MAX);
        }
        return m.marks;
    }
    for (size_t i = 0; i < m.index->values.count; i++) {
        const struct ended_value *v = value_at(m.index, i);
        if (is_in_period(f, v) && promql_matches(matcher, v->text)) {
            mark(&m, v->last, SIZE_MAX);
        }
    }
    return m.marks;
}

static bool adds_item(const struct promql_search *search, struct bytes text)
{
    if (!search->items->are_names) {
        return search->items->lacks(search->self, text);
    }
    bool adds = false;
    while (text.size > 0 && !adds) {
        adds = search->items->lacks(search->self, promql_labels_take(&text));
    }
    return adds;
}

/* Tries to list a value by its newest series without reading a page. The indexes and the choice of
 * metrics must then have tested every matcher. */
static bool settles_unread(struct finder *f, const struct ended_value *v, const uint64_t *allowed)
{
    const struct promql_search *search = f->request.search;
    size_t tested_count = f->matcher_count + (f->choice.value_count > 0 ? 1 : 0);
    if (search->items->are_names || tested_count < search->matchers.count ||
        !is_allowed(allowed, v->newest) ||
        id_list_has_between(&f->ended->files[f->file].dead, v->series_id, v->series_id)) {
        return false;
    }
    const struct series series = {
        .id = v->series_id, .hash = v->series_hash, .vgroup = series_vgroup(v->series_hash) & 7};
    sql_arena_reset(&f->scratch);
    const struct promql_stored stored = {
        promql_labels_set(&f->scratch, bytes_str(""), search->items->name, v->text), &series,
        .table = f->request.table};
    return search->items->settles(search->self, &stored);
}

struct walk {
    struct bytes text;
    uint32_t record; /* the next one of the value */
};

/* Skips some records of a value that the matchers exclude, which costs less than to look the value
 * up among the listed ones. Returns the next record, or 0. */
static uint32_t skip_excluded(const struct marking *m, uint32_t record)
{
    for (int i = 0; i < SKIPPED_RECORDS_MAX && record > 0 && !is_allowed(m->allowed, record); i++) {
        record = m->index->before[record];
    }
    return record;
}

/* Examines records of each value, in rounds, until the caller has listed it. */
static void find_items(struct finder *f, const uint64_t *allowed)
{
    const struct marking m = begin_marking(f, f->matcher_count, allowed);
    struct walk *walks = sql_take(&f->arena, m.index->values.count * sizeof *walks);
    size_t count = 0;
    for (size_t i = 0; i < m.index->values.count; i++) {
        const struct ended_value *v = value_at(m.index, i);
        uint32_t record = is_in_period(f, v) ? skip_excluded(&m, v->last) : 0;
        if (record > 0 && !settles_unread(f, v, allowed)) {
            walks[count++] = (struct walk){v->text, record};
        }
    }
    for (size_t tried = 1; tried == 1 || count > 0; tried *= PROMQL_ROUND_GROWTH) {
        size_t kept = 0;
        for (size_t i = 0; i < count; i++) {
            if (adds_item(f->request.search, walks[i].text)) {
                walks[kept] = (struct walk){walks[i].text, mark(&m, walks[i].record, tried)};
                kept += walks[kept].record > 0;
            }
        }
        count = kept;
        examine_marked(f, m.marks);
        memset(m.marks, 0, f->word_count * sizeof *m.marks);
    }
}

static void search_file(struct finder *f)
{
    begin_scan(f);
    ended_scan_keep_to(&f->scan, f->file);
    if (!ended_scan_reads_files(&f->scan)) {
        end_scan(f);
        return;
    }
    struct err e;
    bool was_paused = sql_guard_pause();
    if (ended_labels_load(&f->labels, &f->scan, &e) != ERR_OK) {
        sql_fail_with(f->arena.context, &e);
    }
    sql_guard_resume(was_paused);
    promql_check(f->arena.context);
    f->word_count = (f->labels.indexes[0]->record_count / WORD_BITS) + 1;
    const uint64_t *allowed = NULL;
    for (size_t i = 0; i < f->matcher_count; i++) {
        allowed = narrow(f, i, allowed);
    }
    if (f->labels.count > f->matcher_count) {
        find_items(f, allowed);
    } else if (allowed != NULL) {
        examine_marked(f, allowed);
    }
    ended_labels_release(&f->labels);
    sql_arena_reset(&f->arena);
}

/* --- the search --- */

static bool is_selective(const struct promql_matcher *m)
{
    return m->name.size > 0 && (promql_is_list(m) || m->pattern != NULL || m->prefix.size > 0) &&
           !promql_matches(m, bytes_str(""));
}

/* Chooses the ranges of the files and the labels to look up. Returns whether an index helps. */
static bool plan(struct finder *f)
{
    const struct promql_search *search = f->request.search;
    const struct series_gaps *g = f->request.gaps;
    bool are_primary = true;
    for (size_t i = 0; i < METRIC_TAG_COUNT; i++) {
        const struct tag *tag = &g->table->tags[f->request.places[i]];
        f->labels.tag_ids[i] = tag->id;
        are_primary &= tag->primary;
    }
    f->choice = series_between(
        g->from, rollups_last_row_time(g->view->version->rollups, g->table->id, g->until));
    f->choice.tag_id = f->labels.tag_ids[METRIC_TAG_NAME];
    for (uint32_t i = 0; i < search->matchers.count; i++) {
        const struct promql_matcher *m = search->matchers.items[i];
        if (metric_tag_of(m->name) == METRIC_TAG_NAME && promql_is_list(m)) {
            f->choice.values = m->values;
            f->choice.value_count = m->value_count;
        } else if (f->matcher_count + 1 < ENDED_LABELS_MAX && is_selective(m)) {
            f->matchers[f->matcher_count++] = m;
            f->labels.names[f->labels.count++] = m->name;
        }
    }
    const struct promql_items *items = search->items;
    if (items != NULL && (items->are_names || items->name.size > 0)) {
        f->labels.names[f->labels.count++] = items->are_names ? bytes_str("") : items->name;
    }
    return are_primary && f->labels.count > 0;
}

void promql_search_ended(const struct promql_ended_search *request)
{
    struct sql_context *c = request->search->context;
    struct finder f = {.request = *request, .arena = {.context = c}, .scratch = {.context = c}};
    f.ended = series_set_ended(view_series_set(request->gaps->view, request->gaps->table));
    if (f.ended == NULL) {
        return;
    }
    struct sql_undo undo = {.release = release, .object = &f};
    sql_undo_push(&undo);
    bool uses_indexes = plan(&f);
    begin_scan(&f);
    if (uses_indexes) {
        ended_scan_keep_to_woken(&f.scan);
    }
    examine_rest(&f);
    for (; uses_indexes && f.file < f.ended->count; f.file++) {
        search_file(&f);
    }
    sql_undo_pop(&undo);
    sql_arena_deinit(&f.scratch);
    sql_arena_deinit(&f.arena);
}
