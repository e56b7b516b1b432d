/* SPDX-License-Identifier: Apache-2.0 */
/* An operator that only spills, and rows for it. */
#ifndef TIDEMARK_SQL_TEST_SPILL_FIXTURE_H
#define TIDEMARK_SQL_TEST_SPILL_FIXTURE_H

#include "sql/executor/spill/spill_stream.h"
#include "sql/executor/spill/sql_spill.h"
#include "sql/test/sql_fixture.h"

enum { ROWS = 3000 };

struct bench {
    struct sql_fixture f;
    struct sql_context c;
    struct sql_counts counts;
    struct sql_plan plan;
    struct sql_run run;
    struct sql_operator op;
    struct sql_arena arena;
};

UNUSED_OK static const enum sql_type number_and_text[] = {SQL_INT8, SQL_TEXT};

UNUSED_OK static void bench_open(struct bench *b)
{
    *b = (struct bench){.arena = {.context = &b->c}};
    sql_fixture_open(&b->f);
    sql_context_init(&b->c, &b->f.settings, NULL);
    b->run = (struct sql_run){.context = &b->c, .counts = &b->counts};
    b->op = (struct sql_operator){.run = &b->run, .plan = &b->plan};
}

UNUSED_OK static void bench_close(struct bench *b)
{
    sql_arena_deinit(&b->arena);
    sql_context_deinit(&b->c);
    EXPECT_UINT(b->c.memory_used, 0);
    EXPECT_UINT(b->f.spill.used, 0);
    sql_fixture_close(&b->f);
}

/* Row i has the number i % modulus, and i % 200 bytes of text. Each seventh text is null. */
UNUSED_OK static const struct sql_vector *make_rows(struct bench *b, int64_t modulus)
{
    static const uint8_t letters[200] = "abcdefghijklmnopqrstuvwxyz";
    union sql_value *values = sql_new(&b->arena, (size_t)2 * ROWS, sizeof *values);
    uint8_t *nulls = sql_new(&b->arena, ROWS, 1);
    for (size_t i = 0; i < ROWS; i++) {
        values[i].integer = (int64_t)i % modulus;
        values[ROWS + i] = sql_text_ref(&b->arena, bytes_of(letters, i % sizeof letters));
        nulls[i] = i % 7 == 0;
    }
    struct sql_vector *vectors = sql_new(&b->arena, 2, sizeof *vectors);
    vectors[0] = (struct sql_vector){values, NULL};
    vectors[1] = (struct sql_vector){values + ROWS, nulls};
    return vectors;
}

UNUSED_OK static struct sql_spill *spill_rows(struct bench *b)
{
    struct sql_spill *s = sql_spill_open(&b->op, number_and_text, 2);
    sql_spill_write(s, make_rows(b, ROWS), NULL, ROWS);
    sql_spill_finish(s);
    return s;
}

/* Returns how many of the rows of make_rows() came back, in their order. */
UNUSED_OK static size_t read_rows(struct sql_spill *s)
{
    size_t seen = 0;
    const struct sql_vector *v = NULL;
    for (size_t count = sql_spill_read(s, &v); count > 0; count = sql_spill_read(s, &v)) {
        for (size_t i = 0; i < count; i++, seen++) {
            EXPECT_UINT((size_t)v[0].values[i].integer, seen);
            EXPECT(sql_is_null(v[1], i) == (seen % 7 == 0));
            EXPECT(sql_is_null(v[1], i) || v[1].values[i].text->size == seen % 200);
        }
    }
    return seen;
}

#endif
