/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/spill/sql_spill.h"

#include "sql/test/spill_fixture.h"

TEST(sql_spill, rows_come_back_in_order_also_after_a_rewind)
{
    struct bench b;
    bench_open(&b);
    struct sql_spill *s = spill_rows(&b);
    EXPECT_UINT(read_rows(s), ROWS);
    sql_spill_rewind(s);
    EXPECT_UINT(read_rows(s), ROWS);
    EXPECT(b.counts.spilled > SPILL_PAGE_SIZE);
    EXPECT_UINT(b.counts.spilled, b.f.spill.written);
    sql_spill_close(s);
    EXPECT_UINT(b.f.spill.used, 0);
    bench_close(&b);
}

TEST(sql_spill, rows_without_columns_are_counted)
{
    struct bench b;
    bench_open(&b);
    struct sql_spill *s = sql_spill_open(&b.op, NULL, 0);
    sql_spill_write(s, NULL, NULL, 700);
    sql_spill_write(s, NULL, NULL, 300);
    sql_spill_write(s, NULL, NULL, 25);
    const struct sql_vector *v = NULL;
    EXPECT_UINT(sql_spill_read(s, &v), 1000);
    EXPECT_UINT(sql_spill_read(s, &v), 25);
    EXPECT_UINT(sql_spill_read(s, &v), 0);
    sql_spill_close(s);
    bench_close(&b);
}

/* Returns a bit for each key that the partition has. */
static uint64_t keys_of(struct sql_spill *part, size_t *row_count)
{
    uint64_t keys = 0;
    const struct sql_vector *v = NULL;
    for (size_t count = 0; part != NULL && (count = sql_spill_read(part, &v)) > 0;) {
        *row_count += count;
        for (size_t i = 0; i < count; i++) {
            keys |= UINT64_C(1) << v[0].values[i].integer;
        }
    }
    sql_spill_close(part);
    return keys;
}

TEST(sql_spill, a_key_has_one_partition_and_each_depth_has_another_hash)
{
    struct bench b;
    bench_open(&b);
    uint64_t keys[2][SQL_SPILL_PARTITIONS];
    for (unsigned depth = 0; depth < 2; depth++) {
        struct sql_partitions p;
        sql_partitions_init(&p, &b.op, number_and_text, 2, 1, depth);
        sql_partitions_write(&p, make_rows(&b, 64), NULL, ROWS);
        sql_partitions_finish(&p);
        uint64_t all = 0;
        size_t row_count = 0;
        for (size_t i = 0; i < SQL_SPILL_PARTITIONS; i++) {
            keys[depth][i] = keys_of(sql_partitions_take(&p, i), &row_count);
            EXPECT_UINT(all & keys[depth][i], 0);
            EXPECT(__builtin_popcountll(keys[depth][i]) <= 12);
            all |= keys[depth][i];
        }
        EXPECT_UINT(row_count, ROWS);
        sql_partitions_deinit(&p);
    }
    for (size_t i = 0; i < (size_t)SQL_SPILL_PARTITIONS * SQL_SPILL_PARTITIONS; i++) {
        uint64_t together = keys[0][i / SQL_SPILL_PARTITIONS] & keys[1][i % SQL_SPILL_PARTITIONS];
        EXPECT(__builtin_popcountll(together) <= 4);
    }
    bench_close(&b);
}

TEST(sql_spill, set_operations_have_the_same_rows_with_any_memory)
{
    static const char *const operations[] = {"INTERSECT", "INTERSECT ALL", "EXCEPT", "EXCEPT ALL"};
    static const size_t memories[] = {1, (size_t)20 * LIMIT_KIB, (size_t)200 * LIMIT_KIB};
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(operations); i++) {
        char *query = mem_format("SELECT count(*), count(n), sum(n), sum(n * length(s)) FROM ("
                                 "SELECT nullif(g %% 9000, 7) AS n, (g %% 9000)::text AS s FROM "
                                 "generate_series(1, 20000) g"
                                 " %s SELECT nullif(g %% 7000, 7), (g %% 7000)::text FROM "
                                 "generate_series(3000, 29000, 3) g"
                                 ") q",
                                 operations[i]);
        f.settings.work_memory = 0;
        char *in_memory = mem_strdup(sql_fixture_run(&f, bytes_str(query)));
        EXPECT_STR(f.error.message, "");
        for (size_t k = 0; k < SQL_COUNT(memories); k++) {
            f.settings.work_memory = memories[k];
            f.spill.written = 0;
            EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), in_memory);
            EXPECT(f.spill.written > 0);
        }
        mem_free(in_memory);
        mem_free(query);
    }
    sql_fixture_close(&f);
}

TEST(sql_spill, groups_whose_states_grow_need_not_fit_together)
{
    static const char *const aggregates[] = {
        "string_agg(s, ',')", "string_agg(s, ',' ORDER BY n DESC)", "array_agg(s)::text",
        "json_agg(s)::text", "mode() WITHIN GROUP (ORDER BY s)"};
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(aggregates); i++) {
        char *query = mem_format("SELECT count(*), sum(length(z)), sum(k * ascii(right(z, 5))) "
                                 "FROM (SELECT n %% 100 AS k, %s AS z FROM (SELECT n, "
                                 "repeat('x', 500) || n AS s FROM generate_series(1, 24000) n) r "
                                 "GROUP BY 1) q",
                                 aggregates[i]);
        f.settings.memory_limit = 0;
        f.settings.work_memory = 0;
        char *in_memory = mem_strdup(sql_fixture_run(&f, bytes_str(query)));
        EXPECT_STR(f.error.message, "");
        f.settings.memory_limit = (size_t)10 * LIMIT_MIB;
        f.settings.work_memory = LIMIT_MIB;
        EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), in_memory);
        mem_free(in_memory);
        mem_free(query);
    }
    sql_fixture_close(&f);
}

TEST(sql_spill, held_back_rows_keep_their_order_with_any_memory)
{
    static const char *const keys[] = {"n % 3", "n % 1500", "n / 700", "ROLLUP (n % 5, n % 2)"};
    static const size_t memories[] = {1, (size_t)100 * LIMIT_KIB};
    struct sql_fixture f;
    sql_fixture_open(&f);
    for (size_t i = 0; i < SQL_COUNT(keys); i++) {
        char *query = mem_format(
            "SELECT md5(string_agg(z, ';' ORDER BY z)) FROM (SELECT concat(count(*), "
            "array_agg(nullif(n, 4000)), string_agg(n::text, ',') FILTER (WHERE n %% 7 = 0), "
            "array_agg(DISTINCT n %% 11), percentile_cont(0.3) WITHIN GROUP (ORDER BY n)) AS z "
            "FROM generate_series(1, 9000) n GROUP BY %s) q",
            keys[i]);
        f.settings.work_memory = 0;
        char *in_memory = mem_strdup(sql_fixture_run(&f, bytes_str(query)));
        EXPECT_STR(f.error.message, "");
        for (size_t k = 0; k < SQL_COUNT(memories); k++) {
            f.settings.work_memory = memories[k];
            EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), in_memory);
        }
        mem_free(in_memory);
        mem_free(query);
    }
    sql_fixture_close(&f);
}

TEST(sql_spill, the_hint_covers_a_batch_of_large_values)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = (size_t)4 * LIMIT_MIB;
    const char *query =
        "SELECT sum(length(repeat('x', 10000) || n)) FROM generate_series(1, 650) n";
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "ERROR 53200");
    EXPECT(strstr(f.error.hint, "smaller values") != NULL);
    sql_fixture_close(&f);
}

/* Later keys return to earlier ranges, and are negative or null. One number is not short. */
TEST(sql_spill, groups_of_ascending_keys_are_complete_when_they_overflow_by_ranges)
{
    static const char query[] =
        "SELECT count(*), sum(k * s), sum(n * n) FROM (SELECT k, sum(x) s, count(*) n FROM ("
        "SELECT CASE WHEN g < 60000 THEN g / 2 WHEN g % 9 > 0 THEN 30000 - g * 7 % 40000 END k, "
        "CASE g WHEN 50000 THEN 1e40 ELSE g * 0.5 END x FROM generate_series(1, 70000) g) r "
        "GROUP BY k) q";
    struct sql_fixture f;
    sql_fixture_open(&f);
    char *in_memory = mem_strdup(sql_fixture_run(&f, bytes_str(query)));
    EXPECT_STR(f.error.message, "");
    f.settings.work_memory = (size_t)400 * LIMIT_KIB;
    EXPECT_SQL_IN(&f, query, in_memory);
    EXPECT(f.spill.written > 0);
    mem_free(in_memory);
    sql_fixture_close(&f);
}
