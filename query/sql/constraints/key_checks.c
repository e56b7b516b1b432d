/* SPDX-License-Identifier: Apache-2.0 */
/* Records and runs the unique key and foreign key checks of a transaction. They are stored in one
 * buffer:
 *
 *   check:  change u8 | flags u8 | relation id varint | constraint id varint | key blob
 *           | reservation u64 | new key blob
 *
 * A check names its constraint by id, and is void once that is dropped. */
#include "sql/constraints/key_checks.h"

#include "base/check.h"
#include "base/hash.h"
#include "sql/constraints/index_condition.h"
#include "sql/core/sql_stop.h"
#include "sql/dml/row_changes.h"
#include "sql/executor/scan/scans.h"
#include "sql/session/sql_trial.h"
#include "sql/sql.h"
#include "tsdb/query/key_lookup.h"

enum { LOOKUPS_MAX = 16, CHECKS_BETWEEN_INTERRUPTIONS = 256, DOUBTFUL_ATTEMPTS_MAX = 8 };

enum { FLAGS_OFFSET = 1 };

enum entry_flag {
    ENTRY_RESERVATIONS = 1 << 0,
    /* From an upsert or a referential action, which would have handled a concurrent row had it seen
     * it. */
    ENTRY_ADAPTS = 1 << 1,
    ENTRY_DEFERRED = 1 << 2, /* the check was deferred, so its statement has not run it */
    /* Under DISABLE TRIGGER: no referential action runs, and the check waits for the commit. */
    ENTRY_DISABLED = 1 << 3,
};

struct entry {
    enum sql_key_change change;
    unsigned flags;
    uint64_t relation_id;
    uint32_t constraint_id;
    struct bytes key;
    uint64_t reservation;
    struct bytes new_key;
};

static struct entry read_entry(const struct sql_transaction *t, size_t *offset)
{
    struct cursor in =
        cursor_of(bytes_of(t->keys.checks.data + *offset, t->keys.checks.size - *offset));
    struct entry x;
    x.change = (enum sql_key_change)cursor_u8(&in);
    x.flags = cursor_u8(&in);
    x.relation_id = cursor_varint(&in);
    x.constraint_id = (uint32_t)cursor_varint(&in);
    x.key = cursor_blob(&in);
    x.reservation = cursor_u64(&in);
    x.new_key = cursor_blob(&in);
    CHECK(!in.bad);
    *offset = t->keys.checks.size - in.size;
    return x;
}

static void put_entry(struct sql_transaction *t, const struct entry *x)
{
    buf_put_u8(&t->keys.checks, (uint8_t)x->change);
    buf_put_u8(&t->keys.checks, (uint8_t)x->flags);
    buf_put_varint(&t->keys.checks, x->relation_id);
    buf_put_varint(&t->keys.checks, x->constraint_id);
    buf_put_blob(&t->keys.checks, x->key);
    buf_put_u64(&t->keys.checks, x->reservation);
    buf_put_blob(&t->keys.checks, x->new_key);
    t->now.checks_size = t->keys.checks.size;
    t->now.check_count += (x->flags & ENTRY_RESERVATIONS) != 0 ? 1 : 0;
}

void sql_key_checks_rewind(struct sql_transaction *t, size_t size)
{
    t->keys.checks.size = size;
    if (size == 0) {
        buf_deinit(&t->keys.checks);
        t->keys.checked_index = 0;
    }
    (void)sql_transaction_account(t, NULL, &t->keys.accounted, size);
}

/* --- recording checks --- */

/* Returns the hash under which a key is reserved. It must never change, because nodes of different
 * releases have to agree on it. */
static uint64_t reservation_of(uint64_t relation_id, uint32_t constraint_id, struct bytes key)
{
    uint8_t bytes[20];
    bytes_put_u64(bytes, relation_id);
    bytes_put_u32(bytes + 8, constraint_id);
    bytes_put_u64(bytes + 12, hash64(key));
    return hash64(bytes_of(bytes, sizeof bytes));
}

static void want_key(struct sql_transaction *t, uint64_t relation_id, uint64_t reservation,
                     enum lock_mode mode)
{
    sql_transaction_want_lock(
        t, (struct lock){reservation, (uint32_t)relation_id, LOCK_SPACE_KEY, (uint8_t)mode});
}

void sql_key_checks_want_lock(struct sql_transaction *t, const struct table *table,
                              const struct constraint *unique, struct bytes key)
{
    uint64_t id = table_relation_id(table);
    want_key(t, id, reservation_of(id, unique->id, key), LOCK_EXCLUSIVE);
}

struct wanted {
    const struct sql_transaction *transaction;
    const struct entry *entry;
};

/* Equality test for the statement's map of checks. An item is the check's buffer offset plus
 * one. */
static bool is_same(const void *item, const void *key)
{
    const struct wanted *w = key;
    size_t offset = (size_t)(uintptr_t)item - 1;
    struct entry x = read_entry(w->transaction, &offset);
    return x.change == w->entry->change && x.relation_id == w->entry->relation_id &&
           x.constraint_id == w->entry->constraint_id && bytes_equal(x.key, w->entry->key);
}

static bool is_noted(const struct sql_transaction *t, struct entry x, enum sql_key_change change)
{
    x.change = change;
    return index_map_find(&t->statement->checks, x.reservation, is_same, &(struct wanted){t, &x}) !=
           NULL;
}

/* Refuses a cascading update in which one row takes a key that a later row gives up. The cascades
 * run one after the other, so the children of both rows would end up with the last key. PostgreSQL
 * refuses such an update too, because it checks each row separately. */
static bool refuse_chain(struct sql_context *c, const struct sql_key_check *check)
{
    const struct table *parent = catalog_relation(c->catalog, check->constraint->parent_id);
    sql_fail_key(c, c->catalog,
                 &(struct sql_key_check){
                     .change = SQL_KEY_ADDED,
                     .table = parent,
                     .constraint = declarations_constraint(parent, check->constraint->parent_key),
                     .key = check->key});
    sql_hint(c, "One row takes a key that a later row gives up. Move the keys to unused values.");
    return false;
}

static enum referential_action action_of(const struct constraint *k, const struct entry *x)
{
    if ((x->flags & ENTRY_DISABLED) == 0 &&
        (x->change == SQL_KEY_DELETED || x->change == SQL_KEY_UPDATED)) {
        return x->change == SQL_KEY_DELETED ? k->on_delete : k->on_update;
    }
    return REFERENCE_NO_ACTION;
}

/* Whether DISABLE TRIGGER applies to a foreign key check. As in PostgreSQL, the setting of the
 * table whose rows changed decides. */
static bool is_disabled(const struct sql_transaction *t, const struct sql_key_check *check)
{
    return check->change != SQL_KEY_ADDED &&
           sql_triggers_are_disabled(t, check->change == SQL_KEY_REFERRED
                                            ? table_relation_id(check->table)
                                            : check->constraint->parent_id);
}

bool sql_key_checks_note(struct sql_transaction *t, struct sql_context *c,
                         const struct sql_key_check *check, bool locks)
{
    const struct constraint *k = check->constraint;
    bool is_unique = check->change == SQL_KEY_ADDED;
    uint64_t owner = is_unique ? table_relation_id(check->table) : k->parent_id;
    bool is_shared = !sql_transaction_has_created(t, owner);
    bool reservations =
        check->change != SQL_KEY_UPDATED_TO && !key_is_series_and_time(check->table, k);
    struct entry x = {check->change,
                      (is_shared && reservations ? ENTRY_RESERVATIONS : 0U) |
                          (is_disabled(t, check) ? ENTRY_DISABLED : 0U),
                      table_relation_id(check->table),
                      k->id,
                      check->key,
                      reservation_of(owner, is_unique ? k->id : k->parent_key, check->key),
                      check->new_key};
    if (t->statement->upsert != NULL || t->statement->is_action ||
        action_of(k, &x) >= REFERENCE_CASCADE) {
        x.flags |= ENTRY_ADAPTS;
    }
    if (x.change == SQL_KEY_UPDATED_TO && (x.flags & ENTRY_DISABLED) != 0) {
        return true;
    }
    if (x.change == SQL_KEY_UPDATED && is_noted(t, x, SQL_KEY_UPDATED_TO)) {
        return refuse_chain(c, check);
    }
    if (x.change == SQL_KEY_REFERRED && is_noted(t, x, x.change)) {
        return true;
    }
    if (x.change == SQL_KEY_REFERRED || x.change == SQL_KEY_UPDATED_TO) {
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the buffer moves, so the map has offsets */
        index_map_put(&t->statement->checks, x.reservation,
                      (void *)(uintptr_t)(t->keys.checks.size + 1));
    }
    put_entry(t, &x);
    if (locks && is_shared) {
        want_key(t, owner, x.reservation,
                 x.change == SQL_KEY_REFERRED ? LOCK_SHARE : LOCK_EXCLUSIVE);
    }
    return t->keys.checks.size <= t->keys.accounted ||
           sql_transaction_account(t, c, &t->keys.accounted, t->keys.checks.capacity);
}

void sql_key_checks_put_reservations(const struct sql_transaction *t, struct buf *steps)
{
    struct buf exclusive = {0};
    struct buf shared = {0};
    for (size_t offset = 0; offset < t->keys.checks.size;) {
        struct entry x = read_entry(t, &offset);
        if ((x.flags & ENTRY_RESERVATIONS) != 0) {
            buf_put_u64(x.change == SQL_KEY_REFERRED ? &shared : &exclusive, x.reservation);
        }
    }
    if (exclusive.size + shared.size > 0) {
        struct buf body = {0};
        reservations_step_put(&body, &(struct reservations_step){t->keys.checked_index,
                                                                 buf_bytes(&exclusive),
                                                                 buf_bytes(&shared)});
        transaction_put_step(steps, &(struct step){STEP_RESERVATIONS, buf_bytes(&body)});
        buf_deinit(&body);
    }
    buf_deinit(&exclusive);
    buf_deinit(&shared);
}

/* --- checking --- */

/* A constraint resolved in the checker's catalog, with its lazily opened key lookups. */
struct resolved {
    uint64_t relation_id;
    uint32_t constraint_id;
    const struct table *table;
    const struct constraint *constraint; /* NULL: the constraint was dropped */
    struct key_lookup *lookup;
    struct key_lookup *parent_lookup;
    /* Partial index condition for 'lookup'; NULL if there is none. */
    struct sql_index_filter *filter;
};

struct checker {
    struct sql_transaction *transaction;
    struct sql_context *context;
    struct catalog *catalog;
    bool reads_present;     /* check against the newer view reads.present instead of the snapshot */
    struct tsdb_view *view; /* view with the transaction's changes; NULL until needed */
    struct resolved resolved[LOOKUPS_MAX];
    size_t resolved_total;
};

static void close_lookups(struct resolved *r)
{
    key_lookup_close(r->lookup);
    key_lookup_close(r->parent_lookup);
    sql_index_filter_close(r->filter);
}

static void close_checker(struct checker *k)
{
    for (size_t i = 0; i < k->resolved_total && i < LOOKUPS_MAX; i++) {
        close_lookups(&k->resolved[i]);
    }
    if (k->view != NULL) {
        sql_transaction_release(k->transaction, k->view);
    }
}

static struct resolved *resolve(struct checker *k, const struct entry *x)
{
    for (size_t i = 0; i < k->resolved_total && i < LOOKUPS_MAX; i++) {
        struct resolved *r = &k->resolved[i];
        if (r->relation_id == x->relation_id && r->constraint_id == x->constraint_id) {
            return r;
        }
    }
    struct resolved *r = &k->resolved[k->resolved_total % LOOKUPS_MAX];
    if (k->resolved_total++ >= LOOKUPS_MAX) {
        close_lookups(r);
    }
    *r = (struct resolved){.relation_id = x->relation_id,
                           .constraint_id = x->constraint_id,
                           .table = catalog_relation(k->catalog, x->relation_id)};
    r->constraint = r->table != NULL ? declarations_constraint(r->table, x->constraint_id) : NULL;
    return r;
}

/* Opens a key lookup in the constraint's table or its parent. Reads the plain snapshot if the
 * transaction cannot have changed that table. For a bulk load, this avoids building an overlay of
 * all loaded rows just to look up their parents. */
static struct key_lookup *open_lookup(struct checker *k, struct resolved *r, bool of_parent)
{
    uint64_t relation_id = of_parent ? r->constraint->parent_id : r->relation_id;
    uint32_t key_id = of_parent ? r->constraint->parent_key : r->constraint_id;
    struct sql_transaction *t = k->transaction;
    const struct table *table = catalog_relation(k->catalog, relation_id);
    const struct tsdb_view *view = (k->reads_present ? t->reads.present : t->reads.snapshot)->view;
    if (table == NULL || !table_has_row_ids(table) || t->now.has_ordinary_rows ||
        table_is_temporary(table) || t->definitions.steps.size > 0 || t->reads.catalog != NULL) {
        if (k->view == NULL) {
            k->view = k->reads_present ? sql_transaction_present_view(t, k->context)
                                       : sql_transaction_own_view(t, k->context);
        }
        view = k->view;
    }
    table = view != NULL ? catalog_relation(sql_view_catalog(view), relation_id) : NULL;
    const struct constraint *key = table != NULL ? declarations_constraint(table, key_id) : NULL;
    if (key == NULL) {
        (void)sql_transaction_ask_rerun(t, k->context, "a table of a constraint was altered");
        return NULL;
    }
    const struct key_fields fields = key_fields_of(table, key);
    struct key_lookup *lookup = key_lookup_open(view, table, &fields);
    if (!of_parent) {
        r->filter = sql_index_filter_open(k->context, table, key);
        key_lookup_set_condition(lookup, sql_index_filter_condition(r->filter));
    }
    key_lookup_set_stop(lookup, sql_scan_stop(k->context));
    return lookup;
}

static bool has_row(struct checker *k, struct key_lookup *lookup, struct bytes key)
{
    size_t count = 0;
    struct err e;
    if (lookup != NULL && key_lookup_count(lookup, key, 1, &count, &e) != ERR_OK) {
        sql_fail_with(k->context, &e);
    }
    return count > 0;
}

/* Whether the constraint holds for the key of 'x'. With 'restricts' (RESTRICT), another parent row
 * cannot take the place of the row that had the key. */
static bool holds(struct checker *k, const struct entry *x, bool restricts)
{
    struct resolved *r = resolve(k, x);
    if (x->change != SQL_KEY_ADDED && !restricts) {
        if (r->parent_lookup == NULL) {
            r->parent_lookup = open_lookup(k, r, true);
        }
        if (has_row(k, r->parent_lookup, x->key) || sql_failed(k->context)) {
            return true;
        }
    }
    if (r->lookup == NULL) {
        r->lookup = open_lookup(k, r, false);
    }
    if (x->change != SQL_KEY_ADDED || r->lookup == NULL) {
        return !has_row(k, r->lookup, x->key);
    }
    bool repeats = false;
    struct err e;
    if (key_lookup_repeats(r->lookup, x->key, &repeats, &e) != ERR_OK) {
        sql_fail_with(k->context, &e);
    }
    return !repeats;
}

enum selection { NEW_CHECKS, NO_LONGER_DEFERRED, DEFERRED_CHECKS, ALL_CHECKS, NEW_ARBITERS };

static bool is_arbiter(const struct sql_conflict_plan *upsert, const struct entry *x)
{
    bool found = false;
    for (uint32_t i = 0; i < upsert->arbiters.count; i++) {
        found |= ((const struct constraint *)upsert->arbiters.items[i])->id == x->constraint_id;
    }
    return found && x->relation_id == table_relation_id(upsert->all.table);
}

static bool is_selected(const struct sql_transaction *t, const struct entry *x,
                        enum selection selection)
{
    if (selection == NEW_ARBITERS) {
        return t->statement->has_parts ? (x->flags & ENTRY_ADAPTS) != 0
                                       : is_arbiter(t->statement->upsert, x);
    }
    return selection == NEW_CHECKS || selection == ALL_CHECKS || (x->flags & ENTRY_DEFERRED) != 0;
}

/* One run of a selection of the checks. */
struct pass {
    enum selection selection;
    bool is_repeatable;
    struct checker now;
    struct checker past; /* checks against the snapshot; used only if 'now' reads a newer view */
};

/* Whether a child row may have been added while the referential actions waited for locks, so that a
 * rerun can help. SET DEFAULT can also recreate the missing key itself, so its reruns are
 * limited. */
static bool has_missed_child(const struct sql_transaction *t, enum referential_action action)
{
    const struct sql_statement_run *s = t->statement;
    return action >= REFERENCE_CASCADE &&
           s->actions_index < tsdb_view_index(t->reads.snapshot->view) &&
           (action != REFERENCE_SET_DEFAULT || s->attempt < DOUBTFUL_ATTEMPTS_MAX);
}

/* Reports a failed check as a constraint violation or as a conflict. A concurrent transaction is
 * the cause if the check passed earlier: on the snapshot, or in its statement when the commit
 * repeats it. An upsert or a referential action would have handled the concurrent rows, so it gets
 * a conflict. Any other statement would have failed anyway, so it gets the violation. As in
 * PostgreSQL, a parent row that is removed after a REPEATABLE READ snapshot is a conflict too. */
static void fail_check(struct pass *p, const struct entry *x, bool has_held)
{
    struct sql_transaction *t = p->now.transaction;
    struct sql_context *c = p->now.context;
    const struct resolved *r = resolve(&p->now, x);
    bool adapts = (x->flags & ENTRY_ADAPTS) != 0;
    bool has_lost_parent = p->is_repeatable && x->change == SQL_KEY_REFERRED;
    if ((adapts && p->selection == ALL_CHECKS) || (has_held && (adapts || has_lost_parent)) ||
        (p->selection == NEW_CHECKS && has_missed_child(t, action_of(r->constraint, x)))) {
        struct err e;
        (void)err_set(&e, ERR_STATE,
                      "a concurrent transaction has changed the same key of constraint \"%s\"",
                      r->constraint->name);
        (void)sql_transaction_ask_rerun(t, c, e.text);
        return;
    }
    /* Rerun, because the statement's query may yield other rows on a new snapshot. */
    if (has_held && t->statement != NULL) {
        t->statement->wants_rerun = true;
    }
    sql_fail_key(c, p->now.catalog,
                 &(struct sql_key_check){x->change, r->table, r->constraint, x->key, {0}});
}

static void run_check(struct pass *p, const struct entry *x, size_t offset)
{
    struct sql_transaction *t = p->now.transaction;
    const struct resolved *r = resolve(&p->now, x);
    if (r->constraint == NULL || x->change == SQL_KEY_UPDATED_TO) {
        return;
    }
    enum referential_action action = action_of(r->constraint, x);
    bool is_deferrable = r->constraint->is_deferrable && action == REFERENCE_NO_ACTION;
    if (p->selection <= NO_LONGER_DEFERRED &&
        ((x->flags & ENTRY_DISABLED) != 0 ||
         (is_deferrable && sql_constraint_is_deferred(t, r->table, r->constraint)))) {
        t->keys.checks.data[offset + FLAGS_OFFSET] |= ENTRY_DEFERRED;
        t->now.has_deferred_checks = true;
        return;
    }
    bool restricts = p->selection == NEW_CHECKS && action == REFERENCE_RESTRICT;
    bool has_past = p->now.reads_present;
    if (!holds(&p->now, x, restricts)) {
        fail_check(p, x, has_past && holds(&p->past, x, restricts));
    } else if (has_past && p->is_repeatable && x->change == SQL_KEY_REFERRED &&
               !holds(&p->past, x, restricts)) {
        /* Under REPEATABLE READ, the parent must also exist in the snapshot. */
        fail_check(p, x, false);
    }
}

static bool run_checks(struct sql_transaction *t, struct sql_context *c, enum selection selection)
{
    struct catalog *catalog = sql_transaction_catalog(t);
    struct pass p = {.selection = selection,
                     .is_repeatable = t->reads.present != NULL &&
                                      strcmp(sql_transaction_isolation(t), "repeatable read") == 0,
                     .now = {.transaction = t,
                             .context = c,
                             .catalog = catalog,
                             .reads_present = t->reads.present != NULL},
                     .past = {.transaction = t, .context = c, .catalog = catalog}};
    size_t offset = selection == NEW_CHECKS || selection == NEW_ARBITERS ? t->now.checks_done : 0;
    for (size_t count = 1; offset < t->keys.checks.size && !sql_failed(c); count++) {
        size_t start = offset;
        struct entry x = read_entry(t, &offset);
        if (is_selected(t, &x, selection)) {
            run_check(&p, &x, start);
        }
        if (count % CHECKS_BETWEEN_INTERRUPTIONS == 0) {
            (void)sql_continue(c);
        }
    }
    close_checker(&p.now);
    close_checker(&p.past);
    catalog_unref(catalog);
    if (!sql_failed(c) && (t->keys.checked_index == 0 || selection == ALL_CHECKS)) {
        t->keys.checked_index = tsdb_view_index(t->reads.snapshot->view);
    }
    return !sql_failed(c);
}

static bool is_violation(const struct sql_context *c)
{
    return sqlstate_is(c->error.state, SQLSTATE_UNIQUE_VIOLATION) ||
           sqlstate_is(c->error.state, SQLSTATE_FOREIGN_KEY_VIOLATION);
}

/* Runs the checks on this node's applied state, which includes the commits of all earlier holders
 * of the key locks. That state may lack a commit that took no locks, so a violation is confirmed on
 * a view with all commits. */
static bool run_confirmed(struct sql_transaction *t, struct sql_context *c,
                          enum selection selection)
{
    const struct sql_statement_run *s = t->statement;
    bool is_recent = s != NULL && s->has_moved && sql_transaction_may_move(t);
    if (!is_recent && !sql_transaction_see_present(t, c, 0)) {
        return false;
    }
    if (run_checks(t, c, selection) || !is_violation(c)) {
        return !sql_failed(c);
    }
    c->error = (struct sql_error){0};
    return sql_transaction_see_present(t, c, SQL_ALL_COMMITS) && run_checks(t, c, selection);
}

/* Runs the referential actions of the new checks. Each action is a statement, which may record
 * further checks. */
static bool run_actions(struct sql_transaction *t, struct sql_context *c)
{
    struct buf keys = {0};
    t->statement->actions_index = tsdb_view_index(t->reads.snapshot->view);
    for (size_t offset = t->now.checks_done; offset < t->keys.checks.size && !sql_failed(c);) {
        struct entry x = read_entry(t, &offset);
        if (x.change != SQL_KEY_DELETED && x.change != SQL_KEY_UPDATED) {
            continue;
        }
        struct catalog *catalog = sql_transaction_catalog(t);
        const struct table *child = catalog_relation(catalog, x.relation_id);
        const struct constraint *k =
            child != NULL ? declarations_constraint(child, x.constraint_id) : NULL;
        if (k != NULL && action_of(k, &x) >= REFERENCE_CASCADE) {
            buf_reset(&keys);
            buf_put_bytes(&keys, x.key);
            buf_put_bytes(&keys, x.new_key);
            const struct sql_key_check check = {x.change, child, k, bytes_of(keys.data, x.key.size),
                                                bytes_of(keys.data + x.key.size, x.new_key.size)};
            (void)sql_run_referential_action(t, c, catalog_relation(catalog, k->parent_id), &check);
        }
        catalog_unref(catalog);
    }
    buf_deinit(&keys);
    return !sql_failed(c);
}

/* Ensures that the transaction has a snapshot. Writes to a table that takes no locks have not
 * pinned one. */
static bool need_snapshot(struct sql_transaction *t, struct sql_context *c)
{
    if (t->reads.snapshot != NULL || t->state != SQL_IMPLICIT) {
        return sql_transaction_pin(t, c, false);
    }
    struct tsdb_view *view = sql_transaction_pin_newer(t, c, 0);
    return view != NULL && sql_transaction_move_snapshot(t, c, view, true);
}

/* After a unique violation: whether an ON CONFLICT key may have been inserted after the statement
 * looked for it. Only then is a rerun useful. Any other duplicate would fail again and waste
 * sequence values. */
static bool has_missed_conflict(struct sql_transaction *t, struct sql_context *c)
{
    const struct sql_statement_run *s = t->statement;
    if (s->upsert == NULL || t->reads.snapshot == NULL || s->attempt >= DOUBTFUL_ATTEMPTS_MAX ||
        s->upsert_index >=
            tsdb_view_index(
                (t->reads.present != NULL ? t->reads.present : t->reads.snapshot)->view) ||
        !sqlstate_is(c->error.state, SQLSTATE_UNIQUE_VIOLATION)) {
        return false;
    }
    const struct sql_error violation = c->error;
    c->error = (struct sql_error){0};
    bool has_missed = !run_checks(t, c, NEW_ARBITERS) && is_violation(c);
    if (!sql_failed(c)) {
        c->error = violation;
    }
    return has_missed;
}

bool sql_key_checks_run_new(struct sql_transaction *t, struct sql_context *c)
{
    struct sql_statement_run *s = t->statement;
    if (t->now.checks_done == t->keys.checks.size) {
        return true;
    }
    if (!need_snapshot(t, c) || !run_actions(t, c)) {
        return false;
    }
    if (!run_confirmed(t, c, NEW_CHECKS)) {
        s->wants_rerun |= has_missed_conflict(t, c);
        return false;
    }
    t->now.checks_done = t->keys.checks.size;
    return true;
}

bool sql_key_checks_run_deferred(struct sql_transaction *t, struct sql_context *c, bool of_all)
{
    return !t->now.has_deferred_checks ||
           run_confirmed(t, c, of_all ? DEFERRED_CHECKS : NO_LONGER_DEFERRED);
}

bool sql_key_checks_repeat(struct sql_transaction *t, struct sql_context *c)
{
    if (sql_is_weakened(t->backend, SQL_WEAKEN_RECHECKS)) {
        t->keys.checked_index = tsdb_view_index(t->reads.snapshot->view);
        return true;
    }
    return t->keys.checks.size == 0 || run_checks(t, c, ALL_CHECKS);
}
