/* SPDX-License-Identifier: Apache-2.0 */
/* The operator that reads a stored table.
 *
 * An order by tags and then by time needs the rows of some series merged. The operator then runs
 * one scan for each such set of series. An index of an ordinary table may also require several
 * scans. */
#include "sql/executor/scan/scan_history.h"
#include "sql/executor/scan/windowed_scan.h"
#include "sql/executor/sql_slices.h"
#include "tsdb/query/series_span.h"

struct table_scan {
    struct sql_operator op;
    struct sql_windowed_scan windowed; /* must be the second member */
    struct tsdb_query query;
    /* For each table field: its position among the columns or the tags of a batch. */
    size_t *places;
    /* If no series are listed, the scan reads all that the query selects. */
    struct sql_series_list list;
    size_t series_read;
    bool more;                   /* another scan is to be opened */
    bool has_cold_rest;          /* run 'cold_rest' if 'query' returns no row */
    struct tsdb_query cold_rest; /* 'query', restricted to the times of the cold parts */
    struct sql_key_reader keys;
    struct sql_unstored_reader unstored;
    struct sql_history_scan history;
    struct sql_reader reader;
    struct sql_early_test early;
    size_t early_count; /* the first columns of the query, which include those of 'early' */
};

static void request_column(struct table_scan *s, struct bytes *names, size_t source)
{
    const struct table *t = s->op.plan->scan.table;
    s->query.ignores_times &= source != 0;
    if (source > 0 && source < t->column_count && s->places[source] == 0) {
        s->places[source] = s->query.column_count;
        names[s->query.column_count++] = bytes_str(t->columns[source].name);
    }
}

static void request_rows(struct table_scan *s)
{
    const struct sql_plan *plan = s->op.plan;
    const struct table *t = plan->scan.table;
    struct bytes *names = sql_take(&s->op.arena, t->column_count * sizeof *names);
    names[0] = bytes_str(t->columns[0].name);
    s->query.columns = names;
    s->query.column_count = 1;
    s->query.newest = plan->scan.newest || plan->scan.history.newest_suffices;
    s->query.ignores_times = plan->scan.aggregates.count == 0;
    s->early.columns = sql_early_columns(&s->op);
    for (uint32_t i = 0; i < s->early.columns.count; i++) {
        request_column(s, names, sql_info(s->op.run->program, s->early.columns.items[i])->source);
    }
    s->early_count = s->query.column_count;
    for (uint32_t i = 0; i < plan->columns.count; i++) {
        request_column(s, names, sql_info(s->op.run->program, plan->columns.items[i])->source);
    }
    for (uint32_t i = 0; i < plan->scan.aggregates.count; i++) {
        request_column(
            s, names,
            ((const struct sql_pushed_aggregate *)plan->scan.aggregates.items[i])->source);
    }
    for (size_t i = 0; i < t->tag_count; i++) {
        s->places[t->column_count + i] = i;
    }
}

/* For a search of the newest row, reads the times after all cold parts first. If that finds a row,
 * the object store is not needed. */
static void put_off_cold_times(struct table_scan *s)
{
    struct tsdb_query *q = &s->query;
    int64_t last = 0;
    if (!series_span_cold_until(s->op.run->view, s->op.plan->scan.table, &last) ||
        last == INT64_MAX || (q->has_from && q->from > last) ||
        (q->has_until && q->until <= last + 1)) {
        return;
    }
    s->has_cold_rest = true;
    s->cold_rest = *q;
    s->cold_rest.has_until = true;
    s->cold_rest.until = last + 1;
    q->has_from = true;
    q->from = last + 1;
}

static bool request_partials(struct table_scan *s)
{
    const struct sql_scan *scan = &s->op.plan->scan;
    if (scan->aggregates.count == 0 || (scan->history.newest_suffices && !s->query.reads_history) ||
        !sql_request_partials(&s->op, &s->query)) {
        return false;
    }
    for (uint32_t i = 0; i < scan->tags.count; i++) {
        s->places[sql_info(s->op.run->program, scan->tags.items[i])->source] = i;
    }
    return true;
}

static void prepare(struct table_scan *s)
{
    struct sql_operator *op = &s->op;
    const struct sql_plan *plan = op->plan;
    const struct table *t = plan->scan.table;
    if (!sql_windowed_scan_begin(op, &s->query)) {
        return;
    }
    sql_history_begin(&s->history, op, &s->query);
    s->places = sql_new(&op->arena, t->column_count + t->tag_count, sizeof *s->places);
    if (plan->scan.rollup.states != NULL) {
        s->more = sql_unstored_begin(&s->unstored, op, &s->query);
        request_rows(s);
        return;
    }
    if (sql_key_reader_begin(&s->keys, op, &s->query)) {
        request_rows(s);
        s->query.newest = false; /* safe, because the plan above picks the newest row anyway */
        s->more = true;
        return;
    }
    if (plan->conditions.count + plan->order.count > 0) {
        s->list = sql_list_series(op, &s->query);
        s->query.series = s->list.series;
        s->query.series_count = s->list.count;
        s->query.tag_filter_count = 0;
        op->run->counts[plan->id].series += s->list.count;
    }
    if (!request_partials(s)) {
        request_rows(s);
        sql_scan_sieves(op, s->places, &s->query);
    }
    sql_request_any_order(op, s->places, s->early_count, &s->query);
    size_t offset = 0;
    size_t needed = sql_rows_needed(op, &offset);
    s->query.rows_expected = needed < SIZE_MAX ? needed : 0;
    s->more = s->list.series == NULL || s->list.count > 0;
    if (s->more && s->query.newest && plan->scan.newest_of_all) {
        put_off_cold_times(s);
    }
}

static void open_next(struct table_scan *s)
{
    int order = s->op.plan->scan.time_order;
    size_t first = s->series_read;
    size_t end = s->list.count;
    if (order != 0 && s->list.series != NULL) {
        const bool *starts = s->list.starts;
        end = first + 1;
        while (end < s->list.count && !starts[end]) {
            end++;
        }
        /* Each series is already in ascending time order, so one scan can read all consecutive
         * series that need no merging. */
        if (order > 0 && end == first + 1 && !s->query.partial) {
            order = 0;
        }
        while (order == 0 && end < s->list.count && (end + 1 == s->list.count || starts[end + 1])) {
            end++;
        }
    }
    if (s->list.series != NULL) {
        s->query.series = s->list.series + first;
        s->query.series_count = end - first;
    }
    s->query.order = order > 0 ? SCAN_TIME_ASCENDING : SCAN_TIME_DESCENDING;
    if (order == 0) {
        s->query.order = SCAN_BY_SERIES;
    }
    s->series_read = end;
    s->more = end < s->list.count;
    sql_reader_close(&s->reader);
    sql_reader_open(&s->reader, &s->op, &s->query);
}

static void open_next_by_key(struct table_scan *s)
{
    sql_reader_close(&s->reader);
    s->more = sql_key_reader_next(&s->keys, &s->query);
    if (s->more) {
        sql_reader_open(&s->reader, &s->op, &s->query);
    }
}

static void open_next_unstored(struct table_scan *s)
{
    sql_reader_close(&s->reader);
    s->more = sql_unstored_next(&s->unstored, &s->query);
    sql_reader_open(&s->reader, &s->op, &s->query);
}

static void emit_columns(struct table_scan *s)
{
    struct sql_operator *op = &s->op;
    const struct sql_scan *scan = &op->plan->scan;
    for (uint32_t i = 0; i < op->plan->columns.count; i++) {
        sql_reader_emit_field(&s->reader, op->plan->columns.items[i], s->places);
    }
    for (uint32_t i = 0; i < scan->aggregates.count; i++) {
        size_t source = ((const struct sql_pushed_aggregate *)scan->aggregates.items[i])->source;
        if (s->query.partial) {
            sql_emit_partial(&s->reader, i);
        } else {
            sql_emit_row_as_partial(&s->reader, i, s->places[source]);
        }
    }
}

static size_t read_complete(struct table_scan *s)
{
    size_t count = s->reader.op != NULL ? sql_reader_next(&s->reader) : 0;
    while (count > 0 && s->reader.batch->is_incomplete) {
        sql_test_early_columns(&s->reader, &s->early, s->places);
        count = sql_failed(s->op.run->context) ? 0 : sql_reader_next(&s->reader);
    }
    return count;
}

static size_t read_next(struct table_scan *s)
{
    const struct sql_operator *op = &s->op;
    size_t count = read_complete(s);
    while (count == 0 && (s->more || s->has_cold_rest) && !sql_failed(op->run->context)) {
        if (!s->more) {
            s->query = s->cold_rest;
            s->series_read = 0;
            s->has_cold_rest = false;
        }
        if (s->keys.phase != SQL_KEYS_UNUSED) {
            open_next_by_key(s);
        } else if (s->unstored.count > 0) {
            open_next_unstored(s);
        } else {
            open_next(s);
        }
        count = read_complete(s);
    }
    return count;
}

/* After the newest rows, reads the history of the series that have none. */
static size_t read_history_rest(struct table_scan *s)
{
    s->list = sql_history_end(&s->history);
    if (s->list.count == 0) {
        return 0;
    }
    s->query = s->history.query;
    s->query.tag_filter_count = 0;
    s->series_read = 0;
    memset(s->places, 0, s->op.plan->scan.table->column_count * sizeof *s->places);
    s->more = request_partials(s);
    return read_next(s);
}

static size_t scan_next(struct sql_operator *op)
{
    struct table_scan *s = (struct table_scan *)op;
    if (!op->started) {
        prepare(s);
    }
    if (s->windowed.windows != NULL) {
        return sql_windowed_scan_next(op);
    }
    size_t count = read_next(s);
    if (s->history.is_pending && count > 0) {
        sql_history_note_rows(&s->history, &s->reader);
    } else if (s->history.is_pending && !sql_failed(op->run->context)) {
        count = read_history_rest(s);
    }
    if (count > 0) {
        s->has_cold_rest = false;
        emit_columns(s);
    }
    return count;
}

/* Reports the progress for parallel reading. The open storage scan can be divided only if it covers
 * all remaining rows. */
static struct scan_progress scan_progress(const struct sql_operator *op)
{
    const struct table_scan *s = (const struct table_scan *)op;
    if (s->more || s->has_cold_rest || s->history.is_pending || op->plan->limit != NULL ||
        s->reader.scan == NULL) {
        return (struct scan_progress){0};
    }
    return tsdb_scan_progress(s->reader.scan);
}

static void scan_cut(struct sql_operator *op, size_t count, uint64_t rows_min)
{
    tsdb_scan_cut(((struct table_scan *)op)->reader.scan, count, rows_min);
}

static void scan_fork(const struct sql_operator *op, struct sql_operator *copy, size_t first,
                      size_t end)
{
    const struct table_scan *whole = (const struct table_scan *)op;
    struct table_scan *s = (struct table_scan *)copy;
    s->places = whole->places;
    s->early = whole->early;
    sql_reader_take(&s->reader, copy, tsdb_scan_fork(whole->reader.scan, first, end));
    copy->started = true;
}

static void scan_trim(struct sql_operator *op, size_t end)
{
    tsdb_scan_trim(((struct table_scan *)op)->reader.scan, end);
}

const struct sql_divisible sql_divisible_rows = {scan_progress, scan_cut, scan_fork, scan_trim};

static void scan_close(struct sql_operator *op)
{
    struct table_scan *s = (struct table_scan *)op;
    sql_reader_close(&s->reader);
    sql_key_reader_close(&s->keys);
    sql_windowed_scan_close(op);
}

const struct sql_operator_type sql_scan_operator = {sizeof(struct table_scan), scan_next,
                                                    scan_close};
