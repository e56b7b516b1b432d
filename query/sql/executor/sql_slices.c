/* SPDX-License-Identifier: Apache-2.0 */
/* Runs copies of an operator and its input chain on several threads, each over one slice of a scan,
 * and merges their results. sql_slices.h explains the scheme. */
#include "sql/executor/sql_slices.h"

#include "base/fast_path.h"
#include "base/mem.h"
#include "sql/core/sql_fork.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/spill/sql_spill.h"
#include "sql/types/sql_skipped_times.h"

enum {
    SLICE_COUNT_MAX = SCAN_PARTITIONS_MAX,
    /* If the reader may stop early, the first 1/32 of the scan is read on one thread. That bounds
     * the wasted parallel work. */
    SERIAL_PART = 32,
};

/* The state that all threads of one parallel read share. */
struct attempt {
    const struct sql_reducer *reducer;
    struct sql_operator *op;
    bool reads_right;
    struct sql_slice *copies;
    size_t size_max;
    atomic_bool is_dropped;
};

struct sql_slice {
    struct sql_fork fork;
    struct sql_run run;
    struct sql_operator *op;
};

/* The scan positions [first, end). */
struct slice {
    size_t first;
    size_t end;
};

/* --- the chain of operators above the scan --- */

static struct sql_operator *input_of(const struct sql_operator *op, bool is_right)
{
    return is_right ? op->right : op->left;
}

static size_t pull_input(struct sql_operator *op, bool is_right)
{
    return is_right ? sql_pull_right(op) : sql_pull_left(op);
}

struct inspection {
    const struct sql_run *run;
    bool is_safe;
};

/* Clears 'is_safe' if the expression must run on the statement's thread, because it has a subquery
 * or a function with SQL_NOT_PARALLEL. */
static void inspect(void *context, struct sql_expr **at)
{
    struct inspection *x = context;
    const struct sql_expr *e = *at;
    if (e->kind < SQL_EXPR_CALL || x->run->states[e->id].known) {
        return;
    }
    x->is_safe &= e->kind != SQL_EXPR_SUBQUERY &&
                  (e->kind != SQL_EXPR_CALL || (e->function->flags & SQL_NOT_PARALLEL) == 0);
    for (uint32_t i = 0; i < e->args.count && x->is_safe; i++) {
        struct sql_expr *arg = e->args.items[i];
        inspect(x, &arg);
    }
}

static bool reads_states(const struct sql_plan *plan)
{
    while (plan->kind == SQL_PLAN_FILTER) {
        plan = plan->left;
    }
    return plan->scan.rollup.states != NULL && plan->scan.rollup.states->is_stored;
}

/* Returns the operator's input if the operator can process slices of it in parallel, or NULL. */
static struct sql_operator *divided_input(const struct sql_operator *op)
{
    enum sql_plan_kind kind = op->plan->kind;
    bool by_row = kind == SQL_PLAN_FILTER || kind == SQL_PLAN_PROJECT || kind == SQL_PLAN_TOP;
    if (kind == SQL_PLAN_JOIN && !op->plan->merge.is_used &&
        op->plan->correlation.slots.count == 0) {
        return sql_join_divided_input(op);
    }
    return by_row || (kind == SQL_PLAN_APPEND && reads_states(op->plan->left)) ? op->left : NULL;
}

/* The scan at the end of the chain, or NULL. */
static struct sql_operator *find_scan(struct sql_operator *link)
{
    while (link != NULL && link->plan->kind != SQL_PLAN_SCAN) {
        link = divided_input(link);
    }
    return link;
}

static const struct sql_divisible *methods_of(const struct sql_operator *scan)
{
    return reads_states(scan->plan) ? &sql_divisible_states : &sql_divisible_rows;
}

static bool is_safe(const struct sql_operator *op, const struct sql_operator *input)
{
    struct inspection x = {op->run, true};
    for (const struct sql_operator *link = op; link->plan->kind != SQL_PLAN_SCAN;
         link = link == op ? input : divided_input(link)) {
        sql_plan_visit((struct sql_plan *)(uintptr_t)link->plan, inspect, &x);
    }
    return x.is_safe;
}

static struct sql_operator *open_copy(struct sql_run *run, const struct sql_plan *plan)
{
    struct sql_operator *copy = sql_operator_open(run, plan);
    run->counts[plan->id].loops--;
    return copy;
}

static bool needs_last_copy(const struct sql_operator *link)
{
    bool needs = false;
    for (; link != NULL; link = divided_input(link)) {
        needs |= link->plan->kind == SQL_PLAN_JOIN && sql_join_needs_last_fork(link);
    }
    return needs;
}

/* Copies a chain of operators for one slice. A copy made in the original's own sql_run is the last
 * to run, so its joins output their unmatched rows. */
static struct sql_operator *copy_chain(struct sql_operator *link, struct sql_run *run,
                                       struct slice range)
{
    struct sql_operator *copy = open_copy(run, link->plan);
    if (link->plan->kind == SQL_PLAN_APPEND) { /* only the original reads the right input */
        copy->right = open_copy(run, link->plan->right);
        copy->right->ended = true;
    }
    if (link->plan->kind == SQL_PLAN_SCAN) {
        methods_of(link)->fork(link, copy, range.first, range.end);
    } else if (link->plan->kind == SQL_PLAN_JOIN) {
        sql_join_fork(link, copy, copy_chain(divided_input(link), run, range), run == link->run);
    } else {
        copy->left = copy_chain(divided_input(link), run, range);
    }
    return copy;
}

/* --- one thread's copy of the operator --- */

static void slice_init(struct sql_slice *slice, struct attempt *a, size_t memory_limit,
                       struct slice range)
{
    const struct sql_run *run = a->op->run;
    sql_fork_init(&slice->fork, run->context, memory_limit, &a->is_dropped);
    sql_run_init(&slice->run, &slice->fork.context, run->program, run->view, run->parameters);
    slice->run.slots = run->slots;
    slice->run.target = run->target;
    memcpy(slice->run.notices, run->notices, run->program->plan_count * sizeof *run->notices);
    for (uint32_t i = 0; i < run->program->site_count; i++) {
        slice->run.states[i].known = run->states[i].known;
        slice->run.states[i].constant = run->states[i].constant;
    }
    slice->op = sql_operator_open(&slice->run, a->op->plan);
    *(a->reads_right ? &slice->op->right : &slice->op->left) =
        copy_chain(input_of(a->op, a->reads_right), &slice->run, range);
    if (a->reducer->fork != NULL) {
        a->reducer->fork(a->op, slice->op);
    }
}

static void slice_deinit(struct sql_slice *slice)
{
    if (slice->op != NULL) {
        sql_operator_close(slice->op);
        sql_arena_deinit(&slice->run.arena);
        sql_context_deinit(&slice->fork.context);
        slice->op = NULL;
    }
}

static void drop_copies(struct sql_slices *s)
{
    for (size_t i = 0; i < s->copy_count; i++) {
        slice_deinit(&s->copies[i]);
    }
    mem_free(s->copies);
    s->copies = NULL;
    s->copy_count = 0;
}

/* --- running the slices --- */

struct reading {
    struct attempt *attempt;
    struct sql_operator *op;
};

static void read_input(void *argument)
{
    const struct reading *r = argument;
    struct attempt *a = r->attempt;
    while (!atomic_load_explicit(&a->is_dropped, memory_order_relaxed)) {
        size_t count = pull_input(r->op, a->reads_right);
        if (count == 0) {
            return;
        }
        if (a->reducer->add(r->op, count) > a->size_max) {
            a->is_dropped = true;
        }
    }
}

static void read_slice(void *argument, size_t index)
{
    struct attempt *a = argument;
    struct reading r = {a, index == 0 ? a->op : a->copies[index - 1].op};
    struct sql_context *c = r.op->run->context;
    if (!sql_guard_run(c, read_input, &r) || sql_failed(c)) {
        a->is_dropped = true;
    }
}

static void merge_copies(struct sql_slices *s, struct sql_operator *op, const struct sql_reducer *r)
{
    struct sql_context *c = op->run->context;
    size_t peak = c->memory_used;
    for (size_t i = 0; i < s->copy_count; i++) {
        peak += s->copies[i].fork.context.memory_peak;
    }
    c->memory_peak = peak > c->memory_peak ? peak : c->memory_peak;
    for (size_t i = 0; i < s->copy_count && !sql_failed(c); i++) {
        struct sql_slice *slice = &s->copies[i];
        for (uint32_t id = 0; id < op->run->program->plan_count; id++) {
            op->run->counts[id].rows += slice->run.counts[id].rows;
            op->run->counts[id].stored_buckets += slice->run.counts[id].stored_buckets;
        }
        if (slice->run.counts[input_of(op, s->reads_right)->plan->id].rows > 0) {
            s->is_last_merge = i + 1 == s->copy_count && s->rest == NULL;
            r->merge(op, slice->op);
        }
        if (sql_failed(&slice->fork.context) && !sql_failed(c)) {
            c->error = slice->fork.context.error;
        }
        sql_skipped_times_pass_on(&slice->fork.context, c);
        slice_deinit(slice);
    }
}

static void divide(struct sql_slices *s, struct sql_operator *op, const struct sql_reducer *r,
                   struct slice open, size_t count)
{
    struct sql_context *c = op->run->context;
    struct sql_operator *input = input_of(op, s->reads_right);
    struct sql_operator *scan = find_scan(input);
    size_t memory_limit = (sql_memory_left(c) / count) + 1;
    size_t budget = sql_spill_budget(c, 0, 0) / count;
    budget = budget < memory_limit / 2 ? budget : memory_limit / 2;
    struct attempt a = {.reducer = r,
                        .op = op,
                        .reads_right = s->reads_right,
                        .copies = mem_array(count - 1, sizeof *a.copies),
                        .size_max = r->size_max > 0 && r->size_max < budget ? r->size_max : budget};
    size_t size = open.end - open.first;
    size_t own_end = open.first + (size / count);
    bool was_paused = sql_guard_pause();
    s->copies = a.copies;
    s->copy_count = count - 1;
    for (size_t i = 1; i < count; i++) {
        slice_init(
            &a.copies[i - 1], &a, memory_limit,
            (struct slice){open.first + (size * i / count), open.first + (size * (i + 1) / count)});
    }
    methods_of(scan)->trim(scan, own_end);
    c->settings->helpers->run(c->settings->helpers->threads, count, read_slice, &a);
    for (size_t i = 0; i < s->copy_count; i++) {
        a.copies[i].fork.is_dropped = NULL;
    }
    if (a.is_dropped) {
        drop_copies(s);
    }
    if (!sql_failed(c) && (a.is_dropped || needs_last_copy(input))) {
        size_t first = a.is_dropped ? own_end : open.end;
        s->rest = copy_chain(input, op->run, (struct slice){first, open.end});
    }
    sql_guard_resume(was_paused);
    if (c->abandoned && sql_failed(c)) {
        /* A nested guard was aborted, so the operators are in an inconsistent state. */
        sql_guard_leave(c);
    }
    merge_copies(s, op, r);
    drop_copies(s);
}

/* Decides whether to read the rest of the scan in parallel. The remaining work is estimated from
 * the rows so far. */
static void consider(struct sql_slices *s, struct sql_operator *op, const struct sql_reducer *r)
{
    const struct sql_helpers *helpers = op->run->context->settings->helpers;
    struct sql_operator *input = input_of(op, s->reads_right);
    struct sql_operator *scan = helpers != NULL ? find_scan(input) : NULL;
    s->is_decided =
        scan == NULL || helpers->core_count < 2 || methods_of(scan)->progress(scan).end == 0;
    if (s->is_decided) {
        return;
    }
    size_t count = helpers->core_count < SLICE_COUNT_MAX ? helpers->core_count : SLICE_COUNT_MAX;
    if (!r->may_be_left && methods_of(scan)->cut != NULL) {
        methods_of(scan)->cut(scan, count, helpers->rows_min);
    }
    struct scan_progress at = methods_of(scan)->progress(scan);
    size_t left = at.end - at.next;
    if (left == 0 || (r->may_be_left && at.next < at.end / SERIAL_PART) ||
        at.work_left < helpers->rows_min) {
        return;
    }
    s->is_decided = true;
    if (is_safe(op, input) && fast_path_take(FAST_PATH_SQL_SLICES)) {
        divide(s, op, r, (struct slice){at.next, at.end}, count <= left ? count : left + 1);
    }
}

size_t sql_slices_pull(struct sql_slices *s, struct sql_operator *op, const struct sql_reducer *r)
{
    if (!s->is_decided && input_of(op, s->reads_right) != NULL && !sql_failed(op->run->context)) {
        consider(s, op, r);
    }
    size_t count = pull_input(op, s->reads_right);
    return count == 0 && s->rest != NULL ? sql_pull(s->rest) : count;
}

void sql_slices_deinit(struct sql_slices *s)
{
    drop_copies(s);
    sql_operator_close(s->rest);
    s->rest = NULL;
}
