/* SPDX-License-Identifier: Apache-2.0 */
/* The locks of a cluster, as pg_locks shows them.
 *
 *   list:  is_complete u8 | row ...
 *   row:   lock (lock.h) | granted u8 | is_local u8 | session u32 | node str
 *
 * A list stops growing at about LOCK_LIST_SIZE_MAX bytes, and then says that it is incomplete. */
#ifndef TIDEMARK_LOCKS_LOCK_LIST_H
#define TIDEMARK_LOCKS_LOCK_LIST_H

#include "locks/lock.h"

enum { LOCK_LIST_SIZE_MAX = 4 * 1024 * 1024 };

struct lock_row {
    struct lock lock;
    bool granted;
    bool is_local; /* the session runs on the node that requested the list */
    uint32_t session;
    struct bytes node; /* node name; borrowed */
};

/* 'list' must be empty. */
void lock_list_begin(struct buf *list);
void lock_list_add(struct buf *list, const struct lock_row *row);

/* Reads the start of a list, and returns whether it is complete. */
bool lock_list_open(struct cursor *list);
/* Reads the next row. Returns false at the end, or with list->bad set for malformed input. */
bool lock_list_next(struct cursor *list, struct lock_row *out);

#endif
