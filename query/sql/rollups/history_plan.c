/* SPDX-License-Identifier: Apache-2.0 */
/* Plans LOAD FROZEN: matches the columns of the loaded relation (the history) to the aggregates
 * that the view stores, and generates the query that reads them. Columns are matched by the view's
 * column names. A stored value that the view does not show has a derived name, such as
 * count_price. */
#include "sql/binder/binder.h"
#include "sql/catalog/sql_stored_type.h"
#include "sql/core/sql_guard.h"
#include "sql/core/sql_strings.h"
#include "sql/parser/sql_print.h"
#include "sql/rollups/history.h"
#include "sql/states/state_views.h"
#include "sql/types/sql_text.h"
#include "tsdb/catalog/catalog.h"

struct planner {
    struct sql_arena *arena;
    struct sql_context *context;
    const struct table *view;
    struct sql_table_name name;
    struct history_plan *plan;
    struct sql_program program;
    struct sql_result result; /* the view's bound query */
    const struct sql_plan *aggregation;
    struct sql_table_groups query;
    const char *from;
    /* A bound query on the history, used only to list its columns. */
    const struct sql_query *history;
    struct sql_list values;  /* texts of the select list */
    struct sql_list lacking; /* names of required columns that the history lacks */
};

static void refuse(const struct planner *n, const char *reason, const char *hint)
{
    sql_fail(n->context, SQLSTATE_FEATURE_NOT_SUPPORTED, "cannot load buckets into \"%s\": %s",
             n->view->name, reason);
    sql_hint(n->context, "%s", hint);
}

/* --- columns --- */

static const char *quoted(const struct planner *n, const char *name)
{
    struct buf text = {0};
    sql_quote_name(bytes_str(name), &text);
    return sql_keep_buf(n->arena, &text);
}

/* Returns the name under which the view outputs 'column' of its aggregation, or NULL. */
static const char *shown_name(struct planner *n, const struct sql_expr *column)
{
    for (uint32_t i = 0; i < n->result.columns.count; i++) {
        struct sql_expr *e = n->result.columns.items[i];
        for (const struct sql_plan *plan = n->result.plan; e != NULL && plan != n->aggregation;
             plan = plan->left) {
            if (plan->kind == SQL_PLAN_PROJECT) {
                e = sql_substitute(&n->program, e, plan->defined, plan->values);
            }
        }
        if (e != NULL && sql_expr_equal(e, column)) {
            return sql_info(&n->program, n->result.columns.items[i])->name;
        }
    }
    return NULL;
}

/* Returns the quoted name of a history column, or NULL if there is no such column. */
static const char *find_column(const struct planner *n, const char *name)
{
    for (size_t i = 0; i < n->history->column_count; i++) {
        if (strcmp(n->history->columns[i].name, name) == 0) {
            return quoted(n, name);
        }
    }
    return NULL;
}

static const char *need_column(struct planner *n, const char *name)
{
    const char *text = find_column(n, name);
    if (text == NULL && !sql_names_have(n->lacking, name)) {
        sql_names_add(n->arena, &n->lacking, name);
    }
    return text != NULL ? text : "NULL";
}

/* Adds 'text', cast to 'type', to the select list and returns its index. */
static size_t add_value(struct planner *n, const char *text, enum sql_type type)
{
    struct buf item = {0};
    buf_printf(&item, "(%s)::", text);
    sql_print_type(type, -1, &item);
    sql_names_add(n->arena, &n->values, sql_keep_buf(n->arena, &item));
    return n->values.count - 1;
}

/* Returns the column name for the aggregate 'function' over the same rows as 'call'. 'arguments' is
 * a bit mask of the call's arguments to use. */
static const char *name_of_part(struct planner *n, const struct sql_plan_call *call,
                                const char *function, unsigned arguments)
{
    struct sql_list args = {0};
    for (uint32_t i = 0; i < call->call->args.count; i++) {
        if ((arguments & 1U << i) != 0) {
            sql_list_add(n->arena, &args, call->call->args.items[i]);
        }
    }
    size_t number = 0;
    for (uint32_t i = 0; i < n->query.calls.count; i++) {
        const struct sql_plan_call *other = n->query.calls.items[i];
        bool is_same = sql_is_call(other->call, function) &&
                       other->call->args.count == args.count &&
                       (other->filter == NULL || call->filter == NULL
                            ? other->filter == call->filter
                            : sql_expr_equal(other->filter, call->filter));
        for (uint32_t k = 0; is_same && k < args.count; k++) {
            is_same = sql_expr_equal(other->call->args.items[k], args.items[k]);
        }
        const char *name = is_same ? shown_name(n, other->results.items[0]) : NULL;
        if (name != NULL) {
            return name;
        }
        number = other == call ? i + 1 : number;
    }
    if (call->filter == NULL && args.count == 0) {
        return sql_printf(n->arena, "%s_rows", function);
    }
    if (call->filter == NULL && args.count == 1 && sql_expr_at(args, 0)->kind == SQL_EXPR_COLUMN) {
        return sql_printf(n->arena, "%s_%.48s", function,
                          sql_info(&n->program, args.items[0])->name);
    }
    return sql_printf(n->arena, "%s_%zu", function, number);
}

static const char *need_result(struct planner *n, const struct sql_plan_call *call)
{
    return need_column(n, name_of_part(n, call, call->call->function->name, UINT32_MAX));
}

/* --- keys --- */

static void add_key(struct planner *n, size_t index)
{
    const char *name = shown_name(n, n->aggregation->defined.items[index]);
    if (name == NULL) {
        refuse(n, "it does not show all that it groups by",
               "Put each item of GROUP BY into the select list.");
    } else {
        (void)add_value(n, need_column(n, name), sql_expr_at(n->query.keys, index)->type);
    }
}

/* Adds the tags that the view groups by. All other tags of a loaded bucket's series are null. */
static void add_tags(struct planner *n, struct sql_list conditions)
{
    const struct table *t = n->query.scan->scan.table;
    struct sql_list tags = {0};
    size_t primary_count = 0;
    bool has_others = false;
    n->plan->tag_places = sql_new(n->arena, t->tag_count, sizeof(size_t));
    for (size_t i = 0; i < t->tag_count; i++) {
        struct sql_expr *tag = n->query.scan->defined.items[t->column_count + i];
        size_t index = sql_expr_find(n->query.keys, tag);
        primary_count += t->tags[i].primary && index == SIZE_MAX ? 1 : 0;
        if (index != SIZE_MAX) {
            has_others |= !t->tags[i].primary;
            n->plan->tag_places[n->plan->tag_count++] = i;
            sql_list_add(n->arena, &tags, tag);
            add_key(n, index);
        }
    }
    sql_list_extend(n->arena, &conditions, n->query.keys);
    bool is_known = !has_others || primary_count == 0;
    for (uint32_t i = 0; i < conditions.count; i++) {
        is_known &= !sql_reads_only_tags(&n->program, n->query.scan, conditions.items[i]) ||
                    sql_reads_only(conditions.items[i], tags);
    }
    if (!is_known) {
        refuse(n, "its groups do not tell the series that it reads",
               "Group by the tags that its query reads. With a tag that is not primary, group by "
               "all primary tags too.");
    }
}

/* --- views that store SQL aggregate states --- */

static void add_state(struct planner *n, const struct sql_plan_call *call,
                      struct history_source *out)
{
    struct sql_state_call state = sql_state_call_of(call);
    struct sql_state_part parts[SQL_STATE_PARTS_MAX];
    size_t count = sql_state_parts(&state, parts);
    if (count == 0) {
        refuse(
            n,
            sql_printf(n->arena, "no finished values determine the state of %s()",
                       state.function->name),
            "Keep that column of the history in a table, or leave the aggregate out of the view.");
        return;
    }
    *out = (struct history_source){sql_state_function(n->arena, &state, SQL_STATE_RESTORE),
                                   n->values.count, HISTORY_ABSENT};
    for (size_t i = 0; i < count; i++) {
        const char *name = name_of_part(
            n, call, parts[i].function != NULL ? parts[i].function : state.function->name,
            parts[i].arguments);
        /* If the history lacks the time of the row that first() or last() chose, use the start of
         * the bucket. */
        bool is_time = i > 0 && parts[i].arguments == 2 &&
                       sql_expr_equal(call->call->args.items[1], n->query.scan->defined.items[0]);
        (void)add_value(n,
                        is_time && find_column(n, name) == NULL ? sql_name_at(n->values, 0)
                                                                : need_column(n, name),
                        parts[i].type);
    }
}

static void add_states(struct planner *n)
{
    struct sql_layout l;
    struct history_plan *plan = n->plan;
    if (!sql_stored_layout(&n->program, n->view, &n->query, &l)) {
        return;
    }
    add_tags(n, l.tag_conditions);
    for (; plan->key_count < l.stored.keys.count; plan->key_count++) {
        add_key(n, sql_expr_find(n->query.keys, l.stored.keys.items[plan->key_count]));
    }
    plan->source_count = l.stored.calls.count;
    plan->sources = sql_new(n->arena, plan->source_count, sizeof *plan->sources);
    const struct sql_plan_call *rows = l.stored.calls.items[0];
    struct sql_state_call state = sql_state_call_of(rows);
    const char *known = sql_find_state(n->query.calls, rows) != SIZE_MAX
                            ? need_result(n, rows)
                            : find_column(n, "count_rows");
    plan->row_count = add_value(n, known != NULL ? known : "1", SQL_INT8);
    plan->sources[0] = (struct history_source){
        sql_state_function(n->arena, &state, SQL_STATE_RESTORE), plan->row_count, HISTORY_ABSENT};
    for (uint32_t i = 1; i < l.stored.calls.count; i++) {
        add_state(n, l.stored.calls.items[i], &plan->sources[i]);
    }
}

/* --- views that the storage engine computes --- */

/* Returns the view's aggregate over table column 'place' whose name is in 'functions', a list such
 * as ",count,". Returns NULL if there is none. */
static const struct sql_plan_call *find_call(const struct planner *n, size_t place,
                                             const char *functions)
{
    for (uint32_t i = 0; i < n->query.calls.count; i++) {
        const struct sql_plan_call *call = n->query.calls.items[i];
        const struct sql_expr *e = call->call;
        const struct sql_expr *column = e->args.count > 0 ? e->args.items[0] : NULL;
        size_t own = column != NULL && column->kind == SQL_EXPR_COLUMN
                         ? sql_info(&n->program, column)->source
                         : 0;
        if (own == place &&
            strstr(functions, sql_printf(n->arena, ",%s,", e->function->name)) != NULL) {
            return call;
        }
    }
    return NULL;
}

/* Returns the history column that counts the values of table column 'place', or NULL if the view
 * needs no such count. */
static const char *count_of(struct planner *n, size_t place)
{
    const struct sql_plan_call *call = find_call(n, place, ",count,");
    if (call == NULL && n->query.scan->scan.table->columns[place].not_null) {
        call = find_call(n, 0, ",count,");
    }
    if (call != NULL) {
        return need_result(n, call);
    }
    call = find_call(n, place, ",avg,");
    return call != NULL ? need_column(n, name_of_part(n, call, "count", 1)) : NULL;
}

static size_t add_sum(struct planner *n, size_t place, const char *count)
{
    struct sql_stored_type type =
        sql_stored_type_of(n->query.scan->scan.table, table_column_index(place));
    const struct sql_plan_call *sum = find_call(n, place, ",sum,");
    const char *name = value_is_real(type.stored) ? "float8" : "numeric";
    const char *text = sum != NULL
                           ? sql_printf(n->arena, "%s::%s", need_result(n, sum), name)
                           : sql_printf(n->arena, "%s::%s * %s::int8",
                                        need_result(n, find_call(n, place, ",avg,")), name, count);
    if (value_is_real(type.stored)) {
        return add_value(n, text, SQL_FLOAT8);
    }
    int32_t scale = sql_stored_scale(&type);
    return add_value(n, sql_printf(n->arena, "%s * 1e%d", text, scale > 0 ? scale : 0),
                     SQL_NUMERIC);
}

static struct history_source add_measure(struct planner *n, const struct rollup_measure *m)
{
    static const char *const functions[][2] = {[MEASURE_MIN] = {",min,bool_and,every,"},
                                               [MEASURE_MAX] = {",max,bool_or,"},
                                               [MEASURE_FIRST] = {",first value,", ",first,"},
                                               [MEASURE_LAST] = {",last value,", ",last,"}};
    size_t place = table_place_of_id(n->query.scan->scan.table, m->column_id);
    const char *count = m->function <= MEASURE_MAX ? count_of(n, place) : NULL;
    struct history_source s = {NULL, HISTORY_ABSENT,
                               count != NULL ? add_value(n, count, SQL_INT8) : HISTORY_ABSENT};
    if (m->function == MEASURE_SUM) {
        s.value = add_sum(n, place, count);
    } else if (m->function != MEASURE_COUNT) {
        const struct sql_plan_call *call =
            find_call(n, place, functions[m->function][m->with_nulls ? 1 : 0]);
        s.value =
            add_value(n, need_result(n, call), sql_expr_at(n->query.scan->defined, place)->type);
    }
    return s;
}

static void add_measures(struct planner *n)
{
    const struct rollup_definition *d = &n->view->declared.rollup;
    const struct table *t = n->query.scan->scan.table;
    struct history_plan *plan = n->plan;
    add_tags(n, n->query.conditions);
    const struct sql_plan_call *rows = find_call(n, 0, ",count,");
    for (uint32_t i = 0; i < n->query.calls.count; i++) {
        const struct sql_plan_call *call = n->query.calls.items[i];
        const struct sql_expr *first =
            call->call->args.count > 0 ? call->call->args.items[0] : NULL;
        if (call->filter != NULL ||
            (first != NULL && (first->kind == SQL_EXPR_COLUMN
                                   ? sql_reads_only_tags(&n->program, n->query.scan, first)
                                   : !sql_is_call(call->call, "count")))) {
            refuse(n, "it has FILTER, or an aggregate that is not of a column",
                   "Create the view WITH (computed_by = 'sql').");
            return;
        }
    }
    for (size_t place = 1; rows == NULL && place < t->column_count; place++) {
        rows = t->columns[place].not_null ? find_call(n, place, ",count,") : NULL;
    }
    plan->row_count = rows != NULL ? add_value(n, need_result(n, rows), SQL_INT8) : HISTORY_ABSENT;
    plan->source_count = d->measure_count;
    plan->sources = sql_new(n->arena, plan->source_count, sizeof *plan->sources);
    for (size_t i = 0; i < d->measure_count; i++) {
        plan->sources[i] = add_measure(n, &d->measures[i]);
    }
}

/* --- the complete plan --- */

static const struct sql_query *bind_text(const struct planner *n, const char *text)
{
    struct sql_list statements = {0};
    const struct sql_query *query = sql_parse(n->arena, bytes_str(text), &statements)
                                        ? sql_bind(n->arena, statements.items[0], NULL)
                                        : NULL;
    /* The position refers to generated text that the user never sees. */
    n->context->error.position = 0;
    return query;
}

static const char *joined(const struct planner *n, struct sql_list texts)
{
    struct buf text = {0};
    for (uint32_t i = 0; i < texts.count; i++) {
        buf_printf(&text, "%s%s", i > 0 ? ", " : "", sql_name_at(texts, i));
    }
    return sql_keep_buf(n->arena, &text);
}

static bool bind_both(struct planner *n)
{
    const struct sql_select top = {0};
    struct sql_binder b = {
        .context = n->context, .arena = n->arena, .program = &n->program, .top = &top};
    const char *qualifier = n->name.database != NULL ? n->name.database : n->name.schema;
    n->from = sql_printf(n->arena, "%s%s%s", qualifier != NULL ? quoted(n, qualifier) : "",
                         qualifier != NULL ? "." : "", quoted(n, n->name.name));
    n->history = bind_text(n, sql_printf(n->arena, "TABLE %s", n->from));
    if (n->history == NULL) {
        return false;
    }
    n->result = sql_bind_view(&b, n->view, 0);
    n->aggregation = n->result.plan;
    while (n->aggregation != NULL && n->aggregation->kind != SQL_PLAN_AGGREGATE) {
        n->aggregation = n->aggregation->left;
    }
    if (n->view->declared.rollup.parent_id != 0) {
        refuse(n, "it is stacked on another view",
               "Load the history into the lowest view, or define this one on the table.");
    }
    return !sql_failed(n->context) && n->aggregation != NULL &&
           sql_table_groups_of(&n->program, n->aggregation, &n->query);
}

static void make_plan(void *argument)
{
    struct planner *n = argument;
    struct history_plan *plan = n->plan;
    if (!bind_both(n)) {
        return;
    }
    for (uint32_t i = 0; i < n->query.keys.count && n->values.count == 0; i++) {
        if (sql_is_bucket_of_time(&n->program, n->query.scan, n->query.keys.items[i])) {
            add_key(n, i);
        }
    }
    if (!sql_failed(n->context)) {
        (rollup_has_states(&n->view->declared.rollup) ? add_states : add_measures)(n);
    }
    if (n->lacking.count > 0) {
        sql_fail(n->context, SQLSTATE_UNDEFINED_COLUMN,
                 "cannot load buckets into \"%s\": add these columns to \"%s\": %.200s",
                 n->view->name, n->name.name, joined(n, n->lacking));
        sql_hint(n->context,
                 "A column has the name that it has in the view. count_x is count(x) of the same "
                 "rows, and count_2 is that for the view's second aggregate.");
    }
    struct sql_list order = {0};
    for (size_t i = 0; i <= plan->tag_count + plan->key_count; i++) {
        size_t column = i < plan->tag_count ? i + 1 : (i == plan->tag_count ? 0 : i);
        sql_names_add(n->arena, &order, sql_printf(n->arena, "%zu", column + 1));
    }
    if (!sql_failed(n->context)) {
        plan->query = bind_text(n, sql_printf(n->arena, "SELECT %s FROM %s ORDER BY %s",
                                              joined(n, n->values), n->from, joined(n, order)));
    }
}

bool history_plan_make(struct sql_arena *a, const struct table *view, struct sql_table_name history,
                       struct history_plan *out)
{
    struct planner n = {.arena = a,
                        .context = a->context,
                        .view = view,
                        .name = history,
                        .plan = out,
                        .program = {.arena = a}};
    *out = (struct history_plan){0};
    return sql_guard_run(a->context, make_plan, &n) && !sql_failed(a->context);
}
