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

TEST(bucket_map, a_view_without_series_gets_its_frozen_boundary)
{
    struct restore_fixture f;
    struct session_client *c =
        restore_fixture_open(&f, "CREATE TABLE t (ts timestamptz NOT NULL, v int) TAGS (k bytea "
                                 "NOT NULL, up bool NOT NULL) PRIMARY TAGS (k); " VIEW_V("sum(v)"));
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    restore_fixture_back_up(&f);
    PREPARE(c, "DROP TABLE t CASCADE");
    EXPECT_RUN(c, RESTORE_T, "t|t|0|0\nv|t|0|0");
    PREPARE(c, "INSERT INTO t VALUES ('1979-12-31', 1, 'a', true), ('1980-01-01', 2, 'a', true)");
    EXPECT_RUN(c, "SELECT sum FROM v", "2");
    session_fixture_close(&f.session);
}
