/* SPDX-License-Identifier: Apache-2.0 */
/* Runs INSERT with ON CONFLICT.
 *
 * The proposed rows arrive as encoded write requests, so their keys and times are exactly those
 * that would be stored. Each request is sorted by series and time, and looked up in the view in one
 * pass. In tables other than replacing tables, the rows are instead looked up by their unique keys,
 * in statement order. New rows go to a second writer and updated rows to a row editor, with all
 * their columns. */
#include "base/hash.h"
#include "base/index_map.h"
#include "base/mem.h"
#include "sql/constraints/index_condition.h"
#include "sql/core/sql_stop.h"
#include "sql/dml/row_editor.h"
#include "sql/executor/scan/scans.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/query/key_lookup.h"
#include "tsdb/query/row_lookup.h"

struct row_key {
    struct bytes series;
    int64_t time;
};

/* The last proposed row, in the order of the statement, that has set the tags of a series. */
struct tag_setter {
    struct bytes series;
    uint64_t row;
};

/* A unique key that decides whether a proposed row is a conflict. */
struct arbiter {
    struct key_fields fields;
    struct sql_index_filter *filter; /* predicate of a partial index; otherwise NULL */
    struct buf results;              /* the filter's result for each proposed row */
};

struct sql_upsert {
    struct sql_execution *execution;
    const struct sql_conflict_plan *plan;
    const struct table *table;
    struct sql_row_writer *writer;
    struct sql_row_editor *editor;
    struct sql_tag_encoder tags;
    /* The statement's read view, including the changes of its earlier WITH items. */
    struct tsdb_view *view;
    struct row_lookup *lookup;
    struct arbiter *arbiters;
    struct key_lookup **key_lookups;
    /* A newer view for confirm_skip(); NULL if the statement's view is recent enough. */
    struct tsdb_view *present;
    struct key_lookup **present_lookups;
    struct buf key;
    struct write_batch batch;
    struct index_map seen;      /* struct row_key: the keys of the statement's rows so far */
    struct index_map setters;   /* maps a series key to its struct tag_setter */
    struct sql_arena keys_seen; /* holds the items of 'seen' and 'setters' */
    size_t maps_accounted;
    uint64_t row_first;       /* the number of the batch's first row in the statement */
    struct sql_arena scratch; /* for one row */
    /* Parameters of plan->query; 'stored' and 'proposed' point into this array. */
    struct sql_datum *parameters;
    struct sql_full_row stored;
    struct sql_full_row proposed;
    struct sql_full_row updated; /* an assigned value has the type of its expression */
    bool has_tag_changes;
};

/* --- rows as datums --- */

static struct sql_datum *datum_at(struct sql_full_row row, struct stored_index index)
{
    return &row.datums[index.in_storage];
}

static enum sql_type type_at(struct sql_full_row row, struct stored_index index)
{
    return row.types[index.in_storage];
}

static void read_proposed(struct sql_upsert *u, size_t row)
{
    struct sql_batch one = sql_read_written(&u->scratch, &u->batch, row, 1);
    for (size_t i = 0; i < table_field_count(u->table); i++) {
        u->proposed.datums[i] = sql_datum_at(one.columns[i], 0);
    }
}

/* --- DO UPDATE --- */

/* Sets u->updated. False: the WHERE clause rejects the row, or there is an error. */
static bool evaluate(struct sql_upsert *u)
{
    const struct sql_conflict_plan *plan = u->plan;
    struct sql_execution *x = u->execution;
    struct sql_cursor *cursor = sql_cursor_open(x->context, plan->query, x->view, u->parameters);
    struct sql_batch batch;
    bool found = sql_cursor_next(cursor, &batch);
    memcpy(u->updated.datums, u->stored.datums, plan->all.count * sizeof *u->updated.datums);
    for (size_t i = 0; found && i < plan->assigned.count; i++) {
        struct stored_index index = plan->assigned.indexes[i];
        struct sql_datum *datum = datum_at(u->updated, index);
        *datum = sql_datum_at(batch.columns[i], 0);
        if (!datum->null) {
            datum->value = sql_copy(&u->scratch, type_at(u->updated, index), datum->value);
        }
    }
    sql_cursor_close(cursor);
    return found;
}

static bool is_unchanged(const struct sql_upsert *u, struct stored_index index)
{
    const struct sql_datum *a = datum_at(u->stored, index);
    const struct sql_datum *b = datum_at(u->updated, index);
    if (a->null || b->null) {
        return a->null == b->null;
    }
    enum sql_type type = type_at(u->stored, index);
    return type_at(u->updated, index) == type && sql_compare(type, a->value, b->value) == 0;
}

static bool refuse_key(struct sql_upsert *u, const char *name)
{
    struct sql_context *c = u->execution->context;
    sql_fail_at(c, u->plan->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "changing \"%s\" is not supported, because it is part of the key", name);
    sql_hint(c, "Change the key with UPDATE.");
    return false;
}

static bool add_tag_step(struct sql_upsert *u, struct row_key key, struct buf *body)
{
    transaction_put_key(body, key.series);
    return sql_transaction_change(u->execution->transaction, u->execution->context, u->table,
                                  STEP_SET_TAGS, (struct series_change){0}, body);
}

static bool is_same_series(const void *item, const void *key)
{
    return bytes_equal(((const struct tag_setter *)item)->series, *(const struct bytes *)key);
}

/* Whether 'row' may set the tags of its series, because no later row of the statement has set them.
 * The statement's last row must win, although the rows are processed in sorted order. */
static bool take_tags(struct sql_upsert *u, struct bytes series, uint64_t row)
{
    uint64_t hash = hash64(series);
    struct tag_setter *setter = index_map_find(&u->setters, hash, is_same_series, &series);
    if (setter == NULL) {
        setter = sql_new(&u->keys_seen, 1, sizeof *setter);
        setter->series = series;
        index_map_put(&u->setters, hash, setter);
    }
    setter->row = row > setter->row ? row : setter->row;
    return setter->row == row;
}

/* Applies the tag assignments of DO UPDATE. Once the statement has changed any tag, the view's
 * values may be stale, so even an assignment of the same value is logged. */
static bool update_tags(struct sql_upsert *u, struct row_key key, uint64_t row)
{
    const struct sql_targets *assigned = &u->plan->assigned;
    struct buf body = {0};
    bool ok = true;
    for (size_t i = 0; ok && i < assigned->count; i++) {
        struct stored_index index = assigned->indexes[i];
        struct table_field field = table_field(u->table, index);
        if (field.is_key) {
            ok = is_unchanged(u, index) || refuse_key(u, field.name);
        } else if (field.is_tag && take_tags(u, key.series, row) &&
                   (u->has_tag_changes || !is_unchanged(u, index))) {
            u->has_tag_changes = true;
            ok = sql_tag_encoder_put(&u->tags, field.place, type_at(u->updated, index),
                                     *datum_at(u->updated, index), &body);
        }
    }
    ok = ok && (body.size == 0 || add_tag_step(u, key, &body));
    buf_deinit(&body);
    return ok;
}

static bool update_row(struct sql_upsert *u, struct row_key key, uint64_t row,
                       const struct found_row *found)
{
    sql_read_found(&u->scratch, u->table, found, u->stored.datums);
    if (!evaluate(u)) {
        return !sql_failed(u->execution->context);
    }
    return update_tags(u, key, row) && sql_row_editor_put(u->editor, &u->stored, &u->updated);
}

/* --- requests --- */

static bool is_same_key(const void *item, const void *key)
{
    const struct row_key *a = item;
    const struct row_key *b = key;
    return a->time == b->time && bytes_equal(a->series, b->series);
}

/* Whether an earlier row of the statement had this key. If not, 'adds' records the key as seen. */
static bool is_seen(struct sql_upsert *u, struct row_key key, uint64_t hash, bool adds)
{
    if (index_map_find(&u->seen, hash, is_same_key, &key) != NULL) {
        return true;
    }
    if (adds) {
        struct row_key *added = sql_take(&u->keys_seen, sizeof *added);
        *added = key;
        index_map_put(&u->seen, hash, added);
    }
    return false;
}

static void account_maps(struct sql_upsert *u)
{
    sql_account(u->execution->context, u->maps_accounted, u->seen.size + u->setters.size);
    u->maps_accounted = u->seen.size + u->setters.size;
}

static void refuse_repeat(struct sql_context *c)
{
    sql_fail(c, SQLSTATE_CARDINALITY_VIOLATION,
             "ON CONFLICT DO UPDATE command cannot affect row a second time");
    sql_hint(c, "Two of the proposed rows have the same key. Remove one.");
}

/* Lists the batch's rows whose keys no earlier row of the statement had. Returns their number. */
static size_t list_rows(struct sql_upsert *u, struct sql_sorted_row *out)
{
    struct sql_execution *x = u->execution;
    struct write_batch *w = &u->batch;
    for (size_t i = 0; i < w->series_count; i++) {
        w->series[i].key = *sql_text(&u->keys_seen, w->series[i].key).text;
    }
    size_t count = 0;
    for (size_t row = 0; row < w->row_count; row++) {
        const struct write_series *s = write_batch_series(w, row);
        struct bytes time = bytes_of(w->columns[0].values.data + 8 * row, 8);
        struct row_key key = {s->key, (int64_t)bytes_get_u64(time.data)};
        uint64_t hash = s->hash ^ hash64(time);
        if (!is_seen(u, key, hash, true)) {
            out[count++] =
                (struct sql_sorted_row){(uint32_t)(s - w->series), (uint32_t)row, key.time, 0};
        } else if (u->plan->query != NULL) {
            refuse_repeat(x->context);
            break;
        }
    }
    account_maps(u);
    sql_sort_batch_rows(out, count);
    return count;
}

static bool take_row(struct sql_upsert *u, const struct sql_sorted_row *row)
{
    struct row_key key = {u->batch.series[row->series].key, row->time};
    struct found_row found;
    struct err e;
    if (row_lookup_find(u->lookup, key.series, key.time, row->last_time, &found, &e) != ERR_OK) {
        return sql_fail_with(u->execution->context, &e);
    }
    if (found.rows != NULL && u->plan->query == NULL) {
        return true;
    }
    sql_arena_reset(&u->scratch);
    read_proposed(u, row->row);
    return found.rows != NULL ? update_row(u, key, u->row_first + row->row, &found)
                              : sql_write_full_row(u->writer, &u->plan->all, u->proposed);
}

/* --- lookup by unique keys --- */

/* Sets u->key to the row's key for one arbiter index. In u->seen, the arbiter's number takes the
 * place of the time. Returns false if the index does not cover the row. */
static bool read_key(struct sql_upsert *u, size_t row, size_t arbiter)
{
    buf_reset(&u->key);
    const struct arbiter *a = &u->arbiters[arbiter];
    return sql_index_filter_passes(a->filter, &a->results, row) &&
           key_of_written(&u->batch, row, &a->fields, &u->key) == 0;
}

static void remember_keys(struct sql_upsert *u, size_t row)
{
    for (size_t i = 0; i < u->plan->arbiters.count; i++) {
        if (read_key(u, row, i)) {
            struct bytes key = *sql_text(&u->keys_seen, buf_bytes(&u->key)).text;
            (void)is_seen(u, (struct row_key){key, (int64_t)i}, hash64(key), true);
        }
    }
}

/* Writes one inserted or updated row. With RETURNING it flushes at once, so that rows are returned
 * in the order in which they were proposed. */
static bool write_in_order(struct sql_upsert *u, bool updates)
{
    bool ok = true;
    if (updates) {
        ok = sql_row_editor_put(u->editor, &u->stored, &u->updated);
    } else if (table_traits(u->table)->keeps_equal_times && u->plan->query != NULL) {
        /* Via the editor, because an update at the same series and time would hide a direct
         * write. */
        ok = sql_row_editor_put(u->editor, NULL, &u->proposed);
    } else {
        ok = sql_write_full_row(u->writer, &u->plan->all, u->proposed);
    }
    return ok && (!sql_returns_rows(u->execution) ||
                  (sql_row_editor_flush(u->editor) && sql_row_writer_finish(u->writer)));
}

/* Checks in a newer view that skipping a proposed row is still right. A skipped row adds no step,
 * so the commit would not notice a stale snapshot. The row with u->key must still exist, and be
 * unchanged if its values mattered. */
static bool confirm_skip(struct sql_upsert *u, size_t arbiter, const struct found_row *found)
{
    struct sql_transaction *t = u->execution->transaction;
    struct sql_context *c = u->execution->context;
    struct found_row now;
    struct err e;
    if (u->present == NULL || sql_failed(c)) {
        return !sql_failed(c);
    }
    if (key_lookup_find(u->present_lookups[arbiter], buf_bytes(&u->key), &now, &e) != ERR_OK) {
        return sql_fail_with(c, &e);
    }
    bool needs_values =
        u->plan->query != NULL || strcmp(sql_transaction_isolation(t), "repeatable read") == 0;
    return (now.rows != NULL && (!needs_values || (bytes_equal(found->tags, now.tags) &&
                                                   sql_found_rows_are_equal(found, &now)))) ||
           sql_transaction_ask_rerun(t, c, "the row that ON CONFLICT has found was changed");
}

static bool take_keyed_row(struct sql_upsert *u, size_t row)
{
    struct sql_context *c = u->execution->context;
    struct found_row found = {0};
    size_t arbiter = 0;
    bool is_repeat = false;
    for (size_t i = 0; i < u->plan->arbiters.count && found.rows == NULL && !is_repeat; i++) {
        if (!read_key(u, row, i)) {
            continue;
        }
        struct bytes key = buf_bytes(&u->key);
        struct err e;
        arbiter = i;
        is_repeat = is_seen(u, (struct row_key){key, (int64_t)i}, hash64(key), false);
        if (!is_repeat && key_lookup_find(u->key_lookups[i], key, &found, &e) != ERR_OK) {
            return sql_fail_with(c, &e);
        }
    }
    if (is_repeat && u->plan->query != NULL) {
        refuse_repeat(c);
    }
    if (is_repeat) {
        return !sql_failed(c);
    }
    if (found.rows != NULL && u->plan->query == NULL) {
        return confirm_skip(u, arbiter, &found);
    }
    sql_arena_reset(&u->scratch);
    read_proposed(u, row);
    if (found.rows != NULL) {
        sql_read_found(&u->scratch, u->table, &found, u->stored.datums);
        if (!evaluate(u)) {
            return confirm_skip(u, arbiter, &found);
        }
    }
    remember_keys(u, row);
    return write_in_order(u, found.rows != NULL);
}

static const struct table *table_in_view(const struct sql_upsert *u)
{
    return catalog_table_of_id(sql_view_catalog(u->view), u->table->id);
}

static void open_keys(struct sql_upsert *u)
{
    struct sql_execution *x = u->execution;
    struct sql_list arbiters = u->plan->arbiters;
    u->arbiters = sql_new(x->arena, arbiters.count, sizeof *u->arbiters);
    u->key_lookups = sql_new(x->arena, arbiters.count, sizeof(struct key_lookup *));
    for (uint32_t i = 0; i < arbiters.count; i++) {
        u->arbiters[i].fields = key_fields_of(u->table, arbiters.items[i]);
        u->arbiters[i].filter = sql_index_filter_open(x->context, u->table, arbiters.items[i]);
    }
    x->transaction->statement->upsert = u->plan;
}

static struct key_lookup *open_arbiter(struct sql_upsert *u, size_t arbiter,
                                       const struct tsdb_view *view, const struct table *table)
{
    struct key_lookup *lookup = key_lookup_open(view, table, &u->arbiters[arbiter].fields);
    key_lookup_set_condition(lookup, sql_index_filter_condition(u->arbiters[arbiter].filter));
    key_lookup_set_stop(lookup, sql_scan_stop(u->execution->context));
    return lookup;
}

static void open_lookups(struct sql_upsert *u, const struct tsdb_view *view,
                         const struct table *table)
{
    u->lookup = row_lookup_open(view, table, u->plan->query != NULL);
    for (uint32_t i = 0; i < u->plan->arbiters.count; i++) {
        u->key_lookups[i] = open_arbiter(u, i, view, table);
        u->execution->transaction->statement->upsert_index = tsdb_view_index(view);
    }
}

static void close_lookups(struct sql_upsert *u)
{
    row_lookup_close(u->lookup);
    u->lookup = NULL;
    for (uint32_t i = 0; i < u->plan->arbiters.count; i++) {
        key_lookup_close(u->key_lookups[i]);
        u->key_lookups[i] = NULL;
        key_lookup_close(u->present != NULL ? u->present_lookups[i] : NULL);
    }
    if (u->present != NULL) {
        sql_transaction_release(u->execution->transaction, u->present);
    }
    u->present = NULL;
}

static void open_present(struct sql_upsert *u)
{
    struct sql_execution *x = u->execution;
    struct sql_transaction *t = x->transaction;
    uint32_t count = u->plan->arbiters.count;
    if (count == 0 || t->statement->has_new_snapshot ||
        !sql_transaction_see_present(t, x->context, SQL_ALL_COMMITS) || t->reads.present == NULL) {
        return;
    }
    struct tsdb_view *view = sql_transaction_present_view(t, x->context);
    if (view == NULL) {
        return;
    }
    const struct table *table = sql_transaction_find_bound(t, x->context, sql_view_catalog(view),
                                                           u->table->id, u->table->version);
    if (table == NULL) {
        sql_transaction_release(t, view);
        return;
    }
    u->present = view;
    u->present_lookups = sql_new(x->arena, count, sizeof(struct key_lookup *));
    for (uint32_t i = 0; i < count; i++) {
        u->present_lookups[i] = open_arbiter(u, i, view, table);
    }
}

/* --- opening, batching and closing --- */

static bool take_request(void *upsert, struct bytes request)
{
    struct sql_upsert *u = upsert;
    struct sql_context *c = u->execution->context;
    struct err e;
    if (write_batch_read(&u->batch, c->catalog, request, &e) != ERR_OK) {
        return sql_fail_with(c, &e);
    }
    if (!sql_row_rules_check(u->execution->transaction, c, &u->batch)) {
        return false;
    }
    if (!table_traits(u->table)->replaces_duplicates) {
        for (uint32_t i = 0; i < u->plan->arbiters.count; i++) {
            sql_index_filter_read(u->arbiters[i].filter, &u->batch, &u->arbiters[i].results);
        }
        for (size_t row = 0; row < u->batch.row_count && sql_continue(c); row++) {
            (void)take_keyed_row(u, row);
        }
        account_maps(u);
        return !sql_failed(c);
    }
    struct sql_sorted_row *rows = mem_array(u->batch.row_count, sizeof *rows);
    size_t count = list_rows(u, rows);
    for (size_t i = 0; i < count && sql_continue(c); i++) {
        (void)take_row(u, &rows[i]);
    }
    mem_free(rows);
    u->row_first += u->batch.row_count;
    return !sql_failed(c);
}

static void make_rows(struct sql_upsert *u)
{
    struct sql_execution *x = u->execution;
    const struct sql_conflict_plan *plan = u->plan;
    size_t width = plan->all.count;
    u->parameters = sql_new(x->arena, plan->parameter_count + 3 * width, sizeof *u->parameters);
    for (size_t i = 0; i < plan->parameter_count; i++) {
        u->parameters[i] = x->parameters[i];
    }
    enum sql_type *types = sql_new(x->arena, 2 * width, sizeof *types);
    u->stored = (struct sql_full_row){u->parameters + plan->parameter_count, types};
    u->proposed = (struct sql_full_row){u->stored.datums + width, types};
    u->updated = (struct sql_full_row){u->proposed.datums + width, types + width};
    for (size_t i = 0; i < width; i++) {
        types[plan->all.indexes[i].in_storage] = plan->all.columns[i].type;
    }
    memcpy(u->updated.types, types, width * sizeof *types);
    for (size_t i = 0; plan->query != NULL && i < plan->assigned.count; i++) {
        u->updated.types[plan->assigned.indexes[i].in_storage] = plan->query->columns[i].type;
    }
}

struct sql_upsert *sql_upsert_open(struct sql_execution *x, const struct sql_conflict_plan *plan,
                                   struct sql_row_writer *proposed)
{
    struct sql_upsert *u = sql_new(x->arena, 1, sizeof *u);
    u->execution = x;
    u->plan = plan;
    u->table = plan->all.table;
    u->writer = sql_row_writer_open(x->context, x->transaction, &plan->all);
    struct sql_edit edit = {.assigned = plan->assigned, .is_upsert = true};
    edit.assigned.table = u->table;
    u->editor = sql_row_editor_open(x, edit);
    sql_tag_encoder_init(&u->tags, x->arena, u->table);
    if (sql_transaction_revisits(x->transaction, u->table)) {
        u->view = sql_transaction_own_view(x->transaction, x->context);
    }
    if (u->view == NULL) {
        u->view = x->view;
    }
    u->scratch.context = x->context;
    u->keys_seen.context = x->context;
    make_rows(u);
    open_keys(u);
    open_lookups(u, u->view, table_in_view(u));
    open_present(u);
    sql_row_writer_divert(proposed, take_request, u);
    return u;
}

uint64_t sql_upsert_measure(struct sql_upsert *u)
{
    (void)sql_row_writer_finish(u->writer);
    return sql_row_editor_measure(u->editor);
}

/* DO NOTHING finds the rows of earlier batches in the next view. DO UPDATE must keep their keys, or
 * it would change a row twice. */
uint64_t sql_upsert_end_batch(struct sql_upsert *u)
{
    (void)sql_row_writer_finish(u->writer);
    close_lookups(u);
    if (u->plan->query == NULL) {
        index_map_deinit(&u->seen);
        sql_arena_reset(&u->keys_seen);
    }
    return sql_row_writer_row_count(u->writer) + sql_row_editor_end_batch(u->editor);
}

void sql_upsert_begin_batch(struct sql_upsert *u, const struct tsdb_view *view,
                            const struct table *table)
{
    open_lookups(u, view, table);
    sql_row_editor_begin_batch(u->editor, view, table, false);
}

uint64_t sql_upsert_close(struct sql_upsert *u)
{
    (void)sql_row_writer_finish(u->writer);
    uint64_t count = sql_row_writer_row_count(u->writer) + sql_row_editor_close(u->editor);
    sql_row_writer_close(u->writer);
    sql_tag_encoder_deinit(&u->tags);
    close_lookups(u);
    for (uint32_t i = 0; i < u->plan->arbiters.count; i++) {
        sql_index_filter_close(u->arbiters[i].filter);
        buf_deinit(&u->arbiters[i].results);
    }
    sql_arena_deinit(&u->keys_seen);
    if (u->view != u->execution->view) {
        sql_transaction_release(u->execution->transaction, u->view);
    }
    buf_deinit(&u->key);
    write_batch_deinit(&u->batch);
    index_map_deinit(&u->seen);
    index_map_deinit(&u->setters);
    sql_account(u->execution->context, u->maps_accounted, 0);
    sql_arena_deinit(&u->scratch);
    return count;
}
