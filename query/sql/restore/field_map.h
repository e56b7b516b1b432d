/* SPDX-License-Identifier: Apache-2.0 */
/* Says which column or tag of a live table takes each one of an old table, and converts values.
 *
 * Fields are paired by their lineage, and otherwise by name if nothing contradicts that.
 *
 * A collector that creates a dropped table again may choose wider types, another order and another
 * name for the time. A conversion never loses information. */
#ifndef TIDEMARK_SQL_RESTORE_FIELD_MAP_H
#define TIDEMARK_SQL_RESTORE_FIELD_MAP_H

#include "sql/restore/restorer.h"
#include "tsdb/catalog/table_field.h"

#define FIELD_MISSING SIZE_MAX

struct mapped_field {
    size_t place; /* among the live columns or tags, or FIELD_MISSING */
    enum value_type from;
    enum value_type to;
    int64_t factor; /* of a timestamp; otherwise 1 */
    bool
        is_compared; /* false: the column was dropped and added again, so live rows lack its values */
};

struct field_map {
    const struct table *old;
    struct table *live;           /* one reference */
    struct mapped_field *columns; /* for each old column */
    struct mapped_field *tags;    /* for each old tag */
    size_t missing_count;
    bool is_stricter; /* a live field has a shorter limit or a new NOT NULL */
    bool is_traced;   /* the lineage of the live fields reaches back to the old table */
    bool is_foreign;  /* as in the restorer */
};

/* Fails with 42804 if the live table cannot take the old rows. Deinitialize it also then. */
bool field_map_init(struct field_map *m, const struct restorer *r, const struct table *old,
                    const struct table *live);
/* The same for a view, which may not need all fields. It takes those that do not fit as missing, except for the key. */
bool field_map_init_partly(struct field_map *m, const struct restorer *r, const struct table *old,
                           const struct table *live);
void field_map_deinit(struct field_map *m); /* accepts a zeroed struct */

/* Finds the live field of an old one, without comparing their types. */
bool field_map_find(const struct restorer *r, const struct table *old, struct table_field f,
                    const struct table *live, struct stored_index *out);
/* Whether the ids suggest that 'live' is an altered 'old', even if they are from two clusters. */
bool field_map_may_descend(const struct table *old, const struct table *live);

/* The old column or tag that a live one takes, or FIELD_MISSING. */
size_t field_map_old_column(const struct field_map *m, size_t live_place);
size_t field_map_old_tag(const struct field_map *m, size_t live_place);
/* Replaces 'key' by the live key of a series with these old tags. */
void field_map_key(const struct field_map *m, struct bytes old_tags, struct buf *key);

/* The product wraps for a time that the live precision cannot hold. */
static inline uint64_t field_map_word(const struct mapped_field *f, uint64_t word)
{
    return f->from == f->to ? word * (uint64_t)f->factor : value_widen(f->from, f->to, word);
}

#endif
