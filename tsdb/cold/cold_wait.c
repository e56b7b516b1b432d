/* SPDX-License-Identifier: Apache-2.0 */
/* Holds each thread's policy for waiting on the object store, and its count of reads that hit a
 * corrupt object. */
#include "tsdb/cold/cold_wait.h"

#include <stddef.h>

static _Thread_local struct cold_wait current;
static _Thread_local uint64_t damage_count;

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
