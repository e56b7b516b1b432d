/* SPDX-License-Identifier: Apache-2.0 */
/* When a node vacuums by itself. */
#include "node/member/member_internal.h"
#include "node/test/solo.h"
#include "proto/tidemark/v1/data.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"

static void delete_before(struct solo *s, int64_t time)
{
    struct buf body = {0};
    wire_put_str(&body, PB_DELETE_REQUEST_DATABASE, "t");
    wire_put_str(&body, PB_DELETE_REQUEST_TABLE, "kv");
    wire_put_uint(&body, PB_DELETE_REQUEST_HAS_UNTIL, 1);
    wire_put_fixed64(&body, PB_DELETE_REQUEST_UNTIL, (uint64_t)time);
    EXPECT_OK(solo_propose(s, COMMAND_DELETE, buf_bytes(&body)));
    buf_deinit(&body);
}

TEST(member_autovacuum, it_removes_enough_deleted_rows_if_it_is_on_and_then_rests)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 2});
    EXPECT_OK(solo_set(&s, "ts.wal.checkpoint_interval", "10s"));
    EXPECT_OK(solo_set(&s, "autovacuum_naptime", "1s"));
    solo_fill(&s, 200);
    solo_run(&s, 20000);
    delete_before(&s, 11);
    solo_run(&s, 20000);
    EXPECT_UINT(tsdb_storage(s.member->db).rows, 200);

    EXPECT_OK(solo_set(&s, "autovacuum", "off"));
    delete_before(&s, 151);
    solo_run(&s, 20000);
    EXPECT_UINT(tsdb_storage(s.member->db).rows, 200);

    EXPECT_OK(solo_set(&s, "autovacuum", "on"));
    solo_run(&s, 4000);
    EXPECT_UINT(tsdb_storage(s.member->db).rows, 50);
    solo_run(&s, 20000);
    uint64_t index = member_status(s.member).applied_index;
    solo_run(&s, 40000);
    EXPECT_UINT(member_status(s.member).applied_index, index);
    solo_close(&s);
}
