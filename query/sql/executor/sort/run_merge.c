/* SPDX-License-Identifier: Apache-2.0 */
/* The k-way merge of sorted runs on disk, using a loser tree. */
#include "sql/executor/sort/run_merge.h"

#include "sql/core/sql_guard.h"
#include "sql/executor/sort/sort_keys.h"

struct input {
    struct sql_spill *run;
    const struct sql_vector *vectors; /* the run's current batch */
    struct sort_key *keys;
    size_t count; /* rows in the current batch; 0: the run has ended */
    size_t position;
    uint64_t code; /* of the current row's first key; only equal codes need a comparison */
};

struct run_merge {
    struct input *inputs;
    size_t input_count;
    size_t key_count;
    size_t width;
    /* A loser tree. Input i is the leaf input_count + i, and node n has the children 2n and 2n + 1.
     * A node holds the input that lost there, and node 0 holds the winner. */
    size_t *losers;
    union sql_value *values; /* a batch for each column */
    uint8_t *nulls;
    struct sql_vector *vectors;
};

static inline void set_code(const struct run_merge *m, struct input *in)
{
    if (in->count == 0) {
        in->code = UINT64_MAX;
    } else if (m->key_count > 0 && in->keys->code != SORT_BY_COMPARISON) {
        in->code = sort_key_code(in->keys, in->position);
    }
}

static void read_batch(const struct run_merge *m, struct input *in)
{
    in->count = sql_spill_read(in->run, &in->vectors);
    in->position = 0;
    for (size_t k = 0; in->count > 0 && k < m->key_count; k++) {
        in->keys[k].vector = in->vectors[k];
    }
    set_code(m, in);
}

static bool wins_tie(const struct run_merge *m, size_t a, size_t b)
{
    const struct input *x = &m->inputs[a];
    const struct input *y = &m->inputs[b];
    if (x->count == 0 || y->count == 0) {
        return x->count > 0;
    }
    int order = sort_keys_compare((struct sort_keys){x->keys, m->key_count}, x->position,
                                  (struct sort_keys){y->keys, m->key_count}, y->position);
    return order < 0 || (order == 0 && a < b);
}

static inline bool wins(const struct run_merge *m, size_t a, size_t b)
{
    uint64_t x = m->inputs[a].code;
    uint64_t y = m->inputs[b].code;
    return x != y ? x < y : wins_tie(m, a, b);
}

/* Builds the loser tree below 'node', and returns the winning input. */
static size_t play_all(struct run_merge *m, size_t node)
{
    if (node >= m->input_count) {
        return node - m->input_count;
    }
    size_t left = play_all(m, 2 * node);
    size_t right = play_all(m, (2 * node) + 1);
    bool left_wins = wins(m, left, right);
    m->losers[node] = left_wins ? right : left;
    return left_wins ? left : right;
}

/* Updates the loser tree after the winning input has advanced to its next row. */
static void replay(struct run_merge *m)
{
    size_t winner = m->losers[0];
    for (size_t node = (m->input_count + winner) / 2; node > 0; node /= 2) {
        size_t other = m->losers[node];
        /* Swap without a branch, which could not be predicted. */
        size_t change = (other ^ winner) & (0 - (size_t)wins(m, other, winner));
        m->losers[node] = other ^ change;
        winner ^= change;
    }
    m->losers[0] = winner;
}

struct run_merge *run_merge_open(struct sql_arena *arena, struct sql_spill *const *runs,
                                 size_t run_count, struct sql_list keys, const enum sql_type *types,
                                 size_t width)
{
    struct run_merge *m = sql_take(arena, sizeof *m);
    *m = (struct run_merge){.inputs = sql_new(arena, run_count, sizeof *m->inputs),
                            .input_count = run_count,
                            .key_count = keys.count,
                            .width = width,
                            .losers = sql_new(arena, run_count, sizeof *m->losers),
                            .values =
                                sql_take(arena, width * SQL_LIMIT_BATCH_ROWS * sizeof *m->values),
                            .nulls = sql_take(arena, width * SQL_LIMIT_BATCH_ROWS),
                            .vectors = sql_new(arena, width, sizeof *m->vectors)};
    for (size_t i = 0; i < run_count; i++) {
        struct input *in = &m->inputs[i];
        in->run = runs[i];
        in->keys = sql_take(arena, keys.count * sizeof *in->keys);
        for (uint32_t k = 0; k < keys.count; k++) {
            in->keys[k] = sort_key_of(keys.items[k], types[k], (struct sql_vector){0});
        }
        read_batch(m, in);
    }
    m->losers[0] = play_all(m, 1);
    return m;
}

size_t run_merge_read(struct run_merge *m, const struct sql_vector **vectors)
{
    struct input *in = &m->inputs[m->losers[0]];
    if (in->count > 0 && in->position == in->count) {
        read_batch(m, in);
        replay(m);
        in = &m->inputs[m->losers[0]];
    }
    /* End the output batch as soon as any input batch is used up, because the output points into
     * the input batches. */
    size_t count = 0;
    while (count < SQL_LIMIT_BATCH_ROWS && in->position < in->count) {
        for (size_t k = 0; k < m->width; k++) {
            struct sql_datum datum = sql_datum_at(in->vectors[k], in->position);
            m->values[(k * SQL_LIMIT_BATCH_ROWS) + count] = datum.value;
            m->nulls[(k * SQL_LIMIT_BATCH_ROWS) + count] = datum.null;
        }
        count++;
        if (++in->position < in->count) {
            set_code(m, in);
            replay(m);
            in = &m->inputs[m->losers[0]];
        }
    }
    sql_charge(count * SQL_WORK_STEP);
    for (size_t k = 0; k < m->width; k++) {
        const uint8_t *nulls = m->nulls + (k * SQL_LIMIT_BATCH_ROWS);
        m->vectors[k] = (struct sql_vector){m->values + (k * SQL_LIMIT_BATCH_ROWS),
                                            memchr(nulls, 1, count) != NULL ? nulls : NULL};
    }
    *vectors = m->vectors;
    return count;
}
