/* SPDX-License-Identifier: Apache-2.0 */
/* Manages the lifetime of state versions and of their memory tables and part sets. Memory is freed
 * once no pinned version can reach it. */
#include "tsdb/state/version.h"

#include "base/check.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "tsdb/access/access_state.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/state/leases.h"
#include "tsdb/store/ended_file.h"
#include "tsdb/tier/tier_state.h"
#include "tsdb/vacuum/undo_list.h"
#include "tsdb/vacuum/vacuum_state.h"

struct memory *memory_new(uint64_t generation, enum dedup_rule rule)
{
    struct memory *m = mem_zalloc(sizeof *m);
    m->references = 1;
    m->generation = generation;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        m->tables[i] = memtable_new(generation, rule);
    }
    return m;
}

struct memory *memory_ref(struct memory *m)
{
    CHECK(m->references > 0);
    m->references++;
    return m;
}

void memory_unref(struct memory *m)
{
    if (m == NULL) {
        return;
    }
    CHECK(m->references > 0);
    if (--m->references == 0) {
        for (unsigned i = 0; i < VGROUP_COUNT; i++) {
            memtable_close(m->tables[i]);
        }
        reservations_deinit(&m->reservations);
        ended_image_close(m->ended);
        mem_free(m);
    }
}

size_t memory_size(const struct memory *m)
{
    size_t size = reservations_size(&m->reservations);
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        size += memtable_size(m->tables[i]);
    }
    return size;
}

uint64_t memory_row_count(const struct memory *m)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        count += memtable_row_count(m->tables[i]);
    }
    return count;
}

struct part_set *part_set_new(void)
{
    struct part_set *s = mem_zalloc(sizeof *s);
    s->references = 1;
    return s;
}

struct part_set *part_set_ref(struct part_set *s)
{
    CHECK(s->references > 0);
    s->references++;
    return s;
}

void part_set_unref(struct part_set *s)
{
    if (s == NULL) {
        return;
    }
    CHECK(s->references > 0);
    if (--s->references > 0) {
        return;
    }
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        for (size_t j = 0; j < s->counts[i]; j++) {
            part_close(s->items[i][j]);
        }
        mem_free(s->items[i]);
        mem_free(s->local[i]);
    }
    for (size_t i = 0; i < s->thawed_count; i++) {
        part_close(s->thawed[i]);
    }
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        table_parts_close(s->by_table[i]);
    }
    mem_free(s->thawed);
    mem_free(s);
}

struct part_set *part_set_copy(const struct part_set *s)
{
    struct part_set *copy = part_set_new();
    for (unsigned i = 0; i < PART_GROUP_COUNT; i++) {
        part_set_fill(copy, i, s->items[i], s->counts[i]);
    }
    copy->thawed = mem_array(s->thawed_count + 1, sizeof(struct part *));
    for (; copy->thawed_count < s->thawed_count; copy->thawed_count++) {
        copy->thawed[copy->thawed_count] = part_ref(s->thawed[copy->thawed_count]);
    }
    copy->index = s->index;
    copy->merge_vgroup = s->merge_vgroup;
    copy->merge_from = s->merge_from;
    copy->merge_until = s->merge_until;
    return copy;
}

static size_t position_in(struct part *const *parts, size_t count, uint64_t index)
{
    size_t low = 0;
    size_t high = count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (part_info(parts[middle])->index_until > index) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

static void index_tables(struct part_set *s, unsigned group)
{
    if (group < VGROUP_COUNT) {
        table_parts_close(s->by_table[group]);
        s->by_table[group] = table_parts_open(s->local[group], s->local_counts[group]);
    }
}

void part_set_replace(struct part_set *s, size_t position, struct part *p)
{
    unsigned vgroup = part_info(p)->vgroup;
    CHECK(position < s->counts[vgroup]);
    struct part *old = s->items[vgroup][position];
    CHECK(part_info(old)->index_from == part_info(p)->index_from);
    CHECK(part_info(old)->index_until == part_info(p)->index_until);
    struct part **local = s->local[vgroup];
    size_t *count = &s->local_counts[vgroup];
    size_t at = position_in(local, *count, part_info(p)->index_until);
    if (!part_is_cold(old)) {
        memmove(local + at, local + at + 1, (--*count - at) * sizeof(struct part *));
    }
    if (!part_is_cold(p)) {
        memmove(local + at + 1, local + at, ((*count)++ - at) * sizeof(struct part *));
        local[at] = p;
    }
    s->items[vgroup][position] = p;
    index_tables(s, vgroup);
    part_close(old);
}

void part_set_fill(struct part_set *s, unsigned group, struct part *const *parts, size_t count)
{
    CHECK(group < PART_GROUP_COUNT);
    CHECK(s->items[group] == NULL);
    s->items[group] = mem_array(count + 1, sizeof(struct part *));
    s->local[group] = mem_array(count + 1, sizeof(struct part *));
    s->counts[group] = count;
    for (size_t i = 0; i < count; i++) {
        CHECK(i == 0 || part_info(parts[i])->index_until < part_info(parts[i - 1])->index_from);
        s->items[group][i] = part_ref(parts[i]);
        if (!part_is_cold(parts[i])) {
            s->local[group][s->local_counts[group]++] = parts[i];
        }
    }
    index_tables(s, group);
}

size_t part_set_position(const struct part_set *s, unsigned group, uint64_t index)
{
    return position_in(s->items[group], s->counts[group], index);
}

struct part *part_set_thawed(const struct part_set *s, const struct part_info *cold)
{
    for (size_t i = 0; i < s->thawed_count; i++) {
        if (hash128_equal(part_info(s->thawed[i])->hash, cold->hash)) {
            return s->thawed[i];
        }
    }
    return NULL;
}

size_t part_set_count(const struct part_set *s)
{
    size_t count = 0;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        count += s->counts[i];
    }
    return count;
}

uint64_t part_set_size(const struct part_set *s, unsigned group)
{
    uint64_t size = 0;
    for (size_t i = 0; i < s->counts[group]; i++) {
        size += part_info(s->items[group][i])->size;
    }
    return size;
}

/* --- versions --- */

struct discarded {
    struct discarded *next;
    uint64_t number; /* the last version whose readers may access 'memory' */
    void *memory;
    size_t size; /* bytes, including this struct */
    void (*release)(void *memory);
};

void versions_discard(struct versions *v, void *memory, size_t size, void (*release)(void *memory))
{
    if (memory == NULL) {
        return;
    }
    struct discarded *x = mem_zalloc(sizeof *x);
    x->number = v->number_last;
    x->memory = memory;
    x->size = sizeof *x + size;
    x->release = release;
    v->discarded_size += x->size;
    if (v->discarded_last == NULL) {
        v->discarded = x;
    } else {
        v->discarded_last->next = x;
    }
    v->discarded_last = x;
}

/* Frees the discarded memory that only versions before 'oldest' could access. */
static void free_discarded(struct versions *v, uint64_t oldest)
{
    while (v->discarded != NULL && v->discarded->number < oldest) {
        struct discarded *x = v->discarded;
        v->discarded = x->next;
        v->discarded_size -= x->size;
        x->release(x->memory);
        mem_free(x);
    }
    if (v->discarded == NULL) {
        v->discarded_last = NULL;
    }
}

void versions_init(struct versions *v)
{
    *v = (struct versions){0};
    int failed = pthread_mutex_init(&v->mutex, NULL);
    CHECK(failed == 0);
}

static void free_version(struct version *x)
{
    catalog_unref(x->catalog);
    settings_unref(x->settings);
    access_unref(x->access);
    leases_unref(x->leases);
    part_set_unref(x->parts);
    tombstones_unref(x->tombstones);
    undo_list_unref(x->undo);
    vacuum_state_unref(x->vacuum);
    counters_unref(x->counters);
    rollups_unref(x->rollups);
    tier_state_unref(x->tier);
    memory_unref(x->frozen);
    memory_unref(x->active);
    mem_free(x);
}

void versions_deinit(struct versions *v)
{
    if (v->current != NULL) {
        version_unpin(v->current);
        v->current = NULL;
    }
    versions_reap(v);
    CHECK(v->all == NULL); /* fails if a view is still pinned */
    (void)pthread_mutex_destroy(&v->mutex);
}

void versions_put(struct versions *v, struct version pieces)
{
    struct version *x = mem_zalloc(sizeof *x);
    x->catalog = pieces.catalog;
    x->settings = pieces.settings;
    x->access = pieces.access;
    if (x->access != NULL && x->catalog != NULL &&
        (v->current == NULL || x->catalog != v->current->catalog ||
         x->access != v->current->access)) {
        x->access = access_follow_links(x->access, x->catalog);
    }
    x->leases = pieces.leases;
    x->parts = pieces.parts;
    x->tombstones = pieces.tombstones;
    x->undo = pieces.undo;
    x->vacuum = pieces.vacuum;
    x->counters = pieces.counters;
    x->rollups = pieces.rollups;
    x->tier = pieces.tier;
    x->frozen = pieces.frozen;
    x->active = pieces.active;
    x->number = ++v->number_last;
    atomic_init(&x->pins, 1); /* the current version always holds one pin */
    x->next = v->all;
    v->all = x;

    (void)pthread_mutex_lock(&v->mutex);
    struct version *old = v->current;
    v->current = x;
    (void)pthread_mutex_unlock(&v->mutex);
    if (old != NULL) {
        version_unpin(old);
    }
    versions_reap(v);
}

struct version versions_copy(const struct versions *v)
{
    const struct version *x = v->current;
    return (struct version){
        .catalog = catalog_ref(x->catalog),
        .settings = settings_ref(x->settings),
        .access = access_ref(x->access),
        .leases = leases_ref(x->leases),
        .parts = part_set_ref(x->parts),
        .tombstones = tombstones_ref(x->tombstones),
        .undo = undo_list_ref(x->undo),
        .vacuum = vacuum_state_ref(x->vacuum),
        .counters = counters_ref(x->counters),
        .rollups = rollups_ref(x->rollups),
        .tier = tier_state_ref(x->tier),
        .frozen = x->frozen == NULL ? NULL : memory_ref(x->frozen),
        .active = memory_ref(x->active),
    };
}

struct version *versions_pin(struct versions *v)
{
    (void)pthread_mutex_lock(&v->mutex);
    struct version *x = v->current;
    unsigned before = atomic_fetch_add_explicit(&x->pins, 1, memory_order_relaxed);
    (void)pthread_mutex_unlock(&v->mutex);
    CHECK(before > 0);
    return x;
}

void version_unpin(struct version *x)
{
    unsigned before = atomic_fetch_sub_explicit(&x->pins, 1, memory_order_release);
    CHECK(before > 0);
}

struct version *versions_pin_reader(struct versions *v)
{
    struct version *x = versions_pin(v);
    (void)atomic_fetch_add_explicit(&x->readers, 1, memory_order_relaxed);
    return x;
}

void version_unpin_reader(struct version *x)
{
    unsigned before = atomic_fetch_sub_explicit(&x->readers, 1, memory_order_release);
    CHECK(before > 0);
    version_unpin(x);
}

bool versions_active_is_unread(const struct versions *v)
{
    for (const struct version *x = v->all; x != NULL; x = x->next) {
        if (x->active == v->current->active &&
            atomic_load_explicit(&x->readers, memory_order_acquire) > 0) {
            return false;
        }
    }
    return true;
}

void versions_reap(struct versions *v)
{
    struct version **at = &v->all;
    uint64_t oldest = UINT64_MAX;
    while (*at != NULL) {
        struct version *x = *at;
        if (atomic_load_explicit(&x->pins, memory_order_acquire) == 0) {
            *at = x->next;
            free_version(x);
        } else {
            oldest = x->number < oldest ? x->number : oldest;
            at = &x->next;
        }
    }
    free_discarded(v, oldest);
}

/* Returns whether all pins belong to readers of rows. A checkpoint's pin is different, because it
 * ends by itself. */
static bool is_kept_by_readers_alone(const struct version *x)
{
    return atomic_load_explicit(&x->readers, memory_order_acquire) ==
           atomic_load_explicit(&x->pins, memory_order_acquire);
}

size_t versions_retained(const struct versions *v)
{
    const struct version *current = v->current;
    const struct memory *oldest = current->frozen != NULL ? current->frozen : current->active;
    uint64_t generation = oldest->generation; /* only older generations remain to be counted */
    size_t size = 0;
    const struct version *last = current;
    for (const struct version *x = v->all; x != NULL; x = x->next) { /* the newest first */
        last = x;
        const struct memory *pieces[] = {x->active, x->frozen};
        for (size_t i = 0; i < 2; i++) {
            if (pieces[i] != NULL && pieces[i]->generation < generation) {
                generation = pieces[i]->generation;
                size += memory_size(pieces[i]);
            }
        }
    }
    /* The oldest version determines when discarded memory can be freed. */
    return size + (is_kept_by_readers_alone(last) ? v->discarded_size : 0);
}

static bool is_same_part(const void *item, const void *part)
{
    return item == part;
}

/* Adds the local parts to 'seen'. Returns the total bytes of the parts that were not yet in it. */
static uint64_t add_parts(struct index_map *seen, const struct part_set *parts)
{
    uint64_t size = 0;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->local_counts[i]; j++) {
            struct part *p = parts->local[i][j];
            if (index_map_find(seen, part_info(p)->hash.low, is_same_part, p) == NULL) {
                index_map_put(seen, part_info(p)->hash.low, p);
                size += part_info(p)->size;
            }
        }
    }
    return size;
}

uint64_t versions_held_part_size(const struct versions *v)
{
    struct index_map seen = {0};
    uint64_t size = 0;
    (void)add_parts(&seen, v->current->parts);
    for (const struct version *x = v->all; x != NULL; x = x->next) {
        size += x->parts != v->current->parts ? add_parts(&seen, x->parts) : 0;
    }
    index_map_deinit(&seen);
    return size;
}

uint64_t versions_oldest_parts(const struct versions *v)
{
    uint64_t oldest = UINT64_MAX;
    for (const struct version *x = v->all; x != NULL; x = x->next) {
        oldest = x->parts->index < oldest ? x->parts->index : oldest;
    }
    return oldest;
}
