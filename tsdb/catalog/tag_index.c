/* SPDX-License-Identifier: Apache-2.0 */
/* Each tag has a hash table whose slots hold a hash in the upper half and a link in the lower half.
 * A link is odd for the position of a value's first series, and even for a posting. */
#include "tsdb/catalog/tag_index.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/pages.h"
#include "tsdb/catalog/series.h"
#include "tsdb/core/stable_array.h"

enum {
    CAPACITY_MIN = 8,
    CAPACITY_UNCACHED = 65536,
    LINK_BITS = 32,
    LINK_TARGET_MAX = INT32_MAX - 1
};

struct posting {
    uint32_t position;
    uint32_t before; /* link to the previous series with the same value */
    uint32_t count;  /* number of series in the chain, including this one */
};

struct slots {
    /* The table before the last resize, kept for concurrent readers (index_map.h). */
    struct slots *older;
    size_t capacity; /* a power of two; at most 3/4 are in use */
    _Atomic uint64_t items[];
};

struct tag_column {
    uint32_t tag;
    struct tag_column *before;
    _Atomic(struct slots *) slots;
    atomic_size_t value_count;
    struct stable_array postings;
};

void tag_index_deinit(struct tag_index *x)
{
    while (x->last != NULL) {
        struct tag_column *c = x->last;
        struct slots *s = atomic_load_explicit(&c->slots, memory_order_relaxed);
        while (s != NULL) {
            struct slots *older = s->older;
            mem_free(s);
            s = older;
        }
        stable_array_deinit(&c->postings);
        x->last = c->before;
        mem_free(c);
    }
    index_map_deinit(&x->columns);
    x->size = 0;
}

static bool is_of_tag(const void *column, const void *tag)
{
    return ((const struct tag_column *)column)->tag == *(const uint32_t *)tag;
}

static struct tag_column *find_column(const struct tag_index *x, uint32_t tag)
{
    return index_map_find(&x->columns, tag, is_of_tag, &tag);
}

/* Returns the position of the slot with that hash, or of the free slot where it belongs. */
static size_t find_slot(const struct slots *s, uint32_t hash, uint64_t *item)
{
    for (size_t i = hash & (s->capacity - 1);; i = (i + 1) & (s->capacity - 1)) {
        *item = atomic_load_explicit(&s->items[i], memory_order_acquire);
        if (*item == 0 || *item >> LINK_BITS == hash) {
            return i;
        }
    }
}

static const struct posting *posting_of(const struct tag_column *c, uint32_t link)
{
    return stable_array_at(&c->postings, link / 2 - 1, sizeof(struct posting));
}

static uint32_t count_of(const struct tag_column *c, uint32_t link)
{
    if (link == 0) {
        return 0;
    }
    return link % 2 == 1 ? 1 : posting_of(c, link)->count;
}

/* --- inserting --- */

static struct slots *grow(struct tag_index *x, struct tag_column *c, struct slots *old)
{
    size_t capacity = old == NULL ? CAPACITY_MIN : 2 * old->capacity;
    struct slots *s = mem_zalloc(sizeof *s + capacity * sizeof s->items[0]);
    pages_prefer_large(s, capacity * sizeof s->items[0]);
    s->older = old;
    s->capacity = capacity;
    for (size_t i = 0; old != NULL && i < old->capacity; i++) {
        uint64_t item = atomic_load_explicit(&old->items[i], memory_order_relaxed);
        uint64_t none = 0;
        if (item != 0) {
            size_t at = find_slot(s, (uint32_t)(item >> LINK_BITS), &none);
            atomic_store_explicit(&s->items[at], item, memory_order_relaxed);
        }
    }
    atomic_store(&c->slots, s);
    if (old != NULL) {
        pages_discard(old + 1, old->capacity * sizeof old->items[0]);
    }
    x->size += capacity / 2 * sizeof s->items[0];
    return s;
}

static struct tag_column *add_column(struct tag_index *x, uint32_t tag)
{
    struct tag_column *c = mem_zalloc(sizeof *c);
    c->tag = tag;
    c->before = x->last;
    (void)grow(x, c, NULL);
    x->last = c;
    x->size += sizeof *c;
    index_map_put(&x->columns, tag, c);
    return c;
}

static uint32_t add_posting(struct tag_index *x, struct tag_column *c, uint32_t position,
                            uint32_t before)
{
    CHECK(c->postings.count < LINK_TARGET_MAX);
    struct posting *p = stable_array_append(&c->postings, sizeof *p);
    *p = (struct posting){position, before, count_of(c, before) + 1};
    x->size += sizeof *p;
    return (uint32_t)c->postings.count * 2;
}

static void add_value(struct tag_index *x, struct tag_column *c, uint32_t hash, uint32_t position)
{
    struct slots *s = atomic_load_explicit(&c->slots, memory_order_relaxed);
    size_t count = atomic_load_explicit(&c->value_count, memory_order_relaxed);
    if (count >= s->capacity / 4 * 3) {
        s = grow(x, c, s);
    }
    uint64_t item = 0;
    size_t at = find_slot(s, hash, &item);
    uint32_t link = item == 0 ? position * 2 + 1 : add_posting(x, c, position, (uint32_t)item);
    atomic_store_explicit(&s->items[at], (uint64_t)hash << LINK_BITS | link, memory_order_release);
    atomic_store_explicit(&c->value_count, count + (item == 0 ? 1 : 0), memory_order_relaxed);
}

void tag_index_add(struct tag_index *x, size_t position, struct bytes tags, struct bytes known)
{
    CHECK(position <= LINK_TARGET_MAX);
    struct cursor in = cursor_of(tags);
    uint32_t tag = 0;
    struct bytes value;
    struct bytes before;
    while (tags_next(&in, &tag, &value)) {
        if (known.size > 0 && tags_find(known, tag, &before) && bytes_equal(before, value)) {
            continue;
        }
        struct tag_column *c = find_column(x, tag);
        add_value(x, c != NULL ? c : add_column(x, tag), (uint32_t)hash64(value),
                  (uint32_t)position);
    }
}

void tag_index_prefetch(const struct tag_index *x, struct bytes tags)
{
    struct cursor in = cursor_of(tags);
    uint32_t tag = 0;
    struct bytes value;
    while (tags_next(&in, &tag, &value)) {
        const struct tag_column *c = find_column(x, tag);
        const struct slots *s =
            c == NULL ? NULL : atomic_load_explicit(&c->slots, memory_order_relaxed);
        if (s != NULL && s->capacity >= CAPACITY_UNCACHED) {
            __builtin_prefetch(&s->items[hash64(value) & (s->capacity - 1)]);
        }
    }
}

/* --- looking up --- */

struct tagged_series tag_index_find(const struct tag_index *x, uint32_t tag, struct bytes value)
{
    const struct tag_column *c = find_column(x, tag);
    if (c == NULL) {
        return (struct tagged_series){0};
    }
    uint32_t hash = (uint32_t)hash64(value);
    uint64_t item = 0;
    const struct slots *s = NULL;
    do { /* retry after a concurrent resize, because the old hash table may read as empty */
        s = atomic_load(&c->slots);
        (void)find_slot(s, hash, &item);
    } while (item == 0 && s != atomic_load(&c->slots));
    return (struct tagged_series){c, (uint32_t)item, count_of(c, (uint32_t)item)};
}

size_t tag_index_value_count(const struct tag_index *x, uint32_t tag)
{
    const struct tag_column *c = find_column(x, tag);
    return c == NULL ? 0 : atomic_load_explicit(&c->value_count, memory_order_relaxed);
}

size_t tagged_series_next(struct tagged_series *s)
{
    CHECK(s->count > 0);
    s->count--;
    if (s->link % 2 == 1) {
        return s->link / 2;
    }
    const struct posting *p = posting_of(s->column, s->link);
    s->link = p->before;
    return p->position;
}
