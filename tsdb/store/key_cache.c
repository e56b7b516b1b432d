/* SPDX-License-Identifier: Apache-2.0 */
/* A memory-limited LRU cache of key indexes, which lets only one thread build each index. */
#include "tsdb/store/key_cache.h"

#include <pthread.h>

#include "base/check.h"
#include "base/mem.h"

enum { INDEX_OVERHEAD_SIZE = 512 }; /* bytes for an index's slot and the headers of its runs */

struct key_slot {
    struct key_holder *holder;
    struct key_slot *next; /* next slot of the same holder */
    struct key_columns columns;
    struct key_index *index; /* NULL: none yet */
    uint64_t coverage;
    size_t size; /* bytes charged; during a build, an upper bound for the result */
    size_t user_count;
    bool is_building;
    struct key_slot *newer; /* with 'older', the LRU list of unused slots */
    struct key_slot *older;
};

/* The mutex also guards the holders and the slots. */
struct key_cache {
    pthread_mutex_t mutex;
    pthread_cond_t progress;
    size_t size_max;
    size_t size;
    size_t unused_size;
    struct key_slot *newest;
    struct key_slot *oldest;
};

static void lock(struct key_cache *c)
{
    int failed = pthread_mutex_lock(&c->mutex);
    CHECK(failed == 0);
}

static void unlock(struct key_cache *c)
{
    (void)pthread_mutex_unlock(&c->mutex);
}

struct key_cache *key_cache_new(size_t size_max)
{
    struct key_cache *c = mem_zalloc(sizeof *c);
    c->size_max = size_max;
    int failed = pthread_mutex_init(&c->mutex, NULL);
    CHECK(failed == 0);
    failed = pthread_cond_init(&c->progress, NULL);
    CHECK(failed == 0);
    return c;
}

void key_cache_close(struct key_cache *c)
{
    if (c != NULL) {
        CHECK(c->size == 0);
        (void)pthread_cond_destroy(&c->progress);
        (void)pthread_mutex_destroy(&c->mutex);
        mem_free(c);
    }
}

size_t key_cache_size(struct key_cache *c)
{
    lock(c);
    size_t size = c->size;
    unlock(c);
    return size;
}

size_t key_cache_limit(const struct key_cache *c)
{
    return c->size_max;
}

uint64_t key_cache_index_size(uint64_t row_count)
{
    return INDEX_OVERHEAD_SIZE + (row_count * sizeof(struct key_entry));
}

/* --- slots --- */

static void add_user(struct key_cache *c, struct key_slot *s)
{
    if (s->user_count++ == 0) {
        *(s->newer != NULL ? &s->newer->older : &c->newest) = s->older;
        *(s->older != NULL ? &s->older->newer : &c->oldest) = s->newer;
        c->unused_size -= s->size;
    }
}

static void remove_user(struct key_cache *c, struct key_slot *s)
{
    CHECK(s->user_count > 0);
    if (--s->user_count == 0) {
        s->newer = NULL;
        s->older = c->newest;
        *(c->newest != NULL ? &c->newest->newer : &c->oldest) = s;
        c->newest = s;
        c->unused_size += s->size;
    }
}

static void resize(struct key_cache *c, struct key_slot *s, size_t size)
{
    CHECK(s->user_count > 0);
    c->size = c->size - s->size + size;
    s->size = size;
}

static void drop_slot(struct key_cache *c, struct key_slot *s)
{
    CHECK(s->user_count == 0);
    add_user(c, s);
    resize(c, s, 0);
    struct key_slot **link = &s->holder->slots;
    while (*link != s) {
        link = &(*link)->next;
    }
    *link = s->next;
    key_index_unref(s->index);
    mem_free(s);
}

void key_holder_deinit(struct key_holder *h)
{
    struct key_cache *c = h->cache;
    if (c == NULL) {
        return;
    }
    lock(c);
    while (h->slots != NULL) {
        drop_slot(c, h->slots);
    }
    unlock(c);
}

static bool has_columns(const struct key_slot *s, const struct key_columns *k)
{
    return s->columns.table_id == k->table_id && s->columns.count == k->count &&
           memcmp(s->columns.ids, k->ids, k->count * sizeof *k->ids) == 0;
}

/* Finds or creates the slot for a request, and adds one user to it. */
static struct key_slot *take_slot(struct key_cache *c, const struct key_request *r)
{
    struct key_holder *h = r->holder;
    for (struct key_slot *s = h->slots; s != NULL; s = s->next) {
        if (has_columns(s, r->columns)) {
            add_user(c, s);
            return s;
        }
    }
    CHECK(h->cache == NULL || h->cache == c);
    struct key_slot *s = mem_alloc(sizeof *s);
    *s = (struct key_slot){.holder = h, .next = h->slots, .columns = *r->columns, .user_count = 1};
    h->slots = s;
    h->cache = c;
    return s;
}

static void give_slot(struct key_cache *c, struct key_slot *s)
{
    remove_user(c, s);
    if (s->user_count == 0 && s->index == NULL) {
        drop_slot(c, s);
    }
}

/* Reserves memory for a slot by evicting unused indexes. It evicts nothing if that would not free
 * enough. */
static bool reserve(struct key_cache *c, struct key_slot *s, uint64_t size)
{
    size = size > s->size ? size : s->size;
    if (c->size - c->unused_size - s->size + size > c->size_max) {
        return false;
    }
    resize(c, s, (size_t)size);
    while (c->size > c->size_max) {
        drop_slot(c, c->oldest);
    }
    return true;
}

/* --- use --- */

static enum key_outcome decide(struct key_cache *c, struct key_slot *s, const struct key_request *r)
{
    if (s->index != NULL && s->coverage >= r->coverage) {
        return KEY_READY;
    }
    if (s->is_building) {
        int failed = pthread_cond_wait(&c->progress, &c->mutex);
        CHECK(failed == 0);
        return KEY_AGAIN;
    }
    s->is_building = reserve(c, s, key_cache_index_size(r->row_count));
    return s->is_building ? KEY_BUILD : KEY_FULL;
}

enum key_outcome key_cache_use(struct key_cache *c, const struct key_request *r,
                               struct key_use *out)
{
    lock(c);
    struct key_slot *s = take_slot(c, r);
    enum key_outcome outcome = decide(c, s, r);
    if (outcome == KEY_READY || outcome == KEY_BUILD) {
        *out = (struct key_use){s, s->index != NULL ? key_index_ref(s->index) : NULL, s->coverage};
    } else {
        give_slot(c, s);
    }
    unlock(c);
    return outcome;
}

void key_cache_note_progress(struct key_cache *c)
{
    (void)pthread_cond_broadcast(&c->progress);
}

void key_cache_finish(struct key_cache *c, struct key_use *use, struct key_index *built,
                      uint64_t coverage)
{
    struct key_slot *s = use->slot;
    struct key_index *before = use->index;
    lock(c);
    CHECK(s->is_building);
    s->is_building = false;
    if (built != NULL) {
        key_index_unref(s->index); /* not the last reference, so nothing is freed under the lock */
        s->index = key_index_ref(built);
        s->coverage = coverage;
    }
    resize(c, s, s->index != NULL ? key_cache_index_size(key_index_entry_count(s->index)) : 0);
    unlock(c);
    key_cache_note_progress(c);
    key_index_unref(before);
    *use = (struct key_use){s, built, coverage};
}

void key_cache_release(struct key_cache *c, struct key_use *use)
{
    key_index_unref(use->index);
    lock(c);
    give_slot(c, use->slot);
    unlock(c);
    *use = (struct key_use){0};
}
