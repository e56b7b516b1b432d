/* SPDX-License-Identifier: Apache-2.0 */
/* A DELETE is a purge if its condition reads only the time, and it leaves no row that is as old as
 * the last deleted one. Plain upper bounds prove that. For any other condition, the table's rows up
 * to that time are counted, and must be as many as the selected ones.
 *
 * The condition is evaluated several times, and must select the same rows each time. The statement
 * therefore reads clock_timestamp() only once. */
#include "sql/dml/buckets/bucket_purge.h"

#include <stdio.h>

#include "io/io.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/dml/buckets/bucket_changes.h"

struct sql_purge {
    const struct table *table;
    const struct sql_query *range;
    /* Yields the rows up to time $1; NULL if the condition is known to select them all. */
    const struct sql_query *rows_until;
    bool has_start; /* the condition has a lower bound */
};

struct selected_rows {
    uint64_t count;
    int64_t first; /* first and last time, as SQL values */
    int64_t last;
};

/* --- the clock --- */

/* Replaces calls of clock_timestamp() by 'parameter'. Copies the nodes that change, because the
 * original tree may be bound again. */
static struct sql_node *replace_clock(struct sql_arena *a, struct sql_node *node,
                                      struct sql_node *parameter)
{
    const unsigned searched = 1U << SQL_NODE_AND | 1U << SQL_NODE_OR | 1U << SQL_NODE_NOT |
                              1U << SQL_NODE_BETWEEN | 1U << SQL_NODE_OPERATOR |
                              1U << SQL_NODE_CAST | 1U << SQL_NODE_CALL;
    if (node == NULL || (searched & 1U << node->kind) == 0) {
        return node;
    }
    if (node->kind == SQL_NODE_CALL && strcmp(node->text, "clock_timestamp") == 0) {
        return parameter;
    }
    struct sql_list args = {0};
    bool has_changed = false;
    for (uint32_t i = 0; i < node->args.count; i++) {
        sql_list_add(a, &args, replace_clock(a, node->args.items[i], parameter));
        has_changed |= args.items[i] != node->args.items[i];
    }
    if (!has_changed) {
        return node;
    }
    struct sql_node *copy = sql_new(a, 1, sizeof *copy);
    *copy = *node;
    copy->args = args;
    return copy;
}

struct sql_node *sql_bind_clock_parameter(const struct sql_changed_table *t, struct sql_node *where)
{
    struct sql_binding *b = t->binding;
    struct sql_arena *a = b->arena;
    size_t own = b->parameter_count;
    char digits[24];
    (void)snprintf(digits, sizeof digits, "%zu", own + 1);
    struct sql_node *replaced = replace_clock(
        a, where,
        sql_make_node(a, SQL_NODE_PARAMETER, sql_string(a, bytes_str(digits)), NULL, NULL));
    if (replaced == where) {
        return NULL;
    }
    enum sql_type *types = sql_new(a, own + 1, sizeof *types);
    for (size_t i = 0; i < own; i++) {
        types[i] = b->parameter_types[i];
    }
    types[own] = SQL_TIMESTAMPTZ;
    b->parameter_types = types;
    b->parameter_count = own + 1;
    if (!sql_sort_conditions(t, replaced).is_of_time) {
        b->parameter_count = own;
        return NULL;
    }
    return replaced;
}

const struct sql_datum *sql_add_clock_parameter(struct sql_execution *x, size_t count)
{
    const struct sql_settings *s = x->context->settings;
    struct sql_datum *all = sql_new(x->arena, count + 1, sizeof *all);
    for (size_t i = 0; i < count; i++) {
        all[i] = x->parameters[i];
    }
    all[count].value = sql_integer(s->io != NULL ? io_wall_us(s->io) * 1000 : s->now);
    return all;
}

/* --- the decision --- */

static const struct sql_query *bind_rows_until(const struct sql_changed_table *t)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_node *time = sql_make_name(a, t->table->columns[0].name);
    enum sql_type *type = sql_new(a, 1, sizeof *type);
    *type = sql_stored_type_of(t->table, table_column_index(0)).type;
    struct sql_list values = {0};
    sql_list_add(a, &values, time);
    struct sql_select *select = sql_select_of(a, values);
    select->from = t->from;
    select->where = sql_make_node(a, SQL_NODE_OPERATOR, "<=", time,
                                  sql_make_node(a, SQL_NODE_PARAMETER, "1", NULL, NULL));
    struct sql_binding own = {.arena = a, .parameter_types = type, .parameter_count = 1};
    return sql_binding_query(&own, select, NULL, 0);
}

const struct sql_purge *sql_bind_purge(const struct sql_changed_table *t,
                                       const struct sql_condition_parts *parts,
                                       const struct sql_query *range)
{
    struct sql_purge *p = sql_new(t->binding->arena, 1, sizeof *p);
    *p = (struct sql_purge){.table = t->table,
                            .range = range,
                            .rows_until = parts->is_prefix ? NULL : bind_rows_until(t),
                            .has_start = parts->starts.count > 0};
    return p;
}

static struct selected_rows find_selected(struct sql_execution *x, const struct sql_purge *p)
{
    struct selected_rows rows = {0};
    struct sql_batch batch;
    struct sql_cursor *cursor = sql_cursor_open(x->context, p->range, x->view, x->parameters);
    while (sql_cursor_next(cursor, &batch)) {
        rows = (struct selected_rows){(uint64_t)batch.columns[0].values[0].integer,
                                      batch.columns[1].values[0].integer,
                                      batch.columns[2].values[0].integer};
    }
    sql_cursor_close(cursor);
    return rows;
}

/* Whether the DELETE spares any row up to the last selected time. If the older rows cannot be read,
 * returns true instead of failing, because the DELETE itself does not need them. */
static bool leaves_older_rows(struct sql_execution *x, const struct sql_purge *p,
                              const struct selected_rows *rows)
{
    struct sql_context *c = x->context;
    const struct sql_datum last = {.value = sql_integer(rows->last)};
    uint64_t count = 0;
    struct sql_batch batch;
    struct sql_cursor *cursor = sql_cursor_open(c, p->rows_until, x->view, &last);
    while (count <= rows->count && sql_cursor_next(cursor, &batch)) {
        count += batch.row_count;
    }
    sql_cursor_close(cursor);
    bool has_failed = sql_failed(c);
    if (has_failed && !sqlstate_is(c->error.state, SQLSTATE_QUERY_CANCELED)) {
        c->error = (struct sql_error){0};
    }
    return has_failed || count > rows->count;
}

static bool is_older_than_an_offset(struct sql_execution *x, const struct table *t, int64_t time)
{
    const struct table *view = NULL;
    for (size_t place = 0; (view = sql_next_view_of(x->context->catalog, t, &place)) != NULL;) {
        if (time < sql_keepable_end(x, t, view)) {
            return true;
        }
    }
    return false;
}

bool sql_begin_purge(struct sql_execution *x, const struct sql_purge *p)
{
    struct selected_rows rows = find_selected(x, p);
    if (sql_failed(x->context) || rows.count == 0) {
        return !p->has_start;
    }
    int64_t first = sql_first_stored_time(p->table, rows.first);
    if (!is_older_than_an_offset(x, p->table, first)) {
        return p->rows_until == NULL;
    }
    if (p->rows_until != NULL && leaves_older_rows(x, p, &rows)) {
        return false;
    }
    sql_keep_old_buckets(x, p->table, first, sql_last_stored_time(p->table, rows.last));
    return true;
}
