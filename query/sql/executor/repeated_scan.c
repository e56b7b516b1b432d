/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the rows of a scan that runs many times, and answers its later runs from them. */
#include "sql/executor/repeated_scan.h"

#include "base/fast_path.h"
#include "sql/executor/match_index.h"
#include "sql/executor/spill/sql_spill.h"

enum {
    /* Storing and indexing a row costs at most as much as scanning it this often. */
    PLAIN_RUNS = 64,
    FIRST_CANDIDATES = 16, /* a small first batch, because the reader may need only one row */
};

struct stored_scan {
    struct sql_plan lookup;      /* replaces the node, and has all conditions that 'scan' lacks */
    struct sql_plan scan;        /* reads no outer value */
    struct sql_operator *source; /* runs 'scan'; NULL afterwards */
    struct sql_rows rows;
    const struct sql_match_index *index; /* NULL: the node is not replaced */
};

/* --- separating the correlated conditions --- */

static bool reads_plain_rows(const struct sql_plan *plan)
{
    const struct sql_scan *s = &plan->scan;
    return plan->kind == SQL_PLAN_SCAN && !s->newest && s->rollup.view == NULL &&
           s->rollup.states == NULL && s->key_order.constraint == NULL &&
           s->aggregates.count + s->keys.count + s->key_filters.count == 0;
}

/* Moves the correlated tests of a scan to the lookup. Returns false if the scan needs one. */
static bool move_tests(struct stored_scan *s, struct sql_arena *a, struct sql_list *tests)
{
    struct sql_list kept = {0};
    for (uint32_t i = 0; i < tests->count; i++) {
        struct sql_pushed *test = tests->items[i];
        if (test->join != NULL || (test->condition->traits & SQL_HAS_SUBQUERY) != 0) {
            return false;
        }
        if ((test->condition->traits & SQL_HAS_OUTER) == 0) {
            sql_list_add(a, &kept, test);
        } else if (test->source == 0) {
            return false;
        } else if (test->condition->kind != SQL_EXPR_ANY) { /* the filter has the lists */
            sql_list_add(a, &s->lookup.conditions, test->condition);
            struct sql_expr *column = sql_expr_at(s->scan.defined, test->source);
            if (sql_expr_find(s->scan.columns, column) == SIZE_MAX) {
                sql_list_add(a, &s->scan.columns, column);
            }
        }
    }
    *tests = kept;
    return true;
}

static bool separate(struct stored_scan *s, struct sql_arena *a, const struct sql_plan *plan,
                     const struct sql_plan *scan)
{
    s->lookup = (struct sql_plan){.kind = SQL_PLAN_SUPPLIED,
                                  .id = plan->id,
                                  .columns = plan->columns,
                                  .scan.table = scan->scan.table};
    s->scan = *scan;
    s->scan.limit = NULL;
    s->scan.offset = NULL;
    s->scan.columns = (struct sql_list){0};
    sql_list_extend(a, &s->scan.columns, scan->columns);
    if (!move_tests(s, a, &s->scan.scan.pushed) || !move_tests(s, a, &s->scan.scan.listed)) {
        return false;
    }
    if (plan != scan) {
        sql_list_extend(a, &s->lookup.conditions, plan->conditions);
    }
    return (sql_plan_traits(&s->scan) & (SQL_HAS_OUTER | SQL_HAS_SUBQUERY | SQL_HAS_VOLATILE)) == 0;
}

/* --- storing --- */

static void release(void *stored)
{
    struct stored_scan *s = stored;
    sql_operator_close(s->source);
    s->source = NULL;
    sql_rows_deinit(&s->rows);
    s->rows = (struct sql_rows){0};
}

/* The rows outlive the operators that read them, so they get only half of the budget. */
static bool store_rows(struct stored_scan *s)
{
    const struct sql_context *c = s->source->run->context;
    s->source->wanted = SIZE_MAX;
    sql_rows_init_for(s->source, &s->rows, s->scan.columns);
    for (size_t count = sql_pull(s->source); count > 0; count = sql_pull(s->source)) {
        sql_rows_append(&s->rows, sql_eval_all(s->source, s->scan.columns, count), NULL, count);
        size_t size = sql_rows_size(&s->rows);
        if (size > sql_spill_budget(c, size, 0) / 2 || size > sql_memory_left(c) / 4) {
            return false;
        }
    }
    return !sql_failed(c);
}

static void build_index(struct stored_scan *s, struct sql_run *run)
{
    struct sql_match_source source = {
        .branches = sql_match_branches(&run->arena, s->lookup.conditions, s->scan.columns),
        .rows = &s->rows,
        .columns = s->scan.columns};
    if (source.branches.count == 0) {
        return;
    }
    s->source = sql_operator_open(run, &s->scan);
    s->index = store_rows(s) ? sql_match_index_build(&run->arena, s->source, source) : NULL;
    sql_operator_close(s->source);
    s->source = NULL;
    if (s->index == NULL) {
        release(s);
    }
}

const struct sql_plan *sql_plan_for_run(struct sql_run *run, const struct sql_plan *plan)
{
    const struct sql_plan *scan = plan->kind == SQL_PLAN_FILTER ? plan->left : plan;
    if (run->counts[plan->id].loops < PLAIN_RUNS || !reads_plain_rows(scan) ||
        plan->key_filters.count > 0 || plan->is_paced || scan->is_paced || run->target != NULL ||
        run->program->has_effects || run->program->locks_rows ||
        run->context->settings->rewrites_off) {
        return plan;
    }
    struct sql_site *site = &run->states[run->program->site_count + plan->id].site;
    struct stored_scan *s = site->cache;
    if (s == NULL) {
        site->cache = s = sql_new(&run->arena, 1, sizeof *s);
        site->release = release;
        if (separate(s, &run->arena, plan, scan) && fast_path_take(FAST_PATH_REPEATED_SCAN)) {
            build_index(s, run);
        }
    }
    return s->index != NULL ? &s->lookup : plan;
}

/* --- one run --- */

struct lookup {
    struct sql_operator op;
    struct sql_match_search *search; /* NULL: all rows are candidates */
    uint32_t next;                   /* the next candidate, unless it is beyond the rows */
};

static void start(struct lookup *l, const struct stored_scan *s)
{
    l->search = sql_match_search_batch(s->index, &l->op, 1);
    l->next = l->search != NULL ? sql_match_first(l->search, 0, 0) : 0;
    sql_arena_adopt(&l->op.arena, &l->op.scratch);
}

static size_t emit_candidates(struct lookup *l, const struct stored_scan *s, size_t count_max)
{
    uint32_t *rows = sql_take(&l->op.scratch, count_max * sizeof *rows);
    size_t count = 0;
    while (count < count_max && l->next < s->rows.count) {
        rows[count++] = l->next;
        l->next = l->search != NULL ? sql_match_next(l->search) : l->next + 1;
    }
    for (uint32_t i = 0; i < s->scan.columns.count; i++) {
        sql_emit_gathered(&l->op, s->scan.columns.items[i], &s->rows, i,
                          (struct sql_selection){rows, count});
    }
    return count;
}

static size_t lookup_next(struct sql_operator *op)
{
    struct lookup *l = (struct lookup *)op;
    const struct sql_plan *plan = op->plan;
    const struct stored_scan *s = (const struct stored_scan *)plan;
    size_t count_max = SQL_LIMIT_BATCH_ROWS;
    if (!op->started) {
        start(l, s);
        count_max = FIRST_CANDIDATES;
    }
    while (l->next < s->rows.count && sql_continue(op->run->context)) {
        size_t count = emit_candidates(l, s, count_max);
        struct sql_selection kept = sql_eval_conditions(op, plan->conditions, count);
        if (kept.count > 0) {
            sql_emit_selected(op, plan->columns, sql_eval_all(op, plan->columns, count), kept.rows,
                              kept.count);
            return kept.count;
        }
        sql_arena_reset(&op->scratch);
        count_max = SQL_LIMIT_BATCH_ROWS;
    }
    return 0;
}

const struct sql_operator_type sql_repeated_scan_operator = {sizeof(struct lookup), lookup_next,
                                                             NULL};
