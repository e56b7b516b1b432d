/* SPDX-License-Identifier: Apache-2.0 */
/* Joins points into the rows of a table that replaces duplicates, as ingest/lines/ does for plain
 * tables. A point joins the last row of its series if that row has the same time. As separate rows,
 * the later point would replace the values of the earlier point with nulls or defaults, and each
 * alone would have to pass the checks.
 *
 * Series and time are compared as they will be stored, because a key may come from tags, fields and
 * defaults, and a value has many spellings. A volatile default gives each point a key of its
 * own. */
#include "base/hash.h"
#include "base/index_map.h"
#include "ingest/records/record_parts.h"
#include "sql/dml/row_rules.h"

struct key_default {
    bool is_known;
    bool is_volatile;
    enum sql_type type;
    struct sql_datum datum;
};

struct series_end {
    struct bytes series;
    uint64_t time;
    struct record_entry *last;
};

struct record_joins {
    struct sql_execution *x;
    struct record_table *table;
    struct sql_targets key;
    struct key_default *defaults;  /* one for each column in 'key' */
    struct sql_row_writer *writer; /* used only to convert key values; writes no rows */
    struct buf series;
    struct index_map ends; /* struct series_end */
};

struct record_joins *sql_record_joins_open(struct sql_execution *x, const struct table *table,
                                           struct record_table *rows)
{
    size_t count = table->primary_count + 1;
    struct stored_index *indexes = sql_new(x->arena, count, sizeof *indexes);
    for (size_t part = 0; part < count; part++) {
        indexes[part] = table_key_field(table, part);
    }
    struct record_joins *j = sql_new(x->arena, 1, sizeof *j);
    j->x = x;
    j->table = rows;
    j->key = sql_targets_of(x->arena, table, indexes, count);
    j->defaults = sql_new(x->arena, count, sizeof *j->defaults);
    j->writer = sql_row_writer_open(x->context, NULL, &j->key);
    return j;
}

void sql_record_joins_close(struct record_joins *j)
{
    if (j != NULL) {
        sql_row_writer_close(j->writer);
        buf_deinit(&j->series);
        index_map_deinit(&j->ends);
    }
}

static struct key_default find_default(const struct record_joins *j, size_t place)
{
    struct sql_arena *a = j->x->arena;
    struct key_default d = {.is_known = true, .is_volatile = true};
    struct sql_list values = {0};
    sql_list_add(a, &values, sql_default_of(a, j->key.table, j->key.indexes[place]));
    const struct sql_query *query = sql_bind_stored(a, values, NULL, &j->key.columns[place]);
    if (query == NULL || query->is_volatile) {
        return d;
    }
    const struct tsdb_view *view_before = a->context->view;
    struct sql_cursor *cursor = sql_cursor_open(a->context, query, NULL, NULL);
    struct sql_batch batch;
    sql_cursor_supply(cursor, (struct sql_batch){.row_count = 1});
    if (sql_cursor_next(cursor, &batch)) {
        d.is_volatile = false;
        d.type = query->columns[0].type;
        d.datum = sql_datum_at(batch.columns[0], 0);
        if (!d.datum.null) {
            d.datum.value = sql_copy(a, d.type, d.datum.value);
        }
    }
    sql_cursor_close(cursor);
    a->context->view = view_before;
    return d;
}

/* Puts a key column's value or default into the writer. Returns false if the default is volatile,
 * or after an error. */
static bool put_key_field(struct record_joins *j, size_t place)
{
    struct stored_index index = j->key.indexes[place];
    if (sql_record_table_has_value(j->table, index) ||
        !declared_has_default(table_field(j->key.table, index).declared)) {
        return sql_record_table_put(
            j->table, &(struct record_target){j->x->context, j->writer, &j->key, place});
    }
    struct key_default *d = &j->defaults[place];
    if (!d->is_known) {
        *d = find_default(j, place);
    }
    return !d->is_volatile &&
           (d->datum.null ? sql_row_writer_put_null(j->writer, place)
                          : sql_row_writer_put(j->writer, place, d->type, d->datum.value));
}

/* Computes the point's stored key into j->series and *time. Returns false if it cannot, and the
 * point then forms its own row. An invalid point is reported later, when it is written. */
static bool read_key(struct record_joins *j, struct record_entry *entry, uint64_t *time)
{
    struct sql_context *c = j->x->context;
    bool is_known = sql_record_table_lay_out(j->table, entry);
    for (size_t place = 0; is_known && place < j->key.count; place++) {
        is_known = put_key_field(j, place);
    }
    if (is_known) {
        *time = sql_row_writer_read_key(j->writer, &j->series);
    }
    sql_row_writer_drop_row(j->writer);
    if (sql_failed(c) && sql_record_is_at_fault(&c->error)) {
        c->error = (struct sql_error){0};
    }
    return is_known;
}

static bool is_series(const void *end, const void *series)
{
    return bytes_equal(((const struct series_end *)end)->series, *(const struct bytes *)series);
}

void sql_record_joins_add(struct record_joins *j, struct record_entry *entry)
{
    uint64_t time = 0;
    if (!read_key(j, entry, &time)) {
        return;
    }
    struct bytes series = buf_bytes(&j->series);
    struct series_end *end = index_map_find(&j->ends, hash64(series), is_series, &series);
    if (end == NULL) {
        end = sql_new(j->x->arena, 1, sizeof *end);
        end->series = *sql_text(j->x->arena, series).text;
        index_map_put(&j->ends, hash64(series), end);
    } else if (end->time == time) {
        end->last->next = entry;
        entry->is_joined = true;
    }
    end->time = time;
    end->last = entry;
}
