/* SPDX-License-Identifier: Apache-2.0 */
/* A thread-safe cache of freed large memory blocks, limited by total size and by age. */
#include "sql/core/sql_spare_blocks.h"

#include <pthread.h>
#include <stdatomic.h>
#include <sys/queue.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "base/memory_pool.h"

/* Approximate bytes that one expiry call frees on the event loop. */
enum { EXPIRY_STEP_SIZE = 8 * LIMIT_MIB };

/* The header that overlays the start of a block while it is cached. */
struct spare {
    TAILQ_ENTRY(spare) entry;
    size_t size;
    uint64_t since_ms; /* when an expiry call first saw the block; 0: not yet */
};

struct sql_spare_blocks {
    struct memory_cache in_pool; /* must be the first field */
    pthread_mutex_t mutex;
    TAILQ_HEAD(spares, spare) list; /* the newest first */
    atomic_size_t size;             /* may be read without the mutex */
};

static size_t shrink(struct memory_cache *cache, size_t size)
{
    struct sql_spare_blocks *s = (struct sql_spare_blocks *)cache;
    size_t held = s->size;
    sql_spare_blocks_trim(s, held > size ? held - size : 0);
    return s->size;
}

struct sql_spare_blocks *sql_spare_blocks_open(void)
{
    struct sql_spare_blocks *s = mem_zalloc(sizeof *s);
    int rv = pthread_mutex_init(&s->mutex, NULL);
    CHECK(rv == 0);
    TAILQ_INIT(&s->list);
    s->in_pool.shrink = shrink;
    memory_pool_add_cache(&s->in_pool);
    return s;
}

void sql_spare_blocks_close(struct sql_spare_blocks *s)
{
    memory_pool_remove_cache(&s->in_pool);
    sql_spare_blocks_trim(s, 0);
    pthread_mutex_destroy(&s->mutex);
    mem_free(s);
}

void sql_spare_blocks_put(struct sql_spare_blocks *s, void *block, size_t size)
{
    struct spare *b = block;
    CHECK(size >= sizeof *b);
    *b = (struct spare){.size = size};
    pthread_mutex_lock(&s->mutex);
    TAILQ_INSERT_HEAD(&s->list, b, entry);
    s->size += size;
    pthread_mutex_unlock(&s->mutex);
}

static void unlink_spare(struct sql_spare_blocks *s, struct spare *b)
{
    if (b != NULL) {
        TAILQ_REMOVE(&s->list, b, entry);
        s->size -= b->size;
    }
}

void *sql_spare_blocks_take(struct sql_spare_blocks *s, size_t size)
{
    pthread_mutex_lock(&s->mutex);
    struct spare *b = TAILQ_FIRST(&s->list);
    while (b != NULL && b->size != size) {
        b = TAILQ_NEXT(b, entry);
    }
    unlink_spare(s, b);
    pthread_mutex_unlock(&s->mutex);
    return b;
}

void sql_spare_blocks_trim(struct sql_spare_blocks *s, size_t size_max)
{
    while (s->size > size_max) {
        pthread_mutex_lock(&s->mutex);
        struct spare *b = TAILQ_LAST(&s->list, spares);
        unlink_spare(s, b);
        pthread_mutex_unlock(&s->mutex);
        mem_free(b);
    }
}

bool sql_spare_blocks_expire(struct sql_spare_blocks *s, uint64_t now_ms, uint64_t age_ms)
{
    size_t expired = 0;
    struct spare *b;
    pthread_mutex_lock(&s->mutex);
    TAILQ_FOREACH(b, &s->list, entry)
    {
        b->since_ms = b->since_ms > 0 ? b->since_ms : now_ms;
        expired += b->since_ms + age_ms <= now_ms ? b->size : 0;
    }
    size_t size_max = s->size - (expired < EXPIRY_STEP_SIZE ? expired : EXPIRY_STEP_SIZE);
    pthread_mutex_unlock(&s->mutex);
    if (expired > 0) {
        sql_spare_blocks_trim(s, size_max);
    }
    return s->size > 0;
}
