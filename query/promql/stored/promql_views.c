/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the materialized views that replace expired samples, and explains why other views cannot
 * be used. */
#include "base/text/calendar.h"
#include "base/text/utc_text.h"
#include "promql/stored/promql_stored.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "tsdb/query/series_span.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

static int64_t first_in_parts(const struct tsdb_view *v, const struct table *store)
{
    int64_t first = INT64_MAX;
    for (unsigned vgroup = 0; vgroup < VGROUP_COUNT; vgroup++) {
        struct view_parts parts = view_parts_from(v, vgroup, store->id, store->time_floor);
        for (size_t i = 0; i < parts.count; i++) {
            const struct extent *x = extents_find(part_extents(parts.items[i]), store->id);
            first = x != NULL && x->time_first < first ? x->time_first : first;
        }
    }
    return first;
}

static int64_t first_in_memory(const struct tsdb_view *v, const struct table *store)
{
    struct series_span span = {0};
    for (size_t i = 0, count = series_set_count(store->series); i < count; i++) {
        struct view_memory memory[VIEW_MEMORY_MAX];
        for (size_t k = view_find_memory(v, series_set_at(store->series, i), memory); k > 0; k--) {
            series_span_add_memory(&span, memory[k - 1].rows, memory[k - 1].index);
        }
        sql_charge(SQL_WORK_STEP);
    }
    return span.row_count > 0 ? span.first : INT64_MAX;
}

/* Returns the start of the view's oldest stored bucket. A view has no buckets for rows that expired
 * before its creation. */
static int64_t first_bucket_ms(const struct tsdb_view *v, const struct promql_view *h)
{
    const struct table *store = catalog_table_of_id(v->version->catalog, h->offer.view->id)->store;
    int64_t first = first_in_parts(v, store);
    first = first < INT64_MAX ? first : first_in_memory(v, store);
    return first < INT64_MAX
               ? table_time_ms(h->table, first > store->time_floor ? first : store->time_floor)
               : INT64_MAX;
}

/* Whether 'other' covers more of the period: the buckets of 'h' start after 'from_ms', and 'other'
 * has a whole bucket before them. */
static bool falls_short(const struct tsdb_view *v, const struct promql_view *h,
                        const struct promql_view *other, int64_t from_ms)
{
    int64_t first_ms = first_bucket_ms(v, h);
    return first_ms > from_ms && first_bucket_ms(v, other) <= first_ms - other->width_ms;
}

/* Whether view 's' is less complete than 'other', because it has a WHERE clause or stores SQL
 * aggregate states and lacks an aggregate. Such a view often has a special purpose, and must not
 * displace a general one. */
static bool gives_less(const struct sample_view *s, const struct sample_view *other)
{
    if (s->is_filtered != other->is_filtered) {
        return s->is_filtered;
    }
    bool lacks = false;
    for (size_t i = MEASURE_SUM; i < SAMPLE_MEASURE_COUNT; i++) {
        lacks |= other->measures[i].exists && !s->measures[i].exists;
    }
    return lacks && s->state_count > 0 && other->state_count == 0;
}

/* Whether 'h' is better than 'best'. The more complete view wins, and then the one with narrower
 * buckets, unless it covers less of the period. */
static bool is_better(const struct tsdb_view *v, const struct promql_view *h,
                      const struct promql_view *best, int64_t from_ms)
{
    bool is_preferred = gives_less(&best->offer, &h->offer) ||
                        (h->width_ms < best->width_ms && !gives_less(&h->offer, &best->offer));
    return is_preferred ? !falls_short(v, h, best, from_ms) : falls_short(v, best, h, from_ms);
}

/* Removes the best view from the non-empty list and returns it. */
static struct promql_view *take_best(const struct tsdb_view *v, struct sql_list *views,
                                     int64_t from_ms)
{
    uint32_t at = 0;
    for (uint32_t i = 1; i < views->count; i++) {
        if (is_better(v, views->items[i], views->items[at], from_ms)) {
            at = i;
        }
    }
    struct promql_view *best = views->items[at];
    views->items[at] = views->items[--views->count];
    return best;
}

static bool is_frozen_within(const struct rollup_state *s, const struct table *t,
                             struct promql_period period)
{
    return s->source_id == t->id && s->frozen > INT64_MIN &&
           table_time_ms(t, s->frozen) > period.from_ms;
}

bool promql_has_frozen(const struct sql_context *c, const struct table *t,
                       struct promql_period period)
{
    const struct rollups *all = c->view->version->rollups;
    bool has = false;
    for (size_t i = 0; i < rollups_count(all) && !has; i++) {
        has = is_frozen_within(all->items[i], t, period);
    }
    return has;
}

/* Returns the latest frozen boundary of a view and the views that it is built on, since it covers
 * their frozen times too. */
static int64_t frozen_end_of(const struct rollups *all, const struct rollup_state *s)
{
    int64_t end = s->frozen;
    for (size_t level = 0; s != NULL && level < ROLLUP_LEVELS_MAX; level++) {
        if (s->frozen > end) {
            end = s->frozen;
        }
        s = rollups_find(all, s->parent_id);
    }
    return end;
}

static bool may_read(const struct sql_context *c, const struct table *view)
{
    return (sql_rights_on(c->settings, view->database, view->name) & ACCESS_SELECT) != 0;
}

/* Describes a materialized view for PromQL. Returns NULL if it is not in the statement's
 * catalog. */
static struct promql_view *describe(struct sql_arena *a, const struct table *t,
                                    const struct rollup_state *s)
{
    struct sql_context *c = a->context;
    const struct table *view = catalog_table_of_id(c->catalog, s->id);
    if (view == NULL) {
        return NULL;
    }
    struct promql_view *h = sql_take(a, sizeof *h);
    *h = (struct promql_view){.offer = {.view = view, .obstacle = "the user lacks SELECT on it"},
                              .table = t,
                              .width_ms = table_time_ms(t, s->scale.width),
                              .frozen_ms =
                                  table_time_ms(t, frozen_end_of(c->view->version->rollups, s))};
    if (may_read(c, view)) {
        promql_check(c);
        h->offer = sql_sample_view_of(a, t, view);
    }
    if (h->offer.obstacle == NULL && h->width_ms > PROMQL_LIMIT_DURATION_MS) {
        h->offer.obstacle = "its buckets are too wide";
    }
    return h;
}

static const char *name_of(struct sql_arena *a, const struct promql_view *h)
{
    const struct table *view = h->offer.view;
    return may_read(a->context, view)
               ? sql_printf(a, "the materialized view %s", promql_quote(a, bytes_str(view->name)))
               : "a materialized view";
}

static void warn(struct sql_arena *a, struct promql_views *out, const struct promql_view *h)
{
    char frozen[UTC_TEXT_SIZE];
    const char *reason =
        h->offer.obstacle != NULL
            ? sql_printf(a, "PromQL cannot read %s, because %s", name_of(a, h), h->offer.obstacle)
            : sql_printf(a, "%s has only those that meet its WHERE", name_of(a, h));
    const char *text =
        sql_printf(a, "samples before %s may be missing: %s",
                   utc_text_print(calendar_floor_div(h->frozen_ms, 1000), 0, frozen), reason);
    if (!sql_names_have(out->warnings, text)) {
        sql_names_add(a, &out->warnings, text);
    }
}

static void choose(struct sql_arena *a, struct promql_views *out, struct promql_view *h)
{
    if (!sql_need_scan(a->context, h->offer.view->database, h->offer.view->name, 0)) {
        promql_leave(a->context);
    }
    sql_list_add(a, &out->chosen, h);
    if (h->width_ms > out->width_ms) {
        out->width_ms = h->width_ms;
    }
    if (h->frozen_ms > out->frozen_ms) {
        out->frozen_ms = h->frozen_ms;
    }
    if (h->offer.is_filtered) {
        warn(a, out, h);
    }
}

/* Whether a view that cannot be read has frozen buckets in the period which 'complete' lacks.
 * 'complete' may be NULL. */
static bool is_missed(const struct tsdb_view *v, const struct promql_view *h,
                      const struct promql_view *complete, struct promql_period period)
{
    int64_t first_ms = first_bucket_ms(v, h);
    return first_ms <= period.to_ms && first_ms <= h->frozen_ms - h->width_ms &&
           (complete == NULL || falls_short(v, complete, h, period.from_ms));
}

struct promql_views promql_find_views(struct sql_arena *a, struct promql_period period)
{
    const struct table *t = promql_find_samples(a->context, PROMQL_FLOATS);
    const struct tsdb_view *v = a->context->view;
    struct sql_list readable = {0};
    struct sql_list others = {0};
    for (size_t i = 0; t != NULL && i < rollups_count(v->version->rollups); i++) {
        const struct rollup_state *s = v->version->rollups->items[i];
        struct promql_view *h = is_frozen_within(s, t, period) ? describe(a, t, s) : NULL;
        if (h != NULL) {
            sql_list_add(a, h->offer.obstacle == NULL ? &readable : &others, h);
        }
    }
    struct promql_views out = {.frozen_ms = INT64_MIN};
    const struct promql_view *complete = NULL;
    while (complete == NULL && readable.count > 0) {
        struct promql_view *best = take_best(v, &readable, period.from_ms);
        choose(a, &out, best);
        complete = best->offer.is_filtered ? NULL : best;
    }
    for (uint32_t i = 0; i < others.count; i++) {
        if (is_missed(v, others.items[i], complete, period)) {
            warn(a, &out, others.items[i]);
        }
    }
    return out;
}
