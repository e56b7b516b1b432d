/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the pairs of rows that a join has found into vectors. */
#include "sql/executor/join/joins.h"

static struct sql_vector null_vector(struct sql_arena *a, size_t count)
{
    return sql_repeat(a, (struct sql_datum){.null = true}, count);
}

static struct sql_vector streamed_vector(const struct sql_pairs *p, const struct sql_join_input *in,
                                         size_t index)
{
    struct sql_arena *a = &in->join->scratch;
    if (in->count == 0) {
        return null_vector(a, p->count);
    }
    return p->is_whole ? in->batch[index] : sql_gather(a, in->batch[index], p->rows, p->count);
}

static struct sql_vector stored_vector(const struct sql_pairs *p, struct sql_stored_side s,
                                       size_t index)
{
    struct sql_arena *a = &s.input->join->scratch;
    if (s.rows->count == 0) {
        return null_vector(a, p->count);
    }
    struct sql_vector v = sql_rows_vector(s.rows, index + s.rows->width - s.input->values.count, 0);
    if (p->form == SQL_PARTNERS_SAME) {
        return sql_repeat(a, sql_datum_at(v, p->partners[0]), p->count);
    }
    return p->form == SQL_PARTNERS_IN_ORDER ? v : sql_gather(a, v, p->partners, p->count);
}

static void emit_columns(const struct sql_pairs *p, const struct sql_join_input *streamed,
                         struct sql_stored_side stored, enum sql_column_use use)
{
    const struct sql_join_input *inputs[] = {streamed, stored.input};
    for (size_t side = 0; side < SQL_COUNT(inputs); side++) {
        const struct sql_join_input *in = inputs[side];
        for (uint32_t i = in->key_count; i < in->values.count; i++) {
            const struct sql_expr *column = in->values.items[i];
            if ((in->uses[i] & use) != 0) {
                sql_emit(in->join, column,
                         side == 0 ? streamed_vector(p, in, i) : stored_vector(p, stored, i),
                         column->type, p->count);
            }
        }
    }
}

void sql_pairs_filter(struct sql_pairs *p, const struct sql_join_input *streamed,
                      struct sql_stored_side stored)
{
    sql_pairs_filter_by(p, streamed, stored, streamed->join->plan->conditions);
}

void sql_pairs_filter_by(struct sql_pairs *p, const struct sql_join_input *streamed,
                         struct sql_stored_side stored, struct sql_list conditions)
{
    if (conditions.count == 0 || p->count == 0) {
        return;
    }
    emit_columns(p, streamed, stored, SQL_USED_IN_CONDITION);
    struct sql_selection s = sql_eval_conditions(streamed->join, conditions, p->count);
    if (s.count == p->count) {
        return;
    }
    for (size_t i = 0; i < s.count; i++) {
        p->rows[i] = sql_pair_row(p, s.rows[i]);
    }
    for (size_t i = 0; i < s.count && p->form != SQL_PARTNERS_SAME; i++) {
        p->partners[i] = sql_pair_partner(p, s.rows[i]);
    }
    p->count = s.count;
    p->is_whole = false;
    if (p->form != SQL_PARTNERS_SAME) {
        p->form = SQL_PARTNERS_LISTED;
    }
}

size_t sql_pairs_emit(const struct sql_pairs *p, const struct sql_join_input *streamed,
                      struct sql_stored_side stored)
{
    if (p->count > 0) {
        emit_columns(p, streamed, stored, SQL_USED_IN_OUTPUT);
    }
    return p->count;
}
