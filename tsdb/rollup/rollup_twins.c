/* SPDX-License-Identifier: Apache-2.0 */
/* Finds twins in the series set of a store, and in the heads of its ended files. */
#include "tsdb/rollup/rollup_twins.h"

#include "tsdb/catalog/active_series.h"

struct bytes rollup_twin_key(const struct table *store, uint64_t series_id,
                             uint8_t key[ROLLUP_TWIN_KEY_SIZE])
{
    key[0] = (uint8_t)store->tags[0].id; /* as tags_put() encodes it */
    key[1] = sizeof series_id;
    bytes_put_u64(key + 2, series_id);
    return bytes_of(key, ROLLUP_TWIN_KEY_SIZE);
}

static size_t count_files(const struct ended_set *ended)
{
    return ended == NULL || ended_is_weakened(ended->weaken, ENDED_WEAKEN_TWINS) ? 0 : ended->count;
}

const struct series *rollup_twin_find(const struct table *store, uint64_t series_id,
                                      struct twin_room *room)
{
    struct bytes key = rollup_twin_key(store, series_id, room->key);
    uint64_t hash = series_key_hash(key);
    const struct series *found = series_set_find(store->series, hash, key);
    const struct ended_set *ended = series_set_ended(store->series);
    for (size_t i = 0; found == NULL && i < count_files(ended); i++) {
        const struct ended_file *f = &ended->files[i];
        struct twin_entry twin;
        if (twin_index_find(&f->head->twins, series_id, &twin) &&
            !id_list_has_between(&f->dead, twin.id, twin.id)) {
            room->series = (struct series){.id = twin.id,
                                           .index_created = twin.index_created,
                                           .hash = hash,
                                           .vgroup = series_vgroup(hash) & 7,
                                           .key = key};
            found = &room->series;
        }
    }
    return found;
}

bool rollup_twin_exists(const struct table *store, uint64_t series_id)
{
    struct twin_room room;
    return rollup_twin_find(store, series_id, &room) != NULL;
}

bool rollups_have_twin(const struct rollups *r, const struct catalog *c, uint64_t source_id,
                       uint64_t series_id)
{
    const struct rollup_state *s = NULL;
    for (size_t at = 0; (s = rollups_next_of(r, source_id, &at)) != NULL;) {
        const struct table *view = catalog_table_of_id(c, s->id);
        if (view != NULL && rollup_twin_exists(view->store, series_id)) {
            return true;
        }
    }
    return false;
}

void rollup_twin_wake(const struct table *store, uint64_t series_id, uint64_t index)
{
    struct twin_room room;
    const struct series *s = rollup_twin_find(store, series_id, &room);
    if (s == &room.series) {
        series_set_wake(store->series, series_new(s->id, s->index_created, s->key, s->key), index);
    }
}

static bool open_next_file(struct twin_walk *w)
{
    const struct ended_set *ended = series_set_ended(w->store->series);
    if (w->file == 0) {
        id_list_sort(&w->woken);
    }
    while (w->file < count_files(ended)) {
        const struct ended_file *f = &ended->files[w->file++];
        if (f->head->bounds.time_first <= w->times.last &&
            f->head->bounds.time_last >= w->times.first) {
            w->ids = ended_ids_of(f);
            return true;
        }
    }
    return false;
}

const struct series *twin_walk_next(struct twin_walk *w)
{
    const struct series_set *set = w->store->series;
    size_t active = active_series_count_at(set, w->index);
    if (w->position < active) {
        return active_series_at(set, w->position++);
    }
    if (w->position - active < series_set_woken_count(set, w->index)) {
        const struct series *s = series_set_woken(set, w->position++ - active)->series;
        id_list_add(&w->woken, s->id);
        return s;
    }
    do {
        while (ended_ids_next(&w->ids)) {
            if (!id_list_has_between(&w->woken, w->ids.id, w->ids.id)) {
                w->ended = (struct series){.id = w->ids.id, .vgroup = w->ids.vgroup & 7};
                return &w->ended;
            }
        }
    } while (open_next_file(w));
    return NULL;
}

void twin_walk_deinit(struct twin_walk *w)
{
    id_list_deinit(&w->woken);
}
