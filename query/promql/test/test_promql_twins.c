/* SPDX-License-Identifier: Apache-2.0 */
/* Series whose tags differ, and whose labels do not. */
#include "promql/test/promql_fixture.h"

/* 'tags' are job, instance and labels. Each sample is a pair of its second and its value. */
static void insert(struct promql_fixture *f, const char *tags, const char *samples)
{
    struct buf text = {0};
    buf_printf(&text,
               "INSERT INTO samples (time, value, __name__, job, instance, labels)"
               " SELECT to_timestamp(t), v, 'm', %s FROM (VALUES %s) s (t, v)",
               tags, samples);
    promql_prepare(f, buf_bytes(&text));
    buf_reset(&f->client->output);
    buf_deinit(&text);
}

#define VALUES_OF(query, second) "SELECT value FROM promql('" query "', to_timestamp(" #second "))"
#define USUAL "'j', NULL, '{\"a\":\"1\",\"pod\":\"x\"}'"

TEST(promql_twins, every_spelling_of_the_labels_gives_the_same_series)
{
    static const char *const pairs[][2] = {
        {USUAL, USUAL "::jsonb::text"},
        {USUAL, USUAL " || ' '"},
        {USUAL, "'j', NULL, '{\"pod\":\"x\",\"a\":\"1\"}'"},
        {USUAL, "'j', NULL, '{\"a\":\"1\",\"b\":\"\",\"pod\":\"x\"}'"},
        {USUAL, "'j', NULL, '{\"a\":\"1\",\"pod\":\"\\u0078\"}'"},
        {USUAL, "'j', '', '{\"a\":\"1\",\"pod\":\"x\"}'"},
        {USUAL, "NULL, NULL, '{\"a\":\"1\",\"job\":\"j\",\"pod\":\"x\"}'"},
        {"'j', 'i', '{}'", "'j', 'i', ''"},
        {"'j', 'i', '{}'", "'j', 'i', '{ }'"},
        {"'j', 'i', '{\"A\":\"1\",\"ip\":\"2\"}'", "'j', 'i', '{\"ip\":\"2\",\"A\":\"1\"}'"},
    };
    for (size_t i = 0; i < 2 * SQL_COUNT(pairs); i++) {
        struct promql_fixture f;
        promql_fixture_open(&f);
        test_context("pair %zu, order %zu", i / 2, i % 2);
        insert(&f, pairs[i / 2][i % 2], "(1, 1), (3, 3)");
        char *one = mem_strdup(PROMQL_ASK(&f, "series", {"match[]", "m"}));
        insert(&f, pairs[i / 2][1 - (i % 2)], "(2, 2), (3, 3)");
        EXPECT_RUN(f.client, VALUES_OF("sum(m)", 3), "3");
        EXPECT_RUN(f.client, VALUES_OF("m{job=\"j\"}[1m]", 3), "1\n2\n3");
        EXPECT_RUN(f.client, VALUES_OF("m{job=~\"j.*\"}[1m]", 3), "1\n2\n3");
        EXPECT_RUN(f.client, VALUES_OF("m{job=\"\"}", 3), "");
        EXPECT_STR(PROMQL_ASK(&f, "series", {"match[]", "m"}), one);
        mem_free(one);
        promql_fixture_close(&f);
    }
}

TEST(promql_twins, the_newest_series_with_a_sample_decides_an_equal_time)
{
    struct promql_fixture f;
    promql_fixture_open(&f);
    insert(&f, "NULL, NULL, '{ }'", "(1, 10), (2, 10), (3, 10), (5, NULL)");
    insert(&f, "NULL, NULL, '{}'", "(1, 20), (2, 20), (3, NULL)");
    insert(&f, "NULL, NULL, ' {}'", "(1, 30), (2, NULL), (4, 30)");
    EXPECT_RUN(f.client, VALUES_OF("m[1m]", 5), "30\n20\n10\n30");
    EXPECT_RUN(f.client, VALUES_OF("m", 3), "10");
    EXPECT_RUN(f.client, VALUES_OF("m", 5), "");
    EXPECT_RUN(f.client,
               "INSERT INTO histograms (time, count, sum, buckets, __name__, labels)"
               " SELECT to_timestamp(count / 4), count, sum, buckets, 'm',"
               " rpad('{}', count::int) FROM histograms WHERE count IN (4, 8)",
               "INSERT 0 2");
    EXPECT_RUN(f.client, "SELECT value, histogram->>'count' FROM promql('m[1m]', to_timestamp(5))",
               "NULL|4\nNULL|8\n10|NULL\n30|NULL");
    promql_fixture_close(&f);
}
