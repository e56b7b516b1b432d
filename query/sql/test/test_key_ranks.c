/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/join/key_ranks.h"

#include "base/cpu.h"
#include "sql/test/spill_fixture.h"

TEST(key_ranks, distinct_keys_give_their_rows_unless_their_range_is_too_wide)
{
    enum { COUNT = 20000 };
    struct bench b;
    struct sql_rows rows;
    struct sql_key_ranks ranks;
    bench_open(&b);
    sql_rows_init(&rows, &b.c, number_and_text, 1);
    for (int64_t i = 0; i < COUNT; i++) {
        sql_rows_add(&rows, &(struct sql_datum){.value.integer = INT64_MAX - 3 * i});
    }
    uint32_t *numbers = sql_new(&b.arena, COUNT + 1, sizeof *numbers);
    REQUIRE(sql_key_ranks_build(&ranks, &b.arena, &rows, numbers));
    const union sql_value keys[] = {{INT64_MAX}, {INT64_MAX - 300}, {INT64_MAX - 1}, {INT64_MIN}};
    const uint32_t want[] = {0, 100, SQL_NO_ROW, SQL_NO_ROW};
    sql_key_ranks_find(&ranks, keys, SQL_COUNT(keys), numbers);
    EXPECT(memcmp(numbers, want, sizeof want) == 0);
    sql_rows_add(&rows, &(struct sql_datum){.value.integer = INT64_MIN});
    EXPECT(!sql_key_ranks_build(&ranks, &b.arena, &rows, numbers));
    sql_rows_deinit(&rows);
    bench_close(&b);
}

static char *join_as(struct sql_fixture *f, const char *key, const char *type)
{
    char *query = mem_format(
        "SELECT count(*), count(a), count(b), sum(a::int8 * b) FROM generate_series(1, 17000) a "
        "FULL JOIN generate_series(-9000, 60000) b ON (%s)::%s = nullif(b, 10)::%s",
        key, type, type);
    char *rows = mem_strdup(sql_fixture_run(f, bytes_str(query)));
    EXPECT_STR(f->error.message, "");
    mem_free(query);
    return rows;
}

TEST(key_ranks, integers_join_as_the_same_floats_do)
{
    static const char *const keys[] = {"a * 5 - 100", "a * 7919 % 50021", "a % 999 * 10 - 50",
                                       "nullif(a, 5)"};
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < 2 * SQL_COUNT(keys); i++) {
        cpu_allow_vectors(i % 2 == 1);
        char *want = join_as(&f, keys[i / 2], "float8");
        char *got = join_as(&f, keys[i / 2], "int8");
        EXPECT_STR(got, want);
        mem_free(want);
        mem_free(got);
    }
    sql_fixture_close(&f);
}

TEST(key_ranks, a_join_reserves_a_hash_table_only_for_keys_that_need_one)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.work_memory = (size_t)2 * LIMIT_MIB;
    for (int far = 0; far < 2; far++) {
        char *query = mem_format("SELECT count(*) FROM generate_series(1, 40000) a JOIN "
                                 "generate_series(1, 90000) b ON a + a / 40000 * %d = b",
                                 far << 30);
        EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), far == 1 ? "39999" : "40000");
        EXPECT((f.spill.written > 0) == (far == 1));
        mem_free(query);
    }
    sql_fixture_close(&f);
}
