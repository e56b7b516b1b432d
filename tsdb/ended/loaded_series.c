/* SPDX-License-Identifier: Apache-2.0 */
/* Holds the ended series that queries read, and bounds their memory. */
#include "tsdb/ended/loaded_series.h"
#include "base/check.h"
#include "base/mem.h"
#include "tsdb/core/id_array.h"
#include "tsdb/state/db.h"
#include "tsdb/tsdb_series.h"

#include <inttypes.h>
#include <pthread.h>

/* Approximate bytes of a loaded series without its tags, with its places in the lists of a scan. */
enum { SERIES_SIZE = 160 };
/* A view may find so many series by key beyond the budget, so that queries fail no small change. */
enum { EXCESS_COUNT_MAX = 16384 };
/* A reader that can use windows loads at most this share of the room. Its scan and its statement
 * take several times as much from the same node, and loaded series cannot spill. */
enum { ROOM_SHARE = 4 };

#define VARIANT_STEP ((UINT64_C(1) << 48) + 1)

struct loaded {
    uint64_t id;
    struct series *series;
};

struct loaded_series {
    atomic_uint references;
    struct tsdb *db;
    pthread_mutex_t mutex; /* guards the fields below */
    struct id_array all;   /* struct loaded */
    uint64_t size;
    uint64_t excess_count;
};

struct loaded_series *loaded_series_open(struct tsdb *db)
{
    struct loaded_series *l = mem_zalloc(sizeof *l);
    atomic_init(&l->references, 1);
    l->db = db;
    l->all.item_size = sizeof(struct loaded);
    int failure = pthread_mutex_init(&l->mutex, NULL);
    CHECK(failure == 0);
    return l;
}

void loaded_series_ref(struct loaded_series *l)
{
    if (l != NULL) {
        (void)atomic_fetch_add(&l->references, 1);
    }
}

void loaded_series_unref(struct loaded_series *l)
{
    if (l == NULL || atomic_fetch_sub(&l->references, 1) > 1) {
        return;
    }
    for (size_t i = 0; i < l->all.items.count; i++) {
        series_unref(((struct loaded *)id_array_at(&l->all, i))->series);
    }
    (void)atomic_fetch_sub(&l->db->loaded_size, l->size);
    id_array_deinit(&l->all);
    (void)pthread_mutex_destroy(&l->mutex);
    mem_free(l);
}

uint64_t loaded_series_budget(const struct loaded_series *l)
{
    return l != NULL ? tsdb_series_budget(l->db) : 0;
}

uint64_t loaded_series_budget_used(const struct loaded_series *l)
{
    return tsdb_series_memory(l->db);
}

bool loaded_series_lack_room(const struct loaded_series *l)
{
    uint64_t budget = loaded_series_budget(l);
    return budget > 0 && loaded_series_budget_used(l) >= budget;
}

bool loaded_series_near_limit(const struct loaded_series *l)
{
    return l != NULL && tsdb_series_are_near_limit(l->db);
}

static uint64_t size_max(const struct tsdb *db)
{
    uint64_t budget = atomic_load(&db->series_budget);
    uint64_t active = atomic_load(&db->series_memory);
    if (budget == 0) {
        return UINT64_MAX;
    }
    return active < budget - budget / 4 ? budget - active : budget / 4;
}

static uint64_t room_of_reader(const struct tsdb *db)
{
    uint64_t max = size_max(db);
    uint64_t used = atomic_load(&db->loaded_size);
    return used < max ? (max - used) / ROOM_SHARE : 0;
}

bool view_can_load(const struct tsdb_view *v, const struct table *t, int64_t from, int64_t until)
{
    const struct ended_set *ended = series_set_ended(view_series_set(v, t));
    uint64_t size = 0;
    for (size_t i = 0; ended != NULL && i < ended->count; i++) {
        const struct ended_head *h = ended->files[i].head;
        if (h->bounds.time_last >= from && h->bounds.time_first <= until) {
            size += h->count * (SERIES_SIZE + 2 * h->keys[0].size);
        }
    }
    return size == 0 || size < room_of_reader(v->loaded->db);
}

bool view_can_load_chosen(const struct tsdb_view *v, const struct table *t,
                          struct series_choice choice)
{
    uint64_t max = room_of_reader(v->loaded->db);
    uint64_t size = 0;
    struct ended_scan scan;
    ended_scan_init(&scan, v, t, choice);
    while (size < max && ended_scan_next(&scan) != NULL) {
        size += scan.woken != NULL ? 0 : SERIES_SIZE + scan.record.key.size + scan.record.tags.size;
    }
    (void)!ended_scan_end(&scan, NULL);
    return size < max;
}

/* A transaction's overlay shares the series of its snapshot, but may give one other tags. Such a copy
 * has a multiple of VARIANT_STEP added to its id. If there is none, *id is free for it. */
static const struct series *find(const struct loaded_series *l, const struct series *s,
                                 uint64_t *id)
{
    *id = s->id;
    for (const struct loaded *x; (x = id_array_find(&l->all, *id)) != NULL; *id += VARIANT_STEP) {
        if (x->series->id == s->id &&
            bytes_equal(series_tags(x->series, UINT64_MAX), series_tags(s, UINT64_MAX))) {
            return x->series;
        }
    }
    return NULL;
}

static enum err_code keep(struct loaded_series *l, const struct series **s, bool by_key,
                          struct err *e)
{
    CHECK(l != NULL);
    (void)pthread_mutex_lock(&l->mutex);
    uint64_t id = 0;
    const struct series *found = find(l, *s, &id);
    if (found == NULL && (atomic_load(&l->db->loaded_size) < size_max(l->db) ||
                          (by_key && l->excess_count++ < EXCESS_COUNT_MAX))) {
        struct series *copy =
            series_new((*s)->id, (*s)->index_created, (*s)->key, series_tags(*s, UINT64_MAX));
        uint64_t size = SERIES_SIZE + copy->key.size + copy->first_tags_size;
        (void)id_array_add(&l->all, &(struct loaded){id, copy});
        found = copy;
        l->size += size;
        (void)atomic_fetch_add(&l->db->loaded_size, size);
    }
    (void)pthread_mutex_unlock(&l->mutex);
    *s = found;
    return found != NULL
               ? ERR_OK
               : err_set(e, ERR_FULL,
                         "the ended series of the running queries fill the %" PRIu64 " MiB that "
                         "this node has for them: select a shorter time range or fewer series%s",
                         size_max(l->db) / LIMIT_MIB,
                         by_key ? ", or change rows with atomic_changes = off" : "");
}

enum err_code view_keep_series(const struct tsdb_view *v, const struct series_set *set,
                               const struct series **s, struct err *e)
{
    return series_set_find(set, (*s)->hash, (*s)->key) == *s ? ERR_OK
                                                             : keep(v->loaded, s, false, e);
}

enum err_code view_find_series(const struct tsdb_view *v, const struct table *t, struct bytes key,
                               const struct series **out, struct err *e)
{
    const struct series_set *set = view_series_set(v, t);
    uint64_t hash = series_key_hash(key);
    *out = series_set_find_at(set, hash, key, v->index);
    if (*out != NULL || series_set_ended(set) == NULL) {
        return ERR_OK;
    }
    struct ended_scan scan;
    ended_scan_init(&scan, v, t, series_all());
    *out = ended_scan_find(&scan, hash, key);
    enum err_code code = *out != NULL ? keep(v->loaded, out, true, e) : ERR_OK;
    enum err_code read = ended_scan_end(&scan, e);
    return read != ERR_OK ? read : code;
}

void series_list_add(struct series_list *l, const struct series *s)
{
    l->items = mem_grow(l->items, &l->capacity, l->count + 1, sizeof(struct series *));
    l->items[l->count++] = s;
}

enum err_code view_list_ended(const struct tsdb_view *v, const struct table *t,
                              struct series_choice choice, struct series_list *out, struct err *e)
{
    struct ended_scan scan;
    enum err_code code = ERR_OK;
    *out = (struct series_list){0};
    ended_scan_init(&scan, v, t, choice);
    for (const struct series *s; code == ERR_OK && (s = ended_scan_next(&scan)) != NULL;) {
        code = scan.woken != NULL ? ERR_OK : keep(v->loaded, &s, false, e);
        if (code == ERR_OK) {
            series_list_add(out, s);
        }
    }
    series_sort(out->items, out->count);
    enum err_code read = ended_scan_end(&scan, e);
    return read != ERR_OK ? read : code;
}
