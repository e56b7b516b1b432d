/* SPDX-License-Identifier: Apache-2.0 */
/* DELETE by time and tags.
 *
 * The selected rows are those of a set of series in a set of times. One query finds the series, the
 * number of rows, and their first and last time. Conditions such as ts IN (...) leave gaps in that
 * range, and a second query finds them. Each range becomes one delete step. A step never reaches
 * beyond the rows that the statement has seen, so it spares rows that others append meanwhile. */
#include "sql/access/sql_rights.h"
#include "sql/changes/row_changes.h"

struct deletion_tree {
    struct sql_from *from;
    struct sql_node *where;
};

enum { COUNT_COLUMN, FIRST_COLUMN, LAST_COLUMN, KEY_COLUMNS };

struct delete_plan {
    const struct table *table;
    bool all_series;
    const struct sql_query *series; /* the columns above, for each series or for all */
    const struct sql_query *times;  /* time, whether it is selected; NULL: there are no gaps */
};

static void *parse_delete(struct sql_parser *p)
{
    struct deletion_tree *d = sql_new(p->arena, 1, sizeof *d);
    sql_expect(p, "from");
    d->from = sql_parse_changed_table(p);
    d->where = sql_parse_change_condition(p);
    return d;
}

static const struct sql_query *bind_series(const struct sql_changed_table *t,
                                           struct sql_node *where, bool all_series)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_node *time = sql_make_name(a, t->table->columns[0].name);
    struct sql_list values = {0};
    struct sql_list keys = {0};
    sql_list_add(a, &values, sql_make_count(a));
    sql_list_add(a, &values, sql_make_node(a, SQL_NODE_CALL, "min", time, NULL));
    sql_list_add(a, &values, sql_make_node(a, SQL_NODE_CALL, "max", time, NULL));
    if (!all_series) {
        sql_add_tag_names(a, t->table, true, &keys);
    }
    sql_list_extend(a, &values, keys);
    struct sql_select *select = sql_select_of(a, values);
    select->from = t->from;
    select->where = where;
    select->group = keys;
    return sql_binding_query(t->binding, select, NULL, 0);
}

static const struct sql_query *bind_times(const struct sql_changed_table *t,
                                          struct sql_conditions conditions)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list values = {0};
    sql_list_add(a, &values, sql_make_name(a, t->table->columns[0].name));
    sql_list_add(a, &values, sql_make_and(a, conditions.on_time));
    struct sql_select *select = sql_select_of(a, values);
    struct sql_order *order = sql_new(a, 1, sizeof *order);
    order->value = sql_make_node(a, SQL_NODE_NUMBER, "1", NULL, NULL);
    sql_list_add(a, &select->order, order);
    sql_list_extend(a, &conditions.on_tags, conditions.ranges);
    select->from = t->from;
    select->where = sql_make_and(a, conditions.on_tags);
    return sql_binding_query(t->binding, select, NULL, 0);
}

static void bind_delete(struct sql_binding *b)
{
    const struct deletion_tree *d = b->tree;
    struct sql_context *c = b->arena->context;
    struct sql_targets targets;
    if (!sql_targets_bind(b->arena, d->from->table, (struct sql_list){0}, &targets)) {
        return;
    }
    sql_allow_own_scan(c, d->from->table, d->where, (struct sql_list){0});
    struct sql_changed_table t = {b, targets.table, d->from};
    struct delete_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    *plan = (struct delete_plan){t.table, true, bind_series(&t, d->where, true), NULL};
    b->plan = plan;
    if (plan->series == NULL) {
        return;
    }
    struct sql_conditions conditions = sql_split_conditions(&t, d->where);
    if (conditions.other != NULL) {
        sql_fail_at(c, conditions.other->position, "0A000",
                    "DELETE supports only conditions on the time and on tags, joined by AND");
        sql_hint(c, "Each condition must read either the time or tags, and no other column or "
                    "volatile function. Use one DELETE for each alternative.");
        return;
    }
    if (conditions.on_tags.count > 0) {
        plan->all_series = false;
        plan->series = bind_series(&t, d->where, false);
    }
    if (conditions.on_time.count > 0) {
        plan->times = bind_times(&t, conditions);
    }
}

/* The rows that were found. Times are those of SQL. */
struct selection {
    struct buf keys;
    int64_t first;
    int64_t last;
};

static void find_series(struct sql_execution *x, struct selection *s)
{
    const struct delete_plan *plan = x->plan;
    struct sql_tag_encoder tags;
    sql_tag_encoder_init(&tags, x->arena, plan->table);
    struct sql_cursor *cursor = sql_cursor_open(x->context, plan->series, x->view, x->parameters);
    struct sql_batch batch;
    while (sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            if (batch.columns[COUNT_COLUMN].values[row].integer == 0) {
                continue;
            }
            int64_t first = batch.columns[FIRST_COLUMN].values[row].integer;
            int64_t last = batch.columns[LAST_COLUMN].values[row].integer;
            x->row_count += (uint64_t)batch.columns[COUNT_COLUMN].values[row].integer;
            s->first = first < s->first ? first : s->first;
            s->last = last > s->last ? last : s->last;
            if (!plan->all_series) {
                transaction_put_key(&s->keys,
                                    sql_tag_encoder_key(&tags, batch.columns + KEY_COLUMNS, row));
            }
        }
    }
    sql_cursor_close(cursor);
    sql_tag_encoder_deinit(&tags);
}

static void delete_range(struct sql_execution *x, const struct selection *s)
{
    const struct delete_plan *plan = x->plan;
    struct series_change change = {.all_series = plan->all_series,
                                   .first = sql_first_stored_time(plan->table, s->first),
                                   .last = sql_last_stored_time(plan->table, s->last)};
    struct buf body = {0};
    buf_put_bytes(&body, buf_bytes(&s->keys));
    (void)sql_transaction_change(x->transaction, x->context, plan->table, STEP_DELETE, change,
                                 &body);
}

/* A range ends before each row that the conditions reject. */
static void delete_ranges(struct sql_execution *x, struct selection *s)
{
    const struct delete_plan *plan = x->plan;
    struct sql_cursor *cursor = sql_cursor_open(x->context, plan->times, x->view, x->parameters);
    struct sql_batch batch;
    int64_t end = s->last;
    int64_t time = INT64_MIN;
    bool open = false;
    while (time <= end && sql_cursor_next(cursor, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            struct sql_datum holds = sql_datum_at(batch.columns[1], row);
            bool selected = !holds.null && holds.value.integer != 0;
            time = batch.columns[0].values[row].integer;
            if (selected) {
                s->first = open ? s->first : time;
                s->last = time;
            } else if (open) {
                delete_range(x, s);
            }
            open = selected;
        }
    }
    sql_cursor_close(cursor);
    if (open) {
        delete_range(x, s);
    }
}

static void run_delete(struct sql_execution *x)
{
    const struct delete_plan *plan = x->plan;
    struct selection s = {.first = INT64_MAX, .last = INT64_MIN};
    find_series(x, &s);
    if (x->row_count > 0 && !sql_failed(x->context)) {
        if (plan->times != NULL) {
            delete_ranges(x, &s);
        } else {
            delete_range(x, &s);
        }
    }
    buf_deinit(&s.keys);
}

static const struct sql_statement_kind kinds[] = {
    {"delete", "DELETE", SQL_STATEMENT_COUNTS | SQL_STATEMENT_WRITES, parse_delete, bind_delete,
     run_delete},
};
const struct sql_statement_set sql_delete_statements = {kinds, SQL_COUNT(kinds)};
