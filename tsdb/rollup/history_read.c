/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the times that each level of a table's history answers, and what it can answer. */
#include "tsdb/rollup/history_read.h"

#include "base/check.h"
#include "base/text/duration.h"
#include "base/text/utc_text.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/query/series_span.h"
#include "tsdb/rollup/rollup.h"
#include "tsdb/rollup/rollup_state.h"

enum { SEARCHED_TWINS_MAX = 1000, MILLISECOND_NS = 1000000, SECOND_NS = 1000000000 };

struct history_spans history_spans_of(const struct tsdb_view *v, const struct table *t)
{
    struct history_spans h = {.boundary = INT64_MIN};
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = table_has_history(t) ? history_levels_of(v->version->catalog, t, levels) : 0;
    for (size_t i = count; i-- > 0;) {
        const struct rollup_state *s = rollups_find(v->version->rollups, levels[i]->id);
        if (s != NULL && s->frozen > h.boundary) {
            h.items[h.count++] = (struct history_span){levels[i], s->frozen};
            h.boundary = s->frozen;
        }
    }
    return h;
}

const struct history_span *history_span_at(const struct history_spans *h, int64_t time)
{
    for (size_t i = 0; i < h->count; i++) {
        if (time < h->items[i].end) {
            return &h->items[i];
        }
    }
    return NULL;
}

/* --- messages --- */

void history_print_time(int64_t time, uint32_t precision, struct buf *out)
{
    char text[UTC_TEXT_SIZE];
    int64_t second = SECOND_NS / time_unit_of_precision(precision);
    buf_printf(out, "%s",
               time % second == 0 ? utc_text_print(time / second, 0, text)
                                  : utc_text_print(time, precision, text));
}

void history_spans_print(const struct history_spans *h, int64_t from, int64_t until,
                         struct buf *out)
{
    const char *separator = "";
    for (size_t i = 0; i < h->count; i++) {
        const struct rollup_definition *d = &h->items[i].level->declared.rollup;
        if (from >= h->items[i].end || (i > 0 && until < h->items[i - 1].end)) {
            continue;
        }
        int64_t unit_ns = time_unit_of_precision(d->precision);
        int64_t width_ms = unit_ns >= MILLISECOND_NS ? d->width * (unit_ns / MILLISECOND_NS)
                                                     : d->width / (MILLISECOND_NS / unit_ns);
        char width[DURATION_TEXT_SIZE];
        buf_printf(out, "%s%s before ", separator, duration_print((uint64_t)width_ms, width));
        history_print_time(h->items[i].end, d->precision, out);
        separator = ", and ";
    }
}

void history_print_warning(const struct history_spans *h, const struct table *t, const char *reason,
                           struct buf *out)
{
    CHECK(h->count > 0);
    buf_printf(out, "the result leaves out the expired rows of \"%.63s\" before ", t->name);
    history_print_time(h->boundary, t->precision, out);
    buf_printf(out, ". Their history is not read, because %s", reason);
}

/* --- whether there are buckets --- */

static bool parts_may_have(const struct tsdb_view *v, const struct table *store, int64_t from,
                           int64_t until)
{
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        const struct view_parts parts = view_local_parts_from(v, i, store->id, from);
        for (size_t k = 0; k < parts.count; k++) {
            if (view_parts_overlap(&parts, k, from, until)) {
                return true;
            }
        }
    }
    return view_touches_cold(v, store->id, from, until);
}

static bool memory_may_have(const struct tsdb_view *v, const struct table *store, int64_t from,
                            int64_t until)
{
    const struct resident_series twins = resident_series_of(store->series, v->index);
    bool may_have = twins.count > SEARCHED_TWINS_MAX;
    for (size_t i = 0; i < twins.count && !may_have; i++) {
        struct series_span x = {0};
        series_span_add_resident(&x, v, resident_series_at(&twins, i));
        may_have = series_span_rows_within(&x, from, until) > 0;
    }
    return may_have;
}

bool history_view_may_have(const struct tsdb_view *v, const struct table *view, int64_t from,
                           int64_t until)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
    from = from > view->time_floor ? from : view->time_floor;
    if (s == NULL || from >= s->frozen || from > until) {
        return false;
    }
    from = rollup_round_down(&s->scale, from);
    until = until < s->frozen ? until : s->frozen - 1;
    return parts_may_have(v, view->store, from, until) ||
           memory_may_have(v, view->store, from, until);
}

bool history_may_have(const struct tsdb_view *v, const struct history_spans *h, int64_t from,
                      int64_t until)
{
    for (size_t i = 0; i < h->count; i++) {
        if (history_view_may_have(v, h->items[i].level, from, until)) {
            return true;
        }
    }
    return false;
}

/* --- what a level can answer --- */

struct aggregate history_stored_aggregate(const struct scan_request *r, size_t index)
{
    struct aggregate a = r->aggregates[index];
    if (r->predicate_count == 0) {
        return a;
    }
    a.with_nulls = false;
    bool is_extreme = a.function == AGGREGATE_MIN || a.function == AGGREGATE_MAX;
    if (a.position == 0 && (is_extreme || a.function == AGGREGATE_COUNT)) {
        if (is_extreme) {
            a.function = a.function == AGGREGATE_MIN ? AGGREGATE_FIRST : AGGREGATE_LAST;
        }
        a.column_id = r->predicates[0].column_id;
        a.position = r->predicates[0].position;
        a.type = r->predicates[0].type;
    }
    return a;
}

bool history_can_answer(const struct table *level, const struct scan_request *r, struct buf *why)
{
    CHECK(r->partial);
    for (size_t i = 0; i < r->aggregate_count; i++) {
        struct aggregate a = history_stored_aggregate(r, i);
        for (size_t k = 0; k < r->predicate_count; k++) {
            const struct predicate *p = &r->predicates[k];
            if (p->comparison != COMPARISON_IS_NOT_NULL || p->position != a.position) {
                buf_printf(why, "a condition tests the values of \"%.63s\"",
                           r->table->columns[p->position].name);
                return false;
            }
        }
        if (rollup_word_of(&level->declared.rollup, &a) == SIZE_MAX) {
            buf_printf(why, "it does not store this aggregate of \"%.63s\"",
                       r->table->columns[a.position].name);
            return false;
        }
    }
    return true;
}
