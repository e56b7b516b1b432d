/* SPDX-License-Identifier: Apache-2.0 */
/* Evaluates expressions over batches. AND, OR, CASE and COALESCE evaluate an argument only for the
 * rows that the earlier arguments leave undecided, so that a guarded division does not fail.
 * Arguments that are cheap and cannot fail are evaluated for all rows, which needs no branches. */
#include "base/fast_path.h"
#include "sql/core/sql_check.h"
#include "sql/core/sql_guard.h"
#include "sql/executor/repeats.h"
#include "sql/planner/effects.h"
#include "sql/types/sql_loops.h"

enum { EAGER_SIZE_MAX = 32 }; /* largest expression, in nodes, that is evaluated for all rows */

/* A vector under construction. */
struct output {
    union sql_value *values;
    uint8_t *nulls;
};

static struct output output_new(struct sql_operator *op, size_t count)
{
    return (struct output){sql_new(&op->scratch, count, sizeof(union sql_value)),
                           sql_new(&op->scratch, count, 1)};
}

static struct sql_vector output_finish(struct output o, size_t count)
{
    return (struct sql_vector){o.values, memchr(o.nulls, 1, count) != NULL ? o.nulls : NULL};
}

void sql_invocation_init(struct sql_invocation *v, struct sql_operator *op,
                         const struct sql_expr *e, struct sql_arena *arena)
{
    struct sql_site *site = &op->run->states[e->id].site;
    site->arena = &op->run->arena;
    v->args = sql_new(arena, e->args.count, sizeof *v->args);
    v->nulls = sql_new(arena, e->args.count, 1);
    v->call = (struct sql_call){.context = op->run->context,
                                .function = e->function,
                                .arena = arena,
                                .site = site,
                                .count = e->args.count,
                                .types = sql_types_of(arena, e->args),
                                .args = v->args,
                                .nulls = v->nulls,
                                .result_type = e->type,
                                .modifier = e->modifier};
    v->has_long_args = false;
    for (uint32_t i = 0; i < e->args.count; i++) {
        v->has_long_args |= sql_type_storage(v->call.types[i]) == SQL_AS_TEXT ||
                            sql_type_storage(v->call.types[i]) == SQL_AS_ARRAY;
    }
}

void sql_invocation_charge(const struct sql_invocation *v)
{
    size_t work = SQL_WORK_STEP;
    for (size_t i = 0; i < v->call.count; i++) {
        enum sql_storage storage =
            v->nulls[i] == 0 ? sql_type_storage(v->call.types[i]) : SQL_AS_INTEGER;
        if (storage == SQL_AS_TEXT) {
            work += v->args[i].text->size;
        } else if (storage == SQL_AS_ARRAY) {
            work += v->args[i].array->count;
        }
    }
    sql_charge(work);
}

bool sql_invocation_load(struct sql_invocation *v, const struct sql_vector *args, size_t row)
{
    bool any_null = false;
    for (size_t i = 0; i < v->call.count; i++) {
        v->args[i] = args[i].values[row];
        v->nulls[i] = sql_is_null(args[i], row);
        any_null |= v->nulls[i] != 0;
    }
    v->call.result_null = false;
    if (v->has_long_args) {
        sql_invocation_charge(v);
    }
    return !any_null || (v->call.function->flags & SQL_CALLED_ON_NULL) != 0;
}

/* Calls a function with the guard paused, because it may call into the node, whose code must not be
 * left by longjmp. */
static bool call_paused(struct sql_call *call)
{
    bool was_paused = sql_guard_pause();
    bool ok = call->function->call(call);
    sql_guard_resume(was_paused);
    return ok;
}

bool sql_call_function(struct sql_call *call)
{
    return (call->function->flags & (SQL_VOLATILE | SQL_READS_CATALOG)) != 0
               ? call_paused(call)
               : call->function->call(call);
}

struct sql_datum sql_invoke(struct sql_invocation *v)
{
    const struct sql_function *f = v->call.function;
    if (!SQL_CHECK(v->call.context, f->call != NULL || f->kernel != NULL)) {
        return (struct sql_datum){.null = true};
    }
    const union sql_value *columns[SQL_SIGNATURE_SIZE];
    for (size_t i = 0; f->call == NULL && i < v->call.count && i < SQL_SIGNATURE_SIZE; i++) {
        columns[i] = &v->args[i];
    }
    bool ok = f->call != NULL ? sql_call_function(&v->call)
                              : f->kernel(&v->call, columns, 1, &v->call.result);
    return (struct sql_datum){v->call.result, !ok || v->call.result_null};
}

static struct sql_vector call_kernel(struct sql_operator *op, struct sql_invocation *v,
                                     const struct sql_vector *args, size_t count)
{
    const union sql_value *columns[SQL_SIGNATURE_SIZE];
    union sql_value *results = sql_take(&op->scratch, count * sizeof *results);
    uint8_t *nulls = NULL;
    for (size_t i = 0; i < v->call.count; i++) {
        columns[i] = args[i].values;
        if (nulls == NULL && args[i].nulls != NULL) {
            nulls = sql_new(&op->scratch, count, 1);
        }
        for (size_t row = 0; args[i].nulls != NULL && row < count; row++) {
            nulls[row] |= args[i].nulls[row];
        }
    }
    if (nulls == NULL) {
        v->call.function->kernel(&v->call, columns, count, results);
        return (struct sql_vector){results, NULL};
    }
    /* Pack the rows without nulls for the vectorized kernel, and scatter its results back
     * afterwards. */
    uint32_t *present = sql_take(&op->scratch, count * sizeof *present);
    size_t kept = 0;
    for (size_t row = 0; row < count; row++) {
        present[kept] = (uint32_t)row;
        kept += nulls[row] == 0 ? 1 : 0;
    }
    for (size_t i = 0; i < v->call.count; i++) {
        columns[i] =
            sql_gather(&op->scratch, (struct sql_vector){args[i].values, NULL}, present, kept)
                .values;
    }
    if (kept > 0) {
        v->call.function->kernel(&v->call, columns, kept, results);
    }
    for (size_t row = count; row-- > 0;) {
        results[row] = nulls[row] == 0 ? results[--kept] : sql_integer(0);
    }
    return (struct sql_vector){results, nulls};
}

static bool repeats_previous(const struct sql_vector *args, size_t count, size_t row)
{
    for (size_t i = 0; i < count; i++) {
        if (args[i].values[row].integer != args[i].values[row - 1].integer ||
            sql_is_null(args[i], row) != sql_is_null(args[i], row - 1)) {
            return false;
        }
    }
    return true;
}

/* Returns the index of the only argument of a plain call that varies by row, or SIZE_MAX. */
static size_t only_varying_argument(const struct sql_expr *e, const struct sql_vector *args)
{
    size_t found = SIZE_MAX;
    for (uint32_t i = 0; i < e->args.count; i++) {
        const struct sql_expr *arg = e->args.items[i];
        bool varies = (arg->traits & SQL_VARIES_BY_ROW) != 0;
        if (sql_type_storage(arg->type) == SQL_AS_ARRAY ||
            (varies ? found != SIZE_MAX : sql_is_null(args[i], 0))) {
            return SIZE_MAX;
        }
        found = varies ? i : found;
    }
    return e->function->flags == 0 && e->function->call != NULL ? found : SIZE_MAX;
}

/* Calls a function for each value of one argument. The other arguments are loaded once. */
static struct sql_vector call_for_values(struct sql_operator *op, struct sql_invocation *v,
                                         const struct sql_vector *args, size_t index, size_t count)
{
    const struct sql_vector in = args[index];
    struct sql_call *call = &v->call;
    struct output o = output_new(op, count);
    bool is_text = sql_type_storage(call->types[index]) == SQL_AS_TEXT;
    size_t work = SQL_WORK_STEP;
    for (size_t i = 0; i < call->count; i++) {
        v->args[i] = args[i].values[0];
        if (i != index && sql_type_storage(call->types[i]) == SQL_AS_TEXT) {
            work += v->args[i].text->size;
        }
    }
    bool has_result = false;
    for (size_t row = 0; row < count && !sql_failed(call->context); row++) {
        if (sql_is_null(in, row)) {
            o.nulls[row] = 1;
            continue;
        }
        if (!has_result || in.values[row].integer != v->args[index].integer) {
            v->args[index] = in.values[row];
            sql_charge(work + (is_text ? in.values[row].text->size : 0));
            call->result_null = false;
            if (!call->function->call(call)) {
                call->result_null = true;
            }
            has_result = true;
        }
        o.values[row] = call->result;
        o.nulls[row] = call->result_null;
    }
    return output_finish(o, count);
}

static struct sql_vector eval_call(struct sql_operator *op, const struct sql_expr *e,
                                   struct sql_selection s)
{
    struct sql_context *c = op->run->context;
    struct sql_vector *args = sql_take(&op->scratch, e->args.count * sizeof *args);
    for (uint32_t i = 0; i < e->args.count; i++) {
        args[i] = sql_eval(op, e->args.items[i], s);
    }
    struct sql_invocation v;
    sql_invocation_init(&v, op, e, &op->scratch);
    if (e->function->kernel != NULL) {
        return call_kernel(op, &v, args, s.count);
    }
    size_t varying = only_varying_argument(e, args);
    if (varying != SIZE_MAX && fast_path_take(FAST_PATH_CONSTANT_ARGUMENTS)) {
        return call_for_values(op, &v, args, varying, s.count);
    }
    struct output o = output_new(op, s.count);
    bool stable = (e->function->flags & SQL_VOLATILE) == 0;
    struct sql_datum result = {0};
    for (size_t row = 0; row < s.count && !sql_failed(c); row++) {
        /* Tags repeat from row to row, and so do the results of functions of them. */
        if (row == 0 || !stable || !repeats_previous(args, e->args.count, row)) {
            result = sql_invocation_load(&v, args, row) ? sql_invoke(&v)
                                                        : (struct sql_datum){.null = true};
        }
        o.values[row] = result.value;
        o.nulls[row] = result.null;
    }
    return output_finish(o, s.count);
}

/* Tests = or <>. Most texts differ in their sizes, and their bytes are then not read. */
static void test_equal_texts(bool wanted, const union sql_value *a, const union sql_value *b,
                             size_t count, struct output o)
{
    for (size_t i = 0; i < count; i++) {
        bool same = o.nulls[i] == 0 && a[i].text->size == b[i].text->size;
        if (o.nulls[i] == 0 && b[i].text->size > 0 && same) {
            sql_charge(b[i].text->size);
            same = bytes_equal(*a[i].text, *b[i].text);
        }
        o.values[i].integer = o.nulls[i] == 0 && same == wanted;
    }
}

static struct sql_vector eval_compare(struct sql_operator *op, const struct sql_expr *e,
                                      struct sql_selection s)
{
    struct sql_vector pair[] = {sql_eval(op, e->args.items[0], s),
                                sql_eval(op, e->args.items[1], s)};
    const union sql_value *a = pair[0].values;
    const union sql_value *b = pair[1].values;
    enum sql_type type = sql_expr_at(e->args, 0)->type;
    enum sql_storage storage = sql_type_storage(type);
    struct output o = {sql_take(&op->scratch, s.count * sizeof *o.values),
                       sql_new(&op->scratch, s.count, 1)};
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; pair[side].nulls != NULL && i < s.count; i++) {
            o.nulls[i] |= pair[side].nulls[i];
        }
    }
    unsigned holds = e->comparison;
    bool is_done = sql_is_by_value(storage);
    if (storage == SQL_AS_INTEGER) {
        sql_loop_compare_integers(holds, a, b, s.count, o.values);
    } else if (storage == SQL_AS_REAL) {
        sql_loop_compare_reals(holds, a, b, s.count, o.values);
    } else if (storage == SQL_AS_NUMERIC) {
        is_done = sql_loop_compare_numerics(holds, a, b, s.count, o.values);
    } else if (storage == SQL_AS_TEXT && sql_orders_as_bytes(type) &&
               (holds == SQL_EQUAL || holds == (SQL_LESS | SQL_GREATER))) {
        test_equal_texts(holds == SQL_EQUAL, a, b, s.count, o);
        is_done = true;
    }
    for (size_t i = 0; !is_done && i < s.count; i++) {
        if (i > 0 && repeats_previous(pair, 2, i)) {
            o.values[i] = o.values[i - 1];
        } else {
            o.values[i].integer =
                o.nulls[i] == 0 && (holds >> (1 + sql_compare(type, a[i], b[i])) & 1) != 0;
        }
    }
    return output_finish(o, s.count);
}

static struct sql_vector eval_unary(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s)
{
    struct sql_vector v = sql_eval(op, e->args.items[0], s);
    union sql_value *values = sql_take(&op->scratch, s.count * sizeof *values);
    for (size_t i = 0; i < s.count; i++) {
        values[i].integer = e->kind == SQL_EXPR_NOT ? v.values[i].integer == 0 : sql_is_null(v, i);
    }
    return (struct sql_vector){values, e->kind == SQL_EXPR_NOT ? v.nulls : NULL};
}

/* --- evaluating all arguments for all rows --- */

static bool is_eager(const struct sql_run *run, const struct sql_expr *e);

static bool are_eager(const struct sql_run *run, const struct sql_expr *e, uint32_t first)
{
    bool eager = e->size <= EAGER_SIZE_MAX;
    for (uint32_t i = first; eager && i < e->args.count; i++) {
        eager = is_eager(run, e->args.items[i]);
    }
    return eager;
}

static bool is_eager(const struct sql_run *run, const struct sql_expr *e)
{
    if (e->kind < SQL_EXPR_CALL || run->states[e->id].known) {
        return true;
    }
    bool compares_words = e->kind == SQL_EXPR_COMPARE &&
                          (sql_is_by_value(sql_type_storage(sql_expr_at(e->args, 0)->type)) ||
                           sql_expr_at(e->args, 0)->type == SQL_NUMERIC);
    bool is_logic = e->kind == SQL_EXPR_AND || e->kind == SQL_EXPR_OR || e->kind == SQL_EXPR_NOT ||
                    e->kind == SQL_EXPR_IS_NULL;
    return (compares_words || is_logic) && are_eager(run, e, 0);
}

static struct sql_vector eval_logic_eagerly(struct sql_operator *op, const struct sql_expr *e,
                                            struct sql_selection s)
{
    int64_t decisive = e->kind == SQL_EXPR_OR;
    union sql_value *decided = sql_new(&op->scratch, s.count, sizeof *decided);
    uint8_t *nulls = NULL;
    for (uint32_t arg = 0; arg < e->args.count; arg++) {
        struct sql_vector v = sql_eval(op, e->args.items[arg], s);
        sql_loop_mark(v, decisive, s.count, decided);
        if (nulls == NULL && v.nulls != NULL) {
            nulls = sql_new(&op->scratch, s.count, 1);
        }
        for (size_t i = 0; v.nulls != NULL && i < s.count; i++) {
            nulls[i] |= v.nulls[i];
        }
    }
    for (size_t i = 0; nulls != NULL && i < s.count; i++) {
        nulls[i] &= (uint8_t)(decided[i].integer ^ 1);
    }
    if (decisive == 1) {
        return (struct sql_vector){decided, nulls};
    }
    union sql_value *values = sql_new(&op->scratch, s.count, sizeof *values);
    sql_loop_mark((struct sql_vector){decided, NULL}, 0, s.count, values);
    return (struct sql_vector){values, nulls};
}

/* Evaluates a CASE without an operand for all rows. The branches are applied from last to first, so
 * that the first match wins. */
static struct sql_vector eval_case_eagerly(struct sql_operator *op, const struct sql_expr *e,
                                           struct sql_selection s)
{
    struct sql_vector last = sql_eval(op, e->args.items[e->args.count - 1], s);
    union sql_value *values = sql_take(&op->scratch, s.count * sizeof *values);
    union sql_value *taken = sql_take(&op->scratch, s.count * sizeof *taken);
    uint8_t *nulls =
        last.nulls != NULL ? memcpy(sql_take(&op->scratch, s.count), last.nulls, s.count) : NULL;
    memcpy(values, last.values, s.count * sizeof *values);
    for (uint32_t end = e->args.count - 1; end > 0; end -= 2) {
        memset(taken, 0, s.count * sizeof *taken);
        sql_loop_mark(sql_eval(op, e->args.items[end - 2], s), 1, s.count, taken);
        struct sql_vector v = sql_eval(op, e->args.items[end - 1], s);
        if (nulls == NULL && v.nulls != NULL) {
            nulls = sql_new(&op->scratch, s.count, 1);
        }
        sql_loop_blend(taken, v, s.count, values, nulls);
    }
    return (struct sql_vector){values, nulls};
}

/* --- evaluating an argument only for undecided rows --- */

/* Rows whose result is still undecided: their numbers in the batch and their positions in the
 * output. */
struct open_rows {
    uint32_t *rows;
    uint32_t *places;
    size_t count;
};

static struct open_rows open_rows_new(struct sql_operator *op, struct sql_selection s)
{
    struct open_rows o = {sql_take(&op->scratch, s.count * sizeof *o.rows),
                          sql_take(&op->scratch, s.count * sizeof *o.rows), s.count};
    for (uint32_t i = 0; i < s.count; i++) {
        o.rows[i] = s.rows != NULL ? s.rows[i] : i;
        o.places[i] = i;
    }
    return o;
}

static void move_row(struct open_rows *to, const struct open_rows *from, size_t index)
{
    to->rows[to->count] = from->rows[index];
    to->places[to->count++] = from->places[index];
}

/* Returns a temporary arena whose first block holds a few vectors. Growing from the usual size
 * would cost several allocations per batch, for which threads contend. */
static struct sql_arena nested_arena(const struct sql_operator *op, size_t row_count)
{
    enum { ROW_SIZE = 48, EXTRA_SIZE = 512 };
    return (struct sql_arena){.context = op->run->context,
                              .block_size = EXTRA_SIZE + row_count * ROW_SIZE};
}

/* Evaluates into a nested arena, so that a list of many arguments holds one vector at a time.
 * Only for results that are not pointers. */
static struct sql_vector eval_briefly(struct sql_operator *inner, const struct sql_expr *e,
                                      struct open_rows open)
{
    sql_arena_reset(&inner->scratch);
    return sql_eval(inner, e, (struct sql_selection){open.rows, open.count});
}

static struct sql_vector eval_logic(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s)
{
    if (are_eager(op->run, e, 1)) {
        return eval_logic_eagerly(op, e, s);
    }
    int64_t decisive = e->kind == SQL_EXPR_OR;
    struct sql_operator inner = {.run = op->run, .scratch = nested_arena(op, s.count)};
    struct output o = output_new(op, s.count);
    struct open_rows open = open_rows_new(op, s);
    for (size_t i = 0; i < s.count; i++) {
        o.values[i].integer = 1 - decisive;
    }
    for (uint32_t arg = 0; arg < e->args.count && open.count > 0; arg++) {
        struct open_rows before = open;
        struct sql_vector v = eval_briefly(&inner, e->args.items[arg], open);
        open.count = 0;
        for (size_t i = 0; i < before.count; i++) {
            uint32_t place = before.places[i];
            if (!sql_is_null(v, i) && v.values[i].integer == decisive) {
                o.values[place].integer = decisive;
                o.nulls[place] = 0;
            } else {
                o.nulls[place] |= sql_is_null(v, i) ? 1 : 0;
                move_row(&open, &before, i);
            }
        }
    }
    sql_arena_deinit(&inner.scratch);
    return output_finish(o, s.count);
}

static void eval_into(struct sql_operator *op, const struct sql_expr *e, struct open_rows rows,
                      struct output o)
{
    struct sql_vector v = sql_eval(op, e, (struct sql_selection){rows.rows, rows.count});
    for (size_t i = 0; i < rows.count; i++) {
        o.values[rows.places[i]] = v.values[i];
        o.nulls[rows.places[i]] = sql_is_null(v, i);
    }
}

/* For each undecided row, tests whether the CASE operand equals the WHEN value. 'operand' covers
 * all rows, and 'values' only the undecided rows. */
static struct sql_vector match_operand(struct sql_operator *op, enum sql_type type,
                                       struct sql_vector operand, struct sql_vector values,
                                       struct open_rows open)
{
    union sql_value *equal = sql_take(&op->scratch, open.count * sizeof *equal);
    for (size_t i = 0; i < open.count; i++) {
        struct sql_datum own = sql_datum_at(operand, open.places[i]);
        equal[i].integer = !own.null && !sql_is_null(values, i) &&
                           sql_compare(type, own.value, values.values[i]) == 0;
    }
    return (struct sql_vector){equal, NULL};
}

static struct sql_vector eval_case(struct sql_operator *op, const struct sql_expr *e,
                                   struct sql_selection s)
{
    bool has_operand = e->args.count % 2 == 0;
    if (!has_operand && are_eager(op->run, e, 1)) {
        return eval_case_eagerly(op, e, s);
    }
    struct output o = output_new(op, s.count);
    struct open_rows open = open_rows_new(op, s);
    struct open_rows taken = open_rows_new(op, s);
    struct sql_vector operand =
        has_operand ? sql_eval(op, e->args.items[0], s) : (struct sql_vector){0};
    for (uint32_t arg = has_operand ? 1 : 0; arg + 1 < e->args.count && open.count > 0; arg += 2) {
        struct open_rows before = open;
        struct sql_vector test =
            sql_eval(op, e->args.items[arg], (struct sql_selection){open.rows, open.count});
        if (has_operand) {
            test = match_operand(op, sql_expr_at(e->args, 0)->type, operand, test, open);
        }
        open.count = 0;
        taken.count = 0;
        for (size_t i = 0; i < before.count; i++) {
            move_row(!sql_is_null(test, i) && test.values[i].integer != 0 ? &taken : &open, &before,
                     i);
        }
        eval_into(op, e->args.items[arg + 1], taken, o);
    }
    eval_into(op, e->args.items[e->args.count - 1], open, o);
    return output_finish(o, s.count);
}

static struct sql_vector eval_coalesce(struct sql_operator *op, const struct sql_expr *e,
                                       struct sql_selection s)
{
    struct output o = output_new(op, s.count);
    struct open_rows open = open_rows_new(op, s);
    for (uint32_t arg = 0; arg < e->args.count && open.count > 0; arg++) {
        struct open_rows before = open;
        eval_into(op, e->args.items[arg], open, o);
        open.count = 0;
        for (size_t i = 0; i < before.count; i++) {
            if (o.nulls[before.places[i]] != 0) {
                move_row(&open, &before, i);
            }
        }
    }
    return output_finish(o, s.count);
}

struct sql_vector sql_eval_each_row(struct sql_operator *op, const struct sql_expr *e,
                                    struct sql_selection s)
{
    static struct sql_vector (*const evaluators[])(struct sql_operator *, const struct sql_expr *,
                                                   struct sql_selection) = {
        [SQL_EXPR_CALL] = eval_call,
        [SQL_EXPR_COMPARE] = eval_compare,
        [SQL_EXPR_ANY] = sql_eval_quantified,
        [SQL_EXPR_ALL] = sql_eval_quantified,
        [SQL_EXPR_AND] = eval_logic,
        [SQL_EXPR_OR] = eval_logic,
        [SQL_EXPR_NOT] = eval_unary,
        [SQL_EXPR_IS_NULL] = eval_unary,
        [SQL_EXPR_CASE] = eval_case,
        [SQL_EXPR_COALESCE] = eval_coalesce,
        [SQL_EXPR_SUBQUERY] = sql_eval_subquery,
    };
    struct sql_context *c = op->run->context;
    struct sql_vector v = sql_failed(c) ? (struct sql_vector){0} : evaluators[e->kind](op, e, s);
    return sql_failed(c) || v.values == NULL
               ? sql_repeat(&op->scratch, (struct sql_datum){.null = true}, s.count)
               : v;
}

struct sql_datum sql_eval_single(struct sql_operator *op, const struct sql_expr *e)
{
    struct sql_run *run = op->run;
    if (e->kind == SQL_EXPR_CONSTANT) {
        return e->constant;
    }
    if (e->kind == SQL_EXPR_PARAMETER) {
        return run->parameters[e->id];
    }
    if (e->kind == SQL_EXPR_OUTER) {
        return run->slots[e->id];
    }
    struct sql_expr_state *state = &run->states[e->id];
    if (state->known) {
        return state->constant;
    }
    struct sql_datum datum = sql_datum_at(sql_eval_each_row(op, e, sql_all_rows(1)), 0);
    unsigned varies = SQL_VARIES | (run->program->has_effects ? SQL_HAS_OBSERVER : 0);
    if ((e->traits & varies) == 0 && !sql_failed(run->context)) {
        if (!datum.null) {
            datum.value = sql_copy(&run->arena, e->type, datum.value);
        }
        state->known = true;
        state->constant = datum;
    }
    return datum;
}

struct sql_vector sql_eval(struct sql_operator *op, const struct sql_expr *e,
                           struct sql_selection s)
{
    if (e->kind == SQL_EXPR_COLUMN) {
        struct sql_vector v = op->run->columns[e->id];
        return s.rows != NULL ? sql_gather(&op->scratch, v, s.rows, s.count) : v;
    }
    if (s.count == 0) {
        return sql_repeat(&op->scratch, (struct sql_datum){0}, 0);
    }
    if ((e->traits & SQL_VARIES_BY_ROW) == 0) {
        return sql_repeat(&op->scratch, sql_eval_single(op, e), s.count);
    }
    struct sql_vector v;
    return sql_eval_repeats(op, e, s, &v) || sql_eval_by_day(op, e, s, &v)
               ? v
               : sql_eval_each_row(op, e, s);
}

/* Tests all conditions on one row before the next, so that side effects occur in PostgreSQL's
 * order. The pairs of an outer join come in batches even if its inputs deliver single rows. */
static struct sql_selection select_row_by_row(struct sql_operator *op, struct sql_list conditions,
                                              size_t count)
{
    uint32_t *rows = sql_take(&op->scratch, count * sizeof *rows);
    size_t kept = 0;
    for (uint32_t row = 0; row < count; row++) {
        bool holds = true;
        for (uint32_t c = 0; holds && c < conditions.count; c++) {
            struct sql_vector v =
                sql_eval(op, conditions.items[c], (struct sql_selection){&row, 1});
            holds = !sql_is_null(v, 0) && v.values[0].integer != 0;
        }
        if (holds) {
            rows[kept++] = row;
        }
    }
    return (struct sql_selection){rows, kept};
}

struct sql_selection sql_eval_conditions(struct sql_operator *op, struct sql_list conditions,
                                         size_t count)
{
    if (count > 1 && conditions.count > 0 && op->run->program->goes_by_row &&
        sql_node_acts(op->plan)) {
        return select_row_by_row(op, conditions, count);
    }
    struct sql_selection s = sql_all_rows(count);
    for (uint32_t c = 0; c < conditions.count && s.count > 0; c++) {
        s.rows = s.count < count ? s.rows : NULL;
        uint32_t *rows = sql_take(&op->scratch, s.count * sizeof *rows);
        size_t kept = sql_loop_select_true(sql_eval(op, conditions.items[c], s), s.count, rows);
        for (size_t i = 0; s.rows != NULL && i < kept; i++) {
            rows[i] = s.rows[rows[i]];
        }
        s = (struct sql_selection){rows, kept};
    }
    return s;
}
