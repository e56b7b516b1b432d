/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster version on a single node. sim/test/test_upgrade.c has whole clusters. */
#include "node/member/commit/member_propose.h"
#include "node/member/membership/member_upgrade.h"

#include <stdio.h>

#include "node/disk/salvage.h"
#include "node/test/solo_archive.h"
#include "proto/cluster_version.h"
#include "testkit/test.h"
#include "wal/wal_inspect.h"

enum { SETTLE_MS = 1500, CALLS_MAX = 200 };

static void on_answer(struct member_request *r, const struct member_reply *reply)
{
    struct solo_ask *ask = (struct solo_ask *)r;
    ask->answered = true;
    ask->reply = *reply;
    (void)snprintf(ask->text, sizeof ask->text, "%s", reply->text);
}

static enum err_code finalize(struct solo *s, struct solo_ask *ask)
{
    *ask = (struct solo_ask){.request = {.done = on_answer}};
    member_finalize(s->member, &ask->request);
    solo_run(s, 0);
    REQUIRE(ask->answered);
    return ask->reply.code;
}

static void open_at_lowest(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = level});
    solo_run(s, SETTLE_MS);
    EXPECT_OK(solo_make_table(s));
    EXPECT_OK(solo_write(s, 1));
    EXPECT_UINT(member_status(s->member).cluster_version, CLUSTER_VERSION_MIN);
}

static bool note_raise(void *context, const struct wal_view *view)
{
    *(bool *)context |= cluster_version_of_entry(view->payload) == CLUSTER_VERSION_MAX;
    return true;
}

static bool has_logged_raise(struct solo *s, unsigned level)
{
    bool found = false;
    struct wal_visitor visitor = {.slot = note_raise, .context = &found};
    struct wal_report report;
    const char *dir = level == WAL_LEVEL_BYRL ? "/data/raft" : "/data/wal";
    REQUIRE_OK(wal_inspect(fake_disk_io(s->disk), dir, &visitor, &report, NULL));
    return found;
}

TEST(member_upgrade, a_new_node_never_serves_at_version_1)
{
    for (unsigned level = 0; level <= WAL_LEVEL_BYRL; level++) {
        struct solo s;
        test_context("level %u", level);
        solo_open(&s, (struct solo_options){.wal_level = level,
                                            .cluster_version_new = CLUSTER_VERSION_MAX,
                                            .hold_apply_when_open = true});
        solo_run(&s, SETTLE_MS);
        EXPECT(!member_status(s.member).healthy);
        EXPECT_ERR(solo_make_table(&s), ERR_UNAVAILABLE);
        s.hold[LANE_APPLY] = false;
        solo_run(&s, SETTLE_MS);
        EXPECT(member_status(s.member).healthy);
        EXPECT_UINT(member_status(s.member).cluster_version, CLUSTER_VERSION_MAX);
        solo_close(&s);
    }
}

/* The directory of a killed node of release 0.5.0, with one row. */
static void leave_old_directory(struct solo *s, unsigned level)
{
    solo_open(s,
              (struct solo_options){.wal_level = level, .cluster_version_max = CLUSTER_VERSION_5});
    solo_fill(s, 1);
    solo_run(s, SETTLE_MS);
    solo_crash(s, false);
    s->options.cluster_version_max = 0;
}

TEST(member_upgrade, old_data_opens_only_with_consent_and_serves_only_after_the_raise)
{
    for (unsigned level = WAL_LEVEL_SYNC; level <= WAL_LEVEL_BYRL; level++) {
        struct solo s;
        struct solo_ask ask;
        struct err e;
        test_context("level %u", level);
        leave_old_directory(&s, level);
        REQUIRE(!solo_try_start(&s, &e));
        EXPECT_CONTAINS(e.text, "--upgrade-data");
        s.options.upgrades_data = true;
        s.options.hold_apply_when_open = true;
        solo_start(&s);
        s.hold[LANE_APPLY] = false;
        for (int i = 0; i < CALLS_MAX && !member_status(s.member).healthy; i++) {
            member_read(s.member, true, 0, solo_request(&ask));
            EXPECT(ask.answered && ask.reply.code == ERR_UNAVAILABLE);
            EXPECT(!member_may_propose(s.member));
            s.now_ms += solo_turn(&s) ? 0 : 100;
        }
        EXPECT_UINT(member_status(s.member).cluster_version, CLUSTER_VERSION_MIN);
        EXPECT_INT(solo_count(&s), 1);
        solo_close(&s);
    }
}

TEST(member_upgrade, a_migration_survives_a_power_failure_at_every_disk_call)
{
    for (unsigned level = WAL_LEVEL_SYNC; level <= WAL_LEVEL_BYRL; level++) {
        bool done = false;
        for (uint64_t calls = 0; calls < CALLS_MAX && !done; calls++) {
            struct solo s;
            test_context("level %u, %u calls", level, (unsigned)calls);
            leave_old_directory(&s, level);
            s.options.upgrades_data = true;
            s.options.hold_apply_when_open = true;
            solo_start(&s);
            fake_disk_stop_after(s.disk, calls);
            s.hold[LANE_APPLY] = false;
            solo_run(&s, SETTLE_MS);
            done = !s.stopped && member_status(s.member).healthy;
            solo_crash(&s, true);
            s.options.hold_apply_when_open = false;
            solo_start(&s);
            solo_run(&s, SETTLE_MS);
            EXPECT_UINT(storage_cluster_version(s.storage), CLUSTER_VERSION_MIN);
            EXPECT_INT(solo_count(&s), 1);
            solo_close(&s);
        }
        EXPECT(done);
    }
}

TEST(member_upgrade, a_node_that_switches_to_raft_keeps_its_version)
{
    struct solo s;
    open_at_lowest(&s, WAL_LEVEL_FLUSH);
    solo_crash(&s, false);
    s.options.cluster_version_new = CLUSTER_VERSION_MAX;
    solo_start(&s);
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "3"));
    solo_crash(&s, false);
    solo_start(&s);
    solo_run(&s, SETTLE_MS);
    EXPECT_INT(member_state(s.member), MEMBER_RUNNING);
    EXPECT_UINT(storage_cluster_version(s.storage), CLUSTER_VERSION_MIN);
    solo_close(&s);
}

/* False: the finalization needed no more than that many disk calls. */
static bool crash_in_finalization(unsigned level, uint64_t calls)
{
    struct solo s;
    struct solo_ask ask = {.request = {.done = on_answer}};
    test_context("level %u, %u calls", level, (unsigned)calls);
    open_at_lowest(&s, level);
    fake_disk_stop_after(s.disk, calls);
    member_finalize(s.member, &ask.request);
    solo_run(&s, 0);
    bool done = ask.answered && ask.reply.code == ERR_OK;
    solo_crash(&s, false);
    bool logged = has_logged_raise(&s, level);
    struct hard_state_file *hard = NULL;
    REQUIRE_OK(hard_state_open(fake_disk_io(s.disk), "/data", &hard, NULL));
    uint32_t marked = hard_state_cluster_version(hard);
    hard_state_close(hard);
    solo_start(&s);
    solo_run(&s, SETTLE_MS);
    EXPECT(!logged || marked == CLUSTER_VERSION_MAX);
    EXPECT(!done || member_status(s.member).cluster_version == CLUSTER_VERSION_MAX);
    EXPECT_OK(finalize(&s, &ask));
    EXPECT_UINT(member_status(s.member).cluster_version, CLUSTER_VERSION_MAX);
    EXPECT_INT(solo_count(&s), 1);
    solo_close(&s);
    return !done;
}

TEST(member_upgrade, a_finalization_survives_a_crash_at_every_disk_call)
{
    static const unsigned levels[] = {WAL_LEVEL_FLUSH, WAL_LEVEL_BYRL};
    for (size_t i = 0; i < 2; i++) {
        uint64_t calls = 0;
        while (calls < CALLS_MAX && crash_in_finalization(levels[i], calls)) {
            calls++;
        }
        EXPECT(calls > 4);
        EXPECT(calls < CALLS_MAX);
    }
}

/* A node of version 6 at level flush, which no setting names. It runs with the option 'level'. */
static void open_unnamed(struct solo *s, unsigned level)
{
    solo_open(s, (struct solo_options){.wal_level = WAL_LEVEL_FLUSH,
                                       .cluster_version_new = CLUSTER_VERSION_6});
    solo_fill(s, 1);
    solo_crash(s, false);
    s->options.wal_level = level;
    s->options.is_wal_level_default = level == WAL_LEVEL_SYNC;
    solo_start(s);
    solo_run(s, SETTLE_MS);
    EXPECT_UINT(member_wal_level(s->member), WAL_LEVEL_FLUSH);
}

/* Finalizes, and checks the level at once, after a replay and after a checkpoint. */
static void expect_final_level(struct solo *s, unsigned level)
{
    struct solo_ask ask;
    EXPECT_OK(finalize(s, &ask));
    EXPECT_UINT(member_wal_level(s->member), level);
    EXPECT_OK(solo_write(s, 100));
    long rows = solo_count(s);
    for (int round = 0; round < 2; round++) {
        solo_crash(s, true);
        solo_start(s);
        solo_run(s, SETTLE_MS);
        EXPECT_UINT(member_wal_level(s->member), level);
        EXPECT_UINT(storage_control(s->storage)->wal_level, level);
        EXPECT_INT(solo_count(s), level == WAL_LEVEL_SYNC ? rows : rows - 1);
        solo_checkpoint(s);
    }
    solo_close(s);
}

TEST(member_upgrade, version_7_syncs_unless_a_setting_or_an_option_names_a_level)
{
    struct solo s;
    open_unnamed(&s, WAL_LEVEL_SYNC);
    expect_final_level(&s, WAL_LEVEL_SYNC);
    open_unnamed(&s, WAL_LEVEL_FLUSH);
    expect_final_level(&s, WAL_LEVEL_FLUSH);
    open_unnamed(&s, WAL_LEVEL_SYNC);
    EXPECT_OK(solo_set(&s, "ts.wal.wal_level", "2"));
    expect_final_level(&s, WAL_LEVEL_FLUSH);
}

TEST(member_upgrade, the_level_of_the_options_survives_a_power_failure_in_the_finalization)
{
    bool done = false;
    for (uint64_t calls = 0; calls < CALLS_MAX && !done; calls++) {
        struct solo s;
        struct solo_ask ask;
        open_unnamed(&s, WAL_LEVEL_FLUSH);
        fake_disk_stop_after(s.disk, calls);
        member_finalize(s.member, solo_request(&ask));
        solo_run(&s, 0);
        done = ask.answered && ask.reply.code == ERR_OK;
        solo_crash(&s, true);
        solo_start(&s);
        solo_run(&s, SETTLE_MS);
        expect_final_level(&s, WAL_LEVEL_FLUSH);
    }
    EXPECT(done);
}

TEST(member_upgrade, finalize_names_a_member_that_is_old_or_unreachable)
{
    struct solo s;
    struct solo_ask ask;
    open_at_lowest(&s, WAL_LEVEL_BYRL);
    solo_add_standby(&s);
    EXPECT_ERR(finalize(&s, &ask), ERR_STATE);
    EXPECT_CONTAINS(ask.text, "cannot raise the cluster version to 7: n2 runs tidemarkd");
    member_peer_down(s.member, 2);
    EXPECT_ERR(finalize(&s, &ask), ERR_STATE);
    EXPECT_CONTAINS(ask.text, "n2 is unreachable");
    EXPECT_UINT(storage_cluster_version(s.storage), CLUSTER_VERSION_MIN);
    solo_close(&s);
}

TEST(member_upgrade, the_link_to_an_old_node_that_is_no_member_is_closed)
{
    struct solo s;
    struct solo_ask ask;
    open_at_lowest(&s, WAL_LEVEL_BYRL);
    solo_connect(&s, 7, "n7");
    solo_run(&s, SETTLE_MS);
    EXPECT_UINT(s.disconnects, 0);
    EXPECT_OK(finalize(&s, &ask));
    EXPECT_UINT(ask.reply.index, tsdb_cluster_version_index(member_tsdb(s.member)));
    solo_run(&s, SETTLE_MS);
    EXPECT(s.disconnects > 0);
    EXPECT_OK(finalize(&s, &ask));
    EXPECT_UINT(ask.reply.index, 0);
    solo_close(&s);
}

/* An old program logs the entry without understanding it, and so without the mark. */
TEST(member_upgrade, an_entry_that_an_old_program_logged_marks_the_directory_when_applied)
{
    static const uint8_t raise[] = {COMMAND_CLUSTER_VERSION, 0, 0, 0, 2, 0x08, CLUSTER_VERSION_MAX};
    struct solo s;
    open_at_lowest(&s, WAL_LEVEL_SYNC);
    struct wal *log = storage_wal(s.storage, STORAGE_LOCAL);
    struct wal_entry entry = {.index = wal_index_last(log) + 1,
                              .term = 1,
                              .type = WAL_METADATA,
                              .payload = bytes_of(raise, sizeof raise)};
    REQUIRE_OK(wal_append(log, &entry, 1, entry.index - 1, NULL));
    REQUIRE_OK(wal_sync(log, NULL));
    solo_crash(&s, false);
    solo_start(&s);
    EXPECT_UINT(member_status(s.member).cluster_version, CLUSTER_VERSION_MAX);
    EXPECT_UINT(storage_cluster_version(s.storage), CLUSTER_VERSION_MAX);
    solo_close(&s);
}

TEST(member_upgrade, salvage_refuses_a_directory_of_a_later_version)
{
    struct solo s;
    struct salvage_figures figures;
    struct buf report = {0};
    struct err e;
    bool made = true;
    open_at_lowest(&s, WAL_LEVEL_SYNC);
    REQUIRE_OK(storage_require_version(s.storage, CLUSTER_VERSION_MAX + 1, NULL));
    solo_crash(&s, false);
    struct salvage_options options = {.io = fake_disk_io(s.disk),
                                      .from = "/data",
                                      .to = "/new",
                                      .name = "n9",
                                      .segment_size = 64 * 1024};
    EXPECT_ERR(salvage_run(&options, &figures, &report, &e), ERR_UNSUPPORTED);
    EXPECT_CONTAINS(e.text, "run a newer tidemarkd");
    EXPECT_OK(io_exists(options.io, "/new", &made, NULL));
    EXPECT(!made);
    buf_deinit(&report);
    solo_close(&s);
}
