/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

#define EQUAL_ROWS                                                                                 \
    "CREATE TABLE t (ts timestamptz, v int) WITH (tsdb.hypertable); INSERT INTO t VALUES "         \
    "('epoch', 1), ('epoch', 1), ('epoch', NULL), ('epoch', 0)"

static void write_meanwhile(void *client)
{
    PREPARE((struct session_client *)client, "INSERT INTO t VALUES ('epoch', 9)");
}

static void lose_lease(void *node)
{
    session_node_end_lease(node);
}

TEST(row_matcher, each_live_row_stands_for_one_equal_old_row)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, EQUAL_ROWS);
    PREPARE(c, "TRUNCATE t; INSERT INTO t VALUES ('epoch', 1), ('epoch', 0), ('epoch', 0)");
    EXPECT_RUN(c, RESTORE_T, "WARNING 01000\nt|f|2|2");
    EXPECT_RUN(c, "SELECT array_agg(v ORDER BY v) FROM t", "{0,0,1,1,NULL}");
    session_fixture_close(&f.session);
}

TEST(row_matcher, a_row_that_is_written_after_the_comparison_stays)
{
    struct restore_fixture f;
    struct session_client *c =
        restore_fixture_open(&f, "CREATE TABLE t (ts timestamptz PRIMARY KEY, v int); INSERT INTO "
                                 "t VALUES ('epoch', 1), (now(), 2)");
    struct session_client other;
    session_connect(&other, &f.session.node);
    PREPARE(c, "TRUNCATE t");
    f.session.node.before_proposal = write_meanwhile;
    f.session.node.context = &other;
    EXPECT_RUN(c, RESTORE_T, "WARNING 01000\nt|f|1|1");
    EXPECT_RUN(c, "SELECT v FROM t ORDER BY ts", "9\n2");
    session_disconnect(&other);
    session_fixture_close(&f.session);
}

TEST(row_matcher, a_new_leader_makes_it_compare_again)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, EQUAL_ROWS);
    PREPARE(c, "TRUNCATE t");
    f.session.node.before_proposal = lose_lease;
    f.session.node.context = &f.session.node;
    EXPECT_RUN(c, RESTORE_T "; SELECT count(*) FROM t", "t|f|4|0\n4");
    session_fixture_close(&f.session);
}

TEST(row_matcher, a_taken_unique_value_gives_a_warning)
{
    struct restore_fixture f;
    struct session_client *c =
        restore_fixture_open(&f, "CREATE TABLE t (id int PRIMARY KEY, u text UNIQUE); INSERT INTO "
                                 "t VALUES (1, 'a'), (2, NULL), (3, 'c')");
    PREPARE(c, "TRUNCATE t; INSERT INTO t VALUES (4, 'a'), (3, NULL)");
    EXPECT_RUN(c, RESTORE_T, "WARNING 01000\nWARNING 01000\nt|f|1|1");
    session_fixture_close(&f.session);
}

TEST(row_matcher, a_taken_key_is_found_after_batches_without_one)
{
    struct restore_fixture f;
    struct session_client *c =
        restore_fixture_open(&f, "CREATE TABLE t (id int PRIMARY KEY, s text); INSERT INTO t "
                                 "SELECT i, repeat('x', 20000) FROM generate_series(1, 150) i");
    PREPARE(c, "TRUNCATE t; INSERT INTO t VALUES (150, 'new')");
    EXPECT_RUN(c, RESTORE_T "; SELECT s FROM t WHERE id = 150", "WARNING 01000\nt|f|149|1\nnew");
    PREPARE(c, "DELETE FROM t WHERE id < 150; ALTER TABLE t ADD CHECK (id < 150 OR s = 'new')");
    EXPECT_RUN(c, RESTORE_T, "WARNING 01000\nt|f|149|1");
    session_fixture_close(&f.session);
}
