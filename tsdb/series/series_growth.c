/* SPDX-License-Identifier: Apache-2.0 */
/* Counts the distinct new series in all writes of a command, and checks them against the series
 * limits. */
#include "tsdb/series/series_growth.h"

#include "base/index_map.h"
#include "tsdb/catalog/series.h"
#include "tsdb/core/arena.h"
#include "tsdb/effect/effect_reader.h"
#include "tsdb/store/write_batch.h"

/* A hash table entry: either one new series, or, with an empty key, the count of a table's new
 * series. */
struct item {
    uint64_t table_id;
    struct bytes key;
    uint64_t count;
};

struct growth {
    const struct series_limits *limits;
    const struct catalog *catalog;
    struct write_batch batch;
    struct arena arena;
    struct index_map series;
    struct index_map tables;
};

static bool is_same(const void *item, const void *key)
{
    const struct item *a = item;
    const struct item *b = key;
    return a->table_id == b->table_id && bytes_equal(a->key, b->key);
}

/* Increments the item's count and returns the new value. */
static uint64_t count(struct growth *g, struct index_map *map, uint64_t hash, struct item wanted)
{
    struct item *item = index_map_find(map, hash, is_same, &wanted);
    if (item == NULL) {
        item = arena_take(&g->arena, sizeof *item);
        *item = (struct item){wanted.table_id, arena_copy(&g->arena, wanted.key), 0};
        index_map_put(map, hash, item);
    }
    return ++item->count;
}

/* Only the leader checks the budget, and it does so before the ended series have woken. */
static bool is_new(const struct growth *g, const struct table *t, const struct write_series *s)
{
    return g->limits->budget_reached > 0 ? !series_set_may_have(t->series, s->hash, s->key)
                                         : series_set_find(t->series, s->hash, s->key) == NULL;
}

static enum err_code check_write(struct growth *g, struct bytes request, struct err *e)
{
    struct write_batch *w = &g->batch;
    if (write_batch_read(w, g->catalog, request, NULL) != ERR_OK ||
        !table_counts_series(w->table)) {
        return ERR_OK;
    }
    const struct table *t = w->table;
    uint64_t added = 0; /* series added to this table by all writes so far */
    for (size_t i = 0; i < w->series_count; i++) {
        const struct write_series *s = &w->series[i];
        if (s->used && is_new(g, t, s) &&
            count(g, &g->series, s->hash, (struct item){t->id, s->key, 0}) == 1) {
            added = count(g, &g->tables, t->id, (struct item){.table_id = t->id});
        }
    }
    if (added > 0 && g->limits->budget_reached > 0) {
        return series_limits_check(g->limits, g->catalog, series_usage_of(g->catalog),
                                   (struct series_usage){added, 0}, e);
    }
    return series_limits_check_table(g->limits, t, added, e);
}

enum err_code series_growth_check(const struct series_limits *limits, const struct catalog *catalog,
                                  const struct command *command, struct err *e)
{
    struct growth g = {.limits = limits, .catalog = catalog};
    enum err_code code = ERR_OK;
    struct effect_reader r = effect_reader_of(command, NULL);
    for (struct logged_effect x; code == ERR_OK && effect_reader_next(&r, &x);) {
        switch (x.kind) {
        case EFFECT_INSERT:
            code = check_write(&g, x.body, e);
            break;
        case EFFECT_UPDATE:
        case EFFECT_REMOVE:
        case EFFECT_DELETE_RANGE:
        case EFFECT_RETAG:
        case EFFECT_BUCKETS:
        case EFFECT_REFRESH:
        case EFFECT_RECALL:
        case EFFECT_NONE:
            break;
        }
    }
    write_batch_deinit(&g.batch);
    index_map_deinit(&g.series);
    index_map_deinit(&g.tables);
    arena_deinit(&g.arena);
    return code;
}
