/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

#define ROWS_AND_SUM "SELECT count(*), sum(v) FROM t WHERE ts >= '1960-01-01'"

TEST(bucket_copy, frozen_buckets_and_remaining_rows_count_once)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(
        &f, TABLE_T "INSERT INTO t VALUES ('1970-01-01 05:00Z', 10); " VIEW_V("sum(v)"));
    PREPARE(c, "CREATE MATERIALIZED VIEW w AS SELECT time_bucket('1d', b), sum(sum) FROM v GROUP "
               "BY 1 WITH NO DATA");
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1970-01-01 02:00Z')");
    PREPARE(c, "ALTER TABLE t KEEP ROWS FOR 100y, 1d FOREVER");
    EXPECT_RUN(c, "SELECT count(*), sum(v) FROM t", "2|10");
    PREPARE(c, "ALTER TABLE t LOAD HISTORY FROM v");
    EXPECT_RUN(c, ROWS_AND_SUM, "4|17");
    PREPARE(c, "ALTER TABLE t LOAD HISTORY FROM w");
    EXPECT_RUN(c, ROWS_AND_SUM, "4|17");
    session_fixture_close(&f.session);
}

TEST(bucket_copy, a_value_beyond_the_live_precision_is_refused)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(
        &f, "CREATE TABLE t (ts timestamptz(3) PRIMARY KEY, v timestamptz(3)); INSERT INTO t "
            "VALUES ('epoch', '2500-01-01'); " VIEW_V("max(v)"));
    lead(&f.session.node);
    PREPARE(c, "SELECT drop_chunks('t', timestamptz '1980-01-01')");
    restore_fixture_back_up(&f);
    PREPARE(c, "DROP TABLE t CASCADE");
    PREPARE(c,
            "CREATE TABLE t (ts timestamptz(9) PRIMARY KEY, v timestamptz(9)); " VIEW_V("max(v)"));
    EXPECT_RUN(c, "RESTORE MATERIALIZED VIEW v FROM BACKUP '/b'", "ERROR 22003");
    EXPECT_RUN(c, "SELECT count(*) FROM v", "0");
    session_fixture_close(&f.session);
}
