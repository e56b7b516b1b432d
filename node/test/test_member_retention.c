/* SPDX-License-Identifier: Apache-2.0 */
/* When a node says in its log what time it is, so that rows expire. */
#include "node/test/solo.h"
#include "proto/wire.h"
#include "testkit/test.h"

enum { NOW_MS = 1000000, RETENTION_MS = 10000, INTERVAL_MS = 10000 };

static enum err_code retain(struct solo *s, uint64_t ms)
{
    struct buf body = {0};
    wire_put_str(&body, 1, "t");
    wire_put_str(&body, 2, "kv");
    size_t retention = wire_begin(&body, 12);
    wire_put_uint(&body, 1, ms);
    wire_end(&body, retention);
    enum err_code code = solo_propose(s, COMMAND_ALTER_TABLE, buf_bytes(&body));
    buf_deinit(&body);
    return code;
}

static void set_clock(struct solo *s, int64_t ms)
{
    fake_disk_set_wall(s->disk, ms * 1000);
}

/* Rows of the last 20 s are in a part. */
static void open_aged(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = 2});
    set_clock(s, NOW_MS);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_set(s, "ts.checkpoint.keep", "0ms"));
    EXPECT_OK(solo_set(s, "ts.wal.checkpoint_interval", "10s"));
    for (int64_t age_ms = 0; age_ms < 20000; age_ms += 1000) {
        EXPECT_OK(solo_write(s, NOW_MS - age_ms));
    }
    solo_run(s, 2 * INTERVAL_MS);
    EXPECT_INT(solo_count(s), 20);
}

TEST(member_retention, rows_expire_by_the_clock_and_an_idle_node_is_silent_then)
{
    struct solo s;
    open_aged(&s);
    uint64_t before = member_status(s.member).applied_index;
    solo_run(&s, 2 * INTERVAL_MS);
    EXPECT_UINT(member_status(s.member).applied_index, before); /* no table has a retention */

    EXPECT_OK(retain(&s, RETENTION_MS));
    solo_run(&s, INTERVAL_MS);
    EXPECT_INT(solo_count(&s), 11); /* the clock stands */
    solo_run(&s, 2 * INTERVAL_MS);
    before = member_status(s.member).applied_index;
    solo_run(&s, 10 * INTERVAL_MS);
    EXPECT_UINT(member_status(s.member).applied_index, before);

    set_clock(&s, NOW_MS + RETENTION_MS + 1);
    solo_run(&s, 2 * INTERVAL_MS);
    EXPECT_INT(solo_count(&s), 0);
    solo_run(&s, 2 * INTERVAL_MS);
    before = member_status(s.member).applied_index;
    set_clock(&s, NOW_MS + 2 * RETENTION_MS);
    solo_run(&s, 10 * INTERVAL_MS);
    EXPECT_UINT(member_status(s.member).applied_index, before); /* nothing is left to expire */
    solo_close(&s);
}

TEST(member_retention, what_has_expired_stays_gone_after_a_crash_and_a_clock_put_back)
{
    struct solo s;
    open_aged(&s);
    EXPECT_OK(retain(&s, RETENTION_MS));
    solo_run(&s, INTERVAL_MS);
    EXPECT_INT(solo_count(&s), 11);
    solo_crash(&s, true);
    set_clock(&s, NOW_MS / 2);
    solo_start(&s);
    solo_run(&s, INTERVAL_MS);
    EXPECT_INT(solo_count(&s), 11);
    solo_close(&s);
}

TEST(member_retention, a_shorter_one_is_taken_on_a_full_disk)
{
    struct solo s;
    open_aged(&s);
    fake_disk_set_capacity(s.disk, fake_disk_used(s.disk));
    solo_run(&s, INTERVAL_MS);
    EXPECT_ERR(solo_write(&s, NOW_MS), ERR_NO_SPACE);
    EXPECT_OK(retain(&s, RETENTION_MS));
    solo_run(&s, INTERVAL_MS);
    EXPECT_INT(solo_count(&s), 11);
    solo_close(&s);
}
