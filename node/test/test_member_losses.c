/* SPDX-License-Identifier: Apache-2.0 */
#include "node/member/commit/member_losses.h"

#include "node/test/solo.h"
#include "proto/cluster_version.h"
#include "proto/tidemark/v1/admin.fields.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { NOW_MS = 1000000, RETENTION_MS = 10000 };

static uint64_t expired_rows(const struct solo *s)
{
    return member_status(s->member).losses.of[WRITE_LOSS_EXPIRED_ROWS].count;
}

TEST(member_losses, writes_count_by_their_commit_time_and_a_replay_does_not_count)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = 1});
    fake_disk_set_wall(s.disk, (int64_t)NOW_MS * 1000);
    EXPECT_OK(solo_make_table(&s));
    struct buf body = {0};
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_DATABASE, "t");
    wire_put_str(&body, PB_ALTER_TABLE_REQUEST_TABLE, "kv");
    size_t retention = wire_begin(&body, 12);
    wire_put_uint(&body, 1, RETENTION_MS);
    wire_end(&body, retention);
    EXPECT_OK(solo_propose(&s, COMMAND_ALTER_TABLE, buf_bytes(&body)));
    buf_deinit(&body);

    EXPECT_OK(solo_write_rows(&s, NOW_MS - RETENTION_MS - 3, 10));
    EXPECT_UINT(s.reply.result.losses.of[WRITE_LOSS_EXPIRED_ROWS].count, 3);
    EXPECT_OK(solo_write(&s, 0));
    EXPECT_UINT(expired_rows(&s), 4);
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, 100);
    EXPECT_INT(solo_count(&s), 11);
    EXPECT_UINT(expired_rows(&s), 0);
    solo_close(&s);
}
