/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/functions/sql_function.h"

static const struct sql_function_set *const sets[] = {
    &sql_arithmetic_functions, &sql_time_operators,   &sql_generic_functions,
    &sql_basic_aggregates,     &sql_window_functions,
};

const struct sql_function_set *sql_function_set_at(size_t index)
{
    return index < SQL_COUNT(sets) ? sets[index] : NULL;
}

size_t sql_function_arity(const struct sql_function *f)
{
    size_t count = 0;
    while (count < SQL_SIGNATURE_SIZE && f->args[count] != SQL_NONE) {
        count++;
    }
    return count;
}

const struct sql_function *sql_function_named(const char *name)
{
    for (size_t i = 0; i < SQL_COUNT(sets); i++) {
        for (size_t j = 0; j < sets[i]->count; j++) {
            const struct sql_function *f = &sets[i]->functions[j];
            if (f->name[0] == name[0] && strcmp(f->name, name) == 0) {
                return f;
            }
        }
    }
    return NULL;
}

bool sql_return_text(struct sql_call *call, struct bytes text)
{
    if (!sql_check_size(call->context, text.size)) {
        return false;
    }
    call->result = sql_text(call->arena, text);
    return true;
}

bool sql_return_buf(struct sql_call *call, struct buf *text)
{
    bool ok = sql_return_text(call, buf_bytes(text));
    buf_deinit(text);
    return ok;
}

bool sql_return_null(struct sql_call *call)
{
    call->result_null = true;
    return true;
}
