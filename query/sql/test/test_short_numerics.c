/* SPDX-License-Identifier: Apache-2.0 */
/* The long form of the same numbers is the reference for the short form and its loops. */
#include "base/random.h"
#include "sql/test/sql_fixture.h"
#include "sql/types/sql_loops.h"
#include "sql/types/sql_numeric.h"

enum { ROUND_COUNT = 20000, VECTOR_SIZE = 9 };

struct bench {
    struct sql_settings settings;
    struct sql_context context;
    struct sql_arena arena;
    struct random random;
};

static void bench_open(struct bench *b)
{
    *b = (struct bench){.arena = {.context = &b->context}};
    sql_context_init(&b->context, &b->settings, NULL);
    b->random = random_seeded(1);
}

static void bench_close(struct bench *b)
{
    EXPECT(!sql_failed(&b->context));
    sql_arena_deinit(&b->arena);
    sql_context_deinit(&b->context);
}

static int32_t draw_scale(struct bench *b)
{
    return (int32_t)random_below(&b->random,
                                 random_below(&b->random, 4) == 0 ? SQL_SHORT_SCALE_MAX + 1 : 5);
}

/* From -2^bits up to before 2^bits, and often at an end. */
static const struct sql_numeric *draw(struct bench *b, uint64_t bits, int32_t scale)
{
    int64_t end = INT64_C(1) << bits;
    const int64_t choices[] = {-end, end - 1, 0, (end - 1) / 1000 * 1000};
    uint64_t choice = random_below(&b->random, 16);
    return sql_short_numeric(choice < SQL_COUNT(choices)
                                 ? choices[choice]
                                 : (int64_t)random_below(&b->random, 2 * (uint64_t)end) - end,
                             scale);
}

static uint64_t draw_bits(struct bench *b)
{
    return random_below(&b->random, 64 - SQL_SHORT_TAG_BITS);
}

static const struct sql_numeric *long_form(struct bench *b, const struct sql_numeric *x)
{
    struct sql_long_numeric *copy = sql_new(&b->arena, 1, sizeof *copy + (2 * sizeof(uint32_t)));
    int64_t coefficient = sql_short_coefficient(x);
    copy->negative = coefficient < 0;
    copy->scale = sql_short_scale(x);
    for (int64_t rest = llabs(coefficient); rest > 0; rest /= SQL_NUMERIC_BASE) {
        copy->limbs[copy->count++] = (uint32_t)(rest % SQL_NUMERIC_BASE);
    }
    return (const void *)copy;
}

static bool prints_alike(const struct sql_numeric *x, const struct sql_numeric *y)
{
    struct buf texts[2] = {{0}, {0}};
    sql_numeric_print(x, &texts[0]);
    sql_numeric_print(y, &texts[1]);
    bool same = bytes_equal(buf_bytes(&texts[0]), buf_bytes(&texts[1]));
    buf_deinit(&texts[0]);
    buf_deinit(&texts[1]);
    return same;
}

static const struct sql_numeric *(*const operations[])(struct sql_arena *,
                                                       const struct sql_numeric *,
                                                       const struct sql_numeric *) = {
    sql_numeric_add, sql_numeric_subtract, sql_numeric_multiply, sql_numeric_divide,
    sql_numeric_modulo};

TEST(short_numerics, every_operation_gives_the_result_of_the_long_form)
{
    struct bench b;
    bench_open(&b);
    struct sql_arena *a = &b.arena;
    for (size_t round = 0; round < ROUND_COUNT; round++) {
        const struct sql_numeric *x = draw(&b, draw_bits(&b), draw_scale(&b));
        const struct sql_numeric *y = draw(&b, draw_bits(&b), draw_scale(&b));
        const struct sql_numeric *v = long_form(&b, x);
        const struct sql_numeric *w = long_form(&b, y);
        REQUIRE(prints_alike(x, v));
        REQUIRE(sql_numeric_hash(x) == sql_numeric_hash(v));
        REQUIRE(sql_numeric_compare(x, y) == sql_numeric_compare(v, w));
        REQUIRE(sql_numeric_compare(x, v) == 0);
        REQUIRE(prints_alike(sql_numeric_negate(a, x), sql_numeric_negate(a, v)));
        bool divides = sql_short_coefficient(y) != 0;
        for (size_t i = 0; i < (divides ? SQL_COUNT(operations) : 3); i++) {
            REQUIRE(prints_alike(operations[i](a, x, y), operations[i](a, v, w)));
        }
        enum sql_rounding rounding = round % 2 == 0 ? SQL_ROUND_HALF_AWAY : SQL_ROUND_TRUNCATE;
        int32_t scale = draw_scale(&b);
        REQUIRE(prints_alike(sql_numeric_round(a, x, scale, rounding),
                             sql_numeric_round(a, v, scale, rounding)));
        REQUIRE(!divides || prints_alike(sql_numeric_divide_to(a, x, y, scale, rounding),
                                         sql_numeric_divide_to(a, v, w, scale, rounding)));
        sql_arena_reset(a);
    }
    bench_close(&b);
}

static void draw_vector(struct bench *b, union sql_value *out)
{
    uint64_t bits = draw_bits(b);
    int32_t scale = draw_scale(b);
    for (size_t i = 0; i < VECTOR_SIZE; i++) {
        out[i].numeric = draw(b, bits, random_below(&b->random, 100) == 0 ? 1 : scale);
        if (random_below(&b->random, 100) == 0) {
            out[i].numeric = long_form(b, out[i].numeric);
        }
    }
}

TEST(short_numerics, a_loop_is_exact_or_declines)
{
    struct bench b;
    bench_open(&b);
    size_t computed = 0;
    for (size_t round = 0; round < ROUND_COUNT; round++) {
        union sql_value x[VECTOR_SIZE];
        union sql_value y[VECTOR_SIZE];
        union sql_value out[VECTOR_SIZE];
        draw_vector(&b, x);
        draw_vector(&b, y);
        size_t operation = round % 3;
        bool is_done = sql_loop_compute_numerics("+-*"[operation], x, y, VECTOR_SIZE, out);
        computed += is_done ? 1 : 0;
        for (size_t i = 0; is_done && i < VECTOR_SIZE; i++) {
            REQUIRE(out[i].numeric == operations[operation](&b.arena, x[i].numeric, y[i].numeric));
        }
        unsigned holds = 1 + (unsigned)random_below(&b.random, 6);
        is_done = sql_loop_compare_numerics(holds, x, y, VECTOR_SIZE, out);
        for (size_t i = 0; is_done && i < VECTOR_SIZE; i++) {
            int order = sql_numeric_compare(x[i].numeric, y[i].numeric);
            REQUIRE(out[i].integer == (holds >> (1 + order) & 1));
        }
        sql_arena_reset(&b.arena);
    }
    EXPECT(computed > ROUND_COUNT / 5 && computed < ROUND_COUNT);
    bench_close(&b);
}

TEST(short_numerics, integers_beyond_the_short_form_become_long)
{
    EXPECT_SQL("SELECT n::numeric FROM unnest(ARRAY[144115188075855871, 144115188075855872, "
               "-144115188075855872, -144115188075855873]) n",
               "144115188075855871\n144115188075855872\n-144115188075855872\n-144115188075855873");
}
