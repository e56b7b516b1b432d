/* SPDX-License-Identifier: Apache-2.0 */
#include "sql/test/restore_fixture.h"

#define LONG_ROWS                                                                                  \
    "CREATE TABLE t (ts timestamptz, k int, s text, PRIMARY KEY (k, ts)); INSERT INTO t SELECT "   \
    "to_timestamp(i), i % 3, repeat('x', 20000) FROM generate_series(1, 150) i"

TEST(restore_batches, long_rows_take_several_batches_with_progress)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, LONG_ROWS);
    PREPARE(c, "TRUNCATE t; RESET client_min_messages");
    size_t proposal_count = f.session.node.proposal_count;
    f.session.node.tick_ms = 2000;
    (void)session_run(c, RESTORE_T);
    EXPECT_STR(c->message, "\"t\": 150 of about 150 rows");
    EXPECT(f.session.node.proposal_count > proposal_count + 1);
    EXPECT_RUN(c, "SELECT sum(length(s)) FROM t", "3000000");
    session_fixture_close(&f.session);
}

TEST(restore_batches, a_node_without_memory_refuses)
{
    struct restore_fixture f;
    struct session_client *c = restore_fixture_open(&f, LONG_ROWS);
    f.session.node.pool.limit = LIMIT_MIB;
    EXPECT_RUN(c, RESTORE_T, "ERROR 53200");
    session_fixture_close(&f.session);
}
