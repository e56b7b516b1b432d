/* SPDX-License-Identifier: Apache-2.0 */
/* Detects write conflicts by checking each step of a transaction against the rows, tombstones and
 * tags that changed after its snapshot. */
#include "tsdb/transaction/conflicts.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/mem.h"
#include "proto/cluster_version.h"
#include "tsdb/catalog/active_series.h"
#include "tsdb/catalog/resident_series.h"
#include "tsdb/checkpoint/checkpoint.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/query/row_key.h"
#include "tsdb/store/row_journal.h"
#include "tsdb/transaction/row_compare.h"
#include "tsdb/transaction/series_step.h"
#include "tsdb/transaction/step_walk.h"
#include "tsdb/view.h"

struct search {
    const struct version *version; /* the later state, which the steps are checked against */
    struct step_walk walk;
    uint64_t floor;    /* snapshot index of the steps that name no later snapshot */
    uint64_t snapshot; /* snapshot index of the current step */
    uint64_t index;    /* log index of the later state */
    bool after_gaps;
    bool rule_has_changed;
    bool ignores_writes;            /* a test switch */
    const struct tsdb_view *before; /* NULL when the check runs on the apply lane */
    const struct tsdb_view *now;
    struct row_step rows;
    bool conflicts;
};

/* The series and the time ranges that a step changes. */
struct target {
    const struct table *table;
    const struct series *series; /* the series in the later state; NULL if absent */
    const struct series *former; /* the series in the view 'before'; NULL if absent */
    struct hidden_list times;
    bool inserts;
};

static enum err_code conflict(struct search *s, const struct table *t, const char *what,
                              struct err *e)
{
    s->conflicts = true;
    return err_set(e, ERR_STATE, "a concurrent transaction has changed %s of table \"%s\"", what,
                   t->name);
}

/* Reports a conflict if ts.dedup.rule has changed. The setting affects only replacing tables. */
static enum err_code check_rule(struct search *s, const struct table *t, struct err *e)
{
    if (!s->rule_has_changed || !table_traits(t)->replaces_duplicates) {
        return ERR_OK;
    }
    s->conflicts = true;
    return err_set(e, ERR_STATE, "ts.dedup.rule has changed since the transaction's snapshot");
}

/* On the apply lane, the series that the steps name have woken. */
static enum err_code find_target(const struct search *s, const struct table *t, uint64_t hash,
                                 struct bytes key, struct target *out, struct err *e)
{
    const struct table *former =
        s->before != NULL ? catalog_version(s->before->version->catalog, t) : NULL;
    *out = (struct target){
        .table = t,
        .series =
            series_set_find(s->now != NULL ? view_series_set(s->now, t) : t->series, hash, key),
        .former = former != NULL ? series_set_find(former->series, hash, key) : NULL};
    enum err_code code = ERR_OK;
    if (out->series == NULL && s->now != NULL) {
        code = view_find_series(s->now, t, key, &out->series, e);
    }
    if (code == ERR_OK && out->former == NULL && former != NULL) {
        code = view_find_series(s->before, former, key, &out->former, e);
    }
    return code;
}

/* --- one series --- */

static bool has_new_version(const struct search *s, const struct row_directory *d,
                            struct hidden_list times)
{
    for (size_t i = 0; i < times.count; i++) {
        int64_t from = times.items[i].from;
        const struct row_version *v = NULL;
        while ((v = row_directory_next(d, &from, times.items[i].until, s->index)) != NULL) {
            if (row_version_index(v) > s->snapshot) {
                return true;
            }
        }
    }
    return false;
}

static bool is_written(const struct search *s, const struct memory *m, const struct series *series,
                       struct hidden_list times)
{
    const struct memory_series *rows =
        m == NULL || series == NULL ? NULL : memtable_find(m->tables[series->vgroup], series);
    if (rows != NULL && memory_series_directory(rows) != NULL) {
        return has_new_version(s, memory_series_directory(rows), times);
    }
    for (const struct memory_chunk *c = rows == NULL ? NULL : memory_series_first(rows); c != NULL;
         c = memory_chunk_next(c)) {
        size_t end = memory_chunk_rows(c, s->index);
        for (size_t row = memory_chunk_rows(c, s->snapshot); row < end; row++) {
            int64_t time = memory_chunk_times(c)[row];
            size_t at = hidden_list_find(times, time);
            if (at < times.count && times.items[at].from <= time) {
                return true;
            }
        }
    }
    return false;
}

static bool is_deleted_in(const struct search *s, const struct version *v, const struct target *x,
                          const struct series *series)
{
    const struct recent_deletes wanted = {x->table->id, series == NULL ? 0 : series->id,
                                          s->snapshot, x->times, x->inserts};
    return series != NULL && tombstones_have_recent(v->tombstones, &wanted);
}

/* Whether the later state still has all changes since the view 'before' in memory. A checkpoint
 * drops only memory tables and tombstones that are older than the previous checkpoint. */
static bool remembers_all(const struct search *s)
{
    return s->version->active->generation <= s->before->version->active->generation + 1;
}

static enum err_code check_rows(struct search *s, const struct target *x, struct err *e)
{
    bool changed = (!s->ignores_writes && is_written(s, s->version->active, x->series, x->times)) ||
                   is_deleted_in(s, s->version, x, x->series);
    enum err_code code = ERR_OK;
    if (!changed && s->before != NULL) {
        /* The earlier view's memory also has the first rows of tables that its catalog lacks. */
        const struct series *written = x->former != NULL ? x->former : x->series;
        changed = is_written(s, s->before->version->active, written, x->times) ||
                  is_deleted_in(s, s->before->version, x, x->former) ||
                  is_written(s, s->version->frozen, x->series, x->times) ||
                  (x->former != x->series && is_deleted_in(s, s->version, x, x->former));
    }
    if (!changed && s->before != NULL && !remembers_all(s)) {
        const struct compared_rows rows = {
            x->table, x->times, {s->before, x->former}, {s->now, x->series}};
        code = row_compare(&rows, &changed, e);
    }
    const char *what = table_traits(x->table)->keeps_equal_times
                           ? "rows with the same time and primary tags"
                           : "the same rows";
    return code == ERR_OK && changed ? conflict(s, x->table, what, e) : code;
}

static bool has_new_tags(const struct search *s, const struct target *x)
{
    if (x->series == NULL) {
        return false;
    }
    const struct changed_tags *changed =
        atomic_load_explicit(&x->series->changed, memory_order_acquire);
    return (changed != NULL && changed->index > s->snapshot) ||
           (x->former != NULL &&
            !bytes_equal(series_tags(x->former, s->snapshot), series_tags(x->series, s->index)));
}

/* --- steps --- */

static int compare_places(const void *a, const void *b)
{
    const struct hidden *x = a;
    const struct hidden *y = b;
    if (x->index != y->index) {
        return x->index < y->index ? -1 : 1;
    }
    return x->from < y->from ? -1 : x->from > y->from;
}

static enum err_code check_batch(struct search *s, const struct write_batch *w, bool inserts,
                                 struct err *e)
{
    /* The 'index' field holds the row's series number in the batch. */
    struct hidden *places = mem_array(w->row_count + 1, sizeof *places);
    for (size_t row = 0; row < w->row_count; row++) {
        int64_t time = write_batch_time(w, row);
        places[row] =
            (struct hidden){(uint64_t)(write_batch_series(w, row) - w->series), time, time};
    }
    qsort(places, w->row_count, sizeof *places, compare_places);
    enum err_code code = check_rule(s, w->table, e);
    for (size_t first = 0, end = 0; first < w->row_count && code == ERR_OK; first = end) {
        while (end < w->row_count && places[end].index == places[first].index) {
            end++;
        }
        const struct write_series *series = &w->series[places[first].index];
        struct target x;
        code = find_target(s, w->table, series->hash, series->key, &x, e);
        x.times = (struct hidden_list){places + first, end - first};
        x.inserts = inserts;
        code = code == ERR_OK ? check_rows(s, &x, e) : code;
    }
    mem_free(places);
    return code;
}

static enum err_code check_key(struct search *s, const struct series_step *change, struct bytes key,
                               int64_t last, struct err *e)
{
    struct hidden range = {0, change->first, last};
    struct target x;
    enum err_code code = find_target(s, change->table, series_key_hash(key), key, &x, e);
    if (code != ERR_OK) {
        return code;
    }
    x.times = (struct hidden_list){&range, 1};
    if (change->deletes) {
        return check_rows(s, &x, e);
    }
    return has_new_tags(s, &x) ? conflict(s, change->table, "the tags of the same series", e)
                               : ERR_OK;
}

static bool covers(const struct series_step *change, uint64_t id)
{
    return change->all_series || id_selection_has(&change->ids, id);
}

/* Checking the rows of a series takes only its id, so this reads no ended file. */
static enum err_code check_ended_ids(struct search *s, const struct series_step *change,
                                     const struct ended_file *f, struct err *e)
{
    struct hidden range = {0, change->first, change->last};
    enum err_code code = ERR_OK;
    if (f->head->bounds.time_last < change->first || f->head->bounds.time_first > change->last) {
        return ERR_OK;
    }
    for (struct ended_ids ids = ended_ids_of(f); code == ERR_OK && ended_ids_next(&ids);) {
        const struct series series = {.id = ids.id, .vgroup = ids.vgroup & 7};
        const struct target x = {change->table, &series, &series, {&range, 1}, false};
        code = covers(change, ids.id) ? check_rows(s, &x, e) : ERR_OK;
    }
    return code;
}

/* The woken series follow the first 'active' ones. */
static const struct series *series_in_memory(const struct series_set *set, size_t active, size_t i)
{
    return i < active ? active_series_at(set, i) : series_set_woken(set, i - active)->series;
}

/* The dead ids of a file only grow, so an equal number means the same live ids. */
static bool has_same_file(const struct ended_set *ended, const struct ended_file *f)
{
    for (size_t i = 0; ended != NULL && i < ended->count; i++) {
        if (ended->files[i].head == f->head) {
            return ended->files[i].dead.count == f->dead.count;
        }
    }
    return false;
}

/* A series whose rows were all deleted may be gone from 'set', which is that of the later state. */
static enum err_code check_former_series(struct search *s, const struct series_step *change,
                                         const struct series_set *set, struct err *e)
{
    const struct table *t = catalog_version(s->before->version->catalog, change->table);
    if (t == NULL || t->series == set) {
        return ERR_OK;
    }
    struct hidden range = {0, change->first, change->last};
    const struct ended_set *ended = series_set_ended(t->series);
    const struct resident_series all = resident_series_of(t->series, s->before->index);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < all.count && code == ERR_OK; i++) {
        const struct series *series = resident_series_at(&all, i);
        const struct target x = {change->table, series, series, {&range, 1}, false};
        if (covers(change, series->id) && series_set_find(set, series->hash, series->key) == NULL) {
            code = check_rows(s, &x, e);
        }
    }
    for (size_t i = 0; ended != NULL && i < ended->count && code == ERR_OK; i++) {
        if (!has_same_file(series_set_ended(set), &ended->files[i])) {
            code = check_ended_ids(s, change, &ended->files[i], e);
        }
    }
    return code;
}

static enum err_code check_all_series(struct search *s, const struct series_step *change,
                                      struct err *e)
{
    const struct series_set *set =
        s->now != NULL ? view_series_set(s->now, change->table) : change->table->series;
    const struct ended_set *ended = series_set_ended(set);
    size_t active = active_series_count(set);
    size_t count = active + series_set_woken_count(set, s->index);
    enum err_code code = ERR_OK;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        const struct series *series = series_in_memory(set, active, i);
        if (covers(change, series->id)) {
            code = check_key(s, change, series->key, change->last, e);
        }
    }
    for (size_t i = 0; ended != NULL && i < ended->count && code == ERR_OK; i++) {
        code = check_ended_ids(s, change, &ended->files[i], e);
    }
    return code == ERR_OK && s->before != NULL ? check_former_series(s, change, set, e) : code;
}

/* A rewritten ended file does not tell when its tags changed, so any change in the table counts. */
static enum err_code check_any_tags(struct search *s, const struct table *t, struct err *e)
{
    const struct series_set *set = s->now != NULL ? view_series_set(s->now, t) : t->series;
    return series_set_retagged_index(set) > s->snapshot ? conflict(s, t, "tags", e) : ERR_OK;
}

static enum err_code check_series(struct search *s, const struct step *step, struct err *e)
{
    struct series_step change;
    enum err_code code = series_step_init(&change, s->walk.catalog, step, s->after_gaps, e);
    if (code != ERR_OK) {
        return code;
    }
    code = check_rule(s, change.table, e);

    bool truncates = change.first == INT64_MIN && change.last == INT64_MAX;
    if (code == ERR_OK && change.all_series && !truncates) {
        code = check_all_series(s, &change, e);
    } else if (code == ERR_OK && change.ids.run_count > 0) {
        code =
            change.deletes ? check_all_series(s, &change, e) : check_any_tags(s, change.table, e);
    }
    size_t count = change.all_series ? 0 : change.key_count;
    for (size_t i = 0; i < count && code == ERR_OK; i++) {
        code = check_key(s, &change, change.keys[i], change.lasts[i], e);
    }
    series_step_deinit(&change);
    return code;
}

static bool may_inserts_conflict(const struct table *t)
{
    bool may = table_traits(t)->replaces_duplicates;
    for (size_t i = 0; i < t->declared.constraint_count && !may; i++) {
        may = key_is_series_and_time(t, &t->declared.constraints[i]);
    }
    return may;
}

static enum err_code check_write(struct search *s, const struct step *step, struct err *e)
{
    s->rows.old.after_gaps = s->after_gaps;
    enum err_code code = write_batch_read(&s->rows.old, s->walk.catalog, step->body, e);
    return code == ERR_OK && may_inserts_conflict(s->rows.old.table)
               ? check_batch(s, &s->rows.old, true, e)
               : code;
}

static enum err_code check_row_change(struct search *s, const struct step *step, struct err *e)
{
    enum err_code code = row_step_read(&s->rows, s->walk.catalog, step, s->after_gaps, e);
    return code == ERR_OK ? check_batch(s, &s->rows.old, false, e) : code;
}

typedef enum err_code step_check(struct search *s, const struct step *step, struct err *e);
#define CONFLICTS(kind, number, version, form, action, rights, survey, check, ...) [kind] = (check),
static step_check *const checks[] = {STEP_LIST(CONFLICTS)};

static enum err_code check_steps(struct search *s, struct bytes steps, struct err *e)
{
    struct cursor c = cursor_of(steps);
    enum err_code code = ERR_OK;
    s->walk.is_lenient = true;
    while (code == ERR_OK && c.size > 0) {
        struct step step;
        code = step_walk_next(&s->walk, &c, &step, e);
        s->snapshot = s->walk.basis.snapshot > s->floor ? s->walk.basis.snapshot : s->floor;
        if (code == ERR_OK && checks[step.kind] != NULL) {
            code = checks[step.kind](s, &step, e);
        }
    }
    row_step_deinit(&s->rows);
    step_walk_end(&s->walk);
    return code;
}

enum err_code conflicts_check(const struct tsdb *db, struct bytes steps, uint64_t snapshot,
                              uint64_t index, struct err *e)
{
    uint64_t checkpoint = db_last_checkpoint(db);
    if (snapshot < checkpoint || snapshot >= index) {
        return err_set(e, ERR_STATE,
                       "snapshot %" PRIu64 " does not lie between checkpoint %" PRIu64
                       " and the commit",
                       snapshot, checkpoint);
    }
    struct search s = {.version = db->versions.current,
                       .walk = step_walk_begin(db->versions.current->catalog, NULL, index),
                       .floor = snapshot,
                       .index = index,
                       .after_gaps = index <= db->gaps_until,
                       .ignores_writes = db_is_weakened(db, TSDB_WEAKEN_TIME_CONFLICTS)};
    enum err_code code = check_steps(&s, steps, e);
    return code == ERR_OK && catalog_cluster_version(s.version->catalog) >= CLUSTER_VERSION_6
               ? conflicts_check_retagged(s.version->catalog, steps, snapshot, index, e)
               : code;
}

bool conflicts_outdate_recall(const struct tsdb *db, const struct recall_step *recall,
                              uint64_t index)
{
    const struct search s = {
        .version = db->versions.current, .snapshot = recall->snapshot, .index = index};
    /* A replay of a log with lost entries creates recall steps whose snapshot is the index being
     * applied (tsdb/apply/gap_recall.h). */
    uint64_t snapshot_max = db->gap_recall != NULL ? index : index - 1;
    bool is_outdated = recall->snapshot < db_last_checkpoint(db) || recall->snapshot > snapshot_max;
    for (size_t i = 0; i < recall->batch.series_count && !is_outdated; i++) {
        const struct target x = {.table = recall->batch.table,
                                 .series = recall->batch.series[i].series,
                                 .times = recall->ranges[i]};
        is_outdated = is_written(&s, s.version->active, x.series, x.times) ||
                      is_deleted_in(&s, s.version, &x, x.series);
    }
    return is_outdated;
}

enum err_code conflicts_check_between(const struct conflict_search *q, bool *conflicts,
                                      struct err *e)
{
    const struct tsdb_view *before = q->before;
    const struct tsdb_view *now = q->now;
    const struct catalog *catalog = q->catalog != NULL ? q->catalog : now->version->catalog;
    /* The dedup rule changes only at a checkpoint, so conflicts_check() never sees two different
     * rules. */
    bool rule_has_changed = memtable_rule(before->version->active->tables[0]) !=
                            memtable_rule(now->version->active->tables[0]);
    struct search s = {.version = now->version,
                       .walk = step_walk_begin(catalog, NULL, now->index),
                       .floor = q->snapshot != 0 ? q->snapshot : before->index,
                       .index = now->index,
                       .rule_has_changed = rule_has_changed,
                       .before = before,
                       .now = now};
    enum err_code code = check_steps(&s, q->steps, e);
    *conflicts = s.conflicts;
    return code;
}

bool conflicts_span_checkpoint(const struct tsdb_view *before, const struct tsdb_view *now)
{
    return before->version->active != now->version->active;
}
