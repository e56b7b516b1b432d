/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/series/series_plan.h"

#include "base/random.h"
#include "testkit/test.h"
#include "tsdb/test/fixture_series.h"

TEST(series_plan, the_first_checkpoint_at_version_2_moves_the_series_out_of_the_manifest)
{
    struct fixture f = fixture_open(false);
    EXPECT_OK(put_hosts(&f, 0, 1500, 1));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_series_files(&f), 0);
    EXPECT(tsdb_manifest_size(f.db) > 20000);
    EXPECT_OK(raise_cluster_version(&f, CLUSTER_VERSION_2));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_series_files(&f), 1);
    EXPECT(tsdb_manifest_size(f.db) < 2000);

    struct tsdb_checkpoint written = {0};
    EXPECT_OK(put_hosts(&f, 1500, 1501, 1));
    EXPECT_OK(checkpoint(&f, &written));
    EXPECT_UINT(count_series_files(&f), 1);
    EXPECT(written.bytes_written < 2000);
    expect_same_after_restart(&f);
    fixture_close(&f);
}

TEST(series_plan, only_files_with_changed_series_are_written_again)
{
    struct fixture f = open_with_files("10");
    EXPECT_OK(put_hosts(&f, 0, 40, 1));
    EXPECT_OK(checkpoint(&f, NULL));
    REQUIRE(count_series_files(&f) == 4);
    struct part *before[4];
    for (size_t i = 0; i < 4; i++) {
        before[i] = part_ref(series_file_at(&f, i));
    }
    EXPECT_OK(set_tag(&f, "host", "h12", "up", "false"));
    EXPECT_OK(delete_rows(&f, "host", "h35", 0, 10));
    remove_empty_series(&f);
    for (size_t i = 0; i < 4; i++) {
        EXPECT((series_file_at(&f, i) == before[i]) == (i % 2 == 0));
        part_close(before[i]);
    }
    expect_same_after_restart(&f);
    EXPECT_OK(drop_table(&f, "m"));
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_UINT(count_series_files(&f), 0);
    fixture_close(&f);
}

TEST(series_plan, small_files_are_merged)
{
    struct fixture f = open_with_files("32");
    for (unsigned i = 0; i < 64; i++) {
        EXPECT_OK(put_hosts(&f, i, i + 1, 1));
        EXPECT_OK(checkpoint(&f, NULL));
        EXPECT(count_series_files(&f) <= 6);
    }
    expect_same_after_restart(&f);
    fixture_close(&f);
}

static void change_at_random(struct fixture *f, struct random r, int time)
{
    for (uint64_t left = random_below(&r, 6); left > 0; left--) {
        unsigned host = (unsigned)random_below(&r, 60);
        char name[16];
        (void)snprintf(name, sizeof name, "h%u", host);
        uint64_t choice = random_below(&r, 4);
        EXPECT_OK(choice == 0   ? delete_rows(f, "host", name, 0, time + 1)
                  : choice == 1 ? set_tag(f, "host", name, "up", time % 2 == 0 ? "true" : "false")
                                : put_hosts(f, host, host + 3, time));
    }
}

/* With compactions that go on across checkpoints, and restarts between them. */
TEST(series_plan, a_node_that_restarts_writes_the_same_checkpoints)
{
    struct fixture stays = open_with_files("5");
    struct fixture restarts = open_with_files("5");
    struct random r = random_seeded(7);
    for (int round = 0; round < 150; round++) {
        struct random changes = random_seeded(random_u64(&r));
        change_at_random(&stays, changes, round);
        change_at_random(&restarts, changes, round);
        struct buf body = {0};
        make_removal(&stays, &body);
        if (random_chance(&r, 1, 2)) {
            make_checkpoint_beside(&body);
        }
        checkpoint_with(&stays, &body);
        checkpoint_with(&restarts, &body);
        buf_deinit(&body);
        expect_same_manifest(&stays, &restarts);
        expect_same_after_restart(&restarts);
    }
    EXPECT(stays.db->series_removed > 20);
    EXPECT_SAME_HASH(state_hash(&stays), state_hash(&restarts));
    fixture_close(&stays);
    fixture_close(&restarts);
}
