/* SPDX-License-Identifier: Apache-2.0 */
/* Selects and sorts the series of a scan, by evaluating SQL expressions over their tags. */
#include "sql/core/sql_guard.h"
#include "sql/executor/scan/scans.h"

struct lister {
    struct sql_operator *op;
    struct sql_list tags; /* the columns that the expressions read */
    bool may_fail;
    struct sql_rows found; /* the sort keys, then the address of the series */
};

/* Whether a call is known never to fail, whatever the values of its varying arguments. */
static bool is_total(const struct sql_expr *e)
{
    static const char *const names[] = {"lower", "upper", "is distinct", "starts_with", "length"};
    bool total = false;
    for (size_t i = 0; i < SQL_COUNT(names); i++) {
        total |= sql_is_call(e, names[i]);
    }
    enum sql_type from = sql_expr_at(e->args, 0)->type;
    bool widens = sql_is_call(e, "cast") && from >= SQL_INT2 && from < e->type && e->modifier < 0 &&
                  e->type <= SQL_FLOAT8;
    bool matches = e->type == SQL_BOOL && (from == SQL_TEXT || from == SQL_VARCHAR) &&
                   e->args.count == 2 && (sql_expr_at(e->args, 1)->traits & SQL_HAS_COLUMN) == 0;
    return total || widens || matches;
}

static void inspect(struct lister *l, struct sql_expr *e)
{
    if ((e->traits & SQL_HAS_COLUMN) == 0) {
        return;
    }
    if (e->kind == SQL_EXPR_COLUMN && sql_expr_find(l->tags, e) == SIZE_MAX) {
        sql_list_add(&l->op->arena, &l->tags, e);
    }
    l->may_fail |= e->kind == SQL_EXPR_SUBQUERY || (e->kind == SQL_EXPR_CALL && !is_total(e));
    for (uint32_t i = 0; i < e->args.count; i++) {
        inspect(l, e->args.items[i]);
    }
}

static void add_batch(struct lister *l, struct sql_reader *r)
{
    struct sql_operator *op = l->op;
    struct sql_list order = op->plan->order;
    for (uint32_t i = 0; i < l->tags.count; i++) {
        const struct sql_expr *tag = l->tags.items[i];
        sql_reader_emit_tag(
            r, tag, sql_info(op->run->program, tag)->source - op->plan->scan.table->column_count);
    }
    struct sql_selection s = sql_eval_conditions(op, op->plan->conditions, r->count);
    struct sql_vector *vectors = sql_take(&op->scratch, (order.count + 1) * sizeof *vectors);
    for (uint32_t i = 0; i < order.count; i++) {
        vectors[i] = sql_eval(op, ((const struct sql_sort_key *)order.items[i])->value, s);
    }
    union sql_value *addresses = sql_take(&op->scratch, s.count * sizeof *addresses);
    for (size_t i = 0; i < s.count; i++) { /* each series has one row */
        size_t row = r->first + (s.rows != NULL ? s.rows[i] : i);
        addresses[i].integer = (intptr_t)r->batch->series[row].series;
    }
    vectors[order.count] = (struct sql_vector){addresses, NULL};
    sql_rows_append(&l->found, vectors, NULL, s.count);
}

static void close_reader(void *reader)
{
    sql_reader_close(reader);
}

static void find(struct lister *l, struct tsdb_query query)
{
    struct sql_operator *op = l->op;
    struct bytes time = bytes_str(op->plan->scan.table->columns[0].name);
    query.columns = &time;
    query.column_count = 1;
    /* If a tag expression can fail, list only series with selected rows, so that no other series
     * fails the statement. Views and history are the exception, because a series without rows may
     * have buckets. */
    query.newest = l->may_fail && op->plan->scan.rollup.view == NULL && !query.reads_history;
    query.series_only = !query.newest;
    if (l->may_fail) { /* includes casts to JSON, for which the label index may help */
        sql_narrow_by_labels(op, &query);
    }
    struct sql_reader reader;
    sql_reader_open(&reader, op, &query);
    struct sql_undo undo = {.release = close_reader, .object = &reader};
    sql_undo_push(&undo);
    while (sql_reader_next(&reader) > 0 && !sql_failed(op->run->context)) {
        add_batch(l, &reader);
        sql_arena_reset(&op->scratch);
    }
    sql_undo_pop(&undo);
    sql_reader_close(&reader);
}

static struct sql_series_list arrange(struct lister *l)
{
    struct sql_operator *op = l->op;
    size_t count = sql_failed(op->run->context) ? 0 : l->found.count;
    struct sql_series_list list = {sql_take(&op->arena, count * sizeof(void *)), count,
                                   sql_new(&op->arena, count, sizeof *list.starts)};
    struct sql_ordering ordering = {.rows = &l->found, .keys = op->plan->order};
    uint32_t *order = sql_take(&op->scratch, count * sizeof *order);
    for (uint32_t i = 0; i < count; i++) {
        order[i] = i;
    }
    if (ordering.keys.count > 0) {
        sql_sort_rows(&ordering, order, count);
    }
    ordering.keys.count = op->plan->scan.leading_keys;
    for (size_t i = 0; i < count; i++) {
        int64_t address = l->found.columns[l->found.width - 1].values[order[i]].integer;
        list.series[i] = (const struct series *)(intptr_t)address;
        list.starts[i] = i > 0 && sql_compare_rows(&ordering, order[i - 1], order[i]) != 0;
    }
    return list;
}

struct sql_series_list sql_list_series(struct sql_operator *op, const struct tsdb_query *query)
{
    struct lister l = {.op = op};
    struct sql_expr address = {.type = SQL_INT8};
    struct sql_list stored = {0};
    sql_add_key_values(&op->scratch, &stored, op->plan->order);
    for (uint32_t i = 0; i < stored.count; i++) {
        inspect(&l, stored.items[i]);
    }
    for (uint32_t i = 0; i < op->plan->conditions.count; i++) {
        inspect(&l, op->plan->conditions.items[i]);
    }
    sql_list_add(&op->scratch, &stored, &address);
    sql_rows_init_for(op, &l.found, stored);
    find(&l, *query);
    struct sql_series_list list = arrange(&l);
    sql_rows_deinit(&l.found);
    return list;
}
