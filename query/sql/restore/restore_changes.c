/* SPDX-License-Identifier: Apache-2.0 */
/* Tells what a RESTORE without FROM undoes. It reads the lists of all members, because only the
 * leader of the time knows a user, and a node that has installed a snapshot has missed changes. */
#include "sql/restore/restore_changes.h"

#include <inttypes.h>

#include "tsdb/catalog/series.h"
#include "tsdb/catalog/table_role.h"
#include "tsdb/rollup/rollup_copy.h"

enum { TOLD_MAX = 20, NAMES_SIZE = 120 };

struct account {
    struct restorer *r;
    const struct kept_checkpoint *chosen;
    const struct table *dropped;    /* the old relation that is meant, if it is gone; or NULL */
    const struct table *descendant; /* the live one otherwise, which may have another name */
};

bool restore_names_object(const struct restorer *r, const struct kept_cause *cause)
{
    return strcmp(cause->database, r->old_database) == 0 &&
           (restore_is_of_database(r) || cause->name[0] == '\0' ||
            (r->relation_id != 0 &&
             (cause->relation_id == r->relation_id || cause->relation_id == r->lineage)) ||
            strcmp(cause->name, r->tree->name.name) == 0);
}

bool restore_was_empty(const struct kept_cause *cause)
{
    const uint32_t of_all_rows = 1U << KEPT_DROP_DATABASE | 1U << KEPT_DROP |
                                 1U << KEPT_DROP_COLUMN | 1U << KEPT_DROP_HISTORY |
                                 1U << KEPT_RETENTION;
    return cause->row_count == 0 && (of_all_rows & 1U << cause->kind) != 0;
}

bool restore_is_skipped(const struct restorer *r, const struct kept_checkpoint *k,
                        const struct kept_cause *cause)
{
    return r->empty_index != 0 && k->index >= r->empty_index && restore_names_object(r, cause) &&
           (cause->kind == KEPT_TRUNCATE || cause->kind == KEPT_DELETE);
}

/* 'checkpoint' is 0 for an uncovered change. */
static const char *user_of(const struct account *a, const struct kept_cause *c, uint64_t checkpoint)
{
    for (uint32_t i = 0; i < a->r->lists.count; i++) {
        const struct kept_list *l = a->r->lists.items[i];
        const struct kept_checkpoint *k = kept_list_find(l, checkpoint);
        const struct kept_cause *like = kept_causes_find(k != NULL ? &k->causes : &l->uncovered, c);
        if (like != NULL && like->index == c->index && like->user[0] != '\0') {
            return like->user;
        }
    }
    return NULL;
}

static const char *change_text(const struct account *a, const struct kept_cause *c,
                               uint64_t checkpoint)
{
    const char *user = user_of(a, c, checkpoint);
    const char *name = c->name[0] != '\0' ? c->name : c->database;
    if (c->relation_id != 0 && c->relation_id == a->r->relation_id &&
        !restore_is_of_database(a->r)) {
        name = a->r->tree->name.name;
    }
    struct buf text = {0};
    buf_printf(&text, "%s (\"%.63s\") at %s", kept_kind_text(c->kind), name,
               restore_time_text(a->r, c->time_us));
    if (user != NULL) {
        buf_printf(&text, " by user \"%s\"", user);
    }
    if (c->row_count > 0 || restore_was_empty(c)) {
        buf_printf(&text, ", about %" PRIu64 " row%s", c->row_count, c->row_count == 1 ? "" : "s");
    }
    return sql_keep_buf(a->r->x->arena, &text);
}

static void tell_undone(const struct account *a)
{
    size_t count = 0;
    for (size_t i = 0; i < a->chosen->causes.count; i++) {
        const struct kept_cause *c = &a->chosen->causes.items[i];
        if (restore_names_object(a->r, c) && count++ < TOLD_MAX) {
            RESTORE_NOTICE(a->r, "the change to undo: %s", change_text(a, c, a->chosen->index));
        }
    }
    if (count > TOLD_MAX) {
        RESTORE_NOTICE(a->r, "further changes to undo: %zu; see SHOW CHECKPOINTS",
                       count - TOLD_MAX);
    }
}

static bool refers_to(const struct table *t, uint64_t parent_id)
{
    bool refers = false;
    for (size_t i = 0; t != NULL && i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        refers |= k->kind == CONSTRAINT_FOREIGN_KEY && k->parent_id == parent_id;
    }
    return refers;
}

/* The user may not know that a change has cascaded. */
static void warn_of_children(const struct account *a)
{
    for (size_t i = 0, count = 0; i < a->chosen->causes.count && count < TOLD_MAX; i++) {
        const struct kept_cause *c = &a->chosen->causes.items[i];
        bool may_cascade =
            c->kind == KEPT_DELETE || c->kind == KEPT_TRUNCATE || c->kind == KEPT_UPDATE;
        if (may_cascade && !restore_names_object(a->r, c) &&
            refers_to(catalog_relation(a->r->source.catalog, c->relation_id), a->r->relation_id)) {
            count++;
            RESTORE_WARN(
                a->r,
                "a table that refers to \"%s\" has changed too, and needs its own RESTORE: %s",
                a->r->tree->name.name, change_text(a, c, a->chosen->index));
        }
    }
}

/* --- later changes --- */

/* A dropped relation may have had other names since the checkpoint. */
static bool concerns(const struct account *a, const struct kept_cause *c)
{
    return restore_names_object(a->r, c) ||
           (a->dropped != NULL && c->relation_id == table_relation_id(a->dropped));
}

static bool is_worth_warning(const struct account *a, const struct kept_cause *c)
{
    return concerns(a, c) ||
           (a->descendant != NULL && (c->relation_id == table_relation_id(a->descendant) ||
                                      c->relation_id == table_lineage(a->descendant)));
}

/* A peer may have released a checkpoint that this node keeps. */
static bool is_kept_here(const struct restorer *r, const struct kept_cause *c)
{
    size_t count = r->kept.count;
    while (count > 0 && r->kept.items[count - 1].index >= c->index) {
        count--;
    }
    const struct kept_cause *like =
        count > 0 ? kept_causes_find(&r->kept.items[count - 1].causes, c) : NULL;
    return like != NULL && like->index == c->index;
}

static void collect_uncovered(const struct account *a, const struct kept_causes *all,
                              struct kept_causes *out)
{
    for (size_t i = 0; i < all->count; i++) {
        const struct kept_cause *c = &all->items[i];
        if (c->index <= a->chosen->index || restore_was_empty(c) ||
            (c->database[0] != '\0' && (!is_worth_warning(a, c) || is_kept_here(a->r, c)))) {
            continue;
        }
        struct kept_cause *like = kept_causes_find(out, c);
        if (like == NULL) {
            kept_causes_add(out, c);
        } else if (like->index < c->index) {
            *like = *c;
        }
    }
}

static const char *consequence_of(enum kept_kind kind)
{
    return kind == KEPT_UPDATE || kind == KEPT_IMPORT
               ? "RESTORE changes no live row; with AS it shows the values of the checkpoint"
               : "The rows that it has removed come back too if the checkpoint has them, and newer "
                 "ones stay lost";
}

static void warn_of_uncovered(const struct account *a)
{
    struct kept_causes later = {0};
    for (uint32_t i = 0; i < a->r->lists.count; i++) {
        collect_uncovered(a, &((const struct kept_list *)a->r->lists.items[i])->uncovered, &later);
    }
    size_t count = 0;
    for (size_t i = 0; i < later.count && count < TOLD_MAX; i++) {
        const struct kept_cause *c = &later.items[i];
        if (c->database[0] == '\0') {
            continue;
        }
        count++;
        RESTORE_WARN(a->r, "a later change has no checkpoint: %s. %s", change_text(a, c, 0),
                     consequence_of(c->kind));
    }
    if (count < later.count) {
        RESTORE_WARN(a->r,
                     "too many relations have later changes without a checkpoint to list them: "
                     "rows that were deleted from \"%s\" since then come back too",
                     a->r->tree->name.name);
    }
    kept_causes_deinit(&later);
}

/* Either change may be meant, and a second run would choose the later one. */
static bool check_last_name(const struct account *a)
{
    const struct restorer *r = a->r;
    for (const struct kept_checkpoint *k = &r->kept.items[r->kept.count - 1]; k > a->chosen; k--) {
        for (size_t i = 0; i < k->causes.count; i++) {
            const struct kept_cause *c = &k->causes.items[i];
            if (c->kind == KEPT_DROP && concerns(a, c) && !restore_names_object(r, c)) {
                sql_fail(r->x->context, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                         "cannot tell which change to undo, because \"%s\" was later renamed to "
                         "\"%.63s\" and dropped",
                         r->tree->name.name, c->name);
                sql_hint(r->x->context,
                         "Restore it by its last name. For the earlier state, use AS or FROM "
                         "CHECKPOINT %" PRIu64 ".",
                         a->chosen->index);
                return false;
            }
        }
    }
    return true;
}

/* Whether the change has removed rows that no checkpoint has. Small deletes never get one. */
static bool is_beyond_undoing(const struct account *a, const struct kept_cause *c)
{
    const struct table *t = catalog_relation(a->r->source.catalog, c->relation_id);
    bool removes = c->kind == KEPT_DROP || c->kind == KEPT_DROP_DATABASE ||
                   c->kind == KEPT_TRUNCATE || (c->kind == KEPT_DELETE && c->has_gap);
    return c->was_denied && removes && c->index > a->chosen->index && concerns(a, c) &&
           (t == NULL || !table_is_view(t));
}

static void check_denials(const struct account *a, const struct kept_causes *all)
{
    struct sql_context *c = a->r->x->context;
    for (size_t i = 0; i < all->count && !sql_failed(c); i++) {
        if (is_beyond_undoing(a, &all->items[i])) {
            sql_fail(c, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                     "cannot bring back the rows written after %s, because a change got no "
                     "checkpoint of its own: %s",
                     restore_time_text(a->r, a->chosen->time_us),
                     change_text(a, &all->items[i], a->chosen->index));
            sql_hint(c,
                     "Use FROM CHECKPOINT %" PRIu64
                     " or AS for the earlier rows. The others need a backup or the archive.",
                     a->chosen->index);
        }
    }
}

static void warn_of_later_checkpoints(const struct account *a)
{
    size_t count = 0;
    for (const struct kept_checkpoint *k = &a->r->kept.items[a->r->kept.count - 1]; k > a->chosen;
         k--) {
        for (size_t i = 0; i < k->causes.count; i++) {
            const struct kept_cause *c = &k->causes.items[i];
            /* The rows of an expiry are read from the later checkpoints anyway. */
            bool is_read = c->kind == KEPT_EXPIRY && restore_precedes_shortening(a->r);
            bool has_lost = !restore_was_empty(c) && !restore_is_skipped(a->r, k, c);
            if (is_worth_warning(a, c) && has_lost && !is_read && count++ < TOLD_MAX) {
                RESTORE_WARN(a->r, "a later change needs FROM CHECKPOINT %" PRIu64 ": %s", k->index,
                             change_text(a, c, k->index));
            }
        }
    }
    if (count > TOLD_MAX) {
        RESTORE_WARN(a->r, "further later changes of \"%s\": %zu; see SHOW CHECKPOINTS",
                     a->r->tree->name.name, count - TOLD_MAX);
    }
}

/* --- the earlier drops in a database --- */

/* A script may have created the table again, without its rows. */
static bool has_stand_in(const struct restorer *r, const struct tsdb_view *v,
                         const struct kept_cause *drop)
{
    const struct table *t = catalog_named(v->version->catalog, r->old_database, drop->name);
    if (t == NULL || drop->row_count == 0) {
        return t != NULL;
    }
    if (table_is_rollup(t)) { /* it may not have stored its buckets yet */
        const struct table *rows =
            catalog_table_of_id(v->version->catalog, t->declared.rollup.source_id);
        return restore_has_rows(r, v, t, rollup_frozen_in(v, t)) || restore_has_data(r, v, rows);
    }
    return table_is_base_table(t) ? restore_has_data(r, v, t) : series_set_total(t->series) > 0;
}

static bool stays_dropped(const struct restorer *r, const struct tsdb_view *live,
                          const struct kept_cause *c)
{
    return c->kind == KEPT_DROP && restore_names_object(r, c) &&
           !has_stand_in(r, r->source.view, c) && !has_stand_in(r, live, c);
}

static void warn_of_names(const struct account *a, struct buf *names)
{
    RESTORE_WARN(a->r,
                 "relations that were dropped before the checkpoint do not come back: %s. Restore "
                 "each by its name, or the database with an earlier FROM CHECKPOINT",
                 sql_keep_buf(a->r->x->arena, names));
    *names = (struct buf){0};
}

static void warn_of_earlier_drops(const struct account *a)
{
    const struct sql_backend *b = a->r->x->backend;
    struct tsdb_view *live = NULL;
    struct err e;
    if (b->pin(b->self, false, &live, &e) != ERR_OK) {
        sql_fail_with(a->r->x->context, &e);
        return;
    }
    struct kept_causes told = {0};
    struct buf names = {0};
    for (const struct kept_checkpoint *k = a->r->kept.items; k < a->chosen; k++) {
        for (size_t i = 0; i < k->causes.count; i++) {
            struct kept_cause c = k->causes.items[i];
            c.relation_id = 0;
            if (kept_causes_find(&told, &c) == NULL && stays_dropped(a->r, live, &c)) {
                kept_causes_add(&told, &c);
                buf_printf(&names, "%s\"%.63s\"", names.size > 0 ? ", " : "", c.name);
            }
            if (names.size > NAMES_SIZE) {
                warn_of_names(a, &names);
            }
        }
    }
    if (names.size > 0) {
        warn_of_names(a, &names);
    }
    kept_causes_deinit(&told);
    b->unpin(b->self, live);
}

void restore_describe_changes(struct restorer *r, const struct kept_checkpoint *k)
{
    struct account a = {.r = r, .chosen = k};
    const struct table *old =
        restore_is_of_database(r) ? NULL : restore_find_named(r, r->source.catalog);
    a.descendant = old != NULL ? restore_find_descendant(r, old) : NULL;
    a.dropped = a.descendant == NULL ? old : NULL;
    if (r->relation_id == 0 && !restore_is_copy(r) && !check_last_name(&a)) {
        return;
    }
    for (uint32_t i = 0; i < r->lists.count && r->tree->as.name == NULL; i++) {
        const struct kept_list *l = r->lists.items[i];
        const struct kept_checkpoint *same = kept_list_find(l, k->index);
        if (same != NULL) {
            check_denials(&a, &same->causes);
        }
        check_denials(&a, &l->uncovered);
    }
    tell_undone(&a);
    warn_of_uncovered(&a);
    warn_of_later_checkpoints(&a);
    if (restore_is_of_database(r)) {
        warn_of_earlier_drops(&a);
    } else if (!restore_is_copy(r)) {
        warn_of_children(&a);
    }
}
