/* SPDX-License-Identifier: Apache-2.0 */
/* One measurement of one retention policy, and the columns that its fields become.
 *
 * A field can have another type in each shard, and a column has one type. The type that writers send
 * now keeps the field's name. The others get columns such as "value_string".
 * Numbers of several types share one column of floats. An integer that no float equals is also
 * stored exactly, in "value_integer" or "value_unsigned". */
#ifndef TIDEMARK_CLI_INFLUX_COPY_TABLE_H
#define TIDEMARK_CLI_INFLUX_COPY_TABLE_H

#include "proto/influx/line_protocol.h"

/* The times that InfluxDB can store. */
#define COPY_TIME_MIN (INT64_MIN + 2)
#define COPY_TIME_MAX (INT64_MAX - 1)

/* An inclusive time range, in nanoseconds. */
struct copy_range {
    int64_t first, last;
};

struct copy_field {
    char *name;
    unsigned types;   /* a bit for each enum line_type */
    unsigned current; /* the bit of the type that writers send now; 0: it is not known */
    bool has_column;  /* the target table has a column of this name, although a tag shares it */
};

struct copy_column {
    const char *field;
    char *name;
    enum line_type type;
    /* Holds only the integers that the float column at index 'floats' cannot store exactly. */
    bool is_remainder;
    bool is_primary; /* the column that represents the field in queries */
    size_t floats;
    /* Number of values in InfluxDB and in the cluster, once counted. */
    uint64_t source_count, target_count;
};

static inline bool copy_field_is_mixed(const struct copy_field *f)
{
    return (f->types & (f->types - 1)) != 0;
}

/* A measurement and its target columns. It owns everything that it points to. */
struct copy_table {
    char *name;
    char **tags;
    size_t tag_count, tag_capacity;
    struct copy_field *fields;
    size_t field_count, field_capacity;
    struct copy_column *columns;
    size_t column_count, column_capacity;
};

void copy_table_deinit(struct copy_table *t);
void copy_table_add_tag(struct copy_table *t, const char *name);
/* Adds a field, or another type of a known field. 'type' is InfluxDB's name of the type. Returns
 * false if the type is unknown. */
bool copy_table_add_field(struct copy_table *t, const char *name, const char *type);
/* Derives the columns from the fields. Call it after adding all tags and fields, and again if a
 * field's current type or 'has_column' changes. */
void copy_table_choose_columns(struct copy_table *t);

bool copy_table_has_tag(const struct copy_table *t, const char *name);
const char *copy_type_name(enum line_type type); /* Returns InfluxDB's name of the type. */

#endif
