/* SPDX-License-Identifier: Apache-2.0 */
/* Decodes the transaction steps that delete time ranges or change tags, and builds the tombstones
 * of the deletes. */
#include "tsdb/transaction/series_step.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "tsdb/catalog/series.h"

struct named_series {
    struct bytes key;
    int64_t last;
};

static int compare_named(const void *a, const void *b)
{
    const struct named_series *x = a;
    const struct named_series *y = b;
    int order = bytes_compare(x->key, y->key);
    return order != 0 ? order : (x->last > y->last ? -1 : x->last < y->last);
}

static void read_keys(struct series_step *s, struct bytes body, const struct series_change *change)
{
    size_t count = change->key_count;
    struct named_series *named = mem_array(count + 1, sizeof *named);
    struct cursor c = cursor_of(body);
    for (size_t i = 0; i < count; i++) {
        bool found = transaction_next_key(&c, &named[i].key);
        CHECK(found);
        named[i].last = transaction_last_of(change, i);
    }
    qsort(named, count, sizeof *named, compare_named);
    s->keys = mem_array(count + 1, sizeof *s->keys);
    s->lasts = mem_array(count + 1, sizeof *s->lasts);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || !bytes_equal(named[i - 1].key, named[i].key)) {
            s->keys[s->key_count] = named[i].key;
            s->lasts[s->key_count++] = named[i].last;
        }
    }
    mem_free(named);
}

static bool is_delete(enum step_kind kind)
{
    switch (kind) {
    case STEP_DELETE:
        return true;
    case STEP_SET_TAGS:
        return false;
    case STEP_WRITE:
    case STEP_UPDATE_ROWS:
    case STEP_REMOVE_ROWS:
    case STEP_STAMP:
    case STEP_BASIS:
    case STEP_RESERVATIONS:
    case STEP_DEFINITION:
    case STEP_CONTROL:
    case STEP_RECALL:
        break;
    }
    PANIC("step kind %d is neither a range delete nor a tag change", (int)kind);
}

enum err_code series_step_init(struct series_step *s, const struct catalog *catalog,
                               const struct step *step, bool after_gaps, struct err *e)
{
    *s = (struct series_step){.deletes = is_delete(step->kind)};
    struct series_change change;
    enum err_code code = transaction_read_change(step->body, &change, e);
    if (code == ERR_OK) {
        code = catalog_find(catalog, change.database, change.table, &s->table, e);
    }
    if (code == ERR_OK) {
        code = table_need_id(s->table, change.table_id, after_gaps, e);
    }
    if (code == ERR_OK && change.key_count > LIMIT_SERIES_MAX) {
        code = err_set(e, ERR_RANGE, "a step may name at most %d series", LIMIT_SERIES_MAX);
    }
    if (code == ERR_OK && change.ids.size > 0) {
        code = catalog_cluster_version(catalog) < CLUSTER_VERSION_5
                   ? cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_5,
                                            "a change by series ids")
                   : id_selection_init(&s->ids, s->table, change.ids, e);
    } else if (code == ERR_OK && !s->deletes) {
        code = change.all_series
                   ? err_set(e, ERR_INVALID, "a tag change must name its series")
                   : tag_values_init(&s->values, s->table, step->body, PB_SERIES_CHANGE_VALUES, e);
    }
    if (code == ERR_OK) {
        s->all_series = change.all_series;
        s->first = change.first;
        s->last = change.last;
        s->row_count = change.row_count;
        read_keys(s, step->body, &change);
    }
    return code;
}

void series_step_deinit(struct series_step *s)
{
    tag_values_deinit(&s->values);
    id_selection_deinit(&s->ids);
    mem_free(s->keys);
    mem_free(s->lasts);
    *s = (struct series_step){0};
}

void series_step_draft(const struct series_step *s, series_resolver *resolve, void *context,
                       struct row_tombstones_draft *out)
{
    for (size_t i = 0; i < s->key_count; i++) {
        uint64_t hash = series_key_hash(s->keys[i]);
        struct marked_series series = {resolve(context, s->table, hash, s->keys[i]), s->table->id,
                                       series_set_vgroup(s->table->series, hash)};
        if (series.id != 0) {
            row_tombstones_draft_add(out, series, s->first, s->lasts[i]);
        }
    }
}

struct tombstones *series_step_hide_all(const struct series_step *s, struct tombstones *t,
                                        uint64_t index)
{
    const struct hidden hidden = {index, s->first, s->last};
    if (!s->all_series) {
        return tombstones_with(t, s->table->id, &hidden, s->ids.runs, s->ids.run_count);
    }
    const struct series_run all = {1, UINT64_MAX};
    return series_set_total(s->table->series) == 0
               ? tombstones_ref(t)
               : tombstones_with(t, s->table->id, &hidden, &all, 1);
}
