/* SPDX-License-Identifier: Apache-2.0 */
/* The disk cache for pieces of cold objects: a file of fixed-size slots, an in-memory hash table,
 * and clock eviction. */
#include "tsdb/cold/cold_cache.h"

#include <pthread.h>

#include "base/check.h"
#include "base/mem.h"

enum { SLOTS_MAX = 16 * 1024 * 1024, SLOTS_PER_LIST = 4 };

struct slot {
    struct cold_piece piece;
    uint64_t filling; /* sequence number of the put that filled the slot; 0: empty */
    uint32_t next;    /* next slot in the hash chain: its position plus one, or 0 */
    bool was_read;
};

struct cold_cache {
    struct io *io;
    char path[IO_PATH_MAX];
    size_t piece_size;
    size_t count_max;
    /* Guards the next four fields and changes to the file; lock it before 'mutex'. */
    pthread_mutex_t writing;
    struct file *file; /* NULL until the first put */
    uint64_t free_size;
    uint64_t put_count;
    size_t hand;
    pthread_mutex_t mutex; /* guards the remaining fields; never held during I/O */
    struct slot *slots;
    size_t count; /* changes only with both locks */
    size_t capacity;
    bool is_cramped; /* the last put could not add a slot */
    uint32_t *lists;
    size_t list_count;
};

static void lock(pthread_mutex_t *mutex)
{
    int failed = pthread_mutex_lock(mutex);
    CHECK(failed == 0);
}

static void unlock(pthread_mutex_t *mutex)
{
    (void)pthread_mutex_unlock(mutex);
}

static void remove_file(struct cold_cache *c)
{
    /* A failure is harmless, because a leftover file is overwritten. */
    enum err_code ignored = c->path[0] != '\0' ? io_unlink(c->io, c->path, NULL) : ERR_OK;
    (void)ignored;
}

struct cold_cache *cold_cache_open(const struct cold_cache_options *options)
{
    CHECK(options->piece_size > 0);
    struct cold_cache *c = mem_zalloc(sizeof *c);
    c->io = options->io;
    c->piece_size = options->piece_size;
    c->free_size = options->free_size;
    if (options->dir != NULL && io_join(c->path, options->dir, COLD_CACHE_NAME, NULL) == ERR_OK) {
        uint64_t count = options->size_max / c->piece_size;
        c->count_max = count < SLOTS_MAX ? (size_t)count : SLOTS_MAX;
        remove_file(c);
    } else {
        c->path[0] = '\0';
    }
    c->list_count = c->count_max / SLOTS_PER_LIST + 1;
    c->lists = mem_zalloc(c->list_count * sizeof *c->lists);
    int failed = pthread_mutex_init(&c->writing, NULL) | pthread_mutex_init(&c->mutex, NULL);
    CHECK(failed == 0);
    return c;
}

void cold_cache_close(struct cold_cache *c)
{
    if (c->file != NULL) {
        file_close(c->file);
        remove_file(c);
    }
    (void)pthread_mutex_destroy(&c->writing);
    (void)pthread_mutex_destroy(&c->mutex);
    mem_free(c->slots);
    mem_free(c->lists);
    mem_free(c);
}

/* --- the hash table; the caller holds 'mutex' --- */

static bool is_same(const struct cold_piece *a, const struct cold_piece *b)
{
    return a->number == b->number && a->object == b->object && cold_key_equal(&a->key, &b->key);
}

/* Returns the hash chain link that points to the piece's slot, or the chain's final link if the
 * piece is not cached. */
static uint32_t *find_link(struct cold_cache *c, const struct cold_piece *p)
{
    uint64_t hash = p->key.hash.low + p->key.random + (p->object << 16) + p->number;
    uint32_t *link = &c->lists[(hash * UINT64_C(0x9e3779b97f4a7c15) >> 32) % c->list_count];
    while (*link != 0 && !is_same(&c->slots[*link - 1].piece, p)) {
        link = &c->slots[*link - 1].next;
    }
    return link;
}

static void empty_slot(struct cold_cache *c, size_t at)
{
    struct slot *s = &c->slots[at];
    if (s->filling != 0) {
        *find_link(c, &s->piece) = s->next;
    }
    *s = (struct slot){0};
}

/* Returns an empty slot. Adds a slot if 'may_grow' is set, and otherwise evicts a piece, which
 * requires at least one slot. */
static size_t take_slot(struct cold_cache *c, bool may_grow)
{
    if (may_grow) {
        c->slots = mem_grow(c->slots, &c->capacity, c->count + 1, sizeof *c->slots);
        c->slots[c->count] = (struct slot){0};
        return c->count++;
    }
    CHECK(c->count > 0);
    for (c->hand %= c->count; c->slots[c->hand].was_read; c->hand = (c->hand + 1) % c->count) {
        c->slots[c->hand].was_read = false;
    }
    empty_slot(c, c->hand);
    return c->hand++;
}

/* --- writing; the caller holds 'writing' --- */

static uint64_t find_free_size(const struct cold_cache *c)
{
    uint64_t size = 0;
    return io_space(c->io, c->path, &size, NULL) == ERR_OK ? size : 0;
}

/* Truncates the file until enough disk space is free, and returns the free bytes. Short pieces make
 * the file sparse, so this may take several rounds. */
static uint64_t shrink(struct cold_cache *c)
{
    uint64_t free_size = find_free_size(c);
    while (free_size < c->free_size && c->count > 0) {
        uint64_t excess = (c->free_size - free_size - 1) / c->piece_size + 1;
        lock(&c->mutex);
        for (; excess > 0 && c->count > 0; excess--) {
            empty_slot(c, --c->count);
        }
        c->is_cramped = true;
        unlock(&c->mutex);
        if (file_resize(c->file, (uint64_t)c->count * c->piece_size, NULL) == ERR_OK) {
            free_size = find_free_size(c);
        }
    }
    return free_size;
}

static bool store(struct cold_cache *c, const struct cold_piece *p, struct bytes content)
{
    if (c->file == NULL &&
        io_open(c->io, c->path, IO_WRITE | IO_CREATE, &c->file, NULL) != ERR_OK) {
        return false;
    }
    uint64_t free_size = shrink(c);
    bool has_room = free_size >= c->free_size && free_size - c->free_size >= c->piece_size;
    if (!has_room && c->count == 0) {
        return false;
    }
    lock(&c->mutex);
    c->is_cramped = !has_room;
    size_t at = take_slot(c, has_room && c->count < c->count_max);
    unlock(&c->mutex);
    if (file_write_at(c->file, (uint64_t)at * c->piece_size, &content, 1, NULL) != ERR_OK) {
        return false;
    }
    lock(&c->mutex);
    c->slots[at] = (struct slot){.piece = *p, .filling = ++c->put_count};
    *find_link(c, p) = (uint32_t)at + 1;
    unlock(&c->mutex);
    return true;
}

bool cold_cache_put(struct cold_cache *c, const struct cold_piece *p, struct bytes content)
{
    CHECK(content.size <= c->piece_size);
    lock(&c->writing);
    bool is_stored = c->count_max > 0 && (cold_cache_has(c, p) || store(c, p, content));
    if (!is_stored) {
        lock(&c->mutex);
        c->is_cramped = true;
        unlock(&c->mutex);
    }
    unlock(&c->writing);
    return is_stored;
}

void cold_cache_yield(struct cold_cache *c, uint64_t free_size)
{
    lock(&c->writing);
    c->free_size = free_size;
    if (c->count > 0) {
        (void)shrink(c);
    }
    unlock(&c->writing);
}

enum err_code cold_cache_clear(struct cold_cache *c, struct err *e)
{
    lock(&c->writing);
    lock(&c->mutex);
    while (c->count > 0) {
        empty_slot(c, --c->count);
    }
    c->is_cramped = false;
    unlock(&c->mutex);
    enum err_code code = c->file != NULL ? file_resize(c->file, 0, e) : ERR_OK;
    if (code == ERR_OK && c->file != NULL) {
        code = file_sync(c->file, e);
    }
    unlock(&c->writing);
    return code;
}

/* --- reading --- */

bool cold_cache_has(struct cold_cache *c, const struct cold_piece *p)
{
    lock(&c->mutex);
    bool has = *find_link(c, p) != 0;
    unlock(&c->mutex);
    return has;
}

/* The slot may be reused during the unlocked read, so it is checked again afterwards. */
bool cold_cache_read(struct cold_cache *c, const struct cold_piece *p, size_t offset, void *dst,
                     size_t size)
{
    CHECK(offset + size <= c->piece_size);
    lock(&c->mutex);
    size_t link = *find_link(c, p);
    uint64_t filling = link == 0 ? 0 : c->slots[link - 1].filling;
    unlock(&c->mutex);
    if (link == 0) {
        return false;
    }
    size_t at = link - 1;
    bool is_read =
        file_read_exact(c->file, (uint64_t)at * c->piece_size + offset, dst, size, NULL) == ERR_OK;
    lock(&c->mutex);
    bool is_unchanged = at < c->count && c->slots[at].filling == filling;
    if (is_unchanged && is_read) {
        c->slots[at].was_read = true;
    } else if (is_unchanged) {
        empty_slot(c, at);
    }
    unlock(&c->mutex);
    return is_unchanged && is_read;
}

void cold_cache_forget(struct cold_cache *c, const struct cold_piece *p)
{
    lock(&c->mutex);
    size_t link = *find_link(c, p);
    if (link != 0) {
        empty_slot(c, link - 1);
    }
    unlock(&c->mutex);
}

uint64_t cold_cache_size(struct cold_cache *c)
{
    lock(&c->mutex);
    uint64_t count = c->count;
    unlock(&c->mutex);
    return count * c->piece_size;
}

uint64_t cold_cache_capacity(struct cold_cache *c)
{
    lock(&c->mutex);
    uint64_t count = c->is_cramped ? c->count : c->count_max;
    unlock(&c->mutex);
    return count * c->piece_size;
}
