/* SPDX-License-Identifier: Apache-2.0 */
/* Estimates where in time the rows of series lie, from part indexes and memtables. Scans use this
 * to size windows, skip gaps and find the newest row. */
#include "tsdb/query/series_span.h"

#include "tsdb/catalog/active_series.h"

enum { MANY_SERIES = 1000 };

static void add_times(struct series_span *x, int64_t first, int64_t last, uint64_t row_count)
{
    if (row_count == 0) {
        return;
    }
    if (x->row_count == 0 || first < x->first) {
        x->first = first;
    }
    if (x->row_count == 0 || last > x->last) {
        x->last = last;
    }
    x->row_count += row_count;
}

/* Positions the source at the blocks of a series. Returns the table's extent; NULL: there is none.
 * If s->lost is set afterwards, the part may have rows of any series, but only within that
 * extent. */
static const struct extent *move_to(struct part_source *s, struct part *p, const struct table *t,
                                    uint64_t series_id)
{
    const struct extent *x = extents_find(part_extents(p), t->id);
    if (x != NULL) {
        part_source_move(s, p, &(struct part_range){t->id, series_id, INT64_MIN, INT64_MAX});
    }
    return x;
}

bool series_span_is_ordered(const struct tsdb_view *v, const struct series *s)
{
    struct view_memory memory[VIEW_MEMORY_MAX];
    size_t count = view_find_memory(v, s, memory);
    bool ordered = true;
    for (size_t i = 0; i < count; i++) {
        const struct memory_series *rows = memory[i].rows;
        ordered = ordered && memory_series_is_ordered(rows, memory[i].index) &&
                  (rows->rule == DEDUP_KEEP || !memory_series_repeats(rows, memory[i].index));
    }
    return ordered;
}

/* --- all rows --- */

void series_span_add_memory(struct series_span *x, const struct memory_series *s, uint64_t index)
{
    bool ordered = memory_series_is_ordered(s, index);
    const struct memory_chunk *c = memory_series_first(s);
    for (; c != NULL; c = memory_chunk_next(c)) {
        const int64_t *times = memory_chunk_times(c);
        size_t count = memory_chunk_rows(c, index);
        if (ordered && count > 0) {
            add_times(x, times[0], times[count - 1], count);
        }
        for (size_t i = 0; i < count && !ordered; i++) {
            add_times(x, times[i], times[i], 1);
        }
    }
}

void series_span_add_resident(struct series_span *x, const struct tsdb_view *v,
                              const struct series *s)
{
    struct view_memory memory[VIEW_MEMORY_MAX];
    size_t count = view_find_memory(v, s, memory);
    for (size_t i = 0; i < count; i++) {
        series_span_add_memory(x, memory[i].rows, memory[i].index);
    }
}

/* Returns the extent of the request's table in a part, or NULL if there is none or it lies outside
 * the request's time range. */
static const struct extent *find_extent(const struct part *p, const struct scan_request *r)
{
    const struct extent *x = extents_find(part_extents(p), r->table->id);
    return x == NULL || x->time_last < r->from || x->time_first > r->until ? NULL : x;
}

bool series_span_is_in_parts(const struct tsdb_view *v, const struct scan_request *r,
                             const struct series *s)
{
    const struct view_parts parts = view_parts_from(v, s->vgroup, r->table->id, r->from);
    for (size_t i = 0; i < parts.count; i++) {
        if (find_extent(parts.items[i], r) != NULL) {
            return true;
        }
    }
    return false;
}

static void add_blocks(struct series_span *x, struct part *p, const struct table *t,
                       uint64_t series_id)
{
    struct part_source s = {0};
    const struct extent *all = move_to(&s, p, t, series_id);
    for (const struct part_block *b = part_source_peek(&s); b != NULL; b = part_source_peek(&s)) {
        add_times(x, b->time_first, b->time_last, part_block_series_rows(b));
        part_source_skip(&s);
    }
    if (all != NULL && s.lost) {
        add_times(x, all->time_first, all->time_last, 1);
    }
    part_source_deinit(&s);
}

/* Returns the number of parts that it has looked at. */
static size_t add_parts(struct series_span *x, const struct tsdb_view *v,
                        const struct scan_request *r, const struct series *s)
{
    const struct view_parts parts = view_local_parts_from(v, s->vgroup, r->table->id, r->from);
    for (size_t i = 0; i < parts.count; i++) {
        if (view_parts_overlap(&parts, i, r->from, r->until)) {
            add_blocks(x, parts.items[i], r->table, s->id);
        }
    }
    struct extent cold;
    if (view_cold_times(v, s->vgroup, r->table->id, &cold) && cold.time_last >= r->from &&
        cold.time_first <= r->until) {
        /* Assume that the series has an average share of the cold rows. */
        uint64_t series_count = active_series_count(r->table->series) / HASH_VGROUP_COUNT + 1;
        add_times(x, cold.time_first, cold.time_last, cold.row_count / series_count + 1);
    }
    return parts.count;
}

bool series_span_cold_until(const struct tsdb_view *v, const struct table *t, int64_t *out)
{
    bool found = false;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        struct extent x;
        if (view_cold_times(v, i, t->id, &x) && (!found || x.time_last > *out)) {
            found = true;
            *out = x.time_last;
        }
    }
    return found;
}

uint64_t series_span_add(struct series_span *x, const struct tsdb_view *v,
                         const struct scan_request *r, const struct series *const *series,
                         size_t count)
{
    uint64_t looked = count;
    for (size_t i = 0; i < count; i++) {
        const struct series *s = series[i];
        series_span_add_resident(x, v, s);
        looked += count > MANY_SERIES ? 0 : add_parts(x, v, r, s);
    }
    for (unsigned i = 0; i < VGROUP_COUNT && count > MANY_SERIES; i++) {
        const struct view_parts parts = view_parts_from(v, i, r->table->id, r->from);
        for (size_t j = 0; j < parts.count; j++) {
            const struct extent *e = find_extent(parts.items[j], r);
            if (e != NULL) {
                add_times(x, e->time_first, e->time_last, e->row_count);
            }
        }
    }
    return looked;
}

uint64_t series_span_rows_within(const struct series_span *x, int64_t from, int64_t until)
{
    from = x->first > from ? x->first : from;
    until = x->last < until ? x->last : until;
    if (x->row_count == 0 || from > until) {
        return 0;
    }
    double part = ((double)((uint64_t)until - (uint64_t)from) + 1) /
                  ((double)((uint64_t)x->last - (uint64_t)x->first) + 1);
    return part < 1 ? (uint64_t)(part * (double)x->row_count) + 1 : x->row_count;
}

/* --- finding the newest row --- */

/* Tracks the latest candidate time that is not after 'until'. */
struct newest {
    bool found;
    int64_t until;
    int64_t time;
    int64_t from; /* where it is best to begin reading */
};

static void offer(struct newest *n, int64_t time)
{
    if (time <= n->until && (!n->found || time > n->time)) {
        n->found = true;
        n->time = time;
        n->from = time;
    }
}

static void offer_memory(struct newest *n, const struct memory_series *s, uint64_t index)
{
    bool ordered = memory_series_is_ordered(s, index);
    const struct memory_chunk *c = memory_series_first(s);
    for (; c != NULL; c = memory_chunk_next(c)) {
        const int64_t *times = memory_chunk_times(c);
        size_t count = memory_chunk_rows(c, index);
        if (ordered && count > 0 && times[count - 1] <= n->until) {
            offer(n, times[count - 1]);
            continue;
        }
        for (size_t i = 0; i < count; i++) {
            offer(n, times[i]);
        }
    }
}

static void offer_part(struct newest *n, struct part *p, const struct table *t, uint64_t series_id)
{
    const struct extent *all = extents_find(part_extents(p), t->id);
    if (all == NULL || all->time_first > n->until || (n->found && all->time_last <= n->time)) {
        return;
    }
    struct part_source s = {0};
    (void)move_to(&s, p, t, series_id);
    for (size_t first = s.at, end = s.end; first < end;) {
        size_t middle = first + (end - first) / 2;
        const struct part_block *b = part_source_block_at(&s, middle);
        if (b == NULL) {
            break;
        }
        offer(n, b->time_first);
        offer(n, b->time_last);
        /* In a shared block, the last time may belong to another series. Start at the block's first
         * time, because reading a few extra rows costs less than a second attempt. */
        if (n->time == b->time_last && b->table_id != 0 && t->column_count == 2 &&
            part_block_series_rows(b) <= SHARED_SERIES_ROWS_MAX) {
            n->from = b->time_first;
        }
        if (b->time_first <= n->until) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
    if (s.lost) {
        offer(n, all->time_last < n->until ? all->time_last : n->until);
    }
    part_source_deinit(&s);
}

bool series_span_newest(const struct tsdb_view *v, const struct table *t, const struct series *s,
                        int64_t until, int64_t *from)
{
    struct newest n = {.until = until, .time = INT64_MIN};
    struct view_memory memory[VIEW_MEMORY_MAX];
    size_t memory_count = view_find_memory(v, s, memory);
    for (size_t i = 0; i < memory_count; i++) {
        offer_memory(&n, memory[i].rows, memory[i].index);
    }
    const struct view_parts local = view_local_parts_from(v, s->vgroup, t->id, n.time);
    for (size_t i = 0; i < local.count && local.times[i].last_of_rest >= n.time; i++) {
        if (view_parts_overlap(&local, i, n.time, until)) {
            offer_part(&n, local.items[i], t, s->id);
        }
    }
    /* Check cold parts last, because a later local row makes reading them unnecessary. */
    const struct part_set *parts = v->version->parts;
    struct extent cold;
    bool has_cold = view_cold_times(v, s->vgroup, t->id, &cold);
    for (size_t i = 0; has_cold && cold.time_last >= n.time && i < parts->counts[s->vgroup]; i++) {
        if (part_is_cold(parts->items[s->vgroup][i])) {
            offer_part(&n, parts->items[s->vgroup][i], t, s->id);
        }
    }
    *from = has_cold && cold.time_last >= n.from ? n.time : n.from;
    return n.found;
}

/* --- finding the nearest row in the scan direction --- */

struct nearest {
    bool down;
    bool found;
    int64_t time;  /* where the search starts */
    int64_t first; /* the nearest candidate time so far */
};

/* Considers the time range [first, last] as a candidate for the nearest row. */
static void offer_times(struct nearest *n, int64_t first, int64_t last)
{
    if (n->down ? first > n->time : last < n->time) {
        return; /* the scan has already passed this range */
    }
    int64_t at = n->down ? last : first;
    if ((n->down ? at > n->time : at < n->time)) {
        at = n->time;
    }
    if (!n->found || (n->down ? at > n->first : at < n->first)) {
        n->found = true;
        n->first = at;
    }
}

static void offer_rows(struct nearest *n, const struct memory_series *s, uint64_t index)
{
    const struct memory_chunk *c = memory_series_first(s);
    for (; c != NULL; c = memory_chunk_next(c)) {
        const int64_t *times = memory_chunk_times(c);
        size_t count = memory_chunk_rows(c, index);
        for (size_t i = 0; i < count; i++) {
            offer_times(n, times[i], times[i]);
        }
    }
}

static void offer_blocks(struct nearest *n, struct part_source *s)
{
    /* Binary search: the blocks are sorted by time. */
    for (size_t first = s->at, end = s->end; first < end;) {
        size_t middle = first + (end - first) / 2;
        const struct part_block *b = part_source_block_at(s, middle);
        if (b == NULL) {
            return;
        }
        offer_times(n, b->time_first, b->time_last);
        if (n->down ? b->time_first <= n->time : b->time_last < n->time) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
}

/* Returns whether extent 'x' could contain a row nearer than the best candidate so far. */
static bool may_be_nearer(const struct nearest *n, const struct extent *x)
{
    struct nearest with = *n;
    offer_times(&with, x->time_first, x->time_last);
    return with.found && (!n->found || with.first != n->first);
}

static void offer_part_of_all(struct nearest *n, struct part *p, const struct table *t,
                              const struct series_groups *groups, unsigned vgroup)
{
    const struct extent *x = extents_find(part_extents(p), t->id);
    if (x != NULL && part_is_cold(p) && (n->time < x->time_first || n->time > x->time_last)) {
        offer_times(n, x->time_first, x->time_last);
        return;
    }
    struct part_source s = {0};
    for (size_t i = 0; x != NULL && i < groups->series_count && may_be_nearer(n, x); i++) {
        if (groups->series[i]->vgroup != vgroup) {
            continue;
        }
        (void)move_to(&s, p, t, groups->series[i]->id);
        offer_blocks(n, &s);
        if (s.lost) {
            offer_times(n, x->time_first, x->time_last);
        }
    }
    part_source_deinit(&s);
}

/* Visits the parts roughly in the scan direction, so that the series usually need to be looked up
 * only in the first part. */
bool series_span_nearest(const struct tsdb_view *v, const struct table *t,
                         const struct series_groups *groups, bool down, int64_t time, int64_t *out)
{
    struct nearest n = {.down = down, .time = time};
    for (size_t i = 0; i < groups->series_count; i++) {
        struct view_memory memory[VIEW_MEMORY_MAX];
        size_t memory_count = view_find_memory(v, groups->series[i], memory);
        for (size_t j = 0; j < memory_count; j++) {
            offer_rows(&n, memory[j].rows, memory[j].index);
        }
    }
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        const struct view_parts parts = view_parts_from(v, i, t->id, down ? INT64_MIN : time);
        for (size_t j = 0; j < parts.count; j++) {
            offer_part_of_all(&n, parts.items[down ? j : parts.count - 1 - j], t, groups, i);
        }
    }
    *out = n.first;
    return n.found;
}
