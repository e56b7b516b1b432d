/* SPDX-License-Identifier: Apache-2.0 */
/* Exports the frozen buckets of a materialized view for a table rewrite, and merges the series that
 * get the same new tags. */
#include "tsdb/rollup/rollup_copy.h"

#include <stdlib.h>

#include "base/mem.h"
#include "tsdb/core/arena.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/rollup/rollup_compute.h"
#include "tsdb/rollup/rollup_state.h"

struct member {
    const struct series *series;
    struct bytes tags; /* the series' new tags, encoded as in an export record */
};

struct rollup_copy {
    const struct rollup_definition *definition;
    int64_t frozen;
    struct rollup_compute *compute;
    struct arena arena;
    struct member *members;       /* sorted by their tags */
    const struct series **series; /* parallel to 'members' */
    size_t count;
    size_t group;     /* first member of the current group of equal tags */
    size_t group_end; /* end of the current group, exclusive */
    int64_t reached;  /* last time that the computed buckets cover */
    size_t given;
    bool has_told_frozen;
    struct buf record;
    struct err failure; /* of listing the series */
};

int64_t rollup_frozen_in(const struct tsdb_view *v, const struct table *view)
{
    const struct rollup_state *s = rollups_find(v->version->rollups, view->id);
    return s != NULL ? s->frozen : INT64_MIN;
}

static int compare_members(const void *a, const void *b)
{
    return bytes_compare(((const struct member *)a)->tags, ((const struct member *)b)->tags);
}

static void list_members(struct rollup_copy *x, const struct tsdb_view *v,
                         const struct rollup_tag_source *tags, size_t tag_count)
{
    const struct table *source = catalog_table_of_id(v->version->catalog, x->definition->source_id);
    struct series_list all;
    x->count = view_list_series(v, source, &all, &x->failure) == ERR_OK ? all.count : 0;
    x->members = arena_array(&x->arena, x->count + 1, sizeof *x->members);
    x->series = arena_array(&x->arena, x->count + 1, sizeof(struct series *));
    for (size_t i = 0; i < x->count; i++) {
        const struct series *s = all.items[i];
        buf_reset(&x->record);
        rollup_record_put_tags(&x->record, series_tags(s, v->index), tags, tag_count);
        uint8_t *kept = arena_array(&x->arena, x->record.size, 1);
        memcpy(kept, x->record.data, x->record.size);
        x->members[i] = (struct member){s, bytes_of(kept, x->record.size)};
    }
    mem_free(all.items);
    qsort(x->members, x->count, sizeof *x->members, compare_members);
    for (size_t i = 0; i < x->count; i++) {
        x->series[i] = x->members[i].series;
    }
}

struct rollup_copy *rollup_copy_open(const struct tsdb_view *v, const struct table *view,
                                     const struct rollup_tag_source *tags, size_t tag_count,
                                     struct rollup_engine *engine)
{
    struct rollup_copy *x = mem_zalloc(sizeof *x);
    x->definition = &view->declared.rollup;
    x->frozen = rollup_frozen_in(v, view);
    if (x->frozen > INT64_MIN) {
        x->compute = rollup_compute_open(v, view, view->id, engine);
        x->reached = x->frozen - 1;
        list_members(x, v, tags, tag_count);
    }
    return x;
}

void rollup_copy_close(struct rollup_copy *x)
{
    if (x != NULL) {
        rollup_compute_close(x->compute);
        arena_deinit(&x->arena);
        buf_deinit(&x->record);
        mem_free(x);
    }
}

static enum err_code compute_next(struct rollup_copy *x, struct err *e)
{
    int64_t from = x->reached + 1;
    if (from == x->frozen) {
        from = INT64_MIN;
        x->group = x->group_end;
        while (x->group_end < x->count &&
               compare_members(&x->members[x->group], &x->members[x->group_end]) == 0) {
            x->group_end++;
        }
    }
    x->given = 0;
    x->reached = x->frozen - 1;
    return rollup_compute_run_merged(x->compute, x->series + x->group, x->group_end - x->group,
                                     from, &x->reached, e);
}

enum err_code rollup_copy_next(struct rollup_copy *x, struct bytes *record, bool *done,
                               struct err *e)
{
    buf_reset(&x->record);
    *record = (struct bytes){0};
    *done = x->frozen == INT64_MIN;
    if (*done) {
        return ERR_OK;
    }
    enum err_code code = ERR_OK;
    if (x->failure.code != ERR_OK) {
        code = err_set(e, x->failure.code, "%s", x->failure.text);
    } else if (!x->has_told_frozen) {
        x->has_told_frozen = true;
        rollup_record_begin(&x->record, x->definition, x->frozen);
        rollup_record_put_tags(&x->record, (struct bytes){0}, NULL, 0);
        rollup_record_put_no_bucket(&x->record, x->definition, x->frozen);
    } else if (x->given < rollup_compute_count(x->compute)) {
        rollup_record_begin(&x->record, x->definition, x->frozen);
        buf_put_bytes(&x->record, x->members[x->group].tags);
        rollup_record_put_buckets(&x->record, x->compute, &x->given);
    } else if (x->reached + 1 < x->frozen || x->group_end < x->count) {
        code = compute_next(x, e);
    } else {
        *done = true;
    }
    *record = buf_bytes(&x->record);
    return code;
}
