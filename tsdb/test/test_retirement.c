/* SPDX-License-Identifier: Apache-2.0 */
#include "tsdb/test/fixture_ended.h"
#include "tsdb/test/fixture_snapshot.h"
#include "tsdb/test/fixture_vacuum.h"

static bool keeps_written(unsigned weaken)
{
    struct fixture f = open_hosts(4, weaken);
    struct buf body = make_retirement(&f);
    EXPECT_OK(put_hosts(&f, 1, 2, 50));
    EXPECT_OK(set_tag(&f, "host", "h2", "up", "false"));
    retire_with(&f, body);
    bool is_right = count_lines(scan_between(&f, NULL, 50, 51)) == 1 && count_active(&f) == 2;
    fixture_close(&f);
    return is_right;
}

TEST(retirement, y3_a_series_that_changed_since_the_search_stays)
{
    expect_rule(keeps_written, ENDED_WEAKEN_WRITTEN);
}

static bool ignores_old_list(unsigned weaken)
{
    struct fixture f = open_hosts(4, weaken);
    struct buf body = make_retirement(&f);
    EXPECT_OK(put_hosts(&f, 1, 2, 50));
    EXPECT_OK(checkpoint(&f, NULL));
    retire_with(&f, body);
    bool is_right = count_lines(scan_between(&f, NULL, 50, 51)) == 1;
    fixture_close(&f);
    return is_right;
}

TEST(retirement, y3_a_list_from_before_a_checkpoint_is_void)
{
    expect_rule(ignores_old_list, ENDED_WEAKEN_WRITTEN);
}

static bool merges_all(unsigned weaken)
{
    struct fixture f = open_ended(8, weaken);
    EXPECT_OK(put_hosts(&f, 7, 48, 50));
    EXPECT(run_vacuum(&f, true) > 0);
    bool is_right = count_lines(scan_all(&f)) == 49;
    fixture_close(&f);
    return is_right;
}

TEST(retirement, y5_a_merge_keeps_the_rows_of_ended_and_woken_series)
{
    expect_rule(merges_all, ENDED_WEAKEN_MERGES);
}

/* The merge has a row that is deleted later, and so lies outside the times of a later retirement. */
static struct fixture merge_across_retirement(unsigned weaken, bool restarts)
{
    struct fixture f = open_hosts(1, weaken);
    start_vacuum(&f, true);
    EXPECT_OK(checkpoint(&f, NULL));
    REQUIRE(tsdb_compaction_index(f.db) != 0);
    EXPECT_OK(delete_rows(&f, "host", "h0", 0, 20));
    EXPECT_OK(put_hosts(&f, 0, 1, 50));
    EXPECT_OK(freeze_beside(&f));
    EXPECT_OK(finish_frozen(&f, NULL));
    struct buf body = make_retirement(&f);
    make_checkpoint_beside(&body);
    retire_with(&f, body);
    if (restarts) {
        expect_same_after_restart(&f);
    }
    EXPECT_OK(checkpoint(&f, NULL));
    return f;
}

static bool merges_alike(unsigned weaken)
{
    struct fixture f = merge_across_retirement(weaken, false);
    struct fixture restarted = merge_across_retirement(weaken, true);
    struct buf one = {0};
    struct buf other = {0};
    read_manifest(&f, &one);
    read_manifest(&restarted, &other);
    bool is_right = bytes_equal(buf_bytes(&one), buf_bytes(&other));
    buf_deinit(&one);
    buf_deinit(&other);
    fixture_close(&restarted);
    fixture_close(&f);
    return is_right;
}

TEST(retirement, y6_a_restart_during_a_merge_gives_the_same_bytes)
{
    expect_rule(merges_alike, ENDED_WEAKEN_MERGE_PAUSE);
}

/* While a merge goes on, ended series wake and lose rows, and a list names active ones. */
static struct fixture open_merging(void)
{
    struct fixture f = open_ended(40, 0);
    EXPECT_OK(put_hosts(&f, 40, 100, 20));
    start_vacuum(&f, true);
    EXPECT_OK(checkpoint(&f, NULL));
    EXPECT_OK(put_hosts(&f, 0, 2, 50));
    EXPECT_OK(delete_rows(&f, "host", "h7", 0, 20));
    struct buf body = make_retirement(&f);
    make_checkpoint_beside(&body);
    retire_with(&f, body);
    REQUIRE(tsdb_compaction_index(f.db) != 0);
    REQUIRE(series_set_woken_count(table_m(&f)->series, UINT64_MAX) == 2);
    return f;
}

TEST(retirement, y6_a_snapshot_installed_during_a_merge_gives_the_same_bytes)
{
    struct fixture f = open_merging();
    struct fixture peer = open_merging();
    install_snapshot(&peer, "peer");
    tsdb_close(peer.db);
    REQUIRE_OK(io_rename(peer.io, "tsdb", "old", &peer.err));
    REQUIRE_OK(io_rename(peer.io, "peer", "tsdb", &peer.err));
    REQUIRE_OK(tsdb_open(
        &(struct tsdb_options){.io = peer.io, .dir = "tsdb", .checkpoint_index = peer.index},
        &peer.db, &peer.err));
    EXPECT_UINT(tsdb_compaction_index(peer.db), tsdb_compaction_index(f.db));
    for (unsigned i = 0; i < 3; i++) {
        retire_with(&peer, make_retirement(&f));
        retire_with(&f, make_retirement(&f));
        expect_same_manifest(&f, &peer);
    }
    EXPECT_UINT(count_lines(scan_all(&peer)), 101);
    fixture_close(&peer);
    fixture_close(&f);
}

TEST(retirement, one_series_wakes_and_one_retires_in_the_same_series_file)
{
    struct fixture f = open_hosts(4, 0);
    EXPECT_OK(put_hosts(&f, 1, 4, 20));
    retire_with(&f, make_retirement(&f));
    EXPECT_OK(put_hosts(&f, 0, 3, 30));
    retire_with(&f, make_retirement(&f));
    EXPECT_UINT(count_active(&f), 3);
    expect_same_after_restart(&f);
    fixture_close(&f);
}

TEST(retirement, y2_a_read_that_fails_during_a_rewrite_hides_no_series)
{
    size_t stop_count = 0;
    enum err_code code = ERR_IO;
    for (uint64_t calls = 0; code != ERR_OK && calls < 100; calls++) {
        struct fixture f = open_ended(4, 0);
        EXPECT_OK(put_hosts(&f, 4, 8, 10));
        EXPECT_OK(checkpoint(&f, NULL));
        struct buf body = make_retirement(&f);
        fake_disk_stop_after(f.disk, calls);
        code = apply_body(&f, COMMAND_CHECKPOINT, buf_bytes(&body));
        stop_count += f.db->ended_failure.code != ERR_OK ? 1 : 0;
        fake_disk_clear_faults(f.disk);
        EXPECT_UINT(count_all(&f), 8);
        buf_deinit(&body);
        fixture_close(&f);
    }
    EXPECT_OK(code);
    EXPECT(stop_count > 0);
}

TEST(retirement, an_expired_file_goes_unread_and_a_longer_retention_uncovers_nothing)
{
    for (unsigned drops = 0; drops < 2; drops++) {
        struct fixture f = open_ended(4, 0);
        EXPECT_OK(retain(&f, 1000));
        expire(&f, 2000);
        if (drops == 1) {
            (void)flip_ended(&f, 2);
            EXPECT_OK(checkpoint(&f, NULL));
            EXPECT_UINT(count_ended_files(&f), 0);
            EXPECT_UINT(tsdb_series_removed(f.db), 4);
        }
        EXPECT_OK(retain(&f, 0));
        EXPECT_STR(scan_all(&f), "");
        fixture_close(&f);
    }
}

TEST(retirement, nothing_retires_below_cluster_version_5)
{
    struct fixture f = open_hosts(4, 0);
    struct fixture old = open_with_files("4");
    EXPECT_OK(raise_cluster_version(&old, CLUSTER_VERSION_4));
    EXPECT_OK(put_hosts(&old, 0, 4, 10));
    EXPECT_OK(checkpoint(&old, NULL));
    retire_with(&old, make_retirement(&f));
    EXPECT_UINT(count_active(&old), 4);
    fixture_close(&f);
    fixture_close(&old);
}

/* The same draws give the same change. */
static void change(struct fixture *f, struct random r)
{
    static const char *const ups[] = {"true", "false", "-"};
    unsigned number = (unsigned)random_below(&r, 48);
    int time = (int)random_below(&r, 100);
    const char *up = ups[random_below(&r, 3)];
    uint64_t choice = random_below(&r, 12);
    const char rack[] = {(char)('0' + number % 3), '\0'};
    struct buf steps = {0};
    char host[16];
    (void)snprintf(host, sizeof host, "h%u", number / 3 * 3 + 1);
    if (choice == 0) {
        EXPECT_OK(delete_rows(f, number < 8 ? NULL : "rack", rack, time - 30, time + 30));
    } else if (choice == 1) {
        EXPECT_OK(set_tag(f, "rack", rack, "up", up));
    } else if (choice == 2) {
        step_delete(&steps, number < 8 ? NULL : host, 0, time);
        EXPECT_OK(commit_steps(f, &steps));
    } else if (choice == 3) {
        step_tag(&steps, host, "up", up);
        EXPECT_OK(commit_steps(f, &steps));
    } else {
        EXPECT_OK(put_hosts(f, number, number + (choice == 4 ? 25 : 1), time));
    }
}

enum { LEADER, REPLAYER, PLAIN, NODE_COUNT };

static void change_all(struct fixture nodes[NODE_COUNT], struct random *r)
{
    for (uint64_t left = random_below(r, 3); left > 0; left--) {
        struct random draws = random_seeded(random_u64(r));
        for (size_t i = 0; i < NODE_COUNT; i++) {
            change(&nodes[i], draws);
            EXPECT_UINT(nodes[i].result.rows, nodes[LEADER].result.rows);
        }
    }
    int64_t from = (int64_t)random_below(r, 100);
    EXPECT_STR(scan_between(&nodes[LEADER], NULL, from, from + 9),
               scan_between(&nodes[PLAIN], NULL, from, from + 9));
}

static void play_round(struct fixture nodes[NODE_COUNT], struct random *r)
{
    struct buf plain = {0};
    struct buf body = random_chance(r, 1, 2) ? make_retirement(&nodes[LEADER]) : (struct buf){0};
    make_removal(&nodes[LEADER], &plain);
    if (random_chance(r, 1, 4)) {
        make_checkpoint_beside(&plain);
    }
    buf_put_bytes(&body, buf_bytes(&plain));
    change_all(nodes, r);
    checkpoint_with(&nodes[PLAIN], &plain);
    checkpoint_with(&nodes[REPLAYER], &body);
    expect_same_after_restart(&nodes[REPLAYER]);
    EXPECT_OK(apply_body(&nodes[LEADER], COMMAND_CHECKPOINT, buf_bytes(&body)));
    change_all(nodes, r); /* series return while their file is being written */
    EXPECT_OK(finish_frozen(&nodes[LEADER], NULL));
    expect_same_manifest(&nodes[LEADER], &nodes[REPLAYER]);
    EXPECT_UINT(nodes[LEADER].db->series_size, nodes[REPLAYER].db->series_size);
    EXPECT_SAME_HASH(state_hash(&nodes[LEADER]), state_hash(&nodes[PLAIN]));
    buf_deinit(&plain);
    buf_deinit(&body);
}

TEST(retirement,
     random_histories_have_the_hash_of_a_state_that_never_retires_and_replay_to_the_same_bytes)
{
    for (uint64_t seed = 1; seed <= 8; seed++) {
        struct random r = random_seeded(seed);
        struct fixture nodes[NODE_COUNT] = {open_hosts(30, 0), open_hosts(30, 0),
                                            open_hosts(30, 0)};
        for (unsigned round = 0; round < 30; round++) {
            test_context("seed %" PRIu64 ", round %u", seed, round);
            play_round(nodes, &r);
        }
        EXPECT(tsdb_series_woken(nodes[LEADER].db) > 0);
        for (size_t i = 0; i < NODE_COUNT; i++) {
            fixture_close(&nodes[i]);
        }
    }
}
