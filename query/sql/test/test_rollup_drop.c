/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/rollups/rollup_drop.h"

#include "sql/test/views_fixture.h"

/* Applies the plan for the view x, whose floor lies on 14 September. Returns how many commands it
 * has. */
static size_t run_plan(struct session_fixture *f, struct rollup_rest_drop *plan)
{
    PREPARE(&f->client, "ALTER MATERIALIZED VIEW x SET RETENTIONS 110d");
    lead_and_expire(&f->node);
    struct catalog *catalog = tsdb_catalog(f->node.store.db);
    rollup_plan_rest_drop(catalog, stored_table(f, "x"), NULL, plan);
    catalog_unref(catalog);
    size_t count = 0;
    for (struct cursor in = cursor_of(buf_bytes(&plan->commands)); in.size > 0; count++) {
        struct command command;
        REQUIRE_OK(command_next(&in, &command, NULL));
        EXPECT_OK(apply_command_of(&f->node.store, command));
    }
    return count;
}

TEST(rollup_drop, the_plan_freezes_the_view_and_its_reader_and_deletes_the_rest)
{
    struct session_fixture f;
    struct rollup_rest_drop plan = {0};
    struct session_client *c = views_fixture_open(
        &f, HYPERTABLE,
        VIEW_OF("x", "'1 month', ts") "; CREATE MATERIALIZED VIEW y AS SELECT sum(n) FROM x "
                                      "GROUP BY time_bucket('1 year', b)");
    EXPECT_UINT(run_plan(&f, &plan), 3);
    EXPECT(plan.warning.size > 0);
    EXPECT_RUN(c, "SELECT DISTINCT frozen_until FROM pg_stat_materialized_views; TABLE y",
               "2023-10-01 00:00:00+00\n736");
    buf_deinit(&plan.commands);
    buf_deinit(&plan.warning);
    session_fixture_close(&f);
}

TEST(rollup_drop, a_longer_retention_is_refused_if_an_expiry_has_cut_a_bucket_meanwhile)
{
    struct session_fixture f;
    struct session_client *c = views_fixture_open(&f, HYPERTABLE, VIEW_OF("x", "'1 month', ts"));
    PREPARE(c, "ALTER MATERIALIZED VIEW x SET RETENTIONS 110d");
    PREPARE(c, "BEGIN; SELECT remove_retention_policy('x')");
    lead_and_expire(&f.node);
    EXPECT_RUN(c, "COMMIT", "ERROR 40001");
    PREPARE(c, "SELECT remove_retention_policy('x')");
    EXPECT_RUN(c, "SELECT min(b) FROM x", "2023-10-01 00:00:00+00");
    session_fixture_close(&f);
}

TEST(rollup_drop, a_view_that_stores_its_own_buckets_has_no_rest)
{
    struct session_fixture f;
    struct rollup_rest_drop plan = {0};
    (void)views_fixture_open(&f, HYPERTABLE, VIEW_OF("x", "'1 day', ts"));
    EXPECT_UINT(run_plan(&f, &plan), 0);
    EXPECT_UINT(plan.warning.size, 0);
    session_fixture_close(&f);
}
