/* SPDX-License-Identifier: Apache-2.0 */
/* Requests partial aggregates from the storage engine, and outputs their states as columns. */
#include "sql/executor/scan/scans.h"
#include "tsdb/query/aggregate.h"

static bool has_rows_before(struct sql_operator *op, struct tsdb_query query, int64_t time)
{
    if (query.from >= time) {
        return false;
    }
    query.until = query.has_until && query.until < time ? query.until : time;
    query.has_until = true;
    query.count_only = true;
    query.limit = 1;
    struct sql_reader reader;
    sql_reader_open(&reader, op, &query);
    (void)sql_reader_next(&reader);
    bool found = reader.batch == NULL || reader.batch->rows_total > 0;
    sql_reader_close(&reader);
    return found;
}

static bool set_buckets(struct sql_operator *op, struct tsdb_query *query)
{
    const struct table *t = op->plan->scan.table;
    /* One stored time unit, in the units of 'grain'. */
    int64_t unit = t->columns[0].type == VALUE_TIMESTAMP ? sql_time_unit(t) : 1;
    const struct sql_rollup_read *rollup = &op->plan->scan.rollup;
    struct sql_grain grain =
        sql_grain_of(op, rollup->view != NULL ? rollup->buckets : op->plan->scan.buckets);
    if ((rollup->view == NULL && (grain.width <= unit || grain.width % unit != 0)) ||
        (grain.since > INT64_MIN && !sql_needs_view_buckets(op) &&
         has_rows_before(op, *query, grain.since / unit))) {
        return false;
    }
    if (rollup->view != NULL) {
        sql_request_view_buckets(op, query);
        return true;
    }
    query->has_bucket = true;
    query->bucket = (struct bucket_scale){grain.width / unit, (grain.origin + unit - 1) / unit};
    return true;
}

const struct query_aggregate *sql_partials_of(struct sql_arena *arena, const struct sql_scan *scan)
{
    struct query_aggregate *wanted = sql_new(arena, scan->aggregates.count, sizeof *wanted);
    for (uint32_t i = 0; i < scan->aggregates.count; i++) {
        const struct sql_pushed_aggregate *a = scan->aggregates.items[i];
        wanted[i] = (struct query_aggregate){(enum aggregate_function)a->function,
                                             bytes_str(scan->table->columns[a->source].name),
                                             a->with_nulls};
    }
    return wanted;
}

bool sql_request_partials(struct sql_operator *op, struct tsdb_query *query)
{
    const struct sql_scan *scan = &op->plan->scan;
    const struct table *t = scan->table;
    if (scan->buckets.count > 0 && !set_buckets(op, query)) {
        if (!query->reads_history) {
            return false;
        }
        /* History has no rows, so each time becomes a bucket. */
        query->has_bucket = true;
        query->bucket = (struct bucket_scale){1, 0};
    }
    query->without_rollups |= scan->history.has_levels && op->run->context->settings->push_down_off;
    struct bytes *tags = sql_new(&op->arena, scan->tags.count, sizeof *tags);
    for (uint32_t i = 0; i < scan->tags.count; i++) {
        tags[i] = bytes_str(
            table_field(
                t, (struct stored_index){sql_info(op->run->program, scan->tags.items[i])->source})
                .name);
    }
    query->partial = true;
    query->ties_by_value = op->run->context->settings->ties_by_value;
    query->aggregates = sql_partials_of(&op->arena, scan);
    query->aggregate_count = scan->aggregates.count;
    query->group_by = tags;
    query->group_by_count = scan->tags.count;
    return true;
}

static void emit(struct sql_reader *r, const struct sql_expr *column, const union sql_value *values,
                 const uint8_t *nulls)
{
    if (column != NULL) {
        sql_emit(r->op, column, (struct sql_vector){values, nulls}, column->type, r->count);
    }
}

/* The columns of struct sql_pushed_aggregate for one state, as stored words. */
struct partial {
    uint64_t value;
    uint64_t carry;
    int64_t time;
    bool is_null;
};

static struct partial partial_of(const struct sql_pushed_aggregate *a,
                                 const struct aggregate_state *s)
{
    if (a->time != NULL) {
        return (struct partial){
            .value = s->end.word, .time = s->end.time, .is_null = s->end.is_null};
    }
    if (a->carry == NULL) {
        return (struct partial){.value = s->extreme};
    }
    if (a->value->type == SQL_FLOAT8) {
        return (struct partial){.value = (uint64_t)sql_real(s->real_sum.value).integer,
                                .carry = s->real_sum.overflows};
    }
    return (struct partial){.value = s->wide_sum.low, .carry = s->wide_sum.high};
}

static const union sql_value *as_values(const uint64_t *words)
{
    return (const union sql_value *)words;
}

void sql_emit_partial(struct sql_reader *r, size_t index)
{
    const struct sql_scan *scan = &r->op->plan->scan;
    const struct sql_pushed_aggregate *a = scan->aggregates.items[index];
    struct sql_arena *scratch = &r->op->scratch;
    union sql_value *counts = sql_take(scratch, r->count * sizeof *counts);
    uint64_t *words = sql_take(scratch, r->count * sizeof *words);
    uint64_t *carries = a->carry != NULL ? sql_take(scratch, r->count * sizeof *carries) : NULL;
    uint64_t *times = a->time != NULL ? sql_take(scratch, r->count * sizeof *times) : NULL;
    uint8_t *empty = sql_take(scratch, r->count);
    uint8_t *nulls = sql_take(scratch, r->count);
    for (size_t i = 0; i < r->count; i++) {
        const struct aggregate_state *s =
            &r->batch->states[((r->first + i) * scan->aggregates.count) + index];
        struct partial p = partial_of(a, s);
        counts[i].integer = (int64_t)s->count;
        words[i] = p.value;
        empty[i] = s->count == 0;
        nulls[i] = s->count == 0 || p.is_null;
        if (carries != NULL) {
            carries[i] = p.carry;
        } else if (times != NULL) {
            times[i] = (uint64_t)p.time;
        }
    }
    struct sql_stored_type type = sql_stored_type_of(scan->table, table_column_index(a->source));
    struct sql_stored_type time = sql_stored_type_of(scan->table, table_column_index(0));
    emit(r, a->count, counts, NULL);
    if (a->value != NULL && value_is_long(type.stored)) {
        for (size_t i = 0; i < r->count; i++) {
            words[i] = nulls[i] ? 0 : words[i];
        }
        struct sql_vector texts = sql_reader_texts(r, &type, words, nulls);
        emit(r, a->value, texts.values, texts.nulls);
    } else if (a->value != NULL) {
        emit(r, a->value, carries != NULL ? as_values(words) : sql_reader_values(r, &type, words),
             nulls);
    }
    if (carries != NULL) {
        emit(r, a->carry, as_values(carries), empty);
    } else if (times != NULL) {
        emit(r, a->time, sql_reader_values(r, &time, times), empty);
    }
}

void sql_emit_row_as_partial(struct sql_reader *r, size_t index, size_t place)
{
    const struct sql_scan *scan = &r->op->plan->scan;
    const struct sql_pushed_aggregate *a = scan->aggregates.items[index];
    bool sums_words = a->function == AGGREGATE_SUM && a->value->type == SQL_INT8;
    struct sql_stored_type type = sql_stored_type_of(scan->table, table_column_index(a->source));
    struct sql_stored_type time = sql_stored_type_of(scan->table, table_column_index(0));
    if (sums_words || a->value == NULL) {
        type = sql_stored_type_plain(type.stored, type.precision);
    }
    struct sql_vector column = sql_reader_column(r, place, &type);
    bool is_unsigned = value_is_unsigned(type.stored);
    if (sums_words && is_unsigned) {
        column.values = as_values(r->batch->columns[place].words + r->first);
    }
    union sql_value *counts = sql_take(&r->op->scratch, r->count * sizeof *counts);
    union sql_value *carries = sql_take(&r->op->scratch, r->count * sizeof *carries);
    for (size_t i = 0; i < r->count; i++) {
        counts[i].integer = !sql_is_null(column, i);
        carries[i].integer = sums_words && !is_unsigned && column.values[i].integer < 0 ? -1 : 0;
    }
    emit(r, a->count, counts, NULL);
    emit(r, a->value, column.values, column.nulls);
    emit(r, a->carry, carries, NULL);
    if (a->time != NULL) {
        emit(r, a->time, sql_reader_column(r, 0, &time).values, NULL);
    }
}
