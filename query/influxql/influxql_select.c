/* SPDX-License-Identifier: Apache-2.0 */
/* Executes an InfluxQL SELECT: joins the results of its calls by series and time, applies the
 * limits and offsets, and evaluates the output columns. */
#include "influxql/influxql_select.h"

#include "influxql/influxql_history.h"
#include "influxql/influxql_stream.h"
#include "sql/core/sql_guard.h"

/* A sink that evaluates the output columns for the series and rows that pass SLIMIT, LIMIT and
 * their offsets. */
struct projection {
    const struct influxql_select *select;
    struct influxql_sink sink;
    struct influxql_value *columns;
    struct influxql_page rows;
    uint64_t row_count; /* rows of the current series so far */
    bool shows_series;

    /* SLIMIT counts the series of a table whether or not they have rows in the range. The series of
     * subqueries are counted as they come. */
    bool has_bounds;
    /* The lowest tag values within SLIMIT and SOFFSET; NULL: no series is shown. */
    const struct bytes *lowest;
    const struct bytes *highest;
    uint64_t series_count;
};

/* The read position in one call's stream while the streams are joined. */
struct input {
    const struct influxql_stream *stream;
    uint32_t next_series;
    /* The unread points of the current series, from here to 'end'. */
    const struct influxql_point *at;
    const struct influxql_point *end;
};

static bool is_on_page(struct influxql_page page, uint64_t index)
{
    return index >= page.offset && (page.limit == 0 || index - page.offset < page.limit);
}

static uint64_t end_of(struct influxql_page page)
{
    return page.limit > 0 ? page.offset + page.limit : 0;
}

static void find_bounds(struct projection *p)
{
    const struct influxql_select *s = p->select;
    const struct influxql_measurement *m = influxql_source_table(s);
    struct influxql_page page = s->plan->statement->series;
    p->has_bounds = m != NULL && (page.limit > 0 || page.offset > 0);
    if (p->has_bounds) {
        struct sql_list all = influxql_table_series(s->run, m, &s->plan->filter, s->tags, true);
        if (page.offset < all.count) {
            p->lowest = all.items[page.offset];
            p->highest = all.items[(is_on_page(page, all.count) ? all.count : end_of(page)) - 1];
        }
    }
}

static void project_series(void *projection, const struct bytes *tags)
{
    struct projection *p = projection;
    size_t count = p->select->tags.count;
    p->row_count = 0;
    if (p->has_bounds) {
        p->shows_series = p->lowest != NULL && influxql_compare_tags(p->lowest, tags, count) <= 0 &&
                          influxql_compare_tags(tags, p->highest, count) <= 0;
    } else {
        p->shows_series = is_on_page(p->select->plan->statement->series, p->series_count++);
    }
    if (p->shows_series) {
        p->sink.series(p->sink.self, tags);
    }
}

static void project_row(void *projection, int64_t time, const struct influxql_value *slots)
{
    struct projection *p = projection;
    struct sql_list columns = p->select->plan->columns;
    if (!p->shows_series || !is_on_page(p->rows, p->row_count++)) {
        return;
    }
    for (uint32_t i = 0; i < columns.count; i++) {
        const struct influxql_expr *column = columns.items[i];
        struct influxql_value v = influxql_evaluate(column, slots);
        /* A computed NaN becomes null. A stored NaN is kept, so that an outer query sees the same
         * value as when it reads the table. */
        if (influxql_is_nan(v) && column->kind != INFLUXQL_NAME) {
            v.type = INFLUXQL_NULL;
        }
        p->columns[i] = v;
    }
    p->sink.row(p->sink.self, time, p->columns);
}

/* --- joining the streams of the calls --- */

static const struct influxql_series *next_series(const struct input *in)
{
    struct sql_list series = in->stream->series;
    return in->next_series < series.count ? series.items[in->next_series] : NULL;
}

/* Advances the inputs to the next series and returns its tags, or NULL at the end. LIMIT and OFFSET
 * apply to the points of each call separately. */
static const struct bytes *begin_series(const struct influxql_select *s, struct input *inputs)
{
    const struct bytes *tags = NULL;
    struct input *end = inputs + s->plan->calls.count;
    int sign = s->plan->descends ? -1 : 1;
    for (struct input *in = inputs; in < end; in++) {
        const struct influxql_series *series = next_series(in);
        if (series != NULL &&
            (tags == NULL || sign * influxql_compare_tags(series->tags, tags, s->tags.count) < 0)) {
            tags = series->tags;
        }
    }
    struct influxql_page page = s->plan->statement->rows;
    for (struct input *in = inputs; tags != NULL && in < end; in++) {
        const struct influxql_series *series = next_series(in);
        if (series != NULL && influxql_compare_tags(series->tags, tags, s->tags.count) == 0) {
            size_t count = series->end - series->first;
            const struct influxql_point *points = in->stream->points.items + series->first;
            in->at = points + (page.offset < count ? page.offset : count);
            in->end = points + (page.limit > 0 && end_of(page) < count ? end_of(page) : count);
            in->next_series++;
        }
    }
    return tags;
}

/* Sets *time to the next timestamp among all inputs. Returns false if the series has no more
 * rows. */
static bool find_time(const struct influxql_plan *plan, const struct input *inputs, int64_t *time)
{
    bool is_found = false;
    for (const struct input *in = inputs; in < inputs + plan->calls.count; in++) {
        if (in->at != in->end &&
            (!is_found || (plan->descends ? in->at->time > *time : in->at->time < *time))) {
            *time = in->at->time;
            is_found = true;
        }
    }
    return is_found;
}

/* Stores 'value' in the slot of 'e'. A missing value is replaced as fill() specifies, even without
 * GROUP BY time(). */
static void set_slot(const struct influxql_plan *plan, const struct influxql_expr *e,
                     const struct influxql_value *value, struct influxql_value *slots)
{
    const struct influxql_statement *statement = plan->statement;
    if (value != NULL && value->type != INFLUXQL_NULL) {
        slots[e->slot] = *value;
    } else if (statement->fill == INFLUXQL_FILL_NUMBER && e->type != INFLUXQL_NULL) {
        slots[e->slot] = influxql_is_number(e->type) ? influxql_cast(statement->fill_value, e->type)
                                                     : statement->fill_value;
    } else if (statement->fill != INFLUXQL_FILL_PREVIOUS) {
        slots[e->slot].type = INFLUXQL_NULL;
    }
}

/* Whether a call has no value at a time within a frozen bucket, where fill() must invent none. */
static bool is_unknown(const struct influxql_plan *plan, const struct influxql_history *history,
                       const struct influxql_point *point, int64_t time)
{
    if (history == NULL || plan->statement->fill != INFLUXQL_FILL_NUMBER) {
        return false;
    }
    return point != NULL ? point->value.type == INFLUXQL_NULL
                         : influxql_history_start(history, time) < time;
}

static void join_series(struct projection *p, struct input *inputs, struct influxql_value *slots)
{
    const struct influxql_plan *plan = p->select->plan;
    int64_t time = 0;
    memset(slots, 0, (plan->calls.count + plan->names.count) * sizeof *slots);
    while (find_time(plan, inputs, &time)) {
        const struct influxql_value *others = NULL;
        sql_charge((size_t)plan->columns.count * SQL_WORK_STEP);
        for (uint32_t i = 0; i < plan->calls.count; i++) {
            struct input *in = &inputs[i];
            const struct influxql_point *point =
                in->at != in->end && in->at->time == time ? in->at++ : NULL;
            set_slot(plan, plan->calls.items[i], point != NULL ? &point->value : NULL, slots);
            if (is_unknown(plan, in->stream->history, point, time)) {
                slots[((const struct influxql_expr *)plan->calls.items[i])->slot].type =
                    INFLUXQL_NULL;
            }
            others = point != NULL ? point->others : others;
        }
        for (uint32_t i = 0; i < plan->names.count; i++) {
            set_slot(plan, plan->names.items[i], others != NULL ? &others[i] : NULL, slots);
        }
        project_row(p, time, slots);
    }
}

static void select_calls(struct projection *p)
{
    const struct influxql_select *s = p->select;
    struct sql_arena *a = s->run->arena;
    size_t count = s->plan->calls.count;
    struct influxql_stream *streams = influxql_compute_calls(s, end_of(s->plan->statement->rows));
    struct input *inputs = sql_new(a, count, sizeof *inputs);
    struct influxql_value *slots = sql_new(a, count + s->plan->names.count, sizeof *slots);
    for (size_t i = 0; i < count; i++) {
        inputs[i].stream = &streams[i];
    }
    for (const struct bytes *tags; (tags = begin_series(s, inputs)) != NULL;) {
        project_series(p, tags);
        join_series(p, inputs, slots);
    }
    for (size_t i = 0; i < count; i++) {
        influxql_points_deinit(&streams[i].points);
    }
}

static void select_rows(struct projection *p)
{
    const struct influxql_select *s = p->select;
    struct influxql_read read = {.filter = s->plan->filter,
                                 .tags = s->tags,
                                 .descends = s->plan->descends,
                                 .values = s->plan->names,
                                 .required_count = s->plan->names.count,
                                 .limit = end_of(s->plan->statement->rows)};
    read.filter.range = s->range;
    p->rows = s->plan->statement->rows;
    influxql_source_read(s, &read, (struct influxql_sink){p, project_series, project_row});
}

void influxql_select_run(const struct influxql_select *given, struct influxql_sink sink)
{
    struct influxql_select s = *given;
    struct projection p = {.select = &s, .sink = sink};
    if (s.plan->bucket.width > 0 && s.range.last == INT64_MAX) {
        s.range.last = (int64_t)sql_time_nanos(s.run->context->settings->now);
    }
    if (s.plan->columns.count == 0) {
        return;
    }
    p.columns = sql_new(s.run->arena, s.plan->columns.count, sizeof *p.columns);
    find_bounds(&p);
    if (s.plan->calls.count > 0) {
        select_calls(&p);
    } else {
        select_rows(&p);
    }
}
