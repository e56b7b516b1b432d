/* SPDX-License-Identifier: Apache-2.0 */
/* Derives from an aggregate the functions that produce, combine, finish and restore its stored
 * state. */
#include "sql/functions/sql_state.h"

#include <stdio.h>

#include "sql/core/sql_guard.h"
#include "sql/functions/sql_state_format.h"

static const struct sql_state_codec *codec_of(const struct sql_function *f)
{
    return f->aggregate->codec;
}

enum sql_merging sql_state_merging(const struct sql_state_call *call)
{
    if (call->function->aggregate == NULL || codec_of(call->function) == NULL) {
        return SQL_MERGES_NEVER;
    }
    const struct sql_state_codec *codec = codec_of(call->function);
    for (size_t i = 0; i < call->count && codec->keeps_arguments; i++) {
        if (call->types[i] == SQL_RECORD || call->types[i] == SQL_ARRAY_OF(SQL_RECORD)) {
            return SQL_MERGES_NEVER;
        }
    }
    return codec->needs_disjoint_times ? SQL_MERGES_DISJOINT_TIMES : SQL_MERGES_ALWAYS;
}

size_t sql_state_time_argument(const struct sql_state_call *call)
{
    return call->count > 1 ? codec_of(call->function)->time_argument : 0;
}

bool sql_state_is_shared(const struct sql_state_call *a, const struct sql_state_call *b)
{
    const struct sql_function *f = a->function;
    const struct sql_function *g = b->function;
    return sql_state_merging(a) != SQL_MERGES_NEVER && f->aggregate == g->aggregate &&
           f->flags == g->flags && (codec_of(f)->is_shared || f->variant == g->variant) &&
           a->count == b->count && memcmp(a->types, b->types, a->count * sizeof *a->types) == 0;
}

/* Whether the aggregate returns a summary, which is its own encoded state. */
static bool is_summary(const struct sql_state_call *call)
{
    return sql_type_is_summary(call->function->result);
}

size_t sql_state_parts(const struct sql_state_call *call,
                       struct sql_state_part parts[SQL_STATE_PARTS_MAX])
{
    const struct sql_state_codec *codec = codec_of(call->function);
    if (codec->restore == NULL && !is_summary(call)) {
        return 0;
    }
    parts[0] = (struct sql_state_part){NULL, (1U << call->count) - 1, call->result};
    return codec->parts != NULL ? codec->parts(call, parts) : 1;
}

bool sql_state_encode(struct sql_call *call, const void *state, struct buf *out)
{
    const struct sql_state_codec *codec = codec_of(call->function);
    buf_put_u8(out, (uint8_t)codec->format);
    buf_put_u8(out, SQL_STATE_VERSION);
    codec->encode(call, state, out);
    return !sql_failed(call->context);
}

bool sql_state_merge(struct sql_call *call, void *state, struct bytes encoded)
{
    const struct sql_state_codec *codec = codec_of(call->function);
    struct cursor in = sql_state_body(encoded, codec->format);
    sql_charge(encoded.size);
    if (in.size > 0) {
        codec->merge(call, state, &in);
    }
    return cursor_done(&in) ? !sql_failed(call->context) : sql_state_fail_malformed(call);
}

/* --- the functions of a plan --- */

struct derived {
    /* Must be first, so that call->function can be cast to this struct. */
    struct sql_function function;
    struct sql_aggregate methods;
    struct sql_state_call original;
};

static const struct sql_state_call *original_of(const struct sql_call *call)
{
    return &((const struct derived *)call->function)->original;
}

enum { MODIFIER_OF_STEP = -2 }; /* marks the calls of unwrap(); no type has this modifier */

bool sql_state_allow_overflow(struct sql_call *call)
{
    return call->modifier == MODIFIER_OF_STEP ||
           sql_fail(call->context, SQLSTATE_NUMERIC_VALUE_OUT_OF_RANGE,
                    "value out of range: overflow");
}

/* The call that the methods of the original aggregate expect. */
static struct sql_call unwrap(const struct sql_call *call)
{
    const struct sql_state_call *original = original_of(call);
    struct sql_call inner = *call;
    inner.function = original->function;
    inner.count = original->count;
    inner.types = original->types;
    inner.result_type = original->result;
    inner.modifier = MODIFIER_OF_STEP;
    return inner;
}

static bool take_row(struct sql_call *call, void *state)
{
    struct sql_call inner = unwrap(call);
    return inner.function->aggregate->step(&inner, state);
}

static bool take_many(struct sql_call *call, void *state, const union sql_value *values,
                      size_t count)
{
    struct sql_call inner = unwrap(call);
    return inner.function->aggregate->step_many(&inner, state, values, count);
}

static bool take_rows(struct sql_call *call, struct sql_states states,
                      const union sql_value *const *args, size_t count)
{
    struct sql_call inner = unwrap(call);
    return inner.function->aggregate->step_rows(&inner, states, args, count);
}

static bool take_copy(struct sql_call *call, void *state, const void *later)
{
    struct sql_call inner = unwrap(call);
    return inner.function->aggregate->merge(&inner, state, later);
}

static bool take_state(struct sql_call *call, void *state)
{
    struct sql_call inner = unwrap(call);
    return sql_state_merge(&inner, state, sql_text_arg(call, 0));
}

static bool take_states(struct sql_call *call, struct sql_states states,
                        const union sql_value *const *args, size_t count)
{
    struct sql_call inner = unwrap(call);
    for (size_t i = 0; i < count; i++) {
        if (!sql_state_merge(&inner, sql_state_of(states, i), *args[0][i].text)) {
            return false;
        }
    }
    return true;
}

static bool give_state(struct sql_call *call, void *state)
{
    struct sql_call inner = unwrap(call);
    struct buf encoded = {0};
    sql_state_encode(&inner, state, &encoded);
    return sql_return_buf(call, &encoded);
}

static bool give_result(struct sql_call *call, void *state)
{
    struct sql_call inner = unwrap(call);
    bool ok = inner.function->aggregate->finish(&inner, state);
    call->result = inner.result;
    call->result_null = inner.result_null;
    return ok;
}

static void *new_state(struct sql_call *call)
{
    return sql_new(call->arena, 1, original_of(call)->function->aggregate->state_size);
}

static bool finish_state(struct sql_call *call)
{
    void *state = new_state(call);
    return (call->nulls[0] != 0 || take_state(call, state)) && give_result(call, state);
}

/* Returns the state itself as the summary, or null if it has no rows. The bytes are validated
 * later, by the function that reads the summary. */
static bool finish_summary(struct sql_call *call)
{
    call->result = call->args[0];
    call->result_null = call->nulls[0] != 0 || call->args[0].text->size == SQL_STATE_HEADER_SIZE;
    return true;
}

static bool restore_summary(struct sql_call *call)
{
    void *state = new_state(call);
    return (call->nulls[0] != 0 || take_state(call, state)) && give_state(call, state);
}

static bool restore_state(struct sql_call *call)
{
    struct sql_datum values[SQL_STATE_PARTS_MAX];
    for (size_t i = 0; i < call->count; i++) {
        values[i] = (struct sql_datum){call->args[i], call->nulls[i] != 0};
    }
    void *state = new_state(call);
    struct sql_call inner = unwrap(call);
    codec_of(inner.function)->restore(&inner, state, values);
    return !sql_failed(call->context) && give_state(call, state);
}

static void derive_aggregate(struct derived *d, enum sql_state_step step)
{
    const struct sql_aggregate *methods = d->original.function->aggregate;
    d->function.aggregate = &d->methods;
    d->methods =
        (struct sql_aggregate){.state_size = methods->state_size,
                               .step = take_state,
                               .step_rows = take_states,
                               .finish = step == SQL_STATE_FINAL ? give_result : give_state,
                               .merge = methods->merge != NULL ? take_copy : NULL,
                               .grows = methods->grows};
    if (step == SQL_STATE_PARTIAL) {
        d->function.flags = d->original.function->flags;
        d->function.args[0] = SQL_NONE;
        memcpy(d->function.args, d->original.types, d->original.count * sizeof(enum sql_type));
        d->methods.step = take_row;
        d->methods.step_many = methods->step_many != NULL ? take_many : NULL;
        d->methods.step_rows = methods->step_rows != NULL ? take_rows : NULL;
    }
}

static void derive_scalar(struct derived *d, enum sql_state_step step)
{
    d->function.flags = SQL_CALLED_ON_NULL;
    if (step == SQL_STATE_FINISH) {
        d->function.call = is_summary(&d->original) ? finish_summary : finish_state;
        return;
    }
    struct sql_state_part parts[SQL_STATE_PARTS_MAX];
    size_t count = sql_state_parts(&d->original, parts);
    for (size_t i = 0; i < count; i++) {
        d->function.args[i] = parts[i].type;
    }
    d->function.call = is_summary(&d->original) ? restore_summary : restore_state;
}

const struct sql_function *
sql_state_function(struct sql_arena *a, const struct sql_state_call *call, enum sql_state_step step)
{
    static const char *const steps[] = {"partial", "combine", "final", "finish", "restore"};
    char name[2 * SQL_LIMIT_NAME_SIZE];
    (void)snprintf(name, sizeof name, "%s_%s", steps[step], call->function->name);
    bool gives_result = step == SQL_STATE_FINAL || step == SQL_STATE_FINISH;
    struct derived *d = sql_new(a, 1, sizeof *d);
    d->original = *call;
    d->function = (struct sql_function){.name = sql_string(a, bytes_str(name)),
                                        .result = gives_result ? call->result : SQL_BYTEA,
                                        .args = {SQL_BYTEA}};
    (step <= SQL_STATE_FINAL ? derive_aggregate : derive_scalar)(d, step);
    return &d->function;
}
