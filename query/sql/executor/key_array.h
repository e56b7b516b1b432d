/* SPDX-License-Identifier: Apache-2.0 */
/* The form of a key table (executor.h) for one column of integers that lie close together, such as
 * ids and dates: an array with the number of each key. It needs no hash and no comparison, and
 * ascending keys read it in order. The table changes its form as keys are added. */
#ifndef TIDEMARK_SQL_EXECUTOR_KEY_ARRAY_H
#define TIDEMARK_SQL_EXECUTOR_KEY_ARRAY_H

#include "sql/executor/executor.h"

/* Chooses and sizes the array before at most one batch of keys is added. Returns true if the array
 * now has all keys of the table and a slot for each new key. Returns false if the table has no
 * array and must use hashing. */
bool sql_key_array_prepare(struct sql_key_table *t, struct sql_vector keys, size_t count);
/* As sql_key_table_find(), for up to a batch of keys and a table that has an array. */
void sql_key_array_find(struct sql_key_table *t, struct sql_vector keys, size_t count, bool add,
                        uint32_t *numbers);
/* Forgets the keys, and keeps the memory. */
void sql_key_array_clear(struct sql_key_array *a);

#endif
