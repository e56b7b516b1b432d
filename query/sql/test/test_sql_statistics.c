/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/join_fixture.h"

static void expect_estimate(struct sql_fixture *f, const char *query, long low, long high)
{
    static const char key[] = "\"Plan Rows\": ";
    char text[512];
    (void)snprintf(text, sizeof text, "EXPLAIN (FORMAT JSON) %s", query);
    const char *plan = sql_fixture_run(f, bytes_str(text));
    const char *found = strstr(plan, key);
    test_context("%s gives %s", query, plan);
    long rows = found != NULL ? strtol(found + strlen(key), NULL, 10) : -1;
    EXPECT(rows >= low);
    EXPECT(rows <= high);
}

TEST(sql_statistics, rows_in_parts_and_in_memory_are_counted)
{
    struct sql_fixture f;
    open_with_series(&f, 2000);
    expect_estimate(&f, "TABLE m", 6005, 6005);
    sql_fixture_close(&f);
}

TEST(sql_statistics, conditions_are_evaluated_together_on_a_sample)
{
    struct sql_fixture f;
    open_with_series(&f, 2000);
    expect_estimate(&f, "SELECT * FROM m WHERE i BETWEEN 500 AND 999", 1000, 2000);
    expect_estimate(&f, "SELECT * FROM m WHERE s LIKE 's1%'", 1400, 2300);
    expect_estimate(&f, "SELECT * FROM m WHERE i > 1500 AND i < 100", 1, 10);
    sql_fixture_close(&f);
}

TEST(sql_statistics, distinct_values_give_the_groups_and_the_size_of_a_join)
{
    struct sql_fixture f;
    open_with_series(&f, 2000);
    expect_estimate(&f, "SELECT DISTINCT s FROM m", 13, 20);
    expect_estimate(&f, "SELECT DISTINCT host FROM m", 5, 5);
    expect_estimate(&f, "SELECT * FROM m a JOIN m b USING (x)", 250000, 450000);
    sql_fixture_close(&f);
}

TEST(sql_statistics, an_estimate_does_not_look_behind_an_offset)
{
    struct sql_fixture f;
    open_with_series(&f, 2000);
    expect_estimate(&f, "SELECT * FROM (TABLE m OFFSET 0) v WHERE i > 1000000", 2002, 2002);
    sql_fixture_close(&f);
}

TEST(sql_statistics, an_error_on_the_sample_does_not_fail_the_statement)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    expect_estimate(&f, "SELECT * FROM m WHERE i * 9223372036854775807 > 0", 1, 5);
    sql_fixture_close(&f);
}

TEST(sql_statistics, sizes_are_stale_if_they_were_guessed_or_have_doubled)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    struct tsdb_view *view = tsdb_view_pin(f.store.db);
    struct sql_context c;
    sql_context_init(&c, &f.settings, sql_view_catalog(view));
    struct sql_arena a = {.context = &c};
    struct table *t = NULL;
    struct err e;
    EXPECT_OK(catalog_find(c.catalog, bytes_str("d"), bytes_str("m"), &t, &e));
    struct sql_statistics guessed = {.arena = &a};
    struct sql_statistics counted = {.view = view, .arena = &a};
    EXPECT(sql_statistics_rows(&guessed, t) > 0);
    EXPECT((int)sql_statistics_rows(&counted, t) == 5);
    EXPECT(sql_statistics_are_stale(&guessed, view));
    for (int added = 1; added <= 22; added++) {
        char row[64];
        (void)snprintf(row, sizeof row, "%d 1 1 true s", 5000 + added);
        EXPECT_OK(put(&f.store, "a 1 true", row));
        struct tsdb_view *later = tsdb_view_pin(f.store.db);
        EXPECT(sql_statistics_are_stale(&counted, later) == (added == 22));
        tsdb_view_unpin(later);
    }
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    tsdb_view_unpin(view);
    sql_fixture_close(&f);
}

TEST(sql_statistics, a_sample_does_not_serve_a_field_of_another_type)
{
    struct sql_fixture f;
    sql_fixture_open(&f);
    struct tsdb_view *view = tsdb_view_pin(f.store.db);
    struct sql_context c;
    sql_context_init(&c, &f.settings, sql_view_catalog(view));
    struct sql_arena a = {.context = &c};
    struct table *t = NULL;
    struct err e;
    EXPECT_OK(catalog_find(c.catalog, bytes_str("d"), bytes_str("m"), &t, &e));
    struct sql_samples samples = {0};
    struct sql_statistics s = {.view = view, .samples = &samples, .arena = &a};
    const struct sql_sample *first = sql_statistics_sample(&s, t, 1);
    EXPECT(sql_statistics_sample(&s, t, 1) == first);
    samples.newest->type = VALUE_STRING; /* as if from an earlier table with that id */
    EXPECT(sql_statistics_sample(&s, t, 1) != first);
    sql_samples_trim(&samples, 0);
    sql_arena_deinit(&a);
    sql_context_deinit(&c);
    tsdb_view_unpin(view);
    sql_fixture_close(&f);
}
