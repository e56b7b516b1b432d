/* SPDX-License-Identifier: Apache-2.0 */
/* Two rules for times that types alone do not express.
 *
 * A time has nanoseconds here and microseconds in PostgreSQL, which rounds each time that it reads.
 * A query that has nothing to do with nanoseconds does the same with its literals and parameters,
 * so that it finds a time under the text that stored it. Only the whole query shows whether that is
 * so. The binder therefore collects the literals, and rounds them before the optimizer sees them.
 * That is too late for a literal that was converted further, and misses a text that is converted
 * while the query runs. A query with one of those is bound again, and then rounds in each cast.
 * Checks, defaults and materialized views keep their digits, because stored rows rely on them.
 *
 * With a zone, the origin and the offset of time_bucket() take their defaults if they are null. */
#include <stdlib.h>

#include "sql/binder/binder.h"
#include "sql/functions/time/sql_time_unit.h"

enum { MICROSECOND = 1000, MICROSECOND_DIGITS = 6 };

bool sql_has_seconds(enum sql_type type)
{
    enum sql_type item = type >= SQL_ARRAY ? sql_type_element(type) : type;
    return item >= SQL_TIMESTAMP && item <= SQL_INTERVAL;
}

void sql_note_time_digits(struct sql_binder *b, int32_t digits)
{
    b->has_nanoseconds |= digits > MICROSECOND_DIGITS;
}

/* Whether the value may have sub-microsecond digits to round away. An interval shorter than a
 * microsecond is not rounded, because zero is not a valid bucket width or step. */
static bool may_have_extra_digits(enum sql_type type, struct sql_datum datum)
{
    if (datum.null || !sql_has_seconds(type)) {
        return false;
    }
    if (type == SQL_INTERVAL) {
        sql_wide nanos = sql_interval_nanos(datum.value.interval);
        return nanos % MICROSECOND != 0 &&
               (nanos / MICROSECOND != 0 || datum.value.interval->days != 0 ||
                datum.value.interval->months != 0);
    }
    return type >= SQL_ARRAY || (sql_time_is_finite(datum.value.integer) &&
                                 sql_time_nanos(datum.value.integer) % MICROSECOND != 0);
}

void sql_round_to_microseconds(struct sql_arena *a, enum sql_type type, struct sql_datum *datum)
{
    if (!may_have_extra_digits(type, *datum)) {
        return;
    }
    /* In an interval, PostgreSQL rounds exactly half a microsecond toward zero. */
    if (type == SQL_INTERVAL && abs(datum->value.interval->nanos) == MICROSECOND / 2) {
        struct sql_interval whole = *datum->value.interval;
        whole.nanos = 0;
        datum->value = sql_interval_value(a, whole);
        return;
    }
    (void)sql_apply_modifier(a, type, MICROSECOND_DIGITS, &datum->value);
}

static bool cast_and_round(struct sql_call *call)
{
    struct sql_datum datum = {.value = call->args[0]};
    if (sql_cast(call->arena, call->types[0], call->result_type, &datum.value)) {
        sql_round_to_microseconds(call->arena, call->result_type, &datum);
    }
    call->result = datum.value;
    return !sql_failed(call->context);
}

/* Whether an interval literal uses a nanosecond unit, as in '1500 ns'. PostgreSQL does not accept
 * that form. */
static bool names_nanoseconds(const struct sql_expr *source, const struct sql_expr *result)
{
    if (source->type != SQL_UNKNOWN || result->type != SQL_INTERVAL ||
        !may_have_extra_digits(result->type, result->constant)) {
        return false;
    }
    struct bytes text = *source->constant.value.text;
    return memchr(text.data, '.', text.size) == NULL;
}

void sql_adjust_time_cast(struct sql_binder *b, const struct sql_expr *source,
                          struct sql_expr *result)
{
    static const struct sql_function rounding_cast = {
        "cast", SQL_ANY, {SQL_ANY}, .call = cast_and_round};
    /* The text of a view does not show whether its author wrote an interval in nanoseconds. */
    if (b->home != NULL && (table_is_rollup(b->home) || result->type == SQL_INTERVAL)) {
        return;
    }
    if (result->kind == SQL_EXPR_CONSTANT) {
        b->has_casts_to_round |= may_have_extra_digits(source->type, source->constant);
        b->has_nanoseconds |= names_nanoseconds(source, result);
        if (b->rules.rounds_casts) {
            sql_round_to_microseconds(b->arena, result->type, &result->constant);
        } else if (may_have_extra_digits(result->type, result->constant)) {
            sql_list_add(b->arena, &b->times, result);
        }
    } else if (sql_has_seconds(result->type) &&
               sql_type_category(source->type >= SQL_ARRAY ? sql_type_element(source->type)
                                                           : source->type) == 'S') {
        b->has_casts_to_round = true;
        if (b->rules.rounds_casts) {
            result->function = &rounding_cast;
        }
    }
}

/* Nothing is rounded if the query calls a DDL function such as drop_chunks(), whose table is known
 * only at run time, or has a target without a type modifier, which is a parameter of another
 * statement. Both may need nanoseconds. */
bool sql_round_time_literals(struct sql_binder *b)
{
    for (uint32_t i = 0; i < b->program->tables.count; i++) {
        const struct table *t = b->program->tables.items[i];
        sql_note_time_digits(b, !table_is_view(t) ? (int32_t)t->precision : 0);
    }
    for (size_t i = 0; i < b->target_count; i++) {
        const struct sql_column *target = &b->targets[i];
        b->has_nanoseconds |= sql_has_seconds(target->type) &&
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
