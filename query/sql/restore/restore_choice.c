/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the checkpoint of a RESTORE by the causes for which the nodes keep theirs. */
#include <inttypes.h>

#include "sql/restore/restore_changes.h"
#include "sql/types/sql_text.h"

enum { OLDER_LISTED_MAX = 10 };
#define ALL_KINDS UINT32_MAX

const char *restore_time_text(const struct restorer *r, uint64_t time_us)
{
    struct buf text = {0};
    int64_t time = time_us < INT64_MAX / 1000 ? (int64_t)time_us * 1000 : INT64_MAX;
    sql_format(r->x->context, SQL_TIMESTAMPTZ, (union sql_value){.integer = time}, &text);
    return sql_keep_buf(r->x->arena, &text);
}

/* The kinds of the causes that name the object, as bits. */
static uint32_t kinds_of(const struct restorer *r, const struct kept_checkpoint *k)
{
    uint32_t kinds = 0;
    for (size_t i = 0; i < k->causes.count; i++) {
        const struct kept_cause *c = &k->causes.items[i];
        kinds |= restore_names_object(r, c) && !restore_is_skipped(r, k, c) ? 1U << c->kind : 0;
    }
    return kinds;
}

static const struct kept_checkpoint *newest_with(const struct restorer *r,
                                                 const struct kept_list *l, uint32_t kinds)
{
    for (size_t i = l->count; i-- > 0;) {
        if ((kinds_of(r, &l->items[i]) & kinds) != 0) {
            return &l->items[i];
        }
    }
    return NULL;
}

static bool has_lost_nothing(const struct restorer *r, const struct kept_checkpoint *k)
{
    for (size_t i = 0; i < k->causes.count; i++) {
        const struct kept_cause *c = &k->causes.items[i];
        if (restore_names_object(r, c) && c->kind != KEPT_IMPORT && !restore_was_empty(c) &&
            !restore_is_skipped(r, k, c)) {
            return false;
        }
    }
    return true;
}

/* The changes of a table that was created again, and was still empty, yield to the drop. */
static const struct kept_checkpoint *prefer_drop(const struct restorer *r,
                                                 const struct kept_list *l,
                                                 const struct kept_checkpoint *newest)
{
    for (size_t i = (size_t)(newest - l->items) + 1; i-- > 0;) {
        const struct kept_checkpoint *k = &l->items[i];
        if (!has_lost_nothing(r, k)) {
            return (kinds_of(r, k) & (1U << KEPT_DROP | 1U << KEPT_DROP_DATABASE)) != 0 ? k
                                                                                        : newest;
        }
    }
    return newest;
}

/* An expiry yields to the shortening before it, whose checkpoint has the longer retention. An import
 * removes no row, so it yields to every other change. */
static uint64_t choose_in(const struct restorer *r, const struct kept_list *l)
{
    const struct kept_checkpoint *k =
        restore_is_of_database(r) ? newest_with(r, l, 1U << KEPT_DROP_DATABASE) : NULL;
    if (k != NULL) {
        return k->index;
    }
    const uint32_t losses = ~(1U << KEPT_IMPORT);
    k = newest_with(r, l, losses & ~(1U << KEPT_EXPIRY));
    if (k == NULL || (kinds_of(r, k) & 1U << KEPT_RETENTION) == 0) {
        k = newest_with(r, l, losses);
    }
    if (k == NULL) {
        k = newest_with(r, l, ALL_KINDS);
    } else if (r->tree->kind == SQL_RELATION_TABLE) {
        k = prefer_drop(r, l, k);
    }
    return k != NULL ? k->index : 0;
}

static void fail_without_checkpoint(const struct restorer *r)
{
    struct sql_context *c = r->x->context;
    const char *place = restore_is_of_database(r)
                            ? ""
                            : sql_printf(r->x->arena, " in database \"%s\"", r->old_database);
    sql_fail(c, SQLSTATE_UNDEFINED_OBJECT, "no checkpoint is kept for a change of \"%s\"%s",
             r->tree->name.name, place);
    sql_hint(c, "Choose one of SHOW CHECKPOINTS with FROM CHECKPOINT id, or use FROM BACKUP.");
}

/* This node may have missed or released a change. */
bool restore_read_lists(struct restorer *r)
{
    if (!sql_kept_list(r->x, &r->kept)) {
        return false;
    }
    struct sql_list peers = sql_kept_of_peers(r->x);
    sql_list_add(r->x->arena, &r->lists, &r->kept);
    for (uint32_t i = 0; i < peers.count; i++) {
        sql_list_add(r->x->arena, &r->lists, &((struct sql_kept_peer *)peers.items[i])->list);
    }
    return true;
}

/* An import that has replaced rows is the last mistake, and only a copy undoes it. */
static uint64_t prefer_import(struct restorer *r, uint64_t index)
{
    const struct kept_checkpoint *k = newest_with(r, &r->kept, 1U << KEPT_IMPORT);
    if (k == NULL || k->index <= index || r->relation_id == 0 ||
        !restore_has_replaced_rows(r, k->index)) {
        return index;
    }
    if (!restore_is_copy(r)) {
        sql_fail(r->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                 "cannot tell which change to undo, because rows of \"%s\" have other values since "
                 "a later import",
                 r->tree->name.name);
        sql_hint(r->x->context,
                 "Use AS for the values before the import, or FROM CHECKPOINT %" PRIu64
                 " for the earlier change.",
                 index);
    }
    return k->index;
}

static uint64_t choose_in_all(const struct restorer *r)
{
    uint64_t index = 0;
    for (uint32_t i = 0; i < r->lists.count; i++) {
        uint64_t other = choose_in(r, r->lists.items[i]);
        index = other > index && (index == 0 || kept_list_find(&r->kept, other) == NULL) ? other
                                                                                         : index;
    }
    return index;
}

uint64_t restore_choose_checkpoint(struct restorer *r)
{
    if (r->tree->checkpoint != 0) {
        return r->tree->checkpoint;
    }
    uint64_t index = choose_in_all(r);
    if (index == 0) {
        fail_without_checkpoint(r);
    }
    return prefer_import(r, index);
}

/* A truncation reads no rows, so only its checkpoint can show that it has removed none. */
static bool has_met_empty_table(const struct restorer *r, const struct kept_cause *c)
{
    if ((c->kind != KEPT_TRUNCATE && c->kind != KEPT_DELETE) || c->has_gap) {
        return false;
    }
    const struct table *t = catalog_relation(r->source.catalog, c->relation_id);
    bool is_loaded = restore_is_of_database(r) || t == restore_find_named(r, r->source.catalog);
    return t != NULL && is_loaded && !table_is_view(t) && !restore_has_data(r, r->source.view, t);
}

bool restore_skip_empty_source(struct restorer *r)
{
    const struct kept_checkpoint *k = kept_list_find(&r->kept, r->source.index);
    if (k == NULL || r->tree->checkpoint != 0) {
        return false;
    }
    struct restorer without = *r;
    without.empty_index = k->index;
    uint64_t earlier = choose_in_all(&without);
    if (earlier == 0 || earlier >= k->index) {
        return false;
    }
    for (size_t i = 0; i < k->causes.count; i++) {
        const struct kept_cause *c = &k->causes.items[i];
        if (restore_names_object(r, c) && !has_met_empty_table(r, c)) {
            return false;
        }
    }
    r->empty_index = k->index;
    return !sql_failed(r->x->context);
}

void restore_name_other_node(struct restorer *r, uint64_t index)
{
    struct sql_context *c = r->x->context;
    const struct sql_error cause = c->error;
    c->error = (struct sql_error){0};
    struct sql_list peers = sql_kept_of_peers(r->x);
    c->error = (struct sql_error){0};
    for (uint32_t i = 0; i < peers.count; i++) {
        const struct sql_kept_peer *peer = peers.items[i];
        if (kept_list_find(&peer->list, index) != NULL) {
            sql_fail(c, cause.state, "%.280s; node \"%s\" keeps that checkpoint", cause.message,
                     peer->name);
            sql_hint(c, "Connect to that node, and run the statement there.");
            return;
        }
    }
    c->error = cause;
    sql_hint(c, "No other node that answers keeps it. Choose another of SHOW CHECKPOINTS, or use "
                "FROM BACKUP.");
}

static void list_older(struct restorer *r, const struct kept_checkpoint *k)
{
    struct buf ids = {0};
    for (size_t i = (size_t)(k - r->kept.items), count = 0; i-- > 0 && count < OLDER_LISTED_MAX;) {
        if (kinds_of(r, &r->kept.items[i]) != 0) {
            buf_printf(&ids, "%s%" PRIu64, count++ > 0 ? ", " : "", r->kept.items[i].index);
        }
    }
    if (ids.size > 0) {
        RESTORE_NOTICE(r, "earlier changes of \"%s\" need FROM CHECKPOINT with one of: %s",
                       r->tree->name.name, sql_keep_buf(r->x->arena, &ids));
    }
}

void restore_describe_choice(struct restorer *r)
{
    const char *time = restore_time_text(r, r->source.time_us);
    const struct kept_checkpoint *k = kept_list_find(&r->kept, r->source.index);
    if (k == NULL) {
        RESTORE_NOTICE(r, "restoring from the backup of %s", time);
        return;
    }
    RESTORE_NOTICE(r, "restoring from checkpoint %" PRIu64 " of %s", k->index, time);
    uint64_t gap_end_us = 0;
    for (size_t i = 0; i < k->causes.count; i++) {
        const struct kept_cause *cause = &k->causes.items[i];
        if (cause->has_gap && restore_names_object(r, cause) && cause->time_us > gap_end_us) {
            gap_end_us = cause->time_us;
        }
    }
    if (gap_end_us > 0) {
        RESTORE_WARN(
            r, "the checkpoint lacks the rows that were written between %s and the change at %s",
            time, restore_time_text(r, gap_end_us));
    }
    if (r->tree->checkpoint == 0) {
        restore_describe_changes(r, k);
    }
    list_older(r, k);
}

/* The kinds of the changes of the table for which the source was kept, as bits. */
static uint32_t changes_of(const struct restorer *r, const struct table *old)
{
    const struct kept_checkpoint *k = kept_list_find(&r->kept, r->source.index);
    uint32_t kinds = 0;
    for (size_t i = 0; k != NULL && i < k->causes.count; i++) {
        const struct kept_cause *cause = &k->causes.items[i];
        kinds |= cause->relation_id == table_relation_id(old) ? 1U << cause->kind : 0;
    }
    return kinds;
}

bool restore_precedes_change(const struct restorer *r, const struct table *old)
{
    return changes_of(r, old) != 0;
}

bool restore_precedes_update(const struct restorer *r, const struct table *old)
{
    uint32_t kinds = changes_of(r, old);
    return kinds != 0 && (kinds & ~(1U << KEPT_UPDATE | 1U << KEPT_REWRITE)) == 0;
}

void restore_hint_at_earlier_loss(const struct restorer *r)
{
    const uint32_t losses = 1U << KEPT_DROP_DATABASE | 1U << KEPT_DROP | 1U << KEPT_TRUNCATE |
                            1U << KEPT_DELETE | 1U << KEPT_RETENTION;
    const struct kept_checkpoint *k = newest_with(r, &r->kept, losses);
    if (k == NULL || k->index >= r->source.index) {
        sql_hint(r->x->context, RESTORE_HINT_AS);
    } else {
        sql_hint(r->x->context,
                 "Get the values before that change with AS, or use FROM CHECKPOINT %" PRIu64
                 " for the rows that were removed earlier.",
                 k->index);
    }
}

bool restore_precedes_shortening(const struct restorer *r)
{
    const struct kept_checkpoint *k = newest_with(r, &r->kept, 1U << KEPT_RETENTION);
    return k != NULL && k->index >= r->source.index;
}
