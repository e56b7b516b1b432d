/* SPDX-License-Identifier: Apache-2.0 */
/* Remembers a session's last value of each sequence, for currval() and lastval(). */
#include "sql/session/sql_drawn_values.h"

#include "sql/session/session_state.h"

struct sql_drawn_value {
    uint64_t id;
    int64_t value;
};

struct sql_drawn_values *sql_context_drawn_values(const struct sql_context *c)
{
    struct sql_session *s = c->settings->backend != NULL ? c->settings->session : NULL;
    return s != NULL ? &s->drawn_values : NULL;
}

/* Returns the index of sequence 'id', or v->count if it is absent. */
static size_t place_of(const struct sql_drawn_values *v, uint64_t id)
{
    for (size_t i = v->count; i-- > 0;) {
        if (v->items[i].id == id) {
            return i;
        }
    }
    return v->count;
}

void sql_drawn_values_set(struct sql_drawn_values *v, uint64_t id, int64_t value, bool is_drawn)
{
    size_t place = place_of(v, id);
    if (place == LIMIT_TABLES_MAX) {
        place = 0;
    }
    if (place < v->count) {
        memmove(v->items + place, v->items + place + 1, (--v->count - place) * sizeof *v->items);
    }
    v->items = mem_grow(v->items, &v->capacity, v->count + 1, sizeof *v->items);
    v->items[v->count++] = (struct sql_drawn_value){id, value};
    if (is_drawn) {
        v->last_id = id;
    }
}

bool sql_drawn_values_get(const struct sql_drawn_values *v, uint64_t id, int64_t *value)
{
    size_t place = place_of(v, id);
    if (place < v->count) {
        *value = v->items[place].value;
    }
    return place < v->count;
}

void sql_drawn_values_clear(struct sql_drawn_values *v)
{
    mem_free(v->items);
    *v = (struct sql_drawn_values){0};
}
