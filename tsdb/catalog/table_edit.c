/* SPDX-License-Identifier: Apache-2.0 */
/* Adds, drops and renames the fields, constraints and dependencies of an unfinished table
 * definition. */
#include "tsdb/catalog/table_edit.h"

#include <string.h>

#include "base/check.h"
#include "base/mem.h"

enum { NEW_PRECISION = 6 };

static void set_name(char dst[LIMIT_SCHEMA_NAME_SIZE_MAX + 1], const char *name)
{
    size_t size = strlen(name);
    CHECK(size <= LIMIT_SCHEMA_NAME_SIZE_MAX);
    memmove(dst, name, size + 1);
    memset(dst + size, 0, LIMIT_SCHEMA_NAME_SIZE_MAX + 1 - size);
}

struct table *table_edit_new(enum table_kind kind, const char *database, const char *name)
{
    struct table *t = mem_zalloc(sizeof *t);
    atomic_init(&t->references, 1);
    t->version = 1;
    t->precision = NEW_PRECISION;
    t->time_floor = INT64_MIN;
    t->declared.kind = kind;
    set_name(t->database, database);
    set_name(t->name, name);
    if (table_has_row_ids(t)) {
        struct column *id = table_edit_add_column(t, TABLE_ROW_ID_NAME, VALUE_INT64);
        id->position = 0;
        id->not_null = true;
        struct tag *block = table_edit_add_tag(t, TABLE_ROW_BLOCK_NAME, VALUE_INT64);
        block->position = 0;
        block->primary = true;
        block->not_null = true;
    }
    return t;
}

void table_edit_rename(struct table *t, const char *name)
{
    set_name(t->name, name);
}

/* --- fields --- */

struct column *table_edit_add_column(struct table *t, const char *name, enum value_type type)
{
    uint32_t position = table_next_position(t);
    t->columns = mem_resize(t->columns, (t->column_count + 1) * sizeof *t->columns);
    struct column *c = &t->columns[t->column_count++];
    *c = (struct column){.id = t->column_id_next++, .type = type, .position = position};
    set_name(c->name, name);
    return c;
}

struct tag *table_edit_add_tag(struct table *t, const char *name, enum value_type type)
{
    uint32_t position = table_next_position(t);
    t->tags = mem_resize(t->tags, (t->tag_count + 1) * sizeof *t->tags);
    struct tag *g = &t->tags[t->tag_count++];
    *g = (struct tag){.id = t->tag_id_next++, .type = type, .position = position};
    set_name(g->name, name);
    return g;
}

bool table_edit_find_field(const struct table *t, const char *name, struct stored_index *out)
{
    for (out->in_storage = 0; out->in_storage < table_field_count(t); out->in_storage++) {
        if (strcmp(table_field(t, *out).name, name) == 0) {
            return true;
        }
    }
    return false;
}

struct declared_field *table_edit_declared(struct table *t, struct stored_index i)
{
    struct table_field field = table_field(t, i);
    return field.is_tag ? &t->tags[field.place].declared : &t->columns[field.place].declared;
}

static bool has_name(const char *const *names, size_t count, const char *name)
{
    while (count > 0 && strcmp(names[count - 1], name) != 0) {
        count--;
    }
    return count > 0;
}

bool constraint_lists(const struct constraint *k, const char *field)
{
    return has_name(k->fields, constraint_listed_count(k), field);
}

bool constraint_key_lists(const struct constraint *k, const char *field)
{
    return has_name(k->fields, k->field_count, field);
}

bool constraint_condition_lists(const struct constraint *k, const char *field)
{
    return has_name(k->fields + k->field_count, k->condition_field_count, field);
}

static void remove_item(void *items, size_t *count, size_t size, size_t place)
{
    uint8_t *at = (uint8_t *)items + (place * size);
    memmove(at, at + size, (--*count - place) * size);
}

void table_edit_drop_field(struct table *t, struct stored_index i)
{
    struct table_field field = table_field(t, i);
    struct declarations *d = &t->declared;
    for (size_t k = d->constraint_count; k-- > 0;) {
        if (constraint_lists(&d->constraints[k], field.name)) {
            remove_item(d->constraints, &d->constraint_count, sizeof *d->constraints, k);
        }
    }
    if (field.is_tag) {
        remove_item(t->tags, &t->tag_count, sizeof *t->tags, field.place);
    } else {
        remove_item(t->columns, &t->column_count, sizeof *t->columns, field.place);
    }
}

void table_edit_rename_field(struct table *t, struct stored_index i, const char *name)
{
    struct table_field field = table_field(t, i);
    for (size_t k = 0; k < t->declared.constraint_count; k++) {
        struct constraint *c = &t->declared.constraints[k];
        for (size_t f = 0; f < constraint_listed_count(c); f++) {
            if (strcmp(c->fields[f], field.name) == 0) {
                c->fields[f] = declarations_keep_text(t, name);
            }
        }
    }
    set_name(field.is_tag ? t->tags[field.place].name : t->columns[field.place].name, name);
}

static void copy_field(struct table *t, struct table_field field, bool as_tag, uint32_t position)
{
    if (as_tag) {
        struct tag *g = table_edit_add_tag(t, field.name, field.type);
        g->primary = true;
        g->size_max = field.size_max;
        g->position = position;
        g->not_null = field.not_null;
        g->declared = *field.declared;
    } else {
        struct column *c = table_edit_add_column(t, field.name, field.type);
        c->size_max = field.size_max;
        c->position = position;
        c->not_null = field.not_null || t->column_count == 1;
        c->declared = *field.declared;
    }
}

void table_edit_make_hypertable(struct table *t, const char *time, const char *const *tags,
                                size_t tag_count)
{
    struct table old = {.column_count = t->column_count,
                        .tag_count = t->tag_count,
                        .columns = t->columns,
                        .tags = t->tags,
                        .declared.kind = t->declared.kind};
    table_index_positions(&old);
    t->columns = NULL;
    t->tags = NULL;
    t->column_count = t->tag_count = 0;
    t->column_id_next = t->tag_id_next = 0;
    t->declared.kind = TABLE_HYPERTABLE;
    t->joins_rows = false;
    /* The first pass copies only the time column, which must come first. */
    for (int pass = 0; pass < 2; pass++) {
        for (size_t i = 0; i < table_declared_count(&old); i++) {
            struct table_field field = table_declared_field(&old, (struct declared_index){i});
            if ((strcmp(field.name, time) == 0) == (pass == 0)) {
                copy_field(t, field, has_name(tags, tag_count, field.name), (uint32_t)i + 1);
            }
        }
    }
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        struct constraint *k = &t->declared.constraints[i];
        if (k->kind == CONSTRAINT_INDEX) {
            k->kind = CONSTRAINT_RECORDED_INDEX;
        }
    }
    mem_free(old.fields_by_position);
    mem_free(old.columns);
    mem_free(old.tags);
}

/* --- constraints and dependencies --- */

struct constraint *table_edit_add_constraint(struct table *t, const struct constraint *k)
{
    struct declarations *d = &t->declared;
    struct constraint added = *k; /* 'k' may point into the array that is reallocated below */
    added.id = ++d->constraint_id_last;
    added.name = declarations_keep_text(t, k->name);
    added.text = declarations_keep_text(t, k->text);
    added.comment = declarations_keep_text(t, k->comment);
    for (size_t i = 0; i < constraint_listed_count(k); i++) {
        added.fields[i] = declarations_keep_text(t, k->fields[i]);
    }
    CHECK(added.name != NULL);
    d->constraints = mem_resize(d->constraints, (d->constraint_count + 1) * sizeof added);
    d->constraints[d->constraint_count] = added;
    return &d->constraints[d->constraint_count++];
}

struct constraint *table_edit_constraint(struct table *t, uint32_t id)
{
    const struct constraint *k = declarations_constraint(t, id);
    CHECK(k != NULL);
    return &t->declared.constraints[k - t->declared.constraints];
}

void table_edit_drop_constraint(struct table *t, uint32_t id)
{
    struct declarations *d = &t->declared;
    size_t place = (size_t)(table_edit_constraint(t, id) - d->constraints);
    remove_item(d->constraints, &d->constraint_count, sizeof *d->constraints, place);
}

void table_edit_add_dependency(struct table *t, uint64_t relation_id, const char *field)
{
    struct declarations *d = &t->declared;
    for (size_t i = 0; i < d->dependency_count; i++) {
        const char *have = d->dependencies[i].field;
        if (d->dependencies[i].relation_id == relation_id &&
            (have == NULL || field == NULL ? have == field : strcmp(have, field) == 0)) {
            return;
        }
    }
    d->dependencies =
        mem_resize(d->dependencies, (d->dependency_count + 1) * sizeof *d->dependencies);
    d->dependencies[d->dependency_count++] =
        (struct dependency){relation_id, declarations_keep_text(t, field)};
}
