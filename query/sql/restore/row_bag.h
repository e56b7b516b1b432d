/* SPDX-License-Identifier: Apache-2.0 */
/* A multiset of rows, which it knows by 128-bit hashes of their values. */
#ifndef TIDEMARK_SQL_RESTORE_ROW_BAG_H
#define TIDEMARK_SQL_RESTORE_ROW_BAG_H

#include "base/hash.h"
#include "sql/core/sql_context.h"

/* Starts as {.context = c}. Its memory counts toward that context. */
struct row_bag {
    struct sql_context *context;
    struct row_bag_slot *slots;
    size_t slot_count; /* a power of two */
    size_t used_count;
    uint64_t left_count; /* rows that were added and not taken */
};

void row_bag_deinit(struct row_bag *b);
void row_bag_clear(struct row_bag *b);
/* False: the memory does not fit, and the bag's context has failed. */
bool row_bag_add(struct row_bag *b, struct hash128 row);
/* Takes one such row out. False: none is left. */
bool row_bag_take(struct row_bag *b, struct hash128 row);

#endif
