/* SPDX-License-Identifier: Apache-2.0 */
/* A memory-limited LRU cache of key indexes, which lets only one thread build each index. */
#include "tsdb/store/key_cache.h"

#include <pthread.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/store/key_file.h"

enum { INDEX_OVERHEAD_SIZE = 512 }; /* bytes for an index's slot and the headers of its runs */

/* Fractions of the cache's limit, as divisors. */
enum {
    SMALL_SHARE = 64, /* a part's index is small up to this size */
    PIECE_SHARE = 16, /* the entries that a paged build or a paged journal keeps in memory */
    /* Large indexes and filters leave this much for small indexes, and those leave half of it for
     * paged ones. */
    SPARE_SHARE = 4,
};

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

struct key_demand {
    struct key_columns columns;
    size_t reader_count;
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
    struct key_space space;
    struct key_demand *demands; /* oldest first */
    size_t demand_count;
    size_t demand_capacity;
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
        CHECK(c->space.file_count == 0);
        (void)pthread_cond_destroy(&c->progress);
        (void)pthread_mutex_destroy(&c->mutex);
        mem_free(c->demands);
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

struct key_space *key_cache_space(struct key_cache *c)
{
    return &c->space;
}

uint64_t key_cache_index_size(uint64_t row_count)
{
    return INDEX_OVERHEAD_SIZE + (row_count * sizeof(struct key_entry));
}

/* --- slots --- */

static struct key_file *file_of(const struct key_slot *s)
{
    return s->index != NULL ? key_index_file(s->index) : NULL;
}

static size_t measure(const struct key_slot *s)
{
    return (s->index != NULL ? key_cache_index_size(key_index_resident_count(s->index)) : 0) +
           (file_of(s) != NULL ? key_file_memory_size(file_of(s)) : 0);
}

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
    if (s->user_count == 0) {
        c->unused_size = c->unused_size - s->size + size;
    }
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

static bool are_same_columns(const struct key_columns *a, const struct key_columns *b)
{
    return a->table_id == b->table_id && a->count == b->count &&
           memcmp(a->ids, b->ids, a->count * sizeof *a->ids) == 0;
}

static struct key_slot *find_key_slot(const struct key_request *r)
{
    struct key_slot *s = r->holder->slots;
    while (s != NULL && !are_same_columns(&s->columns, r->columns)) {
        s = s->next;
    }
    return s;
}

/* Finds or creates the slot for a request, and adds one user to it. */
static struct key_slot *take_slot(struct key_cache *c, const struct key_request *r)
{
    struct key_holder *h = r->holder;
    struct key_slot *s = find_key_slot(r);
    if (s != NULL) {
        add_user(c, s);
        return s;
    }
    CHECK(h->cache == NULL || h->cache == c);
    s = mem_alloc(sizeof *s);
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

/* --- eviction --- */

static void drop_files(struct key_cache *c, size_t count_max)
{
    for (struct key_slot *s = c->oldest; s != NULL && c->space.file_count > count_max;) {
        struct key_slot *newer = s->newer;
        if (file_of(s) != NULL) {
            drop_slot(c, s);
        }
        s = newer;
    }
}

void key_cache_drop_files(struct key_cache *c)
{
    lock(c);
    drop_files(c, 0);
    unlock(c);
}

/* Paged indexes go last, because they free little memory and take long to build. */
static void evict(struct key_cache *c)
{
    for (struct key_slot *s = c->oldest; s != NULL && c->size > c->size_max;) {
        struct key_slot *newer = s->newer;
        if (file_of(s) != NULL) {
            key_file_drop_filter(file_of(s));
            resize(c, s, measure(s));
        } else {
            drop_slot(c, s);
        }
        s = newer;
    }
    while (c->size > c->size_max) {
        CHECK(c->oldest != NULL);
        drop_slot(c, c->oldest);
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
    evict(c);
    return true;
}

/* --- choosing between memory and disk --- */

/* Whether the slot can have that size without evicting anything, and without the spare memory. */
static bool fits_freely(const struct key_cache *c, const struct key_slot *s, uint64_t size)
{
    return c->size - s->size + size <= c->size_max - (c->size_max / SPARE_SHARE);
}

/* Whether an index should keep 'entry_count' entries in memory, which gives it that size. A large
 * index evicts no other, or two of them could rebuild each other in every statement. */
static bool prefers_memory(const struct key_cache *c, const struct key_slot *s,
                           const struct key_request *r, uint64_t entry_count, uint64_t size)
{
    bool is_tiny = entry_count <= key_space_page_entries(&c->space);
    if (is_tiny || c->space.is_forced) {
        return is_tiny;
    }
    if (key_cache_index_size(entry_count) >
        c->size_max / (r->extends ? PIECE_SHARE : SMALL_SHARE)) {
        return r->view_size <= c->size_max && fits_freely(c, s, size);
    }
    return c->size - c->unused_size - s->size + size <=
           c->size_max - (c->size_max / SPARE_SHARE / 2);
}

static bool plan_paged(struct key_cache *c, struct key_slot *s, uint64_t row_count,
                       struct key_plan *plan)
{
    bool has_filter = fits_freely(c, s, key_space_memory_size(&c->space, row_count, true));
    uint64_t size = key_space_memory_size(&c->space, row_count, has_filter);
    uint64_t piece = c->size_max / PIECE_SHARE / sizeof(struct key_entry);
    for (piece = piece < row_count ? piece : row_count + 1; piece > 0; piece /= 2) {
        if (reserve(c, s, size + key_cache_index_size(piece))) {
            drop_files(c, KEY_CACHE_FILES_MAX - 1);
            *plan = (struct key_plan){true, has_filter, (size_t)piece};
            return true;
        }
    }
    return false;
}

/* Reserves the memory for a build. Returns false if there is none. */
static bool plan_build(struct key_cache *c, struct key_slot *s, const struct key_request *r,
                       struct key_plan *plan)
{
    bool keeps_file = r->extends && file_of(s) != NULL;
    uint64_t entry_count =
        keeps_file ? key_index_resident_count(s->index) + r->row_count - s->coverage : r->row_count;
    uint64_t size =
        key_cache_index_size(entry_count) + (keeps_file ? key_file_memory_size(file_of(s)) : 0);
    if (prefers_memory(c, s, r, entry_count, size)) {
        return reserve(c, s, size);
    }
    return (key_space_is_usable(&c->space) && plan_paged(c, s, r->row_count, plan)) ||
           (r->view_size <= c->size_max && reserve(c, s, size));
}

/* --- use --- */

static bool has_bad_file(const struct key_slot *s)
{
    return file_of(s) != NULL && key_file_is_bad(file_of(s));
}

static bool serves_request(const struct key_slot *s, const struct key_request *r)
{
    return s->index != NULL && s->coverage >= r->coverage && !has_bad_file(s);
}

static enum key_outcome decide(struct key_cache *c, struct key_slot *s, const struct key_request *r,
                               struct key_plan *plan)
{
    if (serves_request(s, r)) {
        return KEY_READY;
    }
    if (s->is_building) {
        int failed = pthread_cond_wait(&c->progress, &c->mutex);
        CHECK(failed == 0);
        return KEY_AGAIN;
    }
    if (has_bad_file(s)) {
        key_index_unref(s->index);
        s->index = NULL;
        resize(c, s, 0);
    }
    s->is_building = plan_build(c, s, r, plan);
    return s->is_building ? KEY_BUILD : KEY_FULL;
}

enum key_outcome key_cache_use(struct key_cache *c, const struct key_request *r,
                               struct key_use *out)
{
    lock(c);
    struct key_slot *s = take_slot(c, r);
    struct key_plan plan = {0};
    enum key_outcome outcome = decide(c, s, r, &plan);
    if (outcome == KEY_READY || outcome == KEY_BUILD) {
        *out = (struct key_use){s, s->index != NULL ? key_index_ref(s->index) : NULL, s->coverage,
                                plan};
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
    resize(c, s, measure(s));
    unlock(c);
    key_cache_note_progress(c);
    key_index_unref(before);
    *use = (struct key_use){.slot = s, .index = built, .coverage = coverage};
}

void key_cache_release(struct key_cache *c, struct key_use *use)
{
    key_index_unref(use->index);
    lock(c);
    give_slot(c, use->slot);
    unlock(c);
    *use = (struct key_use){0};
}

bool key_cache_has(struct key_cache *c, const struct key_request *r)
{
    lock(c);
    const struct key_slot *s = find_key_slot(r);
    bool has = s != NULL && serves_request(s, r);
    unlock(c);
    return has;
}

/* --- demands --- */

static size_t find_demand(const struct key_cache *c, const struct key_columns *columns)
{
    size_t i = 0;
    while (i < c->demand_count && !are_same_columns(&c->demands[i].columns, columns)) {
        i++;
    }
    return i;
}

size_t key_cache_add_demand(struct key_cache *c, const struct key_columns *columns)
{
    lock(c);
    size_t i = find_demand(c, columns);
    if (i == c->demand_count && i < KEY_DEMANDS_MAX) {
        c->demands = mem_grow(c->demands, &c->demand_capacity, i + 1, sizeof *c->demands);
        c->demands[c->demand_count++] = (struct key_demand){*columns, 0};
    }
    size_t count = i < c->demand_count ? ++c->demands[i].reader_count : SIZE_MAX;
    unlock(c);
    return count;
}

bool key_cache_oldest_demand(struct key_cache *c, struct key_columns *out)
{
    lock(c);
    bool has = c->demand_count > 0;
    if (has) {
        *out = c->demands[0].columns;
    }
    unlock(c);
    return has;
}

void key_cache_end_demand(struct key_cache *c, const struct key_columns *columns)
{
    lock(c);
    size_t i = find_demand(c, columns);
    if (i < c->demand_count) {
        c->demand_count--;
        memmove(c->demands + i, c->demands + i + 1, (c->demand_count - i) * sizeof *c->demands);
    }
    unlock(c);
}
