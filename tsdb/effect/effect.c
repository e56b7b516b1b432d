/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the series of an effect, in whichever form it names them. */
#include "tsdb/effect/effect.h"

#include "base/check.h"
#include "tsdb/ended/id_selection.h"
#include "tsdb/query/series_search.h"
#include "tsdb/state/db.h"

struct effect effect_of_insert(const struct write_batch *w)
{
    return (struct effect){.kind = EFFECT_INSERT,
                           .table = w->table,
                           .times = {INT64_MIN, INT64_MAX},
                           .new = w,
                           .cutoff = INT64_MIN};
}

bool series_selection_is_unmatched(const struct series_selection *s)
{
    return s->form == SERIES_BY_FILTERS && s->count == 0;
}

bool series_selection_is_whole(const struct series_selection *s)
{
    return s->form == SERIES_OF_TABLE ||
           (s->form == SERIES_BY_FILTERS && s->filters->filter_count == 0);
}

static void visit_keys(const struct effect *x, effect_visitor *visit, void *context)
{
    for (size_t i = 0; i < x->series.count; i++) {
        struct bytes key = x->series.keys[i];
        const struct series *s = series_set_find(x->table->series, series_key_hash(key), key);
        if (s != NULL) {
            visit(context, s, x->series.lasts[i]);
        }
    }
}

static void visit_ids(struct tsdb *db, const struct effect *x, effect_visitor *visit, void *context)
{
    const struct tsdb_view now = view_of_current(versions_pin(&db->versions));
    const struct id_selection *ids = x->series.ids;
    const struct series *s = NULL;
    for (size_t at = 0; (s = id_selection_next_in_memory(ids, x->table->series, &at)) != NULL;) {
        visit(context, s, x->times.last);
    }
    struct ended_scan scan;
    ended_scan_init(&scan, &now, x->table, id_selection_choice(ids));
    while ((s = ended_scan_next(&scan)) != NULL) {
        if (scan.woken == NULL) {
            visit(context, s, x->times.last);
        }
    }
    (void)!ended_scan_end(&scan, &db->ended_failure);
    version_unpin(now.version);
}

static void visit_matching(struct tsdb *db, const struct effect *x, effect_visitor *visit,
                           void *context)
{
    const struct tsdb_view now = view_of_current(versions_pin(&db->versions));
    struct series_search search;
    struct ended_scan scan;
    series_search_init_active_now(&search, x->series.filters);
    ended_scan_init(&scan, &now, x->table, series_search_choice(x->series.filters));
    for (const struct series *s;
         (s = series_search_next(&search)) != NULL || (s = ended_scan_next(&scan)) != NULL;) {
        visit(context, s, x->times.last);
    }
    (void)!ended_scan_end(&scan, &db->ended_failure);
    version_unpin(now.version);
    series_search_deinit(&search);
}

void effect_visit_series(struct tsdb *db, const struct effect *x, effect_visitor *visit,
                         void *context)
{
    CHECK(x->kind == EFFECT_DELETE_RANGE);
    if (x->series.form == SERIES_BY_KEYS) {
        visit_keys(x, visit, context);
    } else if (x->series.form == SERIES_BY_IDS) {
        visit_ids(db, x, visit, context);
    } else {
        CHECK(x->series.form == SERIES_BY_FILTERS);
        visit_matching(db, x, visit, context);
    }
}

static void list_one(void *list, const struct series *s, int64_t last)
{
    (void)last;
    id_list_add(list, s->id * VGROUP_COUNT + s->vgroup);
}

void effect_list_series(struct tsdb *db, const struct effect *x, struct id_list *out)
{
    effect_visit_series(db, x, list_one, out);
    id_list_sort(out);
}
