/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"
#include "tsdb/test/fixture_ended.h"

TEST(bucket_walk, a_bucket_that_cannot_be_computed_blocks_nothing)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, TABLE_T VIEW_V("sum(10 / v)"));
    PREPARE(c, "DELETE FROM t WHERE v = 0");
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    PREPARE(c, "INSERT INTO t VALUES ('2000-01-01', 0)");
    restore_fixture_back_up(&f);
    PREPARE(c, "DROP TABLE t CASCADE");
    EXPECT_RUN(c, RESTORE_T, "t|t|1|0\nv|t|1|0");
    EXPECT_RUN(c, "SELECT sum FROM v WHERE b < '1980-01-01'", "7");
    session_fixture_close(&f.session);
}

TEST(bucket_walk, the_progress_of_unfreezing_counts_series_that_are_not_active)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, TABLE_T VIEW_V("sum(v)"));
    struct fixture *store = &f.session.node.store;
    lead(&f.session.node);
    allow_retiring(store);
    EXPECT_OK(checkpoint(store, NULL));
    retire_with(store, make_retirement(store));
    restore_fixture_back_up(&f);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    PREPARE(c, "RESET client_min_messages");
    f.session.node.tick_ms = 6000;
    (void)session_run(c, RESTORE_T);
    EXPECT_STR(c->message, "\"v\": 0 of about 1 series verified");
    session_fixture_close(&f.session);
}
