/* SPDX-License-Identifier: Apache-2.0 */
/* Builds the indexes of unique keys ahead of their use: those that must be paged, or those that fit
 * into memory. Also builds the indexes that readers have deferred. */
#include "tsdb/query/key_paging.h"

#include "tsdb/query/key_indexing.h"
#include "tsdb/state/db.h"
#include "tsdb/view.h"

struct key_space *key_paging_space(const struct tsdb *db)
{
    return key_cache_space(db->key_cache);
}

void key_paging_drop_files(const struct tsdb *db)
{
    key_cache_drop_files(db->key_cache);
}

static bool must_page(struct key_cache *c, uint64_t row_count)
{
    return key_cache_space(c)->is_forced || key_cache_index_size(row_count) > key_cache_limit(c);
}

static uint64_t count_all_rows(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    uint64_t row_count = 0;
    for (size_t i = 0; i < v->parts->counts[VGROUP_ORDINARY]; i++) {
        row_count += part_info(v->parts->items[VGROUP_ORDINARY][i])->row_count;
    }
    version_unpin(v);
    return row_count;
}

bool key_paging_is_needed(struct tsdb *db)
{
    return must_page(db->key_cache, count_all_rows(db));
}

bool key_paging_may_warm(struct tsdb *db)
{
    return count_all_rows(db) > 0;
}

static uint64_t count_rows(const struct tsdb_view *v, const struct table *t)
{
    const struct part_set *parts = v->version->parts;
    uint64_t row_count = 0;
    for (size_t i = 0; i < parts->counts[VGROUP_ORDINARY]; i++) {
        const struct extent *x =
            extents_find(part_extents(parts->items[VGROUP_ORDINARY][i]), t->id);
        row_count += x != NULL ? x->row_count : 0;
    }
    return row_count;
}

/* A quarter of the cache stays free, so that no build evicts or pages an index. */
static bool fits_cache(struct key_cache *c, uint64_t row_count)
{
    return row_count > 0 && !must_page(c, row_count) &&
           key_cache_size(c) + key_cache_index_size(row_count) <= key_cache_limit(c) / 4 * 3;
}

static enum err_code build_indexes(const struct key_subject *s, struct err *e)
{
    struct key_indexes indexes = {0};
    enum err_code code =
        key_is_indexable(s->table, s->fields) ? key_indexes_init(&indexes, s, e) : ERR_OK;
    key_indexes_deinit(&indexes);
    return code;
}

static enum err_code prepare_key(const struct tsdb_view *v, const struct table *t,
                                 const struct constraint *key, struct scan_stop stop, struct err *e)
{
    /* Near the limit on files, each round would evict what the last one has built. */
    if (!constraint_is_unique(key) ||
        key_cache_space(v->key_cache)->file_count > KEY_CACHE_FILES_MAX / 2) {
        return ERR_OK;
    }
    const struct key_fields fields = key_fields_of(t, key);
    return build_indexes(&(struct key_subject){v, t, &fields, stop}, e);
}

static enum err_code prepare_keys(const struct tsdb_view *v,
                                  bool (*is_wanted)(struct key_cache *, uint64_t),
                                  struct scan_stop stop, struct err *e)
{
    const struct catalog *catalog = v->version->catalog;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < catalog_table_count(catalog) && code == ERR_OK; i++) {
        const struct table *t = catalog_table(catalog, i);
        size_t count = table_has_row_ids(t) ? t->declared.constraint_count : 0;
        uint64_t row_count = count > 0 ? count_rows(v, t) : 0;
        for (size_t k = 0; k < count && code == ERR_OK && is_wanted(v->key_cache, row_count); k++) {
            code = prepare_key(v, t, &t->declared.constraints[k], stop, e);
        }
    }
    return code;
}

enum err_code key_paging_prepare(const struct tsdb_view *v, struct scan_stop stop, struct err *e)
{
    return prepare_keys(v, must_page, stop, e);
}

enum err_code key_paging_warm(const struct tsdb_view *v, struct scan_stop stop, struct err *e)
{
    return prepare_keys(v, fits_cache, stop, e);
}

bool key_paging_has_demand(const struct tsdb *db)
{
    struct key_columns columns;
    return key_cache_oldest_demand(db->key_cache, &columns);
}

enum err_code key_paging_meet_demand(const struct tsdb_view *v, struct scan_stop stop,
                                     struct err *e)
{
    struct key_columns columns;
    if (!key_cache_oldest_demand(v->key_cache, &columns)) {
        return ERR_OK;
    }
    const struct table *t = catalog_table_of_id(v->version->catalog, columns.table_id);
    struct key_fields fields = {.count = columns.count};
    bool exists = t != NULL;
    for (size_t i = 0; i < columns.count && exists; i++) {
        fields.indexes[i].in_storage = table_place_of_id(t, columns.ids[i]);
        exists = fields.indexes[i].in_storage != SIZE_MAX;
    }
    enum err_code code =
        exists ? build_indexes(&(struct key_subject){v, t, &fields, stop}, e) : ERR_OK;
    key_cache_end_demand(v->key_cache, &columns);
    return code;
}
