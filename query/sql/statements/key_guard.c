/* SPDX-License-Identifier: Apache-2.0 */
/* Finds rows that have the same key, but differ in what may be a tag. */
#include "sql/statements/key_guard.h"

#include "base/mem.h"
#include "sql/dml/row_changes.h"
#include "sql/session/sql_transaction.h"
#include "tsdb/query/row_key.h"

enum { EARLIER_ROWS_MAX = 16 }; /* of the same key and request, with which a row is compared */

struct comparison {
    const struct key_guard *guard;
    struct write_batch batch;
    const struct table *committed; /* NULL: this transaction has created the table */
    struct buf value;              /* scratch */
    struct buf earlier_value;      /* scratch */
};

struct earlier_row {
    struct found_row stored;
    size_t row; /* in the batch, if stored.rows is NULL */
};

/* Sets k->earlier_value. Returns false for a null. */
static bool read_earlier(struct comparison *k, const struct earlier_row *earlier, size_t target)
{
    const struct sql_targets *targets = k->guard->targets;
    struct key_fields field = {1, {targets->indexes[target]}};
    buf_reset(&k->earlier_value);
    if (earlier->stored.rows == NULL) {
        return key_of_written(&k->batch, earlier->row, &field, &k->earlier_value) == 0;
    }
    return table_find_field(k->committed, bytes_str(targets->columns[target].name),
                            &field.indexes[0]) &&
           key_of_found(k->committed, &earlier->stored, &field, &k->earlier_value) == 0;
}

/* If the tags are guessed, rows that only fill each other's nulls pass, because one row may arrive
 * as several metrics. */
static void compare_rows(struct comparison *k, size_t row, const struct earlier_row *earlier)
{
    const struct sql_targets *targets = k->guard->targets;
    const char *tag = NULL;
    bool loses_row = k->guard->knows_tags;
    for (size_t i = 0; i < targets->count; i++) {
        if (table_field(targets->table, targets->indexes[i]).is_key) {
            continue;
        }
        const struct key_fields field = {1, {targets->indexes[i]}};
        buf_reset(&k->value);
        bool has_value = key_of_written(&k->batch, row, &field, &k->value) == 0;
        bool had_value = read_earlier(k, earlier, i);
        bool replaces = has_value && had_value &&
                        !bytes_equal(buf_bytes(&k->value), buf_bytes(&k->earlier_value));
        loses_row |= replaces;
        if (tag == NULL && k->guard->may_be_tag[i] && (replaces || has_value != had_value)) {
            tag = targets->columns[i].name;
        }
    }
    if (tag != NULL && loses_row) { /* Telegraf logs no hint, so the message has the advice */
        sql_fail(k->guard->x->context, SQLSTATE_UNIQUE_VIOLATION,
                 "rows of \"%s\" would replace each other, because \"%s\" is not in the key: %s",
                 targets->table->name, tag, k->guard->advice);
    }
}

static void compare_batch(struct comparison *k, struct row_lookup *lookup)
{
    struct sql_context *c = k->guard->x->context;
    const struct write_batch *w = &k->batch;
    struct sql_sorted_row *rows = mem_array(w->row_count, sizeof *rows);
    /* The hash stands for the series, because a batch may list one key with different tags. */
    for (uint32_t i = 0; i < w->row_count; i++) {
        rows[i] = (struct sql_sorted_row){(uint32_t)write_batch_series(w, i)->hash, i,
                                          write_batch_time(w, i), 0};
    }
    sql_sort_batch_rows(rows, w->row_count);
    for (size_t i = 0; i < w->row_count && sql_continue(c); i++) {
        struct bytes key = write_batch_series(w, rows[i].row)->key;
        for (size_t j = i > EARLIER_ROWS_MAX ? i - EARLIER_ROWS_MAX : 0; j < i; j++) {
            if (rows[j].time == rows[i].time &&
                bytes_equal(write_batch_series(w, rows[j].row)->key, key)) {
                compare_rows(k, rows[i].row, &(struct earlier_row){.row = rows[j].row});
            }
        }
        struct earlier_row earlier = {0};
        struct err e;
        if (lookup != NULL && row_lookup_find(lookup, key, rows[i].time, rows[i].last_time,
                                              &earlier.stored, &e) != ERR_OK) {
            sql_fail_with(c, &e);
        } else if (earlier.stored.rows != NULL) {
            compare_rows(k, rows[i].row, &earlier);
        }
    }
    mem_free(rows);
}

/* The view is not the transaction's, whose reads could fail the commit with 40001. */
bool key_guard_check(const struct key_guard *g, struct bytes request)
{
    struct sql_context *c = g->x->context;
    const struct sql_backend *b = g->x->backend;
    struct comparison k = {.guard = g};
    struct tsdb_view *view = NULL;
    struct err e;
    if (write_batch_read(&k.batch, c->catalog, request, &e) != ERR_OK ||
        b->pin(b->self, false, &view, &e) != ERR_OK) {
        write_batch_deinit(&k.batch);
        return sql_fail_with(c, &e);
    }
    k.committed = catalog_table_of_id(sql_view_catalog(view), g->targets->table->id);
    struct row_lookup *lookup =
        k.committed != NULL ? row_lookup_open(view, k.committed, true) : NULL;
    compare_batch(&k, lookup);
    row_lookup_close(lookup);
    b->unpin(b->self, view);
    write_batch_deinit(&k.batch);
    buf_deinit(&k.value);
    buf_deinit(&k.earlier_value);
    return !sql_failed(c);
}
