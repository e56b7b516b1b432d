/* SPDX-License-Identifier: Apache-2.0 */
/* Searches the parts, series and ended files of erased tables. */
#include "tsdb/vacuum/erasure_remains.h"

#include "base/check.h"
#include "tsdb/series/retirement.h"
#include "tsdb/series/series_sweep.h"

static bool has_any_table(const struct part *p, const uint64_t *table_ids, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (extents_find(part_extents(p), table_ids[i]) != NULL) {
            return true;
        }
    }
    return false;
}

enum err_code erasure_check_parts(const struct tsdb_view *v, const uint64_t *table_ids,
                                  size_t count, uint64_t index, struct err *e)
{
    const struct part_set *parts = v->version->parts;
    for (unsigned i = 0; i < VGROUP_COUNT; i++) {
        for (size_t j = 0; j < parts->counts[i]; j++) {
            const struct part *p = parts->items[i][j];
            if (part_info(p)->index_deletes < index && has_any_table(p, table_ids, count)) {
                char name[PART_NAME_SIZE];
                part_name(part_info(p)->hash, name);
                return err_set(
                    e, ERR_CORRUPT,
                    "cannot erase: %s is corrupt, and was not rewritten; see `tidemark status`",
                    name);
            }
        }
    }
    return ERR_OK;
}

enum err_code erasure_watch_step(struct erasure_watch *w, const struct tsdb_view *v,
                                 const struct table *t, uint64_t index, struct err *e)
{
    CHECK(!w->is_done);
    w->waits = false;
    if (t == NULL || table_has_row_ids(t)) {
        w->is_done = true;
        return ERR_OK;
    }
    if (w->series_id != UINT64_MAX) {
        return series_sweep_find(v, t, index, &w->series_id, &w->waits, e);
    }
    w->swept_index = w->swept_index != 0 ? w->swept_index : v->index;
    w->waits = retirement_has_stale(t, w->swept_index);
    w->is_done = !w->waits;
    return ERR_OK;
}
