/* SPDX-License-Identifier: Apache-2.0 */
/* Reads one input of a join, from its operator or from a file. */
#include "sql/executor/join/range_zones.h"
#include "tsdb/codec/column_loops.h"

static bool reads_column(const struct sql_expr *e, const struct sql_expr *column)
{
    bool reads = e->kind == SQL_EXPR_COLUMN && e->id == column->id;
    for (uint32_t i = 0; !reads && i < e->args.count && (e->traits & SQL_HAS_COLUMN) != 0; i++) {
        reads = reads_column(e->args.items[i], column);
    }
    return reads;
}

static uint8_t use_of(const struct sql_plan *join, const struct sql_expr *column)
{
    uint8_t use = sql_expr_find(join->columns, column) != SIZE_MAX ? SQL_USED_IN_OUTPUT : 0;
    for (uint32_t i = 0; i < join->conditions.count; i++) {
        use |= reads_column(join->conditions.items[i], column) ? SQL_USED_IN_CONDITION : 0;
    }
    return use;
}

void sql_join_input_init(struct sql_join_input *in, struct sql_operator *join, bool is_right,
                         struct sql_list keys)
{
    const struct sql_plan *plan = join->plan;
    struct sql_arena empty = {.context = join->run->context};
    struct sql_list columns = is_right ? plan->right->columns : plan->left->columns;
    *in = (struct sql_join_input){
        .join = join,
        .is_right = is_right,
        .slices = {.reads_right = is_right},
        .keeps_unmatched = plan->join == SQL_JOIN_FULL ||
                           plan->join == (is_right ? SQL_JOIN_RIGHT : SQL_JOIN_LEFT),
        .key_count = keys.count,
        .uses = sql_new(&join->arena, keys.count + columns.count, sizeof *in->uses),
        .evaluator = {.run = join->run, .plan = plan, .arena = empty, .scratch = empty}};
    in->notes_matches = in->keeps_unmatched || (plan->test != SQL_TEST_NONE && !is_right);
    sql_list_extend(&join->arena, &in->values, keys);
    for (uint32_t i = 0; i < columns.count; i++) {
        in->uses[in->values.count] = use_of(plan, columns.items[i]);
        if (in->uses[in->values.count] != 0) {
            sql_list_add(&join->arena, &in->values, columns.items[i]);
        }
    }
    sql_rows_init_for(join, &in->rows, in->values);
}

void sql_join_input_deinit(struct sql_join_input *in)
{
    if (in->join == NULL) {
        return;
    }
    in->join->run->notices[in->join->plan->id] = (struct sql_notice){0};
    sql_slices_deinit(&in->slices);
    sql_spill_close(in->spill);
    sql_zones_close(in->zones);
    sql_rows_deinit(&in->rows);
    sql_key_table_deinit(&in->announced);
    sql_arena_deinit(&in->evaluator.arena);
    sql_arena_deinit(&in->evaluator.scratch);
}

static void pull_batch(struct sql_join_input *in)
{
    struct sql_operator **source = in->is_right ? &in->join->right : &in->join->left;
    in->slices.is_decided |= in->reducer == NULL;
    in->count = sql_slices_pull(&in->slices, in->join, in->reducer);
    if (in->count > 0) {
        in->batch = sql_eval_all(&in->evaluator, in->values, in->count);
    } else if (!in->stays_open) {
        sql_slices_deinit(&in->slices);
        sql_operator_close(*source);
        *source = NULL;
    }
}

static bool read_batch(struct sql_join_input *in)
{
    sql_arena_reset(&in->evaluator.scratch);
    in->count = 0;
    if (!in->ended && in->spill != NULL) {
        in->count = sql_spill_read(in->spill, &in->batch);
    } else if (!in->ended && in->zones != NULL) {
        in->count = sql_zones_read(in->zones, &in->batch);
    } else if (!in->ended) {
        pull_batch(in);
    }
    if (sql_failed(in->join->run->context)) {
        in->count = 0;
    }
    in->ended = in->count == 0;
    return !in->ended;
}

static void note_bounds(struct sql_join_input *in, struct whole_bounds b)
{
    bool is_first = in->rows.count == 0;
    in->least = is_first || b.least < in->least ? b.least : in->least;
    in->greatest = is_first || b.greatest > in->greatest ? b.greatest : in->greatest;
}

/* Reserves memory for all expected rows once a sixteenth of them has arrived. That avoids copying
 * the rows at each growth step. */
static void reserve_expected(struct sql_join_input *in)
{
    enum { EVIDENT_PART = 16 };
    if (in->rows.count < SQL_JOIN_SMALL_ROWS || in->rows.count < in->expected / EVIDENT_PART) {
        return;
    }
    if (in->expected * sql_row_size(&in->rows) < sql_memory_left(in->join->run->context) / 3 * 2) {
        sql_rows_reserve(&in->rows, in->expected);
    }
    in->expected = 0;
}

static void store_batch(struct sql_join_input *in, const struct sql_vector *batch, size_t count)
{
    if (in->key_count == 1 && count > 0) {
        note_bounds(in, column_loops()->bound_whole(0, (const uint64_t *)batch[0].values, count));
    }
    if (in->expected > 0 && count > 0) {
        reserve_expected(in);
    }
    sql_rows_append(&in->rows, batch, NULL, count);
}

bool sql_join_store(struct sql_join_input *in)
{
    bool more = read_batch(in);
    store_batch(in, in->batch, in->count);
    in->count = 0;
    return more;
}

void sql_join_forget(struct sql_join_input *in)
{
    sql_rows_deinit(&in->rows);
    sql_rows_init_for(in->join, &in->rows, in->values);
    in->replayed = 0;
}

const struct sql_vector *sql_join_stored_batch(struct sql_join_input *in, size_t first)
{
    sql_arena_reset(&in->evaluator.scratch);
    struct sql_vector *batch = sql_take(&in->evaluator.scratch, in->values.count * sizeof *batch);
    for (uint32_t i = 0; i < in->values.count; i++) {
        batch[i] = sql_rows_vector(&in->rows, i, first);
    }
    return batch;
}

void sql_join_emit_batch(struct sql_join_input *in, const struct sql_vector *batch, size_t count)
{
    for (uint32_t i = in->key_count; i < in->values.count; i++) {
        const struct sql_expr *column = in->values.items[i];
        sql_emit(in->join, column, batch[i], column->type, count);
    }
}

void sql_join_take_pulled(struct sql_join_input *in, size_t count)
{
    sql_arena_reset(&in->evaluator.scratch);
    in->batch = sql_eval_all(&in->evaluator, in->values, count);
    in->count = count;
}

void sql_join_store_pulled(struct sql_join_input *in, size_t count)
{
    sql_arena_reset(&in->evaluator.scratch);
    store_batch(in, sql_eval_all(&in->evaluator, in->values, count), count);
}

void sql_join_store_copy(struct sql_join_input *in, struct sql_join_input *copy)
{
    note_bounds(in, (struct whole_bounds){copy->least, copy->greatest});
    sql_rows_adopt(&in->rows, &copy->rows);
}

bool sql_join_advance(struct sql_join_input *in)
{
    if (in->replayed < in->rows.count) {
        in->batch = sql_join_stored_batch(in, in->replayed);
        in->count = sql_batch_size(in->rows.count - in->replayed);
        in->replayed += in->count;
        return true;
    }
    if (in->replayed > 0) {
        sql_join_forget(in);
    }
    return read_batch(in);
}

/* Returns false, and stops early, if there are more than 'key_count_max' keys. */
static bool add_keys(struct sql_join_input *in, struct sql_key_table *table, uint32_t *numbers,
                     size_t key_count_max)
{
    struct sql_list keys = in->values;
    keys.count = in->key_count;
    sql_rows_init_for(in->join, &table->keys, keys);
    uint32_t *unused =
        sql_take(&in->join->scratch, sql_batch_size(in->rows.count) * sizeof *unused);
    for (size_t first = 0; first < in->rows.count && sql_continue(in->join->run->context);
         first += SQL_LIMIT_BATCH_ROWS) {
        sql_key_table_find(table, sql_join_stored_batch(in, first),
                           sql_batch_size(in->rows.count - first), true,
                           numbers != NULL ? numbers + first : unused);
        if (table->keys.count > key_count_max) {
            return false;
        }
    }
    return true;
}

void sql_join_add_keys(struct sql_join_input *in, struct sql_key_table *table, uint32_t *numbers)
{
    (void)add_keys(in, table, numbers, SIZE_MAX);
}

void sql_join_announce(struct sql_join_input *in)
{
    struct sql_run *run = in->join->run;
    while (sql_join_store(in)) {
        if (in->rows.count > SQL_JOIN_SMALL_ROWS ||
            sql_spill_wanted(run->context, sql_rows_size(&in->rows), 0)) {
            return;
        }
    }
    sql_join_add_keys(in, &in->announced, NULL);
    run->notices[in->join->plan->id].keys = &in->announced.keys;
}

void sql_join_announce_repeated(struct sql_join_input *in)
{
    enum { KEY_COUNT_MAX = 4096 };
    struct sql_notice *notice = &in->join->run->notices[in->join->plan->id];
    if (notice->keys == NULL && add_keys(in, &in->announced, NULL, KEY_COUNT_MAX)) {
        notice->keys = &in->announced.keys;
    }
}
