/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the heads of ended files, and keeps track of their dead records. */
#include "tsdb/catalog/ended_set.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/catalog/series.h"

#include <string.h>

bool ended_head_may_have(const struct ended_head *h, uint64_t hash)
{
    return h->filter.count == 0 || ended_filter_may_have(&h->filter, hash);
}

/* A start reads all ids, and nearly all of them take one byte. */
static inline uint64_t next_code(struct cursor *in)
{
    if (in->size > 0 && in->data[0] < 0x80) {
        in->size--;
        return *in->data++;
    }
    struct cursor rest = *in; /* lets the caller keep its cursor in registers */
    uint64_t code = cursor_varint(&rest);
    *in = rest;
    return code;
}

static bool count_ids(struct ended_head *h)
{
    struct cursor in = cursor_of(h->ids);
    uint64_t id = next_code(&in) / HASH_VGROUP_COUNT;
    size_t count = 1;
    bool is_valid = id > 0; /* a malformed varint gives 0 */
    h->bounds.id_first = id;
    for (; in.size > 0 && is_valid; count++) {
        uint64_t distance = next_code(&in) / HASH_VGROUP_COUNT;
        id += distance;
        is_valid = distance > 0 && id <= INT64_MAX;
    }
    h->bounds.id_last = id;
    h->count = count;
    return is_valid && count <= ENDED_FILE_SERIES_MAX;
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
    struct bytes filter = cursor_blob(&in);
    if (filter.size == 0 && !twin_index_init(&h->twins, cursor_blob(&in))) {
        in.bad = true;
    }
    h->ids = cursor_blob(&in);
    size_t key_count = 0;
    for (size_t capacity = 0; in.size > 0 && !in.bad; key_count++) {
        h->keys = mem_grow(h->keys, &capacity, key_count + 1, sizeof *h->keys);
        h->keys[key_count] = cursor_blob(&in);
    }
    if (in.bad || key_count < 2 || !count_ids(h) ||
        (h->twins.count != h->count && !ended_filter_init(&h->filter, filter, h->count))) {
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
        uint64_t code = next_code(&ids->in);
        ids->id += code / HASH_VGROUP_COUNT;
        ids->vgroup = code % HASH_VGROUP_COUNT;
        if (!id_list_has_between(ids->dead, ids->id, ids->id)) {
            return true;
        }
    }
    return false;
}

static void drop_summary(struct ended_set *s)
{
    ended_summary_unref(s->summary);
    s->summary = NULL;
}

struct ended_file *ended_set_add(struct ended_set *s, struct ended_head *head)
{
    CHECK(s->count == 0 || s->files[s->count - 1].head->number < head->number);
    if (s->summary != NULL &&
        (head->filter.count == 0 || !ended_summary_add(s->summary, &head->filter))) {
        drop_summary(s);
    }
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
    copy->summary = ended_summary_ref(s->summary);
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
    drop_summary(s);
    mem_free(s->files);
    mem_free(s);
}

void ended_set_summarize(struct ended_set *s)
{
    struct ended_filter *filters = mem_array(s->count + 1, sizeof *filters);
    size_t key_count = 0;
    bool is_useful = s->count > 1;
    for (size_t i = 0; i < s->count; i++) {
        filters[i] = s->files[i].head->filter;
        key_count += filters[i].count;
        is_useful = is_useful && filters[i].count > 0;
    }
    if (s->summary != NULL && key_count < ended_summary_capacity(s->summary) / 2) {
        drop_summary(s);
    }
    if (s->summary == NULL && is_useful) {
        s->summary = ended_summary_open(filters, s->count);
    }
    mem_free(filters);
}

size_t ended_set_candidates_end(const struct ended_set *s, uint64_t hash)
{
    if (s == NULL || (s->summary != NULL && !ended_summary_may_have(s->summary, hash))) {
        return 0;
    }
    size_t end = s->count;
    while (end > 0 && !ended_head_may_have(s->files[end - 1].head, hash)) {
        end--;
    }
    return end;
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
