/* SPDX-License-Identifier: Apache-2.0 */
/* A list of tables that is cheap to copy. Copies share chunks of up to 256 tables, and a change
 * copies the one chunk that it touches.
 *
 * A zeroed struct is an empty list. Any thread may read or copy a list that no thread changes. */
#ifndef TIDEMARK_TSDB_CATALOG_TABLE_LIST_H
#define TIDEMARK_TSDB_CATALOG_TABLE_LIST_H

#include "tsdb/catalog/table.h"

struct table_run;

struct table_list {
    struct table_run *runs;
    size_t run_count;
    size_t count;
};

struct table_list table_list_copy(const struct table_list *l);
void table_list_deinit(struct table_list *l);

struct table *table_list_at(const struct table_list *l, size_t place);
/* Returns the first position whose table is not before 'key'. The list must have that order. */
size_t table_list_search(const struct table_list *l,
                         bool (*is_before)(const struct table *t, const void *key),
                         const void *key);
/* Returns the length of the common prefix of both lists, or of their common suffix. */
size_t table_list_count_common(const struct table_list *a, const struct table_list *b,
                               bool from_end);

/* The list adds its own reference to 't'. */
void table_list_insert(struct table_list *l, size_t place, struct table *t);
void table_list_remove(struct table_list *l, size_t place);

#endif
