/* SPDX-License-Identifier: Apache-2.0 */
/* What one node does about a contradiction. cluster-tests/scenarios/contradiction.c makes real
 * ones. */
#include "node/member/repair/member_contradiction.h"

#include "node/test/solo.h"
#include "testkit/fake_disk_damage.h"
#include "testkit/test.h"

static bool has(const struct solo *s, const char *name)
{
    char path[IO_PATH_MAX];
    REQUIRE_OK(io_join(path, storage_dir(s->storage), name, NULL));
    return fake_disk_has(s->disk, path);
}

static uint64_t open_contradicted(struct solo *s)
{
    solo_open(s, (struct solo_options){.wal_level = WAL_LEVEL_BYRL});
    solo_run(s, 1500);
    solo_fill(s, 3);
    uint64_t id = member_status(s->member).directory_id;
    member_contradicted(s->member, 0, 4);
    solo_run(s, 100);
    EXPECT(s->stopped);
    EXPECT_INT(s->exit_code, MEMBER_EXIT_AGAIN);
    solo_end(s);
    return id;
}

static void expect_set_aside(struct solo *s, uint64_t old_id)
{
    struct member_status status = member_status(s->member);
    EXPECT(status.directory_id != old_id && status.contradicted);
    EXPECT_CONTAINS(status.message, "tidemark node acknowledge");
    EXPECT(has(s, "lost/contradicted-1/raft/000000010000000000000001"));
    EXPECT(has(s, "lost/contradicted-1/tsdb") && has(s, "lost/contradicted-1/control.0"));
}

TEST(member_contradiction, the_data_is_kept_whichever_call_of_the_next_open_is_the_last)
{
    enum { CALLS_MAX = 500 };
    bool opened = false;
    for (uint64_t calls = 0; calls < CALLS_MAX && !opened; calls++) {
        struct solo s;
        struct err e;
        test_context("crash after %llu calls", (unsigned long long)calls);
        uint64_t id = open_contradicted(&s);
        fake_disk_stop_after(s.disk, calls);
        opened = solo_try_start(&s, &e);
        fake_disk_clear_faults(s.disk);
        if (!opened) {
            fake_disk_power_fail_lose_all(s.disk);
            solo_start(&s);
        }
        expect_set_aside(&s, id);
        solo_close(&s);
    }
    EXPECT(opened);
}

TEST(member_contradiction, the_report_stays_until_it_is_acknowledged)
{
    struct solo s;
    struct solo_ask ask;
    uint64_t id = open_contradicted(&s);
    solo_start(&s);
    solo_crash(&s, true);
    solo_start(&s);
    expect_set_aside(&s, id);
    EXPECT_CONTAINS(member_contradiction_text(s.member), "entry 4 was committed on this node");
    EXPECT_CONTAINS(member_contradiction_text(s.member), "lost/contradicted-1");
    member_acknowledge(s.member, solo_request(&ask));
    solo_run(&s, 10);
    EXPECT(ask.answered && ask.reply.code == ERR_OK);
    EXPECT(!member_status(s.member).contradicted);
    solo_crash(&s, true);
    solo_start(&s);
    EXPECT(!member_status(s.member).contradicted);
    solo_close(&s);
}

TEST(member_contradiction, a_repair_may_not_drop_a_committed_entry)
{
    struct solo s;
    solo_open(&s, (struct solo_options){.wal_level = WAL_LEVEL_BYRL});
    solo_run(&s, 1500);
    solo_fill(&s, 3);
    solo_run(&s, 200);
    uint64_t last = member_applied_index(s.member);
    solo_crash(&s, false);
    solo_start(&s);
    EXPECT_UINT(storage_tail(s.storage).commit, last);
    solo_run(&s, 500);
    EXPECT(!member_contradicted_by_repair(
        s.member, &(struct repair_action){.type = REPAIR_DROP, .index = last + 1}));
    EXPECT(member_contradicted_by_repair(
        s.member, &(struct repair_action){.type = REPAIR_DROP, .index = last}));
    solo_run(&s, 100);
    EXPECT_INT(s.exit_code, MEMBER_EXIT_AGAIN);
    solo_end(&s);
    solo_close(&s);
}
