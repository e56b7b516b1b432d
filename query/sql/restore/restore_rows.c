/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the rows that a live table lacks, with one transaction for each batch. */
#include "base/utf8.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/row_writer_state.h"
#include "sql/restore/row_matcher.h"
#include "sql/transaction/relations/relation_steps.h"
#include "tsdb/catalog/history.h"
#include "tsdb/ended/loaded_series.h"
#include "tsdb/query/table_statistics.h"
#include "tsdb/rollup/rollup_copy.h"

enum {
    BATCH_MEMORY_SIZE = 4 * LIMIT_MIB, /* the decoded old and live rows, and the request */
    COLLISIONS_MAX = 10,
};

struct row_copy {
    const struct restore_source *source;
    struct restore_item *item;
    const struct table *old;
    struct row_matcher matcher;
    struct row_matcher earlier[2]; /* for the first and the previous source, in a dry run */
    struct buf
        tags; /* of the current run: for each old tag, 0 for null or 1 and its text as a blob */
    uint64_t series_id_next; /* in a dry run: 1 + the id of the last series that it has counted */
    bool is_written;         /* the last attempt has reached its commit */
};

/* Maps the fields to the table of the view. A change of a table whose values are compared makes the
 * remembered live rows useless. */
static bool follow_table(struct restorer *r, struct row_copy *k, const struct tsdb_view *v)
{
    struct field_map *map = &k->matcher.map;
    struct sql_context *c = r->x->context;
    const struct table *live = catalog_table_of_id(v->version->catalog, k->item->live_id);
    if (live == NULL) {
        r->must_restart = true;
        return sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE,
                        "\"%s\" was dropped or rewritten meanwhile", k->item->name);
    }
    if (live == map->live) {
        return true;
    }
    bool is_outdated =
        map->live != NULL && live->version != map->live->version && k->matcher.bag.left_count > 0;
    field_map_deinit(map);
    if (field_map_init(map, r, k->old, live) && (is_outdated || map->missing_count > 0)) {
        r->must_restart = true;
        sql_fail(c, SQLSTATE_SERIALIZATION_FAILURE, "table \"%s\" was altered meanwhile",
                 live->name);
    }
    return !sql_failed(c);
}

static bool check_times(struct sql_context *c, const struct row_matcher *m)
{
    const struct rows *rows = &m->old.rows;
    for (size_t i = 0; i <= rows->column_count; i++) {
        int64_t max = INT64_MAX / m->map.columns[i].factor;
        for (size_t row = 0; max < INT64_MAX && row < rows->count; row++) {
            int64_t time = i == 0 ? rows->times[row] : (int64_t)rows->columns[i - 1].words[row];
            if (time > max || time < -max) {
                sql_fail(c, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                         "an old time is out of range for the precision of \"%s\"",
                         m->map.live->name);
                sql_hint(c, RESTORE_HINT_AS);
                return false;
            }
        }
    }
    return true;
}

static bool judge_batch(struct restorer *r, struct row_copy *k, const struct tsdb_view *v)
{
    struct row_matcher *m = &k->matcher;
    bool is_first = m->map.live == NULL;
    if (!follow_table(r, k, v) || (is_first && !row_matcher_prepare(m, v)) ||
        !check_times(r->x->context, m) || !row_matcher_judge(m, v)) {
        return false;
    }
    for (size_t row = 0; k->item->first_time > INT64_MIN && row < m->old.rows.count; row++) {
        if (m->verdicts.data[row] == ROW_MISSING &&
            m->old.rows.times[row] * m->map.columns[0].factor < k->item->first_time) {
            m->verdicts.data[row] = ROW_EXPIRED;
        }
    }
    return true;
}

/* The rows of a later checkpoint would meet those that the earlier ones have restored. */
static bool predict_batch(struct restorer *r, struct row_copy *k)
{
    const struct restore_source *sources[] = {&r->source, k->source->previous};
    k->matcher.skips_keys = k->item->is_created;
    row_matcher_begin_batch(&k->matcher);
    bool is_later = judge_batch(r, k, restore_plan_view(r)) && k->source != &r->source;
    for (size_t i = 0; is_later && i < SQL_COUNT(sources); i++) {
        const struct restore_source *s = sources[i];
        const struct table *t = catalog_relation(s->catalog, table_relation_id(k->old));
        struct row_matcher *m = &k->earlier[i];
        m->restorer = r;
        m->bag.context = r->x->context;
        if (t != NULL && !sql_failed(r->x->context) &&
            (m->map.live != NULL || field_map_init_partly(&m->map, r, k->old, t))) {
            row_matcher_subtract(&k->matcher, m, s->view,
                                 i == 0 ? INT64_MAX : table_floor_at(t, s->next_ms));
        }
    }
    if (k->item->tried_key != NULL && !sql_failed(r->x->context)) {
        row_matcher_try_key(&k->matcher, restore_plan_view(r), k->item->tried_key);
    }
    return !sql_failed(r->x->context);
}

/* --- writing. The targets are the old columns and then the old tags, without hidden ones. --- */

static struct sql_targets targets_of(struct sql_arena *a, const struct field_map *map)
{
    struct stored_index *indexes = sql_new(a, table_field_count(map->old), sizeof *indexes);
    size_t hidden_count = table_has_row_ids(map->old) ? 1 : 0;
    size_t count = 0;
    for (size_t i = hidden_count; i < map->old->column_count; i++) {
        indexes[count++] = table_column_index(map->columns[i].place);
    }
    for (size_t i = hidden_count; i < map->old->tag_count; i++) {
        indexes[count++] = table_tag_index(map->live, map->tags[i].place);
    }
    return sql_targets_of(a, map->live, indexes, count);
}

/* A live series keeps the tags that it has now. */
static void print_tags(struct sql_context *c, struct row_copy *k, const struct tsdb_view *v,
                       struct bytes old_tags)
{
    const struct field_map *map = &k->matcher.map;
    struct buf *text = &k->matcher.scratch;
    const struct series *s = NULL;
    struct err e;
    if (map->live->primary_count < map->live->tag_count) {
        field_map_key(map, old_tags, text);
        if (view_find_series(v, map->live, buf_bytes(text), &s, &e) != ERR_OK) {
            sql_fail_with(c, &e);
        }
    }
    buf_reset(&k->tags);
    for (size_t i = 0; i < map->old->tag_count && !table_has_row_ids(map->old); i++) {
        const struct tag *g = s != NULL ? &map->live->tags[map->tags[i].place] : &map->old->tags[i];
        struct bytes value;
        bool has_value = tags_find(s != NULL ? series_tags(s, v->index) : old_tags, g->id, &value);
        buf_put_u8(&k->tags, has_value);
        if (has_value) {
            buf_reset(text);
            (void)value_print_tag(g->type, value, text);
            buf_put_blob(&k->tags, buf_bytes(text));
        }
    }
}

static void put_row(const struct row_copy *k, struct sql_row_writer *w, size_t row)
{
    const struct rows *rows = &k->matcher.old.rows;
    const struct mapped_field *fields = k->matcher.map.columns;
    size_t target = 0;
    if (!table_has_row_ids(k->old)) {
        write_builder_put_word(&w->request, w->fields[target++].column,
                               field_map_word(fields, (uint64_t)rows->times[row]));
    }
    for (size_t i = 0; i < rows->column_count; i++, target++) {
        const struct rows_column *c = &rows->columns[i];
        if (row_is_null(c, row)) {
            (void)sql_row_writer_put_null(w, target);
        } else if (value_is_long(c->type)) {
            write_builder_put_long(&w->request, w->fields[target].column,
                                   rows_string(rows, c->words[row]));
        } else {
            write_builder_put_word(&w->request, w->fields[target].column,
                                   field_map_word(&fields[i + 1], c->words[row]));
        }
    }
    for (struct cursor tags = cursor_of(buf_bytes(&k->tags)); tags.size > 0; target++) {
        if (cursor_u8(&tags) != 0) {
            write_builder_put_tag(&w->request, cursor_blob(&tags));
        } else {
            (void)sql_row_writer_put_null(w, target);
        }
    }
    if (!sql_failed(w->context)) {
        (void)sql_row_writer_end_row(w);
    }
}

static void write_missing(struct sql_execution *x, struct row_copy *k, const struct tsdb_view *v)
{
    struct row_matcher *m = &k->matcher;
    const struct sql_targets targets = targets_of(x->arena, &m->map);
    struct sql_row_writer *w = sql_row_writer_open(x->context, x->transaction, &targets);
    for (size_t i = 0; i < m->old.run_count && !sql_failed(x->context); i++) {
        const struct row_run *run = &m->old.runs[i];
        print_tags(x->context, k, v, row_batches_tags(&m->old, run));
        for (size_t row = run->first; row < run->end && !sql_failed(x->context); row++) {
            if (m->verdicts.data[row] == ROW_MISSING) {
                put_row(k, w, row);
            }
        }
    }
    k->is_written = sql_row_writer_finish(w);
    sql_row_writer_close(w);
}

/* Leaves the trace KEPT_REFILLED before the first row. Unlike a merge mark, it takes no lock. */
static bool announce_refill(struct restorer *r, struct row_copy *k)
{
    const struct row_matcher *m = &k->matcher;
    if (k->item->restored_count > 0 ||
        memchr(m->verdicts.data, ROW_MISSING, m->old.rows.count) == NULL) {
        return true;
    }
    const struct sql_backend *b = r->x->backend;
    struct buf body = {0};
    struct tsdb_result result;
    struct err e;
    table_control_put(&body, &(struct table_control){.database = bytes_str(r->database),
                                                     .table = bytes_str(k->item->name),
                                                     .action = CONTROL_ANNOUNCE_IMPORT,
                                                     .table_id = table_lineage(m->map.live)});
    enum err_code code = b->propose(b->self, COMMAND_TABLE_CONTROL, buf_bytes(&body), &result, &e);
    buf_deinit(&body);
    return code == ERR_OK || sql_fail_with(r->x->context, &e);
}

/* The snapshot makes the commit fail if another writer has filled one of the times since. */
static void write_batch(struct restorer *r, void *copy)
{
    struct row_copy *k = copy;
    struct sql_execution *x = r->x;
    struct tsdb_view *v = sql_transaction_view(x->transaction, x->context, false);
    k->is_written = false;
    if (v == NULL) {
        return;
    }
    sql_relation_use_catalog(x, catalog_ref(v->version->catalog));
    if (judge_batch(r, k, v) && announce_refill(r, k)) {
        if (table_traits(k->matcher.map.live)->replaces_duplicates) {
            sql_transaction_fix_snapshot(x->transaction);
        }
        write_missing(x, k, v);
    }
    sql_transaction_release(x->transaction, v);
}

/* --- values that the write would refuse --- */

static void check_value(struct sql_context *c, const struct table *t, struct stored_index i,
                        bool is_null, struct bytes text)
{
    struct table_field f = table_field(t, i);
    /* A binary tag is printed in hex. */
    bool has_size = f.is_tag ? f.type == VALUE_STRING : value_is_long(f.type);
    if (sql_failed(c)) {
        return;
    }
    if (is_null && f.not_null) {
        sql_fail(c, SQLSTATE_NOT_NULL_VIOLATION,
                 "an old row of \"%s\" has no value for its column \"%s\"", t->name, f.name);
        sql_hint(c, "Drop the column's NOT NULL, or use AS.");
    } else if (has_size && (text.size > f.size_max ||
                            utf8_exceeds(text, declared_characters_max(f.declared)))) {
        sql_fail(c, SQLSTATE_STRING_DATA_RIGHT_TRUNCATION,
                 "an old value of \"%s\" is too long for its column \"%s\"", t->name, f.name);
        sql_hint(c, "Widen the column, or use AS.");
    }
}

static void check_row(struct sql_context *c, const struct row_copy *k, size_t row)
{
    const struct rows *rows = &k->matcher.old.rows;
    const struct field_map *map = &k->matcher.map;
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *column = &rows->columns[i];
        bool is_null = row_is_null(column, row);
        bool has_text = !is_null && value_is_long(column->type);
        check_value(c, map->live, table_column_index(map->columns[i + 1].place), is_null,
                    has_text ? rows_string(rows, column->words[row]) : (struct bytes){0});
    }
    struct cursor tags = cursor_of(buf_bytes(&k->tags));
    for (size_t i = 0; tags.size > 0; i++) {
        bool is_null = cursor_u8(&tags) == 0;
        check_value(c, map->live, table_tag_index(map->live, map->tags[i].place), is_null,
                    is_null ? (struct bytes){0} : cursor_blob(&tags));
    }
}

/* A parent that is restored too gets the rows that the old ones refer to. */
static bool gets_rows(const struct restorer *r, const struct table *live)
{
    bool gets = false;
    for (uint32_t i = 0; i < r->items.count && !gets; i++) {
        const struct restore_item *item = r->items.items[i];
        gets = !item->is_left_out && strcmp(item->name, live->name) == 0;
    }
    return gets;
}

static void try_references(struct restorer *r, struct row_matcher *m)
{
    for (size_t i = 0; i < m->map.live->declared.constraint_count; i++) {
        const struct constraint *k = &m->map.live->declared.constraints[i];
        if (k->kind == CONSTRAINT_FOREIGN_KEY &&
            !gets_rows(r, catalog_relation(r->plan.catalog, k->parent_id))) {
            row_matcher_try_reference(m, restore_plan_view(r), k);
        }
    }
}

static void count_new_series(struct restorer *r, struct row_copy *k)
{
    struct row_matcher *m = &k->matcher;
    for (size_t i = 0; i < m->old.run_count && table_counts_series(m->map.live); i++) {
        const struct row_run *run = &m->old.runs[i];
        const struct series *s = NULL;
        struct err e;
        if (run->series_id + 1 != k->series_id_next &&
            memchr(m->verdicts.data + run->first, ROW_MISSING, run->end - run->first) != NULL) {
            k->series_id_next = run->series_id + 1;
            field_map_key(&m->map, row_batches_tags(&m->old, run), &m->scratch);
            if (view_find_series(restore_plan_view(r), m->map.live, buf_bytes(&m->scratch), &s,
                                 &e) != ERR_OK) {
                sql_fail_with(r->x->context, &e);
            }
            k->item->counts.series += s == NULL ? 1 : 0;
        }
    }
}

static bool try_batch(struct restorer *r, struct row_copy *k)
{
    struct sql_context *c = r->x->context;
    struct row_matcher *m = &k->matcher;
    if (!predict_batch(r, k)) {
        return false;
    }
    row_matcher_follow_ids(m, restore_plan_view(r), &k->item->counts);
    /* Only the stage of a dry run has to foresee what a write would say. */
    if (k->item == restore_item_of_live(r, k->item->live_id)) {
        try_references(r, m);
        count_new_series(r, k);
    }
    for (size_t i = 0; m->map.is_stricter && i < m->old.run_count && !sql_failed(c); i++) {
        const struct row_run *run = &m->old.runs[i];
        print_tags(c, k, restore_plan_view(r), row_batches_tags(&m->old, run));
        for (size_t row = run->first; row < run->end; row++) {
            if (m->verdicts.data[row] == ROW_MISSING) {
                check_row(c, k, row);
            }
        }
    }
    return !sql_failed(c);
}

/* --- retries --- */

/* Whether the refused row may be one whose key the table has, and which a lookup would skip. */
static bool may_be_present(const struct row_copy *k, const struct sql_error *error)
{
    return sqlstate_is(error->state, SQLSTATE_UNIQUE_VIOLATION) ||
           (k->matcher.skips_keys && k->matcher.has_compared_values &&
            (sqlstate_is(error->state, SQLSTATE_CLASS_INTEGRITY_CONSTRAINT_VIOLATION) ||
             sqlstate_is(error->state, SQLSTATE_CLASS_DATA_EXCEPTION)));
}

static bool commit_batch(struct restorer *r, struct row_copy *k)
{
    struct sql_error *error = &r->x->context->error;
    unsigned collisions = 0;
    row_matcher_begin_batch(&k->matcher);
    while (!restore_step(r, write_batch, k)) {
        if (may_be_present(k, error) && ++collisions < COLLISIONS_MAX) {
            k->matcher.skips_keys = false;
            *error = (struct sql_error){0};
        } else if (!restore_lift_foreign_key(r, k->item) &&
                   !(k->is_written && copy_pace_await_room(&r->pace, r->x))) {
            return false;
        }
    }
    return true;
}

static void count_batch(struct restorer *r, struct row_copy *k)
{
    struct write_losses *losses = &r->x->transaction->losses;
    uint64_t counts[ROW_VERDICT_COUNT] = {0};
    for (size_t row = 0; row < k->matcher.old.rows.count; row++) {
        counts[k->matcher.verdicts.data[row]]++;
    }
    uint64_t dropped = losses->of[WRITE_LOSS_EXPIRED_ROWS].count;
    losses->of[WRITE_LOSS_EXPIRED_ROWS] = (struct write_loss){0};
    /* The comparison of buckets tells more exactly what the views lack. */
    losses->of[WRITE_LOSS_FROZEN_ROWS] = losses->of[WRITE_LOSS_FOLLOWED] = (struct write_loss){0};
    uint64_t present = counts[ROW_PRESENT] + counts[ROW_DIFFERING];
    k->item->has_overdue_rows |= dropped > 0;
    k->item->restored_count += counts[ROW_MISSING] - dropped;
    k->item->counts.expired += counts[ROW_EXPIRED] + dropped;
    k->item->counts.displaced += counts[ROW_DISPLACED];
    if (k->source == &r->source) {
        k->item->counts.present += present;
        k->item->counts.differing += counts[ROW_DIFFERING];
    }
    k->matcher.skips_keys = present + counts[ROW_DISPLACED] == 0;
    if (counts[ROW_MISSING] > 0 && !restore_is_planning(r)) {
        copy_pace_leave_room(&r->pace, r->x);
    }
}

bool restore_rows(const struct restore_source *s, struct restore_item *item,
                  const struct table *old, int64_t last)
{
    struct restorer *r = s->restorer;
    struct sql_context *c = r->x->context;
    if (!sql_take_memory(c, BATCH_MEMORY_SIZE)) {
        return false;
    }
    struct row_copy k = {
        .source = s,
        .item = item,
        .old = old,
        .matcher = {.restorer = r, .skips_keys = item->is_created, .bag.context = c}};
    struct row_batches *b = &k.matcher.old;
    uint64_t total =
        table_estimate_rows(s->view, old, ESTIMATE_PARTS, (struct scan_stop){0}).row_count;
    uint64_t done = 0;
    struct err e;
    sql_transaction_warn_of_losses(r->x->transaction);
    row_batches_init(b, s->view, old, last);
    copy_pace_to_live(&r->pace, r->x, r->database, old);
    b->series_max = copy_pace_series_max(&r->pace, b->series_max);
    while (!b->is_done && restore_source_continue(s) &&
           (row_batches_next(b, &e) == ERR_OK || restore_source_fail(s, &e))) {
        if (b->rows.count > 0 && (restore_is_planning(r) ? try_batch : commit_batch)(r, &k)) {
            count_batch(r, &k);
            done += b->rows.count;
            restore_report_progress(r, item->name, "rows", done, total);
        }
    }
    row_batches_deinit(b);
    row_matcher_end(&k.matcher);
    for (size_t i = 0; i < SQL_COUNT(k.earlier); i++) {
        row_matcher_end(&k.earlier[i]);
    }
    item->counts.doubtful += k.matcher.doubtful_count;
    buf_deinit(&k.tags);
    sql_account(c, BATCH_MEMORY_SIZE, 0);
    if (!restore_is_planning(r)) {
        sql_absorb_late_rows(r->x, item->live_id, INT64_MAX, ROLLUP_ABSORB_COPIES);
    }
    return !sql_failed(c);
}

bool restore_has_rows(const struct restorer *r, const struct tsdb_view *v, const struct table *t,
                      int64_t end)
{
    if (end <= t->time_floor) {
        return false;
    }
    struct row_batches b;
    struct err e;
    bool has = false;
    row_batches_init(&b, v, t, end - 1);
    while (!has && !b.is_done && sql_continue(r->x->context)) {
        has = row_batches_next(&b, &e) != ERR_OK || b.rows.count > 0;
    }
    row_batches_deinit(&b);
    return has;
}

bool restore_has_data(const struct restorer *r, const struct tsdb_view *v, const struct table *t)
{
    const struct table *levels[ROLLUP_LEVELS_MAX];
    size_t count = history_levels_of(v->version->catalog, t, levels);
    bool has = restore_has_rows(r, v, t, INT64_MAX);
    for (size_t i = 0; i < count && !has; i++) {
        has = restore_has_rows(r, v, levels[i], rollup_frozen_in(v, levels[i]));
    }
    return has;
}
