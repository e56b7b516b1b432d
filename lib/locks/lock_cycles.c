/* SPDX-License-Identifier: Apache-2.0 */
/* Searches the graph of waits for cycles, breadth first.
 *
 * A waiter waits for the holders that it conflicts with, and for the conflicting waiters before it
 * in its queue. The graph has no cycle before a new wait, so every cycle leads through that wait. */
#include "base/check.h"
#include "locks/lock_table_state.h"

struct search {
    struct table_owner *start;
    uint64_t number;
    struct table_owner *last; /* tail of the queue of owners to visit */
    bool found; /* if set, search.waiter links lead from 'start' backward through the cycle */
};

static void reach(struct search *s, struct table_owner *waiter, struct table_owner *blocker,
                  bool by_queue)
{
    if (blocker->awaited == NULL || blocker->search.number == s->number) {
        return;
    }
    blocker->search = (struct table_search){s->number, NULL, waiter, by_queue};
    if (blocker == s->start) {
        s->found = true;
    } else {
        s->last->search.next = blocker;
        s->last = blocker;
    }
}

static void reach_holders(struct search *s, struct table_owner *waiter)
{
    struct table_hold *hold;
    LIST_FOREACH(hold, &waiter->awaited->holds, of_object)
    {
        if (hold->owner != waiter && (hold->modes & lock_conflicts(waiter->mode)) != 0) {
            reach(s, waiter, hold->owner, false);
        }
    }
}

/* Visits the conflicting waiters ahead of 'waiter' in its queue. Stops at a waiter that itself
 * waits for all the remaining ones, which keeps long queues cheap. */
static void reach_earlier_waiters(struct search *s, struct table_owner *waiter)
{
    for (struct table_owner *earlier = TAILQ_PREV(waiter, table_owners, in_queue); earlier != NULL;
         earlier = TAILQ_PREV(earlier, table_owners, in_queue)) {
        if ((lock_conflicts(waiter->mode) & 1U << earlier->mode) == 0) {
            continue;
        }
        reach(s, waiter, earlier, true);
        if (!earlier->passes && lock_covers(earlier->mode, waiter->mode)) {
            return;
        }
    }
}

static bool find_cycle(struct table_owner *start, uint64_t number, bool through_queues)
{
    CHECK(start->awaited != NULL);
    struct search s = {start, number, start, false};
    start->search = (struct table_search){0};
    for (struct table_owner *at = start; at != NULL && !s.found; at = at->search.next) {
        reach_holders(&s, at);
        if (through_queues && !at->passes) {
            reach_earlier_waiters(&s, at);
        }
    }
    return s.found;
}

bool lock_cycles_is_deadlocked(struct table_owner *start, uint64_t number)
{
    return find_cycle(start, number, false);
}

struct table_owner *lock_cycles_find_passer(struct table_owner *start, uint64_t number)
{
    if (!find_cycle(start, number, true)) {
        return NULL;
    }
    const struct table_owner *at = start;
    while (!at->search.by_queue) {
        at = at->search.waiter;
        CHECK(at != NULL);
        CHECK(at != start);
    }
    return at->search.waiter;
}
