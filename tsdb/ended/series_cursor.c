/* SPDX-License-Identifier: Apache-2.0 */
/* Merges the active series with a moving window of the others, which ended files store by key. */
#include "tsdb/ended/series_cursor.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/active_series.h"

enum { WINDOW_SERIES = 65536 };

struct series_cursor {
    const struct tsdb_view *view;
    const struct table *table;
    const struct series_set *set;
    size_t active_at;
    size_t active_count;
    struct series_choice choice; /* its ids are those after the window */
    bool has_more;
    struct series **window; /* one reference each from 'at' on */
    size_t at;
    size_t count;
    size_t capacity;
    struct series *returned; /* one reference */
    struct err failure;
};

struct series_cursor *series_cursor_open(const struct tsdb_view *v, const struct table *t,
                                         struct series_choice choice)
{
    struct series_cursor *c = mem_zalloc(sizeof *c);
    c->view = v;
    c->table = t;
    c->set = view_series_set(v, t);
    c->active_count = active_series_count_at(c->set, v->index);
    c->choice = choice;
    c->has_more = series_set_ended(c->set) != NULL;
    return c;
}

/* Sorts the window and keeps its lowest ids. The scan then skips the higher ones. */
static void cut_window(struct series_cursor *c, struct ended_scan *scan)
{
    series_sort((void *)c->window, c->count);
    if (c->count <= WINDOW_SERIES) {
        return;
    }
    while (c->count > WINDOW_SERIES) {
        series_unref(c->window[--c->count]);
    }
    scan->choice.bounds.id_last = c->window[c->count - 1]->id;
    c->choice.bounds.id_first = scan->choice.bounds.id_last + 1;
    c->has_more = true;
}

static void fill_window(struct series_cursor *c)
{
    struct ended_scan scan;
    ended_scan_init(&scan, c->view, c->table, c->choice);
    c->at = 0;
    c->count = 0;
    c->has_more = false;
    while (ended_scan_next(&scan) != NULL) {
        c->window = mem_grow(c->window, &c->capacity, c->count + 1, sizeof(struct series *));
        c->window[c->count++] = ended_scan_take(&scan);
        if (c->count == (size_t)2 * WINDOW_SERIES) {
            cut_window(c, &scan);
        }
    }
    cut_window(c, &scan);
    if (ended_scan_end(&scan, &c->failure) != ERR_OK) {
        series_cursor_seek(c, UINT64_MAX);
    }
}

void series_cursor_seek(struct series_cursor *c, uint64_t id)
{
    size_t position = active_series_position(c->set, id);
    c->active_at = position > c->active_at ? position : c->active_at;
    while (c->at < c->count && c->window[c->at]->id < id) {
        series_unref(c->window[c->at++]);
    }
    if (id > c->choice.bounds.id_first) {
        c->choice.bounds.id_first = id;
    }
}

uint64_t series_cursor_peek(struct series_cursor *c)
{
    if (c->at == c->count && c->has_more) {
        fill_window(c);
    }
    uint64_t active =
        c->active_at < c->active_count ? active_series_at(c->set, c->active_at)->id : UINT64_MAX;
    return c->at < c->count && c->window[c->at]->id < active ? c->window[c->at]->id : active;
}

const struct series *series_cursor_next(struct series_cursor *c)
{
    uint64_t id = series_cursor_peek(c);
    if (c->at < c->count && c->window[c->at]->id == id) {
        series_unref(c->returned);
        c->returned = c->window[c->at++];
        return c->returned;
    }
    return id != UINT64_MAX ? active_series_at(c->set, c->active_at++) : NULL;
}

enum err_code series_cursor_check(const struct series_cursor *c, struct err *e)
{
    return c->failure.code == ERR_OK ? ERR_OK : err_set(e, c->failure.code, "%s", c->failure.text);
}

enum err_code series_cursor_close(struct series_cursor *c, enum err_code code, struct err *e)
{
    code = code == ERR_OK ? series_cursor_check(c, e) : code;
    series_cursor_seek(c, UINT64_MAX);
    series_unref(c->returned);
    mem_free(c->window);
    mem_free(c);
    return code;
}
