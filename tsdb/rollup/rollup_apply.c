/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the log commands of materialized views: advancing watermarks, storing refreshed buckets,
 * and user requests such as deleting or loading buckets. */
#include "tsdb/rollup/rollup_apply.h"

#include "base/check.h"
#include "base/mem.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/log/v1/log.fields.h"
#include "proto/wire_message.h"
#include "tsdb/apply/observers.h"
#include "tsdb/apply/row_insert.h"
#include "tsdb/catalog/time_unit.h"
#include "tsdb/rollup/history_hooks.h"
#include "tsdb/rollup/late_marks.h"
#include "tsdb/rollup/rollup_export.h"
#include "tsdb/rollup/rollup_hooks.h"
#include "tsdb/rollup/rollup_refresh.h"
#include "tsdb/rollup/rollup_state.h"
#include "tsdb/rollup/rollup_store.h"
#include "tsdb/rollup/rollup_twins.h"
#include "tsdb/rollup/rollup_words.h"

/* --- the watermark --- */

int64_t rollup_watermark_at(const struct table *view, uint64_t time_ms)
{
    const struct rollup_definition *d = &view->declared.rollup;
    const struct bucket_scale scale = {d->width, d->origin};
    if (!rollup_has_clock(d)) {
        return rollup_round_down(&scale, INT64_MAX);
    }
    if (time_ms < ROLLUP_GRACE_MS ||
        time_ms > (uint64_t)(INT64_MAX / table_units_per_ms(view->store))) {
        return INT64_MIN;
    }
    return rollup_round_down(&scale,
                             rollup_time_at(view->store, (int64_t)(time_ms - ROLLUP_GRACE_MS)));
}

enum err_code rollup_apply_advance(struct tsdb *db, struct bytes body, uint64_t index,
                                   struct err *e)
{
    uint64_t time_ms = 0;
    if (!wire_read_one(body, wire_to_uint(PB_ROLLUP_ADVANCE_TIME_MS, &time_ms))) {
        return err_set(e, ERR_INVALID, "the time of the watermarks is malformed");
    }
    struct version v = versions_copy(&db->versions);
    rollups_set_time(&v.rollups, time_ms);
    for (size_t i = 0; i < rollups_count(v.rollups); i++) {
        uint64_t id = v.rollups->items[i]->id;
        int64_t watermark = rollup_watermark_at(catalog_table_of_id(v.catalog, id), time_ms);
        if (watermark <= v.rollups->items[i]->watermark) {
            continue;
        }
        struct rollup_state *s = rollups_edit(&v.rollups, id);
        struct rollup_mark mark = rollup_mark_of_all(db, index, s->watermark, watermark - 1);
        mark.kind = s->watermark == s->frozen ? MARK_FILL : MARK_CHANGE;
        s->watermark = watermark;
        if (!db_is_weakened(db, TSDB_WEAKEN_ROLLUP_ADVANCE)) {
            rollups_mark(&v.rollups, id, mark);
        }
    }
    versions_put(&db->versions, v);
    return ERR_OK;
}

/* --- a refresh --- */

static bool has_valid_runs(const struct table *view, struct bytes series)
{
    struct cursor in = cursor_of(series);
    while (in.size > 0 && !in.bad) {
        (void)cursor_blob(&in);
        in.bad = !rollup_run_is_valid(&view->declared.rollup, cursor_blob(&in)) || in.bad;
    }
    return !in.bad;
}

/* Stores the refreshed buckets that are still dirty. The others may have been frozen since they
 * were computed. A removed series is skipped, because it had no rows and no buckets left. */
static void put_runs(struct store_change *c, const struct rollup_state *s, struct bytes series)
{
    const struct table *source =
        catalog_table_of_id(c->db->versions.current->catalog, s->source_id);
    struct dirty_times dirty;
    dirty_times_init(&dirty, &s->marks);
    struct time_range unfrozen = {s->frozen, INT64_MAX};
    for (struct cursor in = cursor_of(series); in.size > 0;) {
        struct bytes key = cursor_blob(&in);
        struct bytes run = cursor_blob(&in);
        const struct series *found = series_set_find(source->series, series_key_hash(key), key);
        if (found != NULL) {
            store_change_put_run(c, found, run,
                                 db_is_weakened(c->db, TSDB_WEAKEN_ROLLUP_ORDER)
                                     ? &(struct time_ranges){&unfrozen, 1, 1}
                                     : dirty_times_of(&dirty, found->id));
        }
    }
    dirty_times_deinit(&dirty);
}

static void carry_out(struct tsdb *db, const struct rollup_refresh *r, const struct table *view,
                      const struct rollup_coverage *gaps, uint64_t index)
{
    const struct rollup_state *s = rollups_find(db->versions.current->rollups, view->id);
    struct store_change c = {.db = db, .view = view, .index = index};
    put_runs(&c, s, r->series);
    struct version v = versions_copy(&db->versions);
    store_change_end(&c, &v);
    for (size_t i = 0; i < s->marks.count; i++) {
        const struct rollup_mark *m = &s->marks.items[i];
        if (m->kind == MARK_THAW) {
            rollups_mark_stacked(&v.rollups, view->id,
                                 rollup_mark_of_all(db, index, m->first, m->last));
        }
    }
    for (size_t i = 0; i < gaps->count; i++) {
        rollup_coverage_add(&rollups_edit(&v.rollups, view->id)->coverage, gaps->gaps[i]);
    }
    rollup_marks_clear(&rollups_edit(&v.rollups, view->id)->marks, &r->slice,
                       db_is_weakened(db, TSDB_WEAKEN_ROLLUP_CLEARING) ? index : r->index);
    versions_put(&db->versions, v);
}

enum err_code rollup_apply_refresh(const struct effect_context *context, struct bytes body,
                                   struct err *e)
{
    struct tsdb *db = context->db;
    uint64_t index = context->index;
    struct rollup_refresh r;
    enum err_code code = rollup_refresh_read(body, &r, e);
    if (code != ERR_OK) {
        return code;
    }
    const struct version *now = db->versions.current;
    const struct rollup_state *s = rollups_find(now->rollups, r.view_id);
    if (s == NULL) {
        return err_set(e, ERR_STATE, "the materialized view was dropped");
    }
    if (r.index < s->refresh_index && !db_is_weakened(db, TSDB_WEAKEN_ROLLUP_ORDER)) {
        return err_set(e, ERR_STATE, "another refresh has overtaken this one");
    }
    /* After a gap in the log, refuse the refresh. Its dirty marks stay and delay expiry, so the
     * buckets are recomputed from the surviving rows. */
    if (index <= db->gaps_until) {
        return err_set(e, ERR_STATE, "the refresh may have read entries that are lost");
    }
    const struct table *view = catalog_table_of_id(now->catalog, r.view_id);
    struct rollup_coverage gaps = {0};
    struct cursor in = cursor_of(r.gaps);
    if (in.size > 0 && catalog_cluster_version(now->catalog) >= CLUSTER_VERSION_6) {
        rollup_coverage_decode(&in, &gaps);
    }
    if (!cursor_done(&in) || !has_valid_runs(view, r.series)) {
        rollup_coverage_deinit(&gaps);
        return err_set(e, ERR_INVALID, "the buckets of a refresh are malformed");
    }
    carry_out(db, &r, view, &gaps, index);
    rollup_coverage_deinit(&gaps);
    observers_announce(context, &(struct effect){.kind = EFFECT_REFRESH, .table = view});
    return ERR_OK;
}

/* --- changes that a user requests --- */

/* A ROLLUP command, resolved against a catalog. */
struct request {
    struct rollup_change change;
    struct bytes body;
    struct table *view;
    struct table *source;
};

static enum err_code read_request(const struct catalog *catalog, struct bytes body,
                                  struct request *r, struct err *e)
{
    r->body = body;
    enum err_code code = rollup_change_read(body, &r->change, e);
    if (code == ERR_OK && r->change.action == ROLLUP_KEEP &&
        catalog_cluster_version(catalog) < CLUSTER_VERSION_4) {
        code = cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_4, "keeping buckets");
    }
    if (code == ERR_OK && r->change.action == ROLLUP_DISCARD &&
        catalog_cluster_version(catalog) < CLUSTER_VERSION_5) {
        code = cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_5, "discarding buckets");
    }
    if (code == ERR_OK && r->change.action == ROLLUP_UNFREEZE &&
        catalog_cluster_version(catalog) < CLUSTER_VERSION_5) {
        code = cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_5, "unfreezing buckets");
    }
    if (code == ERR_OK) {
        code = catalog_find(catalog, r->change.database, r->change.view, &r->view, e);
    }
    if (code == ERR_OK) {
        code = table_need_id(r->view, r->change.view_id, false, e);
    }
    if (code != ERR_OK) {
        return code;
    }
    if (rollup_action_absorbs(r->change.action)) {
        r->source = r->view;
        return catalog_cluster_version(catalog) >= CLUSTER_VERSION_6
                   ? ERR_OK
                   : cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_6,
                                            "absorbing late rows");
    }
    if (!table_is_rollup(r->view)) {
        return err_set(e, ERR_INVALID, "\"%s\" is not a materialized view", r->view->name);
    }
    r->source = catalog_table_of_id(catalog, r->view->declared.rollup.source_id);
    return rollup_check_references(catalog, r->view, e);
}

static enum err_code check_gaps(const struct catalog *catalog, const struct request *r,
                                struct err *e)
{
    bool covers = r->change.action == ROLLUP_COVER;
    bool takes_gaps =
        (covers || r->change.action == ROLLUP_LOAD) && !table_has_counted_time(r->source);
    struct cursor in = cursor_of(r->body);
    for (struct bytes record; rollup_change_next_gap(&in, &record); covers = true) {
        if (!takes_gaps || !rollup_gap_record_is_valid(record)) {
            return err_set(e, ERR_INVALID, "a record of a gap in the buckets is malformed");
        }
    }
    return covers && catalog_cluster_version(catalog) < CLUSTER_VERSION_6
               ? cluster_version_refuse(e, ERR_INVALID, CLUSTER_VERSION_6, "history with gaps")
               : ERR_OK;
}

/* load() creates no series for a record whose bucket is the last possible one and is not frozen.
 * RESTORE moves the boundary with such a record. Older releases count it against the limits. */
static bool is_only_boundary(const struct catalog *catalog, const struct request *r,
                             const struct rollup_record *record)
{
    const struct rollup_definition *d = &r->view->declared.rollup;
    int64_t last = rollup_round_down(&(struct bucket_scale){d->width, d->origin}, INT64_MAX);
    return r->change.action == ROLLUP_LOAD && record->start == last && record->frozen <= last &&
           catalog_cluster_version(catalog) >= CLUSTER_VERSION_6;
}

enum err_code rollup_check_change(const struct catalog *catalog, struct bytes body,
                                  uint64_t *series_count, uint64_t *series_size, struct err *e)
{
    struct request r;
    enum err_code code = read_request(catalog, body, &r, e);
    if (code != ERR_OK || rollup_action_absorbs(r.change.action)) {
        return code;
    }
    /* Refuse changes to a closed view. A table rewrite is copying its frozen buckets and would miss
     * them. */
    if (!r.view->declared.is_filling && r.change.action != ROLLUP_AWAIT) {
        code = table_need_open(table_is_history(r.view) ? r.source : r.view, e);
    }
    struct rollup_record record = {0};
    struct cursor in = cursor_of(body);
    for (struct bytes encoded; code == ERR_OK && rollup_change_next_record(&in, &encoded);) {
        code = rollup_record_read(&record, r.view, r.source, encoded, e);
        if (code == ERR_OK && record.lacking != NULL &&
            catalog_cluster_version(catalog) < CLUSTER_VERSION_4) {
            code = err_set(e, ERR_INVALID, "exported buckets lack the tag \"%s\"", record.lacking);
        }
        struct bytes key = buf_bytes(&record.key);
        if (code == ERR_OK && !is_only_boundary(catalog, &r, &record) &&
            series_set_find(r.source->series, series_key_hash(key), key) == NULL) {
            (*series_count)++;
            *series_size += key.size + record.tags.size;
        }
    }
    rollup_record_deinit(&record);
    return code == ERR_OK ? check_gaps(catalog, &r, e) : code;
}

enum err_code rollup_check_freeze(const struct rollups *all, struct bytes body, struct err *e)
{
    struct rollup_change change;
    enum err_code code = rollup_change_read(body, &change, e);
    if (code != ERR_OK || change.action != ROLLUP_FREEZE) {
        return code;
    }
    const struct rollup_state *s = rollups_find(all, change.view_id);
    return s != NULL && rollup_can_freeze(s, change.last)
               ? ERR_OK
               : err_set(e, ERR_STATE, "a materialized view has not stored all buckets to freeze");
}

/* Closes the gaps of buckets that are computed again. A stacked view may have frozen their old
 * content, and a view that is younger than the history still lacks its rows. */
static void close_recomputed(struct rollups **all, const struct table *view,
                             struct time_range times)
{
    const struct rollup_state *s = NULL;
    for (size_t at = 0;
         (s = rollups_next_of(*all, view->declared.rollup.source_id, &at)) != NULL;) {
        if (s->frozen > times.first && rollups_is_stacked_on(*all, s, view->id)) {
            times.first = s->frozen;
        }
    }
    rollup_coverage_close(
        &rollups_edit(all, view->id)->coverage,
        (struct rollup_gap){.cause = table_is_history(view) ? GAP_ANY_CAUSE : GAP_RESTORED,
                            .times = times});
}

static void thaw(const struct request *r, struct store_change *c, struct rollups **all)
{
    struct rollup_state *s = rollups_edit(all, r->view->id);
    int64_t first = r->change.first > r->view->time_floor ? r->change.first : r->view->time_floor;
    int64_t end =
        r->change.last < s->frozen ? rollup_round_down(&s->scale, r->change.last + 1) : s->frozen;
    first = rollup_round_up(&s->scale, first);
    if (first < end) {
        struct rollup_mark mark = rollup_mark_of_all(c->db, c->index, first, end - 1);
        rollups_mark_stacked(all, r->view->id, mark);
        mark.kind = MARK_THAW;
        rollup_marks_add(&s->marks, &mark);
        close_recomputed(all, r->view, (struct time_range){first, end - 1});
    }
}

static void remove_frozen(const struct request *r, struct store_change *c, struct rollups **all)
{
    int64_t frozen = rollups_find(*all, r->view->id)->frozen;
    if (r->change.first >= frozen || r->change.first > r->change.last) {
        return;
    }
    struct time_range range = {r->change.first,
                               r->change.last < frozen ? r->change.last : frozen - 1};
    bool has_keys = false;
    struct rollup_coverage *coverage = &rollups_edit(all, r->view->id)->coverage;
    struct cursor in = cursor_of(r->body);
    for (struct bytes key; rollup_change_next_key(&in, &key); has_keys = true) {
        const struct series *s = series_set_find(r->source->series, series_key_hash(key), key);
        struct twin_room room;
        const struct series *twin =
            s != NULL ? rollup_twin_find(r->view->store, s->id, &room) : NULL;
        if (twin != NULL) {
            store_change_remove(c, twin, range);
        }
        rollup_coverage_close(
            coverage, (struct rollup_gap){.series_hash = series_key_hash(key), .times = range});
    }
    if (!has_keys) {
        store_change_remove_all(c, range);
        rollup_coverage_close(coverage, (struct rollup_gap){.times = range});
    }
    rollups_mark_stacked(all, r->view->id,
                         rollup_mark_of_all(c->db, c->index, range.first, range.last));
}

static void discard_dirty(const struct request *r, struct store_change *c,
                          const struct rollups *all)
{
    struct dirty_times dirty = {0};
    dirty_times_add(&dirty, &rollups_find(all, r->view->id)->marks, MARK_CHANGE, MARK_THAW);
    struct cursor in = cursor_of(r->body);
    for (struct bytes key; rollup_change_next_key(&in, &key);) {
        const struct series *s = series_set_find(r->source->series, series_key_hash(key), key);
        struct twin_room room;
        const struct series *twin =
            s != NULL ? rollup_twin_find(r->view->store, s->id, &room) : NULL;
        if (twin == NULL) {
            continue;
        }
        const struct time_ranges *ranges = dirty_times_of(&dirty, s->id);
        for (size_t i = 0; i < ranges->count; i++) {
            store_change_remove(c, twin, ranges->items[i]);
        }
    }
    dirty_times_deinit(&dirty);
}

/* Freezes the stored buckets as they are. If some are dirty, views stacked on this one may have
 * counted changes that these buckets lack, so those views are marked dirty. */
static void keep(const struct request *r, const struct store_change *c, struct rollups **all)
{
    int64_t dirty = rollup_first_dirty(rollups_find(*all, r->view->id));
    history_freeze_stored(c->db, all, r->view, r->change.last);
    if (dirty <= r->change.last) {
        rollups_mark_stacked(all, r->view->id,
                             rollup_mark_of_all(c->db, c->index, dirty, r->change.last));
    }
}

static const struct series *make_series(const struct request *r, struct store_change *c,
                                        const struct rollup_record *record)
{
    struct bytes key = buf_bytes(&record->key);
    struct write_series s = {
        .key = key, .tags = buf_bytes(&record->tags), .hash = series_key_hash(key), .used = true};
    row_insert_make_series(
        c->db, &(struct write_batch){.table = r->source, .series_count = 1, .series = &s},
        c->index);
    return s.series;
}

/* Removes the stored buckets that a load is about to freeze. A refresh may have computed them from
 * the imported rows before the load. They would bring back data that the exported view had deleted
 * or never counted. */
static void remove_computed(struct store_change *c, const struct rollup_state *s, int64_t frozen)
{
    if (frozen <= s->frozen ||
        catalog_cluster_version(c->db->versions.current->catalog) < CLUSTER_VERSION_4) {
        return;
    }
    store_change_remove_all(c, (struct time_range){s->frozen, frozen - 1});
}

/* Loads exported buckets. Buckets whose rows have expired since the export are frozen too, unless
 * they can still receive rows. */
static void load(const struct request *r, struct store_change *c, struct rollups **all)
{
    struct rollup_state *s = rollups_edit(all, r->view->id);
    const struct table *input =
        catalog_table_of_id(c->db->versions.current->catalog, rollup_input_id(s));
    if (input->store != NULL) {
        input = input->store;
    }
    int64_t due = rollup_round_up(
        &s->scale, rollup_floor_at(c->db->versions.current, input, r->change.time_ms));
    int64_t closed = rollup_round_down(&s->scale, table_floor_at(input, r->change.time_ms));
    due = closed < due ? closed : due;
    struct rollup_record record = {0};
    struct cursor in = cursor_of(r->body);
    for (struct bytes encoded; rollup_change_next_record(&in, &encoded);) {
        enum err_code code = rollup_record_read(&record, r->view, r->source, encoded, NULL);
        CHECK(code == ERR_OK);
        int64_t end = rollup_round_up(&s->scale, record.frozen > due ? record.frozen : due);
        remove_computed(c, s, record.frozen);
        rollup_freeze(s, end);
        if (record.frozen > INT64_MIN) {
            rollup_coverage_close(&s->coverage,
                                  (struct rollup_gap){.cause = GAP_LATER_VIEW,
                                                      .times = {INT64_MIN, record.frozen - 1}});
        }
        if (record.start < end) {
            struct time_range range = {INT64_MIN, end - 1};
            store_change_put_run(c, make_series(r, c, &record), record.run,
                                 &(struct time_ranges){&range, 1, 1});
        }
    }
    rollup_record_deinit(&record);
    if (s->frozen > INT64_MIN) {
        rollups_mark_stacked(all, s->id,
                             rollup_mark_of_all(c->db, c->index, INT64_MIN, s->frozen - 1));
    }
}

/* The table may have rows that the export never had. Lets history add those that an import has
 * frozen, from 'first' to before the change's 'last'. RESTORE and rewrites give no time, and see to such rows themselves. */
static void mark_own_rows(const struct request *r, const struct store_change *c, struct version *v,
                          int64_t first)
{
    struct rollup_state *s = rollups_edit(&v->rollups, r->view->id);
    int64_t end =
        r->change.last < s->frozen ? rollup_round_down(&s->scale, r->change.last) : s->frozen;
    if (r->change.time_ms != 0 && first < end && late_marks_apply_to(v, s)) {
        struct rollup_mark mark = rollup_mark_of_all(c->db, c->index, first, end - 1);
        mark.kind = MARK_ABSORB_COPIES;
        rollup_marks_add(&s->marks, &mark);
        s->awaited_index = c->index;
    }
}

/* A rewrite names the times [first, last) whose copied rows the loaded buckets do not count. */
static void load_late_mark(const struct request *r, const struct store_change *c, struct version *v)
{
    const struct rollup_state *s = rollups_find(v->rollups, r->view->id);
    int64_t first = rollup_round_up(&s->scale, r->change.first);
    int64_t end = rollup_round_down(&s->scale, r->change.last);
    if (catalog_cluster_version(v->catalog) >= CLUSTER_VERSION_6 && table_is_history(r->view) &&
        r->view->declared.is_filling && first < end && first < s->frozen) {
        late_marks_add(&v->rollups, s->id, rollup_mark_of_all(c->db, c->index, first, end - 1));
    }
}

/* Does nothing if the buckets may have lost rows since they were compared with them (rule R19). */
static void unfreeze(const struct request *r, const struct store_change *c, struct rollups **all)
{
    struct rollup_state *s = rollups_edit(all, r->view->id);
    const struct table *input =
        catalog_table_of_id(c->db->versions.current->catalog, rollup_input_id(s));
    int64_t first = r->change.first > input->time_floor ? r->change.first : input->time_floor;
    first = rollup_round_up(&s->scale, first > r->view->time_floor ? first : r->view->time_floor);
    if (first >= s->frozen || s->frozen - 1 != r->change.last ||
        s->awaited_index > r->change.index || c->index <= c->db->gaps_until) {
        return;
    }
    const struct rollup_mark mark = rollup_mark_of_all(c->db, c->index, first, r->change.last);
    s->frozen = first;
    close_recomputed(all, r->view, (struct time_range){first, r->change.last});
    rollups_mark(all, r->view->id, mark);
    rollups_mark_stacked(all, r->view->id, mark);
}

/* Whether the change relies on buckets staying frozen, and leaves no trace in the boundary. */
static bool outdates_unfreezing(const struct version *v, const struct request *r)
{
    bool freezes = r->change.action == ROLLUP_FREEZE || r->change.action == ROLLUP_KEEP;
    return catalog_cluster_version(v->catalog) >= CLUSTER_VERSION_5 &&
           (r->change.action == ROLLUP_DELETE ||
            (freezes && r->change.last < rollups_find(v->rollups, r->view->id)->frozen));
}

static struct effect absorb(const struct effect_context *c, const struct request *r)
{
    struct version v = versions_copy(&c->db->versions);
    struct rollup_mark due = rollup_mark_of_all(c->db, c->index, INT64_MIN, r->change.last);
    due.kind = r->change.action == ROLLUP_ABSORB ? MARK_ABSORB : MARK_ABSORB_COPIES;
    late_marks_absorb(&v.rollups, r->source->id, due);
    versions_put(&c->db->versions, v);
    return (struct effect){.kind = EFFECT_NONE};
}

struct effect rollup_apply_change(const struct effect_context *context, struct bytes body)
{
    struct tsdb *db = context->db;
    uint64_t index = context->index;
    struct request r;
    enum err_code code = read_request(db->versions.current->catalog, body, &r, NULL);
    CHECK(code == ERR_OK);
    if (rollup_action_absorbs(r.change.action)) {
        return absorb(context, &r);
    }
    struct version v = versions_copy(&db->versions);
    int64_t dirty = rollup_first_dirty(rollups_find(v.rollups, r.view->id));
    struct store_change c = {.db = db, .view = r.view, .index = index};
    if (r.change.action == ROLLUP_RECOMPUTE) {
        thaw(&r, &c, &v.rollups);
    } else if (r.change.action == ROLLUP_DELETE) {
        remove_frozen(&r, &c, &v.rollups);
    } else if (r.change.action == ROLLUP_LOAD) {
        int64_t frozen = rollups_find(v.rollups, r.view->id)->frozen;
        load(&r, &c, &v.rollups);
        mark_own_rows(&r, &c, &v, frozen);
        load_late_mark(&r, &c, &v);
    } else if (r.change.action == ROLLUP_DISCARD) {
        discard_dirty(&r, &c, v.rollups);
    } else if (r.change.action == ROLLUP_UNFREEZE) {
        unfreeze(&r, &c, &v.rollups);
    }
    if (outdates_unfreezing(&v, &r)) {
        rollups_edit(&v.rollups, r.view->id)->awaited_index = index;
    }
    if (r.change.action == ROLLUP_AWAIT || r.change.action == ROLLUP_RECOMPUTE) {
        rollups_edit(&v.rollups, r.view->id)->awaited_index = index;
    } else if (r.change.action == ROLLUP_FREEZE) {
        rollups_freeze_stored(&v.rollups, r.view->id, r.change.last);
    } else if (r.change.action == ROLLUP_KEEP) {
        keep(&r, &c, &v.rollups);
    } else if (r.change.action != ROLLUP_COVER) {
        store_change_end(&c, &v);
    }
    rollup_coverage_apply(&rollups_edit(&v.rollups, r.view->id)->coverage, r.source, body);
    versions_put(&db->versions, v);
    const struct effect x = {.kind = EFFECT_BUCKETS,
                             .table = r.view,
                             .times = {r.change.first, r.change.last},
                             .action = r.change.action,
                             .was_dirty = dirty <= r.change.last};
    observers_announce(context, &x);
    return x;
}
