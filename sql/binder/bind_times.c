/* SPDX-License-Identifier: Apache-2.0 */
/* Two rules for times that types alone do not express.
 *
 * A time has nanoseconds here and microseconds in PostgreSQL, which rounds each time that it reads.
 * A query that has nothing to do with nanoseconds does the same with its literals and parameters,
 * so that it finds a time under the text that stored it. Only the whole query shows whether that is
 * so. The binder therefore collects the literals, and rounds them before the optimizer sees them.
 *
 * With a zone, the origin and the offset of time_bucket() take their defaults if they are null. */
#include "sql/binder/binder.h"

enum { MICROSECOND_DIGITS = 6 };

bool sql_has_time_of_day(enum sql_type type)
{
    enum sql_type item = type >= SQL_ARRAY ? sql_type_element(type) : type;
    return item >= SQL_TIMESTAMP && item <= SQL_TIME;
}

void sql_note_time_digits(struct sql_binder *b, int32_t digits)
{
    b->has_nanoseconds |= digits > MICROSECOND_DIGITS;
}

void sql_round_to_microseconds(struct sql_arena *a, enum sql_type type, struct sql_datum *datum)
{
    if (!datum->null && sql_has_time_of_day(type)) {
        (void)sql_apply_modifier(a, type, MICROSECOND_DIGITS, &datum->value);
    }
}

/* A function such as drop_chunks() names its table in a value, and a target without a modifier is a
 * parameter of another statement. Both may have nanoseconds. */
bool sql_round_time_literals(struct sql_binder *b)
{
    for (uint32_t i = 0; i < b->program->tables.count; i++) {
        const struct table *t = b->program->tables.items[i];
        sql_note_time_digits(b, t->declared.kind != TABLE_VIEW ? (int32_t)t->precision : 0);
    }
    for (size_t i = 0; i < b->target_count; i++) {
        const struct sql_column *target = &b->targets[i];
        b->has_nanoseconds |= sql_has_time_of_day(target->type) &&
                              (target->modifier < 0 || target->modifier > MICROSECOND_DIGITS);
    }
    if (b->has_nanoseconds || b->program->defines) {
        return false;
    }
    for (uint32_t i = 0; i < b->times.count; i++) {
        struct sql_expr *literal = b->times.items[i];
        sql_round_to_microseconds(b->arena, literal->type, &literal->constant);
    }
    return true;
}

static struct sql_expr *or_default(struct sql_binder *b, struct sql_expr *e, union sql_value value)
{
    struct sql_expr *fallback =
        sql_constant(b->program, e->type, (struct sql_datum){.value = value});
    if (e->kind == SQL_EXPR_CONSTANT) {
        return e->constant.null ? fallback : e;
    }
    return sql_expr_new(b->program, SQL_EXPR_COALESCE, e->type,
                        sql_list_of(b->program, e, fallback));
}

void sql_adjust_time_call(struct sql_binder *b, struct sql_expr **call)
{
    enum { ORIGIN = 3, OFFSET, ARGUMENTS };
    b->has_nanoseconds |= sql_is_call(*call, "epoch_ns");
    if (!sql_is_call(*call, "time_bucket") || (*call)->args.count != ARGUMENTS) {
        return;
    }
    struct sql_list args = {0};
    sql_list_extend(b->arena, &args, (*call)->args);
    args.items[ORIGIN] = or_default(b, args.items[ORIGIN], sql_integer(INT64_MIN));
    args.items[OFFSET] =
        or_default(b, args.items[OFFSET], sql_interval_value(b->arena, (struct sql_interval){0}));
    *call = sql_expr_with(b->program, *call, args);
}
