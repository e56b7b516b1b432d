/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the series that a delete request matches, and records the delete as tombstones. */
#include "tsdb/apply/range_delete.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/scan_protobuf.h"
#include "tsdb/query/series_search.h"

enum {
    ROW_TOMBSTONE_SERIES_MAX = 16
}; /* a delete of more series than this prefers one shared tombstone to one per series */

struct runs {
    struct series_run *items;
    size_t count;
    size_t capacity;
};

/* Checks that another delete fits. From cluster version 2 on, per-series row tombstones are used
 * once the regular tombstones are at their limit. */
static enum err_code check_delete_room(const struct tombstones *t, const struct catalog *catalog,
                                       struct err *e)
{
    enum err_code code = tombstones_check_room(t, 1, e);
    return code != ERR_OK && catalog_cluster_version(catalog) >= CLUSTER_VERSION_2
               ? tombstones_check_rows(t, 1, e)
               : code;
}

static void add_series(struct runs *x, const struct series *s, bool follows)
{
    if (follows) {
        x->items[x->count - 1].last = s->id;
        return;
    }
    x->items = mem_grow(x->items, &x->capacity, x->count + 1, sizeof *x->items);
    x->items[x->count++] = (struct series_run){s->id, s->id};
}

/* Collects the series that currently match the request into 'x', and returns their number. */
static uint64_t find_series(struct runs *x, const struct scan_request *r)
{
    struct series_search search;
    uint64_t found = 0;
    size_t next = 0; /* the position after the previous match */
    series_search_init_current(&search, r);
    for (const struct series *s = series_search_next(&search); s != NULL;
         s = series_search_next(&search)) {
        add_series(x, s, found++ > 0 && series_search_position(&search) == next);
        next = series_search_position(&search) + 1;
    }
    series_search_deinit(&search);
    return found;
}

enum err_code range_delete_check(const struct tombstones *t, const struct catalog *catalog,
                                 struct bytes request, struct err *e)
{
    struct scan_request r;
    enum err_code code = scan_protobuf_read_delete(&r, catalog, request, false, e);
    if (code == ERR_OK) {
        scan_request_deinit(&r);
        code = check_delete_room(t, catalog, e);
    }
    return code;
}

static struct tombstones *set_with_tombstones(struct tombstones *t, const struct scan_request *r,
                                              uint64_t index)
{
    struct series_search search;
    struct row_tombstones_draft draft = {0};
    series_search_init_current(&search, r);
    for (const struct series *s = series_search_next(&search); s != NULL;
         s = series_search_next(&search)) {
        row_tombstones_draft_add(&draft, (struct marked_series){s->id, r->table->id, s->vgroup},
                                 r->from, r->until);
    }
    series_search_deinit(&search);
    struct tombstones *with = tombstones_ref(t);
    tombstones_set_rows(&with, row_tombstones_with(tombstones_of_rows(t), &draft, index));
    return with;
}

enum err_code range_delete_apply(struct tombstones *t, const struct catalog *catalog,
                                 struct bytes request, struct deletion *d, struct err *e)
{
    struct scan_request r;
    enum err_code code = scan_protobuf_read_delete(&r, catalog, request, d->after_gaps, e);
    if (code != ERR_OK) {
        return code;
    }
    code = check_delete_room(t, catalog, e);
    if (code != ERR_OK) {
        scan_request_deinit(&r);
        return code;
    }
    struct runs runs = {0};
    d->series = r.empty ? 0 : find_series(&runs, &r);
    if (runs.count > 0) {
        d->ids = (struct series_run){runs.items[0].first, runs.items[runs.count - 1].last};
    }
    d->table_id = r.table->id;
    d->from = r.from;
    d->until = r.until;
    bool tombstones = catalog_cluster_version(catalog) >= CLUSTER_VERSION_2 &&
                      (tombstones_check_room(t, 1, NULL) != ERR_OK ||
                       (d->series <= ROW_TOMBSTONE_SERIES_MAX &&
                        tombstones_check_rows(t, d->series, NULL) == ERR_OK));
    if (d->series > 0 && !tombstones) {
        d->after = tombstones_with(t, r.table->id, &(struct hidden){d->index, r.from, r.until},
                                   runs.items, runs.count);
    } else {
        d->after = d->series > 0 ? set_with_tombstones(t, &r, d->index) : tombstones_ref(t);
    }
    mem_free(runs.items);
    scan_request_deinit(&r);
    return ERR_OK;
}
