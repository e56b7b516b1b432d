/* SPDX-License-Identifier: Apache-2.0 */
/* Builds a new table, or changes a copy of one (table_copy()), before table_finish().
 *
 * These functions check nothing that table_finish() checks. Names must fit. Texts are copied. A
 * pointer to a column, tag or constraint is valid until the next one is added or dropped. The
 * functions of table.h that find a field by name work only on a finished table. One thread. */
#ifndef TIDEMARK_TSDB_CATALOG_TABLE_EDIT_H
#define TIDEMARK_TSDB_CATALOG_TABLE_EDIT_H

#include "tsdb/catalog/table_field.h"

/* Returns a new table with version 1, precision 6 and the hidden fields of its kind, if any. The
 * caller owns it. */
struct table *table_edit_new(enum table_kind kind, const char *database, const char *name);
void table_edit_rename(struct table *t, const char *name);

/* These append a field to the declared order. Strings that the caller stores in the field must come
 * from declarations_keep_text(). */
struct column *table_edit_add_column(struct table *t, const char *name, enum value_type type);
struct tag *table_edit_add_tag(struct table *t, const char *name, enum value_type type);
/* Finds a column or tag by name. Returns false if it does not exist. */
bool table_edit_find_field(const struct table *t, const char *name, struct stored_index *out);
struct declared_field *table_edit_declared(struct table *t, struct stored_index i);
/* Also drops the constraints and indexes that list the field. */
void table_edit_drop_field(struct table *t, struct stored_index i);
/* Renames a field, also in the field lists of constraints and indexes, but not in their SQL
 * text. */
void table_edit_rename_field(struct table *t, struct stored_index i, const char *name);
/* Converts the table to a hypertable with the given time column and tags. The declared fields keep
 * their order, but the storage layout changes, so existing rows no longer match it. The names must
 * be distinct, and may point into the table itself. */
void table_edit_make_hypertable(struct table *t, const char *time, const char *const *tags,
                                size_t tag_count);

bool constraint_lists(const struct constraint *k, const char *field);
/* These return whether the key, or the condition, of a partial unique index uses the field. */
bool constraint_key_lists(const struct constraint *k, const char *field);
bool constraint_condition_lists(const struct constraint *k, const char *field);
/* Adds a copy of 'k' with a new id, and returns the copy. */
struct constraint *table_edit_add_constraint(struct table *t, const struct constraint *k);
/* The constraint must exist. */
struct constraint *table_edit_constraint(struct table *t, uint32_t id);
void table_edit_drop_constraint(struct table *t, uint32_t id);

/* Does nothing if the table has that dependency. 'field' may be NULL. */
void table_edit_add_dependency(struct table *t, uint64_t relation_id, const char *field);

#endif
