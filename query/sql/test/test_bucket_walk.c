/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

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
