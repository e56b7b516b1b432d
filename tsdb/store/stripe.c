/* SPDX-License-Identifier: Apache-2.0 */
/* Decides whether a decoded column (a stripe) is kept in the column cache, in borrowed idle memory,
 * or not at all. */
#include "tsdb/store/stripe.h"

#include "base/limits.h"
#include "base/mem.h"

enum {
    FILLED_PART = 4,
    /* A scan may fill 1 / STRUCTS_PART of the cache with the structs of stripes in idle memory. */
    STRUCTS_PART = 2,
    /* Per column, because each column starts its own segment of idle memory. */
    SIZE_BEFORE_BORROWING = 128 * LIMIT_KIB,
};

static void free_stripe(struct cached *item)
{
    struct stripe *s = (struct stripe *)item;
    if (s->loan.data != NULL) {
        idle_memory_return(s->loan);
    } else {
        flat_column_deinit(&s->column);
    }
    mem_free(s);
}

struct stripe *stripe_new(struct cache_key key, const struct flat_column *column,
                          const struct stripe_layout *layout)
{
    struct stripe *s = mem_alloc(sizeof *s);
    *s = (struct stripe){
        .cached = {.key = key, .size = sizeof *s + column->size, .release = free_stripe},
        .column = *column,
        .layout = *layout};
    part_cache_put(NULL, &s->cached);
    return s;
}

/* Replaces the stripe by a private copy if much idle memory is pinned. A scan may hold a stripe for
 * as long as its client stalls. */
static struct stripe *limit_pins(struct stripe *s)
{
    if (s->loan.data == NULL || !idle_memory_has_many_pins()) {
        return s;
    }
    const struct flat_column column = flat_column_copy(&s->column, mem_alloc(s->column.size));
    struct stripe *copy = stripe_new(s->cached.key, &column, &s->layout);
    stripe_release(s);
    return copy;
}

/* Moves a stripe's column to idle memory. A scan stops trying after the first refusal, because one
 * uncached column forces it to read whole blocks anyway. */
static void move_to_idle_memory(struct stripe_user *u, struct stripe *s, uint64_t kind)
{
    struct flat_column own = s->column;
    if (u->was_refused || own.size == 0 || own.size > IDLE_LOAN_SIZE_MAX) {
        return;
    }
    u->was_refused = !idle_memory_borrow(&u->pass, kind, own.size, &s->loan);
    if (!u->was_refused) {
        s->column = flat_column_copy(&own, s->loan.data);
        s->cached.size = sizeof *s;
        flat_column_deinit(&own);
    }
}

struct stripe *stripe_keep(struct stripe_user *u, struct stripe *s, uint64_t kind,
                           bool is_needed_again)
{
    size_t limit = part_cache_limit(u->cache);
    bool has_room = u->filled_size < limit / FILLED_PART;
    u->was_refused |= u->filled_size >= limit / STRUCTS_PART;
    if (!has_room || u->filled_size >= u->column_count * SIZE_BEFORE_BORROWING) {
        move_to_idle_memory(u, s, kind);
    }
    /* Caching a full column would evict the structs of many stripes in idle memory. */
    if (u->was_refused) {
        has_room &= idle_memory_size() < limit;
    } else if (s->cached.size == sizeof *s) {
        has_room = true;
    }
    if (has_room || is_needed_again) {
        u->filled_size += s->cached.size;
        part_cache_put(u->cache, &s->cached);
    }
    return limit_pins(s);
}

struct stripe *stripe_find(struct stripe_user *u, const struct cache_key *key)
{
    struct stripe *s = (struct stripe *)part_cache_find(u->cache, key);
    if (s == NULL || s->loan.data == NULL) {
        return s;
    }
    if (idle_memory_pin(&u->pass, s->loan)) {
        return limit_pins(s);
    }
    part_cache_remove(u->cache, &s->cached);
    cached_unref(&s->cached);
    return NULL;
}

void stripe_release(struct stripe *s)
{
    if (s != NULL && s->loan.data != NULL) {
        idle_memory_unpin(s->loan);
    }
    cached_unref((struct cached *)s);
}
