/* SPDX-License-Identifier: Apache-2.0 */
/* export_buckets(), through which EXPORT and pg_dump read the buckets of a materialized view. */
#include <inttypes.h>

#include "sql/catalog/sql_bucket_tables.h"
#include "sql/catalog/sql_class.h"
#include "sql/core/sql_guard.h"
#include "sql/dml/buckets/bucket_walk.h"
#include "sql/dml/buckets/dump_census.h"
#include "sql/rollups/rollups.h"
#include "sql/states/view_engine.h"
#include "tsdb/catalog/history.h"
#include "tsdb/rollup/bucket_convert.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_state.h"

struct bucket_export {
    const struct table *view;
    struct rollup_engine *engine;
    struct rollup_export *records;
    /* For a level of history: that level as a new table would have it, whose measures are sorted. */
    struct table *fresh;
    struct bucket_converter *converter;
    struct dump_digests digests; /* dump_census.h */
    struct bucket_walk rows;
    struct buf record;
};

static void close_export(void *export)
{
    struct bucket_export *x = export;
    if (x != NULL) {
        rollup_export_close(x->records);
        bucket_converter_close(x->converter);
        bucket_walk_deinit(&x->rows);
        buf_deinit(&x->record);
        table_unref(x->fresh);
        sql_view_engine_close(x->engine);
        mem_free(x);
    }
}

/* Closes the running export, which is kept in site->cache and may be NULL. */
static void end_export(struct sql_site *site)
{
    close_export(site->cache);
    site->cache = NULL;
}

/* Finds the view to export. The export reveals all series and tags, so the user also needs SELECT
 * on the source table. */
static const struct table *find_view(struct sql_call *call)
{
    struct sql_context *c = call->context;
    struct sql_class k;
    if (!sql_class_of_oid(c, call->args[0].integer, &k) || k.kind != 'm' || c->view == NULL) {
        sql_fail(c, SQLSTATE_WRONG_OBJECT_TYPE, "OID %" PRId64 " is not a materialized view",
                 call->args[0].integer);
        return NULL;
    }
    const struct table *t = catalog_table_of_id(c->catalog, k.stored->declared.rollup.source_id);
    if (sql_need_rights(c, ACCESS_SELECT, t->database, sql_history_table(c, k.stored)->name) &&
        !sql_class_may_see(c, t)) {
        sql_fail(c, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                 "permission denied: the buckets of \"%s\" also need SELECT on its table", k.name);
    }
    return !sql_failed(c) && sql_need_rights(c, ACCESS_SELECT, t->database, t->name) ? k.stored
                                                                                     : NULL;
}

/* Returns the first time to export, or INT64_MIN for all. The remainder of a partly expired bucket
 * is omitted. The import freezes that period so that it is not recomputed, and dependent views
 * export their own buckets for it. Nothing is omitted while a dependent view's watermark is still
 * before the end of that period. */
static int64_t first_exported(struct sql_arena *a, const struct table *view)
{
    if (view->time_floor == INT64_MIN) {
        return INT64_MIN;
    }
    struct view_buckets buckets = sql_view_buckets(a, view);
    int64_t first = view_buckets_round_up(&buckets, view->time_floor);
    struct sql_list views = rollup_with_readers(a, view);
    for (uint32_t i = 1; i < views.count; i++) {
        const struct table *reader = views.items[i];
        const struct rollup_state *s = rollups_find(a->context->view->version->rollups, reader->id);
        if (s == NULL || s->watermark < first) {
            return INT64_MIN;
        }
    }
    return first;
}

static bool begin_export(struct sql_call *call)
{
    const struct table *view = find_view(call);
    if (view == NULL) {
        return false;
    }
    int64_t first = first_exported(call->arena, view);
    const struct table *source = rollup_source_of(call->context->catalog, view);
    int64_t frozen = table_is_rollup(source) ? first_exported(call->arena, source) : INT64_MIN;
    end_export(call->site);
    struct bucket_export *x = mem_zalloc(sizeof *x);
    if (table_is_history(view)) {
        const struct table *t = sql_history_table(call->context, view);
        x->fresh = history_level_new(t, 0, NULL, catalog_cluster_version(call->context->catalog));
        x->fresh->declared.rollup.width = view->declared.rollup.width;
        x->fresh->declared.rollup.origin = view->declared.rollup.origin;
        x->converter =
            bucket_converter_open(&view->declared.rollup, &x->fresh->declared.rollup, t, NULL);
        bucket_walk_init(&x->rows, call->context, call->context->view, view, 0);
    }
    x->view = view;
    x->engine = sql_view_engine_open(call->context->settings->io);
    x->records = rollup_export_open(call->context->view, view, first, frozen, x->engine);
    call->site->cache = x;
    call->site->release = close_export;
    bool was_paused = sql_guard_pause();
    if (x->converter != NULL) {
        x->digests = dump_digests_of(call->context, view);
    }
    sql_guard_resume(was_paused);
    return !sql_failed(call->context);
}

static void warn_of_omissions(const struct sql_context *c, const struct bucket_export *x)
{
    const char *reason = NULL;
    uint64_t count = rollup_export_omitted(x->records, &reason);
    if (count > 0) {
        sql_session_notice(c->settings->session, "WARNING", SQLSTATE_WARNING,
                           "the export leaves out %" PRIu64
                           " of the buckets of \"%.63s\", which cannot be "
                           "computed from their rows: %s",
                           count, x->view->name, reason);
    }
}

static bool export_buckets(struct sql_call *call)
{
    if (call->index == 0 && !begin_export(call)) {
        return false;
    }
    while (call->site->cache != NULL && sql_continue(call->context)) {
        struct bytes record = {0};
        bool done = false;
        struct err e;
        bool was_paused = sql_guard_pause();
        struct bucket_export *x = call->site->cache;
        enum err_code code = rollup_export_next(x->records, &record, &done, &e);
        if (code == ERR_OK && x->converter != NULL) {
            buf_reset(&x->record);
            if (record.size > 0) {
                dump_census_put(call->context, x->view, &x->rows, x->digests, record, &x->record);
            }
            if (!rollup_record_is_gap(record)) {
                code = bucket_convert_record(x->converter, &record, &e);
            }
            buf_put_bytes(&x->record, record);
            record = buf_bytes(&x->record);
        }
        sql_guard_resume(was_paused);
        if (code != ERR_OK) {
            return sql_fail_with(call->context, &e);
        }
        bool has_record =
            record.size > 0 && !sql_failed(call->context) && sql_return_text(call, record);
        if (done) {
            warn_of_omissions(call->context, call->site->cache);
            end_export(call->site);
        }
        if (has_record) {
            return true;
        }
    }
    call->done = true;
    return !sql_failed(call->context);
}

static const struct sql_function functions[] = {
    {SQL_BUCKETS_FUNCTION,
     SQL_BYTEA,
     {SQL_REGCLASS},
     export_buckets,
     .flags = SQL_RETURNS_SET | SQL_READS_CATALOG | SQL_VOLATILE},
};
const struct sql_function_set sql_bucket_export_functions = {functions, SQL_COUNT(functions)};
