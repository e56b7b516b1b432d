/* SPDX-License-Identifier: Apache-2.0 */
/* Joins the ids of series with equal new values into runs. */
#include "tsdb/ended/id_selection_draft.h"
#include "base/check.h"
#include "base/mem.h"

#include <stdlib.h>

enum { UNJOINED_MIN = 1024 };
/* Finding a value again takes several times its size. So a draft forgets its values when it has so
 * many, and stores those that recur once more. */
enum { KNOWN_VALUES_MAX = 32768 };

struct draft_run {
    uint64_t first;
    uint64_t last;
    size_t number; /* of its values */
};

struct numbered {
    struct bytes values;
    size_t number;
};

static void forget_values(struct id_selection_draft *d)
{
    index_map_deinit(&d->numbers);
    arena_deinit(&d->arena);
    d->numbers = (struct index_map){0};
    d->arena = (struct arena){0};
}

void id_selection_draft_deinit(struct id_selection_draft *d)
{
    mem_free(d->runs);
    buf_deinit(&d->values);
    forget_values(d);
}

static bool has_values(const void *item, const void *values)
{
    return bytes_equal(((const struct numbered *)item)->values, *(const struct bytes *)values);
}

static size_t number_of(struct id_selection_draft *d, struct bytes values)
{
    uint64_t hash = series_key_hash(values);
    struct numbered *n = index_map_find(&d->numbers, hash, has_values, &values);
    if (n == NULL) {
        if (d->numbers.count == KNOWN_VALUES_MAX) {
            forget_values(d);
        }
        n = arena_take(&d->arena, sizeof *n);
        *n = (struct numbered){arena_copy(&d->arena, values), d->value_count++};
        index_map_put(&d->numbers, hash, n);
        buf_put_blob(&d->values, values);
    }
    return n->number;
}

static int compare_runs(const void *a, const void *b)
{
    uint64_t x = ((const struct draft_run *)a)->first;
    uint64_t y = ((const struct draft_run *)b)->first;
    return x < y ? -1 : x > y;
}

static void join_runs(struct id_selection_draft *d)
{
    CHECK(d->count > 0);
    qsort(d->runs, d->count, sizeof *d->runs, compare_runs);
    struct draft_run *kept = d->runs;
    for (const struct draft_run *r = kept + 1; r < d->runs + d->count; r++) {
        CHECK(r->first > kept->last);
        if (r->first == kept->last + 1 && r->number == kept->number) {
            kept->last = r->last;
        } else {
            *++kept = *r;
        }
    }
    d->count = (size_t)(kept - d->runs) + 1;
    d->joined_count = d->count;
}

void id_selection_draft_add(struct id_selection_draft *d, const struct series *s,
                            struct bytes values)
{
    d->digest += s->hash;
    d->runs = mem_grow(d->runs, &d->capacity, d->count + 1, sizeof *d->runs);
    d->runs[d->count++] = (struct draft_run){s->id, s->id, number_of(d, values)};
    if (d->count >= 2 * d->joined_count + UNJOINED_MIN) {
        join_runs(d);
    }
}

size_t id_selection_draft_size(const struct id_selection_draft *d)
{
    return d->capacity * sizeof *d->runs + d->values.size + d->numbers.size + d->arena.size;
}

void id_selection_draft_encode(struct id_selection_draft *d, struct buf *out)
{
    join_runs(d);
    buf_put_u64(out, d->digest);
    buf_put_varint(out, d->value_count);
    buf_put_bytes(out, buf_bytes(&d->values));
    for (size_t i = 0; i < d->count; i++) {
        buf_put_varint(out, d->runs[i].first - (i > 0 ? d->runs[i - 1].last : 0));
        buf_put_varint(out, d->runs[i].last - d->runs[i].first);
        buf_put_varint(out, d->runs[i].number);
    }
}
