/* SPDX-License-Identifier: Apache-2.0 */
/* Generates and runs the SQL queries that read a measurement. Each query selects the time, then the
 * requested tags that the table has, then the values. */
#include "influxql/influxql_table.h"

#include <inttypes.h>

#include "base/text/quote.h"
#include "base/text/utc_text.h"
#include "influxql/influxql_history.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/executor.h"
#include "tsdb/catalog/table.h"

/* Where a value is in a row of the query. */
struct output {
    size_t column; /* index in the select list; 0: the value is always null */
    enum influxql_type type;
    enum influxql_type wanted;
    bool is_tag; /* an empty string is read as null */
};

struct query {
    struct influxql_run *run;
    const struct influxql_measurement *measurement;
    const struct influxql_read *read;
    struct influxql_sink sink;
    struct sql_list items; /* the select list as texts */
    size_t key_count;      /* the number of tag items, which follow the time item */
    /* The select list index of each requested tag; 0: the table lacks the tag. */
    size_t *tag_columns;
    struct output *outputs; /* the values, then the names of the filter if it is tested here */
    size_t output_count;
    int64_t unit_ns; /* nanoseconds per unit of the time column; 0: it is a timestamp */
    bool tests_rows;
    bool reads_buckets; /* a row before 'boundary' stands for a frozen bucket */
    int64_t boundary;

    struct sql_arena series_arena;
    struct bytes *tags; /* tag values of the current series; NULL before the first series */
    struct bytes *row_tags;
    struct influxql_value *values;
};

int influxql_compare_tags(const struct bytes *a, const struct bytes *b, size_t count)
{
    int order = 0;
    for (size_t i = 0; i < count && order == 0; i++) {
        order = bytes_compare(a[i], b[i]);
    }
    return order;
}

struct bytes *influxql_keep_tags(struct sql_arena *a, const struct bytes *tags, size_t count)
{
    struct bytes *kept = sql_new(a, count + 1, sizeof *kept);
    for (size_t i = 0; i < count; i++) {
        kept[i] = bytes_of(sql_string(a, tags[i]), tags[i].size);
    }
    return kept;
}

/* --- running a query --- */

static struct influxql_value value_of(const struct output *o, struct sql_batch batch, size_t row)
{
    struct influxql_value v = {INFLUXQL_NULL, .integer = 0};
    if (o->column == 0 || sql_is_null(batch.columns[o->column], row)) {
        return v;
    }
    union sql_value stored = batch.columns[o->column].values[row];
    v.type = o->type;
    if (o->type == INFLUXQL_STRING) {
        v.text = stored.text;
        v.type = o->is_tag && stored.text->size == 0 ? INFLUXQL_NULL : v.type;
    } else if (o->type == INFLUXQL_FLOAT) {
        v.real = stored.real;
    } else {
        v.natural = (uint64_t)stored.integer ^ (o->type == INFLUXQL_UNSIGNED ? 1ULL << 63 : 0);
    }
    return o->type == o->wanted ? v : influxql_cast(v, o->wanted);
}

static void note_series(struct query *q, struct sql_batch batch, size_t row)
{
    size_t count = q->read->tags.count;
    for (size_t i = 0; i < count; i++) {
        size_t column = q->tag_columns[i];
        q->row_tags[i] = column > 0 ? *batch.columns[column].values[row].text : bytes_str("");
    }
    if (q->tags == NULL || influxql_compare_tags(q->tags, q->row_tags, count) != 0) {
        sql_arena_reset(&q->series_arena);
        q->tags = influxql_keep_tags(&q->series_arena, q->row_tags, count);
        q->sink.series(q->sink.self, q->tags);
    }
}

static void take_row(struct query *q, struct sql_batch batch, size_t row)
{
    if (sql_is_null(batch.columns[0], row)) {
        return;
    }
    int64_t code = batch.columns[0].values[row].integer;
    sql_wide time = (sql_wide)code * (q->unit_ns > 0 ? q->unit_ns : 1);
    if (q->unit_ns == 0 && sql_time_is_finite(code)) {
        time = sql_time_nanos(code);
    }
    if (time <= INT64_MIN || time >= INT64_MAX) {
        sql_fail(q->run->context, SQLSTATE_DATETIME_FIELD_OVERFLOW,
                 "%s has a time outside the years 1677 to 2262: narrow the range of time",
                 q->measurement->name);
        return;
    }
    for (size_t i = 0; i < q->output_count; i++) {
        q->values[i] = value_of(&q->outputs[i], batch, row);
    }
    if (q->reads_buckets && time < q->boundary && influxql_is_nan(q->values[0])) {
        influxql_warn_of_nan(q->run->context, q->measurement->name);
    }
    if (!q->tests_rows ||
        influxql_holds(q->read->filter.condition, q->values + q->read->values.count)) {
        note_series(q, batch, row);
        q->sink.row(q->sink.self, (int64_t)time, q->values);
    }
}

static void close_cursor(void *cursor)
{
    sql_cursor_close(cursor);
}

static void take_batch(struct query *q, struct sql_batch batch)
{
    struct influxql_run *run = q->run;
    sql_charge(batch.row_count * (q->output_count + 1) * SQL_WORK_STEP);
    for (size_t row = 0; row < batch.row_count; row++) {
        if (run->statement->explains) {
            struct bytes line = *batch.columns[0].values[row].text;
            sql_list_add(run->arena, &run->explanation, sql_string(run->arena, line));
        } else {
            take_row(q, batch, row);
        }
    }
}

/* Runs the SQL in 'text', and frees 'text'. */
static void run_query(struct query *q, struct buf *text)
{
    struct influxql_run *run = q->run;
    struct sql_arena arena = {.context = run->context};
    struct sql_list parsed = {0};
    const struct sql_query *bound = NULL;
    if (run->statement->explains) {
        sql_list_add(run->arena, &run->explanation, sql_string(run->arena, buf_bytes(text)));
    }
    if (sql_continue(run->context) && sql_parse(&arena, buf_bytes(text), &parsed)) {
        struct sql_statement *statement = parsed.items[0];
        statement->explain = run->statement->explains;
        statement->analyze = run->statement->analyzes;
        bound = sql_bind(&arena, statement, &(struct sql_bind_options){.wants_history = true});
    }
    buf_deinit(text);
    if (bound != NULL) {
        struct sql_cursor *cursor = sql_cursor_open(run->context, bound, run->view, NULL);
        struct sql_undo undo = {close_cursor, cursor, NULL};
        struct sql_batch batch;
        sql_undo_push(&undo);
        while (sql_continue(run->context) && sql_cursor_next(cursor, &batch)) {
            take_batch(q, batch);
        }
        sql_undo_pop(&undo);
        sql_cursor_close(cursor);
    }
    sql_arena_deinit(&q->series_arena);
    sql_arena_deinit(&arena);
}

/* --- writing a query --- */

static size_t add_item(struct query *q, const char *sql)
{
    sql_names_add(q->run->arena, &q->items, sql);
    return q->items.count - 1;
}

/* 'time' is the SQL of the first column. */
static void begin_query(struct query *q, const char *time)
{
    struct sql_arena *a = q->run->arena;
    const struct influxql_read *read = q->read;
    size_t value_count = read->values.count + read->filter.names.count + 1;
    q->series_arena.context = q->run->context;
    q->tag_columns = sql_new(a, read->tags.count + 1, sizeof *q->tag_columns);
    q->row_tags = sql_new(a, read->tags.count + 1, sizeof *q->row_tags);
    q->outputs = sql_new(a, value_count, sizeof *q->outputs);
    q->values = sql_new(a, value_count, sizeof *q->values);
    (void)add_item(q, time);
    for (uint32_t i = 0; i < read->tags.count; i++) {
        const struct influxql_column *column =
            influxql_find_column(q->measurement, sql_name_at(read->tags, i), true);
        q->tag_columns[i] = column != NULL ? add_item(q, influxql_tag_sql(a, column)) : 0;
    }
    q->key_count = q->items.count - 1;
}

/* Converts a value of the column to the SQL type that value_of() reads. */
static const char *converted(struct sql_arena *a, const struct influxql_column *column,
                             const char *sql)
{
    if (column->type == INFLUXQL_UNSIGNED) {
        return sql_printf(a, "(%s - 9223372036854775808)::int8", sql);
    }
    if (column->sql_type == SQL_FLOAT4 && column->type == INFLUXQL_FLOAT) {
        return sql_printf(a, "%s::text::float8", sql); /* so that 0.1 stays 0.1 */
    }
    if (column->type == INFLUXQL_FLOAT && column->sql_type != SQL_FLOAT8) {
        return sql_printf(a, "%s::float8", sql);
    }
    bool is_text = column->type == INFLUXQL_STRING || column->type == INFLUXQL_TAG;
    return is_text && column->sql_type != SQL_TEXT ? sql_printf(a, "%s::text", sql) : sql;
}

static const struct influxql_column *column_of(const struct influxql_measurement *m,
                                               const struct influxql_expr *name)
{
    return influxql_find_column(m, name->name, name->type == INFLUXQL_TAG);
}

static void add_names(struct query *q, struct sql_list names)
{
    struct sql_arena *a = q->run->arena;
    for (uint32_t i = 0; i < names.count; i++) {
        const struct influxql_expr *name = names.items[i];
        const struct influxql_column *column = column_of(q->measurement, name);
        struct output *o = &q->outputs[q->output_count++];
        if (column != NULL && name->type == INFLUXQL_TAG) {
            *o = (struct output){add_item(q, influxql_tag_sql(a, column)), INFLUXQL_STRING,
                                 INFLUXQL_STRING, true};
        } else if (column != NULL) {
            *o = (struct output){add_item(q, converted(a, column, column->sql)), column->type,
                                 name->type, false};
        }
    }
}

static void print_items(const struct query *q, size_t first, size_t end, struct buf *out)
{
    for (size_t i = first; i < end; i++) {
        buf_printf(out, "%s%s", i > first ? ", " : "", sql_name_at(q->items, i));
    }
}

/* Appends a GROUP BY or ORDER BY clause with the select list positions of the tags, and then of the
 * time. */
static void print_keys(const struct query *q, const char *clause, bool has_time,
                       const char *direction, struct buf *out)
{
    for (size_t i = 0; i < q->key_count + (has_time ? 1 : 0); i++) {
        buf_printf(out, "%s%zu%s", i == 0 ? clause : ", ", i < q->key_count ? i + 2 : 1, direction);
    }
}

static const char *direction_of(const struct influxql_read *read)
{
    return read->descends ? " DESC" : "";
}

static bool is_at_an_end(const struct influxql_expr *call)
{
    return call->function->id == INFLUXQL_FIRST || call->function->id == INFLUXQL_LAST;
}

static const char *fixed_bucket_sql(struct sql_arena *a, const struct influxql_measurement *m,
                                    struct bucket_scale scale, const char *time)
{
    char origin[UTC_TEXT_SIZE];
    return sql_printf(a, "time_bucket(INTERVAL '%" PRId64 " ns', %s, '%s'::%s(9))", scale.width,
                      time, utc_text_print(scale.origin, 9, origin),
                      m->time->sql_type == SQL_TIMESTAMP ? "timestamp" : "timestamptz");
}

static const char *bucket_sql(struct sql_arena *a, const struct influxql_measurement *m,
                              const struct influxql_plan *plan, const char *time)
{
    int64_t width = (int64_t)plan->bucket.width;
    if (plan->zone == NULL) {
        return fixed_bucket_sql(a, m, (struct bucket_scale){width, (int64_t)plan->bucket.origin},
                                time);
    }
    char origin[UTC_TEXT_SIZE];
    int64_t utc = (int64_t)sql_to_utc(plan->bucket.zone, plan->bucket.origin);
    struct buf text = {0};
    buf_printf(&text, "time_bucket(INTERVAL '%" PRId64 " ns', %s, ", width, time);
    quote_put(&text, bytes_str(plan->zone), '\'', '\'');
    buf_printf(&text, ", '%s'::timestamptz(9))", utc_text_print(utc, 9, origin));
    return sql_keep_buf(a, &text);
}

/* --- rows --- */

/* Returns a SQL condition that rejects rows in which all required fields are null, or NULL if no
 * row can pass. Every row of a replacing table was written with a field, so a read of all its
 * fields needs no test. */
static const char *required_sql(struct query *q)
{
    const struct influxql_measurement *m = q->measurement;
    struct buf text = {0};
    size_t count = 0;
    for (uint32_t i = 0; i < q->read->required_count; i++) {
        const struct influxql_expr *name = q->read->values.items[i];
        const struct influxql_column *column = column_of(m, name);
        if (column != NULL && name->type != INFLUXQL_TAG &&
            (name->type == column->type ||
             (influxql_is_number(name->type) && influxql_is_number(column->type)))) {
            buf_printf(&text, "%s%s IS NOT NULL", count++ > 0 ? " OR " : "", column->sql);
        }
    }
    const char *tests = sql_keep_buf(q->run->arena, &text);
    if (count > 1 && count == m->table->column_count - 1 &&
        table_traits(m->table)->replaces_duplicates) {
        return "";
    }
    return count > 0 ? sql_printf(q->run->arena, " AND (%s)", tests) : NULL;
}

static const char *time_sql(struct sql_arena *a, const struct influxql_measurement *m)
{
    if (m->time == NULL) {
        return "0::int8";
    }
    return m->time->sql_type == SQL_DATE ? sql_printf(a, "%s - DATE '1970-01-01'", m->time->sql)
                                         : m->time->sql;
}

static const char *aggregate_sql(struct sql_arena *a, const struct influxql_column *column,
                                 const struct influxql_function *f);
static void run_aggregates(struct query *q, struct buf *text);

/* Whether the history has the one value of each bucket that the read's selector can choose. */
static bool selects_from_history(const struct query *q)
{
    const struct influxql_read *read = q->read;
    if (read->selector == NULL || q->tests_rows) {
        return false;
    }
    enum influxql_function_id id = read->selector->function->id;
    bool can = id == INFLUXQL_MIN || id == INFLUXQL_MAX ||
               (is_at_an_end(read->selector) && q->measurement->time->sql_type == SQL_TIMESTAMPTZ);
    for (uint32_t i = 1; i < read->values.count; i++) {
        can &= q->outputs[i].is_tag || q->outputs[i].column == 0;
    }
    return can;
}

/* Returns a query for the selector's value in each group of the read's tags and of 'keys', which
 * may be empty. Its select list has 'time', the items of the read, and then 'more'. */
static const char *groups_sql(const struct query *q, const char *time, const char *more,
                              const char *where, const char *keys)
{
    struct sql_arena *a = q->run->arena;
    const struct influxql_measurement *m = q->measurement;
    size_t value = q->outputs[0].column;
    const char *selected =
        aggregate_sql(a, column_of(m, q->read->values.items[0]), q->read->selector->function);
    struct buf text = {0};
    buf_printf(&text, "SELECT %s AS \" 1\"", time);
    for (uint32_t i = 1; i < q->items.count; i++) {
        buf_printf(&text, ", %s AS \" %u\"", i == value ? selected : sql_name_at(q->items, i),
                   i + 1);
    }
    const char *separator = keys[0] != '\0' ? ", " : " GROUP BY ";
    buf_printf(&text, "%s FROM %s WHERE %s%s%s", more, m->sql, where,
               keys[0] != '\0' ? " GROUP BY " : "", keys);
    for (uint32_t i = 1; i < q->items.count; i++) {
        if (i != value) {
            buf_printf(&text, "%s%u", separator, i + 1);
            separator = ", ";
        }
    }
    return sql_keep_buf(a, &text);
}

/* History has the times of first() and last(), which decide between the series. A point that lies
 * after the interval in which its stored bucket counts loses its time, so SQL ranks the series. */
static const char *ends_sql(const struct query *q, const char *where)
{
    struct sql_arena *a = q->run->arena;
    const struct influxql_measurement *m = q->measurement;
    const struct influxql_plan *plan = q->read->plan;
    bool is_first = q->read->selector->function->id == INFLUXQL_FIRST;
    const char *end = sql_printf(a, "%s(%s)", is_first ? "min" : "max", m->time->sql);
    if (plan->bucket.width == 0) {
        return groups_sql(q, end, "",
                          sql_printf(a, "%s AND %s >= '-infinity'", where, m->time->sql), "");
    }
    const char *interval = bucket_sql(a, m, plan, m->time->sql);
    const char *groups =
        groups_sql(q, end, sql_printf(a, ", %s AS start", interval), where, interval);
    const char *own_interval = bucket_sql(a, m, plan, "\" 1\"");
    struct buf text = {0};
    buf_printf(&text, "SELECT CASE WHEN %s = start THEN \" 1\" ELSE start END", own_interval);
    for (uint32_t i = 1; i < q->items.count; i++) {
        buf_printf(&text, ", \" %u\"", i + 1);
    }
    buf_printf(&text, " FROM (SELECT *, rank() OVER (PARTITION BY start");
    for (size_t i = 1; i <= q->key_count; i++) {
        buf_printf(&text, ", \" %zu\"", i + 1);
    }
    buf_printf(&text, " ORDER BY \" 1\"%s) AS n FROM (%s) ends) ranked WHERE n = 1",
               is_first ? "" : " DESC", groups);
    return sql_keep_buf(a, &text);
}

/* Returns a further grouping key that changes with the read's intervals, or "". From it, SQL learns
 * whether the intervals cut stored buckets. */
static const char *interval_key(const struct query *q)
{
    struct sql_arena *a = q->run->arena;
    const struct influxql_measurement *m = q->measurement;
    const struct influxql_plan *plan = q->read->plan;
    if (plan->bucket.width == 0) {
        return "";
    }
    if (plan->zone == NULL || m->time->sql_type == SQL_TIMESTAMPTZ) {
        return sql_printf(a, ", %s", bucket_sql(a, m, plan, m->time->sql));
    }
    struct sql_grain grain = sql_grain_of_bucket(&plan->bucket);
    return sql_printf(
        a, ", %s",
        fixed_bucket_sql(a, m, (struct bucket_scale){grain.width, grain.origin}, m->time->sql));
}

/* History lacks the times of min() and max(), so each has the start of its stored bucket. */
static const char *extremes_sql(const struct query *q, const struct influxql_history *h,
                                const char *where)
{
    struct sql_arena *a = q->run->arena;
    const char *time = q->measurement->time->sql;
    const char *keys = sql_printf(a, "1%s", interval_key(q));
    const char *all = "";
    const char *from = "-infinity";
    for (size_t i = 0; i < h->spans.count; i++) {
        const struct bucket_scale scale = influxql_history_scale(h, i);
        const char *until = utc_text_print(scale.origin, 9, sql_take(a, UTC_TEXT_SIZE));
        const char *within =
            sql_printf(a, "%s AND %s >= '%s' AND %s < '%s'", where, time, from, time, until);
        const char *start = fixed_bucket_sql(a, q->measurement, scale, time);
        all = sql_printf(a, "%s%s%s", all, i > 0 ? " UNION ALL " : "",
                         groups_sql(q, start, "", within, keys));
        from = until;
    }
    return all;
}

/* Reads the selector's candidates from the history, and the rows after it. */
static void read_with_history(struct query *q, const struct influxql_history *h, const char *where)
{
    const struct influxql_measurement *m = q->measurement;
    const char *time = m->time->sql;
    char boundary[UTC_TEXT_SIZE];
    const char *expired = sql_printf(q->run->arena, "%s AND %s < '%s'", where, time,
                                     utc_text_print(h->boundary, 9, boundary));
    struct buf text = {0};
    buf_printf(&text, "%s UNION ALL SELECT ",
               is_at_an_end(q->read->selector) ? ends_sql(q, expired)
                                               : extremes_sql(q, h, expired));
    print_items(q, 0, q->items.count, &text);
    buf_printf(&text, " FROM %s WHERE %s AND %s >= '%s'", m->sql, where, time, boundary);
    print_keys(q, " ORDER BY ", true, direction_of(q->read), &text);
    q->boundary = h->boundary;
    q->reads_buckets = true;
    run_aggregates(q, &text);
}

void influxql_table_read(struct influxql_run *run, const struct influxql_measurement *m,
                         const struct influxql_read *read, struct influxql_sink sink)
{
    struct query q = {
        .run = run, .measurement = m, .read = read, .sink = sink, .unit_ns = m->unit_ns};
    const char *required = required_sql(&q);
    if (required == NULL) {
        return;
    }
    struct buf text = {0};
    q.tests_rows = !influxql_filter_print(run->arena, &read->filter, m, false, &text);
    const char *where = sql_keep_buf(run->arena, &text);
    begin_query(&q, time_sql(run->arena, m));
    add_names(&q, read->values);
    if (q.tests_rows) {
        add_names(&q, read->filter.names);
    }
    const struct influxql_history *history = influxql_history_of(run, m, read->filter.range.first);
    if (history != NULL && selects_from_history(&q)) {
        read_with_history(&q, history, sql_printf(run->arena, "%s%s", where, required));
        return;
    }
    bool has_limit = read->limit > 0 && read->limit <= INT64_MAX && !q.tests_rows;
    bool ranks = has_limit && q.key_count > 0;
    text = (struct buf){0};
    buf_printf(&text, "%sSELECT ", ranks ? "SELECT * FROM (" : "");
    for (uint32_t i = 0; i < q.items.count; i++) {
        buf_printf(&text, "%s%s AS \" %u\"", i > 0 ? ", " : "", sql_name_at(q.items, i), i + 1);
    }
    if (ranks) {
        buf_printf(&text, ", row_number() OVER (PARTITION BY ");
        print_items(&q, 1, 1 + q.key_count, &text);
        buf_printf(&text, " ORDER BY %s%s) AS n", sql_name_at(q.items, 0), direction_of(read));
    }
    buf_printf(&text, " FROM %s WHERE %s%s", m->sql, where, required);
    if (ranks) {
        buf_printf(&text, ") ranked WHERE n %s %" PRIu64,
                   read->limit == 1 ? "=" : "<=", read->limit);
    }
    print_keys(&q, " ORDER BY ", true, direction_of(read), &text);
    if (has_limit && !ranks) {
        buf_printf(&text, " LIMIT %" PRIu64, read->limit);
    }
    run_query(&q, &text);
}

/* --- aggregates --- */

bool influxql_table_can_aggregate(struct influxql_run *run, const struct influxql_measurement *m,
                                  const struct influxql_plan *plan,
                                  const struct influxql_expr *call)
{
    const struct influxql_expr *input = influxql_arg(call, 0);
    if (!influxql_has_sql_aggregate(call->function) || input->kind != INFLUXQL_NAME ||
        input->type == INFLUXQL_TAG) {
        return false;
    }
    const struct influxql_column *column = column_of(m, input);
    bool has_instants = m->time != NULL && m->time->sql_type == SQL_TIMESTAMPTZ;
    bool has_buckets = has_instants || (m->time != NULL && m->unit_ns == 0 && plan->zone == NULL);
    if (column == NULL || column->type != input->type || (plan->bucket.width > 0 && !has_buckets) ||
        (is_at_an_end(call) && !(has_instants && table_traits(m->table)->is_stored_by_time))) {
        return false;
    }
    struct buf text = {0};
    bool is_exact = influxql_filter_print(run->arena, &plan->filter, m, false, &text);
    buf_deinit(&text);
    return is_exact;
}

static const char *aggregate_sql(struct sql_arena *a, const struct influxql_column *column,
                                 const struct influxql_function *f)
{
    const char *name = column->sql;
    if (f->id == INFLUXQL_COUNT) {
        return sql_printf(a, "nullif(count(%s), 0)", name);
    }
    if (f->id == INFLUXQL_MEAN) {
        return sql_printf(a, "avg(%s)::float8", name);
    }
    if (f->id == INFLUXQL_SUM && column->type == INFLUXQL_INTEGER) {
        return sql_printf(a, "sum(%s)::int8", name);
    }
    if (f->id == INFLUXQL_SPREAD && column->sql_type == SQL_FLOAT4) {
        return sql_printf(a, "(%s - %s)", converted(a, column, sql_printf(a, "max(%s)", name)),
                          converted(a, column, sql_printf(a, "min(%s)", name)));
    }
    if (f->id == INFLUXQL_SPREAD) {
        const char *wide = column->type == INFLUXQL_INTEGER ? "::int8" : "";
        return converted(a, column, sql_printf(a, "(max(%s)%s - min(%s))", name, wide, name));
    }
    if (column->type == INFLUXQL_BOOLEAN && (f->id == INFLUXQL_MIN || f->id == INFLUXQL_MAX)) {
        return sql_printf(a, "%s(%s)", f->id == INFLUXQL_MIN ? "bool_and" : "bool_or", name);
    }
    return converted(a, column, sql_printf(a, "%s(%s)", f->name, name));
}

struct replaced_settings {
    struct sql_context *context;
    const struct sql_settings *original;
};

static void restore_settings(void *replaced)
{
    const struct replaced_settings *r = replaced;
    r->context->settings = r->original;
}

/* On a table, first() and last() break ties as the reducer does. On a view, such calls belong to the
 * view's own query, and keep the rule of SQL. */
static void run_aggregates(struct query *q, struct buf *text)
{
    struct sql_context *c = q->run->context;
    struct replaced_settings replaced = {c, c->settings};
    struct sql_undo undo = {restore_settings, &replaced, NULL};
    struct sql_settings settings = *c->settings;
    settings.ties_by_value = table_traits(q->measurement->table)->is_stored_by_time;
    sql_undo_push(&undo);
    c->settings = &settings;
    run_query(q, text);
    sql_undo_pop(&undo);
    restore_settings(&replaced);
}

void influxql_table_aggregate(struct influxql_run *run, const struct influxql_measurement *m,
                              const struct influxql_plan *plan, const struct influxql_read *read,
                              struct influxql_sink sink)
{
    struct sql_arena *a = run->arena;
    struct query q = {.run = run, .measurement = m, .read = read, .sink = sink};
    const struct influxql_expr *first = read->values.items[0];
    bool has_buckets = plan->bucket.width > 0;
    const char *time = has_buckets ? bucket_sql(a, m, plan, m->time->sql) : "0::int8";
    const char *required = "";
    if (!has_buckets && influxql_plan_selects_points(plan) && is_at_an_end(first)) {
        time = sql_printf(a, "%s(%s)", first->function->id == INFLUXQL_FIRST ? "min" : "max",
                          m->time->sql);
        required = sql_printf(a, " AND %s IS NOT NULL", column_of(m, influxql_arg(first, 0))->sql);
    }
    begin_query(&q, time);
    for (uint32_t i = 0; i < read->values.count; i++) {
        const struct influxql_expr *call = read->values.items[i];
        const char *sql = aggregate_sql(a, column_of(m, influxql_arg(call, 0)), call->function);
        q.outputs[q.output_count++] =
            (struct output){add_item(&q, sql), call->type, call->type, false};
    }
    struct buf text = {0};
    buf_printf(&text, "SELECT ");
    print_items(&q, 0, q.items.count, &text);
    buf_printf(&text, " FROM %s WHERE ", m->sql);
    (void)influxql_filter_print(a, &read->filter, m, false, &text);
    buf_printf(&text, "%s", required);
    print_keys(&q, " GROUP BY ", has_buckets, "", &text);
    print_keys(&q, " ORDER BY ", has_buckets, direction_of(read), &text);
    if (read->limit > 0 && read->limit <= INT64_MAX && q.key_count == 0) {
        buf_printf(&text, " LIMIT %" PRIu64, read->limit);
    }
    run_aggregates(&q, &text);
}

/* --- series --- */

struct listing {
    struct sql_arena *arena;
    size_t tag_count;
    struct sql_list series;
};

static void list_series(void *listing, const struct bytes *tags)
{
    struct listing *l = listing;
    sql_list_add(l->arena, &l->series, influxql_keep_tags(l->arena, tags, l->tag_count));
}

static void ignore_row(void *listing, int64_t time, const struct influxql_value *values)
{
    (void)listing;
    (void)time;
    (void)values;
}

struct sql_list influxql_table_series(struct influxql_run *run,
                                      const struct influxql_measurement *m,
                                      const struct influxql_filter *filter, struct sql_list tags,
                                      bool of_series)
{
    struct listing listing = {run->arena, tags.count, {0}};
    const struct influxql_read read = {.filter = *filter, .tags = tags};
    struct query q = {
        .run = run, .measurement = m, .read = &read, .sink = {&listing, list_series, ignore_row}};
    struct buf text = {0};
    begin_query(&q, "0::int8");
    buf_printf(&text, "SELECT ");
    print_items(&q, 0, q.items.count, &text);
    buf_printf(&text, " FROM %s WHERE ", m->sql);
    if (!influxql_filter_print(run->arena, filter, m, of_series, &text) && !of_series) {
        sql_fail(run->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "this statement can only compare tags and the time with values");
    }
    if (influxql_history_of(run, m, INT64_MIN) != NULL) {
        /* With a lower bound and groups, SQL also finds the series that have only history. */
        buf_printf(&text, " AND %s >= '-infinity'%s", m->time->sql,
                   q.key_count == 0 ? " GROUP BY 1" : "");
    }
    print_keys(&q, " GROUP BY ", false, "", &text);
    print_keys(&q, " ORDER BY ", false, "", &text);
    buf_printf(&text, "%s", q.key_count == 0 ? " LIMIT 1" : "");
    run_query(&q, &text);
    return listing.series;
}
