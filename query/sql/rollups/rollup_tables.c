/* SPDX-License-Identifier: Apache-2.0 */
/* The virtual tables that list materialized views. */
#include "sql/catalog/sql_bucket_tables.h"
#include "sql/core/sql_strings.h"
#include "sql/describe/history_omissions.h"
#include "sql/describe/sql_describe.h"
#include "sql/rollups/rollups.h"
#include "sql/types/sql_time.h"
#include "tsdb/rollup/history_read.h"
#include "tsdb/rollup/rollup_status.h"
#include "tsdb/view.h"

enum { MS_NANOS = 1000000 };

static bool next_view(struct sql_row *r, size_t *position, struct sql_class *k)
{
    while (sql_class_next_defined(r->context, position, k)) {
        if (k->kind == 'm') {
            return true;
        }
    }
    return false;
}

/* Returns the name of the view's source, or NULL if the user may not see it. */
static const char *source_name(const struct sql_context *c, const struct table *view)
{
    const struct table *source = rollup_source_of(c->catalog, view);
    return source != NULL && sql_class_may_see(c, source) ? source->name : NULL;
}

static void fill_views(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; next_view(r, &position, &k);) {
        sql_row_text(r, "matviewname", k.name);
        sql_row_text(r, "matviewowner", r->context->settings->user);
        sql_row_text(r, "definition", sql_describe_view(r->arena, &k, false));
        sql_row_add(r);
    }
}

void sql_fill_continuous_aggregates(struct sql_row *r)
{
    struct sql_class k;
    for (size_t position = 0; next_view(r, &position, &k);) {
        sql_row_text(r, "hypertable_name", source_name(r->context, k.stored));
        sql_row_text(r, "view_name", k.name);
        sql_row_text(r, "view_owner", r->context->settings->user);
        sql_row_text(r, "materialization_hypertable_name", k.name);
        sql_row_text(r, "view_definition", sql_describe_view(r->arena, &k, false));
        sql_row_add(r);
    }
}

/* --- pg_stat_materialized_views --- */

static sql_wide nanos_of(const struct table *view, int64_t stored)
{
    uint32_t precision = view->declared.rollup.precision;
    if (view->declared.rollup.states.has_counted_time) {
        return (sql_wide)stored * view->declared.rollup.states.unit_ns;
    }
    return (sql_wide)stored * (precision == 3 ? MS_NANOS : (precision == 6 ? 1000 : 1));
}

static void set_time(struct sql_row *r, const char *column, const struct table *view, int64_t time)
{
    if (time > INT64_MIN && rollup_has_clock(&view->declared.rollup)) {
        sql_row_integer(r, column, sql_time_clamp(nanos_of(view, time)));
    }
}

static void set_span(struct sql_row *r, const char *column, sql_wide nanos)
{
    struct sql_interval span =
        sql_interval_make(r->context, 0, (int64_t)(nanos / SQL_DAY), nanos % SQL_DAY);
    sql_row_value(r, column, sql_interval_value(r->arena, span));
}

static void set_status(struct sql_row *r, const struct table *view, const struct rollup_status *s)
{
    struct table_estimate stored = sql_table_size(r->context, view, ESTIMATE_COMMITTED);
    sql_row_integer(r, "size_bytes", (int64_t)stored.size);
    sql_row_integer(r, "stored_buckets", (int64_t)stored.row_count);
    sql_row_integer(r, "dirty_buckets",
                    s->dirty_count < INT64_MAX ? (int64_t)s->dirty_count : INT64_MAX);
    set_span(r, "lag", (sql_wide)s->lag_ms * MS_NANOS);
    set_span(r, "expiry_delay", (sql_wide)s->expiry_delay_ms * MS_NANOS);
    set_time(r, "frozen_until", view, s->frozen);
    set_time(r, "stored_until", view, s->watermark);
    if (s->is_filling) {
        sql_row_integer(r, "fill_series_done", (int64_t)s->fill_done);
        sql_row_integer(r, "fill_series_total", (int64_t)s->fill_total);
    }
}

/* Levels often have the same gap, and so do several series. Each is shown once. */
static const char *describe_gaps(struct sql_row *r, const struct table *view)
{
    struct history_gaps all =
        history_gaps_of(r->context->view, view, (struct time_range){view->time_floor, INT64_MAX});
    struct rollup_coverage shown = {0};
    for (const struct rollup_gap *next; (next = history_gaps_next(&all)) != NULL;) {
        struct rollup_gap gap = *next;
        gap.series_hash = gap.series_hash != 0 ? 1 : 0;
        rollup_coverage_add(&shown, gap);
    }
    struct buf text = {0};
    for (size_t i = 0; i < shown.count; i++) {
        buf_printf(&text, "%s", i > 0 ? "; " : "");
        history_gap_print(&shown.gaps[i], all.table, &text);
    }
    rollup_coverage_deinit(&shown);
    return text.size > 0 ? sql_keep_buf(r->arena, &text) : NULL;
}

static void fill_statistics(struct sql_row *r)
{
    const struct sql_context *c = r->context;
    struct sql_class k;
    for (size_t position = 0; c->view != NULL && sql_next_stored_view(c, &position, &k);) {
        const struct table *view = k.stored;
        struct rollup_status status = rollup_status_of(c->view->version, view, sql_now_ms(c));
        sql_row_integer(r, "relid", k.oid);
        sql_row_text(r, "relname", k.name);
        sql_row_text(r, "source", source_name(c, view));
        if (rollup_has_clock(&view->declared.rollup)) {
            set_span(r, "bucket_width", nanos_of(view, view->declared.rollup.width));
        }
        if (view->retention_ms > 0) {
            set_span(r, "retention", (sql_wide)view->retention_ms * MS_NANOS);
        }
        if (view->retention_start_ms > 0) {
            sql_row_integer(r, "retention_start",
                            sql_time_clamp((sql_wide)view->retention_start_ms * MS_NANOS));
        }
        const struct rollup_offset *o = &view->declared.rollup.start_offset;
        if (o->is_set) {
            sql_row_value(r, "start_offset",
                          sql_interval_value(
                              r->arena, (struct sql_interval){o->months, o->days, o->micros, 0}));
        }
        sql_row_text(r, "omits", history_omissions_text(r->arena, sql_history_table(c, view)));
        sql_row_text(r, "gaps", describe_gaps(r, view));
        set_status(r, view, &status);
        sql_row_add(r);
    }
}

static const struct sql_virtual_table tables[] = {
    {"pg_matviews", 12038, 'v',
     "schemaname:name=public matviewname:name matviewowner:name tablespace:name hasindexes:bool=f "
     "ispopulated:bool=t definition:text",
     fill_views},
    {"pg_stat_materialized_views", 12950, 'v',
     "relid:oid schemaname:name=public relname:name source:name bucket_width:interval "
     "retention:interval size_bytes:int8 stored_buckets:int8 dirty_buckets:int8 lag:interval "
     "expiry_delay:interval frozen_until:timestamptz stored_until:timestamptz "
     "fill_series_done:int8 fill_series_total:int8 retention_start:timestamptz "
     "start_offset:interval omits:text gaps:text",
     fill_statistics},
};
const struct sql_virtual_set sql_rollup_tables = {tables, SQL_COUNT(tables), true};
