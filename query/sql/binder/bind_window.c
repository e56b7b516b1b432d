/* SPDX-License-Identifier: Apache-2.0 */
/* Binds the windows of calls, and plans their evaluation. */
#include "sql/binder/binder.h"

/* Limit on window sorts: each sort copies all columns, so the work grows quadratically. */
enum { SORTS_MAX = 100 };

/* A window with what it inherits from the first 'visible' windows of the WINDOW clause. */
static struct sql_window complete(struct sql_binder *b, const struct sql_select *select,
                                  const struct sql_window *window, uint32_t visible)
{
    struct sql_window w = *window;
    uint32_t index = 0;
    if (w.base == NULL) {
        return w;
    }
    while (index < visible &&
           strcmp(((const struct sql_window *)select->windows.items[index])->name, w.base) != 0) {
        index++;
    }
    if (index == visible) {
        sql_fail_at(b->context, w.position, SQLSTATE_UNDEFINED_OBJECT,
                    "window \"%s\" does not exist", w.base);
        return w;
    }
    struct sql_window base = complete(b, select, select->windows.items[index], index);
    if (w.partition.count == 0 && w.order.count == 0 && !w.has_frame) {
        return base;
    }
    if (w.partition.count > 0 || (w.order.count > 0 && base.order.count > 0) || base.has_frame) {
        sql_fail_at(b->context, w.position, SQLSTATE_WINDOWING_ERROR,
                    "cannot override a clause of window \"%s\"", w.base);
    }
    w.partition = base.partition;
    w.order = w.order.count > 0 ? w.order : base.order;
    return w;
}

/* In RANGE mode an edge is where the key reaches the current key plus or minus the offset. */
static void bind_range_offset(struct sql_binder *b, struct sql_plan_call *call, size_t edge,
                              uint32_t position)
{
    if (call->order.count != 1) {
        sql_fail_at(b->context, position, SQLSTATE_WINDOWING_ERROR,
                    "RANGE with an offset requires exactly one ORDER BY column");
        return;
    }
    struct sql_sort_key *key = call->order.items[0];
    enum sql_type type = key->value->type;
    bool is_time = type >= SQL_DATE && type <= SQL_INTERVAL;
    if (sql_type_is_integer(type)) {
        type = SQL_INT8;
    }
    if (type == SQL_FLOAT4) {
        type = SQL_FLOAT8;
    }
    enum sql_type offset_type = is_time ? SQL_INTERVAL : type;
    if ((!is_time && (type < SQL_INT8 || type > SQL_FLOAT8)) ||
        sql_cast_level(call->offsets[edge]->type, offset_type) != SQL_CAST_IMPLICIT) {
        sql_fail_at(b->context, position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "RANGE with an offset of type %s is not supported for a column of type %s",
                    sql_type_name(call->offsets[edge]->type), sql_type_name(key->value->type));
    }
    call->offsets[edge] = sql_coerce(b, call->offsets[edge], offset_type, SQL_CAST_IMPLICIT);
    if (type == SQL_INT8 || type == SQL_FLOAT8 || type == SQL_TIME) {
        return; /* for these types the executor adds the offset itself */
    }
    if (type == SQL_DATE) {
        key->value = sql_coerce(b, key->value, SQL_TIMESTAMP, SQL_CAST_IMPLICIT);
    }
    bool subtract = (call->frame.edges[edge] == SQL_EDGE_PRECEDING) != key->descending;
    call->bounds[edge] =
        sql_bind_operator(b, subtract ? "-" : "+", key->value, call->offsets[edge], position);
}

void sql_bind_window(struct sql_binder *b, struct sql_scope *scope, const struct sql_window *window,
                     struct sql_plan_call *call)
{
    const struct sql_select *select = scope->block->select;
    if ((scope->block->allowed & SQL_HAS_WINDOW) == 0) {
        return;
    }
    struct sql_window w = complete(b, select, window, select->windows.count);
    /* A named window must not bind itself again through a call in its own clauses. */
    const char *clause = scope->block->clause;
    scope->block->allowed &= ~(unsigned)SQL_HAS_WINDOW;
    scope->block->clause = "window definitions";
    call->partition = sql_bind_list(b, scope, w.partition);
    call->order = sql_bind_order(b, scope, w.order);
    scope->block->allowed |= SQL_HAS_WINDOW;
    scope->block->clause = clause;
    for (uint32_t i = 0; i < call->partition.count; i++) {
        call->partition.items[i] = sql_settle(b, call->partition.items[i]);
    }
    call->frame =
        w.has_frame ? w.frame : (struct sql_frame){.edges = {SQL_EDGE_FIRST, SQL_EDGE_CURRENT}};
    if (call->frame.unit == SQL_FRAME_GROUPS && w.order.count == 0) {
        sql_fail_at(b->context, w.position, SQLSTATE_WINDOWING_ERROR,
                    "GROUPS mode requires an ORDER BY clause");
    }
    for (size_t edge = 0; edge < 2; edge++) {
        if (w.offsets[edge] == NULL) {
            continue;
        }
        uint32_t position = w.offsets[edge]->position;
        call->offsets[edge] = sql_bind_clause(b, scope, w.offsets[edge], "a window frame");
        if ((call->offsets[edge]->traits & SQL_HAS_COLUMN) != 0) {
            sql_fail_at(b->context, position, SQLSTATE_INVALID_COLUMN_REFERENCE,
                        "the offset of a window frame must not contain columns");
        }
        if (call->frame.unit == SQL_FRAME_RANGE) {
            bind_range_offset(b, call, edge, position);
        } else {
            call->offsets[edge] = sql_require(b, call->offsets[edge], SQL_INT8, "ROWS");
        }
    }
}

static bool same_window(const struct sql_plan_call *a, const struct sql_plan_call *b)
{
    for (uint32_t i = 0; i < a->partition.count && i < b->partition.count; i++) {
        if (!sql_expr_equal(a->partition.items[i], b->partition.items[i])) {
            return false;
        }
    }
    return a->partition.count == b->partition.count && sql_orders_equal(a->order, b->order);
}

struct sql_plan *sql_plan_partition_sort(struct sql_binder *b, struct sql_plan *input,
                                         struct sql_list partition, struct sql_list order)
{
    if (partition.count + order.count == 0) {
        return input;
    }
    struct sql_plan *sort = sql_plan_new(b->program, SQL_PLAN_SORT, input, NULL);
    for (uint32_t i = 0; i < partition.count; i++) {
        struct sql_sort_key *key = sql_new(b->arena, 1, sizeof *key);
        key->value = partition.items[i];
        sql_list_add(b->arena, &sort->order, key);
    }
    sql_list_extend(b->arena, &sort->order, order);
    return sort;
}

struct sql_plan *sql_plan_windows(struct sql_binder *b, struct sql_plan *input,
                                  struct sql_list calls)
{
    bool *planned = sql_new(b->arena, calls.count, sizeof *planned);
    size_t sorts = 0;
    for (uint32_t i = 0; i < calls.count && !sql_failed(b->context); i++) {
        if (planned[i]) {
            continue;
        }
        const struct sql_plan_call *first = calls.items[i];
        if (++sorts > SORTS_MAX) {
            sql_fail_at(b->context, first->call->position, SQLSTATE_STATEMENT_TOO_COMPLEX,
                        "a query may have at most %d windows with different partitions or orders",
                        SORTS_MAX);
        }
        input = sql_plan_partition_sort(b, input, first->partition, first->order);
        input = sql_plan_new(b->program, SQL_PLAN_WINDOW, input, NULL);
        for (uint32_t j = i; j < calls.count; j++) {
            struct sql_plan_call *call = calls.items[j];
            if (!planned[j] && same_window(first, call)) {
                planned[j] = true;
                sql_list_add(b->arena, &input->calls, call);
                sql_list_extend(b->arena, &input->columns, call->results);
            }
        }
    }
    return input;
}
