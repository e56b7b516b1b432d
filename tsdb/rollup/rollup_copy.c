/* SPDX-License-Identifier: Apache-2.0 */
/* Exports the frozen buckets of a materialized view for a table rewrite, and merges the series that
 * get the same new tags. */
#include "tsdb/rollup/rollup_copy.h"

#include <stdlib.h>

#include "base/mem.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/core/arena.h"
#include "tsdb/ended/ended_scan.h"
#include "tsdb/rollup/rollup_compute.h"
#include "tsdb/rollup/rollup_state.h"

/* A batch has about this many times ts.series.per_file series that are not active. It grows beyond
 * that only if they merge into few series. */
enum { BATCH_FILES = 4, BATCH_SERIES_MAX = 2 * 1024 * 1024, STEP_SERIES = 65536 };

struct member {
    struct series *series; /* one reference */
    struct bytes tags;     /* the series' new tags, encoded as in an export record */
};

struct rollup_copy {
    const struct rollup_definition *definition;
    int64_t frozen;
    struct rollup_compute *compute;
    const struct tsdb_view *view;
    const struct table *source;
    const struct rollup_tag_source *tags;
    size_t tag_count;
    /* Series that may merge must be in one batch. Each pass over the source then takes those whose
 * new tags have certain hashes. Otherwise one pass gives all batches. */
    bool may_merge;
    size_t batch_max;
    size_t pass;
    size_t pass_count;
    size_t active_at;
    struct ended_scan scan;
    /* The batch. */
    bool is_listed;
    struct arena arena;
    struct member *members;       /* sorted by their tags */
    const struct series **series; /* parallel to 'members' */
    size_t count;
    size_t capacity;
    size_t group;     /* first member of the current group of equal tags */
    size_t group_end; /* end of the current group, exclusive */
    int64_t reached;  /* last time that the computed buckets cover */
    size_t given;
    bool has_told_frozen;
    struct buf record;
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

static bool keeps_key(const struct rollup_copy *x)
{
    size_t missing = 0;
    for (size_t i = 0; i < x->source->tag_count; i++) {
        missing += x->source->tags[i].primary ? 1 : 0;
    }
    for (size_t i = 0; i < x->tag_count; i++) {
        missing -= x->tags[i].kept != NULL && x->tags[i].kept->primary ? 1 : 0;
    }
    return missing == 0;
}

static void begin_pass(struct rollup_copy *x)
{
    x->active_at = 0;
    ended_scan_init(&x->scan, x->view, x->source, series_between(INT64_MIN, x->frozen - 1));
}

static void plan_passes(struct rollup_copy *x)
{
    size_t ended = ended_set_live_count(series_set_ended(x->source->series));
    x->batch_max = BATCH_FILES *
                   (size_t)settings_value(x->view->version->settings, SETTING_KEY_SERIES_PER_FILE);
    x->batch_max = x->batch_max < BATCH_SERIES_MAX / 2 ? x->batch_max : BATCH_SERIES_MAX / 2;
    x->may_merge = !keeps_key(x);
    x->pass_count = 1 + (x->may_merge ? ended / x->batch_max : 0);
    begin_pass(x);
}

static void clear_batch(struct rollup_copy *x)
{
    while (x->count > 0) {
        series_unref(x->members[--x->count].series);
    }
    arena_deinit(&x->arena);
    x->arena = (struct arena){0};
    x->group_end = 0;
    x->is_listed = false;
}

/* Adds the next series to the batch, if it belongs to this pass. False: the pass has ended. */
static bool list_next(struct rollup_copy *x)
{
    struct series *active = x->active_at < active_series_count_at(x->source->series, x->view->index)
                                ? active_series_at(x->source->series, x->active_at++)
                                : NULL;
    const struct series *s = active != NULL ? active : ended_scan_next(&x->scan);
    if (s == NULL) {
        return false;
    }
    rollup_record_put_tags(&x->record, series_tags(s, x->view->index), x->tags, x->tag_count);
    struct bytes tags = buf_bytes(&x->record);
    if (hash64(tags) % x->pass_count == x->pass) {
        if (active != NULL) {
            (void)atomic_fetch_add(&active->references, 1);
        }
        x->members = mem_grow(x->members, &x->capacity, x->count + 1, sizeof *x->members);
        x->members[x->count++] = (struct member){
            active != NULL ? active : ended_scan_take(&x->scan), arena_copy(&x->arena, tags)};
    }
    buf_reset(&x->record);
    return true;
}

static void sort_batch(struct rollup_copy *x)
{
    if (x->count > 1) {
        qsort(x->members, x->count, sizeof *x->members, compare_members);
    }
    x->series = arena_array(&x->arena, x->count + 1, sizeof(struct series *));
    for (size_t i = 0; i < x->count; i++) {
        x->series[i] = x->members[i].series;
    }
    x->is_listed = true;
}

/* Takes one step toward the next batch. */
static enum err_code list_members(struct rollup_copy *x, struct err *e)
{
    enum err_code code = ERR_OK;
    if (x->is_listed) {
        clear_batch(x);
    }
    for (size_t left = STEP_SERIES; left > 0 && !x->is_listed; left--) {
        if (!list_next(x)) {
            sort_batch(x);
            code = ended_scan_end(&x->scan, e);
            x->pass++;
            begin_pass(x);
        } else if (!x->may_merge && x->count == x->batch_max) {
            sort_batch(x);
        }
    }
    return x->count <= x->active_at + BATCH_SERIES_MAX || x->is_listed
               ? code
               : err_set(e, ERR_FULL,
                         "the new tags merge the frozen buckets of over a million ended series "
                         "into one series: keep more tags, or drop the materialized view");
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
        x->view = v;
        x->source = catalog_table_of_id(v->version->catalog, x->definition->source_id);
        x->tags = tags;
        x->tag_count = tag_count;
        plan_passes(x);
    }
    return x;
}

void rollup_copy_close(struct rollup_copy *x)
{
    if (x != NULL) {
        rollup_compute_close(x->compute);
        clear_batch(x);
        mem_free(x->members);
        (void)!ended_scan_end(&x->scan, NULL);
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
    if (!x->has_told_frozen) {
        x->has_told_frozen = true;
        rollup_record_begin(&x->record, x->definition, x->frozen);
        rollup_record_put_tags(&x->record, (struct bytes){0}, NULL, 0);
        rollup_record_put_no_bucket(&x->record, x->definition, x->frozen);
    } else if (x->given < rollup_compute_count(x->compute)) {
        rollup_record_begin(&x->record, x->definition, x->frozen);
        buf_put_bytes(&x->record, x->members[x->group].tags);
        rollup_record_put_buckets(&x->record, x->compute, &x->given);
    } else if (x->reached + 1 < x->frozen || (x->is_listed && x->group_end < x->count)) {
        code = compute_next(x, e);
    } else if (x->pass < x->pass_count) {
        code = list_members(x, e);
    } else {
        *done = true;
    }
    *record = buf_bytes(&x->record);
    return code;
}

bool rollup_copy_take_gap(struct rollup_copy *x, struct rollup_gap *out)
{
    return x->compute != NULL && rollup_compute_take_gap(x->compute, out);
}
