/* SPDX-License-Identifier: Apache-2.0 */
/* The memory of a context (sql_context.h): its account, its blocks, and the arenas in them. */
#include "base/check.h"
#include "base/mem.h"
#include "base/memory_pool.h"
#include "base/pages.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_spare_blocks.h"

enum { ALIGNMENT = 8, ARENA_BLOCK_SIZE_FIRST = 4 * 1024, MIDDLING_SIZE_MAX = 24 * LIMIT_MIB };
/* Small pieces are mostly written at once, so an arena prefetches this far ahead. */
enum { PREFETCHED_SIZE = 512 };
/* Limits the memory wasted by rounding up blocks when an arena holds many large values. */
enum { ROUNDED_ARENA_SIZE_MAX = 32 * LIMIT_MIB };

/* The node's memory pool is asked once for this many bytes, because it reads many counters. */
enum { LOAN_SIZE = 256 * LIMIT_KIB };

/* Sessions may hold this share of a pool although no other statement runs. */
enum { IDLE_SHARE = 16 };

/* Precedes the data of every allocation. */
struct sql_block {
    struct sql_block *previous; /* in the context's list of all blocks */
    struct sql_block *next;
    struct sql_block *older; /* the previous block of the same arena */
    size_t size;             /* bytes, including this header */
};

_Static_assert(sizeof(struct sql_block) % sizeof(max_align_t) == 0, "the data is aligned");

/* --- memory accounting --- */

/* Stands for base/memory_pool.h in the result of sql_pool_resize(). */
static const struct sql_memory_pool whole_node;

static void add_used(struct sql_context *c, size_t size)
{
    c->memory_used += size;
    c->memory_peak = c->memory_used > c->memory_peak ? c->memory_used : c->memory_peak;
}

static bool take_from_pool(struct sql_memory_pool *pool, size_t size)
{
    size_t limit = pool->limit;
    size_t used = atomic_load(&pool->used);
    do {
        if (used > limit || size > limit - used) {
            return false;
        }
    } while (!atomic_compare_exchange_weak(&pool->used, &used, used + size));
    return true;
}

/* Adds 'change' to a pool and its ancestors. To release memory, pass the negated size, which wraps
 * around. */
static void add_to_pools(struct sql_memory_pool *pool, size_t change)
{
    for (; pool != NULL; pool = pool->parent) {
        atomic_fetch_add(&pool->used, change);
    }
}

static const struct sql_memory_pool *root_of(const struct sql_memory_pool *pool)
{
    return pool->parent != NULL ? pool->parent : pool;
}

/* Shrinks the cache of freed blocks, so that it and the statements together use at most half of the
 * node's limit. */
static void trim_spares(const struct sql_memory_pool *pool)
{
    const struct sql_memory_pool *root = root_of(pool);
    size_t used = root->used;
    size_t half = root->limit / 2;
    if (root->spares != NULL) {
        sql_spare_blocks_trim(root->spares, used < half ? half - used : 0);
    }
}

/* Whether the node has memory for the last 'size' bytes that were charged to the pool. */
static bool node_lends(const struct sql_memory_pool *pool, size_t size)
{
    size_t after = root_of(pool)->used;
    size_t before = after - size;
    return before / LOAN_SIZE == after / LOAN_SIZE || pool->used <= pool->reserve ||
           memory_pool_lends(before, size);
}

const struct sql_memory_pool *sql_pool_resize(struct sql_memory_pool *pool, size_t before,
                                              size_t after)
{
    size_t change = after - before;
    if (pool == NULL || after <= before) {
        add_to_pools(pool, change);
        return NULL;
    }
    if (!take_from_pool(pool, change)) {
        return pool;
    }
    if (pool->parent == NULL || pool->used <= pool->reserve) {
        add_to_pools(pool->parent, change);
    } else if (!take_from_pool(pool->parent, change)) {
        atomic_fetch_sub(&pool->used, change);
        return pool->parent;
    }
    if (!node_lends(pool, change)) {
        add_to_pools(pool, 0 - change);
        return &whole_node;
    }
    trim_spares(pool);
    return NULL;
}

bool sql_fail_pool(struct sql_context *c, const struct sql_memory_pool *full)
{
    if (full == &whole_node) {
        sql_fail(c, SQLSTATE_OUT_OF_MEMORY, "out of memory: the node's budget of %zu MiB is in use",
                 (size_t)(memory_pool_budget() >> 20));
        sql_hint(c, "Retry when the node is less busy, or give it more memory (--memory).");
        return false;
    }
    bool of_user = full->parent != NULL;
    sql_fail(
        c, SQLSTATE_OUT_OF_MEMORY, "out of memory: all statements %stogether may use %zu MiB%s",
        of_user ? "of this user " : "", full->limit >> 20, of_user ? " (max_user_memory)" : "");
    sql_hint(c,
             "Select fewer rows, or retry if other statements were running. An admin can raise %s.",
             of_user ? "max_user_memory" : "the node's --memory");
    return false;
}

static size_t limit_of(const struct sql_context *c)
{
    return c->settings->memory_limit > 0 ? c->settings->memory_limit : SQL_LIMIT_STATEMENT_MEMORY;
}

static size_t left_of(size_t limit, size_t used)
{
    return used < limit ? limit - used : 0;
}

size_t sql_memory_left(const struct sql_context *c)
{
    const struct sql_memory_pool *pool = c->settings->pool;
    size_t own = left_of(limit_of(c), c->memory_used);
    size_t shared = pool != NULL ? left_of(pool->limit, pool->used) : SIZE_MAX;
    if (pool != NULL) {
        const struct sql_memory_pool *root = root_of(pool);
        size_t of_node = left_of(root->limit, root->used);
        size_t lent = memory_pool_left(root->used);
        of_node = of_node < lent ? of_node : lent;
        size_t reserved = left_of(pool->reserve, pool->used);
        of_node = of_node > reserved ? of_node : reserved;
        shared = shared < of_node ? shared : of_node;
    }
    return own < shared ? own : shared;
}

bool sql_take_memory(struct sql_context *c, size_t size)
{
    size_t limit = limit_of(c);
    if (c->memory_used > limit || size > limit - c->memory_used) {
        sql_fail(c, SQLSTATE_OUT_OF_MEMORY, "out of memory: one statement may use %zu MiB",
                 limit >> 20);
        sql_hint(c,
                 "Select a shorter time range, fewer groups or columns, or smaller values. "
                 "Up to %d rows are computed at once. An admin can raise max_statement_memory.",
                 SQL_LIMIT_BATCH_ROWS);
        return false;
    }
    const struct sql_memory_pool *full = sql_pool_resize(c->settings->pool, 0, size);
    if (full != NULL) {
        sql_fail_pool(c, full);
        if (full == &whole_node ||
            c->memory_used + size <= full->limit - (full->limit / IDLE_SHARE)) {
            sql_set_cause(c, SQL_CAUSE_MEMORY_IN_USE);
        }
        return false;
    }
    add_used(c, size);
    return true;
}

/* Counts memory that is taken although it does not fit. */
static void overdraw(struct sql_context *c, size_t size)
{
    add_to_pools(c->settings->pool, size);
    add_used(c, size);
}

void sql_account(struct sql_context *c, size_t before, size_t after)
{
    if (after > before && !sql_take_memory(c, after - before)) {
        overdraw(c, after - before);
    } else if (after < before) {
        c->memory_used -= before - after;
        add_to_pools(c->settings->pool, after - before);
    }
}

static void take_or_leave(struct sql_context *c, size_t size)
{
    if (!sql_take_memory(c, size)) {
        sql_guard_leave(c);
        overdraw(c, size);
    }
}

/* --- blocks --- */

/* Returns the node's cache of freed blocks, or NULL if blocks of this size are not cached. */
static struct sql_spare_blocks *spares_of(const struct sql_context *c, size_t size)
{
    bool is_kept = size % MEM_LARGE_SIZE == 0 && c->settings->pool != NULL;
    return is_kept ? root_of(c->settings->pool)->spares : NULL;
}

static struct sql_block *take_large(const struct sql_context *c, size_t size)
{
    struct sql_spare_blocks *spares = spares_of(c, size);
    struct sql_block *b = spares != NULL ? sql_spare_blocks_take(spares, size) : NULL;
    return b != NULL ? b : mem_large(size);
}

static void give_back(const struct sql_context *c, struct sql_block *b)
{
    struct sql_spare_blocks *spares = spares_of(c, b->size);
    if (spares == NULL) {
        mem_free(b);
        return;
    }
    sql_spare_blocks_put(spares, b, b->size);
    trim_spares(c->settings->pool);
}

static void link_block(struct sql_context *c, struct sql_block *b, size_t size)
{
    *b = (struct sql_block){.next = c->blocks, .size = size};
    if (c->blocks != NULL) {
        c->blocks->previous = b;
    }
    c->blocks = b;
}

static void unlink_block(struct sql_context *c, struct sql_block *b)
{
    struct sql_block **link = b->previous != NULL ? &b->previous->next : &c->blocks;
    CHECK(*link == b);
    *link = b->next;
    if (b->next != NULL) {
        b->next->previous = b->previous;
    }
}

static void free_block(struct sql_context *c, struct sql_block *b)
{
    unlink_block(c, b);
    sql_account(c, b->size, 0);
    give_back(c, b);
}

void sql_free_blocks(struct sql_context *c)
{
    while (c->blocks != NULL) {
        free_block(c, c->blocks);
    }
}

/* Whether a growing block should be copied to huge pages. Growing in place would keep its small
 * pages. Rounding up to huge pages wastes memory, relatively most for medium sizes, so this
 * requires plenty of free memory. */
static bool takes_large_pages(const struct sql_context *c, size_t size)
{
    return size > MEM_LARGE_SIZE / 2 &&
           size < sql_memory_left(c) / (size <= MIDDLING_SIZE_MAX ? 8 : 4);
}

static size_t in_large_pages(size_t size)
{
    return (size + MEM_LARGE_SIZE - 1) / MEM_LARGE_SIZE * MEM_LARGE_SIZE;
}

static size_t piece_size(size_t at, size_t end)
{
    return end - at < WORK_METER_PERIOD ? end - at : WORK_METER_PERIOD;
}

static struct sql_block *copy_to_large_pages(const struct sql_context *c, struct sql_block *b,
                                             size_t size)
{
    struct sql_block *copy = take_large(c, size);
    if (b == NULL) {
        return copy;
    }
    size_t end = b->size < size ? b->size : size;
    /* An abort would leak both blocks, because neither is linked to the context. */
    bool was_paused = sql_guard_pause();
    for (size_t at = 0; at < end; at += WORK_METER_PERIOD) {
        sql_charge(piece_size(at, end));
        memcpy((uint8_t *)copy + at, (uint8_t *)b + at, piece_size(at, end));
    }
    sql_guard_resume(was_paused);
    give_back(c, b);
    return copy;
}

static void *resize(struct sql_context *c, void *data, size_t size, bool may_refuse)
{
    struct sql_block *b = data != NULL ? (struct sql_block *)data - 1 : NULL;
    size_t before = b != NULL ? b->size : 0;
    CHECK(size <= SIZE_MAX / 2);
    size += sizeof *b;
    bool is_large = takes_large_pages(c, size);
    if (is_large) {
        size = in_large_pages(size);
    }
    if (size == before) {
        return data;
    }
    if (size < before) {
        sql_account(c, before, size);
    } else if (!may_refuse) {
        take_or_leave(c, size - before);
    } else if (!sql_take_memory(c, size - before)) {
        sql_guard_leave(c);
        return NULL;
    }
    if (b != NULL) {
        unlink_block(c, b);
    }
    if (is_large) {
        b = copy_to_large_pages(c, b, size);
    } else {
        b = mem_resize(b, size);
        pages_prefer_large_for_block(b, size);
    }
    link_block(c, b, size);
    return b + 1;
}

void *sql_resize(struct sql_context *c, void *block, size_t size)
{
    return resize(c, block, size, false);
}

void *sql_try_resize(struct sql_context *c, void *block, size_t size)
{
    return resize(c, block, size, true);
}

void sql_clear(void *data, size_t size)
{
    for (size_t at = 0; at < size; at += WORK_METER_PERIOD) {
        sql_charge(piece_size(at, size));
        memset((uint8_t *)data + at, 0, piece_size(at, size));
    }
}

void sql_free(struct sql_context *c, void *block)
{
    if (block != NULL) {
        free_block(c, (struct sql_block *)block - 1);
    }
}

/* --- arenas --- */

static void free_from(struct sql_context *c, struct sql_block *b)
{
    while (b != NULL) {
        struct sql_block *older = b->older;
        free_block(c, b);
        b = older;
    }
}

void sql_arena_deinit(struct sql_arena *a)
{
    free_from(a->context, a->newest);
    *a = (struct sql_arena){.context = a->context};
}

void sql_arena_reset(struct sql_arena *a)
{
    struct sql_block *b = a->newest;
    if (b != NULL) {
        free_from(a->context, b->older);
        b->older = NULL;
        a->room = b->size - sizeof *b;
        a->size = b->size;
    }
}

void sql_arena_adopt(struct sql_arena *a, struct sql_arena *other)
{
    while (other->newest != NULL) {
        struct sql_block *b = other->newest;
        other->newest = b->older;
        unlink_block(other->context, b);
        link_block(a->context, b, b->size);
        /* Insert behind the newest block, which must stay first because it has the arena's free
         * space. */
        struct sql_block **place = a->newest != NULL ? &a->newest->older : &a->newest;
        b->older = *place;
        *place = b;
    }
    sql_account(other->context, other->size, 0);
    sql_account(a->context, 0, other->size);
    a->size += other->size;
    *other = (struct sql_arena){.context = other->context};
}

static void add_block(struct sql_arena *a, size_t room_min)
{
    size_t usual = a->block_size > 0 ? a->block_size : ARENA_BLOCK_SIZE_FIRST;
    size_t size = sizeof(struct sql_block) + room_min;
    size = usual > size ? usual : size;
    bool is_large =
        size == MEM_LARGE_SIZE || (size > MEM_LARGE_SIZE && a->size < ROUNDED_ARENA_SIZE_MAX &&
                                   takes_large_pages(a->context, size));
    size = is_large ? in_large_pages(size) : size;
    take_or_leave(a->context, size);
    struct sql_block *b = is_large ? take_large(a->context, size) : mem_alloc(size);
    pages_prefer_large(b, size);
    link_block(a->context, b, size);
    b->older = a->newest;
    a->newest = b;
    a->room = size - sizeof *b;
    a->size += size;
    a->block_size = usual < MEM_LARGE_SIZE ? 2 * usual : usual;
}

void *sql_take(struct sql_arena *a, size_t size)
{
    CHECK(size <= SIZE_MAX / 4);
    size = size > 0 ? (size + ALIGNMENT - 1) & ~(size_t)(ALIGNMENT - 1) : ALIGNMENT;
    sql_charge(SQL_WORK_STEP + size);
    if (a->room < size) {
        add_block(a, size);
    }
    void *piece = (uint8_t *)a->newest + (a->newest->size - a->room);
    a->room -= size;
    __builtin_prefetch((const void *)((uintptr_t)piece + PREFETCHED_SIZE), 1);
    return piece;
}

void *sql_new(struct sql_arena *a, size_t count, size_t item_size)
{
    CHECK(item_size == 0 || count <= SIZE_MAX / item_size);
    return memset(sql_take(a, count * item_size), 0, count * item_size);
}

char *sql_string(struct sql_arena *a, struct bytes text)
{
    char *copy = sql_take(a, text.size + 1);
    if (text.size > 0) {
        memcpy(copy, text.data, text.size);
    }
    copy[text.size] = 0;
    return copy;
}

void sql_list_add(struct sql_arena *a, struct sql_list *list, void *item)
{
    if (list->count >= list->capacity) {
        list->capacity = list->count < 2 ? 2 : list->count * 2;
        void **items = sql_take(a, list->capacity * sizeof *items);
        if (list->count > 0) {
            memcpy(items, list->items, list->count * sizeof *items);
        }
        list->items = items;
    }
    list->items[list->count++] = item;
}

void sql_list_extend(struct sql_arena *a, struct sql_list *list, struct sql_list more)
{
    for (uint32_t i = 0; i < more.count; i++) {
        sql_list_add(a, list, more.items[i]);
    }
}
