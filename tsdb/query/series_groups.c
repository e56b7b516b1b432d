/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/query/series_groups.h"

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/core/index_map.h"
#include "tsdb/query/series_search.h"

/* A group while its series are being found. */
struct group {
    struct bytes key; /* the tags, as of a series' key */
    size_t number;
    size_t count; /* of series */
};

/* Series in the order of their age, each with the number of its group. */
struct finder {
    const struct scan_request *request;
    struct arena arena; /* of groups and keys */
    struct index_map map;
    struct buf key;
    const struct series **series;
    struct group **groups; /* of each series */
    size_t count;
    size_t capacity;
    size_t groups_capacity;
    size_t group_count;
};

static bool has_key(const void *item, const void *key)
{
    return bytes_equal(((const struct group *)item)->key, *(const struct bytes *)key);
}

static struct group *find_group(struct finder *x, const struct series *s)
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
    uint64_t hash = hash64(key);
    struct group *g = index_map_find(&x->map, hash, has_key, &key);
    if (g == NULL) {
        g = arena_take(&x->arena, sizeof *g);
        *g = (struct group){.key = arena_copy(&x->arena, key), .number = x->group_count++};
        index_map_put(&x->map, hash, g);
    }
    return g;
}

static void add_series(struct finder *x, const struct series *s)
{
    struct group *g = find_group(x, s);
    g->count++;
    x->series = mem_grow(x->series, &x->capacity, x->count + 1, sizeof *x->series);
    x->groups = mem_grow(x->groups, &x->groups_capacity, x->count + 1, sizeof *x->groups);
    x->series[x->count] = s;
    x->groups[x->count++] = g;
}

static void find_series(struct finder *x, const struct tsdb_view *v)
{
    struct series_search search;
    series_search_init(&search, v, x->request);
    for (const struct series *s = series_search_next(&search); s != NULL;
         s = series_search_next(&search)) {
        add_series(x, s);
    }
    series_search_deinit(&search);
}

/* Each series behind those of its group that are older. */
static void arrange(struct series_groups *g, const struct finder *x)
{
    g->count = x->group_count;
    g->series_count = x->count;
    g->series = mem_array(x->count + 1, sizeof *g->series);
    g->ends = mem_array(x->group_count + 1, sizeof *g->ends);
    for (size_t i = 0; i < x->count; i++) {
        g->ends[x->groups[i]->number] = x->groups[i]->count;
    }
    size_t at = 0;
    for (size_t i = 0; i < g->count; i++) {
        size_t count = g->ends[i];
        g->ends[i] = at; /* of its first series, until they are there */
        at += count;
    }
    for (size_t i = 0; i < x->count; i++) {
        g->series[g->ends[x->groups[i]->number]++] = x->series[i];
    }
}

void series_groups_init(struct series_groups *g, const struct tsdb_view *v,
                        const struct scan_request *r)
{
    struct finder x = {.request = r};
    find_series(&x, v);
    arrange(g, &x);
    mem_free(x.series);
    mem_free(x.groups);
    buf_deinit(&x.key);
    index_map_deinit(&x.map);
    arena_deinit(&x.arena);
}

void series_groups_deinit(struct series_groups *g)
{
    mem_free(g->series);
    mem_free(g->ends);
    *g = (struct series_groups){0};
}
