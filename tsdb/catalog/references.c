/* SPDX-License-Identifier: Apache-2.0 */
/* Validates and searches the references between relations, such as foreign keys and the
 * dependencies of views. */
#include "tsdb/catalog/references.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/catalog_state.h"
#include "tsdb/catalog/history.h"
#include "tsdb/catalog/table_field.h"

/* An entry of a sorted lookup array: a relation keyed by id, or a relation or index keyed by
 * name. */
struct entry {
    uint64_t id;
    const char *name;
    const struct table *table;
};

struct entries {
    struct entry *items;
    size_t count;
    size_t capacity;
};

static void add_entry(struct entries *l, struct entry entry)
{
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof *l->items);
    l->items[l->count++] = entry;
}

static int compare_entries(const void *a, const void *b)
{
    const struct entry *x = a;
    const struct entry *y = b;
    if (x->id != y->id) {
        return x->id < y->id ? -1 : 1;
    }
    int order = strcmp(x->table->database, y->table->database);
    return order != 0 ? order : strcmp(x->name, y->name);
}

static void sort_entries(struct entries *l)
{
    if (l->count > 1) {
        qsort(l->items, l->count, sizeof *l->items, compare_entries);
    }
}

/* NULL: the database of 'from' has no such relation. */
static const struct table *find(const struct catalog *c, const struct table *from, uint64_t id)
{
    const struct table *t = catalog_relation(c, id);
    return t != NULL && strcmp(t->database, from->database) == 0 ? t : NULL;
}

static bool has_parent(const struct catalog *c, const struct table *t, const struct constraint *k)
{
    const struct table *parent = find(c, t, k->parent_id);
    const struct constraint *key = parent != NULL && table_traits(parent)->can_be_referenced
                                       ? declarations_constraint(parent, k->parent_key)
                                       : NULL;
    return key != NULL && constraint_identifies_rows(key) && key->field_count == k->field_count;
}

static bool has_all(const struct catalog *c, const struct table *t)
{
    const struct declarations *d = &t->declared;
    bool good = true;
    for (size_t i = 0; good && i < d->constraint_count; i++) {
        const struct constraint *k = &d->constraints[i];
        good = k->kind != CONSTRAINT_FOREIGN_KEY || has_parent(c, t, k);
    }
    for (size_t i = 0; good && i < d->dependency_count; i++) {
        const struct table *other = find(c, t, d->dependencies[i].relation_id);
        const char *field = d->dependencies[i].field;
        struct stored_index index;
        good =
            other != NULL && (field == NULL || table_find_field(other, bytes_str(field), &index));
    }
    for (size_t i = 0; good && i < table_field_count(t); i++) {
        uint64_t id = table_field(t, (struct stored_index){i}).declared->sequence_id;
        const struct table *sequence = id != 0 ? find(c, t, id) : NULL;
        good = id == 0 || (sequence != NULL && table_is_sequence(sequence));
    }
    return good;
}

static enum err_code check_targets(const struct catalog *c, const struct entries *ids,
                                   struct err *e)
{
    for (size_t i = 0; i < ids->count; i++) {
        const struct table *t = ids->items[i].table;
        if (i > 0 && ids->items[i - 1].id == ids->items[i].id) {
            return err_set(e, ERR_STATE, "\"%s\" has the id of another relation", t->name);
        }
        if (t->declared.size > 0 && !has_all(c, t)) {
            return err_set(e, ERR_STATE,
                           "\"%s\" depends on a table, column or key that would be gone: drop "
                           "both through SQL, with CASCADE",
                           t->name);
        }
        if (table_is_rollup(t) && rollup_check_references(c, t, e) != ERR_OK) {
            return ERR_STATE;
        }
    }
    return ERR_OK;
}

static enum err_code check_names(const struct entries *names, struct err *e)
{
    for (size_t i = 1; i < names->count; i++) {
        if (compare_entries(&names->items[i - 1], &names->items[i]) == 0) {
            return err_set(e, ERR_STATE, "an index and another relation have the name \"%s\"",
                           names->items[i].name);
        }
    }
    return ERR_OK;
}

/* Lists the relation id and the index names of 't', and the other tables that have one of them. */
static void add_claims(const struct catalog *c, const struct table *t, struct entries *ids,
                       struct entries *names)
{
    add_entry(ids, (struct entry){table_relation_id(t), t->name, t});
    struct table *other =
        t->declared.origin_id != 0 ? catalog_table_of_id(c, t->declared.origin_id) : NULL;
    if (other != NULL && !catalog_list_takes(CATALOG_LINKED, other)) {
        add_entry(ids, (struct entry){other->id, other->name, other});
    }
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        size_t place = 0;
        if (!constraint_has_index(k)) {
            continue;
        }
        add_entry(names, (struct entry){0, k->name, t});
        if (catalog_place_of_table(c, bytes_str(t->database), bytes_str(k->name), &place)) {
            add_entry(names, (struct entry){0, k->name, catalog_table(c, place)});
        }
    }
}

enum err_code references_check(const struct catalog *c, struct err *e)
{
    struct entries ids = {0};
    struct entries names = {0};
    for (size_t i = 0; i < catalog_list_count(c, CATALOG_LINKED); i++) {
        add_claims(c, catalog_list_at(c, CATALOG_LINKED, i), &ids, &names);
    }
    sort_entries(&ids);
    sort_entries(&names);
    enum err_code code = check_targets(c, &ids, e);
    if (code == ERR_OK) {
        code = check_names(&names, e);
    }
    mem_free(ids.items);
    mem_free(names.items);
    return code;
}

static bool have_one_type(struct table_field a, struct table_field b)
{
    return a.type == b.type && a.size_max == b.size_max &&
           declared_characters_max(a.declared) == declared_characters_max(b.declared);
}

/* A dropped field is left to references_check(), because a later step may drop 'dependent' too. */
static enum err_code check_field(const struct table *dependent, const char *name,
                                 const struct table *before, const struct table *after,
                                 struct err *e)
{
    struct stored_index index;
    if (table_field_count(before) != table_field_count(after) ||
        !table_find_field(before, bytes_str(name), &index)) {
        return ERR_OK;
    }
    struct table_field now = table_field(after, index);
    if (strcmp(now.name, name) != 0) {
        return err_set(e, ERR_STATE,
                       "cannot rename \"%.100s\", because \"%.100s\" depends on it: rename it "
                       "through SQL, with ALTER TABLE ... RENAME COLUMN",
                       name, dependent->name);
    }
    if (table_is_view(dependent) && !have_one_type(table_field(before, index), now)) {
        return err_set(
            e, ERR_STATE,
            "cannot change the type of \"%.100s\", because the view \"%.100s\" reads it: "
            "drop the view, and create it again afterwards",
            name, dependent->name);
    }
    return ERR_OK;
}

enum err_code references_check_alteration(const struct catalog *c, const struct table *before,
                                          const struct table *after, struct err *e)
{
    enum err_code code = ERR_OK;
    for (size_t i = 0; code == ERR_OK && i < catalog_list_count(c, CATALOG_LINKED); i++) {
        const struct table *t = catalog_list_at(c, CATALOG_LINKED, i);
        for (size_t k = 0; code == ERR_OK && k < t->declared.dependency_count; k++) {
            const struct dependency *d = &t->declared.dependencies[k];
            if (d->relation_id == table_relation_id(before) && d->field != NULL) {
                code = check_field(t, d->field, before, after, e);
            }
        }
    }
    return code;
}

bool references_next_referrer(const struct catalog *c, uint64_t relation_id, struct referrer *at)
{
    for (; at->table_place < catalog_list_count(c, CATALOG_CHILDREN);
         at->table_place++, at->constraint_place = 0) {
        at->table = catalog_list_at(c, CATALOG_CHILDREN, at->table_place);
        while (at->constraint_place < at->table->declared.constraint_count) {
            at->key = &at->table->declared.constraints[at->constraint_place++];
            if (at->key->kind == CONSTRAINT_FOREIGN_KEY && at->key->parent_id == relation_id) {
                return true;
            }
        }
    }
    return false;
}

const struct constraint *references_index_of(const struct table *t, const char *name)
{
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *k = &t->declared.constraints[i];
        if (constraint_has_index(k) && strcmp(k->name, name) == 0) {
            return k;
        }
    }
    return NULL;
}

const struct constraint *references_find_index(const struct catalog *c, const char *database,
                                               const char *name, const struct table **table)
{
    for (size_t i = 0; i < catalog_list_count(c, CATALOG_LINKED); i++) {
        *table = catalog_list_at(c, CATALOG_LINKED, i);
        const struct constraint *k =
            strcmp((*table)->database, database) == 0 ? references_index_of(*table, name) : NULL;
        if (k != NULL) {
            return k;
        }
    }
    return NULL;
}

enum err_code references_check_level_names(const struct catalog *c, struct bytes database,
                                           struct bytes name, struct err *e)
{
    const struct database *d = catalog_find_database(c, database);
    char table[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    (void)snprintf(table, sizeof table, "%.*s", (int)name.size, (const char *)name.data);
    for (size_t i = 0; d != NULL && i < d->history.level_count; i++) {
        char level[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
        size_t place = 0;
        const struct table *owner = NULL;
        history_level_name(table, d->history.levels[i].width_ms, level);
        if (catalog_place_of_table(c, database, bytes_str(level), &place) ||
            references_find_index(c, d->name, level, &owner) != NULL) {
            return err_set(e, ERR_INVALID,
                           "cannot create \"%.63s\", because its history needs the name \"%.80s\": "
                           "rename the relation that has it",
                           table, level);
        }
    }
    return ERR_OK;
}
