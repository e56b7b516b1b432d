/* SPDX-License-Identifier: Apache-2.0 */
/* Holds each thread's policy for waiting on the object store, and notes the corruption that
 * its reads meet. */
#include "tsdb/cold/cold_wait.h"

#include <stddef.h>

static _Thread_local struct cold_wait current;
static _Thread_local uint64_t damage_count;
static _Thread_local struct damage_watch *current_watch;

struct cold_wait cold_wait_set(struct cold_wait wait)
{
    struct cold_wait before = current;
    current = wait;
    return before;
}

struct cold_wait cold_wait_get(void)
{
    return current;
}

bool cold_wait_is_forbidden(void)
{
    return current.is_forbidden;
}

bool cold_wait_is_cancelled(void)
{
    return current.is_cancelled != NULL && current.is_cancelled(current.context);
}

uint64_t cold_wait_damage_count(void)
{
    return damage_count;
}

void cold_wait_count_damage(void)
{
    damage_count++;
}

struct damage_watch *damage_watch_set(struct damage_watch *watch)
{
    struct damage_watch *before = current_watch;
    current_watch = watch;
    return before;
}

struct damage_watch *damage_watch_get(void)
{
    return current_watch;
}

void damage_watch_note(void)
{
    if (current_watch != NULL) {
        atomic_store(&current_watch->is_met, true);
    }
}

void damage_watch_suspend(void)
{
    if (current_watch != NULL) {
        atomic_store(&current_watch->is_suspended, true);
    }
}

void damage_watch_clear(void)
{
    if (current_watch != NULL) {
        atomic_store_explicit(&current_watch->is_met, false, memory_order_relaxed);
        atomic_store_explicit(&current_watch->is_suspended, false, memory_order_relaxed);
    }
}

bool damage_watch_asks_for_repair(void)
{
    struct damage_watch *w = current_watch;
    if (w == NULL || !atomic_load(&w->is_met) || atomic_load(&w->is_suspended) ||
        !atomic_load(w->has_replicas)) {
        return false;
    }
    atomic_store(w->wants_repair, true);
    return true;
}
