/* SPDX-License-Identifier: Apache-2.0 */
/* Converts tags, times and rows between SQL values and their stored form. */
#include "sql/dml/row_changes.h"
#include "sql/dml/row_writer_state.h"
#include "sql/executor/scan/scans.h"
#include "tsdb/catalog/series.h"
#include "tsdb/query/row_lookup.h"

void sql_add_tag_names(struct sql_arena *a, const struct table *t, bool only_primary,
                       struct sql_list *out)
{
    for (size_t i = 0; i < t->tag_count; i++) {
        if (t->tags[i].primary || !only_primary) {
            sql_list_add(a, out, sql_make_name(a, t->tags[i].name));
        }
    }
}

/* --- tags --- */

bool sql_write_full_row(struct sql_row_writer *w, const struct sql_targets *all,
                        struct sql_full_row row)
{
    bool ok = true;
    for (size_t i = 0; ok && i < all->count; i++) {
        size_t at = all->indexes[i].in_storage;
        ok = row.datums[at].null ? sql_row_writer_put_null(w, i)
                                 : sql_row_writer_put(w, i, row.types[at], row.datums[at].value);
    }
    return ok && sql_row_writer_end_row(w);
}

void sql_tag_encoder_init(struct sql_tag_encoder *t, struct sql_arena *a, const struct table *table)
{
    struct stored_index *indexes = sql_new(a, table->tag_count, sizeof *indexes);
    struct sql_column *columns = sql_new(a, table->tag_count, sizeof *columns);
    for (size_t i = 0; i < table->tag_count; i++) {
        indexes[i] = table_tag_index(table, i);
        columns[i] = sql_stored_column(table, indexes[i]);
    }
    *t = (struct sql_tag_encoder){.context = a->context,
                                  .targets = {table, table->tag_count, indexes, columns}};
    t->writer = sql_row_writer_open(a->context, NULL, &t->targets);
}

void sql_tag_encoder_deinit(struct sql_tag_encoder *t)
{
    sql_row_writer_close(t->writer);
    buf_deinit(&t->key);
    buf_deinit(&t->stored);
}

struct bytes sql_tag_encoder_key(struct sql_tag_encoder *t, const struct sql_vector *columns,
                                 size_t row)
{
    const struct table *table = t->targets.table;
    buf_reset(&t->key);
    for (size_t i = 0; i < table->tag_count; i++) {
        const struct tag *tag = &table->tags[i];
        struct sql_datum datum =
            tag->primary ? sql_datum_at(*columns++, row) : (struct sql_datum){.null = true};
        struct bytes text;
        struct err e;
        if (datum.null || !sql_row_writer_tag_text(t->writer, i, t->targets.columns[i].type,
                                                   datum.value, &text)) {
            continue;
        }
        buf_reset(&t->stored);
        if (value_parse_tag(tag->type, tag->size_max, text, &t->stored, &e) != ERR_OK) {
            sql_fail_with(t->context, &e);
        }
        tags_put(&t->key, tag->id, buf_bytes(&t->stored));
    }
    return buf_bytes(&t->key);
}

bool sql_tag_encoder_put(struct sql_tag_encoder *t, size_t place, enum sql_type type,
                         struct sql_datum datum, struct buf *body)
{
    struct bytes text = {0};
    sql_row_writer_drop_row(t->writer);
    bool ok = datum.null ? sql_row_writer_put_null(t->writer, place)
                         : sql_row_writer_tag_text(t->writer, place, type, datum.value, &text);
    if (ok) {
        transaction_put_tag(body, t->targets.table->tags[place].name, datum.null ? NULL : &text);
    }
    return ok;
}

void sql_set_series_tags(struct sql_execution *x, const struct sql_targets *assigned,
                         const struct write_series *series)
{
    const struct table *t = assigned->table;
    struct sql_arena a = {.context = x->context};
    struct sql_datum *values = sql_new(&a, t->tag_count, sizeof *values);
    struct sql_tag_encoder tags;
    struct buf body = {0};
    sql_read_tags(&a, t, series->tags, values);
    sql_tag_encoder_init(&tags, &a, t);
    for (size_t i = 0; i < assigned->count && !sql_failed(x->context); i++) {
        struct table_field field = table_field(t, assigned->indexes[i]);
        if (field.is_tag && !field.is_key) {
            (void)sql_tag_encoder_put(&tags, field.place, tags.targets.columns[field.place].type,
                                      values[field.place], &body);
        }
    }
    transaction_put_key(&body, series->key);
    (void)sql_transaction_change(x->transaction, x->context, t, STEP_SET_TAGS,
                                 (struct series_change){0}, &body);
    sql_tag_encoder_deinit(&tags);
    sql_arena_deinit(&a);
}

/* --- rows --- */

struct sql_stored_value sql_written_value(const struct write_column *c, size_t row)
{
    if (value_is_long(c->type)) {
        return (struct sql_stored_value){.bytes = c->strings[row]};
    }
    return (struct sql_stored_value){.word = c->type == VALUE_BOOL
                                                 ? c->values.data[row]
                                                 : bytes_get_u64(c->values.data + (8 * row))};
}

static struct sql_datum read_value(struct sql_arena *a, const struct sql_stored_type *type,
                                   const struct write_column *c, size_t row)
{
    return write_column_is_null(c, row) ? (struct sql_datum){.null = true}
                                        : sql_stored_decode(a, type, sql_written_value(c, row));
}

static struct sql_datum decode_column(struct sql_arena *a, const struct table *t, size_t place,
                                      struct sql_stored_value value)
{
    struct sql_stored_type type = sql_stored_type_of(t, table_column_index(place));
    return sql_stored_decode(a, &type, value);
}

void sql_read_found(struct sql_arena *a, const struct table *t, const struct found_row *found,
                    struct sql_datum *out)
{
    const struct rows *rows = found->rows;
    out[0] =
        decode_column(a, t, 0, (struct sql_stored_value){.word = (uint64_t)rows->times[found->at]});
    for (size_t i = 0; i < rows->column_count; i++) {
        const struct rows_column *c = &rows->columns[i];
        struct sql_stored_value value = {.word = c->words[found->at]};
        if (c->nulls[found->at] != 0) {
            out[c->place] = (struct sql_datum){.null = true};
            continue;
        }
        if (value_is_long(c->type)) {
            value.bytes = rows_string(rows, value.word);
        }
        out[c->place] = decode_column(a, t, c->place, value);
    }
    sql_read_tags(a, t, found->tags, out + t->column_count);
}

struct sql_batch sql_read_written(struct sql_arena *a, const struct write_batch *w, size_t from,
                                  size_t count)
{
    const struct table *t = w->table;
    size_t width = table_field_count(t);
    union sql_value *values = sql_new(a, width * count, sizeof *values);
    uint8_t *nulls = memset(sql_take(a, width * count), 1, width * count);
    struct sql_vector *vectors = sql_new(a, width, sizeof *vectors);
    for (size_t i = 0; i < width; i++) {
        vectors[i] = (struct sql_vector){values + (i * count), nulls + (i * count)};
    }
    for (size_t i = 0; i < w->column_count; i++) {
        const struct write_column *c = &w->columns[i];
        struct sql_stored_type type = sql_stored_type_of(t, table_column_index(c->place));
        for (size_t row = 0; row < count; row++) {
            struct sql_datum datum = read_value(a, &type, c, from + row);
            values[(c->place * count) + row] = datum.value;
            nulls[(c->place * count) + row] = datum.null ? 1 : 0;
        }
    }
    struct sql_datum *tags = sql_new(a, t->tag_count, sizeof *tags);
    for (size_t row = 0; row < count; row++) {
        const struct write_series *series = write_batch_series(w, from + row);
        if (row == 0 || series != write_batch_series(w, from + row - 1)) {
            sql_read_tags(a, t, series->tags, tags);
        }
        for (size_t i = 0; i < t->tag_count; i++) {
            size_t at = (table_tag_index(t, i).in_storage * count) + row;
            values[at] = tags[i].value;
            nulls[at] = tags[i].null ? 1 : 0;
        }
    }
    return (struct sql_batch){count, vectors};
}

static bool write_row(struct sql_row_writer *w, const struct sql_query *query,
                      struct sql_batch batch, size_t row)
{
    bool ok = true;
    for (size_t i = 0; ok && i < query->column_count; i++) {
        ok = sql_is_null(batch.columns[i], row)
                 ? sql_row_writer_put_null(w, i)
                 : sql_row_writer_put(w, i, query->columns[i].type, batch.columns[i].values[row]);
    }
    return ok && sql_row_writer_end_row(w);
}

void sql_write_query_rows(struct sql_execution *x, const struct sql_query *query,
                          struct sql_row_writer *w, bool (*after_row)(void *self), void *self)
{
    struct sql_cursor *cursor = sql_cursor_open(x->context, query, x->view, x->parameters);
    struct sql_batch batch;
    bool ok = true;
    if (w->request_rows_max == 1) { /* each row is stored before the next is computed */
        sql_cursor_expect(cursor, 1);
    }
    while (ok && sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; ok && row < batch.row_count; row++) {
            ok = write_row(w, query, batch, row) && (after_row == NULL || after_row(self));
        }
    }
    sql_cursor_close(cursor);
}

void sql_write_query(struct sql_execution *x, const struct sql_query *query,
                     struct sql_row_writer *w)
{
    sql_write_query_rows(x, query, w, NULL, NULL);
}

/* --- times --- */

static struct sql_word_range stored_times_of(const struct table *t, int64_t time)
{
    struct sql_stored_type type = sql_stored_type_of(t, table_column_index(0));
    return sql_stored_words_of(NULL, &type, sql_integer(time));
}

int64_t sql_first_stored_time(const struct table *t, int64_t time)
{
    return (int64_t)stored_times_of(t, time).first;
}

int64_t sql_last_stored_time(const struct table *t, int64_t time)
{
    return (int64_t)(stored_times_of(t, time).end - 1);
}
