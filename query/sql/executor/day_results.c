/* SPDX-License-Identifier: Apache-2.0 */
/* Caches the results of an expression over one date column, by day. A large table has few distinct
 * days, and calendar arithmetic is slow. */
#include "base/fast_path.h"
#include "sql/executor/repeats.h"
#include "sql/types/sql_numeric.h"

enum {
    DAY_SLOTS = 4096,
    ROWS_MIN = 256, /* smallest batch for which the cache is created */
    EXPRESSION_SIZE_MAX = 16,
    MEMORY_PART = 256, /* the cache may take 1/256 of the statement's remaining memory */
};

/* One slot of the direct-mapped cache. An empty slot holds a day that maps to a different slot. */
struct sql_day_result {
    int64_t day;
    union sql_value result;
};

static bool find_date(const struct sql_expr *e, const struct sql_expr **column)
{
    if (e->kind == SQL_EXPR_COLUMN) {
        bool is_only = *column == NULL || (*column)->id == e->id;
        *column = e;
        return is_only && e->type == SQL_DATE;
    }
    bool fits = true;
    for (uint32_t i = 0; fits && i < e->args.count; i++) {
        fits = find_date(e->args.items[i], column);
    }
    return fits;
}

/* Returns the expression's cache, creating it if it is worth the memory. Otherwise returns NULL. */
static struct sql_day_result *slots_of(struct sql_run *run, const struct sql_expr *e, size_t count)
{
    struct sql_expr_state *state = &run->states[e->id];
    size_t size = DAY_SLOTS * sizeof *state->days;
    if (state->days == NULL && count >= ROWS_MIN &&
        size < sql_memory_left(run->context) / MEMORY_PART &&
        fast_path_take(FAST_PATH_DAY_RESULTS)) {
        state->days = sql_new(&run->arena, DAY_SLOTS, sizeof *state->days);
        state->days[0].day = 1;
    }
    return state->days;
}

static struct sql_vector look_up(struct sql_operator *op, const struct sql_expr *e,
                                 struct sql_selection s, struct sql_vector days)
{
    struct sql_day_result *slots = op->run->states[e->id].days;
    union sql_value *values = sql_take(&op->scratch, s.count * sizeof *values);
    uint32_t *places = sql_take(&op->scratch, s.count * sizeof *places);
    uint32_t *rows = sql_take(&op->scratch, s.count * sizeof *rows);
    size_t count = 0;
    for (uint32_t i = 0; i < s.count; i++) {
        const struct sql_day_result *slot = &slots[(uint64_t)days.values[i].integer % DAY_SLOTS];
        values[i] = slot->result;
        if (sql_is_null(days, i) || slot->day != days.values[i].integer) {
            places[count] = i;
            rows[count++] = s.rows != NULL ? s.rows[i] : i;
        }
    }
    if (count == 0) {
        return (struct sql_vector){values, NULL};
    }
    struct sql_vector v = sql_eval_each_row(op, e, (struct sql_selection){rows, count});
    uint8_t *nulls = sql_new(&op->scratch, s.count, 1);
    for (size_t i = 0; i < count; i++) {
        struct sql_datum day = sql_datum_at(days, places[i]);
        values[places[i]] = v.values[i];
        nulls[places[i]] = sql_is_null(v, i);
        if (!day.null && !sql_is_null(v, i) &&
            (e->type != SQL_NUMERIC || sql_numeric_is_short(v.values[i].numeric))) {
            slots[(uint64_t)day.value.integer % DAY_SLOTS] =
                (struct sql_day_result){day.value.integer, v.values[i]};
        }
    }
    return (struct sql_vector){values, v.nulls != NULL ? nulls : NULL};
}

bool sql_eval_by_day(struct sql_operator *op, const struct sql_expr *e, struct sql_selection s,
                     struct sql_vector *out)
{
    const struct sql_expr *column = NULL;
    if (e->kind != SQL_EXPR_CALL || e->traits != SQL_HAS_COLUMN || e->size > EXPRESSION_SIZE_MAX ||
        op->run->program->has_effects || !find_date(e, &column) ||
        (!sql_is_by_value(sql_type_storage(e->type)) && e->type != SQL_NUMERIC) ||
        slots_of(op->run, e, s.count) == NULL) {
        return false;
    }
    *out = look_up(op, e, s, sql_eval(op, column, s));
    return true;
}
