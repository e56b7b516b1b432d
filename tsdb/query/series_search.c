/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the series that match tag filters: by key, through the tag index of the most selective
 * filter, or by examining all series. */
#include "tsdb/query/series_search.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/rollup/rollup_state.h"

enum {
    FEW = 8,             /* the tag index is used if it selects at most one in this many series */
    KEY_LOOKUP_MIN = 16, /* checking this many candidates is slower than a lookup by key */
    PREFETCHED_SERIES = 32, /* series prefetched together, so that their page lookups overlap */
};

static struct tagged_series find_tagged(const struct scan_request *r, const struct scan_filter *f,
                                        size_t i)
{
    return active_series_tagged(r->table->series, r->index, r->table->tags[f->position].id,
                                f->any_of[i]);
}

/* Estimates how many series have one of the filter's values. It includes series newer than the
 * view, and series that had the value at another time. */
static size_t count_tagged(const struct scan_request *r, const struct scan_filter *f)
{
    size_t count = 0;
    for (size_t i = 0; i < f->count; i++) {
        count += find_tagged(r, f, i).count;
    }
    return count;
}

/* Sorts the candidates from oldest to newest and removes duplicates. A filter may repeat a value,
 * and a series may have had a value twice. */
static void arrange(struct series_search *x)
{
    size_t count = 0;
    qsort(x->found, x->end, sizeof *x->found, sorted_compare_u32);
    for (size_t i = 0; i < x->end; i++) {
        if (count == 0 || x->found[count - 1] != x->found[i]) {
            x->found[count++] = x->found[i];
        }
    }
    x->end = count;
}

static void reverse(struct series_search *x)
{
    for (size_t i = 0; i < x->end / 2; i++) {
        uint32_t position = x->found[i];
        x->found[i] = x->found[x->end - 1 - i];
        x->found[x->end - 1 - i] = position;
    }
}

static void list_tagged(struct series_search *x, const struct scan_filter *f)
{
    size_t visible = x->end;
    size_t capacity = 1;
    x->end = 0;
    x->found = mem_array(capacity, sizeof *x->found);
    for (size_t i = 0; i < f->count; i++) {
        struct tagged_series s = find_tagged(x->request, f, i);
        x->found = mem_grow(x->found, &capacity, x->end + s.count, sizeof *x->found);
        while (s.count > 0) {
            size_t position = tagged_series_next(&s);
            if (position < visible) {
                x->found[x->end++] = (uint32_t)position;
            }
        }
    }
    if (f->count > 1 || !x->request->table->tags[f->position].primary) {
        arrange(x);
    } else {
        reverse(x);
    }
}

/* Looks up the only possible series by its key. Returns false if the filters do not fix every
 * primary tag. */
static bool list_by_key(struct series_search *x)
{
    const struct series_set *set = x->request->table->series;
    struct buf key = {0};
    bool fixed = scan_request_key(x->request, &key);
    if (fixed) {
        struct bytes k = buf_bytes(&key); /* may be empty */
        const struct series *s = series_set_find(set, series_key_hash(k), k);
        size_t position = s == NULL ? x->end : active_series_position(set, s->id);
        x->found = mem_array(1, sizeof *x->found);
        x->found[0] = (uint32_t)position;
        x->end = position < x->end ? 1 : 0;
    }
    buf_deinit(&key);
    return fixed;
}

/* Sets up a search among the first 'visible' series of the table. */
static void search(struct series_search *x, const struct scan_request *r, size_t visible)
{
    *x = (struct series_search){.request = r};
    if (r->empty) {
        return;
    }
    if (r->series != NULL) {
        x->end = r->series_count;
        return;
    }
    x->end = visible;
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
    if ((least < KEY_LOOKUP_MIN || !list_by_key(x)) && best != NULL) {
        list_tagged(x, best);
    }
}

void series_search_init_active(struct series_search *x, const struct tsdb_view *v,
                               const struct scan_request *r)
{
    search(x, r, active_series_count_at(r->table->series, v->index));
}

void series_search_init_active_now(struct series_search *x, const struct scan_request *r)
{
    search(x, r, active_series_count(r->table->series));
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
    return active_series_at(x->request->table->series, x->found != NULL ? x->found[at] : at);
}

const struct series *series_search_next(struct series_search *x)
{
    while (x->at < x->end) {
        if (x->request->series != NULL && x->at % PREFETCHED_SERIES == 0) {
            for (size_t i = x->at + 1; i <= x->at + PREFETCHED_SERIES && i < x->end; i++) {
                series_prefetch(x->request->series[i], 0);
            }
        }
        const struct series *s = series_search_at(x, x->at++);
        if (scan_request_matches(x->request, s)) {
            return s;
        }
    }
    return NULL;
}

size_t series_search_position(const struct series_search *x)
{
    CHECK(x->request->series == NULL);
    CHECK(x->at > 0);
    return x->found != NULL ? x->found[x->at - 1] : x->at - 1;
}

/* --- series that are not active --- */

static bool matches(const void *request, const struct series *s)
{
    return scan_request_matches(request, s);
}

struct series_choice series_search_choice(const struct scan_request *r)
{
    struct series_choice c = series_all();
    c.matches = matches;
    c.context = r;
    for (const struct scan_filter *f = r->filters; f < r->filters + r->filter_count; f++) {
        const struct tag *tag = &r->table->tags[f->position];
        if (tag->primary && f->count > 0 && (c.value_count == 0 || tag->id < c.tag_id)) {
            c.tag_id = tag->id;
            c.values = f->any_of;
            c.value_count = f->count;
        }
    }
    return c;
}

struct series_choice series_search_choice_of_rows(const struct tsdb_view *v,
                                                  const struct scan_request *r)
{
    struct series_choice c = series_search_choice(r);
    c.bounds.time_first = r->from;
    c.bounds.time_last = rollups_last_row_time(v->version->rollups, r->table->id, r->until);
    return c;
}

bool series_search_reads_files(const struct tsdb_view *v, const struct scan_request *r)
{
    struct ended_scan scan;
    ended_scan_init(&scan, v, r->table, series_search_choice_of_rows(v, r));
    bool reads = ended_scan_reads_files(&scan);
    return ended_scan_end(&scan, NULL) == ERR_OK && reads;
}

static enum err_code list_ended(const struct tsdb_view *v, const struct scan_request *r,
                                struct series_list *out, struct err *e)
{
    struct buf key = {0};
    const struct series *s = NULL;
    enum err_code code =
        scan_request_key(r, &key) && series_search_reads_files(v, r)
            ? view_find_series(v, r->table, buf_bytes(&key), &s, e)
            : view_list_ended(v, r->table, series_search_choice_of_rows(v, r), out, e);
    if (s != NULL && active_series_of_id(r->table->series, s->id) == NULL) {
        *out = (struct series_list){mem_dup(&s, sizeof(struct series *)), 1, 1};
    }
    buf_deinit(&key);
    return code;
}

enum err_code series_search_add_ended(const struct tsdb_view *v, struct scan_request *r,
                                      struct err *e)
{
    struct series_list ended = {0};
    enum err_code code = r->empty || series_set_ended(r->table->series) == NULL
                             ? ERR_OK
                             : list_ended(v, r, &ended, e);
    if (code == ERR_OK && ended.count > 0) {
        struct series_search active;
        series_search_init_active(&active, v, r);
        const struct series **all =
            arena_take(&r->arena, (active.end + ended.count) * sizeof(struct series *));
        const struct series *s = series_search_next(&active);
        size_t count = 0;
        for (size_t at = 0; s != NULL || at < ended.count;) {
            if (at < ended.count && (s == NULL || ended.items[at]->id < s->id)) {
                all[count++] = ended.items[at++];
            } else {
                all[count++] = s;
                s = series_search_next(&active);
            }
        }
        series_search_deinit(&active);
        r->series = all;
        r->series_count = count;
        r->has_ended = true;
    }
    mem_free(ended.items);
    return code;
}
