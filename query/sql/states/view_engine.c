/* SPDX-License-Identifier: Apache-2.0 */
/* Runs a materialized view's aggregation in the SQL executor, and encodes the resulting groups as
 * stored buckets. */
#include "sql/states/view_engine.h"

#include <stdlib.h>

#include "base/mem.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_strings.h"
#include "sql/executor/executor.h"
#include "sql/functions/sql_state_format.h"
#include "sql/planner/sql_optimizer.h"
#include "sql/planner/sql_plan_check.h"
#include "sql/states/state_views.h"
#include "sql/types/sql_text.h"
#include "tsdb/rollup/rollup_state.h"

struct view_engine {
    struct rollup_engine base; /* must be the first member */
    struct sql_settings settings;
    struct rollup_task task;

    /* The cached plan. It outputs the bucket's start, the stored keys, the aggregate states and the
     * row count. */
    /* The view that was planned; NULL: there is no plan, and 'context' is not initialized. */
    const struct table *view;
    struct sql_context context;
    struct sql_arena arena;
    struct sql_program program;
    size_t key_count;

    /* The last task. */
    struct sql_run run;
    struct sql_operator *root;
    struct sql_arena results;
    struct rollup_bucket *buckets;
    size_t bucket_count;
};

/* --- the plan --- */

static void add_call(struct sql_program *p, struct sql_plan_call *call)
{
    sql_list_add(p->arena, &p->root->calls, call);
    sql_list_extend(p->arena, &p->root->columns, call->results);
}

static void make_plan(struct view_engine *x)
{
    struct sql_program *p = &x->program;
    struct sql_table_groups own;
    struct sql_layout layout;
    if (!sql_bind_view_groups(p, x->view, &own) || !sql_stored_layout(p, x->view, &own, &layout)) {
        return;
    }
    struct sql_table_groups query = layout.stored;
    query.keys = sql_list_of(p, sql_stored_bucket_of(p, x->view, own.scan->defined.items[0]), NULL);
    sql_list_extend(p->arena, &query.keys, layout.stored.keys);
    x->key_count = layout.stored.keys.count;
    struct sql_plan *states = sql_plan_states(
        p, &query, &layout, (struct sql_state_read){.view = x->view, .task = &x->task});
    struct sql_list columns = states->defined;
    p->root = sql_plan_new(p, SQL_PLAN_AGGREGATE, states, NULL);
    for (uint32_t i = 0; i < query.keys.count; i++) {
        sql_list_add(p->arena, &p->root->values, columns.items[i]);
        (void)sql_plan_define(p, p->root, "key", sql_expr_at(columns, i)->type);
    }
    for (uint32_t i = 0; i < query.calls.count; i++) {
        add_call(p, sql_merge_call(p, query.calls.items[i], SQL_STATE_COMBINE,
                                   columns.items[query.keys.count + i]));
    }
    add_call(p, sql_merge_call(p, query.calls.items[0], SQL_STATE_FINAL,
                               columns.items[query.keys.count]));
    p->outputs = p->root->columns;
    sql_optimize(p);
    sql_plan_check(p, NULL, 0);
}

static void forget_plan(struct view_engine *x)
{
    if (x->view != NULL) {
        sql_arena_deinit(&x->results);
        sql_arena_deinit(&x->arena);
        sql_context_deinit(&x->context);
        x->view = NULL;
    }
}

static void begin_plan(struct view_engine *x)
{
    x->view = x->task.view;
    x->settings.database = x->view->database;
    sql_context_init(&x->context, &x->settings, x->task.tsdb_view->version->catalog);
    x->context.view = x->task.tsdb_view;
    x->arena = x->results = (struct sql_arena){.context = &x->context};
    x->program = (struct sql_program){.arena = &x->arena};
}

/* --- a task --- */

static struct sql_datum output_at(const struct view_engine *x, size_t index, size_t row)
{
    return sql_datum_at(x->run.columns[sql_expr_at(x->program.outputs, index)->id], row);
}

static int64_t stored_start(struct view_engine *x, union sql_value start)
{
    const struct rollup_definition *d = &x->view->declared.rollup;
    if (d->states.has_counted_time) {
        return start.integer;
    }
    const struct table *source = catalog_table_of_id(x->context.catalog, d->source_id);
    struct sql_stored_type type = sql_stored_type_of(source, table_column_index(0));
    return (int64_t)sql_stored_words_of(&x->results, &type, start).first;
}

/* Encodes one output row as a bucket with a single group. join_groups() combines them later. */
static struct rollup_bucket *encode_group(struct view_engine *x, size_t row, struct buf *encoded)
{
    struct sql_list outputs = x->program.outputs;
    buf_reset(encoded);
    for (size_t i = 1; i + 1 < outputs.count; i++) {
        struct sql_datum datum = output_at(x, i, row);
        if (i > x->key_count) {
            buf_put_blob(encoded, *datum.value.text);
            continue;
        }
        buf_put_u8(encoded, datum.null ? 1 : 0);
        if (!datum.null) {
            sql_put_value(encoded, sql_expr_at(outputs, i)->type, datum.value);
        }
    }
    struct rollup_bucket *group = sql_take(&x->results, sizeof *group);
    *group = (struct rollup_bucket){stored_start(x, output_at(x, 0, row).value),
                                    (uint64_t)output_at(x, outputs.count - 1, row).value.integer,
                                    *sql_text(&x->results, buf_bytes(encoded)).text};
    return group;
}

static int compare_groups(const void *a, const void *b)
{
    const struct rollup_bucket *x = *(void *const *)a;
    const struct rollup_bucket *y = *(void *const *)b;
    if (x->start != y->start) {
        return x->start < y->start ? -1 : 1;
    }
    return bytes_compare(x->states, y->states);
}

static void join_groups(struct view_engine *x, struct sql_list groups)
{
    size_t size = 0;
    for (uint32_t i = 0; i < groups.count; i++) {
        size += ((const struct rollup_bucket *)groups.items[i])->states.size;
    }
    if (groups.count > 1) {
        qsort(groups.items, groups.count, sizeof *groups.items, compare_groups);
    }
    uint8_t *at = sql_take(&x->results, size);
    struct rollup_bucket *bucket = NULL;
    x->buckets = sql_take(&x->results, groups.count * sizeof *x->buckets);
    for (uint32_t i = 0; i < groups.count; i++) {
        const struct rollup_bucket *group = groups.items[i];
        if (bucket == NULL || bucket->start != group->start) {
            bucket = &x->buckets[x->bucket_count++];
            *bucket = (struct rollup_bucket){.start = group->start, .states.data = at};
        }
        memcpy(at, group->states.data, group->states.size);
        at += group->states.size;
        bucket->states.size += group->states.size;
        bucket->row_count += group->row_count;
    }
}

static void compute(void *argument)
{
    struct view_engine *x = argument;
    if (x->program.root == NULL) {
        make_plan(x);
    }
    if (sql_failed(&x->context)) {
        return;
    }
    sql_run_init(&x->run, &x->context, &x->program,
                 (struct tsdb_view *)(uintptr_t)x->task.tsdb_view, NULL);
    x->root = sql_operator_open(&x->run, x->program.root);
    x->root->wanted = SIZE_MAX;
    struct sql_list groups = {0};
    struct buf encoded = {0};
    for (size_t count = sql_pull(x->root); count > 0; count = sql_pull(x->root)) {
        for (size_t row = 0; row < count; row++) {
            sql_list_add(&x->results, &groups, encode_group(x, row, &encoded));
        }
    }
    buf_deinit(&encoded);
    join_groups(x, groups);
}

/* The inverse of sql_fail_with() for the errors of a scan. */
static enum err_code code_of(const struct sql_error *error)
{
    static const struct {
        const char *state;
        enum err_code code;
    } codes[] = {{SQLSTATE_IO_ERROR, ERR_IO},
                 {SQLSTATE_DATA_CORRUPTED, ERR_CORRUPT},
                 {SQLSTATE_CANNOT_CONNECT_NOW, ERR_UNAVAILABLE},
                 {SQLSTATE_QUERY_CANCELED, ERR_CANCELLED}};
    for (size_t i = 0; i < SQL_COUNT(codes); i++) {
        if (sqlstate_is(error->state, codes[i].state)) {
            return codes[i].code;
        }
    }
    return ERR_INVALID;
}

/* Converts the SQL error into 'e'. It names the task's last bucket, because the final failing
 * attempt covers only one bucket. */
static enum err_code report_failure(struct view_engine *x, struct err *e)
{
    const struct rollup_definition *d = &x->view->declared.rollup;
    const struct sql_error error = x->context.error;
    struct sql_stored_type type = sql_stored_type_of(
        catalog_table_of_id(x->context.catalog, d->source_id), table_column_index(0));
    int64_t start =
        rollup_round_down(&(struct bucket_scale){d->width, d->origin}, x->task.times.last);
    struct buf time = {0};
    x->context.error = (struct sql_error){0};
    struct sql_datum value =
        sql_stored_decode(&x->results, &type, (struct sql_stored_value){.word = (uint64_t)start});
    if (code_of(&error) == ERR_INVALID && !value.null) {
        buf_printf(&time, ", in the bucket ");
        sql_format(&x->context, type.type, value.value, &time);
    }
    return err_set(e, code_of(&error), "%s%s", error.message, sql_keep_buf(&x->results, &time));
}

static enum err_code run_task(struct rollup_engine *engine, const struct rollup_task *task,
                              const struct rollup_bucket **buckets, size_t *count, struct err *e)
{
    struct view_engine *x = (struct view_engine *)engine;
    x->task = *task;
    if (x->view != task->view) {
        forget_plan(x);
        begin_plan(x);
    }
    sql_arena_reset(&x->results);
    x->bucket_count = 0;
    x->run = (struct sql_run){.arena.context = &x->context};
    x->root = NULL;
    (void)sql_guard_run(&x->context, compute, x);
    sql_operator_close(x->root);
    sql_arena_deinit(&x->run.arena);
    if (sql_failed(&x->context)) {
        enum err_code code = report_failure(x, e);
        forget_plan(x);
        return code;
    }
    *buckets = x->buckets;
    *count = x->bucket_count;
    return ERR_OK;
}

struct rollup_engine *sql_view_engine_open(struct io *io)
{
    struct view_engine *x = mem_zalloc(sizeof *x);
    x->base.run = run_task;
    x->settings = (struct sql_settings){.user = "", .io = io};
    return &x->base;
}

void sql_view_engine_close(struct rollup_engine *engine)
{
    if (engine != NULL) {
        forget_plan((struct view_engine *)engine);
        mem_free(engine);
    }
}
