/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the heads of ended files, and keeps track of their dead records. */
#include "tsdb/catalog/ended_set.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/series.h"

#include <string.h>

/* A key sets FILTER_PROBES bits of one block, so a test reads 64 adjacent bytes. With three bytes
 * for each key, about one test in 10,000 is a false positive. Part of the format. */
enum { FILTER_BLOCK_SIZE = 64, FILTER_KEY_SIZE = 3, FILTER_PROBES = 10 };

size_t ended_filter_size(size_t count)
{
    return (count * FILTER_KEY_SIZE / FILTER_BLOCK_SIZE + 1) * FILTER_BLOCK_SIZE;
}

static size_t block_of(size_t size, uint64_t hash)
{
    return (size_t)((hash & UINT32_MAX) * (size / FILTER_BLOCK_SIZE) >> 32) * FILTER_BLOCK_SIZE;
}

static unsigned next_bit(uint64_t *state)
{
    *state *= UINT64_C(0x9e3779b97f4a7c15);
    return (unsigned)(*state >> 55);
}

void ended_filter_add(uint8_t *filter, size_t size, uint64_t hash)
{
    uint8_t *block = filter + block_of(size, hash);
    for (unsigned i = 0; i < FILTER_PROBES; i++) {
        unsigned bit = next_bit(&hash);
        block[bit / 8] |= (uint8_t)(1U << bit % 8);
    }
}

bool ended_head_may_have(const struct ended_head *h, uint64_t hash)
{
    if (h->filter.size == 0) {
        return true;
    }
    const uint8_t *block = h->filter.data + block_of(h->filter.size, hash);
    unsigned all = 1; /* without a branch, the cache misses of several files overlap */
    for (unsigned i = 0; i < FILTER_PROBES; i++) {
        unsigned bit = next_bit(&hash);
        all &= (unsigned)block[bit / 8] >> bit % 8;
    }
    return all != 0;
}

static bool count_ids(struct ended_head *h)
{
    struct ended_bounds *b = &h->bounds;
    struct cursor in = cursor_of(h->ids);
    while (in.size > 0 && !in.bad) {
        uint64_t distance = cursor_varint(&in) / HASH_VGROUP_COUNT;
        b->id_last += distance;
        in.bad = in.bad || distance == 0 || b->id_last > INT64_MAX;
        if (h->count++ == 0) {
            b->id_first = b->id_last;
        }
    }
    return !in.bad && h->count > 0 && h->count <= ENDED_FILE_SERIES_MAX;
}

struct ended_head *ended_head_open(uint64_t number, struct bytes encoded)
{
    if (encoded.size == 0) {
        return NULL;
    }
    struct ended_head *h = mem_alloc(sizeof *h + encoded.size);
    *h = (struct ended_head){.references = 1,
                             .number = number,
                             .encoded =
                                 bytes_of(memcpy(h + 1, encoded.data, encoded.size), encoded.size)};
    struct cursor in = cursor_of(h->encoded);
    h->bounds.time_first = (int64_t)cursor_u64(&in);
    h->bounds.time_last = (int64_t)cursor_u64(&in);
    h->dropped_tags = cursor_varint(&in);
    h->filter = cursor_blob(&in);
    if (h->filter.size == 0 && !twin_index_init(&h->twins, cursor_blob(&in))) {
        in.bad = true;
    }
    h->ids = cursor_blob(&in);
    size_t key_count = 0;
    for (size_t capacity = 0; in.size > 0 && !in.bad; key_count++) {
        h->keys = mem_grow(h->keys, &capacity, key_count + 1, sizeof *h->keys);
        h->keys[key_count] = cursor_blob(&in);
    }
    if (in.bad || key_count < 2 || !count_ids(h) ||
        (h->filter.size != ended_filter_size(h->count) && h->twins.count != h->count)) {
        ended_head_unref(h);
        return NULL;
    }
    h->page_count = key_count - 1;
    return h;
}

void ended_head_unref(struct ended_head *h)
{
    if (h != NULL && atomic_fetch_sub(&h->references, 1) == 1) {
        twin_index_deinit(&h->twins);
        mem_free(h->keys);
        mem_free(h);
    }
}

struct ended_ids ended_ids_of(const struct ended_file *f)
{
    return (struct ended_ids){.in = cursor_of(f->head->ids), .dead = &f->dead};
}

bool ended_ids_next(struct ended_ids *ids)
{
    while (ids->in.size > 0) {
        uint64_t code = cursor_varint(&ids->in);
        ids->id += code / HASH_VGROUP_COUNT;
        ids->vgroup = code % HASH_VGROUP_COUNT;
        if (!id_list_has_between(ids->dead, ids->id, ids->id)) {
            return true;
        }
    }
    return false;
}

struct ended_file *ended_set_add(struct ended_set *s, struct ended_head *head)
{
    CHECK(s->count == 0 || s->files[s->count - 1].head->number < head->number);
    s->files = mem_grow(s->files, &s->capacity, s->count + 1, sizeof *s->files);
    s->files[s->count] = (struct ended_file){.head = head, .stale_index = UINT64_MAX};
    return &s->files[s->count++];
}

struct ended_set *ended_set_copy(const struct ended_set *s)
{
    struct ended_set *copy = mem_zalloc(sizeof *copy);
    if (s == NULL) {
        return copy;
    }
    copy->weaken = s->weaken;
    for (size_t i = 0; i < s->count; i++) {
        const struct ended_file *from = &s->files[i];
        (void)atomic_fetch_add(&from->head->references, 1);
        struct ended_file *to = ended_set_add(copy, from->head);
        to->stale_index = from->stale_index;
        buf_put_bytes(&to->retags, buf_bytes(&from->retags));
        for (size_t k = 0; k < from->dead.count; k++) {
            id_list_add(&to->dead, from->dead.items[k]);
        }
    }
    return copy;
}

void ended_set_remove(struct ended_set *s, size_t position)
{
    CHECK(position < s->count);
    struct ended_file *f = &s->files[position];
    ended_head_unref(f->head);
    id_list_deinit(&f->dead);
    buf_deinit(&f->retags);
    memmove(f, f + 1, (--s->count - position) * sizeof *f);
}

void ended_set_close(struct ended_set *s)
{
    if (s == NULL) {
        return;
    }
    while (s->count > 0) {
        ended_set_remove(s, s->count - 1);
    }
    mem_free(s->files);
    mem_free(s);
}

static size_t mark_dead(struct ended_file *f, const struct id_list *ids)
{
    struct id_list found = {0};
    size_t at = id_list_position(ids, f->head->bounds.id_first);
    size_t end = id_list_position(ids, f->head->bounds.id_last + 1);
    for (struct ended_ids live = ended_ids_of(f); at < end && ended_ids_next(&live);) {
        for (; at < end && ids->items[at] <= live.id; at++) {
            if (ids->items[at] == live.id) {
                id_list_add(&found, live.id);
            }
        }
    }
    size_t count = found.count;
    for (size_t i = 0; i < count; i++) {
        id_list_add(&f->dead, found.items[i]);
    }
    id_list_deinit(&found);
    return count;
}

size_t ended_set_mark_dead(struct ended_set *s, const struct id_list *ids, uint64_t index)
{
    size_t total = 0;
    for (size_t i = s->count; i-- > 0;) {
        struct ended_file *f = &s->files[i];
        size_t count = mark_dead(f, ids);
        total += count;
        if (f->dead.count == f->head->count) {
            ended_set_remove(s, i);
        } else if (count > 0) {
            id_list_sort(&f->dead);
            f->stale_index = index < f->stale_index ? index : f->stale_index;
        }
    }
    return total;
}

size_t ended_set_live_count(const struct ended_set *s)
{
    size_t count = 0;
    for (size_t i = 0; s != NULL && i < s->count; i++) {
        count += s->files[i].head->count - s->files[i].dead.count;
    }
    return count;
}
