/* SPDX-License-Identifier: Apache-2.0 */
/* Tries the definitions of a RESTORE on a private catalog, so that a refusal changes nothing. */
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/restore/bucket_map.h"
#include "sql/restore/field_map.h"
#include "sql/statements/keep_clause.h"
#include "sql/tables/table_changes.h"
#include "sql/transaction/relations/relation_steps.h"
#include "tsdb/catalog/quota.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/rollup/rollup_copy.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/transaction/overlay.h"

/* --- the planned state --- */

/* Takes 'catalog'. */
static void use_catalog(struct restorer *r, struct catalog *catalog)
{
    overlay_close(r->plan.overlay);
    r->plan.overlay = NULL;
    catalog_unref(r->plan.catalog);
    r->x->context->catalog = r->plan.catalog = catalog;
}

struct tsdb_view *restore_plan_view(struct restorer *r)
{
    if (r->plan.overlay == NULL) {
        r->plan.overlay = overlay_open(r->plan.snapshot, r->plan.catalog);
    }
    return overlay_view(r->plan.overlay);
}

const struct table *restore_put(struct restorer *r, const struct table *live, struct table *t)
{
    if (!restore_is_planning(r)) {
        return sql_relation_put(r->x, live, t, NULL);
    }
    if (live == NULL) {
        t->id = catalog_table_id_next(r->plan.catalog);
        series_set_unref(t->series);
        t->series = NULL;
    } else if (restore_keeps_longer(t, live)) {
        t->time_floor = INT64_MIN;
    }
    t->version++;
    if (sql_failed(r->x->context) || !sql_relation_finish(r->x, t)) {
        table_unref(t);
        return NULL;
    }
    uint64_t id = t->id;
    struct catalog *next = NULL;
    struct err e;
    if (catalog_exchange(r->plan.catalog, live, t, &next, &e) != ERR_OK) {
        sql_fail_as(r->x->context,
                    e.code == ERR_INVALID ? SQLSTATE_INVALID_TABLE_DEFINITION
                                          : SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                    &e);
        return NULL;
    }
    use_catalog(r, next);
    return catalog_table_of_id(next, id);
}

static void add_database(struct restorer *r)
{
    struct buf request = {0};
    struct catalog *next = NULL;
    struct err e;
    wire_put_str(&request, PB_CREATE_DATABASE_REQUEST_DATABASE, r->database);
    if (catalog_create_database(r->plan.catalog, buf_bytes(&request), &next, &e) == ERR_OK) {
        use_catalog(r, next);
    } else {
        (void)sql_fail_definition(r->x->context, &e);
    }
    buf_deinit(&request);
}

/* --- rows --- */

/* Rows stay until their whole bucket is due. 'factor' converts the times of 't' to those of 'due'. */
static int64_t hold_for_views(const struct catalog *c, const struct table *t, int64_t due,
                              int64_t factor)
{
    int64_t first = due;
    const struct table *view = NULL;
    for (size_t at = 0; due > INT64_MIN && (view = sql_next_view_of(c, t, &at)) != NULL;) {
        const struct rollup_definition *d = &view->declared.rollup;
        int64_t start =
            rollup_round_down(&(struct bucket_scale){d->width, d->origin}, due / factor);
        if (d->history.is_partial || __builtin_mul_overflow(start, factor, &start)) {
            return INT64_MIN;
        }
        first = d->parent_id == 0 && start < first ? start : first;
    }
    return first;
}

static int64_t first_time_of(const struct restorer *r, const struct field_map *map)
{
    int64_t due = table_floor_at(map->live, sql_now_ms(r->x->context));
    int64_t live = hold_for_views(r->plan.catalog, map->live, due, 1);
    int64_t old = hold_for_views(r->source.catalog, map->old, due, map->columns[0].factor);
    int64_t first = live < old ? live : old;
    return first > map->live->time_floor ? first : map->live->time_floor;
}

/* --- messages --- */

/* KEEP without levels sets a database's default before it commits, so the kept checkpoint may
 * already have the shorter default, and the earlier one is unknown. */
static void tell_of_default(struct restorer *r, const struct table *old, const struct table *live)
{
    const struct database *then =
        catalog_find_database(r->source.catalog, bytes_str(old->database));
    const struct database *now =
        catalog_find_database(r->x->context->catalog, bytes_str(live->database));
    if (!restore_is_of_database(r) || r->has_told_of_default || then == NULL || now == NULL ||
        now->history.level_count > 0 || now->retention_ms != live->retention_ms ||
        then->retention_ms != now->retention_ms) {
        return;
    }
    struct buf period = {0};
    sql_print_period(now->retention_ms, &period);
    RESTORE_WARN(r,
                 "later tables of database \"%s\" still get a retention of %s: change that with "
                 "ALTER DATABASE ... SET RETENTIONS",
                 now->name, sql_keep_buf(r->x->arena, &period));
    r->has_told_of_default = true;
}

static void tell_of_retention(struct restorer *r, const struct restore_item *item,
                              const struct table *live)
{
    if (restore_keeps_longer(live, item->old) && !restore_is_same(r, item->old, live)) {
        struct buf period = {0};
        sql_print_period(item->old->retention_ms, &period);
        RESTORE_WARN(r, "\"%s\" had a retention of %s, and keeps its longer one", live->name,
                     sql_keep_buf(r->x->arena, &period));
    } else if (item->is_created && live->retention_start_ms > item->old->retention_start_ms &&
               live->retention_ms > 0) {
        RESTORE_NOTICE(r, "the retention of \"%s\" starts at %s", live->name,
                       restore_time_text(r, live->retention_start_ms * 1000));
    }
}

/* A cluster that began as a copy of the source's may still have the very same definition. */
static void tell_of_foreign_match(struct restorer *r, const struct table *old,
                                  const struct table *live)
{
    if (old->id != live->id || old->index_created != live->index_created ||
        old->version != live->version) {
        RESTORE_WARN(r,
                     "the backup is from another cluster, so \"%s\" and its columns are matched by "
                     "name: if a name has another meaning there, use AS with an unused name",
                     live->name);
    }
}

static void tell_of_sequences(struct restorer *r, const struct field_map *map)
{
    for (struct stored_index i = {0}, k; i.in_storage < table_field_count(map->old);
         i.in_storage++) {
        struct table_field old = table_field(map->old, i);
        const struct table *sequence =
            old.declared->sequence_id != 0
                ? catalog_relation(r->source.catalog, old.declared->sequence_id)
                : NULL;
        if (sequence != NULL && !restore_is_copy(r) &&
            field_map_find(r, map->old, old, map->live, &k) &&
            !declared_has_default(table_field(map->live, k).declared)) {
            RESTORE_WARN(r,
                         "column \"%s\" of \"%s\" took its default from sequence \"%s\", and has "
                         "none now: set it again with ALTER TABLE",
                         table_field(map->live, k).name, map->live->name, sequence->name);
        }
    }
}

static void tell_of_changes(struct restorer *r, const struct field_map *map,
                            const struct table *before)
{
    size_t count = table_field_count(map->live) - table_field_count(before);
    if (count > 0) {
        RESTORE_WARN(r,
                     "\"%s\" gets %zu column%s back, with nulls in its live rows: use AS for the "
                     "old values of those rows",
                     before->name, count, count == 1 ? "" : "s");
    }
    tell_of_sequences(r, map);
    if (restore_keeps_longer(map->old, before)) {
        tell_of_default(r, map->old, before);
    }
}

/* --- relations --- */

static void check_table(struct restorer *r, struct restore_item *item, const struct table *before,
                        const struct table *live)
{
    struct field_map map;
    if (field_map_init(&map, r, item->old, live)) {
        item->first_time = first_time_of(r, &map);
        int64_t end = item->first_time / map.columns[0].factor;
        if (item->first_time > INT64_MIN && restore_has_rows(r, r->source.view, item->old, end)) {
            item->expired_end = end;
        }
        restore_check_rows(r, item, &map, before);
    }
    if (!sql_failed(r->x->context)) {
        keep_tell_of_omissions(r->x, live, before);
        if (before != NULL) {
            tell_of_changes(r, &map, before);
        }
    }
    field_map_deinit(&map);
}

static void check_view(struct restorer *r, const struct table *old, const struct table *live)
{
    if (table_is_rollup(old)) {
        struct bucket_map map;
        (void)bucket_map_init(&map, &r->source, old, r->plan.catalog, live);
        bucket_map_deinit(&map);
    } else if (!restore_has_same_query(r, old, live) && !sql_failed(r->x->context)) {
        RESTORE_WARN(r,
                     "view \"%s\" has another query now, and keeps it: use AS to get the old one",
                     live->name);
    }
}

/* Its frozen buckets will be those of the source. */
static void check_new_view(struct restorer *r, const struct restore_item *item)
{
    const struct table *old =
        catalog_table_of_id(r->source.catalog, item->old->declared.rollup.source_id);
    const struct table *live = restore_counterpart(r, old);
    int64_t frozen = rollup_frozen_in(r->source.view, item->old);
    struct field_map map = {0};
    if (live != NULL && field_map_init_partly(&map, r, old, live) && r->tree->as.name == NULL &&
        !__builtin_mul_overflow(frozen, map.columns[0].factor, &frozen)) {
        const struct tsdb_view *v = restore_plan_view(r);
        if (restore_has_rows(r, v, catalog_table_of_id(v->version->catalog, live->id), frozen)) {
            RESTORE_WARN(r,
                         "\"%s\" gets its frozen buckets before %s as they were. Live rows of "
                         "those times are not counted in it unless they were before",
                         item->name, sql_view_time_text(r->x->arena, live, frozen));
        }
    }
    field_map_deinit(&map);
}

static void plan_item(struct restorer *r, struct restore_item *item)
{
    struct sql_context *c = r->x->context;
    const struct table *before =
        catalog_named(r->plan.snapshot->version->catalog, r->database, item->name);
    item->is_created = before == NULL;
    const struct table *live = restore_define(r, item) ? restore_find_live(r, item->name) : NULL;
    if (table_is_history(item->old) && (live == NULL || !table_is_history(live))) {
        sql_fail(c, SQLSTATE_DATATYPE_MISMATCH, "its width does not fit the live levels");
        sql_hint(c, "Restore its table under another name with AS.");
        return;
    }
    if (live == NULL) {
        if (!sql_failed(c) && table_is_rollup(item->old)) {
            check_new_view(r, item);
        }
        return;
    }
    item->live_id = live->id;
    if (table_is_base_table(live)) {
        check_table(r, item, before, live);
    } else if (table_is_view(live)) {
        check_view(r, item->old, live);
    }
    if (!sql_failed(c) && !table_is_history(live)) {
        tell_of_retention(r, item, live);
        if (r->is_foreign && before != NULL &&
            (table_is_base_table(live) || table_is_rollup(live))) {
            tell_of_foreign_match(r, item->old, before);
        }
    }
}

/* The planned catalog lacks the views that are still to be created. */
static void check_view_quotas(struct restorer *r)
{
    uint64_t more[QUOTA_COUNT] = {0};
    for (uint32_t i = 0; i < r->items.count; i++) {
        const struct restore_item *item = r->items.items[i];
        if (item->live_id == 0 && !item->is_left_out) {
            more[QUOTA_TABLES] += quota_share_of(item->old).tables;
            more[QUOTA_COLUMNS] += quota_share_of(item->old).columns;
        }
    }
    for (enum quota q = 0; q < QUOTA_COUNT && !sql_failed(r->x->context); q++) {
        struct quota_meter m = quota_meter_of(r->plan.catalog, bytes_str(r->database), q);
        struct err e;
        if (quota_meter_check(&m, more[q], &e) != ERR_OK) {
            sql_fail_as(r->x->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, &e);
        }
    }
}

static bool begin_restore_plan(struct restorer *r)
{
    const struct sql_backend *b = r->x->backend;
    struct err e;
    if (b->pin(b->self, false, &r->plan.snapshot, &e) != ERR_OK) {
        r->plan.snapshot = NULL;
        return sql_fail_with(r->x->context, &e);
    }
    use_catalog(r, catalog_ref(r->plan.snapshot->version->catalog));
    return true;
}

bool restore_has_replaced_rows(struct restorer *r, uint64_t index)
{
    struct restore_item trial = {.name = r->tree->name.name, .first_time = INT64_MIN};
    if (restore_source_open(r, index, &r->source) && begin_restore_plan(r)) {
        const struct table *live = catalog_relation(r->plan.catalog, r->relation_id);
        trial.old = live != NULL ? catalog_table_of_id(r->source.catalog, live->id) : NULL;
        if (trial.old != NULL && table_traits(live)->replaces_duplicates) {
            trial.live_id = live->id;
            (void)restore_rows(&r->source, &trial, trial.old, INT64_MAX);
        }
    }
    restore_plan_end(r);
    restore_source_close(&r->source);
    return trial.counts.differing > 0 && !sql_failed(r->x->context);
}

bool restore_plan(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    if (!begin_restore_plan(r)) {
        return false;
    }
    r->creates_database = !catalog_has_database(c->catalog, bytes_str(r->database));
    if (r->creates_database) {
        add_database(r);
    }
    restore_plan_database(r);
    for (uint32_t i = 0; i < r->items.count && sql_continue(c); i++) {
        struct restore_item *item = r->items.items[i];
        const struct restore_item *table = restore_table_of(r, item);
        item->is_left_out = table_is_history(item->old) && table != NULL && table->is_left_out;
        if (!item->is_left_out) {
            plan_item(r, item);
        }
        if (sql_failed(c)) {
            restore_leave_out(r, item);
        }
    }
    check_view_quotas(r);
    return !sql_failed(c);
}

void restore_plan_end(struct restorer *r)
{
    if (restore_is_planning(r)) {
        use_catalog(r, NULL);
        sql_relation_use_catalog(r->x, catalog_ref(r->plan.snapshot->version->catalog));
        r->x->backend->unpin(r->x->backend->self, r->plan.snapshot);
        r->plan.snapshot = NULL;
    }
}
