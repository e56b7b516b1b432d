/* SPDX-License-Identifier: Apache-2.0 */
/* The order in which RESTORE works, and the later checkpoints that it reads. */
#include <inttypes.h>

#include "sql/dml/buckets/bucket_changes.h"
#include "sql/restore/restorer.h"
#include "sql/transaction/transaction_state.h"

/* Cutoffs follow the voters' clocks, which may be ahead of the commit times. */
enum { CLOCK_LEEWAY_MS = 60 * 1000 };

/* Lets the other relations go on after an error of one that the statement does not name. */
static void leave_out(struct restorer *r, struct restore_item *item)
{
    const struct sql_error error = r->x->context->error;
    bool is_named =
        !restore_is_of_database(r) && item->old == restore_find_named(r, r->source.catalog);
    item->is_left_out = !is_named && restore_tolerate(r, sql_relation_noun(item->old), item->name);
    if (item->is_left_out && table_is_base_table(item->old) && r->omission.state[0] == 0) {
        r->omission = error;
    }
}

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

static void copy_tables(struct restorer *r)
{
    for (struct restore_item *item; !sql_failed(r->x->context) && (item = next_table(r)) != NULL;) {
        item->has_rows_back = restore_rows(&r->source, item, item->old, INT64_MAX);
        if (!item->has_rows_back) {
            leave_out(r, item);
        }
    }
}

static void copy_buckets(struct restorer *r, const struct restore_source *s)
{
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        struct restore_item *item = r->items.items[i];
        const struct table *old = catalog_relation(s->catalog, table_relation_id(item->old));
        if (old != NULL && table_is_rollup(old) && !item->is_left_out &&
            !restore_buckets(s, item, old)) {
            leave_out(r, item);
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

/* Copies the rows that may have expired between the checkpoint and 'next_ms'. */
static void copy_expired(struct restorer *r, const struct restore_source *s, uint64_t seen_us,
                         uint64_t next_ms)
{
    for (uint32_t i = 0; i < r->items.count && !sql_failed(r->x->context); i++) {
        struct restore_item *item = r->items.items[i];
        const struct table *t = catalog_relation(s->catalog, table_relation_id(item->old));
        if (t == NULL || !item->has_rows_back || item->is_left_out ||
            !restore_keeps_longer(item->old, t)) {
            continue;
        }
        warn_of_hole(r, item, seen_us,
                     t->time_floor > INT64_MIN ? table_time_ms(t, t->time_floor) : 0);
        int64_t end = table_floor_at(t, next_ms);
        if (end > INT64_MIN &&
            !(restore_add_fields(r, item, t) && restore_rows(s, item, t, end - 1))) {
            leave_out(r, item);
        }
    }
}

static void copy_later_checkpoints(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    uint64_t seen_us = r->source.time_us;
    bool reads = !sql_failed(c) && restore_precedes_shortening(r) && sql_kept_list(r->x, &r->kept);
    for (size_t i = 0; reads && i < r->kept.count && !sql_failed(c); i++) {
        const struct kept_checkpoint *k = &r->kept.items[i];
        struct restore_source s = {0};
        if (k->index > r->source.index && restore_source_open(r, k->index, &s)) {
            copy_expired(r, &s, seen_us,
                         i + 1 < r->kept.count ? k[1].time_us / 1000 + CLOCK_LEEWAY_MS
                                               : sql_now_ms(c));
            copy_buckets(r, &s);
            seen_us = k->time_us;
        }
        restore_source_close(&s);
    }
    for (uint32_t i = 0; i < r->items.count && !sql_failed(c); i++) {
        const struct restore_item *item = r->items.items[i];
        warn_of_hole(r, item, seen_us, item->cutoff_ms);
    }
}

static void warn_of_skipped_rows(struct restorer *r, const struct restore_item *item)
{
    if (item->expired_count > 0) {
        RESTORE_WARN(r,
                     "%" PRIu64
                     " rows of \"%s\" are older than its retention, and are not restored: "
                     "extend the retention and repeat the statement, or use AS",
                     item->expired_count, item->name);
    }
    const struct table *live = restore_find_live(r, item->name);
    if (item->present_count > 0 && table_is_base_table(item->old) && live != NULL &&
        (!restore_is_same(r, item->old, live) || restore_precedes_truncation(r, item->old))) {
        RESTORE_NOTICE(r,
                       "%" PRIu64
                       " old rows of \"%s\" have the key of a live row, which keeps its values: "
                       "use AS with an unused name to see them",
                       item->present_count, item->name);
    }
    if (item->displaced_count > 0) {
        RESTORE_WARN(r,
                     "%" PRIu64 " rows of \"%s\" are not restored, because other rows have their "
                     "unique values: use AS to see them",
                     item->displaced_count, item->name);
    }
}

/* The warning also follows an error, because a repeated statement finds those rows present. */
static void settle_newer_views(struct restorer *r, struct restore_item *item)
{
    if (item->has_rows_back && !item->is_left_out && !sql_failed(r->x->context)) {
        restore_unfreeze_newer_views(r, item);
    }
    if (item->uncounted.count > 0) {
        r->x->transaction->losses.of[WRITE_LOSS_FROZEN_ROWS] = item->uncounted;
        item->uncounted = (struct write_loss){0};
        sql_transaction_warn_of_losses(r->x->transaction);
    }
}

void restore_run_stages(struct restorer *r)
{
    struct sql_context *c = r->x->context;
    (void)restore_database(r);
    for (uint32_t i = 0; i < r->items.count && !sql_failed(c); i++) {
        struct restore_item *item = r->items.items[i];
        item->has_rows_back = false;
        item->present_count = item->expired_count = item->displaced_count = 0;
        if (!item->is_left_out && !restore_define(r, item)) {
            leave_out(r, item);
        }
    }
    copy_tables(r);
    copy_buckets(r, &r->source);
    copy_later_checkpoints(r);
    for (uint32_t i = 0; i < r->items.count && !sql_failed(c); i++) {
        const struct restore_item *item = r->items.items[i];
        warn_of_skipped_rows(r, item);
        (void)(item->is_left_out || !table_is_rollup(item->old) || restore_unfreeze(r, item));
    }
    restore_constraints(r);
    restore_rules(r);
    for (uint32_t i = 0; i < r->items.count; i++) {
        settle_newer_views(r, r->items.items[i]);
    }
    restore_report_grants(r);
}
