/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/views_fixture.h"

#define LOAD "INSERT INTO \"r@1d\" (\"stored buckets\") "

TEST(dumped_history, a_record_needs_its_whole_census)
{
    struct session_fixture f;
    struct session_client *c = &f.client;
    session_node_open(&f.node);
    session_connect(c, &f.node);
    PREPARE(c, "CREATE TABLE r (ts timestamptz PRIMARY KEY, v int)");
    PREPARE(c, "ALTER TABLE r KEEP ROWS FOR 30d, 1d FOREVER");
    PREPARE(c, "INSERT INTO r VALUES (now(), 1)");
    PREPARE(c, LOAD "SELECT export_buckets('\"r@1d\"')");
    EXPECT_RUN(c, LOAD "VALUES ('\\x43')", "ERROR 22023");
    EXPECT_RUN(c, LOAD "VALUES ('\\x430020ff')", "ERROR 22023");
    EXPECT_RUN(c, LOAD "VALUES ('\\x430000')", "ERROR 22023");
    session_fixture_close(&f);
}
