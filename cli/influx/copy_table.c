/* SPDX-License-Identifier: Apache-2.0 */
/* Chooses the column names and types for the fields of an InfluxDB measurement, including fields
 * with several types. */
#include "cli/influx/copy_table.h"

#include "base/mem.h"
#include "proto/ingest/point_name.h"

/* The field types, in InfluxDB's order of precedence. */
static const enum line_type types[] = {LINE_FLOAT, LINE_INTEGER, LINE_UNSIGNED, LINE_STRING,
                                       LINE_BOOL};

enum {
    TYPE_COUNT = sizeof types / sizeof types[0],
    INTEGERS = 1U << LINE_INTEGER | 1U << LINE_UNSIGNED,
};

const char *copy_type_name(enum line_type type)
{
    return type == LINE_UNSIGNED ? "unsigned" : line_type_name(type);
}

void copy_table_deinit(struct copy_table *t)
{
    for (size_t i = 0; i < t->tag_count; i++) {
        mem_free(t->tags[i]);
    }
    for (size_t i = 0; i < t->field_count; i++) {
        mem_free(t->fields[i].name);
    }
    for (size_t i = 0; i < t->column_count; i++) {
        mem_free(t->columns[i].name);
    }
    mem_free((void *)t->tags);
    mem_free(t->fields);
    mem_free(t->columns);
    mem_free(t->name);
}

void copy_table_add_tag(struct copy_table *t, const char *name)
{
    t->tags =
        (char **)mem_grow((void *)t->tags, &t->tag_capacity, t->tag_count + 1, sizeof(char *));
    t->tags[t->tag_count++] = mem_strdup(name);
}

bool copy_table_has_tag(const struct copy_table *t, const char *name)
{
    for (size_t i = 0; i < t->tag_count; i++) {
        if (strcmp(t->tags[i], name) == 0) {
            return true;
        }
    }
    return false;
}

static struct copy_field *find_field(const struct copy_table *t, const char *name)
{
    for (size_t i = 0; i < t->field_count; i++) {
        if (strcmp(t->fields[i].name, name) == 0) {
            return &t->fields[i];
        }
    }
    return NULL;
}

bool copy_table_add_field(struct copy_table *t, const char *name, const char *type)
{
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        if (strcmp(type, copy_type_name(types[i])) != 0) {
            continue;
        }
        struct copy_field *f = find_field(t, name);
        if (f == NULL) {
            t->fields = mem_grow(t->fields, &t->field_capacity, t->field_count + 1, sizeof *f);
            f = &t->fields[t->field_count++];
            *f = (struct copy_field){.name = mem_strdup(name)};
        }
        f->types |= 1U << types[i];
        return true;
    }
    return false;
}

static bool is_taken(const struct copy_table *t, const struct copy_field *f, const char *name)
{
    for (size_t i = 0; i < t->column_count; i++) {
        if (strcmp(t->columns[i].name, name) == 0) {
            return true;
        }
    }
    if (f->has_column && strcmp(name, f->name) == 0) {
        return false;
    }
    return strcmp(name, "time") == 0 || copy_table_has_tag(t, name) ||
           (strcmp(name, f->name) != 0 && find_field(t, name) != NULL);
}

/* Returns an unused column name, adding a suffix on a collision. A node would add the same suffix,
 * but its result depends on whether the tag or the field arrives first. */
static char *choose_name(const struct copy_table *t, const struct copy_field *f, const char *type)
{
    char *name = type == NULL ? mem_strdup(f->name) : mem_format("%s_%s", f->name, type);
    while (is_taken(t, f, name)) {
        char *longer = mem_format("%s%s", name, point_name_suffix(POINT_FIELD));
        mem_free(name);
        name = longer;
    }
    return name;
}

static void add_columns(struct copy_table *t, const struct copy_field *f)
{
    unsigned wanted = f->types | ((f->types & INTEGERS) == INTEGERS ? 1U << LINE_FLOAT : 0);
    size_t first = t->column_count;
    /* The bit of the type whose column keeps the field's name. 0 means the field's first type, and
     * numeric types come first. */
    unsigned named = f->current & f->types & (1U << LINE_STRING | 1U << LINE_BOOL);
    for (size_t i = 0; i < TYPE_COUNT; i++) {
        unsigned bit = 1U << types[i];
        if ((wanted & bit) == 0) {
            continue;
        }
        bool is_primary = named != 0 ? bit == named : t->column_count == first;
        struct copy_column c = {
            .field = f->name,
            .name = choose_name(t, f, is_primary ? NULL : copy_type_name(types[i])),
            .type = types[i],
            .is_remainder = (bit & INTEGERS) != 0 && (wanted & 1U << LINE_FLOAT) != 0,
            .is_primary = is_primary,
            .floats = first};
        t->columns = mem_grow(t->columns, &t->column_capacity, t->column_count + 1, sizeof c);
        t->columns[t->column_count++] = c;
    }
}

void copy_table_choose_columns(struct copy_table *t)
{
    while (t->column_count > 0) {
        mem_free(t->columns[--t->column_count].name);
    }
    for (size_t i = 0; i < t->field_count; i++) {
        add_columns(t, &t->fields[i]);
    }
}
