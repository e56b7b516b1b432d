/* SPDX-License-Identifier: Apache-2.0 */
/* Trims the glibc arenas of other threads.
 *
 * An arena shortens itself when a large block of it is freed and its free end exceeds
 * M_TRIM_THRESHOLD. realloc() works in the arena of its block, whichever thread calls it. So we keep
 * one small block, an anchor, in each arena. To trim, we lower the threshold for a moment, and
 * enlarge and shrink each anchor.
 *
 * Arenas lie in aligned regions, so the address of a new block tells whether its arena has an
 * anchor. With another allocator the anchors have no effect. */
#include "base/heap_trim.h"

#include <malloc.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>

enum {
    ANCHORS_MAX = 1024,
    REGION_SIZE = 64 * 1024 * 1024,
    ANCHOR_SIZE = 2048,        /* a smaller block may come from the thread's cache, of any arena */
    ENLARGED_SIZE = 96 * 1024, /* freeing less than 64 KiB trims nothing */
};

/* Anchors use malloc() directly, because base/mem.c calls this module during an allocation. */
static struct anchor {
    void *block;
    uintptr_t region;
} anchors[ANCHORS_MAX];
static size_t anchor_count;
static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;

void heap_trim_add_thread(void)
{
    void *block = malloc(ANCHOR_SIZE);
    uintptr_t region = (uintptr_t)block / REGION_SIZE;
    (void)pthread_mutex_lock(&mutex);
    size_t i = 0;
    while (i < anchor_count && anchors[i].region != region) {
        i++;
    }
    if (block != NULL && i == anchor_count && i < ANCHORS_MAX) {
        anchors[anchor_count++] = (struct anchor){block, region};
        block = NULL;
    }
    (void)pthread_mutex_unlock(&mutex);
    free(block);
}

static void resize(struct anchor *a, size_t size)
{
    void *block = realloc(a->block, size);
    if (block != NULL) {
        a->block = block;
    }
}

void heap_trim(void)
{
    (void)malloc_trim(0);
    (void)pthread_mutex_lock(&mutex);
    (void)mallopt(M_TRIM_THRESHOLD, 0);
    for (size_t i = 0; i < anchor_count; i++) {
        resize(&anchors[i], ENLARGED_SIZE);
        resize(&anchors[i], ANCHOR_SIZE);
    }
    (void)mallopt(M_TRIM_THRESHOLD, HEAP_KEPT_SIZE_MAX);
    (void)pthread_mutex_unlock(&mutex);
}
