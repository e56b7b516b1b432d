/* SPDX-License-Identifier: Apache-2.0 */
/* Caches, for each series, one time range that is known to have no rows. series_gaps.h says when an
 * entry is valid. */
#include "tsdb/metrics/series_gaps.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/view.h"

enum { PAGE_GAPS = 1024, PREFETCHED_COUNT = 64 };

struct gap {
    int64_t from;
    int64_t until;
    uint64_t index;      /* first view index for which the gap is valid; 0: no gap */
    uint64_t generation; /* series.memory_generation when the gap was found */
};

struct gap_table {
    struct series_annex annex; /* must be the first member */
    pthread_mutex_t mutex;
    /* The gaps are valid only for this version, because another may hide different rows. */
    uint64_t table_version;
    struct gap **pages; /* an entry is NULL if its page has no gaps */
    size_t page_count;
};

static void clear(struct gap_table *x)
{
    for (size_t i = 0; i < x->page_count; i++) {
        mem_free(x->pages[i]);
    }
    mem_free((void *)x->pages);
    x->pages = NULL;
    x->page_count = 0;
}

static void close_table(struct series_annex *annex)
{
    struct gap_table *x = (struct gap_table *)annex;
    clear(x);
    (void)pthread_mutex_destroy(&x->mutex);
    mem_free(x);
}

static struct series_annex *open_table(void)
{
    struct gap_table *x = mem_zalloc(sizeof *x);
    int failure = pthread_mutex_init(&x->mutex, NULL);
    CHECK(failure == 0);
    return &x->annex;
}

static struct gap_table *lock(const struct table *t)
{
    static const struct series_annex_type type = {open_table, close_table};
    struct gap_table *x = (struct gap_table *)series_set_annex(t->series, &type, t->id);
    int failure = pthread_mutex_lock(&x->mutex);
    CHECK(failure == 0);
    return x;
}

static void unlock(struct gap_table *x)
{
    int failure = pthread_mutex_unlock(&x->mutex);
    CHECK(failure == 0);
}

static uint64_t generation_of(const struct series *s)
{
    return atomic_load_explicit(&s->memory_generation, memory_order_relaxed);
}

/* --- recording gaps --- */

static struct gap *place_of(struct gap_table *x, size_t position)
{
    size_t page = position / PAGE_GAPS;
    size_t known = x->page_count;
    x->pages = (struct gap **)mem_grow((void *)x->pages, &x->page_count, page + 1, sizeof(void *));
    for (size_t i = known; i < x->page_count; i++) {
        x->pages[i] = NULL;
    }
    if (x->pages[page] == NULL) {
        x->pages[page] = mem_array(PAGE_GAPS, sizeof(struct gap));
    }
    return &x->pages[page][position % PAGE_GAPS];
}

static bool has_later_parts(const struct series_gaps *g)
{
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        struct view_parts parts = view_parts_from(g->view, vgroup, g->table->id, g->until);
        for (size_t i = 0; i < parts.count; i++) {
            const struct extent *x = extents_find(part_extents(parts.items[i]), g->table->id);
            if (x != NULL && x->time_last > g->until) {
                return true;
            }
        }
    }
    return false;
}

/* Of two gaps that do not touch, the later one stays, because most queries ask for recent times. */
static struct gap join(struct gap old, struct gap found)
{
    if (old.index == 0 || old.generation != found.generation || old.until < found.from) {
        return found;
    }
    if (found.until < old.from) {
        return old;
    }
    return (struct gap){old.from < found.from ? old.from : found.from,
                        old.until > found.until ? old.until : found.until,
                        old.index > found.index ? old.index : found.index, found.generation};
}

void series_gaps_note(struct series_gaps *g, size_t position)
{
    if (position == SERIES_GAPS_NO_POSITION) {
        return;
    }
    const struct version *v = g->view->version;
    uint64_t generation = generation_of(active_series_at(g->table->series, position));
    if (g->view->own != NULL || g->from > g->until ||
        generation >= (v->frozen != NULL ? v->frozen : v->active)->generation) {
        return;
    }
    if (!g->is_widened && !has_later_parts(g)) {
        g->until = INT64_MAX;
    }
    g->is_widened = true;
    struct gap_table *x = lock(g->table);
    if (x->table_version != g->table->version) {
        clear(x);
        x->table_version = g->table->version;
    }
    struct gap *gap = place_of(x, position);
    *gap = join(*gap, (struct gap){g->from, g->until, g->view->index, generation});
    unlock(x);
}

/* --- filtering --- */

static bool covers(const struct gap *gap, const struct series_gaps *g, const struct series *s)
{
    return gap->index > 0 && gap->index <= g->view->index && gap->from <= g->from &&
           gap->until >= g->until && gap->generation == generation_of(s);
}

/* Filters one group of positions. The series of one metric are scattered in memory, so they are all
 * prefetched first. */
static size_t filter_some(const struct gap_table *x, const struct series_gaps *g,
                          const uint32_t *positions, size_t count, uint32_t *out)
{
    const struct gap *gaps[PREFETCHED_COUNT];
    const struct series *series[PREFETCHED_COUNT];
    size_t kept = 0;
    for (size_t i = 0; i < count; i++) {
        size_t page = positions[i] / PAGE_GAPS;
        bool has_page = page < x->page_count && x->pages[page] != NULL;
        gaps[i] = has_page ? &x->pages[page][positions[i] % PAGE_GAPS] : NULL;
        series[i] = active_series_at(g->table->series, positions[i]);
        __builtin_prefetch(gaps[i]);
        __builtin_prefetch((const char *)series[i] + offsetof(struct series, memory_generation));
    }
    for (size_t i = 0; i < count; i++) {
        if (gaps[i] == NULL || !covers(gaps[i], g, series[i])) {
            out[kept++] = positions[i];
        }
    }
    return kept;
}

size_t series_gaps_filter(const struct series_gaps *g, uint32_t *positions, size_t count)
{
    struct gap_table *x = lock(g->table);
    bool applies =
        g->view->own == NULL && x->page_count > 0 && x->table_version == g->table->version;
    size_t kept = applies ? 0 : count;
    for (size_t at = 0; applies && at < count; at += PREFETCHED_COUNT) {
        size_t some = count - at < PREFETCHED_COUNT ? count - at : PREFETCHED_COUNT;
        kept += filter_some(x, g, positions + at, some, positions + kept);
    }
    unlock(x);
    return kept;
}
