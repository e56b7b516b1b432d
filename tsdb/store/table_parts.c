/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the lists of table_parts.h in a hash table that readers extend without a lock. */
#include "tsdb/store/table_parts.h"

#include <stdatomic.h>

#include "base/mem.h"

enum { BUCKET_COUNT = 1024 };

struct table_list {
    struct table_list *next;
    uint64_t table_id;
    struct part **items;
    struct part_times *times;
    size_t count;
};

struct table_parts {
    struct part *const *parts;
    size_t count;
    _Atomic(struct table_list *) buckets[BUCKET_COUNT];
};

struct table_parts *table_parts_open(struct part *const *parts, size_t count)
{
    if (count == 0) {
        return NULL;
    }
    struct table_parts *t = mem_zalloc(sizeof *t);
    t->parts = parts;
    t->count = count;
    return t;
}

void table_parts_close(struct table_parts *t)
{
    for (size_t i = 0; t != NULL && i < BUCKET_COUNT; i++) {
        struct table_list *l = atomic_load_explicit(&t->buckets[i], memory_order_acquire);
        while (l != NULL) {
            struct table_list *next = l->next;
            mem_free(l->items);
            mem_free(l->times);
            mem_free(l);
            l = next;
        }
    }
    mem_free(t);
}

static struct table_list *make_list(const struct table_parts *t, uint64_t table_id)
{
    struct table_list *l = mem_zalloc(sizeof *l);
    l->table_id = table_id;
    for (size_t i = 0; i < t->count; i++) {
        l->count += extents_find(part_extents(t->parts[i]), table_id) != NULL ? 1 : 0;
    }
    l->items = mem_array(l->count + 1, sizeof(struct part *));
    l->times = mem_array(l->count + 1, sizeof *l->times);
    int64_t last = INT64_MIN;
    for (size_t i = t->count, at = l->count; i-- > 0 && at > 0;) {
        const struct extent *x = extents_find(part_extents(t->parts[i]), table_id);
        if (x != NULL) {
            last = x->time_last > last ? x->time_last : last;
            l->items[--at] = t->parts[i];
            l->times[at] = (struct part_times){x->time_first, x->time_last, last};
        }
    }
    return l;
}

/* Threads that race may each add a list for the table. Those lists are equal. */
static const struct table_list *find_list(struct table_parts *t, uint64_t table_id)
{
    _Atomic(struct table_list *) *bucket = &t->buckets[table_id % BUCKET_COUNT];
    struct table_list *first = atomic_load_explicit(bucket, memory_order_acquire);
    for (const struct table_list *l = first; l != NULL; l = l->next) {
        if (l->table_id == table_id) {
            return l;
        }
    }
    struct table_list *made = make_list(t, table_id);
    do {
        made->next = first;
    } while (!atomic_compare_exchange_weak(bucket, &first, made));
    return made;
}

struct view_parts table_parts_from(struct table_parts *t, uint64_t table_id, int64_t from)
{
    if (t == NULL) {
        return (struct view_parts){0};
    }
    const struct table_list *l = find_list(t, table_id);
    size_t count = l->count > 0 && l->times[l->count - 1].last >= from ? l->count : 0;
    while (count < l->count && l->times[count].last_of_rest >= from) {
        count++;
    }
    return (struct view_parts){l->items, l->times, count};
}
