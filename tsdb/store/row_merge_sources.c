/* SPDX-License-Identifier: Apache-2.0 */
/* Sets up a merge of rows (row_merge.h): its time range, its tombstones, and the memtables and
 * parts that it reads. */
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/store/part_summary.h"
#include "tsdb/store/row_merge_state.h"

/* When a cold part's summary must be fetched, the summaries of this many further parts are
 * prefetched. */
enum { SUMMARIES_AHEAD = 3 };

struct row_merge *row_merge_new(const struct row_range *range)
{
    struct row_merge *m = mem_zalloc(sizeof *m);
    m->range = *range;
    m->keeps_all = table_traits(range->table)->keeps_equal_times;
    if (m->range.from < range->table->time_floor) {
        m->range.from = range->table->time_floor;
    }
    return m;
}

void row_merge_set_times(struct row_merge *m, int64_t from, int64_t until)
{
    if (!m->narrowed) {
        m->narrowed = true;
        m->from = m->range.from;
        m->until = m->range.until;
    }
    m->range.from = from > m->from ? from : m->from;
    m->range.until = until < m->until ? until : m->until;
}

const struct row_range *row_merge_range(const struct row_merge *m)
{
    return &m->range;
}

void row_merge_keep_last(struct row_merge *m, struct last_rows *l)
{
    m->last_rows = l;
}

void row_merge_expect(struct row_merge *m, bool (*wants)(const void *context, uint64_t series_id),
                      const void *context)
{
    m->ahead.wants = wants;
    m->ahead.context = context;
}

void row_merge_stop_at_blocks(struct row_merge *m)
{
    m->stops_at_blocks = true;
}

void row_merge_stop_at_runs(struct row_merge *m)
{
    m->stops_at_runs = true;
}

void row_merge_lend_scratch(struct row_merge *m, struct part_source *reader)
{
    if (m->reader != NULL) {
        m->scratch = m->reader->scratch;
        m->reader->scratch = (struct buf){0};
    }
    if (reader != NULL) {
        reader->scratch = m->scratch;
        m->scratch = (struct buf){0};
    }
    m->reader = reader;
}

static void end_source(struct source *s)
{
    if (!s->is_part) {
        memory_source_deinit(&s->memory);
    } else if (!s->keeps) {
        part_source_release(&s->part);
    }
    rows_clear(&s->head);
    s->at = 0;
}

void row_merge_begin(struct row_merge *m)
{
    row_merge_lend_scratch(m, NULL);
    for (size_t i = 0; i < m->count; i++) {
        end_source(m->sources[i]);
    }
    m->count = 0;
    m->begun = false;
    m->ahead.part_count = 0;
    m->hidden_count = 0;
    m->tombstones.count = 0;
}

void row_merge_hide(struct row_merge *m, const struct tombstones *t, uint64_t series_id)
{
    CHECK(m->count == 0);
    row_tombstones_find(tombstones_of_rows(t), series_id, &m->tombstones);
    size_t count = tombstones_count(t);
    if (count > 0) {
        m->hidden = mem_grow(m->hidden, &m->hidden_capacity, count, sizeof *m->hidden);
        m->hidden_count = tombstones_find(t, m->range.table->id, series_id, m->hidden);
    }
}

void row_merge_close(struct row_merge *m)
{
    if (m == NULL) {
        return;
    }
    row_merge_begin(m);
    for (size_t i = 0; i < m->kept; i++) {
        rows_deinit(&m->sources[i]->head);
        part_source_deinit(&m->sources[i]->part);
        mem_free(m->sources[i]);
    }
    buf_deinit(&m->scratch);
    buf_deinit(&m->kept_rows);
    mem_free(m->sources);
    mem_free(m->hidden);
    mem_free(m);
}

static struct source *add_source(struct row_merge *m, bool is_part)
{
    if (m->count == m->kept) {
        m->sources = mem_grow(m->sources, &m->capacity, m->kept + 1, sizeof(struct source *));
        struct source *s = mem_zalloc(sizeof *s);
        rows_init(&s->head, m->range.table, m->range.places, m->range.place_count);
        s->keeps = m->kept < KEEPING_SOURCES_MAX;
        s->position = m->kept;
        m->sources[m->kept++] = s;
    }
    struct source *s = m->sources[m->count++];
    s->is_part = is_part;
    s->beneath = false;
    s->rule = DEDUP_OVERRIDE;
    s->unopened = NULL;
    s->ended = false;
    s->waits = false;
    s->at = 0;
    return s;
}

void row_merge_add_memory(struct row_merge *m, const struct memory_series *series, uint64_t index)
{
    struct source *s = add_source(m, false);
    struct memory_range range = {
        .index = index,
        .from = m->range.from,
        .until = m->range.until,
        .hidden = m->hidden,
        .hidden_count = m->hidden_count,
        .tombstones = m->tombstones.count > 0 ? &m->tombstones : NULL,
    };
    s->rule = series->rule;
    memory_source_init(&s->memory, series, &range);
}

static void open_part(struct row_merge *m, struct source *s, struct part *part)
{
    const struct part_range range = {m->range.table->id, s->series_id, m->range.from,
                                     m->range.until};
    part_source_move(&s->part, part, &range);
    s->part.last_rows = m->last_rows;
    s->part.ahead = &m->ahead;
}

void row_merge_open_cold(struct row_merge *m, struct source *s)
{
    bool is_held = s->part.summary != NULL && s->part.part == s->unopened;
    size_t ahead = !is_held && part_summary_plan(s->unopened) ? SUMMARIES_AHEAD : 0;
    for (size_t i = 1; i <= ahead && i <= s->position; i++) {
        const struct part *next = m->sources[s->position - i]->unopened;
        if (next != NULL) {
            (void)part_summary_plan(next);
        }
    }
    open_part(m, s, s->unopened);
    s->unopened = NULL;
    s->waits = false;
}

/* Adds a part as a source. Returns NULL if it has no rows of the table in the time range. */
static struct source *add_part(struct row_merge *m, struct part *part, uint64_t series_id)
{
    const struct extent *x = extents_find(part_extents(part), m->range.table->id);
    if (x == NULL || x->time_last < m->range.from || x->time_first > m->range.until) {
        return NULL;
    }
    struct source *s = add_source(m, true);
    s->series_id = series_id;
    if (part_is_cold(part)) {
        s->unopened = part;
        s->waits = true;
        s->begins = x->time_first > m->range.from ? x->time_first : m->range.from;
        m->ahead.part_count++;
    } else {
        open_part(m, s, part);
    }
    return s;
}

void row_merge_add_part(struct row_merge *m, struct part *part, uint64_t series_id)
{
    (void)add_part(m, part, series_id);
}

void row_merge_add_beneath(struct row_merge *m, struct part *part, uint64_t series_id)
{
    struct source *s = add_part(m, part, series_id);
    if (s != NULL && s->unopened != NULL) {
        row_merge_open_cold(m, s);
    }
    if (s != NULL) {
        s->beneath = true;
    }
}
