/* SPDX-License-Identifier: Apache-2.0 */
/* The series set of a table: an append-only array in id order, with a hash index on the key and
 * inverted indexes on the tags. The apply lane is the only writer, and readers take no lock.
 * Changed tags form a chain of versions for older readers. */
#include "tsdb/catalog/series.h"

#include <stdatomic.h>

#include "base/check.h"
#include "base/index_map.h"
#include "base/limits.h"
#include "base/mem.h"
#include "tsdb/catalog/ended_set.h"
#include "tsdb/core/stable_array.h"

#include "base/prefetch.h"
#include <stdlib.h>

#include "tsdb/catalog/active_series.h"

_Static_assert(VGROUP_COUNT <= 8, "a series has three bits for its VGroup");

/* The inverted index of non-primary tags. It maps a value to the series that have had it at any
 * time from log index 'since' on. */
struct other_tags {
    /* The previous index; may be followed only by readers pinned before 'since'. */
    struct other_tags *older;
    uint64_t since; /* first log index for which this tag index is complete */
    size_t added;   /* number of tag sets indexed: one per series and one per change */
    struct tag_index index;
};

/* Fewer outdated tag sets than this never trigger a rebuild of the tag index. */
enum { OTHER_TAGS_MIN = 1000 };

struct series_set {
    atomic_uint references;
    bool is_ordinary;
    uint64_t removals;
    struct index_map by_key;
    struct tag_index by_primary_tag;
    _Atomic(struct other_tags *) others; /* NULL if no series has a non-primary tag */
    struct stable_array items;
    _Atomic uint64_t retagged_index;
    atomic_size_t count;
    atomic_size_t size;
    _Atomic(struct series_annex *) annexes;
    struct ended_set *ended;
    struct stable_array woken; /* struct woken_series */
    struct index_map woken_by_key;
    atomic_size_t woken_count;
};

struct series_set *series_set_new(void)
{
    struct series_set *s = mem_zalloc(sizeof *s);
    atomic_init(&s->references, 1);
    return s;
}

struct series_set *series_set_new_ordinary(void)
{
    struct series_set *s = series_set_new();
    s->is_ordinary = true;
    return s;
}

struct series_set *series_set_new_like(const struct series_set *s)
{
    struct series_set *like = series_set_new();
    like->is_ordinary = s->is_ordinary;
    like->removals = s->removals;
    return like;
}

struct series_set *series_set_ref(struct series_set *s)
{
    unsigned before = atomic_fetch_add_explicit(&s->references, 1, memory_order_relaxed);
    CHECK(before > 0);
    return s;
}

void series_unref(struct series *s)
{
    if (s != NULL && atomic_fetch_sub_explicit(&s->references, 1, memory_order_acq_rel) == 1) {
        mem_free(atomic_load_explicit(&s->changed, memory_order_relaxed));
        mem_free(s);
    }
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
    for (size_t i = 0; i < active_series_count(s); i++) {
        series_unref(active_series_at(s, i));
    }
    for (size_t i = 0; i < s->woken.count; i++) {
        series_unref(series_set_woken(s, i)->series);
    }
    stable_array_deinit(&s->woken);
    index_map_deinit(&s->woken_by_key);
    ended_set_close(s->ended);
    for (struct series_annex *a = atomic_load(&s->annexes), *next = NULL; a != NULL; a = next) {
        next = a->next;
        a->type->close(a);
    }
    stable_array_deinit(&s->items);
    index_map_deinit(&s->by_key);
    tag_index_deinit(&s->by_primary_tag);
    series_free_past(atomic_load_explicit(&s->others, memory_order_relaxed));
    mem_free(s);
}

static struct series *make_series(struct bytes key, struct bytes tags)
{
    bool shared = bytes_equal(key, tags); /* the usual case: all tags are primary */
    struct series *series = mem_zalloc(sizeof *series + key.size + (shared ? 0 : tags.size));
    uint8_t *data = (uint8_t *)(series + 1);
    if (key.size > 0) { /* a series may have no tag */
        memcpy(data, key.data, key.size);
    }
    series->key = bytes_of(data, key.size);
    if (!shared) {
        memcpy(data + key.size, tags.data, tags.size);
        series->first_tags_size = tags.size & ((1U << 29) - 1);
    }
    return series;
}

static struct other_tags *new_other_tags(struct other_tags *older, uint64_t since)
{
    struct other_tags *x = mem_zalloc(sizeof *x);
    x->older = older;
    x->since = since;
    return x;
}

static void add_other_tags(struct other_tags *x, size_t position, struct bytes tags,
                           struct bytes known)
{
    x->added++;
    tag_index_add(&x->index, position, tags, known);
}

/* Adds a series to the index of non-primary tags, under each of its tags that is not in 'known'. */
static void note_other_tags(struct series_set *set, size_t position, struct bytes tags,
                            struct bytes known)
{
    struct other_tags *x = atomic_load_explicit(&set->others, memory_order_relaxed);
    if (x == NULL) {
        /* Complete from index 0, because no series had non-primary tags before. */
        x = new_other_tags(NULL, 0);
        atomic_store_explicit(&set->others, x, memory_order_release);
    }
    add_other_tags(x, position, tags, known);
}

static void append(struct series_set *s, struct series *series)
{
    size_t position = s->items.count;
    struct bytes tags = series_tags(series, UINT64_MAX);
    (void)atomic_fetch_add_explicit(&series->references, 1, memory_order_relaxed);
    *(struct series **)stable_array_append(&s->items, sizeof(struct series *)) = series;
    /* Publish the new item. Readers access only positions below the count. */
    atomic_store_explicit(&s->count, position + 1, memory_order_release);
    tag_index_add(&s->by_primary_tag, position, series->key, (struct bytes){0});
    if (tags.size > series->key.size) {
        note_other_tags(s, position, tags, series->key);
    }
    index_map_put(&s->by_key, series->hash, series);
    series_set_resize(s, (int64_t)(series->key.size + tags.size));
}

/* The C library grows a thread's heap one page at a time, with a system call each. Allocating and
 * freeing a large block grows it in one step, and the next series reuse that space. */
static void extend_heap(const struct series_set *s)
{
    enum { STEP_SERIES = 1024, STEP_SIZE = 512 * LIMIT_KIB };
    if (s->items.count % STEP_SERIES == STEP_SERIES - 1) {
        mem_free(mem_alloc(STEP_SIZE));
    }
}

struct series *series_set_add(struct series_set *s, uint64_t id, uint64_t index, struct bytes key,
                              struct bytes tags)
{
    CHECK(id > 0);
    CHECK(tags.size >= key.size);
    uint64_t hash = series_key_hash(key);
    VERIFY(series_set_find(s, hash, key) == NULL);
    extend_heap(s);
    struct series *series = make_series(key, tags);
    series->id = id;
    series->index_created = index;
    series->hash = hash;
    series->vgroup = series_set_vgroup(s, hash) & 7;
    append(s, series);
    return series;
}

void series_set_reserve(struct series_set *s, size_t count)
{
    index_map_reserve(&s->by_key, count);
}

void series_set_prefetch(const struct series_set *s, uint64_t hash)
{
    index_map_prefetch(&s->by_key, hash);
}

void series_prefetch(const struct series *s, size_t key_size)
{
    prefetch_bytes(bytes_of(s, sizeof *s + key_size));
}

static bool is_any(const void *item, const void *key)
{
    (void)item;
    (void)key;
    return true;
}

void series_set_prefetch_series(const struct series_set *s, uint64_t hash, size_t key_size)
{
    const struct series *series = index_map_find(&s->by_key, hash, is_any, NULL);
    if (series != NULL) {
        series_prefetch(series, key_size);
    }
}

void series_set_prefetch_new(const struct series_set *s, uint64_t hash, struct bytes key)
{
    index_map_prefetch(&s->by_key, hash);
    tag_index_prefetch(&s->by_primary_tag, key);
}

/* Appends the active series that stay and the sorted series of 'more', in the order of ids. */
static void append_merged(struct series_set *to, const struct series_set *from,
                          const struct series_edit *edit, struct series **more, size_t more_count)
{
    size_t total = active_series_count(from);
    size_t removed = 0;
    size_t at = 0;
    CHECK(edit->removed_count <= total);
    series_set_reserve(to, total - edit->removed_count + more_count);
    for (size_t i = 0; i < total; i++) {
        if (i + SERIES_PREFETCH_DISTANCE < total) {
            const struct series *ahead = active_series_at(from, i + SERIES_PREFETCH_DISTANCE);
            series_set_prefetch_new(to, ahead->hash, ahead->key);
        }
        while (at < more_count && more[at]->id < active_series_at(from, i)->id) {
            append(to, more[at++]);
        }
        if (removed < edit->removed_count && edit->removed[removed] == i) {
            removed++;
        } else {
            append(to, active_series_at(from, i));
        }
    }
    CHECK(removed == edit->removed_count);
    while (at < more_count) {
        append(to, more[at++]);
    }
}

static void mark_woken_dead(const struct series_set *s, struct ended_set *ended)
{
    struct id_list ids = {0};
    CHECK(ended != NULL);
    for (size_t i = 0; i < s->woken.count; i++) {
        id_list_add(&ids, series_set_woken(s, i)->series->id);
    }
    id_list_sort(&ids);
    (void)ended_set_mark_dead(ended, &ids, series_set_woken(s, 0)->index);
    id_list_deinit(&ids);
}

struct series_set *series_set_edit(const struct series_set *s, const struct series_edit *edit)
{
    struct series_set *next = series_set_new_like(s);
    next->removals++;
    next->ended = edit->ended;
    struct series **more = mem_array(s->woken.count + 1, sizeof(struct series *));
    size_t count = 0;
    for (size_t i = 0; i < s->woken.count; i++) {
        const struct woken_series *w = series_set_woken(s, i);
        if (edit->activates) {
            more[count++] = w->series;
        } else {
            (void)atomic_fetch_add(&w->series->references, 1);
            series_set_wake(next, w->series, w->index);
        }
    }
    series_sort((void *)more, count);
    append_merged(next, s, edit, more, count);
    mem_free(more);
    atomic_store(&next->retagged_index,
                 edit->retagged_index != 0 ? edit->retagged_index : series_set_retagged_index(s));
    if (count > 0) {
        mark_woken_dead(s, next->ended);
    }
    if (next->ended != NULL && next->ended->count == 0 && next->woken.count == 0) {
        ended_set_close(next->ended);
        next->ended = NULL;
    }
    if (next->ended != NULL) {
        ended_set_summarize(next->ended);
    }
    return next;
}

struct series_set *series_set_without(const struct series_set *s, const size_t *positions,
                                      size_t count)
{
    CHECK(s->ended == NULL);
    return series_set_edit(s, &(struct series_edit){.removed = positions, .removed_count = count});
}

uint64_t series_set_removals(const struct series_set *s)
{
    return s->removals;
}

static bool has_key(const void *item, const void *key)
{
    const struct series *series = item;
    return bytes_equal(series->key, *(const struct bytes *)key);
}

static bool has_woken_key(const void *item, const void *key)
{
    return has_key(((const struct woken_series *)item)->series, key);
}

struct series *series_set_find_at(const struct series_set *s, uint64_t hash, struct bytes key,
                                  uint64_t index)
{
    struct series *active = index_map_find(&s->by_key, hash, has_key, &key);
    if (active != NULL) {
        return active->index_created <= index ? active : NULL;
    }
    const struct woken_series *w = index_map_find(&s->woken_by_key, hash, has_woken_key, &key);
    return w != NULL && w->index <= index ? w->series : NULL;
}

struct series *series_set_find(const struct series_set *s, uint64_t hash, struct bytes key)
{
    return series_set_find_at(s, hash, key, UINT64_MAX);
}

struct tagged_series active_series_tagged(const struct series_set *s, uint64_t index, uint32_t tag,
                                          struct bytes value)
{
    struct tagged_series primary = tag_index_find(&s->by_primary_tag, tag, value);
    const struct other_tags *x = atomic_load_explicit(&s->others, memory_order_acquire);
    while (x != NULL && x->since > index) {
        x = x->older;
    }
    return primary.count > 0 || x == NULL ? primary : tag_index_find(&x->index, tag, value);
}

size_t active_series_value_count(const struct series_set *s, uint32_t tag)
{
    return tag_index_value_count(&s->by_primary_tag, tag);
}

/* Counts the series whose id is below 'id' and that were created up to 'index'. Binary search works
 * because ids and creation indexes both ascend. */
static size_t count_before(const struct series_set *s, uint64_t id, uint64_t index)
{
    size_t low = 0;
    size_t high = active_series_count(s);
    size_t middle = high - 1; /* probe the last series first, because most readers see all series */
    while (low < high) {
        const struct series *series = active_series_at(s, middle);
        if (series->id < id && series->index_created <= index) {
            low = middle + 1;
        } else {
            high = middle;
        }
        middle = low + (high - low) / 2;
    }
    return low;
}

size_t active_series_position(const struct series_set *s, uint64_t id)
{
    return count_before(s, id, UINT64_MAX);
}

size_t active_series_count_at(const struct series_set *s, uint64_t index)
{
    return count_before(s, UINT64_MAX, index);
}

uint64_t series_set_retagged_index(const struct series_set *s)
{
    return atomic_load_explicit(&s->retagged_index, memory_order_relaxed);
}

size_t active_series_count(const struct series_set *s)
{
    return atomic_load_explicit(&s->count, memory_order_acquire);
}

struct series *active_series_at(const struct series_set *s, size_t i)
{
    CHECK(i < active_series_count(s));
    return *(struct series **)stable_array_at(&s->items, i, sizeof(struct series *));
}

size_t series_set_size(const struct series_set *s)
{
    return atomic_load_explicit(&s->size, memory_order_relaxed);
}

struct series_annex *series_set_annex(struct series_set *s, const struct series_annex_type *type,
                                      uint64_t key)
{
    for (struct series_annex *first = atomic_load(&s->annexes);;) {
        for (struct series_annex *a = first; a != NULL; a = a->next) {
            if (a->type == type && a->key == key) {
                return a;
            }
        }
        struct series_annex *made = type->open();
        *made = (struct series_annex){first, type, key};
        if (atomic_compare_exchange_strong(&s->annexes, &first, made)) {
            return made;
        }
        type->close(made);
    }
}

static const struct changed_tags *change_at(const struct series *s, uint64_t index)
{
    const struct changed_tags *t = atomic_load_explicit(&s->changed, memory_order_acquire);
    while (t != NULL && t->index > index) {
        t = t->older;
    }
    return t;
}

struct bytes series_tags(const struct series *s, uint64_t index)
{
    const struct changed_tags *t = change_at(s, index);
    if (t != NULL) {
        return t->tags;
    }
    return s->first_tags_size == 0 ? s->key
                                   : bytes_of(s->key.data + s->key.size, s->first_tags_size);
}

uint64_t series_retagged_index(const struct series *s, uint64_t index)
{
    const struct changed_tags *t = change_at(s, index);
    return t == NULL ? 0 : t->index;
}

void *series_set_tags(struct series_set *set, struct series *s, uint64_t index, struct bytes tags)
{
    note_other_tags(set, active_series_position(set, s->id), tags, series_tags(s, UINT64_MAX));
    if (index > series_set_retagged_index(set)) {
        atomic_store_explicit(&set->retagged_index, index, memory_order_relaxed);
    }
    struct changed_tags *t = mem_alloc(sizeof *t + tags.size);
    uint8_t *data = (uint8_t *)(t + 1);
    struct changed_tags *before = atomic_load_explicit(&s->changed, memory_order_relaxed);
    CHECK(before == NULL || before->index <= index);
    if (tags.size > 0) { /* all tags may be null */
        memcpy(data, tags.data, tags.size);
    }
    *t = (struct changed_tags){before, index, bytes_of(data, tags.size)};
    atomic_store_explicit(&s->changed, t, memory_order_release);
    return before;
}

/* The new tag index is complete for readers at 'index' or later. It holds the current tags and
 * receives all further changes, including those of the same log entry. Earlier readers have pinned
 * a version that keeps the old tag index alive. */
void *series_set_forget_past(struct series_set *s, uint64_t index)
{
    struct other_tags *old = atomic_load_explicit(&s->others, memory_order_relaxed);
    size_t count = active_series_count(s);
    if (old == NULL || old->added < 2 * count + OTHER_TAGS_MIN) {
        return NULL;
    }
    struct other_tags *x = new_other_tags(old, index);
    for (size_t i = 0; i < count; i++) {
        const struct series *series = active_series_at(s, i);
        add_other_tags(x, i, series_tags(series, UINT64_MAX), series->key);
    }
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
    return x == NULL ? 0 : sizeof *x + x->index.size;
}

void series_set_resize(struct series_set *s, int64_t more)
{
    (void)atomic_fetch_add_explicit(&s->size, (size_t)more, memory_order_relaxed);
}

uint64_t series_key_hash(struct bytes key)
{
    return hash64(key);
}

/* Uses the high bits of the hash, because the low bits select the slot in hash tables. */
unsigned series_vgroup(uint64_t hash)
{
    return (unsigned)(hash >> 32) % HASH_VGROUP_COUNT;
}

unsigned series_set_vgroup(const struct series_set *s, uint64_t hash)
{
    return s->is_ordinary ? VGROUP_ORDINARY : series_vgroup(hash);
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

/* --- ended and woken series --- */

struct series *series_new(uint64_t id, uint64_t index_created, struct bytes key, struct bytes tags)
{
    CHECK(tags.size >= key.size);
    struct series *s = make_series(key, tags);
    s->id = id;
    s->index_created = index_created;
    s->hash = series_key_hash(key);
    s->vgroup = series_vgroup(s->hash) & 7;
    atomic_init(&s->references, 1);
    return s;
}

static int compare_ids(const void *a, const void *b)
{
    uint64_t x = (*(const struct series *const *)a)->id;
    uint64_t y = (*(const struct series *const *)b)->id;
    return x < y ? -1 : x > y;
}

void series_sort(const struct series **series, size_t count)
{
    if (count > 1) {
        qsort(series, count, sizeof(struct series *), compare_ids);
    }
}

const struct ended_set *series_set_ended(const struct series_set *s)
{
    return s->ended;
}

void series_set_put_ended(struct series_set *s, struct ended_set *ended)
{
    CHECK(s->ended == NULL);
    CHECK(!s->is_ordinary);
    s->ended = ended;
}

void series_set_wake(struct series_set *s, struct series *series, uint64_t index)
{
    CHECK(s->ended != NULL);
    CHECK(series_set_find(s, series->hash, series->key) == NULL);
    CHECK(series_set_woken_count(s, index) == s->woken.count);
    struct woken_series *w = stable_array_append(&s->woken, sizeof *w);
    *w = (struct woken_series){series, index};
    atomic_store_explicit(&s->woken_count, s->woken.count, memory_order_release);
    index_map_put(&s->woken_by_key, series->hash, w);
    series_set_resize(s, (int64_t)(series->key.size + series_tags(series, UINT64_MAX).size));
}

size_t series_set_woken_count(const struct series_set *s, uint64_t index)
{
    size_t count = atomic_load_explicit(&s->woken_count, memory_order_acquire);
    while (count > 0 && series_set_woken(s, count - 1)->index > index) {
        count--;
    }
    return count;
}

const struct woken_series *series_set_woken(const struct series_set *s, size_t i)
{
    return stable_array_at(&s->woken, i, sizeof(struct woken_series));
}

bool series_set_may_have(const struct series_set *s, uint64_t hash, struct bytes key)
{
    return series_set_find(s, hash, key) != NULL || ended_set_candidates_end(s->ended, hash) > 0;
}

/* A woken series still has its live record, unless a salvage has lost the file. */
size_t series_set_total(const struct series_set *s)
{
    size_t live = ended_set_live_count(s->ended);
    size_t woken = series_set_woken_count(s, UINT64_MAX);
    return active_series_count(s) + (live > woken ? live : woken);
}

uint64_t series_set_id_last(const struct series_set *s)
{
    size_t count = active_series_count(s);
    uint64_t last = count > 0 ? active_series_at(s, count - 1)->id : 0;
    for (size_t i = series_set_woken_count(s, UINT64_MAX); i-- > 0;) {
        uint64_t id = series_set_woken(s, i)->series->id;
        last = id > last ? id : last;
    }
    for (size_t i = 0; s->ended != NULL && i < s->ended->count; i++) {
        uint64_t id = s->ended->files[i].head->bounds.id_last;
        last = id > last ? id : last;
    }
    return last;
}

struct series *active_series_of_id(const struct series_set *s, uint64_t id)
{
    size_t at = active_series_position(s, id);
    return at < active_series_count(s) && active_series_at(s, at)->id == id
               ? active_series_at(s, at)
               : NULL;
}
