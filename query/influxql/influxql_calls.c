/* SPDX-License-Identifier: Apache-2.0 */
/* Computes the calls of a SELECT. A call is a chain of transformations over a leaf, which is an
 * aggregate, a selector or a field. The leaves that SQL can aggregate share a query.
 * SQL has other rules for NaN and overflow, so a leaf that meets either is computed again from rows. */
#include "influxql/influxql_history.h"
#include "influxql/influxql_select.h"
#include "influxql/influxql_stream.h"

struct leaf {
    struct influxql_expr *expr;
    struct influxql_range range;
    uint64_t limit; /* points needed per series; 0: all */
    bool is_for_sql;
    bool is_done;
    struct influxql_stream *stream;
};

/* A sink for the rows of influxql_table_aggregate(), for the leaves that share one query. */
struct batch {
    const struct influxql_select *select;
    struct sql_list leaves;
    const struct bytes *tags;
    uint64_t row_count;
    bool has_nulls;
};

/* Returns the time range that a transformation must read. It starts one bucket early, because the
 * first difference needs the preceding bucket. */
static struct influxql_range input_range(const struct influxql_plan *plan,
                                         const struct influxql_expr *call,
                                         struct influxql_range range)
{
    int64_t width = call->function->id == INFLUXQL_CUMULATIVE_SUM ? 0 : (int64_t)plan->bucket.width;
    if (plan->descends) {
        range.last = range.last < INT64_MAX - width ? range.last + width : range.last;
    } else {
        range.first = range.first > INT64_MIN + width ? range.first - width : INT64_MIN;
    }
    return range;
}

static struct leaf leaf_of(const struct influxql_select *s, struct influxql_expr *call,
                           uint64_t limit)
{
    struct leaf leaf = {.expr = call, .range = s->range, .limit = limit};
    while (leaf.expr->kind == INFLUXQL_CALL && influxql_is_transformation(leaf.expr->function)) {
        leaf.range = input_range(s->plan, leaf.expr, leaf.range);
        leaf.expr = influxql_arg(leaf.expr, 0);
        leaf.limit = 0;
    }
    const struct influxql_measurement *m = influxql_source_table(s);
    if (m != NULL && leaf.expr->kind == INFLUXQL_CALL && s->plan->names.count == 0) {
        enum influxql_function_id id = leaf.expr->function->id;
        bool needs_row = (id == INFLUXQL_MIN || id == INFLUXQL_MAX) && s->plan->bucket.width == 0 &&
                         influxql_plan_selects_points(s->plan);
        leaf.is_for_sql = !needs_row && influxql_table_can_aggregate(s->run, m, s->plan, leaf.expr);
    }
    return leaf;
}

static struct influxql_read read_of(const struct influxql_select *s, const struct leaf *leaf)
{
    struct influxql_read read = {.filter = s->plan->filter,
                                 .tags = s->tags,
                                 .descends = s->plan->descends,
                                 .required_count = 1};
    read.filter.range =
        s->outermost != NULL ? influxql_overlap(leaf->range, *s->outermost) : leaf->range;
    return read;
}

/* --- in SQL --- */

static void take_series(void *batch, const struct bytes *tags)
{
    struct batch *b = batch;
    b->tags = influxql_keep_tags(b->select->run->arena, tags, b->select->tags.count);
}

/* To compute a call again from the rows would lose all of its history for one NaN. */
static void meet_nan(struct batch *b, struct leaf *leaf)
{
    if (leaf->stream->history == NULL || b->select->plan->bucket.width == 0) {
        leaf->is_for_sql = false;
        return;
    }
    influxql_warn_of_nan(b->select->run->context, b->select->source);
    b->has_nulls = true;
}

static void take_aggregates(void *batch, int64_t time, const struct influxql_value *values)
{
    struct batch *b = batch;
    const struct influxql_plan *plan = b->select->plan;
    struct sql_arena *a = b->select->run->arena;
    b->row_count++;
    for (uint32_t i = 0; i < b->leaves.count; i++) {
        struct leaf *leaf = b->leaves.items[i];
        if (plan->bucket.width == 0 && !influxql_plan_selects_points(plan)) {
            time = influxql_bucket_of(plan, leaf->range, 0).first;
        }
        if (values[i].type == INFLUXQL_NULL) {
            b->has_nulls = true;
        } else if (influxql_is_nan(values[i])) {
            meet_nan(b, leaf);
        } else {
            influxql_stream_add(a, leaf->stream, b->tags,
                                (struct influxql_point){time, influxql_keep(a, values[i]), NULL});
        }
    }
}

static void forget_points(const struct leaf *leaf)
{
    leaf->stream->points.count = 0;
    leaf->stream->series.count = 0;
}

static void run_batch(struct batch *b, const struct influxql_read *read)
{
    const struct influxql_select *s = b->select;
    struct sql_context *c = s->run->context;
    for (uint32_t i = 0; i < b->leaves.count; i++) {
        forget_points(b->leaves.items[i]);
    }
    influxql_table_aggregate(s->run, influxql_source_table(s), s->plan, read,
                             (struct influxql_sink){b, take_series, take_aggregates});
    if (sqlstate_is(c->error.state, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE)) {
        c->error = (struct sql_error){0};
        for (uint32_t i = 0; i < b->leaves.count; i++) {
            ((struct leaf *)b->leaves.items[i])->is_for_sql = false;
        }
    }
}

/* Computes leaves[0] and all other SQL leaves with the same time range in one query. */
static void aggregate_in_sql(const struct influxql_select *s, struct leaf *leaves, size_t count)
{
    struct sql_arena *a = s->run->arena;
    struct batch b = {.select = s};
    struct influxql_read read = read_of(s, &leaves[0]);
    read.limit = leaves[0].limit + 1; /* fill(linear) looks one point ahead */
    for (struct leaf *leaf = leaves; leaf < leaves + count; leaf++) {
        if (leaf->is_for_sql && leaf->range.first == leaves[0].range.first &&
            leaf->range.last == leaves[0].range.last) {
            leaf->is_done = true;
            read.limit = leaf->limit > 0 && s->tags.count == 0 ? read.limit : 0;
            sql_list_add(a, &b.leaves, leaf);
            sql_list_add(a, &read.values, leaf->expr);
        }
    }
    run_batch(&b, &read);
    if (read.limit > 0 && b.row_count == read.limit && b.has_nulls) {
        /* Buckets in which a field is null used up part of the limit, so points may be missing. Run
         * the query again without a limit. */
        read.limit = 0;
        run_batch(&b, &read);
    }
}

/* --- from rows --- */

static void reduce_rows(const struct influxql_select *s, const struct leaf *leaf)
{
    struct sql_arena *a = s->run->arena;
    struct influxql_expr *input = leaf->expr;
    const struct influxql_expr *call = input->kind == INFLUXQL_CALL ? input : NULL;
    bool integrates = call != NULL && call->function->id == INFLUXQL_INTEGRAL;
    while (input->kind == INFLUXQL_CALL) {
        input = influxql_arg(input, 0);
    }
    struct influxql_read read = read_of(s, leaf);
    sql_list_add(a, &read.values, input);
    sql_list_extend(a, &read.values, s->plan->names);
    for (uint32_t i = 1; call != NULL && i + 1 < call->args.count; i++) {
        sql_list_add(a, &read.values, influxql_arg(call, i)); /* the tags of top() and bottom() */
    }
    read.selector = call;
    read.plan = s->plan;
    struct influxql_sink reducer =
        influxql_reducer_open(s->run, &(struct influxql_reduction){
                                          .plan = s->plan,
                                          .call = integrates ? NULL : call,
                                          .range = leaf->range,
                                          .tag_count = s->tags.count,
                                          .other_count = read.values.count - 1,
                                          .out = leaf->stream,
                                      });
    influxql_source_read(s, &read, reducer);
    influxql_reducer_close(reducer);
    if (integrates) {
        influxql_transform(s->run, s->plan, call, leaf->range, leaf->stream);
    }
}

/* --- fill and transformations --- */

/* Whether fill() adds the empty buckets to the result of call 'e'. A subquery and SELECT INTO
 * omit the buckets that would be null. */
static bool is_filled(const struct influxql_select *s, const struct influxql_expr *e)
{
    enum influxql_fill fill = s->plan->statement->fill;
    if (e->kind != INFLUXQL_CALL || s->plan->bucket.width == 0 || fill == INFLUXQL_FILL_NONE ||
        (fill == INFLUXQL_FILL_NULL &&
         (s->outermost != NULL || s->plan->statement->target != NULL))) {
        return false;
    }
    return influxql_is_fillable(e->function);
}

static void finish_chain(const struct influxql_select *s, const struct influxql_expr *e,
                         const struct leaf *leaf)
{
    if (e != leaf->expr) {
        finish_chain(s, influxql_arg(e, 0), leaf);
        influxql_transform(s->run, s->plan, e, leaf->range, leaf->stream);
    } else if (is_filled(s, e)) {
        influxql_fill(s->run, s->plan, e, leaf->range, leaf->limit, leaf->stream);
    }
}

struct influxql_stream *influxql_compute_calls(const struct influxql_select *s, uint64_t limit)
{
    struct sql_list calls = s->plan->calls;
    struct influxql_stream *streams = sql_new(s->run->arena, calls.count, sizeof *streams);
    struct leaf *leaves = sql_new(s->run->arena, calls.count, sizeof *leaves);
    for (uint32_t i = 0; i < calls.count; i++) {
        leaves[i] = leaf_of(s, calls.items[i], limit);
        leaves[i].stream = &streams[i];
        streams[i].history =
            influxql_history_below(s->run, s->plan, s->source, leaves[i].range.first);
        streams[i].points.context = s->run->context;
    }
    for (uint32_t i = 0; i < calls.count && sql_continue(s->run->context); i++) {
        if (leaves[i].is_for_sql && !leaves[i].is_done) {
            aggregate_in_sql(s, &leaves[i], calls.count - i);
        }
        if (!leaves[i].is_for_sql) {
            forget_points(&leaves[i]);
            reduce_rows(s, &leaves[i]);
        }
        finish_chain(s, calls.items[i], &leaves[i]);
    }
    return streams;
}
