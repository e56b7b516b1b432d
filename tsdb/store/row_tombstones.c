/* SPDX-License-Identifier: Apache-2.0 */
/* Stores row tombstones in immutable sorted layers, and merges, prunes and encodes the layers.
 * row_tombstones.h describes the structure. */
#include "tsdb/store/row_tombstones.h"

#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "tsdb/catalog/series.h"

struct layer_series {
    struct marked_series series;
    size_t first; /* position of the series' first tombstone in the layer */
    size_t count;
    uint64_t index_min;
};

struct layer {
    atomic_uint references;
    uint64_t index_max;
    struct layer_series *series; /* sorted by id */
    size_t series_count;
    size_t series_capacity;
    struct hidden *tombstones;
    size_t count;
    size_t capacity;
};

struct row_tombstones {
    atomic_uint references;
    size_t count;
    size_t sealed_count;
    struct layer *layers[ROW_TOMBSTONES_LAYERS_MAX]; /* none is empty; one reference each */
};

struct drafted_tombstone {
    struct marked_series series;
    int64_t from;
    int64_t until;
};

size_t hidden_list_find(struct hidden_list l, int64_t time)
{
    size_t low = 0;
    size_t high = l.count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (l.items[middle].until < time) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

/* --- layers --- */

static struct layer *new_layer(size_t capacity)
{
    struct layer *l = mem_zalloc(sizeof *l);
    atomic_init(&l->references, 1);
    l->capacity = capacity + 1;
    l->tombstones = mem_alloc(l->capacity * sizeof *l->tombstones);
    return l;
}

static struct layer *ref_layer(struct layer *l)
{
    (void)atomic_fetch_add_explicit(&l->references, 1, memory_order_relaxed);
    return l;
}

static void unref_layer(struct layer *l)
{
    if (atomic_fetch_sub_explicit(&l->references, 1, memory_order_acq_rel) == 1) {
        mem_free(l->series);
        mem_free(l->tombstones);
        mem_free(l);
    }
}

static bool ends_with(const struct layer *l, uint64_t series_id)
{
    return l->series_count > 0 && l->series[l->series_count - 1].series.id == series_id;
}

static void put_tombstone(struct layer *l, const struct marked_series *series, struct hidden h)
{
    if (!ends_with(l, series->id)) {
        l->series =
            mem_grow(l->series, &l->series_capacity, l->series_count + 1, sizeof *l->series);
        l->series[l->series_count++] = (struct layer_series){*series, l->count, 0, h.index};
    }
    l->tombstones = mem_grow(l->tombstones, &l->capacity, l->count + 1, sizeof *l->tombstones);
    l->tombstones[l->count++] = h;
    struct layer_series *last = &l->series[l->series_count - 1];
    last->count++;
    last->index_min = h.index < last->index_min ? h.index : last->index_min;
    l->index_max = h.index > l->index_max ? h.index : l->index_max;
}

static struct hidden_list list_at(const struct layer *l, size_t position)
{
    return (struct hidden_list){l->tombstones + l->series[position].first,
                                l->series[position].count};
}

/* Copies the older tombstones, clipped to [from, until]. Advances *at past those that end in that
 * range. */
static void put_between(struct layer *out, const struct marked_series *series,
                        struct hidden_list older, size_t *at, int64_t from, int64_t until)
{
    for (; *at < older.count && older.items[*at].from <= until; (*at)++) {
        struct hidden h = older.items[*at];
        bool goes_on = h.until > until;
        h.from = h.from > from ? h.from : from;
        if (goes_on) {
            h.until = until;
        }
        if (h.from <= h.until) {
            put_tombstone(out, series, h);
        }
        if (goes_on) {
            return;
        }
    }
}

static void merge_lists(struct layer *out, const struct marked_series *series,
                        struct hidden_list older, struct hidden_list newer)
{
    size_t at = 0;
    int64_t from = INT64_MIN;
    for (size_t i = 0; i < newer.count; i++) {
        const struct hidden *h = &newer.items[i];
        if (h->from > from) {
            put_between(out, series, older, &at, from, h->from - 1);
        }
        put_tombstone(out, series, *h);
        if (h->until == INT64_MAX) {
            return;
        }
        from = h->until + 1;
    }
    put_between(out, series, older, &at, from, INT64_MAX);
}

/* Merges two layers, and releases the references to both. */
static struct layer *merge_layers(struct layer *older, struct layer *newer)
{
    struct layer *out = new_layer(older->count + newer->count);
    const struct hidden_list none = {0};
    size_t i = 0;
    size_t j = 0;
    while (i < older->series_count || j < newer->series_count) {
        bool in_older = i < older->series_count;
        bool in_newer = j < newer->series_count;
        if (in_older && in_newer) {
            in_older = older->series[i].series.id <= newer->series[j].series.id;
            in_newer = newer->series[j].series.id <= older->series[i].series.id;
        }
        merge_lists(out, in_older ? &older->series[i].series : &newer->series[j].series,
                    in_older ? list_at(older, i) : none, in_newer ? list_at(newer, j) : none);
        i += in_older ? 1 : 0;
        j += in_newer ? 1 : 0;
    }
    unref_layer(older);
    unref_layer(newer);
    return out;
}

/* --- sets --- */

static size_t layer_count(const struct row_tombstones *m)
{
    return m == NULL ? 0 : m->count;
}

static struct row_tombstones *new_set(void)
{
    struct row_tombstones *m = mem_zalloc(sizeof *m);
    atomic_init(&m->references, 1);
    return m;
}

/* Marks all layers as sealed. Takes over the reference, and returns NULL for an empty set. */
static struct row_tombstones *sealed_or_null(struct row_tombstones *m)
{
    m->sealed_count = m->count;
    if (m->count > 0) {
        return m;
    }
    mem_free(m);
    return NULL;
}

struct row_tombstones *row_tombstones_ref(struct row_tombstones *m)
{
    if (m != NULL) {
        (void)atomic_fetch_add_explicit(&m->references, 1, memory_order_relaxed);
    }
    return m;
}

void row_tombstones_unref(struct row_tombstones *m)
{
    if (m != NULL && atomic_fetch_sub_explicit(&m->references, 1, memory_order_acq_rel) == 1) {
        for (size_t i = 0; i < m->count; i++) {
            unref_layer(m->layers[i]);
        }
        mem_free(m);
    }
}

size_t row_tombstones_count(const struct row_tombstones *m)
{
    size_t count = 0;
    for (size_t i = 0; i < layer_count(m); i++) {
        count += m->layers[i]->count;
    }
    return count;
}

/* --- adding --- */

void row_tombstones_draft_add(struct row_tombstones_draft *d, struct marked_series series,
                              int64_t from, int64_t until)
{
    CHECK(from <= until);
    d->items = mem_grow(d->items, &d->capacity, d->count + 1, sizeof *d->items);
    d->items[d->count++] = (struct drafted_tombstone){series, from, until};
}

static int compare_drafted(const void *a, const void *b)
{
    const struct drafted_tombstone *x = a;
    const struct drafted_tombstone *y = b;
    if (x->series.id != y->series.id) {
        return x->series.id < y->series.id ? -1 : 1;
    }
    return x->from < y->from ? -1 : x->from > y->from;
}

static struct layer *layer_of_draft(struct row_tombstones_draft *d, uint64_t index)
{
    struct layer *l = new_layer(d->count);
    qsort(d->items, d->count, sizeof *d->items, compare_drafted);
    for (size_t i = 0; i < d->count; i++) {
        const struct drafted_tombstone *x = &d->items[i];
        struct hidden *last = ends_with(l, x->series.id) ? &l->tombstones[l->count - 1] : NULL;
        if (last != NULL && (x->from <= last->until || x->from - 1 == last->until)) {
            last->until = x->until > last->until ? x->until : last->until;
        } else {
            put_tombstone(l, &x->series, (struct hidden){index, x->from, x->until});
        }
    }
    mem_free(d->items);
    *d = (struct row_tombstones_draft){0};
    return l;
}

struct row_tombstones *row_tombstones_with(struct row_tombstones *m, struct row_tombstones_draft *d,
                                           uint64_t index)
{
    if (d->count == 0) {
        return row_tombstones_ref(m);
    }
    struct row_tombstones *with = new_set();
    for (size_t i = 0; i < layer_count(m); i++) {
        CHECK(m->layers[i]->index_max <= index);
        with->layers[with->count++] = ref_layer(m->layers[i]);
    }
    with->sealed_count = m == NULL ? 0 : m->sealed_count;
    struct layer *l = layer_of_draft(d, index);
    while (with->count > with->sealed_count &&
           (with->count == ROW_TOMBSTONES_LAYERS_MAX ||
            with->layers[with->count - 1]->count <= 2 * l->count)) {
        l = merge_layers(with->layers[--with->count], l);
    }
    with->layers[with->count++] = l;
    return with;
}

struct row_tombstones *row_tombstones_stack(const struct row_tombstones *older,
                                            const struct row_tombstones *newer)
{
    struct row_tombstones *both = new_set();
    for (size_t i = 0; i < layer_count(older); i++) {
        both->layers[both->count++] = ref_layer(older->layers[i]);
    }
    for (size_t i = 0; i < layer_count(newer); i++) {
        struct layer *l = ref_layer(newer->layers[i]);
        if (both->count == ROW_TOMBSTONES_LAYERS_MAX) {
            l = merge_layers(both->layers[--both->count], l);
        }
        both->layers[both->count++] = l;
    }
    return sealed_or_null(both);
}

/* --- reading --- */

void row_tombstones_find(const struct row_tombstones *m, uint64_t series_id,
                         struct series_tombstones *out)
{
    out->count = 0;
    for (size_t i = 0; i < layer_count(m); i++) {
        const struct layer *l = m->layers[i];
        size_t low = sorted_place(l->series, l->series_count,
                                  SORTED_BY(struct layer_series, series.id), series_id);
        if (low < l->series_count && l->series[low].series.id == series_id) {
            out->lists[out->count++] = list_at(l, low);
        }
    }
}

static bool list_touches(struct hidden_list l, const struct hidden *rows, uint64_t index_max)
{
    for (size_t i = hidden_list_find(l, rows->from); i < l.count && l.items[i].from <= rows->until;
         i++) {
        if (l.items[i].index > rows->index && l.items[i].index <= index_max) {
            return true;
        }
    }
    return false;
}

bool series_tombstones_touch(const struct series_tombstones *s, uint64_t after, int64_t from,
                             int64_t until)
{
    for (size_t i = 0; i < s->count; i++) {
        if (list_touches(s->lists[i], &(struct hidden){after, from, until}, UINT64_MAX)) {
            return true;
        }
    }
    return false;
}

bool series_tombstones_cover(const struct series_tombstones *s, uint64_t after, int64_t from,
                             int64_t until)
{
    for (size_t i = 0; i < s->count; i++) {
        struct hidden_list l = s->lists[i];
        size_t at = hidden_list_find(l, until);
        if (at < l.count && l.items[at].from <= from && l.items[at].index > after) {
            return true;
        }
    }
    return false;
}

void series_tombstones_strike(const struct series_tombstones *s, uint64_t after,
                              const int64_t *times, size_t count, uint8_t *keep)
{
    for (size_t i = 0; i < s->count && count > 0; i++) {
        struct hidden_list l = s->lists[i];
        size_t at = hidden_list_find(l, times[0]);
        for (size_t row = 0; row < count && at < l.count;) {
            const struct hidden *h = &l.items[at];
            if (h->until < times[row]) {
                at++;
                continue;
            }
            if (h->from <= times[row] && h->index > after) {
                keep[row] = 0;
            }
            row++;
        }
    }
}

uint64_t row_tombstones_oldest(const struct row_tombstones *m, uint64_t table_id)
{
    uint64_t oldest = UINT64_MAX;
    for (size_t i = 0; i < layer_count(m); i++) {
        for (size_t j = 0; j < m->layers[i]->series_count; j++) {
            const struct layer_series *s = &m->layers[i]->series[j];
            if (s->series.table_id == table_id && s->index_min < oldest) {
                oldest = s->index_min;
            }
        }
    }
    return oldest;
}

bool row_tombstones_concern(const struct row_tombstones *m, const struct stored_place *place,
                            uint64_t index_max)
{
    for (size_t i = 0; i < layer_count(m); i++) {
        const struct layer *l = m->layers[i];
        for (size_t j = 0; j < l->series_count && l->index_max > place->rows.index; j++) {
            const struct marked_series *s = &l->series[j].series;
            if (s->table_id == place->table_id && s->vgroup == place->vgroup &&
                list_touches(list_at(l, j), &place->rows, index_max)) {
                return true;
            }
        }
    }
    return false;
}

/* --- checkpoints --- */

/* Lists in 'out' the part extents that a series' tombstones may affect, and returns their
 * number. */
static size_t find_places(const struct row_tombstones_sealing *s,
                          const struct marked_series *series, struct hidden_list l,
                          struct hidden *out)
{
    size_t low = sorted_place(s->places, s->place_count, SORTED_BY(struct stored_place, table_id),
                              series->table_id);
    size_t count = 0;
    for (; low < s->place_count && s->places[low].table_id == series->table_id; low++) {
        const struct stored_place *p = &s->places[low];
        if (p->vgroup == series->vgroup && list_touches(l, &p->rows, UINT64_MAX)) {
            out[count++] = p->rows;
        }
    }
    return count;
}

static bool concerns_any(const struct hidden *h, const struct hidden *places, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (h->index > places[i].index && h->from <= places[i].until &&
            h->until >= places[i].from) {
            return true;
        }
    }
    return false;
}

/* Returns the layer without the tombstones that can no longer hide a row. Takes over the reference
 * to 'l'. */
static struct layer *prune_layer(struct layer *l, const struct row_tombstones_sealing *s)
{
    struct hidden *places = mem_array(s->place_count + 1, sizeof *places);
    uint8_t *keep = mem_array(l->count, 1);
    size_t kept_count = 0;
    for (size_t i = 0; i < l->series_count; i++) {
        const struct layer_series *x = &l->series[i];
        size_t count = find_places(s, &x->series, list_at(l, i), places);
        for (size_t at = x->first; at < x->first + x->count; at++) {
            const struct hidden *h = &l->tombstones[at];
            keep[at] = h->index > s->index_stored || concerns_any(h, places, count) ? 1 : 0;
            kept_count += keep[at];
        }
    }
    struct layer *kept = kept_count == l->count ? ref_layer(l) : new_layer(kept_count);
    for (size_t i = 0; i < l->series_count && kept != l; i++) {
        const struct layer_series *x = &l->series[i];
        for (size_t at = x->first; at < x->first + x->count; at++) {
            if (keep[at] != 0) {
                put_tombstone(kept, &x->series, l->tombstones[at]);
            }
        }
    }
    mem_free(keep);
    mem_free(places);
    unref_layer(l);
    return kept;
}

/* Adds the layers [first, end) as one. The small ones are merged first. */
static void add_sealed(struct row_tombstones *to, const struct row_tombstones *from, size_t first,
                       size_t end, const struct row_tombstones_sealing *s)
{
    if (first == end) {
        return;
    }
    struct layer *l = ref_layer(from->layers[--end]);
    while (end > first) {
        l = merge_layers(ref_layer(from->layers[--end]), l);
    }
    l = prune_layer(l, s);
    if (l->count > 0) {
        to->layers[to->count++] = l;
    } else {
        unref_layer(l);
    }
}

static size_t count_until(const struct row_tombstones *m, uint64_t index)
{
    size_t count = 0;
    while (count < layer_count(m) && m->layers[count]->index_max <= index) {
        count++;
    }
    return count;
}

struct row_tombstones *row_tombstones_seal(struct row_tombstones *m,
                                           const struct row_tombstones_sealing *s)
{
    struct row_tombstones *sealed = new_set();
    size_t older_count = count_until(m, s->index_compaction);
    add_sealed(sealed, m, 0, older_count, s);
    add_sealed(sealed, m, older_count, layer_count(m), s);
    return sealed_or_null(sealed);
}

struct row_tombstones *row_tombstones_until(struct row_tombstones *m, uint64_t index)
{
    struct row_tombstones *older = new_set();
    for (size_t count = count_until(m, index); older->count < count; older->count++) {
        older->layers[older->count] = ref_layer(m->layers[older->count]);
    }
    return sealed_or_null(older);
}

/* --- encoding --- */

/* XOR with this maps signed times to unsigned numbers in the same order. */
#define TIME_BIAS (UINT64_C(1) << 63)

static void encode_list(struct hidden_list l, struct buf *out)
{
    uint64_t time = 0;
    uint64_t index = 0;
    buf_put_varint(out, l.count);
    for (size_t i = 0; i < l.count; i++) {
        const struct hidden *h = &l.items[i];
        uint64_t step = h->index >= index ? 2 * (h->index - index) : 2 * (index - h->index) - 1;
        buf_put_varint(out, ((uint64_t)h->from ^ TIME_BIAS) - time);
        buf_put_varint(out, 2 * step + (h->from < h->until ? 1 : 0));
        if (h->from < h->until) {
            buf_put_varint(out, (uint64_t)h->until - (uint64_t)h->from);
        }
        time = (uint64_t)h->until ^ TIME_BIAS;
        index = h->index;
    }
}

void row_tombstones_encode(const struct row_tombstones *m, struct buf *out)
{
    buf_put_varint(out, layer_count(m));
    for (size_t i = 0; i < layer_count(m); i++) {
        const struct layer *l = m->layers[i];
        uint64_t id = 0;
        buf_put_varint(out, l->series_count);
        for (size_t j = 0; j < l->series_count; j++) {
            const struct marked_series *s = &l->series[j].series;
            buf_put_varint(out, s->id - id);
            buf_put_varint(out, s->table_id);
            buf_put_u8(out, (uint8_t)vgroup_number(s->vgroup));
            encode_list(list_at(l, j), out);
            id = s->id;
        }
    }
}

static void decode_list(struct cursor *in, struct layer *l, const struct marked_series *series,
                        uint64_t index_max)
{
    uint64_t count = cursor_varint(in);
    uint64_t time = 0;
    uint64_t index = 0;
    in->bad = in->bad || count == 0;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        uint64_t from = time + cursor_varint(in);
        uint64_t word = cursor_varint(in);
        uint64_t until = from + (word % 2 != 0 ? cursor_varint(in) : 0);
        index = word / 2 % 2 == 0 ? index + word / 4 : index - word / 4 - 1;
        in->bad =
            in->bad || (i > 0 && from <= time) || until < from || index == 0 || index > index_max;
        put_tombstone(
            l, series,
            (struct hidden){index, (int64_t)(from ^ TIME_BIAS), (int64_t)(until ^ TIME_BIAS)});
        time = until;
    }
}

static struct layer *decode_layer(struct cursor *in, uint64_t index_max)
{
    struct layer *l = new_layer(0);
    uint64_t count = cursor_varint(in);
    struct marked_series s = {0};
    in->bad = in->bad || count == 0;
    for (uint64_t i = 0; i < count && !in->bad; i++) {
        uint64_t before = s.id;
        s.id += cursor_varint(in);
        s.table_id = cursor_varint(in);
        s.vgroup = vgroup_number(cursor_u8(in));
        in->bad = in->bad || s.id <= before || s.table_id == 0 || s.vgroup >= VGROUP_COUNT;
        decode_list(in, l, &s, index_max);
    }
    return l;
}

struct row_tombstones *row_tombstones_decode(struct cursor *in, uint64_t index)
{
    struct row_tombstones *m = new_set();
    uint64_t count = cursor_varint(in);
    in->bad = in->bad || count == 0 || count >= ROW_TOMBSTONES_LAYERS_MAX;
    while (m->count < count && !in->bad) {
        m->layers[m->count++] = decode_layer(in, index);
    }
    if (in->bad) {
        row_tombstones_unref(m);
        return NULL;
    }
    return sealed_or_null(m);
}
