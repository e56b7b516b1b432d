/* SPDX-License-Identifier: Apache-2.0 */
/* A growable buffer for the state of an aggregate, allocated in the arena of its call. */
#include "sql/functions/sql_space.h"

#include "sql/types/sql_time.h"

static void *reserve(struct sql_call *call, struct sql_space *s, size_t size)
{
    if (size > s->capacity || s->data == NULL) {
        uint8_t *data = sql_take(call->arena, size + s->size);
        if (s->size > 0 && s->data != NULL) {
            memcpy(data, s->data, s->size);
        }
        *s = (struct sql_space){data, s->size, size + s->size};
    }
    return s->data;
}

union sql_value sql_space_keep(struct sql_call *call, struct sql_space *s, enum sql_type type,
                               union sql_value value)
{
    enum sql_storage storage = sql_type_storage(type);
    if (storage == SQL_AS_TEXT) {
        struct bytes *text = reserve(call, s, sizeof *text + value.text->size);
        *text = bytes_of(memcpy(text + 1, value.text->data, value.text->size), value.text->size);
        return (union sql_value){.text = text};
    }
    if (storage == SQL_AS_NUMERIC && !sql_numeric_is_short(value.numeric)) {
        size_t size = sql_numeric_size(value.numeric);
        return (union sql_value){.numeric = memmove(reserve(call, s, size), value.numeric, size)};
    }
    if (storage == SQL_AS_INTERVAL) {
        return (union sql_value){.interval = memcpy(reserve(call, s, sizeof *value.interval),
                                                    value.interval, sizeof *value.interval)};
    }
    return storage == SQL_AS_ARRAY ? sql_copy(call->arena, type, value) : value;
}

bool sql_space_append(struct sql_call *call, struct sql_space *s, struct bytes more)
{
    uint8_t *data = reserve(call, s, s->size + more.size);
    if (more.size > 0) {
        memcpy(data + s->size, more.data, more.size);
    }
    s->size += more.size;
    return !sql_failed(call->context);
}
