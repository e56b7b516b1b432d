/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/executor/sort/sql_sorter.h"

#include "sql/test/sort_fixture.h"

enum { SMALL_SEEDS = 60 };

TEST(sql_sorter, random_rows_are_sorted_in_memory_on_disk_and_with_a_limit)
{
    for (uint64_t seed = 0; seed < SMALL_SEEDS; seed++) {
        struct trial t;
        trial_open(&t, seed, seed % 5 == 0 ? seed / 5 : 100 + (seed * 53));
        size_t needed = seed % 2 == 0 ? SIZE_MAX : below(&t, seed % 3 == 0 ? t.count + 2 : 20);
        test_context("seed %" PRIu64, seed);
        EXPECT(sorts_right(&t, needed, 1 + below(&t, SQL_LIMIT_BATCH_ROWS)));
        EXPECT_UINT(t.counts.spilled, 0);
        t.f.settings.work_memory = seed % 4 < 2 ? 1 : 40 * LIMIT_KIB;
        EXPECT(sorts_right(&t, needed, 1 + (t.count / 100) + below(&t, 100)));
        EXPECT(t.counts.spilled > 0 || t.count == 0 || needed == 0 || seed % 4 >= 2);
        trial_close(&t);
    }
}

TEST(sql_sorter, values_of_every_storage_return_from_disk)
{
    static const char query[] =
        "SELECT i, i / 3.0, i::float4 / 4, repeat('x', i * 40000) < 'y', i * interval '1 day 1 s',"
        " ARRAY[i, NULL], ARRAY['a' || i, NULL], ARRAY[i / 7.0], ROW(i, 'b', ARRAY[1.5], NULL),"
        " to_json(r), jsonb_build_object('k', i), '{}'::int[], nullif(i, 2)::text, 'NaN'::numeric,"
        " md5(long), i::char(3) AS padded FROM (SELECT i, ROW(i, 'c') AS r, repeat('x', i * 40000) "
        "AS long"
        " FROM generate_series(1, 5) i ORDER BY i % 2, 3 DESC OFFSET 0) q ORDER BY i DESC";
    struct sql_fixture f;
    sql_fixture_open(&f);
    char *in_memory = mem_strdup(sql_fixture_run(&f, bytes_str(query)));
    EXPECT_STR(f.error.message, "");
    EXPECT_UINT(f.spill.written, 0);
    f.settings.work_memory = 1;
    EXPECT_SQL_IN(&f, query, in_memory);
    EXPECT(f.spill.written > 0);
    mem_free(in_memory);
    sql_fixture_close(&f);
}

TEST(sql_sorter, a_sort_under_a_window_stays_within_a_small_memory_limit)
{
    static const char query[] =
        "SELECT count(*), sum(n) FROM (SELECT row_number() OVER (PARTITION BY i % 100 ORDER BY -i)"
        " AS n FROM generate_series(1, 150000) i) q";
    struct sql_fixture f;
    sql_fixture_open(&f);
    f.settings.memory_limit = (size_t)4 * LIMIT_MIB;
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "150000|112575000");
    f.spill.size_max = LIMIT_MIB;
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "ERROR 53400");
    f.settings.spill = NULL;
    EXPECT_STR(sql_fixture_run(&f, bytes_str(query)), "ERROR 53200");
    sql_fixture_close(&f);
}
