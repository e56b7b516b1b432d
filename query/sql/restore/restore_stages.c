/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which RESTORE works, and the later checkpoints that it reads. */
#include <inttypes.h>

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/restore/gap_copy.h"
#include "tsdb/catalog/quota.h"

/* Cutoffs follow the voters' clocks, which may be ahead of the commit times. */
enum { CLOCK_LEEWAY_MS = 60 * 1000 };

static bool awaits_rows(const struct restore_item *item)
{
    return item != NULL && table_is_base_table(item->old) && !item->is_left_out &&
           !item->has_rows_back;
}

static bool awaits_parent(const struct restorer *r, const struct table *t)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (k->kind == CONSTRAINT_FOREIGN_KEY && k->parent_id != table_relation_id(t) &&
            awaits_rows(restore_item_of(r, k->parent_id))) {
            return true;
        }
    }
    return false;
}

/* Parents come first, except in a cycle. */
static struct restore_item *next_table(const struct restorer *r)
{
    struct restore_item *blocked = NULL;
    for (uint32_t i = 0; i < r->items.count; i++) {
        struct restore_item *item = r->items.items[i];
        if (awaits_rows(item) && !awaits_parent(r, item->old)) {
            return item;
        }
        blocked = awaits_rows(item) ? item : blocked;
    }
    return blocked;
}

/* A copy in slices waits until its series have ended again, so its outcome is unknown. */
static void predict_series_quota(struct restorer *r, const struct restore_item *item)
{
    struct quota_meter m = quota_meter_of(r->plan.catalog, bytes_str(r->database), QUOTA_SERIES);
    struct err e;
    r->plan.series_count += r->pace.slice_series == 0 ? item->counts.series : 0;
    if (quota_meter_check(&m, r->plan.series_count, &e) != ERR_OK) {
        sql_fail_as(r->x->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED, &e);
    }
}

static void copy_tables(struct restorer *r)
{
    for (struct restore_item *item; !sql_failed(r->x->context) && (item = next_table(r)) != NULL;) {
        struct sql_list views = restore_find_short_views(r, item);
        item->has_rows_back = restore_rows(&r->source, item, item->old, INT64_MAX);
        for (uint32_t i = 0; i < views.count && item->restored_count > 0; i++) {
            RESTORE_WARN(r,
                         "restored rows of \"%s\" may be stored but not counted in the frozen "
                         "buckets of \"%s\", which the %s lacks",
                         item->name, (const char *)views.items[i], restore_source_noun(r));
        }
        if (!item->has_rows_back) {
            restore_leave_out(r, item);
        } else if (restore_is_planning(r)) {
            predict_series_quota(r, item);
        }
    }
}

static void freeze_views(struct restorer *r)
{
    if (!sql_failed(r->x->context) && !restore_is_planning(r)) {
        (void)sql_execution_newest_catalog(r->x, false);
    }
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        struct restore_item *item = r->items.items[i];
        if (awaits_rows(item) && !restore_is_planning(r)) {
            sql_absorb_late_rows(r->x, item->live_id, INT64_MAX, ROLLUP_ABSORB);
        }
        if (table_is_rollup(item->old) && !item->is_left_out && !restore_freeze(r, item)) {
            restore_leave_out(r, item);
        }
    }
}

static void copy_buckets(struct restorer *r, const struct restore_source *s)
{
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        struct restore_item *item = r->items.items[i];
        const struct table *old = catalog_relation(s->catalog, table_relation_id(item->old));
        if (old != NULL && table_is_rollup(old) && !item->is_left_out &&
            (s == &r->source || restore_keeps_longer(item->old, old)) &&
            !restore_buckets(s, item, old)) {
            restore_leave_out(r, item);
        }
    }
}

/* Rows and finer buckets that have expired during the copy live on in the buckets over them. */
static void copy_overdue_buckets(struct restorer *r)
{
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        struct restore_item *item = r->items.items[i];
        const struct restore_item *table = restore_table_of(r, item);
        int64_t frozen = item->frozen;
        if (table != NULL && !item->is_left_out && restore_freeze(r, item) &&
            (table->has_overdue_rows || item->frozen > frozen)) {
            uint64_t present = item->counts.present;
            item->counts.differing = 0;
            (void)restore_buckets(&r->source, item, item->old);
            item->counts.present = present;
        }
    }
}

/* --- rows that arrived under a shortened retention --- */

static void warn_of_hole(struct restorer *r, const struct restore_item *item, uint64_t seen_us,
                         int64_t cutoff_ms)
{
    if (cutoff_ms > (int64_t)(seen_us / 1000) && table_is_base_table(item->old)) {
        RESTORE_WARN(r,
                     "\"%s\" lacks any rows that arrived after %s with times before %s, because "
                     "they expired before a checkpoint was kept",
                     item->name, restore_time_text(r, seen_us),
                     restore_time_text(r, (uint64_t)cutoff_ms * 1000));
    }
}

/* Copies the rows that may have expired between the checkpoint and the next. */
static void copy_expired(struct restorer *r, const struct restore_source *s)
{
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        struct restore_item *item = r->items.items[i];
        const struct table *t = catalog_relation(s->catalog, table_relation_id(item->old));
        if (t == NULL || !item->has_rows_back || item->is_left_out ||
            !restore_keeps_longer(item->old, t)) {
            continue;
        }
        warn_of_hole(r, item, s->previous->time_us,
                     t->time_floor > INT64_MIN ? table_time_ms(t, t->time_floor) : 0);
        int64_t end = table_floor_at(t, s->next_ms);
        if (restore_has_rows(r, s->view, t, end) &&
            !(restore_add_fields(r, item, t) && restore_rows(s, item, t, end - 1))) {
            (void)restore_tolerate(
                r, sql_printf(r->x->arena, "from checkpoint %" PRIu64 " the rows of", s->index),
                item->name);
        }
    }
}

/* Only a dry run reads the previous source again. */
static void copy_later_checkpoints(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    struct restore_source sources[2] = {{0}};
    const struct restore_source *previous = &r->source;
    bool reads = !sql_failed(c) && r->tree->backup == NULL && restore_precedes_shortening(r) &&
                 (restore_is_planning(r) || sql_kept_list(r->x, &r->kept));
    for (size_t i = 0; reads && i < r->kept.count && !sql_failed(c); i++) {
        const struct kept_checkpoint *k = &r->kept.items[i];
        struct restore_source *s = &sources[i % 2];
        if (k->index > r->source.index && restore_source_open(r, k->index, s)) {
            s->previous = previous;
            s->next_ms =
                i + 1 < r->kept.count ? k[1].time_us / 1000 + CLOCK_LEEWAY_MS : sql_now_ms(c);
            copy_buckets(r, s);
            copy_expired(r, s);
            previous = s;
        }
        restore_source_close(restore_is_planning(r) ? &sources[(i + 1) % 2] : s);
    }
    restore_source_close(&sources[0]);
    restore_source_close(&sources[1]);
    for (uint32_t i = 0; i < r->items.count && !sql_failed(c); i++) {
        const struct restore_item *item = r->items.items[i];
        if (!item->is_left_out) {
            warn_of_hole(r, item, previous->time_us, item->cutoff_ms);
        }
    }
}

/* A copy has only its source. */
static void tell_of_later_checkpoints(struct restorer *r)
{
    for (size_t i = 0; r->tree->backup == NULL && !sql_failed(r->x->context) && i < r->kept.count;
         i++) {
        const struct kept_checkpoint *k = &r->kept.items[i];
        if (k->index > r->source.index && restore_precedes_shortening(r) &&
            kept_causes_find(&k->causes, &(struct kept_cause){.kind = KEPT_LATER_ROWS}) != NULL) {
            RESTORE_WARN(r,
                         "the copy lacks any rows that arrived under the shorter retention: "
                         "restore without AS, or also FROM CHECKPOINT %" PRIu64
                         " and the later ones",
                         k->index);
            return;
        }
    }
}

/* --- the result --- */

static void warn_of_counts(struct restorer *r, const struct restore_item *item)
{
    const struct restore_counts *n = &item->counts;
    if (n->expired > 0) {
        RESTORE_WARN(r,
                     "%" PRIu64
                     " rows of \"%s\" are older than its retention, and are not restored: extend "
                     "the retention and repeat the statement, or use AS",
                     n->expired, item->name);
    }
    if (n->differing > 0 && table_is_rollup(item->old)) {
        RESTORE_WARN(r,
                     "%" PRIu64 " frozen buckets of \"%s\" differ from the old ones, and may lack "
                     "their rows: use AS with an unused name to see the old ones",
                     n->differing, item->name);
    } else if (n->differing > 0) {
        RESTORE_WARN(r,
                     "%" PRIu64 " old rows of \"%s\" have the key of a live row with differing "
                     "values, which stays: use AS with an unused name to see them",
                     n->differing, item->name);
    }
    if (n->displaced > 0) {
        RESTORE_WARN(r,
                     "%" PRIu64 " rows of \"%s\" are not restored, because other rows have their "
                     "unique values: use AS to see them",
                     n->displaced, item->name);
    }
    if (n->doubtful > 0 && item->restored_count > 0) {
        RESTORE_WARN(
            r,
            "\"%s\" has no key, and %" PRIu64
            " %s. A row that was updated then has both versions: use AS to compare them",
            item->name, n->doubtful,
            table_has_row_ids(item->old)
                ? "live rows that match no old one are taken for new rows"
                : "restored rows have the series and time of a live row that matches no old one");
    }
}

static void record_absent_levels(struct restorer *r)
{
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        const struct restore_item *item = r->items.items[i];
        if (!item->is_left_out && table_is_history(item->old)) {
            gap_copy_commit_absence(r, item);
        }
    }
}

static void unfreeze_views(struct restorer *r)
{
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        const struct restore_item *item = r->items.items[i];
        if (!item->is_left_out && table_is_rollup(item->old)) {
            (void)restore_unfreeze(r, item);
        }
    }
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        const struct restore_item *item = r->items.items[i];
        if (item->has_rows_back) {
            restore_unfreeze_newer_views(r, item);
        }
    }
}

static void define_relations(struct restorer *r)
{
    (void)restore_database(r);
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        struct restore_item *item = r->items.items[i];
        item->has_rows_back = false;
        item->counts = (struct restore_counts){0};
        /* Late rows alone would fill a measure that comes back, and keep the old one out. */
        if (awaits_rows(item) && !item->is_created) {
            sql_absorb_late_rows(r->x, item->live_id, INT64_MAX, ROLLUP_ABSORB);
        }
        if (!item->is_left_out && !restore_define(r, item)) {
            restore_leave_out(r, item);
        }
    }
}

void restore_run_stages(struct restorer *r)
{
    if (!restore_is_planning(r)) {
        define_relations(r);
    }
    freeze_views(r);
    copy_buckets(r, &r->source);
    copy_tables(r);
    copy_overdue_buckets(r);
    (r->tree->as.name == NULL ? copy_later_checkpoints : tell_of_later_checkpoints)(r);
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        warn_of_counts(r, r->items.items[i]);
    }
    if (!restore_is_planning(r)) {
        unfreeze_views(r);
        record_absent_levels(r);
    }
    restore_constraints(r);
    restore_rules(r);
    restore_report_grants(r);
}
