/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves the measurement and field names of a batch of lines to tables and columns, and caches
 * the results. */
#include "ingest/lines/line_table.h"

#include <stdio.h>

#include "base/hash.h"
#include "base/mem.h"
#include "ingest/lines/line_value.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/references.h"
#include "tsdb/catalog/schema_rules.h"

enum { SHOWN_SIZE_MAX = 100 }; /* so that an error message fits two names and the reason */

void line_tables_begin(struct line_tables *set, const struct catalog *catalog,
                       struct bytes database, bool create, const struct series_limits *limits,
                       size_t text_size)
{
    set->catalog = catalog;
    set->database = database;
    set->create = create;
    set->is_literal = false;
    set->has_stored_names = false;
    line_limits_init(&set->limits, catalog, database, limits, text_size);
}

void line_tables_end(struct line_tables *set)
{
    for (size_t i = 0; i < set->count; i++) {
        struct line_table *t = set->items[i];
        row_draft_deinit(&t->draft);
        index_map_deinit(&t->columns);
        mem_free(t->order);
        mem_free(t->usual);
        mem_free(t->usual_columns);
    }
    set->count = 0;
    set->recent = NULL;
    index_map_deinit(&set->by_name);
    arena_deinit(&set->arena);
}

void line_tables_deinit(struct line_tables *set)
{
    line_tables_end(set);
    line_limits_deinit(&set->limits);
    buf_deinit(&set->scratch);
    mem_free(set->items);
}

/* --- names --- */

int line_table_shown(struct bytes name)
{
    return (int)(name.size < SHOWN_SIZE_MAX ? name.size : SHOWN_SIZE_MAX);
}

struct bytes line_tables_unescape(struct line_tables *set, enum line_part part,
                                  struct bytes written)
{
    struct bytes text = set->is_literal ? written : line_unescape(part, written, &set->scratch);
    return text.data == written.data ? text : arena_copy(&set->arena, text);
}

struct bytes line_tables_suffixed(struct line_tables *set, struct bytes name, const char *suffix)
{
    buf_reset(&set->scratch);
    buf_put_bytes(&set->scratch, name);
    buf_put_bytes(&set->scratch, bytes_str(suffix));
    return arena_copy(&set->arena, buf_bytes(&set->scratch));
}

/* --- tables --- */

static bool is_table(const void *item, const void *key)
{
    return bytes_equal(((const struct line_table *)item)->draft.name, *(const struct bytes *)key);
}

static enum err_code check_new_name(const struct line_tables *set, struct bytes name, struct err *e)
{
    enum err_code code =
        schema_check_name(CLUSTER_VERSION_MIN, set->is_literal ? "table" : "measurement", name, e);
    const struct database *database = catalog_find_database(set->catalog, set->database);
    if (code != ERR_OK || database == NULL) {
        return code;
    }
    char text[LIMIT_SCHEMA_NAME_SIZE_MAX + 1];
    const struct table *owner = NULL;
    (void)snprintf(text, sizeof text, "%.*s", (int)name.size, (const char *)name.data);
    if (references_find_index(set->catalog, database->name, text, &owner) != NULL) {
        return err_set(e, ERR_INVALID,
                       "\"%.100s\" is an index of \"%.100s\": use another measurement, or rename "
                       "the index through SQL",
                       text, owner->name);
    }
    return references_check_level_names(set->catalog, set->database, name, e);
}

/* Adds a table to the batch. The entry stays even if the line is refused. That is harmless, because
 * a table without rows is never created. */
static enum err_code add_table(struct line_tables *set, struct bytes name, struct line_table **out,
                               struct err *e)
{
    struct table *table = NULL;
    enum err_code code = catalog_find(set->catalog, set->database, name, &table, e);
    if (code != ERR_OK && set->create) {
        code = check_new_name(set, name, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (table != NULL && !table_is_base_table(table)) {
        return err_set(e, ERR_INVALID, "\"%s\" is %s: write to a table", table->name,
                       table_traits(table)->description);
    }
    if (table != NULL && table->declared.needs_sql) {
        return ERR_UNSUPPORTED;
    }
    struct line_table *t = arena_array(&set->arena, 1, sizeof *t);
    t->unit_ns = line_value_unit(table == NULL ? ROW_DRAFT_PRECISION : table->precision);
    row_draft_init(&t->draft, &set->arena, set->database, name, table);
    for (size_t i = 1; table != NULL && i < table->column_count; i++) {
        t->not_null_count += table->columns[i].not_null ? 1 : 0;
    }
    set->items = mem_grow(set->items, &set->capacity, set->count + 1, sizeof(struct line_table *));
    set->items[set->count++] = t;
    index_map_put(&set->by_name, hash64(name), t);
    *out = t;
    return ERR_OK;
}

enum err_code line_tables_find(struct line_tables *set, struct bytes name, struct line_table **out,
                               struct err *e)
{
    if (set->recent == NULL || !is_table(set->recent, &name)) {
        set->recent = index_map_find(&set->by_name, hash64(name), is_table, &name);
    }
    *out = set->recent;
    return *out != NULL ? ERR_OK : add_table(set, name, out, e);
}

/* --- columns and tags --- */

static bool is_column_named(const void *item, const void *key)
{
    const struct line_column *k = item;
    return bytes_equal(k->column->name, *(const struct bytes *)key);
}

static bool is_column_written(const void *item, const void *key)
{
    return bytes_equal(((const struct line_column *)item)->written, *(const struct bytes *)key);
}

struct line_column *line_table_column(struct line_tables *set, struct line_table *t,
                                      struct bytes written)
{
    struct line_column *k =
        index_map_find(&t->columns, hash64(written), is_column_written, &written);
    if (k != NULL) {
        return k;
    }
    const struct table *table = t->draft.table;
    struct bytes name = line_tables_unescape(set, LINE_FIELD_NAME, written);
    k = index_map_find(&t->columns, hash64(name), is_column_named, &name);
    if (k != NULL) { /* a quote may be written with or without a backslash */
        return k;
    }
    struct draft_column column = {.name = name, .fresh = true, .size_max = LIMIT_STRING_SIZE_MAX};
    size_t place = table == NULL ? SIZE_MAX : table_find_column(table, name, 0);
    if (place != SIZE_MAX && place > 0) { /* no field is stored in the timestamp column */
        column.type = table->columns[place].type;
        column.size_max = table->columns[place].size_max;
        column.characters_max = declared_characters_max(&table->columns[place].declared);
        column.not_null = table->columns[place].not_null;
        column.fresh = false;
        column.written = written_name_of(table_field(table, table_column_index(place)));
    }
    k = arena_array(&set->arena, 1, sizeof *k);
    k->written = written;
    k->column = row_draft_add_column(&t->draft, &column);
    index_map_put(&t->columns, hash64(written), k);
    if (name.data != written.data) {
        index_map_put(&t->columns, hash64(name), k);
    }
    return k;
}

static enum point_part holder_of(const void *table, struct bytes name)
{
    const struct line_table *t = table;
    const struct row_draft *d = &t->draft;
    if (bytes_equal(d->time_name, name)) {
        return POINT_TIME;
    }
    const struct line_column *k = index_map_find(&t->columns, hash64(name), is_column_named, &name);
    if (k != NULL && k->column->used) {
        return POINT_FIELD;
    }
    if (row_draft_find_tag(d, name, 0) != SIZE_MAX ||
        (d->table != NULL && table_find_tag(d->table, name, 0) != SIZE_MAX)) {
        return POINT_TAG;
    }
    return d->table != NULL && table_find_column(d->table, name, 0) != SIZE_MAX ? POINT_FIELD
                                                                                : POINT_NOTHING;
}

/* The size of the name under which the tag or column 'name' is written, or 0 if that is unknown. */
static size_t written_size_of(const struct line_table *t, enum point_part part, struct bytes name)
{
    const struct row_draft *d = &t->draft;
    struct stored_index index;
    if (d->table != NULL && table_find_field(d->table, name, &index)) {
        return written_name_of(table_field(d->table, index)).size;
    }
    if (part == POINT_TAG) {
        size_t place = row_draft_find_tag(d, name, 0);
        return place != SIZE_MAX ? d->tags[place].written.size : 0;
    }
    const struct line_column *k = index_map_find(&t->columns, hash64(name), is_column_named, &name);
    return k != NULL && (k->column->used || k->line == t->line) ? k->column->written.size : 0;
}

/* A tag or field that needs a stored name. */
struct claim {
    const struct line_table *table;
    enum point_part part;
    size_t size;    /* of its written name */
    bool is_stored; /* that name may be a stored one */
};

/* Like holder_of(), but a name that is recorded for another tag or field is unavailable too. */
static enum point_part holder_for_claim(const void *self, struct bytes name)
{
    const struct claim *c = self;
    size_t size = written_size_of(c->table, c->part, name);
    if (size == 0 || size == c->size || (c->is_stored && name.size == c->size)) {
        return holder_of(c->table, name);
    }
    return c->part == POINT_TAG ? POINT_FIELD : POINT_TAG;
}

struct bytes line_table_resolve(struct line_tables *set, const struct line_table *t,
                                enum point_part part, struct bytes name)
{
    const struct claim claim = {t, part, name.size, set->has_stored_names};
    if (holder_for_claim(&claim, name) == part) {
        return name;
    }
    const struct table *table = t->draft.table;
    const char *stored = table != NULL ? written_name_find(table, part == POINT_TAG, name) : NULL;
    const struct point_table names = {.holder_of = holder_for_claim, .self = &claim};
    return stored != NULL ? bytes_str(stored)
                          : point_name_resolve(&names, part, name, &set->scratch);
}
