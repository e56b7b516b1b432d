/* SPDX-License-Identifier: Apache-2.0 */
/* EXPLAIN: prints a plan as an indented tree, in the layout of PostgreSQL, or as JSON with
 * its keys. A detail of a node is a line of the tree, and a key with a string in JSON. */
#include <inttypes.h>

#include "base/text/json_text.h"
#include "sql/catalog/sql_class.h"
#include "sql/executor/executor.h"
#include "sql/executor/explain_costs.h"
#include "sql/planner/joins/range_bounds.h"
#include "tsdb/query/query.h"

struct printer {
    struct sql_run *run;
    struct sql_rows *lines;
    struct buf line;
    const char *label; /* label of the detail in 'line', or NULL */
    bool is_json;
    struct buf json;
    size_t input_count;         /* inputs of the current node printed so far */
    int indent;                 /* indentation of the current node's details */
    struct sql_list subqueries; /* subqueries already printed */
};

static void print_plan(struct printer *p, const struct sql_plan *plan, int indent,
                       const char *relationship);

/* Writes a comma and the next JSON key of the current node. */
static struct buf *put_key(struct printer *p, const char *key)
{
    buf_printf(&p->json, ",\n%*s\"%s\": ", p->indent, "", key);
    return &p->json;
}

static void end_line(struct printer *p)
{
    struct bytes text = buf_bytes(&p->line);
    if (p->is_json) {
        json_text_put(put_key(p, p->label), text);
    } else {
        sql_rows_add(p->lines, &(struct sql_datum){.value.text = &text});
    }
    p->label = NULL;
    buf_reset(&p->line);
}

/* Starts the line of a detail, or continues it after a separator. */
static struct buf *next_item(struct printer *p, const char *label, const char *separator)
{
    if (p->label != NULL) {
        buf_printf(&p->line, "%s", separator);
    } else if (!p->is_json) {
        buf_printf(&p->line, "%*s%s: ", p->indent, "", label);
    }
    p->label = label;
    return &p->line;
}

static void end_items(struct printer *p)
{
    if (p->label != NULL) {
        end_line(p);
    }
}

static void print_list(struct printer *p, const char *label, struct sql_list list,
                       const char *separator)
{
    for (uint32_t i = 0; i < list.count; i++) {
        sql_print_expression(p->run, list.items[i], next_item(p, label, separator));
    }
    end_items(p);
}

static void print_value(struct printer *p, const char *label, void *e)
{
    print_list(p, label, (struct sql_list){&e, e != NULL ? 1 : 0, 1}, "");
}

/* If 'value' is an unnamed column of the projection 'input', returns the expression that computes
 * it. Otherwise returns 'value'. */
static const struct sql_expr *spell_out(const struct printer *p, const struct sql_plan *input,
                                        const struct sql_expr *value)
{
    if (input == NULL || input->kind != SQL_PLAN_PROJECT || value->kind != SQL_EXPR_COLUMN) {
        return value;
    }
    const char *name = sql_info(p->run->program, value)->name;
    bool is_named = name != NULL && strcmp(name, "?column?") != 0;
    for (uint32_t i = 0; i < input->defined.count && !is_named; i++) {
        if (sql_expr_at(input->defined, i)->id == value->id) {
            return input->values.items[i];
        }
    }
    return value;
}

static void print_order(struct printer *p, const char *label, const struct sql_plan *input,
                        struct sql_list order)
{
    for (uint32_t i = 0; i < order.count; i++) {
        const struct sql_sort_key *key = order.items[i];
        sql_print_expression(p->run, spell_out(p, input, key->value), next_item(p, label, ", "));
        buf_printf(&p->line, "%s", key->descending ? " DESC" : "");
        if (key->nulls_first != key->descending) {
            buf_printf(&p->line, " NULLS %s", key->nulls_first ? "FIRST" : "LAST");
        }
    }
    end_items(p);
}

/* Prints the conditions pushed into the scan for the columns in [first, end). */
static void print_pushed(struct printer *p, const struct sql_scan *scan, const char *label,
                         size_t first, size_t end)
{
    for (uint32_t i = 0; i < scan->pushed.count; i++) {
        const struct sql_pushed *test = scan->pushed.items[i];
        if (test->source >= first && test->source < end) {
            sql_print_expression(p->run, test->condition, next_item(p, label, " AND "));
        }
    }
    end_items(p);
}

static void print_partials(struct printer *p, const struct sql_scan *scan)
{
    static const char *const names[] = {
        [AGGREGATE_COUNT] = "count", [AGGREGATE_SUM] = "sum",     [AGGREGATE_MIN] = "min",
        [AGGREGATE_MAX] = "max",     [AGGREGATE_FIRST] = "first", [AGGREGATE_LAST] = "last"};
    for (uint32_t i = 0; i < scan->aggregates.count; i++) {
        const struct sql_pushed_aggregate *a = scan->aggregates.items[i];
        bool rows = a->function == AGGREGATE_COUNT && a->source == 0;
        buf_printf(next_item(p, "Partial aggregates", ", "), "%s(%s)", names[a->function],
                   rows ? "*" : scan->table->columns[a->source].name);
    }
    end_items(p);
    print_list(p, "By tags", scan->tags, ", ");
    print_list(p, "By time", scan->buckets, ", ");
}

static void print_test(struct printer *p, const struct sql_scan *scan,
                       const struct sql_pushed *test, struct buf *out)
{
    if (test->join == NULL) {
        sql_print_expression(p->run, test->condition, out);
        return;
    }
    const struct sql_plan *join = test->join;
    bool is_bound = test->key >= join->values.count;
    bool of_left = (is_bound ? join->build : join->key_source) == SQL_KEYS_OF_LEFT;
    struct sql_list keys = of_left ? join->values : join->right_values;
    const struct sql_expr *value =
        is_bound ? join->range->bounds[test->key - keys.count].values[of_left ? 0 : 1]
                 : keys.items[test->key];
    buf_printf(out, "(%s %s %s key ",
               table_field(scan->table, (struct stored_index){test->source}).name,
               sql_comparison_name(test->comparison), of_left ? "left" : "right");
    sql_print_expression(p->run, value, out);
    buf_put_u8(out, ')');
}

static void print_keys(struct printer *p, const struct sql_scan *scan)
{
    for (uint32_t i = 0; i < scan->listed.count; i++) {
        const struct sql_pushed *test = scan->listed.items[i];
        if (test->source >= scan->table->column_count) {
            print_test(p, scan, test, next_item(p, "Tags from the join", " AND "));
        }
    }
    end_items(p);
    for (uint32_t i = 0; i < scan->listed.count && !table_has_row_ids(scan->table); i++) {
        const struct sql_pushed *test = scan->listed.items[i];
        if (test->source < scan->table->column_count && test->join != NULL) {
            print_test(p, scan, test, next_item(p, "Ranges from the join", " AND "));
        }
    }
    end_items(p);
    for (uint32_t i = 0; i < scan->keys.count; i++) {
        const struct sql_key_access *key = scan->keys.items[i];
        buf_printf(next_item(p, i > 0 && p->is_json ? "Second index" : "Index", ""), "%s for ",
                   key->constraint->name);
        for (uint32_t j = 0; j < key->tests.count; j++) {
            buf_printf(&p->line, "%s", j > 0 ? " AND " : "");
            print_test(p, scan, key->tests.items[j], &p->line);
        }
        end_line(p);
    }
    if (scan->key_order.constraint != NULL) {
        buf_printf(next_item(p, "Index order", ""), "%s%s", scan->key_order.constraint->name,
                   scan->key_order.key.descending ? " backward" : "");
        end_line(p);
    }
}

/* Prints which materialized view a scan reads. A query on the source table chooses that view only
 * when it runs. */
static void print_view(struct printer *p, const struct sql_plan *plan)
{
    struct sql_counts counts = p->run->counts[plan->id];
    const struct sql_rollup_read *read = &plan->scan.rollup;
    const struct table *view = read->states != NULL ? read->states->view : read->view;
    view = counts.view != NULL ? counts.view : view;
    for (uint32_t i = 0; i < read->unused_views.count; i++) {
        buf_printf(next_item(p, "View not used", ""), "%s",
                   (const char *)read->unused_views.items[i]);
        end_line(p);
    }
    if (read->states != NULL && !read->states->is_stored) {
        buf_printf(next_item(p, "Rows", ""), "those that no clean bucket covers");
        end_line(p);
        return;
    }
    if (view == NULL) {
        return;
    }
    bool is_visible = sql_class_may_see(p->run->context, view);
    buf_printf(next_item(p, "Materialized view", ""), "%s", is_visible ? view->name : "(hidden)");
    if (p->run->program->analyze && read->states != NULL) {
        buf_printf(&p->line, "  (buckets: %" PRIu64 " stored)", counts.stored_buckets);
    } else if (p->run->program->analyze) {
        buf_printf(&p->line, "  (buckets: %" PRIu64 " stored, %" PRIu64 " computed)",
                   counts.stored_buckets, counts.computed_buckets);
    }
    end_line(p);
}

static void print_scan(struct printer *p, const struct sql_plan *plan)
{
    const struct sql_scan *scan = &plan->scan;
    print_pushed(p, scan, table_has_row_ids(scan->table) ? "Row ids" : "Time range", 0, 1);
    print_pushed(p, scan, "Tag index", scan->table->column_count, SIZE_MAX);
    print_keys(p, scan);
    print_list(p, "Series filter", plan->conditions, " AND ");
    print_pushed(p, scan, "Column filter", 1, scan->table->column_count);
    if (scan->newest) {
        buf_printf(next_item(p, "Rows", ""), "the newest of each series");
        end_line(p);
    }
    print_partials(p, scan);
    print_view(p, plan);
    struct sql_sort_key time = {plan->defined.items[0], scan->time_order < 0, scan->time_order < 0};
    struct sql_list order = {0};
    for (uint32_t i = 0; i <= plan->order.count; i++) {
        if (scan->time_order != 0 && i == scan->leading_keys) {
            sql_list_add(&p->run->arena, &order, &time);
        }
        if (i < plan->order.count) {
            sql_list_add(&p->run->arena, &order, plan->order.items[i]);
        }
    }
    print_order(p, "Order", NULL, order);
    print_value(p, "Rows expected", plan->limit);
}

static void print_range(struct printer *p, const struct sql_range *range)
{
    for (uint32_t i = 0; range != NULL && i < range->count; i++) {
        const struct sql_range_bound *bound = &range->bounds[i];
        sql_print_expression(p->run, bound->values[0], next_item(p, "Range", " AND "));
        buf_printf(&p->line, " %s ", sql_comparison_name(bound->comparison));
        sql_print_expression(p->run, bound->values[1], &p->line);
    }
    end_items(p);
}

static void print_join_keys(struct printer *p, const struct sql_plan *plan)
{
    struct sql_list left = plan->values;
    struct sql_list right = plan->right_values;
    left.count -= plan->merge.asof != 0 ? 1 : 0;
    right.count = left.count;
    print_list(p, "Left keys", left, ", ");
    print_list(p, "Right keys", right, ", ");
    print_range(p, plan->range);
    if (plan->build != SQL_KEYS_OF_NONE) {
        buf_printf(next_item(p, "Read first", ""), "%s",
                   plan->build == SQL_KEYS_OF_LEFT ? "left" : "right");
        end_line(p);
    }
    if (plan->merge.asof != 0) {
        sql_print_expression(p->run, plan->values.items[left.count], next_item(p, "Nearest", ""));
        buf_printf(&p->line, " %s ", sql_comparison_name(plan->merge.asof));
        sql_print_expression(p->run, plan->right_values.items[left.count], &p->line);
        end_line(p);
    }
}

static void print_details(struct printer *p, const struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_JOIN) {
        print_join_keys(p, plan);
    } else if (plan->kind == SQL_PLAN_AGGREGATE || plan->kind == SQL_PLAN_DISTINCT ||
               plan->kind == SQL_PLAN_TOP) {
        print_list(p, "Keys", plan->values, ", ");
    }
    for (uint32_t i = 0; i < plan->clusters.count; i++) {
        const struct sql_expr *key =
            plan->values.items[sql_info(p->run->program, plan->clusters.items[i])->source];
        sql_print_expression(p->run, key, next_item(p, "Input ordered by", ", "));
    }
    end_items(p);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        sql_print_expression(p->run, call->call, next_item(p, "Functions", ", "));
    }
    end_items(p);
    for (uint32_t i = 0; i < plan->key_filters.count; i++) {
        const struct sql_key_filter *filter = plan->key_filters.items[i];
        sql_print_expression(p->run, filter->column, next_item(p, "Keys from joins", ", "));
    }
    end_items(p);
    print_list(p, "Condition", plan->conditions, " AND ");
    print_order(p, plan->kind == SQL_PLAN_LIMIT ? "With ties of" : "Order", plan->left,
                plan->order);
    print_value(p, "Limit", plan->limit);
    print_value(p, "Offset", plan->offset);
}

static const char *method_of(const struct sql_plan *join)
{
    if (join->merge.is_used) {
        return join->merge.asof != 0 ? "ASOF" : "Merge";
    }
    if (join->correlation.slots.count > 0) {
        return join->shared != NULL ? "Batched Lateral" : "Lateral";
    }
    if (join->values.count == 0 && join->range != NULL) {
        return "Range";
    }
    return join->values.count > 0 ? "Hash" : "Nested Loop";
}

static const char *side_of(const struct sql_plan *join)
{
    static const char *const sides[] = {"Inner", "Left", "Right", "Full"};
    static const char *const tests[] = {"", "Semi", "Anti", "Mark"};
    return join->test != SQL_TEST_NONE ? tests[join->test] : sides[join->join];
}

static const char *name_of(const struct sql_plan *plan)
{
    static const char *const names[SQL_PLAN_KIND_END] = {[SQL_PLAN_SCAN] = "Scan",
                                                         [SQL_PLAN_VIRTUAL] = "Catalog Scan",
                                                         [SQL_PLAN_VALUES] = "Values",
                                                         [SQL_PLAN_SUPPLIED] = "Changed Rows",
                                                         [SQL_PLAN_FILTER] = "Filter",
                                                         [SQL_PLAN_PROJECT] = "Project",
                                                         [SQL_PLAN_EXPAND] = "Function Scan",
                                                         [SQL_PLAN_AGGREGATE] = "Aggregate",
                                                         [SQL_PLAN_DISTINCT] = "Distinct",
                                                         [SQL_PLAN_SORT] = "Sort",
                                                         [SQL_PLAN_LIMIT] = "Limit",
                                                         [SQL_PLAN_JOIN] = "Join",
                                                         [SQL_PLAN_APPEND] = "Append",
                                                         [SQL_PLAN_INTERSECT] = "Intersect",
                                                         [SQL_PLAN_EXCEPT] = "Except",
                                                         [SQL_PLAN_RECURSIVE] = "Recursion",
                                                         [SQL_PLAN_WORKING] = "Previous Rows",
                                                         [SQL_PLAN_WITH] = "With",
                                                         [SQL_PLAN_SHARED] = "With Scan",
                                                         [SQL_PLAN_WINDOW] = "Window",
                                                         [SQL_PLAN_TOP] = "Top of Groups",
                                                         [SQL_PLAN_GAP_FILL] = "Gap Fill"};
    if (plan->kind == SQL_PLAN_WORKING && plan->shared->name == NULL) {
        return "Outer Rows";
    }
    const char *name = names[plan->with != NULL ? SQL_PLAN_SHARED : plan->kind];
    return name != NULL ? name : "Step";
}

/* The table that a node reads, or NULL. */
static const char *relation_of(const struct sql_plan *plan)
{
    if (plan->kind == SQL_PLAN_SCAN) {
        return plan->scan.table->name;
    }
    return plan->kind == SQL_PLAN_VIRTUAL ? plan->virtual->name : NULL;
}

/* The name of the WITH query that a node refers to, or NULL. */
static const char *query_of(const struct sql_plan *plan)
{
    if (plan->with != NULL) {
        return plan->with->name;
    }
    return plan->shared != NULL ? plan->shared->name : NULL;
}

static bool shows(const struct printer *p, enum sql_explain_flag unless)
{
    return (p->run->program->explain_flags & unless) == 0;
}

static double milliseconds(uint64_t us)
{
    return (double)us / 1000;
}

static void print_counts(struct printer *p, const struct sql_plan *plan)
{
    struct sql_counts counts = p->run->counts[plan->id];
    if (counts.loops == 0) {
        buf_printf(&p->line, "  (never executed)");
        return;
    }
    buf_printf(&p->line, "  (rows=%" PRIu64, counts.rows);
    if (plan->kind == SQL_PLAN_SCAN && plan->conditions.count + plan->order.count > 0) {
        buf_printf(&p->line, " series=%" PRIu64, counts.series);
    }
    if (plan->scan.keys.count > 0 || plan->scan.key_order.constraint != NULL) {
        buf_printf(&p->line, " candidates=%" PRIu64, counts.candidates);
    }
    if (counts.spilled > 0) {
        buf_printf(&p->line, " spilled=%" PRIu64 "kB",
                   (counts.spilled + LIMIT_KIB - 1) / LIMIT_KIB);
    }
    buf_printf(&p->line, " loops=%" PRIu64 ")", counts.loops);
}

/* Prints the estimated rows and the elapsed time. Like the row counts, they are sums over all
 * loops. */
static void print_measures(struct printer *p, const struct sql_plan *plan)
{
    struct sql_counts counts = p->run->counts[plan->id];
    if (shows(p, SQL_EXPLAIN_NO_ESTIMATES)) {
        buf_printf(&p->line, " (estimated rows=%.0f)",
                   plan->rows * (double)(counts.loops > 0 ? counts.loops : 1));
    }
    if (shows(p, SQL_EXPLAIN_NO_TIMES) && counts.loops > 0) {
        buf_printf(&p->line, " (time=%.3f ms)", milliseconds(counts.elapsed_us));
    }
}

static void print_title(struct printer *p, const struct sql_plan *plan, int indent)
{
    buf_printf(&p->line, "%*s%s", indent, "", indent > 0 ? "->  " : "");
    if (plan->kind == SQL_PLAN_JOIN) {
        buf_printf(&p->line, "%s ", method_of(plan));
        if (plan->join != SQL_JOIN_INNER || plan->test != SQL_TEST_NONE) {
            buf_printf(&p->line, "%s ", side_of(plan));
        }
    }
    buf_printf(&p->line, "%s", name_of(plan));
    if (relation_of(plan) != NULL) {
        buf_printf(&p->line, " on %s", relation_of(plan));
    } else if (query_of(plan) != NULL) {
        buf_printf(&p->line, " %s", query_of(plan));
    }
    if (p->run->context->settings->serves_fdw && shows(p, SQL_EXPLAIN_NO_ESTIMATES)) {
        sql_print_costs(plan, &p->line);
    }
    if (p->run->program->analyze) {
        print_counts(p, plan);
        print_measures(p, plan);
    }
    end_line(p);
}

static void put_string(struct printer *p, const char *key, const char *text)
{
    if (text != NULL) {
        json_text_put(put_key(p, key), bytes_str(text));
    }
}

/* Writes the actual counts as JSON. As in PostgreSQL, rows and times are averages per loop. */
static void put_counts(struct printer *p, const struct sql_plan *plan)
{
    struct sql_counts counts = p->run->counts[plan->id];
    double loops = (double)(counts.loops > 0 ? counts.loops : 1);
    if (shows(p, SQL_EXPLAIN_NO_TIMES)) {
        buf_printf(put_key(p, "Actual Total Time"), "%.3f",
                   milliseconds(counts.elapsed_us) / loops);
    }
    buf_printf(put_key(p, "Actual Rows"), "%.*f", counts.loops > 1 ? 2 : 0,
               (double)counts.rows / loops);
    buf_printf(put_key(p, "Actual Loops"), "%" PRIu64, counts.loops);
    if (counts.spilled > 0) {
        buf_printf(put_key(p, "Disk Usage"), "%" PRIu64,
                   (counts.spilled + LIMIT_KIB - 1) / LIMIT_KIB);
    }
}

static void put_title(struct printer *p, const struct sql_plan *plan, const char *relationship)
{
    bool is_join = plan->kind == SQL_PLAN_JOIN;
    buf_printf(&p->json, "{\n%*s\"Node Type\": \"%s%s%s\"", p->indent, "",
               is_join ? method_of(plan) : "", is_join ? " " : "", name_of(plan));
    put_string(p, "Parent Relationship", relationship);
    put_string(p, "Join Type", is_join ? side_of(plan) : NULL);
    put_string(p, "Relation Name", relation_of(plan));
    put_string(p, "CTE Name", query_of(plan));
    if (shows(p, SQL_EXPLAIN_NO_ESTIMATES) && plan->is_estimated) {
        buf_printf(put_key(p, "Plan Rows"), "%.0f", plan->rows);
    }
    if (p->run->program->analyze) {
        put_counts(p, plan);
    }
}

/* Prints a child plan. 'number' is its subquery number, or 0 for a regular input. */
static void print_input(struct printer *p, const struct sql_plan *input, const char *relationship,
                        uint32_t number)
{
    int indent = p->indent;
    size_t count = p->input_count;
    if (!p->is_json) {
        if (number > 0) {
            buf_printf(&p->line, "%*sSubquery %" PRIu32, indent, "", number);
            end_line(p);
        }
        print_plan(p, input, indent + (number > 0 ? 2 : 0), relationship);
    } else {
        buf_printf(count == 0 ? put_key(p, "Plans") : &p->json, "%s\n%*s", count == 0 ? "[" : ",",
                   indent + 2, "");
        print_plan(p, input, indent + 2, relationship);
        if (number > 0) {
            buf_printf(put_key(p, "Subplan Name"), "\"Subquery %" PRIu32 "\"", number);
        }
        buf_printf(&p->json, "\n%*s}", indent + 2, "");
    }
    p->indent = indent;
    p->input_count = count + 1;
}

static void print_subqueries(void *context, struct sql_expr **at)
{
    struct printer *p = context;
    struct sql_expr *e = *at;
    if (e->kind == SQL_EXPR_SUBQUERY && sql_expr_find(p->subqueries, e) == SIZE_MAX) {
        sql_list_add(&p->run->arena, &p->subqueries, e);
        print_input(p, e->subquery->plan, "SubPlan", e->subquery->number);
    }
    for (uint32_t i = 0; i < e->args.count && (e->traits & SQL_HAS_SUBQUERY) != 0; i++) {
        struct sql_expr *arg = e->args.items[i];
        print_subqueries(p, &arg);
    }
}

static bool only_renames(const struct sql_plan *plan)
{
    bool renames = plan->kind == SQL_PLAN_PROJECT;
    for (uint32_t i = 0; i < plan->values.count && renames; i++) {
        renames = sql_expr_at(plan->values, i)->kind == SQL_EXPR_COLUMN;
    }
    return renames;
}

/* Prints a node and its inputs. In JSON, the caller closes the node's object. */
static void print_plan(struct printer *p, const struct sql_plan *plan, int indent,
                       const char *relationship)
{
    while (only_renames(plan)) {
        plan = plan->left;
    }
    if (!sql_continue(p->run->context)) {
        return;
    }
    p->indent = indent + (indent > 0 && !p->is_json ? 6 : 2);
    p->input_count = 0;
    if (p->is_json) {
        put_title(p, plan, relationship);
    } else {
        print_title(p, plan, indent);
    }
    if (plan->kind == SQL_PLAN_SCAN) {
        print_scan(p, plan);
    } else {
        print_details(p, plan);
    }
    struct sql_plan copy = *plan; /* sql_plan_visit() does not accept a const plan */
    sql_plan_visit(&copy, print_subqueries, p);
    if (plan->kind == SQL_PLAN_WITH) {
        print_input(p, plan->shared->plan, "InitPlan", 0);
    }
    if (plan->left != NULL) {
        print_input(p, plan->left, "Outer", 0);
    }
    if (plan->right != NULL) {
        print_input(p, plan->right, "Inner", 0);
    }
    if (p->is_json && p->input_count > 0) {
        buf_printf(&p->json, "\n%*s]", p->indent, "");
    }
}

static void print_document(struct printer *p, uint64_t elapsed_us, size_t memory_kb)
{
    const struct sql_program *program = p->run->program;
    bool is_whole = shows(p, SQL_EXPLAIN_ONLY_NODES);
    buf_printf(&p->json, "%s", is_whole ? "[\n  {\n    \"Plan\": " : "");
    print_plan(p, program->root, 4, NULL);
    buf_printf(&p->json, "\n    }");
    p->indent = 4;
    if (program->analyze) {
        buf_printf(put_key(p, "Peak Memory Usage"), "%zu", memory_kb);
        buf_printf(put_key(p, "Planning Time"), "%.3f", milliseconds(program->planning_us));
        buf_printf(put_key(p, "Execution Time"), "%.3f", milliseconds(elapsed_us));
    }
    buf_printf(&p->json, "%s", is_whole ? "\n  }\n]" : "");
    struct bytes text = buf_bytes(&p->json);
    sql_rows_add(p->lines, &(struct sql_datum){.value.text = &text});
}

void sql_explain(struct sql_run *run, uint64_t elapsed_us, struct sql_rows *lines)
{
    struct printer p = {.run = run, .lines = lines};
    p.is_json = (run->program->explain_flags & SQL_EXPLAIN_JSON) != 0;
    size_t memory_kb = (run->context->memory_peak + LIMIT_KIB - 1) / LIMIT_KIB;
    if (p.is_json) {
        print_document(&p, elapsed_us, memory_kb);
    } else {
        print_plan(&p, run->program->root, 0, NULL);
    }
    if (run->program->analyze && !p.is_json) {
        buf_printf(&p.line, "Peak Memory: %zu kB", memory_kb);
        end_line(&p);
        buf_printf(&p.line, "Planning Time: %.3f ms", milliseconds(run->program->planning_us));
        end_line(&p);
        buf_printf(&p.line, "Execution Time: %.3f ms", milliseconds(elapsed_us));
        end_line(&p);
    }
    buf_deinit(&p.line);
    buf_deinit(&p.json);
}
