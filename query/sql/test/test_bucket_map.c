/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

TEST(bucket_map, a_view_takes_the_old_buckets_if_they_have_its_measures)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, TABLE_T VIEW_V("sum(v), last(v, ts)"));
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    restore_fixture_back_up(&f);
    PREPARE(c, "DROP MATERIALIZED VIEW v; " VIEW_V("min(v)"));
    EXPECT_RUN(c, "RESTORE MATERIALIZED VIEW v FROM BACKUP '/b'", "ERROR 42804");
    PREPARE(c, "DROP TABLE t CASCADE");
    PREPARE(c, "CREATE TABLE t (ts timestamptz(9) PRIMARY KEY, v int8); " VIEW_V(
                   "last(v, ts), sum(v)"));
    EXPECT_RUN(c, RESTORE_T, "t|f|1|0\nv|f|1|0");
    EXPECT_RUN(c, "SELECT last, sum FROM v ORDER BY b", "5|7\n0|0");
    session_fixture_close(&f.session);
}
