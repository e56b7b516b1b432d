/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/catalog/series.h"

#include <stdatomic.h>

#include "base/check.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/catalog/tag_index.h"
#include "tsdb/core/index_map.h"

/* The list is in pages of 64, 128, 256 ... places, which never move. */
enum { PAGE_FIRST = 64, PAGES = 26 };

/* Tags outside the keys: which series have a value of one, or had it since. */
struct other_tags {
    struct other_tags *older; /* only for readers of a state that needs it, as in changed_tags */
    uint64_t since;           /* index of the first state that this one has all values of */
    size_t added;             /* sets of tags: one for each series, and one for each change */
    size_t size_new;          /* bytes, when it was made */
    struct tag_index index;
};

/* Sets and bytes of the past that are no reason to begin anew. */
enum { OTHER_TAGS_MIN = 1000, OTHER_TAGS_SIZE_MIN = 16 * LIMIT_MIB };

struct series_set {
    atomic_uint references;
    struct index_map by_key;
    struct tag_index by_primary_tag;
    _Atomic(struct other_tags *) others; /* NULL: no series has any */
    _Atomic(struct series **) pages[PAGES];
    atomic_size_t count;
    atomic_size_t size;
};

struct series_set *series_set_new(void)
{
    struct series_set *s = mem_zalloc(sizeof *s);
    atomic_init(&s->references, 1);
    return s;
}

struct series_set *series_set_ref(struct series_set *s)
{
    unsigned before = atomic_fetch_add_explicit(&s->references, 1, memory_order_relaxed);
    CHECK(before > 0);
    return s;
}

/* The page of place i, and the place in it. */
static size_t page_of(size_t i, size_t *place)
{
    size_t page = 0;
    size_t first = PAGE_FIRST;
    while (i >= first) {
        i -= first;
        first *= 2;
        page++;
    }
    CHECK(page < PAGES);
    *place = i;
    return page;
}

void series_set_unref(struct series_set *s)
{
    if (s == NULL) {
        return;
    }
    unsigned before = atomic_fetch_sub_explicit(&s->references, 1, memory_order_acq_rel);
    CHECK(before > 0);
    if (before > 1) {
        return;
    }
    for (size_t i = 0; i < series_set_count(s); i++) {
        struct series *series = series_set_at(s, i);
        mem_free(atomic_load_explicit(&series->changed, memory_order_relaxed));
        mem_free(series);
    }
    for (size_t i = 0; i < PAGES; i++) {
        mem_free(atomic_load_explicit(&s->pages[i], memory_order_relaxed));
    }
    index_map_deinit(&s->by_key);
    tag_index_deinit(&s->by_primary_tag);
    series_free_past(atomic_load_explicit(&s->others, memory_order_relaxed));
    mem_free(s);
}

static struct series *make_series(struct bytes key, struct bytes tags)
{
    bool shared = bytes_equal(key, tags); /* no other tags: the usual case */
    struct series *series = mem_zalloc(sizeof *series + key.size + (shared ? 0 : tags.size));
    uint8_t *data = (uint8_t *)(series + 1);
    if (key.size > 0) { /* a series may have no tag */
        memcpy(data, key.data, key.size);
    }
    series->key = bytes_of(data, key.size);
    series->first_tags = series->key;
    if (!shared) {
        memcpy(data + key.size, tags.data, tags.size);
        series->first_tags = bytes_of(data + key.size, tags.size);
    }
    return series;
}

static struct other_tags *new_other_tags(struct other_tags *older, uint64_t since)
{
    struct other_tags *x = mem_zalloc(sizeof *x);
    x->older = older;
    x->since = since;
    x->index.copies = true;
    return x;
}

static void add_other_tags(struct other_tags *x, const struct series *s, struct bytes tags,
                           struct bytes known)
{
    x->added++;
    tag_index_add(&x->index, s, tags, known);
}

/* Those that are not in 'known' are new for the series. */
static void note_other_tags(struct series_set *set, const struct series *s, struct bytes tags,
                            struct bytes known)
{
    struct other_tags *x = atomic_load_explicit(&set->others, memory_order_relaxed);
    if (x == NULL) {
        x = new_other_tags(NULL, 0); /* nothing is missing: no series had any */
        atomic_store_explicit(&set->others, x, memory_order_release);
    }
    add_other_tags(x, s, tags, known);
}

struct series *series_set_add(struct series_set *s, uint64_t id, uint64_t index, struct bytes key,
                              struct bytes tags)
{
    CHECK(id > 0);
    CHECK(tags.size >= key.size);
    uint64_t hash = series_key_hash(key);
    VERIFY(series_set_find(s, hash, key) == NULL);
    struct series *series = make_series(key, tags);
    series->id = id;
    series->index_created = index;
    series->hash = hash;
    series->vgroup = series_vgroup(hash);

    size_t count = atomic_load_explicit(&s->count, memory_order_relaxed);
    size_t place = 0;
    size_t page = page_of(count, &place);
    struct series **items = atomic_load_explicit(&s->pages[page], memory_order_relaxed);
    if (items == NULL) {
        items = mem_array((size_t)PAGE_FIRST << page, sizeof(struct series *));
        atomic_store_explicit(&s->pages[page], items, memory_order_release);
    }
    items[place] = series;
    /* Readers look at a place only below the count. */
    atomic_store_explicit(&s->count, count + 1, memory_order_release);
    index_map_put(&s->by_key, hash, series);
    tag_index_add(&s->by_primary_tag, series, series->key, (struct bytes){0});
    if (tags.size > key.size) {
        note_other_tags(s, series, tags, key);
    }
    series_set_resize(s, (int64_t)(key.size + tags.size));
    return series;
}

static bool has_key(const void *item, const void *key)
{
    const struct series *series = item;
    return bytes_equal(series->key, *(const struct bytes *)key);
}

struct series *series_set_find(const struct series_set *s, uint64_t hash, struct bytes key)
{
    return index_map_find(&s->by_key, hash, has_key, &key);
}

const struct tag_value *series_set_tagged(const struct series_set *s, uint64_t index, uint32_t tag,
                                          struct bytes value)
{
    const struct tag_value *v = tag_index_find(&s->by_primary_tag, tag, value);
    const struct other_tags *x = atomic_load_explicit(&s->others, memory_order_acquire);
    while (x != NULL && x->since > index) {
        x = x->older;
    }
    return v != NULL || x == NULL ? v : tag_index_find(&x->index, tag, value);
}

size_t series_set_count(const struct series_set *s)
{
    return atomic_load_explicit(&s->count, memory_order_acquire);
}

struct series *series_set_at(const struct series_set *s, size_t i)
{
    CHECK(i < series_set_count(s));
    size_t place = 0;
    size_t page = page_of(i, &place);
    return atomic_load_explicit(&s->pages[page], memory_order_acquire)[place];
}

size_t series_set_size(const struct series_set *s)
{
    return atomic_load_explicit(&s->size, memory_order_relaxed);
}

struct bytes series_tags(const struct series *s, uint64_t index)
{
    const struct changed_tags *t = atomic_load_explicit(&s->changed, memory_order_acquire);
    while (t != NULL && t->index > index) {
        t = t->older;
    }
    return t == NULL ? s->first_tags : t->tags;
}

void *series_set_tags(struct series_set *set, struct series *s, uint64_t index, struct bytes tags)
{
    note_other_tags(set, s, tags, series_tags(s, UINT64_MAX));
    struct changed_tags *t = mem_alloc(sizeof *t + tags.size);
    uint8_t *data = (uint8_t *)(t + 1);
    struct changed_tags *before = atomic_load_explicit(&s->changed, memory_order_relaxed);
    CHECK(before == NULL || before->index <= index);
    memcpy(data, tags.data, tags.size);
    *t = (struct changed_tags){before, index, bytes_of(data, tags.size)};
    atomic_store_explicit(&s->changed, t, memory_order_release);
    return before;
}

/* A reader of the state after 'index', or a later one, finds all here: the tags as they are now,
 * and whatever changes from now on, also by the same entry of the log. All earlier readers have
 * pinned a version that keeps the one before. */
void *series_set_forget_past(struct series_set *s, uint64_t index)
{
    struct other_tags *old = atomic_load_explicit(&s->others, memory_order_relaxed);
    size_t count = series_set_count(s);
    if (old == NULL || (old->added < 2 * count + OTHER_TAGS_MIN &&
                        old->index.arena.size < 2 * old->size_new + OTHER_TAGS_SIZE_MIN)) {
        return NULL;
    }
    struct other_tags *x = new_other_tags(old, index);
    for (size_t i = 0; i < count; i++) {
        const struct series *series = series_set_at(s, i);
        add_other_tags(x, series, series_tags(series, UINT64_MAX), series->key);
    }
    x->size_new = x->index.arena.size;
    atomic_store_explicit(&s->others, x, memory_order_release);
    return old;
}

void series_free_past(void *past)
{
    struct other_tags *x = past;
    if (x != NULL) {
        tag_index_deinit(&x->index);
        mem_free(x);
    }
}

size_t series_past_size(const void *past)
{
    const struct other_tags *x = past;
    return x == NULL ? 0 : sizeof *x + x->index.values.size + x->index.arena.size;
}

void series_set_resize(struct series_set *s, int64_t more)
{
    (void)atomic_fetch_add_explicit(&s->size, (size_t)more, memory_order_relaxed);
}

uint64_t series_key_hash(struct bytes key)
{
    return hash64(key);
}

/* The high bits: the low ones pick the place in hash tables. */
unsigned series_vgroup(uint64_t hash)
{
    return (unsigned)(hash >> 32) % VGROUP_COUNT;
}

void tags_put(struct buf *b, uint32_t id, struct bytes value)
{
    buf_put_varint(b, id);
    buf_put_blob(b, value);
}

bool tags_next(struct cursor *tags, uint32_t *id, struct bytes *value)
{
    if (tags->bad || tags->size == 0) {
        return false;
    }
    uint64_t v = cursor_varint(tags);
    *value = cursor_blob(tags);
    if (v > UINT32_MAX) {
        tags->bad = true;
    }
    *id = (uint32_t)v;
    return !tags->bad;
}

bool tags_find(struct bytes tags, uint32_t id, struct bytes *value)
{
    struct cursor c = cursor_of(tags);
    uint32_t have = 0;
    while (tags_next(&c, &have, value)) {
        if (have == id) {
            return true;
        }
    }
    return false;
}
