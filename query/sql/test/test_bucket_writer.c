/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

TEST(bucket_writer, a_long_series_spans_records_and_commits)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(
        &f, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v float8); INSERT INTO t SELECT "
            "to_timestamp(i * 3600), i FROM generate_series(1, 8000) i; " VIEW_V(
                "sum(v), min(v), max(v)"));
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    restore_fixture_back_up(&f);
    PREPARE(c, "DROP TABLE t CASCADE");
    EXPECT_RUN(c, RESTORE_T, "t|t|0|0\nv|t|8000|0");
    EXPECT_RUN(c, "SELECT count(*) FROM v WHERE b = to_timestamp(sum * 3600)", "8000");
    EXPECT_RUN(c, RESTORE_T, "t|f|0|0\nv|f|0|8000");
    session_fixture_close(&f.session);
}
