/* SPDX-License-Identifier: Apache-2.0 */
/* Parses, binds and runs DELETE.
 *
 * In general the selected rows are removed one by one, and the log gets their old values. If the
 * conditions select a set of series in one range of times, a first query counts the rows of each
 * series. Many rows then become one delete step, which names only the series and the range. The
 * range of a series ends at the last row that the statement has seen, so it spares rows that others
 * append meanwhile. Many ended series get a second step, which names their ids. */
#include "sql/access/sql_rights.h"
#include "sql/catalog/sql_class.h"
#include "sql/dml/buckets/bucket_changes.h"
#include "sql/dml/buckets/bucket_purge.h"
#include "sql/dml/buckets/frozen_selection.h"
#include "sql/dml/joined_series.h"
#include "sql/dml/row_editor.h"
#include "sql/dml/target_rows.h"
#include "sql/executor/executor.h"
#include "sql/transaction/transaction_state.h"
#include "sql/types/sql_time.h"
#include "tsdb/catalog/catalog.h"
#include "tsdb/catalog/series.h"
#include "tsdb/catalog/temporary_catalog.h"
#include "tsdb/catalog/time_unit.h"

/* If a table has more series than this, a delete of all its series does not list their keys. */
enum { LISTED_SERIES_MAX = 128 * 1024 };

struct deletion_tree {
    struct sql_from *from;
    struct sql_from *others; /* the tables of USING; may be NULL */
    struct sql_node *where;
    struct sql_list returning;
};

enum { COUNT_COLUMN, FIRST_COLUMN, LAST_COLUMN, KEY_COLUMNS };

struct delete_plan {
    const struct table *table;
    const struct sql_edit_plan *rows;
    const struct sql_query *returning; /* may be NULL */
    /* Row count, first time, last time and key of each series; NULL if the conditions select no
     * time range. */
    const struct sql_query *by_series;
    /* Like 'by_series', over all series together; NULL if the delete selects only some series. */
    const struct sql_query *in_total;
    const struct sql_query
        *joined; /* like 'by_series', with USING (joined_series.h); may be NULL */
    /* NULL unless a materialized view keeps the buckets of the deleted rows. */
    const struct sql_purge *purge;
    const struct sql_frozen_selection *frozen; /* NULL: the table has no materialized views */
    /* Used instead of the fields above if the target is a materialized view. */
    const struct sql_bucket_delete *buckets;
    bool reads_changing_tag;
    size_t parameter_count; /* number of the statement's own parameters */
    bool reads_clock;       /* the current time is passed as one extra parameter */
};

static void *parse_delete(struct sql_parser *p)
{
    struct deletion_tree *d = sql_new(p->arena, 1, sizeof *d);
    sql_expect(p, "from");
    d->from = sql_parse_changed_table(p);
    d->others = sql_accept(p, "using") ? sql_parse_from(p) : NULL;
    d->where = sql_parse_change_condition(p);
    d->returning = sql_parse_returning(p);
    sql_settle_asof(p, &(struct sql_select){.position = d->from->position,
                                            .from = d->others,
                                            .where = d->where,
                                            .targets = d->returning});
    return d;
}

/* The columns before KEY_COLUMNS. */
static struct sql_list make_summaries(const struct sql_changed_table *t)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_node *time = sql_make_name(a, t->table->columns[0].name);
    struct sql_list values = {0};
    sql_list_add(a, &values, sql_make_count(a));
    sql_list_add(a, &values, sql_make_node(a, SQL_NODE_CALL, "min", time, NULL));
    sql_list_add(a, &values, sql_make_node(a, SQL_NODE_CALL, "max", time, NULL));
    return values;
}

static const struct sql_query *bind_range(const struct sql_changed_table *t, struct sql_node *where,
                                          bool all_series)
{
    struct sql_arena *a = t->binding->arena;
    struct sql_list values = make_summaries(t);
    struct sql_list keys = {0};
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

static void bind_buckets(struct sql_binding *b, const struct table *view)
{
    const struct deletion_tree *d = b->tree;
    struct delete_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    if (d->others != NULL || d->returning.count > 0) {
        sql_fail(b->arena->context, SQLSTATE_FEATURE_NOT_SUPPORTED,
                 "DELETE on a materialized view takes neither USING nor RETURNING");
        return;
    }
    plan->buckets = sql_bind_bucket_delete(
        &(struct sql_changed_table){b, view, d->from, NULL, false}, d->where);
    b->plan = plan;
}

static void bind_for_views(const struct sql_changed_table *t, struct sql_node *where,
                           const struct sql_condition_parts *parts, struct delete_plan *plan)
{
    const struct catalog *catalog = t->binding->arena->context->catalog;
    if (sql_next_view_of(catalog, t->table, &(size_t){0}) == NULL) {
        return;
    }
    struct sql_frozen_selection *frozen = sql_frozen_selection_bind(t, parts);
    frozen->removes_history = table_has_history(t->table) &&
                              delete_rule_fate(frozen->shape, HOLDER_HISTORY) == FATE_REMOVE;
    plan->frozen = frozen;
    if (parts->is_of_time && sql_has_start_offset(catalog, t->table)) {
        plan->purge = sql_bind_purge(t, parts, bind_range(t, where, true));
    }
}

/* Replaces clock_timestamp() in 'where' by an extra parameter, if a materialized view of the table
 * has a start offset. Returns the condition to use. */
static struct sql_node *bind_clock(const struct sql_changed_table *t, struct sql_node *where,
                                   struct delete_plan *plan)
{
    struct sql_node *replaced = sql_has_start_offset(t->binding->arena->context->catalog, t->table)
                                    ? sql_bind_clock_parameter(t, where)
                                    : NULL;
    if (replaced == NULL) {
        return where;
    }
    plan->reads_clock = true;
    plan->rows = sql_bind_edit(t, replaced, NULL);
    return replaced;
}

static void bind_ranges(const struct sql_changed_table *t, struct sql_node *where,
                        const struct sql_condition_parts *parts, struct delete_plan *plan)
{
    if (t->others != NULL) {
        struct sql_select *select =
            sql_select_joined_series(t, where, (struct sql_list){0}, make_summaries(t));
        plan->joined = select != NULL ? sql_binding_query(t->binding, select, NULL, 0) : NULL;
        return;
    }
    if (parts->is_range) {
        plan->by_series = bind_range(t, where, false);
        plan->in_total = parts->of_tags.count > 0 ? NULL : bind_range(t, where, true);
    }
}

static void bind_delete(struct sql_binding *b)
{
    const struct deletion_tree *d = b->tree;
    struct sql_targets targets;
    struct sql_class k;
    if (sql_class_of_name(b->arena->context, d->from->table, &k) && k.kind == 'm') {
        bind_buckets(b, k.stored);
        return;
    }
    if (!sql_targets_bind(b->arena, d->from->table, (struct sql_list){0}, &targets)) {
        return;
    }
    if (d->others == NULL) {
        sql_allow_own_scan(b->arena->context, d->from->table, d->where, (struct sql_list){0});
    }
    struct sql_changed_table t = {b, targets.table, d->from, d->others, d->returning.count > 0};
    struct delete_plan *plan = sql_new(b->arena, 1, sizeof *plan);
    *plan = (struct delete_plan){.table = t.table, .rows = sql_bind_edit(&t, d->where, NULL)};
    b->plan = plan;
    plan->returning = sql_bind_returning(b, d->returning, t.table, d->from->alias,
                                         sql_make_join(b->arena, d->from, d->others));
    if (plan->rows->query == NULL || table_has_row_ids(t.table)) {
        return;
    }
    plan->parameter_count = b->parameter_count;
    struct sql_node *where = bind_clock(&t, d->where, plan);
    const struct sql_condition_parts parts = sql_sort_conditions(&t, where);
    plan->reads_changing_tag = !table_is_temporary(t.table) && sql_may_read_changing_tag(&t, where);
    bind_for_views(&t, where, &parts, plan);
    if (d->returning.count == 0) {
        bind_ranges(&t, where, &parts, plan);
    }
    b->parameter_count = plan->parameter_count;
}

/* The series and the time range that a DELETE selects. */
struct selection {
    struct sql_target_rows rows;
    struct series_change change;
    struct series_change by_id; /* for the series that 'rows' has taken */
    struct buf keys;
    struct buf lasts;
    /* A bound is so far from 1970 that several stored times map to one SQL timestamp. */
    bool has_inexact_time;
};

static void add_series(const struct table *t, struct selection *s, struct bytes key,
                       const struct sql_vector *columns, size_t row)
{
    int64_t first_shown = columns[FIRST_COLUMN].values[row].integer;
    int64_t last_shown = columns[LAST_COLUMN].values[row].integer;
    int64_t first = sql_first_stored_time(t, first_shown);
    int64_t last = sql_last_stored_time(t, last_shown);
    s->has_inexact_time |= !table_has_counted_time(t) &&
                           (first_shown < -SQL_TIME_EXACT || last_shown > SQL_TIME_EXACT);
    bool is_taken = sql_target_rows_take(&s->rows, key, (struct bytes){0});
    struct series_change *change = is_taken ? &s->by_id : &s->change;
    change->row_count += (uint64_t)columns[COUNT_COLUMN].values[row].integer;
    change->first = first < change->first ? first : change->first;
    change->last = last > change->last ? last : change->last;
    if (!is_taken && !change->all_series) {
        transaction_put_key(&s->keys, key);
        buf_put_u64(&s->lasts, (uint64_t)last);
    }
}

static void find_range(struct sql_execution *x, const struct sql_query *query, struct selection *s)
{
    const struct delete_plan *plan = x->plan;
    struct sql_tag_encoder tags;
    sql_tag_encoder_init(&tags, x->arena, plan->table);
    sql_target_rows_init(&s->rows, x, query, plan->table, !s->change.all_series);
    struct sql_batch batch;
    while (sql_target_rows_next(&s->rows, &batch)) {
        for (size_t row = 0; row < batch.row_count; row++) {
            if (batch.columns[COUNT_COLUMN].values[row].integer == 0) {
                continue;
            }
            struct bytes key = s->change.all_series
                                   ? (struct bytes){0}
                                   : sql_tag_encoder_key(&tags, batch.columns + KEY_COLUMNS, row);
            add_series(plan->table, s, key, batch.columns, row);
        }
    }
    sql_tag_encoder_deinit(&tags);
}

static void add_steps(struct sql_execution *x, struct selection *s)
{
    if (s->change.row_count > 0) {
        s->change.lasts = buf_bytes(&s->lasts);
        (void)sql_transaction_change(x->transaction, x->context, s->rows.table, STEP_DELETE,
                                     s->change, &s->keys);
    }
    sql_target_rows_change(&s->rows, STEP_DELETE, s->by_id);
}

/* Whether the log should get the ranges of a selection. Otherwise a second query finds its rows. */
static bool prefers_ranges(struct sql_execution *x, const struct selection *s)
{
    const struct delete_plan *plan = x->plan;
    if (plan->joined != NULL) {
        return s->by_id.row_count > 0 || plan->joined->program->is_volatile;
    }
    return s->has_inexact_time ||
           x->row_count > (uint64_t)sql_transaction_setting(x->transaction,
                                                            SETTING_KEY_XACT_LOGGED_DELETE_ROWS);
}

static void delete_rows(struct sql_execution *x, const struct delete_plan *plan)
{
    sql_return_rows(x, plan->returning);
    const struct sql_query *by_series = plan->joined != NULL ? plan->joined : plan->by_series;
    /* Delete row by row if an earlier WITH item has changed the table, because a range tombstone
     * would also hide the rows that it wrote. */
    if (by_series == NULL || sql_transaction_revisits(x->transaction, plan->table)) {
        x->row_count = sql_run_edit(x, plan->rows);
        return;
    }
    struct selection s = {.change = {.first = INT64_MAX, .last = INT64_MIN}};
    s.by_id = s.change;
    s.change.all_series =
        plan->in_total != NULL && series_set_total(plan->table->series) > LISTED_SERIES_MAX;
    find_range(x, s.change.all_series ? plan->in_total : by_series, &s);
    x->row_count = sql_failed(x->context) ? 0 : s.change.row_count + s.by_id.row_count;
    if (x->row_count > 0 && prefers_ranges(x, &s)) {
        add_steps(x, &s);
    } else if (x->row_count > 0) {
        x->row_count = sql_run_edit(x, plan->rows);
    }
    sql_target_rows_deinit(&s.rows);
    buf_deinit(&s.keys);
    buf_deinit(&s.lasts);
}

static void run_delete(struct sql_execution *x)
{
    const struct delete_plan *plan = x->plan;
    if (plan->buckets != NULL) {
        sql_run_bucket_delete(x, plan->buckets);
        return;
    }
    const struct sql_datum *parameters = x->parameters;
    if (plan->reads_clock) {
        x->parameters = sql_add_clock_parameter(x, plan->parameter_count);
    }
    bool is_purge = plan->purge != NULL && sql_begin_purge(x, plan->purge);
    delete_rows(x, plan);
    const struct deletion_tree *d = x->tree;
    x->transaction->now.is_wide |=
        !table_is_temporary(plan->table) &&
        (d->where == NULL ? x->row_count > 0 : plan->by_series != NULL && x->row_count > 1);
    x->transaction->now.deletes_by_tag |= plan->reads_changing_tag;
    if (plan->frozen != NULL) {
        sql_settle_deleted_buckets(x, plan->frozen, is_purge);
    }
    x->parameters = parameters;
}

static const struct sql_statement_kind kinds[] = {
    {"delete", "DELETE", SQL_STATEMENT_COUNTS | SQL_STATEMENT_WRITES, parse_delete, bind_delete,
     run_delete},
};
const struct sql_statement_set sql_delete_statements = {kinds, SQL_COUNT(kinds)};
