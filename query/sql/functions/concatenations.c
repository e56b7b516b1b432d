/* SPDX-License-Identifier: Apache-2.0 */
/* Implements the aggregates string_agg() and array_agg(). */
#include "sql/functions/concatenations.h"

#include "sql/functions/sql_space.h"

static bool collect(struct sql_call *call, struct sql_space *s, struct bytes more)
{
    return sql_check_size(call->context, s->size + more.size) && sql_space_append(call, s, more);
}

static bool string_step(struct sql_call *call, void *state)
{
    struct sql_space *c = state;
    if (call->nulls[0] != 0) {
        return true;
    }
    return (c->data == NULL || call->nulls[1] != 0 || collect(call, c, *call->args[1].text)) &&
           collect(call, c, *call->args[0].text);
}

static bool string_finish(struct sql_call *call, void *state)
{
    const struct sql_space *c = state;
    call->result = sql_text_ref(call->arena, bytes_of(c->data, c->size));
    call->result_null = c->data == NULL;
    return true;
}

static bool array_step(struct sql_call *call, void *state)
{
    struct sql_datum item = {.null = call->nulls[0] != 0};
    if (!item.null) {
        item.value = sql_copy(call->arena, call->types[0], call->args[0]);
    }
    return collect(call, state, bytes_of(&item, sizeof item));
}

static bool array_finish(struct sql_call *call, void *state)
{
    const struct sql_space *c = state;
    const struct sql_datum *items = (const void *)c->data;
    struct sql_array *array = sql_array_new(call->arena, call->types[0], c->size / sizeof *items);
    for (size_t i = 0; i < array->count; i++) {
        array->values[i] = items[i].value;
        array->nulls[i] = items[i].null;
    }
    call->result.array = array;
    call->result_null = array->count == 0;
    return true;
}

const struct sql_aggregate sql_string_concatenation = {
    .state_size = sizeof(struct sql_space), .step = string_step, .finish = string_finish};
const struct sql_aggregate sql_array_concatenation = {
    .state_size = sizeof(struct sql_space), .step = array_step, .finish = array_finish};
