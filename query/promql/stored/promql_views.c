/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the materialized views that replace expired samples, and explains why other views cannot
 * be used. */
#include "base/text/calendar.h"
#include "base/text/duration.h"
#include "base/text/utc_text.h"
#include "promql/stored/promql_history.h"
#include "sql/access/sql_rights.h"
#include "sql/core/sql_strings.h"
#include "sql/executor/scan/scan_history.h"
#include "tsdb/catalog/history.h"
#include "tsdb/query/table_statistics.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/view.h"

/* Returns the start of the view's oldest stored bucket. A view has no buckets for rows that expired
 * before its creation. */
static int64_t first_bucket_ms(const struct tsdb_view *v, const struct promql_view *h)
{
    const struct table *store = catalog_table_of_id(v->version->catalog, h->offer.view->id)->store;
    int64_t first = table_estimate_first_time(v, store);
    return first < INT64_MAX ? table_time_ms(h->table, first) : INT64_MAX;
}

/* The start of the first bucket of 'h' that is not before 'ms'. */
static int64_t round_up(const struct promql_view *h, int64_t ms)
{
    const struct rollup_definition *d = &h->offer.view->declared.rollup;
    int64_t time = rollup_round_up(&(struct bucket_scale){d->width, d->origin},
                                   promql_table_time(h->table, ms));
    return ms < INT64_MAX ? table_time_ms(h->table, time) : ms;
}

/* The time from which 'h' can replace 'other'. The first bucket of KEEP lacks the rows that had
 * expired before, which narrower buckets may have. */
static int64_t takeover_ms(const struct tsdb_view *v, const struct promql_view *h,
                           const struct promql_view *other)
{
    int64_t ms = first_bucket_ms(v, h);
    bool may_be_partial = table_is_history(h->offer.view) && h->width_ms > other->width_ms &&
                          other->offer.obstacle == NULL && !other->offer.is_filtered;
    return may_be_partial && ms < INT64_MAX - h->width_ms ? ms + h->width_ms : ms;
}

/* Whether 'other' covers more of the period: the buckets of 'h' start after 'from_ms', and 'other'
 * has a whole bucket before them. */
static bool falls_short(const struct tsdb_view *v, const struct promql_view *h,
                        const struct promql_view *other, int64_t from_ms)
{
    int64_t first_ms = takeover_ms(v, h, other);
    return round_up(other, first_ms) > from_ms &&
           first_bucket_ms(v, other) <= first_ms - other->width_ms;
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
    for (size_t i = MEASURE_SUM; i <= MEASURE_LAST; i++) {
        lacks |= other->measures[i].exists && !s->measures[i].exists;
    }
    return lacks && s->state_count > 0 && other->state_count == 0;
}

/* For the times that both have, KEEP wins, then the more complete view, and then the one with
 * narrower buckets. */
static bool is_preferred(const struct promql_view *h, const struct promql_view *other)
{
    if (table_is_history(h->offer.view) || table_is_history(other->offer.view)) {
        return table_is_history(h->offer.view);
    }
    return gives_less(&other->offer, &h->offer) ||
           (h->width_ms < other->width_ms && !gives_less(&h->offer, &other->offer));
}

/* The preferred view is better, unless it covers less of the period. */
static bool is_better(const struct tsdb_view *v, const struct promql_view *h,
                      const struct promql_view *best, int64_t from_ms)
{
    return is_preferred(h, best) ? !falls_short(v, h, best, from_ms)
                                 : falls_short(v, best, h, from_ms);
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

bool promql_has_own_frozen(const struct sql_context *c, const struct table *t,
                           struct promql_period period)
{
    const struct rollups *all = c->view->version->rollups;
    bool has = false;
    for (size_t i = 0; i < rollups_count(all) && !has; i++) {
        has = is_frozen_within(all->items[i], t, period) &&
              !table_is_history(catalog_table_of_id(c->view->version->catalog, all->items[i]->id));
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

/* The right to read a table includes its history. */
static bool may_read(const struct sql_context *c, const struct table *view)
{
    return table_is_history(view) ||
           (sql_rights_on(c->settings, view->database, view->name) & ACCESS_SELECT) != 0;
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
                              .until_ms =
                                  table_time_ms(t, frozen_end_of(c->view->version->rollups, s))};
    if (may_read(c, view)) {
        promql_check(c);
        h->offer = sql_sample_view_of(a, t, view);
    }
    if (table_is_history(view)) {
        h->until_ms = table_time_ms(t, s->frozen);
        h->offer.obstacle = h->offer.obstacle != NULL ? "KEEP leaves out its values" : NULL;
    }
    if (h->offer.obstacle == NULL && h->width_ms > PROMQL_LIMIT_DURATION_MS) {
        h->offer.obstacle = "its buckets are too wide";
    }
    return h;
}

static const char *name_of(struct sql_arena *a, const struct promql_view *h)
{
    const struct table *view = h->offer.view;
    if (table_is_history(view)) {
        return sql_printf(a, "the history of \"%s\"", h->table->name);
    }
    return may_read(a->context, view)
               ? sql_printf(a, "the materialized view %s", promql_quote(a, bytes_str(view->name)))
               : "a materialized view";
}

const char *promql_describe_view(struct sql_arena *a, const struct promql_view *h)
{
    char until[UTC_TEXT_SIZE];
    char width[DURATION_TEXT_SIZE];
    return sql_printf(a, "samples before %s come from %s, whose resolution is %s",
                      utc_text_print(calendar_floor_div(h->until_ms, 1000), 0, until),
                      name_of(a, h), duration_print((uint64_t)h->width_ms, width));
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
                   utc_text_print(calendar_floor_div(h->until_ms, 1000), 0, frozen), reason);
    if (!sql_names_have(out->warnings, text)) {
        sql_names_add(a, &out->warnings, text);
    }
}

static void choose(struct sql_arena *a, struct promql_views *out, enum promql_table table,
                   struct promql_view *h)
{
    sql_list_add(a, &out->chosen[table], h);
    for (const struct promql_view *each = h; each != NULL; each = each->finer) {
        const struct table *view = each->offer.view;
        if (!table_is_history(view) && !sql_need_scan(a->context, view->database, view->name, 0)) {
            promql_leave(a->context);
        }
        out->width_ms = each->width_ms > out->width_ms ? each->width_ms : out->width_ms;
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
    return first_ms <= period.to_ms && first_ms <= h->until_ms - h->width_ms &&
           (complete == NULL || falls_short(v, complete, h, period.from_ms));
}

/* Hands the later times of 'h' to the preferred view that begins first, and returns that view or
 * NULL. They must meet at a start of buckets of both. */
static struct promql_view *link_finer(const struct tsdb_view *v, struct promql_view *h,
                                      struct sql_list *views)
{
    uint32_t at = views->count;
    for (uint32_t i = 0; i < views->count; i++) {
        const struct promql_view *other = views->items[i];
        if (other->offer.is_filtered || !is_preferred(other, h)) {
            continue;
        }
        int64_t from_ms = round_up(h, takeover_ms(v, other, h));
        if (from_ms <= h->until_ms && round_up(other, from_ms) == from_ms) {
            h->until_ms = from_ms;
            at = i;
        }
    }
    if (at == views->count) {
        return NULL;
    }
    struct promql_view *finer = views->items[at];
    views->items[at] = views->items[--views->count];
    h->finer = finer;
    return finer;
}

/* Returns the coarsest level of KEEP that the period needs, linked to the finer ones, or NULL. */
static struct promql_view *describe_levels(struct sql_arena *a, const struct table *t,
                                           struct promql_period period)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count =
        sql_history_is_on(a->context) ? history_levels_of(a->context->catalog, t, levels) : 0;
    struct promql_view *coarsest = NULL;
    for (size_t i = 0; i < count; i++) {
        const struct rollup_state *s =
            rollups_find(a->context->view->version->rollups, levels[i]->id);
        struct promql_view *h =
            s != NULL && is_frozen_within(s, t, period) ? describe(a, t, s) : NULL;
        if (h != NULL) {
            h->finer = coarsest;
            coarsest = h;
        }
    }
    return coarsest;
}

/* A missing count of resets is no gap here, because a read estimates it and says so. */
static void find_gaps(struct sql_arena *a, struct promql_view *h, struct promql_period period)
{
    const struct time_range times = {rollup_time_at(h->table, period.from_ms),
                                     rollup_time_at(h->table, period.to_ms)};
    struct history_gaps all = history_gaps_of(a->context->view, h->offer.view, times);
    for (const struct rollup_gap *gap; (gap = history_gaps_next(&all)) != NULL;) {
        if (gap->subject == GAP_OF_COLUMN &&
            (gap->id != h->offer.column_id || gap->functions == 1U << MEASURE_DROPS)) {
            continue;
        }
        struct promql_gap *found = sql_take(a, sizeof *found);
        struct buf text = {0};
        history_gap_print_warning(&all, gap, &text);
        *found = (struct promql_gap){sql_keep_buf(a, &text), gap->series_hash, 1U << gap->cause,
                                     rollup_gap_is_loss(gap)};
        sql_list_add(a, &h->gaps, found);
    }
}

static void find_all_gaps(struct sql_arena *a, struct sql_list views, struct promql_period period)
{
    for (uint32_t i = 0; i < views.count; i++) {
        find_gaps(a, views.items[i], period);
    }
}

static void find_views(struct sql_arena *a, enum promql_table table, const struct table *t,
                       struct promql_period period, struct promql_views *out)
{
    const struct tsdb_view *v = a->context->view;
    struct sql_list readable = {0};
    struct sql_list others = {0};
    struct promql_view *levels = describe_levels(a, t, period);
    struct promql_view *h = levels;
    if (h != NULL) {
        sql_list_add(a, h->offer.obstacle == NULL ? &readable : &others, h);
    }
    for (size_t i = 0; table == PROMQL_FLOATS && i < rollups_count(v->version->rollups); i++) {
        const struct rollup_state *s = v->version->rollups->items[i];
        h = is_frozen_within(s, t, period) ? describe(a, t, s) : NULL;
        if (h != NULL && !table_is_history(h->offer.view)) {
            sql_list_add(a, h->offer.obstacle == NULL ? &readable : &others, h);
        }
    }
    find_all_gaps(a, readable, period);
    struct promql_view *complete = NULL;
    while (complete == NULL && readable.count > 0) {
        struct promql_view *best = take_best(v, &readable, period.from_ms);
        complete = best->offer.is_filtered ? NULL : best;
        if (complete == NULL && levels != NULL && levels->offer.obstacle == NULL) {
            (void)link_finer(v, best, &(struct sql_list){(void *[]){levels}, 1, 0});
        }
        for (h = complete; h != NULL;) {
            h = link_finer(v, h, &readable);
        }
        choose(a, out, table, best);
    }
    for (uint32_t i = 0; i < others.count; i++) {
        if (is_missed(v, others.items[i], complete, period)) {
            warn(a, out, others.items[i]);
        }
    }
}

struct promql_views promql_find_views(struct sql_arena *a, struct promql_period period)
{
    struct promql_views out = {0};
    for (enum promql_table table = 0; table < PROMQL_TABLE_COUNT; table++) {
        const struct table *t = promql_find_samples(a->context, table);
        if (t != NULL && promql_has_frozen(a->context, t, period)) {
            find_views(a, table, t, period, &out);
        }
        out.lacks_histograms =
            table == PROMQL_HISTOGRAMS && t != NULL && out.width_ms > 0 && !table_has_history(t);
    }
    return out;
}
