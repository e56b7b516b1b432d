/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a list of tables in reference-counted chunks, which are copied on write. */
#include "tsdb/catalog/table_list.h"

#include "base/check.h"
#include "base/mem.h"

enum { CHUNK_TABLES_MAX = 256 };

struct table_chunk {
    atomic_uint references;
    size_t count;
    struct table *tables[CHUNK_TABLES_MAX]; /* one reference each */
};

/* A chunk and its position in one list. */
struct table_run {
    struct table_chunk *chunk; /* one reference; never empty */
    size_t first;
};

static struct table_chunk *new_chunk(void)
{
    struct table_chunk *k = mem_zalloc(sizeof *k);
    atomic_init(&k->references, 1);
    return k;
}

static void unref_chunk(struct table_chunk *k)
{
    if (atomic_fetch_sub_explicit(&k->references, 1, memory_order_acq_rel) > 1) {
        return;
    }
    for (size_t i = 0; i < k->count; i++) {
        table_unref(k->tables[i]);
    }
    mem_free(k);
}

struct table_list table_list_copy(const struct table_list *l)
{
    struct table_list copy = *l;
    copy.runs = l->run_count > 0 ? mem_array(l->run_count, sizeof *l->runs) : NULL;
    for (size_t i = 0; i < l->run_count; i++) {
        copy.runs[i] = l->runs[i];
        (void)atomic_fetch_add_explicit(&l->runs[i].chunk->references, 1, memory_order_relaxed);
    }
    return copy;
}

void table_list_deinit(struct table_list *l)
{
    for (size_t i = 0; i < l->run_count; i++) {
        unref_chunk(l->runs[i].chunk);
    }
    mem_free(l->runs);
    *l = (struct table_list){0};
}

/* Returns the last run that starts at or before 'place'. */
static size_t find_run(const struct table_list *l, size_t place)
{
    size_t low = 0;
    for (size_t count = l->run_count; count > 1; count -= count / 2) {
        low += l->runs[low + (count / 2)].first <= place ? count / 2 : 0;
    }
    return low;
}

struct table *table_list_at(const struct table_list *l, size_t place)
{
    CHECK(place < l->count);
    const struct table_run *run = &l->runs[find_run(l, place)];
    return run->chunk->tables[place - run->first];
}

size_t table_list_search(const struct table_list *l,
                         bool (*is_before)(const struct table *t, const void *key), const void *key)
{
    if (l->count == 0) {
        return 0;
    }
    const struct table_run *run = l->runs;
    for (size_t count = l->run_count; count > 1; count -= count / 2) {
        run += is_before(run[count / 2].chunk->tables[0], key) ? count / 2 : 0;
    }
    size_t low = 0;
    for (size_t count = run->chunk->count; count > 0; count /= 2) {
        low += is_before(run->chunk->tables[low + (count / 2)], key) ? count - (count / 2) : 0;
    }
    return run->first + low;
}

static size_t nth(size_t i, size_t count, bool from_end)
{
    return from_end ? count - 1 - i : i;
}

size_t table_list_count_common(const struct table_list *a, const struct table_list *b,
                               bool from_end)
{
    size_t count = 0;
    for (size_t i = 0; i < a->run_count && i < b->run_count; i++) {
        const struct table_chunk *k = a->runs[nth(i, a->run_count, from_end)].chunk;
        if (k != b->runs[nth(i, b->run_count, from_end)].chunk) {
            break;
        }
        count += k->count;
    }
    while (count < a->count && count < b->count &&
           table_list_at(a, nth(count, a->count, from_end)) ==
               table_list_at(b, nth(count, b->count, from_end))) {
        count++;
    }
    return count;
}

/* Returns the run's chunk, after copying it if another list shares it. */
static struct table_chunk *own_chunk(struct table_run *run)
{
    struct table_chunk *shared = run->chunk;
    if (atomic_load_explicit(&shared->references, memory_order_acquire) > 1) {
        run->chunk = new_chunk();
        run->chunk->count = shared->count;
        for (size_t i = 0; i < shared->count; i++) {
            run->chunk->tables[i] = table_ref(shared->tables[i]);
        }
        unref_chunk(shared);
    }
    return run->chunk;
}

static struct table_chunk *add_run(struct table_list *l, size_t at, size_t first)
{
    l->runs = mem_resize(l->runs, (l->run_count + 1) * sizeof *l->runs);
    memmove(l->runs + at + 1, l->runs + at, (l->run_count - at) * sizeof *l->runs);
    l->runs[at] = (struct table_run){new_chunk(), first};
    l->run_count++;
    return l->runs[at].chunk;
}

void table_list_insert(struct table_list *l, size_t place, struct table *t)
{
    CHECK(place <= l->count);
    size_t at = find_run(l, place);
    struct table_chunk *k = l->run_count > 0 ? own_chunk(&l->runs[at]) : add_run(l, 0, 0);
    size_t offset = place - l->runs[at].first;
    memmove(k->tables + offset + 1, k->tables + offset,
            (k->count - offset) * sizeof(struct table *));
    k->tables[offset] = table_ref(t);
    k->count++;
    l->count++;
    for (size_t i = at + 1; i < l->run_count; i++) {
        l->runs[i].first++;
    }
    if (k->count == CHUNK_TABLES_MAX) {
        k->count /= 2;
        struct table_chunk *upper = add_run(l, at + 1, l->runs[at].first + k->count);
        upper->count = k->count;
        memcpy(upper->tables, k->tables + k->count, k->count * sizeof(struct table *));
    }
}

void table_list_remove(struct table_list *l, size_t place)
{
    CHECK(place < l->count);
    size_t at = find_run(l, place);
    struct table_chunk *k = own_chunk(&l->runs[at]);
    size_t offset = place - l->runs[at].first;
    table_unref(k->tables[offset]);
    k->count--;
    l->count--;
    memmove(k->tables + offset, k->tables + offset + 1,
            (k->count - offset) * sizeof(struct table *));
    for (size_t i = at + 1; i < l->run_count; i++) {
        l->runs[i].first--;
    }
    if (k->count == 0) {
        unref_chunk(k);
        l->run_count--;
        memmove(l->runs + at, l->runs + at + 1, (l->run_count - at) * sizeof *l->runs);
    }
}
