/* SPDX-License-Identifier: Apache-2.0 */
/* Records the rows and series that each part of a WITH statement writes, and indexes them so that
 * later parts can skip them. */
#include "sql/dml/earlier_changes.h"

#include "base/hash.h"
#include "sql/dml/row_changes.h"

/* --- recording changes --- */

struct noted_change {
    uint64_t table_id;
    bool is_series;
    /* The series key if 'is_series' is set, otherwise an encoded write request. */
    struct bytes bytes;
};

static void note(struct sql_transaction *t, struct noted_change change)
{
    struct sql_statement_run *s = t->statement;
    if (s == NULL || !s->has_several_changes || s->copies_rows) {
        return;
    }
    struct sql_arena *a = s->execution->arena;
    struct noted_change *kept = sql_take(a, sizeof *kept);
    *kept = change;
    kept->bytes = *sql_text(a, change.bytes).text;
    sql_list_add(a, &s->part_changes, kept);
}

void sql_part_note_rows(struct sql_transaction *t, const struct table *table, struct bytes request)
{
    if (request.size > 0) {
        note(t, (struct noted_change){table->id, false, request});
    }
}

void sql_part_note_series(struct sql_transaction *t, const struct table *table, struct bytes series)
{
    note(t, (struct noted_change){table->id, true, series});
}

/* --- the values of a row. Equal rows give equal bytes. --- */

void sql_put_row_value(struct buf *out, bool null, enum value_type type, uint64_t word,
                       struct bytes string)
{
    buf_put_u8(out, null ? 1 : 0);
    if (!null && value_is_long(type)) {
        buf_put_blob(out, string);
    } else if (!null) {
        buf_put_u64(out, word);
    }
}

/* Finds the batch's column for table column 'place'. The search starts at that position, because
 * requests usually follow the table's column order. */
static const struct write_column *find_column(const struct write_batch *w, size_t place)
{
    for (size_t i = 0; i < w->column_count; i++) {
        const struct write_column *c = &w->columns[(place + i) % w->column_count];
        if (c->place == place) {
            return c;
        }
    }
    return NULL;
}

struct bytes sql_written_row_values(struct buf *out, const struct write_batch *w, size_t row)
{
    buf_reset(out);
    for (size_t place = 1; place < w->table->column_count; place++) {
        const struct write_column *c = find_column(w, place);
        bool null = c == NULL || write_column_is_null(c, row);
        struct sql_stored_value value =
            null ? (struct sql_stored_value){0} : sql_written_value(c, row);
        sql_put_row_value(out, null, w->table->columns[place].type, value.word, value.bytes);
    }
    return buf_bytes(out);
}

/* --- looking up --- */

struct sql_earlier_changes {
    struct sql_arena arena;
    struct index_map counts; /* struct counted */
    size_t counts_accounted;
    /* Current lookup key: a series key, followed for a row by its time and values. */
    struct buf key;
};

struct counted {
    struct bytes key;
    uint64_t count;
};

static void set_series(struct sql_earlier_changes *e, struct bytes series)
{
    buf_reset(&e->key);
    buf_put_blob(&e->key, series);
}

static void set_row(struct sql_earlier_changes *e, struct bytes series, int64_t time,
                    struct bytes values)
{
    set_series(e, series);
    buf_put_u64(&e->key, (uint64_t)time);
    buf_put_bytes(&e->key, values);
}

static bool has_key(const void *counted, const void *key)
{
    return bytes_equal(((const struct counted *)counted)->key, *(const struct bytes *)key);
}

static struct counted *find_key(const struct sql_earlier_changes *e)
{
    struct bytes key = buf_bytes(&e->key);
    return index_map_find(&e->counts, hash64(key), has_key, &key);
}

static void add_key(struct sql_earlier_changes *e)
{
    struct counted *k = find_key(e);
    if (k == NULL) {
        k = sql_new(&e->arena, 1, sizeof *k);
        k->key = *sql_text(&e->arena, buf_bytes(&e->key)).text;
        index_map_put(&e->counts, hash64(k->key), k);
    }
    k->count++;
}

static void add_rows(struct sql_earlier_changes *e, struct bytes request)
{
    struct sql_context *c = e->arena.context;
    struct write_batch w = {0};
    struct buf values = {0};
    struct err error;
    if (write_batch_read(&w, c->catalog, request, &error) != ERR_OK) {
        sql_fail_with(c, &error);
    }
    for (size_t row = 0; row < w.row_count && !sql_failed(c); row++) {
        set_row(e, write_batch_series(&w, row)->key, write_batch_time(&w, row),
                table_traits(w.table)->keeps_equal_times ? sql_written_row_values(&values, &w, row)
                                                         : (struct bytes){0});
        add_key(e);
    }
    buf_deinit(&values);
    write_batch_deinit(&w);
}

struct sql_earlier_changes *sql_earlier_changes_open(struct sql_execution *x,
                                                     const struct table *table)
{
    const struct sql_statement_run *s = x->transaction->statement;
    if (!sql_transaction_revisits(x->transaction, table)) {
        return NULL;
    }
    struct sql_earlier_changes *e = sql_new(x->arena, 1, sizeof *e);
    e->arena.context = x->context;
    for (uint32_t i = 0; i < s->earlier_change_count && sql_continue(x->context); i++) {
        const struct noted_change *change = s->part_changes.items[i];
        if (change->table_id == table->id && change->is_series) {
            set_series(e, change->bytes);
            add_key(e);
        } else if (change->table_id == table->id) {
            add_rows(e, change->bytes);
        }
        sql_account(x->context, e->counts_accounted, e->counts.size);
        e->counts_accounted = e->counts.size;
    }
    return e;
}

void sql_earlier_changes_close(struct sql_earlier_changes *e)
{
    if (e != NULL) {
        sql_account(e->arena.context, e->counts_accounted, 0);
        index_map_deinit(&e->counts);
        buf_deinit(&e->key);
        sql_arena_deinit(&e->arena);
    }
}

bool sql_earlier_changes_have_series(struct sql_earlier_changes *e, struct bytes series)
{
    if (e == NULL) {
        return false;
    }
    set_series(e, series);
    return find_key(e) != NULL;
}

bool sql_earlier_changes_have_row(struct sql_earlier_changes *e, struct bytes series, int64_t time)
{
    set_row(e, series, time, (struct bytes){0});
    return find_key(e) != NULL || sql_earlier_changes_have_series(e, series);
}

bool sql_earlier_changes_take_row(struct sql_earlier_changes *e, struct bytes series, int64_t time,
                                  struct bytes values)
{
    set_row(e, series, time, values);
    struct counted *k = find_key(e);
    if (k == NULL || k->count == 0) {
        return false;
    }
    k->count--;
    return true;
}
