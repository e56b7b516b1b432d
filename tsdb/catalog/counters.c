/* SPDX-License-Identifier: Apache-2.0 */
/* Stores the counters of sequences and row ids in an immutable array sorted by table id, and
 * allocates values from them. */
#include "tsdb/catalog/counters.h"

#include "base/check.h"
#include "base/mem.h"
#include "base/sorted.h"

enum { ENCODED_SIZE_MIN = 10 };

struct item {
    uint64_t table_id;
    struct counter counter;
};

struct counters {
    unsigned references;
    size_t count;
    struct item items[]; /* sorted by table id */
};

static struct counters *with_room(size_t count)
{
    struct counters *c = mem_zalloc(sizeof *c + (count * sizeof c->items[0]));
    c->references = 1;
    return c;
}

static size_t count_of(const struct counters *c)
{
    return c != NULL ? c->count : 0;
}

struct counters *counters_ref(struct counters *c)
{
    if (c != NULL) {
        c->references++;
    }
    return c;
}

void counters_unref(struct counters *c)
{
    if (c != NULL && --c->references == 0) {
        mem_free(c);
    }
}

/* Returns the position of the table's counter, or its insertion point. */
static size_t place_of(const struct counters *c, uint64_t table_id, bool *found)
{
    size_t low = c == NULL
                     ? 0
                     : sorted_place(c->items, c->count, SORTED_BY(struct item, table_id), table_id);
    *found = low < count_of(c) && c->items[low].table_id == table_id;
    return low;
}

struct counter counters_get(const struct counters *c, const struct table *t)
{
    bool found = false;
    size_t place = place_of(c, t->id, &found);
    if (found) {
        return c->items[place].counter;
    }
    bool is_sequence = table_is_sequence(t);
    return (struct counter){is_sequence ? t->declared.sequence.start : ROW_IDS_PER_SERIES, false};
}

void counters_set(struct counters **c, uint64_t table_id, struct counter counter)
{
    bool found = false;
    size_t place = place_of(*c, table_id, &found);
    CHECK(place <= count_of(*c));
    struct counters *n = with_room(count_of(*c) + 1);
    for (size_t i = 0; i < place; i++) {
        n->items[n->count++] = (*c)->items[i];
    }
    n->items[n->count++] = (struct item){table_id, counter};
    for (size_t i = found ? place + 1 : place; i < count_of(*c); i++) {
        n->items[n->count++] = (*c)->items[i];
    }
    counters_unref(*c);
    *c = n;
}

void counters_keep_existing(struct counters **c, const struct catalog *catalog)
{
    if (*c == NULL) {
        return;
    }
    struct counters *n = with_room((*c)->count);
    for (size_t i = 0; i < (*c)->count; i++) {
        if (catalog_table_of_id(catalog, (*c)->items[i].table_id) != NULL) {
            n->items[n->count++] = (*c)->items[i];
        }
    }
    counters_unref(*c);
    *c = n;
}

/* --- allocating values --- */

static bool find_next(struct counter c, const struct sequence_options *s, int64_t *next)
{
    *next = c.value;
    bool overflows = c.is_used && __builtin_add_overflow(c.value, s->increment, next);
    if (!overflows && *next >= s->minimum && *next <= s->maximum) {
        return true;
    }
    *next = s->increment > 0 ? s->minimum : s->maximum;
    return s->cycles;
}

uint64_t counter_draw(struct counter *c, const struct table *t, uint64_t count, int64_t *first)
{
    static const struct sequence_options row_ids = {
        .increment = 1, .minimum = ROW_IDS_PER_SERIES, .maximum = ROW_ID_MAX};
    CHECK(count > 0);
    bool is_sequence = table_is_sequence(t);
    const struct sequence_options *s = is_sequence ? &t->declared.sequence : &row_ids;
    if (!find_next(*c, s, first)) {
        return 0;
    }
    if (!is_sequence) {
        *first = (*first + ROW_IDS_PER_SERIES - 1) / ROW_IDS_PER_SERIES * ROW_IDS_PER_SERIES;
    }
    uint64_t step = s->increment > 0 ? (uint64_t)s->increment : 0 - (uint64_t)s->increment;
    uint64_t room = s->increment > 0 ? (uint64_t)s->maximum - (uint64_t)*first
                                     : (uint64_t)*first - (uint64_t)s->minimum;
    uint64_t further = count - 1 < room / step ? count - 1 : room / step;
    *c = (struct counter){(int64_t)((uint64_t)*first + (further * (uint64_t)s->increment)), true};
    return further + 1;
}

/* --- encoding --- */

void counters_encode(const struct counters *c, struct buf *out)
{
    for (size_t i = 0; i < count_of(c); i++) {
        buf_put_varint(out, c->items[i].table_id);
        buf_put_u64(out, (uint64_t)c->items[i].counter.value);
        buf_put_u8(out, c->items[i].counter.is_used ? 1 : 0);
    }
}

struct counters *counters_decode(struct cursor *in)
{
    struct counters *c = with_room((in->size / ENCODED_SIZE_MIN) + 1);
    for (uint64_t before = 0; in->size > 0 && !in->bad;) {
        struct item *x = &c->items[c->count++];
        x->table_id = cursor_varint(in);
        x->counter.value = (int64_t)cursor_u64(in);
        uint8_t is_used = cursor_u8(in);
        x->counter.is_used = is_used != 0;
        in->bad = in->bad || is_used > 1 || x->table_id <= before;
        before = x->table_id;
    }
    return c;
}
