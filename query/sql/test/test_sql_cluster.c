/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/tidemark/v1/admin.fields.h"
#include "sql/test/session_fixture.h"

TEST(sql_cluster, settings_are_set_shown_and_reset)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c,
               "SET cluster setting ts.wal.wal_level = 1;\n"
               "SET cluster setting ts.wal.checkpoint_interval = '5m';",
               "SET CLUSTER SETTING\nSET CLUSTER SETTING");
    EXPECT_STR(tsdb_setting(f.node.store.db, "ts.wal.wal_level"), "1");
    EXPECT_RUN(c, "SHOW CLUSTER SETTING ts.wal.checkpoint_interval", "5m");
    EXPECT_CONTAINS(session_run(c, "SHOW CLUSTER SETTINGS"),
                    "\nts.wal.checkpoint_interval|5m|duration|1m|");
    EXPECT_RUN(c,
               "RESET CLUSTER SETTING ts.wal.checkpoint_interval; "
               "SHOW CLUSTER SETTING ts.wal.checkpoint_interval",
               "SET CLUSTER SETTING\n1m");
    EXPECT_RUN(c, "SET CLUSTER SETTING ts.wal.wal_level = 9", "ERROR 22023");
    EXPECT_RUN(c, "SET CLUSTER SETTING ts.wal.wal_levl = 1", "ERROR 42704");
    EXPECT_CONTAINS(c->message, "ts.wal.wal_level");
    EXPECT_RUN(c, "BEGIN; SET CLUSTER SETTING ts.wal.checkpoint_interval TO 90s; ROLLBACK",
               "BEGIN\nNOTICE 00000\nSET CLUSTER SETTING\nROLLBACK");
    EXPECT_STR(tsdb_setting(f.node.store.db, "ts.wal.checkpoint_interval"), "90s");
    session_fixture_close(&f);
}

TEST(sql_cluster, a_checkpoint_is_taken)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    EXPECT_RUN(c, "CHECKPOINT", "CHECKPOINT");
    EXPECT_UINT(tsdb_checkpoint_index(f.node.store.db), f.node.store.index);
    session_fixture_close(&f);
}

TEST(sql_cluster, nodes_are_listed)
{
    struct session_fixture f;
    struct session_client *c = session_fixture_open(&f);
    struct buf *status = &f.node.status;
    size_t node = wire_begin(status, PB_CLUSTER_STATUS_RESPONSE_NODES);
    size_t member = wire_begin(status, PB_NODE_STATUS_RESPONSE_SELF);
    wire_put_str(status, PB_MEMBER_NAME, "n1");
    wire_put_str(status, PB_MEMBER_KIND, "voter");
    wire_end(status, member);
    wire_put_uint(status, PB_NODE_STATUS_RESPONSE_ROLE, 3);
    wire_put_uint(status, PB_NODE_STATUS_RESPONSE_TERM, 7);
    wire_end(status, node);
    EXPECT_RUN(c, "SHOW NODES", "n1|leader|voter|f|7|NULL|NULL|NULL|NULL|NULL");
    buf_reset(status);
    node = wire_begin(status, PB_CLUSTER_STATUS_RESPONSE_NODES);
    member = wire_begin(status, PB_NODE_STATUS_RESPONSE_SELF);
    wire_put_str(status, PB_MEMBER_KIND, "standby");
    wire_put_uint(status, PB_MEMBER_READ_REPLICA, 1);
    wire_end(status, member);
    wire_end(status, node);
    EXPECT_RUN(c, "SHOW NODES", "NULL|NULL|standby|f|NULL|NULL|NULL|NULL|NULL|read replica");
    session_fixture_close(&f);
}
