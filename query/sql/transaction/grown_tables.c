/* SPDX-License-Identifier: Apache-2.0 */
/* Compares two versions of a table, and moves a transaction's writes to the later one. */
#include "sql/transaction/grown_tables.h"

#include "base/check.h"
#include "base/mem.h"
#include "sql/constraints/series_tags.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/table_field.h"

/* --- comparing versions --- */

static const char *default_or_empty(const struct declared_field *f)
{
    return f->default_text != NULL ? f->default_text : "";
}

static bool takes_same_values(struct table_field old, struct table_field now)
{
    const struct declared_field *a = old.declared;
    const struct declared_field *b = now.declared;
    return old.type == now.type && old.size_max == now.size_max && old.is_key == now.is_key &&
           old.is_tag == now.is_tag && (old.not_null || !now.not_null) &&
           a->type_oid == b->type_oid && a->modifier == b->modifier && a->identity == b->identity &&
           a->sequence_id == b->sequence_id &&
           strcmp(default_or_empty(a), default_or_empty(b)) == 0;
}

static bool has_only_gained_fields(const struct table *old, const struct table *now)
{
    size_t kept_count = 0;
    bool fits = true;
    for (size_t i = 0; fits && i < table_field_count(now); i++) {
        const struct table_field f = table_field(now, (struct stored_index){i});
        struct stored_index at;
        if (table_find_field(old, bytes_str(f.name), &at)) {
            const struct table_field was = table_field(old, at);
            fits = table_field_id(old, was) == table_field_id(now, f) && takes_same_values(was, f);
            kept_count++;
        } else {
            fits = !f.is_key && !f.not_null && !declared_has_default(f.declared);
        }
    }
    return fits && kept_count == table_field_count(old);
}

/* Whether 'other' has each key and check of 'table'. Those of a table with tags outside its key
 * never count, because series_tags.c finds the stored tags only in the statement's own version. */
static bool are_rules_shared(const struct table *table, const struct table *other)
{
    for (size_t i = 0; i < table->declared.constraint_count; i++) {
        const struct constraint *k = &table->declared.constraints[i];
        if (k->kind < CONSTRAINT_INDEX &&
            (declarations_constraint(other, k->id) == NULL || sql_has_series_tags(table))) {
            return false;
        }
    }
    return true;
}

static bool has_only_grown(const struct table *old, const struct table *now)
{
    return old->id == now->id && old->version <= now->version &&
           strcmp(old->name, now->name) == 0 && old->precision == now->precision &&
           old->declared.kind == now->declared.kind &&
           old->declared.time_unit_ns == now->declared.time_unit_ns &&
           has_only_gained_fields(old, now) && are_rules_shared(old, now) &&
           are_rules_shared(now, old);
}

static bool belongs_to(const struct table *sequence, const struct table *table)
{
    for (size_t i = 0; i < sequence->declared.dependency_count; i++) {
        if (sequence->declared.dependencies[i].relation_id == table_relation_id(table)) {
            return true;
        }
    }
    return false;
}

/* TRUNCATE ... RESTART IDENTITY leaves the definition as it was, but later rows get the values that
 * ours have drawn. */
static bool keeps_sequences(const struct table *table, const struct catalog *old,
                            const struct catalog *now)
{
    for (size_t i = 0; old != NULL && i < catalog_list_count(now, CATALOG_LINKED); i++) {
        const struct table *s = catalog_list_at(now, CATALOG_LINKED, i);
        if (!table_is_sequence(s) || !belongs_to(s, table)) {
            continue;
        }
        const struct table *was = catalog_table_of_id(old, s->id);
        if (was == NULL || was->version != s->version) {
            return false;
        }
    }
    return true;
}

/* --- the steps --- */

void sql_grown_tables_note(struct sql_transaction *t, const struct catalog *catalog,
                           const struct table *table)
{
    struct sql_written_tables *w = &t->written;
    for (size_t i = w->count; i-- > 0;) {
        if (w->items[i].table == table) {
            return;
        }
    }
    bool keeps = catalog != NULL && table->declared.needs_sql;
    w->items = mem_grow(w->items, &w->capacity, w->count + 1, sizeof *w->items);
    w->items[w->count++] = (struct sql_written_table){
        table_ref((struct table *)(uintptr_t)table),
        keeps ? catalog_ref((struct catalog *)(uintptr_t)catalog) : NULL};
}

void sql_grown_tables_forget(struct sql_transaction *t)
{
    while (t->written.count > 0) {
        const struct sql_written_table *last = &t->written.items[--t->written.count];
        table_unref(last->table);
        catalog_unref(last->catalog);
    }
}

static bool is_final_insert(const struct sql_statement_run *s)
{
    return s != NULL && s->only_inserts && s->is_final;
}

/* Returns the version that a write may name in 'catalog', or 0 if it must stay as it is. */
static uint32_t grown_version(const struct sql_transaction *t, const struct catalog *catalog,
                              struct bytes request)
{
    const struct command_object named =
        command_object(&(struct command){.kind = COMMAND_WRITE, .body = request});
    struct table *now = NULL;
    if (catalog_find(catalog, named.database, named.table, &now, NULL) != ERR_OK ||
        !now->declared.needs_sql) {
        return 0;
    }
    uint32_t version = 0;
    for (size_t i = 0; i < t->written.count; i++) {
        const struct table *old = t->written.items[i].table;
        if (strcmp(old->name, now->name) == 0 && strcmp(old->database, now->database) == 0) {
            if (!has_only_grown(old, now) ||
                (old->version != now->version &&
                 !keeps_sequences(now, t->written.items[i].catalog, catalog))) {
                return 0;
            }
            version = now->version;
        }
    }
    return version;
}

/* Copies the next step with its basis. Returns whether it names a later version now. */
static bool copy_step_as_grown(const struct sql_transaction *t, const struct catalog *catalog,
                               struct cursor *steps, struct buf *out)
{
    struct step step;
    struct basis basis = {0};
    bool is_valid = transaction_next_step(steps, &step, NULL) == ERR_OK;
    if (is_valid && step.kind == STEP_BASIS) {
        is_valid = basis_read(step.body, &basis, NULL) == ERR_OK &&
                   transaction_next_step(steps, &step, NULL) == ERR_OK;
    }
    CHECK(is_valid);
    uint32_t version = step.kind == STEP_WRITE ? grown_version(t, catalog, step.body) : 0;
    bool is_later = version > basis.table_version;
    basis.table_version = is_later ? version : basis.table_version;
    struct buf body = {0};
    basis_put(&body, &basis);
    if (body.size > 0) {
        transaction_put_step(out, &(struct step){STEP_BASIS, buf_bytes(&body)});
    }
    buf_deinit(&body);
    transaction_put_step(out, &step);
    return is_later;
}

static bool is_any_version_old(const struct sql_written_tables *w, const struct catalog *catalog)
{
    bool is_old = false;
    for (size_t i = 0; i < w->count; i++) {
        const struct table *now = catalog_table_of_id(catalog, w->items[i].table->id);
        is_old |= now != NULL && now->version > w->items[i].table->version;
    }
    return is_old;
}

static bool move_steps_to(struct sql_transaction *t, const struct catalog *catalog)
{
    struct buf moved = {0};
    bool has_changed = false;
    for (struct cursor steps = cursor_of(buf_bytes(&t->steps)); steps.size > 0;) {
        has_changed |= copy_step_as_grown(t, catalog, &steps, &moved);
    }
    sql_transaction_drop_overlay(t);
    buf_deinit(&t->steps);
    t->steps = moved;
    t->now.steps_size = moved.size;
    t->now.definitions_end = t->now.definitions_end > 0 ? moved.size : 0;
    t->now.has_versions |= has_changed;
    return has_changed;
}

bool sql_grown_tables_follow(struct sql_transaction *t)
{
    if (t->now.deferred_count > 0 ||
        !(sql_locks_has_retaken(t->locks) || is_final_insert(t->statement))) {
        return false;
    }
    struct catalog *catalog = t->backend->catalog(t->backend->self);
    bool has_changed = is_any_version_old(&t->written, catalog) && move_steps_to(t, catalog);
    catalog_unref(catalog);
    return has_changed;
}

const struct table *sql_grown_tables_find(struct sql_transaction *t, struct sql_context *c,
                                          const struct catalog *catalog, uint64_t id,
                                          uint32_t version)
{
    if (is_final_insert(t->statement)) {
        const struct table *old = catalog_table_of_id(c->catalog, id);
        const struct table *now = catalog_table_of_id(catalog, id);
        if (old != NULL && now != NULL && old->version == version && has_only_grown(old, now) &&
            (now->version == version || keeps_sequences(now, c->catalog, catalog))) {
            return now;
        }
    }
    return sql_transaction_find_bound(t, c, catalog, id, version);
}
