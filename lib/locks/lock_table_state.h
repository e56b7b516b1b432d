/* SPDX-License-Identifier: Apache-2.0 */
/* The structs behind lock_table.h, for lock_table.c and lock_cycles.c.
 *
 *   owner ◄──► hold ◄──► object ── queue ──► the owners that wait for it
 *
 * An object exists while it has a holder or a waiter, and an owner while it holds or requests. */
#ifndef TIDEMARK_LOCKS_LOCK_TABLE_STATE_H
#define TIDEMARK_LOCKS_LOCK_TABLE_STATE_H

#include <sys/queue.h>

#include "locks/lock_map.h"
#include "locks/lock_table.h"

struct table_hold {
    struct lock_map_entry entry; /* must be the first member */
    LIST_ENTRY(table_hold) of_object;
    LIST_ENTRY(table_hold) of_owner;
    struct table_object *object;
    struct table_owner *owner;
    unsigned modes; /* bit mask of held modes; never 0 */
};

TAILQ_HEAD(table_owners, table_owner);

struct table_object {
    struct lock_map_entry entry; /* must be the first member */
    LIST_HEAD(, table_hold) holds;
    struct table_owners queue;
    uint32_t holder_counts[LOCK_MODE_COUNT];
};

struct table_request {
    /* NULL if no request is open; also owns the memory of the next two arrays. */
    struct lock *locks;
    bool *granted;
    bool *taken; /* locks newly acquired by this request, which a failure releases */
    size_t count;
    size_t position; /* index of the next lock to acquire */
    enum lock_policy policy;
    uint64_t token;
    uint64_t index;
};

/* An owner's state in the latest cycle search that reached it. */
struct table_search {
    uint64_t number;
    struct table_owner *next;   /* the next owner to visit */
    struct table_owner *waiter; /* the owner from which this one was reached */
    bool by_queue;              /* 'waiter' waits for this owner only because of the queue order */
};

struct table_owner {
    struct lock_map_entry entry; /* must be the first member */
    struct lock_owner id;
    TAILQ_ENTRY(table_owner) of_table;
    LIST_HEAD(, table_hold) holds;
    struct table_request request;

    struct table_object *awaited;      /* the object that the owner waits for, or NULL */
    TAILQ_ENTRY(table_owner) in_queue; /* in awaited->queue, or in the table's 'ready' list */
    unsigned mode;                     /* the awaited mode */
    bool passes;                       /* the owner skips the queue and waits only for holders */
    struct table_search search;
};

/* --- lock_cycles.c. 'number' must differ from that of all earlier searches. --- */

/* Whether 'start' waits for itself through holders alone. */
bool lock_cycles_is_deadlocked(struct table_owner *start, uint64_t number);
/* Returns a waiter that must skip its queue to break a cycle through 'start', or NULL if there
 * is no cycle. 'start' must not be deadlocked. */
struct table_owner *lock_cycles_find_passer(struct table_owner *start, uint64_t number);

#endif
