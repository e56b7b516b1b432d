/* SPDX-License-Identifier: Apache-2.0 */
/* The read-only first pass over a transaction. It validates each step, checks the limits, and
 * records which of the written rows later steps delete. */
#include "tsdb/transaction/transaction_survey.h"

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/apply/future_rows.h"
#include "tsdb/catalog/catalog_lists.h"
#include "tsdb/catalog/references.h"
#include "tsdb/rollup/rollup_apply.h"
#include "tsdb/rollup/rollup_store.h"
#include "tsdb/state/db.h"
#include "tsdb/store/memtable.h"
#include "tsdb/transaction/cold_overlap.h"
#include "tsdb/transaction/conflicts.h"

/* First provisional id, in later_tombstones, for series that the transaction creates. Real series
 * never get ids this high. */
#define NEW_ID_FIRST (UINT64_C(1) << 62)

struct new_series {
    uint64_t table_id;
    struct bytes key;
    uint64_t id;
};

struct database_growth {
    struct bytes database;
    uint64_t series_count;
    struct database_growth *next;
};

void transaction_survey_deinit(struct transaction_survey *s)
{
    step_walk_end(&s->walk);
    row_step_deinit(&s->changed);
    row_tombstones_unref(s->later_tombstones);
    for (size_t i = 0; i < s->recall_count; i++) {
        recall_step_deinit(&s->recalls[i]);
    }
    mem_free(s->recalls);
    row_tombstones_unref(s->recalled);
    mem_free(s->table_deletes);
    index_map_deinit(&s->new_series);
    arena_deinit(&s->arena);
}

/* --- series --- */

static bool is_same_series(const void *item, const void *key)
{
    const struct new_series *a = item;
    const struct new_series *b = key;
    return a->table_id == b->table_id && bytes_equal(a->key, b->key);
}

/* Returns the real or provisional id of a series, or 0. A new series keeps its provisional id here
 * even after the second pass has created it. */
static uint64_t id_of(const struct transaction_survey *s, const struct table *t, uint64_t hash,
                      struct bytes key)
{
    const struct new_series wanted = {t->id, key, 0};
    const struct new_series *added = index_map_find(&s->new_series, hash, is_same_series, &wanted);
    if (added != NULL) {
        return added->id;
    }
    const struct series *found = series_set_find(t->series, hash, key);
    return found != NULL ? found->id : 0;
}

static uint64_t resolve(void *survey, const struct table *t, uint64_t hash, struct bytes key)
{
    return id_of(survey, t, hash, key);
}

static void survey_series(struct transaction_survey *s, const struct table *t,
                          const struct write_series *w)
{
    s->load.vgroups |= UINT64_C(1) << vgroup_number(series_set_vgroup(t->series, w->hash));
    if (id_of(s, t, w->hash, w->key) != 0) {
        return;
    }
    struct new_series *added = arena_take(&s->arena, sizeof *added);
    *added = (struct new_series){t->id, arena_copy(&s->arena, w->key),
                                 NEW_ID_FIRST + s->new_series.count};
    index_map_put(&s->new_series, w->hash, added);
    if (table_counts_series(t)) {
        s->series_count++;
        s->series_size += w->key.size + w->tags.size;
    }
}

/* The series that a rewrite copies do not count, because they replace those of the old table. */
static void add_growth(struct transaction_survey *s, struct bytes database, uint64_t count)
{
    if (count == 0 || s->walk.basis.copies) {
        return;
    }
    struct database_growth *g = s->growth;
    while (g != NULL && !bytes_equal(g->database, database)) {
        g = g->next;
    }
    if (g == NULL) {
        g = arena_take(&s->arena, sizeof *g);
        *g = (struct database_growth){arena_copy(&s->arena, database), 0, s->growth};
        s->growth = g;
    }
    g->series_count += count;
}

static enum err_code check_quotas(const struct transaction_survey *s, struct err *e)
{
    enum err_code code = ERR_OK;
    for (const struct database_growth *g = s->growth; s->db != NULL && code == ERR_OK && g != NULL;
         g = g->next) {
        code = db_check_series_quota(s->db, s->walk.catalog, g->database, g->series_count,
                                     s->walk.index, e);
    }
    return code;
}

/* --- steps --- */

static enum err_code survey_batch(struct transaction_survey *s, const struct write_batch *w,
                                  struct err *e)
{
    uint64_t before = s->series_count;
    for (size_t i = 0; i < w->series_count; i++) {
        if (w->series[i].used) {
            survey_series(s, w->table, &w->series[i]);
        }
    }
    add_growth(s, bytes_str(w->table->database), s->series_count - before);
    s->load.memory_size += write_batch_memory(w);
    if (s->load.memory_size > TRANSACTION_MEMORY_SIZE_MAX) {
        return err_set(e, ERR_RANGE,
                       "the rows of the transaction take more than %d MiB of memory: commit "
                       "them in several transactions",
                       TRANSACTION_MEMORY_SIZE_MAX / LIMIT_MIB);
    }
    return ERR_OK;
}

static enum err_code survey_rows(struct transaction_survey *s, const struct write_batch *w,
                                 struct err *e)
{
    s->rows += w->row_count;
    return survey_batch(s, w, e);
}

static bool has_stored(const struct transaction_survey *s)
{
    return s->rows > 0 || s->recall_count > 0;
}

static void add_later_tombstones(struct transaction_survey *s, struct row_tombstones_draft *draft)
{
    struct row_tombstones *before = s->later_tombstones;
    s->later_tombstones = row_tombstones_with(before, draft, s->step_number);
    row_tombstones_unref(before);
}

bool transaction_survey_needs_tombstones(const struct transaction_survey *s, const struct table *t)
{
    return memtable_rule_for(t, s->rule) != DEDUP_OVERRIDE;
}

static enum err_code survey_row_change(struct transaction_survey *s, const struct step *step,
                                       struct err *e)
{
    struct row_step *change = &s->changed;
    enum err_code code = row_step_read(change, s->walk.catalog, step, s->after_gaps, e);
    if (code == ERR_OK) {
        code = step_walk_admit(&s->walk, change->old.table, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (!change->updates || transaction_survey_needs_tombstones(s, change->old.table)) {
        s->tombstone_count += change->old.row_count;
    }
    if (has_stored(s)) {
        struct row_tombstones_draft draft = {0};
        row_step_draft(change, resolve, s, &draft);
        add_later_tombstones(s, &draft);
    }
    return change->updates ? survey_rows(s, &change->new, e) : ERR_OK;
}

static enum err_code add_table_delete(struct transaction_survey *s,
                                      const struct series_step *change, struct err *e)
{
    if (s->table_delete_count == TRANSACTION_DELETES_MAX) {
        return err_set(e, ERR_RANGE, "a transaction may have at most %d deletes of all series",
                       TRANSACTION_DELETES_MAX);
    }
    s->table_deletes = mem_grow(s->table_deletes, &s->table_delete_capacity,
                                s->table_delete_count + 1, sizeof *s->table_deletes);
    size_t size = change->ids.run_count * sizeof *change->ids.runs;
    s->table_deletes[s->table_delete_count++] = (struct table_delete){
        change->table->id,
        {s->step_number, change->first, change->last},
        size > 0 ? memcpy(arena_take(&s->arena, size), change->ids.runs, size) : NULL,
        change->ids.run_count};
    return ERR_OK;
}

static enum err_code survey_ids(struct transaction_survey *s, const struct series_step *change,
                                struct err *e)
{
    bool may_have_shifted = s->db != NULL && s->after_gaps && /* rule Y11 */
                            !ended_is_weakened(s->db->weaken, ENDED_WEAKEN_DIGESTS);
    enum err_code code =
        may_have_shifted
            ? id_selection_verify(&change->ids, s->db->versions.current, change->table, e)
            : ERR_OK;
    if (code != ERR_OK) {
        return code;
    }
    if (change->deletes) {
        return add_table_delete(s, change, e);
    }
    /* The manifest holds the change, and the leader keeps an eighth of its limit free. */
    s->retag_size += id_selection_retag_size(&change->ids);
    return s->retag_size <= LIMIT_MANIFEST_SIZE_MAX / 10
               ? ERR_OK
               : err_set(e, ERR_RANGE,
                         "the new tags of the transaction take more than %d MiB: commit "
                         "the changes in several transactions",
                         LIMIT_MANIFEST_SIZE_MAX / 10 / LIMIT_MIB);
}

static enum err_code survey_series_change(struct transaction_survey *s, const struct step *step,
                                          struct err *e)
{
    struct series_step change;
    enum err_code code = series_step_init(&change, s->walk.catalog, step, s->after_gaps, e);
    if (code != ERR_OK) {
        return code;
    }
    code = step_walk_admit(&s->walk, change.table, e);
    if (change.ids.run_count > 0) {
        code = code == ERR_OK ? survey_ids(s, &change, e) : code;
    } else if (!change.deletes) {
        s->series_size += change.key_count * tag_values_size(&change.values);
    } else if (change.all_series) {
        if (code == ERR_OK) {
            code = add_table_delete(s, &change, e);
        }
    } else {
        s->tombstone_count += change.key_count;
    }
    if (change.deletes && has_stored(s)) {
        struct row_tombstones_draft draft = {0};
        series_step_draft(&change, resolve, s, &draft);
        add_later_tombstones(s, &draft);
    }
    series_step_deinit(&change);
    return code;
}

static enum err_code survey_reservations(struct transaction_survey *s, const struct step *step,
                                         struct err *e)
{
    struct reservations_step keys;
    enum err_code code = reservations_step_read(step->body, &keys, e);
    if (code != ERR_OK || s->reservations == NULL) {
        return code;
    }
    if (keys.checked < s->checkpoint_index || keys.checked >= s->walk.index) {
        return err_set(e, ERR_STATE, "the constraints were checked before the last checkpoint");
    }
    return !s->ignores_rivals && reservations_are_contested(s->reservations, &keys)
               ? err_set(e, ERR_STATE, "a concurrent transaction has changed the same keys")
               : ERR_OK;
}

/* Whether writes must still be checked for overlap with cold parts. The checks stop at the first
 * overlap. */
static bool looks_at_cold_parts(const struct transaction_survey *s)
{
    return s->db != NULL && s->cold.code == ERR_OK && db_refuses_cold_writes(s->db);
}

static enum err_code survey_recall(struct transaction_survey *s, const struct step *step,
                                   struct err *e)
{
    if (s->step_number != s->recall_count + 1) {
        return err_set(e, ERR_INVALID, "a recall of cold rows follows another kind of step");
    }
    s->recalls = mem_grow(s->recalls, &s->recall_capacity, s->step_number, sizeof *s->recalls);
    struct recall_step *recall = &s->recalls[s->recall_count++];
    enum err_code code = recall_step_read(recall, s->walk.catalog, step->body, e);
    if (code == ERR_INVALID) {
        return code;
    }
    if (code != ERR_OK ||
        (s->db != NULL && conflicts_outdate_recall(s->db, recall, s->walk.index))) {
        recall_step_deinit(recall);
        if (looks_at_cold_parts(s)) {
            (void)err_set(&s->cold, ERR_UNAVAILABLE,
                          "the old rows that the write needs changed while they were read from the "
                          "object store, or a checkpoint began; retry");
        }
        return ERR_OK;
    }
    struct row_tombstones_draft draft = {0};
    struct row_tombstones *before = s->recalled;
    recall_step_draft(recall, &draft);
    s->tombstone_count += draft.count;
    s->recalled = row_tombstones_with(before, &draft, s->walk.index);
    row_tombstones_unref(before);
    return survey_batch(s, &recall->batch, e);
}

static enum err_code survey_write(struct transaction_survey *s, const struct step *step,
                                  struct err *e)
{
    struct write_batch *w = s->parsed != NULL ? s->parsed : s->batch;
    s->batch->after_gaps = s->after_gaps;
    enum err_code code =
        s->parsed != NULL ? ERR_OK : write_batch_read(w, s->walk.catalog, step->body, e);
    if (code == ERR_OK) {
        code = step_walk_admit(&s->walk, w->table, e);
    }
    if (code == ERR_OK && s->db != NULL && !s->after_gaps && !s->walk.basis.copies) {
        code = future_rows_check(s->db, w, e);
    }
    if (code == ERR_OK && looks_at_cold_parts(s)) {
        (void)!cold_overlap_check(s->db->versions.current, w, s->recalled, &s->cold);
    }
    return code == ERR_OK ? survey_rows(s, w, e) : code;
}

/* Whether the buckets go to the hidden copy of a view, whose table is being rewritten. */
static bool copies_buckets(const struct catalog *c, struct bytes change)
{
    struct command_object o =
        command_object(&(struct command){.kind = COMMAND_ROLLUP, .body = change});
    struct table *view = NULL;
    return catalog_cluster_version(c) >= CLUSTER_VERSION_6 &&
           catalog_find(c, o.database, o.table, &view, NULL) == ERR_OK && view->declared.is_filling;
}

static enum err_code survey_definition(struct transaction_survey *s, const struct step *step,
                                       struct err *e)
{
    struct definition_step d;
    enum err_code code = definition_step_read(step->body, &d, e);
    if (code != ERR_OK || d.command != COMMAND_ROLLUP) {
        return code;
    }
    uint64_t before = s->series_count;
    code = rollup_check_change(s->walk.catalog, d.body, &s->series_count, &s->series_size, e);
    if (!copies_buckets(s->walk.catalog, d.body)) {
        add_growth(s, d.database, s->series_count - before);
    }
    return code == ERR_OK && s->db != NULL
               ? rollup_check_freeze(s->db->versions.current->rollups, d.body, e)
               : code;
}

static enum err_code survey_stamp(struct transaction_survey *s, const struct step *step,
                                  struct err *e)
{
    return transaction_read_stamp(step->body, &s->stamp, e);
}

typedef enum err_code step_survey(struct transaction_survey *s, const struct step *step,
                                  struct err *e);
#define SURVEY(kind, number, version, form, action, rights, survey, ...) [kind] = (survey),
static step_survey *const surveys[] = {STEP_LIST(SURVEY)};

/* Only a view with ended series takes tombstones of its own (rollup_store.h). */
static bool has_ended_twins(const struct catalog *c)
{
    for (size_t i = 0; i < catalog_list_count(c, CATALOG_ROLLUPS); i++) {
        if (series_set_ended(catalog_list_at(c, CATALOG_ROLLUPS, i)->series) != NULL) {
            return true;
        }
    }
    return false;
}

enum err_code transaction_survey_run(struct transaction_survey *s, struct bytes body, struct err *e)
{
    struct cursor c = cursor_of(body);
    enum err_code code = ERR_OK;
    for (s->step_number = 1; code == ERR_OK && c.size > 0; s->step_number++) {
        struct step step;
        code = step_walk_next(&s->walk, &c, &step, e);
        if (code == ERR_OK && surveys[step.kind] != NULL) {
            code = surveys[step.kind](s, &step, e);
        }
        if (code == ERR_OK && s->stamp.begins && s->step_number > 1) {
            code = err_set(e, ERR_INVALID, "a transaction that only reserves an id has steps");
        }
        if (code == ERR_OK && s->tombstone_count > ROW_TOMBSTONES_MAX) {
            code = err_set(e, ERR_RANGE,
                           "a transaction may delete at most %d single rows: commit the changes "
                           "in several transactions",
                           ROW_TOMBSTONES_MAX);
        }
    }
    size_t tombstone_count = s->table_delete_count + s->walk.lost_floor_count;
    if (code == ERR_OK && tombstone_count > LIMIT_TOMBSTONES - STORE_TOMBSTONES_MAX &&
        has_ended_twins(s->walk.catalog)) {
        code = err_set(e, ERR_RANGE,
                       "a transaction may have at most %d range deletes and longer retentions: "
                       "commit the changes in several transactions",
                       LIMIT_TOMBSTONES - STORE_TOMBSTONES_MAX);
    }
    if (code == ERR_OK && tombstone_count > 0) {
        code = tombstones_check_room(s->tombstones, tombstone_count, e);
    }
    if (code == ERR_OK && s->walk.has_definitions) {
        code = references_check(s->walk.catalog, e);
    }
    if (code == ERR_OK) {
        code = check_quotas(s, e);
    }
    return code == ERR_OK ? tombstones_check_rows(s->tombstones, s->tombstone_count, e) : code;
}

/* --- rows that later steps delete --- */

static bool is_in_table_delete(const struct transaction_survey *s, const struct table *t,
                               const struct write_series *series, uint64_t step, int64_t time)
{
    for (size_t i = s->table_delete_count; i > 0 && s->table_deletes[i - 1].rows.index > step;
         i--) {
        const struct table_delete *d = &s->table_deletes[i - 1];
        if (d->table_id == t->id && time >= d->rows.from && time <= d->rows.until &&
            (d->runs == NULL ||
             series_runs_find(d->runs, d->run_count, id_of(s, t, series->hash, series->key)) !=
                 SIZE_MAX)) {
            return true;
        }
    }
    return false;
}

size_t transaction_survey_run_end(const struct transaction_survey *s, const struct write_batch *w,
                                  uint64_t step, size_t from, bool *deleted)
{
    const struct write_series *marked = NULL;
    struct series_tombstones tombstones = {.count = 0};
    *deleted = false;
    if (s->later_tombstones == NULL && s->table_delete_count == 0) {
        return w->row_count;
    }
    size_t row = from;
    for (; row < w->row_count; row++) {
        const struct write_series *series = write_batch_series(w, row);
        int64_t time = write_batch_time(w, row);
        if ((row == from || series != marked) && s->later_tombstones != NULL) {
            marked = series;
            row_tombstones_find(s->later_tombstones, id_of(s, w->table, series->hash, series->key),
                                &tombstones);
        }
        bool is_deleted = series_tombstones_touch(&tombstones, step, time, time) ||
                          is_in_table_delete(s, w->table, series, step, time);
        if (row > from && is_deleted != *deleted) {
            break;
        }
        *deleted = is_deleted;
    }
    return row;
}
