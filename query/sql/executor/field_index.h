/* SPDX-License-Identifier: Apache-2.0 */
/* Searches an array of records for one that may equal a given record, where a null field on either
 * side may equal anything. IN and NOT IN need that to tell false from unknown.
 *
 * The items are chained by the hash of each field. A search follows the field that leaves the
 * fewest candidates, which are the items with the same hash or a null in it. */
#ifndef TIDEMARK_SQL_EXECUTOR_FIELD_INDEX_H
#define TIDEMARK_SQL_EXECUTOR_FIELD_INDEX_H

#include "sql/executor/executor.h"

struct sql_field_index;

/* Indexes an array in 'a'. It must have items, and no null item. Returns NULL if the index would
 * not fit. */
const struct sql_field_index *sql_field_index_build(struct sql_arena *a,
                                                    const struct sql_array *items);
/* 'items' is the indexed array. */
bool sql_field_index_may_contain(const struct sql_field_index *x, const struct sql_array *items,
                                 const struct sql_array *record);

#endif
