/* SPDX-License-Identifier: Apache-2.0 */
/* The lateral join. It runs its right input with the arguments of a left row, and keeps the result
 * for later rows with the same arguments, unless the input is volatile.
 *
 * When the results need too much memory, it forgets them all. A result that is too large by itself
 * is passed on piece by piece. */
#include "sql/executor/join/joins.h"

enum { UNCACHED_SIZE_MAX = 256 * 1024, MEMORY_SHARE = 8 };

/* The stored right rows [first, end) for one set of arguments. */
struct result {
    uint32_t first;
    uint32_t end;
};

struct lateral {
    struct sql_operator op;
    struct sql_join_input left; /* its keys are the arguments of the right input */
    struct sql_join_input right;
    bool caches;
    struct sql_key_table arguments;
    struct sql_list results; /* struct result for each key number in 'arguments' */
    struct sql_arena result_arena;

    uint32_t row; /* current row of the left batch */
    bool has_begun;
    struct result rest; /* stored right rows not yet paired with the current row */
    /* The cache entry that the running right input is filling; may be NULL. */
    struct result *pending;
    /* Most runs of the right input per output batch; starts small so that a LIMIT can stop
     * early. */
    size_t run_count_max;
    bool *matched;    /* by row of the left batch */
    uint32_t checked; /* rows that were checked for a missing partner */
    struct sql_pairs pairs;
};

static void start(struct lateral *l)
{
    struct sql_operator *op = &l->op;
    const struct sql_correlation *c = &op->plan->correlation;
    l->result_arena.context = op->run->context;
    l->run_count_max = 1;
    l->caches = !c->is_volatile;
    for (uint32_t i = 0; i < c->args.count; i++) {
        /* Record arguments disable the cache, because sql_values_are_same() does not compare their
         * fields. */
        enum sql_type type = sql_expr_at(c->args, i)->type;
        l->caches &= type != SQL_RECORD && type != SQL_ARRAY_OF(SQL_RECORD);
    }
    sql_join_input_init(&l->left, op, false, c->args);
    sql_join_input_init(&l->right, op, true, (struct sql_list){0});
    sql_rows_init_for(op, &l->arguments.keys, c->args);
    l->right.ended = true;
}

static bool is_full(const struct lateral *l)
{
    const struct sql_context *c = l->op.run->context;
    size_t limit =
        c->settings->memory_limit > 0 ? c->settings->memory_limit : SQL_LIMIT_STATEMENT_MEMORY;
    size_t held = sql_rows_size(&l->right.rows) + (2 * sql_rows_size(&l->arguments.keys)) +
                  l->result_arena.size;
    return held > (l->caches ? limit / MEMORY_SHARE : UNCACHED_SIZE_MAX) ||
           l->right.rows.count > INT32_MAX / 2 || sql_spill_wanted(c, held, 0);
}

static void forget_results(struct lateral *l)
{
    l->pending = NULL;
    l->rest = (struct result){0};
    l->results = (struct sql_list){0};
    sql_arena_deinit(&l->result_arena);
    sql_key_table_deinit(&l->arguments);
    sql_rows_init_for(&l->op, &l->arguments.keys, l->op.plan->correlation.args);
    sql_join_forget(&l->right);
}

/* The result for the arguments of the current row, or NULL. For new arguments it sets 'pending'. */
static const struct result *find_result(struct lateral *l)
{
    struct sql_vector *args = sql_take(&l->op.scratch, l->left.key_count * sizeof *args);
    for (uint32_t i = 0; i < l->left.key_count; i++) {
        struct sql_vector v = l->left.batch[i];
        args[i] = (struct sql_vector){v.values + l->row, v.nulls != NULL ? v.nulls + l->row : NULL};
    }
    uint32_t number = 0;
    sql_key_table_find(&l->arguments, args, 1, true, &number);
    if (number >= l->results.count) {
        l->pending = sql_new(&l->result_arena, 1, sizeof *l->pending);
        sql_list_add(&l->result_arena, &l->results, l->pending);
        return NULL;
    }
    for (uint32_t i = 0; i < l->left.key_count; i++) {
        const struct sql_rows_column *known = &l->arguments.keys.columns[i];
        if (!sql_is_null(args[i], 0) &&
            !sql_values_are_same(known->type, known->values[number], args[i].values[0])) {
            return NULL;
        }
    }
    return l->results.items[number];
}

/* Starts the current left row. Returns whether the right input has to run, because no cached result
 * exists. */
static bool begin_row(struct lateral *l)
{
    l->has_begun = true;
    l->pending = NULL;
    const struct result *known = l->caches ? find_result(l) : NULL;
    uint32_t stored = (uint32_t)l->right.rows.count;
    l->rest = known != NULL ? *known : (struct result){stored, stored};
    l->right.ended = known != NULL;
    if (l->pending != NULL) {
        *l->pending = l->rest;
    }
    struct sql_list slots = l->op.plan->correlation.slots;
    for (uint32_t i = 0; i < slots.count; i++) {
        l->op.run->slots[sql_expr_at(slots, i)->id] = sql_datum_at(l->left.batch[i], l->row);
    }
    return known == NULL;
}

static void read_right(struct lateral *l)
{
    (void)sql_join_store(&l->right);
    l->rest.end = (uint32_t)l->right.rows.count;
    if (l->pending != NULL) {
        l->pending->end = l->rest.end;
    }
}

static void find_pairs(struct lateral *l, struct sql_pairs *p)
{
    size_t run_count = 0;
    while (l->row < l->left.count && p->count < SQL_LIMIT_BATCH_ROWS &&
           !sql_failed(l->op.run->context)) {
        if (l->rest.first < l->rest.end) {
            sql_pairs_add(p, l->row, l->rest.first++);
            continue;
        }
        if (l->has_begun && l->right.ended) {
            l->has_begun = false;
            l->row++;
            continue;
        }
        bool full = is_full(l);
        bool acts = (l->op.plan->correlation.effects & SQL_HAS_EFFECT) != 0;
        if (((full || acts) && p->count > 0) || (!l->has_begun && run_count == l->run_count_max)) {
            break;
        }
        if (full) {
            forget_results(l);
        }
        run_count += !l->has_begun && begin_row(l) ? 1 : 0;
        if (!l->right.ended) {
            read_right(l);
        }
    }
    bool grows = !l->op.plan->correlation.is_volatile && l->run_count_max < SQL_LIMIT_BATCH_ROWS;
    l->run_count_max *= grows ? 2 : 1;
}

static void pad(struct lateral *l, struct sql_pairs *p)
{
    for (; l->checked < l->left.count; l->checked++) {
        if (!l->matched[l->checked]) {
            sql_pairs_add(p, l->checked, SQL_NO_ROW);
        }
    }
}

static size_t lateral_next(struct sql_operator *op)
{
    struct lateral *l = (struct lateral *)op;
    if (!op->started) {
        start(l);
    }
    struct sql_pairs *p = &l->pairs;
    struct sql_stored_side stored = {&l->right, &l->right.rows};
    sql_pairs_clear(p);
    while (p->count == 0 && sql_continue(op->run->context)) {
        sql_arena_reset(&op->scratch);
        if (l->row < l->left.count) {
            find_pairs(l, p);
            sql_pairs_filter(p, &l->left, stored);
            for (size_t i = 0; i < p->count; i++) {
                l->matched[p->rows[i]] = true;
            }
        } else if (l->left.keeps_unmatched && l->checked < l->left.count) {
            pad(l, p);
        } else if (sql_join_advance(&l->left)) {
            l->matched = sql_new(&l->left.evaluator.scratch, l->left.count, sizeof *l->matched);
            l->row = 0;
            l->checked = 0;
        } else {
            break;
        }
    }
    return sql_pairs_emit(p, &l->left, stored);
}

static void lateral_close(struct sql_operator *op)
{
    struct lateral *l = (struct lateral *)op;
    sql_join_input_deinit(&l->left);
    sql_join_input_deinit(&l->right);
    sql_key_table_deinit(&l->arguments);
    sql_arena_deinit(&l->result_arena);
}

const struct sql_operator_type sql_lateral_join_operator = {sizeof(struct lateral), lateral_next,
                                                            lateral_close};
