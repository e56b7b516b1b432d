/* SPDX-License-Identifier: Apache-2.0 */
/* A quick test for the existence of a series' rows in a time range, using only memtables and the
 * times of local blocks. */
#include "tsdb/metrics/series_probe.h"

#include "base/fast_path.h"
#include "base/mem.h"
#include "tsdb/query/series_span.h"

struct series_probe {
    bool is_off; /* every answer is inconclusive */
    const struct tsdb_view *view;
    struct part_range range;
    struct part_source sources[VGROUP_COUNT];
    size_t recent[VGROUP_COUNT]; /* the part with the most recent hit, which is tried first */
    struct rows times;
};

struct series_probe *series_probe_open(const struct tsdb_view *v, const struct table *t,
                                       int64_t from, int64_t until)
{
    struct series_probe *p = mem_zalloc(sizeof *p);
    p->view = v;
    p->is_off = !fast_path_take(FAST_PATH_SERIES_PROBE);
    p->range = (struct part_range){t->id, 0, from > t->time_floor ? from : t->time_floor, until};
    rows_init(&p->times, t, NULL, 0);
    return p;
}

static bool is_wanted(const struct series_probe *p, int64_t time)
{
    return time >= p->range.from && time <= p->range.until;
}

static bool finds_in_memory(const struct series_probe *p, const struct series *s)
{
    struct series_span x = {0};
    struct view_memory memory[VIEW_MEMORY_MAX];
    for (size_t i = view_find_memory(p->view, s, memory); i-- > 0;) {
        series_span_add_memory(&x, memory[i].rows, memory[i].index);
    }
    return x.row_count > 0 && (is_wanted(p, x.first) || is_wanted(p, x.last));
}

static bool finds_in_part(struct series_probe *p, struct part_source *source, struct part *part)
{
    const struct extent *x = extents_find(part_extents(part), p->range.table_id);
    if (x == NULL || x->time_last < p->range.from || x->time_first > p->range.until) {
        return false;
    }
    part_source_move(source, part, &p->range);
    const struct part_block *b = part_source_peek(source);
    if (b != NULL && b->table_id == 0 &&
        (is_wanted(p, b->time_first) || is_wanted(p, b->time_last))) {
        return true;
    }
    struct err e;
    return part_source_next(source, &p->times, &e) == ERR_OK && p->times.count > 0;
}

bool series_probe_finds(struct series_probe *p, const struct series *s)
{
    struct part_range *r = &p->range;
    r->series_id = s->id;
    if (p->is_off || r->from > r->until ||
        tombstones_overlap(p->view->version->tombstones, r->table_id, s->id, r->from, r->until)) {
        return false;
    }
    bool found = finds_in_memory(p, s);
    const struct view_parts parts = view_local_parts_from(p->view, s->vgroup, r->table_id, r->from);
    for (size_t i = 0; i < parts.count && !found; i++) {
        size_t at = (p->recent[s->vgroup] + i) % parts.count;
        found = finds_in_part(p, &p->sources[s->vgroup], parts.items[at]);
        p->recent[s->vgroup] = found ? at : p->recent[s->vgroup];
    }
    return found;
}

void series_probe_close(struct series_probe *p)
{
    if (p == NULL) {
        return;
    }
    for (size_t vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        part_source_deinit(&p->sources[vgroup]);
    }
    rows_deinit(&p->times);
    mem_free(p);
}
