/* SPDX-License-Identifier: Apache-2.0 */
/* Parses, binds and runs UPDATE.
 *
 * The row editor changes the columns and the keys. Any other tag belongs to a series, so the
 * conditions and the new values of such tags may read only tags. The editor can set them too, but
 * there is a fast path. One query finds the series, their numbers of rows and their new values.
 * Neighbouring series with equal new values share one step. */
#include "sql/access/sql_rights.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/frozen_selection.h"
#include "sql/dml/earlier_changes.h"
#include "sql/dml/joined_series.h"
#include "sql/dml/row_editor.h"
#include "sql/dml/target_rows.h"
#include "sql/transaction/transaction_state.h"
#include "tsdb/catalog/temporary_catalog.h"

struct update {
    struct sql_from *from;
    struct sql_assignments assignments;
    struct sql_from *others; /* the tables of FROM; may be NULL */
    struct sql_node *where;
    struct sql_list returning;
};

struct update_plan {
    const struct sql_edit_plan *rows; /* NULL: the statement only assigns tags, by the fast path */
    struct sql_targets targets;       /* the assigned tags */
    /* The fast path for tags. For each series it yields the new tag values, the row count and the
     * primary tags. NULL if the fast path does not apply. */
    const struct sql_query *query;
    const struct sql_query *joined;    /* like 'query', with FROM (joined_series.h); may be NULL */
    const struct sql_query *returning; /* may be NULL */
    struct sql_targets assigned;
    const struct sql_frozen_selection *frozen; /* NULL: the table has no materialized views */
    /* Like 'query', on one made-up row for each series that only buckets show; may be NULL. */
    const struct sql_query *rowless;
    uint64_t wide_rows_min; /* from so many rows on the change is wide (struct stamp); 0: never */
};

static void *parse_update(struct sql_parser *p)
{
    struct update *u = sql_new(p->arena, 1, sizeof *u);
    u->from = sql_parse_changed_table(p);
    u->assignments = sql_parse_assignments(p);
    u->others = sql_accept(p, "from") ? sql_parse_from(p) : NULL;
    u->where = sql_parse_change_condition(p);
    u->returning = sql_parse_returning(p);
    sql_settle_asof(p, &(struct sql_select){.position = u->from->position,
                                            .from = u->others,
                                            .where = u->where,
                                            .rows = u->assignments.values,
                                            .targets = u->returning});
    return u;
}

static bool check_reads_tags(const struct sql_changed_table *t, struct sql_node *value)
{
    struct sql_context *c = t->binding->arena->context;
    if (value == NULL || sql_depends_only_on_tags(t, value)) {
        return true;
    }
    sql_fail_at(c, value->position, SQLSTATE_FEATURE_NOT_SUPPORTED,
                "UPDATE of a tag supports only conditions and values that depend on tags alone");
    sql_hint(c, "A tag has one value for all rows of its series. Do not read the time, another "
                "column or a volatile function.");
    return false;
}

static void check_tag_change(const struct sql_changed_table *t, struct sql_node *where,
                             struct sql_list values)
{
    bool ok = !sql_failed(t->binding->arena->context) && check_reads_tags(t, where);
    for (uint32_t i = 0; ok && i < values.count; i++) {
        ok = check_reads_tags(t, values.items[i]);
    }
}

static void bind_tags(const struct sql_changed_table *t, struct sql_node *where,
                      const struct sql_assignments *tags, struct update_plan *plan)
{
    struct sql_binding *b = t->binding;
    struct sql_arena *a = b->arena;
    struct sql_targets *targets = &plan->targets;
    /* Bind the values without GROUP BY first, so that an invalid expression gets its usual error
     * message. */
    struct sql_select *select = sql_select_of(a, tags->values);
    select->from = t->from;
    select->where = where;
    if (sql_targets_bind(a, t->from->table, tags->names, targets) &&
        sql_binding_query(b, select, targets->columns, targets->count) != NULL) {
        check_tag_change(t, where, tags->values);
    }
    struct sql_list values = {0};
    sql_list_extend(a, &values, tags->values);
    sql_list_add(a, &values, sql_make_count(a));
    sql_add_tag_names(a, t->table, true, &values);
    select = sql_select_of(a, values);
    select->from = t->from;
    select->where = where;
    sql_add_tag_names(a, t->table, false, &select->group);
    plan->query = sql_binding_query(b, select, targets->columns, targets->count);
}

static void bind_joined_tags(const struct sql_changed_table *t, struct sql_node *where,
                             struct sql_list values, struct update_plan *plan)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list count = {0};
    sql_list_add(a, &count, sql_make_count(a));
    struct sql_select *select = sql_select_joined_series(t, where, values, count);
    if (select != NULL) {
        plan->joined =
            sql_binding_query(t->binding, select, plan->targets.columns, plan->targets.count);
    }
}

/* PostgreSQL computes the new values in the order of the table's columns. */
static const struct sql_edit_plan *bind_columns(const struct sql_changed_table *t,
                                                struct sql_node *where,
                                                const struct sql_assignments *columns)
{
    struct sql_arena *a = t->binding->arena;
    const struct sql_edit_plan *plan = sql_bind_edit(t, where, columns);
    if (sql_failed(a->context) || !plan->query->depends_on_order || columns->names.count == 1) {
        return plan;
    }
    const size_t *order = sql_declared_order(a, &plan->edit.assigned);
    struct sql_assignments sorted = {0};
    for (size_t i = 0; i < plan->edit.assigned.count; i++) {
        sql_list_add(a, &sorted.names, columns->names.items[order[i]]);
        sql_list_add(a, &sorted.values, columns->values.items[order[i]]);
    }
    return sql_bind_edit(t, where, &sorted);
}

static bool moves_rows(const struct sql_targets *assigned)
{
    bool moves = false;
    for (size_t i = 0; i < assigned->count; i++) {
        moves |= table_field(assigned->table, assigned->indexes[i]).is_key;
    }
    return moves;
}

/* The new tags then belong to another series, and the old one keeps its own. */
static bool assigns_primary_tag(const struct sql_targets *assigned)
{
    bool assigns = false;
    for (size_t i = 0; i < assigned->count; i++) {
        const struct table_field field = table_field(assigned->table, assigned->indexes[i]);
        assigns |= field.is_key && field.is_tag;
    }
    return assigns;
}

static void bind_rowless(const struct sql_changed_table *t, struct sql_node *where,
                         const struct sql_assignments *tags, struct update_plan *plan)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list values = {0};
    sql_list_extend(a, &values, tags->values);
    sql_list_add(a, &values, sql_make_node(a, SQL_NODE_NUMBER, "0", NULL, NULL));
    for (size_t i = 0; i < t->table->tag_count; i++) {
        if (t->table->tags[i].primary) {
            sql_list_add(a, &values, sql_make_own_name(t, t->table->tags[i].name));
        }
    }
    struct sql_from *series = sql_make_supplied(a, t->table, t->from->alias);
    struct sql_select *select = sql_select_of(a, values);
    select->from = t->others != NULL ? sql_make_join(a, series, t->others) : series;
    select->where = where;
    /* A series may have several partners in the join, and gets one value. */
    for (uint32_t i = tags->values.count + 1; t->others != NULL && i < values.count; i++) {
        sql_list_add(a, &select->distinct_on, values.items[i]);
    }
    if (sql_targets_bind(a, t->from->table, tags->names, &plan->targets)) {
        plan->rowless =
            sql_binding_query(t->binding, select, plan->targets.columns, plan->targets.count);
    }
}

/* Finds how far the conditions reach. */
static void bind_reach(const struct sql_changed_table *t, struct sql_node *where,
                       struct update_plan *plan)
{
    const struct sql_context *c = t->binding->arena->context;
    if (sql_failed(c) || table_is_temporary(t->table)) {
        return;
    }
    plan->wide_rows_min = where == NULL ? 1 : 0;
    if (table_has_row_ids(t->table)) {
        return;
    }
    const struct sql_condition_parts parts = sql_sort_conditions(t, where);
    if (where != NULL && t->others == NULL && parts.is_range) {
        plan->wide_rows_min = 2;
    }
    if (sql_next_view_of(c->catalog, t->table, &(size_t){0}) != NULL) {
        plan->frozen = sql_frozen_selection_bind(t, &parts);
    }
}

static void bind_update(struct sql_binding *b)
{
    const struct update *u = b->tree;
    struct sql_arena *a = b->arena;
    struct update_plan *plan = sql_new(a, 1, sizeof *plan);
    struct sql_targets all;
    b->plan = plan;
    if (u->others == NULL) {
        sql_allow_own_scan(a->context, u->from->table, u->where, u->assignments.values);
    }
    if (!sql_targets_bind(a, u->from->table, u->assignments.names, &all)) {
        return;
    }
    struct sql_changed_table t = {b, all.table, u->from, u->others, u->returning.count > 0};
    /* The fast path of bind_tags() neither finds single rows nor moves them. */
    bool edits_tags = t.has_returning || t.others != NULL || moves_rows(&all);
    struct sql_assignments edited = {0};
    struct sql_assignments tags = {0};
    struct sql_list values = sql_assigned_values(a, &all, u->assignments.values);
    for (size_t i = 0; i < all.count; i++) {
        bool is_tag = sql_belongs_to_series(t.table, all.indexes[i]);
        if (is_tag) {
            sql_list_add(a, &tags.names, u->assignments.names.items[i]);
            sql_list_add(a, &tags.values, values.items[i]);
        }
        if (!is_tag || edits_tags) {
            sql_list_add(a, &edited.names, u->assignments.names.items[i]);
            sql_list_add(a, &edited.values, values.items[i]);
        }
    }
    if (edited.names.count > 0) {
        plan->rows = bind_columns(&t, u->where, &edited);
    }
    if (tags.names.count > 0 && edits_tags) {
        check_tag_change(&t, u->where, tags.values);
    } else if (tags.names.count > 0) {
        bind_tags(&t, u->where, &tags, plan);
    }
    if (edits_tags && tags.names.count == all.count) {
        plan->targets = all;
        bind_joined_tags(&t, u->where, tags.values, plan);
    }
    plan->assigned = all;
    bind_reach(&t, u->where, plan);
    if (plan->frozen != NULL && tags.names.count > 0 && !assigns_primary_tag(&all)) {
        bind_rowless(&t, u->where, &tags, plan);
    }
    plan->returning = sql_bind_returning(b, u->returning, t.table, u->from->alias,
                                         sql_make_join(a, u->from, u->others));
}

/* The tag change step under construction. */
struct tag_step {
    struct sql_target_rows rows;
    struct sql_tag_encoder tags;
    struct buf values;
    struct buf keys;
    struct buf next_values;
    struct sql_earlier_changes *earlier; /* changes made by earlier WITH items; may be NULL */
    uint64_t series_count;
};

static void end_step(struct sql_execution *x, struct tag_step *s)
{
    if (s->keys.size > 0) {
        buf_put_bytes(&s->keys, buf_bytes(&s->values));
        (void)sql_transaction_change(x->transaction, x->context, s->tags.targets.table,
                                     STEP_SET_TAGS, (struct series_change){0}, &s->keys);
    }
}

static bool add_series(struct sql_execution *x, struct tag_step *s,
                       const struct sql_vector *columns, size_t row)
{
    const struct update_plan *plan = x->plan;
    const struct sql_targets *targets = &plan->targets;
    const struct sql_vector *key = columns + targets->count + 1;
    if (s->earlier != NULL &&
        sql_earlier_changes_have_series(s->earlier, sql_tag_encoder_key(&s->tags, key, row))) {
        return !sql_failed(x->context);
    }
    buf_reset(&s->next_values);
    for (size_t i = 0; i < targets->count; i++) {
        if (!sql_tag_encoder_put(&s->tags, table_field(targets->table, targets->indexes[i]).place,
                                 s->rows.query->columns[i].type, sql_datum_at(columns[i], row),
                                 &s->next_values)) {
            return false;
        }
    }
    if (!bytes_equal(buf_bytes(&s->values), buf_bytes(&s->next_values))) {
        end_step(x, s);
        buf_reset(&s->values);
        buf_put_bytes(&s->values, buf_bytes(&s->next_values));
    }
    struct bytes series = sql_tag_encoder_key(&s->tags, key, row);
    if (!sql_target_rows_take(&s->rows, series, buf_bytes(&s->values))) {
        transaction_put_key(&s->keys, series);
    }
    sql_part_note_series(x->transaction, targets->table, series);
    s->series_count++;
    x->row_count += (uint64_t)columns[targets->count].values[row].integer;
    return !sql_failed(x->context);
}

static void add_batch(struct tag_step *s, const struct sql_batch *batch)
{
    bool ok = true;
    for (size_t row = 0; ok && row < batch->row_count; row++) {
        ok = add_series(s->rows.execution, s, batch->columns, row);
    }
}

static void add_rowless(void *step, const struct series *const *series, size_t count)
{
    struct tag_step *s = step;
    struct sql_execution *x = s->rows.execution;
    struct sql_arena a = {.context = x->context};
    struct sql_batch batch = sql_frozen_rowless_series(x, &a, s->rows.table, series, count);
    if (batch.row_count > 0) {
        struct sql_cursor *cursor =
            sql_cursor_open(x->context, s->rows.query, x->view, x->parameters);
        sql_cursor_supply(cursor, batch);
        while (!sql_failed(x->context) && sql_cursor_next(cursor, &batch)) {
            add_batch(s, &batch);
        }
        sql_cursor_close(cursor);
    }
    sql_arena_deinit(&a);
}

/* Returns the number of series. */
static uint64_t update_tags(struct sql_execution *x, const struct sql_query *query)
{
    const struct update_plan *plan = x->plan;
    struct tag_step s = {.earlier = sql_earlier_changes_open(x, plan->targets.table)};
    sql_tag_encoder_init(&s.tags, x->arena, plan->targets.table);
    sql_target_rows_init(&s.rows, x, query, plan->targets.table, true);
    if (query == plan->rowless) {
        sql_frozen_visit_series(x, plan->frozen, add_rowless, &s);
    } else {
        for (struct sql_batch batch;
             !sql_failed(x->context) && sql_target_rows_next(&s.rows, &batch);) {
            add_batch(&s, &batch);
        }
    }
    end_step(x, &s);
    sql_target_rows_change(&s.rows, STEP_SET_TAGS, (struct series_change){0});
    sql_target_rows_deinit(&s.rows);
    sql_earlier_changes_close(s.earlier);
    sql_tag_encoder_deinit(&s.tags);
    buf_deinit(&s.values);
    buf_deinit(&s.next_values);
    return s.series_count;
}

static void run_update(struct sql_execution *x)
{
    const struct update_plan *plan = x->plan;
    sql_return_rows(x, plan->returning);
    uint64_t rowless_count = 0;
    if (plan->rowless != NULL && sql_has_frozen_buckets(x, plan->targets.table)) {
        rowless_count = update_tags(x, plan->rowless);
        if (x->context->error.hint[0] == '\0') {
            sql_hint(x->context, "It failed for a series that has no rows, but whose tags history "
                                 "or a materialized view still shows. WHERE can leave it out.");
        }
    }
    bool joins_series = plan->joined != NULL;
    if (joins_series || plan->query != NULL) {
        (void)update_tags(x, joins_series ? plan->joined : plan->query);
    }
    if (!joins_series && plan->rows != NULL && !sql_failed(x->context)) {
        x->row_count = sql_run_edit(x, plan->rows);
    }
    if (plan->frozen != NULL) {
        sql_report_updated_buckets(x, plan->frozen, &plan->assigned);
    }
    x->transaction->now.is_wide |=
        plan->wide_rows_min != 0 && x->row_count + rowless_count >= plan->wide_rows_min;
}

static const struct sql_statement_kind kinds[] = {
    {"update", "UPDATE", SQL_STATEMENT_COUNTS | SQL_STATEMENT_WRITES, parse_update, bind_update,
     run_update},
};
const struct sql_statement_set sql_update_statements = {kinds, SQL_COUNT(kinds)};
