/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the unique keys whose indexes must be paged, and builds those indexes ahead of their use. */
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

bool key_paging_is_needed(struct tsdb *db)
{
    struct version *v = versions_pin(&db->versions);
    uint64_t row_count = 0;
    for (size_t i = 0; i < v->parts->counts[VGROUP_ORDINARY]; i++) {
        row_count += part_info(v->parts->items[VGROUP_ORDINARY][i])->row_count;
    }
    version_unpin(v);
    return must_page(db->key_cache, row_count);
}

static bool is_large(const struct tsdb_view *v, const struct table *t)
{
    const struct part_set *parts = v->version->parts;
    uint64_t row_count = 0;
    for (size_t i = 0; i < parts->counts[VGROUP_ORDINARY]; i++) {
        const struct extent *x =
            extents_find(part_extents(parts->items[VGROUP_ORDINARY][i]), t->id);
        row_count += x != NULL ? x->row_count : 0;
    }
    return must_page(v->key_cache, row_count);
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
    struct key_indexes indexes = {0};
    enum err_code code =
        key_is_indexable(t, &fields)
            ? key_indexes_init(&indexes, &(struct key_subject){v, t, &fields, stop}, e)
            : ERR_OK;
    key_indexes_deinit(&indexes);
    return code;
}

enum err_code key_paging_prepare(const struct tsdb_view *v, struct scan_stop stop, struct err *e)
{
    const struct catalog *catalog = v->version->catalog;
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < catalog_table_count(catalog) && code == ERR_OK; i++) {
        const struct table *t = catalog_table(catalog, i);
        size_t count = table_has_row_ids(t) && is_large(v, t) ? t->declared.constraint_count : 0;
        for (size_t k = 0; k < count && code == ERR_OK; k++) {
            code = prepare_key(v, t, &t->declared.constraints[k], stop, e);
        }
    }
    return code;
}
