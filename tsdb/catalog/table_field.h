/* SPDX-License-Identifier: Apache-2.0 */
/* The fields of a table, which are its columns and its tags, and their two orders.
 *
 *   CREATE TABLE m (host text, used bigint, ts timestamptz, PRIMARY KEY (ts, host))
 *
 *   declared order:  host, used, ts    SELECT *, INSERT without a list, attnum, exports
 *   storage order:   ts, used, host    the time, the other columns, then the tags
 *
 * An index in one order is not an index in the other, so each has a type of its own. Only this
 * module converts between them. The hidden fields of an ordinary table come last in the declared
 * order, from table_declared_count() on. Any thread. */
#ifndef TIDEMARK_TSDB_CATALOG_TABLE_FIELD_H
#define TIDEMARK_TSDB_CATALOG_TABLE_FIELD_H

#include "tsdb/catalog/table.h"

struct declared_index {
    size_t in_declaration;
};

struct stored_index {
    size_t in_storage;
};

struct table_field {
    const char *name; /* borrowed from the table */
    enum value_type type;
    uint32_t size_max;
    size_t place; /* position in the table's 'columns' or 'tags' */
    bool is_tag;
    bool is_key; /* the time or a primary tag */
    bool not_null;
    const struct declared_field *declared;
};

static inline size_t table_field_count(const struct table *t)
{
    return t->column_count + t->tag_count;
}

/* Returns the number of fields, excluding hidden fields. */
static inline size_t table_declared_count(const struct table *t)
{
    return table_field_count(t) - (table_has_row_ids(t) ? 2 : 0);
}

static inline bool table_field_is_hidden(const struct table *t, struct stored_index i)
{
    return table_has_row_ids(t) && (i.in_storage == 0 || i.in_storage == t->column_count);
}

static inline struct stored_index table_column_index(size_t place)
{
    return (struct stored_index){place};
}

static inline struct stored_index table_tag_index(const struct table *t, size_t place)
{
    return (struct stored_index){t->column_count + place};
}

static inline struct stored_index table_stored_index(const struct table *t, struct declared_index i)
{
    return (struct stored_index){
        t->fields_by_position != NULL ? t->fields_by_position[i.in_declaration] : i.in_declaration};
}

/* Takes time in proportion to the number of fields. */
struct declared_index table_declared_index(const struct table *t, struct stored_index i);

struct table_field table_field(const struct table *t, struct stored_index i);
struct table_field table_declared_field(const struct table *t, struct declared_index i);
/* False: the table has no column or tag of that name. */
bool table_find_field(const struct table *t, struct bytes name, struct stored_index *out);
/* Returns one field of the key. Part 0 is the time, and the primary tags follow. */
struct stored_index table_key_field(const struct table *t, size_t part);

/* The id of a field among the columns, or among the tags. */
static inline uint32_t table_field_id(const struct table *t, struct table_field f)
{
    return f.is_tag ? t->tags[f.place].id : t->columns[f.place].id;
}

/* Identifies a field within its cluster, by the table id and field id that it had first. Whoever
 * moves a field to a table with another id stores this number in its lineage. */
static inline uint64_t table_field_origin(const struct table *t, struct table_field f)
{
    return f.declared->lineage.origin != 0
               ? f.declared->lineage.origin
               : t->id << 32 | (uint64_t)table_field_id(t, f) << 1 | (f.is_tag ? 1U : 0U);
}

/* Returns false if no field has an explicit position, so that the declared order equals the storage
 * order. */
bool table_has_positions(const struct table *t);
/* The position for a column or tag that is added. */
uint32_t table_next_position(const struct table *t);
/* For table_finish(): builds the declared order from the positions. */
void table_index_positions(struct table *t);

#endif
