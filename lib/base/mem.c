/* SPDX-License-Identifier: Apache-2.0 */
/* Wraps malloc() to count the bytes in use and to abort when memory runs out. */
#include "base/mem.h"

#include <malloc.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "base/check.h"
#include "base/heap_trim.h"
#include "base/idle_memory.h"
#include "base/pages.h"

enum {
    SMALL_PAGE_SIZE = 4096,
    PRIVATE_COUNTERS = 32,
    SHARED_COUNTERS = 16,
    COUNTERS = PRIVATE_COUNTERS + SHARED_COUNTERS,
    CACHED_SIZE_MAX = 1024, /* the largest block in glibc's per-thread cache */
    CACHE_LINE_SIZE = 128,
    UNANNOUNCED_SIZE_MAX = 256 * 1024,
};

/* The bytes in use are the sum of these counters, modulo 2^64. A single counter would move
 * between the cores with every allocation. The first threads, which include the event loop and its
 * workers, each have their own and need no locked instruction. Later threads share the others. */
static struct counter {
    _Alignas(CACHE_LINE_SIZE) atomic_size_t size;
} counters[COUNTERS];
static atomic_size_t counters_taken;
static _Thread_local struct counter *own_counter;
static _Thread_local size_t unannounced_size;
static atomic_size_t limit = SIZE_MAX;

static void count(size_t change)
{
    if (own_counter == NULL) {
        size_t number = atomic_fetch_add(&counters_taken, 1);
        own_counter =
            &counters[number < COUNTERS ? number : PRIVATE_COUNTERS + number % SHARED_COUNTERS];
        heap_trim_add_thread();
    }
    atomic_size_t *size = &own_counter->size;
    if (own_counter < &counters[PRIVATE_COUNTERS]) {
        atomic_store_explicit(size, atomic_load_explicit(size, memory_order_relaxed) + change,
                              memory_order_relaxed);
    } else {
        atomic_fetch_add_explicit(size, change, memory_order_relaxed);
    }
}

/* Returns the size of the block. */
static size_t discount(void *p)
{
    size_t size = malloc_usable_size(p);
    count(0 - size);
    return size;
}

/* Revokes idle memory before an allocation. Small allocations are batched, because reading all
 * counters is slow. */
static void announce(size_t size)
{
    unannounced_size += size;
    if (unannounced_size > UNANNOUNCED_SIZE_MAX) {
        unannounced_size = 0;
        idle_memory_make_room(size);
    }
}

static void *must(void *p, size_t size)
{
    size_t size_max = atomic_load_explicit(&limit, memory_order_relaxed);
    if (p != NULL) {
        count(malloc_usable_size(p));
    }
    if (p == NULL || (size_max < SIZE_MAX && mem_in_use() > size_max)) {
        PANIC("out of memory: %zu bytes asked for", size);
    }
    return p;
}

void *mem_alloc(size_t size)
{
    announce(size);
    return must(malloc(size == 0 ? 1 : size), size);
}

void *mem_zalloc(size_t size)
{
    if (size > CACHED_SIZE_MAX) {
        announce(size);
        return must(calloc(1, size), size);
    }
    /* calloc() bypasses the thread's cache and takes a lock, up to glibc 2.40. */
    return memset(mem_alloc(size), 0, size);
}

void *mem_array(size_t count_items, size_t item_size)
{
    CHECK(item_size > 0);
    CHECK(count_items <= SIZE_MAX / 2 / item_size);
    return mem_zalloc(count_items * item_size);
}

/* Whether a ulimit is too tight for huge-page alignment. Alignment at most doubles a block, so
 * the padding of all blocks stays within 1/ALIGNED_PART of the limit. */
static bool is_limited(int resource)
{
    enum { ALIGNED_PART = 5, AMPLE_MIB_MIN = 2048 };
    struct rlimit now;
    return getrlimit(resource, &now) == 0 && now.rlim_cur != RLIM_INFINITY &&
           (now.rlim_cur >> 20 < AMPLE_MIB_MIN || mem_in_use() > now.rlim_cur / ALIGNED_PART);
}

void *mem_large(size_t size)
{
    CHECK(size > 0);
    CHECK(size % MEM_LARGE_SIZE == 0);
    /* The C library maps the alignment in addition to the size, which counts toward a ulimit. */
    bool limited = is_limited(RLIMIT_AS) || is_limited(RLIMIT_DATA);
    announce(size);
    void *p = must(aligned_alloc(limited ? SMALL_PAGE_SIZE : MEM_LARGE_SIZE, size), size);
    /* Only a hint. Without huge pages the memory is merely slower to fault in. */
    (void)madvise(p, size, MADV_HUGEPAGE);
    return p;
}

void mem_keep_freed(void)
{
    (void)mallopt(M_MMAP_THRESHOLD, MEM_LARGE_SIZE);
    (void)mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_SIZE_MAX);
}

void mem_give_back(void)
{
    heap_trim();
}

void *mem_resize(void *p, size_t size)
{
    uintptr_t old_address = (uintptr_t)p;
    size_t old_size = p != NULL ? discount(p) : 0;
    announce(size);
    void *resized = must(realloc(p, size == 0 ? 1 : size), size);
    if ((uintptr_t)resized != old_address) {
        pages_prefer_small(old_address, old_size);
    }
    return resized;
}

char *mem_strdup(const char *s)
{
    return mem_dup(s, strlen(s) + 1);
}

void *mem_dup(const void *p, size_t size)
{
    void *copy = mem_alloc(size);
    if (size > 0) {
        memcpy(copy, p, size);
    }
    return copy;
}

char *mem_format(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    int size = vsnprintf(NULL, 0, format, args);
    va_end(args);
    CHECK(size >= 0);
    char *text = mem_alloc((size_t)size + 1);
    va_start(args, format);
    (void)vsnprintf(text, (size_t)size + 1, format, args);
    va_end(args);
    return text;
}

void mem_free(void *p)
{
    if (p != NULL) {
        pages_prefer_small((uintptr_t)p, discount(p));
        free(p);
    }
}

void *mem_grow(void *p, size_t *capacity, size_t count_min, size_t item_size)
{
    CHECK(item_size > 0);
    if (count_min <= *capacity) {
        CHECK(p != NULL || *capacity == 0);
        return p;
    }
    size_t next = *capacity == 0 ? 8 : *capacity;
    while (next < count_min) {
        CHECK(next <= SIZE_MAX / 2 / item_size / 2);
        next *= 2;
    }
    *capacity = next;
    return mem_resize(p, next * item_size);
}

size_t mem_in_use(void)
{
    size_t taken = atomic_load_explicit(&counters_taken, memory_order_relaxed);
    size_t size = 0;
    for (size_t i = 0; i < taken && i < COUNTERS; i++) {
        size += atomic_load_explicit(&counters[i].size, memory_order_relaxed);
    }
    /* The sum may include the release of memory whose allocation it has missed. */
    return size <= SIZE_MAX / 2 ? size : 0;
}

void mem_set_limit(size_t size)
{
    atomic_store_explicit(&limit, size, memory_order_relaxed);
}
