/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/influx/copy_view.h"

#include "cli/test/copy_fixture.h"

/* 'want' is part of the statement, or of the reason against one. */
static void expect_view(const char *select, enum err_code code, const char *want)
{
    struct copy_plan plan = plan_of_one_table();
    char *query = mem_format("CREATE CONTINUOUS QUERY c ON d BEGIN SELECT %s END", select);
    struct buf out = {0};
    const char *database = NULL;
    struct err e = {0};
    EXPECT_ERR(copy_view_put(&plan, query, &out, &database, &e), code);
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS(code == ERR_OK ? (const char *)out.data : e.text, want);
    buf_deinit(&out);
    mem_free(query);
    copy_plan_deinit(&plan);
}

TEST(copy_view, names_and_strings_stay_text)
{
    expect_view(
        "max(v) AS \"a\\\"b\" INTO d.p.x FROM d.p.m WHERE h = 'it\\'s' GROUP BY time(1h)", ERR_OK,
        "max(\"v\") AS \"a\"\"b\"\n  FROM \"d\".public.\"m\" WHERE \"h\" = 'it''s' GROUP BY 1;");
}

TEST(copy_view, what_a_view_would_compute_differently_is_refused)
{
    static const char *const cases[][2] = {
        {"max(v) * 2 INTO d.p.x FROM d.p.m GROUP BY time(1h)", "only count"},
        {"max(v) INTO d.p.x FROM d.p.m, d.p.n GROUP BY time(1h)", "one table"},
        {"max(v) INTO d.p.x FROM d.p.m WHERE v = 'a' GROUP BY time(1h)", "condition"},
        {"max(v) INTO d.p.x FROM d.p.m GROUP BY time(1h, 5m)", "offset"},
        {"max(v) INTO d.p.x FROM d.p.m GROUP BY time(1h) fill(0)", "gapfill"},
        {"max(v) INTO d.p.x FROM d.p.m GROUP BY time(1h) LIMIT 1", "clause"},
        {"max(w) INTO d.p.x FROM d.p.m GROUP BY time(1h)", "not in this copy"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        expect_view(cases[i][0], ERR_UNSUPPORTED, cases[i][1]);
    }
}

TEST(copy_view, queries_with_one_target_get_views_of_their_own)
{
    char first[] = "CREATE CONTINUOUS QUERY c1 ON d BEGIN SELECT max(v) INTO d.p.x FROM d.p.m "
                   "GROUP BY time(1h) END";
    char second[] = "CREATE CONTINUOUS QUERY c2 ON d BEGIN SELECT sum(v) INTO d.p.x FROM d.p.m "
                    "GROUP BY time(1h) END";
    struct copy_query queries[] = {{.text = first}, {.text = second}};
    struct copy_plan plan = plan_of_one_table();
    struct copy_plan with_queries = plan;
    with_queries.queries = queries;
    with_queries.query_count = 2;
    struct buf out = {0};
    const char *database = NULL;
    struct err e = {0};
    EXPECT_OK(copy_view_put(&with_queries, second, &out, &database, &e));
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data,
                    "CREATE MATERIALIZED VIEW IF NOT EXISTS \"d\".public.\"x_c2\" AS");
    buf_reset(&out);
    strstr(first, "d.p.x")[2] = 'q'; /* the views of all target policies are in one database */
    EXPECT_OK(copy_view_put(&with_queries, second, &out, &database, &e));
    buf_put_u8(&out, 0);
    EXPECT_CONTAINS((const char *)out.data, "x_c2");
    buf_deinit(&out);
    copy_plan_deinit(&plan);
}
