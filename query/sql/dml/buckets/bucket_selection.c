/* SPDX-License-Identifier: Apache-2.0 */
/* Plans which buckets a DELETE on a materialized view selects.
 *
 * The statement is bound as a query on the stored groups (sql/binder/bind_buckets.h). Its conditions
 * must all reach the scan, as tests of tags or as a range of buckets. The plan is then cut off above
 * the scan, so that it lists the selected buckets of each series.
 * A condition on a stored key of a state view ends just above the scan, and selects groups. */
#include "sql/access/sql_rights.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/planner/sql_plan.h"
#include "tsdb/query/query.h"

static const struct sql_query *bind_count(struct sql_binding *b, struct sql_from *from,
                                          struct sql_node *where)
{
    struct sql_list values = {0};
    sql_list_add(b->arena, &values, sql_make_count(b->arena));
    struct sql_select *select = sql_select_of(b->arena, values);
    select->from = from;
    select->where = where;
    return sql_binding_query(b, select, NULL, 0);
}

/* Binds the query with optimizer rewrites off. A subquery that became a join would be lost when the
 * plan is cut off above the scan. */
static const struct sql_query *bind_stored(const struct sql_changed_table *t,
                                           struct sql_node *where)
{
    struct sql_context *c = t->binding->arena->context;
    const struct sql_settings *settings = c->settings;
    struct sql_settings as_written = *settings;
    as_written.rewrites_off = true;
    c->settings = &as_written;
    const struct sql_query *query = bind_count(t->binding, t->from, where);
    c->settings = settings;
    return query;
}

static bool has_correlation(struct sql_list expressions)
{
    for (uint32_t i = 0; i < expressions.count; i++) {
        const struct sql_expr *e = expressions.items[i];
        if (e->kind == SQL_EXPR_SUBQUERY ? e->args.count > 0 : has_correlation(e->args)) {
            return true;
        }
    }
    return false;
}

/* Refuses correlated subqueries. In "tag IN (SELECT tag FROM view)", with a tag that the view does
 * not show, both names would mean the outer column and select every series. */
static void refuse_correlation(struct sql_context *c, const struct sql_query *query,
                               const struct sql_error *missing)
{
    for (const struct sql_plan *plan = query->program->root; plan != NULL; plan = plan->left) {
        if (has_correlation(plan->conditions)) {
            c->error = *missing;
            sql_hint(c, "A subquery cannot read a tag that the view does not show. Write: tag IN "
                        "(SELECT ... FROM a table).");
        }
    }
}

/* Binds the query that counts the selected rows of the view. If the condition names a column that
 * the view lacks, it counts the rows of each series instead. */
static const struct sql_query *bind_row_count(const struct sql_changed_table *t,
                                              struct sql_node *where, bool may_read_table)
{
    struct sql_context *c = t->binding->arena->context;
    struct sql_from *from = sql_new(t->binding->arena, 1, sizeof *from);
    *from = *t->from;
    from->is_target = false;
    /* Qualify the name, so that no WITH query can shadow the view. */
    if (from->table.schema == NULL) {
        from->table.schema = "public";
    }
    const struct sql_query *query = bind_count(t->binding, from, where);
    if (query != NULL || !may_read_table ||
        !sqlstate_is(c->error.state, SQLSTATE_UNDEFINED_COLUMN)) {
        return query;
    }
    const struct sql_error missing = c->error;
    c->error = (struct sql_error){0};
    query = bind_stored(t, where);
    if (query != NULL) {
        refuse_correlation(c, query, &missing);
    }
    return query;
}

static struct sql_plan *scan_of(const struct sql_query *query)
{
    struct sql_plan *plan = query->program->root;
    while (plan->left != NULL) {
        plan = plan->left;
    }
    return plan;
}

/* Counts the conditions that are tested above the scan, apart from the bounds of its time range. */
static size_t count_other_conditions(const struct sql_query *query)
{
    const struct sql_plan *plan = query->program->root;
    size_t count = 0;
    for (; plan->left != NULL; plan = plan->left) {
        count += plan->conditions.count;
    }
    for (uint32_t i = 0; i < plan->scan.pushed.count; i++) {
        count -= ((const struct sql_pushed *)plan->scan.pushed.items[i])->source == 0 ? 1 : 0;
    }
    return count;
}

/* Returns the append node that combines the stored and the freshly computed groups of a view with
 * aggregate states, or NULL. Counts the conditions above it. */
static struct sql_plan *find_append(const struct sql_query *query, size_t *condition_count)
{
    struct sql_plan *plan = query->program->root;
    *condition_count = 0;
    for (; plan != NULL && plan->kind != SQL_PLAN_APPEND; plan = plan->left) {
        *condition_count += plan->left != NULL ? plan->conditions.count : 0;
    }
    return plan;
}

static struct sql_query with_root(struct sql_arena *a, const struct sql_query *query,
                                  struct sql_plan *root, struct sql_list outputs)
{
    struct sql_program *p = memcpy(sql_take(a, sizeof *p), query->program, sizeof *p);
    struct sql_query cut = *query;
    p->root = root;
    p->outputs = outputs;
    cut.program = p;
    cut.column_count = outputs.count;
    return cut;
}

/* The time and the primary tags of a scan. */
static struct sql_list key_columns(struct sql_arena *a, const struct sql_plan *scan)
{
    const struct table *t = scan->scan.table;
    struct sql_list columns = {0};
    sql_list_add(a, &columns, scan->defined.items[0]);
    for (size_t i = 0; i < t->tag_count; i++) {
        if (t->tags[i].primary) {
            sql_list_add(a, &columns, scan->defined.items[t->column_count + i]);
        }
    }
    return columns;
}

/* Plans the selection of single groups. Returns false if a condition of the DELETE stays above the
 * append node, which means that it reads more than the group keys. */
static bool select_groups(struct sql_arena *a, const struct sql_query *query,
                          const struct sql_query *all, struct sql_bucket_selection *s)
{
    size_t own_count = 0;
    size_t view_count = 0;
    struct sql_plan *append = find_append(query, &own_count);
    if (append == NULL || find_append(all, &view_count) == NULL || own_count != view_count) {
        return false;
    }
    struct sql_plan *scan = scan_of(query);
    s->read = scan->scan.rollup.states;
    struct sql_list outputs = key_columns(a, scan);
    for (size_t i = 0; i < s->read->key_count; i++) {
        sql_list_add(a, &outputs, s->read->fields.items[i]);
    }
    for (uint32_t i = 0; i < outputs.count; i++) {
        if (sql_expr_find(scan->columns, outputs.items[i]) == SIZE_MAX) {
            sql_list_add(a, &scan->columns, outputs.items[i]);
        }
    }
    append->left->columns = scan->columns;
    s->buckets = with_root(a, query, append->left, outputs);
    s->unstored = with_root(a, query, append->right, (struct sql_list){0});
    return true;
}

/* Turns the scan of a view with aggregate states into a pushed-down row count, so that storage
 * lists its buckets. */
static void count_in_storage(struct sql_arena *a, struct sql_scan *scan)
{
    struct sql_pushed_aggregate *rows = sql_new(a, 1, sizeof *rows);
    rows->function = AGGREGATE_COUNT;
    sql_list_add(a, &scan->aggregates, rows);
    scan->buckets = scan->rollup.buckets;
    scan->rollup.states = NULL;
}

static void select_buckets(struct sql_arena *a, const struct sql_query *query,
                           struct sql_bucket_selection *s)
{
    struct sql_plan *above = query->program->root;
    while (above->left->kind != SQL_PLAN_SCAN) {
        above = above->left;
    }
    struct sql_plan *scan = above->left;
    struct sql_plan *root = above->kind == SQL_PLAN_FILTER ? above : scan;
    if (scan->scan.rollup.states != NULL) {
        count_in_storage(a, &scan->scan);
    }
    s->selects_series = scan->conditions.count > 0;
    root->columns = scan->columns = key_columns(a, scan);
    scan->scan.tags = (struct sql_list){scan->columns.items + 1, scan->columns.count - 1, 0};
    scan->order = (struct sql_list){0};
    s->buckets = with_root(a, query, root, root->columns);
}

/* Binds 'where' as a selection of buckets or groups. 'all' is the same query without a
 * condition. */
static bool bind_selection(const struct sql_changed_table *t, struct sql_node *where,
                           const struct sql_query *all, struct sql_bucket_selection *out)
{
    struct sql_arena *a = t->binding->arena;
    const struct sql_query *query = bind_stored(t, where);
    if (query == NULL) {
        return false;
    }
    if (where == NULL || count_other_conditions(query) == count_other_conditions(all)) {
        select_buckets(a, query, out);
    } else if (!select_groups(a, query, all, out)) {
        sql_fail_at(a->context, where->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                    "DELETE on a materialized view can select only by its groups and by a range of "
                    "buckets");
        sql_hint(a->context,
                 "%sCompare the bucket with times of its type, and join the conditions with AND.",
                 query->program->subquery_count > 0 ? "Replace the subquery by its values. " : "");
    }
    return !sql_failed(a->context);
}

/* Removes the view's own conditions from the scan, so that hidden buckets are selected too. They
 * come first, because the optimizer keeps the order of conditions. Without its calendar, the scan
 * also returns the remainder of an expired bucket. */
static void include_hidden(struct sql_arena *a, struct sql_bucket_selection *s, uint32_t own_count)
{
    struct sql_plan *scan = scan_of(&s->buckets);
    struct sql_list conditions = {0};
    struct sql_list pushed = {0};
    for (uint32_t i = own_count; i < scan->conditions.count; i++) {
        sql_list_add(a, &conditions, scan->conditions.items[i]);
    }
    for (uint32_t i = 0; i < scan->scan.pushed.count; i++) {
        struct sql_pushed *test = scan->scan.pushed.items[i];
        if (test->source == 0 || sql_expr_find(conditions, test->condition) != SIZE_MAX) {
            sql_list_add(a, &pushed, test);
        }
    }
    scan->conditions = conditions;
    scan->scan.pushed = pushed;
    scan->scan.rollup.buckets = (struct sql_list){0};
    s->selects_series = conditions.count > 0;
}

const struct sql_bucket_delete *sql_bind_bucket_delete(const struct sql_changed_table *t,
                                                       struct sql_node *where)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_context *c = a->context;
    struct sql_bucket_delete *d = sql_new(a, 1, sizeof *d);
    d->view = t->table;
    if (!sql_need_rights(c, ACCESS_DEFINE, d->view->database, d->view->name)) {
        return NULL;
    }
    d->source = catalog_table_of_id(c->catalog, d->view->declared.rollup.source_id);
    bool may_read_table =
        (sql_rights_on(c->settings, d->source->database, d->source->name) & ACCESS_SELECT) != 0;
    d->count = bind_row_count(t, where, may_read_table);
    const struct sql_query *all = sql_failed(c) ? NULL : bind_stored(t, NULL);
    if (all == NULL || !bind_selection(t, where, all, &d->shown) ||
        !bind_selection(t, where, all, &d->all)) {
        return NULL;
    }
    if (may_read_table) {
        include_hidden(a, &d->all, scan_of(all)->conditions.count);
    }
    d->skips_hidden = !may_read_table && scan_of(all)->conditions.count > 0;
    return d;
}
