/* SPDX-License-Identifier: Apache-2.0 */
/* The operator for hash aggregation.
 *
 * Keys are evaluated and hashed once for each run of rows (key_runs.c). If the input is ordered by
 * some keys, the rows with equal values of those form a cluster. The groups of a cluster are output
 * and forgotten when the next cluster starts. Only the last cluster of a table may overflow, so the
 * clusters keep their order. If the groups are expected to spill, the operator first looks for such
 * an order in the rows themselves (ascent.c). */
#include "base/fast_path.h"
#include "sql/core/sql_check.h"
#include "sql/executor/group/groups.h"
#include "sql/executor/sort/top_groups.h"
#include "sql/executor/sql_slices.h"
#include "sql/types/sql_loops.h"

enum {
    RUN_LENGTH_MIN =
        /* Average run length from which one aggregate call per run beats one call for all rows. */
    16,
    /* Memory limit of a parallel slice over ordered input. One thread that discards finished groups
     * is faster than several whose tables outgrow the CPU cache. */
    CLUSTERED_SLICE_SIZE_MAX = 4 * 1024 * 1024,
    /* Above this many bytes of aggregate states, they are prefetched. */
    CACHED_SIZE_MAX = 1024 * 1024,
    /* An output batch ends when its buffered rows have built this many bytes of state. */
    LATE_SIZE_MAX = 1024 * 1024,
    KEY_SIZE = 32,             /* approximate bytes in the hash table for each key of a group */
    CHEAP_CAPACITY_MAX = 4096, /* entries of a hash table that stays in the fastest CPU cache */
    SORTED_GROUPS_MAX = 16,
    SORTED_CALLS_MIN = 3,
    SORTED_ROWS_MIN = 512,
};

struct grouping {
    struct sql_operator op;
    struct sql_key_table groups;
    struct sql_blocks blocks;
    struct sql_accumulator *accumulators;
    struct sql_run_finder finder;
    struct sql_overflow overflow; /* spilled rows: the group keys, then the input columns */
    struct sql_slices slices;
    /* Keys by which the input is ordered: from the plan, or a key found to ascend. */
    struct sql_list clusters;
    /* Input column of the key that was found to ascend, or NULL. */
    const struct sql_expr *ascending;
    struct sql_ascent ascent;
    bool has_cheap_keys;
    bool sorts_batches;         /* each batch is sorted by group, as long as there are few groups */
    size_t position;            /* the next group to output */
    size_t postponed;           /* rows at the end of the input batch that are not added yet */
    struct sql_vector *resumed; /* the postponed rows, one vector for each input column */
    struct sql_top_groups top;
    bool is_fed;            /* the operator computes one grouping set, and never pulls its input */
    struct sql_spill *tail; /* with 'is_fed': the rows that follow those that were fed, or NULL */
};

/* Whether the keys are so simple that looking up each row is cheaper than finding short runs. */
static bool has_cheap_keys(const struct sql_plan *plan)
{
    bool are_cheap = plan->values.count <= 2;
    for (uint32_t i = 0; i < plan->values.count; i++) {
        are_cheap &= sql_expr_at(plan->values, i)->kind == SQL_EXPR_COLUMN;
    }
    return are_cheap;
}

/* Whether sorting each batch into runs by group speeds up the aggregates. Floats are excluded,
 * because summing by runs would change the rounding. */
static bool gains_from_runs(const struct sql_plan *plan)
{
    bool gains = plan->calls.count >= SORTED_CALLS_MIN && plan->clusters.count == 0;
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        const struct sql_plan_call *call = plan->calls.items[i];
        gains &= call->call->function->aggregate->step_many != NULL && !call->distinct &&
                 (call->call->type == SQL_NUMERIC ||
                  sql_type_storage(call->call->type) == SQL_AS_INTEGER);
    }
    return gains;
}

static void prepare(struct grouping *g, bool is_copy)
{
    struct sql_operator *op = &g->op;
    const struct sql_plan *plan = op->plan;
    g->blocks = (struct sql_blocks){.arena = {.context = op->run->context},
                                    .late = {.context = op->run->context},
                                    .number = {.type = SQL_INT8},
                                    .are_partial = is_copy};
    sql_run_finder_init(&g->finder, op, plan->values, plan->buckets);
    struct sql_list columns = {0};
    sql_list_extend(&op->arena, &columns, plan->values);
    sql_rows_init_for(op, &g->groups.keys, columns);
    g->clusters = plan->clusters;
    g->has_cheap_keys = has_cheap_keys(plan);
    g->sorts_batches = gains_from_runs(plan) && !op->run->program->is_volatile;
    sql_list_extend(&op->arena, &columns, plan->left->columns);
    g->overflow =
        (struct sql_overflow){.op = op, .columns = columns, .key_count = g->groups.keys.width};
    g->resumed = sql_take(&op->arena, plan->left->columns.count * sizeof *g->resumed);
    g->accumulators = sql_new(&op->arena, plan->calls.count, sizeof *g->accumulators);
    for (uint32_t i = 0; i < plan->calls.count; i++) {
        sql_accumulator_init(&g->accumulators[i], op, plan->calls.items[i], &g->blocks);
        g->slices.is_decided |= !sql_call_can_merge(plan->calls.items[i]);
    }
}

/* --- the table of groups --- */

static size_t size_of_groups(const struct grouping *g)
{
    return sql_key_table_size(&g->groups) + (g->blocks.capacity * g->blocks.size) +
           g->blocks.arena.size;
}

static void add_groups(struct grouping *g, const struct sql_vector *keys, size_t count,
                       uint32_t *numbers)
{
    struct sql_blocks *b = &g->blocks;
    sql_key_table_reserve_ahead(&g->groups, count, b->size);
    sql_key_table_find(&g->groups, keys, count, true, numbers);
    size_t needed = g->groups.keys.count;
    if (needed > b->capacity) {
        b->data = sql_resize(b->arena.context, b->data, g->groups.keys.capacity * b->size);
        b->capacity = g->groups.keys.capacity;
    }
    if (needed > b->count) {
        sql_clear(b->data + (b->count * b->size), (needed - b->count) * b->size);
        b->count = needed;
    }
}

static void forget_groups(struct grouping *g)
{
    struct sql_blocks *b = &g->blocks;
    bool was_full = sql_overflow_is_on(&g->overflow);
    sql_key_table_empty(&g->groups, was_full);
    sql_arena_reset(&b->arena);
    if (was_full) {
        sql_arena_deinit(&b->arena);
        sql_free(b->arena.context, b->data);
        b->data = NULL;
        b->capacity = 0;
    }
    b->count = 0;
    g->position = 0;
}

/* Spills the rows whose group is not in the table, and returns the other rows. */
static struct sql_grouped divert_rows(struct grouping *g, const struct sql_vector *keys,
                                      struct sql_grouped rows)
{
    struct sql_operator *op = &g->op;
    struct sql_overflow *o = &g->overflow;
    size_t count = rows.rows.count;
    uint32_t *known = sql_take(&op->scratch, count * sizeof *known);
    uint32_t *unknown = sql_take(&op->scratch, count * sizeof *unknown);
    size_t known_count = 0;
    for (uint32_t i = 0; i < count; i++) {
        known[known_count] = i;
        unknown[i - known_count] = i;
        known_count += (size_t)(rows.groups[i] != SQL_NO_ROW);
    }
    struct sql_vector *vectors = sql_take(&op->scratch, o->columns.count * sizeof *vectors);
    for (uint32_t i = 0; i < o->columns.count; i++) {
        vectors[i] = i < o->key_count ? keys[i] : op->run->columns[sql_expr_at(o->columns, i)->id];
    }
    sql_partitions_write(&o->writing, vectors, unknown, count - known_count);
    return sql_grouped_narrow(&op->scratch, rows, (struct sql_selection){known, known_count});
}

/* Reorders the input batch into one run for each group, keeping the row order within a group. It
 * interleaves four parts of the batch, so that consecutive updates of a list's end do not stall the
 * CPU. */
static struct sql_grouped sort_by_group(struct grouping *g, const uint32_t *numbers, size_t count)
{
    enum { PARTS = 4 };
    struct sql_operator *op = &g->op;
    size_t group_count = g->blocks.count;
    uint32_t *order = sql_take(&op->scratch, count * sizeof *order);
    uint32_t *starts = sql_take(&op->scratch, (group_count + 1) * sizeof *starts);
    uint32_t *groups = sql_take(&op->scratch, group_count * sizeof *groups);
    size_t length = (count + PARTS - 1) / PARTS;
    uint32_t *lists = sql_take(&op->scratch, group_count * PARTS * (length + 1) * sizeof *lists);
    uint32_t *ends[SORTED_GROUPS_MAX * PARTS] = {0};
    for (size_t list = 0; list < group_count * PARTS; list++) {
        ends[list] = lists + (list * (length + 1));
    }
    for (size_t i = 0; i < length; i++) {
#pragma GCC unroll 4
        for (size_t part = 0; part < PARTS; part++) {
            size_t row = (part * length) + i;
            if (row < count) {
                *ends[((size_t)numbers[row] * PARTS) + part]++ = (uint32_t)row;
            }
        }
    }
    starts[0] = 0;
    for (size_t list = 0, total = 0; list < group_count * PARTS; list++) {
        const uint32_t *rows = lists + (list * (length + 1));
        memcpy(order + total, rows, (size_t)(ends[list] - rows) * sizeof *rows);
        total += (size_t)(ends[list] - rows);
        starts[(list / PARTS) + 1] = (uint32_t)total;
    }
    sql_loop_number_rows(0, group_count, groups);
    struct sql_list columns = op->plan->left->columns;
    sql_emit_selected(op, columns, sql_eval_all(op, columns, count), order, count);
    return (struct sql_grouped){sql_all_rows(count), starts, groups, group_count};
}

/* Adds the first runs of the input batch. 'keys' has a row for each. */
static void add_runs(struct grouping *g, const struct sql_vector *keys, struct sql_runs runs)
{
    struct sql_operator *op = &g->op;
    size_t count = runs.starts != NULL ? runs.starts[runs.count] : runs.count;
    uint32_t *numbers = sql_take(&op->scratch, runs.count * sizeof *numbers);
    struct sql_grouped rows = {sql_all_rows(count), runs.starts, numbers, runs.count};
    if (sql_overflow_is_on(&g->overflow)) {
        sql_key_table_find(&g->groups, keys, count, false, numbers);
        rows = divert_rows(g, keys, rows);
    } else {
        add_groups(g, keys, runs.count, numbers);
    }
    if (g->blocks.count * g->blocks.size > CACHED_SIZE_MAX) {
        for (size_t run = 0; run < rows.run_count; run++) {
            __builtin_prefetch(g->blocks.data + (rows.groups[run] * g->blocks.size));
        }
    }
    if (runs.count > 1 && count < runs.count * RUN_LENGTH_MIN) {
        rows = sql_grouped_by_row(&op->scratch, rows);
    }
    if (g->sorts_batches && rows.starts == NULL && rows.rows.rows == NULL &&
        count >= SORTED_ROWS_MIN && g->blocks.count <= SORTED_GROUPS_MAX) {
        rows = sort_by_group(g, rows.groups, count);
    }
    for (uint32_t i = 0; i < op->plan->calls.count && !sql_failed(op->run->context); i++) {
        sql_accumulator_add(&g->accumulators[i], rows);
    }
}

/* --- a batch of the input --- */

/* Divides the batch into runs of equal keys. In the result, 'starts' is NULL if each row is its own
 * run. */
static struct sql_runs find_runs(struct grouping *g, size_t count)
{
    const struct sql_run_finder *f = &g->finder;
    bool by_row = sql_overflow_is_on(&g->overflow);
    size_t length_min = 2;
    if (g->has_cheap_keys) {
        length_min = g->groups.capacity <= CHEAP_CAPACITY_MAX ? 8 : 3;
    }
    for (uint32_t i = 0; i < f->inputs.count && !by_row; i++) {
        uint32_t id = sql_expr_at(f->inputs, i)->id;
        const union sql_value *values = g->op.run->columns[id].values;
        /* Judge by the first rows whether runs are worth finding. A wrong guess affects only
         * speed. */
        size_t sample = count < 64 ? count : 64;
        by_row = (f->time == NULL || f->time->id != id) &&
                 sql_loop_count_changes(values, sample) > sample / length_min;
    }
    struct sql_runs runs =
        by_row ? (struct sql_runs){NULL, count} : sql_find_runs(&g->finder, count);
    runs.starts = runs.count < count ? runs.starts : NULL;
    return runs;
}

/* Whether the keys by which the input is ordered change at this run, compared with the previous run
 * or the last stored group. */
static bool starts_cluster(const struct grouping *g, const struct sql_vector *keys, size_t run)
{
    const struct sql_rows *known = &g->groups.keys;
    struct sql_list clusters = g->clusters;
    for (uint32_t i = 0; i < clusters.count && (run > 0 || known->count > 0); i++) {
        struct sql_sort_key key = {.value = clusters.items[i]};
        size_t index = sql_info(g->op.run->program, key.value)->source;
        struct sql_datum now = sql_datum_at(keys[index], run);
        struct sql_datum before =
            run > 0 ? sql_datum_at(keys[index], run - 1)
                    : sql_datum_at(sql_rows_vector(known, index, 0), known->count - 1);
        if ((before.null != now.null || before.value.integer != now.value.integer) &&
            sql_compare_datums(&key, before, now) != 0) {
            return true;
        }
    }
    return false;
}

/* Returns the number of runs before the last change of the ordered keys, or before the first change
 * if the table has spilled. Without a change, returns 'count'. */
static size_t count_runs_to_add(const struct grouping *g, const struct sql_vector *keys,
                                size_t count)
{
    bool forward = sql_overflow_is_on(&g->overflow);
    for (size_t i = 0; i < count; i++) {
        size_t run = forward ? i : count - 1 - i;
        if (starts_cluster(g, keys, run)) {
            return run;
        }
    }
    return count;
}

/* Keeps the rows of the input batch from 'first' on for the next load. */
static void postpone(struct grouping *g, size_t first, size_t count)
{
    struct sql_list columns = g->op.plan->left->columns;
    sql_skip_rows(&g->op, columns, first);
    for (uint32_t i = 0; i < columns.count; i++) {
        g->resumed[i] = g->op.run->columns[sql_expr_at(columns, i)->id];
    }
    g->postponed = count - first;
}

/* While a grouping set is being fed, grouping_sets.c watches its memory. */
static bool may_spill(const struct grouping *g)
{
    return g->op.plan->values.count > 0 && (!g->is_fed || g->tail != NULL);
}

/* Starts spilling if the table is too large. Ascending dense keys are partitioned by range instead
 * of by hash, so that each partition can use a key array too. */
static void check_input_overflow(struct grouping *g)
{
    const struct sql_key_array *a = &g->groups.array;
    if (sql_overflow_is_on(&g->overflow)) {
        return;
    }
    sql_overflow_check(&g->overflow, size_of_groups(g));
    if (sql_overflow_is_on(&g->overflow) && a->numbers != NULL && a->has_bounds &&
        a->numbers[(uint64_t)a->greatest - a->origin] + SQL_LIMIT_BATCH_ROWS > g->blocks.count) {
        uint64_t span = (uint64_t)a->greatest - (uint64_t)a->least;
        g->overflow.writing.range_bits = 63 - (unsigned)__builtin_clzll(span / 2 | 1);
    }
}

static void add_batch(struct grouping *g, size_t count, bool stops_at_cluster)
{
    struct sql_operator *op = &g->op;
    const struct sql_plan *plan = op->plan;
    struct sql_runs runs = find_runs(g, count);
    struct sql_vector *keys = sql_take(&op->scratch, plan->values.count * sizeof *keys);
    for (uint32_t i = 0; i < plan->values.count; i++) {
        keys[i] =
            sql_eval(op, plan->values.items[i], (struct sql_selection){runs.starts, runs.count});
    }
    if (stops_at_cluster) {
        runs.count = count_runs_to_add(g, keys, runs.count);
    }
    if (runs.count > 0 && !sql_failed(op->run->context)) {
        add_runs(g, keys, runs);
    }
    size_t added = runs.starts != NULL ? runs.starts[runs.count] : runs.count;
    if (added < count) {
        postpone(g, added, count);
    } else if (may_spill(g)) {
        check_input_overflow(g);
    }
    sql_arena_reset(&op->scratch);
}

/* --- several threads --- */

static size_t add_slice_batch(struct sql_operator *op, size_t count)
{
    struct grouping *g = (struct grouping *)op;
    if (g->accumulators == NULL) {
        prepare(g, true);
    }
    add_batch(g, count, false);
    size_t size = size_of_groups(g);
    for (uint32_t i = 0; i < op->plan->calls.count; i++) {
        size += sql_key_table_size(&g->accumulators[i].firsts.seen);
    }
    return sql_overflow_is_on(&g->overflow) ? SIZE_MAX : size;
}

void sql_groups_merge(struct sql_operator *op, struct sql_operator *source)
{
    struct grouping *g = (struct grouping *)op;
    const struct grouping *other = (const struct grouping *)source;
    const struct sql_rows *rows = &other->groups.keys;
    if (rows->count == 0) {
        return;
    }
    struct sql_vector *keys = sql_take(&op->scratch, g->groups.keys.width * sizeof *keys);
    for (size_t i = 0; i < g->groups.keys.width; i++) {
        size_t index = sql_expr_find(source->plan->defined, op->plan->defined.items[i]);
        CHECK(index < rows->width);
        keys[i] = sql_rows_vector(rows, index, 0);
    }
    uint32_t *numbers = sql_resize(op->run->context, NULL, rows->count * sizeof *numbers);
    add_groups(g, keys, rows->count, numbers);
    for (uint32_t i = 0; i < op->plan->calls.count && !sql_failed(op->run->context); i++) {
        sql_accumulator_merge(&g->accumulators[i], &other->accumulators[i], numbers,
                              sql_all_rows(rows->count));
    }
    sql_free(op->run->context, numbers);
}

static struct sql_group_table group_table_of(struct sql_operator *op)
{
    struct grouping *g = (struct grouping *)op;
    return (struct sql_group_table){&g->groups, &g->blocks, g->accumulators};
}

static void merge_groups_of_slice(struct sql_operator *op, struct sql_operator *copy)
{
    if (((struct grouping *)op)->slices.is_last_merge && sql_groups_count(copy) > 0 &&
        fast_path_take(FAST_PATH_LAST_MERGE)) {
        sql_merge_last(op, group_table_of(op), group_table_of(copy));
    } else {
        sql_groups_merge(op, copy);
    }
}

/* --- a key that ascends --- */

static size_t examine_batch(struct sql_operator *op, size_t count)
{
    struct grouping *g = (struct grouping *)op;
    const struct sql_expr *key = op->plan->values.items[sql_ascent_key(op)];
    sql_ascent_add(&g->ascent, op->run->columns[key->id], count);
    return sql_ascent_is_useful(&g->ascent) ? 0 : SIZE_MAX;
}

static void merge_ascent(struct sql_operator *op, struct sql_operator *copy)
{
    sql_ascent_extend(&((struct grouping *)op)->ascent, &((struct grouping *)copy)->ascent);
}

static bool would_spill(const struct grouping *g, double group_count)
{
    size_t size = g->blocks.size + (g->groups.keys.width * KEY_SIZE);
    return group_count > (double)SQL_LIMIT_BATCH_ROWS &&
           group_count * (double)size > (double)sql_spill_budget(g->op.run->context, 0, 0);
}

/* Reads the input in advance to see whether a key ascends, and stops at the first decrease. Then
 * closes the input, so that it restarts. */
static void look_for_clusters(struct grouping *g)
{
    static const struct sql_reducer reducer = {.add = examine_batch, .merge = merge_ascent};
    struct sql_operator *op = &g->op;
    size_t key = sql_ascent_key(op);
    if (g->clusters.count > 0 || key == SIZE_MAX || op->plan->had_no_estimate ||
        !would_spill(g, op->plan->rows) || !fast_path_take(FAST_PATH_ASCENT)) {
        return;
    }
    struct sql_slices unused = g->slices;
    g->slices.is_decided = false;
    size_t count = 0;
    do {
        count = sql_slices_pull(&g->slices, op, &reducer);
    } while (count > 0 && examine_batch(op, count) == 0);
    sql_slices_deinit(&g->slices);
    g->slices = unused;
    sql_operator_close(op->left);
    op->left = NULL;
    if (sql_ascent_is_useful(&g->ascent) && would_spill(g, (double)g->ascent.key_count)) {
        g->clusters = (struct sql_list){0};
        sql_list_add(&op->arena, &g->clusters, op->plan->defined.items[key]);
        g->ascending = op->plan->values.items[key];
        g->ascent = (struct sql_ascent){0};
        g->sorts_batches = false;
    }
}

/* Pulls a batch and verifies that the key still ascends. If the order differed from the first read,
 * a group would be output twice. */
static size_t pull_ascending(struct grouping *g)
{
    size_t count = sql_pull_left(&g->op);
    if (count > 0) {
        sql_ascent_add(&g->ascent, g->op.run->columns[g->ascending->id], count);
    }
    return SQL_CHECK(g->op.run->context, !g->ascent.is_broken) ? count : 0;
}

/* --- filling the table --- */

static size_t read_tail(struct grouping *g)
{
    const struct sql_vector *vectors = NULL;
    size_t count =
        g->tail != NULL && sql_continue(g->op.run->context) ? sql_spill_read(g->tail, &vectors) : 0;
    if (count > 0) {
        sql_emit_selected(&g->op, g->op.plan->left->columns, vectors, NULL, count);
    }
    return count;
}

static size_t next_input(struct grouping *g)
{
    struct sql_operator *op = &g->op;
    size_t count = g->postponed;
    if (count > 0) {
        g->postponed = 0;
        sql_emit_selected(op, op->plan->left->columns, g->resumed, NULL, count);
        return count;
    }
    if (g->is_fed) {
        return read_tail(g);
    }
    if (g->ascending != NULL) {
        return pull_ascending(g);
    }
    bool is_clustered = g->clusters.count > 0;
    struct sql_reducer reducer = {add_slice_batch, merge_groups_of_slice,
                                  is_clustered ? CLUSTERED_SLICE_SIZE_MAX : 0, is_clustered, NULL};
    g->slices.is_decided |= sql_overflow_is_on(&g->overflow);
    return sql_slices_pull(&g->slices, op, &reducer);
}

/* Reads the input to its end or, if it is ordered, up to a change of the ordered keys. */
static void load_input(struct grouping *g)
{
    const struct sql_plan *plan = g->op.plan;
    /* Ordered input needs its first group in the table. */
    if (may_spill(g) && g->clusters.count == 0) {
        sql_overflow_check(&g->overflow, SQL_SPILL_SIZE_MIN);
    }
    do {
        size_t count = next_input(g);
        if (count == 0) {
            break;
        }
        add_batch(g, count, g->clusters.count > 0);
    } while (g->postponed == 0);
    /* Without keys there is one group, even if there are no rows. */
    if (plan->values.count == 0 && g->blocks.count == 0) {
        uint32_t number = 0;
        add_groups(g, NULL, 1, &number);
    }
}

static void load_partition(struct grouping *g)
{
    struct sql_operator *op = &g->op;
    struct sql_overflow *o = &g->overflow;
    const struct sql_vector *vectors = NULL;
    for (size_t count = sql_spill_read(o->reading, &vectors);
         count > 0 && sql_continue(op->run->context);
         count = sql_spill_read(o->reading, &vectors)) {
        sql_emit_selected(op, op->plan->left->columns, vectors + o->key_count, NULL, count);
        add_runs(g, vectors, (struct sql_runs){NULL, count});
        sql_overflow_check(o, size_of_groups(g));
        sql_arena_reset(&op->scratch);
    }
}

static void load(struct grouping *g)
{
    if (g->op.started) {
        forget_groups(g);
    }
    if (sql_overflow_next(&g->overflow)) {
        load_partition(g);
    } else if (!g->op.started || g->postponed > 0) {
        load_input(g);
        if (g->blocks.count == 0 && sql_overflow_next(&g->overflow)) {
            load_partition(g);
        }
    }
    for (uint32_t i = 0; i < g->op.plan->calls.count; i++) {
        sql_accumulator_complete(&g->accumulators[i]);
    }
}

/* Feeds the buffered rows of the next groups to their aggregates, and returns how many groups are
 * ready for output. */
static size_t catch_up(struct grouping *g)
{
    uint32_t call_count = g->op.plan->calls.count;
    size_t limit = g->position + sql_batch_size(g->blocks.count - g->position);
    size_t end = g->position;
    while (end < limit && g->blocks.late.size <= LATE_SIZE_MAX) {
        end = limit;
        for (uint32_t i = 0; i < call_count; i++) {
            size_t last = sql_accumulator_horizon(&g->accumulators[i]);
            if (last < end) {
                end = last + 1;
            }
        }
        for (uint32_t i = 0; i < call_count; i++) {
            sql_accumulator_catch_up(&g->accumulators[i], end);
        }
    }
    return end - g->position;
}

static void grouping_close(struct sql_operator *op)
{
    struct grouping *g = (struct grouping *)op;
    sql_slices_deinit(&g->slices);
    for (uint32_t i = 0; g->accumulators != NULL && i < op->plan->calls.count; i++) {
        sql_accumulator_deinit(&g->accumulators[i]);
    }
    sql_overflow_deinit(&g->overflow);
    sql_key_table_deinit(&g->groups);
    sql_free(op->run->context, g->blocks.data);
    sql_arena_deinit(&g->blocks.arena);
    sql_arena_deinit(&g->blocks.late);
}

/* Frees the groups and the input after the last output. The next branch of a UNION, for example,
 * then reuses memory that is already mapped. */
static void release(struct grouping *g)
{
    grouping_close(&g->op);
    sql_operator_close(g->op.left);
    g->op.left = NULL;
    *g = (struct grouping){.op = g->op};
}

void sql_groups_keep_top(struct sql_operator *op, struct sql_top_groups top)
{
    ((struct grouping *)op)->top = top;
}

/* Selects among the next groups those that the sort above would keep. Their keys are in the batch. */
static struct sql_selection select_top_groups(struct grouping *g, size_t count)
{
    struct sql_operator *op = &g->op;
    for (uint32_t i = 0; i < op->plan->calls.count; i++) {
        struct sql_accumulator *a = &g->accumulators[i];
        if (sql_expr_find(g->top.keys, a->plan->results.items[0]) != SIZE_MAX) {
            sql_accumulator_emit(a, g->position, sql_all_rows(count));
        }
    }
    uint32_t *rows = sql_take(&op->scratch, count * sizeof *rows);
    return sql_failed(op->run->context)
               ? sql_all_rows(0)
               : sql_sorter_select(g->top.sorter, sql_eval_all(op, g->top.keys, count), count,
                                   rows);
}

/* Moves past 'count' groups, and returns how many of them it has output. */
static size_t emit_groups(struct grouping *g, size_t count)
{
    struct sql_operator *op = &g->op;
    struct sql_list keys = op->plan->defined;
    keys.count = op->plan->values.count;
    for (uint32_t i = 0; i < keys.count; i++) {
        sql_emit_stored(op, keys.items[i], &g->groups.keys, i, g->position);
    }
    struct sql_selection s =
        g->top.sorter != NULL ? select_top_groups(g, count) : sql_all_rows(count);
    if (s.rows != NULL) {
        sql_emit_selected(op, keys, sql_eval_all(op, keys, count), s.rows, s.count);
    }
    for (uint32_t i = 0; i < op->plan->calls.count; i++) {
        sql_accumulator_emit(&g->accumulators[i], g->position, s);
    }
    g->position += count;
    return s.count;
}

static size_t grouping_next(struct sql_operator *op)
{
    struct grouping *g = (struct grouping *)op;
    if (!op->started && !g->is_fed) {
        prepare(g, false);
        look_for_clusters(g);
    }
    for (;; sql_arena_reset(&op->scratch)) {
        sql_arena_deinit(&g->blocks.late);
        bool has_more =
            g->postponed > 0 || sql_overflow_is_on(&g->overflow) || g->overflow.waiting_count > 0;
        if (!op->started || (g->position == g->blocks.count && has_more)) {
            load(g);
        }
        size_t count = catch_up(g);
        if (count == 0 && !g->is_fed) {
            release(g);
            return 0;
        }
        count = emit_groups(g, count);
        if (count > 0 || g->top.sorter == NULL || !sql_continue(op->run->context)) {
            return count;
        }
    }
}

const struct sql_operator_type sql_aggregate_operator = {sizeof(struct grouping), grouping_next,
                                                         grouping_close};

/* --- one of several grouping sets --- */

void sql_groups_prepare(struct sql_operator *op, bool is_copy)
{
    struct grouping *g = (struct grouping *)op;
    prepare(g, is_copy);
    g->is_fed = true;
    g->sorts_batches = false; /* other sets read the same batch */
}

void sql_groups_add(struct sql_operator *op, size_t count)
{
    add_batch((struct grouping *)op, count, false);
}

size_t sql_groups_count(const struct sql_operator *op)
{
    return ((const struct grouping *)op)->blocks.count;
}

size_t sql_groups_size(const struct sql_operator *op)
{
    return size_of_groups((const struct grouping *)op);
}

size_t sql_groups_next(struct sql_operator *op, struct sql_spill *tail)
{
    ((struct grouping *)op)->tail = tail;
    sql_arena_reset(&op->scratch);
    size_t count = grouping_next(op);
    op->started = true;
    return count;
}
