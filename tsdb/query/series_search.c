/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_search.h"

#include <stdlib.h>

#include "base/mem.h"
#include "tsdb/catalog/tag_index.h"

enum { FEW = 8 }; /* worth a list: at most one series of so many */

static const struct tag_value *find_tagged(const struct scan_request *r,
                                           const struct scan_filter *f, size_t i)
{
    return series_set_tagged(r->table->series, r->index, r->table->tags[f->position].id,
                             f->any_of[i]);
}

/* How many series have one of the values, about: some may be newer than the view, or have
 * had it at another time. */
static size_t count_tagged(const struct scan_request *r, const struct scan_filter *f)
{
    size_t count = 0;
    for (size_t i = 0; i < f->count; i++) {
        const struct tag_value *v = find_tagged(r, f, i);
        count += v == NULL ? 0 : atomic_load_explicit(&v->count, memory_order_relaxed);
    }
    return count;
}

static int compare_ages(const void *a, const void *b)
{
    const struct series *x = *(const struct series *const *)a;
    const struct series *y = *(const struct series *const *)b;
    return x->id < y->id ? -1 : x->id > y->id;
}

/* Each once, from the oldest to the newest: a value may be named twice, and a series may have
 * had it twice. */
static void arrange(struct series_search *x)
{
    size_t count = 0;
    qsort(x->found, x->end, sizeof(struct series *), compare_ages);
    for (size_t i = 0; i < x->end; i++) {
        if (count == 0 || x->found[count - 1] != x->found[i]) {
            x->found[count++] = x->found[i];
        }
    }
    x->end = count;
}

static void list_tagged(struct series_search *x, uint64_t index, const struct scan_filter *f)
{
    size_t capacity = 1;
    x->end = 0;
    x->found = mem_array(capacity, sizeof(struct series *));
    for (size_t i = 0; i < f->count; i++) {
        const struct tag_value *v = find_tagged(x->request, f, i);
        const struct tagged_series *s = v == NULL ? NULL : &v->first;
        for (; s != NULL; s = tagged_series_next(s)) {
            if (s->series->index_created <= index) {
                x->found = mem_grow(x->found, &capacity, x->end + 1, sizeof(struct series *));
                x->found[x->end++] = s->series;
            }
        }
    }
    if (f->count > 1 || !x->request->table->tags[f->position].primary) {
        arrange(x);
    }
}

void series_search_init(struct series_search *x, const struct tsdb_view *v,
                        const struct scan_request *r)
{
    *x = (struct series_search){.request = r};
    if (r->empty) {
        return;
    }
    if (r->series != NULL) {
        x->end = r->series_count;
        return;
    }
    x->end = view_series_count(v, r->table);
    const struct scan_filter *best = NULL;
    size_t least = x->end / FEW + 1;
    for (size_t i = 0; i < r->filter_count; i++) {
        const struct scan_filter *f = &r->filters[i];
        size_t count = f->count > 0 ? count_tagged(r, f) : least;
        if (count < least) {
            best = f;
            least = count;
        }
    }
    if (best != NULL) {
        list_tagged(x, v->index, best);
    }
}

void series_search_deinit(struct series_search *x)
{
    mem_free(x->found);
    *x = (struct series_search){0};
}

const struct series *series_search_at(const struct series_search *x, size_t at)
{
    if (x->request->series != NULL) {
        return x->request->series[at];
    }
    return x->found != NULL ? x->found[at] : series_set_at(x->request->table->series, at);
}

const struct series *series_search_next(struct series_search *x)
{
    while (x->at < x->end) {
        const struct series *s = series_search_at(x, x->at++);
        if (scan_request_matches(x->request, s)) {
            return s;
        }
    }
    return NULL;
}
