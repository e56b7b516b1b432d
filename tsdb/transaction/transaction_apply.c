/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/transaction/transaction_apply.h"

#include <inttypes.h>

#include "base/check.h"
#include "base/mem.h"
#include "tsdb/changes/change_capture.h"
#include "tsdb/core/index_map.h"
#include "tsdb/row_insert.h"
#include "tsdb/tag_change.h"
#include "tsdb/transaction/series_step.h"

/* What the first pass finds. */
struct survey {
    const struct catalog *catalog;
    const struct tombstones *tombstones;
    bool after_gaps;
    struct write_batch *batch;
    struct arena arena;
    struct index_map new_series; /* of struct new_series */
    uint64_t series_size;        /* that the keys and tags of all series grow by, at most */
    struct tsdb_load load;
    uint64_t rows;
    struct series_step *deletes; /* in order */
    size_t delete_count;
    size_t delete_capacity;
};

struct new_series {
    uint64_t table_id;
    struct bytes key;
};

static void close_survey(struct survey *s)
{
    for (size_t i = 0; i < s->delete_count; i++) {
        series_step_deinit(&s->deletes[i]);
    }
    mem_free(s->deletes);
    index_map_deinit(&s->new_series);
    arena_deinit(&s->arena);
}

/* --- the first pass --- */

static bool is_same_series(const void *item, const void *key)
{
    const struct new_series *a = item;
    const struct new_series *b = key;
    return a->table_id == b->table_id && bytes_equal(a->key, b->key);
}

static void survey_series(struct survey *s, const struct table *t, const struct write_series *w)
{
    struct new_series wanted = {t->id, w->key};
    s->load.vgroups |= UINT64_C(1) << series_vgroup(w->hash);
    if (series_set_find(t->series, w->hash, w->key) != NULL ||
        index_map_find(&s->new_series, w->hash, is_same_series, &wanted) != NULL) {
        return;
    }
    struct new_series *added = arena_take(&s->arena, sizeof *added);
    *added = (struct new_series){t->id, arena_copy(&s->arena, w->key)};
    index_map_put(&s->new_series, w->hash, added);
    s->series_size += w->key.size + w->tags.size;
}

static enum err_code survey_write(struct survey *s, struct bytes request, struct err *e)
{
    struct write_batch *w = s->batch;
    w->after_gaps = s->after_gaps;
    enum err_code code = write_batch_read(w, s->catalog, request, e);
    if (code != ERR_OK) {
        return code;
    }
    for (size_t i = 0; i < w->series_count; i++) {
        if (w->series[i].used) {
            survey_series(s, w->table, &w->series[i]);
        }
    }
    s->rows += w->row_count;
    s->load.memory_size += write_batch_memory(w);
    if (s->load.memory_size > TRANSACTION_MEMORY_SIZE_MAX) {
        return err_set(e, ERR_RANGE,
                       "the rows of the transaction take more than %d MiB of memory: commit "
                       "them in several transactions",
                       TRANSACTION_MEMORY_SIZE_MAX / LIMIT_MIB);
    }
    return ERR_OK;
}

static enum err_code survey_change(struct survey *s, const struct step *step, struct err *e)
{
    struct series_step change;
    enum err_code code = series_step_init(&change, s->catalog, step, s->after_gaps, e);
    if (code != ERR_OK) {
        return code;
    }
    if (step->kind == STEP_SET_TAGS) {
        s->series_size += change.key_count * tag_values_size(&change.values);
        series_step_deinit(&change);
        return ERR_OK;
    }
    s->deletes = mem_grow(s->deletes, &s->delete_capacity, s->delete_count + 1, sizeof change);
    s->deletes[s->delete_count++] = change;
    if (s->delete_count > TRANSACTION_DELETES_MAX) {
        return err_set(e, ERR_RANGE, "a transaction may have at most %d deletes",
                       TRANSACTION_DELETES_MAX);
    }
    return ERR_OK;
}

static enum err_code survey_all(struct survey *s, struct bytes body, struct err *e)
{
    struct cursor c = cursor_of(body);
    enum err_code code = ERR_OK;
    while (code == ERR_OK && c.size > 0) {
        struct step step;
        code = transaction_next_step(&c, &step, e);
        if (code == ERR_OK) {
            code = step.kind == STEP_WRITE ? survey_write(s, step.body, e)
                                           : survey_change(s, &step, e);
        }
    }
    if (code == ERR_OK && s->delete_count > 0) {
        code = tombstones_check_room(s->tombstones, s->delete_count, e);
    }
    return code;
}

enum err_code transaction_check(const struct catalog *catalog, struct bytes body, struct err *e)
{
    struct write_batch batch = {0};
    struct survey s = {.catalog = catalog, .batch = &batch};
    enum err_code code = survey_all(&s, body, e);
    close_survey(&s);
    write_batch_deinit(&batch);
    return code;
}

enum err_code transaction_validate(const struct version *v, struct bytes body,
                                   struct tsdb_load *load, struct err *e)
{
    if (body.size > LIMIT_MESSAGE_SIZE_MAX) {
        *load = (struct tsdb_load){(UINT64_C(1) << VGROUP_COUNT) - 1, 2 * (uint64_t)body.size};
        return ERR_OK;
    }
    struct write_batch batch = {0};
    struct survey s = {.catalog = v->catalog, .tombstones = v->tombstones, .batch = &batch};
    enum err_code code = survey_all(&s, body, e);
    if (code == ERR_OK) {
        *load = (struct tsdb_load){s.load.vgroups, s.load.memory_size + body.size};
    }
    close_survey(&s);
    write_batch_deinit(&batch);
    return code;
}

/* --- the second pass --- */

struct progress {
    struct tsdb *db;
    uint64_t index;
    const struct survey *survey;
    size_t delete_next; /* this delete and those after it are still to come */
    const struct series_step *covering[TRANSACTION_DELETES_MAX]; /* of the current write */
    size_t covering_count;
};

static int64_t row_time(const struct write_batch *w, size_t row)
{
    return (int64_t)bytes_get_u64(w->columns[0].values.data + row * 8);
}

/* Lists the later deletes that may take rows of the write. */
static void find_covering(struct progress *p, const struct write_batch *w)
{
    p->covering_count = 0;
    if (p->delete_next == p->survey->delete_count) {
        return;
    }
    int64_t first = INT64_MAX;
    int64_t last = INT64_MIN;
    for (size_t row = 0; row < w->row_count; row++) {
        int64_t time = row_time(w, row);
        first = time < first ? time : first;
        last = time > last ? time : last;
    }
    for (size_t i = p->delete_next; i < p->survey->delete_count; i++) {
        const struct series_step *d = &p->survey->deletes[i];
        if (d->table->id == w->table->id && d->first <= last && d->last >= first) {
            p->covering[p->covering_count++] = d;
        }
    }
}

static bool is_deleted_later(const struct progress *p, const struct write_batch *w, size_t row)
{
    int64_t time = row_time(w, row);
    struct bytes key = write_batch_series(w, row)->key;
    for (size_t i = 0; i < p->covering_count; i++) {
        const struct series_step *d = p->covering[i];
        if (time >= d->first && time <= d->last && series_step_names(d, key)) {
            return true;
        }
    }
    return false;
}

static void apply_write(struct progress *p, struct bytes request)
{
    struct tsdb *db = p->db;
    struct write_batch *w = &db->batch;
    enum err_code code = write_batch_read(w, db->versions.current->catalog, request, NULL);
    CHECK(code == ERR_OK);
    row_insert_make_series(db, w, p->index);
    find_covering(p, w);
    size_t from = 0;
    for (size_t row = 0; p->covering_count > 0 && row < w->row_count; row++) {
        if (is_deleted_later(p, w, row)) {
            row_insert_store(db, w, p->index, from, row);
            change_capture_insert(db, w, from, row);
            from = row + 1;
        }
    }
    row_insert_store(db, w, p->index, from, w->row_count);
    change_capture_insert(db, w, from, w->row_count);
}

static void apply_delete(struct progress *p)
{
    CHECK(p->delete_next < p->survey->delete_count);
    const struct series_step *d = &p->survey->deletes[p->delete_next++];
    change_capture_delete_step(p->db, d);
    struct version v = versions_copy(&p->db->versions);
    struct tombstones *before = v.tombstones;
    v.tombstones = series_step_hide(d, before, p->index, p->index - 1);
    tombstones_unref(before);
    versions_put(&p->db->versions, v);
}

static void apply_tags(struct progress *p, const struct step *step)
{
    struct tsdb *db = p->db;
    struct series_step change;
    enum err_code code =
        series_step_init(&change, db->versions.current->catalog, step, p->survey->after_gaps, NULL);
    CHECK(code == ERR_OK);
    tag_change_apply_to(db, &change.values, change.keys, change.key_count, p->index);
    series_step_deinit(&change);
}

static void apply_all(struct progress *p, struct bytes body)
{
    struct cursor c = cursor_of(body);
    while (c.size > 0) {
        struct step step;
        enum err_code code = transaction_next_step(&c, &step, NULL);
        CHECK(code == ERR_OK);
        switch (step.kind) {
        case STEP_WRITE:
            apply_write(p, step.body);
            break;
        case STEP_DELETE:
            apply_delete(p);
            break;
        case STEP_SET_TAGS:
            apply_tags(p, &step);
            break;
        case STEP_UPDATE_ROWS:
        case STEP_REMOVE_ROWS:
        case STEP_STAMP:
            PANIC("step kind %d", (int)step.kind);
        }
    }
}

enum err_code transaction_apply(struct tsdb *db, struct bytes body, uint64_t index, uint64_t *rows,
                                struct err *e)
{
    struct survey s = {
        .catalog = db->versions.current->catalog,
        .tombstones = db->versions.current->tombstones,
        .after_gaps = index <= db->gaps_until,
        .batch = &db->batch,
    };
    enum err_code code = survey_all(&s, body, e);
    s.tombstones = NULL; /* the second pass replaces them */
    if (code == ERR_OK && (s.new_series.count > 0 || s.series_size > 0)) {
        code = row_insert_check_room(db, s.new_series.count, s.series_size, e);
    }
    if (code == ERR_OK) {
        struct progress p = {.db = db, .index = index, .survey = &s};
        apply_all(&p, body);
        *rows = s.rows;
    }
    close_survey(&s);
    return code;
}
