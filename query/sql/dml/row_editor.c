/* SPDX-License-Identifier: Apache-2.0 */
/* Encodes the single-row changes of UPDATE, DELETE and ON CONFLICT, and turns them into transaction
 * steps. row_editor.h explains their order. */
#include "sql/dml/row_editor.h"

#include <stdlib.h>

#include "proto/row_change.h"
#include "sql/constraints/series_tags.h"
#include "sql/dml/row_editor_state.h"
#include "sql/executor/scan/scans.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/query/row_key.h"
#include "tsdb/query/row_lookup.h"
#include "tsdb/settings/settings.h"
#include "tsdb/transaction/request_builder.h"

/* A request ends after the row that brings it to this many bytes. */
enum { STEP_SIZE = LIMIT_MESSAGE_SIZE_MAX / 4 };
enum { WEIGHED_SIZE_MIN = TRANSACTION_SIZE_MAX / 5 };

static int compare_rows(const void *a, const void *b)
{
    const struct sql_sorted_row *x = a;
    const struct sql_sorted_row *y = b;
    if (x->series != y->series) {
        return x->series < y->series ? -1 : 1;
    }
    if (x->time != y->time) {
        return x->time < y->time ? -1 : 1;
    }
    return (x->row > y->row) - (x->row < y->row);
}

void sql_sort_batch_rows(struct sql_sorted_row *rows, size_t count)
{
    qsort(rows, count, sizeof *rows, compare_rows);
    for (size_t i = count; i-- > 0;) {
        bool is_last = i + 1 == count || rows[i + 1].series != rows[i].series;
        rows[i].last_time = is_last ? rows[i].time : rows[i + 1].last_time;
    }
}

bool sql_found_rows_are_equal(const struct found_row *a, const struct found_row *b)
{
    bool same = a->rows->column_count == b->rows->column_count &&
                a->rows->times[a->at] == b->rows->times[b->at];
    for (size_t i = 0; same && i < a->rows->column_count; i++) {
        const struct rows_column *x = &a->rows->columns[i];
        const struct rows_column *y = &b->rows->columns[i];
        same = x->type == y->type && x->nulls[a->at] == y->nulls[b->at];
        if (same && x->nulls[a->at] == 0) {
            same = value_is_long(x->type) ? bytes_equal(rows_string(a->rows, x->words[a->at]),
                                                        rows_string(b->rows, y->words[b->at]))
                                          : x->words[a->at] == y->words[b->at];
        }
    }
    return same;
}

bool sql_belongs_to_series(const struct table *t, struct stored_index index)
{
    struct table_field field = table_field(t, index);
    return field.is_tag && !field.is_key && !table_traits(t)->tags_are_columns;
}

/* Whether the row rules (row_rules.h) run before the stored rows are looked up. Collected rows
 * already have all their values, so the rules can process them in statement order. */
static bool applies_rules_early(const struct sql_row_editor *r)
{
    return r->collects && !r->may_skip;
}

static void apply_rules(struct sql_row_editor *r, struct bytes old_rows, struct bytes new_rows)
{
    struct sql_transaction *t = r->execution->transaction;
    t->statement->overwrites_rows = r->edit.is_upsert && old_rows.size > 0;
    (void)sql_row_rules_apply(t, r->execution->context, r->table, old_rows, new_rows);
    t->statement->overwrites_rows = false;
}

/* --- steps --- */

static void encode(struct sql_row_editor *r, struct request_builder **rows, struct buf *out)
{
    if (*rows != NULL) {
        request_builder_encode(*rows, out);
    }
    request_builder_close(*rows);
    *rows = NULL;
    if (out->size > LIMIT_MESSAGE_SIZE_MAX) {
        sql_fail(r->execution->context, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                 "row is too big to be changed by itself: its values may take up to %d MiB",
                 LIMIT_MESSAGE_SIZE_MAX / 2 / LIMIT_MIB);
    }
}

/* Whether a delete may omit old column values from its steps. Only RETURNING and the change stream
 * need them. */
static bool may_save_room(const struct sql_row_editor *r)
{
    const struct sql_execution *x = r->execution;
    return r->edit.assigned.count == 0 && !sql_returns_rows(x) &&
           sql_transaction_setting(x->transaction, SETTING_KEY_WAL_LEVEL) != SETTING_WAL_LOGICAL;
}

static void save_room(struct sql_row_editor *r)
{
    struct sql_execution *x = r->execution;
    if (r->keys_only || !may_save_room(r) ||
        sql_transaction_size(x->transaction) <
            (uint64_t)sql_transaction_setting(x->transaction,
                                              SETTING_KEY_XACT_LOGGED_DELETE_SIZE)) {
        return;
    }
    r->keys_only = true;
    sql_session_notice(x->session, "NOTICE", SQLSTATE_SUCCESSFUL_COMPLETION,
                       "the transaction has passed xact_logged_delete_size, so the log gets no old "
                       "values of the further rows that this statement deletes");
}

void sql_editor_end_requests(struct sql_row_editor *r, struct requests *q)
{
    struct sql_execution *x = r->execution;
    size_t row_count = q->old != NULL ? request_builder_row_count(q->old) : 0;
    struct buf old = {0};
    struct buf new = {0};
    encode(r, &q->old, &old);
    encode(r, &q->new, &new);
    if (row_count > 0 && !applies_rules_early(r) && q != &r->replaced && !sql_failed(x->context)) {
        x->transaction->statement->joined_rows = (const void *)q->numbers.data;
        apply_rules(r, buf_bytes(&old), buf_bytes(&new));
    }
    if (new.size > 0 && q != &r->updated) {
        sql_list_add(&r->waiting, q == &r->copied ? &r->copies : &r->writes,
                     (void *)(uintptr_t)sql_text(&r->waiting, buf_bytes(&new)).text);
        r->waiting_size += new.size;
        if (!table_is_temporary(r->table)) {
            (void)sql_transaction_has_space(x->transaction, x->context, r->waiting_size);
        }
        buf_reset(&new);
    }
    if (row_count > 0 && r->changes_rows) {
        x->transaction->statement->moves_rows =
            q == &r->updated ? r->has_changed_key : r->edit.assigned.count > 0;
        (void)sql_transaction_change_rows(x->transaction, x->context, r->table, row_count, &old,
                                          &new);
        x->transaction->statement->moves_rows = false;
    }
    buf_deinit(&q->numbers);
    buf_deinit(&old);
    buf_deinit(&new);
}

/* Turns the buffered removals and updates into steps. Removals come first, because they would
 * otherwise hide updated rows of the same series and time. */
void sql_editor_end_steps(struct sql_row_editor *r)
{
    sql_editor_end_requests(r, &r->removed);
    sql_editor_end_requests(r, &r->updated);
}

static void add_writes(struct sql_row_editor *r, struct sql_list requests)
{
    struct sql_execution *x = r->execution;
    for (uint32_t i = 0; i < requests.count && sql_continue(x->context); i++) {
        struct buf new = {0};
        buf_put_bytes(&new, *(const struct bytes *)requests.items[i]);
        (void)sql_transaction_change_rows(x->transaction, x->context, r->table, 0, NULL, &new);
    }
}

/* Rewrites the unchanged rows that share a series and time with a changed row. The right to delete
 * or update the table also authorizes these copies. */
static void add_copies(struct sql_row_editor *r)
{
    struct sql_statement_run *run = r->execution->transaction->statement;
    const struct table *parent = run->parent;
    if (parent == NULL) {
        run->parent = r->table;
    }
    run->copies_rows = true;
    add_writes(r, r->copies);
    run->copies_rows = false;
    run->parent = parent;
}

static bool has_reached(const struct request_builder *rows, size_t divisor)
{
    return rows != NULL &&
           (request_builder_size(rows) >= STEP_SIZE / divisor ||
            request_builder_memory(rows) >= LIMIT_WRITE_MEMORY_SIZE_MAX / 2 / divisor);
}

bool sql_editor_is_full(const struct requests *q, size_t divisor)
{
    return has_reached(q->old, divisor) || has_reached(q->new, divisor);
}

void sql_editor_end_if_full(struct sql_row_editor *r, struct requests *q)
{
    if (sql_editor_is_full(q, 1)) {
        sql_editor_end_requests(r, q);
        save_room(r);
    }
}

/* --- rows --- */

/* Starts a row in *rows with the series and time of row 'row' of 'w'. 'tags', unless NULL, replaces
 * the series' tags. */
void sql_editor_begin_row(struct sql_row_editor *r, struct request_builder **rows,
                          const struct write_batch *w, size_t row, const struct bytes *tags)
{
    struct write_series series = *write_batch_series(w, row);
    if (tags != NULL) {
        series.tags = *tags;
    }
    if (*rows == NULL) {
        *rows = request_builder_open(r->table);
    }
    request_builder_add_row(*rows, &series);
    request_builder_put_written(*rows, &w->columns[0], row);
}

/* Appends all columns but the time. Assigned columns come from 'after', and the others from the
 * stored row. */
void sql_editor_put_columns(struct sql_row_editor *r, struct request_builder *rows,
                            const struct found_row *found, const struct write_batch *after,
                            size_t row)
{
    for (size_t place = 1, next = 1; place < r->table->column_count; place++) {
        if (after != NULL && r->assigned[place]) {
            while (after->columns[next].place != place) {
                next++;
            }
            request_builder_put_written(rows, &after->columns[next], row);
        } else if (!r->keys_only || r->is_needed[place] || rows == r->copied.new) {
            request_builder_put_stored(rows, found->rows, place - 1, found->at);
        }
    }
}

bool sql_editor_has_series(const void *series, const void *key)
{
    return bytes_equal(((const struct write_series *)series)->key, *(const struct bytes *)key);
}

/* Returns the 'stored' tags of a series, with the assigned tags replaced by their values in
 * 'given'. */
static struct bytes merge_tags(struct sql_row_editor *r, struct bytes stored, struct bytes given)
{
    struct buf merged = {0};
    for (size_t i = 0; i < r->table->tag_count; i++) {
        bool is_assigned = r->assigned[table_tag_index(r->table, i).in_storage];
        struct bytes value;
        if (tags_find(is_assigned ? given : stored, r->table->tags[i].id, &value)) {
            tags_put(&merged, r->table->tags[i].id, value);
        }
    }
    struct bytes kept = *sql_text(r->execution->arena, buf_bytes(&merged)).text;
    buf_deinit(&merged);
    return kept;
}

/* Returns all tags of a series after the update. The first row that stays in the series or moves
 * into it sets the assigned tags. */
static const struct bytes *set_tags(struct sql_row_editor *r, const struct write_series *given)
{
    struct sql_execution *x = r->execution;
    struct write_series *s =
        index_map_find(&r->new_tags, given->hash, sql_editor_has_series, &given->key);
    if (s != NULL) {
        return &s->tags;
    }
    struct bytes stored;
    bool exists = false;
    struct err e;
    if (row_lookup_find_tags(r->lookup, given->key, &stored, &exists, &e) != ERR_OK) {
        sql_fail_with(x->context, &e);
    }
    s = sql_take(x->arena, sizeof *s);
    *s = (struct write_series){.key = *sql_text(x->arena, given->key).text,
                               .tags = exists ? merge_tags(r, stored, given->tags)
                                              : *sql_text(x->arena, given->tags).text};
    index_map_put(&r->new_tags, given->hash, s);
    if (exists && r->sets_tags) {
        sql_set_series_tags(x, &r->edit.assigned, s);
    }
    return &s->tags;
}

/* Whether the row gets another primary key or, if the table has none, another unique key. */
static bool changes_key(const struct sql_row_editor *r, const struct change *k,
                        const struct found_row *found)
{
    const struct table *t = r->table;
    bool changes_any = false;
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        const struct constraint *key = &t->declared.constraints[i];
        if (!constraint_identifies_rows(key)) {
            continue;
        }
        const struct key_fields all = key_fields_of(t, key);
        struct key_fields assigned = {0};
        for (size_t j = 0; j < all.count; j++) {
            if (r->assigned[all.indexes[j].in_storage]) {
                assigned.indexes[assigned.count++] = all.indexes[j];
            }
        }
        struct buf old = {0};
        struct buf new = {0};
        bool changes = key_of_found(t, found, &assigned, &old) !=
                           key_of_written(k->after, k->row, &assigned, &new) ||
                       !bytes_equal(buf_bytes(&old), buf_bytes(&new));
        buf_deinit(&old);
        buf_deinit(&new);
        if (key->kind == CONSTRAINT_PRIMARY_KEY) {
            return changes;
        }
        changes_any |= changes;
    }
    return changes_any;
}

/* Buffers the change of one stored row. A second update step would hide the new rows that the first
 * has for the same series and time. So rows that do not fit in one step become a removal and a
 * write. */
void sql_editor_add_change(struct sql_row_editor *r, const struct change *k,
                           const struct found_row *found)
{
    bool keeps_series = k->after != NULL && bytes_equal(write_batch_series(k->after, k->row)->key,
                                                        write_batch_series(k->before, k->row)->key);
    bool stays =
        keeps_series && write_batch_time(k->after, k->row) == found->rows->times[found->at];
    bool fits = !r->changes_rows || !sql_editor_is_full(&r->updated, 1);
    struct requests *q = stays && fits ? &r->updated : &r->removed;
    const struct bytes *tags = keeps_series ? &found->tags : NULL;
    if (keeps_series ? r->sets_tags : k->after != NULL && sql_has_series_tags(r->table)) {
        tags = set_tags(r, write_batch_series(k->after, k->row));
    }
    r->has_changed_key = r->has_changed_key || (stays && changes_key(r, k, found));
    /* Only series tags change, so no row step records this series. */
    if (stays && !r->changes_rows) {
        sql_part_note_series(r->execution->transaction, r->table,
                             write_batch_series(k->before, k->row)->key);
    }
    if (r->execution->transaction->statement->joined != NULL) {
        buf_put_bytes(&q->numbers, bytes_of(&k->number, sizeof k->number));
    }
    sql_editor_begin_row(r, &q->old, k->before, k->row, &found->tags);
    sql_editor_put_columns(r, q->old, found, NULL, 0);
    if (k->after != NULL) {
        sql_editor_begin_row(r, &q->new, k->after, k->row, tags);
        sql_editor_put_columns(r, q->new, found, k->after, k->row);
    }
    r->count++;
    sql_editor_end_if_full(r, &r->removed);
}

static void add_inserted(struct sql_row_editor *r, const struct write_batch *w)
{
    for (size_t row = 0; row < w->row_count; row++) {
        sql_editor_begin_row(r, &r->inserted.new, w, row, NULL);
        for (size_t i = 1; i < w->column_count; i++) {
            request_builder_put_written(r->inserted.new, &w->columns[i], row);
        }
        r->count++;
        sql_editor_end_if_full(r, &r->inserted);
    }
}

/* --- encoding the changes --- */

static bool take_request(void *side, struct bytes request)
{
    struct side *s = side;
    s->request = *sql_text(s->arena, request).text;
    return !sql_failed(s->arena->context);
}

/* Parses the finished request of the old or the new rows. Returns NULL if it has no rows, or on
 * error. */
static const struct write_batch *read_side(struct sql_row_editor *r, struct side *s)
{
    struct sql_context *c = r->execution->context;
    struct bytes request = s->request;
    struct err e;
    s->request = (struct bytes){0};
    if (request.size == 0 || sql_failed(c)) {
        return NULL;
    }
    if (write_batch_read_next(&r->reader, c->catalog, request, &e) != ERR_OK) {
        sql_fail_with(c, &e);
        return NULL;
    }
    sql_account(c, r->reader_accounted, r->reader.arena.size);
    r->reader_accounted = r->reader.arena.size;
    return memcpy(sql_take(&r->scratch, sizeof r->reader), &r->reader, sizeof r->reader);
}

/* Fails early if the collected changes will exceed the transaction's size limit, because they
 * become steps only at the end. Steps are compressed, so a large statement's changes are compressed
 * here too, just to measure them. */
static void weigh_collected(struct sql_row_editor *r)
{
    r->changes_size += r->before.request.size + r->after.request.size;
    if (r->changes_size < WEIGHED_SIZE_MIN || may_save_room(r) || table_is_temporary(r->table)) {
        return;
    }
    struct buf body = {0};
    row_change_put(
        &body, &(struct row_change){.old_rows = r->before.request, .new_rows = r->after.request});
    r->weighed_size += body.size;
    buf_deinit(&body);
    (void)sql_transaction_has_space(r->execution->transaction, r->execution->context,
                                    r->weighed_size);
}

/* Finishes the requests of the old and the new rows at the same row, so that their rows pair up. */
static bool end_sides(struct sql_row_editor *r)
{
    struct sql_execution *x = r->execution;
    if (!sql_row_writer_finish(r->before.writer) || !sql_row_writer_finish(r->after.writer) ||
        r->before.request.size + r->after.request.size == 0) {
        return !sql_failed(x->context);
    }
    if (applies_rules_early(r)) {
        apply_rules(r, r->before.request, r->after.request);
    }
    if (r->collects) {
        weigh_collected(r);
    }
    const struct write_batch *before = read_side(r, &r->before);
    const struct write_batch *after = read_side(r, &r->after);
    if (before == NULL && !r->collects) {
        before = after;
    }
    if (before == NULL && after != NULL) {
        add_inserted(r, after);
    }
    for (uint32_t row = 0; before != NULL && row < before->row_count; row++) {
        struct change *k = sql_take(&r->scratch, sizeof *k);
        *k = (struct change){before, after, row, r->given_count++, NULL};
        sql_list_add(&r->scratch, &r->changes, k);
    }
    if (!r->collects) {
        sql_editor_take_changes(r);
    }
    return sql_continue(x->context);
}

bool sql_row_editor_put(struct sql_row_editor *r, const struct sql_full_row *before,
                        const struct sql_full_row *after)
{
    if (after != NULL && !r->collects && !r->may_move) {
        before = NULL; /* the old row is not needed, because the new row has the same key */
    }
    if ((r->before.has_rows != (before != NULL) || r->after.has_rows != (after != NULL)) &&
        !end_sides(r)) {
        return false;
    }
    r->before.has_rows = before != NULL;
    r->after.has_rows = after != NULL;
    if ((before != NULL && !sql_write_full_row(r->before.writer, &r->before.targets, *before)) ||
        (after != NULL && !sql_write_full_row(r->after.writer, &r->after.targets, *after))) {
        return false;
    }
    return r->before.request.size + r->after.request.size == 0 || end_sides(r);
}

bool sql_row_editor_flush(struct sql_row_editor *r)
{
    if (end_sides(r)) {
        sql_editor_end_steps(r);
    }
    return !sql_failed(r->execution->context);
}

/* --- batches --- */

uint64_t sql_row_editor_measure(struct sql_row_editor *r)
{
    (void)end_sides(r);
    const struct request_builder *open[] = {r->updated.old, r->updated.new, r->removed.old,
                                            r->removed.new, r->copied.new};
    uint64_t size = r->changes_size + r->waiting_size;
    for (size_t i = 0; i < SQL_COUNT(open); i++) {
        size += open[i] != NULL ? request_builder_size(open[i]) : 0;
    }
    return size;
}

uint64_t sql_row_editor_end_batch(struct sql_row_editor *r)
{
    struct sql_context *c = r->execution->context;
    (void)end_sides(r);
    bool holds_much = r->changes_size > LIMIT_MESSAGE_SIZE_MAX;
    sql_editor_take_changes(r);
    sql_editor_end_steps(r);
    sql_editor_end_requests(r, &r->inserted);
    sql_editor_end_requests(r, &r->copied);
    sql_editor_remove_replaced(r);
    add_writes(r, r->writes);
    add_copies(r);
    if (holds_much && sqlstate_is(c->error.state, SQLSTATE_OUT_OF_MEMORY)) {
        sql_transaction_blame_size(c);
    }
    r->writes = r->copies = (struct sql_list){0};
    r->waiting_size = 0;
    sql_arena_reset(&r->waiting);
    row_lookup_close(r->lookup);
    r->lookup = NULL;
    return r->count;
}

void sql_row_editor_begin_batch(struct sql_row_editor *r, const struct tsdb_view *view,
                                const struct table *table, bool is_stale)
{
    r->lookup = row_lookup_open(view, table, true);
    if (is_stale && r->origin == NULL) {
        r->origin = row_lookup_open(r->execution->view, r->table, true);
    }
}

/* --- opening and closing --- */

static bool assigns_tag(const struct sql_edit *edit)
{
    bool found = false;
    for (size_t i = 0; i < edit->assigned.count; i++) {
        found |= table_field(edit->assigned.table, edit->assigned.indexes[i]).is_tag;
    }
    return found;
}

/* Lists the fields to encode. A valid write request needs the key and the NOT NULL columns. If any
 * tag is assigned, all tags are needed, because a row keeps its other tags even in another series.
 * 'also' flags further fields by stored index, and may be NULL. */
static struct sql_targets list_fields(struct sql_arena *a, const struct sql_edit *edit,
                                      const bool *also)
{
    const struct table *t = edit->assigned.table;
    struct stored_index *indexes = sql_new(a, table_field_count(t), sizeof *indexes);
    bool needs_tags = assigns_tag(edit);
    size_t count = 0;
    for (size_t i = 0; i < table_field_count(t); i++) {
        struct table_field field = table_field(t, (struct stored_index){i});
        if (table_traits(t)->keeps_equal_times || field.is_key || field.not_null ||
            (field.is_tag && needs_tags) || (also != NULL && also[i])) {
            indexes[count++] = (struct stored_index){i};
        }
    }
    return sql_targets_of(a, t, indexes, count);
}

struct sql_targets sql_edit_selected_fields(struct sql_arena *a, const struct sql_edit *edit)
{
    return list_fields(a, edit, NULL);
}

static void open_side(struct sql_row_editor *r, struct side *s, const bool *also)
{
    s->arena = &r->scratch;
    s->targets = list_fields(r->execution->arena, &r->edit, also);
    s->writer = sql_row_writer_open(r->execution->context, NULL, &s->targets);
    sql_row_writer_divert(s->writer, take_request, s);
}

static void mark_fields(bool *marks, struct key_fields fields)
{
    for (size_t i = 0; i < fields.count; i++) {
        marks[fields.indexes[i].in_storage] = true;
    }
}

static bool *find_needed(struct sql_arena *a, const struct table *t)
{
    bool *is_needed = sql_new(a, table_field_count(t), sizeof *is_needed);
    for (size_t place = 0; place < t->column_count; place++) {
        is_needed[place] = t->columns[place].not_null;
    }
    for (size_t i = 0; i < t->declared.constraint_count; i++) {
        mark_fields(is_needed, key_fields_of(t, &t->declared.constraints[i]));
        mark_fields(is_needed, key_condition_fields_of(t, &t->declared.constraints[i]));
    }
    return is_needed;
}

static void open_lookups(struct sql_row_editor *r)
{
    struct sql_execution *x = r->execution;
    if (sql_transaction_revisits(x->transaction, r->table)) {
        r->revisited = sql_transaction_own_view(x->transaction, x->context);
    }
    r->lookup = r->revisited != NULL ? sql_editor_open_lookup(r, r->revisited)
                                     : row_lookup_open(x->view, r->table, true);
    r->earlier = r->edit.is_upsert ? NULL : sql_earlier_changes_open(x, r->table);
    r->may_skip = r->edit.has_repeats || r->earlier != NULL;
}

struct sql_row_editor *sql_row_editor_open(struct sql_execution *x, struct sql_edit edit)
{
    const struct table *t = edit.assigned.table;
    struct sql_row_editor *r = sql_new(x->arena, 1, sizeof *r);
    r->execution = x;
    r->edit = edit;
    r->table = t;
    r->collects = table_traits(t)->keeps_equal_times;
    r->scratch.context = x->context;
    r->waiting.context = x->context;
    r->assigned = sql_new(x->arena, table_field_count(t), sizeof *r->assigned);
    r->changes_rows = edit.assigned.count == 0;
    for (size_t i = 0; i < edit.assigned.count; i++) {
        bool sets_tag = !edit.is_upsert && sql_belongs_to_series(t, edit.assigned.indexes[i]);
        r->sets_tags |= sets_tag;
        r->changes_rows |= !sets_tag;
        r->assigned[edit.assigned.indexes[i].in_storage] = true;
        r->may_move |= table_field(t, edit.assigned.indexes[i]).is_key;
    }
    r->is_needed = find_needed(x->arena, t);
    open_lookups(r);
    open_side(r, &r->before, NULL);
    open_side(r, &r->after, r->assigned);
    return r;
}

uint64_t sql_row_editor_close(struct sql_row_editor *r)
{
    (void)sql_row_editor_end_batch(r);
    sql_row_writer_close(r->before.writer);
    sql_row_writer_close(r->after.writer);
    row_lookup_close(r->origin);
    sql_arena_deinit(&r->waiting);
    sql_earlier_changes_close(r->earlier);
    if (r->revisited != NULL) {
        sql_transaction_release(r->execution->transaction, r->revisited);
    }
    index_map_deinit(&r->new_tags);
    sql_arena_deinit(&r->scratch);
    return r->count;
}
