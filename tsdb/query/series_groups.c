/* SPDX-License-Identifier: Apache-2.0 */
/* Groups the matching series of a scan by their group_by tags, using a hash table and a counting
 * sort. */
#include "tsdb/query/series_groups.h"

#include "base/check.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "tsdb/query/series_search.h"

/* A group while its series are being found. */
struct group {
    struct bytes key; /* the group_by tags, encoded like a series key */
    size_t number;
};

struct finder {
    size_t group_count;
    const struct scan_request *request;
    struct arena arena; /* memory for groups and keys */
    struct index_map map;
    struct buf key;
    const struct group *last; /* group of the previous series */
};

static bool has_key(const void *item, const void *key)
{
    return bytes_equal(((const struct group *)item)->key, *(const struct bytes *)key);
}

static size_t find_group(struct finder *x, const struct series *s)
{
    const struct scan_request *r = x->request;
    struct bytes tags = series_tags(s, r->index);
    buf_reset(&x->key);
    for (size_t i = 0; i < r->group_tag_count; i++) {
        uint32_t id = r->table->tags[r->group_tags[i]].id;
        struct bytes value;
        if (tags_find(tags, id, &value)) {
            tags_put(&x->key, id, value);
        }
    }
    struct bytes key = buf_bytes(&x->key);
    if (x->last != NULL && has_key(x->last, &key)) {
        return x->last->number;
    }
    uint64_t hash = hash64(key);
    struct group *g = index_map_find(&x->map, hash, has_key, &key);
    if (g == NULL) {
        g = arena_take(&x->arena, sizeof *g);
        *g = (struct group){.key = arena_copy(&x->arena, key), .number = x->group_count++};
        index_map_put(&x->map, hash, g);
    }
    x->last = g;
    return g->number;
}

static void find_series(struct series_groups *g, const struct tsdb_view *v,
                        const struct scan_request *r)
{
    struct finder x = {.request = r};
    struct series_search search;
    series_search_init_active(&search, v, r);
    g->by_age = mem_alloc((search.end + 1) * sizeof *g->by_age);
    g->places = mem_alloc((search.end + 1) * sizeof *g->places);
    for (const struct series *s = series_search_next(&search); s != NULL;
         s = series_search_next(&search)) {
        g->by_age[g->series_count] = s;
        g->places[g->series_count++] =
            (uint32_t)(find_group(&x, s) * HASH_VGROUP_COUNT + series_vgroup(s->hash));
    }
    g->count = x.group_count;
    g->by_age = mem_resize(g->by_age, (g->series_count + 1) * sizeof *g->by_age);
    g->places = mem_resize(g->places, (g->series_count + 1) * sizeof *g->places);
    series_search_deinit(&search);
    buf_deinit(&x.key);
    index_map_deinit(&x.map);
    arena_deinit(&x.arena);
}

/* Sorts the series by group with a counting sort, which keeps creation order within a group. */
static void arrange(struct series_groups *g)
{
    g->series = mem_alloc((g->series_count + 1) * sizeof *g->series);
    g->ends = mem_array(g->count + 1, sizeof *g->ends);
    for (size_t i = 0; i < g->series_count; i++) {
        g->ends[g->places[i] / HASH_VGROUP_COUNT]++;
    }
    size_t at = 0;
    for (size_t i = 0; i < g->count; i++) {
        size_t count = g->ends[i];
        g->ends[i] = at; /* the group's start; the loop below advances it to the end */
        at += count;
    }
    for (size_t i = 0; i < g->series_count; i++) {
        g->series[g->ends[g->places[i] / HASH_VGROUP_COUNT]++] = g->by_age[i];
    }
}

void series_groups_init(struct series_groups *g, const struct tsdb_view *v,
                        const struct scan_request *r)
{
    *g = (struct series_groups){0};
    find_series(g, v, r);
    arrange(g);
}

void series_groups_deinit(struct series_groups *g)
{
    mem_free(g->series);
    mem_free(g->ends);
    mem_free(g->by_age);
    mem_free(g->places);
    *g = (struct series_groups){0};
}
