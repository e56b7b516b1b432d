/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a stored table through the typed scan interface, and converts its batches to vectors. */
#include "sql/executor/executor.h"
#include "sql/types/sql_time.h"
#include "tsdb/query/scan.h"

enum { FETCH_SIZE = 256 * 1024 };

struct table_scan {
    struct sql_operator op;
    struct tsdb_scan *scan;
    const struct scan_batch *batch;
    size_t position; /* in the batch */
    size_t *places;  /* of each output column among the columns or the tags of a batch */
    bool *is_tag;
    int64_t unit;     /* nanoseconds in a unit of the table's times */
    size_t accounted; /* bytes that the scan holds */
};

static void open_scan(struct table_scan *s)
{
    struct sql_operator *op = &s->op;
    const struct table *t = op->plan->scan.table;
    struct sql_list columns = op->plan->columns;
    struct bytes *names = sql_new(&op->scratch, columns.count + 1, sizeof *names);
    struct tsdb_query query = {.database = bytes_str(t->database),
                               .table = bytes_str(t->name),
                               .columns = names,
                               .column_count = 1};
    names[0] = bytes_str(t->columns[0].name);
    s->places = sql_new(&op->arena, columns.count, sizeof *s->places);
    s->is_tag = sql_new(&op->arena, columns.count, sizeof *s->is_tag);
    s->unit = t->precision == 3 ? 1000000 : (t->precision == 6 ? 1000 : 1);
    for (uint32_t i = 0; i < columns.count; i++) {
        size_t source = sql_info(op->run->program, columns.items[i])->source;
        s->is_tag[i] = source >= t->column_count;
        if (s->is_tag[i]) {
            s->places[i] = source - t->column_count;
        } else if (source > 0) {
            s->places[i] = query.column_count;
            names[query.column_count++] = bytes_str(t->columns[source].name);
        }
    }
    struct err e;
    if (tsdb_scan_open_query(op->run->view, &query, &s->scan, &e) != ERR_OK) {
        sql_fail_with(op->run->context, &e);
    }
}

static union sql_value value_of_word(const struct table_scan *s, enum value_type type,
                                     uint64_t word)
{
    union sql_value value = sql_integer((int64_t)word);
    if (type == VALUE_TIMESTAMP) {
        value.integer = sql_time_clamp((sql_wide)value.integer * s->unit);
    } else if (type == VALUE_FLOAT) {
        value.integer = (int64_t)value_widen(VALUE_FLOAT, VALUE_DOUBLE, word);
    }
    return value;
}

static struct sql_vector read_column(struct table_scan *s, const struct batch_column *column,
                                     size_t count)
{
    const uint64_t *words = column->words + s->position;
    struct sql_vector v = {(const union sql_value *)words,
                           column->nulls != NULL ? column->nulls + s->position : NULL};
    if (column->type != VALUE_TIMESTAMP && column->type != VALUE_FLOAT &&
        !value_is_long(column->type)) {
        return v;
    }
    union sql_value *values = sql_take(&s->op.scratch, count * sizeof *values);
    v.values = values;
    if (value_is_long(column->type)) {
        struct bytes *texts = sql_take(&s->op.scratch, count * sizeof *texts);
        for (size_t i = 0; i < count; i++) {
            texts[i] =
                sql_is_null(v, i) ? (struct bytes){0} : scan_batch_string(s->batch, words[i]);
            texts[i] = texts[i].size > 0 ? texts[i] : bytes_of("", 0);
            values[i].text = &texts[i];
        }
        return v;
    }
    uint64_t exact = column->type == VALUE_TIMESTAMP ? (uint64_t)(SQL_TIME_EXACT / s->unit) : 0;
    for (size_t i = 0; i < count; i++) {
        values[i] = words[i] < exact ? sql_integer((int64_t)words[i] * s->unit)
                                     : value_of_word(s, column->type, words[i]);
    }
    return v;
}

static struct sql_datum tag_of(struct table_scan *s, size_t series, size_t place)
{
    struct batch_tag tag = scan_batch_tag(s->batch, series, place);
    enum value_type type = s->batch->table->tags[s->batch->tag_positions[place]].type;
    if (tag.null) {
        return (struct sql_datum){.null = true};
    }
    return (struct sql_datum){.value = value_is_long(type) ? sql_text_ref(&s->op.scratch, tag.text)
                                                           : value_of_word(s, type, tag.word)};
}

static struct sql_vector read_tag(struct table_scan *s, size_t place, size_t count)
{
    if (s->batch->series_of_row == NULL) {
        return sql_repeat(&s->op.scratch, tag_of(s, 0, place), count);
    }
    const uint32_t *series = s->batch->series_of_row + s->position;
    union sql_value *values = sql_take(&s->op.scratch, count * sizeof *values);
    uint8_t *nulls = sql_take(&s->op.scratch, count);
    struct sql_datum tag = {0};
    bool any_null = false;
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || series[i] != series[i - 1]) {
            tag = tag_of(s, series[i], place);
        }
        values[i] = tag.value;
        nulls[i] = tag.null;
        any_null |= tag.null;
    }
    return (struct sql_vector){values, any_null ? nulls : NULL};
}

static bool fetch(struct table_scan *s)
{
    struct sql_context *c = s->op.run->context;
    while (s->batch == NULL || s->position == s->batch->row_count) {
        struct err e;
        if (s->scan == NULL || (s->batch != NULL && s->batch->done) || !sql_continue(c)) {
            return false;
        }
        if (tsdb_scan_next_batch(s->scan, FETCH_SIZE, &s->batch, &e) != ERR_OK) {
            return sql_fail_with(c, &e);
        }
        s->position = 0;
        size_t held = tsdb_scan_size(s->scan);
        sql_account(c, s->accounted, held);
        s->accounted = held;
    }
    return true;
}

static size_t scan_next(struct sql_operator *op)
{
    struct table_scan *s = (struct table_scan *)op;
    if (!op->started) {
        open_scan(s);
    }
    if (!fetch(s)) {
        return 0;
    }
    size_t count = sql_batch_size(s->batch->row_count - s->position);
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        op->run->columns[sql_expr_at(op->plan->columns, i)->id] =
            s->is_tag[i] ? read_tag(s, s->places[i], count)
                         : read_column(s, &s->batch->columns[s->places[i]], count);
    }
    s->position += count;
    return count;
}

static void scan_close(struct sql_operator *op)
{
    struct table_scan *s = (struct table_scan *)op;
    tsdb_scan_close(s->scan);
    sql_account(op->run->context, s->accounted, 0);
}

const struct sql_operator_type sql_scan_operator = {sizeof(struct table_scan), scan_next,
                                                    scan_close};
