/* SPDX-License-Identifier: Apache-2.0 */
/* Plans the two sources of a query's aggregate states: a view's stored buckets, and the table rows
 * that they do not cover. */
#include "sql/states/state_views.h"
#include "tsdb/catalog/time_unit.h"

struct sql_expr *sql_replace_parts(struct sql_program *p, struct sql_expr *e, struct sql_list from,
                                   struct sql_list to)
{
    if ((e->traits & SQL_HAS_COLUMN) == 0) {
        return e;
    }
    size_t index = sql_expr_find(from, e);
    if (index != SIZE_MAX) { /* keep the type of 'e', which may read a varchar column as text */
        struct sql_expr *column = memcpy(sql_take(p->arena, sizeof *e), to.items[index], sizeof *e);
        column->type = e->type;
        column->modifier = e->modifier;
        return column;
    }
    struct sql_list args = {0};
    for (uint32_t i = 0; i < e->args.count; i++) {
        sql_list_add(p->arena, &args, sql_replace_parts(p, e->args.items[i], from, to));
    }
    return args.count > 0 ? sql_expr_with(p, e, args) : e;
}

struct sql_expr *sql_stored_bucket_of(struct sql_program *p, const struct table *view,
                                      struct sql_expr *time)
{
    const struct rollup_definition *d = &view->declared.rollup;
    bool is_counted = d->states.has_counted_time;
    enum sql_type type = is_counted ? SQL_INT8 : time->type;
    int64_t unit = is_counted ? 1 : time_unit_of_precision(d->precision);
    const struct sql_function *f = sql_bucket_functions.functions;
    while (f->result != type || strcmp(f->name, is_counted ? "time_bucket" : "date_bin") != 0) {
        f++;
    }
    struct sql_datum width = {.value.integer = d->width};
    if (!is_counted) {
        sql_wide nanos = (sql_wide)d->width * unit;
        width.value = sql_interval_value(
            p->arena,
            sql_interval_make(p->arena->context, 0, (int64_t)(nanos / SQL_DAY), nanos % SQL_DAY));
    }
    struct sql_list args = sql_list_of(p, sql_constant(p, f->args[0], width), time);
    sql_list_add(p->arena, &args,
                 sql_constant(p, type, (struct sql_datum){.value.integer = d->origin * unit}));
    return sql_call_new(p, f, type, args);
}

static struct sql_plan_call *call_of_step(struct sql_program *p, const struct sql_plan_call *call,
                                          enum sql_state_step step, struct sql_list args)
{
    struct sql_state_call original = sql_state_call_of(call);
    const struct sql_function *f = sql_state_function(p->arena, &original, step);
    struct sql_plan_call *made = sql_new(p->arena, 1, sizeof *made);
    made->call = sql_call_new(p, f, f->result, args);
    made->results = sql_list_of(p, sql_column_new(p, call->call->function->name, f->result), NULL);
    return made;
}

struct sql_plan_call *sql_merge_call(struct sql_program *p, const struct sql_plan_call *call,
                                     enum sql_state_step step, struct sql_expr *states)
{
    return call_of_step(p, call, step, sql_list_of(p, states, NULL));
}

static const struct sql_state_read *keep_read(struct sql_program *p, struct sql_state_read read)
{
    return memcpy(sql_take(p->arena, sizeof read), &read, sizeof read);
}

static const char *name_of_key(const struct sql_program *p, const struct sql_expr *key)
{
    return key->kind == SQL_EXPR_COLUMN ? sql_info(p, key)->name : "key";
}

static struct sql_expr *add_field(struct sql_program *p, struct sql_plan *scan,
                                  struct sql_state_read *read, const char *name, enum sql_type type)
{
    struct sql_expr *column = sql_plan_define(p, scan, name, type);
    sql_info(p, column)->source = SIZE_MAX;
    sql_list_add(p->arena, &read->fields, column);
    return column;
}

/* Plans the scan of the stored buckets. Sets 'values' to the query's keys and aggregate states, as
 * expressions over the returned plan. */
static struct sql_plan *plan_stored(struct sql_program *p, const struct sql_table_groups *query,
                                    const struct sql_layout *layout, struct sql_state_read read,
                                    struct sql_list *values)
{
    const struct sql_table_groups *stored = &layout->stored;
    struct sql_plan *scan = sql_plan_new(p, SQL_PLAN_SCAN, NULL, NULL);
    struct sql_list from = {0};
    struct sql_list to = {0};
    scan->scan.table = query->scan->scan.table;
    scan->scan.rollup = query->scan->scan.rollup;
    for (uint32_t i = 0; i < query->scan->defined.count; i++) {
        const struct sql_expr *column = query->scan->defined.items[i];
        sql_plan_define(p, scan, sql_info(p, column)->name, column->type)->modifier =
            column->modifier;
    }
    for (uint32_t i = 0; i < stored->keys.count; i++) {
        const struct sql_expr *key = stored->keys.items[i];
        sql_list_add(p->arena, &to, add_field(p, scan, &read, name_of_key(p, key), key->type));
    }
    for (uint32_t i = 0; i < stored->calls.count; i++) {
        (void)add_field(p, scan, &read, "state", SQL_BYTEA);
    }
    sql_list_extend(p->arena, &from, stored->keys);
    sql_list_extend(p->arena, &from, query->scan->defined);
    sql_list_extend(p->arena, &to, scan->defined);
    read.is_stored = true;
    read.key_count = stored->keys.count;
    for (uint32_t i = 0; i < query->keys.count; i++) {
        sql_list_add(p->arena, values, sql_replace_parts(p, query->keys.items[i], from, to));
    }
    for (uint32_t i = 0; i < query->calls.count; i++) {
        size_t index = sql_find_state(stored->calls, query->calls.items[i]);
        sql_list_add(p->arena, values, sql_expr_at(read.fields, read.key_count + index));
    }
    struct sql_list bounds = read.bounds;
    struct sql_list conditions = {0};
    read.bounds = (struct sql_list){0};
    for (uint32_t i = 0; i < query->conditions.count; i++) {
        struct sql_expr *e = query->conditions.items[i];
        if (sql_expr_find(bounds, e) != SIZE_MAX) {
            e = sql_replace_parts(p, e, query->scan->defined, scan->defined);
            sql_list_add(p->arena, &read.bounds, e);
            sql_list_add(p->arena, &conditions, e);
        } else if (sql_expr_find(stored->conditions, e) == SIZE_MAX) {
            sql_list_add(p->arena, &conditions, sql_replace_parts(p, e, from, to));
        }
    }
    scan->scan.rollup.states = keep_read(p, read);
    return sql_plan_filter(p, scan, conditions);
}

/* Plans the partial aggregation of the rows that no stored bucket covers. An aggregate whose states
 * must not overlap in time is also grouped by the finest stored bucket, or a state could span a
 * stored bucket. */
static struct sql_plan *plan_unstored(struct sql_program *p, const struct sql_table_groups *query,
                                      const struct sql_layout *layout, struct sql_state_read read,
                                      struct sql_list *values)
{
    struct sql_plan *scan = query->scan;
    struct sql_list conditions = {0};
    sql_list_extend(p->arena, &conditions, query->conditions);
    scan->scan.rollup.states = keep_read(p, read);
    scan->scan.rollup.unused_views = (struct sql_list){0};
    struct sql_plan *plan =
        sql_plan_new(p, SQL_PLAN_AGGREGATE, sql_plan_filter(p, scan, conditions), NULL);
    for (uint32_t i = 0; i < query->keys.count; i++) {
        struct sql_expr *key = query->keys.items[i];
        sql_list_add(p->arena, &plan->values, key);
        sql_list_add(p->arena, values, sql_plan_define(p, plan, name_of_key(p, key), key->type));
    }
    bool needs_buckets = false;
    for (uint32_t i = 0; i < query->calls.count; i++) {
        const struct sql_plan_call *call = query->calls.items[i];
        struct sql_plan_call *partial = call_of_step(p, call, SQL_STATE_PARTIAL, call->call->args);
        partial->filter = call->filter;
        needs_buckets |= sql_needs_disjoint_times(call);
        sql_list_add(p->arena, &plan->calls, partial);
        sql_list_extend(p->arena, &plan->columns, partial->results);
        sql_list_extend(p->arena, values, partial->results);
    }
    if (needs_buckets) {
        struct sql_expr *bucket = sql_stored_bucket_of(p, layout->view, scan->defined.items[0]);
        sql_list_add(p->arena, &plan->values, bucket);
        (void)sql_plan_define(p, plan, "bucket", bucket->type);
    }
    return plan;
}

struct sql_plan *sql_plan_states(struct sql_program *p, const struct sql_table_groups *query,
                                 const struct sql_layout *layout, struct sql_state_read read)
{
    struct sql_list left = {0};
    struct sql_list right = {0};
    struct sql_plan *stored = plan_stored(p, query, layout, read, &left);
    struct sql_plan *append =
        sql_plan_new(p, SQL_PLAN_APPEND, stored, plan_unstored(p, query, layout, read, &right));
    append->values = left;
    append->right_values = right;
    for (uint32_t i = 0; i < right.count; i++) {
        const struct sql_expr *column = right.items[i];
        (void)sql_plan_define(p, append, sql_info(p, column)->name, column->type);
    }
    return append;
}
